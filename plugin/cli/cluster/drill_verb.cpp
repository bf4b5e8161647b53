// SPDX-License-Identifier: BSD-3-Clause
// diskhb drill: cuts the network of a running cluster for a few seconds, and reports whether the
// ring kept the cluster running.
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/steady_timer.hpp>
#include <memory>
#include <optional>
#include <random>
#include <utility>

#include "plugin/cli/common/page_file.hpp"
#include "plugin/cli/common/verbs.hpp"
#include "plugin/daemon/maintenance.hpp"
#include "plugin/drill/drill_check.hpp"
#include "plugin/drill/drill_page.hpp"
#include "plugin/drill/drill_script.hpp"
#include "plugin/drill/drill_text.hpp"
#include "plugin/drill/network_cut.hpp"
#include "plugin/facts/node_survey.hpp"
#include "plugin/host/corosync_answer.hpp"
#include "plugin/host/last_drill.hpp"
#include "plugin/host/pacemaker_health.hpp"
#include "plugin/text/json_output.hpp"
#include "plugin/text/reply_text.hpp"
#include "plugin/text/text.hpp"
#include "plugin/watch/service/cluster_session.hpp"

namespace diskhb::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using steady = std::chrono::steady_clock;

constexpr milliseconds step_interval{20};
constexpr seconds drill_start_timeout{10};
// Longer than a node needs to query its diskhbd and to measure round trips. All nodes do this in
// parallel.
constexpr milliseconds drill_answer_timeout{3500};

struct drill_command {
    std::string config = daemon::config_path_default;
    std::string socket = control_socket_default;
    std::string report;  // empty: no page
    unsigned seconds = 10;
    unsigned settle_seconds = 12;
    unsigned messages_per_s = 100;
    unsigned message_bytes = 1024;
    bool for_all = false;
    bool check_only = false;
    bool is_scheduled = false;
    bool json = false;
    std::vector<std::string> guard;  // if set, only cut the network and restore it afterwards
};

std::uint64_t random_number() {
    std::random_device source;
    return (std::uint64_t{source()} << 32) | source();
}

class drill_run {
  public:
    drill_run(const drill_command& command, drill_record& record)
        : command_(command),
          record_(record),
          config_(read_host_config(command.config).with_ring()),
          session_(options_of(command), handlers()),
          timer_(session_.loop()) {
        facts_.conf = session_.conf();
        facts_.ring_links = session_.ring_links();
        facts_.limits = limits_of(facts_.conf, facts_.ring_links);
        facts_.for_all = command.for_all;
    }

    int run() {
        print_progress("checking the cluster");
        facts_.setup = check_files();
        facts_.pacemaker = ask_pacemaker_health();
        began_ = steady::now();
        step();
        session_.run();
        return exit_code_;
    }

  private:
    cluster_session::options options_of(const drill_command& command) const {
        cluster_session::options how;
        how.config = config_;
        how.socket = command.socket;
        how.in_group = true;
        how.may_cut = true;
        return how;
    }

    cluster_session::handlers handlers() {
        cluster_session::handlers call;
        call.on_event = [this](const auto& event) {
            if (script_) {
                record_.trace->on_state(session_.state(), steady::now());
                print_progress(watch::event_text(event, session_.state(), session_.names()));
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
        call.group.on_view = [this](const auto& from, const auto& view) {
            if (view.token == token_ && token_ != 0) {
                take_view(from, view);
            }
        };
        call.group.on_report = [this](const auto& from, const auto& report) {
            if (script_) {
                script_->on_report(from, report);
            }
        };
        call.group.on_tcp_report = [this](const auto& from, const auto& report) {
            if (script_) {
                script_->on_tcp_report(from, report);
            }
        };
        call.group.on_data = [this](const auto& from, const auto& data, auto delivered) {
            if (record_.trace) {
                record_.trace->on_data(from, data, delivered);
            }
        };
        call.group.on_cut = [this](bool is_cut, auto at) {
            if (record_.trace) {
                record_.trace->on_cut(is_cut, at);
            }
        };
        call.group.on_activity = [this](const auto& activity) { print_progress(activity); };
        call.group.on_passed = [this] { finish(exit_ok); };
        return call;
    }

    std::vector<finding> check_files() {
        // Check only this node, because every other node reports its own links.
        const auto input = survey_node(config_, command_.socket);
        record_.daemon = input.status;
        if (!input.links) {
            (void)ask_corosync();  // throws with the exit code for the cause
        }
        return check_setup(input);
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

    // For this node, keeps the view that this process has sent. For each other node, keeps the
    // first view from a service, and ignores views from short-lived commands.
    void take_view(const corosync::group_member& from, const drill::view& view) {
        const bool is_on_our_node = from.node_id == session_.state().local_node_id;
        const bool is_ours = is_on_our_node && from.pid == static_cast<std::uint32_t>(getpid());
        if (is_ours ||
            (!is_on_our_node && !view.is_passing && answered_.count(from.node_id) == 0)) {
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
        } else if (command_.is_scheduled && session_.agent().has_yielded()) {
            skip("this node " + session_.agent().problem());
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
        if (token_ == 0) {
            token_ = random_number() | 1;
            asked_at_ = now;
            session_.agent().run({drill::send_to_group{drill::view_request{token_}}});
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
        return is_drill_due(read_last_drill(), std::time(nullptr))
                   ? ""
                   : "a drill has passed within the last hour";
    }

    void skip(const std::string& why) {
        record_.output = {{}, false, {}, {}, why};
        if (command_.json) {
            print_output(record_.output);
        } else {
            fmt::print("skipped: {}\n", why);
        }
        finish(exit_ok);
    }

    void decide() {
        if (const auto why = command_.is_scheduled ? why_not_needed() : ""; !why.empty()) {
            skip(why);
            return;
        }
        facts_.state = session_.state();
        facts_.names = session_.names();
        const auto checks = check_drill(facts_);
        const bool is_safe_now = is_safe(checks);
        record_.output.refused = !is_safe_now;
        record_.output.checks = output_of(checks);
        if (!command_.json) {
            fmt::print("{}", checks_text(checks));
        }
        if (!is_safe_now || command_.check_only) {
            if (command_.json) {
                print_output(record_.output);
            } else {
                fmt::print("{}\n", is_safe_now ? "it is safe to run a drill now"
                                               : "refused: nothing was changed");
            }
            finish(is_safe_now ? exit_ok : exit_unsafe);
            return;
        }
        start();
    }

    void start() {
        drill::drill_plan plan;
        plan.drill = drill_id_;
        plan.messages_per_s = command_.messages_per_s;
        plan.message_bytes = command_.message_bytes;
        plan.for_all = command_.for_all;
        plan.during = seconds(command_.seconds);
        plan.silence = milliseconds(facts_.limits.silence_ms);
        plan.after = seconds(command_.settle_seconds);
        // Long enough for the participants to notice that a node is not sending.
        plan.before = std::max<milliseconds>(plan.after, plan.silence + step_interval * 10);
        if (record_.daemon) {
            plan.before = std::max(plan.before, wait_before_cut(*record_.daemon));
        }
        plan.latency_max = milliseconds(facts_.limits.latency_max_ms);
        for (const auto& [node_id, member] : answered_) {
            plan.participants.push_back(member);
        }
        script_.emplace(plan);
        record_.trace.emplace(plan, session_.names(), session_.state(), steady::now());
        print_progress(fmt::format("{} nodes each send {} messages of {} B per second for {} s",
                                   plan.participants.size(), plan.messages_per_s,
                                   plan.message_bytes,
                                   std::chrono::floor<seconds>(plan.before).count()));
        session_.agent().run(script_->start(steady::now()));
    }

    void advance() {
        record_.trace->on_state(session_.state(), steady::now());
        const auto before = script_->stage();
        session_.agent().run(
            script_->tick(session_.state(), session_.agent().problem(), steady::now()));
        if (script_->stage() == before) {
            return;
        }
        states_.emplace_back(drill::name_of(before),
                             watch::output_of(session_.state(), session_.names()));
        if (script_->stage() == drill::drill_stage::during) {
            print_progress(fmt::format(
                "{} for {} s",
                command_.for_all ? "every node loses its network" : "this node loses its network",
                command_.seconds));
        } else if (script_->stage() == drill::drill_stage::after) {
            print_progress("the network is restored");
        } else if (script_->stage() == drill::drill_stage::done) {
            report();
        }
    }

    void report() {
        const auto result = script_->result();
        auto& output = record_.output.result.emplace(output_of(result, session_.names()));
        output.for_all = command_.for_all;
        output.states = states_;
        if (command_.json) {
            print_output(record_.output);
        } else {
            fmt::print("{}", result_text(result, session_.names()));
        }
        if (!result.has_passed) {
            finish(exit_failed);
            return;
        }
        // The command ends when this message comes back: then it also reaches the other nodes.
        passed_at_ = steady::now();
        session_.agent().run({drill::send_to_group{drill::drill_passed{drill_id_}}});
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
    drill_record& record_;
    drill_facts& facts_ = record_.facts;
    host_config config_;
    cluster_session session_;
    boost::asio::steady_timer timer_;
    std::map<std::uint32_t, corosync::group_member> answered_;
    std::optional<drill::drill_script> script_;
    control::named<control::interconnect_output> states_;  // the state at the end of each stage
    steady::time_point began_ = steady::now();
    steady::time_point asked_at_;
    std::optional<steady::time_point> passed_at_;
    const std::uint64_t drill_id_ = random_number();
    std::uint64_t token_ = 0;
    bool is_interrupted_ = false;
    bool is_over_ = false;
    int exit_code_ = exit_failed;
};

int run_drill(const drill_command& command) {
    if (!command.guard.empty()) {
        return drill::cut_guard_main(command.guard);
    }
    // The end of drill_run restores the network, so a slow file system cannot prolong the cut.
    drill_record record;
    return run_with_page(
        command.report, [&] { return drill_run(command, record).run(); },
        [&](const auto& origin, const auto& problem) {
            return drill_page(record, origin, problem);
        });
}

}  // namespace

verb add_drill(CLI::App& app) {
    auto options = std::make_shared<drill_command>();
    CLI::App* const command =
        app.add_subcommand("drill",
                           "Fire drill: cut the network for a few seconds and test that the "
                           "cluster keeps running over the ring");
    command->add_flag("--all", options->for_all,
                      "cut the network on every node; default: only on this node");
    command->add_flag("--check", options->check_only,
                      "only check whether it is safe to run a drill now");
    command
        ->add_flag("--scheduled", options->is_scheduled,
                   "for timers: do nothing if another drill is running, or has passed within the "
                   "last hour")
        ->excludes("--check");
    command->add_option("--seconds", options->seconds, "seconds without the network")
        ->check(CLI::Range(3, 60))
        ->capture_default_str();
    command
        ->add_option("--settle", options->settle_seconds,
                     "seconds of test traffic before and after")
        ->check(CLI::Range(2, 60))
        ->capture_default_str();
    command
        ->add_option("--rate", options->messages_per_s, "test messages per second from each node")
        ->check(CLI::Range(10, 1000))
        ->capture_default_str();
    command->add_option("--size", options->message_bytes, "size of a message in bytes")
        ->check(CLI::Range(1, 16384))
        ->capture_default_str();
    command->add_option("--config", options->config, "diskhb.toml")->capture_default_str();
    add_socket_option(*command, options->socket);
    command->add_option("--report", options->report, "also write the result to this HTML file");
    command->add_flag("--json", options->json, "print the result as JSON");
    command->add_option("--guard", options->guard, "")->group("");
    return {command, [options] { return run_drill(*options); }};
}

}  // namespace diskhb::cli
