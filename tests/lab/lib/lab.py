# SPDX-License-Identifier: BSD-3-Clause
"""Real Corosync clusters on one machine, in namespaces (README.md).

    with Lab("my_test", nodes=3, volume="nbd") as lab:
        lab.cut("all")
        lab.nodes[0].run(["corosync-quorumtool", "-s"])

A Lab always cleans up after itself. If its process is killed, the kernel kills the lab's processes
too, and the next lab that starts removes the folder.
"""
import contextlib
import json
import os
import shutil
import signal
import subprocess
import sys

import account
import config
from node import Node
from quorum import QuorumDisk
from sandbox import Holder, LabError, end_marked, is_running, spawn, start_time, user_folder, wait_until
from volume import Volume

BASE = user_folder("diskhb-lab")
SOURCE = os.path.abspath(os.path.join(os.path.dirname(__file__), "../../.."))
# A node's packets enter the switch at its port, and the packets for it leave there.
HOOKS = {"out": "ingress", "in": "egress"}
HUB = """
mkdir -p {dir}/shared
mount -t tmpfs -o mode=755 tmpfs {dir}/shared
ip link set lo up
ip link add switch type bridge
ip link set switch up
"""


def build_dir():
    """Folder of the built programs: DISKHB_BUILD, or build/release."""
    return os.environ.get("DISKHB_BUILD") or os.path.join(SOURCE, "build/release")


def is_up(links, peer, link):
    """Whether this link to a peer is connected, according to a result of Node.links()."""
    return links.get(peer.id, {}).get(link, {}).get("connected", False)


class Lab:
    """A switch, a shared volume and several nodes with Corosync and diskhbd.

    quorum={...}, with arguments of QuorumDisk, adds a quorum disk and diskhb-quorumd on each node.
    sealed=True seals all volumes, gives each node the key, and makes the daemons require a seal.
    """

    def __init__(self, name="lab", nodes=3, volume="file", ring=True, timers=None, slots=8,
                 volume_bytes=256 << 20, ring_options="", encrypted=config.IS_KNET, directory=None,
                 detached=False, quorum=None, realtime=False, sealed=config.IS_SEALED):
        self.dir = os.path.abspath(directory or os.path.join(BASE, name))
        self.ring = ring
        self.timers = {**config.TIMERS, **(timers or {})}
        self.slots = slots
        self.ring_options = ring_options
        self.encrypted = encrypted
        self.realtime = realtime
        self.key = os.urandom(256)  # knet's, as from corosync-keygen(8)
        self.sealed = sealed
        self.seal_key = os.urandom(32).hex() + "\n"
        self.detached = detached
        self.has_earlier_daemons = False  # whether a node may run daemons of an earlier version
        self.checks_json = True  # whether all that diskhb prints with --json must match its schema
        self.on_failed_start = lambda: None  # called before a failed start is cleaned up
        self.witnesses = []  # each has breaches(), which lists the breaches of the law that it has seen
        self.last_checks = []  # each is called after a scenario that has passed so far, and returns its problems
        self.hub = None
        self.cuts = []
        self.nodes = [Node(self, config.id_of(number)) for number in range(1, nodes + 1)]
        self.volume = Volume(self, volume, volume_bytes)
        self.quorum = None if quorum is None else QuorumDisk(self, **quorum)
        if self.quorum and self.quorum.is_on_ring and not ring:
            raise LabError("a quorum disk on the ring's volume needs a ring")
        self._old_handler = None

    # -- start and stop

    def __enter__(self):
        self._old_handler = signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
        try:
            return self.start()
        except BaseException:
            try:
                if self.hub:
                    self.on_failed_start()
            finally:
                self._stop_undisturbed()
            raise

    def __exit__(self, *_):
        self._stop_undisturbed()

    def _stop_undisturbed(self):
        handlers = [signal.signal(number, signal.SIG_IGN)
                    for number in (signal.SIGINT, signal.SIGTERM)]
        try:
            self.stop()
        finally:
            signal.signal(signal.SIGINT, handlers[0])
            signal.signal(signal.SIGTERM, self._old_handler or signal.SIG_DFL)

    def start(self):
        """Starts everything and waits until the cluster is complete."""
        self._start_hub()
        self.save()
        for node in self.nodes:
            node.create()
        self._create_volumes()
        self.write_configs()
        if self.ring:
            for node in self.nodes:
                node.start_diskhbd()
        for node in self.nodes:
            node.start_corosync()
        if self.quorum:
            for node in self.nodes:
                node.start_quorumd()
        self.wait_whole(60)
        self.save()
        return self

    def _start_hub(self):
        self._claim()
        self.hub = Holder.start(self.dir, self.detached, HUB.format(dir=self.dir), "nm")
        account.give_folder(self.hub.path(os.path.join(self.dir, "shared")))

    def _create_volumes(self):
        # A lab with neither a ring nor a quorum disk also gets the volume, for the test's own use.
        if self.ring or not self.quorum:
            self.volume.create()
            for node in self.nodes:
                self.volume.attach(node)
        if self.ring:
            self.format_volume()
        if self.quorum:
            self.quorum.create()
            for node in self.nodes:
                self.quorum.attach(node)

    def add_second_network(self):
        """Gives each node the card eth1, at the port portNb of the switch `switch1`."""
        self.hub_run(["ip", "link", "add", "switch1", "up", "type", "bridge"])
        for node in self.nodes:
            self.hub_run(["ip", "link", "add", f"port{node.id}b", "master", "switch1", "up",
                          "type", "veth", "peer", "name", "eth1", "netns", node.holder.pid])
            node.run(["ip", "address", "add", f"{config.second_address(node.id)}/24", "dev", "eth1"])
            node.run(["ip", "link", "set", "eth1", "up"])

    def write_configs(self):
        """Writes the configuration files of all nodes."""
        device = self.quorum.corosync_lines() if self.quorum else ()
        conf = config.corosync_conf([node.id for node in self.nodes], self.ring, self.timers,
                                    self.encrypted, device, self.realtime)
        for node in self.nodes:
            has_ring = self.ring or not self.quorum
            node.write_config(conf, config.diskhb_toml(
                self.volume.path(node) if has_ring else None, self.ring_options,
                self.quorum.toml(node) if self.quorum else ""))

    def stop(self):
        """Ends all processes of the lab and removes its folder."""
        if self.hub is None and not os.path.exists(self._state_path()):
            return
        self.hub = None
        take_down(self.dir)

    def format_volume(self, volume=None, options=()):
        """Formats the ring's volume, or the given one, for diskhb."""
        self.hub_run([self.binary("bin/diskhb"), "format", (volume or self.volume).device,
                      "--cluster", config.CLUSTER, "--slots", self.slots, "--force",
                      *self.seal_options(), *options])
        self.add_slots((volume or self.volume).device)

    def seal_options(self):
        """The options with which diskhb, outside a node, seals a volume or reads a sealed one."""
        return ["--key", self.nodes[0].key_file] if self.sealed else []

    def add_slots(self, path):
        """Gives the nodes their slots on a volume, if their ids need it."""
        if config.IDS:
            run = self.nodes[0].run if self.sealed else self.hub_run  # only a node has the key
            run([self.binary("bin/diskhb"), "slot", "add", "--force", "--volume", path,
                 *(node.id for node in self.nodes)])

    def wait_whole(self, timeout_s):
        """Waits until is_whole() is true."""
        wait_until(self.is_whole, timeout_s, "all nodes joined, quorate, all links up"
                   + (", the device voting" if self.quorum else ""), 0.2)

    def is_whole(self):
        """Whether every node is quorate, has all nodes as members and all links up, and gets the
        votes of the quorum device, if there is one."""
        ids = [node.id for node in self.nodes]
        links = {0, 1} if self.ring else {0} if config.IS_KNET else set()
        for node in self.nodes:
            if not node.is_up("corosync"):
                raise LabError(f"corosync has ended on {node.name}:\n" + node.log_tail())
            if node.members() != ids or not node.is_quorate():
                return False
            if not all(self.is_connected(node, link) for link in links):
                return False
            if self.quorum and not (node.device().votes and self.quorum.has_granted(node)):
                return False
        return True

    def is_connected(self, node, link, to=None):
        """Whether a node's link to all other nodes (or to the given one) is up."""
        peers = [to] if to else [peer for peer in self.nodes if peer is not node]
        links = node.links()
        return all(is_up(links, peer, link) for peer in peers)

    def downs(self, link):
        """Number of times that a link went down, summed over all nodes and peers."""
        return sum(peer.get(link, {}).get("downs", 0)
                   for node in self.nodes if node.is_up("corosync")
                   for peer in node.links().values())

    # -- faults

    def cut(self, what):
        """Cuts the whole network (all), a node's port (n1), one direction of it (n1:in, n1:out), or
        the network between groups of nodes ("n1,n2|n3,n4"), at the same instant for all of them."""
        if what == "all":
            self.hub_run(["ip", "link", "set", "switch", "down"])
        elif "|" in what:
            self._cut_between(what)
        else:
            node, direction = self._parse(what)
            port = f"port{node.id}"
            if not direction:
                self.hub_run(["ip", "link", "set", port, "down"])
            else:
                # A node's outgoing packets enter the switch at the node's port, and its incoming
                # packets leave the switch there. The switch drops them, so the node does not notice
                # the fault, as with a damaged cable.
                hook = "ingress" if direction == "out" else "egress"
                self.hub_run(["nft", f"add table netdev {port}{direction}; "
                              f"add chain netdev {port}{direction} cut {{ type filter hook {hook} "
                              f"device {port} priority 0; policy drop; }}"])
        if what not in self.cuts:
            self.cuts.append(what)
        self.save()

    def heal(self, what="all"):
        """Removes a cut; "all" removes all of them."""
        for cut in [cut for cut in self.cuts if what in ("all", cut)]:
            if cut == "all":
                self.hub_run(["ip", "link", "set", "switch", "up"])
            elif "|" in cut:
                self.hub_run(["nft", "delete table bridge split"])
            else:
                node, direction = self._parse(cut)
                if direction:
                    self.hub_run(["nft", f"delete table netdev port{node.id}{direction}"])
                else:
                    self.hub_run(["ip", "link", "set", f"port{node.id}", "up"])
            self.cuts.remove(cut)
        self.save()

    def drop(self, name, match, directions=tuple(HOOKS)):
        """Makes a node's port drop the packets that match an expression of nft(8)."""
        commands = ["add table netdev faulty"]
        for direction in directions:
            commands += [f"add chain netdev faulty {name}_{direction} {{ type filter hook {HOOKS[direction]} "
                         f"device port{self.node(name).id} priority 0; }}",
                         f"add rule netdev faulty {name}_{direction} {match} drop"]
        self.hub_run(["nft", "; ".join(commands)])

    def lose(self, name, percent, directions=tuple(HOOKS)):
        """Makes a node's port lose packets at random."""
        self.drop(name, f"numgen random mod 100 < {percent}", directions)

    def stop_dropping(self):
        """Takes drop() and lose() back."""
        self.hub_run(["nft", "delete table netdev faulty"])

    def _cut_between(self, what):
        groups = [[f"port{self.node(name).id}" for name in group.split(",")]
                  for group in what.split("|")]
        if any("|" in cut for cut in self.cuts):
            raise LabError(f"the network is cut into groups already: {' '.join(self.cuts)}")
        rules = [f"add rule bridge split forward iifname {{ {', '.join(ones)} }} "
                 f"oifname {{ {', '.join(others)} }} drop"
                 for ones in groups for others in groups if ones is not others]
        self.hub_run(["nft", "; ".join([
            "add table bridge split",
            "add chain bridge split forward { type filter hook forward priority 0; }", *rules])])

    def volume_fault(self, fault, nodes=None):
        """Applies a fault of the volume (eio, hang, heal) to all nodes or to the given ones."""
        for node in nodes or self.nodes:
            self.volume.fault(node, fault)

    def _parse(self, what):
        name, _, direction = what.partition(":")
        if direction not in ("", "in", "out"):
            raise LabError(f"'{what}' is not all, NODE, NODE:in, NODE:out or NODE,NODE|NODE,NODE")
        return self.node(name), direction

    def node(self, name):
        """The node with this name, for example n1."""
        for node in self.nodes:
            if name in (node.name, str(node.id)):
                return node
        raise LabError(f"there is no node '{name}'; there are "
                       + ", ".join(node.name for node in self.nodes))

    # -- helpers

    def source(self):
        """Folder of the source tree."""
        return SOURCE

    def build(self):
        """Folder of the built programs."""
        return build_dir()

    def environment(self):
        """Environment that marks a process as part of this lab."""
        return {"DISKHB_LAB": self.dir, "LC_ALL": "C.UTF-8"}

    def binary(self, path):
        """Path of a built program, or of the mutant that tests/mutants/run has put in its place."""
        replaced, _, mutant = os.environ.get("DISKHB_MUTATED", "").partition("=")
        full = mutant if path == replaced else os.path.join(build_dir(), path)
        if not os.access(full, os.X_OK):
            raise LabError(f"{full} is not there: build it first, or set DISKHB_BUILD")
        return full

    def hub_run(self, argv):
        """Runs a command in the switch's namespaces."""
        done = subprocess.run(self.hub.enter() + [str(word) for word in argv], text=True,
                              env={**os.environ, **self.environment()}, capture_output=True,
                              timeout=60, stdin=subprocess.DEVNULL, check=False)
        if done.returncode != 0:
            raise LabError(f"'{' '.join(map(str, argv))}' failed: {done.stderr.strip()}")
        return done.stdout

    def hub_process(self, argv):
        """Starts a process in the switch's namespaces."""
        self.hub_popen(argv)

    def hub_popen(self, argv):
        """Starts a process in the switch's namespaces and returns its Popen."""
        with open(os.path.join(self.dir, "hub.log"), "ab") as log:
            return spawn(self.hub.enter() + list(argv), self.dir, self.detached, stdout=log,
                         stderr=log)

    def keep_logs(self, where):
        """Copies the logs of all nodes to a folder."""
        for node in self.nodes:
            if node.holder and is_running(node.holder.pid):
                shutil.copytree(node.holder.path("/var/log"), os.path.join(where, node.name),
                                dirs_exist_ok=True)

    # -- the state file

    def _state_path(self):
        return os.path.join(self.dir, "state.json")

    def _claim(self):
        if os.geteuid() != 0:
            raise LabError("a lab needs root: it makes namespaces")
        if not shutil.which("corosync"):
            raise LabError("corosync is not installed; tests/install-packages installs all")
        for folder in ("/run", "/dev/shm", "/var/log", "/var/lib/corosync"):
            if (self.dir + "/").startswith(folder + "/"):
                raise LabError(f"the lab's folder {self.dir} cannot be in {folder}: "
                               "each node has its own")
        remove_abandoned(os.path.dirname(self.dir))
        os.umask(0o022)  # the daemons must be able to read their configuration
        try:
            os.makedirs(self.dir)
        except FileExistsError:
            raise LabError(f"{self.dir} exists: the lab is up already (tests/lab/down ends it)") \
                from None
        self.save()
        account.give_folder(self.dir)

    def save(self):
        """Writes the state file, from which another process can load the lab."""
        state = {
            "mark": self.dir,
            "owner": os.getpid(),
            "owner_start": start_time(os.getpid()),
            "detached": self.detached,
            "hub": self.hub.pid if self.hub else 0,
            "hub_start": start_time(self.hub.pid) if self.hub else 0,
            "ring": self.ring,
            "timers": self.timers,
            "slots": self.slots,
            "ring_options": self.ring_options,
            "sealed": self.sealed,
            "cuts": self.cuts,
            "quorum": self.quorum.options if self.quorum else None,
            "quorum_devices": [volume.device for volume in self.quorum.volumes]
                              if self.quorum else [],
            "volume": {"kind": self.volume.kind, "size_bytes": self.volume.size_bytes,
                       "device": self.volume.device},
            "nodes": [{"holder": node.holder.pid if node.holder else 0, "pids": node.pids}
                      for node in self.nodes],
        }
        with open(self._state_path() + ".new", "w", encoding="utf-8") as file:
            json.dump(state, file, indent=1)
        os.replace(self._state_path() + ".new", self._state_path())

    @classmethod
    def load(cls, directory):
        """Returns the lab that is running in this folder."""
        try:
            with open(os.path.join(directory, "state.json"), encoding="utf-8") as file:
                state = json.load(file)
        except OSError:
            raise LabError(f"no lab is up in {directory}; tests/lab/up starts one") from None
        lab = cls(directory=state["mark"], nodes=len(state["nodes"]), ring=state["ring"],
                  volume=state["volume"]["kind"], timers=state["timers"], slots=state["slots"],
                  volume_bytes=state["volume"]["size_bytes"],
                  ring_options=state["ring_options"], detached=state["detached"],
                  quorum=state["quorum"], sealed=state.get("sealed", False))
        lab.volume.device = state["volume"]["device"]
        for volume, device in zip(lab.quorum.volumes if lab.quorum else [],
                                  state["quorum_devices"]):
            volume.device = device
        lab.cuts = state["cuts"]
        lab.hub = Holder(state["hub"], "nm")
        for node, saved in zip(lab.nodes, state["nodes"]):
            node.holder = Holder(saved["holder"], "nmui")
            node.pids = saved["pids"]
        return lab


def take_down(directory):
    """Ends the processes of a lab and removes its folder. The state file goes last, so that
    remove_abandoned() finds whatever remains."""
    end_marked(directory)
    with contextlib.suppress(FileNotFoundError):  # another lab's start may remove it too
        for entry in list(os.scandir(directory)):
            if entry.is_dir(follow_symlinks=False):
                shutil.rmtree(entry.path, ignore_errors=True)
            elif entry.name != "state.json":
                os.unlink(entry.path)
        if left := set(os.listdir(directory)) - {"state.json"}:
            raise LabError(f"cannot remove {sorted(left)} from {directory}")
        shutil.rmtree(directory, ignore_errors=True)


def remove_abandoned(base):
    """Removes the remains of labs whose process (for detached labs: whose switch) is gone."""
    for name in os.listdir(base) if os.path.isdir(base) else []:
        try:
            with open(os.path.join(base, name, "state.json"), encoding="utf-8") as file:
                state = json.load(file)
        except (OSError, ValueError):
            continue
        key = "hub" if state["detached"] and state["hub"] else "owner"
        if start_time(state[key]) != state[f"{key}_start"]:
            try:
                take_down(state["mark"])
            except LabError as error:
                print(f"an abandoned lab remains: {error}", file=sys.stderr)
