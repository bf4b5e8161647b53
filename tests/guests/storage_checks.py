# SPDX-License-Identifier: BSD-3-Clause
"""Loss of paths, disks or the whole array; boot and shutdown."""

import json
import re

from cluster import (DAEMONS, DUMMY, EXAMPLES, QUICK_PATHS, STORAGE, Failed, Stream, answer, boot_of, expect, expect_restart,
                     first_warning, journal, members, now, online, ring_losses, ring_runs, start_pacemaker, steady, use_volume, whole, without)
from lab import TARGET, together
from pace import pace

MAP = "/dev/mapper/diskhb-ring-part2"
DISK = "/dev/disk/by-path/*-lun-0"


def named(node, word):
    """Waits until the status of both daemons on the node contains the word; returns how long that took."""
    return sum(expect(60, f"'{command}' on {node.name} says '{word}'", lambda command=command: word in node.call(command)[1].lower())
               for command in ("diskhb status --verbose", "diskhb quorum status"))


def warned(node, word, since):
    """Fails unless the first warning of both daemons since then contains the word. Call it after the fault: until then, an
    emulated journald may be busy with the kernel's messages."""
    for unit in DAEMONS:
        expect(30, f"{unit} logs a warning", lambda unit=unit: first_warning(node, unit, since))
        said = first_warning(node, unit, since)
        if word not in said.lower():
            raise Failed(f"the first warning of {unit} does not name the cause ('{word}'): {said}")


def reservation(lab):
    """A SCSI reservation keeps a node from writing: status and first warning name it, and the ring comes back"""
    since = now(lab.n2)
    disk = lab.n1.run(f"ls {DISK}").split()[0]
    began = pace.now()
    lab.n1.run(f"sg_persist --out --register --param-sark=0xabc {disk} && "
               f"sg_persist --out --reserve --param-rk=0xabc --prout-type=5 {disk}")
    try:
        took = named(lab.n2, "reserv")
    finally:
        lab.n1.run(f"sg_persist --out --release --param-rk=0xabc --prout-type=5 {disk}; "
                   f"sg_persist --out --register --param-rk=0xabc --param-sark=0 {disk}")
    healed = whole(lab)
    steady(lab, began)
    warned(lab.n2, "reserv", since)
    return f"named after {took:.1f} s, recovered {healed:.1f} s after the release"


def readonly(lab):
    """The array makes the LUN read-only for a node: status and first warning say so, and the ring comes back"""
    since = now(lab.n2)
    began = pace.now()
    lab.lock(lab.n2, True)
    try:
        took = named(lab.n2, "write-protected")
    finally:
        lab.lock(lab.n2, False)
    healed = whole(lab)
    steady(lab, began)
    warned(lab.n2, "write-protected", since)
    return f"named after {took:.1f} s, recovered {healed:.1f} s after it was writable"


def relogin(lab):
    """A node logs out of the array and in again, and its disk gets another name: the ring recovers by itself"""
    name = f"readlink -f {DISK} | head -n 1"
    began, before = pace.now(), lab.n2.run(name)
    lab.n2.run(f"iscsiadm -m node -T {TARGET} --logout")
    expect(60, "the ring on n2 has lost its volume", lambda: not ring_runs(lab.n2))
    lab.n2.run("modprobe scsi_debug dev_size_mb=8 && udevadm settle")  # takes the name that is free
    lab.n2.run(f"iscsiadm -m node -T {TARGET} --login && udevadm settle")
    after = lab.n2.run(name)
    healed = whole(lab)
    steady(lab, began)
    if before == after:
        raise Failed(f"the disk has kept its name, {after.strip()}")
    return f"{before.strip()} became {after.strip()}; recovered {healed:.1f} s after the login"


def to_multipath(lab):
    """Both portals, with the example of the installed package and quick timeouts, and the volume by its multipath device."""
    wwid = lab.n1.run(f"/lib/udev/scsi_id -g -u -d $(ls {DISK} | head -n 1)").strip()
    lab.on_nodes(f"""set -e
        sed 's/wwid .*/wwid {wwid}/' {EXAMPLES}/multipath.conf >/etc/multipath.conf
        systemctl stop {' '.join(DAEMONS)}
        iscsiadm -m node -T {TARGET} --logout
        {QUICK_PATHS}
        iscsiadm -m node -T {TARGET} -o update -n node.startup -v automatic
        systemctl restart multipathd
        iscsiadm -m node -T {TARGET} --login
        udevadm wait --timeout 120 --settle {MAP}""")
    use_volume(lab, MAP)
    whole(lab)


def lose_each_path(lab):
    """Cuts one storage path of n1 after the other, for 20 s each; fails if Corosync loses the ring."""
    before, stream, began = [ring_losses(node) for node in lab.nodes], Stream(lab), pace.now()
    since = now(lab.n1)
    for card in STORAGE:
        with without(lab, lab.n1, card):
            pace.sleep(20)
        expect(120, "both paths work again", lambda: lab.n1.run(
            "sleep 1; { multipathd show paths raw format %t; cat /sys/class/nvme/*/state; } | grep -cxE 'active|live' || true").split()[-1] == "2")
    whole(lab)
    figure = stream.end()
    steady(lab, began)
    stalls = re.findall(r"again after ([\d.]+) s", "\n".join(journal(lab.n1, f"-u diskhbd --since={since}")))
    if not stalls:
        raise Failed("diskhbd has logged no stall, although the path in use was cut")
    stall = max(map(float, stalls))
    if [ring_losses(node) for node in lab.nodes] != before:
        raise Failed(f"Corosync lost the ring with one path; the volume stalled for {stall} s")
    stated = re.search(r"a lost path can block its I/O for up to (\d+) s", lab.n1.call("diskhb setup --check")[1])
    if not stated:
        raise Failed("setup --check does not say how long a lost path blocks the volume")
    figure = f"link 1 stayed; longest stall {stall} s, stated {stated[1]} s; {figure}"
    if int(stall) > int(stated[1]):  # setup --check states whole seconds
        raise Failed(figure)
    return figure


def paths(lab):
    """Each of two iSCSI paths is lost for 20 s: Corosync keeps the ring, and setup --check states the stall"""
    to_multipath(lab)
    return lose_each_path(lab)


def all_paths_lost(lab, seconds, restart):
    """Cuts all storage paths of n1. Returns the seconds until the status reported it, and those until the cluster recovered.
    Fails if the status reports a working volume meanwhile."""
    began = pace.now()

    def is_lost():
        ring = answer(lab.n1, "diskhb status --json").get("rings", [{}])[0]
        return ring.get("state") != "running" or ring.get("io_pending_ms", 0) >= 1000
    with without(lab, lab.n1, *STORAGE):
        noticed = expect(30, "the status says that the volume does not answer", is_lost)
        if restart:
            lab.n1.run("systemctl restart --no-block diskhbd")
        while pace.now() - began < seconds:
            if not is_lost():
                raise Failed(f"the status said that the volume answers, {pace.now() - began:.0f} s after it was lost")
            pace.sleep(1)
    healed = whole(lab)
    steady(lab, began)
    return noticed, healed


def outages(lab):
    """All paths are lost for 20 s and 90 s, with no_path_retry fail and queue; diskhbd restarts in the longer ones"""
    to_multipath(lab)
    figures = []
    for retry in ("fail", "queue"):
        lab.on_nodes(f"sed -i 's/no_path_retry .*/no_path_retry {retry}/' /etc/multipath.conf && multipathd reconfigure")
        whole(lab)
        stream = Stream(lab)
        for seconds in (20, 90):
            noticed, healed = all_paths_lost(lab, seconds, restart=seconds == 90)
            figures.append(f"{retry}, {seconds} s: seen after {noticed:.1f} s, recovered {healed:.1f} s after it")
        stream.end()
    return "; ".join(figures)


def keep_logging_in(lab):
    """By default, iscsid gives up its first login after two minutes. An emulated boot can take longer."""
    lab.on_nodes("iscsiadm -m node -o update -n node.session.initial_login_retry_max -v 100")


def late(lab):
    """A node boots while the array is unreachable: Corosync starts without it; ring and vote recover when it is back"""
    node = lab.n2
    keep_logging_in(lab)
    node.run("sync")
    node.power_off()
    began = pace.now()
    node.start()
    with without(lab, node, *STORAGE):
        node.wait_up()
        expect(120, f"Corosync runs on {node.name}", lambda: node.call("systemctl is-active corosync")[0] == 0)
        login = node.call("systemctl is-active open-iscsi")[1].strip()
        if login != "activating":
            raise Failed(f"Corosync waited for the login to the array: open-iscsi is {login}")
        # Of the boot itself: from the network, which Corosync needs, to its start.
        network, corosync = (int(node.run(f"systemctl show --value -p {what}")) / 1e6 for what in (
            "ActiveEnterTimestampMonotonic network-online.target", "ExecMainStartTimestampMonotonic corosync"))
        expect(120, f"{node.name} is a member", lambda: members(lab))
        pace.sleep(60)
        if ring_runs(node):
            raise Failed("the ring runs without its volume")
    took = expect(400, f"the ring runs on {node.name}", lambda: ring_runs(node))
    whole(lab)
    return (f"Corosync started {corosync - network:.1f} s after the network, while the login hung; array away for "
            f"{pace.now() - began - took:.0f} s, ring {took:.1f} s after it came")


def blackout(lab):
    """All machines lose power, and the array boots 60 s after the nodes: the cluster starts without it; ring and vote recover"""
    keep_logging_in(lab)
    for guest in lab.guests:
        guest.run("sync")
    for guest in lab.guests:
        guest.power_off()
    for node in lab.nodes:
        node.start()
    together(*(node.wait_up for node in lab.nodes))
    joined = expect(300, "both nodes are members", lambda: members(lab))
    pace.sleep(60)
    lab.array.start()
    lab.array.wait_up()
    lab.start_array()
    healed = whole(lab, 600)
    return f"members {joined:.1f} s after the boot, recovered {healed:.1f} s after the array"


def stop_times(node):
    """How long each unit of ours took to stop at the last shutdown, by systemd's messages in the journal. diskhb-storage
    also waits for Pacemaker and Corosync, so its time counts from the stop of diskhbd, which follows theirs."""
    stopping, stopped = "de5b426a63be47a7b6ac3eaac82e2f6f", "9d1aaa27d60140bd96365438aad20286"
    began, took = {}, {}
    for line in journal(node, f"-b -1 -o json MESSAGE_ID={stopping} MESSAGE_ID={stopped}"):
        entry = json.loads(line)
        unit, at = entry.get("UNIT", ""), int(entry["__MONOTONIC_TIMESTAMP"]) / 1e6
        if "diskhb" in unit and entry["MESSAGE_ID"] == stopping:
            began[unit] = at
        elif unit in began:
            took[unit] = at - began.pop(unit)
            if unit == "diskhbd.service" and "diskhb-storage.service" in began:
                began["diskhb-storage.service"] = at
    if began or not took:
        raise Failed(f"did not stop before the machine: {began or 'no unit of diskhb was stopped'}")
    return took


def shutdown(lab):
    """A node with everything running reboots, and powers off without the array: no unit of ours takes more than 10 s to stop"""
    node = lab.n2
    lab.on_nodes("systemctl enable --no-reload --now diskhb-watch diskhb-metrics")
    start_pacemaker(lab, DUMMY)

    def judge(what):
        node.wait_up()
        whole(lab)
        times = stop_times(node)
        figure = f"{what}: " + ", ".join(f"{unit.removesuffix('.service')} {took:.1f} s" for unit, took in times.items())
        if max(times.values()) > 10:
            raise Failed(figure)
        return figure
    boot = boot_of(node)
    node.run("systemd-run --quiet --on-active=1 --timer-property=AccuracySec=1 systemctl reboot")
    expect_restart(node, boot)
    reboot = judge("reboot")
    online(lab)
    with without(lab, node, *STORAGE):
        node.run("systemd-run --quiet --on-active=1 --timer-property=AccuracySec=1 systemctl poweroff")
        took = expect(600, "n2 is off", lambda: not node.is_on())
    node.start()
    return f"{reboot}; {judge(f'off after {took:.0f} s without the array')}"
