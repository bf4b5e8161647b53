# SPDX-License-Identifier: BSD-3-Clause
"""Adds a third node to a running cluster with a quorum disk, as an administrator would: changes
corosync.conf on all nodes, reloads it, and starts the node. The device must never disappear, and a
CPG stream must lose nothing. Then n3 joins again, but is missing from corosync.conf of n1:
diskhb-quorumd of n1 must say so, and go on voting.
"""
import signal
import time

from lab import Lab
from quorum_scenario import run_quorum
from sandbox import wait_until
from stream import Stream


class GrowingLab(Lab):
    """A lab whose last node joins later."""

    def __init__(self, name, nodes, **options):
        super().__init__(name, nodes=nodes, **options)
        self.late = self.nodes.pop()
        self.quorum.votes = len(self.nodes) - 1

    def add_late(self):
        """Creates the last node, and adds it to the configuration files of all nodes."""
        self.late.create()
        self.quorum.attach(self.late)
        self.nodes.append(self.late)
        self.quorum.votes = len(self.nodes) - 1
        self.write_configs()


def device_of(case, nodes, since_ns):
    """A list of (node, state), with all states of these nodes since this time."""
    return [(node, state) for node in nodes for state in case.watch.history(node)
            if state.at_ns >= since_ns]


def join(case):
    lab = case.lab
    old = list(lab.nodes)
    pids = {node.name: node.pids["diskhb-quorumd"] for node in old}
    stream = Stream(lab, rate=200, nodes=old).start()
    stream.run_for(2)
    case.report.step("node 3 is written into the files, which are loaded; it starts")
    since_ns = time.monotonic_ns()
    lab.add_late()
    old[0].run(["corosync-cfgtool", "-R"])
    lab.late.start_corosync()
    lab.late.start_quorumd()
    lab.wait_whole(60)
    stream.run_for(5)
    verdict = stream.stop()
    case.report.check_exact(verdict)
    case.report.check(verdict["quorum_losses"] == 0, f"{verdict['quorum_losses']} losses of quorum")
    for node, state in device_of(case, old, since_ns):
        case.report.check(state.alive, f"the device has left on {node.name}")
        case.report.check(state.quorate, f"{node.name} was without quorum")
    for node in old:
        case.report.check(node.is_up("diskhb-quorumd")
                          and node.pids["diskhb-quorumd"] == pids[node.name],
                          f"diskhb-quorumd of {node.name} has ended")
        status = node.quorumd_status()
        case.report.check([each["node"] for each in status["nodes"]] == [1, 2, 3],
                          f"{node.name} knows {status['nodes']}")
        case.report.check(status["device_votes"] == 2, f"{status['device_votes']} votes")
    # An additional node lengthens Corosync's token timeout, and therefore `take`. All daemons must
    # use the new value.
    times = {node.name: node.quorumd_status()["timings"]["take_ms"] for node in lab.nodes}
    case.report.check(len(set(times.values())) == 1, f"take differs: {times}")
    gone_ms = 0
    for node in old:
        states = [state for state in case.watch.history(node) if state.at_ns >= since_ns]
        for state, after in zip(states, states[1:]):
            gone_ms = max(gone_ms, 0 if state.votes else (after.at_ns - state.at_ns) / 1e6)
    case.report.measured("longest time without the device's vote [ms]", f"{gone_ms:.0f}")


def unknown_node(case):
    one, two, three = case.lab.nodes
    case.report.step("node 3 goes; the file of n1 loses it; it comes back")
    three.end_process("diskhb-quorumd")
    three.end_process("corosync")
    wait_until(lambda: one.members() == [1, 2], 20, "node 3 to have left")
    path = "/etc/corosync/corosync.conf"
    # Deletes the lines from "node {" before "name: n3" to the end of that block.
    one.run(["sed", "-i", "/^    node {$/{N;/name: n3$/{N;N;N;d}}", path])
    one.send_signal("diskhb-quorumd", signal.SIGHUP)
    wait_until(lambda: [each["node"] for each in one.quorumd_status()["nodes"]] == [1, 2], 5,
               "n1 to take the file")
    three.start_corosync()
    wait_until(lambda: "does not list all members" in one.log_text("/var/log/diskhb-quorumd.log"), 30, "n1 to miss node 3")
    wait_until(lambda: all(node.members() == [1, 2, 3] and node.device().votes for node in (one, two)), 30, "the vote beside node 3")


def scenario(case):
    join(case)
    unknown_node(case)


run_quorum("quorum_join", scenario, nodes=3, kind=GrowingLab,
           quorum={"mode": "last-man-standing"})
