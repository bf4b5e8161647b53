# SPDX-License-Identifier: BSD-3-Clause
"""peers = true carries what applications send: connections from and to a floating address, and those of
a node whose addresses go with the carrier. The checks and the drill find a source that it does not carry.

    test_addresses.py carried | found
"""
import json
import sys
import time

import config
import peers
from sandbox import wait_until
from scenario import run, settle
from tcp_stream import TcpStreams

FLOATING = ["10.77.0.99", "fd77::99"]


def shell(node, script):
    return node.run(["sh", "-ec", script]).stdout


def add_floating(node):
    """As IPaddr2 and IPsrcaddr do. IPv6 prefers the newest address by itself."""
    shell(node, f"ip address add {FLOATING[0]}/24 dev eth0; ip address add {FLOATING[1]}/64 dev eth0 nodad; "
                f"ip route replace 10.77.0.0/24 dev eth0 src {FLOATING[0]}")


def remove_floating(node):
    shell(node, f"ip route replace 10.77.0.0/24 dev eth0 src {peers.addresses_of(node)[0]}; "
                f"ip address delete {FLOATING[0]}/24 dev eth0; ip address delete {FLOATING[1]}/64 dev eth0")


def is_reached(node, address):
    return node.run(["ping", "-c", "1", "-W", "1", address], check=False).returncode == 0


def stop(report, streams, since):
    report.expect_within("  longest pause of TCP", streams.longest_pause_ms(since, time.monotonic()), 4000, since)
    errors = streams.stop()
    report.check(not errors, f"connections were lost or damaged: {errors}")


def floating(lab, report):
    report.step("n1 has floating addresses, which its connections get as their source")
    one, two, three = lab.nodes
    add_floating(one)
    streams = TcpStreams(lab, lambda node: peers.addresses_of(node) + (FLOATING if node is one else []))
    sources = shell(one, "ss -Htn dport = :7000")
    report.check(all(address in sources for address in FLOATING), f"the kernel chose other sources:\n{sources}")
    cut_at = time.monotonic()
    lab.cut("all")
    peers.wait_way(lab, "ring")
    peers.wait_flowing(streams)
    stop(report, streams, cut_at)

    report.step("the addresses move to n3 during the outage")
    remove_floating(one)
    add_floating(three)
    wait_until(lambda: all(is_reached(node, address) for node in (one, two) for address in FLOATING), 15, "n3 to answer")

    report.step("n3 also takes the address of n1")
    stolen = peers.addresses_of(one)[0]
    remove_floating(three)
    shell(three, f"ip address add {stolen}/32 dev eth0; ip address add 10.77.0.98/32 dev eth0")
    wait_until(lambda: is_reached(two, "10.77.0.98"), 15, "n2 to learn the addresses of n3")

    def refused():
        return json.loads(peers.diskhb(two, "status", "--json").stdout)["rings"][0]["routed"]["refused_cluster_address"]
    before = refused()
    three.run(["ping", "-c", "1", "-W", "1", "-I", stolen, peers.addresses_of(two)[0]], check=False)
    report.check(refused() == before + 1, "n2 has not refused a packet that n3 sent as n1")
    shell(three, f"ip address delete {stolen}/32 dev eth0; ip address delete 10.77.0.98/32 dev eth0")
    lab.heal()
    peers.wait_way(lab, "network")


def lost_addresses(lab, report, is_late):
    report.step(f"n2 loses its carrier, and {'after the switch' if is_late else 'at once'} its addresses")
    two = lab.nodes[1]
    streams = TcpStreams(lab, peers.addresses_of)
    cut_at = time.monotonic()
    lab.cut("n2")
    if is_late:
        peers.wait_way(lab, "ring", two)
        peers.wait_flowing(streams)
    shell(two, "ip address flush dev eth0 scope global")
    peers.wait_way(lab, "ring", two)
    peers.wait_flowing(streams)
    report.check("10.77.0.2 is not an address of this host" in peers.diskhb(two, "setup", "--check").stdout, "the check is silent")
    lab.heal("n2")
    shell(two, "ip address add {}/24 dev eth0; ip address add {}/64 dev eth0".format(*peers.addresses_of(two)))
    peers.wait_way(lab, "network")
    peers.wait_flowing(streams)
    left = shell(two, "ip -o address show dev dhb0r scope global")
    report.check(not left, f"dhb0r still has {left}")
    stop(report, streams, cut_at)


def carried(lab, report):
    peers.add_ipv6(lab)
    floating(lab, report)
    lost_addresses(lab, report, is_late=False)
    lost_addresses(lab, report, is_late=True)


def found(lab, report):
    one, two = lab.nodes
    peers.add_ipv6(lab)
    two.start_process("diskhb-watch", [lab.binary("bin/diskhb"), "watch", "--serve"])

    def checks():
        return peers.diskhb(one, "setup", "--check").stdout, one.run([lab.binary("bin/diskhbd"), "--check"]).stdout

    def drill():
        settle(lab)
        return peers.diskhb(one, "drill", "--seconds", "5", "--settle", "3")

    report.step("a floating address is the source")
    add_floating(one)
    report.check(not any("source address" in said for said in checks()), f"{checks()}")
    done = drill()
    report.check(done.returncode == 0 and "2 measured, 0 lost" in done.stdout, done.stdout)

    report.step("a rule for TCP chooses a source from another interface")
    shell(one, "ip address add 10.77.0.98/32 dev lo; ip route add 10.77.0.0/24 dev eth0 src 10.77.0.98 table 100; "
               "ip rule add priority 100 ipproto tcp lookup 100")
    report.check(all("10.77.0.2 get the source address 10.77.0.98" in said for said in checks()), f"{checks()}")
    done = drill()
    report.check(done.returncode == 1 and "the TCP connection to n2 at 10.77.0.2 paused" in done.stdout, done.stdout)


WHAT, NODES = {"carried": (carried, 3), "found": (found, 2)}[sys.argv[1]]
run(f"peers_addresses_{sys.argv[1]}", WHAT, nodes=NODES, ring_options=peers.peers_toml(NODES) + config.STAY)
