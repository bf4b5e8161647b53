# SPDX-License-Identifier: BSD-3-Clause
"""What the seeds draw, what the rules accept and refuse, and how a story shrinks; without a cluster."""
import collections
import json
import pathlib
import re
import unittest

import config
import rules
import story
from made_up import APART, CUT, DEATH, GAP, NO_QUORUM, NO_RING, NOW, fault, record, stale, state
from overload import starved_shares
from play import EVENTS
from record import Receiver
from story_file import story_of
from story_lab import StoryLab
from trial import shrunk


def names(found):
    """The rules that are violated, each with the acts by which a known failure could cover it."""
    return {(each.rule, *each.acts) if each.acts else each.rule for each in found}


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

    def test_a_majority_must_be_steady(self):
        restless = {**APART, 2: [state(107, [2, 3]), state(NOW - 2, [2, 3], ring="next")]}
        self.check([rules.NEVER_WORSE], [], [CUT, NO_RING], restless)
        self.check([rules.NEVER_WORSE], [], [CUT, NO_RING], restless, old=[1])

    def test_a_membership_without_messages_is_not_steady(self):
        self.assertIn(rules.NEVER_WORSE, names(rules.at_rest({**record(), "deliveries": dict.fromkeys("123", [NOW - 7, NOW - 1])}, NOW)))

    def test_a_majority_needs_quorum_unless_it_has_traded_it_for_the_disk(self):
        death = [fault("corosync", 1)]
        blind = death + [fault("volume", node, name="disk0") for node in (2, 3)]
        self.check([rules.NEVER_WORSE, rules.BETTER], [rules.NEVER_WORSE], death, NO_QUORUM, [DEATH], disk=["disk0"])
        self.check([], [], blind, NO_QUORUM, [DEATH], disk=["disk0"])
        self.check([rules.NEVER_WORSE], [rules.NEVER_WORSE], blind, NO_QUORUM, [DEATH], disk=["disk0"], mode="tie-breaker")

    def test_only_with_last_man_standing_a_majority_waits_for_the_node_that_ran_last(self):
        returned = [state(50, [], False), state(107, [2, 3], False)]
        later = {1: [state(60, [1]), state(100, [], False)], 2: returned, 3: returned}
        were_off = [fault("corosync", node, since=50, until=105) for node in (2, 3)]
        for mode, faults, due in (("last-man-standing", were_off, set()), ("tie-breaker", were_off, {rules.NEVER_WORSE}),
                                  ("last-man-standing", [], {rules.NEVER_WORSE, rules.BETTER})):
            self.assertEqual(names(rules.at_rest(record([fault("corosync", 1), *faults], later, disk=["disk0"], mode=mode), NOW)), due)

    def test_wait_for_all_is_named_only_for_nodes_that_have_the_vote(self):
        death, both = [fault("corosync", 1)], [rules.NEVER_WORSE, rules.BETTER]
        voting = {node: [{**states[0], "votes": node > 1}] for node, states in NO_QUORUM.items()}
        self.check(both, both[:1], death, voting, disk=["disk0"])
        self.check([], both[:1], death, voting, disk=["disk0"], wait_for_all=True)
        self.check(both[:1], both[:1], death, voting, disk=["disk0"], wait_for_all=True, mode="tie-breaker")
        self.check(both, both[:1], death, NO_QUORUM, disk=["disk0"], wait_for_all=True)

    def test_only_with_last_man_standing_a_second_fault_may_cost_quorum_for_a_moment(self):
        self.check([], [rules.NEVER_WORSE], [fault("corosync", 1)], GAP, [DEATH], disk=["disk0"])
        self.check([], [], [fault("corosync", 1)], GAP, [DEATH, DEATH], disk=["disk0"])
        self.check([], [rules.NEVER_WORSE], [fault("corosync", 1)], GAP, [DEATH, DEATH], disk=["disk0"], mode="tie-breaker")
        self.check([], [rules.NEVER_WORSE], [fault("corosync", 1)], GAP, [DEATH, DEATH])

    def test_a_sound_majority_that_falls_apart_has_lost_its_quorum(self):
        self.check([], [rules.NEVER_WORSE], [CUT, NO_RING], {**APART, 2: [state(106, [2], False), state(107, [2, 3])]})

    def test_one_of_two_nodes_goes_on_without_a_gap(self):
        def found(faults, first, second):
            made = record(faults, nodes=[1, 2], disk=["disk0"], rings=[])
            made["states"] = {"1": [state(0, [1, 2]), *first], "2": [state(0, [1, 2]), *second]}
            return [each.kind for each in rules.throughout(made) + rules.at_rest(made, NOW)]
        dead, lost = [state(100, [], False)], [state(107, [2], False)]
        self.assertEqual(found([CUT], [state(107, [1])], lost), [])
        self.assertEqual(found([fault("corosync", 1)], dead, lost + [state(109, [2])]), [rules.LOST_QUORUM])
        self.assertEqual(found([fault("corosync", 1)], dead, lost), [rules.LOST_QUORUM, rules.NO_QUORUM])

    def test_an_old_quorum_ends_in_time(self):
        for seconds, syncing, is_late in ((1.5, True, False), (2.5, True, True), (9, False, False), (10, False, True)):
            self.check([], [rules.TWO_VOTES] * is_late, [CUT, NO_RING], stale(seconds, syncing), disk=["disk0"])

    def test_an_old_quorum_without_end_is_found(self):
        self.check([rules.TWO_VOTES], [rules.TWO_VOTES], [CUT, NO_RING], {**APART, 1: stale(0)[1][:1]}, disk=["disk0"])

    def test_a_dead_daemon_is_named_only_while_corosync_waits_for_it(self):
        faults = [CUT, NO_RING, fault("diskhb-quorumd", 1)]
        self.check([], [(rules.TWO_VOTES, rules.NO_DAEMON)], faults, stale(20), disk=["disk0"])
        self.check([], [rules.TWO_VOTES], faults, stale(30), disk=["disk0"])

    def test_the_time_of_an_old_quorum_begins_when_a_frozen_node_goes_on(self):
        for until, is_late in ((136, False), (130, True)):
            self.check([], [rules.TWO_VOTES] * is_late, [CUT, NO_RING, fault("corosync", 1, "frozen", until=until)], stale(30))

    def test_a_sync_phase_excuses_only_nodes_that_enter_one_membership(self):
        for next_ring, is_late in (("[1]", False), ("other", True)):
            waiting = [state(107, [2, 3], syncing=True, next_ring=next_ring), state(117, [2, 3])]
            self.check([], [rules.TWO_VOTES] * is_late, [CUT, NO_RING], {**stale(10), 2: waiting, 3: waiting}, disk=["disk0"])

    def test_a_node_of_the_release_excuses_nothing(self):
        self.check([], [rules.TWO_VOTES], [CUT, NO_RING], stale(20), disk=["disk0"], old=[1])
        self.check([], [rules.NEVER_WORSE], [fault("corosync", 1)], GAP, [DEATH], old=[1])

    def test_no_act_is_named_that_cannot_be_the_cause(self):
        self.check([rules.NEVER_WORSE], [rules.NEVER_WORSE], [fault("corosync", 1)], NO_QUORUM, [DEATH])
        self.check([], [rules.NEVER_WORSE], [fault("corosync", 1)], GAP, [DEATH, {**DEATH, "kind": "restart-watch", "to": 101}], disk=["disk0"])

    def test_two_memberships_are_found_if_they_overlap_or_need_no_disk(self):
        for members, disk in (([1, 2], ["disk0"]), ([1], [])):
            self.check([], [rules.TWO_VOTES], [CUT, NO_RING], {**APART, 1: [state(107, members), state(107.01, [1], False)]}, disk=disk)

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
        self.assertEqual(re.findall(r"^(?:from|import) (\w+)", text, re.M), ["itertools", "typing"])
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
                    if name != "installed":
                        self.assertRaisesRegex(ValueError, "is missing", story_of, json.dumps(drawn))
                    part[name] = value

    def test_a_story_that_would_not_be_played_as_installed_is_refused(self):
        text = json.dumps(story.draw(0))
        self.assertRaisesRegex(ValueError, "no member 'instaled'", story_of, text.replace("installed", "instaled"))
        self.assertRaisesRegex(ValueError, "first event", story_of, text.replace("set-up", "removal"))

    def test_half_of_the_stories_begin_with_the_set_up_of_the_readme(self):
        installed = [drawn for drawn in map(story.draw, range(100)) if drawn["cluster"]["installed"]]
        self.assertEqual([drawn["events"][0]["kind"] for drawn in installed], ["set-up"] * 50)
        for drawn in installed:
            conf = config.default_conf(range(1, drawn["cluster"]["nodes"] + 1), drawn["cluster"]["networks"], two_node=not drawn["cluster"]["disk"])
            self.assertEqual([StoryLab(drawn, "unused", is_control).corosync_conf() for is_control in (False, True)], [conf, conf])

    def test_a_found_story_can_be_read(self):
        self.assertIs(story_of(pathlib.Path(story.__file__).with_name("found").joinpath("outbid_claim.json").read_text())["cluster"]["installed"], False)

    def test_every_kind_can_be_played_and_is_drawn_often(self):
        self.assertEqual(set(EVENTS), set(story.KINDS))
        drawn = collections.Counter(event["kind"] for seed in range(3000) for event in story.draw(seed, is_tuned=True)["events"])
        self.assertEqual([kind for kind in story.KINDS if drawn[kind] < 300], [])
        drawn = collections.Counter(event["kind"] for seed in range(0, 6000, 2) for event in story.draw(seed)["events"])
        self.assertEqual([kind for kind in story.KINDS if drawn[kind] < 200], ["upgrade", "new-node"])  # these need files by hand


class Shrinking(unittest.TestCase):
    def test_only_the_needed_events_remain(self):
        for jobs in (1, 2, 4):
            for needed in ({0}, {3, 9}, {0, 1, 14}):
                self.assertEqual(shrunk(list(range(15)), lambda lists: next((each for each in lists if needed <= set(each)), None), jobs), sorted(needed))


unittest.main()
