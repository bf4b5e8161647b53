// SPDX-License-Identifier: BSD-3-Clause
// diskhb-quorumd: a quorum device for Corosync on shared volumes. See diskhb-quorumd(8).
#include <fmt/core.h>
#include <spdlog/logger.h>

#include "plugin/config/quorum_config.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/daemon/program.hpp"
#include "plugin/daemon/startup_wait.hpp"
#include "plugin/quorumd/quorum_daemon.hpp"
#include "plugin/quorumd/volume_check.hpp"

namespace {

using namespace diskhb;
using namespace diskhb::quorumd;

timing_diagnostics check_or_refuse(const quorum_config& config) {
    auto report = check(config);
    if (!report.safe()) {
        throw setup_error(exit_config, report.errors.front());
    }
    return report;
}

int show(const quorum_config& config) {
    fmt::print("{}", describe(config));
    const auto report = check_or_refuse(config);
    fmt::print("{}", check_volumes(config));
    for (const auto& warning : report.warnings) {
        fmt::print("warning: {}\n", warning);
    }
    return exit_ok;
}

// Returns the path of the control socket, for use while the daemon waits for its configuration.
std::string socket_in(const std::string& path) {
    const auto root = daemon::parse_toml(daemon::read_text(path), path);
    daemon::toml_section section(daemon::sub_table(root, path, "quorum"), "[quorum]", path);
    return daemon::read_socket(section, quorum_socket_default);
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
    const auto report = check_or_refuse(*config);
    daemon::lock_memory(*log);
    daemon::avoid_oom_killer(*log);
    for (const auto& warning : report.warnings) {
        log->warn("{}", warning);
    }
    return quorum_daemon(*config, *log).run();
}

}  // namespace

int main(int argc, char** argv) {
    return daemon::run_program(argc, argv, "diskhb-quorumd",
                               "A quorum device for Corosync on shared volumes.", run);
}
