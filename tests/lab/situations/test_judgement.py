# SPDX-License-Identifier: BSD-3-Clause
"""Each rule of the judge finds its breach in made-up runs. Needs no cluster."""
import contextlib
import io
import unittest
from dataclasses import replace

import known_harms
import law
import records
from agreement import disagreements
from judgement import NO_CONTROLLER, Harm, Verdict, judge, lost_lead, second_control
from lines import Line, judged
from outcome import Phase, Run
from report import exit_code
from situation import VALUES, WORK, Situation, fixed, parse
from stalls import NEAR_MISS

CLIENT = "web@near"


def phase(seconds=0, places=("n1",), **more):
    return Phase({CLIENT: [(0, seconds)] * bool(seconds)}, places={"web": list(places)}, **more)


NEXT = phase(8, ("n2", "n1"), fenced=["the dead node"])
FAILS_OVER = Run(phase(8, ("n1", "n2"), fenced=["n1"]), NEXT)
UNHARMED = Run(phase(), NEXT)
LOSES_RACE = Run(phase(25, fenced=["n2"]), NEXT)
RACE = "networks=management"
DATABASE = "networks=replication on=all services="


def changed(run, **fault):
    return replace(run, fault=replace(run.fault, **fault))


def later_by(seconds, run=FAILS_OVER):
    return changed(run, outages={CLIENT: [(0, run.fault.longest_s() + seconds)]})


class Judging(unittest.TestCase):
    def verdict(self, ours, *controls, line=""):
        return judge(parse(line), ours, controls)[0]

    def assert_breach(self, text, ours, *controls, line=""):
        verdict, findings, _ = judge(parse(line), ours, controls)
        self.assertIs(verdict, Verdict.WORSE)
        self.assertRegex("; ".join(each.text for each in findings if not each.is_near), text)

    def assert_refused(self, ours, control, line):
        self.assertIs(self.verdict(ours, control, line=line), Verdict.WORSE, line)


class Rules(Judging):
    def test_a_run_is_the_same_as_itself(self):
        broken = changed(FAILS_OVER, down=[CLIENT], twice_s={"web": 9}, left_twice=["web"], stuck=["web-ip"], amiss=["n1 is off"], lost_rows=3)
        for run in (FAILS_OVER, UNHARMED, broken):
            self.assertIs(self.verdict(run, run), Verdict.SAME)

    def test_every_line_has_the_one_bound(self):
        for line in map(str, fixed().values()):
            for is_real, bound_s in ((True, 4), (False, 1)):
                control = replace(FAILS_OVER, is_real=is_real)
                self.assertIs(self.verdict(later_by(bound_s, control), control, line=line), Verdict.SAME, line)
                self.assert_refused(later_by(bound_s + 0.1, control), control, line)

    def test_the_one_exception_needs_a_proof_that_has_held_and_a_fault_that_can_end_it(self):
        control = replace(FAILS_OVER, is_real=False)
        for line, price_s in (("fault=switch-by-port", 6.6), ("fault=switch-late", 6.6), ("relay=yes then=stall", 6.6), ("fault=silent", 0), ("fault=switch", 0),
                              ("then=lun after=300", 0)):
            for has_carried in (False, True):
                most_s = 1 + price_s * has_carried
                self.assertIs(self.verdict(changed(later_by(most_s, control), has_carried=has_carried), control, line=line), Verdict.SAME, line)
                self.assert_refused(changed(later_by(most_s + 0.1, control), has_carried=has_carried), control, line)

    def test_no_line_may_wait_for_a_late_close_or_for_the_repair(self):
        control = later_by(1)
        for line in map(str, fixed().values()):
            self.assertIs(self.verdict(control, control, line=line), Verdict.SAME, line)
            self.assert_breach("waits 25", later_by(25, UNHARMED), control, line=line)
            for more_s in (17.1, 37.1):
                self.assert_breach("waits", later_by(more_s, control), control, line=line)

    def test_a_client_that_is_not_on_record_is_not_served(self):
        self.assert_breach("not on record", changed(FAILS_OVER, outages={}), FAILS_OVER)

    def test_a_late_failover_is_told_from_none(self):
        for ours, harm in ((later_by(17), Harm.LATE), (later_by(25, UNHARMED), Harm.NO_FAILOVER), (changed(FAILS_OVER, down=[CLIENT]), Harm.STAYS_DOWN)):
            self.assertEqual([each.harm for each in judge(parse(""), ours, [FAILS_OVER])[1]], [harm])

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
                            ("web runs twice", {"twice_s": {"web": 0.1}}), ("web-ip needs an administrator", {"stuck": ["web-ip"]}),
                            ("1 confirmed rows are lost", {"lost_rows": 1})):
            self.assert_breach(text, changed(UNHARMED, **wrong), UNHARMED)
            self.assert_breach(f"in the next failover, .*{text}", replace(UNHARMED, failover=replace(NEXT, **wrong)), UNHARMED)
        self.assert_breach("web moves", changed(UNHARMED, places={"web": ["n1", "n2"]}), UNHARMED)

    def test_only_a_rescue_from_the_wrong_winner_excuses_a_move(self):
        moved = changed(FAILS_OVER, fenced=[])
        self.assertIs(self.verdict(moved, Run(phase(25, fenced=["n2"]), NEXT)), Verdict.BETTER)
        for control in (phase(25), phase(25, fenced=["n1"]), phase(10, fenced=["n2"])):
            self.assert_breach("web moves", moved, Run(control, NEXT))

    def test_another_node_or_a_second_time_is_a_wrong_fencing(self):
        for fenced in (["n2"], ["n1", "n1"], ["n1", "the dead node"]):
            self.assert_breach("fenced", changed(FAILS_OVER, fenced=fenced), FAILS_OVER)
        self.assertIs(self.verdict(changed(FAILS_OVER, fenced=["the dead node"]), FAILS_OVER), Verdict.SAME)

    def test_the_next_failover_gets_no_time_for_stops(self):
        self.assert_breach("next failover", replace(FAILS_OVER, failover=replace(NEXT, outages={CLIENT: [(0, 17)]})), FAILS_OVER, line="services=slow")

    def test_the_delay_of_the_dead_nodes_fence_device_counts_for_its_run(self):
        of_n1 = replace(UNHARMED, failover=replace(NEXT, outages={CLIENT: [(0, 13)]}, places={"web": ["n1", "n2"]}))
        self.assertIs(self.verdict(of_n1, UNHARMED, line="stonith=delayed"), Verdict.SAME)
        self.assertIs(self.verdict(of_n1, UNHARMED), Verdict.WORSE)
        self.assertIs(self.verdict(replace(of_n1, failover=replace(of_n1.failover, places=NEXT.places)), of_n1, line="stonith=delayed"), Verdict.WORSE)

    def test_protected_is_a_lie_only_while_diskhb_keeps_the_service_down(self):
        self.assert_breach("says protected", changed(later_by(30), protected=[(20, CLIENT)]), FAILS_OVER)
        self.assertIs(self.verdict(changed(FAILS_OVER, protected=[(7, CLIENT)]), FAILS_OVER), Verdict.SAME)

    def test_a_race_is_judged_beside_the_control_with_the_same_winner(self):
        for controls in ((FAILS_OVER, LOSES_RACE), (LOSES_RACE, FAILS_OVER)):
            for ours in controls:
                self.assertIs(self.verdict(ours, *controls, line="fault=switch"), Verdict.SAME)
            self.assert_breach("waits 25", later_by(17), *controls, line=RACE)
            self.assert_breach("waits 25", changed(LOSES_RACE, fenced=[]), *controls, line=RACE)
            self.assertIs(self.verdict(UNHARMED, *controls, line=RACE), Verdict.BETTER)

    def test_the_wrong_node_must_not_win_more_often(self):
        def raced(run, lead_s):
            return changed(run, asked_s={"n1": 7, "n2": 7 + lead_s})

        control = raced(FAILS_OVER, 0.1)
        for lead_s, verdict in ((-0.5, Verdict.SAME), (1.6, Verdict.SAME), (1.8, Verdict.WORSE)):
            self.assertIs(self.verdict(raced(FAILS_OVER, lead_s), control, line=RACE), verdict, lead_s)
        for lead_s, verdict in ((-2, Verdict.SAME), (0.2, Verdict.SAME), (0.3, Verdict.WORSE)):
            ours, even = (changed(control, parted_s={"n1": 6.6, "n2": 6.6 + each}) for each in (lead_s, 0))
            self.assertIs(self.verdict(ours, even, line=RACE), verdict, lead_s)
        self.assert_breach("n1 asks for a fencing 6.0 s before n2", raced(FAILS_OVER, 6), control, line=RACE)
        self.assertIs(self.verdict(raced(FAILS_OVER, 6), control, line="fault=loss"), Verdict.SAME)
        for line in (RACE, "fault=loss", f"{RACE} cluster=tie-breaker"):
            self.assert_breach("n1 wins the race", raced(LOSES_RACE, 0.5), control, raced(LOSES_RACE, 0.1), line=line)

    def test_the_right_node_may_win_a_race_that_it_loses_in_the_control(self):
        self.assertIs(self.verdict(FAILS_OVER, LOSES_RACE, line=RACE), Verdict.BETTER)
        self.assert_breach("fenced", changed(FAILS_OVER, fenced=["n1", "n2"]), LOSES_RACE, line=RACE)

    def test_the_device_favours_the_node_that_serves_the_clients(self):
        for line, favourite in (("", "n2"), ("node=passive", "n1"), ("networks=own on=cluster", "n1"), ("fault=peer", "n1"), ("winner=wrong", "n1"),
                                ("winner=first", None), ("fault=silent drops=udp", "n1"), ("fault=switch", "n1"), ("fault=switch-late", "n2"),
                                ("seconds=12 then=cable then-node=passive", "n1"), ("seconds=4 then=peer", "n1"),
                                ("fault=pause", "n2"), ("networks=own on=cluster server=bare", "n2"), ("networks=own nics=trunk", "n2"),
                                ("networks=two-links then=silent then-on=cluster", "n2"),
                                ("networks=own", None), ("stonith=delayed", None), ("cluster=tie-breaker", None), ("nodes=3", None)):
            self.assertEqual(parse(line).favourite, favourite, line)

    def test_only_chance_gets_a_second_control(self):
        for line, ours, control, second in (("seconds=6.6", FAILS_OVER, UNHARMED, "fault=cable seconds=7.6"), ("seconds=6.6", UNHARMED, FAILS_OVER, None),
                                            ("seconds=12", FAILS_OVER, UNHARMED, None), ("", later_by(30), FAILS_OVER, None),
                                            ("fault=loss", FAILS_OVER, UNHARMED, "fault=loss seconds=26"),
                                            ("fault=switch", FAILS_OVER, LOSES_RACE, "fault=switch winner=wrong")):
            found = second_control(parse(line), ours, control)
            self.assertEqual(found and str(found), second, line)

    def test_a_fault_near_a_wait_may_do_what_a_slightly_longer_one_does_to_the_control(self):
        brief = later_by(6.6, UNHARMED)
        for ours in (FAILS_OVER, changed(FAILS_OVER, fenced=[])):
            self.assertIsNot(self.verdict(ours, brief, FAILS_OVER, line="seconds=6.6"), Verdict.WORSE)
            self.assert_breach("web moves", ours, brief, later_by(1, brief), line="seconds=6.6")

    def test_the_cluster_is_whole_after_the_repair_if_the_control_is(self):
        apart = changed(FAILS_OVER, amiss=["n1 is offline or in standby"])
        self.assert_breach("not whole: n1 is offline", apart, FAILS_OVER)
        self.assertIs(self.verdict(replace(apart, status_before="protected", status_after="degraded"), apart), Verdict.SAME)

    def test_the_status_is_protected_before_and_after(self):
        def saying(before, after):
            return replace(FAILS_OVER, status_before=before, status_after=after)

        self.assertIs(self.verdict(saying("protected: all", "protected: all"), FAILS_OVER), Verdict.SAME)
        for wrong in ("degraded: n1", "not protected", ""):
            self.assert_breach("^before the fault, the status", saying(wrong, "protected"), FAILS_OVER)
            self.assert_breach("^after the repair, the status", saying("protected", wrong), FAILS_OVER)
        for line in ("change=cib", "change=token"):
            self.assert_breach("the status", saying("degraded", "degraded"), FAILS_OVER, line=line)

    def test_a_service_runs_twice_no_longer_than_in_the_control(self):
        control = changed(FAILS_OVER, twice_s={"web": 30})
        self.assertIs(self.verdict(changed(control, twice_s={"web": 34}), control), Verdict.SAME)
        self.assert_breach("runs twice for 40", changed(control, twice_s={"web": 40}), control)
        self.assert_breach("left on two nodes", changed(control, left_twice=["web"]), control)

    def test_the_connection_of_the_nodes_waits_no_longer_than_in_the_control(self):
        def losing(*losses, **more):
            return changed(UNHARMED, between={"clients": losses}, **more)

        self.assertIs(self.verdict(losing((0, 4, 1)), losing()), Verdict.SAME)
        self.assert_breach("connection of n1 and n2 on clients waits 9.0 s", losing((0, 9, 1)), losing())
        self.assert_breach("waits 20.0 s, above 10.0", losing((0, 20, 1)), losing((0, 20, 0.5)))
        self.assertIs(self.verdict(losing(), losing((0, 25, 1))), Verdict.SAME)
        self.assertIn("connection on clients pauses for 3.0 s", lost_lead(parse("must=stay"), losing((0, 3, 1)), Verdict.SAME, []))

    def test_the_connection_counts_only_while_both_nodes_run_in_both_clusters(self):
        ours = changed(UNHARMED, between={"clients": [(0, 25, 1)]})
        control = changed(UNHARMED, between={"clients": [(0, 7, 1), (17, 25, 1)]}, absences=[(7, 17)])
        self.assertIs(self.verdict(ours, control), Verdict.SAME)
        self.assertEqual(ours.fault.unconnected_s("clients", [(9, 12), (7, 17), (15, 20), (30, 40)]), 12)
        self.assertIs(self.verdict(ours, UNHARMED), Verdict.SAME)
        cured = changed(control, between={"clients": [(0, 5, 1)]})
        self.assert_breach("waits 15.0 s, above 5.0", ours, cured)
        self.assertIs(self.verdict(ours, changed(cured, fenced=["n2"])), Verdict.BETTER)

    def test_no_row_may_be_lost(self):
        for agent in ("paf", "pgsql"):
            self.assert_breach("1 confirmed rows", changed(FAILS_OVER, lost_rows=1), FAILS_OVER, line=DATABASE + agent)

    def test_a_failover_must_succeed_even_if_the_control_has_no_node_left_for_one(self):
        control = replace(FAILS_OVER, failover=Phase())
        self.assertIs(self.verdict(control, control), Verdict.SAME)
        self.assertIs(self.verdict(UNHARMED, control), Verdict.BETTER)
        for text, wrong in (("still without service", {"down": [CLIENT]}), ("rows are lost", {"lost_rows": 9})):
            self.assert_breach(f"in the next failover, .*{text}", replace(UNHARMED, failover=replace(NEXT, **wrong)), control)

    def test_only_the_dead_node_of_a_database_may_need_an_administrator_after_that_failover(self):
        control, line = replace(FAILS_OVER, failover=Phase()), DATABASE + "paf"
        self.assertIs(self.verdict(replace(UNHARMED, failover=replace(NEXT, stuck=["postgres"])), control, line=line), Verdict.BETTER)
        for stuck, words in ((["postgres", "postgres"], line), (["db-ip", "postgres"], line), (["postgres"], "")):
            self.assert_breach("next failover, .* needs an administrator", replace(UNHARMED, failover=replace(NEXT, stuck=stuck)), control, line=words)

    def test_a_service_that_stays_has_a_longest_pause(self):
        def lacks(line, ours):
            return lost_lead(parse(f"{line} must=stay"), ours, Verdict.BETTER, [])

        for line, most_s in (("", 2), ("pause=3", 3)):
            self.assertIsNone(lacks(line, later_by(most_s, UNHARMED)), line)
            self.assertIn("pauses", lacks(line, later_by(most_s + 0.2, UNHARMED)), line)
        self.assertIsNone(lacks("pause=3", changed(UNHARMED, sessions={"ssh": 6})))
        self.assertIn("ssh pauses", lacks("pause=3", changed(UNHARMED, sessions={"ssh": 6.2})))

    def test_a_gain_makes_up_for_no_loss(self):
        spared = changed(FAILS_OVER, fenced=[])
        self.assertIs(self.verdict(spared, FAILS_OVER), Verdict.BETTER)
        self.assertIs(self.verdict(later_by(0.1, spared), FAILS_OVER), Verdict.SAME)
        self.assertIs(self.verdict(later_by(5, spared), FAILS_OVER), Verdict.WORSE)


class Planned(Judging):
    ALARMS = (("errors", "an error is logged"), ("failed_actions", "an action fails"), ("interruptions", "a transition is aborted"), ("alerts", "an alert"))
    FENCED = changed(FAILS_OVER, fencing_reasons=[NO_CONTROLLER])

    def test_nobody_else_is_fenced(self):
        self.assert_breach("fenced: n1", changed(UNHARMED, fenced=["n1"]), UNHARMED, line="fault=standby")
        self.assert_breach("fenced: n1, n2", changed(FAILS_OVER, fenced=["n1", "n2"]), FAILS_OVER, line="fault=kill")

    def test_only_a_crash_may_raise_an_alarm(self):
        for member, text in self.ALARMS:
            ours = changed(UNHARMED, **{member: ["one", "two"]})
            for work in WORK:
                self.assert_breach(f"^{text}.* one .and 1 more", ours, UNHARMED, line=f"fault={work}")
            self.assertIs(self.verdict(ours, UNHARMED, line="fault=kill"), Verdict.SAME)

    def test_no_node_is_fenced_for_a_resource_of_ours(self):
        self.assert_breach("fenced because diskhb-ring", changed(FAILS_OVER, fencing_reasons=["diskhb-ring:0 failed there"]), FAILS_OVER, line="fault=kill")

    def test_only_the_race_of_a_respawn_gets_a_second_control(self):
        for line, ours, control, respawn in (
                ("daemon=execd", self.FENCED, UNHARMED, "late"), ("daemon=based", UNHARMED, self.FENCED, "early"),
                ("daemon=based", changed(UNHARMED, fencing_reasons=[NO_CONTROLLER]), self.FENCED, "early"),  # the DC has dropped that plan
                ("daemon=execd", self.FENCED, self.FENCED, None), ("daemon=execd", later_by(9, UNHARMED), UNHARMED, None),
                ("daemon=execd", changed(FAILS_OVER, fencing_reasons=["termination was requested"]), UNHARMED, None),
                ("daemon=execd", FAILS_OVER, UNHARMED, None), ("daemon=execd respawn=early", self.FENCED, UNHARMED, None),
                *((f"daemon={name}", self.FENCED, UNHARMED, None) for name in ("corosync", "pacemakerd", "fenced", "attrd"))):
            found = second_control(parse(f"fault=kill seconds=1 {line}"), ours, control)
            self.assertEqual(found and found.respawn, respawn, line)
        self.assertIsNone(second_control(parse("fault=standby seconds=1"), self.FENCED, UNHARMED))

    def test_the_race_excuses_only_what_it_does_to_the_control(self):
        line, controls = "fault=kill daemon=execd", (UNHARMED, self.FENCED)
        for ours in controls:
            self.assertIs(self.verdict(ours, *controls, line=line), Verdict.SAME)
        self.assertIs(self.verdict(UNHARMED, self.FENCED, line=line), Verdict.SAME)
        self.assert_breach("waits 9", later_by(9, UNHARMED), *controls, line=line)
        self.assert_breach("waits 17", later_by(9, self.FENCED), *controls, line=line)
        self.assert_breach("fenced: n2", changed(self.FENCED, fenced=["n2"]), *controls, line=line)
        self.assert_breach("web moves", changed(FAILS_OVER, fenced=[]), *controls, line=line)
        self.assert_breach("lacks attrd", changed(UNHARMED, amiss=["n1 lacks attrd"]), *controls, line=line)


class Logs(unittest.TestCase):
    """The lines are those of Pacemaker 2.1.5, without their time and origin."""
    BEGINS = "notice: Initiating start operation other-0_start_0 on n2 | action 18"
    ENDS = "info: Transition 16 action 18 (other-0_start_0 on n2) confirmed: ok | rc=0 call-id=39"
    ABORTS = "notice: Transition 16 aborted by deletion of nvpair[@id='status-1-diskhb-network']: Transient attribute change | cib=0.11.26"
    PROBE = "notice: Transition 16 aborted by operation {}_monitor_0 'modify' on n1: Event failed | magic=0:0;5:16:7"

    def count(self, *lines):
        return len(records.interruptions("\n".join(lines)))

    def test_an_abort_counts_if_it_is_ours_and_an_action_of_the_owner_runs(self):
        for begins in (self.BEGINS, self.BEGINS.replace(" on n2", " locally on n1")):
            self.assertEqual(self.count(begins, self.ABORTS, self.ENDS), 1)
        self.assertEqual(self.count(self.BEGINS, self.ENDS.replace("n2", "n1"), self.ABORTS), 1)
        self.assertEqual(self.count(self.ABORTS, self.BEGINS, self.ENDS, self.ABORTS), 0)
        self.assertEqual(self.count(self.BEGINS, "notice: Transition 16 (Complete=11, Pending=0): Stopped", self.ABORTS), 0)
        self.assertEqual(self.count(self.BEGINS.replace("other-0", "diskhb-ring"), self.ABORTS), 0)
        self.assertEqual(self.count(self.BEGINS, self.ABORTS.replace("diskhb-network", "pingd") + " path=diskhb-ring"), 0)

    def test_our_probe_may_abort_only_what_one_of_the_owner_does(self):
        ours, owners = self.PROBE.format("diskhb-ring"), self.PROBE.format("web-ip")
        self.assertEqual([self.count(self.BEGINS, ours), self.count(self.BEGINS, ours, owners), self.count(self.BEGINS, self.ABORTS, owners)], [1, 0, 1])

    def test_each_result_of_ours_but_the_expected_one_counts(self):
        for action, resource, result, count in (("monitor", "diskhb-ring", "OCF_DEGRADED (the network is lost)", 1), ("stop", "diskhb-quorum", "Timed Out after 20s", 1),
                                                ("monitor", "diskhb-ring", "not running", 1), ("probe", "diskhb-ring", "not running", 0),
                                                ("monitor", "diskhb-ring", "Not running", 1), ("probe", "diskhb-ring", "Not running", 0),
                                                ("stop", "diskhb-ring", "OK", 0), ("stop", "diskhb-ring", "Error occurred", 1),
                                                ("monitor", "diskhb-ring", "Cancelled", 0), ("start", "diskhb-ring", "ok", 0), ("start", "web-ip", "error", 0)):
            self.assertEqual(len(records.failed_actions(f"notice: Result of {action} operation for {resource} on n1: {result} | call=51\n")), count, result)

    def test_errors_are_found_in_each_kind_of_log(self):
        loud = ("2027-01-04 19:12:16.710 error: one", "2027-01-04 19:12:16.710 critical: two", "<3>2027-01-04T19:12:17.780Z three", "diskhbd: four", "Jan 04 ERROR: five")
        quiet = ("2027-01-04 19:12:16.710 warning: an error: of no weight", "<4>2027-01-04T19:12:17.780Z ring-lost: n2")
        self.assertEqual(records.errors("\n".join(loud + quiet)), ["one", "two", "three", "four", "five"])
        self.assertEqual(records.agent_errors("ring(diskhb-ring)[7]: ERROR: lost\nring(diskhb-ring)[7]: INFO: back\nIPaddr2(web-ip)[8]: ERROR: no"), ["lost"])

    def test_the_reason_of_a_fencing_is_found(self):
        self.assertEqual(records.fencing_reasons("warning: Cluster node n1 will be fenced: peer process is no longer available\n"), [NO_CONTROLLER])


class ExitCode(unittest.TestCase):
    @staticmethod
    def code(ours, line=""):
        with contextlib.redirect_stderr(io.StringIO()):  # tests/run would take the report of a breach for a real one
            return exit_code([judged(parse(line), ours, FAILS_OVER, lambda _: FAILS_OVER, ())])

    def test_a_diskhb_that_does_nothing_fails_a_marked_line(self):
        self.assertEqual(self.code(FAILS_OVER), 0)
        for must in VALUES["must"][1:]:
            self.assertEqual([self.code(FAILS_OVER, f"must={must}"), self.code(UNHARMED, f"must={must}")], [1, 0], must)

    def test_a_smaller_lead_does_not_stand_for_the_marked_one(self):
        spared = changed(FAILS_OVER, fenced=[])
        self.assertEqual([self.code(spared, f"must={must}") for must in ("be-better", "be-quicker", "stay")], [0, 1, 1])

    def test_a_near_miss_of_a_time_fails_and_a_clear_one_is_a_breach(self):
        self.assertEqual([self.code(later_by(seconds)) for seconds in (4, 4.1, 8, 8.1)], [0, 1, 1, law.EXIT_CODE])
        self.assertEqual(self.code(changed(FAILS_OVER, fenced=["n2"])), law.EXIT_CODE)

    def test_a_near_miss_is_told_only_if_nothing_else_fails(self):
        near, clear = (judged(parse(""), later_by(seconds), FAILS_OVER, None, ()) for seconds in (5, 9))
        for lines, is_told in (([near], True), ([near, clear], False), ([near, Line(Situation(), failure="no set-up")], False), ([], False)):
            with contextlib.redirect_stderr(io.StringIO()) as printed:
                exit_code(lines)
            self.assertEqual(printed.getvalue().startswith(NEAR_MISS), is_told)

    def test_nothing_excuses_the_simulator(self):
        self.assertEqual(self.code(replace(later_by(1.1), is_real=False)), law.EXIT_CODE)

    def test_a_disagreement_fails(self):
        self.assertEqual(exit_code([Line(Situation(), disagreements=["fenced"])]), 1)

    def test_a_cluster_that_could_not_be_played_fails(self):
        self.assertEqual(exit_code([Line(Situation(), failure="the set-up has failed")]), 1)


class KnownFailures(unittest.TestCase):
    ENTRY = """[[failure]]
        name = "slow"
        when = ["fault=cable,silent on=clients nodes!=3 seconds>9 seconds<30"]
        harms = { late = 6 }
        example = "fault=cable"
        cause = "It waits."
        """

    def split(self, ours, line=""):
        found = judged(parse(line), ours, FAILS_OVER, None, known_harms.entries(self.ENTRY))
        self.assertIs(found.verdict, Verdict.WORSE)
        return list(found.known), [each.harm for each in found.findings]

    def test_an_entry_covers_only_its_lines(self):
        for line in ("", "fault=silent nodes=4", "networks=own fault=flap on=cluster then=cable"):
            self.assertEqual(self.split(later_by(6), line), (["slow"], []), line)
        for line in ("fault=flap", "nodes=3", "seconds=9", "seconds=30", "networks=own on=cluster", "networks=own on=cluster then=flap"):
            self.assertEqual(self.split(later_by(6), line), ([], [Harm.LATE]), line)

    def test_an_entry_covers_only_its_harms_and_their_sizes(self):
        self.assertEqual(self.split(later_by(6.1)), ([], [Harm.LATE]))
        self.assertEqual(self.split(later_by(14, UNHARMED)), ([], [Harm.NO_FAILOVER]))
        self.assertEqual(self.split(changed(later_by(6), fenced=["n1", "n1"])), (["slow"], [Harm.FENCING]))
        self.assertEqual(self.split(replace(FAILS_OVER, failover=replace(NEXT, outages={CLIENT: [(0, 13)]}))), ([], [Harm.AROUND]))

    def test_a_wrong_entry_is_refused(self):
        for right, wrong, cause in (("late", "slow", "not a valid Harm"), ("on=", "of=", "the keys are"), ("on=", "on<", "before a number"),
                                    ("silent", "quiet", "fault is one of"),
                                    ("fault=cable,silent ", "", "must name its faults"), ("cause", "why", "exactly"), ('"fault=cable"', '"nodes=9"', "2 to 8")):
            self.assertRaisesRegex(ValueError, f"entry 1: .*{cause}", known_harms.entries, self.ENTRY.replace(right, wrong))


class Agreement(unittest.TestCase):
    def test_the_simulator_must_tell_fencings_moves_and_outages(self):
        self.assertEqual(disagreements(FAILS_OVER.fault, later_by(4).fault), [])
        for text, other in (("waits 8.0 s in the cluster, 12.1", later_by(4.1)), ("3.9 s in the simulator", later_by(-4.1)), ("fenced: n1", changed(FAILS_OVER, fenced=["n2"])),
                            ("places", changed(FAILS_OVER, places={"web": ["n1"]})), ("at the end", changed(FAILS_OVER, down=[CLIENT])),
                            ("clients", changed(FAILS_OVER, outages={}))):
            self.assertRegex("; ".join(disagreements(FAILS_OVER.fault, other.fault)), text)


unittest.main(argv=["test_judgement.py"])
