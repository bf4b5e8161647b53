// SPDX-License-Identifier: BSD-3-Clause
// The JSON Schema (json-schema.org, draft 2020-12) of a struct that control/record.hpp writes as
// JSON. The schema accepts unknown members, because later versions may add some. Pure functions;
// thread-safe.
#pragma once

#include "control/record.hpp"

namespace diskhb::control {

template <class Value>
json schema_of();

// Adds the members of `Record` to `object`, a schema with "properties" and "required". is_required:
// whether the members are always present.
template <class Record>
void add_members_schema(json& object, bool is_required);

inline void add_property(json& object, const std::string& name, json schema, bool is_required) {
    object["properties"][name] = std::move(schema);
    if (is_required) {
        object["required"].push_back(name);
    }
}

template <class Value>
void add_member_schema(json& object, const char* name, bool is_required) {
    if constexpr (is_kind<merged, Value>) {
        add_members_schema<typename Value::value_type>(object, false);
    } else {
        add_property(object, name, schema_of<Value>(),
                     is_required && !is_kind<std::optional, Value>);
        if constexpr (is_wide<Value>) {
            using text = std::conditional_t<std::is_same_v<Value, wide_number>, std::string,
                                            nullable<std::string>>;
            add_property(object, text_name(name), schema_of<text>(), is_required);
        }
    }
}

template <class Record>
void add_members_schema(json& object, bool is_required) {
    boost::mp11::mp_for_each<members_of<Record>>([&](const auto member) {
        using value = std::remove_cvref_t<decltype(std::declval<Record>().*member.pointer)>;
        add_member_schema<value>(object, member.name, is_required);
    });
}

template <class Value>
json schema_of() {
    if constexpr (is_record<Value>) {
        json object = {
            {"type", "object"}, {"properties", json::object()}, {"required", json::array()}};
        add_members_schema<Value>(object, true);
        return object;
    } else if constexpr (is_kind<std::optional, Value>) {
        return schema_of<typename Value::value_type>();
    } else if constexpr (is_kind<nullable, Value>) {
        return {{"anyOf", {schema_of<typename Value::value_type>(), {{"type", "null"}}}}};
    } else if constexpr (is_named<Value>) {
        return {{"type", "object"},
                {"additionalProperties", schema_of<typename Value::value_type::second_type>()}};
    } else if constexpr (is_kind<std::vector, Value>) {
        return {{"type", "array"}, {"items", schema_of<typename Value::value_type>()}};
    } else if constexpr (std::is_same_v<Value, bool>) {
        return {{"type", "boolean"}};
    } else if constexpr (std::is_unsigned_v<Value> || std::is_same_v<Value, wide_number>) {
        return {{"type", "integer"}, {"minimum", 0}};
    } else if constexpr (std::is_integral_v<Value>) {
        return {{"type", "integer"}};
    } else if constexpr (std::is_floating_point_v<Value>) {
        return {{"type", "number"}};
    } else {
        static_assert(std::is_same_v<Value, std::string> || is_word<Value>);
        return {{"type", "string"}};
    }
}

}  // namespace diskhb::control
