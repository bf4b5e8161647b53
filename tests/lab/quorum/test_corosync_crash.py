# SPDX-License-Identifier: BSD-3-Clause
"""Corosync is killed on either of two nodes, with the tie-breaker of the set-up. The other node keeps its quorum, and
goes on at most 2 s later than Corosync alone would. It also keeps its quorum if diskhb-quorumd cannot watch Corosync's
process, which the journal and `diskhb check` then report.
"""
import datetime
import re
import signal
import time

import account
from quorum_scenario import detection_ms, patience_s, run_quorum
from sandbox import wait_until

LOG = "/var/log/diskhb-quorumd.log"
BLIND = "cannot watch Corosync's process"
# As `diskhb setup` writes them.
TIMINGS = {"timeout": 5000, "sync_timeout": 15000}
LATER_MS = 2000
AFTER_VOTE_MS = 100  # a token that is left to rest takes up to 560 ms


def last_time(text, words):
    return datetime.datetime.strptime(re.findall(rf"(\d\d:\d\d:\d\d\.\d+) .*{words}", text)[-1], "%H:%M:%S.%f")


def crash(case, dead, alive, limit_ms):
    """Returns what the daemon of `dead` has logged meanwhile."""
    case.report.step(f"Corosync is killed on {dead.name}")
    before, since_ns = len(dead.log_text(LOG)), time.monotonic_ns()
    dead.end_process("corosync", signal.SIGKILL)
    state = case.watch.wait(alive, lambda state: state.members == (alive.id,), since_ns, patience_s(case.limit_ms), "alone")
    case.check_always_quorate([alive], since_ns)
    case.report.expect_within(f"{alive.name} goes on after", (state.at_ns - since_ns) / 1e6, limit_ms)
    case.report.check(not dead.is_up("diskhb-quorumd") and dead.exit_code("diskhb-quorumd") == 1, "the daemon has not ended with 1")
    return dead.log_text(LOG)[before:]


def checked(node):
    return " ".join(node.run([node.program("bin/diskhb"), "check", "--local"], check=False).stdout.split())


def check_sandbox(report, node):
    """As root, the daemon could read Corosync's pid file."""
    process = f"/proc/{node.pids['diskhb-quorumd']}"
    for file, text in (("status", f"Gid:\t{account.group_id()}\t"), ("status", "CapEff:\t0000000000002000"), ("status", "Seccomp:\t2"), ("mounts", "hidepid=")):
        report.check(text in node.log_text(f"{process}/{file}") or not account.is_possible(), f"the daemon's {file} lacks {text!r}")


def corosync_crash(case):
    lab, report = case.lab, case.report
    check_sandbox(report, lab.nodes[0])
    for dead, alive in (lab.nodes[::-1], lab.nodes):
        report.check(BLIND not in checked(dead), f"{dead.name} {BLIND}")
        logged = crash(case, dead, alive, detection_ms(lab) + LATER_MS)
        report.check("the grant and the vote have been released" in logged, f"{dead.name} has ended without a farewell")
        wait = last_time(alive.log_text(), "Completed service synchronization") - last_time(alive.log_text(LOG), "voting yes")
        report.expect_within("the sync phase ends after the vote", wait.total_seconds() * 1000, AFTER_VOTE_MS)
        dead.boot()
        case.heal()

    report.step("the daemon of n1 runs in a PID namespace of its own")
    blind, alive = lab.nodes
    report.check(not blind.run(["ls", "/etc/corosync/uidgid.d"]).stdout, "a backup of /etc/corosync would admit the group")
    blind.run(["corosync-cfgtool", "-R"])  # which must not end the admission
    blind.end_process("diskhb-quorumd")
    blind.daemon_prefix = ["unshare", "--pid", "--fork", "--kill-child"]
    blind.start_quorumd()
    case.heal()
    wait_until(lambda: BLIND in blind.log_text(LOG), 10, "the warning in the log")
    report.check(BLIND in checked(blind), "diskhb check does not report it")
    crash(case, blind, alive, case.limit_ms)
    for node in lab.nodes:
        report.check(" error: " not in node.log_text(LOG), f"{node.name} has logged an error")
        report.check("Denied connection attempt" not in node.log_text(), f"Corosync has refused a daemon on {node.name}")


run_quorum("quorum_corosync_crash", corosync_crash, nodes=2, timers={"token": 3000}, quorum={"mode": "tie-breaker", "timings": TIMINGS})
