# SPDX-License-Identifier: BSD-3-Clause
"""One row of tests/faults with a short fault, and the cause that diskhbd names for it.

    test_rules.py no-ring|stutter|loss-30|large     tuned
    test_rules.py cut|loss-10                       as installed

No control runs: after a cut, it stands still for the token and the consensus timeout, and keeps its quorum.
"""
import sys
from dataclasses import replace

from measure import lab_options, measure
from quorum_scenario import detection_ms
from rows import BREACHES, ROWS, plain_control
from scenario import SOAK, run

# How long the fault must last to show its harm, and the cause.
CASES = {"no-ring": (25, "partial"), "stutter": (30, "unsteady"), "loss-30": (20, "loss"), "large": (20, "size")}
AS_INSTALLED = {"cut": (20, None), "loss-10": (20, "loss")}


def check_row(lab, report):
    seconds, cause = (CASES | AS_INSTALLED)[name]
    if not row.is_tuned:
        lab.set_up()
    result = measure(lab, report, row, 60 if SOAK else seconds)
    for key, value in result.items():
        report.measured(key, value)
    control = plain_control(detection_ms(lab) / 1000 if row.goal.above_control else 0)
    for rule, text in replace(row.goal, median_ms=None).misses(result, control).items():
        (report.check_law if rule in BREACHES else report.check)(False, text)
    if row.goal.median_ms:  # a promised time, which the speed of the machine affects
        report.expect_within("median delivery", result["median_ms"], row.goal.median_ms, since=report.began)
    report.check(cause is None or cause in result["causes"], f"no node names the cause '{cause}', only {result['causes']}")


name = sys.argv[1]
row = ROWS[name if name in AS_INSTALLED else f"{name}+tuned"]
run(f"faults_{name}", check_row, **lab_options(row))
