# SPDX-License-Identifier: BSD-3-Clause
"""Replaces the quorum volumes while the cluster runs under a CPG stream, with a network cut in
between. Two partitions must never be quorate at once, and connected nodes must never lose the
device's vote.

    test_change.py            from one volume to three that include it, then to one of the new
                              ones; a node that was down returns with the old configuration
    test_change.py refusals   finish and take-back succeed only if the volumes that they mean are
                              in force on all live nodes
"""
import sys
import time

from quorum import SIZE_BYTES
from quorum_scenario import hold, names, run_quorum
from sandbox import wait_until
from stream import Stream
from volume import Volume
from volume_sets import another_volume, change_step, write_volumes

EXIT_FAILED, EXIT_UNSAFE = 1, 10
END_S = 30


class Change:
    """The volumes of the lab, and checks of the commands."""

    def __init__(self, case):
        self.case = case
        self.lab = case.lab
        self.volumes = [self.lab.quorum.volumes[0], *(another_volume(self.lab, f"more{n}") for n in (1, 2))]

    def expect(self, node, words, code, *texts):
        """Runs diskhb quorum volumes WORDS, and checks its exit code and what it prints."""
        done = node.run([self.lab.binary("bin/diskhb"), "quorum", "volumes", *words.split()],
                        check=False, timeout_s=90)
        said = done.stdout + done.stderr
        self.case.report.step(f"{node.name}: {words}: {done.returncode}, {said.splitlines()[-1]}")
        self.case.report.check(done.returncode == code and all(text in said for text in texts),
                               f"{node.name}: {words}: expected {code} and {texts}")

    def check_stable(self, volume):
        """Checks, without waiting, that every node uses this volume alone."""
        for node in self.lab.nodes:
            status = node.quorumd_status()
            shown = status["volume_set"]["phase"], [each["path"] for each in status["volumes"]]
            self.case.report.check(shown == ("stable", [volume.path(node)]), f"{node.name}: {shown}")


def cut_off(case, node):
    """Isolates a node for a while: the others stay quorate, the node does not."""
    rest = [each for each in case.lab.nodes if each is not node]
    case.report.step(f"{node.name} is cut off")
    since_ns = time.monotonic_ns()
    case.lab.cut(f"{node.name}|{names(rest)}")
    case.wait_winner(rest, since_ns)
    case.wait_loser([node], since_ns)
    hold(1)
    case.heal()
    case.check_one_quorate(since_ns)


def change(case, old, new, cut):
    nodes = case.lab.nodes
    stream = Stream(case.lab, rate=200, size=512).start()
    since_ns = time.monotonic_ns()
    for node in nodes:
        write_volumes(node, old, new)
        shown = change_step(node, "change")
        case.report.check(shown["volume_set"]["phase"] == "joint", f"{node.name}: {shown}")
        case.report.step(f"{node.name} is joint; next: {shown['next']}")
        hold(1)
    case.check_always_voting(nodes, since_ns)
    if cut:
        cut_off(case, nodes[2])
        case.lab.wait_whole(60)
        wait_until(lambda: all(node.device().votes for node in nodes), 30, "all votes", 0.2)
    since_ns = time.monotonic_ns()
    change_step(nodes[1], "finish")
    for node in nodes:
        wait_until(lambda node=node: node.quorumd_status()["volume_set"]["phase"] == "stable", 30,
                   f"{node.name} to be through", 0.1)
        used = {each["path"] for each in node.quorumd_status()["volumes"]}
        case.report.check(used == {each.path(node) for each in new}, f"{node.name} uses {used}")
    hold(2)
    case.check_always_voting(nodes, since_ns)
    for node in nodes:
        write_volumes(node, new)
    verdict = stream.stop()
    for key in ("duplicated", "reordered", "corrupt") + (() if cut else ("lost",)):
        case.report.check_law(verdict[key] == 0, f"the stream: {key} {verdict[key]}")
    case.report.step(f"changed from {[each.name for each in old]} to {[each.name for each in new]}")


def late_node(case, old):
    """Starts a daemon that was down during a change: it must end, and no other node may lose its
    vote."""
    one, two, three = case.lab.nodes
    write_volumes(three, old)
    since_ns = time.monotonic_ns()
    three.start_quorumd()
    wait_until(lambda: not three.is_up("diskhb-quorumd"), END_S, "the late daemon to end", 0.1)
    code = three.exit_code("diskhb-quorumd")
    case.report.check(code == EXIT_UNSAFE, f"exit code {code}")
    case.check_always_voting([one, two], since_ns)
    case.report.check(not three.device().votes, "the late node has the vote")


def body(case):
    sets = Change(case)
    first, second, third = sets.volumes
    change(case, [first], [first, second, third], False)
    change(case, [first, second, third], [second], True)
    cut_off(case, case.lab.nodes[0])
    case.report.step("a node that was down comes back with the volumes of before")
    three = case.lab.nodes[2]
    three.end_process("diskhb-quorumd")
    late_node(case, [first, second, third])
    write_volumes(three, [second])
    three.start_quorumd()
    case.lab.wait_whole(60)


def refusals(case):
    """Each command in a state in which its next step would name the wrong volumes."""
    sets = Change(case)
    one, two, three = nodes = case.lab.nodes
    old, new, third = sets.volumes
    absent = Volume(case.lab, "tmpfs", SIZE_BYTES, "absent")
    old_path, new_path = old.path(one), new.path(one)
    since_ns = time.monotonic_ns()

    case.report.step("take-back on a node that could not begin, while another one is joint")
    write_volumes(one, [old], [new])
    sets.expect(one, "change", 0)
    write_volumes(two, [old], [absent])
    sets.expect(two, "change --timeout 1", EXIT_FAILED)
    sets.expect(two, "take-back", EXIT_UNSAFE, f"node {one.id} ", "take-back there")
    sets.expect(one, "take-back", 0, old_path)
    sets.check_stable(old)

    case.report.step("finish after a take-back")
    for node in (one, two):
        sets.expect(node, "finish", EXIT_UNSAFE, old_path)
        sets.expect(node, "take-back", 0, old_path)
    write_volumes(one, [old])
    sets.expect(one, "finish", EXIT_UNSAFE, old_path)

    case.report.step("take-back after a finish")
    for node in nodes:
        write_volumes(node, [old], [new])
        sets.expect(node, "change", 0)
    sets.expect(one, "finish", 0, new_path)
    sets.check_stable(new)
    for node in (one, three):
        sets.expect(node, "take-back", EXIT_UNSAFE, new_path)
        sets.expect(node, "finish", 0, new_path)
    for node in nodes:
        write_volumes(node, [new])
    sets.expect(two, "finish", 0, new_path)
    sets.expect(two, "finish --config /nonexistent.toml", EXIT_UNSAFE, new_path, "/nonexistent.toml")

    case.report.step("finish after a second change that could not begin")
    write_volumes(one, [new], [absent])
    sets.expect(one, "change --timeout 1", EXIT_FAILED)
    sets.expect(one, "finish", EXIT_UNSAFE, new_path, absent.path(one))
    sets.expect(one, "take-back", 0, new_path)
    sets.check_stable(new)
    case.check_always_voting(nodes, since_ns)

    case.report.step("change beside a dead node")
    three.kill()
    wait_until(lambda: one.quorumd_status()["nodes"][2]["state"] == "silent", 30, "n3 to be silent", 0.2)
    write_volumes(one, [new], [third])
    shown = change_step(one, "change")
    states = [each["state"] for each in shown["nodes"]]
    case.report.check(states == ["running", "running", "silent"], f"{states}; next: {shown['next']}")


if sys.argv[1:] == ["refusals"]:
    run_quorum("quorum_change_refusals", refusals, nodes=3, quorum={})
else:
    run_quorum("quorum_change", body, nodes=3, quorum={})
