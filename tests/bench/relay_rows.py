# SPDX-License-Identifier: BSD-3-Clause
"""A service on a node whose cable is pulled, against the volume that carries it. Each request to the volume has 1 ms of delay."""
import functools
import json
import subprocess
import sys
import time

import config
import cost
import report
from campus import FAR
from cluster_rows import set_ring_options
from device_rows import median
from meter import Meter
from relay_lab import OWN, RelayLab, output
from sandbox import LabError
from scenario import wait_link

# Each prints the median of its turns, in milliseconds.
TIMED = """
import statistics, sys, time
def timed(turn, seconds):
    times = [time.monotonic()]
    while times[-1] < times[0] + seconds:
        turn()
        times.append(time.monotonic())
    print(1000 * statistics.median(end - begin for begin, end in zip(times, times[1:])))
"""
FOUR_REQUESTS = TIMED + """
import mmap, os
volume, block = os.open(sys.argv[1], os.O_RDWR | os.O_DIRECT), mmap.mmap(-1, 4096)
timed(lambda: [request(volume, [block], 0) for request in (os.pwritev, os.preadv) * 2], 1)
"""
QUERIES = TIMED + """
import socket
server = socket.create_connection((sys.argv[1], 7100), 10)
server.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
timed(lambda: server.sendall(bytes(200)) or server.recv(200) or sys.exit("the server has gone"), float(sys.argv[2]))
"""
ANSWERS = """
import socket
listener = socket.create_server(("", 7100))
while client := listener.accept()[0]:
    while query := client.recv(200):
        client.sendall(query)
"""


def volume_mb_per_s(lab):
    """While n1 writes and n2 reads, 1 MiB at a time."""
    began, count = time.monotonic(), 200
    copies = [node.popen(["dd", *words, "bs=1M", f"count={count}", "conv=notrunc", "status=none"]) for node, words in (
        (lab.first, ["if=/dev/zero", f"of={lab.volume.path(lab.first)}", "oflag=direct"]),
        (lab.nodes[1], [f"if={lab.volume.path(lab.nodes[1])}", "of=/dev/null", "iflag=direct"]))]
    if any(each.wait() for each in copies):
        raise LabError("dd has failed on the volume")
    return count * 2**20 / 1e6 / (time.monotonic() - began)


def stream_mb_per_s(lab, address, seconds, retransmits, *words):
    time.sleep(0.3)  # the server refuses a client until it has closed the last one's connections
    said = json.loads(output(lab.first, "iperf3", "--json", "--time", str(seconds), "--client", address, *words))
    if "error" in said:
        raise LabError(f"iperf3 to {address}: {said['error']}")
    retransmits.append(said["end"]["sum_sent"]["retransmits"])
    return said["end"]["sum_received"]["bits_per_second"] / 8e6


def _with_requests(lab, turns, measure):
    """The results of the turns, and a note on the requests of a node meanwhile."""
    found = []
    rates = cost.rates(lab.nodes, lambda: found.extend(measure() for _ in range(turns)))
    return found, (f"a node: {rates['table_reads']:.0f} + {rates['ring_reads']:.0f} reads/s and {rates['table_writes']:.0f} + "
                   f"{rates['ring_writes']:.0f} writes/s of table and logs, {rates['bytes_written'] / 1024 / max(1, rates['ring_writes']):.0f} KiB "
                   f"for each of the latter, {rates['cpu']:.0%} of a processor")


def relay_lab():
    lab = RelayLab("bench_relay", nodes=2, volume="far", volume_bytes=1 << 30)
    lab.checks_json = False
    return lab


def cut_off(lab, options, setup_options=()):
    """Sets the relay up, starts the servers, and pulls n1's cable. Measure the volume before, since that overwrites it."""
    lab.set_up(lambda _: None, ["--relay", *setup_options])
    for node in lab.nodes:
        # A LUN gets io_uring by default, but this volume is a file.
        set_ring_options(lab, node, ['io = "uring"', *options.ring_option])
    lab.wait_whole(60)
    lab.first.popen([sys.executable, "-c", ANSWERS])
    for host in (lab.campus.far, lab.nodes[1]):
        host.popen(["iperf3", "--server"], stdout=subprocess.DEVNULL)
    lab.cut("n1")
    lab.neighbour()
    wait_link(lab, 0, False, 20, [lab.first])


def relay(options, raw):
    turns, seconds = (3, 2) if options.quick else (5, 6)
    with relay_lab() as lab:
        four_ms = raw["four_requests_ms"] = [float(output(lab.first, sys.executable, "-c", FOUR_REQUESTS, lab.volume.path(lab.first)))
                                             for _ in range(turns)]
        of_volume = raw["volume"] = [volume_mb_per_s(lab) for _ in range(3 * turns)]
        cut_off(lab, options)
        raw["queries"], note = _with_requests(lab, turns, lambda: float(output(lab.campus.far, sys.executable, "-c", QUERIES, OWN, str(seconds))))
        yield report.compared("relay: a query, against four requests", "far", raw["queries"], four_ms, "{:.1f} ms", most=1.3, note=note)
        meter, began = Meter(lab), time.monotonic() + 1
        for what, address, words, goal in (("relay: a download from the node", FAR[0], [], 0.6), ("  four at once", FAR[0], ["--parallel", "4"], None),
                                           ("  one with CUBIC", FAR[0], ["--congestion", "cubic"], None),
                                           ("  an upload to it", FAR[0], ["--reverse"], None),
                                           ("  TCP between the nodes", config.network_address(2), [], None)):
            retransmits = []
            raw[what], note = _with_requests(lab, turns, functools.partial(stream_mb_per_s, lab, address, seconds, retransmits, *words))
            note += f"; retransmits: {', '.join(map(str, retransmits))}"
            yield report.compared(what, "far", raw[what], [median(of_volume)] * turns, "{:.0f} MB/s", least=goal, note=note)
        pause_s = raw["pause_s"] = max(meter.longest_s(node, began, time.monotonic()) for node in lab.nodes)
        yield report.row("  Corosync's longest pause meanwhile", "far", f"{pause_s:.2f} s", "", [], "< 0.3 s", pause_s < 0.3)
