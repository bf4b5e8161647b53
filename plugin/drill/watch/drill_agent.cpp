// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/drill/watch/drill_agent.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <utility>

#include "plugin/drill/facts/last_drill.hpp"
#include "plugin/host/drill_mark.hpp"

namespace diskhb::drill {

drill_agent::drill_agent(boost::asio::io_context& loop, options how, handlers call)
    : loop_(loop),
      options_(std::move(how)),
      handlers_(std::move(call)),
      participant_(static_cast<std::uint32_t>(getpid()), options_.names),
      ticks_(loop) {}

void drill_agent::on_events(std::span<const watch::interconnect_event> events) {
    run(participant_.on_events(events, *options_.state, std::chrono::steady_clock::now()));
}

void drill_agent::on_message(const corosync::group_member& from, const group_message& message,
                             watch::steady_time delivered) {
    if (const auto* const passed = std::get_if<drill_passed>(&message)) {
        if (participant_.confirms(from, *passed)) {
            record_pass();
        }
        return;
    }
    const auto actions = participant_.on_message(from, message, *options_.state, delivered);
    follow_tcp(message);
    run(actions);
    keep_ticking();
}

// All nodes take their results at drill_end, before they send their last message. They close the
// connections only when all last messages have arrived, so no node takes that for a loss.
void drill_agent::follow_tcp(const group_message& message) {
    if (const auto* const begin = std::get_if<drill_begin>(&message)) {
        if (participant_.is_active() && peers_ && !tcp_) {
            tcp_.emplace(loop_, *peers_);
            tcp_drill_ = begin->drill;
        }
    } else if (const auto* const phase = std::get_if<drill_phase>(&message)) {
        if (tcp_ && phase->drill == tcp_drill_) {
            tcp_->stop_connecting();
        }
    } else if (const auto* const end = std::get_if<drill_end>(&message)) {
        if (tcp_ && end->drill == tcp_drill_) {
            options_.send(encode(drill_tcp_report{tcp_drill_, tcp_->books()}));
        }
    }
}

void drill_agent::record_pass() {
    if (const auto why = cli::record_passed_drill(); !why.empty()) {
        fmt::print(stderr, "diskhb: the drill has passed, but is not recorded: {}\n", why);
    }
    if (handlers_.on_passed) {
        handlers_.on_passed();
    }
}

void drill_agent::run(const drill_actions& actions) {
    for (const auto& action : actions) {
        if (const auto* const message = std::get_if<send_to_group>(&action)) {
            options_.send(encode(message->message));
        } else if (const auto* const wanted = std::get_if<cut_network>(&action)) {
            cut(*wanted);
        } else if (const auto* const hold = std::get_if<hold_agents>(&action)) {
            if (const auto why = host::mark_drilled_node(hold->node_id, hold->time); !why.empty()) {
                fmt::print(stderr, "diskhb: Pacemaker may take this drill for a fault: {}\n", why);
            }
        } else {
            participant_.on_given_back();
            if (cut_) {
                cut_->release();
            }
        }
    }
    if (auto now_on = participant_.running_on(std::chrono::steady_clock::now());
        now_on != drill_on_) {
        tell(now_on.empty()
                 ? fmt::format("the drill of {} has ended", drill_on_)
                 : fmt::format("{} begins a drill, and will cut the network on purpose", now_on));
        drill_on_ = std::move(now_on);
    }
}

void drill_agent::tell(const std::string& activity) const {
    if (handlers_.on_activity) {
        handlers_.on_activity(activity);
    }
}

std::vector<knet_path> drill_agent::paths_to_cut() const {
    auto paths = network_paths(links_, options_.conf, options_.ring_links);
    for (std::size_t index = peers_ ? paths.size() : 0; index-- > 0;) {
        paths.push_back({paths[index].local_address, paths[index].peer_address,
                         static_cast<std::uint16_t>(peers_->port)});
    }
    return paths;
}

std::string drill_agent::cut_refusal() const {
    return options_.may_cut
               ? why_not_able_to_cut(paths_to_cut())
               : "must not cut its network, because diskhb watch is running there with --no-cut";
}

void drill_agent::cut(const cut_network& wanted) {
    const auto done = [this](const std::string& problem, watch::steady_time at) {
        tell(problem.empty() ? "the network is cut" : "the network was not cut: " + problem);
        if (problem.empty() && handlers_.on_cut) {
            handlers_.on_cut(true, at);
        }
        run(participant_.on_cut(problem, at));
    };
    const auto ended = [this](bool is_clean) {
        if (!is_clean) {
            fmt::print(stderr,
                       "diskhb: the process guarding the network cut has died: the "
                       "kernel will restore the network when the cut expires\n");
            return;
        }
        tell("the network is back");
        if (handlers_.on_cut) {
            handlers_.on_cut(false, std::chrono::steady_clock::now());
        }
    };
    if (const auto why = cut_refusal(); !why.empty()) {
        done(why, std::chrono::steady_clock::now());
        return;
    }
    tell(fmt::format("a drill is cutting this node's network for at most {} ms",
                     wanted.hold.count()));
    cut_.emplace(loop_, std::vector<std::string>{"/proc/self/exe", "drill", "--guard"},
                 network_cut::handlers{done, ended});
    cut_->cut(paths_to_cut(), wanted.hold, wanted.spares_pings ? pings_of(options_.conf) : 0);
}

// Runs the participant's own timer during a drill, because cluster_session ticks too slowly for it.
void drill_agent::keep_ticking() {
    if (!participant_.is_active()) {
        tcp_.reset();
    }
    if (is_ticking_ || !participant_.is_active()) {
        return;
    }
    is_ticking_ = true;
    ticks_.expires_after(drill_participant::tick_interval);
    ticks_.async_wait([this](const boost::system::error_code& error) {
        is_ticking_ = false;
        if (!error) {
            run(participant_.tick(*options_.state, std::chrono::steady_clock::now()));
            keep_ticking();
        }
    });
}

}  // namespace diskhb::drill
