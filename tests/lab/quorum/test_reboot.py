# SPDX-License-Identifier: BSD-3-Clause
"""A node dies and is back before `take` has passed. Corosync waits for the votes of the new
membership, and these wait for the node. Its daemon must join the ballot while it is still in the
state `starting`, and although it cannot register its device during Corosync's sync phase.
"""
import time

from quorum_scenario import run_quorum


def reboot(case, node):
    case.report.step(f"{node.name} dies and boots at once")
    since_ns = time.monotonic_ns()
    others = [each for each in case.lab.nodes if each is not node]
    node.kill()
    node.boot()
    case.lab.wait_whole(60)
    case.note("all nodes vote after", (time.monotonic_ns() - since_ns) / 1e6)
    state = node.quorumd_status()["state"]
    case.report.check(state == "starting", f"the cluster has waited for take: {node.name} is {state}")
    for each in others:
        case.report.check(all(seen.quorate for seen in case.watch.history(each) if seen.at_ns >= since_ns),
                          f"{each.name} was without quorum")


def scenario(case):
    case.show_limits()
    holder = case.wait_holder()
    reboot(case, next(node for node in case.lab.nodes if node is not holder))
    reboot(case, case.wait_holder())


# With the default timings, take is much longer than a reboot.
run_quorum("quorum_reboot", scenario, nodes=3, quorum={"mode": "last-man-standing", "timings": {}})
