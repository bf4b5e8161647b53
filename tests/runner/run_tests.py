#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the CTest tests of a build folder, for tests/run and .ci/run. No other place repeats a test.

Tests that compute run first, then those that depend on time, so that the former cannot stall the
latter. The exit code is 0, 1, or 99 after a breach of the law. tests/runner/README.md has the rules.
"""
import argparse
import contextlib
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import time
from dataclasses import dataclass
from xml.etree import ElementTree

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "lab/lib"))

import capacity  # noqa: E402
import law  # noqa: E402
from lab import BASE, remove_abandoned  # noqa: E402
from sandbox import is_running  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
# What makes no difference to a test that is started by hand at the root.
USUAL_SETTINGS = {f"DISKHB_BUILD={ROOT}/build/release", "PYTHONDONTWRITEBYTECODE=1"}
# What the caller of the runner can set to change a test.
INHERITED = re.compile(r"DISKHB_(SOAK|CHANGED|\w*SEEDS?|LAB_\w+)|GTEST_\w+")
TIMED = "^(lab|timed)$"
# All other tests are deterministic: a second attempt could only hide their failure.
REPEATABLE = {"lab", "admin"}
# More failures are no accident.
REPEATS_MAX = 5
CLEANUP_S = 90
PROGRESS_S = 20
REASON = re.compile(r"WRONG: |: FAILED: |^FAILED |^FAIL: |^ERROR: |^\[  FAILED  \]|the machine stalled: |SUMMARY: ")
# How a test that passes says that it has left a part out: our scripts, unittest and GoogleTest.
SKIPPED_PART = re.compile(r" *skipped: |OK \(.*skipped=|\[  SKIPPED \]")


@dataclass(frozen=True)
class Result:
    """One attempt of a test; `outcome` is passed, skipped or failed."""
    name: str
    outcome: str
    seconds: float
    lines: list

    def describe(self):
        """The name, and the lines that most likely say why the test has not passed."""
        reasons = [line for line in self.lines if REASON.search(line) or SKIPPED_PART.match(line)][:5] or self.lines[-2:]
        return [self.name, *("    " + line.strip()[:300] for line in reasons)]


def read_results(path):
    """The results in a JUnit file of CTest."""
    results = []
    for case in ElementTree.parse(path).iter("testcase"):
        # CTest also calls a test skipped if its program or its fixture is missing.
        is_skipped = any(each.get("message", "").startswith("SKIP_") for each in case.iter("skipped"))
        outcome = "passed" if case.get("status") == "run" else "skipped" if is_skipped else "failed"
        results.append(Result(case.get("name"), outcome, float(case.get("time")),
                              case.findtext("system-out", "").rstrip().splitlines()))
    return results


def command_of(test):
    """The shell command that repeats a test of CTest's list, from the root of the checkout."""
    properties = {each["name"]: each["value"] for each in test.get("properties", [])}
    settings = [f"{name}={value}" for name, value in os.environ.items() if INHERITED.fullmatch(name)]
    settings = dict(each.split("=", 1) for each in settings + properties.get("ENVIRONMENT", []) if each not in USUAL_SETTINGS)
    words = test["command"]
    if words[0] == f"{ROOT}/tests/support/if-possible" and "namespaces" not in settings.get("DISKHB_NEEDS", "").split():
        words = words[1:]  # it would only decide whether to skip the test
        settings.pop("DISKHB_NEEDS", None)
    # Our scripts find their files from anywhere. Other programs may need those of their folder.
    stays = words[0].startswith(f"{ROOT}/tests/")
    if stays:
        words = [os.path.relpath(words[0], ROOT), *words[1:]]
    line = " ".join([*(f"{name}={shlex.quote(value)}" for name, value in settings.items()), shlex.join(words)])
    return line if stays else f"(cd {shlex.quote(properties['WORKING_DIRECTORY'])} && {line})"


def group_members(group):
    """The running processes of a process group."""
    found = []
    for entry in filter(str.isdigit, os.listdir("/proc")):
        with contextlib.suppress(ProcessLookupError):
            if os.getpgid(int(entry)) == group and is_running(entry):
                found.append(entry)
    return found


def end_group(group):
    """Ends CTest and its tests. They get time to clean up."""
    for number in signal.SIGTERM, signal.SIGKILL:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(group, number)
        deadline = time.monotonic() + CLEANUP_S
        while group_members(group) and time.monotonic() < deadline:
            time.sleep(0.1)


class Suite:
    """The selected tests of a build folder."""

    def __init__(self, folder, label, without, exclude):
        self.folder = folder
        self.ctest = ["ctest", "--test-dir", folder, *(["-L", f"^({label})$"] if label else []),
                      *(["-E", exclude] if exclude else [])]
        self.without = [f"^({without})$"] if without else []
        listed = subprocess.run([*self.command(), "--show-only=json-v1"], stdout=subprocess.PIPE, check=True).stdout
        self.tests = {test["name"]: test for test in json.loads(listed)["tests"]}
        self.labels = {name: {label for each in test.get("properties", []) if each["name"] == "LABELS" for label in each["value"]}
                       for name, test in self.tests.items()}
        self.log = folder / "tests.log"
        self.log.write_text("")

    def command(self, *without):
        """CTest for the selected tests, without those that have one of these labels."""
        excluded = "|".join([*self.without, *without])
        return [*self.ctest, *(["-LE", excluded] if excluded else [])]

    def how_to_repeat(self, name):
        """The line of the summary with the command of a test; none if CTest has not found its program."""
        test = self.tests.get(name, {})
        return [f"    repeat: {command_of(test)}"] if "command" in test else []

    def run(self, argv, shares):
        """Runs CTest; returns its results. Raises law.Breach as soon as a test reports one."""
        junit = self.folder / "tests.xml"
        junit.unlink(missing_ok=True)
        argv = [*argv, "-j", str(shares), "--output-on-failure", "--output-junit", junit,
                "--test-output-size-passed", "1000000", "--test-output-size-failed", "1000000"]
        with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              errors="replace", start_new_session=True) as ctest:
            try:
                self.follow(ctest.stdout)
                ctest.wait()
            finally:
                end_group(ctest.pid)
                remove_abandoned(BASE)  # CTest ends a test that times out with SIGKILL
        results = read_results(junit)
        if ctest.returncode != 0 and not with_outcome(results, "failed"):
            results.append(Result("ctest", "failed", 0, [f"CTest has ended with {ctest.returncode}"]))
        return results

    def follow(self, output):
        """Logs the output of CTest. Shows the progress, and the output of each test that fails."""
        name, is_failure, told_at = "", False, time.monotonic()
        with open(self.log, "a", encoding="utf-8", buffering=1) as log:
            for line in output:
                log.write(line)
                if found := re.match(r" *(\d+)/(\d+) +Test +#\d+: (\S+)", line):
                    done, total, name = found.groups()
                    is_failure = not re.search(r"(Passed|Skipped) +[\d.]+ sec", line)
                    if done == total or time.monotonic() - told_at >= PROGRESS_S:
                        told_at = time.monotonic()
                        print(f"{done} of {total} tests have run", flush=True)
                elif re.match(r" +Start +\d+: |\d+% tests passed", line):
                    is_failure = False
                if is_failure:
                    print(line, end="", flush=True)
                if line.startswith(law.MARK):
                    raise law.Breach("\n".join([f"{name}: {line.removeprefix(law.MARK).strip()}", *self.how_to_repeat(name)]))

    def first_attempts(self):
        """Runs each test once."""
        timed = [any(re.match(TIMED, label) for label in labels) for labels in self.labels.values()]
        everything = capacity.SHARES_PER_PROCESSOR * capacity.processors()
        results = [] if all(timed) else self.run(self.command(TIMED), everything)
        if any(timed):
            shares = capacity.measure()
            print(f"\n== tests that depend on time: this machine has {shares} of {everything} shares", flush=True)
            results += self.run([*self.command(), "-L", TIMED], shares)
        return results

    def second_attempts(self, failed):
        """Runs those of the failed tests again that may be repeated, one at a time."""
        names = [each.name for each in failed if self.labels.get(each.name, set()) & REPEATABLE]
        if not names or len(failed) > REPEATS_MAX:
            return []
        print("\n== tests that failed run once more, alone", flush=True)
        return self.run([*self.command(), "-R", f"^({'|'.join(map(re.escape, names))})$"], 1)


def with_outcome(results, outcome):
    """The results with this outcome."""
    return [each for each in results if each.outcome == outcome]


def describe_skips(results):
    """The names of skipped tests, by their reason."""
    names = {}
    for each in results:
        of_gtest = [line for before, line in zip(each.lines, each.lines[1:]) if before.endswith(": Skipped")]
        names.setdefault("\n    ".join(of_gtest or each.lines[-2:]), []).append(each.name)
    return ["".join(f"SKIPPED: {name}\n" for name in group) + f"    {reason}" for reason, group in names.items()]


def read_skips(path):
    """The names in a file, without its comments."""
    try:
        return set(re.sub("#.*", "", pathlib.Path(path).read_text(encoding="utf-8-sig")).split())
    except (OSError, ValueError) as error:
        raise argparse.ArgumentTypeError(f"cannot read {path}: {error}") from None


def judge(suite, skips):
    """Runs the tests; returns the exit code and the lines of the summary. `skips` are the tests that
    may be skipped, or None for all."""
    if not suite.labels:
        return 1, ["FAILED: no test is selected"]
    try:
        first = suite.first_attempts()
        second = suite.second_attempts(with_outcome(first, "failed"))
    except law.Breach as breach:
        return law.EXIT_CODE, [f"{law.MARK}{breach}", "The run has ended there. A breach is never repeated."]
    recovered = {each.name for each in with_outcome(second, "passed")}
    flaky = [each for each in with_outcome(first, "failed") if each.name in recovered]
    failed = [each for each in with_outcome(first, "failed") if each.name not in recovered]
    skipped = with_outcome(first, "skipped")
    partly = [each for each in with_outcome(first + second, "passed") if any(map(SKIPPED_PART.match, each.lines))]
    unlisted = [each.name for each in skipped + partly if skips is not None and each.name not in skips]
    lines = [f"{len(with_outcome(first, 'passed'))} passed, {len(skipped)} skipped, {len(flaky)} flaky, {len(failed)} failed"]
    print(f"{len(with_outcome(first + second, 'passed'))} passed, {len(failed)} failed, {len(skipped)} skipped")
    print(f"Each result is in {suite.log}", flush=True)
    slowest = sorted(first, key=lambda each: -each.seconds)[:10]
    lines += ["longest: " + ", ".join(f"{each.name} {each.seconds:.0f} s" for each in slowest)]
    lines += [line.strip() for each in first + second for line in each.lines if line.startswith("  SLOW: ")]
    lines += describe_skips(skipped)
    lines += ["PARTLY SKIPPED: " + "\n".join(each.describe()) for each in partly]
    for word, results in ("FLAKY", flaky), ("FAILED", failed):
        lines += [f"{word}: " + "\n".join(each.describe() + suite.how_to_repeat(each.name)) for each in results]
    lines += [f"FAILED: {name} may not be skipped here; install what it needs, or list it" for name in unlisted]
    return 1 if failed or unlisted else 0, lines


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=pathlib.Path, help="a build folder")
    parser.add_argument("--label", help="only tests with one of these labels, such as 'unit|sim'")
    parser.add_argument("--without", help="no tests with one of these labels")
    parser.add_argument("--exclude", metavar="REGEX", help="no tests with such a name")
    parser.add_argument("--skips", type=read_skips, metavar="FILE", help="a skip fails, unless this file names the test")
    parser.add_argument("--summary", type=pathlib.Path, help="append the summary to this file instead of printing it")
    options = parser.parse_args()
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    code, lines = judge(Suite(options.folder.resolve(), options.label, options.without, options.exclude), options.skips)
    with open(options.summary, "a", encoding="utf-8") if options.summary else contextlib.nullcontext(sys.stdout) as file:
        print(f"{options.folder}:", "\n".join(lines), file=file)
    return code


if __name__ == "__main__":
    sys.exit(main())
