# SPDX-License-Identifier: BSD-3-Clause
"""Packets for several nodes that differ only in their headers are written once. Each node must
still receive the bytes that were sent to it, in their order. Then the same for a flood of Corosync.

test_one_copy.py NODES
"""
import json
import signal
import subprocess
import sys

import config
from scenario import run, wait_link
from stream import Stream

MESSAGES, SIZE = 100, 4000
# Prints the destination and a hash of each packet to the discard port, headers included.
CAPTURE = """
import hashlib, json, socket, sys
SO_RCVBUFFORCE, ETH_P_ALL = 33, 3
tap = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
tap.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 64 << 20)
tap.bind(("dhb0", ETH_P_ALL))
tap.settimeout(30)
sink = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
sink.bind(("", 9))
print("ready", flush=True)
seen = []
while len(seen) < int(sys.argv[1]):
    packet = tap.recv(65536)
    if packet[9] == socket.IPPROTO_UDP and packet[22:24] == bytes([0, 9]):
        seen.append((socket.inet_ntoa(packet[16:20]), hashlib.sha256(packet).hexdigest()))
print(json.dumps(seen))
"""
# TTL, TOS and the use of a checksum differ from node to node.
SEND = """
import os, socket, sys
SO_NO_CHECK = 11
out = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for _ in range(int(sys.argv[1])):
    content = os.urandom(int(sys.argv[2]))
    for number, address in enumerate(sys.argv[3:]):
        out.setsockopt(socket.IPPROTO_IP, socket.IP_TTL, 10 + number)
        out.setsockopt(socket.IPPROTO_IP, socket.IP_TOS, 4 * number)
        out.setsockopt(socket.SOL_SOCKET, SO_NO_CHECK, number % 2)
        out.sendto(content, (address, 9))
"""


def capture(node, packets):
    child = node.popen([sys.executable, "-c", CAPTURE, str(packets)], stdout=subprocess.PIPE, text=True)
    child.stdout.readline()
    return child


def written(node):
    return node.ring_counters()["bytes_written"]


def burst(lab, report):
    sender, *receivers = lab.nodes
    addresses = [config.ring_address(node.id) for node in receivers]
    taps = [capture(sender, MESSAGES * len(receivers))] + [capture(node, MESSAGES) for node in receivers]
    before = written(sender)
    sender.send_signal("diskhbd", signal.SIGSTOP)  # so that the packets arrive faster than it writes them
    sender.run([sys.executable, "-c", SEND, str(MESSAGES), str(SIZE), *addresses])
    sender.send_signal("diskhbd", signal.SIGCONT)
    sent, *received = (json.loads(tap.communicate(timeout=60)[0] or "[]") for tap in taps)
    for address, seen in zip(addresses, received):
        report.check(len(seen) == MESSAGES and seen == [each for each in sent if each[0] == address],
                     f"{address} has not received what was sent to it")
    report.measured("burst: bytes written per byte of a message", f"{(written(sender) - before) / MESSAGES / SIZE:.2f}")


def flood(lab, report):
    lab.cut("all")
    wait_link(lab, 0, False, 30)
    before = written(lab.nodes[0])
    stream = Stream(lab, size=16384, flood=True, nodes=lab.nodes[:1]).start()
    stream.run_for(4)
    verdict = stream.stop()
    report.check_exact(verdict)
    ratio = (written(lab.nodes[0]) - before) / (verdict["sent"] * 16384)
    report.measured("flood of 16 KiB: bytes written per byte of a message", f"{ratio:.2f}")
    report.check(ratio < len(lab.nodes) - 1, "each node has got a copy of its own")


def one_copy(lab, report):
    burst(lab, report)
    flood(lab, report)


NODES = int(sys.argv[1])
run(f"one_copy_{NODES}", one_copy, nodes=NODES, slots=max(8, NODES))
