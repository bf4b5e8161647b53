# SPDX-License-Identifier: BSD-3-Clause
"""Breaks real Corosync clusters in ways that leave them half working, and prints how long the
healthy nodes stood still. The control has Corosync's defaults. "diskhb" is that cluster after the
README's command, and "card" is that cluster with a second network card, in a mode of knet.
Rows with a + in their name are tuned by hand. Needs root and a build (tests/build release;
DISKHB_BUILD names another).

In a pause, a node gets none of its own messages back. Standstill is the sum of those above 0.25 s.
The median is that of the delivery times in the second half of the fault.

tests/situations shows what the clients of a cluster with Pacemaker see.

With an option of "stories", it plays random stories instead; --list then shows them.

Exit code: 0 if every row reaches its goal, or no story violates a rule, apart from
tests/lab/known_failures.toml; 1 if not; 2 for wrong arguments; 77 without root;
99 after a breach of the law (tests/runner/README.md).
"""
import argparse
import json
import os
import signal
import statistics
import sys

import campaign
import known
import law
from clusters import Cluster, run_all
from measure import CARD_MODES, CONTROL
from meter import PAUSE_S
from rows import BREACHES, ROWS, plain_control
from rules import ACTS

SECONDS_MIN = 20
COLUMNS = {CONTROL: "control", **{mode: f"card, {mode}" for mode in CARD_MODES}, "diskhb": "diskhb"}


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tests/faults", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", metavar="ROW", help="a name from --list (default: all; about an hour)")
    parser.add_argument("--list", action="store_true", help="show the rows and their goals, and run nothing")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument("--seconds", type=int, default=60, metavar="S", help="how long each fault lasts (default: 60)")
    parser.add_argument("--runs", type=int, default=1, metavar="N", help="run each cluster N times, and print the medians")
    parser.add_argument("--alone", action="store_true", help="run each cluster by itself")
    parser.add_argument("--delay-ms", type=int, default=0, choices=range(1001), metavar="MS", help="make each request to the README's volume take this much longer")
    parser.add_argument("--jobs", type=int, metavar="N", help="clusters that run side by side (default: 3 for each processor; stories: 2, and a heavy one counts twice)")
    campaign.add_arguments(parser)
    arguments = parser.parse_args()
    arguments.stories = campaign.stories_of(parser, arguments) if campaign.is_wanted(arguments) else None
    if arguments.jobs is None:
        arguments.jobs = (2 if arguments.stories else 3) * len(os.sched_getaffinity(0))
    for name in arguments.rows:
        if name not in ROWS:
            parser.error(f"there is no row '{name}'; --list shows them")
    if arguments.seconds < SECONDS_MIN:
        parser.error(f"--seconds {arguments.seconds} ends before Corosync has given a node up; use {SECONDS_MIN} or more")
    for option in ("jobs", "runs"):
        if getattr(arguments, option) < 1:
            parser.error(f"--{option} {getattr(arguments, option)} runs nothing; use 1 or more")
    try:
        arguments.known = known.failures(acts=[*ACTS, *(f"row {name}" for name in ROWS)])
    except ValueError as error:
        parser.error(str(error))
    return arguments


def print_table(lines):
    widths = [max(map(len, column)) for column in zip(*lines)]
    for line in lines:
        print("  ".join(cell.ljust(width) for cell, width in zip(line, widths)).rstrip())


def describe(row):
    return {"row": row.name, "fault": row.text, "goal": str(row.goal), "tuned": row.is_tuned, "aim_s": row.goal.aim_s}


def judge(row, results, listed):
    """The verdict on a row. `results` has those of measure.py by column, and `listed` the known failures."""
    verdict = {**describe(row), **results, "misses": [], "known": [], "breach": None}
    if not all(results.values()):
        verdict["misses"].append("a cluster failed; see above")
    if results["diskhb"]:
        for rule, text in row.goal.misses(results["diskhb"], results[CONTROL] or plain_control(0)).items():
            if failure := known.find(listed, rule, [f"row {row.name}"]):
                verdict["known"].append({"text": text, "failure": failure})
                continue
            verdict["misses"].append(text)
            if rule in BREACHES:
                verdict["breach"] = f"{row.name}: {text}"
    return verdict


def median_of(verdicts):
    """The worst of the verdicts on one row, with the medians of each column."""
    worst = max(verdicts, key=lambda each: (bool(each["breach"]), len(each["misses"]), len(each["known"])))
    runs = [each["diskhb"] for each in verdicts]
    for name in COLUMNS:
        if all(results := [each.get(name) for each in verdicts]):
            medians = {key: statistics.median(each[key] for each in results) for key in ("longest_pause_s", "standstill_s", "median_ms")}
            worst = {**worst, name: {**worst[name], **medians}}
    return {**worst, "runs": runs} if all(runs) else worst


def run_rows(rows, options):
    """Returns the verdict on each row. Rows that differ only in what happens to diskhb share a control."""
    clusters = {}

    def columns_of(row, run):
        names = [CONTROL, *CARD_MODES] if row.has_cards() else [CONTROL]
        rivals = {name: clusters.setdefault((row.control_key(), name, run), Cluster(row, options.seconds, [name])) for name in names}
        variant = [f"{options.delay_ms}ms"] if options.delay_ms and not row.is_tuned else []
        return {**rivals, "diskhb": clusters.setdefault((row.name, run), Cluster(row, options.seconds, variant))}

    runs = [[columns_of(row, run) for row in rows] for run in range(options.runs)]
    jobs = 1 if options.alone else options.jobs
    print(f"{len(clusters)} clusters, up to {jobs} at a time; each takes about {options.seconds + 25} s", file=sys.stderr)
    run_all(list(clusters.values()), jobs)
    return [median_of([judge(row, {name: cluster.result for name, cluster in each.items()}, options.known) for each in own])
            for row, own in zip(rows, zip(*runs))]


def figures(result):
    if not result:
        return ""
    return f"{result['longest_pause_s']:5.2f} {result['standstill_s']:5.1f}" + (" *" if result["thrown_out"] else "")


def print_details(verdict):
    for name in (CONTROL, *CARD_MODES):
        if verdict.get(name) and verdict[name]["breaches"]:
            print(f"\n{verdict['row']}, {COLUMNS[name]}, without diskhb: {'; '.join(verdict[name]['breaches'])}")
    if texts := verdict["misses"] + [each["text"] for each in verdict["known"]]:
        print(f"\n{verdict['row']} ({verdict['fault']}): {'; '.join(texts)}")
    for each in verdict["known"]:
        print(f"  {known.MARK}{each['failure']}")
    if verdict["misses"] and (result := verdict["diskhb"]):
        print(f"  pauses, in seconds of the fault: {result['pauses']}\n  logs: {result['logs']}")
        if result["stall"]:
            print(f"  the machine stalled: {result['stall']}; try fewer --jobs")


def print_verdicts(verdicts, seconds):
    print(f"The longest pause of the healthy nodes in {seconds} s, and the sum of their pauses above {PAUSE_S} s.\n"
          "A * marks a cluster that has thrown a node out. The median is diskhb's delivery time at the end.\n"
          "The aim is its longest pause on a quiet machine (--alone).\n")
    print_table([["row", "set-up", *COLUMNS.values(), "aim", "median", "to reach", "reached"]] + [
        [each["row"], "tuned" if each["tuned"] else "README", *(figures(each.get(name)) for name in COLUMNS), str(each["aim_s"] or ""),
         f"{each['diskhb']['median_ms']:7.1f} ms" if each["diskhb"] else "", each["goal"],
         "NO" if each["misses"] else "no: known" if each["known"] else "yes"] for each in verdicts])
    for each in verdicts:
        print_details(each)


def exit_code(verdicts):
    if breaches := [each["breach"] for each in verdicts if each["breach"]]:
        law.announce("; ".join(breaches), sys.stderr)
        return law.EXIT_CODE
    return int(any(each["misses"] for each in verdicts))


def main():
    arguments = parse_arguments()
    rows = [ROWS[name] for name in dict.fromkeys(arguments.rows or ROWS)]
    if arguments.list and arguments.stories:
        return campaign.list_stories(arguments.stories, arguments.json)
    if arguments.list:
        listed = list(map(describe, rows))
        if arguments.json:
            print(json.dumps({"rows": listed}, indent=1))
        else:
            print_table([["row", "fault", "to reach"]] + [[each["row"], each["fault"], each["goal"]] for each in listed])
        return 0
    if os.geteuid() != 0:
        print("tests/faults needs root, because it makes namespaces; run it with sudo", file=sys.stderr)
        return 77
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        if arguments.stories:
            return campaign.run(arguments.stories, arguments)
        verdicts = run_rows(rows, arguments)
    except law.Breach:
        return law.EXIT_CODE
    except KeyboardInterrupt:
        return 130
    if arguments.json:
        print(json.dumps({"seconds": arguments.seconds, "rows": verdicts}, indent=1))
    else:
        print_verdicts(verdicts, arguments.seconds)
    return exit_code(verdicts)
