// SPDX-License-Identifier: BSD-3-Clause
// diskhb-quorumd: a quorum device for Corosync on shared volumes. See diskhb-quorumd(8).
#include <spdlog/logger.h>

#include "plugin/daemon/log_level.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/daemon/program.hpp"
#include "plugin/daemon/startup_wait.hpp"
#include "plugin/quorum/keys/quorum_config.hpp"
#include "plugin/quorum/quorum_daemon.hpp"
#include "plugin/quorum/volume_check.hpp"

namespace {

using namespace diskhb;
using namespace diskhb::quorumd;

// Returns the warnings.
std::vector<finding> check_or_refuse(const quorum_config& config) {
    auto found = check(config);
    if (const auto error = first_error(found); !error.empty()) {
        throw setup_error(exit_config, error);
    }
    return found;
}

int show(const quorum_config& config) {
    daemon::print_safely(describe(config));
    const auto warnings = check_or_refuse(config);
    daemon::refuse_invisible(config.path, config.volumes);
    daemon::refuse_invisible(config.path, config.new_volumes);
    daemon::print_safely(check_volumes(config));
    for (const auto& warning : warnings) {
        daemon::print_safely("warning: " + warning.text);
    }
    return exit_ok;
}

// Returns the path of the control socket, for use while the daemon waits for its configuration.
std::string socket_in(const std::string& path) {
    const auto root = daemon::parse_toml(daemon::read_text(path), path);
    auto section = daemon::top_of(root, path).section("quorum");
    return daemon::read_socket(section, control::quorum_socket_default);
}

int run(const daemon::program_options& chosen) {
    const auto read = [path = chosen.config] {
        return read_quorum_config(path, real_quorum_host());
    };
    if (chosen.check) {
        return show(read());
    }
    const auto log = daemon::make_logger("diskhb-quorumd");
    const daemon::startup_options waiting{"diskhb-quorumd",
                                          [path = chosen.config] { return socket_in(path); }};
    const auto config = daemon::wait_for_config(waiting, read, *log);
    if (!config) {
        return exit_ok;
    }
    const auto warnings = check_or_refuse(*config);
    daemon::read_log_level(*log, chosen.config);
    daemon::keep_memory(*log);
    for (const auto& warning : warnings) {
        log->warn("{}", warning.text);
    }
    return quorum_daemon(*config, *log).run();
}

}  // namespace

int main(int argc, char** argv) {
    return daemon::run_program(argc, argv, "diskhb-quorumd",
                               "A quorum device for Corosync on shared volumes.", run);
}
