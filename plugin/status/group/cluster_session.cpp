// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/group/cluster_session.hpp"

#include <algorithm>
#include <csignal>
#include <utility>

#include "plugin/host/corosync_answer.hpp"

namespace diskhb::cli {

cluster_session::cluster_session(const options& how, handlers call)
    : options_(how),
      handlers_(std::move(call)),
      ring_links_(how.config.links()),
      machine_(ring_links_),
      signals_(loop_, SIGTERM, SIGINT),
      ticks_(loop_) {
    if (how.in_group) {
        conf_ = daemon::read_cluster(how.config.root, how.config.path, daemon::real_host());
        for (const auto& node : conf_->nodes) {
            names_[node.node_id] = node.name;
        }
        make_agent();
    }
}

void cluster_session::make_agent() {
    group_agent::options agent;
    agent.ring_links = ring_links_;
    agent.conf = *conf_;
    agent.config = options_.config.path;
    agent.socket = options_.socket;
    agent.name = daemon::local_node(*conf_, daemon::real_host()).name;
    agent.names = names_;
    agent.serves = options_.serves;
    agent.may_cut = options_.may_cut;
    agent.send = [this](std::vector<std::byte> message) {
        return client_ && client_->send(std::move(message));
    };
    agent.state = &machine_.state();
    agent_.emplace(loop_, std::move(agent), handlers_.group);
}

void cluster_session::run() {
    watch::corosync_client::options how;
    how.poll_interval = options_.poll_interval;
    how.ring_links = ring_links_;
    how.group = options_.in_group ? drill::group_name : "";
    watch::corosync_client::handlers call;
    call.on_input = [this](const auto& input) { take(input); };
    call.on_nodes = [this](const auto& nodes) {
        names_.clear();
        for (const auto& node : nodes) {
            names_[node.node_id] = node.name;
        }
    };
    if (agent_) {
        call.on_group = [this](const auto& members) { agent_->on_group(members); };
        call.on_message = [this](const auto& from, auto message, auto delivered) {
            agent_->on_message(from, message, delivered);
            set_pace();
        };
    }
    client_.emplace(loop_, how, std::move(call));
    wait_for_signal();
    tick();
    loop_.run();
    if (refused_) {
        throw connection_error(refused_);
    }
}

void cluster_session::wait_for_signal() {
    signals_.async_wait([this](const boost::system::error_code& error, int) {
        if (error) {
            return;
        }
        if (handlers_.on_signal) {
            handlers_.on_signal();
            wait_for_signal();
        } else {
            stop();
        }
    });
}

void cluster_session::tick() {
    take(watch::tick{});
    if (handlers_.on_tick) {
        handlers_.on_tick();
    }
    tick_after(tick_interval);
}

void cluster_session::tick_after(std::chrono::milliseconds wait) {
    ticks_.expires_after(wait);
    ticks_.async_wait([this](const boost::system::error_code& error) {
        if (!error) {
            tick();
        }
    });
}

void cluster_session::take(const watch::interconnect_input& input) {
    if (const auto* const gone = std::get_if<watch::corosync_gone>(&input)) {
        // A watch waits for space in /dev/shm; a short-lived command does not.
        const bool is_short_lived = options_.in_group && !options_.serves;
        if (gone->why == corosync::to_error(CS_ERR_ACCESS) ||
            gone->why == corosync::to_error(CS_ERR_SECURITY) ||
            (is_short_lived && gone->why == corosync::to_error(CS_ERR_NO_SPACE))) {
            refused_ = gone->why;
            stop();
            return;
        }
        if (agent_) {
            // Without a connection to Corosync, this node is no longer in the process group.
            agent_->on_group({});
        }
    } else if (const auto* const report = std::get_if<corosync::link_report>(&input);
               report && agent_) {
        agent_->on_links(*report);
    }
    const auto events = machine_.step(input, std::chrono::steady_clock::now());
    if (handlers_.on_event) {
        for (const auto& event : events) {
            handlers_.on_event(event);
        }
    }
    if (agent_) {
        agent_->drills().on_events(events);
    }
    set_pace();
    // At rest, the reports stand in for the ticks, which return when one is overdue.
    if (is_resting_ && std::holds_alternative<corosync::link_report>(input)) {
        tick_after(watch::corosync_client::resting_interval_most + tick_interval);
        if (handlers_.on_tick) {
            handlers_.on_tick();
        }
    }
}

void cluster_session::set_pace() {
    const bool is_whole = state().corosync == watch::corosync_state::running &&
                          std::ranges::all_of(state().others, [](const watch::node_view& node) {
                              return !node.is_member || (node.on_network && node.on_ring);
                          });
    const bool has_drill = agent_ && agent_->drills().participant().is_active();
    const bool may_rest = is_whole && !has_drill && handlers_.is_covered && handlers_.is_covered();
    if (std::exchange(is_resting_, may_rest) && !may_rest) {
        tick_after(tick_interval);
    }
    if (client_) {
        client_->set_resting(may_rest);
    }
}

}  // namespace diskhb::cli
