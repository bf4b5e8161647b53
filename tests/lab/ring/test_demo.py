# SPDX-License-Identifier: BSD-3-Clause
"""Checks that tests/demo works, shows how the ring takes over, and writes the promised results.

test_demo.py [--two-sites]
"""
import json
import os
import re
import subprocess
import sys
import tempfile

from lab import SOURCE, build_dir

ZERO = {"membership_changes", "quorum_losses", "cpg_lost", "cpg_duplicated", "cpg_reordered"}
KEYS = ZERO | {"nodes", "cuts", "cpg_sent", "longest_gap_ms", "ring_rtt_us_p50",
               "corosync_version", "volume", "cut_seconds", "sites", "whole_at_the_end", "cpg_expected",
               "cpg_delivered", "cpg_corrupt", "longest_gap_limit_ms", "latency_us_p50",
               "ring_rtt_idle_us_p50", "control", "history"}
TWO_SITES = sys.argv[1:] == ["--two-sites"]
LINES_MOST = 72 if TWO_SITES else 60  # two screens, and some rows for a busy machine
NODES = 4 if TWO_SITES else 3


def main():
    if os.geteuid() != 0:
        print("the lab needs root: skipped")
        return 77
    with tempfile.TemporaryDirectory() as folder:
        report = os.path.join(folder, "demo.json")
        with subprocess.Popen([os.path.join(SOURCE, "tests/demo"), *sys.argv[1:], "--seconds", "13",
                               "--json", report], text=True, stdout=subprocess.PIPE,
                              env={**os.environ, "DISKHB_BUILD": build_dir()}) as demo:
            shown = ""
            for line in demo.stdout:
                print(line, end="", flush=True)
                shown += line
        if demo.returncode != 0:
            print(f"tests/demo ends with {demo.returncode}")
            return demo.returncode
        with open(report, encoding="utf-8") as file:
            result = json.load(file)
    problems = [f"{key} is missing" for key in sorted(KEYS - result.keys())]
    problems += [f"{key} is {result[key]}" for key in sorted(ZERO & result.keys()) if result[key]]
    if not re.search(rf" DOWN +up +{NODES} of {NODES} ", shown):
        problems.append("no line shows the network down and the ring up")
    before, _, history = shown.partition("# diskhb history\n")
    if not re.search(r"n1 +was thrown out +stayed a member", "\n".join(before.splitlines()[-23:])):
        problems.append("the screen before the history does not show both results")
    if not re.search(r"n1 had no carrier on eth0\n.*the outage was over\n\Z", history, re.S) or len(history.splitlines()) > 20:
        problems.append("it does not end with the history of the cut, on one screen")
    if not re.search(r"# diskhb status\n +degraded", shown):
        problems.append("the status does not show the cut")
    if not re.search(r"loses\s+packets\s+between\s+n1\b[^(]*\(\d+\s+%\)", shown):
        problems.append("the status does not show the loss")
    if TWO_SITES and not re.search(r" up +1/3 up +4 of 4 ", shown):
        problems.append("no line shows the ring cut between the sites")
    if TWO_SITES and not re.search(r"the ring find.*\n(.*\n)*? .* up +up +4 of 4 ", shown):
        problems.append("no line shows the ring back")
    if TWO_SITES and not re.search(r"copied in .* reports [1-9]\d* missed .* the copy to the other site", shown, re.S):
        problems.append("the copy on command, the missed deadline or the late copy is not shown")
    if len(before.splitlines()) > LINES_MOST or "ssh" in before:
        problems.append(f"it takes {len(before.splitlines())} lines before the history, or speaks of ssh")
    if "\033" in shown:
        problems.append("there is colour though nobody looks at a terminal")
    for problem in problems:
        print(f"WRONG: {problem}")
    return 1 if problems else 0


sys.exit(main())
