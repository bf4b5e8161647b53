# SPDX-License-Identifier: BSD-3-Clause
"""Breaks real Corosync clusters in ways that leave them half working, and prints how long the
healthy nodes stood still: with diskhb, and in a control without it. Needs root and a build
(tests/build release; DISKHB_BUILD names another).

Standstill is the sum of the pauses above 1 s in which a node got none of its own messages back.
The median is that of the delivery times in the second half of the fault.

With an option of "stories", it plays random stories instead; --list then shows them.

Exit code: 0 if every row reaches its goal, or no story violates a rule, 1 if not,
2 for wrong arguments, 77 without root, 99 after a breach of the law (tests/README.md).
"""
import argparse
import json
import os
import signal
import sys

import campaign
import law
from clusters import Cluster, run_all
from rows import ROWS

SECONDS_MIN = 20


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tests/faults", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("rows", nargs="*", metavar="ROW", help="a name from --list (default: all; about 12 minutes)")
    parser.add_argument("--list", action="store_true", help="show the rows and their goals, and run nothing")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument("--seconds", type=int, default=60, metavar="S", help="how long each fault lasts (default: 60)")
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
    if arguments.jobs < 1:
        parser.error(f"--jobs {arguments.jobs} runs nothing; use 1 or more")
    return arguments


def print_table(lines):
    widths = [max(map(len, column)) for column in zip(*lines)]
    for line in lines:
        print("  ".join(cell.ljust(width) for cell, width in zip(line, widths)).rstrip())


def describe(row):
    return {"row": row.name, "fault": row.text, "goal": str(row.goal)}


def judge(row, result, control):
    misses = row.goal.misses(result, control["standstill_s"]) if result and control else ["a cluster failed; see above"]
    return {**describe(row), "diskhb": result, "control": control, "misses": misses}


def run_rows(rows, seconds, jobs):
    """Returns the verdict on each row. Rows that differ only in what happens to diskhb share a control."""
    clusters, controls, pairs = [], {}, []
    for row in rows:
        if row.control_key() not in controls:
            controls[row.control_key()] = Cluster(row, seconds, ["control"])
            clusters.append(controls[row.control_key()])
        clusters.append(Cluster(row, seconds))
        pairs.append((row, clusters[-1], controls[row.control_key()]))
    print(f"{len(clusters)} clusters, {jobs} at a time; each takes about {seconds + 20} s", file=sys.stderr)
    run_all(clusters, jobs)
    return [judge(row, cluster.result, control.result) for row, cluster, control in pairs]


def print_verdicts(verdicts, seconds):
    def figures(key, unit, verdict):
        return [f"{verdict[side][key]:7.1f} {unit}" if verdict[side] else "" for side in ("diskhb", "control")]
    print(f"Standstill of the healthy nodes in {seconds} s, and the median delivery time at the end:\n")
    print_table([["row", "standstill", "control", "median", "control", "to reach", "reached"]] + [
        [each["row"], *figures("standstill_s", "s", each), *figures("median_ms", "ms", each), each["goal"],
         "NO" if each["misses"] else "yes"] for each in verdicts])
    for each in (each for each in verdicts if each["control"] and each["control"]["breaches"]):
        print(f"\nThe control of {each['row']}, without diskhb: {'; '.join(each['control']['breaches'])}")
    for each in (each for each in verdicts if each["misses"]):
        print(f"\n{each['row']} ({each['fault']}): {'; '.join(each['misses'])}")
        if result := each["diskhb"]:
            print(f"  pauses, in seconds of the fault: {result['pauses']}\n  logs: {result['logs']}")
            if result["stall"]:
                print(f"  the machine stalled: {result['stall']}; try fewer --jobs")


def main():
    arguments = parse_arguments()
    rows = [ROWS[name] for name in dict.fromkeys(arguments.rows or ROWS)]
    if arguments.list and arguments.stories:
        return campaign.list_stories(arguments.stories, arguments.json)
    if arguments.list:
        if arguments.json:
            print(json.dumps({"rows": [describe(row) for row in rows]}, indent=1))
        else:
            print_table([["row", "fault", "to reach"]] + [list(describe(row).values()) for row in rows])
        return 0
    if os.geteuid() != 0:
        print("tests/faults needs root, because it makes namespaces; run it with sudo", file=sys.stderr)
        return 77
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    try:
        if arguments.stories:
            return campaign.run(arguments.stories, arguments)
        verdicts = run_rows(rows, arguments.seconds, arguments.jobs)
    except law.Breach:
        return law.EXIT_CODE
    except KeyboardInterrupt:
        return 130
    if arguments.json:
        print(json.dumps({"seconds": arguments.seconds, "rows": verdicts}, indent=1))
    else:
        print_verdicts(verdicts, arguments.seconds)
    return int(any(each["misses"] for each in verdicts))
