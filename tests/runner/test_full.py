#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs `tests/run --full` in pieces, in a small checkout of its own whose tests and stages only note that they have run."""
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile
import textwrap
import time
import unittest

from record import INHERITED, ROOT

REAL = ("run", "runner", "support/stages.sh", "lab/lib")
# A step notes its name, and then runs build/NAME.sh, if there is one.
STEP = '#!/bin/sh\ncd "$(dirname "$0")"; echo "$1" >>attempts; test ! -e "$1.sh" || . "./$1.sh"\n'
STUBS = {
    "build": "", "install-packages": "", "lab/ring/upgrade_build": "",
    "fuzz/run": "build/step fuzz", "cross/run": "build/step cross",
    "in-debian": 'case $* in bookworm*from_clone) build/step clone ;; bookworm*slow_law*) mkdir -p build/bookworm; : >build/bookworm/summary.txt; build/step law ;; esac',
    "support/host.sh": "lacks() { :; }", "support/suite.sh": "suite=${SUITE:-trixie}",
}
TESTS = {"release": {"one": "unit", "two": "unit", "three": "unit", "long": "soak"}, "asan": {"asan": "unit"}, "tsan": {"tsan": "unit"}}
ALL = ["one", "two", "three", "asan", "fuzz", "tsan", "cross", "clone", "law", "long"]
BREACH = "echo 'BREACH OF THE LAW: two votes'"
HANGS = "echo $$ >hangs.new; mv hangs.new hangs; exec sleep 100"


def wait_for(condition):
    deadline = time.monotonic() + 60
    while not condition():
        assert time.monotonic() < deadline, "waited in vain"
        time.sleep(0.05)


def is_gone(pid):
    try:
        return ") Z " in pathlib.Path(f"/proc/{pid}/stat").read_text()
    except OSError:
        return True


class Pieces(unittest.TestCase):
    def setUp(self):
        self.root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="diskhb-full-")))
        self.build, self.printed = self.root / "build", ""
        self.environment = {name: value for name, value in os.environ.items() if not INHERITED.fullmatch(name) and name != "DISKHB_SKIPS"}
        for name, text in STUBS.items():
            self.write(f"tests/{name}", f"#!/bin/sh\n{text}\n")
        for name in REAL:
            (shutil.copytree if (ROOT / "tests" / name).is_dir() else shutil.copy)(ROOT / "tests" / name, self.root / "tests" / name)
        self.write("tests/lab/lib/known.py", "")
        self.write(".gitignore", "/build/\n")
        self.write("source", "first")
        self.write("build/step", STEP)
        for folder, tests in TESTS.items():
            self.write(f"build/{folder}/CTestTestfile.cmake", "".join(
                f"add_test({name} {self.build}/step {name})\nset_tests_properties({name} PROPERTIES LABELS {label} RUN_SERIAL ON COST {9 - at} SKIP_RETURN_CODE 77)\n"
                for at, (name, label) in enumerate(tests.items())))
        self.git("init")
        self.commit()

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)
        (self.root / name).chmod(0o755)

    def git(self, *arguments):
        return subprocess.run(["git", "-C", self.root, "-c", "user.name=none", "-c", "user.email=none", *arguments],
                              capture_output=True, text=True, check=True).stdout

    def commit(self):
        self.git("add", ".")
        self.git("commit", "--allow-empty", "-m", "none")
        self.head = self.git("rev-parse", "HEAD")[:12]

    def start(self, *options, **steps):
        for name in ALL:
            self.write(f"build/{name}.sh", steps.get(name, ""))
        self.write("build/attempts", "")
        return subprocess.Popen([self.root / "tests/run", *options], env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                text=True, start_new_session=True)

    def expect(self, code, attempts, *options, **steps):
        """Runs a piece, in which the named steps run these scripts. Checks its exit code, and the steps that it has begun."""
        with self.start("--full", *options, **steps) as piece:
            self.printed = piece.communicate(timeout=120)[0]
        # Indented, or the runner of this test would take a planted breach for a real one.
        self.assertEqual((piece.returncode, (self.build / "attempts").read_text().split()), (code, attempts), "\n" + textwrap.indent(self.printed, "| "))

    def interrupt(self, number, is_ready=lambda: True, **steps):
        """Sends a signal to a piece when a step hangs. That step must end too."""
        with self.start("--full", **steps) as piece:
            try:
                wait_for(lambda: (self.build / "hangs").exists() and is_ready())
            finally:
                os.killpg(piece.pid, number)
            self.printed = piece.communicate(timeout=120)[0]
        wait_for(lambda: is_gone((self.build / "hangs").read_text().strip()))
        (self.build / "hangs").unlink()

    def assert_summary_has(self, *texts):
        for text in texts:
            self.assertIn(text, self.printed.rpartition("== summary")[2])

    def entries(self):
        return [json.loads(line) for line in (self.build / "full.jsonl").read_text().splitlines() if line.endswith("}")]

    def test_goes_on_after_a_kill_a_timeout_and_a_failure(self):
        self.interrupt(signal.SIGKILL, lambda: self.entries()[-1]["name"] == "release/two", two=HANGS)
        with open(self.build / "full.jsonl", "a") as file:
            file.write('\n{"kind": "passed", "name": "release/tw')
        self.interrupt(signal.SIGTERM, cross=HANGS, fuzz="sleep 2")
        self.assertEqual((self.build / "attempts").read_text().split(), ["three", "two", "asan", "fuzz", "tsan", "cross"])
        self.assert_summary_has("2 pieces", "5 tests and 3 stages passed", "\nNOT COMPLETE")
        self.expect(1, ["cross", "clone", "law", "long"], clone="exit 1", long="sleep 2; echo 'WRONG: it'; exit 1")
        self.assert_summary_has("FAILED: stage packages on Debian 12", "FAILED: release/long\n    WRONG: it\n    repeat: ", "2 failed", "\nNOT COMPLETE")
        self.expect(0, ["clone", "long"])
        self.assert_summary_has("4 pieces", f"with these sources, {self.head}: 6 tests and 6 stages passed (2 flaky), 0 skipped, 0 failed",
                                "FLAKY: release/long, 1 of 2 attempts failed\n    WRONG: it", f"\nCOMPLETE: all has passed with {self.head}.")
        self.assertGreaterEqual(self.printed.partition("4 pieces in ")[2][:7], "0:00:04")
        self.expect(0, [])

    def test_any_change_of_the_sources_or_the_settings_lets_tests_run_again(self):
        changes = (lambda: None, lambda: self.write("source", "second"), lambda: self.write("source", "third"), lambda: self.write("new", ""),
                   lambda: (self.root / "new").chmod(0o644), (self.root / "source").unlink, self.commit, self.commit,
                   lambda: self.environment.update(DISKHB_SOAK="1"))
        for change in changes:
            change()
            self.expect(0, ["long"], "--label", "soak")
        os.utime(self.root / "new")
        self.expect(0, [], "--label", "soak")
        self.assert_summary_has("\nNOT COMPLETE")

    def test_passes_with_other_sources_never_complete_a_run(self):
        self.expect(1, ALL, two="exit 1", tsan="exit 1")
        former = self.head
        self.commit()
        self.expect(0, ["two", "tsan"], "--trust-earlier")
        self.assert_summary_has(f"with these sources, {self.head}: 2 tests and 0 stages", f"with OTHER sources, {former}: 4 tests and 5 stages", "\nNOT COMPLETE")
        with open(self.build / "tsan/CTestTestfile.cmake", "a") as file:
            file.write(f"add_test(more {self.build}/step more)\nset_tests_properties(more PROPERTIES LABELS unit)\n")
        self.expect(0, ["one", "three", "asan", "fuzz", "more", "cross", "clone", "law", "long"])
        self.assert_summary_has("\nCOMPLETE")
        self.assertEqual(len({each["seed"] for each in self.entries() if "seed" in each}), 1)
        # A complete run ends its record, so the next release trusts nothing.
        self.commit()
        self.expect(0, ["long"], "--trust-earlier", "--label", "soak")
        self.assert_summary_has("1 piece in")

    def test_nothing_counts_after_an_edit_during_the_run(self):
        self.expect(1, ALL, fuzz="echo second >../source", cross="printf first >../source")
        self.assert_summary_has("edited during the run: 2 tests and 5 stages", "\nNOT COMPLETE")
        self.expect(0, ALL[4:])

    def test_a_skipped_test_is_named_and_tried_again(self):
        self.expect(0, ALL, long="echo no QEMU; exit 77", one="echo skipped: a part")
        self.assert_summary_has("SKIPPED: release/long\n    no QEMU", "PARTLY SKIPPED: release/one", "but for what is named as skipped")
        self.expect(1, ["long"], long="exit 1")
        self.assert_summary_has("PARTLY SKIPPED: release/one", "\nNOT COMPLETE")

    def test_a_breach_bars_all_runs_until_it_is_mended(self):
        self.expect(99, ["long"], "--label", "soak", long=BREACH + "; exit 99")
        for options in (), ("--mended",), ("--trust-earlier",), ("--soak", "--mended"):
            self.expect(99, [], *options)
            self.assert_summary_has(f"BREACH OF THE LAW: release/long, with {self.head}: two votes\n    repeat: ")
        self.write("source", "second")
        self.expect(99, [])
        self.expect(0, ALL, "--mended")
        self.assert_summary_has(f"MENDED BREACH: release/long, with {self.head}: two votes", "\nCOMPLETE")

    def test_the_sources_of_a_mended_breach_stay_barred(self):
        self.expect(99, ALL[:5], fuzz="exit 99")
        self.write("source", "second")
        self.expect(0, ["long"], "--mended", "--label", "soak")
        self.write("source", "first")
        self.expect(99, [], "--mended")
        self.assert_summary_has("BREACH OF THE LAW: stage libFuzzer")

    def test_they_stay_barred_in_a_later_record(self):
        self.expect(99, ["long"], "--label", "soak", long=BREACH + "; exit 99")
        self.write("source", "second")
        self.expect(0, ALL, "--mended")
        self.write("source", "third")
        self.expect(0, ["long"], "--label", "soak")
        self.write("source", "first")
        self.expect(99, [], "--mended")

    def test_a_breach_counts_after_an_unfinished_line(self):
        announces = """printf 'waiting'; PYTHONPATH=../tests/lab/lib python3 -B -c 'import law; exit(law.announce("two votes"))'"""
        self.expect(99, ["long"], "--label", "soak", long=announces)

    def test_a_skip_hides_no_failure(self):
        self.expect(1, ["long"], "--label", "soak", long="exit 1")
        self.expect(0, ["long"], "--label", "soak", long="exit 77")
        self.assert_summary_has("FAILED BEFORE IT WAS SKIPPED: release/long")

    def test_a_breach_survives_a_kill_before_its_test_has_ended(self):
        self.interrupt(signal.SIGKILL, lambda: self.entries()[-1]["kind"] == "breach", one=f"{BREACH}; {HANGS}")
        self.expect(99, [])

    def test_a_test_that_passes_may_show_a_planted_breach(self):
        self.expect(0, ["long"], "--label", "soak", long=f"{BREACH}; {BREACH}")
        self.expect(0, [], "--label", "soak")

    def test_refuses_a_second_piece_at_once(self):
        def second_is_refused():
            done = subprocess.run([self.root / "tests/run", "--full"], env=self.environment, capture_output=True, text=True, check=False)
            self.assertEqual((done.returncode, "another --full" in done.stderr), (1, True))
            return True

        self.interrupt(signal.SIGTERM, second_is_refused, one=HANGS)

    def test_names_the_command_on_another_system(self):
        self.environment["SUITE"] = "bookworm"
        self.expect(1, [], "--mended")
        self.assertIn("run: tests/in-debian trixie tests/run --full --mended\n", self.printed)

    def test_nothing_is_left_out_without_full(self):
        self.expect(0, ALL[:3], "--label", "unit")
        with self.start() as run:
            run.communicate(timeout=120)
        self.assertEqual((run.returncode, (self.build / "attempts").read_text().split()), (0, ALL[:3]))


if __name__ == "__main__":
    unittest.main()
