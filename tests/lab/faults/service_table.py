# SPDX-License-Identifier: BSD-3-Clause
"""Runs the rows of service_rows.py for tests/faults."""
import statistics

from clusters import Cluster, run_all
from measure import CONTROL

SCRIPT = "faults/service_rows.py"


def describe(row):
    return {"row": row.name, "fault": row.text, "goal": f"{row.aim} s without service", "tuned": False}


def run_rows(rows, options):
    """Returns the verdict on each row."""
    clusters = [[Cluster(row, options.seconds, variant, SCRIPT) for variant in [[CONTROL], []] * options.runs] for row in rows]
    # Pacemaker needs about twice the processor time.
    run_all([cluster for turn in zip(*clusters) for cluster in turn], 1 if options.alone else max(1, options.jobs // 2))
    verdicts = []
    for row, each in zip(rows, clusters):
        controls, runs = ([cluster.result for cluster in each[first::2]] for first in (0, 1))
        misses = [f"{text}; logs: {run['logs']}" for run in filter(None, runs) for text in row.misses(run)]
        verdicts.append({**describe(row), CONTROL: controls[0], "controls": controls, "runs": runs, "breach": None,
                         "misses": misses + ["a cluster failed; see above"] * (not all(controls + runs))})
    return verdicts


def cell(results):
    if not all(results):
        return ""
    fenced = sorted({name for each in results for name in each["fenced"]})
    return (f"{statistics.median(each['standstill_s'] for each in results):4.1f}" + "+" * (not all(each["served"] for each in results))
            + (f" ({', '.join(fenced)})" if fenced else ""))


def lines(verdicts):
    return [["row", CONTROL, "diskhb", "aim", "right place, right fencing"]] + [
        [each["row"], cell(each["controls"]), cell(each["runs"]), each["goal"], "; ".join(each["misses"]) or "yes"] for each in verdicts]
