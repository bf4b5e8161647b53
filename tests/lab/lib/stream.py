# SPDX-License-Identifier: BSD-3-Clause
"""A CPG stream between all nodes of a lab (cpg_stream.cpp), and its verdict."""
import json
import signal
import subprocess
import threading
import time
from itertools import pairwise

from sandbox import LabError, wait_until


def gaps(times, since, until):
    """The times without a delivery as (begin, end), cut to the time from `since` to `until`."""
    return list(pairwise([since, *(at for at in times if since < at < until), until]))


class Stream:
    """cpg_stream on every node (or on the given ones), from start() to stop()."""

    def __init__(self, lab, rate=1000, size=1024, flood=False, nodes=None, group="stream",
                 drain_seconds=30, on_line=None, spin=False, own_times=False):
        self.lab = lab
        self.nodes = nodes or lab.nodes
        self.argv = [lab.binary("tests/lab/cpg_stream"), "--group", group,
                     "--members", str(len(self.nodes)), "--size", str(size),
                     "--drain-seconds", str(drain_seconds)]
        self.argv += ["--flood"] if flood else ["--rate", str(rate)]
        self.argv += ["--spin"] if spin else []
        self.argv += ["--own-times"] if own_times else []
        self.drain_seconds = drain_seconds
        self.on_line = on_line
        self.seconds = {}  # by node id: the latest of the reports that arrive every second
        self.ends = {}
        self._streaming = set()
        self._children = {}
        self._readers = []
        self._left = set()  # (receiver, sender)
        self._returned = set()  # those of _left whose sender has joined the group again
        self._faults = {}
        self.started_at = None
        lab.witnesses.append(self)

    def start(self):
        """Starts all programs and waits until all of them send."""
        for node in self.nodes:
            child = node.popen(self.argv, stdout=subprocess.PIPE, text=True)
            self._children[node.id] = child
            reader = threading.Thread(target=self._read, args=(node.id, child), daemon=True)
            reader.start()
            self._readers.append(reader)
        wait_until(lambda: len(self._streaming) == len(self.nodes), 30, "all nodes to stream",
                   0.02)
        self.started_at = time.monotonic()
        return self

    def _read(self, node_id, child):
        for text in child.stdout:
            line = json.loads(text)
            if line["event"] == "streaming":
                self._streaming.add(node_id)
            elif line["event"] == "second":
                self.seconds[node_id] = line
            elif line["event"] == "end":
                self.ends[node_id] = line
            self.judge(node_id, line)
            if self.on_line:
                self.on_line(line)

    def judge(self, receiver, line):
        """A receiver may miss what a sender has sent while the two were apart, and nothing else."""
        if line["event"] == "members":
            self._left |= {(receiver, each["node"]) for each in line["left"]}
            self._returned |= self._left & {(receiver, each["node"]) for each in line["joined"]}
        for sender, book in line.get("senders", {}).items():
            faults = {key: book[key] for key in ("lost", "duplicated", "reordered", "corrupt") if book[key]}
            if (receiver, int(sender)) in self._returned:
                faults.pop("lost", None)
            if faults:
                self._faults[receiver, sender] = faults

    def breaches(self):
        """The faults between nodes that stayed in one membership, even if the stream still runs."""
        return [f"messages from node {sender} to node {receiver}: {faults}"
                for (receiver, sender), faults in sorted(self._faults.copy().items())]

    def run_for(self, seconds):
        """Lets the stream run for a time; raises LabError if one of the programs ends early."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            for node in self.nodes:
                child = self._children[node.id]
                if child.poll() is not None and node.is_up("corosync"):
                    raise LabError(f"cpg_stream on {node.name} ended early ({child.returncode})")
            time.sleep(max(0.0, min(0.2, deadline - time.monotonic())))

    def age(self):
        """Time in seconds since all nodes started to send."""
        return time.monotonic() - self.started_at

    def received(self, node):
        """Number of messages that a node has received, according to its last report."""
        second = self.seconds.get(node.id)
        return sum(one["received"] for one in second["senders"].values()) if second else 0

    def stop(self):
        """Stops sending, waits for the remaining messages, and returns the verdict."""
        for child in self._children.values():
            if child.poll() is None:
                child.send_signal(signal.SIGTERM)
        deadline = time.monotonic() + 2 * self.drain_seconds + 15
        for node_id, child in self._children.items():
            try:
                child.wait(max(0.1, deadline - time.monotonic()))
            except subprocess.TimeoutExpired:
                child.kill()
                raise LabError(f"cpg_stream on n{node_id} does not end") from None
        for reader in self._readers:
            reader.join(5)
        return self.verdict()

    def verdict(self, receivers=None, senders=None):
        """Sums over all (or the given) senders and receivers that have reported their end."""
        ends = {node_id: end for node_id, end in self.ends.items()
                if receivers is None or node_id in receivers}
        if not ends:
            raise LabError("no cpg_stream has reported")
        result = {"sent": 0, "expected": 0, "delivered": 0, "lost": 0, "duplicated": 0,
                  "reordered": 0, "corrupt": 0}
        for sender, end in self.ends.items():
            if senders is not None and sender not in senders:
                continue
            result["sent"] += end["sent"]
            for receiver in ends.values():
                book = receiver["senders"].get(str(sender), {})
                # The sender's own count is the reference, because a receiver may have missed
                # messages.
                result["expected"] += end["sent"]
                result["delivered"] += book.get("received", 0)
                result["lost"] += end["sent"] - book.get("received", 0)
                for key in ("duplicated", "reordered", "corrupt"):
                    result[key] += book.get(key, 0)
        worst = max(ends.values(), key=lambda end: end["longest_gap_ms"])
        result["longest_gap_ms"] = round(worst["longest_gap_ms"], 1)
        result["longest_gap_at"] = worst["longest_gap_at"]
        for key in ("membership_changes", "members_left", "quorum_losses", "try_again",
                    "latency_us_p50", "latency_us_p99", "latency_us_max"):
            result[key] = max(end[key] for end in ends.values())
        result["complete"] = len(ends) == len(receivers or self.nodes) and all(
            end["complete"] for end in ends.values())
        result["seconds"] = round(time.monotonic() - self.started_at, 1)
        return result
