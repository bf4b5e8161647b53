# SPDX-License-Identifier: BSD-3-Clause
"""TCP between the nodes' network addresses, IPv4 and IPv6, survives cuts of the network with
peers = true, and stalls without it. knet's packets never use this way.

With DISKHB_SOAK=1: ten cuts of 60 s.
"""
import json
import time

import peers
from lab import is_up
from sandbox import wait_until
from scenario import BACKOFF_S, SOAK, detection_ms, run, wait_link
from stream import Stream
from tcp_stream import TcpStreams

CUTS = ["all", "n1", "n2:in"] if not SOAK else ["all", "n1", "n2:in", "n3:out", "n3"] * 2
CUT_S = 60 if SOAK else 5


def switches(node, text):
    return node.log_text("/var/log/diskhbd.log").count(text)


def one_cut(lab, report, streams, what):
    report.step(f"cut {what}")
    cut_off = None if what == "all" else lab.node(what.partition(":")[0])
    one, other = cut_off or lab.nodes[0], lab.nodes[2] if cut_off is not lab.nodes[2] else lab.nodes[0]
    logged = switches(one, "goes over ring"), switches(one, "uses the network again")
    cut_at = time.monotonic()
    lab.cut(what)
    wait_until(lambda: switches(one, "goes over ring") == logged[0] + 4, 20, "the switch to the ring", 0.02)
    report.expect_within("  on the ring after", (time.monotonic() - cut_at) * 1000, 2000)
    peers.wait_way(lab, "ring", cut_off)
    peers.wait_flowing(streams)
    wait_link(lab, 0, False, 15, cut_off and [cut_off])
    for address in peers.addresses_of(other):
        report.check(one.run(["ping", "-c", "3", "-i", "0.05", address], check=False).returncode == 0, f"no ping to {address}")
    while True:
        report.check(not is_up(one.links(), other, 0), "knet takes the network for alive")
        if time.monotonic() > cut_at + CUT_S:
            break
        time.sleep(0.2)
    for node in lab.nodes:  # as after a long cut
        node.run(["ip", "neighbour", "flush", "dev", "eth0"])
    healed_at = time.monotonic()
    lab.heal(what)
    wait_until(lambda: switches(one, "uses the network again") == logged[1] + 4, 45, "the return to the network", 0.02)
    report.expect_within("  on the network after", (time.monotonic() - healed_at) * 1000, 1000)
    peers.wait_way(lab, "network")
    wait_link(lab, 0, True, 30)
    peers.wait_flowing(streams)
    time.sleep(BACKOFF_S)  # knet's back-off, and the damping of flapping
    report.expect_within("  longest pause of TCP at the cut", streams.longest_pause_ms(cut_at, healed_at), 4000,
                         cut_at, healed_at)
    report.expect_within("  longest pause of TCP at the return", streams.longest_pause_ms(healed_at, time.monotonic()), 300,
                         healed_at)


def control(lab, report, streams):
    report.step("control: n1 without peers, and cut off")
    first = lab.nodes[0]
    first.end_process("diskhbd")
    first.run(["sed", "-i", "s/^peers = true/peers = false/", "/etc/diskhb/diskhb.toml"])
    first.start_diskhbd()
    lab.wait_whole(30)
    lab.cut("n1")
    wait_link(lab, 0, False, 20, [first])
    before = streams.books()
    time.sleep(CUT_S)
    expected = [name for name in before if name.startswith("n1") or name.split()[-1] in peers.addresses_of(first)]
    report.check(streams.stalled(before) == expected, f"stalled: {streams.stalled(before)}, expected: {expected}")
    ways = {path["way"] for path in peers.paths(lab.nodes[1])}
    report.check(ways == {"network"}, f"n2 sends into the ring, although n1 does not accept that: {ways}")
    lab.heal()


def cuts(lab, report):
    # With a strict reverse-path filter, a careless rule keeps the network from ever coming back.
    lab.nodes[2].run(["sysctl", "-qw", "net.ipv4.conf.all.rp_filter=1", "net.ipv4.conf.eth0.rp_filter=1"])
    lab.nodes[0].run(["sh", "-ec", "ip rule add from 10.77.0.1 lookup 100; ip route add 10.77.0.0/24 dev eth0 table 100"])
    lab.nodes[1].run(["nft", "add table inet site; add chain inet site pre { type filter hook prerouting priority 0; }; "
                      "add rule inet site pre iifname dhb0r accept; add rule inet site pre icmpv6 type nd-neighbor-solicit accept; "
                      "add rule inet site pre fib saddr . mark . iif oif missing drop"])
    peers.add_ipv6(lab)
    stream = Stream(lab, rate=200, size=512).start()
    streams = TcpStreams(lab, peers.addresses_of)
    stream.run_for(BACKOFF_S)
    before = [peers.kernel_state(node) for node in lab.nodes]
    for what in CUTS:
        one_cut(lab, report, streams, what)
    for node, state in zip(lab.nodes, before):
        report.check(peers.kernel_state(node) == state, f"{node.name} had\n{state}and has\n{peers.kernel_state(node)}")
        report.check(all(path["bytes_sent"] and path["bytes_received"] for path in peers.paths(node)), "nothing was counted")
        routed = json.loads(peers.diskhb(node, "status", "--json").stdout)["rings"][0]["routed"]
        report.check(routed["dropped_cluster_address"] == 0, f"the kernel of {node.name} led knet's packets into the ring")
    verdict = stream.stop()
    report.check_undisturbed(verdict)
    report.expect_gap(verdict, detection_ms(lab) + 1000)
    control(lab, report, streams)
    errors = streams.stop()
    report.check(not errors, f"connections were lost or damaged: {errors}")


run("peers_cuts", cuts, nodes=3, ring_options=peers.peers_toml(3))
