// SPDX-License-Identifier: BSD-3-Clause
// What all models of one run share: the line, the clock, the chance, the power of the nodes, and
// the record.
#pragma once

#include <fmt/format.h>

#include <array>
#include <bit>

#include "line.hpp"

namespace diskhb::situations {

inline constexpr time tick{100};
inline constexpr time long_ago{-1'000'000};
inline constexpr time never{1'000'000'000};

using node_set = unsigned;  // a bit for each
constexpr node_set only(unsigned node) noexcept { return 1U << node; }
constexpr bool has(unsigned set, unsigned index) noexcept { return (set >> index & 1U) != 0; }
constexpr unsigned lowest(node_set set) noexcept {
    return static_cast<unsigned>(std::countr_zero(set));
}
constexpr unsigned size_of(node_set set) noexcept {
    return static_cast<unsigned>(std::popcount(set));
}
template <class Value>
using by_node = std::array<Value, nodes_most>;

inline std::string name_of(unsigned node) { return fmt::format("n{}", node + 1); }

enum class power { on, paused, off };

// What a number is drawn for.
enum class topic : unsigned { packet, knet, token, daemon, race };

struct fencing {
    unsigned asker = 0;
    unsigned victim = 0;
    time asked_at{0};
    time done_at = never;
};

struct stage {
    const line& the;
    bool has_diskhb = false;
    time now{0};
    by_node<power> powers{};
    by_node<time> booted_at{long_ago, long_ago, long_ago, long_ago,
                            long_ago, long_ago, long_ago, long_ago};
    node_set without_volume = 0;
    run_record record{};
    std::vector<fencing> fencings{};  // each request

    node_set all() const noexcept { return only(the.nodes) - 1; }
    bool runs(unsigned node) const noexcept { return powers[node] == power::on; }
    bool is_in(fault_kind kind, std::optional<unsigned> node = {}) const noexcept {
        for (const fault& each : the.faults) {
            if (each.kind == kind && each.lasts(now) && node.value_or(each.node) == each.node) {
                return true;
            }
        }
        return false;
    }
    bool is_before(change_kind kind) const noexcept {
        return the.change == kind && now < the.changed_at;
    }
    // The owner adds the first link, so that the numbers of the others stay.
    bool has_link(unsigned link) const noexcept {
        return link != 0 || !is_before(change_kind::link);
    }
    bool has_fencing() const noexcept {
        return (the.stonith != stonith_kind::off) != is_before(change_kind::stonith);
    }
    bool has_volume(unsigned node) const noexcept { return !has(without_volume, node); }

    // Depends only on the line and the arguments, so that a run and its control have the same luck.
    std::uint64_t draw(topic what, std::uint64_t which) const noexcept {
        std::uint64_t mixed = the.chance;
        for (const std::uint64_t part : {static_cast<std::uint64_t>(what), which}) {
            mixed = (mixed ^ part) + 0x9e3779b97f4a7c15;  // SplitMix64
            mixed = (mixed ^ mixed >> 30) * 0xbf58476d1ce4e5b9;
            mixed = (mixed ^ mixed >> 27) * 0x94d049bb133111eb;
            mixed ^= mixed >> 31;
        }
        return mixed;
    }
    // A multiple of the tick below `period`.
    time phase(topic what, std::uint64_t which, time period) const noexcept {
        const auto ticks = static_cast<std::uint64_t>((period + tick - 1ms) / tick);
        return tick * static_cast<time::rep>(draw(what, which) % ticks);
    }
    bool is_lucky(double odds, std::uint32_t which) const noexcept {
        if (odds <= 0 || odds >= 1) {
            return odds > 0;
        }
        const auto moment = static_cast<std::uint64_t>((now - long_ago) / tick);
        return static_cast<double>(draw(topic::packet, moment << 32 | which) >> 11) < odds * 0x1p53;
    }

    template <class... Values>
    void tell(fmt::format_string<Values...> format, Values&&... values) {
        if (the.has_trace) {
            record.trace.push_back(
                fmt::format("{:.1f} {}", std::chrono::duration<double>(now).count(),
                            fmt::format(format, std::forward<Values>(values)...)));
        }
    }
};

}  // namespace diskhb::situations
