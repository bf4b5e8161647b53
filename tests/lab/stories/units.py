# SPDX-License-Identifier: BSD-3-Clause
"""Stands in for systemd on the nodes of a story: starts, restarts and watches programs as their units say.
Each time in which a program does not run is a fault in the record."""
import asyncio
import os
import re
import signal
import time

import shells
from lab import SOURCE

TICK_S = 0.05
STOP_S = 10
DISKHB = ("diskhbd", "diskhb-quorumd", "diskhb-watch")
STREAM = "stream"
# `diskhb setup` calls systemctl, which only asks for a daemon here.
SYSTEMCTL = shells.SYSTEMCTL.replace("case $verb in", """
start() { case $1 in diskhb*) : >/run/$1.wanted; until systemctl is-active $1; do sleep 0.1; done; sleep 0.3 ;; esac; }
stop() { rm -f /run/$1.wanted; while systemctl is-active $1; do sleep 0.1; done; }
case $verb in""", 1)


def settings(name):
    """The keys of a unit file; none for Corosync, which is not restarted."""
    if name not in DISKHB:
        return {"Restart": "always"} if name == STREAM else {}
    with open(os.path.join(SOURCE, f"ha-configs/units/{name}.service"), encoding="utf-8") as file:
        return dict(re.findall(r"^(\w+)=(.*)$", file.read(), re.M))


async def until(predicate, timeout_s):
    """Waits until predicate() is true; returns whether it is."""
    deadline = time.monotonic() + timeout_s
    while not predicate() and time.monotonic() < deadline:
        await asyncio.sleep(TICK_S)
    return bool(predicate())


class Unit:
    """One program on one node."""

    def __init__(self, host, name):
        self.host, self.node, self.name = host, host.node, name
        self.settings = settings(name)
        self.child = None
        self.lives = 0
        self.holds = 0  # events that keep it from running
        self.freezes = set()  # events that have stopped this process
        self.frozen_at = self.ending_at = self.fault = None
        self.start_at = 0.0  # None: not before somebody starts it

    def is_wanted(self):
        if self.name in DISKHB:
            return os.path.exists(self.node.holder.path(f"/run/{self.name}.wanted"))
        return self.node.id in self.host.lab.shape["nodes"]

    def end(self, number):
        """Sends the signal that ends the program; returns the process, if there is one."""
        if self.child:
            self.ending_at = self.ending_at or time.monotonic()
            self.note()  # first, since the other nodes may see a Corosync leave within milliseconds
            self.child.send_signal(number)
            if not self.host.freezes:
                self.child.send_signal(signal.SIGCONT)
        return self.child

    def start(self):
        if not self.child or self.ending_at:
            self.start_at = 0.0

    def freeze(self, cause):
        if self.child:
            self.frozen_at = self.frozen_at if self.freezes else time.monotonic()
            self.freezes.add(cause)
            self.child.send_signal(signal.SIGSTOP)
            self.note()

    def thaw(self, cause):
        if self.freezes == {cause}:
            self.child.send_signal(signal.SIGCONT)
        self.freezes.discard(cause)
        self.frozen_at = time.monotonic()

    def step(self, now):
        if self.child and self.child.poll() is not None:
            self._ended(now, self.child.returncode)
        if self.child and self.ending_at:
            if now > self.ending_at + STOP_S:
                self.child.kill()
        elif self.child and not self.host.freezes:
            if self.freezes and now > self.frozen_at + float(self.settings.get("WatchdogSec", "inf")):
                self.end(signal.SIGKILL)
            elif not self.is_wanted():
                self.end(signal.SIGTERM)
        elif not self.child and not self.is_wanted():
            self.start_at = 0.0
        elif not self.child and self.start_at is not None and now >= self.start_at and not (self.holds or self.host.freezes):
            if self.host.is_ready_for(self.name):
                self._spawn()
        self.note()

    def _ended(self, now, code):
        if not self.ending_at:
            if self.name != STREAM:
                self.host.record.add_exit(self.node.id, self.name, code)
            restart = self.settings.get("Restart")
            again = (restart == "always" or restart and code != 0) and str(code) not in self.settings.get("RestartPreventExitStatus", "").split()
            self.start_at = now + float(self.settings.get("RestartSec", 1)) if again else None
        elif code == -signal.SIGKILL:
            self.start_at = now + float(self.settings.get("RestartSec", 0))
        self.child = self.ending_at = None
        self.freezes.clear()

    def _spawn(self):
        self.lives += 1
        if self.name == STREAM:
            argv, log = self.host.stream_argv, f"stream-{self.lives}"
            self.host.record.add_stream(self.node, log, argv)
        else:
            argv = {"corosync": ["corosync", "-f"], "diskhb-watch": [self.node.program("bin/diskhb"), "watch", "--serve"]}.get(self.name)
            argv, log = self.node.as_shipped(self.name, argv or [self.node.program(f"bin/{self.name}"), "--config", "/etc/diskhb/diskhb.toml"]), self.name
        with open(self.node.holder.path(f"/var/log/{log}.log"), "ab") as file:
            self.child = self.node.popen(argv, stdout=file, stderr=file)
        if self.name in DISKHB:
            with open(self.node.holder.path(f"/run/{self.name}.pid"), "w", encoding="ascii") as file:
                file.write(str(self.child.pid))
        elif self.name == "corosync":
            for name in ("diskhbd", "diskhb-quorumd"):  # WantedBy
                self.host.units[name].start()

    def note(self):
        """Keeps the record up to date."""
        how = None if self.name == STREAM or not self.is_wanted() else "down" if not self.child or self.ending_at else "frozen" if self.freezes else None
        if how != (self.fault and self.fault["how"]):
            if self.fault:
                self.host.record.end(self.fault)
            self.fault = how and self.host.record.begin(self.name, [self.node.id], how)


class Host:
    """The units of one node."""

    def __init__(self, lab, node, record):
        self.lab, self.node, self.record = lab, node, record
        self.units = {name: Unit(self, name) for name in ("diskhbd", "corosync", "diskhb-quorumd", "diskhb-watch", STREAM)}
        self.freezes = set()  # events that have frozen the whole node
        self.stream_argv = []
        self.commands = []  # of the administrator
        with open(node.holder.path("/run/systemctl"), "w", encoding="utf-8") as file:
            file.write(SYSTEMCTL)

    def enable(self):
        """Enables the daemons that the cluster's files name."""
        names = [name for name in DISKHB if self.lab.shape["disk" if name == "diskhb-quorumd" else "rings"]]
        if names:
            self.node.run(["sh", "-ec", 'systemctl enable "$@"; for name; do : >/run/$name.wanted; done', "sh", *names])

    def is_ready_for(self, name):
        """The order of the units: After=."""
        if name in ("diskhbd", "corosync"):
            return True
        corosync = self.units["corosync"]
        if not corosync.child or corosync.ending_at:
            return False
        with open(f"/proc/{self.node.holder.pid}/net/unix", encoding="utf-8", errors="replace") as file:
            return "@votequorum" in file.read()


async def supervise(hosts):
    while True:
        for host in hosts:
            for unit in host.units.values():
                unit.step(time.monotonic())
        await asyncio.sleep(TICK_S)
