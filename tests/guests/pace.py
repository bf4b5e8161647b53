# SPDX-License-Identifier: BSD-3-Clause
"""A clock that stops while the guests are paused. If the host has no processor time for one guest, all guests are paused.
Their clocks stop together, so the cluster does not notice, and timeouts need not be longer. All clocks can also run slower,
which gives the guests more processor time in each of their seconds."""

import contextlib
import glob
import os
import subprocess
import sys
import threading
import time

STEP = 1.0
STARVED = 0.8  # of a step, waiting for a processor
FREE = 0.4  # of a processor, before they go on
PROBE = """
import time
while True:
    began, used = time.monotonic(), time.process_time()
    while time.monotonic() - began < 0.2: pass
    print((time.process_time() - used) / (time.monotonic() - began), flush=True)
    time.sleep(0.3)
"""


class Pace:
    def __init__(self):
        self.slowdown = 1  # seconds of the host for one of the guests
        self.course = (0.0, time.monotonic(), 1.0)  # our time and the host's when the rate last changed, and that rate
        self.guests = []
        self.waited = {}

    def now(self):
        ours, hosts, rate = self.course
        return ours + (time.monotonic() - hosts) * rate

    def set_rate(self, rate):
        self.course = (self.now(), time.monotonic(), rate)

    def slow_down(self, factor):
        """For the guests that start next."""
        self.slowdown = factor
        self.set_rate(1 / factor)

    def environment(self):
        """For QEMU."""
        if self.slowdown == 1:
            return None
        found = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
        if not found:
            raise SystemExit("this check needs the package libfaketime: tests/install-packages --guests")
        return {**os.environ, "LD_PRELOAD": found[0], "FAKETIME": f"+0 x{1 / self.slowdown}",
                "FAKETIME_DISABLE_SHM": "1"}  # a killed QEMU would leave it behind

    def sleep(self, seconds):
        end = self.now() + seconds
        while (left := end - self.now()) > 0:
            time.sleep(min(left, 0.2))

    def watch(self, guests):
        if not self.guests:
            threading.Thread(target=self.run, daemon=True).start()
        self.guests = guests

    def starved(self):
        """Whether a processor of a guest had to wait for one of the host's for most of the last step."""
        worst = 0.0
        for guest in self.guests:
            if guest.held or not guest.is_on():
                continue
            for path in glob.glob(f"/proc/{guest.process.pid}/task/*/schedstat"):
                with contextlib.suppress(OSError), open(path, encoding="ascii") as file:
                    waited = int(file.read().split()[1]) / 1e9
                    worst = max(worst, waited - self.waited.get(path, waited))
                    self.waited[path] = waited
        return worst > STARVED * STEP

    def each(self, command):
        for guest in self.guests:
            if not guest.held and guest.is_on():
                with contextlib.suppress(Exception):  # it may just be switched off
                    guest.monitor.ask(command)

    def run(self):
        while True:
            time.sleep(STEP)
            if not self.starved():
                continue
            self.set_rate(0)
            self.each("stop")
            self.wait_for_processor()
            self.each("cont")
            self.waited.clear()
            self.set_rate(1 / self.slowdown)

    def wait_for_processor(self):
        """Waits until a process gets enough processor time."""
        with subprocess.Popen([sys.executable, "-c", PROBE], stdout=subprocess.PIPE, text=True) as probe:
            good = 0
            while good < 2:
                good = good + 1 if float(probe.stdout.readline()) > FREE else 0
            probe.kill()


pace = Pace()
