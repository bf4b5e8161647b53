# SPDX-License-Identifier: BSD-3-Clause
"""peers = true does no harm on a network that works. Two nodes as installed, with a gateway and a virtual IP.

    test_hands_off.py lease     an address that leaves an interface with a carrier is never put on dhb0r
    test_hands_off.py probes    if only the probes are lost, TCP between the nodes pauses for under 1.5 s
"""
import os
import sys
import time

import config
import peers
from installed import DefaultLab
from sandbox import wait_until
from scenario import run
from tcp_stream import TcpStreams

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../paths"))
from fault_lab import causes  # noqa: E402

GATEWAY, VIRTUAL = "10.77.0.254", "10.77.0.99"
OWN = config.network_address(config.id_of(1))
WITH_KEY = """sed -i '/^\\[paths\\]/a services = "{}"' /etc/diskhb/diskhb.toml; systemctl reload diskhbd"""


def shell(node, script):
    return node.run(["sh", "-ec", script]).stdout


def set_up(lab, rule):
    lab.hub_run(["ip", "address", "add", f"{GATEWAY}/24", "dev", "switch"])
    for node in lab.nodes:
        node.run(["ip", "route", "add", "default", "via", GATEWAY])
    lab.set_up()
    # The virtual IP outlives the lease, and keeps the route by which n1 could answer.
    shell(lab.nodes[0], f"sysctl -qw net.ipv4.conf.eth0.promote_secondaries=1; ip address add {VIRTUAL}/24 dev eth0")
    for node in lab.nodes:
        shell(node, WITH_KEY.format(rule))
    wait_until(lambda: all(node.daemon_status()["paths"]["services"]["closes"] == (rule == "close") for node in lab.nodes), 10,
               "the key services")
    peers.wait_way(lab, "network")


def is_held(node):
    return " dhb0r " in shell(node, f"ip -o address show to {OWN}")


def expect_unheld(report, node, seconds, when):
    """A held address stays for half a second at least."""
    until = time.monotonic() + seconds
    while time.monotonic() < until:
        report.check_law(not is_held(node), f"dhb0r holds {OWN} {when}")
        time.sleep(0.05)


def lease(lab, report):
    """With services = "stay", no closed ring helps to keep the address off dhb0r."""
    one, two = lab.nodes
    report.step("the lease of n1 ends")
    shell(one, f"ip route delete default; ip address delete {OWN}/24 dev eth0")
    expect_unheld(report, one, 4, "after the end of its lease")
    said = one.daemon_status()["peers"].get("uncarried", "")
    report.check(f"lacks its address {OWN}" in said, f"n1 says of its subnet: '{said}'")
    changes = [path["changes"] for node in lab.nodes for path in peers.paths(node)]
    report.check(changes == [0, 0], f"traffic has moved to the ring: {changes}")

    report.step("its carrier goes too, and diskhbd restarts")
    lab.cut(one.name)
    one.run(["systemctl", "restart", "diskhbd"])
    expect_unheld(report, one, 4, "after a restart without a carrier")

    report.step("n1 gets the address again, and the ring carries it")
    shell(one, f"ip address add {OWN}/24 dev eth0")
    wait_until(lambda: is_held(one), 30, "dhb0r to hold the address", 0.05)

    report.step("the lease ends while the port passes nothing, but has a carrier")
    lab.cut(f"{one.name}:in")
    lab.heal(one.name)
    wait_until(lambda: "LOWER_UP" in shell(one, "ip link show eth0"), 5, "the carrier", 0.05)
    shell(one, f"ip address delete {OWN}/24 dev eth0")
    ended_at = time.monotonic()
    wait_until(lambda: not is_held(one), 10, "dhb0r to give the address up", 0.02)
    report.expect_within("  dhb0r gives it up after", (time.monotonic() - ended_at) * 1000, 1000)
    wait_until(lambda: peers.paths(two)[0]["way"] == "network", 10, "n2 to take its route back", 0.1)


def probes(lab, report):
    streams = TcpStreams(lab, lambda node: [config.network_address(node.id)])
    peers.wait_flowing(streams)
    report.step("the switch drops only UDP port 5404")
    since = time.monotonic()
    lab.drop(lab.nodes[0].name, "udp dport 5404")
    wait_until(lambda: causes(lab.nodes) == ["closed"], 20, "the ring to shut", 0.1)
    time.sleep(6)  # until it has closed for good
    peers.wait_flowing(streams)
    report.expect_within("  longest pause of TCP", streams.longest_pause_ms(since, time.monotonic()), 1500, since)
    ways = [path["way"] for node in lab.nodes for path in peers.paths(node)]
    report.check(ways == ["network"] * 2, f"traffic goes into a ring that drops it: {ways}")
    errors = streams.stop()
    report.check(not errors, f"connections were lost or damaged: {errors}")


def body(lab, report):
    play, rule = {"lease": (lease, "stay"), "probes": (probes, "close")}[sys.argv[1]]
    set_up(lab, rule)
    play(lab, report)


run(f"peers_hands_off_{sys.argv[1]}", body, kind=DefaultLab, nodes=2)
