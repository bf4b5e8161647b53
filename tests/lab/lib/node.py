# SPDX-License-Identifier: BSD-3-Clause
"""One node of a lab: its namespaces, its daemons, and queries to its Corosync."""
import json
import os
import re
import signal
import socket
import subprocess
import time
from dataclasses import dataclass

import account
import config
import schema
from sandbox import Holder, LabError, is_running, spawn, wait_until

# Private folders of a node. /etc is an overlay, so that the machine's files do not change. In a user
# namespace, an overlay cannot change the files of root, so it is a copy. A folder of links stands in
# for /var/lib, which may lack mount points. No node has SBD, even if it is installed on this machine.
# The mounts are shared, so that later ones reach the sandboxes of the daemons.
SETUP = """
hostname {name}
for folder in /run /dev/shm /var/log; do
    mount -t tmpfs -o mode=755 tmpfs $folder
done
chmod 1777 /dev/shm
mkdir -p /run/lock /run/etc/upper /run/etc/work /run/lib/.host /var/log/corosync
mount --rbind /var/lib /run/lib/.host
(cd /run/lib; ln -s .host/* .; rm -f corosync diskhb pacemaker pcsd; mkdir corosync diskhb pacemaker pcsd)
mount --rbind /run/lib /var/lib
for folder in /var/lib/corosync /var/lib/diskhb; do
    mount -t tmpfs -o mode=755 tmpfs $folder
done
if ! [ -O /etc ] || ! mount -t overlay -o lowerdir=/etc,upperdir=/run/etc/upper,workdir=/run/etc/work overlay /etc 2>/dev/null; then
    cp -R /etc/. /run/etc/upper 2>/dev/null || [ -e /run/etc/upper/passwd ]
    mount --bind /run/etc/upper /etc
fi
rm -f /etc/systemd/system/corosync.service.requires/sbd.service
mkdir -p /etc/corosync /etc/diskhb
mount --bind {dir}/etc/corosync /etc/corosync
mount --bind {dir}/etc/diskhb /etc/diskhb
mount -t sysfs sysfs /sys
ip link set lo up
mount --make-rshared /
"""
COROSYNC_LOG = "/var/log/corosync/corosync.log"
# The processes that kill() and freeze() stop. Other processes in a node only watch it, or simulate
# its storage.
DAEMONS = ("corosync", "diskhbd", "diskhb-copyd", "diskhb-quorumd")


@dataclass
class Device:
    """State of a node's quorum device, read from `shown`, the output of corosync-quorumtool. If the
    output does not list the device, `alive` and `votes` are False."""
    alive: bool = False
    votes: bool = False
    shown: str = ""


class Node:
    """Created by Lab. `id` is the nodeid; `name` is n1, n2, ..., which is also the host name."""

    def __init__(self, lab, node_id):
        self.lab = lab
        self.id = node_id
        self.name = f"n{config.number_of(node_id)}"
        self.dir = os.path.join(lab.dir, self.name)
        self.key_file = os.path.join(self.dir, "etc/diskhb/key")  # /etc/diskhb/key in the node
        self.holder = None
        self.pids = {}
        self.was_frozen = False
        self.build = ""  # folder of this node's build; empty: the lab's build
        self.daemon_prefix = []  # a command that starts each of DAEMONS, such as env(1)
        self._children = {}

    # -- namespaces and processes

    def create(self):
        """Creates the namespaces, the network port and the key files."""
        account.make_plain_folder(os.path.join(self.dir, "etc"))
        for folder in ("corosync", "diskhb"):
            os.makedirs(os.path.join(self.dir, "etc", folder))
        with open(os.path.join(self.dir, "etc/corosync/authkey"), "wb") as file:
            os.fchmod(file.fileno(), 0o400)
            file.write(self.lab.key)
        if self.lab.sealed:
            self.write_key(self.lab.seal_key)
        self.holder = Holder.start(self.lab.dir, self.lab.detached,
                                   SETUP.format(name=self.name, dir=self.dir), "nmui",
                                   inside=self.lab.hub)
        account.add_to(self)
        self.lab.hub_run(["ip", "link", "add", f"port{self.id}", "type", "veth",
                          "peer", "name", "eth0", "netns", self.holder.pid])
        self.lab.hub_run(["ip", "link", "set", f"port{self.id}", "master", "switch", "up"])
        address = config.network_address(self.id)
        words = [f"{address}/64", "nodad"] if ":" in address else [f"{address}/24"]
        self.run(["ip", "address", "add", *words, "dev", "eth0"])
        self.run(["ip", "link", "set", "eth0", "up"])

    def write_key(self, text):
        """Writes /etc/diskhb/key, readable for the daemons' account."""
        with open(self.key_file, "w", encoding="utf-8") as file:
            os.fchmod(file.fileno(), 0o640)
            file.write(text)
        if account.is_possible():
            os.chown(self.key_file, -1, account.group_id())

    def write_config(self, corosync_conf, diskhb_toml):
        """Writes both configuration files; the daemons read them at their next start."""
        with open(os.path.join(self.dir, "etc/corosync/corosync.conf"), "w",
                  encoding="utf-8") as file:
            file.write(corosync_conf)
        with open(os.path.join(self.dir, "etc/diskhb/diskhb.toml"), "w", encoding="utf-8") as file:
            file.write((config.SEAL_REQUIRED if self.lab.sealed else "") + diskhb_toml)

    def run(self, argv, check=True, timeout_s=30, **options):
        """Runs a command in the node; returns the CompletedProcess with text output."""
        argv = [str(word) for word in argv]
        done = subprocess.run(self.holder.enter() + argv, text=True, timeout=timeout_s,
                              env={**os.environ, **self.lab.environment()},
                              capture_output=True, stdin=subprocess.DEVNULL, check=False,
                              **options)
        if check and done.returncode != 0:
            raise LabError(f"{self.name}: '{' '.join(argv)}' failed ({done.returncode}): "
                           f"{done.stderr.strip() or done.stdout.strip()}")
        if self.lab.checks_json:
            schema.check(argv, done.stdout, is_complete=not self.lab.has_earlier_daemons)
        return done

    def popen(self, argv, **options):
        """Starts a command in the node and returns its Popen."""
        return spawn(self.holder.enter() + list(argv), self.lab.dir, self.lab.detached,
                     **options)

    def as_shipped(self, name, argv):
        """The command that starts a process; a daemon gets the account and the sandbox of its unit."""
        unit = name if name in DAEMONS else "diskhb-watch" if "watch" in argv and "--serve" in argv else None
        return [*self.daemon_prefix, account.AS_UNIT, unit, *argv] if unit else argv

    def start_process(self, name, argv):
        """Starts a daemon; its output goes to /var/log/NAME.log in the node."""
        with open(self.holder.path(f"/var/log/{name}.log"), "ab") as log:
            child = self.popen(self.as_shipped(name, argv), stdout=log, stderr=log)
        self._children[name] = child
        self.pids[name] = child.pid
        self.lab.save()

    def is_up(self, name):
        """Whether a started daemon is still running."""
        return name in self.pids and is_running(self.pids[name])

    def send_signal(self, name, number):
        """Sends a signal to a daemon of the node."""
        if not self.is_up(name):
            raise LabError(f"{name} does not run on {self.name}; its log ends with:\n"
                           + self.log_tail(f"/var/log/{name}.log"))
        os.kill(self.pids[name], number)

    def end_process(self, name, number=signal.SIGTERM, timeout_s=20):
        """Stops a daemon and waits until it is gone."""
        self.send_signal(name, number)
        wait_until(lambda: not self.is_up(name), timeout_s, f"the end of {name} on {self.name}",
                   0.02)
        child = self._children.pop(name, None)
        if child:
            child.wait()
        del self.pids[name]
        self.lab.save()

    def exit_code(self, name):
        """Exit code of a daemon that has ended by itself."""
        code = self._children.pop(name).wait()
        del self.pids[name]
        self.lab.save()
        return code

    def kill(self):
        """Simulates the death of the node: kills all its daemons at once, with SIGKILL."""
        pids = self._daemon_pids()
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        for name in [name for name in DAEMONS if name in self.pids]:
            wait_until(lambda: not self.is_up(name), 10, f"the end of {name} on {self.name}",
                       0.01)
            child = self._children.pop(name, None)
            if child:
                child.wait()
            del self.pids[name]
        self.lab.save()

    def freeze(self):
        """Freezes the whole node: stops all its daemons, Corosync first."""
        self.was_frozen = True
        for pid in self._daemon_pids():
            os.kill(pid, signal.SIGSTOP)

    def thaw(self):
        """Resumes a frozen node; returns the time.monotonic() at which Corosync resumed."""
        at = time.monotonic()
        for pid in self._daemon_pids():
            os.kill(pid, signal.SIGCONT)
        return at

    def _daemon_pids(self):
        return [self.pids[name] for name in DAEMONS if self.is_up(name)]

    def boot(self):
        """Starts the daemons that kill() ended."""
        if self.lab.ring:
            self.start_diskhbd()
        self.start_corosync()
        if self.lab.quorum:
            self.start_quorumd()

    # -- the daemons

    def program(self, path):
        """Path of a program in the build that this node runs."""
        return self.lab.binary(os.path.join(self.build, path))

    def start_diskhbd(self, wrapper=()):
        """Starts diskhbd and waits until its interface has its address. `wrapper` is a command
        that executes its arguments, such as env."""
        self.start_process("diskhbd", [*wrapper, self.program("bin/diskhbd"),
                                       "--config", "/etc/diskhb/diskhb.toml"])
        wait_until(self._ring_interface_up, 15, f"the interface dhb0 of {self.name}")

    def _ring_interface_up(self):
        if not self.is_up("diskhbd"):
            raise LabError(f"diskhbd has ended on {self.name}:\n"
                           + self.log_tail("/var/log/diskhbd.log"))
        shown = self.run(["ip", "-o", "address", "show", "dev", "dhb0", "up"], check=False).stdout
        return config.ring_address(self.id) in shown

    def ring_address(self):
        """The address that dhb0 has now; the set-up chooses its own."""
        return json.loads(self.run(["ip", "-json", "address", "show", "dhb0", "scope", "global"]).stdout)[0]["addr_info"][0]["local"]

    def start_corosync(self):
        """Starts Corosync; the membership forms within a few seconds."""
        self.start_process("corosync", ["corosync", "-f"])

    def start_quorumd(self):
        """Starts diskhb-quorumd (or its replacement) as soon as Corosync answers."""
        wait_until(lambda: self.run(["corosync-quorumtool", "-s"], check=False).returncode != 1
                   or not self.is_up("corosync"), 20, f"corosync on {self.name}", 0.05)
        program = self.program(self.lab.quorum.program)
        self.start_process("diskhb-quorumd", [program, *self.lab.quorum.arguments(self)])

    def cmap(self, prefix, table="icmap"):
        """The cmap keys with this prefix, as a dict of int or str; empty if Corosync is down."""
        done = self.run(["corosync-cmapctl", "-m", table, prefix], check=False)
        values = {}
        for line in done.stdout.splitlines():
            found = re.match(r"(\S+) \((\w+)\) = (.*)", line)
            if found:
                key, kind, value = found.groups()
                values[key] = int(value) if re.match(r"[ui]\d+$", kind) else value
        return values

    def links(self):
        """{peer: {link: {"connected": bool, "downs": int}}} according to knet."""
        links = {}
        for key, value in self.cmap("stats.knet.", "stats").items():
            found = re.match(r"stats\.knet\.node(\d+)\.link(\d+)\.(connected|down_count)$", key)
            if found and int(found[1]) != self.id:
                link = links.setdefault(int(found[1]), {}).setdefault(int(found[2]), {})
                if found[3] == "connected":
                    link["connected"] = value == 1
                else:
                    link["downs"] = value
        return links

    def members(self):
        """The ids of the nodes in this node's membership; empty if Corosync is down."""
        return sorted(int(key.split(".")[2]) for key, value in self.cmap("runtime.members.").items()
                      if key.endswith(".status") and value == "joined")

    def is_quorate(self):
        """Whether votequorum reports quorum."""
        return re.search(r"Quorate:\s+Yes",
                         self.run(["corosync-quorumtool", "-s"], check=False).stdout) is not None

    def device(self):
        """The node's own quorum device according to its votequorum."""
        shown = self.run(["corosync-quorumtool", "-s"], check=False).stdout
        for line in shown.splitlines():
            found = re.match(r"\s*(\d+)\s+\d+\s+([\w,]+)\s.*\(local\)", line)
            if found:
                flags = found[2].split(",")
                return Device("A" in flags, "V" in flags, shown)
        return Device(shown=shown)

    def quorumd_status(self):
        """The reply of diskhb-quorumd, as in plugin/control/quorum_status.hpp."""
        done = self.run([self.lab.binary("bin/diskhb"), "quorum", "status", "--json"],
                        check=False)
        try:
            return json.loads(done.stdout)
        except ValueError:
            raise LabError(f"{self.name}: diskhb quorum status says {done.stdout!r} "
                           f"{done.stderr!r}") from None

    def ring_ping(self, peer_id, count):
        """Round trips to a peer over the ring, in us: sent, received, p50_us, max_us."""
        done = self.run([self.lab.binary("bin/diskhb"), "ping", peer_id, "-c", count,
                         "--json"], check=False, timeout_s=10 + 2 * count)
        try:
            answer = json.loads(done.stdout)
            return {"sent": answer["sent"], "received": answer["received"],
                    "p50_us": answer["rtt_us_p50"], "max_us": answer["rtt_us_max"]}
        except (ValueError, KeyError, TypeError):
            raise LabError(f"{self.name}: diskhb ping says {done.stdout!r} {done.stderr!r}") \
                from None

    def daemon_status(self):
        """The reply of diskhbd. Unlike `diskhb status`, this does not make all nodes check themselves."""
        with socket.socket(socket.AF_UNIX) as control:
            control.settimeout(10)
            try:
                control.connect(self.holder.path("/run/diskhb/diskhbd.sock"))
            except (FileNotFoundError, ConnectionRefusedError):
                return {}  # it is starting
            control.sendall(b'{"verb":"status"}\n')
            shown = control.makefile().readline()
        return json.loads(shown or "{}")

    def ring_status(self):
        """The first ring in that reply."""
        rings = self.daemon_status().get("rings")
        if not rings:
            raise LabError(f"diskhbd on {self.name} does not answer")
        return rings[0]

    def ring_counters(self):
        """The counters of diskhbd, named as in diskhb/include/diskhb/counters.hpp."""
        return self.ring_status()["counters"]

    def log_text(self, path=COROSYNC_LOG):
        """A whole log of the node; empty if there is none."""
        try:
            with open(self.holder.path(path), encoding="utf-8", errors="replace") as file:
                return file.read()
        except (AttributeError, OSError):
            return ""

    def log_tail(self, path=COROSYNC_LOG, lines=30):
        """The end of a log of the node."""
        return "\n".join(self.log_text(path).splitlines()[-lines:])
