# SPDX-License-Identifier: BSD-3-Clause
"""Labs with the faults of a switch port that leave it half working, and what diskhbd says about its paths."""
import os
import pathlib
import signal
import subprocess
import time

import config
from installed import DefaultLab
from lab import Lab, build_dir
from sandbox import wait_until

HERE = os.path.dirname(os.path.abspath(__file__))
UPGRADE_BUILD = os.path.join(HERE, "../ring/upgrade_build")
ECHO_STREAM = os.path.join(HERE, "echo_stream")
AVOID = "avoid_faulty_network = true\n"
PING_BYTES = 88  # of knet, with the UDP header, AES and SHA-256


def reference_build(*release):
    """Folder of the programs of the release; None if they are not in the cache."""
    done = subprocess.run([UPGRADE_BUILD, "--if-cached", *release], capture_output=True, text=True, check=False)
    return done.stdout.strip() or None


def build_reference():
    """Builds these programs, with progress on stderr. If that fails, they stay missing."""
    subprocess.run([UPGRADE_BUILD], stdout=subprocess.DEVNULL, check=False)


def unpack_release(release, root):
    """Unpacks the packages of a release, so that `root` can also stand for a build folder."""
    cache = subprocess.run([UPGRADE_BUILD, release], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
    for package in pathlib.Path(cache, "packages").glob("*.deb"):
        subprocess.run(["dpkg-deb", "--extract", package, root], check=True)
    os.symlink("usr/sbin", f"{root}/bin")
    for program in pathlib.Path(root).glob("usr/libexec/diskhb/*"):
        os.symlink(program, f"{root}/bin/{program.name}")
    os.symlink(os.path.join(build_dir(), "tests"), f"{root}/tests")


def paths(node):
    """The paths in the status of the node's diskhbd, by the id of the other node."""
    return {path["node"]: path for path in node.daemon_status().get("paths", {}).get("nodes", [])}


def write_conf(lab, nodes, ids):
    """Gives these nodes a corosync.conf that lists `ids`."""
    conf = config.corosync_conf(ids, lab.ring, lab.timers, lab.encrypted)
    for node in nodes:
        with open(f"{node.dir}/etc/corosync/corosync.conf", "w", encoding="utf-8") as file:
            file.write(conf)


def reload_diskhbd(nodes, ids):
    """Reloads diskhbd on these nodes, and waits until each serves `ids`."""
    def serves(node):
        return sorted([node.id, *(peer["node"] for peer in node.daemon_status()["rings"][0]["peers"])]) == ids

    for node in nodes:
        node.send_signal("diskhbd", signal.SIGHUP)
    wait_until(lambda: all(map(serves, nodes)), 10, f"diskhbd to serve nodes {ids}", 0.1)


def require_paths(lab):
    """Waits until each diskhbd shows its paths: one that shows none would seem never to change them."""
    wait_until(lambda: all(len(paths(node)) >= len(lab.nodes) - 1 for node in lab.nodes), 10, "diskhbd to show its paths")


def path_changes(nodes):
    """How often these nodes have changed a path."""
    return sum(path["changes"] for node in nodes for path in paths(node).values())


def causes(nodes):
    """The causes for which these nodes have a path changed now."""
    return sorted({path["cause"] for node in nodes for path in paths(node).values()} - {""})


def wait_for_receipts(lab):
    """Waits until all nodes acknowledge each other's packets."""
    require_paths(lab)
    wait_until(lambda: all(path["packets_acknowledged"] > 10 for node in lab.nodes for path in paths(node).values()), 30, "receipts")


def slew_clock(lab, node, sign):
    """The clock of the daemons that a node starts from now on gains (1) or loses (-1) a twelfth, which is
    chrony's highest rate."""
    library = os.path.join(lab.dir, "slewed_clock.so")
    lab.hub_run(["cc", "-shared", "-fPIC", "-O1", f"-DSINCE_NS={time.monotonic_ns()}LL",
                 f"-DPARTS={12 * sign}", "-o", library, os.path.join(HERE, "slewed_clock.c")])
    node.daemon_prefix = ["env", f"LD_PRELOAD={library}"]


class Faults:
    """Adds the faults of a switch port to a lab. `slew` is the sign for slew_clock() on n1, and
    `at_start` a fault that is there before Corosync starts."""

    def __init__(self, name, slew=0, at_start=None, **options):
        super().__init__(name, **options)
        self.slew, self.at_start = slew, at_start

    def write_configs(self):
        super().write_configs()
        if self.at_start:
            self.at_start(self)
        if self.slew:
            slew_clock(self, self.nodes[0], self.slew)

    def fill_queue(self, name):
        """Slows a node's port down to 1 Mbit/s, and keeps its queue of 100 kB full."""
        self._load_port(name, "1mbit", "100kb", "other_traffic")

    def delay(self, name):
        """Gives a node's port a queue of one second that drops nothing."""
        self._load_port(name, "4mbit", "4mb", "standing_queue", "340")

    def _load_port(self, name, rate, limit, program, *arguments):
        node = self.node(name)
        self.hub_run(["tc", "qdisc", "add", "dev", f"port{node.id}", "root", "tbf", "rate", rate, "burst", "10kb", "limit", limit])
        sender = next(other for other in self.nodes if other is not node)
        # From an address that `peers` does not move to the ring.
        sender.run(["ip", "address", "add", "10.77.9.2/24", "dev", "eth0"])
        node.run(["ip", "address", "add", "10.77.9.1/24", "dev", "eth0"])
        sender.start_process(program, [os.path.join(HERE, program), "10.77.9.1", *arguments])


class DefaultFaultLab(Faults, DefaultLab):
    """Nothing is tuned."""


class FaultLab(Faults, Lab):
    """A tuned cluster. `path_keys` is the section [paths]. The nodes named in `older` run the diskhbd
    of the release."""

    def __init__(self, name, path_keys=AVOID, older=(), **options):
        super().__init__(name, **options)
        self.path_keys = path_keys
        self.has_earlier_daemons = bool(older)
        for each in older:
            self.node(each).build = reference_build()

    def write_configs(self):
        super().write_configs()
        for node in self.nodes:
            if self.ring:
                with open(os.path.join(node.dir, "etc/diskhb/diskhb.toml"), "a", encoding="utf-8") as file:
                    file.write("\n[paths]\n" + self.path_keys)

    def start_diskhbd(self, node):
        node.start_diskhbd()
