# SPDX-License-Identifier: BSD-3-Clause
"""Measures what the applications on each node suffer during a fault."""
import statistics
import time
from collections import defaultdict
from dataclasses import replace

from rules import STALE_SYNC_S
from sandbox import wait_until
from stream import Stream, gaps
from watch import MUTUAL, SYNCING, Watch, describe, overlaps

RATE = 20
PAUSE_S = 0.25


def pauses(times, since, until):
    """The gaps above PAUSE_S."""
    return [(begin, end) for begin, end in gaps(times, since, until) if end - begin > PAUSE_S]


def memberships(node):
    """By Corosync's log: its clients never hear of a membership whose sync phase does not end."""
    return node.log_text().count("A new membership")


class GrantWatch(Watch):
    """Tells two grants from a report of quorum that is stale because its node is in a sync phase. The former
    end the scenario. The latter are for the caller to judge, beside a control."""

    def breaches(self):
        now_ns = time.monotonic_ns()
        settled = {node.id: [replace(state, quorate=state.quorate and not state.is_syncing()) for state in self.history(node)]
                   for node in self.lab.nodes}
        found = [each for each in overlaps(settled, self.judged_since_ns, now_ns) if each.kind == MUTUAL]
        return [f"two partitions were quorate outside a sync phase: {describe(found, self.judged_since_ns)}"] if found else []


class Meter:
    """Each node sends to a group of all nodes, and notes when its own messages come back. Times are time.monotonic()."""

    def __init__(self, lab, size=200, watch=Watch, rate=RATE, nodes=None):
        self.lab = lab
        self.watch = watch(lab)
        self._is_two_node = lab.nodes[0].cmap("quorum.").get("quorum.two_node")
        if self._is_two_node:
            lab.witnesses.remove(self.watch)  # each node is quorate by itself
        self._memberships = {node.id: memberships(node) for node in lab.nodes}
        self._seconds = defaultdict(list)
        self.stream = Stream(lab, rate=rate, size=size, nodes=nodes, on_line=self._keep, own_times=True).start()

    def _keep(self, line):
        if line["event"] == "second":
            self._seconds[line["node"]].append(line)

    def run_until(self, end):
        """Lets the streams run."""
        self.stream.run_for(end - time.monotonic())

    def _own_times(self, node, until):
        seconds = self._seconds[node.id]
        wait_until(lambda: seconds and seconds[-1]["t"] >= until, 30, f"a report of cpg_stream on {node.name}")
        return [at for line in list(seconds) for at in line["own_times"]]

    def longest_s(self, node, since, until):
        """The longest time in which a node got none of its own messages back."""
        return max(end - begin for begin, end in gaps(self._own_times(node, until), since, until))

    def pauses(self, node, since, until):
        """All such times above PAUSE_S."""
        return pauses(self._own_times(node, until), since, until)

    def standstill_s(self, node, since, until):
        """The sum of these pauses."""
        return sum(end - begin for begin, end in self.pauses(node, since, until))

    def median_ms(self, node, since, until):
        """The median of each second's median delivery time. A second without a delivery counts with
        the length of the silence."""
        return statistics.median(line["latency_us_p50"] / 1000 or line["gap_ms"]
                                 for line in list(self._seconds[node.id]) if since <= line["t"] <= until + 1)

    def states(self, node, since):
        """The states of a node's Corosync, beginning with that in force at `since`."""
        history = self.watch.history(node)
        earlier = [state for state in history if state.at_ns < since * 1e9]
        return earlier[-1:] + history[len(earlier):]

    def new_memberships(self, node):
        """The number of memberships that a node has entered since the meter's start."""
        return memberships(node) - self._memberships[node.id]

    def kept_quorum(self, node, since):
        """Whether a node was quorate all the time."""
        return all(state.quorate for state in self.states(node, since))

    def stale_quorum_s(self, since):
        """The longest time for which two partitions were quorate; 0 if only a node whose membership has
        just split took up to STALE_SYNC_S to say so."""
        found = [] if self._is_two_node else self.watch.overlaps(since * 1e9)
        return max((each.ms() / 1000 for each in found
                    if each.kind == MUTUAL or each.kind == SYNCING and each.ms() > STALE_SYNC_S * 1000), default=0)

    def missed(self, node, since):
        """The nodes that were absent from one of a node's memberships."""
        return {other for other in self.lab.nodes for state in self.states(node, since) if other.id not in state.members}

    def check_unshaken(self, report):
        """Checks that no node has entered a new membership."""
        for node in self.lab.nodes:
            count = self.new_memberships(node)
            report.check(count == 0, f"{node.name} has entered {count} new memberships")
