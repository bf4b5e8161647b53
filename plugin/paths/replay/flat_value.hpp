// SPDX-License-Identifier: BSD-3-Clause
// Turns a described value into a sequence of numbers, and its type into a layout that names them
// (doc/design/episodes.md, "Saved decisions"). Pure functions; thread-safe.
#pragma once

#include <boost/describe.hpp>
#include <boost/mp11.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace diskhb::paths {

// Each element of an outer list is a row, so that one that grows does not shift the others.
class flat_value {
  public:
    void clear() noexcept {
        numbers_.clear();
        cuts_.clear();
    }
    void put(std::uint64_t number) { numbers_.push_back(number); }
    void cut() { cuts_.push_back(numbers_.size()); }

    std::span<const std::uint64_t> numbers() const noexcept { return numbers_; }
    std::size_t rows() const noexcept { return numbers_.empty() ? 0 : cuts_.size() + 1; }
    std::span<const std::uint64_t> row(std::size_t index) const noexcept {
        const std::size_t begin = index == 0 ? 0 : cuts_[index - 1];
        const std::size_t end = index == cuts_.size() ? numbers_.size() : cuts_[index];
        return numbers().subspan(begin, end - begin);
    }

  private:
    std::vector<std::uint64_t> numbers_;
    std::vector<std::size_t> cuts_;
};

template <class Value>
concept plain_number = std::is_integral_v<Value> || std::is_enum_v<Value>;
template <class Value>
concept time_span = boost::mp11::mp_similar<Value, std::chrono::seconds>::value;
template <class Value>
concept optional_value = boost::mp11::mp_similar<Value, std::optional<int>>::value;
template <class Value>
concept value_pair = boost::mp11::mp_similar<Value, std::pair<int, int>>::value;
template <class Value>
concept value_list = requires(const Value& list) { list.begin(); };

// Calls visit(name, member). A type that arrives here without a description needs one of the macros
// of choice/recorded.hpp.
template <class Value, class Visit>
void for_each_member(Value& value, Visit visit) {
    using bare = std::remove_const_t<Value>;
    if constexpr (value_pair<bare>) {
        visit("first", value.first);
        visit("second", value.second);
    } else {
        boost::mp11::mp_for_each<
            boost::describe::describe_members<bare, boost::describe::mod_any_access>>(
            [&](auto member) { visit(member.name, value.*member.pointer); });
    }
}

template <class Value>
void flatten(const Value& value, flat_value& into, bool is_in_list = false) {
    if constexpr (plain_number<Value>) {
        into.put(static_cast<std::uint64_t>(value));
    } else if constexpr (time_span<Value>) {
        into.put(static_cast<std::uint64_t>(std::chrono::nanoseconds(value).count()));
    } else if constexpr (optional_value<Value>) {
        into.put(value ? 1 : 0);
        if (value) {
            flatten(*value, into, is_in_list);
        }
    } else if constexpr (value_list<Value>) {
        into.put(value.size());
        for (const auto& each : value) {
            flatten(each, into, true);
            if (!is_in_list) {
                into.cut();
            }
        }
    } else {
        for_each_member(value,
                        [&](const char*, const auto& each) { flatten(each, into, is_in_list); });
    }
}

// As JSON. A struct is an object, and a list or an optional value an array of one layout. A number
// is a string, which has the names of an enum's values: "0=open 1=closed ".
template <class Value>
std::string layout_of() {
    std::string text;
    if constexpr (boost::describe::has_describe_enumerators<Value>::value) {
        boost::mp11::mp_for_each<boost::describe::describe_enumerators<Value>>([&](auto each) {
            text.append(std::to_string(static_cast<int>(each.value))).append("=");
            text.append(each.name).append(" ");
        });
        return '"' + text + '"';
    } else if constexpr (plain_number<Value> || time_span<Value>) {
        return R"("")";
    } else if constexpr (optional_value<Value> || value_list<Value>) {
        return '[' + layout_of<typename Value::value_type>() + ']';
    } else {
        const Value sample{};
        for_each_member(sample, [&]<class Member>(const char* name, const Member&) {
            text.append(text.empty() ? "{\"" : ",\"").append(name).append("\":");
            text.append(layout_of<Member>());
        });
        return text + '}';
    }
}

}  // namespace diskhb::paths
