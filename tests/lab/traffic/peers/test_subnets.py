# SPDX-License-Identifier: BSD-3-Clause
"""peers = true finds the further subnets of the nodes by itself, and says when it does not carry a lost one.

    test_subnets.py carried    a second network with a virtual IP, a network manager, a restart, a new address
    test_subnets.py guarded    firewalls that the ring would evade, or that drop the probes
    test_subnets.py left-out   the network under a tunnel of Corosync, and a node that names no subnets
"""
import sys
import time

import config
import peers
from sandbox import wait_until
from scenario import run
from tcp_stream import TcpStreams

VIRTUAL = config.second_address(1).rpartition(".")[0] + ".99"
CHAIN = "add table inet site; add chain inet site in { type filter hook input priority 0; }; add rule inet site in "


def shell(node, script):
    return node.run(["sh", "-ec", script]).stdout


def status(node):
    return node.daemon_status().get("peers", {})


def found(node):
    return {path["address"]: path for path in peers.paths(node) if path["found"]}


def wait_found(node, addresses):
    def is_ready():
        paths = found(node)
        return set(paths) == set(addresses) and all(path["network_answers"] and "obstacle" not in path for path in paths.values())
    wait_until(is_ready, 30, f"{node.name} to cover {addresses}", 0.2)


def wait_second_network(lab):
    for node in lab.nodes:
        wait_found(node, [config.second_address(other.id) for other in lab.nodes if other is not node])


def set_cables(lab, node, state):
    lab.hub_run(["sh", "-ec", f"ip link set port{node.id} {state}; ip link set port{node.id}b {state}"])


def is_carried(node):
    now = status(node)
    return now and "uncarried" not in now and all(path["way"] == "ring" for path in now["paths"])


def is_reached(node, address):
    return node.run(["ping", "-c", "1", "-W", "1", address], check=False).returncode == 0


def outage(lab, report):
    one, two = lab.nodes
    own = config.second_address(one.id)
    shell(one, f"ip address add {VIRTUAL}/24 dev eth1")
    streams = TcpStreams(lab, lambda node: [config.second_address(node.id)] + [VIRTUAL] * (node is one))
    report.step("n1 loses both cables")
    set_cables(lab, one, "down")
    cut_at = time.monotonic()
    wait_until(lambda: all(map(is_carried, lab.nodes)), 20, "the ring to carry both subnets", 0.02)
    report.expect_within("  all is carried after", (time.monotonic() - cut_at) * 1000, 1200)
    peers.wait_flowing(streams)
    errors = streams.stop()
    report.check(not errors, f"connections were lost or damaged: {errors}")

    report.step("a network manager removes its addresses, and both daemons restart")
    shell(one, "ip address flush dev eth1 scope global")
    for node in lab.nodes:
        node.end_process("diskhbd")
    for node in lab.nodes:
        node.start_diskhbd()
    wait_until(lambda: all(map(is_carried, lab.nodes)) and is_reached(two, own), 30, "the ring to carry both subnets again")
    set_cables(lab, one, "up")
    shell(one, f"ip address add {own}/24 dev eth1")
    peers.wait_way(lab, "network")


def carried(lab, report):
    one, two = lab.nodes
    lab.add_second_network()
    for node in lab.nodes:
        shell(node, "ip link add docker0 up type bridge; ip address add 172.17.0.1/16 dev docker0; "
                    f"ip link add virbr0 up type bridge; ip address add 192.168.122.{config.number_of(node.id)}/24 dev virbr0")
    wait_second_network(lab)
    outage(lab, report)

    report.step("n1 gets another address")
    shell(one, f"ip address flush dev eth1 scope global; ip address add {VIRTUAL}/24 dev eth1")
    wait_found(two, [VIRTUAL])

    report.step("twelve further subnets, some of which are probed rarely")
    for node in lab.nodes:
        shell(node, "; ".join(f"ip address add 10.90.{net}.{config.number_of(node.id)}/24 dev eth1" for net in range(12)))
    wait_found(two, [VIRTUAL] + [f"10.90.{net}.1" for net in range(12)])
    time.sleep(5)
    set_cables(lab, one, "down")
    cut_at = time.monotonic()
    wait_until(lambda: all(map(is_carried, lab.nodes)), 20, "the ring to carry all subnets", 0.02)
    report.expect_within("  all is carried after", (time.monotonic() - cut_at) * 1000, 1400)
    report.check(is_reached(two, "10.90.11.1"), "the last subnet is not carried")
    set_cables(lab, one, "up")
    peers.wait_way(lab, "network")
    report.check(not any(status(node)["uncovered"] for node in lab.nodes), "a private bridge counts as a shared subnet")


def wait_uncarried(lab, report, causes):
    one, two = lab.nodes
    report.check(not any("uncarried" in status(node) for node in lab.nodes), "a subnet that works counts as lost")
    set_cables(lab, one, "down")
    for node, cause in zip(lab.nodes, causes):
        wait_until(lambda node=node, cause=cause: cause in status(node).get("uncarried", ""), 10, f"{node.name} to say: {cause}")
    wait_until(lambda: is_reached(two, config.network_address(one.id)), 10, "the ring to carry Corosync's subnet")
    time.sleep(4)
    report.check(all("uncarried" in status(node) for node in lab.nodes), "the subnet counts as carried")
    report.check(not is_reached(two, config.second_address(one.id)), "the ring carries the subnet")
    set_cables(lab, one, "up")
    peers.wait_way(lab, "network")
    wait_until(lambda: not any("uncarried" in status(node) for node in lab.nodes), 10, "the subnet to work again")


def guarded(lab, report):
    one, two = lab.nodes
    report.step("a firewall drops the probes on the second network")
    one.run(["nft", CHAIN + f"ip saddr {config.second_address(two.id)} udp dport 5404 drop"])
    lab.add_second_network()
    wait_until(lambda: all("no probe has passed" in str(status(node)["uncovered"]) for node in lab.nodes), 20, "the status to warn")
    wait_uncarried(lab, report, ["no probe has passed"] * 2)

    report.step("a port is closed only on its NIC")
    one.run(["nft", "flush chain inet site in; " + CHAIN + "iifname eth1 tcp dport 5432 drop"])
    wait_until(lambda: "5432/tcp" in str(found(one)) and found(two), 30, "the status to name the port")
    report.check("cannot be carried" in peers.diskhb(one, "status", "-v").stdout, "diskhb status -v is silent")
    report.check("5432" not in peers.diskhb(one, "setup", "--check").stdout, "the check complains")
    wait_uncarried(lab, report, ["5432/tcp", "does not answer over the ring"])

    report.step("a filter hangs on the NIC itself")
    one.run(["nft", "delete table inet site; add table netdev site; "
                    "add chain netdev site in { type filter hook ingress device eth1 priority 0; }; "
                    "add rule netdev site in tcp dport 5432 drop"])
    wait_uncarried(lab, report, ["would evade", "does not answer over the ring"])


def restart(node):
    node.end_process("diskhbd")
    node.start_diskhbd()


def left_out(lab, report):
    one, two = lab.nodes
    report.step("n2 has no peers, so it names no subnets")
    two.run(["sed", "-i", "s/^peers = true/peers = false/", "/etc/diskhb/diskhb.toml"])
    restart(two)
    lab.add_second_network()
    report.check(is_reached(one, config.second_address(two.id)), "the second network does not work")
    wait_until(lambda: "names no subnets" in str(status(one)["uncovered"]), 60, "its former list to expire")
    report.check("uncarried" not in status(one), "a subnet that works counts as lost")
    lab.hub_run(["ip", "link", "set", f"port{one.id}b", "down"])
    wait_until(lambda: "names no subnets" in status(one).get("uncarried", ""), 10, "n1 to miss the subnet")
    lab.hub_run(["ip", "link", "set", f"port{one.id}b", "up"])
    two.run(["sed", "-i", "s/^peers = false/peers = true/", "/etc/diskhb/diskhb.toml"])
    restart(two)
    wait_second_network(lab)

    report.step("Corosync's link moves into a tunnel over the second network")
    for node, other in ((one, two), (two, one)):
        shell(node, f"ip link add vx0 up type vxlan id 7 dstport 4789 remote {config.second_address(other.id)}; "
                    f"ip address flush dev eth0 scope global; ip address add {config.network_address(node.id)}/24 dev vx0")
    for node in lab.nodes:
        restart(node)
    for node in lab.nodes:
        wait_found(node, [])
    peers.wait_way(lab, "network")
    lab.hub_run(["ip", "link", "set", f"port{one.id}b", "down"])
    wait_until(lambda: all(map(is_carried, lab.nodes)), 20, "the ring to carry Corosync's subnet")
    report.check(not is_reached(two, config.second_address(one.id)), "the ring carries the tunnel")


WHAT = {"carried": carried, "guarded": guarded, "left-out": left_out}[sys.argv[1]]
run(f"peers_subnets_{sys.argv[1]}", WHAT, nodes=2, ring_options="peers = true\n")
