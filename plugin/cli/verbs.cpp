// SPDX-License-Identifier: BSD-3-Clause
// The verbs of the diskhb command, in the order of --help.
#include "plugin/cli/common/verbs.hpp"

namespace diskhb::cli {

std::vector<verb> add_verbs(CLI::App& app) {
    return {add_format(app),      add_info(app),   add_dump(app),    add_slot(app),
            add_status(app),      add_ping(app),   add_measure(app), add_verdict(app),
            add_metrics(app),     add_top(app),    add_setup(app),   add_copy(app),
            add_watch(app),       add_drill(app),  add_capture(app), add_quorum(app),
            add_maintenance(app), add_report(app), add_check(app)};
}

}  // namespace diskhb::cli
