# SPDX-License-Identifier: BSD-3-Clause
"""A cluster runs on the ring alone, under changing load. Memory, descriptors and latency are the same in the
last sixth of the time as in the first.

    test_flat.py [MINUTES]     default: 60
"""
import os
import re
import statistics
import sys

from scenario import run, settle, wait_link
from stream import Stream

MINUTES = float(sys.argv[1]) if len(sys.argv) > 1 else 60
ROUNDS = 6
LOADS = ((2, 200), (300, 1024), (20, 1024), (30, 32768))  # messages a second and node, bytes
PROGRAMS = ("diskhbd", "diskhb-quorumd", "diskhb-watch")
MEMORY_SLACK_KIB = 512
LATENCY_FACTOR, LATENCY_SLACK_MS = 1.5, 1


def usage(pid):
    """The memory of a process in KiB, and its descriptors."""
    with open(f"/proc/{pid}/status", encoding="ascii") as file:
        return int(re.search(r"RssAnon:\s+(\d+)", file.read())[1]), len(os.listdir(f"/proc/{pid}/fd"))


def play_round(lab, report, seconds):
    """Runs each load once; returns the median latency of each, and the most that each process has used at their ends."""
    latencies, usages = [], {}
    for rate, size in LOADS:
        reports = []
        stream = Stream(lab, rate=rate, size=size, on_line=reports.append).start()
        stream.run_for(seconds / len(LOADS))
        verdict = stream.stop()
        report.check_law(not any(verdict[key] for key in ("lost", "duplicated", "reordered", "corrupt")), f"messages: {verdict}")
        report.check(not verdict["membership_changes"] and not verdict["quorum_losses"], f"the membership has changed: {verdict}")
        latencies.append(statistics.median(line["latency_us_p50"] for line in reports if line["event"] == "second") / 1000)
        for node in lab.nodes:
            for name in PROGRAMS:
                usages.setdefault(f"{name} of {node.name}", []).append(usage(node.pids[name]))
    # A descriptor of a passing query is no leak, so the fewest count.
    return latencies, {name: (max(kib for kib, _ in each), min(count for _, count in each)) for name, each in usages.items()}


def body(lab, report):
    for node in lab.nodes:
        node.start_process("diskhb-watch", [lab.binary("bin/diskhb"), "watch", "--serve"])
    settle(lab)
    lab.cut("all")
    wait_link(lab, 0, False, 10)
    rounds = []
    for number in range(1, ROUNDS + 1):
        rounds.append(play_round(lab, report, 60 * MINUTES / ROUNDS))
        report.step(f"round {number}: latencies {rounds[-1][0]} ms; {sum(kib for kib, _ in rounds[-1][1].values())} KiB in all")
    (latencies, usages), (last_latencies, last_usages) = rounds[0], rounds[-1]
    for (rate, size), first, last in zip(LOADS, latencies, last_latencies):
        report.measured(f"{rate} messages/s of {size} B: latency [ms], first and last", f"{first:.1f}, {last:.1f}")
        report.check(last <= LATENCY_FACTOR * first + LATENCY_SLACK_MS, f"at {rate} messages/s the latency has grown from {first:.1f} to {last:.1f} ms")
    for name, (kib, descriptors) in usages.items():
        last_kib, last_descriptors = last_usages[name]
        report.measured(f"{name}: KiB; descriptors", f"{kib}, {last_kib}; {descriptors}, {last_descriptors}")
        report.check(last_kib <= kib + MEMORY_SLACK_KIB, f"{name} has grown from {kib} to {last_kib} KiB")
        report.check(last_descriptors <= descriptors, f"{name} had {descriptors} descriptors, and now has {last_descriptors}")
    report.check(not lab.is_connected(lab.nodes[0], 0), "the network has carried the load")


run("flat", body, nodes=3, ring_options="peers = true\n", quorum={"kind": "ring", "timings": {}})
