# SPDX-License-Identifier: BSD-3-Clause
"""The life of diskhb in a running cluster. tests/lab/pacemaker/test_lifecycle.py does the same with the agents."""

import runpy

from cluster import (DAEMONS, SLOW_POLLING, STORAGE, TOML, VOLUME, Failed, Stream, expect, journal, last, members, now,
                     start_pacemaker, steady, votes, whole, without)
from lab import HERE, corosync_conf
from pace import pace
from report_checks import start_watch

NEW = "/dev/disk/by-partlabel/other"
UNITS = " ".join(DAEMONS)
CONF = corosync_conf().replace("totem {\n", f"totem {{\n    seqno_unchanged_const: {Stream.FEW_ROUNDS}\n")
move_steps = runpy.run_path(f"{HERE}/../lab/lib/procedure.py")["move_steps"]


def expect_closed(lab, volume):
    held = lab.on_nodes(f"for pid in $(pidof {UNITS}); do find /proc/$pid/fd -lname $(realpath {volume}) 2>/dev/null; done; true")
    if any(held):
        raise Failed(f"{volume} is still open: {held}")


def set_ping_timeout(lab, old_ms, new_ms):
    conf = "/etc/corosync/corosync.conf"
    lab.on_nodes(f"grep -q 'ping_timeout: {old_ms}$' {conf} && sed -i 's/ping_timeout: {old_ms}$/ping_timeout: {new_ms}/' {conf}")
    lab.n1.run("corosync-cfgtool -R")


def drill(lab):
    # The drill gives nft 3 s. Emulated, its first run takes longer, because it loads kernel modules.
    lab.n1.run("nft 'add table inet t; add chain inet t in { type filter hook input priority 0; }; delete table inet t'")
    set_ping_timeout(lab, 1200, 2400)
    lab.n1.run("diskhb drill --rate 10 --size 256", timeout=300)
    # The set-up in `move` would take a changed timeout for the administrator's own, and `--remove` would keep it.
    set_ping_timeout(lab, 2400, 1200)


def move(lab):
    lab.n1.run(f"diskhb format {NEW} --cluster tide --slots 2")  # a small node table is cheaper to poll
    for _, nodes, commands in move_steps(lab.nodes, NEW):
        for node in nodes:
            for command in commands:
                node.run(command.replace("link = 2\\n", "link = 2\\n" + SLOW_POLLING).replace("--apply", "--seconds 0 --apply"), 600)
    expect_closed(lab, VOLUME)


def maintain(lab):
    processes = f"systemctl show -p MainPID -p ActiveState {UNITS}"
    before, since = lab.on_nodes(processes), now(lab.n1)
    lab.on_nodes("diskhb maintenance on")
    expect_closed(lab, NEW)
    with without(lab, lab.n1, *STORAGE), without(lab, lab.n2, *STORAGE):
        pace.sleep(20)  # longer than WatchdogSec and TimeoutStopSec of the units
        lab.on_nodes("diskhb maintenance | grep -x 'nodes in maintenance: n1, n2'")
    for node in lab.nodes:
        expect(180, f"{node.name} reaches the array", lambda node=node: node.call(f"diskhb info {NEW}")[0] == 0)
    lab.on_nodes("diskhb maintenance off --timeout 200")
    if lab.on_nodes(processes) != before or not all(votes(node) for node in lab.nodes):
        raise Failed(f"a daemon was restarted, or does not vote: {before}, now {lab.on_nodes(processes)}")
    alarms = journal(lab.n1, f"-p warning -u diskhb-watch --since={since}")
    if alarms:
        raise Failed(f"the watch reports: {alarms}")


def lifecycle(lab):
    """Set up, drilled, moved to another volume, in maintenance without the array, removed: no message and no member is lost"""
    lab.on_nodes(f"systemctl disable --now {UNITS} && systemctl stop corosync && ip link delete dhb0 && ip route flush proto 216")
    lab.write("/etc/corosync/corosync.conf", CONF)
    lab.write("/etc/diskhb/diskhb.toml", TOML.replace("[quorum]", SLOW_POLLING + "[quorum]") % {"volume": VOLUME})
    lab.n1.run(f"diskhb format {VOLUME} --cluster tide --slots 2 --force")
    start_pacemaker(lab)  # crmsh takes the list of nodes from it
    expect(120, "both nodes are quorate", lambda: members(lab) and all(last(node)["quorate"] for node in lab.nodes))
    stream, began = Stream(lab), pace.now()
    for node in lab.nodes:
        node.run(f"diskhb setup --crm --volume {VOLUME} --quorum=last-man-standing --seconds 0 --no-agents --apply", timeout=900)
    set_ping_timeout(lab, 4000, 8000)  # the ring's timeout is doubled, as in all guests
    lab.on_nodes("systemctl restart diskhbd")  # forgets the latencies under the load of crmsh
    whole(lab)
    start_watch(lab)
    drill(lab)
    move(lab)
    maintain(lab)
    for node in lab.nodes:
        node.run("diskhb setup --remove --crm --apply", timeout=900)
        if (conf := node.run("cat /etc/corosync/corosync.conf")) != CONF:
            raise Failed(f"{node.name} does not have its former corosync.conf, but: {conf}")
    figure = stream.end()
    steady(lab, began)
    return figure
