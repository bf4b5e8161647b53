// SPDX-License-Identifier: BSD-3-Clause
#include "plugin/status/commands/drill_run.hpp"

#include <fmt/format.h>
#include <syslog.h>
#include <unistd.h>

#include <random>

#include "plugin/command/daemon_status.hpp"
#include "plugin/command/findings.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/drill/drill_text.hpp"
#include "plugin/drill/facts/last_drill.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/pacemaker/facts/pacemaker_health.hpp"
#include "plugin/status/facts/node_survey.hpp"
#include "plugin/status/group/cluster_session.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/path_text.hpp"
#include "plugin/text/text.hpp"

namespace diskhb::status {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using steady = std::chrono::steady_clock;

constexpr milliseconds step_interval{20};
constexpr seconds drill_start_timeout{10};
// Longer than a node needs to query its diskhbd and to measure round trips. All nodes do this in
// parallel.
constexpr milliseconds drill_answer_timeout{3500};

std::uint64_t random_number() {
    std::random_device source;
    return (std::uint64_t{source()} << 32) | source();
}

// The key alone makes no copies: they go only to a node that sends receipts.
bool makes_copies(const std::optional<control::ring_daemon_status>& daemon) {
    return daemon && daemon->paths && daemon->paths->avoid_faulty_network &&
           !std::ranges::contains(daemon->paths->nodes, 0U,
                                  &control::node_path_status::packets_acknowledged);
}

std::uint64_t packets_copied(const control::ring_daemon_status& daemon) {
    std::uint64_t sum = 0;
    for (const auto& path : text::node_paths(daemon)) {
        sum += path.packets_copied;
    }
    return sum;
}

class drill_run {
  public:
    drill_run(const drill_command& command, cli::drill_record& record)
        : command_(command),
          record_(record),
          config_(cli::read_host_config(command.config).with_ring()),
          session_({.config = config_, .socket = command.socket, .in_group = true, .may_cut = true},
                   handlers()),
          timer_(session_.loop()) {
        facts_.conf = session_.conf();
        facts_.ring_links = session_.ring_links();
        facts_.for_all = command.for_all;
    }

    int run() {
        print_progress("checking the cluster");
        facts_.setup = check_files();
        facts_.limits =
            cli::limits_of(facts_.conf, facts_.ring_links, makes_copies(record_.daemon));
        facts_.pacemaker = cli::ask_pacemaker_health();
        began_ = steady::now();
        step();
        session_.run();
        return exit_code_;
    }

  private:
    cli::cluster_session::handlers handlers() {
        cli::cluster_session::handlers call;
        call.on_event = [this](const auto& event) {
            if (script_) {
                take_event(event);
            }
        };
        call.on_signal = [this] {
            // The first signal ends the drill early: the network is restored and the results are
            // reported. A second signal only restores the network.
            if (script_ && !std::exchange(is_interrupted_, true)) {
                script_->stop("interrupted");
            } else {
                record_.problem = "The command was interrupted.";
                finish(exit_failed);
            }
        };
        call.group.on_message = [this](const auto& from, const auto& message, auto delivered) {
            if (const auto* const view = std::get_if<drill::view>(&message)) {
                take_view(from, *view);
            } else if (const auto* const data = std::get_if<drill::drill_data>(&message);
                       data && script_) {
                record_.trace->on_data(from, *data, delivered);
            } else if (script_) {
                script_->on_message(from, message);
            }
        };
        // The script only asks for the cut and its end: on a slow node they happen much later.
        call.group.on_cut = [this](bool is_cut, auto at) {
            if (script_) {
                record_.trace->on_cut(is_cut, at);
                print_progress(is_cut ? fmt::format("{} loses its network for {} s",
                                                    command_.for_all ? "every node" : "this node",
                                                    command_.seconds)
                                      : "the network is restored");
            }
        };
        // This node may have no diskhb-watch that marks the drill in the journal.
        call.group.on_activity = [](const auto& activity) {
            syslog(LOG_NOTICE, "drill: %s", activity.c_str());
        };
        call.group.on_passed = [this] { finish(exit_ok); };
        return call;
    }

    std::vector<finding> check_files() {
        // Check only this node, because every other node reports its own links.
        const auto input = cli::survey_node(config_, command_.socket);
        record_.daemon = input.status;
        if (!input.links) {
            (void)cli::ask_corosync();  // throws with the exit code for the cause
        }
        return cli::check_setup(input);
    }

    void print_progress(const std::string& what) {
        if (record_.trace) {
            record_.trace->on_event(what, steady::now());
        }
        if (!command_.json) {
            fmt::print("[{:6.1f} s] {}\n",
                       std::chrono::duration<double>(steady::now() - began_).count(), what);
            (void)std::fflush(stdout);
        }
    }

    // The events that the drill is meant to cause are no news: one line for each switch is enough.
    void take_event(const watch::interconnect_event& event) {
        using enum watch::interconnect_event_kind;
        const auto& state = session_.state();
        const auto text = watch::event_text(event, state, session_.names());
        record_.trace->on_state(state, steady::now());
        if (event.kind != network_lost && event.kind != on_ring && event.kind != network_back) {
            print_progress(text);
            return;
        }
        record_.trace->on_event(text, steady::now());
        if (state.runs_on == (is_on_ring_ ? watch::carrier::network : watch::carrier::ring)) {
            is_on_ring_ = !is_on_ring_;
            print_progress(is_on_ring_ ? "the cluster runs on the ring"
                                       : "the cluster runs on the network again");
        }
    }

    // For this node, keeps the view that this process has sent. For each other node, keeps the
    // first view from a service, and ignores views from short-lived commands.
    void take_view(const corosync::group_member& from, const drill::view& view) {
        const bool is_on_our_node = from.node_id == session_.state().local_node_id;
        const bool is_ours = is_on_our_node && from.pid == static_cast<std::uint32_t>(getpid());
        const bool is_first =
            !is_on_our_node && !view.is_passing && !answered_.contains(from.node_id);
        if (view.token == token_ && !script_ && (is_ours || is_first)) {
            answered_[from.node_id] = from;
            facts_.views[from.node_id] = view;
        }
    }

    void step() {
        if (passed_at_) {
            if (steady::now() - *passed_at_ > drill_start_timeout) {
                fail(exit_failed,
                     "the drill has passed, but Corosync has not delivered the "
                     "result to the nodes; repeat the drill");
            }
        } else if (command_.is_scheduled && session_.agent().drills().participant().has_yielded()) {
            skip("this node " + session_.agent().drills().participant().problem());
        } else if (script_) {
            advance();
        } else {
            prepare();
        }
        timer_.expires_after(step_interval);
        timer_.async_wait([this](const boost::system::error_code& error) {
            if (!error && !is_over_) {
                step();
            }
        });
    }

    void prepare() {
        const auto now = steady::now();
        if (!session_.has_started() || session_.agent().members().empty()) {
            if (now - began_ > drill_start_timeout) {
                fail(exit_no_daemon,
                     fmt::format("Corosync has not responded for {} s; is it running?",
                                 drill_start_timeout.count()));
            }
            return;
        }
        // Ask again if a watch joins: the set-up may have started it a moment ago.
        if (const auto members = session_.agent().members().size(); members > asked_members_) {
            asked_members_ = members;
            asked_at_ = now;
            session_.agent().send(drill::view_request{token_});
            return;
        }
        const bool all_have_answered = facts_.views.size() >= facts_.conf.nodes.size();
        if (all_have_answered || now - asked_at_ > drill_answer_timeout) {
            decide();
        }
    }

    // The timers of several nodes may start drills at about the same time; one is enough.
    std::string why_not_needed() const {
        if (daemon::is_in_maintenance()) {
            return "this node is in maintenance";
        }
        for (const auto& [node_id, view] : facts_.views) {
            if (!view.refusal.empty()) {
                return fmt::format("{} {}", watch::name_of_node(node_id, session_.names()),
                                   printable(view.refusal));
            }
        }
        return cli::is_drill_due(cli::read_last_drill(), std::time(nullptr))
                   ? ""
                   : "a drill has passed within the last hour";
    }

    void print(const std::string& text) const {
        if (command_.json) {
            cli::print_output(record_.output);
        } else {
            fmt::print("{}", text);
        }
    }

    void skip(const std::string& why) {
        record_.output = {{}, false, {}, {}, why};
        print(fmt::format("skipped: {}\n", why));
        finish(exit_ok);
    }

    void decide() {
        if (const auto why = command_.is_scheduled ? why_not_needed() : ""; !why.empty()) {
            skip(why);
            return;
        }
        facts_.state = session_.state();
        facts_.names = session_.names();
        const auto checks = cli::check_drill(facts_);
        const bool is_safe_now = cli::is_safe(checks);
        record_.output.refused = !is_safe_now;
        record_.output.checks = cli::checks_output(checks);
        if (is_safe_now && !command_.check_only) {
            start();
            return;
        }
        print(cli::checks_text(checks) +
              (is_safe_now ? "it is safe to run a drill now\n" : "refused: nothing was changed\n"));
        finish(is_safe_now ? exit_ok : exit_unsafe);
    }

    void start() {
        drill::drill_plan plan;
        plan.drill = drill_id_;
        plan.messages_per_s = command_.messages_per_s;
        plan.message_bytes = command_.message_bytes;
        plan.for_all = command_.for_all;
        plan.spares_pings = facts_.limits.spares_pings;
        // With a long token, knet would not notice the cut before it ends.
        if (command_.seconds == drill_command().seconds && !plan.spares_pings) {
            command_.seconds = std::max(command_.seconds, facts_.limits.detection_ms / 1000 + 4);
        }
        plan.during = seconds(command_.seconds);
        plan.silence = milliseconds(facts_.limits.silence_ms);
        plan.after = seconds(command_.settle_seconds);
        // Long enough for the participants to notice that a node is not sending.
        plan.before = std::max<milliseconds>(plan.after, plan.silence + step_interval * 10);
        if (record_.daemon) {
            plan.before = std::max(plan.before, cli::wait_before_cut(*record_.daemon));
        }
        plan.latency_max = milliseconds(facts_.limits.latency_max_ms);
        for (const auto& [node_id, member] : answered_) {
            plan.participants.push_back(member);
        }
        plan.names = session_.names();
        script_.emplace(plan);
        record_.trace.emplace(plan, session_.state(), steady::now());
        print_progress(fmt::format("it is safe; {} nodes exchange test messages for {} s",
                                   plan.participants.size(),
                                   std::chrono::floor<seconds>(plan.before).count()));
        session_.agent().drills().run(script_->start(steady::now()));
    }

    void advance() {
        record_.trace->on_state(session_.state(), steady::now());
        const auto before = script_->stage();
        session_.agent().drills().run(script_->tick(
            session_.state(), session_.agent().drills().participant(), steady::now()));
        if (script_->stage() == before) {
            return;
        }
        states_.emplace_back(drill::name_of(before),
                             watch::output_of(session_.state(), session_.names()));
        if (script_->stage() == drill::drill_stage::done) {
            report();
        }
    }

    void judge_copies(drill::drill_result& result) const {
        const auto now =
            cli::ask_status_if_any<control::ring_daemon_status>(command_.socket).status;
        const std::uint64_t before = packets_copied(*record_.daemon);
        result.packets_copied = std::max(now ? packets_copied(*now) : 0, before) - before;
        if (result.has_passed && result.packets_copied == 0U) {
            result.has_passed = false;
            result.failures.emplace_back(
                "no packet was duplicated to the ring; see diskhb status -v");
        }
    }

    void report() {
        auto result = script_->result();
        if (facts_.limits.has_copies) {
            judge_copies(result);
        }
        auto& output = record_.output.result.emplace(cli::output_of(result, session_.names()));
        output.for_all = command_.for_all;
        output.states = states_;
        print(cli::result_text(result, session_.names()));
        if (!result.has_passed) {
            finish(exit_failed);
            return;
        }
        // The command ends when this message comes back: then it also reaches the other nodes.
        passed_at_ = steady::now();
        session_.agent().send(drill::drill_passed{drill_id_});
    }

    void fail(int exit_code, const std::string& problem) {
        fmt::print(stderr, "diskhb: {}\n", problem);
        record_.problem = problem;
        finish(exit_code);
    }

    void finish(int exit_code) {
        exit_code_ = exit_code;
        is_over_ = true;
        session_.stop();
    }

    drill_command command_;
    cli::drill_record& record_;
    cli::drill_facts& facts_ = record_.facts;
    cli::host_config config_;
    cli::cluster_session session_;
    boost::asio::steady_timer timer_;
    std::map<std::uint32_t, corosync::group_member> answered_;
    std::optional<drill::drill_script> script_;
    control::named<control::interconnect_output> states_;  // the state at the end of each stage
    steady::time_point began_ = steady::now();
    steady::time_point asked_at_;
    std::optional<steady::time_point> passed_at_;
    const std::uint64_t drill_id_ = random_number();
    const std::uint64_t token_ = random_number() | 1;  // odd: the nodes ping their rings
    std::size_t asked_members_ = 0;
    bool is_on_ring_ = false;
    bool is_interrupted_ = false;
    bool is_over_ = false;
    int exit_code_ = exit_failed;
};

}  // namespace

int carry_out(const drill_command& command, cli::drill_record& record) {
    return drill_run(command, record).run();
}

}  // namespace diskhb::status
