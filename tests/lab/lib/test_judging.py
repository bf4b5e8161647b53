# SPDX-License-Identifier: BSD-3-Clause
"""Tests what the lab counts as a breach, as a failure, and as a near miss. Needs no cluster."""
import contextlib
import io
import os
import subprocess
import time
import types
import unittest

import law
from lab import SOURCE
from quorum_scenario import Case
from scenario import Report
from stalls import NEAR_MISS, StallWatch, Tick
from stream import Stream
from watch import State

FAULTS = ("lost", "duplicated", "reordered", "corrupt")
NO_FAULTS = dict.fromkeys(FAULTS, 0)


class Quiet(unittest.TestCase):
    def setUp(self):
        self.printed = self.enterContext(contextlib.redirect_stdout(io.StringIO()))


class PromisedTimes(Quiet):
    def verdict(self, took_ms, *ticks, is_right=True):
        """The exit code after a wait with a limit of 1 s, which began at 100 s, and whether it is told as a near miss."""
        report = Report("test")
        report.stalls.ticks = list(ticks)
        with contextlib.redirect_stdout(io.StringIO()) as printed:
            report.expect_within("it", took_ms, 1000, until=100 + took_ms / 1000)
            report.check(is_right, "another check")
            return report.conclude(), f"\n{NEAR_MISS}" in printed.getvalue()

    def test_fails_above_the_limit_and_is_near_up_to_twice_that(self):
        self.assertEqual([self.verdict(ms) for ms in (1000, 1001, 2000, 2001)], [(0, False), (1, True), (1, True), (1, False)])

    def test_is_no_near_miss_beside_another_failure(self):
        self.assertEqual(self.verdict(1001, is_right=False), (1, False))

    def test_is_near_after_a_stall_during_the_wait(self):
        self.assertEqual(self.verdict(2500, Tick(101, 101.7, 0)), (1, True))
        self.assertEqual(self.verdict(2500, *(Tick(100 + n / 20, 100.05 + n / 20, 25) for n in range(40))), (1, True))

    def test_is_not_near_after_an_earlier_later_or_short_one(self):
        for tick in Tick(98, 100.1, 0), Tick(103, 105, 0), Tick(101, 101.2, 100):
            self.assertEqual(self.verdict(2500, tick), (1, False), tick)

    def test_sees_a_real_stall(self):
        watch, since = StallWatch(), time.monotonic()
        watch.start()
        subprocess.run(["sh", "-c", f"sleep 0.1; kill -STOP {os.getpid()}; sleep 0.8; kill -CONT {os.getpid()}"], check=True)
        self.assertIn("not scheduled", watch.during(since, time.monotonic()))


class Messages(Quiet):
    def breaches(self, *lines):
        stream = Stream(types.SimpleNamespace(nodes=[], witnesses=[], binary=str))
        for line in lines:
            stream.judge(1, line)
        return stream.breaches()

    def test_each_fault_is_a_breach_while_the_stream_runs(self):
        for key in FAULTS:
            self.assertTrue(self.breaches(second(**{key: 1})), key)
        self.assertFalse(self.breaches(second()))

    def test_a_sender_that_was_away_may_have_gaps(self):
        self.assertFalse(self.breaches(members(joined=[2]), members(left=[2]), members(joined=[2]), second(lost=5)))

    def test_no_absence_excuses_damage(self):
        for key in FAULTS[1:]:
            self.assertTrue(self.breaches(members(left=[2]), members(joined=[2]), second(**{key: 1})), key)

    def test_no_other_change_excuses_a_gap(self):
        self.assertTrue(self.breaches(members(joined=[2]), second(lost=5), members(left=[2]), members(joined=[2])))
        self.assertTrue(self.breaches(members(left=[3]), members(joined=[3]), second(lost=5)))

    def test_a_verdict_is_a_breach_within_one_membership(self):
        verdict = {**NO_FAULTS, "lost": 1, "sent": 1, "expected": 1, "complete": True, "membership_changes": 0,
                   "latency_us_p50": 0, "latency_us_p99": 0, "latency_us_max": 0}
        self.assertRaises(law.Breach, Report("test").check_exact, verdict)
        report = Report("test")
        report.check_exact({**verdict, "membership_changes": 1})
        self.assertEqual((len(report.problems), report.breaches), (1, []))
        self.assertRaises(law.Breach, Report("test").check_exact, {**verdict, "membership_changes": 1, "corrupt": 1})


class Quorum(Quiet):
    def problems(self, nodes, *remaining):
        """The problems if a node has no quorum among the remaining ones."""
        case = Case.__new__(Case)
        case.lab, case.report = types.SimpleNamespace(nodes=range(nodes)), Report("test")
        case.watch = types.SimpleNamespace(history=lambda _: [State(1, True, False, "1.2", remaining)])
        case.check_always_quorate([types.SimpleNamespace(name="n1")], 0)
        return case.report.problems

    def test_a_loss_is_a_breach_where_corosync_alone_keeps_it(self):
        self.assertRaises(law.Breach, self.problems, 3, 1, 2)
        self.assertRaises(law.Breach, self.problems, 2, 1)
        self.assertRaises(law.Breach, Report("test").check_unshaken, {"membership_changes": 0, "quorum_losses": 1})

    def test_any_other_loss_is_a_failure(self):
        self.assertTrue(self.problems(3, 1))
        self.assertTrue(self.problems(4, 1, 2))


class Shell(unittest.TestCase):
    def test_a_breach_ends_the_script_in_the_same_way(self):
        script = '. "$root/tests/support/checks.sh"; check_law one true; check_law two false; echo later'
        done = subprocess.run(["bash", "-c", script], env={**os.environ, "root": SOURCE}, capture_output=True,
                              text=True, check=False)
        self.assertEqual(done.returncode, law.EXIT_CODE)
        self.assertTrue(done.stdout.endswith(f"\n{law.MARK}not true: two\n"))


def second(**faults):
    return {"event": "second", "senders": {"2": {**NO_FAULTS, **faults}}}


def members(left=(), joined=()):
    return {"event": "members", "left": [{"node": each} for each in left], "joined": [{"node": each} for each in joined]}


if __name__ == "__main__":
    unittest.main()
