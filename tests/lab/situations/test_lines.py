# SPDX-License-Identifier: BSD-3-Clause
"""Lines are read, drawn and shrunk, and the fixed set has what it promises. Needs no cluster."""
import unittest
from dataclasses import replace

import drawing
import known_harms
from drawing import draw, shrink
from players import cannot_play
from simulator import is_modelled
from situation import DAEMONS, FULL_SET_UP, RECENT_CHANGES, VALUES, expand, fixed, parse


class Lines(unittest.TestCase):
    def test_the_fixed_set_has_every_value(self):
        lines = fixed().values()
        for key in VALUES.keys() - {"fault", "then", "then_on"}:
            self.assertEqual({getattr(each, key) for each in lines}, set(VALUES[key]), key)
        self.assertEqual({fault.kind for each in lines for fault in each.faults}, set(VALUES["fault"]))

    def test_each_fixed_line_has_a_player(self):
        self.assertEqual([name for name, each in fixed("short", "release").items() if cannot_play(each)], [])
        self.assertEqual([name for name, each in fixed("short", "simulated").items() if not is_modelled(each)], [])
        self.assertEqual(len(fixed("short", "simulated", "release")), len(fixed()))

    def test_a_real_cluster_refuses_what_it_would_leave_out(self):
        for line in ("change=stonith", "agent=watching", "spare=broken", "addresses=leased", "monitor=5"):
            self.assertIn(line, cannot_play(parse(line)))

    def test_the_known_failures_can_be_read(self):
        names = [each.name for each in known_harms.entries()]
        self.assertEqual(len(names), len(set(names)))

    def test_every_layout_meets_a_cable_and_a_silent_fault(self):
        met = {(each.networks, each.fault) for each in fixed().values()}
        self.assertLessEqual({(networks, fault) for networks in drawing.LAYOUT["networks"] for fault in ("cable", "silent")}, met)

    def test_each_planned_line_has_both_set_ups_and_one_control(self):
        lines = {name: each for name, each in fixed().items() if each.is_planned}
        defaults = [each for name, each in lines.items() if not name.endswith("-full")]
        for line in defaults:
            full = lines[f"{line.name}-full"]
            self.assertEqual(full, replace(line, name=full.name, **FULL_SET_UP))
            self.assertEqual((full.flaw(), full.without_diskhb()), (None, replace(line, name="control")))
        self.assertEqual({(each.daemon, each.node) for each in defaults if each.fault == "kill" and each.respawn == "by-chance"},
                         {(daemon, node) for daemon in DAEMONS for node in VALUES["node"]})

    def test_a_line_with_several_values_stands_for_their_product(self):
        self.assertEqual([f"{each.name}: {each}" for each in expand("cut host=nm fault=cable,silent seconds=4,9")],
                         [f"cut-{fault}-{seconds}: host=nm fault={fault} seconds={seconds}" for fault in ("cable", "silent") for seconds in (4, 9)])

    def test_drawn_lines_can_be_typed_and_have_every_value(self):
        drawn = list(map(draw, range(1, 1001)))
        self.assertEqual([parse(f"{each.name} {each}") for each in drawn], list(map(draw, range(1, 1001))))
        for key, values in {**drawing.LAYOUT, **drawing.DETAILS, "fault": {*drawing.KINDS, "lease"}, "change": {*drawing.LAYOUT["change"], *RECENT_CHANGES},
                            **{key: VALUES[key] for key in ("on", "addresses", "agent", "spare")}}.items():
            self.assertEqual({getattr(each, key) for each in drawn}, set(values), key)
        self.assertEqual({each.then for each in drawn}, {"nothing", *drawing.KINDS})
        self.assertTrue(all(map(is_modelled, drawn)))
        self.assertTrue(any(abs(each.seconds - each.detection_s) < 0.5 for each in drawn))

    def test_shrinking_keeps_only_what_the_failure_needs(self):
        line = parse("nodes=6 networks=own nics=trunk room=3 gateway=first-hop host=nm fault=flap on=uplink down=3 then=silent then-on=cluster way=in lasts=9 chance=7")
        for needs, left in ((lambda it: it.has("silent") and it.gateway == "first-hop", "gateway=first-hop fault=silent"),
                            (lambda it: it.nodes > 2 and it.on == "uplink", "nodes=3 room=1 fault=cable on=uplink"),
                            (lambda it: it.has("flap") and it.has("silent"), "fault=flap then=silent")):
            self.assertEqual(str(shrink(line, needs)), left)

    def test_a_wrong_line_is_refused_with_its_cause(self):
        for line, cause in (("hosts=nm", "the keys are"), ("host=NM", "one of static"), ("host=nm host=nm", "twice"), ("seconds=²", "a number"),
                            ("seconds=1.25", "one decimal"), ("winner=wrong nodes=3", "needs a race"), ("services=paf", "networks=replication"),
                            ("stonith=fabric", "nodes=3"), ("late=9", "switch-by-port"), ("on=cluster", "has no on=cluster"), ("a b", "'b'"),
                            ("../b", "a name has"), ("daemon=execd", "needs fault=kill"), ("fault=kill respawn=late", "daemon=based"),
                            ("nodes=9", "2 to 8"), ("nodes=2.5", "no decimals"), ("room=2", "main room"), ("after=3", "need then="),
                            ("then=cable then-on=uplink", "has no on=uplink"), ("drops=udp", "needs fault=silent"), ("gateway=absent place=far", "needs a gateway"),
                            ("change=link", "two-links"), ("change=node", "nodes=3"), ("ago=3", "needs change="),
                            ("agent=watching server=bare", "a virtual IP")):
            with self.assertRaisesRegex(ValueError, cause):
                parse(line)


unittest.main(argv=["test_lines.py"])
