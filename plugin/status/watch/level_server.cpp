// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/watch/level_server.hpp"

#include "plugin/command/daemon_status.hpp"
#include "plugin/daemon/control_reply.hpp"
#include "plugin/daemon/json_message.hpp"
#include "plugin/status/group/group_agent.hpp"
#include "plugin/status/group/own_record.hpp"

namespace diskhb::status {
namespace {

// A check makes all nodes work, so its result serves several scrapes.
constexpr std::chrono::seconds level_lasts{30};
constexpr std::chrono::seconds level_timeout{4};

}  // namespace

level_server::level_server(boost::asio::io_context& loop, const std::string& config,
                           const std::string& socket, record_source record)
    : loop_(loop),
      record_(std::move(record)),
      call_{{daemon::own_program(), "check", "--for-metrics", "--json", "--config", config,
             "--socket", socket}},
      server_(loop, "diskhb-watch", watch_socket(socket),
              [this](const auto& line, auto answer) { serve(line, std::move(answer)); }) {}

void level_server::serve(const std::string& line, daemon::control_server::answer_function answer) {
    const auto request = daemon::parse_message(std::as_bytes(std::span(line)));
    std::string verb;
    control::read_member(request, "verb", verb);
    if (verb != "record") {
        take(std::move(answer));
        return;
    }
    history::record_span span;
    control::read_member(request, "age_ms", span.age_ms);
    auto reply = control::as_json(record_(span));
    reply["ok"] = true;
    answer(control::json_text(reply));
}

void level_server::take(daemon::control_server::answer_function answer) {
    const auto now = std::chrono::steady_clock::now();
    if (waiting_.empty() && now < valid_until_) {
        answer(reply_);
        return;
    }
    waiting_.push_back(std::move(answer));
    if (waiting_.size() == 1) {
        valid_until_ = now + level_lasts;
        check_ = std::make_unique<daemon::running_program>(
            loop_, call_, cli::check_timeout, [this] { finish(check_->finish().output); });
    }
}

void level_server::finish(const std::string& output) {
    const auto told = cli::read_status<control::cluster_check_output>(control::parse_json(output));
    reply_ = control::json_text(control::json{{"ok", true}, {"state", told.state}});
    for (const auto& answer : std::exchange(waiting_, {})) {
        answer(reply_);
    }
}

protection ask_level(const std::string& socket) {
    try {
        const auto reply = cli::status_reply(watch_socket(socket), "diskhb-watch", level_timeout);
        return level_named(cli::read_status<control::cluster_check_output>(reply).state);
    } catch (const setup_error&) {
        return protection::unknown;
    }
}

}  // namespace diskhb::status
