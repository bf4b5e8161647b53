# SPDX-License-Identifier: BSD-3-Clause
"""Finds the times in which the machine was too busy for any cluster to keep its times. Only what diskhb
cannot cause by waiting counts: a stall (lib/stalls.py), and a Corosync that is ready to run but has no processor."""
import asyncio
import contextlib
import pathlib

from stalls import StallWatch

SAMPLE_S = 3
STARVED_SHARE = 0.5
# In a sync phase, or while a message is missing, the token goes round without a pause, and the nodes wait for each other
# even on an idle machine. diskhb can cause both. So nobody is starved while all Corosyncs together get this much of a processor.
AMPLE_SHARE = 0.5


def thread_times(pid):
    """The seconds that each thread of a process has run, and has waited for a processor."""
    found = {}
    for path in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat"):
        with contextlib.suppress(OSError):  # it has ended
            found[path] = [int(each) / 1e9 for each in path.read_bytes().split()[:2]]
    return found


def starved_shares(before, after, seconds):
    """For each node, the largest share of the time for which a thread was starved. The others are {node: thread_times()}."""
    rises = {node: [[(now - then) / seconds for now, then in zip(times, before.get(node, {}).get(path, times))] for path, times in threads.items()]
             for node, threads in after.items()}
    is_ample = sum(ran for threads in rises.values() for ran, _ in threads) >= AMPLE_SHARE
    return {node: 0 if is_ample else round(max((waited for _, waited in threads), default=0), 2) for node, threads in rises.items()}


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
            after = {node: thread_times(child.pid) for node, host in self.stage.hosts.items() if (child := host.units["corosync"].child)}
            self.samples += [(now, node, share) for node, share in starved_shares(before, after, now - since).items()]
            before, since = after, now

    def during(self, since, until):
        """Describes an overload in this time; None if there was none."""
        share, node = max(((share, node) for at, node, share in self.samples if since <= at <= until + SAMPLE_S), default=(0, 0))
        if share >= STARVED_SHARE:
            return f"Corosync of n{node} waited for a processor {share:.0%} of {SAMPLE_S} s"
        return self.stalls.during(self.record.began + max(0, since), self.record.began + until)
