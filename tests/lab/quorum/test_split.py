# SPDX-License-Identifier: BSD-3-Clause
"""Cuts the network between groups of nodes while all nodes reach the quorum volume: exactly one
partition is quorate.

    test_split.py lowest|highest|three|last-man-standing|control|planted

lowest, highest: 4 nodes split 2-2; the tie-breaker selects the quorate half. three,
last-man-standing: 3-1, in both modes; the three nodes are quorate. control: 2-2, with a program
that always votes yes instead of diskhb-quorumd. Here the check must find two quorate partitions,
which proves that it can find them. planted: the same program on two nodes, in an ordinary scenario,
which must end with a breach of the law (tests/runner/test_runner.py).
"""
import sys
import time

from quorum_scenario import FORMING_MS, hold, names, run_quorum, times
from scenario import Report

# How long a split lasts after the partitions have formed.
SPLIT_S = 2


def split(case, winners, losers):
    case.report.step(f"split into {names(winners)} and {names(losers)}")
    since_ns = time.monotonic_ns()
    case.lab.cut(f"{names(winners)}|{names(losers)}")
    took_ms = case.wait_winner(winners, since_ns)
    case.wait_loser(losers, since_ns)
    case.report.step(f"{names(winners)} are quorate after {took_ms:.0f} ms")
    hold(SPLIT_S)
    case.check_states(winners, losers)
    case.heal()
    case.check_one_quorate(since_ns)


def halves(which):
    def body(case):
        nodes = case.lab.nodes
        case.show_limits()
        # The three ways to split four nodes into halves. Each entry lists the half that contains
        # the lowest node.
        ways = [[0, 1], [0, 2], [0, 3]]
        for number in range(times(2)):
            low = [nodes[index] for index in ways[number % len(ways)]]
            rest = [node for node in nodes if node not in low]
            if which == "lowest" or nodes[3] in low:
                split(case, low, rest)
            else:
                split(case, rest, low)
    return body


def three(case):
    nodes = case.lab.nodes
    case.show_limits()
    for number in range(times(1)):
        # The lone node is alternately the holder, and one of the four nodes in turn.
        alone = case.wait_holder() if number % 2 == 0 else nodes[number // 2 % 4]
        split(case, [node for node in nodes if node is not alone], [alone])


def control(case):
    nodes = case.lab.nodes
    since_ns = time.monotonic_ns()
    case.lab.cut(f"{names(nodes[:2])}|{names(nodes[2:])}")
    for half in (nodes[:2], nodes[2:]):
        ids = tuple(node.id for node in half)
        for node in half:
            case.watch.wait(node, lambda state: state.quorate and state.members == ids, since_ns,
                            30, "to be quorate in its half")
    hold(SPLIT_S)
    report, judged = case.report, Report("control", is_meant_to_fail=True)
    case.report = judged
    case.check_one_quorate(since_ns)
    case.report = report
    case.heal()
    case.watch.judged_since_ns = time.monotonic_ns()
    report.check(any("two partitions" in breach for breach in judged.breaches),
                 "both halves were quorate, and the check has not seen it")


def planted(case):
    one, other = case.lab.nodes
    since_ns = time.monotonic_ns()
    case.lab.cut("all")
    case.wait_winner([one], since_ns, FORMING_MS)
    # No check follows: a second vote often shows only as a wait that times out.
    case.watch.wait(other, lambda state: not state.quorate, since_ns, SPLIT_S, "inquorate")


MODES = {
    "lowest": (halves("lowest"), {"mode": "tie-breaker", "tie_breaker": "lowest"}),
    "highest": (halves("highest"), {"mode": "tie-breaker", "tie_breaker": "highest"}),
    "three": (three, {"mode": "tie-breaker"}),
    "last-man-standing": (three, {"mode": "last-man-standing"}),
    "control": (control, {"mode": "tie-breaker", "program": "tests/lab/always_yes"}),
    "planted": (planted, {"mode": "tie-breaker", "program": "tests/lab/always_yes"}),
}

chosen = sys.argv[1] if len(sys.argv) > 1 else "lowest"
run_quorum(f"quorum_split_{chosen}", MODES[chosen][0], nodes=2 if chosen == "planted" else 4, quorum=MODES[chosen][1])
