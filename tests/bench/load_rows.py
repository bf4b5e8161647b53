# SPDX-License-Identifier: BSD-3-Clause
"""What an idle or lightly loaded cluster costs: I/O and processor time of diskhbd, from 2 to 32 nodes."""
import collections
import re
import shutil
import subprocess
import sys
import time

import config
import report
from cluster_rows import cpu_s, lab_of, on_both_links, round_trip_row
from device_rows import BenchError, bench, median, volume_of
from sandbox import wait_until
from scenario import wait_link
from stream import Stream

SIZES = (2, 4, 8, 16, 32)
MESSAGE_BYTES = 1024
READS = ("table_reads", "ring_reads", "identity_reads")
WRITES = ("table_writes", "ring_writes")
# Corosync passes the token round 30 times after each message (seqno_unchanged_const in corosync.conf(5)). Each pass is a write.
TOKENS = "stats.srp.orf_token_rx"
# With an interval that is a multiple of the poll interval, every message would meet the token at the same place.
OUT_OF_STEP = 1.0037
FLOOD_BYTES = 16384
PACKETS_PER_S = 1000
# Without an open port, the receiver would answer with ICMP.
SINK = "import socket; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('', 9)); print(flush=True); input()"
SOURCE = """
import socket, sys, time
out, began = socket.socket(type=socket.SOCK_DGRAM), time.monotonic()
for number in range(int(sys.argv[2])):
    time.sleep(max(0, began + number / int(sys.argv[3]) - time.monotonic()))
    out.sendto(bytes(256), (sys.argv[1], 9))
"""


def _totals(node):
    counters = node.ring_counters()
    return {"at": time.monotonic(), "cpu": cpu_s(node.pids["diskhbd"]),
            "reads": sum(counters[name] for name in READS), "writes": sum(counters[name] for name in WRITES),
            "bytes_read": counters["bytes_read"], "bytes_written": counters["bytes_written"],
            "tokens": node.cmap(TOKENS, "stats")[TOKENS]}


def _cost(lab, wait):
    """Mean rates of a node during wait(): reads, writes, their bytes, tokens, and processor time, each per second."""
    before = [_totals(node) for node in lab.nodes]
    wait()
    after = [_totals(node) for node in lab.nodes]
    return {name: sum((end[name] - begin[name]) / (end["at"] - begin["at"]) for begin, end in zip(before, after)) / len(after)
            for name in after[0] if name != "at"}


def _streaming(lab, seconds, size=MESSAGE_BYTES, **more):
    """The verdict of a stream, with the cost of a node meanwhile."""
    stream = Stream(lab, size=size, **more).start()
    cost = _cost(lab, lambda: stream.run_for(seconds))
    return {**stream.stop(), "cost": cost}


def _hold_token_early(lab):
    """For the control: Corosync passes the token round twice after a message, instead of 30 times."""
    for node in lab.nodes:
        node.run(["corosync-cmapctl", "-s", "totem.seqno_unchanged_const", "u32", "2"])


def _count_row(what, kind, value, unit, most, note=""):
    return report.row(what, kind, f"{value:.1f}{unit}", "", [], f"<= {most}{unit}", value <= most, note)


def light(options, raw):
    """Round trips and reads of three nodes, of which one sends 10 or 100 messages a second."""
    turns, seconds = (1, 5) if options.quick else (3, 10)
    for kind in options.volume if options.only else ["loop"]:
        with lab_of(options, "light", 3, kind) as lab:
            found = raw[kind] = on_both_links(
                lab, turns, lambda lab=lab: {str(rate): _streaming(lab, seconds, rate=rate * OUT_OF_STEP, nodes=lab.nodes[:1])
                                             for rate in (10, 100)})
            _hold_token_early(lab)
            control = _streaming(lab, seconds, rate=100, nodes=lab.nodes[:1])["cost"]
        ring, network = ([each[link]["10"] for each in found] for link in ("ring", "network"))
        yield round_trip_row("CPG round trip, 10 messages/s, p50", kind, ring, network, 1.5)
        reads, tokens = (median(each["ring"]["100"]["cost"][name] for each in found) for name in ("reads", "tokens"))
        yield _count_row("reads of a node, 100 messages/s", kind, reads, "/s", 600,
                         f"{tokens:.0f} tokens/s; with seqno_unchanged_const: 2, {control['tokens']:.0f} tokens/s and "
                         f"{control['reads']:.0f} reads/s")


def _system_calls(lab, action):
    """For each node: the system calls of diskhbd during action(), by the name of the thread."""
    counters = [subprocess.Popen(["perf", "stat", "-x;", "--per-thread", "-e", "raw_syscalls:sys_enter", "-p", str(node.pids["diskhbd"]),
                                  "--", "sh", "-c", "echo; cat"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
                                 text=True) for node in lab.nodes]
    try:
        for each in counters:
            each.stdout.readline()
        action()
    finally:
        texts = [each.communicate()[1] for each in counters]
    found = [collections.Counter() for _ in texts]
    for calls, text in zip(found, texts):
        for name, count in re.findall(r"^(.+)-\d+;(\d+);", text, re.MULTILINE):
            calls[name] += int(count)
        if not calls:
            raise BenchError(f"perf has counted nothing: {text.strip()}")
    return found


def system_calls(options, raw):
    """System calls of diskhbd for each packet of a stream in one direction."""
    if not shutil.which("perf"):
        raise BenchError("perf is missing; install the package linux-perf")
    packets = PACKETS_PER_S * (3 if options.quick else 10)
    for kind in options.volume if options.only else ["loop"]:
        with lab_of(options, "calls", 2, kind) as lab:
            sender, receiver = lab.nodes
            sink = receiver.popen([sys.executable, "-c", SINK], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            sink.stdout.readline()
            raw[kind] = _system_calls(lab, lambda sender=sender: sender.run(
                [sys.executable, "-c", SOURCE, config.ring_address(2), str(packets), str(PACKETS_PER_S)], timeout_s=60))
            sink.communicate(b"\n")
        for calls, role, most in zip(raw[kind], ("sender", "receiver"), (3, 2)):
            yield _count_row(f"system calls a packet, {role}", kind, calls.total() / packets, "", most,
                             ", ".join(f"{name} {count / packets:.1f}" for name, count in calls.most_common(3)))


def ping(options, raw):
    """Compares ping over the ring with two ways over one block that is written and read 1,000 times a second."""
    if "loop" not in options.volume:
        return
    found = raw["loop"] = []
    with lab_of(options, "ping", 2, "loop") as lab, volume_of("loop") as volume:
        for _ in range(1 if options.quick else 3):
            texts = []
            cost = _cost(lab, lambda texts=texts: texts.append(
                lab.nodes[0].run(["ping", "-n", "-c", "40", "-i", "0.1", config.ring_address(2)]).stdout))
            found.append({"ring_ms": median(map(float, re.findall(r"time=([\d.]+)", texts[0]))), "io": cost["reads"] + cost["writes"],
                          "naive_ms": 2 * bench(options, "naive", volume, "--rate-hz", 1000, "--seconds", 2)["p50_us"] / 1000})
    ours, base, io = ([each[name] for each in found] for name in ("ring_ms", "naive_ms", "io"))
    yield report.compared("ping, against one block at 1000 Hz, p50", "loop", ours, base, "{:.1f} ms", most=1)
    yield report.compared("  reads and writes of a node", "loop", io, [2000] * len(io), "{:.0f}/s", most=1)


def _idle_rows(count, idle):
    what = f"{count} nodes, spare: "
    yield _count_row(what + "reads of a node", "file", idle["reads"], "/s", 20)
    yield _count_row(what + "processor time", "file", 100 * idle["cpu"], " %", 0.3)
    yield _count_row(what + "read by all", "file", count * idle["bytes_read"] / 1e6, " MB/s", 45,
                     f"{count * idle['reads']:.0f} reads and {count * idle['writes']:.0f} writes a second")


def _loaded_row(count, load, loaded, most, size=MESSAGE_BYTES):
    cost = loaded["cost"]
    sent = loaded["sent"] / count / loaded["seconds"]
    return _count_row(f"{count} nodes, {load}: written/sent", "file", cost["bytes_written"] / (sent * size), " x", most,
                      f"a node sent {sent:.0f} messages/s and {cost['tokens']:.0f} tokens/s, with {cost['reads']:.0f} reads/s, "
                      f"{cost['writes']:.0f} writes/s and {cost['cpu']:.0%} of a processor; p50 {loaded['latency_us_p50'] / 1000:.1f} ms; "
                      f"{loaded['membership_changes']} membership changes")


def nodes(options, raw):
    """Cost of a spare ring, and of a ring on which each node sends 100 or 2,000 messages of 1 KiB a second, or floods."""
    seconds = 5 if options.quick else 15
    for count in options.nodes or (SIZES[:3] if options.quick else SIZES):
        found = raw[str(count)] = {}
        with lab_of(options, "nodes", count, "file", slots=max(8, count)) as lab:
            wait_until(lambda lab=lab: all(node.ring_status()["slow_polling"] for node in lab.nodes), 120, "a spare ring", 1)
            found["idle"] = _cost(lab, lambda: time.sleep(seconds))
            yield from _idle_rows(count, found["idle"])
            lab.cut("all")
            wait_link(lab, 0, False, 60)
            for rate, most in ((100, 6.5), (2000, 5)):
                found[str(rate)] = _streaming(lab, seconds, rate=rate)
                yield _loaded_row(count, f"{rate}/s each", found[str(rate)], most)
            found["flood"] = _streaming(lab, seconds, FLOOD_BYTES, flood=True)
            yield _loaded_row(count, "flood of 16 KiB", found["flood"], 2, FLOOD_BYTES)
