# SPDX-License-Identifier: BSD-3-Clause
"""The ICMP errors about a node that knet has lost do not reach its socket, where they would fail a send to another node.

    test_lost_node.py ipv4 | ipv6
"""
import json
import re
import signal
import sys
import time

import config
from fault_lab import DefaultFaultLab, FaultLab, wait_for_receipts
from meter import Meter
from sandbox import wait_until
from scenario import run, wait_link

IS_V6 = sys.argv[1] == "ipv6"
# Counts the errors about knet's packets before and behind diskhbd's chain.
ERROR, TOO_BIG = (("icmpv6 type destination-unreachable @th,400,16 5405", "icmpv6 type packet-too-big") if IS_V6 else
                  ("icmp type destination-unreachable icmp code host-unreachable @th,240,16 5405", "icmp code frag-needed"))
COUNTING = f"""table inet counting {{ counter arisen {{}}; counter passed {{}}; counter too_big {{}}
chain early {{ type filter hook input priority -600; {ERROR} counter name arisen; }}
chain late {{ type filter hook input priority 0; {ERROR} counter name passed; {TOO_BIG} counter name too_big; }}
}}
"""
# What a router says about a packet of knet that is larger than 1500 bytes.
TELL_MTU = """
import ipaddress, socket, struct, sys
own, lost = map(ipaddress.ip_address, sys.argv[1:])
quoted = own.packed + lost.packed + struct.pack("!4H", 5405, 5405, 2000, 0)
if own.version == 6:
    error = struct.pack("!BBHI", 2, 0, 0, 1500) + struct.pack("!IHBB", 6 << 28, 2000, 17, 64) + quoted
else:
    error = struct.pack("!BBHI", 3, 4, 0, 1500) + struct.pack("!BBHIBBH", 0x45, 0, 2020, 0x4000, 64, 17, 0) + quoted
    error = error[:2] + struct.pack("!H", -sum(struct.unpack("!18H", error)) % 0xffff) + error[4:]
family, protocol = (socket.AF_INET6, socket.IPPROTO_ICMPV6) if own.version == 6 else (socket.AF_INET, socket.IPPROTO_ICMP)
socket.socket(family, socket.SOCK_RAW, protocol).sendto(error, (str(own), 0))
"""


def counts(node):
    listed = json.loads(node.run(["nft", "--json", "list counters table inet counting"]).stdout)["nftables"]
    return {each["counter"]["name"]: each["counter"]["packets"] for each in listed if "counter" in each}


def count_errors(node):
    """Until five more have arisen."""
    before = counts(node)
    wait_until(lambda: counts(node)["arisen"] >= before["arisen"] + 5, 60, "errors about the lost node", 0.3)
    return counts(node)["passed"] - before["passed"]


def has_table(node):
    return "diskhb_avoid" in node.run(["nft", "list tables"]).stdout


def scenario(lab, report):
    if not lab.ring:
        lab.set_up(say=lambda _: None)
    wait_for_receipts(lab)
    node = lab.nodes[1]
    node.run(["nft", COUNTING])
    meter = Meter(lab)

    report.step("a cable is out, and the kernel soon gives its neighbour up")
    lab.cut("n1")
    wait_link(lab, 0, False, 20, lab.nodes[:1])
    wait_until(lambda: has_table(node), 20, "the rules")
    node.run(["sysctl", "-qw", f"net.{sys.argv[1]}.neigh.eth0.retrans_time_ms=50"])
    node.run(["ip", "neighbour", "flush", "to", config.network_address(1)])
    passed = count_errors(node)
    report.check(passed == 0, f"{passed} errors have reached knet")
    rules = node.run(["nft", "list table inet diskhb_avoid"]).stdout
    report.check(len(re.findall(r"destination-unreachable.* drop", rules)) == 1, f"one node is lost, but the rules are {rules}")
    node.run(["nft", "--check", rules])  # an administrator may save the ruleset

    report.step("an error that tells an MTU passes")
    node.run([sys.executable, "-c", TELL_MTU, config.network_address(2), config.network_address(1)])
    report.check(counts(node)["too_big"] == 1, f"the counts are {counts(node)}")

    report.step("the rules end with the fault")
    lab.heal()
    wait_link(lab, 0, True, 30)
    wait_until(lambda: not has_table(node), 10, "the rules to go")
    meter.check_unshaken(report)
    report.check_exact(meter.stream.stop())

    report.step("and with diskhbd")
    lab.cut("n1")
    wait_until(lambda: has_table(node), 40, "the rules")
    node.end_process("diskhbd", signal.SIGKILL)
    time.sleep(1)
    report.check(count_errors(node) > 0, "the rules of a dead diskhbd still drop")


if IS_V6:
    config.network_address = lambda node_id: f"2001:db8::{node_id}"
run(f"lost_node_{sys.argv[1]}", scenario, kind=FaultLab if IS_V6 else DefaultFaultLab)
