// SPDX-License-Identifier: BSD-3-Clause
// Converts structs that are described by BOOST_DESCRIBE_STRUCT to JSON and back. A member has the
// same name in JSON as in C++: if it is renamed, code that reads the old name does not compile.
// Pure functions; thread-safe.
//
// In JSON, a std::optional without a value is omitted, and a `nullable` without a value is null.
#pragma once

#include <boost/describe.hpp>
#include <boost/mp11/algorithm.hpp>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

namespace diskhb::control {

using json = nlohmann::ordered_json;

// The result is_discarded() if the text is no JSON.
json parse_json(std::string_view text);
// One line, unless it has an indent. Replaces invalid UTF-8, which names and errors may contain.
std::string json_text(const json& value, int indent = -1);

template <class Value>
class nullable : public std::optional<Value> {
  public:
    using std::optional<Value>::optional;
};

// A struct whose members appear in the surrounding JSON object; without a value, they are omitted.
// For output only: read_json() does not support it.
template <class Record>
class merged : public std::optional<Record> {
  public:
    using std::optional<Record>::optional;
};

// A number that can exceed 2^53. Many JSON parsers cannot represent such a number exactly, so it is
// written twice: as the number NAME, and as the decimal string NAME_text.
struct wide_number {
    std::uint64_t value = 0;
};

// A JSON object whose member names are known only at run time, such as counters, which differ
// between versions.
template <class Value>
using named = std::vector<std::pair<std::string, Value>>;
using named_counts = named<std::uint64_t>;

// The described members of a struct. Those of its base structs come first.
template <class Record>
using members_of = boost::describe::describe_members<Record, boost::describe::mod_public |
                                                                 boost::describe::mod_inherited>;
template <class Value>
inline constexpr bool is_record = boost::describe::has_describe_members<Value>::value;
// An enum that is described by BOOST_DESCRIBE_ENUM is written as the name of its value.
template <class Value>
inline constexpr bool is_word = boost::describe::has_describe_enumerators<Value>::value;

template <template <class...> class Kind, class Value>
inline constexpr bool is_kind = false;
template <template <class...> class Kind, class... Parts>
inline constexpr bool is_kind<Kind, Kind<Parts...>> = true;
template <class Value>
inline constexpr bool is_named = false;
template <class Value>
inline constexpr bool is_named<named<Value>> = true;

template <class Value>
inline constexpr bool is_wide =
    std::is_same_v<Value, wide_number> || std::is_same_v<Value, nullable<wide_number>>;

inline std::string text_name(const std::string& name) { return name + "_text"; }

template <class Value>
json as_json(const Value& value);

// add_member() and read_member() are compiled once for each type. Inlined for each member of each
// struct, they would be a seventh of the programs.
template <class Value>
[[gnu::noinline]] void add_member(json& object, const char* name, const Value& value) {
    if constexpr (is_kind<merged, Value>) {
        if (value) {
            object.update(as_json(*value));
        }
    } else if constexpr (is_kind<std::optional, Value>) {
        if (value) {
            add_member(object, name, *value);
        }
    } else if constexpr (is_wide<Value>) {
        const json number = as_json(value);
        object[name] = number;
        object[text_name(name)] = number.is_null() ? json() : json(json_text(number));
    } else {
        object[name] = as_json(value);
    }
}

template <class Record, template <class...> class List, class... Members>
void add_members(json& object, const Record& record, List<Members...>) {
    (add_member(object, Members::name, record.*Members::pointer), ...);
}

template <class Value>
json as_json(const Value& value) {
    if constexpr (is_record<Value>) {
        json object = json::object();
        add_members(object, value, members_of<Value>());
        return object;
    } else if constexpr (std::is_same_v<Value, wide_number>) {
        return value.value;
    } else if constexpr (is_word<Value>) {
        return boost::describe::enum_to_string(value, "unknown");
    } else if constexpr (is_kind<nullable, Value>) {
        return value ? as_json(*value) : json();
    } else if constexpr (is_named<Value>) {
        json object = json::object();
        for (const auto& [name, each] : value) {
            object[name] = as_json(each);
        }
        return object;
    } else if constexpr (is_kind<std::vector, Value>) {
        json list = json::array();
        for (const auto& each : value) {
            list.push_back(as_json(each));
        }
        return list;
    } else {
        return json(value);
    }
}

inline std::optional<std::uint64_t> find_count(const named_counts& counts, std::string_view name) {
    for (const auto& [each, count] : counts) {
        if (each == name) {
            return count;
        }
    }
    return std::nullopt;
}

template <class Number>
bool read_integer(const json& from, Number& to) {
    if (from.is_number_unsigned()) {
        const auto value = from.get<std::uint64_t>();
        return std::in_range<Number>(value) && (to = static_cast<Number>(value), true);
    }
    if (from.is_number_integer()) {
        const auto value = from.get<std::int64_t>();
        return std::in_range<Number>(value) && (to = static_cast<Number>(value), true);
    }
    return false;
}

// Reads the output of any version of a daemon. Returns false and leaves `to` unchanged if the value
// has the wrong type or is out of range. Inside a struct, members that are missing or invalid keep
// their values; inside a list, invalid elements are left out.
template <class Value>
bool read_json(const json& from, Value& to);

template <class Value>
[[gnu::noinline]] void read_member(const json& object, const char* name, Value& to) {
    if (const auto found = object.find(name); found != object.end()) {
        read_json(*found, to);
    }
}

template <class Record, template <class...> class List, class... Members>
bool read_record(const json& from, Record& to, List<Members...>) {
    if (!from.is_object()) {
        return false;
    }
    (read_member(from, Members::name, to.*Members::pointer), ...);
    return true;
}

template <class Value>
bool read_optional(const json& from, Value& to) {
    if (is_kind<nullable, Value> && from.is_null()) {
        to.reset();
        return true;
    }
    typename Value::value_type value{};
    return read_json(from, value) && (to = std::move(value), true);
}

template <class Value>
bool read_named(const json& from, Value& to) {
    if (!from.is_object()) {
        return false;
    }
    to.clear();
    for (const auto& [name, each] : from.items()) {
        if (typename Value::value_type::second_type value{}; read_json(each, value)) {
            to.emplace_back(name, std::move(value));
        }
    }
    return true;
}

template <class Value>
bool read_list(const json& from, Value& to) {
    if (!from.is_array()) {
        return false;
    }
    to.clear();
    for (const auto& each : from) {
        if (typename Value::value_type value{}; read_json(each, value)) {
            to.push_back(std::move(value));
        }
    }
    return true;
}

template <class Value>
bool read_json(const json& from, Value& to) {
    if constexpr (is_record<Value>) {
        return read_record(from, to, members_of<Value>());
    } else if constexpr (is_kind<nullable, Value> || is_kind<std::optional, Value>) {
        return read_optional(from, to);
    } else if constexpr (is_named<Value>) {
        return read_named(from, to);
    } else if constexpr (is_kind<std::vector, Value>) {
        return read_list(from, to);
    } else if constexpr (is_word<Value>) {
        return from.is_string() &&
               boost::describe::enum_from_string(from.get_ref<const std::string&>().c_str(), to);
    } else if constexpr (std::is_same_v<Value, bool>) {
        return from.is_boolean() && (to = from.get<bool>(), true);
    } else if constexpr (std::is_integral_v<Value>) {
        return read_integer(from, to);
    } else if constexpr (std::is_floating_point_v<Value>) {
        return from.is_number() && (to = from.get<Value>(), true);
    } else {
        static_assert(std::is_same_v<Value, std::string>);
        return from.is_string() && (to = from.get<std::string>(), true);
    }
}

}  // namespace diskhb::control
