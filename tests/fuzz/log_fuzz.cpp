// SPDX-License-Identifier: BSD-3-Clause
// The logs in a report.
#include <string>

#include "plugin/status/commands/log_filter.hpp"
#include "target.hpp"

namespace diskhb::fuzz::report_log {

void test(input bytes) {
    using enum status::log_source;
    std::string text(text_of(bytes));
    for (const auto source : {daemons, pacemaker, kernel, corosync_file}) {
        const auto kept = status::harmless_log(source, text);
        require(kept.empty() || kept.ends_with('\n'), "a log has whole lines");
    }
    // As journalctl prints a message of several lines.
    for (auto at = text.find('\n'); at != std::string::npos; at = text.find('\n', at + 1)) {
        text.insert(at + 1, " ");
    }
    for (const auto* const quoting :
         {"Setting pin[n1]: 1 -> ", "Result of start operation for db on n1: error (x",
          "Transition 1 aborted by status-1-pin doing create pin=", "db_start_0@n1 output [ "}) {
        const auto log = "T n1 pacemaker-controld[1]: notice: " + (quoting + text) + " tiger";
        require(!status::harmless_log(pacemaker, log).contains("tiger"), "a quotation is removed");
    }
}

std::vector<buffer> seeds() {
    return {copy_of("T n1 pacemaker-attrd[1]:  notice: Setting diskhb-spare[n1]: 0 -> 1\n"),
            copy_of("T n1 pacemaker-schedulerd[1]:  warning: Unexpected result (error: why) was "
                    "recorded for start of db on n1 at Jan 10 06:38:15 2027\n"),
            copy_of("T n1 pacemaker-schedulerd[1]:  notice: Actions: Move db ( n1 -> n2 )\n"),
            copy_of("T n1 corosync[1]: up\nT n1 kernel: up\n[1] n1 corosync info up\n")};
}

}  // namespace diskhb::fuzz::report_log
