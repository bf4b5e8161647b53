# SPDX-License-Identifier: BSD-3-Clause
"""Shared code of the scenarios with a quorum disk: limits, waiting, and the check that two
partitions are never quorate at the same instant.
"""
import time

from quorum import PROGRAM
from sandbox import wait_until
from scenario import SOAK, TOLERANCE, run, token_ms
from watch import MUTUAL, SYNCING, UNAWARE, Watch, describe

# The remaining nodes must agree within Corosync's consensus timeout, which is 1.2 times the token
# timeout (totemconfig.c).
CONSENSUS = 1.2
# After the consensus, the new membership forms and synchronizes, which takes a few rotations of the
# token.
FORMING_MS = 1500
# How long one partition may be in its sync phase while another one is quorate. The time is short,
# because a daemon answers "no" as soon as it reads that the other partition has the vote.
SYNCING_MS = 1000
WHOLE_S = 90
TIMERS = {"token": 1500}


def detection_ms(lab):
    """How long Corosync takes to detect that a node is gone."""
    return token_ms(lab) * (1 + CONSENSUS)


def patience_s(limit_ms):
    """How long to wait for something with this limit: long enough for expect_within() to judge it."""
    return TOLERANCE * limit_ms / 1000 + 10


def times(count):
    """Number of repetitions of a scenario."""
    return 10 if SOAK else count


def names(nodes):
    """The names of the nodes, such as n1,n2."""
    return ",".join(node.name for node in nodes)


def is_worse_than_plain(state, nodes):
    """Whether a membership lacks the quorum that it would have without diskhb: as a majority, or
    by two_node."""
    return state.runs and not state.quorate and len(state.members) > (0 if nodes == 2 else nodes / 2)


class Case:
    """A running scenario: the lab, its watch, and the measurements of its rounds."""

    def __init__(self, lab, report):
        self.lab = lab
        self.report = report
        self.watch = Watch(lab)
        if lab.quorum.program == PROGRAM:
            timings = lab.nodes[0].quorumd_status()["timings"]
            self.take_ms, self.recovery_max_ms = timings["take_ms"], timings["recovery_max_ms"]
        else:
            self.take_ms = self.recovery_max_ms = 0
        self.limit_ms = self.take_ms + detection_ms(lab)
        self.figures = {}

    def holder(self):
        """The node that holds the grant, or None."""
        for node in self.lab.nodes:
            grant = node.quorumd_status().get("grant") if node.is_up("diskhb-quorumd") else None
            if grant:
                return self.lab.node(str(grant["holder"]))
        return None

    def wait_holder(self):
        """Waits for a holder and returns it."""
        return wait_until(self.holder, 30, "a node to hold the grant", 0.2)

    def note(self, what, value_ms):
        """Records a measurement of this round."""
        self.figures.setdefault(what, []).append(value_ms)

    def show(self):
        """Reports the measurements of all rounds: minimum, median, maximum."""
        for what, values in self.figures.items():
            values = sorted(values)
            self.report.measured(f"{what} [ms]: min, median, max of {len(values)}",
                                 f"{values[0]:.0f}, {values[len(values) // 2]:.0f}, "
                                 f"{values[-1]:.0f}")

    def show_limits(self):
        """Reports the limits for the measurements."""
        self.report.measured("limit [ms]: take + detection of Corosync",
                             f"{self.take_ms} + {detection_ms(self.lab):.0f} = "
                             f"{self.limit_ms:.0f}")
        self.report.measured("recovery_max of diskhb-quorumd [ms]", self.recovery_max_ms)

    def wait_winner(self, nodes, since_ns, extra_ms=0):
        """Waits until these nodes are a quorate partition; returns how long that took, in ms."""
        limit_ms = self.limit_ms + extra_ms
        ids = tuple(node.id for node in nodes)
        states = [self.watch.wait(node, lambda state: state.quorate and state.members == ids,
                                  since_ns, patience_s(limit_ms), f"quorate as {ids}")
                  for node in nodes]
        took_ms = (max(state.at_ns for state in states) - since_ns) / 1e6
        self.note("quorate again after", took_ms)
        self.report.expect_within(f"{names(nodes)} quorate after", took_ms, limit_ms,
                                  since_ns / 1e9, since_ns / 1e9 + took_ms / 1000)
        return took_ms

    def wait_loser(self, nodes, since_ns):
        """Waits until these nodes are a partition without quorum."""
        ids = tuple(node.id for node in nodes)
        for node in nodes:
            self.watch.wait(node, lambda state: not state.quorate and state.members == ids,
                            since_ns, patience_s(self.limit_ms), f"inquorate as {ids}")

    def check_states(self, winners, losers):
        """Checks which nodes are quorate now."""
        for node in winners:
            self.report.check(self.watch.state(node).quorate, f"{node.name} is not quorate")
        # If the wrong partition is the only quorate one, the law holds.
        has_winner = any(self.watch.state(node).quorate for node in winners)
        check = self.report.check_law if has_winner else self.report.check
        for node in losers:
            check(not self.watch.state(node).quorate, f"{node.name} is quorate")

    def check_always_quorate(self, nodes, since_ns):
        """Checks that Corosync has reported no loss of quorum to these nodes."""
        self._check_always(nodes, since_ns, lambda state: state.quorate, "quorum")

    def check_always_voting(self, nodes, since_ns):
        """Checks that these nodes have had quorum and the device's vote all the time."""
        self._check_always(nodes, since_ns, lambda state: state.quorate and state.votes, "vote or quorum")

    def _check_always(self, nodes, since_ns, holds, what):
        for node in nodes:
            wrong = [state for state in self.watch.history(node) if state.at_ns >= since_ns and not holds(state)]
            if wrong:
                worse = [state for state in wrong if is_worse_than_plain(state, len(self.lab.nodes))]
                check, first = (self.report.check_law, worse[0]) if worse else (self.report.check, wrong[0])
                check(False, f"{node.name} was without {what} after "
                             f"{(first.at_ns - since_ns) / 1e6:.0f} ms: {first}")

    def check_one_quorate(self, since_ns, until_ns=None, noticed_ns=None, syncing_ms=SYNCING_MS):
        """Checks that no two partitions were quorate at one instant after the split at since_ns.

        Until a node's Corosync detects the partition, its old membership applies, with or without a
        quorum device; Corosync must detect the partition by `noticed_ns` (default: Corosync's
        detection time). Corosync reports the new state only when its sync phase ends; `syncing_ms`
        limits how long that phase may last while another partition is quorate. Both bounds
        belong to the law, but no program can keep them while the machine stands still.
        """
        found = self.watch.overlaps(since_ns, until_ns)
        noticed_ns = noticed_ns or since_ns + (detection_ms(self.lab) + FORMING_MS) * 1e6
        kinds = {kind: [each for each in found if each.kind == kind]
                 for kind in (MUTUAL, UNAWARE, SYNCING)}
        for kind, text in ((MUTUAL, "two quorate partitions"),
                           (UNAWARE, "quorate beside one that had not noticed"),
                           (SYNCING, "quorate beside one in its sync phase")):
            self.note(text, max((each.ms() for each in kinds[kind]), default=0))
        late = [each for each in kinds[UNAWARE] if each.end_ns > noticed_ns]
        long = [each for each in kinds[SYNCING] if each.ms() > syncing_ms]
        self.report.check_law(not kinds[MUTUAL], "two partitions were quorate at one instant: "
                              f"{describe(kinds[MUTUAL], since_ns)} after the event")
        for wrong, text in ((late, "a node was quorate in its old membership for too long"),
                            (long, "a node was in its sync phase for too long")):
            for each in wrong:
                stall = self.report.stalls.during(each.begin_ns / 1e9 - detection_ms(self.lab) / 1000, each.end_ns / 1e9)
                check = self.report.check if stall else self.report.check_law
                check(False, f"{text}: {describe([each], since_ns)} after the event" + (f"; {stall}" if stall else ""))

    def heal(self):
        """Removes all cuts and waits until the cluster is complete."""
        self.lab.heal()
        self.lab.wait_whole(WHOLE_S)


def hold(seconds):
    """Waits, so that events that must not occur have time to occur."""
    time.sleep(seconds)


def run_quorum(name, body, nodes, quorum, **lab_options):
    """run() of scenario.py, in a lab with a quorum disk and, by default, without a ring."""
    options = {"ring": False, "timers": TIMERS, **lab_options}

    def scenario(lab, report):
        case = Case(lab, report)
        body(case)
        case.show()

    run(name, scenario, nodes=nodes, quorum=quorum, **options)
