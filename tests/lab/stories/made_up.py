# SPDX-License-Identifier: BSD-3-Clause
"""Made-up records, for the tests of the rules and of the judge."""
from record import OPEN

NOW = 200


def state(at, members, quorate=True, **more):
    return {"at": at, "members": members, "ring": f"{members}", "quorate": quorate, "syncing": False, "votes": quorate, **more}


def fault(part, node, how="down", name=None, since=100, until=OPEN):
    return {"part": part, "nodes": [node], "others": [each for each in (1, 2, 3) if each != node], "how": how, "name": name, "from": since, "to": until}


def record(faults=(), later=None, events=(), **shape):
    """Three nodes that were whole until the states in `later`."""
    return {"now": NOW, "acts": [{"act": 0, "from": 10, "faults_from": 10}, {"act": 1, "from": 90, "faults_from": 100}],
            "detection_s": 6.6, "recovery_s": 21, "faults": list(faults), "events": list(events), "books": [], "exits": [], "left": [],
            "shapes": [{"from": -OPEN, "nodes": [1, 2, 3], "networks": 1, "rings": ["ring0"], "disk": [], "mode": "last-man-standing",
                        "two_node": False, "avoid": False, "old": [], **shape}],
            "states": {str(node): [state(0, [1, 2, 3]), *(later or {}).get(node, ())] for node in (1, 2, 3)},
            "deliveries": dict.fromkeys("123", range(NOW)), "has_met": dict.fromkeys("123", True)}


CUT, NO_RING = fault("network", 1, name=0), fault("volume", 3, name="ring0")
APART = {1: [state(107, [1], False)], 2: [state(107, [2, 3])], 3: [state(107, [2, 3])]}
NO_QUORUM = {1: [state(100, [], False)], 2: [state(107, [2, 3], False)], 3: [state(107, [2, 3], False)]}
GAP = {node: states + [state(109, [2, 3])] * (node > 1) for node, states in NO_QUORUM.items()}
DEATH = {"kind": "death", "nodes": [1], "from": 100, "to": OPEN}


def stale(seconds, syncing=True):
    """States in which n1 keeps its old quorum for this time beside the majority."""
    return {**APART, 1: [state(106.9, [1, 2, 3], syncing=syncing, next_ring="[1]"), state(107 + seconds, [1], False)]}
