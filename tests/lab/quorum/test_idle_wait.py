# SPDX-License-Identifier: BSD-3-Clause
"""While Corosync waits for the quorum device, no daemon makes it spin: on one processor, that starves the device's daemon."""
import signal
import time

from sandbox import wait_until
from scenario import run

WAITS = "waiting for quorum device"
# A request that crosses the start of the sync phase is still held back.
ROUNDS = 2
WINDOW_S = 1


def busy_share(node):
    """The share of a time span for which Corosync's main thread ran, or was ready to."""
    def busy_s():
        with open(f"/proc/{node.pids['corosync']}/schedstat", encoding="ascii") as file:
            return sum(map(int, file.read().split()[:2])) / 1e9
    before, began = busy_s(), time.monotonic()
    time.sleep(WINDOW_S)
    return (busy_s() - before) / (time.monotonic() - began)


def share_in_wait(lab, report):
    node, other = lab.nodes
    waits = node.log_text().count(WAITS)
    other.end_process("diskhb-quorumd", signal.SIGKILL)
    other.end_process("corosync", signal.SIGKILL)
    wait_until(lambda: node.log_text().count(WAITS) > waits, 30, "the sync phase")
    time.sleep(1)  # each daemon's next request is due
    share = busy_share(node)
    report.check("Completed service" not in node.log_text().rpartition(WAITS)[2], "the sync phase has ended, so this test shows nothing")
    report.measured("Corosync's share of a processor", f"{share:.2f}")
    wait_until(lambda: "Completed service" in node.log_text().rpartition(WAITS)[2] and node.is_quorate(), 60, "quorum")
    other.start_corosync()
    other.start_quorumd()
    lab.wait_whole(60)
    return share


def scenario(lab, report):
    lab.nodes[0].start_process("diskhb-watch", [lab.binary("bin/diskhb"), "watch", "--serve"])
    wait_until(lambda: lab.nodes[0].run(["corosync-cpgtool"]).stdout.count("diskhb") > 1, 30, "diskhb-watch to connect")
    report.check(any(share_in_wait(lab, report) < 0.5 for _ in range(ROUNDS)), "Corosync spins while it waits for the device")


run("quorum_idle_wait", scenario, nodes=2, timers={"token": 1500},
    quorum={"timings": {"timeout": 6000, "sync_timeout": 20000}})
