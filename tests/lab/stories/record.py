# SPDX-License-Identifier: BSD-3-Clause
"""What happened in a story, as plain data for rules.py. Times are seconds since the lab began.

now         when the record was last read
acts        when each act began, and when its faults did, after the planned work
shapes      the cluster, from each change on
events      the story's events, with `from`, `to`, and whether their effect was `seen`
faults      a `part` (network, volume, a program, clock; knet: its links began anew) was down, shaky or frozen
states      by node: what its Corosync reported
deliveries  by node: the seconds in which it got messages
has_met     by node: whether its running Corosync has had all nodes as members
books       the seconds in which a node's count of wrong messages from a sender rose
exits       the programs that ended by themselves
starved     samples of how much each Corosync waited for a processor (overload.py)
left        what remained on a node or on the host
"""
import json
import time

from watch import State, follow, without_doubt

OPEN = 1e9  # the end of what still lasts
DROP_S = 3
WRONG = ("duplicated", "reordered", "corrupt", "lost")


class Tail:
    """Reads the new lines of a node's log as JSON."""

    def __init__(self, node, name):
        self.path, self.offset = node.holder.path(f"/var/log/{name}.log"), 0

    def read(self):
        with open(self.path, "rb") as file:
            file.seek(self.offset)
            text = file.read().rpartition(b"\n")[0]
        self.offset += len(text)
        return [json.loads(line) for line in text.splitlines() if line.startswith(b"{")]


class Receiver:
    """Follows one cpg_stream. It may miss what was sent before the first message of a sender in a membership."""

    def __init__(self, node, tail, group):
        self.node, self.tail, self.group, self.began = node, tail, group, time.monotonic()
        self.books, self.flowing, self.is_new = {}, set(), True

    def rises(self, line):
        """Yields (sender, increase of each count) for a line of the stream."""
        if line["event"] in ("ring", "members"):
            self.flowing, self.is_new = set(), True
        if line["event"] == "second":
            for sender, book in line["senders"].items():
                rise = {key: book[key] - self.books.get(sender, {}).get(key, 0) for key in (*WRONG, "received")}
                yield int(sender), {**rise, "lost": rise["lost"] * (sender in self.flowing)}
                if not self.is_new and rise["received"]:
                    self.flowing.add(sender)
            self.books, self.is_new = line["senders"], False


class Record:
    def __init__(self, nodes):
        self.began = time.monotonic()
        self.data = {"began_at": time.time(), "acts": [], "shapes": [], "events": [], "faults": [], "books": [], "exits": [], "left": [], "states": {}, "has_met": {},
                     "deliveries": {str(node.id): [] for node in nodes}}
        self.changed_at = 0.0
        self._watches = {node.id: (Tail(node, "quorum_watch"), []) for node in nodes}
        self._receivers = []

    def now(self):
        return time.monotonic() - self.began

    def add_shape(self, shape):
        self.data["shapes"].append({**shape, "from": self.now() if self.data["shapes"] else -OPEN})

    def set_times(self, token_ms, timeout_ms):
        """Corosync's detection and the recovery time of the quorum disk, as timeouts.md states them."""
        detection_s, timeout_s = 2.2 * token_ms / 1000, timeout_ms / 1000
        self.data.update(detection_s=detection_s, recovery_s=max(DROP_S, timeout_s) + (timeout_s + detection_s) * 10 / 9 + 5)

    def begin(self, part, nodes, how, name=None, others=()):
        self.changed_at = self.now()
        self.data["faults"].append({"part": part, "name": name, "nodes": list(nodes), "others": list(others), "how": how, "from": self.changed_at, "to": OPEN})
        return self.data["faults"][-1]

    def end(self, fault):
        self.changed_at = fault["to"] = self.now()

    def add_exit(self, node_id, unit, code):
        self.data["exits"].append({"at": self.now(), "node": node_id, "unit": unit, "code": code})

    def add_stream(self, node, log, argv):
        self._receivers.append(Receiver(node, Tail(node, log), argv[argv.index("--group") + 1]))

    def read(self):
        """Takes in what the nodes have logged, and returns the record."""
        self.data["now"] = self.now()
        for node_id, (tail, lines) in self._watches.items():
            if (new := tail.read()) or not lines:
                lines += new
                self._follow_quorum(node_id, lines)
        for receiver in self._receivers:
            for line in receiver.tail.read():
                self._follow_stream(receiver, line)
        return self.data

    def _follow_quorum(self, node_id, lines):
        states, has_met = [State()], False
        for line in sorted(lines, key=lambda each: each["t_ns"]):
            states.append(follow(states[-1], line))
            has_met = states[-1].runs and (has_met or len(states[-1].members) == 2)
        # A report may have been sent earlier than it was seen; meanwhile the former one is in doubt.
        doubts = {state.at_ns for state in without_doubt(states)} - {state.at_ns for state in states}
        rows = []
        for state in without_doubt(states):
            at = state.at_ns / 1e9 - self.began
            rows.append({**rows[-1], "at": at, "in_doubt": True} if state.at_ns in doubts else
                        {"at": at, "quorate": state.quorate, "ring": state.ring, "members": list(state.members),
                         "syncing": state.is_syncing(), "next_ring": state.sync_ring, "votes": state.votes})
        self.data["states"][str(node_id)], self.data["has_met"][str(node_id)] = rows, has_met

    def _follow_stream(self, receiver, line):
        at = line["t"] - self.began
        for sender, rise in receiver.rises(line):
            if rise["received"] or rise["duplicated"]:
                self.data["deliveries"][str(receiver.node.id)].append(at)
            # A sender that was started again counts from 0.
            lives = [each for each in self._receivers if (each.node.id, each.group) == (sender, receiver.group) and each.began < line["t"]]
            if any(rise[key] for key in WRONG) and not any(each.began > receiver.began for each in lives[1:]):
                self.data["books"].append({"at": at, "sender": sender, "receiver": receiver.node.id, **rise})
