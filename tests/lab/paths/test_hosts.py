# SPDX-License-Identifier: BSD-3-Clause
"""The README's set-up on hosts that are less kind than the lab's.

    test_hosts.py hardened [ipv6]   loss and a cut on the hosts of lib/hardened.py, which also masquerade
    test_hosts.py plain [ipv6]      damaged packets; an interface that is taken down; a drill with Corosync's own timers
"""
import signal
import sys
import time

import config
from fault_lab import ECHO_STREAM, DefaultFaultLab, wait_for_receipts
from hardened import harden, start_networkd
from meter import Meter
from plain_lab import diskhb
from sandbox import wait_until
from scenario import run, settle

MASQUERADE = "table inet nat { chain out { type nat hook postrouting priority 100; oifname != lo meta l4proto tcp masquerade; }; }"
DAMAGE = """table netdev faulty { chain damage { type filter hook ingress device port1 priority 0;
    udp dport 5405 numgen random mod 10 == 0 @th,600,16 set 0x5a5a; }; }"""
# ETHTOOL_STXCSUM. Between two ends of a veth, nobody computes or tests a checksum otherwise.
OWN_CHECKSUMS = """import array, fcntl, socket, struct
order = array.array("I", [0x17, 0])
fcntl.ioctl(socket.socket(), 0x8946, struct.pack("16sP16x", b"eth0", order.buffer_info()[0]))"""


def prepare(lab):
    if case is hardened:
        harden(lab)
        for node in lab.nodes:
            node.run(["ip", "address", "add", f"10.77.8.{node.id}/32", "dev", "lo"])  # which a masquerade could choose
            node.run(["nft", MASQUERADE])
            start_networkd(node)


def expect_flow(report, meter, what, seconds, pause_ms=500):
    began = time.monotonic()
    meter.run_until(began + seconds)
    node = meter.lab.nodes[-1]
    report.measured(f"{what}: sum of the pauses [s]", f"{meter.standstill_s(node, began, began + seconds):.1f}")
    report.expect_within(f"{what}: longest pause", meter.longest_s(node, began, began + seconds) * 1000, pause_ms, began)


def check_saved_firewall(report, node):
    done = node.run(["sh", "-ec", "nft list ruleset >/run/saved; unshare --net nft -f /run/saved"], check=False)
    report.check(done.returncode == 0 and "diskhb_peers" in node.log_text("/run/saved"), f"a saved firewall does not load: {done.stderr}")


def hardened(lab, report, meter):
    first, second = lab.nodes[:2]
    lab.lose(first.name, 10)
    expect_flow(report, meter, "10 % loss", 30)
    # Now `peers` uses the ring, while receipts still come over the network.
    lab.drop(first.name, "udp sport 5404 numgen random mod 2 == 0", ["in"])
    expect_flow(report, meter, "the same, with peers on the ring", 18)
    check_saved_firewall(report, first)
    lab.stop_dropping()
    second.start_process("echo", [ECHO_STREAM])
    settle(lab, meter.stream)
    first.start_process("echo", [ECHO_STREAM, config.network_address(second.id)])
    meter.stream.run_for(2)
    lab.cut(first.name)
    expect_flow(report, meter, "a cut, which takes the address", 12, 2000)
    report.check(first.is_up("echo"), "a connection between the nodes has hung")
    report.check(f"{first.name} has no carrier" in diskhb(second, "status").stdout, "the status does not name the carrier")
    lab.heal()
    expect_flow(report, meter, "the repair", 10)
    report.check(first.is_up("echo"), "the connection has not outlived the repair")


def drill_against(lab, blow):
    first = lab.nodes[0]
    first.start_process("drill", ["sh", "-c", "diskhb drill --settle 2 --seconds 6 >/run/said 2>&1"])
    wait_until(lambda: "diskhb_drill" in first.run(["nft", "list", "tables"]).stdout or not first.is_up("drill"), 60, "the cut", 0.3)
    time.sleep(3)
    blow()
    wait_until(lambda: not first.is_up("drill"), 60, "the drill to end", 0.5)
    return " ".join(first.log_text("/run/said").split())


def plain(lab, report, meter):
    first = lab.nodes[0]

    def stall_ring():
        first.send_signal("diskhbd", signal.SIGSTOP)
        time.sleep(6)
        first.send_signal("diskhbd", signal.SIGCONT)

    for blow, words in ((lambda: check_saved_firewall(report, first), "the ring works"),
                        (lambda: first.run(["nft", "delete table inet diskhb_drill"]), "another program"), (stall_ring, "drill aborted")):
        said = drill_against(lab, blow)
        report.check(words in said, f"the drill does not say '{words}': {said}")
        wait_until(lambda: diskhb(first, "status").stdout.startswith("protected"), 20, "the status after a drill", 1)
    settle(lab, meter.stream)
    first.run(["python3", "-c", OWN_CHECKSUMS])
    lab.hub_run(["nft", DAMAGE])
    expect_flow(report, meter, "10 % damage", 8)
    report.check("InCsumErrors" in lab.nodes[1].run(["nstat", "-as"]).stdout, "no packet was damaged")
    lab.stop_dropping()
    first.run(["ip", "link", "set", "eth0", "down"])
    expect_flow(report, meter, "an interface that is down", 6)


def body(lab, report):
    lab.set_up(say=lambda _: None)
    wait_for_receipts(lab)
    meter = Meter(lab)
    settle(lab, meter.stream)
    case(lab, report, meter)
    meter.check_unshaken(report)


case = {"hardened": hardened, "plain": plain}[sys.argv[1]]
if sys.argv[2:]:
    config.network_address = lambda node_id: f"2001:db8::{node_id}"
run("_".join(["hosts", *sys.argv[1:]]), body, kind=DefaultFaultLab, at_start=prepare)
