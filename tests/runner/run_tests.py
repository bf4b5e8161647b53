#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs the CTest tests of a build folder, for tests/run and .ci/run. No other place repeats a test.

Tests that compute run first, then those that depend on time, so that the former cannot stall the
latter. The exit code is 0, 1, or 99 after a breach of the law. tests/runner/README.md has the rules.
"""
import argparse
import collections
import contextlib
import itertools
import json
import os
import pathlib
import re
import shlex
import signal
import subprocess
import sys
import time
from collections.abc import Iterable, Iterator
from dataclasses import dataclass

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "lab/lib"))

import capacity  # noqa: E402
import law  # noqa: E402
from lab import BASE, remove_abandoned  # noqa: E402
from record import INHERITED, Record, new_seed  # noqa: E402
from sandbox import is_running  # noqa: E402
from stalls import NEAR_MISS  # noqa: E402

ROOT = pathlib.Path(__file__).resolve().parents[2]
# What makes no difference to a test that is started by hand at the root.
USUAL_SETTINGS = {f"DISKHB_BUILD={ROOT}/build/release", "PYTHONDONTWRITEBYTECODE=1"}
DRAW, SEED = f"{ROOT}/tests/runner/draw", "DISKHB_DRAW_SEED"
TIMED = {"lab", "timed"}
# All other tests are deterministic: a second attempt could only hide their failure.
REPEATABLE = {"lab", "admin"}
# More failures are no accident. Near misses do not count, since one busy minute causes many.
REPEATS_MAX = 5
CLEANUP_S = 90
PROGRESS_S = 20
REASON = re.compile(r"WRONG: |SLOW: | draws: |: FAILED: |^FAILED |^FAIL: |^ERROR: |^\[  FAILED  \]|the machine stalled: |SUMMARY: ")
# How a test that passes says that it has left a part out: our scripts, unittest and GoogleTest.
SKIPPED_PART = re.compile(r" *skipped: |OK \(.*skipped=|\[  SKIPPED \]")


@dataclass(frozen=True)
class Result:
    """One attempt of a test; `outcome` is passed, skipped or failed."""
    name: str
    outcome: str
    seconds: float
    lines: list
    is_near_miss: bool = False

    def describe(self):
        """The name, and the lines that most likely say why the test has not passed."""
        reasons = [line for line in self.lines if REASON.search(line) or SKIPPED_PART.match(line)][:5] or self.lines[-2:]
        return [self.name, *("    " + line.strip()[:300] for line in reasons)]

    def is_partly_skipped(self) -> bool:
        return self.outcome == "passed" and any(map(SKIPPED_PART.match, self.lines))


def command_of(test, seed):
    """The shell command that repeats a test of CTest's list, from the root of the checkout."""
    properties = {each["name"]: each["value"] for each in test.get("properties", [])}
    settings = [f"{name}={value}" for name, value in os.environ.items()
                if INHERITED.fullmatch(name) and (name != "DISKHB_CHANGED" or test["name"].startswith("style."))]
    settings = dict(each.split("=", 1) for each in settings + properties.get("ENVIRONMENT", []) if each not in USUAL_SETTINGS)
    words = test["command"]
    if words[0] == f"{ROOT}/tests/support/if-possible" and "namespaces" not in settings.get("DISKHB_NEEDS", "").split():
        words = words[1:]  # it would only decide whether to skip the test
        settings.pop("DISKHB_NEEDS", None)
    if DRAW in words:
        settings[SEED] = seed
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


@contextlib.contextmanager
def guarded(group: int) -> Iterator[None]:
    """Ends a process group afterwards. If this process is killed, a guard does that: its input then ends."""
    with subprocess.Popen(["sh", "-c", f"read -r _; kill -TERM -{group}"], stdin=subprocess.PIPE, start_new_session=True) as guard:
        try:
            yield
        finally:
            end_group(group)
            guard.kill()


class Suite:
    """The selected tests of a build folder. With a record, each start, result and breach goes there at once."""

    def __init__(self, folder, label, without, exclude, record):
        self.folder, self.record = folder, record
        self.seed = os.environ.get(SEED) or str(record.piece["seed"] if record else new_seed())
        argv = ["ctest", "--test-dir", folder, *(["-L", f"^({label})$"] if label else []),
                *(["-E", exclude] if exclude else []), *(["-LE", f"^({without})$"] if without else [])]
        listed = subprocess.run([*argv, "--show-only=json-v1"], stdout=subprocess.PIPE, check=True).stdout
        self.tests = {test["name"]: test for test in json.loads(listed)["tests"]}
        self.labels = {name: {label for each in test.get("properties", []) if each["name"] == "LABELS" for label in each["value"]}
                       for name, test in self.tests.items()}
        self.log = folder / "tests.log"
        self.log.write_text("")

    def key(self, name: str) -> str:
        """The name of a test in the record."""
        return f"{self.folder.name}/{name}"

    def note(self, kind: str, name: str, details: Iterable[str] = ()) -> None:
        if self.record:
            self.record.add(kind, self.key(name), "".join(f"\n{line}" for line in details))

    def how_to_repeat(self, name):
        """The line of the summary with the command of a test; none if CTest has not found its program."""
        test = self.tests.get(name, {})
        return [f"    repeat: {command_of(test, self.seed)}"] if "command" in test else []

    def describe_breach(self, name: str, line: str) -> str:
        return "\n".join([line.removeprefix(law.MARK).strip(), *self.how_to_repeat(name)])

    def run(self, names, shares):
        """Runs these tests; returns their results. Raises law.Breach as soon as a test has ended with one."""
        chosen = self.folder / "tests.chosen"
        chosen.write_text("".join(f"{name}\n" for name in names))
        argv = ["ctest", "--test-dir", self.folder, "--tests-from-file", chosen, "-j", str(shares), "--verbose"]
        try:
            with subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  env={**os.environ, SEED: self.seed}, start_new_session=True) as ctest, guarded(ctest.pid):
                results = list(self.follow(line.decode(errors="replace").rstrip() for line in ctest.stdout))
                ctest.wait()
        finally:
            remove_abandoned(BASE)  # CTest ends a test that times out with SIGKILL
        if lost := set(names) - {each.name for each in results}:
            results.append(Result("ctest", "failed", 0, [f"CTest has given no result of {len(lost)} tests, such as {min(lost)}"]))
        elif ctest.returncode != 0 and not with_outcome(results, "failed"):
            results.append(Result("ctest", "failed", 0, [f"CTest has ended with {ctest.returncode}"]))
        return results

    def follow(self, output: Iterable[str]) -> Iterator[Result]:
        """Yields the results in the output of CTest, and logs them. Shows the progress, and the output of each test that fails."""
        names, printed, told_at = {}, collections.defaultdict(list), time.monotonic()
        with open(self.log, "a", encoding="utf-8", buffering=1) as log:
            for line in output:
                if found := re.match(r"(\d+): ?(.*)", line):
                    number, text = found.groups()
                    if text.startswith(law.MARK) and self.record and not any(each.startswith(law.MARK) for each in printed[number]):
                        self.record.add_breach(self.key(names[number]), self.describe_breach(names[number], text))
                    printed[number].append(text)
                    if text.startswith("Test timeout computed to be: "):
                        printed[number].clear()  # CTest's own lines end with this one
                elif found := re.match(r" +Start +(\d+): (.+)", line):
                    names[found[1]] = found[2]
                    print(line, file=log)
                    self.note("started", found[2])
                elif found := re.match(r" *(\d+)/(\d+) +Test +#(\d+): .*? \.+[ *]+(\w+).*?(?: ([\d.]+) sec)?$", line):
                    done, total, number, status, seconds = found.groups()
                    lines = "\n".join(printed.pop(number, [])).rstrip().splitlines()
                    outcome = status.lower() if status in ("Passed", "Skipped") else "failed"
                    for file in (log, sys.stdout) if outcome == "failed" else (log,):
                        print(line, *lines * (outcome == "failed"), sep="\n", file=file, flush=True)
                    if done == total or time.monotonic() - told_at >= PROGRESS_S:
                        told_at = time.monotonic()
                        print(f"{done} of {total} tests have run", flush=True)
                    is_near_miss = status == "Failed" and any(each.startswith(NEAR_MISS) for each in lines)
                    yield self.accepted(Result(names[number], outcome, float(seconds or 0), lines, is_near_miss))
                elif line and not re.match(r"test \d+$", line):
                    print(line, file=log)

    def accepted(self, result: Result) -> Result:
        """Records a result, unless it is a breach."""
        name = result.name
        if breach := next((line for line in result.lines if line.startswith(law.MARK)), None):
            if result.outcome != "passed":
                raise law.Breach(f"{name}: {self.describe_breach(name, breach)}")
            self.note("planted", name)
        details = result.describe()[1:] if result.outcome != "passed" or result.is_partly_skipped() else []
        self.note(result.outcome, name, details + (self.how_to_repeat(name) if result.outcome == "failed" else []))
        return result

    def rounds(self) -> list[list[str]]:
        """The tests that must run. Those that were started less often come first, so that one which
        fails late, or outlasts each piece, holds up no other."""
        if not self.record:
            return [list(self.tests)]
        starts = {name: self.record.starts(self.key(name)) for name in self.tests if not self.record.has_passed(self.key(name))}
        print(f"{len(self.tests) - len(starts)} of {len(self.tests)} tests have passed before", flush=True)
        return [list(names) for _, names in itertools.groupby(sorted(starts, key=starts.get), starts.get)]

    def first_attempts(self):
        """Runs each test once."""
        everything = capacity.SHARES_PER_PROCESSOR * capacity.processors()
        results = []
        for names in self.rounds():
            if computing := [name for name in names if not self.labels[name] & TIMED]:
                results += self.run(computing, everything)
            if timed := [name for name in names if self.labels[name] & TIMED]:
                shares = capacity.measure()
                print(f"\n== tests that depend on time: this machine has {shares} of {everything} shares", flush=True)
                results += self.run(timed, shares)
        return results

    def second_attempts(self, failed):
        """Runs those of the failed tests again that may be repeated, one at a time."""
        names = [each.name for each in failed if self.labels.get(each.name, set()) & REPEATABLE]
        if not names or sum(not each.is_near_miss for each in failed) > REPEATS_MAX:
            return []
        print("\n== tests that failed run once more, alone", flush=True)
        return self.run(names, 1)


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
    partly = [each for each in first + second if each.is_partly_skipped()]
    unlisted = [each.name for each in skipped + partly if skips is not None and each.name not in skips]
    lines = [f"{len(with_outcome(first, 'passed'))} passed, {len(skipped)} skipped, {len(flaky)} flaky, {len(failed)} failed"]
    print(f"{len(with_outcome(first + second, 'passed'))} passed, {len(failed)} failed, {len(skipped)} skipped")
    print(f"Each result is in {suite.log}", flush=True)
    slowest = sorted(first, key=lambda each: -each.seconds)[:10]
    lines += ["longest: " + ", ".join(f"{each.name} {each.seconds:.0f} s" for each in slowest)] * bool(slowest)
    if not suite.record:  # its summary has these, of all pieces
        lines += describe_skips(skipped)
        lines += ["PARTLY SKIPPED: " + "\n".join(each.describe()) for each in partly]
    for word, results in ("FLAKY", flaky), ("FAILED", failed):
        lines += [f"{word}: " + "\n".join(each.describe() + suite.how_to_repeat(each.name))
                  for each in results if not suite.record or each.name not in suite.tests]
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
    parser.add_argument("--record", type=pathlib.Path, metavar="FILE", help="go on with this record, in which record.py has begun a piece")
    options = parser.parse_args()
    record = options.record and Record(options.record)
    if record and (not record.piece or record.is_barred()):
        parser.error(f"no piece has begun in {options.record}; use tests/run --full")
    for number in signal.SIGINT, signal.SIGTERM, signal.SIGHUP:
        signal.signal(number, lambda received, _: sys.exit(128 + received))
    code, lines = judge(Suite(options.folder.resolve(), options.label, options.without, options.exclude, record), options.skips)
    with open(options.summary, "a", encoding="utf-8") if options.summary else contextlib.nullcontext(sys.stdout) as file:
        print(f"{options.folder}:", "\n".join(lines), file=file)
    return code


if __name__ == "__main__":
    sys.exit(main())
