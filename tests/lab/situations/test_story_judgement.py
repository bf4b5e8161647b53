# SPDX-License-Identifier: BSD-3-Clause
"""Each rule for the story finds its fault in made-up runs. Needs no cluster."""
import unittest

from lines import Line
from outcome import Phase, Run, Story
from report import exit_code
from situation import parse
from story_judgement import untold

LINE = "not protected: n1 has no carrier on eth0"
CABLE = {"began_ms": 100_200, "ended_ms": 160_000, "summary": "n1 had no carrier", "nodes": ["n1"], "networks": ["eth0"], "fenced": ["n1"], "would_have_split": False}
DEATH = {**CABLE, "summary": "n2 died", "nodes": ["n2"], "networks": [], "fenced": ["n2"]}
SPLITS = Phase(parted_s={"n1": 6.6})


def told(outages=(CABLE,), later=None, fenced=("n1",), **said):
    first_line = {"node": "n2", "began_s": 2.5, "ended_s": 3, "has_victim_booted": False, "line": LINE, **said}
    histories = {"repair": {"n2": {"outages": list(outages)}}, "failover": {"n1": {"outages": list(later or (DEATH, *outages))}}}
    histories["repair"]["n1"] = histories["repair"]["n2"]
    failover = Phase(fenced=["the dead node"], places={"web": ["n2", "n1"]})
    return Run(Phase(fenced=list(fenced)), failover, status_after="protected: yes", story=Story(100, ["eth0"], [first_line], histories))


def complaints(run, line="", control=SPLITS):
    return "; ".join(untold(parse(line), run, control))


class Stories(unittest.TestCase):
    def test_a_true_story_passes(self):
        self.assertEqual(complaints(told()), "")
        self.assertEqual(complaints(Run(Phase(), Phase())), "", "a control tells none")

    def test_the_first_line_names_node_and_network(self):
        for line in ("degraded: the cluster has lost its network", "degraded: n1 is down", "degraded: n10 has no carrier on eth0", "protected: n1 eth0"):
            self.assertIn(f"the status of n2 says '{line}'", complaints(told(line=line)))
        self.assertEqual(complaints(told(line="degraded: all nodes have no carrier on eth0", outages=[{**CABLE, "nodes": ["n1", "n2"]}]), "fault=switch"), "")

    def test_an_answer_counts_only_within_the_fault(self):
        self.assertEqual(complaints(told(line="protected", ended_s=4.1), "seconds=4"), "")
        self.assertIn("no node has answered", complaints(told(ended_s=26)))

    def test_the_history_has_exactly_that_outage(self):
        self.assertIn("has 0 outages instead of 1", complaints(told([])))
        self.assertIn("has 2 outages instead of 1", complaints(told([CABLE, CABLE])))
        for change, text in (({"nodes": ["n2"]}, "blames n2"), ({"nodes": ["n1", "n2"]}, "blames n1, n2"), ({"networks": ["eth1"]}, "names the networks"),
                             ({"fenced": []}, "has the fencings"), ({"fenced": ["n1", "n1"]}, "has the fencings"),
                             ({"began_ms": 107_000}, "begins 7.0 s after"), ({"ended_ms": None}, "an outage that lasts")):
            self.assertIn(text, complaints(told([{**CABLE, **change}])))

    def test_both_nodes_may_be_named_only_without_evidence(self):
        both = told([{**CABLE, "nodes": ["n1", "n2"]}])
        self.assertEqual(complaints(both, "fault=silent gateway=absent"), "")
        self.assertIn("blames", complaints(both, "fault=silent"))

    def test_only_the_control_shows_that_the_cluster_would_have_split(self):
        claims = told([{**CABLE, "would_have_split": True}])
        self.assertEqual(complaints(claims), "")
        self.assertIn("the control has not", complaints(claims, control=Phase()))

    def test_a_calm_line_has_no_outage(self):
        for fault in ("move", "rolling-reboot", "shutdown", "router", "kill daemon=attrd"):
            self.assertEqual(complaints(told([], fenced=()), f"fault={fault}"), "")
            self.assertIn("has 1 outages instead of 0", complaints(told(fenced=()), f"fault={fault}"))

    def test_the_next_failover_is_an_outage_of_its_own(self):
        self.assertIn("had 1 before the death of n2", complaints(told(later=[CABLE])))
        self.assertIn("tells the death of n2 as", complaints(told(later=[{**DEATH, "networks": ["eth0"]}, CABLE])))

    def test_a_wrong_story_fails(self):
        self.assertEqual(exit_code([Line(parse(""), untold=["wrong"])]), 1)


unittest.main(argv=["test_story_judgement.py"])
