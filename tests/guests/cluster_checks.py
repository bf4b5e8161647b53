# SPDX-License-Identifier: BSD-3-Clause
"""Loss of the network, a daemon or a node; pauses, snapshots and clock jumps."""

import json

from cluster import (DAEMONS, DUMMY, Failed, Stream, alone, answer, both_quorate, expect, expect_takeover, last, links, on_both,
                     start_pacemaker, steady, votes, whole, without)
from pace import pace

# After a pause, Corosync needs its token and consensus timeouts (10 and 12 s here) to notice that it was alone.
DETECTION = 22.0


def network(lab):
    """The cluster's network is cut for 60 s: membership and quorum stay, and no message is lost"""
    stream, began = Stream(lab), pace.now()
    with without(lab, lab.n1, 0):
        took = max(expect(50, f"{node.name} runs on the ring alone", lambda node=node: links(node) == {0: False, 1: True})
                   for node in lab.nodes)
        pace.sleep(max(0, began + 60 - pace.now()))
    healed = whole(lab)
    figure = stream.end()
    steady(lab, began)
    return f"on the ring alone after {took:.1f} s, recovered {healed:.1f} s after the cut; {figure}"


def killed(lab):
    """kill -9 of each daemon, also on the only member: systemd starts it again, and Corosync does not notice"""
    began, times = pace.now(), []
    for unit in DAEMONS:
        for node in lab.nodes:
            node.run(f"systemctl kill -s KILL {unit}")
            times.append(whole(lab))
    steady(lab, began)
    # A vote outlives its daemon by half of the device's timeout. An emulated systemd needs up to 17 s for a restart.
    lab.on_nodes("systemctl stop diskhb-quorumd && "
                 "sed -i 's/ timeout: .*/ timeout: 40000/; s/sync_timeout: .*/sync_timeout: 80000/' /etc/corosync/corosync.conf")
    lab.n1.run("corosync-cfgtool -R")
    lab.on_nodes("systemctl start diskhb-quorumd")
    whole(lab)
    lab.n2.run("systemctl stop corosync")
    expect(120, "n1 is quorate alone", lambda: alone(lab.n1) and votes(lab.n1))
    expect(120, "n1 keeps its grant for a restart", lambda: answer(lab.n1, "diskhb quorum status --json")["grant"]["kept"])
    began = pace.now()
    lab.n1.run(f"systemctl kill -s KILL {' '.join(DAEMONS)}")
    times.append(expect(60, "n1 has the vote again", lambda: votes(lab.n1)))
    steady(lab, began, [lab.n1])
    lab.n2.run("systemctl start corosync diskhb-quorumd")
    whole(lab)
    return f"back after {', '.join(f'{took:.1f}' for took in times)} s, the last on the only member, with a device timeout of 40 s"


def clocks(lab):
    """The wall clocks jump by one hour forward and two back: no message is lost"""
    stream, began = Stream(lab), pace.now()
    for hours in (1, -2, 1):
        for node in lab.nodes:
            node.run(f"date --set=@$(($(date +%s) + {hours * 3600}))")
            pace.sleep(5)
        whole(lab)
    figure = stream.end()
    steady(lab, began)
    return figure


def pause(lab):
    """The only member is paused while a stale node starts, which waits; after an override, one of them gives up quorum and resource"""
    # The session must survive the pause, as with FC or a virtual disk. During a new login, the vote would expire by itself.
    lab.array.run("echo 0 | tee /sys/kernel/config/target/iscsi/*/tpgt_1/acls/*/attrib/nopin_timeout")
    start_pacemaker(lab, DUMMY)
    lab.n2.run("systemctl stop pacemaker corosync", timeout=300)
    # Blocks both links of Corosync. The partitions never merge, so only the quorum device can decide between them.
    lab.n2.run("nft 'add table inet cut; add chain inet cut in { type filter hook input priority 0; }; "
               "add chain inet cut out { type filter hook output priority 0; }; "
               "add rule inet cut in udp dport 5405-5406 drop; add rule inet cut out udp dport 5405-5406 drop'")
    figures = []
    for seconds in (30, 120):
        lab.n2.run("systemctl stop pacemaker corosync", timeout=300)
        expect(120, "n1 is quorate alone, with the resource", lambda: alone(lab.n1) and votes(lab.n1) and last(lab.n1)["dummy"])
        began = pace.now()
        lab.n1.pause()
        lab.n2.run("systemctl start corosync pacemaker")
        pace.sleep(began + seconds - pace.now())
        if last(lab.n2)["dummy"] or alone(lab.n2):
            raise Failed("n2 has not waited for n1, which ran last")
        if seconds == 120:  # the administrator takes the paused machine for one that is off
            lab.n2.run("diskhb quorum override --powered-off n1 --apply", timeout=300)
            expect(120, "n2 has taken over the resource", lambda: last(lab.n2)["dummy"])
        taken, went_on = last(lab.n2)["dummy"], pace.now()
        lab.n1.go_on()
        pace.sleep(45)
        double = both_quorate(lab, went_on)
        figures.append(f"{seconds} s: n2 had {'' if taken else 'not '}taken over; in the next 45 s two quorate partitions for "
                       f"{double:.2f} s, resource on both for {on_both(lab, went_on):.1f} s")
        # Without fencing, the resource runs on the node that resumes until Pacemaker has stopped it.
        if double > 3 or on_both(lab, went_on + 20):
            raise Failed("; ".join(figures))
        expect(120, "one node has the resource", lambda: sum(last(node)["dummy"] for node in lab.nodes) == 1)
    return "; ".join(figures)


def holder_of(lab):
    """The node that holds the grant, and the other one."""
    holder = lab.nodes[json.loads(lab.n1.run("diskhb quorum status --json"))["grant"]["holder"] - 1]
    return holder, lab.nodes[2 - holder.number]


def frozen(lab):
    """The grant holder is paused for 70 s, then both nodes for 30 s: two partitions are quorate for at most 3 s"""
    holder, other = holder_of(lab)
    began = pace.now()
    holder.pause()
    try:
        took = expect(70, f"{other.name} is quorate alone", lambda: alone(other))
        pace.sleep(max(0, began + 70 - pace.now()))
    finally:
        went_on = pace.now()
        holder.go_on()
    healed = whole(lab)
    double = both_quorate(lab, went_on)
    if double > 3:
        raise Failed(f"both were quorate alone for {double:.1f} s")
    began = pace.now()
    for node in lab.nodes:
        node.pause()
    pace.sleep(30)
    for node in lab.nodes:
        node.go_on()
    together = whole(lab)
    steady(lab, began)
    return (f"{other.name} quorate after {took:.1f} s; two quorate partitions for {double:.2f} s, recovered {healed:.1f} s "
            f"after the holder resumed; both: recovered after {together:.1f} s, no change")


def snapshot(lab):
    """A node is restored from a snapshot, twice: two partitions are quorate for at most 3 s, and the cluster recovers"""
    lab.n2.run("umount /share")  # QEMU makes no snapshot of a guest that has it mounted
    lab.n2.pause()
    lab.n2.hmp("savevm past")
    lab.n2.go_on()
    figures = []
    for _ in range(2):
        whole(lab)
        pace.sleep(60)
        began = pace.now()
        lab.n2.pause()
        lab.n2.hmp("loadvm past")
        lab.n2.go_on()
        pace.sleep(DETECTION)
        healed, double = whole(lab) + DETECTION, both_quorate(lab, began)
        figures.append(f"recovered after {healed:.1f} s, two quorate partitions for {double:.2f} s")
        if double > 3:
            raise Failed("; ".join(figures))
    return "; ".join(figures)


def power(lab):
    """The holder of the grant loses power: the other node is quorate within the time that the status states"""
    holder, other = holder_of(lab)
    began = pace.now()
    holder.power_off()
    return expect_takeover(other, began)


# udev would derive one MAC address for all bonds, since the guests have the same machine id.
BOND = """systemctl stop systemd-networkd.socket systemd-networkd && ip address flush eth0 && ip link set eth0 down &&
ip link add bond0 address 52:54:00:00:00:{0:02x} type bond mode active-backup miimon 100 && ip link set eth0 master bond0 && ip link set bond0 up &&
ip link add vlan7 link bond0 up type vlan id 7 && ip address add 10.77.0.{0}/24 dev vlan7"""
SHUT = "nft 'table inet shut { chain in { type filter hook input priority 0; iifname vlan7 icmp type echo-request drop; }; }'"


def bond(lab):
    """n1 loses its cable below a bond and a VLAN: it finds itself cut off, and n2 relays a client through its firewall"""
    def is_served():
        return lab.array.call("ping -c 1 -W 3 -s 3000 10.77.0.1")[0] == 0

    began = pace.now()
    for guest in lab.guests:
        guest.run(BOND.format(guest.number))
    whole(lab)
    # A claim lasts 0.7 s, which the slow polling of these checks would use up.
    lab.on_nodes("sed -i '/^link = /a peers = true\n/^beat_interval_ms/d' /etc/diskhb/diskhb.toml && systemctl enable --now diskhb-watch")
    for node in lab.nodes:
        node.run("diskhb setup --relay --no-agents --local --apply", timeout=600)
    whole(lab)
    lab.n1.monitor.ask("set_link", {"name": "card0", "up": False})
    took = expect(60, "the client reaches n1", is_served)
    expect(120, "n1 is cut off", lambda: answer(lab.n1, "diskhb status --json").get("paths", {}).get("cut_off"))
    if (port := answer(lab.n1, "diskhb status --json")["paths"]["port"]) != "no_carrier":
        raise Failed(f"n1 says {port} of its port")
    lab.n1.run(SHUT)
    if is_served():
        raise Failed("a relayed packet has evaded the firewall")
    lab.n1.run("nft delete table inet shut")
    expect(60, "the client reaches n1 again", is_served)
    lab.n1.monitor.ask("set_link", {"name": "card0", "up": True})
    whole(lab)
    expect(20, "the client reaches n1 by its port", is_served)
    steady(lab, began)
    return f"the client is served after {took:.1f} s"
