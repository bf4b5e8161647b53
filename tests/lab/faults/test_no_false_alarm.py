# SPDX-License-Identifier: BSD-3-Clause
"""A healthy network under a CPG flood, on saturated processors: no path may change.

    test_no_false_alarm.py [SECONDS]     60, or 1800 with DISKHB_SOAK=1
"""
import os
import sys

from fault_lab import FaultLab, path_changes, paths, require_paths
from scenario import SOAK, run, settle
from stream import Stream

REPORT_S = 60


def no_false_alarm(lab, report):
    require_paths(lab)
    settle(lab)
    before = path_changes(lab.nodes)
    report.measured("changes of path at the start", before)
    burners = [lab.hub_popen(["sh", "-c", "while :; do :; done"]) for _ in range(2 * len(os.sched_getaffinity(0)))]
    stream = Stream(lab, flood=True).start()
    while stream.age() < seconds:
        stream.run_for(min(REPORT_S, seconds - stream.age()))
        report.step(f"{stream.received(lab.nodes[0])} messages, {path_changes(lab.nodes) - before} changes of path")
    for burner in burners:
        burner.kill()
        burner.wait()
    verdict = stream.stop()
    require_paths(lab)
    report.check(path_changes(lab.nodes) == before, f"paths have changed: {[paths(node) for node in lab.nodes]}")
    report.check_unshaken(verdict)
    report.check_exact(verdict)


seconds = int(sys.argv[1]) if len(sys.argv) > 1 else 1800 if SOAK else 60
run("faults_no_false_alarm", no_false_alarm, kind=FaultLab)
