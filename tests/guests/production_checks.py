# SPDX-License-Identifier: BSD-3-Clause
"""Faults of the hosts of production.py. Each is played without diskhb and with it, from snapshots of the same cluster."""

import contextlib
import dataclasses
import os
import re
import shutil
import sys

from client import Client, gets_page, is_refused
from cluster import STORAGE, Failed, expect, journal, last, members, now, reports, shared_time, steady, without
from lab import together, within
from pace import pace
from production import (CABLES, COROSYNC_VLAN, GUEST_IP, PAGE, VIRTUAL_IP, has_all_paths, is_bundled, is_protected, make_cluster,
                        make_hosts, set_up)
from queue_checks import host_queue

# The judge is that of the situations. Its folders come last, since one of them has another `lab`.
sys.path += [os.path.join(os.path.dirname(os.path.abspath(__file__)), "../lab", name) for name in ("situations", "lib")]
from judgement import REAL_BOUND_S, harms  # noqa: E402
from outcome import Phase  # noqa: E402

SET_UP_PAUSE = 2.0
# Longer than a failover, which takes token, consensus, the fencing and three starts.
OUTAGE = 35
# Longer than token, consensus and the fencing.
SHORT_OUTAGE = 22
REPAIR_MOST = 120


@dataclasses.dataclass
class Outcome:
    """Of a fault and its repair. Times are in seconds."""

    unserved: float
    guest_unserved: float
    address_on_both: float
    on_both: float  # any part of the group. fence_scsi does not wait until the fenced node has stopped it
    left_after: float | None  # when Corosync first missed a node
    fenced: list
    starts: int  # of the address, on any node
    by_hand: list  # the nodes whose Pacemaker had to be started
    whole_after: float | None  # from the repair

    def __str__(self):
        return ", ".join(filter(None, (
            f"{self.unserved:.1f} s unserved", f"guest {self.guest_unserved:.1f} s",
            "no split" if self.left_after is None else f"split after {self.left_after:.1f} s",
            self.fenced and f"{' and '.join(self.fenced)} fenced", self.starts and f"started {self.starts}x",
            self.address_on_both and f"ADDRESS ON BOTH for {self.address_on_both:.1f} s",
            self.on_both and f"parts of the group on both for {self.on_both:.1f} s", self.by_hand and f"{' and '.join(self.by_hand)} started by hand",
            "NOT WHOLE" if self.whole_after is None else f"whole after {self.whole_after:.0f} s")))

    def as_phase(self):
        """Each start counts as a move."""
        doubles = {"the address": self.address_on_both, "the group": self.on_both}
        return Phase({"web@near": [(0, self.unserved)], "guest@near": [(0, self.guest_unserved)]}, fenced=self.fenced,
                     places={"web": ["n1", *["a start"] * self.starts]}, twice_s={name: seconds for name, seconds in doubles.items() if seconds},
                     stuck=[f"Pacemaker on {name}" for name in self.by_hand])


def breaches(control, ours):
    return [each.text for each in harms(ours.as_phase(), control.as_phase(), REAL_BOUND_S)] + ["not whole after the repair"] * (ours.whole_after is None)


def is_whole(lab):
    """Whether bonds, paths, reservations and Pacemaker are as before the fault, and the service is on one node."""
    if not members(lab) or sum(last(node)["address"] for node in lab.nodes) != 1 or set(lab.registered().values()) != {2}:
        return False
    state = lab.n2.call("crm_mon -1")[1]
    return ("Online: [ n1 n2 ]" in state and len(re.findall(r"\):\s+Started n[12]$", state, re.M)) == 4 and
            all(together(*(lambda node=node: is_bundled(node) and has_all_paths(node) for node in lab.nodes))))


def repair(lab, clients, has_diskhb):
    """Does what an administrator must, and waits until the cluster is whole. Returns the nodes whose Pacemaker has ended, as
    it does when it learns of its own fencing, and the seconds, or None."""
    began, by_hand = pace.now(), []

    def is_repaired():
        for node in lab.nodes:
            if node.name not in by_hand and node.call("pidof pacemakerd")[0]:
                by_hand.append(node.name)
                node.run("systemctl start pacemaker")
        # Pacemaker does not unfence a node that returns without a restart, also without diskhb.
        keys = lab.registered()
        for node in lab.nodes:
            if not keys[node.name] and members(lab):
                node.call(f"stonith_admin --unfence {node.name} --timeout 20")
        return all(client.is_served() for client in clients) and is_whole(lab)
    took = within(REPAIR_MOST, is_repaired, step=3)
    if took is not None and has_diskhb:
        if within(REPAIR_MOST, lambda: all(is_protected(node) for node in lab.nodes), step=3) is None:
            return by_hand, None
    return by_hand, took and pace.now() - began


def starts(node, since):
    had = [said["address"] for _, said in reports(node, since)]
    return sum(has and not before for before, has in zip(had, had[1:]))


def fencings(lines):
    """The node that executes a fencing logs its result."""
    return sorted(re.findall(r"Operation '(?:off|reboot)' \[\d+\].* targeting (\w+) using fencing returned 0", "\n".join(lines)))


def holds(said):
    return said["address"] or said["service"]


def play(lab, snapshot, fault, has_guest=True):
    """`fault` causes the fault, waits, and ends it."""
    lab.resume(snapshot)
    has_diskhb = snapshot != "control"
    if not has_guest:
        # The bond stays promiscuous: without that, the NICs of a resumed guest pass no VLAN.
        lab.on_nodes("ip link set bond0 promisc on && ip link delete guest0")
        lab.on_nodes("systemctl restart diskhbd")  # it would remember the guest for a minute
    since = dict(zip(lab.nodes, together(*(lambda node=node: now(node) for node in lab.nodes))))
    with Client(lambda: gets_page(VIRTUAL_IP, PAGE)) as web, Client(lambda: not has_guest or is_refused(GUEST_IP)) as guest:
        expect(60, f"{snapshot}: n1 serves the clients", lambda: web.is_served() and guest.is_served() and last(lab.n1)["address"])
        if has_diskhb:
            expect(60, f"{snapshot}: n1 is protected", lambda: is_protected(lab.n1))
        began = pace.now()
        fault(lab)
        by_hand, whole_after = repair(lab, (web, guest), has_diskhb)
    options = "-o short-precise -t kernel -t corosync -t diskhbd -t pacemaker-fenced -t pacemaker-controld"
    lines = sum(together(*(lambda node=node: journal(node, f"{options} --since={since[node]}") for node in lab.nodes)), [])
    left = [at - began for node in lab.nodes for at, said in reports(node, began) if said["members"] != [1, 2]]
    outcome = Outcome(
        web.unserved(began), guest.unserved(began), shared_time(lab, began, lambda one, other: one["address"] and other["address"]),
        shared_time(lab, began, lambda one, other: holds(one) and holds(other)),
        min(left, default=None), fencings(lines), sum(starts(node, began) for node in lab.nodes), by_hand, whole_after)
    if lab.logs:
        os.makedirs(lab.logs, exist_ok=True)
        with open(f"{lab.logs}/{fault.__name__}-{snapshot}{'' if has_guest else '-no-guest'}.log", "w", encoding="utf-8") as log:
            print(outcome, *lines, sep="\n", file=log)
    return outcome


def compare(lab, fault, snapshot="diskhb", has_guest=True, must_stay=False):
    """Returns both outcomes as text. Fails if that with diskhb is worse, or if it has not kept its members and `must_stay`."""
    if snapshot == "relay" and not os.path.isdir(f"{lab.state}-relay"):
        set_up_from(lab, "diskhb", "--relay", "relay")
    if fault not in lab.controls:
        lab.controls[fault] = play(lab, "control", fault)
    control, ours = lab.controls[fault], play(lab, snapshot, fault, has_guest)
    figure = f"control: {control} | {snapshot}: {ours}"
    if found := breaches(control, ours):
        raise Failed(f"WORSE ({', '.join(found)}): {figure}")
    if must_stay and (ours.left_after is not None or ours.fenced or ours.starts):
        raise Failed(f"the cluster has not stayed as it was: {figure}")
    return figure


def host(lab):
    """The production hosts are made, and set up as the README says: nothing moves, and the client does not notice"""
    for old in ("diskhb", "relay"):
        shutil.rmtree(f"{lab.state}-{old}", ignore_errors=True)
    lab.start()
    make_hosts(lab)
    make_cluster(lab)
    lab.save(f"{lab.state}-control")
    return set_up_from(lab, "control", "", "diskhb")


def set_up_from(lab, before, options, after):
    lab.resume(before)
    with Client(lambda: gets_page(VIRTUAL_IP, PAGE)) as web:
        expect(60, "the client is served", web.is_served)
        began = pace.now()
        took = set_up(lab, options)
    steady(lab, began)
    figure = f"{after}: protected after {took:.0f} s, {web.unserved(began):.1f} s unserved"
    lab.save(f"{lab.state}-{after}")  # the faults can be judged in any case
    if web.unserved(began) > SET_UP_PAUSE or any(starts(node, began) for node in lab.nodes):
        raise Failed(f"the set-up has disturbed the service; {figure}")
    return figure


@contextlib.contextmanager
def unplugged(lab, *nodes):
    cables = [(node, cable) for node in nodes for cable in CABLES[node.name]]
    for each in cables:
        lab.plug(*each, False)
    yield
    for each in cables:
        lab.plug(*each, True)


@contextlib.contextmanager
def switch_down(lab):
    with unplugged(lab, *lab.nodes):
        lab.array.run("ip neighbour flush dev vlan20 && ip neighbour flush dev vlan30")
        yield


@contextlib.contextmanager
def vlan_down(lab):
    lab.array.run(f"for trunk in trunk1 trunk2; do bridge vlan delete dev $trunk vid {COROSYNC_VLAN}; done")
    yield
    lab.array.run(f"for trunk in trunk1 trunk2; do bridge vlan add dev $trunk vid {COROSYNC_VLAN}; done")


def pull_each_nic(lab):
    for cable in CABLES["n1"]:
        for is_plugged in (False, True):
            lab.plug(lab.n1, cable, is_plugged)
            pace.sleep(5)


def silence_each_nic(lab):
    for cable in CABLES["n1"]:
        for is_silent in (True, False):
            lab.silence(lab.n1, cable, is_silent)
            pace.sleep(8)


def pass_only_lacp(lab, cable):
    """The bond keeps the NIC, as it does for up to 90 s with a silent one at LACP's default, slow rate."""
    chains = (f"chain {hook}_ {{ type filter hook {hook} device eth{cable} priority 0; meta protocol != 0x8809 drop; }};"
              for hook in ("ingress", "egress"))
    lab.array.run(f"nft 'table netdev dead {{ {' '.join(chains)} }}'")
    pace.sleep(OUTAGE)
    lab.array.run("nft delete table netdev dead")


def first_passes_only_lacp(lab):
    pass_only_lacp(lab, CABLES["n1"][0])


def second_passes_only_lacp(lab):
    pass_only_lacp(lab, CABLES["n1"][1])


def reboot_switch(lab):
    with switch_down(lab):
        pace.sleep(SHORT_OUTAGE)


def lose_vlan(lab):
    with vlan_down(lab):
        pace.sleep(SHORT_OUTAGE)


def pull_both_nics(lab):
    with unplugged(lab, lab.n1):
        pace.sleep(OUTAGE)


def busiest_path(node):
    def sent(card):
        return int(node.run(f"cat /sys/class/net/eth{card}/statistics/tx_packets"))
    before = {card: sent(card) for card in STORAGE}
    pace.sleep(1)
    return max(STORAGE, key=lambda card: sent(card) - before[card])


def reboot_switch_and_lose_path(lab):
    with switch_down(lab):
        end = pace.now() + SHORT_OUTAGE
        pace.sleep(5)
        with without(lab, lab.n1, busiest_path(lab.n1)):
            pace.sleep(end - pace.now())


def host_nic(lab):
    """Each NIC of the active node's bond loses its cable in turn: nothing happens"""
    return compare(lab, pull_each_nic, must_stay=True)


def host_silent(lab):
    """Each NIC of that bond in turn passes nothing, but keeps its carrier, until LACP drops it"""
    return compare(lab, silence_each_nic)


def host_lacp0(lab):
    """The first NIC of that bond passes nothing but LACP, so the bond goes on losing half of the flows"""
    return compare(lab, first_passes_only_lacp)


def host_lacp1(lab):
    """The same with the second NIC, which has the other flows"""
    return compare(lab, second_passes_only_lacp)


def host_switch(lab):
    """The switch, which is also the router to the clients and qnetd, reboots: nothing moves"""
    return compare(lab, reboot_switch, must_stay=True)


def host_vlan(lab):
    """The switch drops Corosync's VLAN: nobody is fenced"""
    return compare(lab, lose_vlan, must_stay=True)


def host_cables(lab):
    """Both NICs of the active node lose their cables"""
    return compare(lab, pull_both_nics)


def host_relay(lab):
    """The same with --relay, which cannot carry the guest"""
    return compare(lab, pull_both_nics, "relay")


def host_relayed(lab):
    """The same with --relay, and no guest on the bridge: nothing moves"""
    return compare(lab, pull_both_nics, "relay", has_guest=False, must_stay=True)


def host_path(lab):
    """While the switch reboots, the active node loses the storage path that it uses: nothing moves"""
    figure = compare(lab, reboot_switch_and_lose_path, must_stay=True)
    stalls = re.findall(r"again after ([\d.]+) s", "\n".join(journal(lab.n1, "-u diskhbd")))
    if not stalls:
        raise Failed(f"diskhbd has logged no stall, although the path in use was cut: {figure}")
    return f"{figure}; the volume stalled for {stalls[-1]} s"


CHECKS = (host, host_nic, host_silent, host_lacp0, host_lacp1, host_switch, host_vlan, host_cables, host_relay, host_relayed, host_path,
          host_queue)
