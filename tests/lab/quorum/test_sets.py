# SPDX-License-Identifier: BSD-3-Clause
"""Nodes with different quorum volumes must never both vote, and a running daemon must keep its
vote.

    test_sets.py     n2 is restarted with volumes of which n1 lacks some or all; then both
                            start at once with different volumes
"""
import time

from quorum_scenario import hold, run_quorum
from sandbox import wait_until
from volume_sets import another_volume, write_volumes

EXIT_UNSAFE = 10
END_S = 30


class Sets:
    """Selects which quorum volumes the daemon of each node uses."""

    def __init__(self, case):
        self.case = case
        self.lab = case.lab
        self.first = self.lab.quorum.volumes[0]
        self.more = [another_volume(self.lab, f"more{number}") for number in (1, 2)]

    def stop(self, *nodes):
        for node in nodes:
            if node.is_up("diskhb-quorumd"):
                node.end_process("diskhb-quorumd")

    def wait_end(self, node, says):
        """Waits until the daemon has ended by itself; checks the reason."""
        wait_until(lambda: not node.is_up("diskhb-quorumd"), END_S,
                   f"the daemon of {node.name} to end", 0.1)
        code = node.exit_code("diskhb-quorumd")
        self.case.report.check(code == EXIT_UNSAFE, f"{node.name}: exit code {code}")
        self.case.report.check(says in node.log_text("/var/log/diskhb-quorumd.log"),
                               f"{node.name} does not say '{says}'")


def late_comer(case, sets, volumes, says):
    one, two = case.lab.nodes
    case.report.step(f"{two.name} is started with {[each.name for each in volumes]}")
    sets.stop(two)
    write_volumes(two, volumes)
    since_ns = time.monotonic_ns()
    two.start_quorumd()
    sets.wait_end(two, says)
    hold(1)
    for node, allowed, check in ((two, False, case.report.check_law), (one, True, case.report.check)):
        votes = [state for state in case.watch.history(node)
                 if state.at_ns >= since_ns and state.votes != allowed]
        check(not votes, f"{node.name}: {votes}")
    case.report.check(one.device().votes, f"{one.name} has lost its vote")
    write_volumes(two, [sets.first])
    two.start_quorumd()
    case.lab.wait_whole(60)


def at_once(case, sets, volumes):
    one, two = case.lab.nodes
    case.report.step(f"both start at once, {two.name} with {[each.name for each in volumes]}")
    sets.stop(one, two)
    write_volumes(two, volumes)
    hold(1)
    since_ns = time.monotonic_ns()
    for node in (one, two):
        node.start_quorumd()
    hold(3 * case.take_ms / 1000)
    voted = [node.name for node in (one, two)
             if any(state.votes for state in case.watch.history(node) if state.at_ns >= since_ns)]
    case.report.check_law(len(voted) < 2, "both have voted")
    case.report.step(f"voted: {voted or 'none'}")
    sets.stop(one, two)
    write_volumes(two, [sets.first])
    for node in (one, two):
        node.start_quorumd()
    case.lab.wait_whole(60)


def different_sets(case):
    sets = Sets(case)
    late_comer(case, sets, [sets.first, *sets.more], "uses different volumes or a different mode")
    late_comer(case, sets, [sets.more[0]], "has a quorum device, but is not writing new blocks")
    at_once(case, sets, [sets.more[0]])
    at_once(case, sets, [sets.first, *sets.more])


# In this mode every vote that Corosync shows is the disk's. A tie-breaker would also vote by count.
run_quorum("quorum_sets", different_sets, nodes=2, quorum={"mode": "last-man-standing"})
