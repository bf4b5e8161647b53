# SPDX-License-Identifier: BSD-3-Clause
"""How tests/faults counts a standstill and judges a row; without a cluster."""
import unittest

from meter import pauses
from rows import ROWS

GOOD = {"standstill_s": 1.7, "median_ms": 2, "new_memberships": 0, "thrown_out": [], "healthy_parted": False, "lost_quorum": []}


def reports(*lines):
    return [{"t": at, "senders": {"1": {"received": received}}, "gap_ms": gap_ms} for at, received, gap_ms in lines]


class Pauses(unittest.TestCase):
    def test_a_long_pause_counts_once(self):
        self.assertEqual(pauses(reports((1, 5, 500), (2, 5, 1500), (3, 5, 2500), (4, 40, 3000))), [(0.5, 3.5)])

    def test_a_short_pause_does_not_count(self):
        self.assertEqual(pauses(reports((1, 5, 500), (2, 20, 900))), [])

    def test_a_pause_without_end_counts(self):
        self.assertEqual(pauses(reports((1, 5, 500), (2, 5, 1500))), [(0.5, 2)])

    def test_a_late_report_does_not_double_a_pause(self):
        self.assertEqual(pauses(reports((1, 5, 100), (2.5, 6, 1250), (3, 6, 1750), (4, 40, 2000))), [(1.25, 3.25)])


class Goals(unittest.TestCase):
    def misses(self, name, **result):
        return len(ROWS[name].goal.misses({**GOOD, **result}, control_s=12.5))

    def test_a_good_result_reaches_every_goal(self):
        self.assertEqual([name for name in ROWS if self.misses(name)], [])

    def test_a_limit_may_depend_on_the_control(self):
        self.assertEqual([self.misses("no-ring", standstill_s=each) for each in (17.5, 17.6)], [0, 1])

    def test_each_part_of_a_goal_can_be_missed(self):
        for name, result in (("loss-5", {"standstill_s": 6.1}), ("queue", {"median_ms": 20}), ("large", {"thrown_out": ["n1"]}),
                             ("flap", {"new_memberships": 1}), ("stutter", {"lost_quorum": ["n3"]}), ("no-ring", {"healthy_parted": True})):
            self.assertEqual(self.misses(name, **result), 1, name)


unittest.main()
