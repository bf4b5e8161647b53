// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/group/group_agent.hpp"

#include <algorithm>
#include <utility>

#include "plugin/command/daemon_status.hpp"
#include "plugin/daemon/control_call.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/health/cluster_picture.hpp"
#include "plugin/status/facts/dlm.hpp"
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
    const auto text = control::json_text(control::as_json(note));
    const auto bytes = std::as_bytes(std::span(text));
    return {{bytes.begin(), bytes.end()}};
}

// A ping ends the spare polling of all nodes, so a mere status makes do with the usual lag.
bool wants_pings(const drill::view& seen) { return seen.token % 2 != 0; }

drill::view with_lags(drill::view seen, const control::ring_daemon_status& status) {
    for (std::size_t index = 0; !wants_pings(seen) && index < status.rings.size(); ++index) {
        std::uint32_t& most_us = seen.rings.at(index).round_trip_us;
        for (const auto& peer : status.rings[index].peers) {
            if (std::ranges::contains(seen.heard, peer.node)) {
                most_us = std::max(most_us, static_cast<std::uint32_t>(peer.lag_us_p50));
            }
        }
    }
    return seen;
}

}  // namespace

group_agent::group_agent(boost::asio::io_context& loop, options how, handlers call)
    : loop_(loop),
      options_(std::move(how)),
      handlers_(std::move(call)),
      drills_(loop, options_, handlers_),
      alive_(std::make_shared<int>()) {}

void group_agent::on_links(const corosync::link_report& report) {
    links_ = report;
    drills_.on_links(report);
}

void group_agent::on_group(const std::vector<corosync::group_member>& members) {
    members_ = members;
    drills_.on_group(members);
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
    } else {
        drills_.on_message(from, *message, delivered);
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
                drills_.on_peers(status.peers);
                const health::ring_answer own{
                    status.rings.empty() ? std::nullopt : std::optional(status),
                    daemon::is_in_maintenance()
                        ? "the node is in maintenance"
                        : "diskhbd is not responding" + (problem.empty() ? "" : ": " + problem)};
                send(message_of(health::note_of(own, links_)));
                measure_and_send(
                    std::make_shared<drill::view>(with_lags(make_view(token, own), status)));
            }
        });
}

// A command reads the record of its own node without Corosync.
void group_agent::tell_record(const corosync::group_member& asker,
                              const drill::record_request& request) {
    const auto own_id = options_.state->local_node_id;
    if (handlers_.record && asker.node_id != own_id &&
        (request.node_id == 0 || request.node_id == own_id)) {
        send(status::page_of(handlers_.record(status::span_of(request)), request));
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
            send(message_of(note));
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
                send(drill::dlm_view{status::read_dlm_protocols(options_.conf.path)});
                send(*seen);
            }
        });
    for (auto& ring : seen->rings) {
        for (const auto node_id :
             ring.works&& wants_pings(*seen) ? seen->heard : std::vector<std::uint32_t>{}) {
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

drill::view group_agent::make_view(std::uint64_t token, const health::ring_answer& own) const {
    const auto& state = *options_.state;
    auto seen = health::view_of(own, links_, options_.ring_links);
    seen.token = token;
    seen.corosync = state.corosync;
    seen.runs_on = state.runs_on;
    seen.is_quorate = state.is_quorate;
    seen.is_passing = !options_.serves;
    seen.name = options_.name;
    seen.members = state.members;
    seen.others = state.others;
    seen.refusal = drills_.participant().refusal(std::chrono::steady_clock::now());
    seen.cut_refusal = drills_.cut_refusal();
    return seen;
}

}  // namespace diskhb::cli
