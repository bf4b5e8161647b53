# SPDX-License-Identifier: BSD-3-Clause
"""A node dies and is back before `take` has passed. Corosync waits for the votes of the new
membership, and these wait for the node. Its daemon must join the ballot while it is still in the
state `starting`, and although it cannot register its device during Corosync's sync phase.
Then only the daemon dies, and starts again while Corosync is waiting for it.
"""
import signal
import time

from quorum_scenario import run_quorum
from sandbox import wait_until

WAITING = "waiting for quorum device"


def check_starting(case, node):
    state = node.quorumd_status()["state"]
    case.report.check(state == "starting", f"the cluster has waited for take: {node.name} is {state}")


def reboot(case, node):
    case.report.step(f"{node.name} dies and boots at once")
    since_ns = time.monotonic_ns()
    others = [each for each in case.lab.nodes if each is not node]
    node.kill()
    node.boot()
    case.lab.wait_whole(60)
    case.note("all nodes vote after", (time.monotonic_ns() - since_ns) / 1e6)
    check_starting(case, node)
    for each in others:
        case.report.check(all(seen.quorate for seen in case.watch.history(each) if seen.at_ns >= since_ns),
                          f"{each.name} was without quorum")


def restart_in_sync(case, node, leaving):
    case.report.step(f"the daemon of {node.name} dies, {leaving.name} leaves, and the daemon starts in the sync phase")
    since_ns = time.monotonic_ns()
    waits = node.log_text().count(WAITING)
    node.end_process("diskhb-quorumd", signal.SIGKILL)
    leaving.end_process("diskhb-quorumd")
    leaving.end_process("corosync")
    wait_until(lambda: node.log_text().count(WAITING) > waits, 10, "Corosync to wait for the dead daemon")
    node.start_quorumd()
    case.wait_winner([each for each in case.lab.nodes if each is not leaving], since_ns)
    check_starting(case, node)


def scenario(case):
    case.show_limits()
    holder = case.wait_holder()
    other = next(node for node in case.lab.nodes if node is not holder)
    reboot(case, other)
    reboot(case, holder)
    # The third node has not crashed, and can start the ballot.
    restart_in_sync(case, other, leaving=holder)


# With the default timings, take is much longer than a reboot.
run_quorum("quorum_reboot", scenario, nodes=3, quorum={"mode": "last-man-standing", "timings": {}})
