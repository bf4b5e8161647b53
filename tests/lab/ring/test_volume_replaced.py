# SPDX-License-Identifier: BSD-3-Clause
"""The content of the device is replaced under running nodes: dd overwrites the loop device that all
of them use, while the ring is idle, under flood, and while the daemons are suspended.

No node may overwrite more of the new content than diskhb/doc/design/engine.md allows ("Still our volume").
The ring's state must name both volumes, and the cluster must continue undisturbed over the network.
When the old volume is back, the ring must continue by itself.
"""
import json
import os
import signal
import subprocess

from sandbox import wait_until
from scenario import RATE, run, settle, wait_link
from stream import Stream

BLOCK = 4096
# With logs of 512 KiB, a batch is at most a third of a log (log/send_log.hpp).
VOLUME_BYTES = 8 << 20
FLUSH_BLOCKS = (512 << 10) // 3 // BLOCK + 2
# Floods the ring's interface with datagrams of 8000 bytes, bypassing Corosync.
FLOOD = """
import socket, sys
out = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
while True:
    for peer in sys.argv[1:]:
        try:
            out.sendto(bytes(8000), (peer, 4711))
        except OSError:
            pass
"""


def ring_of(lab, node):
    """The status of the ring according to diskhbd."""
    return json.loads(node.run([lab.binary("bin/diskhb"), "status", "--json"],
                               check=False).stdout)["rings"][0]


def read_device(lab):
    """The complete content of the device."""
    return subprocess.run(["dd", f"if={lab.volume.device}", "bs=8M", "iflag=direct",
                           "status=none"], check=True, stdout=subprocess.PIPE).stdout


def write_device(lab, content):
    """Overwrites the whole device with one write."""
    path = os.path.join(lab.dir, "content")
    with open(path, "wb") as file:
        file.write(content)
    subprocess.run(["dd", f"if={path}", f"of={lab.volume.device}", "bs=8M", "oflag=direct",
                    "conv=notrunc", "status=none"], check=True)


def formatted_again(lab, size_bytes):
    """The content of another diskhb volume of this size, with another uuid."""
    path = os.path.join(lab.dir, "other")
    with open(path, "wb") as file:
        file.truncate(size_bytes)
    lab.hub_run([lab.binary("bin/diskhb"), "format", path, "--cluster", "other",
                 "--slots", lab.slots, "--force"])
    with open(path, "rb") as file:
        return file.read()


def changed_blocks(one, two):
    """Number of blocks that differ."""
    return sum(one[at:at + BLOCK] != two[at:at + BLOCK] for at in range(0, len(one), BLOCK))


def replace(lab, report, name, foreign, most, while_frozen=False):
    """Replaces the content once. Checks how many of its blocks are overwritten, the reported
    errors, and the recovery."""
    if while_frozen:
        for node in lab.nodes:
            node.send_signal("diskhbd", signal.SIGSTOP)
    kept = read_device(lab)
    write_device(lab, foreign)
    if while_frozen:
        for node in lab.nodes:
            node.send_signal("diskhbd", signal.SIGCONT)
    wait_until(lambda: all(ring_of(lab, node)["state"] == "refused" for node in lab.nodes), 10,
               "all nodes to refuse the volume")
    for node in lab.nodes:
        error = ring_of(lab, node)["error"]
        report.check("no longer this ring's volume" in error, f"{name}: {node.name} says '{error}'")
    wait_link(lab, 1, False, 30)
    overwritten = changed_blocks(foreign, read_device(lab))
    report.measured(f"{name}: foreign blocks overwritten, at most", f"{overwritten}, {most}")
    report.check_law(overwritten <= most, f"{name}: {overwritten} foreign blocks were overwritten")
    write_device(lab, kept)
    wait_until(lambda: all(ring_of(lab, node)["state"] == "running" for node in lab.nodes), 20,
               "the ring to run again")
    for node in lab.nodes:
        if node.is_up("flood"):  # the flood could hold up knet's pings
            node.end_process("flood", signal.SIGKILL)
    wait_link(lab, 1, True, 60)


def start_flood(lab):
    """Starts a flood from each node to all others, over the ring."""
    for node in lab.nodes:
        node.start_process("flood", ["python3", "-c", FLOOD,
                                     *(f"10.77.1.{peer.id}" for peer in lab.nodes
                                       if peer is not node)])


def volume_replaced(lab, report):
    stream = Stream(lab, rate=RATE // 2, size=1024).start()
    settle(lab, stream)
    network_downs = lab.downs(0)
    size_bytes = len(read_device(lab))
    noise = os.urandom(size_bytes)
    other = formatted_again(lab, size_bytes)
    nodes = len(lab.nodes)
    report.step("other bytes, idle")
    # Between two pings of knet only beats are written: the table block of each node.
    replace(lab, report, "idle", noise, nodes * 3)
    report.step("another diskhb volume, idle")
    replace(lab, report, "formatted again, idle", other, nodes * 3)
    report.step("other bytes, while the daemons stand still")
    replace(lab, report, "stood still", noise, nodes * 3, while_frozen=True)
    report.step("other bytes, under flood")
    start_flood(lab)
    stream.run_for(3)
    before = [node.ring_counters()["bytes_written"] for node in lab.nodes]
    stream.run_for(2)
    rates = [(node.ring_counters()["bytes_written"] - bytes_before) / 2 / (1 << 20)
             for node, bytes_before in zip(lab.nodes, before)]
    report.measured("flood: MiB/s written by each node",
                    ", ".join(f"{rate:.0f}" for rate in rates))
    report.check(min(rates) > 1, "the flood is none")
    replace(lab, report, "under flood", noise, nodes * 3 * FLUSH_BLOCKS)
    report.step("another diskhb volume, under flood")
    start_flood(lab)
    stream.run_for(3)
    replace(lab, report, "formatted again, under flood", other, nodes * 3 * FLUSH_BLOCKS)
    flaps = lab.downs(0) - network_downs
    report.measured("how often the network link went down", flaps)
    report.check(flaps == 0, f"the network link went down {flaps} times")
    counters = [node.ring_counters() for node in lab.nodes]
    report.measured("times a change was noticed, by node",
                    ", ".join(str(each["volume_changes"]) for each in counters))
    report.check_undisturbed(stream.stop())


run("volume_replaced", volume_replaced, volume="loop4k", volume_bytes=VOLUME_BYTES)
