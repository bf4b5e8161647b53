# SPDX-License-Identifier: BSD-3-Clause
"""The power of the nodes: a fence agent leaves its request in a folder, and waits until the lab has carried it out."""
import os
import pathlib
import threading
import time
import traceback
from dataclasses import dataclass

SWITCH_S = 0.5
# For so long, a request waits for that of a node which is to win the race.
YIELD_S = 10
TICK_S = 0.05


@dataclass(frozen=True)
class Fencing:
    victim: str
    was_running: bool
    asked_at: dict  # by node, in time.time(): when it asked for a fencing, or else when this one was done


class Power:
    """Its threads live as long as the lab, since a process of the lab ends with the thread that has started it."""

    def __init__(self, lab):
        self.lab = lab
        self.requests = os.path.join(lab.dir, "shared", "requests")
        self.fencings = []
        self.favourite = None  # the name of the node that wins the next race
        self.supervise = lambda: None  # restarts what has crashed
        self.failure = None  # of a thread
        self._boot_at = {}
        self._asked_at = {}  # by node, since the last fencing
        self._is_over = threading.Event()
        self._threads = [threading.Thread(target=self._repeat, args=(step,), daemon=True) for step in (self._fence, self._boot, lambda: self.supervise())]

    def start(self):
        self.lab.hub_run(["mkdir", self.requests])
        for thread in self._threads:
            thread.start()

    def stop(self):
        self._is_over.set()
        for thread in filter(threading.Thread.is_alive, self._threads):
            thread.join()

    def switch_on(self, node, after_s=0):
        self._boot_at[node.name] = time.monotonic() + after_s

    def is_busy(self):
        return bool(self._boot_at)

    def _repeat(self, step):
        try:
            while not self._is_over.wait(TICK_S):
                step()
        except Exception as error:
            traceback.print_exc()
            self.failure = error

    def _read_requests(self):
        """Returns (file, asker, victim, age in seconds) for each."""
        found = []
        for request in pathlib.Path(self.lab.hub.path(self.requests)).iterdir():
            (asker, victim, _), at = request.name.split("-"), request.stat().st_mtime
            if asker in self.lab.running:
                self._asked_at.setdefault(asker, at)
            found.append((request, asker, victim, time.time() - at))
        return found

    def _fence(self):
        for request, asker, victim, age_s in self._read_requests():
            if victim == self.favourite and {asker, victim} <= self.lab.running and age_s < YIELD_S:
                continue
            if asker in self.lab.running:
                self._carry_out(self.lab.node(victim))
            request.unlink()

    def _carry_out(self, victim):
        was_running = victim.name in self.lab.running
        time.sleep(SWITCH_S)
        self._read_requests()
        asked_at = {node.name: self._asked_at.get(node.name, time.time()) for node in self.lab.nodes}
        self.lab.fence(victim, was_running)
        self.fencings.append(Fencing(victim.name, was_running, asked_at))
        self.favourite, self._asked_at = None, {}

    def _boot(self):
        for name, at in list(self._boot_at.items()):
            if time.monotonic() >= at:
                self.lab.boot(self.lab.node(name))
                if self._boot_at[name] == at:
                    del self._boot_at[name]
