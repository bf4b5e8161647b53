// SPDX-License-Identifier: BSD-3-Clause
// The logs in a report tell an incident, and hold nothing that an agent or the owner has said.
#include "plugin/status/commands/log_filter.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace diskhb::status::log_filter_tests {
namespace {

std::string entry(const std::string& text) {
    return "2027-01-10T06:38:15.383282+00:00 n1 " + text + "\n";
}

std::string notice(const std::string& message) {
    return entry("pacemaker-controld[4]:  notice: " + message);
}

std::string left_out(int lines) {
    return "-- Lines left out as not known to be harmless: " + std::to_string(lines) + " --\n";
}

TEST(log_filter, drops_what_agents_log) {
    const auto marker = notice("Quorum acquired");
    auto log = marker;
    for (
        const auto* const text : {
            (R"(anything(feed)[7]: ERROR: feed: su - feed -c "nohup /opt/feed --db )"
             R"(postgresql://feed:tiger@db/feed &" could not be started)"),
            (R"(anything(sync)[8]: ERROR: sync: su - sync -c "nohup /opt/sync --password tiger )"
             R"(--port=80 &" could not be started)"),
            R"(anything(api)[9]: ERROR: api: su - api -c "nohup /opt/api --token=tiger &")",
            "pacemaker-fenced[5]: warning: fence_apc_snmp[6] stderr: [ DEBUG: snmpget -A 'tiger' ]",
            "iSCSITarget(lun)[10]: ERROR: command failed: tgtadm --user=u --password=tiger",
            "pacemaker-controld[4]:  notice: db_start_0@n1 output [ Node tiger state is now lost ]",
            "pacemakerd[3]: tiger",
            "pacemaker-execd[3]:  notice: tiger",
            "corosync[11]: tiger",
            "sbd[12]: tiger",
            "diskhbd[13]: tiger",
            "systemd[1]: pacemaker.service: tiger",
            "db[14]: pacemaker-controld[4]:  notice: Node tiger state is now lost",
        }) {
        log += entry(text);
    }
    EXPECT_EQ(harmless_log(log_source::pacemaker, log), left_out(13) + marker);
}

TEST(log_filter, drops_the_further_lines_of_a_message) {
    const auto first = notice("Quorum acquired");
    EXPECT_EQ(harmless_log(log_source::pacemaker,
                           first + "     " + notice("Node tiger state is now lost") + "\n"),
              left_out(2) + first);
    const auto own = entry("diskhbd[13]: running");
    EXPECT_EQ(harmless_log(log_source::daemons, own + "     " + entry("diskhbd[13]: tiger")),
              left_out(1) + own);
}

TEST(log_filter, cuts_what_pacemaker_quotes) {
    const std::string recorded = ") was recorded for start of db on n1 at Jan  9 06:38:15 2027";
    const std::string forged = ") was recorded for start of tiger on n1 at Jan  9 06:38:15 2027";
    struct quoting {
        std::string start, quoted, end{};
    };
    for (const auto& [start, quoted, end] : std::vector<quoting>{
             {"Setting pin[n1]:", " (unset) -> tiger"},
             {"Setting pin[n1] in instance_attributes:", " tiger -> (unset)"},
             {"Setting pin[n1]:", " 1 -> Setting diskhb-spare[n1]: 0 -> tiger"},
             {"Setting diskhb-note[n1]:", " 1 -> exit status 1: tiger"},
             {"Transition 4 aborted by status-1-pin doing create pin", "=tiger: Transient change"},
             {"Result of start operation for db on n1: error", " (tiger)"},
             {"Result of start operation for db on n1: Timed Out after 20s", " (tiger)"},
             {"Result of monitor operation for db on n1: promoted (failed)", " (tiger)"},
             {"Unexpected result (error", ": tiger", recorded},
             {"Unexpected result (Error occurred", ": a" + forged, recorded},
             {"Unexpected result (error", ": a" + forged + " and so on..."},
             {"Operation 'reboot' [6] targeting n2 using apc returned 1", " (tiger)"},
             {"Operation 'off' targeting n2 by n1 for pacemaker-controld.4@n1: Error occurred "
              "(Error:",
              " tiger)"},
             {"Peer n2 was not terminated (off) by n1 on behalf of stonith_admin.4@n1: Error",
              " (tiger)"},
         }) {
        EXPECT_EQ(harmless_log(log_source::pacemaker, notice(start + quoted + end)),
                  notice(start + " (removed)" + end));
    }
}

TEST(log_filter, keeps_what_tells_an_incident) {
    std::string log = "-- Boot 0123456789abcdef0123456789abcdef --\n" +
                      entry("systemd[1]: pacemaker.service: Failed with result 'signal'.");
    for (const auto* const message : {
             "Node n2.example.org state is now lost",
             "Quorum lost",
             "Our peer on the DC (n2) is dead",
             "State transition S_NOT_DC -> S_ELECTION",
             "Setting diskhb-spare[n1]: 1 -> 0",
             "Setting fail-count-db#start_0[n1] in instance_attributes: (unset) -> INFINITY",
             "Transition 4 aborted by operation db_start_0 'modify' on n1: Event failed",
             ("Transition 4 aborted by status-1-diskhb-spare doing modify diskhb-spare=0: "
              "Transient "
              "attribute change"),
             "Transition 4 action 7 (db_start_0 on n1): expected 'ok' but got 'error'",
             "Cluster node n2 will be fenced: peer is no longer part of the cluster",
             "Actions: Fence (reboot) n2 'peer is no longer part of the cluster'",
             "Actions: Move       secret-store     ( n2 -> n1 )",
             "Actions: Promote    db:0   ( Unpromoted -> Promoted n1 )",
             "Actions: Stop       db:1   (    n2 )  due to node availability (blocked)",
             "Calculated transition 5 (with warnings), saving inputs in /var/lib/pe-warn-0.bz2",
             "Requesting fencing (reboot) of node n2",
             "Requesting fencing (reboot) targeting node n2",
             "Operation 'reboot' targeting n2 by n1 for pacemaker-controld.4@n1: OK (complete)",
             "Peer n2 was terminated (reboot) by n1 on behalf of pacemaker-controld.4@n1: OK",
             "Initiating start operation db:0_start_0 locally on n1",
             "Result of probe operation for db on n1: not running",
             ("Unexpected result (error) was recorded for start of db:0 on n1 at Jan 10 06:38:15 "
              "2027"),
             "pacemaker-attrd[7] exited with status 102 (Not connected)",
         }) {
        log += notice(message);
    }
    EXPECT_EQ(harmless_log(log_source::pacemaker, log), log);
    EXPECT_EQ(harmless_log(log_source::pacemaker, ""), "");
}

TEST(log_filter, keeps_of_the_other_logs_only_their_owners_lines) {
    const auto daemons = entry("corosync[2]:   [QUORUM] Members[1]: 1") + entry("sbd[3]: ok") +
                         entry("diskhb-quorumd[4]: vote released") +
                         entry("systemd[1]: Started diskhbd.service");
    EXPECT_EQ(harmless_log(log_source::daemons,
                           daemons + entry("curl[5]: tiger") + entry("diskhb-hook[6]: tiger")),
              left_out(2) + daemons);

    const auto link = entry("kernel: e1000e eth0: NIC Link is Down");
    EXPECT_EQ(harmless_log(log_source::kernel,
                           link + entry("agent[7]: tiger") +
                               entry(R"(kernel: audit: type=1309 argc=2 a0="db" a1="tiger")") +
                               entry("kernel: Command line: netroot=iscsi:me:tiger@array")),
              left_out(3) + link);

    const std::string file =
        "Jan 10 04:48:00.009 [2] n1 corosync info    [KNET  ] up\n"
        "Jan 09 04:48:00 [2] n1 corosync info    [KNET  ] up\n"
        "[2] n1 corosync info    [KNET  ] up\n";
    EXPECT_EQ(harmless_log(log_source::corosync_file,
                           file + "Jan 10 04:48:00.009 n1 pacemaker-based [8] info: ++ tiger\n"),
              left_out(1) + file);
}

}  // namespace
}  // namespace diskhb::status::log_filter_tests
