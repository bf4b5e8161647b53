# SPDX-License-Identifier: BSD-3-Clause
"""Upgrades a running cluster node by node, downgrades it, and upgrades it again.

    test_upgrade.py feature     the newer programs understand one more feature (DISKHB_TEST_FEATURE)
    test_upgrade.py release     from the programs of the release, on a sealed volume, if they are in the
                                cache of upgrade_build; with DISKHB_SOAK=1 they are built

Meanwhile a CPG stream runs. While the versions are mixed, the network is cut, so that the ring
carries the stream, and a node leaves the membership and returns. No message may be lost, all nodes
stay quorate, the device keeps its vote on nodes whose daemons are not being replaced, and a feature
is only in use while all live nodes understand it. The traffic of `peers` takes the ring between the
two versions. In `feature`, only the newer nodes have peers = true; their traffic to the others must stay off the ring.
"""
import json
import os
import subprocess
import sys
import time

import peers
from lab import build_dir
from quorum_scenario import run_quorum
from sandbox import wait_until
from scenario import SOAK, wait_link
from stream import Stream

IS_RELEASE = sys.argv[1:] == ["release"]
FEATURE = "test"
RING = ["set_datagrams", "daemon_messages", "notes", "merged_packets"]
QUORUM = ["succession"]
HERE = os.path.dirname(os.path.abspath(__file__))
CUT_S = 3
# Time until every node has read and acknowledged the first block of a restarted node.
SETTLED_S = 3


def set_peers(node, is_on):
    node.run(["sed", "-i", f"/^peers = /d; /^link = /a peers = {str(is_on).lower()}", "/etc/diskhb/diskhb.toml"])


class Upgrade:
    """A cluster with nodes of two builds. `features` has two entries: the features in use while any
    node runs the older build, and those in use when all nodes run the newer one. Each entry is a
    pair, for the ring and for the quorum disk."""

    def __init__(self, case, older, newer, features):
        self.case = case
        self.lab = case.lab
        self.report = case.report
        self.older = older
        self.newer = newer
        self.features = features
        # Only these nodes stay in the membership all the time; the third node leaves and returns.
        self.steady = self.lab.nodes[:2]

    def status(self, node, what=()):
        """The status of the node's daemon; `what`: ("quorum",) for the quorum disk."""
        return json.loads(node.run([self.lab.binary("bin/diskhb"), *what, "status",
                                    "--json"]).stdout)

    def features_in_use(self, node):
        """Features used by the ring and by the quorum disk."""
        ring = self.status(node)["rings"][0]["features_in_use"]
        return ring, self.status(node, ("quorum",))["features_in_use"]

    def replace(self, node, build):
        """Restarts both daemons of a node from another build."""
        node.build = build
        set_peers(node, IS_RELEASE or build == self.newer)
        began_ns = time.monotonic_ns()
        node.end_process("diskhbd")
        node.start_diskhbd()
        node.end_process("diskhb-quorumd")
        node.start_quorumd()
        self.lab.wait_whole(60)
        self.case.note("a node replaced after", (time.monotonic_ns() - began_ns) / 1e6)
        self.check_others_voted(node, began_ns)

    def check_others_voted(self, replaced, since_ns):
        """Checks that the device kept its vote on the other nodes, and that no node lost quorum."""
        for node in self.lab.nodes:
            for state in self.case.watch.history(node):
                if state.at_ns < since_ns:
                    continue
                self.report.check(state.quorate, f"{node.name} was not quorate: {state}")
                if node is not replaced:
                    self.report.check(state.alive and state.votes,
                                      f"the device of {node.name} stopped voting while "
                                      f"{replaced.name} was replaced: {state}")

    def check_features(self):
        """Checks that the features in use match the builds that the nodes run."""
        newer = [node for node in self.lab.nodes if node.build == self.newer]
        is_whole = len(newer) == len(self.lab.nodes)
        wanted = self.features[is_whole]
        for node in newer:
            wait_until(lambda at=node: self.features_in_use(at) == wanted, 20,
                       f"{node.name} to use the features {wanted}", 0.2)
            ran_last = [each.id for each in self.lab.nodes]
            wait_until(lambda at=node: self.status(at, ("quorum",))["succession"]["ran_last"] == ran_last, 20,
                       f"{node.name} to have the record {ran_last}", 0.2)
        if not is_whole:
            self.check_nothing_unknown()

    def check_nothing_unknown(self):
        """Checks that a node with fewer features receives nothing that it has to skip."""
        time.sleep(SETTLED_S)
        before = {node.id: self.skipped(node) for node in self.lab.nodes}
        time.sleep(SETTLED_S)
        for node in self.lab.nodes:
            now = self.skipped(node)
            self.report.check(now == before[node.id],
                              f"{node.name} had to skip what it does not know: "
                              f"{before[node.id]}, then {now}")

    def skipped(self, node):
        """The node's counters of skipped and malformed data."""
        counters = node.ring_counters()
        return [counters[key] for key in ("skipped_unknown_frames", "skipped_unknown_records",
                                          "rejected_malformed", "rejected_other_version")]

    def switches_to_older(self):
        """How often each newer node has changed the way to each older one, also while that was newer."""
        newer = [node for node in self.lab.nodes if node.build == self.newer]
        changes = {node.id: {path["node"]: path["changes"] for path in peers.paths(node)} for node in newer}
        return {(node.id, other.id): changes[node.id][other.id] for node in newer for other in self.lab.nodes if other not in newer}

    def carry_by_ring(self, stream):
        """Cuts the network for a while."""
        self.report.step("the network is cut: the ring carries the stream")
        before = self.switches_to_older()
        self.lab.cut("all")
        wait_link(self.lab, 0, False, 10)
        stream.run_for(CUT_S)
        if IS_RELEASE:
            peers.wait_way(self.lab, "ring")
        else:
            after = self.switches_to_older()
            self.report.check(after == before, f"the ring was used for a node without peers: {before}, then {after}")
        self.lab.heal()
        wait_link(self.lab, 0, True, 60)

    def change_membership(self, stream):
        """Corosync of one node leaves the membership and returns."""
        leaver = self.lab.nodes[-1]
        self.report.step(f"{leaver.name} leaves the membership and comes back")
        leaver.end_process("diskhb-quorumd")
        leaver.end_process("corosync")
        stay = [node.id for node in self.steady]
        wait_until(lambda: all(node.members() == stay for node in self.steady), 30,
                   f"{leaver.name} to be gone", 0.1)
        stream.run_for(1)
        leaver.start_corosync()
        leaver.start_quorumd()
        self.lab.wait_whole(60)


def go(upgrade, stream, order, build, name):
    """Moves all nodes to this build, in this order. After the second node, while the versions are
    mixed, also changes the membership and cuts the network."""
    for position, node in enumerate(order):
        upgrade.report.step(f"{node.name} gets the {name} programs")
        upgrade.replace(node, build)
        upgrade.check_features()
        if position == 1:
            upgrade.change_membership(stream)
            upgrade.carry_by_ring(stream)


def scenario(older, newer, features):
    """Returns the scenario for these two builds."""
    def body(case):
        upgrade = Upgrade(case, older, newer, features)
        case.lab.has_earlier_daemons = IS_RELEASE
        for node in upgrade.lab.nodes:
            node.build = older
            if older:
                upgrade.replace(node, older)
        stream = Stream(case.lab, rate=200, nodes=upgrade.steady).start()
        forward, backward = case.lab.nodes, case.lab.nodes[::-1]
        rounds = [(forward, newer, "newer"), (backward, older, "older")]
        if SOAK:
            rounds += [(backward, newer, "newer"), (forward, older, "older")]
        rounds += [(rounds[0][0] if SOAK else backward, newer, "newer")]
        for order, build, name in rounds:
            go(upgrade, stream, order, build, name)
        case.report.check_exact(stream.stop())
    return body


def release():
    """Folder of the release's programs; None if they are neither cached nor built."""
    argv = [os.path.join(HERE, "upgrade_build"), *([] if SOAK else ["--if-cached"])]
    done = subprocess.run(argv, capture_output=True, text=True, check=False)
    return done.stdout.strip() if done.returncode == 0 else None


if not IS_RELEASE:
    parts = "", os.path.join(build_dir(), "test_feature"), ((RING, QUORUM),
                                                            ([*RING, FEATURE], [*QUORUM, FEATURE]))
else:
    parts = release(), build_dir(), ((RING, QUORUM), (RING, QUORUM))
    if parts[0] is None:
        print("the programs of the release are not in the cache: skipped")
        sys.exit(77)
run_quorum(f"upgrade_{'release' if IS_RELEASE else 'feature'}", scenario(*parts), nodes=3, ring=True, volume="tmpfs", sealed=IS_RELEASE,
           # Uses the default timings: when a holder stops, another node must get the grant within
           # `drop`. The lab's short timings leave too little time for that.
           quorum={"mode": "last-man-standing", "kind": "ring", "timings": {}})
