# SPDX-License-Identifier: BSD-3-Clause
"""How long a client waits for a failover that the ring cannot spare, against the control."""
import statistics

import report
from players import Players
from situation import parse

CABLE = parse("cable fault=cable seconds=15 next=nothing")
LATER_MOST_S = 0.5


def failover(options, raw):
    """The clusters of both kinds run side by side, so that they share the noise. They mostly wait."""
    with Players(jobs=4, takes_controls=False, takes_ours=False) as players:
        turns = [{"diskhb": players.ours(CABLE), "control": players.control_again(CABLE)} for _ in range(3 if options.quick else 5)]
        for arm in turns[0]:
            raw[arm] = [each[arm].result().fault.longest_s() for each in turns]
    ours_s, control_s = (statistics.median(raw[arm]) for arm in ("diskhb", "control"))
    yield report.row("the active node's cable is pulled: no service", "file", f"{ours_s:.1f} s", f"{control_s:.1f} s",
                     [one / other for one, other in zip(raw["diskhb"], raw["control"])], f"<= {LATER_MOST_S} s more", ours_s - control_s <= LATER_MOST_S,
                     "; ".join(f"{arm}: " + ", ".join(f"{each:.1f}" for each in found) for arm, found in raw.items()))
