# SPDX-License-Identifier: BSD-3-Clause
"""Gives made-up records to the real rules, judge and runner, in place of those of a cluster and its control.

    test_judge.py [CASE]     with a case, it ends as tests/faults would
"""
import argparse
import contextlib
import io
import json
import pathlib
import subprocess
import sys
import tempfile
import unittest
from unittest import mock

import campaign
import known
import law
import rules
import story
from lab import SOURCE
from made_up import APART, CUT, DEATH, GAP, NO_QUORUM, NO_RING, NOW, fault, record, stale, state
from play import entry_of, without_quorum
from record import WRONG
from rows import ROWS, TWO_QUORATE
from trial import RUN, Trials


def wrong_messages(at, sender, **counts):
    return {**record(), "books": [{"at": at, "sender": sender, "receiver": 2, **dict.fromkeys(WRONG, 0), **counts}]}


def gap(*events):
    return record([fault("corosync", 1)], GAP, events, disk=["disk0"])


def stale_for(seconds):
    return record([CUT, NO_RING], stale(seconds), disk=["disk0"])


GRANTS = record([CUT, NO_RING], {**APART, 1: [state(107, [1]), state(107.01, [1], False)]}, disk=["disk0"])
DEAD_DAEMON = record([CUT, NO_RING, fault("diskhb-quorumd", 1)], stale(20), disk=["disk0"])
# What the cluster and its control have recorded.
CASES = {"a majority loses quorum": (gap(DEATH), record()),
         "damage beside an unrelated loss": (wrong_messages(12, 1, corrupt=500), wrong_messages(95, 3, lost=1)),
         "quorate in a sync phase for 30 s": (stale_for(30), record([CUT], APART, rings=[]))}


def exit_code(ours, control, listed, overload=None):
    def play(_trials, _story, _folder, *options):
        made = control if "--control" in options else ours
        return made and json.loads(json.dumps({
            "violations": [{**entry_of(made, each, each.at or NOW), "overload": overload}
                           for each in rules.throughout(made) + rules.at_rest(made, NOW)],
            "without_quorum": without_quorum(made), "is_complete": "broken" not in made, "rests": {}, "seen": [], "seconds": 0}))
    arguments = argparse.Namespace(daemons="", known=listed, jobs=1, minutes=None, shrink=False, json=False)
    with tempfile.TemporaryDirectory() as folder, mock.patch.object(Trials, "play", play), mock.patch("campaign.LOGS", folder):
        return campaign.run(iter([story.draw(0)]), arguments)


class Judge(unittest.TestCase):
    def setUp(self):
        self.printed = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(contextlib.redirect_stderr(io.StringIO()))

    def expect(self, code, ours, control, listed=(), overload=None):
        self.assertEqual(exit_code(ours, control, listed, overload), code)

    def test_each_case_ends_the_run_at_its_first_attempt(self):
        for case in CASES:
            with self.subTest(case), tempfile.TemporaryDirectory() as name:
                folder = pathlib.Path(name)
                (folder / "CTestTestfile.cmake").write_text(
                    f"add_test(story sh -c [[echo >>attempts; exec {RUN} stories/test_judge.py '{case}']])\n"
                    "set_tests_properties(story PROPERTIES LABELS admin)\n")
                done = subprocess.run([f"{SOURCE}/tests/runner/run_tests.py", folder], capture_output=True, check=False)
                self.assertEqual((done.returncode, (folder / "attempts").read_text()), (law.EXIT_CODE, "\n"))

    def test_the_control_excuses_only_the_same_loss_in_the_same_act(self):
        ours = wrong_messages(12, 1, lost=1)
        self.expect(0, ours, wrong_messages(20, 1, lost=1))
        for control in wrong_messages(95, 1, lost=1), wrong_messages(12, 3, lost=1), wrong_messages(12, 1, corrupt=1), None:
            self.expect(law.EXIT_CODE, ours, control)

    def test_the_control_excuses_neither_damage_nor_two_grants(self):
        for made in GRANTS, *(wrong_messages(12, 1, lost=1, **{key: 1}) for key in ("corrupt", "duplicated", "reordered")):
            self.expect(law.EXIT_CODE, made, made)

    def test_a_loss_of_quorum_is_shared_only_by_the_same_nodes_at_that_time(self):
        def control(at, *nodes):
            return record(later={node: [state(at, [node], False), state(at + 1, [1, 2, 3])] for node in nodes})
        self.expect(0, gap(DEATH), control(107, 2, 3))
        self.expect(law.EXIT_CODE, gap(DEATH), control(107, 2))
        self.expect(law.EXIT_CODE, gap(DEATH), control(20, 2, 3))
        self.expect(law.EXIT_CODE, gap(DEATH), control(130, 2, 3))

    def test_an_overload_explains_only_a_time_and_still_fails(self):
        never = record([fault("corosync", 1)], disk=["disk0"]) | {"states": {str(node): states for node, states in NO_QUORUM.items()}}
        for made in gap(DEATH), never, stale_for(30), GRANTS, wrong_messages(12, 1, lost=1), wrong_messages(12, 1, corrupt=1):
            self.expect(law.EXIT_CODE, made, record(), overload="a stall")
        self.expect(1, stale_for(3), record(), overload="a stall")

    def test_a_little_in_the_control_does_not_excuse_much(self):
        self.expect(0, stale_for(4), stale_for(3))
        self.expect(law.EXIT_CODE, stale_for(80), stale_for(3))
        self.expect(law.EXIT_CODE, wrong_messages(12, 1, lost=5000), wrong_messages(12, 1, lost=1))

    def test_a_violation_that_is_no_breach_fails(self):
        self.expect(1, record([CUT], APART), record([CUT], APART, rings=[]))

    def test_a_lab_that_breaks_fails_and_hides_no_breach(self):
        self.expect(1, None, None)
        self.expect(1, record() | {"broken": True}, None)
        self.expect(1, DEAD_DAEMON, None, [known.Failure(rules.STALE_QUORUM, rules.NO_DAEMON, "a cause")])
        self.expect(law.EXIT_CODE, GRANTS | {"broken": True}, None)

    def test_a_known_failure_is_printed_and_covers_only_its_rule_and_its_act(self):
        listed = [known.Failure(rules.STALE_QUORUM, rules.NO_DAEMON, "a cause")]
        self.expect(0, DEAD_DAEMON, record(), listed)
        self.assertIn("KNOWN FAILURE: stale quorum; a quorum daemon dies or hangs: a cause", self.printed.getvalue())
        self.expect(law.EXIT_CODE, stale_for(20), record(), listed)
        self.expect(law.EXIT_CODE, DEAD_DAEMON, record(), [known.Failure(rules.NO_QUORUM, rules.NO_DAEMON, "a cause")])


class KnownFailures(unittest.TestCase):
    def read(self, text):
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder, "known.toml")
            path.write_text(text)
            return known.failures(path, ["a"])

    def test_each_listed_act_exists(self):
        known.failures(acts=[*rules.ACTS, *(f"row {name}" for name in ROWS)])
        self.assertRaisesRegex(ValueError, "no act 'b'", self.read, '[[failure]]\nrules = ["standstill"]\nacts = ["b"]\ncause = "c"')

    def test_damage_and_two_grants_cannot_be_listed(self):
        for rule in rules.DAMAGE, rules.LOST_MESSAGES, rules.TWO_GRANTS, rules.TWO_VOTES, rules.MESSAGES, TWO_QUORATE:
            self.assertRaisesRegex(ValueError, f"lists '{rule}'", self.read, f'[[failure]]\nrules = ["{rule}"]\nacts = ["a"]\ncause = "c"')

    def test_an_entry_needs_rule_act_and_cause(self):
        lines = ["[[failure]]", 'rules = ["standstill"]', 'acts = ["a"]', 'cause = "c"']
        self.assertEqual((self.read(""), self.read("\n".join(lines))), ([], [known.Failure("standstill", "a", "c")]))
        for missing in lines:
            self.assertRaises(ValueError, self.read, "\n".join(line for line in lines if line != missing))


if sys.argv[1:] and sys.argv[1] in CASES:
    sys.exit(exit_code(*CASES[sys.argv[1]], known.failures()))
unittest.main()
