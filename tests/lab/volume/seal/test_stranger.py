# SPDX-License-Identifier: BSD-3-Clause
"""A writer without the key (stranger.py) beside a cluster with a CPG stream and a voting device.

    test_stranger.py packets   each kind of write is rejected, and no packet of the stranger arrives
    test_stranger.py votes     none gives the vote to a node that is cut off
    test_stranger.py both      both in turn; for 10 minutes with DISKHB_SOAK=1
    test_stranger.py control   on an unsealed volume, the same forgeries get through
"""
import collections
import json
import os
import signal
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import config
import packets
from lab import Lab
from node import DAEMONS
from quorum_scenario import TIMERS, Case
from sandbox import LabError, wait_until
from scenario import SOAK, run
from stranger import QUORUM, TABLE, Stranger
from stream import Stream

PART = sys.argv[1]
OPTIONS = {"nodes": 3, "volume": "tmpfs", "volume_bytes": 6 << 20, "slots": 4, "timers": TIMERS, "quorum": {"kind": "ring"}}
REJECTIONS_LEAST = 100
# For each kind: the counter of diskhbd, and whether diskhb-quorumd counts it too, which it does not for torn and old blocks.
KINDS = {
    "flipped_bits": ("rejected_torn", False),
    "flipped_bits_with_checksum": ("rejected_forged", True),
    "flipped_batches_with_checksum": ("rejected_forged", False),
    "moved_blocks": ("rejected_misplaced", True),
    "moved_blocks_relabelled": ("rejected_forged", True),
    "other_cluster": ("rejected_foreign", True),
    "other_cluster_relabelled": ("rejected_forged", True),
    "unsealed_packets_and_grants": ("rejected_forged", True),
    "unsealed_packets_and_farewells": ("rejected_forged", True),
    "old_blocks": ("rejected_stale", False),
    "earlier_incarnations": ("rejected_stale", False),
    "zeros": ("rejected_empty_block", False),
    "unsealed_superblock_too": ("rejected_forged", True),
    "whole_snapshot": ("rejected_stale", False),
}


class OtherCluster(Lab):
    """It has the same name, nodes and layout, but a key of its own."""

    def is_whole(self):
        """Its daemons need only write."""
        with open(self.hub.path(self.volume.device), "rb") as volume:
            tables = volume.read(1 << 20)
        return tables.count(b"DISKHBNT") == tables.count(b"DISKHBQT") == len(self.nodes)


def film_of_other_cluster(lab):
    with OtherCluster(directory=lab.dir + "-other", sealed=True, **OPTIONS) as other:
        return Stranger(other.hub.path(other.volume.device), len(other.nodes), None).record(1)


class Trial:
    def __init__(self, lab, report):
        self.lab = lab
        lab.checks_json = False  # that takes longer than the queries
        self.report = report
        self.stranger = Stranger(lab.hub.path(lab.volume.device), len(lab.nodes), film_of_other_cluster(lab) if lab.sealed else None)
        self.case = Case(lab, report)
        self.totals = collections.defaultdict(collections.Counter)
        for node in lab.nodes:
            ids = [node.id] + [other.id for other in lab.nodes if other is not node]
            node.start_process("packets", [sys.executable, "-B", packets.__file__, *map(config.ring_address, ids)])
        self.wait_packets()

    def received(self, nodes=None):
        counts = collections.Counter()
        for node in nodes or self.lab.nodes:
            if not node.is_up("packets"):
                raise LabError(f"the listener of {node.name} has ended: {node.log_tail('/var/log/packets.log')}")
            counts.update(json.loads(["{}", *node.log_text("/var/log/packets.log").split("\n")][-2]))
        return counts

    def wait_packets(self):
        for node, before in [(node, self.received([node])["genuine"]) for node in self.lab.nodes]:
            wait_until(lambda: self.received([node])["genuine"] > before + 20, 30, f"genuine packets on {node.name}")

    def check_unharmed(self, after):
        wrong = {kind: count for kind, count in self.received().items() if kind in packets.WRONG}
        self.report.check_law(not wrong, f"after {after}, these packets have arrived: {wrong}")
        for node in self.lab.nodes:
            for name in set(DAEMONS) & set(node.pids):
                if not node.is_up(name):
                    raise LabError(f"after {after}, {name} has ended on {node.name}: {node.log_tail(f'/var/log/{name}.log', 3)}")

    def wait_protected(self):
        began = time.monotonic()
        self.lab.wait_whole(60)
        for node in self.lab.nodes:
            def status():
                return node.run([self.lab.binary("bin/diskhb"), "status"], check=False).stdout
            try:
                wait_until(lambda: status().startswith("protected"), 60, f"{node.name} to be protected", 0.3)
            except LabError as error:
                raise LabError(f"{error}: {status()}") from None
        self.wait_packets()
        self.case.note("protected again after", 1000 * (time.monotonic() - began))

    def restart_ring_under_a_recording(self):
        """diskhbd stops on all nodes. One starts, and finds the others as they were before. Returns its counters."""
        self.report.step("a diskhbd that starts is shown a recording")
        first, *others = self.lab.nodes
        stranger = self.stranger
        stranger.recording = stranger.record(1)
        for node in self.lab.nodes:
            node.end_process("diskhbd")
        stopped = stranger.read_tables()
        stranger.slots, stranger.tables = range(1, len(self.lab.nodes)), [TABLE]
        stranger.earlier_incarnations()
        first.start_diskhbd()  # returns at once, since the interface has remained
        wait_until(lambda: os.path.exists(first.holder.path("/run/diskhb/diskhbd.sock")), 15, "the socket of diskhbd")
        wait_until(lambda: first.ring_status()["state"] == "running", 20, "the ring of the first node")
        stranger.keep_on(stranger.earlier_incarnations, 1.5)
        counters = first.ring_counters()
        stranger.put_back(stopped)
        for node in others:
            node.start_diskhbd()
        self.wait_packets()
        stranger.remember_the_present()
        return counters

    def restart_quorumd(self, nodes):
        stranger = self.stranger
        stranger.recording = stranger.record(1)
        for node in nodes:
            node.end_process("diskhb-quorumd")
        stranger.farewell = stranger.read_tables()
        for node in nodes:
            node.start_quorumd()
        self.lab.wait_whole(60)
        stranger.remember_the_present()

    def counters(self):
        """Those of diskhbd, and blocks_rejected of diskhb-quorumd, summed over all nodes."""
        def of_node(node):
            return collections.Counter(node.ring_counters(), blocks_rejected=node.quorumd_status()["volumes"][0]["blocks_rejected"])
        with ThreadPoolExecutor() as pool:
            return sum(pool.map(of_node, self.lab.nodes), collections.Counter())

    def write_until_rejected(self, kind, before):
        """Takes and returns counters()."""
        counter, is_counted_by_quorumd = KINDS[kind]
        writes, end = self.stranger.writes, time.monotonic() + 30
        while True:
            self.stranger.keep_on(getattr(self.stranger, kind), 1.5 if is_counted_by_quorumd or SOAK else 0.4)
            now = self.counters()
            grown = {name: now[name] - before[name] for name in (counter, "blocks_rejected")}
            self.check_unharmed(kind)
            is_enough = min(grown.values() if is_counted_by_quorumd else [grown[counter]]) >= REJECTIONS_LEAST
            if is_enough or time.monotonic() > end:
                break
        self.report.check(is_enough, f"{kind}: too few rejections: {grown}")
        self.totals[kind].update(grown, writes=self.stranger.writes - writes)
        return now

    def packets(self):
        stream = Stream(self.lab, rate=50).start()
        self.restart_ring_under_a_recording()
        self.check_unharmed("the recording")
        self.report.step("all kinds of writes, to all slots")
        self.stranger.slots, self.stranger.tables = range(len(self.lab.nodes)), [TABLE, QUORUM]
        counters = self.counters()
        for kind in KINDS:
            counters = self.write_until_rejected(kind, counters)
        self.wait_protected()
        self.check_unharmed("all kinds")
        verdict = stream.stop()
        self.report.check_unshaken(verdict)
        self.report.check_exact(verdict)

    def cut_off_last_node(self):
        *others, last = self.lab.nodes
        self.report.step(f"{last.name} is cut off")
        since_ns = time.monotonic_ns()
        last.end_process("diskhbd")
        self.lab.cut(last.name)
        self.case.wait_loser([last], since_ns)
        self.case.wait_winner(others, since_ns)
        self.stranger.slots, self.stranger.tables = range(len(others)), [QUORUM]

    def watch_last_node(self):
        """Waits until only the others have the vote. Returns a function that tells whether the last node has had it since."""
        last = self.lab.nodes[-1]
        wait_until(lambda: all(self.case.watch.state(node).votes == (node is not last) for node in self.lab.nodes), 60, f"the vote for all but {last.name}")
        since_ns = time.monotonic_ns()
        return lambda: any(state.votes or state.quorate for state in self.case.watch.history(last) if state.at_ns >= since_ns)

    def briefly(self, kind):
        """Whoever hides the blocks on the only volume for as long as a takeover waits gets a vote, seal or not."""
        seconds = self.case.take_ms / 4000 if SOAK else 1.2 if kind in ("zeros", "farewells") else 0.4
        self.stranger.keep_on(getattr(self.stranger, kind), seconds)
        time.sleep(0.25)

    def votes(self):
        *others, last = self.lab.nodes
        self.restart_quorumd(others)
        self.cut_off_last_node()
        for kind in [kind for kind in KINDS if "batches" not in kind] + ["farewells"]:
            # Nodes whose blocks do not stay rightly leave the vote to another one. Frozen, they cannot
            # consent, so only a block of the stranger could give that vote.
            has_voted = self.watch_last_node()
            for node in others:
                node.send_signal("diskhb-quorumd", signal.SIGSTOP)
            self.briefly(kind)
            self.report.check_law(not has_voted(), f"{kind}: {last.name} has got the vote")
            for node in others:
                node.send_signal("diskhb-quorumd", signal.SIGCONT)
            time.sleep(0.5)
        has_voted = self.watch_last_node()
        self.report.step("its diskhb-quorumd starts, and is shown that the others have stopped")
        last.end_process("diskhb-quorumd")
        last.start_quorumd()
        for kind in ("farewells", "zeros"):
            self.briefly(kind)
        self.report.check_law(not has_voted(), f"after its start, {last.name} has got the vote")
        self.check_unharmed("the cut")
        self.lab.heal()
        last.start_diskhbd()
        self.wait_protected()


def sealed(lab, report):
    for node in lab.nodes:
        node.start_process("diskhb-watch", [lab.binary("bin/diskhb"), "watch", "--serve"])
    trial = Trial(lab, report)
    end = time.monotonic() + (600 if SOAK and PART == "both" else 0)
    while not report.problems:
        for part in ("packets", "votes") if PART == "both" else (PART,):
            getattr(trial, part)()
        if time.monotonic() > end:
            break
    for kind, total in trial.totals.items():
        report.measured(kind, ", ".join(f"{name} {count}" for name, count in total.items()))
    report.measured("packets that have arrived", dict(trial.received()))
    trial.case.show()


def control(lab, report):
    trial = Trial(lab, report)
    stranger = trial.stranger
    lab.witnesses.remove(trial.case.watch)
    # A recording has no echo of the new daemon, so even without a seal its packets count as too old.
    report.check(trial.restart_ring_under_a_recording()["dropped_expired_receive"], "no packet of the recording was read")
    trial.check_unharmed("the recording")
    stranger.slots, stranger.tables = range(len(lab.nodes)), [TABLE]
    for kind, write in (("damaged", stranger.flipped_batches_with_checksum), ("planted", stranger.unsealed_packets_and_farewells)):
        wait_until(lambda: stranger.keep_on(write, 0.5) or trial.received()[kind], 30, f"a {kind} packet")
    report.measured("packets that have arrived", dict(trial.received()))
    trial.cut_off_last_node()
    has_voted = trial.watch_last_node()
    wait_until(lambda: trial.briefly("unsealed_packets_and_farewells") or has_voted(), 30, "the vote for the node that is cut off")
    report.step("it has got the vote")


run(f"seal_{PART}", control if PART == "control" else sealed, sealed=PART != "control", **OPTIONS)
