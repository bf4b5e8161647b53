#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests run_tests.py with small suites of its own. `Planted` needs root, and a build in DISKHB_BUILD.

    test_runner.py [Rules | Planted]
"""
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import textwrap
import unittest

import capacity

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parent.parent
BREACH = "echo 'BREACH OF THE LAW: two votes'; exit 99"
FAILS_ONCE = "test -e failed || { touch failed; echo 'WRONG: too late'; exit 1; }"
NEAR_MISS = "echo '  SLOW: it: 3 ms'; echo 'NEAR MISS: it'; exit 1"


class SuiteTest(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="diskhb-runner-")))
        self.text = ""
        self.printed = ""

    def add(self, name, label, script, properties=""):
        self.text += (f"add_test({name} sh -c [[echo {name} >>attempts; {script}]])\n"
                      f'set_tests_properties({name} PROPERTIES LABELS "{label}" SKIP_RETURN_CODE 77 {properties})\n')

    def expect(self, code, attempts, *options):
        """Runs the suite; checks the exit code, and which tests were started."""
        (self.folder / "CTestTestfile.cmake").write_text(self.text)
        (self.folder / "attempts").touch()
        done = subprocess.run([sys.executable, HERE / "run_tests.py", self.folder, *options], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=120, check=False)
        self.printed = done.stdout
        # Indented, or the runner of this test would take a planted breach for a real one.
        self.assertEqual((done.returncode, sorted((self.folder / "attempts").read_text().split())), (code, sorted(attempts)),
                         "\n" + textwrap.indent(done.stdout, "| "))

    def assert_summary_has(self, *texts):
        summary = self.printed.rpartition(f"{self.folder}:")[2]
        for text in texts:
            self.assertIn(text, summary)

    def commands(self):
        """The commands that the summary gives to repeat tests."""
        return re.findall(r"^    repeat: (.*)", self.printed, re.M)


def paste(command):
    """Runs a command as in a shell at the root of the checkout."""
    return subprocess.run(["bash", "-c", command], cwd=ROOT, capture_output=True, text=True, timeout=60, check=False)


class Rules(SuiteTest):
    def test_repeats_a_cluster_test_once_and_lists_it_as_flaky(self):
        self.add("good", "lab", "true")
        self.add("shaky", "lab", FAILS_ONCE)
        self.expect(0, ["good", "shaky", "shaky"])
        self.assert_summary_has("FLAKY: shaky\n    WRONG: too late")

    def test_fails_after_the_second_attempt(self):
        self.add("bad", "admin", "exit 1")
        self.expect(1, ["bad", "bad"])
        self.assert_summary_has("FAILED: bad")

    def test_never_repeats_a_deterministic_test(self):
        labels = ["unit", "sim", "model", "mutants", "fuzz"]
        for label in labels:
            self.add(label, label, "exit 1")
        self.expect(1, labels)

    def test_repeats_nothing_after_many_failures(self):
        names = [f"bad{number}" for number in range(6)]
        for name in names:
            self.add(name, "admin", "exit 1")
        self.expect(1, names)

    def test_near_misses_are_repeated_alone_and_do_not_count_as_many_failures(self):
        near, bad = ([f"{word}{number}" for number in range(count)] for word, count in (("near", 7), ("bad", 5)))
        for name in near:
            self.add(name, "admin", f"mkdir {name} 2>/dev/null && {{ {NEAR_MISS}; }}; mkdir alone && sleep 0.1 && rmdir alone")
        for name in bad:
            self.add(name, "admin", "exit 1")
        self.expect(1, 2 * (near + bad))
        self.assert_summary_has("7 flaky, 5 failed", "FLAKY: near0\n    SLOW: it: 3 ms")

    def test_a_second_near_miss_fails(self):
        self.add("slow", "admin", NEAR_MISS)
        self.expect(1, ["slow", "slow"])
        self.assert_summary_has("FAILED: slow\n    SLOW: it: 3 ms")

    def test_a_near_miss_hides_no_breach(self):
        self.add("broken", "admin", "echo 'NEAR MISS: it'; " + BREACH)
        self.expect(99, ["broken"])

    def test_a_drawn_test_is_repeated_and_replayed_with_its_seed(self):
        (self.folder / "program").write_text(f'echo "$@" >>{self.folder}/drawn; exit 1')
        choices = " ".join(f'"{self.folder}/program --ids {number}"' for number in range(500))
        self.text = f"add_test(drawn {HERE}/draw sh {choices})\nset_tests_properties(drawn PROPERTIES LABELS admin)\n"
        self.expect(1, [])
        (command,) = self.commands()
        seed = re.search(r"DISKHB_DRAW_SEED=(\d+) draws: ", self.printed)[1]
        self.assertIn(f"DISKHB_DRAW_SEED={seed} ", command)
        self.assertEqual(paste(command).returncode, 1)
        self.assertEqual((self.folder / "drawn").read_text(), 3 * f"--ids {int(seed) % 500}\n")

    def test_consecutive_seeds_draw_all_choices(self):
        drawn = [paste(f"DISKHB_DRAW_SEED={seed} tests/runner/draw printf '%s, a b' c d") for seed in ("08", "9", "10", "x")]
        self.assertEqual([(each.returncode, each.stdout.partition("\n")[2]) for each in drawn], [(0, "d"), (0, "a,b,"), (0, "c"), (2, "")])

    def test_each_mutant_is_a_test(self):
        self.text = paste(f"tests/mutants/run --build {self.folder} --ctest").stdout
        (self.folder / "CTestTestfile.cmake").write_text(self.text)
        listed = re.findall(r"#\d+: mutants\.(\S+)", paste(f"ctest --test-dir {self.folder} -N -L '^soak$'").stdout)
        self.assertEqual(sorted(listed), sorted(path.stem for path in (ROOT / "tests/mutants/cases").iterdir()))

    def test_a_crash_or_a_timeout_fails_whatever_the_test_prints(self):
        forged = r"printf '\r1/3 Test #1: crash ....   Passed    0.01 sec\n\377'"
        self.add("crash", "unit", f"{forged}; kill -SEGV $$")
        self.add("hang", "unit", "exec sleep 100", "TIMEOUT 1")
        self.add("name.with/odd+signs", "unit", "printf 'skipped: no end of line'")
        self.expect(1, ["crash", "hang", "name.with/odd+signs"])
        self.assert_summary_has("1 passed, 0 skipped, 0 flaky, 2 failed", "FAILED: crash", "FAILED: hang", "PARTLY SKIPPED: name.with/odd+signs")

    def test_reads_the_results_that_depend_on_the_output(self):
        self.add("lacking", "unit", "echo other", 'PASS_REGULAR_EXPRESSION "wanted"')
        self.add("having", "unit", "echo unwanted", 'FAIL_REGULAR_EXPRESSION "unwanted"')
        self.add("absent", "unit", "echo left out", 'SKIP_REGULAR_EXPRESSION "left out"')
        self.expect(1, ["lacking", "having", "absent"])
        self.assert_summary_has("0 passed, 1 skipped, 0 flaky, 2 failed", "FAILED: lacking\n    other", "SKIPPED: absent\n    left out")

    def test_a_breach_ends_running_tests_and_starts_no_more(self):
        self.add("running", "admin", "trap 'touch cleaned; exit' TERM; touch runs; while :; do sleep 0.05 & wait; done 2>/dev/null")
        self.add("broken", "admin", "until test -e runs; do sleep 0.05; done; " + BREACH)
        self.add("later", "lab", "true")
        self.expect(99, ["running", "broken"])
        self.assert_summary_has("BREACH OF THE LAW: broken: two votes")
        self.assertTrue((self.folder / "cleaned").exists())

    def test_a_breach_counts_before_a_timeout_and_in_a_second_attempt(self):
        self.add("broken", "admin", FAILS_ONCE + "; echo 'BREACH OF THE LAW: two votes'; exec sleep 100", "TIMEOUT 2")
        self.expect(99, ["broken", "broken"])

    def test_prints_a_command_that_repeats_a_failed_flaky_or_breaching_test(self):
        shows = 'echo "$WORDS" >shown; '
        for label, script, code, attempts in (("unit", "exit 1", 1, 1), ("sim", "exit 1", 1, 1), ("admin", "exit 1", 1, 2),
                                              ("lab", FAILS_ONCE, 0, 2), ("lab", BREACH, 99, 1)):
            with self.subTest(label=label, code=code):
                self.text = ""
                (self.folder / "attempts").write_text("")
                self.add("good", label, "true")
                self.add("bad", label, shows + script, """ENVIRONMENT "WORDS=it's two" """)
                self.expect(code, ["good", *["bad"] * attempts])
                (self.folder / "shown").unlink()
                (command,) = self.commands()
                self.assertEqual(paste(command).returncode, code)
                self.assertEqual((self.folder / "shown").read_text(), "it's two\n")

    def test_the_command_of_a_script_is_its_file_with_its_arguments(self):
        self.text = (f"add_test(lab.none {ROOT}/tests/support/if-possible {ROOT}/tests/lab/run --ids 7,9 ring/test_none.py 3)\n"
                     "set_tests_properties(lab.none PROPERTIES LABELS lab ENVIRONMENT "
                     f'"DISKHB_BUILD={ROOT}/build/release;DISKHB_NEEDS=sh;DISKHB_LAB_SEALED=1")\n')
        self.expect(1, [])
        (command,) = self.commands()
        self.assertRegex(command, r"^(\w+=\S* )*DISKHB_LAB_SEALED=1 tests/lab/run --ids 7,9 ring/test_none.py 3$")
        self.assertNotRegex(command, "DISKHB_BUILD|DISKHB_NEEDS")
        self.assertIn("there is no test", paste(command).stderr)

    def test_lists_a_skipped_test_with_its_reason(self):
        self.add("absent", "unit", "echo needs root; exit 77")
        self.expect(0, ["absent"])
        self.assert_summary_has("SKIPPED: absent\n    needs root")

    def test_a_skip_fails_unless_it_is_listed(self):
        scripts = {"whole": "exit 77", "part": "echo skipped: a part", "case": "echo 'OK (skipped=1)'"}
        for name, script in scripts.items():
            self.add(name, "admin", script)
        for missing in None, *scripts:
            (self.folder / "attempts").write_text("")
            (self.folder / "skips").write_text("".join(f"{'# ' * (name == missing)}{name}  # why\n" for name in scripts))
            self.expect(1 if missing else 0, scripts, "--skips", self.folder / "skips")
            self.assert_summary_has(f"FAILED: {missing} may not" if missing else "PARTLY SKIPPED: part")

    def test_shows_only_failures_and_logs_all_results(self):
        self.add("good", "unit", "true")
        self.add("bad", "unit", "echo the cause; exit 1")
        self.expect(1, ["good", "bad"])
        shown = self.printed.rpartition(f"{self.folder}:")[0]
        self.assertEqual([text in shown for text in ("2 of 2", "the cause", "good")], [True, True, False])
        self.assertRegex((self.folder / "tests.log").read_text(), "good .* Passed")

    def test_fails_if_a_program_is_missing(self):
        self.text = "add_test(unbuilt ./unbuilt)\n"
        self.expect(1, [])

    def test_selects_by_label(self):
        self.add("quick", "admin;quick", "true")
        self.add("long", "admin;quick;soak", "true")
        self.add("other", "admin", "true")
        self.expect(1, [], "--label", "misspelt")
        self.expect(0, ["quick"], "--label", "unit|quick", "--without", "soak")

    def test_gives_a_slow_or_busy_machine_fewer_shares(self):
        rate = capacity.REFERENCE_RATE
        self.assertEqual([capacity.shares_of(rates) for rates in ([3 * rate, rate], [rate / 2, rate], [1])], [20, 15, 1])


@unittest.skipIf(os.geteuid() != 0, "the lab needs root")
class Planted(SuiteTest):
    def test_a_second_vote_fails_the_run_at_its_first_attempt(self):
        self.add("planted", "lab", f"exec {HERE.parent}/lab/run quorum/test_split.py planted")
        self.expect(99, ["planted"])
        self.assert_summary_has("planted: two partitions were quorate at one instant")


if __name__ == "__main__":
    unittest.main()
