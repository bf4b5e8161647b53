# SPDX-License-Identifier: BSD-3-Clause
"""One row of tests/faults with a short fault, and the cause that diskhbd names for it.

    test_rules.py no-ring|stutter|loss-30|large

No control runs: after a cut, it stands still for the token and the consensus timeout.
"""
import sys
from dataclasses import replace

from measure import lab_options, measure
from quorum_scenario import detection_ms
from rows import ROWS
from scenario import SOAK, run

# How long the fault must last to show its harm, and the cause.
CASES = {"no-ring": (25, "partial"), "stutter": (30, "unsteady"), "loss-30": (20, "loss"), "large": (20, "size")}


def check_row(lab, report):
    seconds, cause = CASES[row.name]
    result = measure(lab, report, row, 60 if SOAK else seconds)
    for key, value in result.items():
        report.measured(key, value)
    for miss in replace(row.goal, median_ms=None).misses(result, detection_ms(lab) / 1000):
        report.check(False, miss)
    if row.goal.median_ms:  # a promised time, which the speed of the machine affects
        report.expect_within("median delivery", result["median_ms"], row.goal.median_ms, since=report.began)
    report.check(cause in result["causes"], f"no node names the cause '{cause}', only {result['causes']}")


row = ROWS[sys.argv[1]]
run(f"faults_{row.name}", check_row, **lab_options(row))
