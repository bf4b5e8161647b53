# SPDX-License-Identifier: BSD-3-Clause
"""The copies of lost packets, and what diskhb says about them.

    test_copies.py told       one lost packet is no fault; a lossy port is told, also after a flush of the rules
    test_copies.py blocked    without receipts, or without the kernel's log: degraded, and the ring still takes over
    test_copies.py slow-link  diskhbd dies beside a queue of one second: the node stays
    test_copies.py mtu        all nodes lower their MTU below that of the port
    test_copies.py realtime   a port drops large packets under a real-time Corosync
    test_copies.py ipv6       a lossy IPv6 network, without encryption
"""
import re
import signal
import sys
import time

import config
from fault_lab import PING_BYTES, DefaultFaultLab, FaultLab, causes, paths, wait_for_receipts
from meter import Meter
from plain_lab import diskhb
from sandbox import wait_until
from scenario import run, settle, wait_link

PAUSE_MS = 500  # fails at twice this
TAKE_LOG_GROUPS = """
import signal, socket, struct
log = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 12)
for group in range(54040, 54056):
    log.send(struct.pack("=IHHII", 28, 0x401, 1, 0, 0) + struct.pack("!BBH", 0, 0, group) + struct.pack("=HHB3x", 5, 1, 1))
print("taken", flush=True)
signal.pause()
"""


def status(node):
    return " ".join(diskhb(node, "status").stdout.split())


def wait_status(node, pattern):
    return wait_until(lambda: re.search(pattern, status(node)), 30, f"the status of {node.name} to match {pattern}", 0.2)


def count(node, what):
    return sum(path[what] for path in paths(node).values())


def expect_flow(report, meter, seconds, pause_ms=PAUSE_MS):
    began = time.monotonic()
    meter.run_until(began + seconds)
    longest_s = max(meter.longest_s(node, began, began + seconds) for node in meter.lab.nodes)
    report.expect_within("the longest pause", longest_s * 1000, pause_ms, began)


def finish(report, meter):
    meter.check_unshaken(report)
    report.check_exact(meter.stream.stop())


def told(lab, report):
    first = lab.nodes[0]
    report.step("one packet is lost")
    # For one lost ping, knet itself may give the link up.
    lab.drop("n1", f"udp dport 5405 udp length > {PING_BYTES} numgen inc mod 1000000 == 0", ["out"])
    wait_until(lambda: count(first, "packets_lost") == 1, 10, "the loss to be counted")
    time.sleep(1)
    report.check(status(first).startswith("protected") and not causes(lab.nodes), status(first))

    report.step("the port of an idle node loses a tenth")
    began = time.monotonic()
    lab.lose("n1", 10)
    wait_status(first, r"^degraded: .* loses [^;]*\d+ %")
    report.expect_within("degraded after", (time.monotonic() - began) * 1000, 5000)
    meter = Meter(lab)
    expect_flow(report, meter, 5)
    share = int(wait_status(first, r"^degraded: the network on eth0 loses packets between n1 and [^;]*\((\d+) %\); the ring makes up for it")[1])
    report.check(5 <= share <= 20, f"the status says {share} %")
    report.check("% of Corosync's packets" in first.log_text("/var/log/diskhbd.log"), "the journal lacks the share")
    metrics = diskhb(first, "metrics").stdout
    report.check(re.search(r"diskhb_path_loss_ratio\{.*\} 0\.\d", metrics) and 'interface="eth0"' in metrics, "the metrics lack it")

    report.step("a firewall flushes all rules")
    first.run(["nft", "flush ruleset"])
    wait_until(lambda: "diskhb_tap" in first.run(["nft", "list tables"]).stdout, 10, "the table to return")
    meter.stream.run_for(2)
    expect_flow(report, meter, 3)
    finish(report, meter)


def survives_cut(lab, report, meter):
    lab.cut("n1")
    wait_link(lab, 0, False, 15, lab.nodes[:1])
    meter.stream.run_for(2)
    expect_flow(report, meter, 2)
    lab.heal()


def blocked(lab, report):
    first = lab.nodes[0]
    meter = Meter(lab)
    report.step("the switch drops the receipts")
    lab.drop("n1", "udp dport 5404")
    wait_status(first, r"^degraded: .*acknowledges none of Corosync's packets.* UDP port 5404")

    def copies_nothing():
        before = count(first, "packets_copied")
        meter.stream.run_for(2)
        return count(first, "packets_copied") == before
    wait_until(copies_nothing, 30, "the needless copies to end")
    report.check(not causes(lab.nodes), "a sound network is called faulty")
    survives_cut(lab, report, meter)
    lab.stop_dropping()
    lab.wait_whole(30)

    report.step("the kernel refuses its log")
    first.end_process("diskhbd")
    first.start_process("logger", [sys.executable, "-c", TAKE_LOG_GROUPS])
    wait_until(lambda: "taken" in first.log_text("/var/log/logger.log"), 10, "the groups to be taken")
    first.run(["rm", "/run/diskhbd.pid"])
    lab.start_diskhbd(first)
    wait_status(first, r"^degraded: .*not duplicated .* log group 54040")
    settle(lab)
    survives_cut(lab, report, meter)
    first.end_process("logger")
    wait_status(first, "^protected")
    finish(report, meter)


def slow_link(lab, report):
    meter = Meter(lab)
    settle(lab)
    lab.delay("n1")
    expect_flow(report, meter, 5)
    wait_until(lambda: "delay" in causes(lab.nodes), 10, "the delay to be told")
    lab.nodes[0].end_process("diskhbd", signal.SIGKILL)
    meter.stream.run_for(12)
    finish(report, meter)


def mtu(lab, report):
    meter = Meter(lab, size=4000)
    lab.drop("n1", "meta length > 1414")
    wait_until(lambda: "size" in causes(lab.nodes), 15, "the size limit to be told")
    for node in lab.nodes:
        node.run(["ip", "link", "set", "eth0", "mtu", "1400"])
    wait_until(lambda: not causes(lab.nodes), 90, "the fault to end", 1)
    expect_flow(report, meter, 30)
    finish(report, meter)


def realtime(lab, report):
    meter = Meter(lab, size=4000)
    lab.drop("n1", "meta length > 1000")
    expect_flow(report, meter, 15, 3000)
    lab.stop_dropping()
    finish(report, meter)


def ipv6(lab, report):
    meter = Meter(lab, size=4000)
    lab.lose("n1", 10)
    expect_flow(report, meter, 8)
    report.check("loss" in causes(lab.nodes), f"the causes are {causes(lab.nodes)}")
    report.check(not any("Packet rejected" in node.log_text() for node in lab.nodes), "a ping was copied")
    finish(report, meter)


def scenario(lab, report):
    if not lab.ring:
        lab.set_up(say=lambda _: None)
    wait_for_receipts(lab)
    case(lab, report)


case = {each.__name__: each for each in (told, blocked, slow_link, mtu, realtime, ipv6)}[sys.argv[1].replace("-", "_")]
if case is ipv6:
    config.network_address = lambda node_id: f"2001:db8::{node_id}"
BY_HAND = {realtime: {"kind": FaultLab, "realtime": True}, ipv6: {"kind": FaultLab, "encrypted": False}}
run(f"copies_{sys.argv[1]}", scenario, **BY_HAND.get(case, {"kind": DefaultFaultLab}))
