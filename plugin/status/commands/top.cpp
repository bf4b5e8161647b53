// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/top.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <limits>

#include "diskhb/statistics.hpp"
#include "plugin/text/path_text.hpp"
#include "plugin/text/reply_text.hpp"
#include "plugin/text/table.hpp"
#include "plugin/text/text.hpp"
#include "plugin/traffic/commands/peer_text.hpp"

namespace diskhb::cli {

namespace {

constexpr double unknown = std::numeric_limits<double>::quiet_NaN();

// For example "12.3 k", with prefixes for powers of 1000; "-" if unknown.
std::string quantity(double value) {
    if (std::isnan(value)) {
        return "-";
    }
    constexpr std::array units = {"", " k", " M", " G", " T"};
    std::size_t unit = 0;
    while (value >= 10000 && unit + 1 < units.size()) {
        value /= 1000;
        ++unit;
    }
    return fmt::format("{:.{}f}{}", value, unit == 0 || value >= 100 ? 0 : 1, units[unit]);
}

// A part of the status, at two times.
template <class Status>
struct change {
    const Status* before;  // null if there is no earlier status
    const Status& now;
    double seconds;

    // The increase in a count per second. `unknown` if there is no earlier value, or if a restart
    // of the daemon has reset its counters. A count that the daemon does not report counts as 0.
    double rate(const auto& count_of) const {
        const auto count_in = [&](const Status& status) {
            return static_cast<double>(std::optional(std::invoke(count_of, status)).value_or(0));
        };
        const double grown = before == nullptr ? -1 : count_in(now) - count_in(*before);
        return seconds <= 0 || grown < 0 ? unknown : grown / seconds;
    }
    std::string per_second(const auto& count_of) const { return quantity(rate(count_of)); }

    // The change of `part`, which `key` identifies in the list that `list_of` selects.
    template <class Part>
    change<Part> of(const auto& list_of, const auto& key, const Part& part) const {
        const auto list = before == nullptr ? std::span<const Part>() : std::span(before->*list_of);
        const auto found = std::ranges::find(list, part.*key, key);
        return {found == list.end() ? nullptr : &*found, part, seconds};
    }
};

std::vector<std::string> peer_cells(const control::ring_status& ring,
                                    const change<control::ring_peer_status>& seen) {
    const auto& peer = seen.now;
    const auto ms = [](double lag_us) { return fmt::format("{:.1f} ms", lag_us / 1000); };
    return {node_text(peer.node, peer.name),
            state_text(peer_state_text(peer.state), peer.state == "alive", 0) +
                (is_deaf(ring, peer) ? in_colour(colour::bad, ", does not hear us") : ""),
            age_text(peer.heard_ago_ms),
            seen.per_second(&control::ring_peer_status::frames_read),
            seen.per_second(&control::ring_peer_status::frames_lost),
            std::to_string(peer.unread_by_peer),
            ms(peer.lag_us_p50),
            ms(peer.lag_us_p99),
            std::to_string(peer.deadline_breaches)};
}

std::string receive_line(const control::receive_status& area) {
    const auto state = volume_state_text(area.state, area.io_pending_ms);
    return fmt::format(
        "  from nodes {} via {}: {}, read {} ago, reads take {:.0f} us (p99 {:.0f})\n",
        fmt::join(area.nodes, ", "), area.volume, state_text(state, state == "running", 0),
        age_text(area.seen_ago_ms), area.read_latency_us_p50, area.read_latency_us_p99);
}

// How this node's writes reach the other site; empty for a ring on one volume.
std::string copy_line(const change<control::replication_status>& seen) {
    const auto& copy = seen.now;
    using control::replication_status;
    if (copy.mode != "builtin" && copy.mode != "command") {
        return copy.mode == "storage" ? "  copied by the storage\n" : "";
    }
    const auto state = copy.state.value_or("");
    const bool good = is_copied(state);
    const auto head = fmt::format("  copied by {}: {}, {:.1f} ms behind, ",
                                  copy.mode == "builtin" ? "diskhb-copyd" : "a command",
                                  state_text(state, good, 0), copy.behind_ms.value_or(0));
    if (copy.mode == "builtin") {
        return head + fmt::format("lag {:.1f} ms (p99 {:.1f}), {}/s, {}B/s\n",
                                  copy.lag_us_p50.value_or(0) / 1000,
                                  copy.lag_us_p99.value_or(0) / 1000,
                                  seen.per_second(&replication_status::blocks_announced),
                                  seen.per_second(&replication_status::ring_bytes_written));
    }
    return head +
           fmt::format("a run takes {:.1f} ms, {}/s, {} failed\n", copy.last_run_ms.value_or(0),
                       seen.per_second(&replication_status::runs), copy.failures.value_or(0));
}

std::string ring_part(const change<control::ring_status>& seen, std::size_t width) {
    const auto& ring = seen.now;
    const auto state = ring_state_text(ring);
    auto text = fmt::format("\n{} {}  link {}  {}{}\n", in_colour(colour::bold, ring.interface),
                            state_text(state, state == "running", 0), ring.link, ring.volume,
                            ring.error.empty() ? "" : "  " + ring.error);
    const auto named_rate = [&](std::string_view name) {
        return seen.rate(
            [&](const auto& each) { return control::find_count(each.counters, name); });
    };
    const auto rate_of = [&](counter which) { return named_rate(counter_name(which)); };
    double lost = 0;
    for (const auto& [name, count] : ring.counters) {
        lost += name.starts_with("dropped_") || name.starts_with("lost_") ? named_rate(name) : 0;
    }
    text += fmt::format("  out {}/s, {}B/s   in {}/s, {}B/s   dropped {}/s\n",
                        quantity(rate_of(counter::frames_submitted)),
                        quantity(rate_of(counter::bytes_submitted)),
                        quantity(rate_of(counter::frames_delivered)),
                        quantity(rate_of(counter::bytes_delivered)), quantity(lost));
    text += fmt::format(
        "  volume: writes {}/s, {:.0f} us (p99 {:.0f})   reads {}/s, {:.0f} us (p99 {:.0f})   "
        "oldest I/O {:.0f} ms\n",
        quantity(rate_of(counter::table_writes) + rate_of(counter::ring_writes)),
        ring.write_latency_us_p50, ring.write_latency_us_p99,
        quantity(rate_of(counter::table_reads) + rate_of(counter::ring_reads)),
        ring.read_latency_us_p50, ring.read_latency_us_p99, ring.io_pending_ms);
    for (const auto& area : ring.receive) {
        text += receive_line(area);
    }
    text +=
        copy_line({seen.before == nullptr ? nullptr : &seen.before->copy, ring.copy, seen.seconds});
    table peers({{"node", 0, true},
                 {"state", 0, true},
                 {"heard ago", 1},
                 {"frames/s", 2},
                 {"lost/s", 3},
                 {"unread", 6},
                 {"lag", 5},
                 {"lag p99", 4},
                 {"breaches", 7}});
    for (const auto& peer : ring.peers) {
        peers.add(peer_cells(
            ring, seen.of(&control::ring_status::peers, &control::ring_peer_status::node, peer)));
    }
    return text + peers.text(width);
}

std::string peers_part(const top_facts& input, const control::peers_status& peers) {
    using control::peer_path_status;
    table paths({{"node", 0, true},
                 {"address", 0, true},
                 {"way", 0, true},
                 {"ring out", 1},
                 {"ring in", 2},
                 {"changes", 3}});
    const change<control::peers_status> all{
        input.before && input.before->peers ? &*input.before->peers : nullptr, peers,
        input.seconds};
    for (const auto& path : peers.paths) {
        const auto seen = all.of(&control::peers_status::paths, &peer_path_status::address, path);
        paths.add({node_text(path.node, path.name), path.address, peer_way_text(path),
                   seen.per_second(&peer_path_status::bytes_sent) + "B/s",
                   seen.per_second(&peer_path_status::bytes_received) + "B/s",
                   std::to_string(path.changes)});
    }
    return "\n" + in_colour(colour::bold, "peers") + "\n" + paths.text(input.width);
}

std::string quorum_part(const control::quorum_daemon_status& quorum) {
    const auto good = std::ranges::count_if(quorum.volumes, [](const auto& volume) {
        return volume_state_text(volume.state, static_cast<double>(volume.io_pending_ms)) == "ok";
    });
    return fmt::format(
        "\n{} vote {}, valid for {} ms   grant held by {}   {} of {} volumes   {}quorate\n",
        in_colour(colour::bold, "quorum device"),
        state_text(quorum.vote.state, quorum.vote.state == "yes", 0), quorum.vote.valid_for_ms,
        quorum.grant ? fmt::format("node {}", quorum.grant->holder) : std::string("no node"), good,
        quorum.volumes.size(), quorum.corosync.quorate ? "" : "NOT ");
}

}  // namespace

std::string top_picture(const top_facts& input) {
    std::string text;
    if (!input.now) {
        text = in_colour(colour::bad, printable(input.problem)) + "\n";
    } else {
        const auto& now = *input.now;
        text = fmt::format("node {} of cluster {}, diskhbd {}, up {}\n",
                           node_text(now.node, now.name), in_colour(colour::bold, now.cluster_name),
                           now.version, duration_text(static_cast<double>(now.uptime_s)));
        const change<control::ring_daemon_status> all{input.before ? &*input.before : nullptr, now,
                                                      input.seconds};
        for (const auto& ring : now.rings) {
            text += ring_part(
                all.of(&control::ring_daemon_status::rings, &control::ring_status::interface, ring),
                input.width);
        }
        text += now.paths ? text::path_lines(*now.paths) : "";
        text += now.peers ? peers_part(input, *now.peers) : "";
    }
    if (input.quorum) {
        text += quorum_part(*input.quorum);
    }
    return folded(text, input.width);
}

}  // namespace diskhb::cli
