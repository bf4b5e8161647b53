# SPDX-License-Identifier: BSD-3-Clause
"""How long a client waits for a failover that the ring cannot spare, against the control."""
import statistics

import report
from players import Players
from situation import parse

CABLE = parse("cable fault=cable seconds=15 next=nothing")
LATER_MOST_S = 0.5


def failover(options, raw):
    """Each turn plays both clusters side by side, so that they share the noise."""
    with Players(jobs=2, takes_controls=False, takes_ours=False) as players:
        for _ in range(3 if options.quick else 5):
            runs = {"diskhb": players.ours(CABLE), "control": players.control_again(CABLE)}
            for arm, run in runs.items():
                raw.setdefault(arm, []).append(run.result().fault.longest_s())
    ours_s, control_s = (statistics.median(raw[arm]) for arm in ("diskhb", "control"))
    yield report.row("the active node's cable is pulled: no service", "file", f"{ours_s:.1f} s", f"{control_s:.1f} s",
                     [one / other for one, other in zip(raw["diskhb"], raw["control"])], f"<= {LATER_MOST_S} s more", ours_s - control_s <= LATER_MOST_S,
                     "; ".join(f"{arm}: " + ", ".join(f"{each:.1f}" for each in found) for arm, found in raw.items()))
