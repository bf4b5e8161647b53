# SPDX-License-Identifier: BSD-3-Clause
"""What the events of a story act on: the lab, its units and its record. Everything runs in one thread, by asyncio."""
import asyncio
import collections
import contextlib
import re
import signal
import tempfile
import time

import systemd
from plain_lab import PATH
from record import Record
from story_lab import DEVICE

TICK_S = 0.05
DISKHB = ("diskhbd", "diskhb-quorumd", "diskhb-watch")
STREAM = "stream"
LOADS = {False: ["--rate", "3", "--size", "1400"], True: ["--rate", "50", "--size", "4000", "--window", "250"]}
COLUMNS = ("network", "ring", "volume", "vote")


async def until(predicate, timeout_s):
    """Waits until predicate() is true; returns whether it is."""
    deadline = time.monotonic() + timeout_s
    while not predicate() and time.monotonic() < deadline:
        await asyncio.sleep(TICK_S)
    return bool(predicate())


class RecordedUnit(systemd.Unit):
    """Each time in which a program does not run is a fault in the record. Corosync is not restarted."""

    def __init__(self, host, name):
        keys = systemd.settings(name) if name in DISKHB else {"Restart": "always"} if name == STREAM else {}
        super().__init__(host.node, name, keys, host.freezes)
        self.host, self.lives, self.fault = host, 0, None

    def is_wanted(self):
        return super().is_wanted() if self.name in DISKHB else self.node.id in self.host.lab.shape["nodes"]

    def is_ready(self):
        """The order of the units: After=."""
        if self.name in ("diskhbd", "corosync"):
            return True
        corosync = self.host.units["corosync"]
        if not corosync.child or corosync.ending_at:
            return False
        with open(f"/proc/{self.node.holder.pid}/net/unix", encoding="utf-8", errors="replace") as file:
            return "@votequorum" in file.read()

    def spawn(self):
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

    def note_exit(self, code):
        if self.name != STREAM:
            self.host.record.add_exit(self.node.id, self.name, code)


class Host:
    """The units of one node."""

    def __init__(self, lab, node, record):
        self.lab, self.node, self.record = lab, node, record
        self.freezes = set()  # events that have frozen the whole node
        self.units = {name: RecordedUnit(self, name) for name in ("diskhbd", "corosync", "diskhb-quorumd", "diskhb-watch", STREAM)}
        self.stream_argv = []
        self.commands = []  # of the administrator
        systemd.supervise(node)

    def enable(self):
        """Enables the daemons that the cluster's files name."""
        names = [name for name in DISKHB if self.lab.shape["disk" if name == "diskhb-quorumd" else "rings"]]
        if names:
            self.node.run(["sh", "-ec", 'systemctl enable "$@"; for name; do : >/run/$name.wanted; done', "sh", *names])


async def supervise(hosts):
    while True:
        for host in hosts:
            for unit in host.units.values():
                unit.step(time.monotonic())
        await asyncio.sleep(TICK_S)


class Scene:
    """One event while it is played."""

    def __init__(self, number, event):
        self.number, self.event = number, event
        self.stands, self.is_over = asyncio.Event(), asyncio.Event()
        self.task = None

    def __getitem__(self, key):
        return self.event[key]

    async def lasts(self, seconds=None):
        """Called when the fault is in place. Waits for its repair, at most `seconds`; returns whether that is due."""
        if not self.stands.is_set() and "seconds" in self.event:
            asyncio.get_running_loop().call_later(self["seconds"], self.is_over.set)
        self.stands.set()
        with contextlib.suppress(asyncio.TimeoutError):
            await asyncio.wait_for(self.is_over.wait(), seconds)
        return self.is_over.is_set()


class Stage:
    def __init__(self, lab):
        self.lab = lab
        for node in lab.nodes:
            node.start_process("quorum_watch", [lab.binary("tests/lab/quorum_watch"), len(lab.nodes)])
        self.record = Record(lab.nodes)
        self.record.add_shape(lab.shape)
        self.record.set_times(lab.first_token_ms(), DEVICE["timeout"])
        self.hosts = {node.id: Host(lab, node, self.record) for node in lab.nodes}
        self.causes = collections.Counter()  # how many events hold something in place
        self._streams = 0
        self.renew_streams()
        for node in lab.members():
            self.hosts[node.id].enable()

    def say(self, text):
        print(f"{time.strftime('%T')} {self.record.now():6.1f} s  {text}", flush=True)

    def change(self, **shape):
        self.lab.shape = {**self.lab.shape, **shape}
        self.record.add_shape(self.lab.shape)

    def hosts_of(self, scene):
        """The nodes that an event names, as far as they are in the cluster."""
        return [self.hosts[each] for each in scene["nodes"] if each in self.lab.shape["nodes"]]

    @contextlib.contextmanager
    def fault(self, part, nodes, how, names=(None,), others=()):
        faults = [self.record.begin(part, nodes, how, name, others) for name in names]
        yield
        for each in faults:
            self.record.end(each)

    def renew_streams(self):
        """Moves all streams to a new group if one was started again, since its messages cannot be checked in the old one."""
        units = [host.units[STREAM] for host in self.hosts.values()]
        if self._streams and sum(unit.lives for unit in units) <= self._streams:
            return
        self._streams = sum(unit.lives for unit in units) + len(self.lab.shape["nodes"])
        for unit in units:
            unit.host.stream_argv = [self.lab.binary("tests/lab/cpg_stream"), "--group", f"story{self._streams}", *LOADS[self.lab.cluster["heavy"]]]
            unit.end(signal.SIGKILL)

    async def run(self, node, argv, timeout_s=90):
        """Runs a command while the story goes on; returns its exit code and its output."""
        with tempfile.TemporaryFile("w+", errors="replace") as output:
            child = node.popen([*node.daemon_prefix, "env", PATH, *argv], stdout=output, stderr=output)
            self.hosts[node.id].commands.append(child)
            if not await until(lambda: child.poll() is not None, timeout_s):
                child.kill()
            output.seek(0)
            return child.poll(), output.read()

    async def diskhb(self, node, *words):
        """Runs a command of the administrator; returns whether it succeeds."""
        code, text = await self.run(node, [node.program("bin/diskhb"), *words])
        self.say(f"{node.name}# diskhb {' '.join(map(str, words))}: exit code {code}" + "".join(f"\n{'':22}{line}" for line in text.splitlines()[-12:]))
        return code == 0

    async def status(self, node):
        """What `diskhb status` prints, for rules.status()."""
        _, text = await self.run(node, [node.program("bin/diskhb"), "status"], 20)
        rows = re.findall(r"^ +n(\d)(?: \(here\))? +(\S+) +(\S+) +(\S+) +(\S+)$", text, re.M)
        return {"text": text, "headline": text.partition("\n")[0], "verdict": text.partition(":")[0],
                "rows": {int(row[0]): dict(zip(COLUMNS, row[1:])) for row in rows}}
