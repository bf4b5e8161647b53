// SPDX-License-Identifier: BSD-3-Clause
// diskhb-attributes: tells Pacemaker what diskhbd has found about the network. See
// diskhb-attributes(8).
#include <spdlog/logger.h>

#include <csignal>
#include <filesystem>

#include "diskhb/error.hpp"
#include "plugin/config/cluster_config.hpp"
#include "plugin/daemon/log_level.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/host/file.hpp"
#include "plugin/pacemaker/cib/pacemaker_guards.hpp"
#include "plugin/pacemaker/unit/action_reporter.hpp"
#include "plugin/pacemaker/unit/address_keeper.hpp"
#include "plugin/pacemaker/unit/address_sweeper.hpp"
#include "plugin/pacemaker/unit/agent_reader.hpp"
#include "plugin/pacemaker/unit/attribute_writer.hpp"
#include "plugin/pacemaker/unit/outage_cleaner.hpp"

namespace diskhb::pacemaker {
namespace {

using namespace std::chrono_literals;

constexpr const char* usage =
    "Writes the node attributes of diskhb's resource agents while Pacemaker is idle, cleans\n"
    "up after an outage, and reports fencings. systemd starts it with Pacemaker; see\n"
    "diskhb-attributes(8).\n"
    "Usage: diskhb-attributes [OPTIONS]\n\n"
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

class attributes_unit {
  public:
    explicit attributes_unit(spdlog::logger& log)
        : log_(log),
          cleaner_(loop_, log),
          addresses_(log),
          agents_(loop_, log),
          keeper_(loop_, log),
          attributes_(loop_, log, view_),
          reporter_(loop_, log, view_) {}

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
                // Beside the unit of another version, two would write the attributes.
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
        const bool is_known = view_.follow(is_calm() ? 1000ms : 500ms);
        if (is_known) {
            follow_configuration();
            follow_guards();
            agents_.step(view_.latest());
        }
        if (diskhbd_) {
            diskhbd_->ask();
            outlook_ = diskhbd_->outlook();
        }
        // An agent that watches the carrier would fail in spite of its address.
        keeper_.step(agents_.finds_no_watcher() ? outlook_.keepable : std::nullopt, guards_);
        addresses_.make_up(view_, keeper_.kept(),
                           outlook_.is_cut_off && outlook_.phase == paths::outage_phase::parted);
        cleaner_.note(outlook_.phase);
        if (!is_known) {
            return;
        }
        attributes_.step(outlook_);
        if (diskhbd_ && (has_cib_changed || outlook_.is_cut_off || addresses_.is_watching())) {
            addresses_.step(view_);
        }
        if (const auto cleaned = cleaner_.step(view_)) {
            reporter_.add_cleanup(*cleaned);
        }
        reporter_.step(diskhbd_ ? &*diskhbd_ : nullptr);
    }

    void follow_configuration() {
        const auto& agents = view_.latest().agents;
        const auto ring = std::ranges::find(agents, agent_kind::ring,
                                            [](const auto& each) { return each.agent.kind; });
        const auto socket = ring == agents.end() ? std::nullopt : std::optional(ring->socket);
        if (std::exchange(socket_, socket) == socket) {
            return;
        }
        diskhbd_.reset();
        outlook_ = {};
        if (socket_) {
            diskhbd_.emplace(log_, *socket_);
        }
        daemon::notify_status(socket_ ? "following the network"
                                      : "the cluster has no ocf:diskhb:ring");
    }

    void follow_guards() {
        const auto& latest = view_.latest();
        if (std::exchange(policy_of_query_, latest.number) == latest.number) {
            return;
        }
        std::error_code error;
        guards_ = guards_in(latest.cib);
        if (may_start_without_quorum(latest.cib)) {
            std::filesystem::remove(paths::needs_quorum_mark, error);
        } else if (!std::filesystem::exists(paths::needs_quorum_mark, error)) {
            cli::write_record(paths::needs_quorum_mark, "No service starts without quorum.");
        }
    }

    bool is_calm() const {
        return outlook_.phase == paths::outage_phase::none && !outlook_.is_cut_off &&
               !cleaner_.is_working();
    }

    std::chrono::milliseconds pause() const {
        if (view_.is_asking() || attributes_.is_writing() || cleaner_.is_working()) {
            return 20ms;
        }
        return is_calm() && !attributes_.is_reading() && !reporter_.is_waiting() ? 400ms : 100ms;
    }

    spdlog::logger& log_;
    boost::asio::io_context loop_;  // only collects the programs and calls that have ended
    pacemaker_view view_{loop_};
    outage_cleaner cleaner_;
    address_sweeper addresses_;
    agent_reader agents_;
    address_keeper keeper_;
    attribute_writer attributes_;
    action_reporter reporter_;
    std::optional<std::string> socket_;
    std::optional<diskhbd_link> diskhbd_;  // while the cluster has the resource
    paths::network_outlook outlook_;
    paths::cluster_guards guards_;
    unsigned long policy_of_query_ = 0;
};

}  // namespace
}  // namespace diskhb::pacemaker

// SIGTERM just ends it: a stop must keep the attributes, since a restart may follow.
int main(int argc, char** argv) try {
    using namespace diskhb;
    const std::string option = argc > 1 ? argv[argc - 1] : "";
    if (argc == 2 && (option == "--help" || option == "-h" || option == "--version")) {
        fmt::print("{}", option == "--version" ? "diskhb-attributes " DISKHB_VERSION "\n"
                                               : pacemaker::usage);
        return exit_ok;
    }
    if (argc > 1) {
        throw setup_error(
            exit_usage,
            fmt::format("unexpected argument {} (see diskhb-attributes --help)", option));
    }
    if (geteuid() != 0) {
        throw setup_error(exit_permission,
                          "this program needs root: run systemctl start diskhb-attributes");
    }
    (void)std::signal(SIGPIPE, SIG_IGN);
    const sigset_t reload = pacemaker::reload_signal();
    (void)pthread_sigmask(SIG_BLOCK, &reload, nullptr);
    const auto log = daemon::make_logger("diskhb-attributes");
    daemon::read_log_level(*log, daemon::config_path_default);
    pacemaker::attributes_unit unit(*log);
    daemon::notify_ready("waiting for a resource ocf:diskhb:ring");
    unit.run();
    return exit_ok;
} catch (const std::exception& problem) {
    const auto* const known = dynamic_cast<const diskhb::setup_error*>(&problem);
    (void)std::fprintf(stderr, "diskhb-attributes: %s\n", problem.what());
    return known != nullptr ? known->exit_code() : diskhb::exit_failed;
}
