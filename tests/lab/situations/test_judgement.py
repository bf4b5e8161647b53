# SPDX-License-Identifier: BSD-3-Clause
"""Each rule of the judge finds its breach in made-up runs, and the fixed set has what it promises. Needs no cluster."""
import contextlib
import io
import unittest
from dataclasses import replace

import law
from comparison import Line, exit_code
from judgement import Phase, Run, Verdict, judge
from situation import DRAWN, LAYOUTS, VALUES, Situation, draw, fixed, parse

CLIENT = "web@near"


def phase(seconds=0, places=("n1",), **more):
    return Phase({CLIENT: [(0, seconds)] * bool(seconds)}, places={"web": list(places)}, **more)


NEXT = phase(8, ("n2", "n1"), fenced=["the dead node"])
FAILS_OVER = Run(phase(8, ("n1", "n2"), fenced=["n1"]), NEXT)
UNHARMED = Run(phase(), NEXT)


def changed(run, **fault):
    return replace(run, fault=replace(run.fault, **fault))


def later_by(seconds, run=FAILS_OVER):
    return changed(run, outages={CLIENT: [(0, run.fault.longest_s() + seconds)]})


class Rules(unittest.TestCase):
    def verdict(self, ours, *controls, line=""):
        return judge(parse(line), ours, controls)[0]

    def assert_breach(self, text, ours, *controls, line=""):
        verdict, findings, _ = judge(parse(line), ours, controls)
        self.assertIs(verdict, Verdict.WORSE)
        self.assertRegex("; ".join(each.text for each in findings if each.is_breach), text)

    def test_a_run_is_the_same_as_itself(self):
        broken = changed(FAILS_OVER, down=[CLIENT], twice=["web"], stuck=["web-ip"])
        for run in (FAILS_OVER, UNHARMED, broken):
            self.assertIs(self.verdict(run, run), Verdict.SAME)

    def test_the_bound_follows_the_stops_and_ends_at_the_deadline(self):
        for line, bound_s in (("", 2), ("services=several", 8), ("services=slow", 18.6), ("services=needs-network", 18.6),
                              ("services=hanging cluster=three", 20), ("services=slow change=token", 34)):
            self.assertIs(self.verdict(later_by(bound_s), FAILS_OVER, line=line), Verdict.SAME, line)
            self.assertIs(self.verdict(later_by(bound_s + 0.2), FAILS_OVER, line=line), Verdict.WORSE, line)
            self.assert_breach("waits", later_by(bound_s + 5), FAILS_OVER, line=line)

    def test_slow_stops_excuse_nothing_for_a_service_that_stays(self):
        self.assert_breach("waits", later_by(8, UNHARMED), UNHARMED, line="services=slow")
        self.assert_breach("waits", later_by(25, UNHARMED), FAILS_OVER, line="services=slow")
        self.assert_breach("^other", changed(FAILS_OVER, outages={**FAILS_OVER.fault.outages, "other@near": [(0, 7.9)]}), FAILS_OVER, line="services=several")

    def test_a_session_breaks_only_where_it_does_in_the_control(self):
        alive, broken = (changed(UNHARMED, sessions={"ssh": pause_s}) for pause_s in (0.3, None))
        self.assert_breach("session of ssh breaks", broken, alive)
        self.assertIs(self.verdict(broken, broken), Verdict.SAME)
        self.assertIs(self.verdict(alive, broken), Verdict.BETTER)

    def test_single_lost_connections_count(self):
        self.assert_breach("waits 30", changed(UNHARMED, scattered_s={CLIENT: 30}), UNHARMED)

    def test_the_set_up_is_judged_too(self):
        for text, harm in (("waits 20", phase(20)), ("moves", phase(places=("n1", "n2", "n1"))), ("fenced", phase(fenced=["n2"]))):
            self.assert_breach(f"^before the fault, .*{text}", replace(UNHARMED, before=harm), replace(UNHARMED, before=phase()))

    def test_a_control_that_stays_down_excuses_only_its_own_time(self):
        control = changed(UNHARMED, outages={CLIENT: [(60, 90)]}, down=[CLIENT])
        self.assertIs(self.verdict(changed(control, outages={CLIENT: [(60, 120)]}), control), Verdict.SAME)
        self.assert_breach("waits 90", changed(control, outages={CLIENT: [(0, 120)]}), control)

    def test_moves_are_counted(self):
        self.assert_breach("web moves", changed(FAILS_OVER, places={"web": ["n1", "n2", "n1", "n2"]}), FAILS_OVER)
        self.assert_breach("next failover, web moves", replace(UNHARMED, failover=replace(NEXT, places={"web": ["n2", "n1", "n3"]})), UNHARMED)

    def test_outages_add_up_for_each_client(self):
        self.assert_breach("waits 16.6", changed(FAILS_OVER, outages={CLIENT: [(0, 8), (25, 33.6)]}), FAILS_OVER)
        self.assert_breach("^other waits", changed(FAILS_OVER, outages={CLIENT: [(0, 8)], "other": [(0, 40)]}),
                           changed(FAILS_OVER, outages={CLIENT: [(0, 40)], "other": [(0, 8)]}))

    def test_each_wrong_outcome_is_a_breach_in_either_phase(self):
        for text, wrong in (("still without service", {"down": [CLIENT]}), ("fenced: n1", {"fenced": ["n1"]}),
                            ("web runs twice", {"twice": ["web"]}), ("web-ip needs an administrator", {"stuck": ["web-ip"]})):
            self.assert_breach(text, changed(UNHARMED, **wrong), UNHARMED)
            self.assert_breach(f"in the next failover, .*{text}", replace(UNHARMED, failover=replace(NEXT, **wrong)), UNHARMED)
        self.assert_breach("web moves", changed(UNHARMED, places={"web": ["n1", "n2"]}), UNHARMED)

    def test_only_a_rescue_from_the_wrong_winner_excuses_a_move(self):
        moved = changed(FAILS_OVER, fenced=[])
        self.assertIs(self.verdict(moved, Run(phase(25, fenced=["n2"]), NEXT)), Verdict.BETTER)
        for control in (phase(25), phase(25, fenced=["n1"]), phase(10, fenced=["n2"])):
            self.assert_breach("web moves", moved, Run(control, NEXT))

    def test_another_node_or_a_second_time_is_a_wrong_fencing(self):
        for fenced in (["n2"], ["n1", "n1"]):
            self.assert_breach("fenced", changed(FAILS_OVER, fenced=fenced), FAILS_OVER)

    def test_the_next_failover_gets_no_time_for_stops(self):
        self.assert_breach("next failover", replace(FAILS_OVER, failover=replace(NEXT, outages={CLIENT: [(0, 15)]})), FAILS_OVER, line="services=slow")

    def test_the_delay_of_the_dead_nodes_fence_device_counts_for_its_run(self):
        of_n1 = replace(UNHARMED, failover=replace(NEXT, outages={CLIENT: [(0, 13)]}, places={"web": ["n1", "n2"]}))
        self.assertIs(self.verdict(of_n1, UNHARMED, line="stonith=delayed"), Verdict.SAME)
        self.assertIs(self.verdict(of_n1, UNHARMED), Verdict.WORSE)
        self.assertIs(self.verdict(replace(of_n1, failover=replace(of_n1.failover, places=NEXT.places)), of_n1, line="stonith=delayed"), Verdict.WORSE)

    def test_protected_is_a_lie_only_while_diskhb_keeps_the_service_down(self):
        self.assert_breach("says protected", changed(FAILS_OVER, protected=[(7, CLIENT, True)]), FAILS_OVER)
        self.assert_breach("says protected", changed(later_by(30), protected=[(20, CLIENT, False)]), FAILS_OVER)
        self.assertIs(self.verdict(changed(FAILS_OVER, protected=[(7, CLIENT, False)]), FAILS_OVER), Verdict.SAME)

    def test_a_race_needs_a_result_that_is_worse_or_better_than_both(self):
        other = Run(phase(25, fenced=["n2"]), NEXT)
        for ours in (FAILS_OVER, other, changed(other, fenced=[])):
            self.assertIs(self.verdict(ours, FAILS_OVER, other), Verdict.SAME)
        self.assert_breach("waits", later_by(30), FAILS_OVER, other)
        self.assertIs(self.verdict(UNHARMED, FAILS_OVER, other), Verdict.BETTER)

    def test_a_gain_makes_up_for_no_loss(self):
        spared = changed(FAILS_OVER, fenced=[])
        self.assertIs(self.verdict(spared, FAILS_OVER), Verdict.BETTER)
        self.assertIs(self.verdict(later_by(3, spared), FAILS_OVER), Verdict.WORSE)


class ExitCode(unittest.TestCase):
    @staticmethod
    def code(ours, line="", is_busy=False):
        situation = parse(line)
        with contextlib.redirect_stderr(io.StringIO()):  # tests/run would take the report of a breach for a real one
            return exit_code([Line(situation, ours, [FAILS_OVER], *judge(situation, ours, [FAILS_OVER]))], is_busy)

    def test_a_diskhb_that_does_nothing_fails_a_marked_line(self):
        self.assertEqual(self.code(FAILS_OVER), 0)
        for must in VALUES["must"][1:]:
            self.assertEqual([self.code(FAILS_OVER, f"must={must}", True), self.code(UNHARMED, f"must={must}")], [1, 0], must)

    def test_a_smaller_lead_does_not_stand_for_the_marked_one(self):
        spared = changed(FAILS_OVER, fenced=[])
        self.assertEqual([self.code(spared, f"must={must}") for must in ("be-better", "be-quicker", "stay")], [0, 1, 1])

    def test_a_busy_machine_excuses_only_a_near_miss_of_a_time(self):
        self.assertEqual([self.code(later_by(3)), self.code(later_by(3), is_busy=True)], [1, 0])
        for ours in (later_by(7), changed(FAILS_OVER, fenced=["n2"])):
            self.assertEqual(self.code(ours, is_busy=True), law.EXIT_CODE)

    def test_a_cluster_that_could_not_be_played_fails(self):
        self.assertEqual(exit_code([Line(Situation(), failure="the set-up has failed")], True), 1)


class Lines(unittest.TestCase):
    def test_the_fixed_set_has_every_value(self):
        for key, values in VALUES.items():
            self.assertEqual({getattr(each, key) for each in fixed().values()}, set(values), key)

    def test_every_layout_meets_a_cable_and_a_silent_fault(self):
        met = {(each.networks, each.fault) for each in fixed().values()}
        self.assertLessEqual({(networks, fault) for networks in LAYOUTS for fault in ("cable", "silent")}, met)

    def test_drawn_lines_can_be_typed_and_have_every_value(self):
        drawn = list(map(draw, range(500)))
        self.assertEqual([parse(f"{each.name} {each}") for each in drawn], list(map(draw, range(500))))
        for key in set(DRAWN) - {"must"}:
            self.assertEqual({getattr(each, key) for each in drawn}, set(VALUES[key]), key)

    def test_a_wrong_line_is_refused_with_its_cause(self):
        for line, cause in (("hosts=nm", "the keys are"), ("host=NM", "one of static"), ("host=nm host=nm", "twice"), ("seconds=²", "whole number"),
                            ("seconds=8", "within 2 s"), ("seconds=17 cluster=three", "within 2 s"), ("on=cluster", "has no on=cluster"), ("a b", "'b'"),
                            ("../b", "a name has")):
            with self.assertRaisesRegex(ValueError, cause):
                parse(line)


unittest.main(argv=["test_judgement.py"])
