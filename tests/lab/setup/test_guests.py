# SPDX-License-Identifier: BSD-3-Clause
"""Two nodes with the files of Proxmox VE, a tie-breaker, and an HA guest that came later. Whichever node loses
its cable leaves the cluster in time, although its diskhbd restarts, and the other keeps quorum. After its reset,
it stays out until its cable is back."""
import time

import config
from fault_lab import causes
from installed import DefaultLab
from plain_lab import PlainLab
from sandbox import wait_until
from scenario import run, settle
from watch import Watch

TOKEN_S = 3
LEAVES_S = 9  # until the ring closes, and then token + consensus
CLOSED_S = 30  # after the repair
BRIDGES = """ip link add vmbr0 up type bridge
ip address flush dev eth0; ip link set eth0 master vmbr0; ip address add {}/24 dev vmbr0"""
GUEST = "mkdir /etc/pve/ha; echo vm: 100 >/etc/pve/ha/resources.cfg"


class GuestLab(DefaultLab):
    imitate_proxmox = PlainLab.imitate_proxmox

    def write_configs(self):
        super().write_configs()
        for node in self.nodes:
            node.run(["sh", "-ec", BRIDGES.format(config.network_address(node.id))])
            node.run(["sed", "-i", "/cluster_name/a config_version: 1", "/etc/corosync/corosync.conf"])


def boot_without_cable(lab, report, watch, lost, other):
    report.step(f"{lost.name} boots without its cable")
    began_ns = time.monotonic_ns()
    lab.shut_down(lost)
    lab.boot(lost)
    while time.monotonic_ns() < began_ns + 2 * LEAVES_S * 1e9:
        report.check_law(not lost.is_quorate(), f"{lost.name} is quorate, so HA would send guests to it")
        time.sleep(0.5)
    report.check_law(all(state.quorate and state.members == (other.id,) for state in watch.history(other) if state.at_ns > began_ns),
                     f"{other.name} has not stayed alone and quorate")
    report.check(causes(lab.nodes) == ["closed"], f"the status gives the causes {causes(lab.nodes)}")


def body(lab, report):
    lab.imitate_proxmox()
    first = lab.nodes[0]
    said = []
    lab.set_up(said.append, ["--quorum=tie-breaker"])
    report.check("watchdog" in " ".join(said), f"the set-up has said: {said}")
    settle(lab)
    lab.cut(first.name)
    time.sleep(LEAVES_S + 2)
    report.check(first.is_quorate(), f"{first.name} has left, although there is no HA guest")
    lab.heal()
    first.run(["sh", "-ec", GUEST])
    watch = Watch(lab)
    for lost, other in (lab.nodes, lab.nodes[::-1]):
        settle(lab)
        began = time.monotonic()
        lab.cut(lost.name)
        time.sleep(TOKEN_S + 2)
        lost.run(["systemctl", "restart", "diskhbd"])
        wait_until(lambda lost=lost: not watch.state(lost).quorate, 90, f"{lost.name} to give up quorum")
        took_s = time.monotonic() - began
        report.check(took_s > 2 * TOKEN_S, f"{lost.name} has left after only {took_s:.0f} s")
        report.expect_within(f"{lost.name} has no quorum after", took_s * 1000, LEAVES_S * 1000)
        time.sleep(15)
        report.check_law(all(state.quorate for state in watch.history(other) if state.at_ns > began * 1e9), f"{other.name} has lost quorum")
        report.check(watch.state(other).members == (other.id,) and not watch.state(lost).quorate, f"{lost.name} has not stayed out")
        if lost is not first:
            boot_without_cable(lab, report, watch, lost, other)
        lab.heal()
        time.sleep(CLOSED_S)
    lab.wait_whole(90)


run("setup_guests", body, kind=GuestLab, nodes=2, two_node=False)
