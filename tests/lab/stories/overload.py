# SPDX-License-Identifier: BSD-3-Clause
"""Finds the times in which the machine was too busy for any cluster to keep its times. Only what diskhb
cannot cause by waiting counts: a stall (lib/stalls.py), and a Corosync that is ready to run but has no processor."""
import asyncio
import contextlib
import pathlib

from stalls import StallWatch

SAMPLE_S = 3
STARVED_SHARE = 0.5


def waited_s(pid):
    """The time that each thread of a process has waited for a processor."""
    found = {}
    for path in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat"):
        with contextlib.suppress(OSError):  # it has ended
            found[path] = int(path.read_bytes().split()[1]) / 1e9
    return found


class Overload:
    def __init__(self, stage):
        self.stage, self.record = stage, stage.record
        self.stalls = StallWatch()
        self.stalls.start()
        self.samples = self.record.data["starved"] = []  # (time, node, share of the time)

    async def watch(self):
        before, since = {}, self.record.now()
        while True:
            await asyncio.sleep(SAMPLE_S)
            now = self.record.now()
            for node, host in self.stage.hosts.items():
                if child := host.units["corosync"].child:
                    waited = waited_s(child.pid)
                    self.samples.append((now, node, round(max((total - before.get(path, total) for path, total in waited.items()), default=0) / (now - since), 2)))
                    before.update(waited)
            since = now

    def during(self, since, until):
        """Describes an overload in this time; None if there was none."""
        share, node = max(((share, node) for at, node, share in self.samples if since <= at <= until + SAMPLE_S), default=(0, 0))
        if share >= STARVED_SHARE:
            return f"Corosync of n{node} waited for a processor {share:.0%} of {SAMPLE_S} s"
        return self.stalls.during(self.record.began + max(0, since), self.record.began + until)
