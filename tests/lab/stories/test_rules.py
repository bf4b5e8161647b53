# SPDX-License-Identifier: BSD-3-Clause
"""What the seeds draw, what the rules accept and refuse, and how a story shrinks; without a cluster."""
import collections
import json
import pathlib
import re
import unittest

import rules
import story
from overload import starved_shares
from play import EVENTS
from record import OPEN, Receiver
from story_file import story_of
from trial import shrunk

NOW = 200


def state(at, members, quorate=True, **more):
    return {"at": at, "members": members, "ring": f"{members}", "quorate": quorate, "syncing": False, "votes": quorate, **more}


def fault(part, node, how="down", name=None, since=100, until=OPEN):
    return {"part": part, "nodes": [node], "others": [each for each in (1, 2, 3) if each != node], "how": how, "name": name, "from": since, "to": until}


def record(faults=(), later=None, events=(), **shape):
    """Three nodes that were whole until the states in `later`."""
    return {"detection_s": 6.6, "recovery_s": 21, "faults": list(faults), "events": list(events), "books": [], "exits": [], "left": [],
            "shapes": [{"from": -OPEN, "nodes": [1, 2, 3], "networks": 1, "rings": ["ring0"], "disk": [], "mode": "last-man-standing",
                        "two_node": False, "avoid": False, "old": [], **shape}],
            "states": {str(node): [state(0, [1, 2, 3]), *(later or {}).get(node, ())] for node in (1, 2, 3)},
            "deliveries": dict.fromkeys("123", range(NOW)), "has_met": dict.fromkeys("123", True)}


def names(found):
    return {rule for rule, _ in found}


CUT, NO_RING = fault("network", 1, name=0), fault("volume", 3, name="ring0")
APART = {1: [state(107, [1], False)], 2: [state(107, [2, 3])], 3: [state(107, [2, 3])]}
NO_QUORUM = {1: [state(100, [], False)], 2: [state(107, [2, 3], False)], 3: [state(107, [2, 3], False)]}


class Rules(unittest.TestCase):
    def check(self, at_rest, throughout, *arguments, **options):
        made = record(*arguments, **options)
        self.assertEqual((names(rules.at_rest(made, NOW)), names(rules.throughout(made))), (set(at_rest), set(throughout)))

    def test_a_cut_that_the_ring_carries_passes(self):
        self.check([], [], [CUT])

    def test_a_split_needs_a_reason(self):
        self.check([rules.BETTER], [rules.BETTER], [CUT], APART)
        self.check([], [], [CUT, NO_RING], APART)

    def test_a_second_cut_may_be_noticed_late_but_the_node_returns(self):
        self.check([rules.BETTER], [], [fault("network", 1, name=0, since=94, until=96), CUT], APART)

    def test_a_majority_must_be_steady_unless_a_node_is_old(self):
        restless = {**APART, 2: [state(107, [2, 3]), state(NOW - 2, [2, 3], ring="next")]}
        self.check([rules.NEVER_WORSE], [], [CUT, NO_RING], restless)
        self.check([], [], [CUT, NO_RING], restless, old=[1])

    def test_a_membership_without_messages_is_not_steady(self):
        self.assertIn(rules.NEVER_WORSE, names(rules.at_rest({**record(), "deliveries": dict.fromkeys("123", [NOW - 7, NOW - 1])}, NOW)))

    def test_a_majority_needs_quorum_if_it_can_vote(self):
        death = [fault("corosync", 1)]
        self.check([rules.NEVER_WORSE, rules.BETTER], [], death, NO_QUORUM, disk=["disk0"])
        self.check([], [], death + [fault("volume", node, name="disk0") for node in (2, 3)], NO_QUORUM, disk=["disk0"])

    def test_wait_for_all_excuses_only_nodes_that_have_the_vote(self):
        death = [fault("corosync", 1)]
        voting = {node: [{**states[0], "votes": node > 1}] for node, states in NO_QUORUM.items()}
        self.check([rules.NEVER_WORSE, rules.BETTER], [], death, voting, disk=["disk0"])
        self.check([], [], death, voting, disk=["disk0"], wait_for_all=True)
        self.check([rules.NEVER_WORSE, rules.BETTER], [], death, NO_QUORUM, disk=["disk0"], wait_for_all=True)

    def test_a_single_fault_costs_no_quorum_for_a_moment(self):
        gap = {node: states + [state(109, [2, 3])] * (node > 1) for node, states in NO_QUORUM.items()}
        self.check([], [rules.NEVER_WORSE], [fault("corosync", 1)], gap, [{"kind": "death", "nodes": [1], "from": 100, "to": OPEN}], disk=["disk0"])

    def test_two_votes_for_a_moment_are_found(self):
        both = {**APART, 1: [state(107, [1]), state(107.01, [1], False)]}
        self.check([], [rules.TWO_VOTES], [CUT, NO_RING], both, disk=["disk0"])
        self.check([], [], [CUT, NO_RING, fault("corosync", 1, "frozen", until=106)], both, disk=["disk0"])

    def test_the_status_must_show_a_cut(self):
        def lies(verdict, network):
            rows = {node: {"network": network if node == 1 else "ok", "ring": "ok", "volume": "ok", "vote": "-"} for node in (1, 2, 3)}
            return len(list(rules.status(record([CUT]), NOW, 2, {"verdict": verdict, "rows": rows})))
        self.assertEqual([lies("degraded", "lost"), lies("protected", "lost"), lies("degraded", "ok")], [0, 1, 1])

    def test_they_import_nothing_and_apply_exactly_the_listed_limits(self):
        text = pathlib.Path(rules.__file__).read_text()
        self.assertEqual(re.findall(r"^(?:from|import) (\w+)", text, re.M), ["itertools"])
        self.assertEqual(set(re.findall(r'limit\("(.*?)"', text)), set(rules.LIMITS))


class Messages(unittest.TestCase):
    def lost(self, *lines):
        receiver = Receiver(None, None, "")
        return sum(rise["lost"] for line in lines for _, rise in receiver.rises({"event": "ring"} if line == "ring" else {
            "event": "second", "senders": {"1": {"received": line[0], "lost": line[1], "duplicated": 0, "reordered": 0, "corrupt": 0}}}))

    def test_only_a_gap_within_a_membership_is_a_loss(self):
        self.assertEqual(self.lost((1, 0), (2, 0), (3, 5)), 5)
        self.assertEqual(self.lost((1, 0), (2, 0), "ring", (3, 0), (3, 0), (4, 5)), 0)


class Overload(unittest.TestCase):
    def test_nodes_that_wait_for_each_other_are_not_starved(self):
        def shares(ran_s):
            return starved_shares({node: {"main": [5, 5]} for node in (1, 2)}, {node: {"main": [5 + ran_s, 8]} for node in (1, 2)}, 4)
        self.assertEqual([shares(0.4), shares(1)], [{1: 0.75, 2: 0.75}, {1: 0, 2: 0}])


class Seeds(unittest.TestCase):
    def test_a_story_is_plain_data_of_the_stated_size(self):
        for seed in range(1000):
            drawn = story.draw(seed)
            self.assertEqual(story_of(json.dumps(drawn)), story.draw(seed))
            self.assertTrue(story.EVENTS_MIN <= len(drawn["events"]) <= story.EVENTS_MAX, seed)

    def test_a_story_with_a_wrong_or_missing_member_is_refused_by_its_name(self):
        for seed in range(100):
            drawn = story.draw(seed)
            for part in (drawn, drawn["cluster"], *drawn["events"]):
                for name, value in list(part.items()):
                    part[name] = "x"
                    self.assertRaisesRegex(ValueError, f"'{name}' of", story_of, json.dumps(drawn))
                    del part[name]
                    self.assertRaisesRegex(ValueError, "is missing", story_of, json.dumps(drawn))
                    part[name] = value

    def test_every_kind_can_be_played_and_is_drawn_often(self):
        self.assertEqual(set(EVENTS), set(story.KINDS))
        drawn = collections.Counter(event["kind"] for seed in range(3000) for event in story.draw(seed)["events"])
        self.assertEqual([kind for kind in story.KINDS if drawn[kind] < 300], [])


class Shrinking(unittest.TestCase):
    def test_only_the_needed_events_remain(self):
        for jobs in (1, 2, 4):
            for needed in ({0}, {3, 9}, {0, 1, 14}):
                self.assertEqual(shrunk(list(range(15)), lambda lists: next((each for each in lists if needed <= set(each)), None), jobs), sorted(needed))


unittest.main()
