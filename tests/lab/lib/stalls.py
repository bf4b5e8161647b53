# SPDX-License-Identifier: BSD-3-Clause
"""Measures when the machine stood still. Times are those of time.monotonic()."""
import os
import threading
import time
from dataclasses import dataclass

from cost import cpu_ticks

TICK_S = 0.05
STALL_MS = 500
STEAL_SHARE = 0.05
# A test prints this if it fails only for times that a busy machine can have cost (tests/runner/README.md).
NEAR_MISS = "NEAR MISS: "


@dataclass(frozen=True)
class Tick:
    """One sleep of the watch."""
    begin: float
    end: float
    stolen_ms: float  # by the hypervisor, from an average processor


class StallWatch(threading.Thread):
    """Sleeps in short ticks. It counts only what the product cannot cause by waiting: a late end of
    a sleep, and stolen processor time."""

    def __init__(self):
        super().__init__(daemon=True)
        self.ticks = []

    def run(self):
        ms_per_tick = 1000 / os.sysconf("SC_CLK_TCK") / os.cpu_count()
        begin, stolen = time.monotonic(), cpu_ticks()["steal"]
        while True:
            time.sleep(TICK_S)
            end, total = time.monotonic(), cpu_ticks()["steal"]
            self.ticks.append(Tick(begin, end, (total - stolen) * ms_per_tick))
            begin, stolen = end, total

    def during(self, since, until, least_ms=STALL_MS):
        """Describes a stall of at least least_ms in this time; None if there was none."""
        # After a stall, the caller may run before this thread has recorded it.
        while self.is_alive() and (not self.ticks or self.ticks[-1].end < until):
            time.sleep(TICK_S / 5)
        ticks = [tick for tick in self.ticks if tick.end > since and tick.begin < until]
        late_ms = max((min(tick.end, until) - max(tick.begin + TICK_S, since) for tick in ticks), default=0) * 1000
        if late_ms >= least_ms:
            return f"this test was not scheduled for {late_ms:.0f} ms"
        stolen_ms = sum(tick.stolen_ms for tick in ticks)
        if stolen_ms >= max(least_ms, STEAL_SHARE * (until - since) * 1000):
            return f"the hypervisor took {stolen_ms:.0f} ms of each processor"
        return None
