# SPDX-License-Identifier: BSD-3-Clause
"""A machine that QEMU emulates: its power switch, its cables, and commands that run in it."""

import base64
import contextlib
import json
import os
import socket
import subprocess
import threading
import time

from pace import pace

# The cluster's network and two for storage; the same numbers as in the addresses (see image).
NETWORKS = 3
NUMBERS = {"n1": 1, "n2": 2, "array": 10}
# These make the emulation faster. Without random addresses, QEMU translates a library once instead of once per process.
PROCESSOR = "qemu64,+rdrand"
FAST = "norandmaps nokaslr mitigations=off cryptomgr.notests audit=0 nowatchdog random.trust_cpu=on"


class Unreachable(Exception):
    """The guest does not answer: it is off, paused or still booting."""


class Line:
    """JSON, a line each way, over a socket of QEMU."""

    def __init__(self, path):
        self.path = path
        self.lock = threading.Lock()
        self.stream = None

    def connect(self):
        self.stream = socket.socket(socket.AF_UNIX)
        self.stream.connect(self.path)
        self.rest = b""

    def read(self, end):
        while b"\n" not in self.rest:
            self.stream.settimeout(1)
            try:
                got = self.stream.recv(1 << 16)
            except ConnectionError as error:
                raise Unreachable(self.path) from error
            except TimeoutError as error:
                if pace.now() < end:
                    continue
                raise Unreachable(self.path) from error
            if not got:
                raise Unreachable(self.path)
            self.rest += got
        line, self.rest = self.rest.split(b"\n", 1)
        return json.loads(line.lstrip(b"\xff"))

    def ask(self, request, arguments=None, timeout=120):
        """Sends a command and returns its answer; numbered, so that a late answer is not taken for this one."""
        with self.lock:
            end = pace.now() + timeout
            if self.stream is None:
                self.connect()
            number = time.monotonic_ns()
            text = {"execute": request, "id": number}
            if arguments:
                text["arguments"] = arguments
            try:
                self.stream.sendall(json.dumps(text).encode() + b"\n")
            except OSError as error:
                raise Unreachable(self.path) from error
            while True:
                answer = self.read(end)
                if answer.get("id") != number:
                    continue
                if "error" in answer:
                    raise RuntimeError(f"{request}: {answer['error'].get('desc')}")
                return answer["return"]


class Guest:
    """One machine. Its disks are layers above the image's, or above those of a machine that was saved."""

    def __init__(self, name, folder, image, memory, saved=None, second=None, networks=None):
        self.name, self.folder, self.image, self.memory = name, folder, image, memory
        self.number = NUMBERS[name]
        self.networks = networks or range(NETWORKS)  # of eth0, eth1 and so on; a card has the number of its network
        self.saved = f"{saved}/{name}.state" if saved else None
        self.process = None
        self.held = bool(saved)  # paused by us, not for want of a processor
        self.witness = []  # (host's time, what the witness in the guest said)
        self.disks = [self.path("qcow2")] + ([self.path("second.qcow2")] if second else [])
        for disk, new in zip(self.disks, (["-F", "raw", "-b", f"{image}/disk.img", "--"], ["--", second])):
            below = ["-F", "qcow2", "-b", f"{saved}/{os.path.basename(disk)}", "--"] if saved else new
            subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", *below[:below.index("--")], disk,
                            *below[below.index("--") + 1:]], check=True)

    def path(self, what):
        return f"{self.folder}/{self.name}.{what}"

    def start(self):
        """Starts the guest. For the main thread only: the kernel kills QEMU when the thread that started it ends."""
        assert threading.current_thread() is threading.main_thread()
        # QEMU is killed when this process exits for any reason.
        command = ["setpriv", "--pdeathsig", "KILL", "qemu-system-x86_64",
                   "-name", self.name, "-accel", "tcg", "-cpu", PROCESSOR, "-smp", "1", "-m", str(self.memory),
                   "-nodefaults", "-no-user-config", "-display", "none",
                   "-kernel", f"{self.image}/vmlinuz", "-initrd", f"{self.image}/initrd.img", "-append",
                   f"root=/dev/vda rw quiet console=ttyS0 net.ifnames=0 {FAST} systemd.hostname={self.name} guest={self.name}",
                   "-serial", f"file:{self.path('console')}",
                   "-device", "virtio-rng-pci", "-device", "virtio-serial",
                   "-virtfs", f"local,path={self.folder}/share,mount_tag=share,security_model=none,readonly=on",
                   "-qmp", f"unix:{self.path('qmp')},server=on,wait=off"]
        for port in ("org.qemu.guest_agent.0", "witness"):
            command += ["-chardev", f"socket,id={port},path={self.path(port)},server=on,wait=off",
                        "-device", f"virtserialport,chardev={port},name={port}"]
        for disk in self.disks:
            command += ["-drive", f"file={disk},format=qcow2,if=virtio,cache=unsafe"]
        for card in self.networks:  # LACP bundles only cards that state their speed
            command += ["-netdev", f"tap,id=net{card},ifname={self.name}-{card},script=no,downscript=no", "-device",
                        f"virtio-net-pci,id=card{card},netdev=net{card},speed=1000,duplex=full,mac=52:54:00:00:{card:02x}:{self.number:02x}"]
        if self.saved:
            command += ["-incoming", f"exec:cat {self.saved}"]
            self.saved = None  # after a power cut it boots
        with open(self.path("qemu"), "ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=pace.environment())
        while not os.path.exists(self.path("witness")) or not os.path.exists(self.path("qmp")):
            if self.process.poll() is not None:
                with open(self.path("qemu"), encoding="utf-8") as log:
                    raise RuntimeError(f"QEMU ended: {log.read()}")
            time.sleep(0.05)
        self.monitor, self.agent = Line(self.path("qmp")), Line(self.path("org.qemu.guest_agent.0"))
        self.monitor.ask("qmp_capabilities")
        for card in self.networks:
            subprocess.run(["ip", "link", "set", f"{self.name}-{card}", "master", f"net{card}", "up"], check=True)
        threading.Thread(target=self.listen, daemon=True).start()

    def listen(self):
        """Keeps what the witness says, with the host's time: the guests' clocks stand still when paused."""
        stream = socket.socket(socket.AF_UNIX)
        with contextlib.suppress(OSError):
            stream.connect(self.path("witness"))
            for line in stream.makefile():
                with contextlib.suppress(ValueError):
                    self.witness.append((pace.now(), json.loads(line)))

    def wait_up(self, timeout=900):
        """Waits until it takes commands."""
        end = pace.now() + timeout
        while True:
            try:
                self.agent.ask("guest-ping", timeout=3)
                break
            except Unreachable:
                if pace.now() > end:
                    raise
        self.mount_share()
        # Without the default dependencies, it also reports while the guest boots and shuts down.
        self.run("cp /share/witness /run && systemd-run --quiet --unit witness -p Nice=-20 -p DefaultDependencies=no "
                 "python3 /run/witness")

    def mount_share(self):
        self.run("mkdir -p /share && mountpoint -q /share || mount -t 9p -o ro,trans=virtio,version=9p2000.L share /share")

    def save(self, folder):
        """Its memory and disks, while it is paused."""
        self.monitor.ask("migrate", {"uri": f"exec:cat >{folder}/{self.name}.state"})
        while (state := self.monitor.ask("query-migrate")["status"]) != "completed":
            if state in ("failed", "cancelled"):
                raise RuntimeError(f"{self.name} cannot be saved: {self.monitor.ask('query-migrate')}")
            time.sleep(0.2)
        for disk in self.disks:
            subprocess.run(["cp", "--sparse=always", disk, folder], check=True)

    def power_off(self):
        """Takes the power away."""
        self.process.kill()
        self.process.wait()
        for what in ("qmp", "witness", "org.qemu.guest_agent.0"):
            with contextlib.suppress(FileNotFoundError):  # QEMU removes them when the guest switches itself off
                os.unlink(self.path(what))

    def is_on(self):
        return self.process is not None and self.process.poll() is None

    def pause(self):
        self.held = True
        self.monitor.ask("stop")

    def go_on(self):
        self.monitor.ask("cont")
        self.held = False

    def plug_in(self, driver, name):
        """Adds an empty disk of 64 MiB to the running guest; `name` is its serial number."""
        with open(self.path(name), "wb") as disk:
            disk.truncate(64 << 20)
        self.monitor.ask("blockdev-add", {"driver": "file", "node-name": name, "filename": self.path(name)})
        self.monitor.ask("device_add", {"driver": driver, "drive": name, "serial": name})

    def hmp(self, command):
        """A command of QEMU's monitor for people, which has snapshots; it says nothing when it succeeds."""
        if said := self.monitor.ask("human-monitor-command", {"command-line": command}, timeout=300):
            raise RuntimeError(f"{self.name}: {command}: {said}")

    def call(self, command, timeout=120):
        """Runs a shell command in the guest; returns exit code and output, that of errors included."""
        began = pace.now()
        started = self.agent.ask("guest-exec", {
            "path": "/bin/sh", "arg": ["-c", f"exec 2>&1; {command}"], "capture-output": True,
            "env": ["PATH=/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C.UTF-8", "DEBIAN_FRONTEND=noninteractive", "HOME=/root",
                    "SYSTEMCTL_SKIP_SYSV=1"]})
        pause = 0.02
        while True:
            answer = self.agent.ask("guest-exec-status", {"pid": started["pid"]})
            if answer["exited"]:
                output = base64.b64decode(answer.get("out-data", "")).decode(errors="replace")
                return answer.get("exitcode", -1), output
            took = pace.now() - began
            if took > timeout:
                raise Unreachable(f"{self.name}: not done in {timeout} s: {command}")
            time.sleep(pause)
            # The guest logs each query, which slows down the command.
            pause = min(0.3 if took < 20 else 3, pause * 1.5)

    def run(self, command, timeout=120):
        """Runs a command that must succeed; returns its output."""
        code, output = self.call(command, timeout)
        if code:
            raise RuntimeError(f"{self.name}: exit code {code}: {command}\n{output[-3000:]}")
        return output
