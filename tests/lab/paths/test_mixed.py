# SPDX-License-Identifier: BSD-3-Clause
"""A cluster in which some nodes run the diskhbd of the release stands still no longer than one in which all run it.

    test_mixed.py ROW [JOBS]     a row of tests/faults with three nodes; it runs tuned
"""
import sys

import law
from clusters import Cluster, run_all
from fault_lab import reference_build
from rows import ROWS
from scenario import Report

SECONDS = 45
MIXES = (["n1"], ["n2"], ["n2", "n3"])
# Two runs of one cluster differ by up to these seconds, and under random loss by this share as well.
SCATTER_S, SCATTER_SHARE = 2, 0.3


def main():
    row = ROWS[f"{sys.argv[1]}+tuned"]
    if not reference_build():
        print("the programs of the release are not in the cache; ring/upgrade_build builds them: skipped")
        return 77
    older, *mixed = clusters = [Cluster(row, SECONDS, names) for names in (["n1", "n2", "n3"], *MIXES)]
    try:
        run_all(clusters, int(sys.argv[2]) if len(sys.argv) > 2 else len(clusters))
    except law.Breach:
        return law.EXIT_CODE
    if not all(cluster.result for cluster in clusters):
        return 1
    report = Report(f"faults_mixed_{row.name}")
    limit_s = older.result["standstill_s"] * (1 + SCATTER_SHARE * row.name.startswith("loss")) + SCATTER_S
    for cluster in clusters:
        report.measured(f"older on {cluster.name.partition(' ')[2]}", cluster.result)
    for cluster in mixed:
        report.check(cluster.result["standstill_s"] <= limit_s, f"{cluster.name}: a standstill above {limit_s:.1f} s")
        report.check(older.result["new_memberships"] or not cluster.result["new_memberships"], f"{cluster.name}: a new membership")
    return int(bool(report.problems))


sys.exit(main())
