# SPDX-License-Identifier: BSD-3-Clause
"""How tests/faults counts a standstill and judges a row; without a cluster."""
import contextlib
import io
import unittest
from types import SimpleNamespace

import config
import known
import law
import table
from meter import GrantWatch, pauses
from rows import ROWS
from stream import gaps
from watch import State

GOOD = {"standstill_s": 1.7, "median_ms": 2, "new_memberships": 0, "thrown_out": [], "healthy_parted": False, "lost_quorum": [],
        "stale_quorum_s": 0, "longest_pause_s": 0.5}
CONTROL = {**GOOD, "standstill_s": 12.5}


class Pauses(unittest.TestCase):
    def test_a_long_pause_counts_once(self):
        self.assertEqual(pauses([0.25, 0.5, 3.5, 3.75], 0, 4), [(0.5, 3.5)])

    def test_a_cluster_that_delivers_once_in_a_while_stands_still(self):
        self.assertAlmostEqual(sum(end - begin for begin, end in pauses([0.9 * n for n in range(20)], 0, 9)), 9)

    def test_a_short_gap_is_no_pause(self):
        self.assertEqual((gaps([0.25], 0, 0.4), pauses([0.25], 0, 0.4)), ([(0, 0.25), (0.25, 0.4)], []))

    def test_a_pause_without_end_counts(self):
        self.assertEqual(pauses([0.25, 0.5], 0, 2), [(0.5, 2)])

    def test_only_the_time_of_the_fault_counts(self):
        self.assertEqual(pauses([0, 9], 1, 2), [(1, 2)])


class Grants(unittest.TestCase):
    def test_two_quorate_partitions_outside_a_sync_phase_end_the_scenario(self):
        def breaches(sync_ring):
            watch = GrantWatch.__new__(GrantWatch)
            watch.lab, watch.judged_since_ns = SimpleNamespace(nodes=[SimpleNamespace(id=each) for each in (1, 2)]), 0
            watch.history = lambda node: [State(1, True, True, f"{node.id}.5", (node.id,), sync_ring * (node.id == 1))]
            return len(watch.breaches())
        self.assertEqual([breaches("1.5"), breaches("1.9")], [1, 0])


class Control(unittest.TestCase):
    def test_it_has_no_timer_of_ours(self):
        self.assertNotRegex(config.default_conf([1, 2, 3]), "token|knet_(ping|pong|mtu|link)|join|consensus|interface|ring1")

    def test_a_tuned_row_does_not_share_it(self):
        self.assertNotEqual(ROWS["cut"].control_key(), ROWS["cut+tuned"].control_key())


class ExitCode(unittest.TestCase):
    def code(self, name, listed=(), control=CONTROL, **result):
        with contextlib.redirect_stderr(io.StringIO()):
            return table.exit_code([table.judge(ROWS[name], {"diskhb": {**GOOD, **result}, "control": control}, listed)])

    def test_a_loss_of_quorum_is_a_breach_unless_the_control_shares_it(self):
        self.assertEqual([self.code("cut", control={**CONTROL, "lost_quorum": each}, lost_quorum=["n3"]) for each in ([], ["n2"], ["n3"])],
                         [law.EXIT_CODE, law.EXIT_CODE, 1])

    def test_a_known_failure_covers_only_its_rule_and_its_row(self):
        listed = [known.Failure("standstill", "row loss-10", "a cause")]
        self.assertEqual([self.code("loss-10", listed, standstill_s=50), self.code("loss-10+tuned", listed, standstill_s=50),
                          self.code("loss-10", listed, standstill_s=50, median_ms=900)], [0, 1, 1])

    def test_a_stale_quorum_is_a_breach_unless_it_is_listed_and_ends_in_time(self):
        listed = [known.Failure("stale quorum", "row cut", "a cause")]
        self.assertEqual([self.code("cut", stale_quorum_s=0.03), *(self.code("cut", listed, stale_quorum_s=each) for each in (0.03, 30))],
                         [law.EXIT_CODE, 0, law.EXIT_CODE])

    def test_a_miss_in_one_of_several_runs_stays(self):
        runs = [table.judge(ROWS["cut"], {"diskhb": {**GOOD, "longest_pause_s": each}, "control": CONTROL}, ()) for each in (0.1, 2, 0.2)]
        merged = table.median_of(runs)
        self.assertEqual((merged["diskhb"]["longest_pause_s"], table.exit_code([merged])), (0.2, 1))

    def test_a_row_without_its_control_fails(self):
        self.assertEqual(self.code("cut", control=None), 1)
        self.assertEqual(self.code("cut", control=None, lost_quorum=["n3"]), law.EXIT_CODE)

    def test_the_control_excuses_no_longer_stale_quorum_than_its_own(self):
        self.assertEqual([self.code("cut", control={**CONTROL, "stale_quorum_s": 3}, stale_quorum_s=each) for each in (3, 4)], [0, law.EXIT_CODE])


class Goals(unittest.TestCase):
    def misses(self, name, **result):
        return len(ROWS[name].goal.misses({**GOOD, **result}, CONTROL))

    def test_a_good_result_reaches_every_goal(self):
        self.assertEqual([name for name in ROWS if self.misses(name)], [])

    def test_a_limit_may_depend_on_the_control(self):
        self.assertEqual([self.misses("no-ring", standstill_s=each) for each in (17.5, 17.6)], [0, 1])

    def test_each_part_of_a_goal_can_be_missed(self):
        for name, result in (("loss-5", {"standstill_s": 6.1}), ("queue", {"median_ms": 20}), ("large", {"thrown_out": ["n1"]}),
                             ("cut", {"longest_pause_s": 1}),
                             ("flap", {"new_memberships": 1}), ("stutter", {"lost_quorum": ["n3"]}), ("no-ring", {"healthy_parted": True})):
            self.assertEqual(self.misses(name, **result), 1, name)


unittest.main()
