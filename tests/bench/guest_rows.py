# SPDX-License-Identifier: BSD-3-Clause
"""What an administrator feels: the load on shared storage, a slow volume, and the pause at a cut."""
import pathlib
import re
import time

import cost
import report
from cluster_rows import lab_of, on_both_links, round_trip_row
from device_rows import median
from load_rows import OUT_OF_STEP, count_row, streaming
from sandbox import wait_until
from scenario import cut_for, settle, wait_link
from stream import Stream


def _tasks_in_iowait():
    """The machine's tasks that wait for I/O: the median of two seconds."""
    counts = []
    for _ in range(100):
        counts.append(int(re.search(r"procs_blocked (\d+)", pathlib.Path("/proc/stat").read_text("ascii"))[1]))
        time.sleep(0.02)
    return median(counts)


def guest(options, raw):
    """Three nodes: spare, idle on the ring, and each sending 100 messages a second."""
    turns, seconds = (1, 5) if options.quick else (3, 10)
    for kind in [each for each in options.volume if each != "tmpfs"]:
        found = raw[kind] = {}
        with lab_of(options, "guest", 3, kind) as lab:
            wait_until(lambda lab=lab: all(node.ring_status()["slow_polling"] for node in lab.nodes), 60, "a spare ring", 0.5)
            found["iowait"] = _tasks_in_iowait()
            found["busy"] = on_both_links(lab, turns, lambda lab=lab: streaming(lab, seconds, rate=100 * OUT_OF_STEP))
            time.sleep(3)
            found["idle"] = cost.rates(lab.nodes, lambda: time.sleep(seconds))
        yield report.row("spare: tasks in iowait", kind, f"{found['iowait']:.0f}", "", [], "none", found["iowait"] == 0)
        ring, network = ([each[link] for each in found["busy"]] for link in ("ring", "network"))
        reads, writes, tokens = (median(each["cost"][name] for each in ring) for name in ("reads", "writes", "tokens"))
        yield count_row("100 messages/s each: reads of a node", kind, reads, "/s", 2000, f"{writes:.0f} writes/s; {tokens:.0f} tokens/s")
        yield round_trip_row("  delivery, p50", kind, ring, network, 4)
        yield count_row("idle on the ring: reads of a node", kind, found["idle"]["reads"], "/s", 100)


def slow(options, raw):
    """Three nodes and their quorum disk share 120 IOPS. Each node sends 20 messages a second."""
    seconds = 20 if options.quick else 60
    with lab_of(options, "slow", 3, "slow", ["--quorum=last-man-standing"]) as lab:
        lab.cut("all")
        wait_link(lab, 0, False, 30)
        found = raw["slow"] = streaming(lab, seconds, rate=20)
    rates, total = found["cost"], found["total"]
    note = (f"a node: {rates['table_reads']:.1f} reads/s of the table, {rates['ring_reads']:.1f} of logs, "
            f"{rates['identity_reads']:.1f} of the superblock, {rates['writes']:.1f} writes/s; "
            f"{total['dropped_expired_send'] + total['dropped_expired_receive']} packets expired; "
            f"{found['membership_changes']} membership changes, {found['quorum_losses']} losses of quorum")
    yield count_row("120 IOPS in all: delivery, p50", "slow", found["latency_us_p50"] / 1e6, " s", 1, note)
    yield count_row("  longest gap", "slow", found["longest_gap_ms"] / 1000, " s", 2)


def cut(options, raw):
    """The longest gap in a stream when one port is cut."""
    gaps = raw["file"] = []
    with lab_of(options, "cut", 3, "file") as lab:
        for turn in range(1 if options.goals else 3 if options.quick else 9):
            stream = Stream(lab, rate=100, group=f"cut{turn}").start()
            settle(lab, stream)
            cut_for(lab, stream, f"n{turn % 3 + 1}", 3)
            gaps.append(stream.stop()["longest_gap_ms"] / 1000)
    yield count_row("pause at a clean cut", "file", median(gaps), " s", 0.2, ", ".join(f"{gap:.2f}" for gap in gaps))
