# SPDX-License-Identifier: BSD-3-Clause
"""Cuts and heals the whole network repeatedly under a CPG stream; the cluster must not notice."""
from scenario import RATE, SOAK, cut_for, detection_ms, run, settle
from stream import Stream

CUTS = 20 if SOAK else 4


def cuts_in_a_row(lab, report):
    stream = Stream(lab, rate=RATE, size=1024).start()
    for number in range(1, CUTS + 1):
        settle(lab, stream)
        report.step(f"cut {number} of {CUTS}")
        cut_for(lab, stream, "all", 4)
    verdict = stream.stop()
    report.measured("cuts", CUTS)
    report.check_undisturbed(verdict)
    report.expect_gap(verdict, detection_ms(lab) + 1000)


run("cuts_in_a_row", cuts_in_a_row)
