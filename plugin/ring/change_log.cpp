// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/ring/change_log.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

namespace diskhb::ringd {

// Messages with an id; tests/admin/references copies these lines to doc/admin/messages.md.
// - ring_waiting (warning): a ring has no volume yet; diskhbd keeps trying
// - ring_running (info): a ring runs: its volume is read and written
// - volume_lost (err): the volume was in use and failed; the text has the device's error, and what
//   to do
// - volume_refused (err): the volume must not be used; the text gives the reason
// - volume_silent (warning): the volume has not answered a read or write for a second
// - volume_answers (info): the volume answers again, without an error
// - frames_lost (warning): packets were dropped or lost; logged at most every ten seconds
// - peer_alive (info): another node is heard over the volume
// - peer_silent (warning): another node is no longer heard
// - peer_stopped (info): diskhbd on another node was stopped
// - peer_late (warning): another node reads this node's writes later than `read_deadline_ms` allows
// - peer_in_time (info): another node reads this node's writes in time again
// - peer_does_not_read (warning): another node is heard, but does not read this node's writes: only
//   the path from this node to it is cut
// - peer_reads (info): another node reads this node's writes, for the first time or again
// - receive_volume (as its state): a receive volume has changed its state; the text has the new
//   state

namespace {

// Counters whose growth points to a problem and is logged. Two kinds of losses are not included:
// frames dropped before this node joins the ring, because the state of the ring is logged anyway;
// and blocks rejected as torn or empty, because readers also find such blocks in normal operation.
constexpr counter worrying[] = {counter::dropped_full,
                                counter::dropped_too_long,
                                counter::dropped_expired_send,
                                counter::dropped_expired_receive,
                                counter::dropped_io_error,
                                counter::dropped_receive_full,
                                counter::lost_lapped,
                                counter::lost_damaged,
                                counter::lost_gap,
                                counter::rejected_bad_magic,
                                counter::rejected_other_version,
                                counter::rejected_foreign,
                                counter::rejected_misplaced,
                                counter::rejected_malformed,
                                counter::rejected_forged,
                                counter::read_errors,
                                counter::write_errors};

double to_s(std::chrono::nanoseconds value) { return static_cast<double>(value.count()) / 1e9; }

log_line line_of(ring_state state, const ring_config& config, const statistics& now) {
    switch (state) {
        case ring_state::running:
            return {log_level::info,
                    fmt::format("running on {} (cluster {}, incarnation {:016x})", config.volume,
                                now.cluster_name, now.incarnation),
                    daemon::message_id::ring_running};
        case ring_state::watching_slot:
            return {log_level::info,
                    "found its volume; checking that no other daemon uses this node's slot"};
        case ring_state::stopped:
            return {log_level::info, "stopped"};
        case ring_state::waiting_for_volume:
            return {log_level::warning, fmt::format("waiting for volume {}", config.volume),
                    daemon::message_id::ring_waiting};
        case ring_state::volume_lost:
            return {log_level::error, fmt::format("lost its volume {}; retrying", config.volume),
                    daemon::message_id::volume_lost};
        case ring_state::refused:
            break;
    }
    return {log_level::error, fmt::format("rejected volume {}", config.volume),
            daemon::message_id::volume_refused};
}

std::string node_text(const ring_config& config, std::uint32_t node_id) {
    const auto known = std::ranges::find(config.peers, node_id, &ring_peer::node_id);
    return known == config.peers.end() || known->name.empty()
               ? fmt::format("node {}", node_id)
               : fmt::format("node {} ({})", node_id, known->name);
}

std::uint64_t failures(const statistics& now) {
    return now[counter::read_errors] + now[counter::write_errors];
}

// The ring's own error; errors on receive volumes are logged on separate lines.
std::string own_error(const statistics& now) {
    const auto& areas = now.receive_areas;
    const bool is_of_area = std::any_of(
        areas.begin(), areas.end(), [&](const auto& area) { return area.error == now.ring_error; });
    return is_of_area ? std::string() : now.ring_error;
}

}  // namespace

std::vector<log_line> change_log::observe(const statistics& now, std::chrono::nanoseconds clock) {
    std::vector<log_line> lines;
    observe_restores(now, lines);
    observe_ring(now, lines);
    observe_backend(now, lines);
    observe_stall(now, clock, lines);
    observe_areas(now, lines);
    observe_peers(now, clock, lines);
    observe_losses(now, clock, lines);
    for (auto& line : lines) {
        line.text = fmt::format("ring {}: {}", config_.interface, line.text);
    }
    return lines;
}

void change_log::observe_ring(const statistics& now, std::vector<log_line>& lines) {
    const auto error = own_error(now);
    if (state_ == now.state && error_ == error) {
        return;
    }
    // If an error has disappeared but the state is unchanged, there is nothing to log.
    const bool silent = state_ == now.state && error.empty();
    state_ = now.state;
    error_ = error;
    if (!silent) {
        log_line& line = lines.emplace_back(line_of(now.state, config_, now));
        if (!error.empty()) {
            // Most errors begin with the volume, which the text already names.
            const auto name = config_.volume + ": ";
            line.text += ": " + (error.starts_with(name) ? error.substr(name.size()) : error);
            line.level = std::max(line.level, log_level::warning);
        }
    }
}

void change_log::observe_stall(const statistics& now, std::chrono::nanoseconds clock,
                               std::vector<log_line>& lines) {
    if (!stalled_since_ && now.io_pending >= stall_min) {
        stalled_since_ = clock - now.io_pending;
        failed_before_stall_ = failures(now);
        lines.push_back({log_level::warning,
                         fmt::format("volume {} has not responded for {:.1f} s", config_.volume,
                                     to_s(now.io_pending)),
                         daemon::message_id::volume_silent});
    } else if (stalled_since_ && now.io_pending < stall_min) {
        const auto lasted_s = to_s(clock - *stalled_since_);
        if (now.state == ring_state::running && failures(now) == failed_before_stall_) {
            lines.push_back({log_level::info,
                             fmt::format("volume {} is responding again after {:.1f} s",
                                         config_.volume, lasted_s),
                             daemon::message_id::volume_answers});
        } else {
            lines.push_back({log_level::warning,
                             fmt::format("volume {} did not respond for {:.1f} s and then failed",
                                         config_.volume, lasted_s)});
        }
        stalled_since_.reset();
    }
}

void change_log::observe_restores(const statistics& now, std::vector<log_line>& lines) {
    if (now[counter::machine_restores] != restores_) {
        restores_ = now[counter::machine_restores];
        lines.push_back({log_level::warning,
                         "this machine was restored to an earlier state, probably from a snapshot; "
                         "diskhbd is rejoining the ring, and some packets were lost"});
    }
}

void change_log::observe_backend(const statistics& now, std::vector<log_line>& lines) {
    if (std::exchange(backend_, now.backend) != now.backend && now.backend == io_backend::posix &&
        config_.engine.backend == io_backend::uring) {
        lines.push_back({log_level::warning,
                         "io = \"uring\", but this host does not allow io_uring: using pread and "
                         "pwrite. Check kernel.io_uring_disabled, or remove the key"});
    }
}

void change_log::observe_peers(const statistics& now, std::chrono::nanoseconds clock,
                               std::vector<log_line>& lines) {
    const bool is_ours = is_our_delay(now, clock);
    for (const auto& peer : now.peers) {
        // Skip peers about which nothing is known: we have never heard from the peer, or cannot
        // read our volume. observe_ring() logs the latter.
        if (peer.state == peer_state::unseen || peer.state == peer_state::unknown) {
            continue;
        }
        if (is_late_still(peer, clock) || (is_ours && peer.state == peer_state::late)) {
            continue;
        }
        observe_state(peer, lines);
        if (!is_ours) {
            observe_hearing(peer, lines);
        }
    }
}

// While our own I/O is hanging or failing, peers cannot read our writes in time. Late peers, and
// peers that do not read our writes, are not logged until the I/O is working again and the peers
// have had time to respond.
bool change_log::is_our_delay(const statistics& now, std::chrono::nanoseconds clock) {
    const auto deadline = config_.engine.read_deadline;
    const auto timeout = deadline.count() != 0 ? std::min(deadline, config_.engine.peer_timeout)
                                               : config_.engine.peer_timeout;
    if (now.state != ring_state::running || now.io_pending >= timeout / 2) {
        our_delay_until_ = clock + recovery;
    }
    return clock < our_delay_until_;
}

// Whether to hold off logging the recovery of a peer that missed the read deadline but is now
// meeting it. This way, a lag that varies around the deadline is logged once, not each time it
// crosses the deadline.
bool change_log::is_late_still(const peer_status& peer, std::chrono::nanoseconds clock) {
    const auto before = peers_.find(peer.node_id);
    if (before == peers_.end() || before->second != peer_state::late ||
        peer.state != peer_state::alive) {
        in_time_since_.erase(peer.node_id);
        return false;
    }
    const auto since = in_time_since_.try_emplace(peer.node_id, clock).first->second;
    return clock - since < in_time_min;
}

void change_log::observe_state(const peer_status& peer, std::vector<log_line>& lines) {
    const auto before = peers_.find(peer.node_id);
    if (before != peers_.end() && before->second == peer.state) {
        return;
    }
    const bool was_late = before != peers_.end() && before->second == peer_state::late;
    peers_[peer.node_id] = peer.state;
    const auto who = node_text(config_, peer.node_id);
    if (peer.state == peer_state::alive) {
        lines.push_back(
            {log_level::info,
             who + (was_late ? " is meeting the read deadline again" : " is alive"),
             was_late ? daemon::message_id::peer_in_time : daemon::message_id::peer_alive});
    } else if (peer.state == peer_state::late) {
        lines.push_back({log_level::warning,
                         fmt::format("{} is late: it reads this node's writes more than {:.0f} ms "
                                     "after they were written (read_deadline_ms)",
                                     who, to_s(config_.engine.read_deadline) * 1000),
                         daemon::message_id::peer_late});
    } else if (peer.state == peer_state::stopped) {
        lines.push_back({log_level::info, who + " has stopped", daemon::message_id::peer_stopped});
    } else {
        lines.push_back(
            {log_level::warning,
             fmt::format("{} is silent: no beat for {:.1f} s", who, to_s(peer.heard_ago)),
             daemon::message_id::peer_silent});
    }
}

// Logs when a live peer stops reading our writes, or reads them again. If the peer no longer reads
// them, the path from this node to the peer is cut, although the reverse path works.
void change_log::observe_hearing(const peer_status& peer, std::vector<log_line>& lines) {
    const bool is_there = peer.state == peer_state::alive || peer.state == peer_state::late;
    bool& hears = hears_us_[peer.node_id];
    if (!is_there || hears == peer.hears_us) {
        hears = is_there && hears;
        return;
    }
    hears = peer.hears_us;
    const auto who = node_text(config_, peer.node_id);
    if (hears) {
        lines.push_back({log_level::info, who + " is reading this node's writes",
                         daemon::message_id::peer_reads});
    } else {
        lines.push_back({log_level::warning,
                         who + " is alive, but no longer reads this node's writes: the path from "
                               "this node to it is cut",
                         daemon::message_id::peer_does_not_read});
    }
}

void change_log::observe_areas(const statistics& now, std::vector<log_line>& lines) {
    for (const auto& area : now.receive_areas) {
        const std::pair<ring_state, std::string> present{area.state, area.error};
        const auto [known, is_new] = areas_.try_emplace(area.volume, present);
        if (!is_new && known->second == present) {
            continue;
        }
        known->second = present;
        auto text = fmt::format("receive volume {} (nodes {}): {}", area.volume,
                                fmt::join(area.nodes, ", "), ring_state_name(area.state));
        if (!area.error.empty()) {
            text += ": " + area.error;
        }
        lines.push_back({line_of(area.state, config_, now).level, std::move(text),
                         daemon::message_id::receive_volume});
    }
}

void change_log::observe_losses(const statistics& now, std::chrono::nanoseconds clock,
                                std::vector<log_line>& lines) {
    // Failed I/O is counted before the state of the ring shows the cause, which must be logged
    // first.
    if (std::exchange(failed_before_, failures(now)) != failures(now) && !cause_due_) {
        cause_due_ = clock + cause_delay;
    }
    const bool awaits_cause = now.state == ring_state::running && cause_due_ && clock < *cause_due_;
    if (awaits_cause || (losses_logged_ && clock - *losses_logged_ < loss_interval)) {
        return;
    }
    std::string text;
    for (const auto which : worrying) {
        const auto grown = now[which] - counters_[static_cast<std::size_t>(which)];
        if (grown != 0) {
            text += fmt::format("{}{} +{}", text.empty() ? "" : ", ", counter_name(which), grown);
        }
    }
    if (text.empty()) {
        return;
    }
    counters_ = now.counters;
    cause_due_.reset();
    losses_logged_ = clock;
    lines.push_back({log_level::warning, text, daemon::message_id::frames_lost});
}

std::string summary(const ring_config& config, const statistics& now) {
    if (now.state == ring_state::running && now.io_pending >= change_log::stall_min) {
        return config.interface + " is getting no response from its volume";
    }
    const auto alive = std::count_if(now.peers.begin(), now.peers.end(), [](const auto& peer) {
        return peer.state == peer_state::alive || peer.state == peer_state::late;
    });
    return fmt::format("{} {}, {} of {} peers alive", config.interface, ring_state_name(now.state),
                       alive, config.peers.size());
}

}  // namespace diskhb::ringd
