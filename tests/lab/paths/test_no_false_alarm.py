# SPDX-License-Identifier: BSD-3-Clause
"""A healthy network under a CPG flood, on saturated processors: as installed, the status never says degraded.

    test_no_false_alarm.py [SECONDS]     60, or 1800 with DISKHB_SOAK=1
"""
import os
import sys

from fault_lab import DefaultFaultLab, path_changes, paths, require_paths
from plain_lab import diskhb
from scenario import SOAK, run, settle
from stream import Stream

REPORT_S = 10


def no_false_alarm(lab, report):
    lab.set_up(say=lambda _: None)
    require_paths(lab)
    settle(lab)
    before = path_changes(lab.nodes)
    report.measured("changes of path at the start", before)
    burners = [lab.hub_popen(["sh", "-c", "while :; do :; done"]) for _ in range(2 * len(os.sched_getaffinity(0)))]
    stream = Stream(lab, flood=True).start()
    while stream.age() < seconds:
        stream.run_for(min(REPORT_S, seconds - stream.age()))
        said = diskhb(lab.nodes[0], "status").stdout
        report.check(not said.startswith("degraded"), said)
        report.step(f"{stream.received(lab.nodes[0])} messages, {path_changes(lab.nodes) - before} changes of path")
    for burner in burners:
        burner.kill()
        burner.wait()
    verdict = stream.stop()
    require_paths(lab)
    report.check(path_changes(lab.nodes) == before, f"paths have changed: {[paths(node) for node in lab.nodes]}")
    for node in lab.nodes:
        report.check("acknowledges none" not in node.log_text("/var/log/diskhbd.log"), f"{node.name} has missed the receipts")
        report.measured(f"{node.name}: packets acknowledged, lost, copied",
                        [sum(path[f"packets_{what}"] for path in paths(node).values()) for what in ("acknowledged", "lost", "copied")])
    report.check_undisturbed(verdict)


seconds = int(sys.argv[1]) if len(sys.argv) > 1 else 1800 if SOAK else 60
run("faults_no_false_alarm", no_false_alarm, kind=DefaultFaultLab)
