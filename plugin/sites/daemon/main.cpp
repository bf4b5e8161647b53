// SPDX-License-Identifier: BSD-3-Clause
// diskhb-copyd: copies this node's writes from its send volume to a volume at the other site; see
// diskhb-copyd(8).
#include <spdlog/logger.h>

#include "plugin/daemon/log_level.hpp"
#include "plugin/daemon/process.hpp"
#include "plugin/daemon/program.hpp"
#include "plugin/daemon/startup_wait.hpp"
#include "plugin/sites/daemon/copy_daemon.hpp"
#include "plugin/sites/daemon/target_check.hpp"

namespace {

using namespace diskhb;
using namespace diskhb::copyd;
using namespace diskhb::daemon;
using namespace diskhb::ringd;

int run(const program_options& chosen) {
    const auto read = [path = chosen.config] { return read_config(path, real_host()); };
    if (chosen.check) {
        const auto config = read();
        refuse_nothing_to_copy(config);
        print_safely(describe(config));
        print_safely(check_targets(config));
        return exit_ok;
    }
    const auto log = make_logger("diskhb-copyd");
    startup_options waiting{"diskhb-copyd",
                            [path = chosen.config] { return sockets_in(path).copy_socket; }};
    waiting.announces_maintenance = false;  // its account may have no access to Corosync
    const auto config = wait_for_config(waiting, read, *log);
    if (!config) {
        return exit_ok;
    }
    read_log_level(*log, chosen.config);
    keep_memory(*log);
    copy_daemon(*config, *log).run(chosen.config);
    return exit_ok;
}

}  // namespace

int main(int argc, char** argv) {
    return run_program(argc, argv, "diskhb-copyd",
                       "Replicates this node's writes on a diskhb volume to the other site.", run);
}
