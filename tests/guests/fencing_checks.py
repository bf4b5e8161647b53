# SPDX-License-Identifier: BSD-3-Clause
"""Pacemaker, with SBD on another partition of the ring's disk, as in ha-configs/examples/beside-sbd.*"""

from cluster import (DUMMY, EXAMPLES, STORAGE, Failed, Stream, boot_of, expect, expect_restart, expect_takeover, last, on_both,
                     online, start_pacemaker, whole, without)
from cluster_checks import network
from pace import pace

DEVICE = "/dev/disk/by-partlabel/sbd"


def create_sbd(node):
    """Runs the command from the comment of the example."""
    node.run(f"grep -o 'sbd -d .* create' {EXAMPLES}/beside-sbd.default | sh -e")


def start_sbd(lab, *resources):
    """SBD starts only together with Corosync, so this restarts the cluster."""
    create_sbd(lab.n1)
    # A slot for each node beforehand: an emulated machine needs longer to find a free one than SBD waits at its start.
    lab.n1.run(f"sbd -d {DEVICE} allocate n1 && sbd -d {DEVICE} allocate n2")
    # Debian loads no watchdog module by itself.
    lab.write("/etc/systemd/system/sbd.service.d/watchdog.conf", "[Service]\nExecStartPre=/sbin/modprobe softdog\n")
    lab.on_nodes(f"cp {EXAMPLES}/beside-sbd.default /etc/default/sbd && systemctl stop corosync && systemctl enable sbd && "
                 "systemctl start corosync")
    whole(lab)
    Stream.use_few_rounds(lab)
    start_pacemaker(lab, "property stonith-enabled=true stonith-timeout=60s", "primitive fencing stonith:external/sbd", *resources)
    expect(200, "the resource runs", lambda: any(last(node)["dummy"] for node in lab.nodes))
    lab.on_nodes("sync")


def by_resource(lab):
    """The node that has the resource, and the other one."""
    return sorted(lab.nodes, key=lambda node: not last(node)["dummy"])


def last_sign(node, since):
    """The seconds from then to the last report of the witness, which a reset ends."""
    return max(0.0, node.witness[-1][0] - since)


def cut_off(lab):
    node, other = by_resource(lab)
    boot, began = boot_of(node), pace.now()
    with without(lab, node, 0, *STORAGE):
        takeover = expect_takeover(other, began)
        expect(300, f"{other.name} has the resource", lambda: last(other)["dummy"])
        moved = pace.now() - began
        expect_restart(node, boot)
    reset = last_sign(node, began)
    figure = f"{node.name} cut off: reset after {reset:.0f} s, {takeover}, resource moved after {moved:.0f} s"
    if reset > moved or on_both(lab, began):
        raise Failed(f"{figure}, on both for {on_both(lab, began):.1f} s")
    node.wait_up()
    whole(lab)
    online(lab)
    return f"{figure} and was never on both"


def paused(lab):
    """softdog stands still with its guest, so SBD can reset the node only when it resumes."""
    node, other = by_resource(lab)
    boot = boot_of(node)
    node.pause()
    moved = expect(300, f"{other.name} has the resource", lambda: last(other)["dummy"])
    went_on = pace.now()
    node.go_on()
    expect_restart(node, boot)
    reset = last_sign(node, went_on)
    figure = f"{node.name} paused: resource moved after {moved:.0f} s, reset {reset:.1f} s after it resumed"
    if reset > 20:  # SBD_WATCHDOG_TIMEOUT
        raise Failed(figure)
    return figure


def sbd(lab):
    """With SBD: a 60 s cut of the network fences no node; a node that loses network and array, or is paused, is reset"""
    start_sbd(lab, DUMMY)
    code, said = lab.n1.call(f"diskhb format {DEVICE} --cluster tide --force")
    if code == 0 or "SBD" not in said:
        raise Failed(f"diskhb format --force does not refuse the device of the running SBD: {said}")
    return f"network cut: {network(lab)}; {cut_off(lab)}; {paused(lab)}"
