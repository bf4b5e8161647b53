# SPDX-License-Identifier: BSD-3-Clause
"""What tests/situations prints, and its exit code."""
import collections
import dataclasses
import json
import shlex
import sys

import known
import law
from judgement import Verdict
from players import cannot_play
from situation import fixed, parse
from stalls import NEAR_MISS
from table import print_table


def cell(run):
    phase = run.fault
    return (f"{phase.longest_s():.1f}" + "+" * bool(phase.down) + " moved" * bool(phase.moved()) + " twice" * bool(phase.twice_s) + f" {phase.lost_rows} rows lost" * bool(phase.lost_rows)
            + (" broken" if phase.broken() else f" ({max(phase.sessions.values()):.1f})" if phase.sessions else "")
            + "".join(f" {name}!" for name in phase.fenced) + f"; {run.failover.longest_s():.1f}" * bool(run.failover.outages) + "+" * bool(run.failover.down))


def row(line):
    if not line.verdict:
        return [line.situation.name, "", "", "FAILED", line.refusal]
    cells = [" or ".join(map(cell, line.controls)), cell(line.ours)]
    if line.simulated:
        cells = [f"{real} [{cell(run)}]" for real, run in zip(cells, line.simulated)]
    return [line.situation.name, *cells, line.verdict.value, ", ".join(line.gains if line.verdict is Verdict.BETTER else line.known)]


def complaints(line):
    return [*(each.text for each in line.findings), *line.wrongs(), *line.failure.splitlines()[-1:]]


class Report:
    """It counts all lines, and keeps those that it is to show or that fail."""

    def __init__(self, arguments):
        self.arguments, self.lines, self.unneeded = arguments, [], []
        self.verdicts, self.known = collections.Counter(), collections.defaultdict(collections.Counter)

    def add(self, line, is_drawn=False):
        self.verdicts[line.verdict.value if line.verdict else "not played"] += 1
        for name in line.known:
            self.known[name]["drawn" if is_drawn else "other"] += 1
        if self.arguments.shows_drawn or not is_drawn or complaints(line):
            self.lines.append(line)

    def print_json(self):
        lines = [{**dataclasses.asdict(line), "line": str(line.situation), "verdict": line.verdict and line.verdict.value} for line in self.lines]
        for finding in (each for line in lines for each in (*line["findings"], *line["known"].values()) if each["size"] == float("inf")):
            finding["size"] = None
        print(json.dumps({"lines": lines, "verdicts": self.verdicts, "known": self.known, "unneeded": self.unneeded}, indent=1))

    def print_text(self, listed):
        print("The longest time that a client is without service, in seconds: by the fault; by the next failover. A + marks a service that stays\n"
              "down, and a ! a node that is fenced. In parentheses is the longest pause of a session, and in brackets the simulator's result.\n")
        print_table([["line", "control", "diskhb", "verdict", ""], *map(row, self.lines)])
        print("\n" + ", ".join(f"{self.verdicts[name]} {name}" for name in (*(each.value for each in Verdict), "not played")))
        for entry in (each for each in listed if each.name in self.known):
            counts = self.known[entry.name]
            print(f"{known.MARK}{entry.name}, in {counts['drawn']} drawn and {counts['other']} other lines: {entry.cause}")
        for name in self.unneeded:
            print(f"WRONG: the example of the known failure '{name}' does not need it; delete the entry, or give it an example that does")
        for line in self.lines:
            self._print_details(line)

    def _print_details(self, line):
        name, runs = line.situation.name, [*line.controls, *filter(None, [line.ours])]
        if not complaints(line) and not any(run.trace for run in runs):
            return
        print(f"\n{name}: {line.situation}")
        for run in (each for each in runs if each.trace):
            print("  with diskhb:" if run is line.ours else "  the control:", *run.trace, sep="\n    ")
        for finding in line.findings:
            print(f"  {'SLOW' if finding not in line.breaches() else 'WRONG'}: {name}: {finding.text}")
        for text in line.wrongs():
            print(f"  WRONG: {name}: {text}")
        if line.failure:
            print(f"  {name}: FAILED: it could not be played\n{line.failure}")
        elif line.ours.logs:
            print(f"  logs: {line.ours.logs}")
        word = name if fixed().get(name) == line.situation else f"{name} {line.situation}"
        options = ["--simulate", "--trace"] if self.arguments.simulate else ["--programs", self.arguments.programs] * bool(self.arguments.programs)
        print("  again:", shlex.join(["tests/situations", word, *options]))
        if line.shrunk:
            reason = cannot_play(parse(line.shrunk))
            print("  shrunk:", shlex.join(["tests/situations", line.shrunk]), f"--simulate  # {reason}" if reason else "")


def exit_code(lines):
    if breached := [line.situation.name for line in lines if line.breaches()]:
        return law.announce(f"worse than the control: {', '.join(breached[:50])}", sys.stderr)
    if any(line.failure or line.wrongs() for line in lines):
        return 1
    if near := [line.situation.name for line in lines if line.findings]:
        print(NEAR_MISS + ", ".join(near), file=sys.stderr)
    return int(bool(near))
