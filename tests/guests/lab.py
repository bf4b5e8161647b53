# SPDX-License-Identifier: BSD-3-Clause
"""Two cluster nodes and an array: LIO with one LUN behind two portals, each in a network of its own."""

import contextlib
import glob
import os
import shutil
import subprocess
import time

from guest import NETWORKS, Guest, Unreachable
from pace import pace

HERE = os.path.dirname(os.path.abspath(__file__))
INITIATOR = "iqn.2001-01.test.lab:"
TARGET = f"{INITIATOR}array"
PORTALS = ("10.77.1.10", "10.77.2.10")
LIO = f"""
modprobe -a iscsi_target_mod target_core_iblock
cd /sys/kernel/config/target && mkdir -p core/iblock_0/disk && cd core/iblock_0/disk
echo udev_path=/dev/vdb >control && echo 1 >enable && echo 4711 >wwn/vpd_unit_serial
mkdir -p /var/target/pr /sys/kernel/config/target/iscsi/{TARGET}/tpgt_1/lun/lun_0
cd /sys/kernel/config/target/iscsi/{TARGET}/tpgt_1
ln -s /sys/kernel/config/target/core/iblock_0/disk lun/lun_0/disk
mkdir np/{PORTALS[0]}:3260 np/{PORTALS[1]}:3260
echo 0 >attrib/authentication && echo 0 >attrib/demo_mode_write_protect
for node in n1 n2; do  # by name, so that "lock" can take one node's right to write
    mkdir -p acls/{INITIATOR}$node/lun_0 && ln -s "$PWD/lun/lun_0" acls/{INITIATOR}$node/lun_0/disk
done
echo 1 >enable
"""
# The emulated TSC is the host's, which libfaketime cannot slow down.
SLOW_CLOCK = "echo hpet >/sys/devices/system/clocksource/clocksource0/current_clocksource"
COROSYNC = """totem {
    version: 2
    cluster_name: tide
    transport: knet
    crypto_cipher: aes256
    crypto_hash: sha256
    token: 10000
    token_retransmits_before_loss_const: 10
    join: 1000
%(interfaces)s}
nodelist {
    node {
        name: n1
        nodeid: 1
        ring0_addr: 10.77.0.1
%(ring1)s    }
    node {
        name: n2
        nodeid: 2
        ring0_addr: 10.77.0.2
%(ring2)s    }
}
quorum {
    provider: corosync_votequorum
%(votes)s}
logging {
    to_syslog: yes
}
"""
# Those of ha-configs/examples/corosync.conf, doubled: an emulated processor is that slow.
INTERFACES = """    interface {
        linknumber: 0
        knet_link_priority: 10
        knet_ping_interval: 800
        knet_ping_timeout: 2400
    }
    interface {
        linknumber: 1
        knet_link_priority: 1
        knet_ping_interval: 2000
        knet_ping_timeout: 8000
    }
"""
DEVICE = """    device {
        model: disk
        votes: 1
        timeout: 5000
        sync_timeout: 17000
    }
"""


def corosync_conf(ring=False, device=False):
    return COROSYNC % {
        "interfaces": INTERFACES if ring else "", "votes": DEVICE if device else "    two_node: 1\n",
        "ring1": "        ring1_addr: 10.255.77.1\n" if ring else "",
        "ring2": "        ring1_addr: 10.255.77.2\n" if ring else ""}


def within(seconds, condition, step=0.5):
    """Waits until the condition holds; returns the seconds it took, or None."""
    began = pace.now()
    while True:
        with contextlib.suppress(Unreachable):
            if condition():
                return pace.now() - began
        if pace.now() - began > seconds:
            return None
        pace.sleep(step)


def together(*actions):
    """Runs functions side by side; the first error is raised."""
    from concurrent.futures import ThreadPoolExecutor
    with ThreadPoolExecutor(len(actions)) as pool:
        return [result.result() for result in [pool.submit(action) for action in actions]]


class Lab:
    NETWORKS_OF = {}  # the guests that have other cards than the usual three

    def __init__(self, folder, image):
        """The guests see `folder`/share as /share."""
        self.folder, self.image = folder, image
        self.guests = ()
        shutil.copy(f"{HERE}/witness", f"{folder}/share")
        # A network namespace of its own: nothing leaves it, and it goes with the last process.
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        for card in set(range(NETWORKS)).union(*self.NETWORKS_OF.values()):
            subprocess.run(["ip", "link", "delete", f"net{card}"], check=False, stderr=subprocess.DEVNULL)  # of an earlier lab
            subprocess.run(["ip", "link", "add", f"net{card}", "type", "bridge"], check=True)
            subprocess.run(["ip", "link", "set", f"net{card}", "up"], check=True)

    def start(self, saved=None, slowdown=1):
        """Replaces the guests by new ones, which boot or resume from the folder `saved`; waits until they take commands.
        Their clocks run `slowdown` times slower than the host's."""
        self.close()
        pace.slow_down(slowdown)
        self.array = Guest("array", self.folder, self.image, 384, saved, second="1G", networks=self.NETWORKS_OF.get("array"))
        # With 768 MiB, a node of Debian 13 thrashes when pcsd runs beside Pacemaker.
        self.n1, self.n2 = (Guest(name, self.folder, self.image, 1536, saved, networks=self.NETWORKS_OF.get(name))
                            for name in ("n1", "n2"))
        self.nodes = (self.n1, self.n2)
        self.guests = (self.array, self.n1, self.n2)
        for guest in self.guests:
            guest.start()
        self.wire()
        pace.watch(self.guests)  # systemd has limits, too
        if not saved:
            together(*(guest.wait_up for guest in self.guests))
            self.start_array()
            return
        for guest in self.guests:
            while guest.monitor.ask("query-status")["status"] == "inmigrate":
                time.sleep(0.1)
        for guest in self.guests:
            guest.go_on()
        if slowdown != 1:
            together(*(lambda guest=guest: guest.run(SLOW_CLOCK) for guest in self.guests))
        together(*(guest.mount_share for guest in self.guests))
        within(60, lambda: all(node.witness for node in self.nodes))

    def wire(self):
        """Changes the host's ports of the guests, before those resume."""

    def on_nodes(self, command, timeout=300):
        """Runs a command on all nodes at once; returns the outputs."""
        return together(*(lambda node=node: node.run(command, timeout) for node in self.nodes))

    def start_array(self):
        self.array.run(LIO)

    def save(self, place):
        """Pauses all guests and saves them, for start()."""
        for old in glob.glob(f"{os.path.dirname(place)}/state-*"):
            if old == place or time.time() - os.stat(old).st_mtime > 86400:  # younger ones may be in use
                shutil.rmtree(old)
        new = f"{place}.new-{os.getpid()}"
        os.mkdir(new)
        try:
            for guest in self.guests:
                guest.run("umount /share")  # QEMU saves no guest that has it mounted
            for guest in self.guests:
                guest.pause()
            for guest in self.guests:
                guest.save(new)
            os.rename(new, place)
        finally:
            shutil.rmtree(new, ignore_errors=True)

    def write(self, path, text, guests=None):
        """The same file on all nodes."""
        for guest in guests or self.nodes:
            guest.run(f"mkdir -p $(dirname {path}) && cat >{path} <<'END'\n{text}END")

    def switch(self, guest, card, joined):
        """Connects a guest to a network, or disconnects it. Its card keeps its carrier, as when a switch fails further away."""
        subprocess.run(["ip", "link", "set", f"{guest.name}-{card}", *(("master", f"net{card}") if joined else ("nomaster",))],
                       check=True)

    def lock(self, guest, locked):
        """Makes the array's disk read-only for a guest, or writable again."""
        self.array.run(f"echo {int(locked)} >/sys/kernel/config/target/iscsi/{TARGET}/tpgt_1/acls/"
                       f"{INITIATOR}{guest.name}/lun_0/write_protect")

    def memory(self):
        """The most memory that QEMU took on this host for all guests, in GiB."""
        total = 0
        for guest in self.guests:
            with contextlib.suppress(OSError), open(f"/proc/{guest.process.pid}/status", encoding="ascii") as status:
                total += next((int(line.split()[1]) for line in status if line.startswith("VmHWM:")), 0)
        return total / (1 << 20)

    def close(self):
        for guest in self.guests:
            if guest.process:
                guest.power_off()

    def keep_logs(self, folder):
        """Journals of the nodes, and what all guests wrote to their consoles."""
        os.makedirs(folder, exist_ok=True)
        for guest in self.guests:
            shutil.copy(guest.path("console"), f"{folder}/{guest.name}.console")
            try:
                code, text = guest.call("journalctl --no-pager -o short-precise -n 4000", timeout=60)
            except Exception as error:  # it may be off
                code, text = 1, str(error)
            with open(f"{folder}/{guest.name}.journal", "w", encoding="utf-8") as log:
                log.write(text if code == 0 else f"not to be had: {text}")
