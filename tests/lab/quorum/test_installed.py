# SPDX-License-Identifier: BSD-3-Clause
"""Quorum after the real `diskhb setup`, beside the same cluster without diskhb (installed_rows.py has the rows).

A figure is the worst of all runs: the seconds without quorum; for `stale` those with it; for a death the standstill.
The README's commands must be no worse than the control. Last-man-standing may be worse only as its price says.
"""
import argparse
import collections
import json
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import law
from installed_rows import CLUSTERS, CONTROL, LAST_MAN, RESULT, RING, ROWS, TIES
from lab import SOURCE

SET_UPS = (CONTROL, RING, TIES, LAST_MAN)
DEATH_EXTRA_S = 2  # the goal is 0.5; a wait for the disk would take 3 or more


def applies(cluster, set_up, row):
    nodes = CLUSTERS[cluster]["nodes"]
    is_pair = cluster.startswith("pair")
    if set_up == TIES and not (is_pair or nodes == 4) or is_pair and set_up in (RING, LAST_MAN):
        return False
    if cluster.endswith("-slow") or row == "restart":
        return cluster.endswith("-slow") and row == "restart"
    if row.startswith("death"):
        return nodes == 4 and set_up in (CONTROL, TIES)
    return {"slow-stop": nodes > 2, "removed": nodes > 2, "halves": set_up == TIES, "pause-last": set_up == LAST_MAN,
            **dict.fromkeys(("blank", "alone"), is_pair and set_up == TIES),
            **dict.fromkeys(("override", "rescue"), set_up == TIES or (set_up, nodes) == (LAST_MAN, 3))}.get(row, True)


def is_priced(cluster, set_up, row):
    return set_up == LAST_MAN and (row == "lun-lost" or row == "pause" and CLUSTERS[cluster]["nodes"] > 2)


def play(job):
    """Returns the exit code, and the seconds by row."""
    done = subprocess.run([f"{SOURCE}/tests/lab/run", "quorum/installed_rows.py", *job], capture_output=True, text=True, check=False)
    seconds = {}
    for line in done.stdout.splitlines():
        seconds.update(json.loads(line.removeprefix(RESULT)) if line.startswith(RESULT) else {})
    print(f"{job[0]}, {job[1]}: " + ", ".join(f"{row} {each:.2f}" for row, each in seconds.items()), flush=True)
    if done.returncode != 0:
        print(done.stdout + done.stderr, flush=True)
    return done.returncode, seconds


def judge(table):
    """Prints the table, and returns the exit code."""
    code = 0
    print(f"\n{'row':<12}{'cluster':<10}" + "".join(f"{each:>19}" for each in SET_UPS))
    for (row, cluster), worst in sorted(table.items()):
        print(f"{row:<12}{cluster:<10}" + "".join(f"{worst[each]:19.2f}" if each in worst else f"{'-':>19}" for each in SET_UPS))
        for set_up, seconds in worst.items():
            control_s = worst.get(CONTROL, 0)
            if row.startswith("death") and seconds > control_s + DEATH_EXTRA_S:
                print(f"WRONG: {set_up} makes the majority wait")
                code = code or 1
            elif seconds and not control_s and not is_priced(cluster, set_up, row):
                if CONTROL in worst or not applies(cluster, CONTROL, row):
                    code = law.announce(f"{row}, cluster {cluster}, {set_up}: {seconds:.2f} s, where none is due")
    return code


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clusters", nargs="+", choices=CLUSTERS, default=CLUSTERS)
    parser.add_argument("--set-ups", nargs="+", choices=SET_UPS[1:], default=SET_UPS[1:])
    parser.add_argument("--rows", nargs="+", choices=ROWS, default=ROWS)
    parser.add_argument("--runs", type=int, default=1)
    parser.add_argument("--jobs", type=int, default=4, help="clusters at a time")
    how = parser.parse_args()
    jobs = [[cluster, set_up, *rows] for cluster in how.clusters for set_up in (CONTROL, *how.set_ups)
            if (rows := [row for row in ROWS if row in how.rows and applies(cluster, set_up, row)])]
    if not jobs:
        parser.error("none of these rows applies to these clusters")
    jobs = sorted(jobs, key=len, reverse=True) * how.runs
    table, codes = collections.defaultdict(dict), []
    with ThreadPoolExecutor(how.jobs) as pool:
        for (cluster, set_up, *_), (code, seconds) in zip(jobs, pool.map(play, jobs)):
            codes.append(abs(code))
            for row, each in seconds.items():
                table[row, cluster][set_up] = max(each, table[row, cluster].get(set_up, 0))
    return max(judge(table), *codes)


sys.exit(main())
