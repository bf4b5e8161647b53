# SPDX-License-Identifier: BSD-3-Clause
"""Packets for several nodes that differ only in their headers are written once. Each node must
still receive the bytes that were sent to it, in their order, and `diskhb capture` must show them.
Then the same for a flood of Corosync.

test_one_copy.py NODES
"""
import json
import os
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
sink = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)  # of both families
sink.bind(("", 9))
print("ready", flush=True)
seen = []
while len(seen) < int(sys.argv[1]):
    packet = tap.recv(65536)
    family, protocol, destination, udp = ((socket.AF_INET6, packet[6], packet[24:40], packet[40:]) if packet[0] >> 4 == 6
                                          else (socket.AF_INET, packet[9], packet[16:20], packet[20:]))
    if protocol == socket.IPPROTO_UDP and udp[2:4] == bytes([0, 9]):
        seen.append((socket.inet_ntop(family, destination), hashlib.md5(packet).hexdigest()))
print(json.dumps(seen))
"""
# TTL, TOS and the use of a checksum differ from node to node. So does the flow label, which Linux chooses.
SEND = """
import os, socket, sys
SO_NO_CHECK, UDP_NO_CHECK6_TX = 11, 101
if ":" in sys.argv[3]:
    out = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    ttl, tos = (socket.IPPROTO_IPV6, socket.IPV6_UNICAST_HOPS), (socket.IPPROTO_IPV6, socket.IPV6_TCLASS)
    no_checksum = (socket.IPPROTO_UDP, UDP_NO_CHECK6_TX)
else:
    out = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    ttl, tos = (socket.IPPROTO_IP, socket.IP_TTL), (socket.IPPROTO_IP, socket.IP_TOS)
    no_checksum = (socket.SOL_SOCKET, SO_NO_CHECK)
for _ in range(int(sys.argv[1])):
    content = os.urandom(int(sys.argv[2]))
    for number, address in enumerate(sys.argv[3:]):
        out.setsockopt(*ttl, 10 + number)
        out.setsockopt(*tos, 4 * number)
        out.setsockopt(*no_checksum, number % 2)
        out.sendto(content, (address, 9))
"""


def capture(node, packets):
    child = node.popen([sys.executable, "-c", CAPTURE, str(packets)], stdout=subprocess.PIPE, text=True)
    child.stdout.readline()
    return child


def hashes_on_volume(node):
    """The hashes of the packets to the discard port, as tshark reads them from `diskhb capture`."""
    path = os.path.join(node.lab.dir, "burst.pcapng")
    subprocess.run([node.lab.binary("bin/diskhb"), "capture", node.lab.volume.device, "--node", str(node.id), "-w", path],
                   check=True, capture_output=True)
    return subprocess.run(["tshark", "-r", path, "-n", "-Y", "udp.dstport == 9", "-o", "frame.generate_md5_hash:TRUE",
                           "-T", "fields", "-e", "frame.md5_hash"], check=True, capture_output=True, text=True).stdout.split()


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
        # The ring may drop a datagram, but not double, reorder or damage one.
        rest = iter(sent)
        report.check_law(not sent or all(each in rest for each in seen), f"{address} has received what was not sent so")
        report.check(len(seen) == MESSAGES and seen == [each for each in sent if each[0] == address],
                     f"{address} has not received what was sent to it")
    ratio = (written(sender) - before) / MESSAGES / SIZE
    report.measured("burst: bytes written per byte of a message", f"{ratio:.2f}")
    report.check(ratio < len(receivers), "burst: each node has got a copy of its own")
    report.check(sorted(hashes_on_volume(sender)) == sorted(each[1] for each in sent), "diskhb capture does not show what was sent")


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
run(f"one_copy_{NODES}{'_ipv6' if config.RING_IS_IPV6 else ''}", one_copy, nodes=NODES, slots=max(8, NODES))
