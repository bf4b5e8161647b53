// SPDX-License-Identifier: BSD-3-Clause
// Names the members that a saved decision holds (doc/design/hacking.md, "Replay a decision"). The
// structured binding does not compile unless the list has all of them.
#pragma once

#include <boost/describe/class.hpp>

// Within a class, after its members.
#define DISKHB_RECORDED_CLASS(Class, ...)                            \
    BOOST_DESCRIBE_CLASS(Class, (), (__VA_ARGS__), (), ())           \
    friend void list_each_member(const Class& recorded_whole) {      \
        [[maybe_unused]] const auto& [__VA_ARGS__] = recorded_whole; \
    }

// In the namespace of a struct.
#define DISKHB_RECORDED_STRUCT(Struct, ...)                          \
    BOOST_DESCRIBE_STRUCT(Struct, (), (__VA_ARGS__))                 \
    inline void list_each_member(const Struct& recorded_whole) {     \
        [[maybe_unused]] const auto& [__VA_ARGS__] = recorded_whole; \
    }
