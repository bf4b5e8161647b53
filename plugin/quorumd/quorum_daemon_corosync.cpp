// SPDX-License-Identifier: BSD-3-Clause
// Handles events from Corosync.
#include <fmt/format.h>
#include <spdlog/logger.h>

#include <algorithm>
#include <boost/asio/post.hpp>

#include "plugin/quorumd/quorum_daemon.hpp"

namespace diskhb::quorumd {

std::unique_ptr<vote_thread> quorum_daemon::make_vote_thread() {
    const timings& times = config_.times;
    vote_thread_options options;
    options.expected = {config_.device.model, config_.device.votes, times.device_timeout,
                        times.sync_timeout};
    options.answer_timeout = times.answer + (times.sync_timeout - times.answer) / 2;
    // Corosync may be started hours after this daemon.
    options.registration_timeout = std::chrono::hours(24 * 365);
    vote_listener listener;
    // The listener is called on the vote thread, so each handler only posts to the main loop.
    listener.on_ring = [this](const membership_id& ring, const std::vector<std::uint32_t>& members,
                              bool is_waiting) {
        boost::asio::post(loop_, [=, this] { handle_ring(ring, members, is_waiting); });
    };
    listener.on_early_ring = [this](const membership_id& ring) {
        boost::asio::post(loop_, [=, this] { step(early_ring_was_seen{ring}); });
    };
    listener.on_quorum = [this](const quorum_news& news) {
        boost::asio::post(loop_, [=, this] { handle_quorum(news); });
    };
    listener.on_accepted = [this](std::uint64_t generation) {
        boost::asio::post(loop_, [=, this] { handle_accepted(generation); });
    };
    listener.on_withdrawn = [this](std::uint64_t generation) {
        boost::asio::post(loop_, [=, this] { handle_withdrawn(generation); });
    };
    listener.on_settings = [this](const device_options& in_force) {
        boost::asio::post(loop_, [=, this] { handle_options(in_force); });
    };
    listener.on_gather = [this](std::uint64_t due_ns) {
        boost::asio::post(loop_, [=, this] { step(gather_has_begun{due_ns}); });
    };
    listener.on_failure = [this](const std::string& what, bool is_final) {
        boost::asio::post(loop_, [=, this] { handle_corosync_failure(what, is_final); });
    };
    return std::make_unique<vote_thread>(options, clock_, std::move(listener));
}

void quorum_daemon::handle_ring(const membership_id& ring,
                                const std::vector<std::uint32_t>& members, bool is_waiting) {
    log_.info("Corosync: ring {} with nodes {}{}", ring_text(ring), fmt::join(members, ", "),
              is_waiting && corosync_.ring.known() ? ", waiting for this node's vote" : "");
    if (!corosync_.ring.known()) {
        (void)corosync_process_.follow(corosync_pid_file, "corosync");
    }
    corosync_.ring = ring;
    corosync_.members = members;
    heuristics_.ring_has_changed();
    step(ring_has_changed{ring, slots_of(members, lease_.slots()), is_waiting});
    if (!know_all(members)) {
        read_nodes();
    }
    // quorum.device.votes must match the number of nodes. If the membership has a node that is not
    // in the nodelist, the number is wrong, and this node must not vote any longer.
    if (!know_all(members)) {
        log_.error(
            "a node in ring {} is not listed in {}: exiting; add all nodes of the running cluster "
            "to the file",
            ring_text(ring), config_.corosync_conf_path);
        begin_stop(exit_failed);
    }
}

void quorum_daemon::handle_quorum(const quorum_news& news) {
    if (news.is_quorate != corosync_.is_quorate) {
        log_.info("Corosync: {}, {} of {} votes, {} needed",
                  news.is_quorate ? "quorate" : "no quorum", news.total_votes, news.expected_votes,
                  news.quorum);
    }
    corosync_.is_quorate = news.is_quorate;
    last_news_ = news;
    step(votes_were_counted{news.ring, news.nodes_suffice});
    count_devices();
}

void quorum_daemon::count_devices() {
    step(devices_were_counted{last_news_.ring, slots_of(last_news_.with_device, lease_.slots()),
                              last_news_.words});
}

void quorum_daemon::handle_accepted(std::uint64_t generation) {
    become_ready();
    step(poll_was_accepted{generation});
}

void quorum_daemon::handle_withdrawn(std::uint64_t generation) {
    // Each poll reports the withdrawal again, which must not postpone the stop.
    const bool is_sooner =
        std::chrono::steady_clock::now() + farewell_timeout < stop_timer_.expiry();
    if (is_stopping_ && generation == last_order_.generation && is_sooner) {
        wait_for_farewell(farewell_timeout);
    }
    step(withdrawal_took_effect{generation, true});
}

void quorum_daemon::handle_corosync_failure(const std::string& what, bool is_final) {
    if (is_stopping_) {
        return;
    }
    if (!is_final) {
        log_.warn("{}; retrying", what);
        become_ready();
        return;
    }
    // The connection to Corosync is lost, but Corosync may still be running and counting this
    // node's vote. Only when the process has exited is the vote certain to have ended. The lease
    // needs to know this, because it writes the farewell block only after the vote has ended.
    corosync_process_.when_ended([this] { step(ring_has_changed{}); });
    log_.error("{}", what);
    corosync_.ring = {};
    corosync_.members = {};
    begin_stop(exit_failed);
}

}  // namespace diskhb::quorumd
