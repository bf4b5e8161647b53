// SPDX-License-Identifier: BSD-3-Clause
// diskhb-standby: tells Pacemaker what diskhbd has found about the network. See diskhb-standby(8).
#include <spdlog/logger.h>

#include <csignal>
#include <filesystem>

#include "base/content_of.hpp"
#include "diskhb/error.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/daemon/log_level.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/host/file.hpp"
#include "plugin/host/network_record.hpp"
#include "plugin/pacemaker/unit/action_reporter.hpp"
#include "plugin/pacemaker/unit/address_sweeper.hpp"
#include "plugin/pacemaker/unit/agent_files.hpp"
#include "plugin/pacemaker/unit/attribute_writer.hpp"
#include "plugin/pacemaker/unit/result_cleaner.hpp"
#include "plugin/pacemaker/unit/standby_keeper.hpp"
#include "plugin/pacemaker/unit/unit_memory.hpp"

namespace diskhb::pacemaker {
namespace {

using namespace std::chrono_literals;

constexpr const char* usage =
    "Writes the node attributes of diskhb's resource agents while Pacemaker is idle. After\n"
    "diskhb setup --standby, it also puts a node that has lost its network into standby, and has\n"
    "it fenced if its services do not stop in time. systemd starts it with Pacemaker; see\n"
    "diskhb-standby(8).\n"
    "Usage: diskhb-standby [OPTIONS]\n\n"
    "Options:\n"
    "  -h,--help                   Print this help message and exit\n"
    "  --version                   Display program version information and exit\n";

// SIGHUP is blocked, so that it interrupts no call of Pacemaker's libraries.
sigset_t reload_signal() {
    sigset_t signals;
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGHUP);
    return signals;
}

bool take_reload_signal() {
    const sigset_t signals = reload_signal();
    const timespec at_once{};
    return sigtimedwait(&signals, nullptr, &at_once) == SIGHUP;
}

class standby_unit {
  public:
    standby_unit(spdlog::logger& log, const unit_memory& former)
        : log_(log),
          keeper_(loop_, log, view_, former.deadlines),
          cleaner_(loop_, log, former.outage),
          addresses_(log),
          attributes_(loop_, log, view_),
          reporter_(loop_, log, view_, keeper_) {}

    // Returns when another program has taken the place of this one, and that is safe.
    void run() {
        const auto work = boost::asio::make_work_guard(loop_);
        for (moment check_at{0};; cib_connection::wait(pause())) {
            loop_.poll();
            if (take_reload_signal()) {
                daemon::read_log_level(log_, daemon::config_path_default);
            }
            step();
            if (this_moment() >= check_at) {
                check_at = this_moment() + 5s;
                daemon::notify_watchdog();
                // An older version would end no standby.
                if (is_calm() &&
                    std::filesystem::read_symlink("/proc/self/exe") != daemon::own_program()) {
                    log_.info("ending, since the program has been replaced");
                    return;
                }
            }
        }
    }

  private:
    void step() {
        view_.collect();
        const bool has_cib_changed = view_.connection().has_changed();
        if (!view_.follow(is_calm() ? 1000ms : 500ms)) {
            return;  // diskhbd notices the silence
        }
        follow_configuration();
        keeper_.follow_fencings();
        if (diskhbd_) {
            diskhbd_->ask(word_);
            outlook_ = diskhbd_->outlook();
        }
        attributes_.step(outlook_);
        if (!diskhbd_) {
            keeper_.retire();
        } else if (!diskhbd_->has_own_keeper()) {
            follow_network(*diskhbd_, has_cib_changed);
        }
        end_kept_copies();
        cleaner_.step(view_, outlook_.nodes_on_ring, is_calm());
        remember();
        reporter_.step(diskhbd_ ? &*diskhbd_ : nullptr);
    }

    void follow_configuration() {
        const auto& agents = view_.latest().agents;
        const auto ring = std::ranges::find(agents, rules::agent_kind::ring,
                                            [](const auto& each) { return each.agent.kind; });
        const auto socket = ring == agents.end() ? std::nullopt : std::optional(ring->socket);
        if (std::exchange(socket_, socket) == socket) {
            return;
        }
        diskhbd_.reset();
        outlook_ = {};
        if (socket_) {
            diskhbd_.emplace(log_, *socket_, view_.own_id());
        }
        daemon::notify_status(socket_ ? "following the network"
                                      : "the cluster has no ocf:diskhb:ring");
    }

    void follow_network(diskhbd_link& diskhbd, bool has_cib_changed) {
        if (has_cib_changed || outlook_.is_cut_off || addresses_.is_watching()) {
            addresses_.step(view_);
        }
        // What was decided without diskhbd would mislead the next one.
        if (const auto word = keeper_.step(diskhbd, attributes_.is_writing());
            word && diskhbd.answers()) {
            word_ = word;
        }
    }

    // If Pacemaker wants the copy after our standby, it has taken the process over when it is idle.
    void end_kept_copies() {
        if (view_.latest().in_our_standby.contains(view_.own_id())) {
            look_for_copies_at_ = this_moment() + 30s;
        }
        if (this_moment() < look_for_copies_at_) {
            return;
        }
        const auto copies = kept_copy_daemons();
        if (!copies.empty() && !view_.is_idle()) {
            return;
        }
        for (const pid_t pid : copies) {
            log_.info("ending diskhb-copyd, since its resource was not started after the standby");
            (void)kill(pid, SIGTERM);
        }
        look_for_copies_at_ = moment::max();
    }

    void remember() {
        const auto text = diskhbd_
                              ? text_of({cleaner_.policy().current(), keeper_.policy().deadlines()},
                                        this_moment())
                              : "";
        if (std::exchange(remembered_, text) == text) {
            return;
        }
        std::error_code error;
        if (text.empty()) {
            std::filesystem::remove(daemon::standby_memory_path, error);
        } else if (const auto problem = cli::write_record(daemon::standby_memory_path, text);
                   std::exchange(memory_problem_, problem) != problem && !problem.empty()) {
            log_.error("a restart of this unit would begin each deadline anew: {}", problem);
        }
    }

    bool is_calm() const {
        return outlook_.nodes_on_ring == 0 && !outlook_.is_cut_off && !cleaner_.is_working() &&
               view_.latest().in_our_standby.empty();
    }

    std::chrono::milliseconds pause() const {
        if (view_.is_asking() || attributes_.is_writing()) {
            return 20ms;
        }
        return is_calm() && !attributes_.is_reading() && !reporter_.is_waiting() ? 400ms : 100ms;
    }

    spdlog::logger& log_;
    boost::asio::io_context loop_;  // only collects the programs and calls that have ended
    pacemaker_view view_{loop_};
    standby_keeper keeper_;
    result_cleaner cleaner_;
    address_sweeper addresses_;
    attribute_writer attributes_;
    action_reporter reporter_;
    moment look_for_copies_at_{0};
    std::optional<std::string> socket_;
    std::optional<diskhbd_link> diskhbd_;  // while the cluster has the resource
    rules::network_outlook outlook_;
    std::optional<rules::manager_state> word_;
    std::optional<std::string> remembered_;
    std::string memory_problem_;
};

}  // namespace
}  // namespace diskhb::pacemaker

// SIGTERM just ends it: a stop must keep the standby, since a restart may follow.
int main(int argc, char** argv) try {
    using namespace diskhb;
    const std::string option = argc > 1 ? argv[argc - 1] : "";
    if (argc == 2 && (option == "--help" || option == "-h" || option == "--version")) {
        fmt::print(
            "{}", option == "--version" ? "diskhb-standby " DISKHB_VERSION "\n" : pacemaker::usage);
        return exit_ok;
    }
    if (argc > 1) {
        throw setup_error(
            exit_usage, fmt::format("unexpected argument {} (see diskhb-standby --help)", option));
    }
    if (geteuid() != 0) {
        throw setup_error(exit_permission,
                          "this program needs root: run systemctl start diskhb-standby");
    }
    (void)std::signal(SIGPIPE, SIG_IGN);
    const sigset_t reload = pacemaker::reload_signal();
    (void)pthread_sigmask(SIG_BLOCK, &reload, nullptr);
    const auto log = daemon::make_logger("diskhb-standby");
    daemon::read_log_level(*log, daemon::config_path_default);
    pacemaker::standby_unit unit(*log, pacemaker::memory_in(content_of(daemon::standby_memory_path),
                                                            pacemaker::this_moment()));
    daemon::notify_ready("waiting for a resource ocf:diskhb:ring");
    unit.run();
    return exit_ok;
} catch (const std::exception& problem) {
    const auto* const known = dynamic_cast<const diskhb::setup_error*>(&problem);
    (void)std::fprintf(stderr, "diskhb-standby: %s\n", problem.what());
    return known != nullptr ? known->exit_code() : diskhb::exit_failed;
}
