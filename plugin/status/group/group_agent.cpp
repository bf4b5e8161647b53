// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/group/group_agent.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "plugin/daemon/control_call.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/drill/facts/last_drill.hpp"
#include "plugin/host/drill_mark.hpp"
#include "plugin/status/facts/daemon_status.hpp"
#include "plugin/status/facts/dlm.hpp"
#include "plugin/status/findings/cluster_picture.hpp"
#include "plugin/status/group/record_exchange.hpp"

namespace diskhb::cli {

namespace {

constexpr std::chrono::milliseconds answer_timeout{700};
// If a ping is not answered, this time counts as its round-trip time.
constexpr std::chrono::milliseconds ping_timeout{1500};
// How long diskhbd may take to reply to a ping request. The sum of this time and answer_timeout is
// shorter than the time for which `status --cluster` waits for the views of the nodes.
constexpr std::chrono::milliseconds ping_answer_timeout{2000};

drill::note_message message_of(const control::node_note& note) {
    const auto text = daemon::to_line(control::as_json(note));
    const auto bytes = std::as_bytes(std::span(text));
    return {{bytes.begin(), bytes.end()}};
}

}  // namespace

group_agent::group_agent(boost::asio::io_context& loop, options how, handlers call)
    : loop_(loop),
      options_(std::move(how)),
      handlers_(std::move(call)),
      participant_(static_cast<std::uint32_t>(getpid()), options_.names),
      ticks_(loop),
      alive_(std::make_shared<int>()) {}

void group_agent::on_events(std::span<const watch::interconnect_event> events) {
    run(participant_.on_events(events, *options_.state, std::chrono::steady_clock::now()));
}

void group_agent::on_group(const std::vector<corosync::group_member>& members) {
    members_ = members;
    run(participant_.on_group(members));
}

void group_agent::on_message(const corosync::group_member& from, std::span<const std::byte> bytes,
                             watch::steady_time delivered) {
    const auto message = drill::decode(bytes);
    if (!message) {
        return;
    }
    if (handlers_.on_message) {
        handlers_.on_message(from, *message, delivered);
    }
    if (const auto* const request = std::get_if<drill::view_request>(&*message)) {
        answer(request->token);
    } else if (std::holds_alternative<drill::check_request>(*message)) {
        check();
    } else if (const auto* const wanted = std::get_if<drill::record_request>(&*message)) {
        tell_record(from, *wanted);
    } else if (const auto* const passed = std::get_if<drill::drill_passed>(&*message)) {
        if (participant_.confirms(from, *passed)) {
            record_pass();
        }
    } else {
        const auto actions = participant_.on_message(from, *message, *options_.state, delivered);
        follow_tcp(*message);
        run(actions);
        keep_ticking();
    }
}

// All nodes take their results at drill_end, before they send their last message. They close the
// connections only when all last messages have arrived, so no node takes that for a loss.
void group_agent::follow_tcp(const drill::group_message& message) {
    if (const auto* const begin = std::get_if<drill::drill_begin>(&message)) {
        if (participant_.is_active() && peers_ && !tcp_) {
            tcp_.emplace(loop_, *peers_);
            tcp_drill_ = begin->drill;
        }
    } else if (const auto* const phase = std::get_if<drill::drill_phase>(&message)) {
        if (tcp_ && phase->drill == tcp_drill_) {
            tcp_->stop_connecting();
        }
    } else if (const auto* const end = std::get_if<drill::drill_end>(&message)) {
        if (tcp_ && end->drill == tcp_drill_) {
            options_.send(drill::encode(drill::drill_tcp_report{tcp_drill_, tcp_->books()}));
        }
    }
}

void group_agent::record_pass() {
    if (const auto why = record_passed_drill(); !why.empty()) {
        fmt::print(stderr, "diskhb: the drill has passed, but is not recorded: {}\n", why);
    }
    if (handlers_.on_passed) {
        handlers_.on_passed();
    }
}

void group_agent::answer(std::uint64_t token) {
    daemon::control_call(
        loop_, options_.socket, R"({"verb": "status"})", answer_timeout,
        [this, token, alive = std::weak_ptr<int>(alive_)](const std::string& reply,
                                                          const std::string& problem) {
            if (!alive.expired()) {
                const auto status =
                    read_status<control::ring_daemon_status>(control::parse_json(reply));
                peers_ = status.peers;
                const ring_answer own{
                    status.rings.empty() ? std::nullopt : std::optional(status),
                    daemon::is_in_maintenance()
                        ? "the node is in maintenance"
                        : "diskhbd is not responding" + (problem.empty() ? "" : ": " + problem)};
                options_.send(drill::encode(message_of(note_of(own, links_))));
                measure_and_send(std::make_shared<drill::view>(make_view(token, own)));
            }
        });
}

// A command reads the record of its own node without Corosync.
void group_agent::tell_record(const corosync::group_member& asker,
                              const drill::record_request& request) {
    const auto own_id = options_.state->local_node_id;
    if (handlers_.record && asker.node_id != own_id &&
        (request.node_id == 0 || request.node_id == own_id)) {
        options_.send(drill::encode(page_of(handlers_.record(span_of(request)), request)));
    }
}

// In another process, because a check may block. One run answers all who ask meanwhile.
void group_agent::check() {
    if (!options_.serves || is_checking_) {
        return;
    }
    is_checking_ = true;
    const daemon::program_call call{{daemon::own_program(), "check", "--for-watch", "--json",
                                     "--config", options_.config, "--socket", options_.socket}};
    check_.emplace(loop_, call, check_timeout, [this] {
        is_checking_ = false;
        control::node_note note;
        if (control::read_json(control::parse_json(check_->finish().output), note.check)) {
            options_.send(drill::encode(message_of(note)));
        }
    });
}

// Measures each ring with pings, because a drill needs the current speed of the ring, and diskhbd's
// statistics cover its entire run. When the last ping has completed, `complete` is released, and
// its deleter sends the view.
void group_agent::measure_and_send(std::shared_ptr<drill::view> seen) {
    const std::shared_ptr<drill::view> complete(
        seen.get(), [this, seen, alive = std::weak_ptr<int>(alive_)](const drill::view*) {
            if (!alive.expired()) {
                options_.send(
                    drill::encode(drill::dlm_view{read_dlm_protocols(options_.conf.path)}));
                options_.send(drill::encode(*seen));
            }
        });
    for (auto& ring : seen->rings) {
        for (const auto node_id : ring.works ? seen->heard : std::vector<std::uint32_t>{}) {
            const control::request request{
                "ping", ring.interface, node_id, {}, ping_timeout.count()};
            daemon::control_call(
                loop_, options_.socket, control::json_text(control::as_json(request)),
                ping_answer_timeout,
                [complete, &ring](const std::string& reply, const std::string&) {
                    const double none_us = 1000.0 * static_cast<double>(ping_timeout.count());
                    control::ping_reply answered;
                    control::read_json(control::parse_json(reply), answered);
                    const auto us = std::clamp(answered.rtt_us.value_or(none_us), 0.0, none_us);
                    ring.round_trip_us =
                        std::max(ring.round_trip_us, static_cast<std::uint32_t>(us));
                });
        }
    }
}

drill::view group_agent::make_view(std::uint64_t token, const ring_answer& own) const {
    const auto& state = *options_.state;
    auto seen = view_of(own, links_, options_.ring_links);
    seen.token = token;
    seen.corosync = state.corosync;
    seen.runs_on = state.runs_on;
    seen.is_quorate = state.is_quorate;
    seen.is_passing = !options_.serves;
    seen.name = options_.name;
    seen.members = state.members;
    seen.others = state.others;
    seen.refusal = participant_.refusal(std::chrono::steady_clock::now());
    seen.cut_refusal = cut_refusal();
    return seen;
}

void group_agent::run(const drill::drill_actions& actions) {
    for (const auto& action : actions) {
        if (const auto* const message = std::get_if<drill::send_to_group>(&action)) {
            options_.send(drill::encode(message->message));
        } else if (const auto* const wanted = std::get_if<drill::cut_network>(&action)) {
            cut(*wanted);
        } else if (const auto* const hold = std::get_if<drill::hold_agents>(&action)) {
            if (const auto why = mark_drilled_node(hold->node_id, hold->time); !why.empty()) {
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

void group_agent::tell(const std::string& activity) const {
    if (handlers_.on_activity) {
        handlers_.on_activity(activity);
    }
}

std::vector<drill::knet_path> group_agent::paths_to_cut() const {
    auto paths = drill::network_paths(links_, options_.conf, options_.ring_links);
    for (std::size_t index = peers_ ? paths.size() : 0; index-- > 0;) {
        paths.push_back({paths[index].local_address, paths[index].peer_address,
                         static_cast<std::uint16_t>(peers_->port)});
    }
    return paths;
}

std::string group_agent::cut_refusal() const {
    return options_.may_cut
               ? drill::why_not_able_to_cut(paths_to_cut())
               : "must not cut its network, because diskhb watch is running there with --no-cut";
}

void group_agent::cut(const drill::cut_network& wanted) {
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
                 drill::network_cut::handlers{done, ended});
    cut_->cut(paths_to_cut(), wanted.hold,
              wanted.spares_pings ? drill::pings_of(options_.conf) : 0);
}

// Runs the participant's own timer during a drill, because cluster_session ticks too slowly for it.
void group_agent::keep_ticking() {
    if (!participant_.is_active()) {
        tcp_.reset();
    }
    if (is_ticking_ || !participant_.is_active()) {
        return;
    }
    is_ticking_ = true;
    ticks_.expires_after(drill::drill_participant::tick_interval);
    ticks_.async_wait([this](const boost::system::error_code& error) {
        is_ticking_ = false;
        if (!error) {
            run(participant_.tick(*options_.state, std::chrono::steady_clock::now()));
            keep_ticking();
        }
    });
}

}  // namespace diskhb::cli
