# SPDX-License-Identifier: BSD-3-Clause
"""Measures what the applications on each node suffer during a fault."""
import statistics
import time
from collections import defaultdict

from sandbox import wait_until
from stream import Stream
from watch import Watch

RATE = 10  # of each of the two streams
PAUSE_S = 1


def pauses(seconds):
    """The pauses above PAUSE_S as (begin, end), from the reports that a cpg_stream prints each second.
    For a pause that has ended, they tell the length exactly, but the end only to a second."""
    found, received, silent_since = [], 0, None
    for line in seconds:
        before, received = received, sum(book["received"] for book in line["senders"].values())
        gap_s = line["gap_ms"] / 1000
        if received == before:
            silent_since = line["t"] - gap_s
            # A report that came late may have shown the begin of this silence as a pause of its own.
            found = [pause for pause in found if abs(pause[0] - silent_since) > 0.01]
            continue
        if gap_s > PAUSE_S:
            begin = line["t"] - gap_s if silent_since is None else silent_since
            found.append((begin, begin + gap_s))
        silent_since = None
    if silent_since is not None and seconds[-1]["t"] - silent_since > PAUSE_S:
        found.append((silent_since, seconds[-1]["t"]))
    return found


def memberships(node):
    """By Corosync's log: its clients never hear of a membership whose sync phase does not end."""
    return node.log_text().count("A new membership")


class Meter:
    """Each node sends to a group of all nodes, which shows the delay and guards the law, and to a group
    of its own, which shows when its messages do not come back. Times are time.monotonic()."""

    def __init__(self, lab, size=200):
        self.lab = lab
        self.watch = Watch(lab)
        if len(lab.nodes) == 2 and not lab.quorum:
            lab.witnesses.remove(self.watch)  # two_node makes each node quorate by itself
        self._memberships = {node.id: memberships(node) for node in lab.nodes}
        self._shared, self._own = defaultdict(list), defaultdict(list)
        self.stream = self._start(self._shared, size=size)
        for node in lab.nodes:
            self._start(self._own, size=size, nodes=[node], group=node.name)

    def _start(self, seconds, **options):
        def keep(line):
            if line["event"] == "second":
                seconds[line["node"]].append(line)
        return Stream(self.lab, rate=RATE, on_line=keep, **options).start()

    def run_until(self, end):
        """Lets the streams run."""
        self.stream.run_for(end - time.monotonic())

    def pauses(self, node, since, until):
        """The pauses in which a node got none of its own messages back, cut to this time."""
        seconds = self._own[node.id]
        wait_until(lambda: seconds and seconds[-1]["t"] >= until, 30, f"a report of cpg_stream on {node.name}")
        return [(max(begin, since), min(end, until)) for begin, end in pauses(list(seconds))
                if end > since and begin < until]

    def standstill_s(self, node, since, until):
        """The sum of these pauses."""
        return sum(end - begin for begin, end in self.pauses(node, since, until))

    def median_ms(self, node, since, until):
        """The median of each second's median delivery time. A second without a delivery counts with
        the length of the silence."""
        return statistics.median(line["latency_us_p50"] / 1000 or line["gap_ms"]
                                 for line in list(self._shared[node.id]) if since <= line["t"] <= until + 1)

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

    def missed(self, node, since):
        """The nodes that were absent from one of a node's memberships."""
        return {other for other in self.lab.nodes for state in self.states(node, since) if other.id not in state.members}

    def check_unshaken(self, report):
        """Checks that no node has entered a new membership."""
        for node in self.lab.nodes:
            count = self.new_memberships(node)
            report.check(count == 0, f"{node.name} has entered {count} new memberships")
