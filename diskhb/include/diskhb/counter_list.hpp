// SPDX-License-Identifier: BSD-3-Clause
// DISKHB_DEFINE_COUNTERS(door_counter, DOOR_COUNTERS) defines counters from a list of lines
// X(name, help), such as X(openings, "times the door was opened"): the enumeration door_counter,
// the constant door_counter_count, and the functions door_counter_name() and door_counter_help(),
// which are thread-safe. The last enumerator, count_, is no counter.
#pragma once

#include <array>
#include <cstddef>

#define DISKHB_COUNTER_ENUMERATOR(name, help) name,
#define DISKHB_COUNTER_NAME(name, help) #name,
#define DISKHB_COUNTER_HELP(name, help) help,

#define DISKHB_DEFINE_COUNTERS(type, LIST)                                                        \
    enum class type : std::size_t { LIST(DISKHB_COUNTER_ENUMERATOR) count_ };                     \
    inline constexpr auto type##_names = std::to_array<const char*>({LIST(DISKHB_COUNTER_NAME)}); \
    inline constexpr auto type##_helps = std::to_array<const char*>({LIST(DISKHB_COUNTER_HELP)}); \
    inline constexpr std::size_t type##_count = type##_names.size();                              \
    constexpr const char* type##_name(type which) noexcept {                                      \
        const auto index = static_cast<std::size_t>(which);                                       \
        return index < type##_count ? type##_names[index] : "unknown";                            \
    }                                                                                             \
    constexpr const char* type##_help(type which) noexcept {                                      \
        const auto index = static_cast<std::size_t>(which);                                       \
        return index < type##_count ? type##_helps[index] : "";                                   \
    }
