#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""The record of `tests/run --full`, by which a run goes on where it has stopped. README.md has the rules.

It has one JSON object in a line, and only grows. So a kill can damage no more than the line that is being written.
"""
import argparse
import collections
import contextlib
import hashlib
import json
import math
import os
import pathlib
import random
import re
import subprocess
import sys
import time
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/lab/lib"))

import law  # noqa: E402

# What the caller of the runner can set to change a test.
INHERITED = re.compile(r"DISKHB_(SOAK|CHANGED|NEWEST_AGENTS|\w*SEEDS?|LAB_\w+)|GTEST_\w+")
RESULTS = ("passed", "skipped", "failed")
STAGE = "stage "
EDITED, TRUSTING = ", edited during the run", ", with --trust-earlier"
# Thousands of tests take less time than a look at the sources.
LOOK_EVERY_S = 1

Entry = dict[str, Any]


def new_seed() -> int:
    """A seed for the program `draw`."""
    return random.randrange(1_000_000)


def git(*arguments: str) -> str:
    return os.fsdecode(subprocess.run(["git", "--no-optional-locks", "-C", ROOT, *arguments], stdout=subprocess.PIPE, check=True).stdout)


def sources() -> str:
    """Names what is tested: the commit, all edits and new files, and the settings. The commit counts beside the
    files, because some tests clone it."""
    names = git("diff", "--name-only", "--no-renames", "-z", "HEAD") + git("ls-files", "--others", "--exclude-standard", "-z")
    edits = hashlib.sha256()
    for name in sorted(filter(None, names.split("\0"))):
        try:
            found = os.access(ROOT / name, os.X_OK), (ROOT / name).read_bytes()
        except OSError:
            found = None
        edits.update(ascii((name, found)).encode())
    settings = sorted(f"{name}={value}" for name, value in os.environ.items() if INHERITED.fullmatch(name))
    return " ".join([git("rev-parse", "HEAD")[:12] + f"+{edits.hexdigest()[:12]}" * bool(names), *settings])


class Record:
    """A piece is one call of tests/run. Its first entry holds for all that follow."""

    def __init__(self, path: pathlib.Path) -> None:
        self.path = path
        self.entries: list[Entry] = []
        self.by_name: dict[str, list[Entry]] = collections.defaultdict(list)
        self.piece: Entry = {}
        self.is_edited = self.has_come_through = False
        self.looked_at = -math.inf
        for line in path.read_bytes().splitlines() if path.exists() else ():
            with contextlib.suppress(ValueError):
                self._take(json.loads(line))

    def _take(self, entry: Entry) -> None:
        self.entries.append(entry)
        self.by_name[entry["name"]].append(entry)
        if entry["kind"] == "piece":
            self.piece, self.is_edited, self.has_come_through = entry, False, False
        self.is_edited |= EDITED in entry["sources"]
        self.has_come_through |= entry["kind"] == "complete" and not self.is_edited

    def _write(self, **entry: Any) -> None:
        entry["at"] = time.time()
        with open(self.path, "a", encoding="utf-8") as file:
            # The newline comes first, to end a line that a kill has cut off.
            file.write("\n" + json.dumps(entry))
            file.flush()
            os.fsync(file.fileno())
        self._take(entry)

    def _tested(self) -> str:
        """After an edit, nothing more in this piece counts for any sources: the programs and the scripts may differ."""
        if not self.is_edited and time.monotonic() - self.looked_at >= LOOK_EVERY_S:
            self.is_edited, self.looked_at = sources() != self.piece["sources"], time.monotonic()
        return self.piece["sources"] + EDITED * self.is_edited

    def add(self, kind: str, name: str = "", text: str = "") -> None:
        """A stage may have passed only because it has trusted earlier passes of its tests."""
        is_trusting = self.piece["trusts_earlier"] and name.startswith(STAGE) and kind == "passed"
        self._write(kind=kind, name=name, sources=self._tested() + TRUSTING * is_trusting, text=text)

    def add_breach(self, name: str, text: str) -> None:
        self._write(kind="breach", name=name, sources=self._tested(), text=text, bars=[self.piece["sources"], sources()])

    def begin(self, trusts_earlier: bool, is_mended: bool) -> None:
        """The seed stays as long as the record, so that a mend meets the variant that has failed. A new record
        takes over the breaches, so that their sources stay barred."""
        now, former = sources(), []
        if self.is_complete() and now != self.piece["sources"]:
            former = self.breaches()
            self.path.replace(self.path.with_name(f"{self.path.name}.{self.piece['sources'].split()[0]}"))
            self.__init__(self.path)
        self._write(kind="piece", name="", sources=now, seed=self.piece.get("seed", new_seed()), trusts_earlier=trusts_earlier)
        for each in former:
            self._write(**{key: each[key] for key in ("kind", "name", "sources", "text", "bars")})
            self.add("mended", each["name"])
        for each in self.breaches():
            if is_mended and not each["is_mended"] and not self._is_barred_by(each):
                self.add("mended", each["name"])

    def _is_barred_by(self, breach: Entry) -> bool:
        """Other settings are no mend."""
        return self.piece["sources"].split()[0] in (each.split()[0] for each in breach["bars"])

    def breaches(self) -> list[Entry]:
        """All breaches. A test that passes after it has printed one has planted it."""
        found = []
        for entries in self.by_name.values():
            kinds = [each["kind"] for each in entries]
            found += [{**each, "is_mended": "mended" in kinds[at:] and not self._is_barred_by(each)}
                      for at, each in enumerate(entries) if each["kind"] == "breach" and kinds[at + 1:at + 2] != ["planted"]]
        return found

    def is_barred(self) -> bool:
        return not all(each["is_mended"] for each in self.breaches())

    def is_complete(self) -> bool:
        """Whether all has passed with the sources of the last piece."""
        return self.has_come_through and not self.is_barred()

    def _of_these_sources(self, name: str, *kinds: str) -> list[Entry]:
        return [each for each in self.by_name[name] if each["kind"] in kinds and each["sources"] == self.piece["sources"]]

    def result(self, name: str) -> Entry | None:
        """The last result with these sources, or else with any."""
        kinds = (*RESULTS, "breach")
        found = self._of_these_sources(name, *kinds) or [each for each in self.by_name[name] if each["kind"] in kinds]
        return found[-1] if found else None

    def has_passed(self, name: str) -> bool:
        last = self.result(name)
        return bool(last) and last["kind"] == "passed" and (self.piece["trusts_earlier"] or last["sources"] == self.piece["sources"])

    def starts(self, name: str) -> int:
        return len(self._of_these_sources(name, "started"))

    def _times(self) -> str:
        """A piece that was killed counts until its last entry."""
        pieces = sum(each["kind"] == "piece" for each in self.entries)
        seconds = round(sum(each["at"] - before["at"] for before, each in zip(self.entries, self.entries[1:]) if each["kind"] != "piece"))
        return f"{pieces} piece{'s' * (pieces != 1)} in {seconds // 3600}:{seconds // 60 % 60:02}:{seconds % 60:02}, seed {self.piece['seed']}"

    def summary(self) -> list[str]:
        now = self.piece["sources"]
        counts = collections.defaultdict(collections.Counter, {now: collections.Counter()})
        lines = []
        for last in filter(None, map(self.result, list(self.by_name))):
            name, kind, count = last["name"], last["kind"], counts[last["sources"]]
            count["failed" if kind == "breach" else "stages" if kind == "passed" and name.startswith(STAGE) else kind] += 1
            failures = [each for each in self.by_name[name] if each["kind"] == "failed" and each["sources"] == last["sources"]]
            if kind == "passed" and failures:
                count["flaky"] += 1
                lines.append(f"FLAKY: {name}, {len(failures)} of {len(failures) + 1} attempts failed{failures[-1]['text']}")
            if kind == "skipped" and failures:
                lines.append(f"FAILED BEFORE IT WAS SKIPPED: {name}{failures[-1]['text']}")
            if kind in ("skipped", "failed") or kind == "passed" and last["text"]:
                word = "PARTLY SKIPPED" if kind == "passed" else kind.upper()
                lines.append(f"{word}: {name}" + f", with {last['sources']}" * (last["sources"] != now) + last["text"])
        for each in self.breaches():
            lines.append(f"{'MENDED BREACH: ' if each['is_mended'] else law.MARK}{each['name']}, with {each['sources']}: {each['text']}")
        lines += [f"with {'these' if tested == now else 'OTHER'} sources, {tested}: {count['passed']} tests and {count['stages']} stages passed "
                  f"({count['flaky']} flaky), {count['skipped']} skipped, {count['failed']} failed" for tested, count in counts.items()]
        if self.is_barred():
            verdict = "NOT COMPLETE: nothing runs after a breach. Mend its cause in the sources, and then add --mended."
        elif not self.is_complete():
            verdict = "NOT COMPLETE: `tests/run --full`, without other options, runs what has not passed with these sources."
        else:
            verdict = f"COMPLETE: all has passed with {now}" + ", but for what is named as skipped" * any("SKIPPED: " in each for each in lines) + "."
        return [f"{self.path}: {self._times()}", *lines, verdict]


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=pathlib.Path)
    verbs = parser.add_subparsers(dest="verb", required=True)
    begin = verbs.add_parser("begin", help="begins a piece; exits with 99 if a breach forbids it")
    begin.add_argument("--trust-earlier", action="store_true")
    begin.add_argument("--mended", action="store_true")
    verbs.add_parser("has-passed", help="exits with 0 if this stage need not run").add_argument("title")
    stage = verbs.add_parser("stage", help="adds the exit code of a stage")
    stage.add_argument("title")
    stage.add_argument("code", type=int)
    verbs.add_parser("complete", help="says that this piece has come through all stages without a failure; exits with 1 after an edit")
    verbs.add_parser("end", help="ends a piece, and prints the summary of all")
    options = parser.parse_args()
    record = Record(options.file)
    match options.verb:
        case "begin":
            record.begin(options.trust_earlier, options.mended)
            return law.EXIT_CODE * record.is_barred()
        case "has-passed":
            return int(not record.has_passed(STAGE + options.title))
        case "stage" if options.code == law.EXIT_CODE:
            record.add_breach(STAGE + options.title, "its output has the cause")
        case "stage":
            record.add("failed" if options.code else "passed", STAGE + options.title)
        case "complete" if not record.piece["trusts_earlier"]:
            record.add("complete")
            return int(not record.is_complete())
        case "end" if record.piece:
            record.add("end")
            print(*record.summary(), sep="\n")
    return 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except subprocess.CalledProcessError:
        sys.exit("The record names the sources by git, which has failed; use a clone with the whole history.")
