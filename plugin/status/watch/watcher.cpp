// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/watch/watcher.hpp"

#include <fmt/format.h>
#include <syslog.h>
#include <unistd.h>

#include <csignal>
#include <cstring>

#include "plugin/command/daemon_status.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/host/drill_mark.hpp"
#include "plugin/status/watch/action_event.hpp"
#include "plugin/status/watch/alarm_gate.hpp"
#include "plugin/status/watch/event_hook.hpp"
#include "plugin/status/watch/level_server.hpp"
#include "plugin/status/watch/record_keeper.hpp"
#include "plugin/text/path_text.hpp"

namespace diskhb::status {
namespace {

// A diskhbd that hangs delays an event by no more than this.
constexpr std::chrono::milliseconds cause_timeout{50};

// A busy host must cause no alarm. After so many questions in vain, diskhbd counts as absent.
constexpr unsigned unanswered_most = 12;

alarm_gate::proof_map proofs_in(const control::ring_daemon_status& status) {
    std::vector<unsigned> rings;
    std::ranges::transform(status.rings, std::back_inserter(rings), &control::ring_status::link);
    alarm_gate::proof_map proofs;
    for (const auto& path : text::node_paths(status)) {
        proofs[path.node] = history::loss_of(path, rings);
    }
    return proofs;
}

// Empty unless diskhbd has closed the link that the event is about.
std::string cause_of(const watch::interconnect_event& event, const std::string& socket) {
    using kind = watch::interconnect_event_kind;
    const bool is_start = event.kind == kind::started;
    if (!is_start && event.kind != kind::network_lost && event.kind != kind::ring_lost) {
        return {};
    }
    std::vector<control::node_path_status> paths;
    try {
        const auto status = cli::ask_status<control::ring_daemon_status>(socket, cause_timeout);
        for (const auto& path : text::node_paths(status)) {
            if (is_start || (std::ranges::contains(event.node_ids, path.node) &&
                             path.ring_stands_back == (event.kind == kind::ring_lost))) {
                paths.push_back(path);
            }
        }
    } catch (const setup_error&) {
        return {};  // the watch needs no diskhbd
    }
    return text::choices_text(paths);
}

void print_problem(const std::string& problem) { fmt::print(stderr, "diskhb: {}\n", problem); }

class watcher {
  public:
    explicit watcher(const watch_command& command)
        : command_(command), session_(options_of(command), handlers()) {
        if (!session_.ring_links().empty()) {
            keeper_.emplace(
                session_.loop(), command.socket, command.serve ? host::state_folder : "",
                record_keeper::handlers{
                    [this](const auto& news) { report(event_of(news, session_.names())); },
                    print_problem, [this] { session_.set_pace(); }});
        }
        if (!command.hook.empty()) {
            hook_.emplace(session_.loop(), command.hook,
                          std::chrono::seconds(command.hook_timeout_s), print_problem);
        }
    }

    int run() {
        try {
            if (command_.serve) {
                levels_.emplace(session_.loop(), command_.config, command_.socket,
                                [this](const auto& span) { return record(span); });
            }
        } catch (const setup_error& problem) {
            fmt::print(stderr, "diskhb: the metrics will lack the level: {}\n", problem.what());
        }
        // Tell systemd that the watch is ready, even if Corosync is not running yet.
        daemon::notify_ready("waiting for Corosync");
        session_.run();
        daemon::notify_stopping();
        if (keeper_) {
            keeper_->finish();
        }
        return exit_code_;
    }

  private:
    static cli::cluster_session::options options_of(const watch_command& command) {
        const auto config = cli::read_host_config(command.config);
        return {.config = config.has_quorum ? config : config.with_ring(),
                .socket = command.socket,
                .poll_interval = std::chrono::milliseconds(command.interval_ms),
                .in_group = command.serve,
                .serves = command.serve,
                .may_cut = command.serve && !command.no_cut};
    }

    cli::cluster_session::handlers handlers() {
        cli::cluster_session::handlers call;
        call.on_event = [this](const auto& event) { take_event(event); };
        call.on_tick = [this] {
            release_alarms();
            if (keeper_) {
                keeper_->tick();
            }
        };
        if (command_.serve) {
            call.group.record = [this](const auto& span) { return record(span); };
            // Without duplicates, diskhbd may find a split no sooner than knet.
            call.is_covered = [this,
                               has_duplicates =
                                   cli::read_host_config(command_.config).avoids_faulty_network()] {
                return has_duplicates && keeper_ && keeper_->is_calm();
            };
        }
        call.group.on_activity = [this](const auto& activity) { print_activity(activity); };
        return call;
    }

    control::node_record record(const history::record_span& span) {
        return keeper_ ? keeper_->record(span) : control::node_record{0, history::unix_time_ms()};
    }

    void take_event(const watch::interconnect_event& event) {
        if (keeper_) {
            keeper_->hurry();
        }
        if (levels_) {
            levels_->forget();
        }
        daemon::notify_status(watch::state_text(session_.state(), session_.names()));
        if (const auto news = alarms_.take(event)) {
            report_event(*news);
        } else {
            release_alarms();
        }
    }

    void release_alarms() {
        if (!alarms_.is_waiting(session_.state())) {
            unanswered_ = 0;
            return;
        }
        control::status_answer<control::ring_daemon_status> answer;
        try {
            answer =
                cli::ask_status_if_any<control::ring_daemon_status>(command_.socket, cause_timeout);
        } catch (const setup_error&) {
            answer.why =
                control::absence::stopped;  // for lack of permission; the watch needs no diskhbd
        }
        const bool is_busy = !answer.status && answer.why == control::absence::busy;
        unanswered_ = is_busy ? unanswered_ + 1 : 0;
        if (is_busy && unanswered_ < unanswered_most) {
            return;
        }
        const auto proofs = proofs_in(answer.status.value_or(control::ring_daemon_status()));
        for (const auto& event : alarms_.release(session_.state(), proofs)) {
            report_event(event);
        }
    }

    void report_event(watch::interconnect_event event) {
        const auto at = std::chrono::system_clock::now();
        event.cause = cause_of(event, command_.socket);
        if (event.cause.empty() && host::drilled_node()) {
            event.cause = "a drill is running";
        }
        report(event, at);
    }

    void report(const watch::interconnect_event& event,
                watch::wall_time at = std::chrono::system_clock::now()) {
        const auto& state = session_.state();
        const auto& names = session_.names();
        print(at, watch::priority_of(event.kind), watch::event_text(event, state, names),
              watch::output_of(event, state, names, at));
        if (hook_) {
            hook_->run(watch::event_environment(event, state, names, at));
        }
    }

    void print_activity(const std::string& activity) {
        const auto at = std::chrono::system_clock::now();
        control::watch_output output;
        output.event = "drill";
        output.time = watch::time_text(at);
        output.text = activity;
        print(at, LOG_NOTICE, "drill: " + activity, output);
    }

    void print(watch::wall_time at, int priority, const std::string& text,
               const control::watch_output& output) {
        if (is_journal_) {
            fmt::print("<{}>", priority);  // priority prefix, see sd-daemon(3)
        }
        if (command_.json) {
            fmt::print("{}\n", control::json_text(control::as_json(output)));
        } else {
            fmt::print("{} {}\n", watch::time_text(at), text);
        }
        // Flush, because readers of a pipe need each line immediately; stop if the reader is gone.
        if (std::fflush(stdout) != 0) {
            exit_code_ = exit_failed;
            session_.stop();
        }
    }

    watch_command command_;
    cli::cluster_session session_;
    alarm_gate alarms_;
    unsigned unanswered_ = 0;
    std::optional<watch::event_hook> hook_;
    std::optional<record_keeper> keeper_;
    std::optional<level_server> levels_;
    const bool is_journal_ = daemon::is_journal(STDOUT_FILENO);
    int exit_code_ = exit_ok;
};

}  // namespace

int run_watch(const watch_command& command) {
    if (!command.hook.empty() &&
        (command.hook.front() != '/' || access(command.hook.c_str(), X_OK) != 0)) {
        throw setup_error(
            exit_usage,
            fmt::format("--exec {}: give the absolute path of a program{}{}", command.hook,
                        command.hook.front() == '/' ? ": " : "",
                        command.hook.front() == '/' ? std::generic_category().message(errno) : ""));
    }
    // Ignore SIGPIPE: if the reader of our output is gone, the write fails and the command exits.
    std::signal(SIGPIPE, SIG_IGN);
    return watcher(command).run();
}

}  // namespace diskhb::status
