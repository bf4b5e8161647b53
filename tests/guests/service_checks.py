# SPDX-License-Identifier: BSD-3-Clause
"""GFS2, lvmlockd and DRBD while the cluster's network is cut (diskhb/doc/admin/setup.md)."""

import contextlib

from cluster import DUMMY, Failed, answer, expect, last, links, start_pacemaker, steady, whole, without
from pace import pace
from report_checks import start_watch

GFS2, LVM = "/dev/disk/by-partlabel/other", "/dev/disk/by-partlabel/lvm"
CUT_S, STALL_S = 120, 5
# DRBD has a network of its own, with IPv6.
PEERS = "peers = true\\npeer_addresses = { 1 = [\"fd77::1\"], 2 = [\"fd77::2\"] }"
DRBD = """resource r0 {
    device /dev/drbd0;
    disk /dev/loop7;
    meta-disk internal;
    net { ping-timeout 40; }
    on n1 { address ipv6 [fd77::1]:7789; }
    on n2 { address ipv6 [fd77::2]:7789; }
}
"""
# Writes 4 KiB and syncs, every 100 ms. Logs the end of each write, and how long it took.
WRITER = """import os, sys, time
file = os.open(sys.argv[1], os.O_WRONLY | os.O_CREAT)
while True:
    began = time.monotonic()
    os.pwrite(file, os.urandom(4096), 0)
    os.fsync(file)
    print(time.monotonic(), time.monotonic() - began, flush=True)
    time.sleep(0.1)
"""


def start_writer(node, name, path):
    node.run(f"systemd-run --quiet --collect --unit {name}-writer -p StandardOutput=file:/run/{name}.writes python3 /run/writer.py {path}")
    expect(120, f"{node.name} writes to {path}", lambda: node.call(f"test -s /run/{name}.writes")[0] == 0)


def clock(node):
    return float(node.run("cut -d ' ' -f 1 /proc/uptime"))


def longest_stall(node, name, since):
    """The longest write since then, including one that has not ended: its duration, and when it ended after `since`, in s."""
    now = clock(node)
    writes = [[float(word) for word in line.split()] for line in node.run(f"cat /run/{name}.writes").splitlines()]
    return max((took, end - since) for end, took in [*writes, (now, now - writes[-1][0])] if end > since)


def mount_gfs2(lab, protocol):
    lab.write("/run/writer.py", WRITER)
    lab.write("/etc/dlm/dlm.conf", f"enable_fencing=0\nprotocol={protocol}\n")
    lab.on_nodes("modprobe -a dlm gfs2 sctp && systemctl start dlm")
    lab.n1.run(f"mkfs.gfs2 -O -p lock_dlm -t tide:shared -j 2 -J 8 {GFS2}", timeout=300)
    for node in lab.nodes:
        node.run(f"mount -t gfs2 -o noatime {GFS2} /mnt", timeout=200)
    for node in lab.nodes:
        start_writer(node, "gfs2", "/mnt/common")


def check_gfs2(lab):
    lab.on_nodes("systemctl stop gfs2-writer && umount /mnt")
    code, output = lab.n1.call(f"fsck.gfs2 -n {GFS2}", timeout=300)
    if code:
        raise Failed(f"fsck.gfs2: exit code {code}: {output}")


def start_drbd(lab):
    lab.write("/etc/drbd.d/r0.res", DRBD)
    lab.on_nodes("truncate -s 32M /run/drbd.img && losetup /dev/loop7 /run/drbd.img && "
                 "sed -i 's/usage-count yes/usage-count no/' /etc/drbd.d/global_common.conf && "
                 "drbdadm create-md --force r0 && drbdadm up r0")
    expect(120, "DRBD is connected", lambda: lab.n1.run("drbdadm cstate r0").strip() == "Connected")
    lab.n1.run("drbdadm -- --clear-bitmap new-current-uuid r0/0 && drbdadm primary r0")
    start_writer(lab.n1, "drbd", "/dev/drbd0")


def start_lvmlockd(lab):
    lab.on_nodes("sed -i 's/# use_lvmlockd = 0/use_lvmlockd = 1/' /etc/lvm/lvm.conf && systemctl start lvmlockd")
    lab.n1.run(f"vgcreate --shared shared {LVM}", timeout=300)
    lab.n2.run("vgchange --lock-start", timeout=300)


@contextlib.contextmanager
def cut(lab):
    """Cuts the network for at least CUT_S. Yields the nodes' clocks at its beginning."""
    clocks = {node: clock(node) for node in lab.nodes}
    with without(lab, lab.n1, 0):
        began = pace.now()
        for node in lab.nodes:
            expect(50, f"{node.name} runs on the ring alone", lambda node=node: links(node) == {0: False, 1: True})
        yield clocks
        pace.sleep(max(0, began + CUT_S - pace.now()))
        if any(links(node)[0] for node in lab.nodes):
            raise Failed("knet takes the network for alive")
    whole(lab)
    steady(lab, began)


def services(lab):
    """With peers, the network is cut for 120 s: GFS2, lvmlockd and DRBD continue, and a resource moves"""
    for node in lab.nodes:
        node.run(f"sysctl -q net.ipv6.conf.eth0.disable_ipv6=0 && ip address add fd77::{node.number}/64 dev eth0 nodad && "
                 f"sed -i '/^link = /a {PEERS}' /etc/diskhb/diskhb.toml && systemctl restart diskhbd")
    whole(lab)
    start_pacemaker(lab, DUMMY)
    mount_gfs2(lab, "tcp")
    start_lvmlockd(lab)
    start_drbd(lab)
    if needs := answer(lab.n1, "diskhb verdict --json").get("needs_network"):
        raise Failed(f"the verdict says that these need the network: {needs}")
    target = next(node for node in lab.nodes if not last(node)["dummy"])
    with cut(lab) as clocks:
        lab.n1.run(f"crm_resource --move --resource dummy --node {target.name}")
        moved = expect(90, "the resource has moved", lambda: last(target)["dummy"])
        lab.n1.run("lvcreate --activate n --zero n --size 8M --name made shared", timeout=90)
        lab.n2.run("lvchange --activate ey shared/made", timeout=90)
    stalls = [longest_stall(node, "gfs2", clocks[node])[0] for node in lab.nodes]
    drbd, drbd_end = longest_stall(lab.n1, "drbd", clocks[lab.n1])
    state = " ".join(lab.n1.run("drbdadm cstate r0; drbdadm dstate r0").split())
    losses = lab.n1.run("dmesg | grep -c 'conn( Connected ->' || :").strip()
    figure = (f"GFS2 stalled for {stalls[0]:.1f} s and {stalls[1]:.1f} s, DRBD for {drbd:.1f} s (until {drbd_end:.0f} s into the cut) "
              f"with {losses} disconnects, then {state}; resource moved in {moved:.0f} s; shared LV made and activated")
    if max(*stalls, drbd) > STALL_S or state != "Connected UpToDate/UpToDate" or losses != "0":
        raise Failed(figure)
    check_gfs2(lab)
    return figure + "; fsck.gfs2 clean"


def gfs2_stalls(lab, protocol):
    mount_gfs2(lab, protocol)
    with cut(lab) as clocks:
        pace.sleep(CUT_S)
        return max(longest_stall(node, "gfs2", clocks[node])[0] for node in lab.nodes)


def unserved(lab):
    """Control for `services`: without peers, GFS2 stalls for the whole cut"""
    stall = gfs2_stalls(lab, "tcp")
    if stall < CUT_S:
        raise Failed(f"GFS2 stalled for only {stall:.1f} s")
    return f"GFS2 had stalled for {stall:.0f} s, and still did"


def sctp(lab):
    """Without peers, but with DLM over SCTP, GFS2 continues while the network is cut"""
    stall = gfs2_stalls(lab, "sctp")
    if stall > 30:
        raise Failed(f"GFS2 stalled for {stall:.1f} s")
    start_watch(lab)
    expect(120, "setup --check finds SCTP on all nodes", lambda: "SCTP on all nodes" in lab.n1.call("diskhb setup --check")[1])
    check_gfs2(lab)
    return f"GFS2 stalled for {stall:.1f} s; fsck.gfs2 clean"
