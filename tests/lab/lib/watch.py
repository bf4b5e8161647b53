# SPDX-License-Identifier: BSD-3-Clause
"""Records when each node was quorate and in which membership (quorum_watch.cpp), and finds times at
which two partitions were quorate at once.

Times are time.monotonic_ns(): CLOCK_MONOTONIC, which all nodes of a lab share.
"""
import json
import time
from dataclasses import dataclass, field, replace

from sandbox import LabError, wait_until

PROGRAM = "tests/lab/quorum_watch"


@dataclass(frozen=True)
class State:
    """What a node's Corosync reports from at_ns until the next state."""
    at_ns: int = 0
    runs: bool = False
    quorate: bool = False
    ring: str = ""
    members: tuple = ()
    sync_ring: str = ""  # ring id of the newest membership, even during its sync phase
    next_ring: str = ""  # the ring id that Corosync reports next
    alive: bool = False  # the node's quorum device is alive
    votes: bool = False
    # The watch may see a report of quorum late: Corosync sent it between this time and at_ns.
    earliest_ns: int | None = field(default=None, compare=False, repr=False)

    def is_syncing(self):
        """Whether Corosync knows of a new membership but has not reported its quorum yet."""
        return self.sync_ring not in ("", self.ring)


@dataclass(frozen=True)
class Overlap:
    """An interval in which `first` and `second` were both quorate, but not in one membership."""
    begin_ns: int
    end_ns: int
    first: int
    second: int
    # MUTUAL: neither node was in the other's membership. UNAWARE: one node was in a new membership
    # without the other node, whose Corosync had not detected the split yet. SYNCING: like UNAWARE,
    # but the other node's Corosync had detected the split and was in its sync phase: it was still
    # quorate by its last report, but delivered no messages.
    kind: str

    def ms(self):
        return (self.end_ns - self.begin_ns) / 1e6


MUTUAL, UNAWARE, SYNCING = "mutual", "unaware", "syncing"


def follow(before, line):
    """The state after an event, which is a line of quorum_watch."""
    event, at_ns = line["event"], line["t_ns"]
    before = replace(before, earliest_ns=line.get("earliest_ns"))
    if event == "connected":
        return replace(before, at_ns=at_ns, runs=True)
    if event == "gone":
        return State(at_ns, earliest_ns=before.earliest_ns)
    if event == "quorum":
        return replace(before, at_ns=at_ns, runs=True, quorate=line["quorate"],
                       ring=line["ring"], members=tuple(sorted(line["members"])))
    if event == "members":
        return replace(before, at_ns=at_ns, sync_ring=line["ring"])
    return replace(before, at_ns=at_ns, alive=line["alive"], votes=line["votes"])


def conflict(first_id, first, second_id, second):
    """The kind of Overlap between these two states, or None."""
    if not (first.quorate and second.quorate):
        return None
    first_without, second_without = second_id not in first.members, first_id not in second.members
    if first_without and second_without:
        return MUTUAL
    if not (first_without or second_without):
        return None
    apart, together = (first, second) if first_without else (second, first)
    if apart.next_ring == together.ring:
        # The partitions are merging, and one node has already reported the new membership.
        return None
    return SYNCING if together.is_syncing() else UNAWARE


def with_next_rings(states):
    """Returns the states of a node with next_ring set."""
    result, next_ring = [], ""
    for after, state in reversed(list(zip(states[1:] + [None], states))):
        if after is not None and after.ring != state.ring:
            next_ring = after.ring
        result.append(replace(state, next_ring=next_ring))
    return result[::-1]


def without_doubt(states):
    """Returns the states of a node, not quorate while the watch may have been behind Corosync."""
    result = []
    for state in states:
        is_news = result and (state.quorate, state.members) != (result[-1].quorate, result[-1].members)
        if is_news and state.earliest_ns is not None:
            result = [each for each in result if each.at_ns < state.earliest_ns]
            result.append(State(state.earliest_ns))
        result.append(state)
    return result


def describe(found, since_ns):
    """The first four overlaps, as text."""
    return "; ".join(f"n{each.first} and n{each.second} from "
                     f"{(each.begin_ns - since_ns) / 1e6:.0f} to "
                     f"{(each.end_ns - since_ns) / 1e6:.0f} ms"
                     for each in found[:4])


def overlaps(histories, begin_ns, end_ns):
    """The intervals in which two nodes were quorate in different memberships.

    histories: {node id: [State, ...]}, each list ordered by time.
    """
    found, open_since = [], {}
    now = {node_id: State() for node_id in histories}
    changes = sorted(((state.at_ns, node_id, state) for node_id, states in histories.items()
                      for state in without_doubt(with_next_rings(states)) if state.at_ns < end_ns),
                     key=lambda each: each[:2])
    pairs = [(a, b) for a in histories for b in histories if a < b]
    for at_ns, node_id, state in changes + [(end_ns, None, None)]:
        if node_id is not None:
            now[node_id] = state
        for pair in pairs:
            kind = conflict(pair[0], now[pair[0]], pair[1], now[pair[1]])
            since_ns, old = open_since.get(pair, (0, None))
            if kind != old or node_id is None:
                if old and at_ns > max(since_ns, begin_ns):
                    found.append(Overlap(max(since_ns, begin_ns), at_ns, *pair, old))
                open_since[pair] = (at_ns, kind)
    return sorted(found, key=lambda each: each.begin_ns)


class Watch:
    """quorum_watch on every node of a lab; it continues when the node's Corosync ends."""

    def __init__(self, lab, is_sparing=False):
        self.lab = lab
        self.judged_since_ns = time.monotonic_ns()  # a control, which breaks the law on purpose, moves it
        lab.witnesses.append(self)
        for node in lab.nodes:
            node.start_process("quorum_watch", [lab.binary(PROGRAM), *[str(len(lab.nodes))] * is_sparing])
        # Waits for the states that quorum_watch reports at its start, so that they do not count as
        # changes later.
        wait_until(lambda: all(self.state(node).quorate and (self.state(node).alive or not lab.quorum)
                               for node in lab.nodes), 10, "the watch to see all nodes quorate")

    def history(self, node):
        """The states of a node, by time."""
        states = [State()]
        lines = node.log_text("/var/log/quorum_watch.log").splitlines(keepends=True)
        events = [json.loads(line) for line in lines if line.endswith("\n")]
        # quorum_watch logs from two threads: its lines may be out of order.
        for line in sorted(events, key=lambda event: event["t_ns"]):
            states.append(follow(states[-1], line))
        return states

    def state(self, node):
        """The newest state of a node."""
        return self.history(node)[-1]

    def wait(self, node, predicate, since_ns, timeout_s, what):
        """The first state of a node after since_ns for which predicate holds."""
        deadline = time.monotonic() + timeout_s
        while True:
            for state in self.history(node):
                if state.at_ns >= since_ns and predicate(state):
                    return state
            if time.monotonic() > deadline:
                raise LabError(f"waited {timeout_s:.1f} s in vain for {node.name}: {what}; it is "
                               f"{self.state(node)}")
            time.sleep(0.05)

    def overlaps(self, begin_ns, end_ns=None):
        """See overlaps(); end_ns defaults to now."""
        end_ns = end_ns or time.monotonic_ns()  # first: the histories must reach until then
        return overlaps({node.id: self.history(node) for node in self.lab.nodes}, begin_ns, end_ns)

    def breaches(self):
        """Says if two partitions have been quorate at one instant."""
        found = [each for each in self.overlaps(self.judged_since_ns) if each.kind == MUTUAL]
        return [f"two partitions were quorate at one instant: {describe(found, self.judged_since_ns)} "
                "after the start of the watch"] if found else []
