# SPDX-License-Identifier: BSD-3-Clause
"""The power of the nodes: the fence device switches a node off, and it boots a little later."""
import os
import pathlib
import threading
import time
from dataclasses import dataclass

from wiring import TOOLS

SWITCH_S = 0.5
OFF_S = 10
# For so long, a request waits for that of a node which is to win the race.
YIELD_S = 10
TICK_S = 0.05


@dataclass(frozen=True)
class Fencing:
    victim: str
    was_running: bool
    could_have_won: bool  # the victim reached the fence device too


class Power:
    """Its threads live as long as the lab, since a process of the lab ends with the thread that has started it."""

    def __init__(self, lab):
        self.lab = lab
        self.requests = os.path.join(lab.dir, "shared", "requests")
        self.fencings = []
        self.favourite = None  # the name of the node that wins a race
        self.failure = None  # of a thread
        self._boot_at = {}
        self._first_seen = {}
        self._is_over = threading.Event()
        self._threads = [threading.Thread(target=self._repeat, args=(step,), daemon=True) for step in (self._fence, self._boot)]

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
            self.failure = error

    def _fence(self):
        for request in list(pathlib.Path(self.lab.hub.path(self.requests)).iterdir()):
            asker, name, _ = request.name.split("-")
            waited_s = time.monotonic() - self._first_seen.setdefault(request.name, time.monotonic())
            if name == self.favourite and asker in self.lab.running and waited_s < YIELD_S:
                continue
            if asker in self.lab.running:
                self._switch_off(self.lab.node(name))
            request.unlink()
            del self._first_seen[request.name]

    def _switch_off(self, victim):
        done_at = time.monotonic() + SWITCH_S
        was_running = victim.name in self.lab.running
        device = self.lab.wiring.address(self.lab.wiring.tools_network, TOOLS)
        could_have_won = was_running and victim.run(["ping", "-c", "1", "-W", SWITCH_S / 2, device], check=False).returncode == 0
        time.sleep(max(0, done_at - time.monotonic()))
        self.lab.switch_off(victim)
        self.fencings.append(Fencing(victim.name, was_running, could_have_won))
        self.favourite = None
        if was_running:
            self.switch_on(victim, OFF_S)

    def _boot(self):
        for name, at in list(self._boot_at.items()):
            if time.monotonic() >= at:
                self.lab.boot(self.lab.node(name))
                if self._boot_at[name] == at:
                    del self._boot_at[name]
