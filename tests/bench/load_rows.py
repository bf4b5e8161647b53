# SPDX-License-Identifier: BSD-3-Clause
"""What an idle or lightly loaded cluster costs: I/O and processor time of diskhbd, from 2 to 32 nodes."""
import time

import report
from cluster_rows import cpu_s, lab_of, on_both_links, round_trip_row
from device_rows import median
from sandbox import wait_until
from scenario import wait_link
from stream import Stream

SIZES = (2, 4, 8, 16, 32)
MESSAGE_BYTES = 1024
READS = ("table_reads", "ring_reads", "identity_reads")
WRITES = ("table_writes", "ring_writes")
# Corosync passes the token round 30 times after each message (seqno_unchanged_const in corosync.conf(5)). Each pass is a write.
TOKENS = "stats.srp.orf_token_rx"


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


def _streaming(lab, rate, seconds, senders=None):
    """The verdict of a stream, with the cost of a node meanwhile."""
    stream = Stream(lab, rate=rate, size=MESSAGE_BYTES, nodes=senders).start()
    cost = _cost(lab, lambda: stream.run_for(seconds))
    return {**stream.stop(), "cost": cost}


def _count_row(what, kind, value, unit, most, note=""):
    return report.row(what, kind, f"{value:.1f}{unit}", "", [], f"<= {most}{unit}", value <= most, note)


def light(options, raw):
    """Round trips and reads of three nodes, of which one sends 10 or 100 messages a second."""
    turns, seconds = (1, 5) if options.quick else (3, 10)
    for kind in options.volume if options.only else ["loop"]:
        with lab_of(options, "light", 3, kind) as lab:
            found = raw[kind] = on_both_links(
                lab, turns, lambda lab=lab: {str(rate): _streaming(lab, rate, seconds, lab.nodes[:1]) for rate in (10, 100)})
        ring, network = ([each[link]["10"] for each in found] for link in ("ring", "network"))
        yield round_trip_row("CPG round trip, 10 messages/s, p50", kind, ring, network, 1.5)
        reads, tokens = (median(each["ring"]["100"]["cost"][name] for each in found) for name in ("reads", "tokens"))
        yield _count_row("reads of a node, 100 messages/s", kind, reads, "/s", 600, f"the token came {tokens:.0f} times a second")


def _idle_rows(count, idle):
    what = f"{count} nodes, spare: "
    yield _count_row(what + "reads of a node", "file", idle["reads"], "/s", 20)
    yield _count_row(what + "processor time", "file", 100 * idle["cpu"], " %", 0.3)
    yield _count_row(what + "read by all", "file", count * idle["bytes_read"] / 1e6, " MB/s", 45,
                     f"{count * idle['reads']:.0f} reads and {count * idle['writes']:.0f} writes a second")


def _loaded_row(count, rate, loaded):
    cost = loaded["cost"]
    sent = loaded["sent"] / count / loaded["seconds"]
    return _count_row(f"{count} nodes, {rate}/s each: written/sent", "file", cost["bytes_written"] / (sent * MESSAGE_BYTES), " x",
                      {100: 6.5, 2000: 5}[rate],
                      f"a node sent {sent:.0f} messages/s and {cost['tokens']:.0f} tokens/s, with {cost['reads']:.0f} reads/s, "
                      f"{cost['writes']:.0f} writes/s and {cost['cpu']:.0%} of a processor; p50 {loaded['latency_us_p50'] / 1000:.1f} ms; "
                      f"{loaded['membership_changes']} membership changes")


def nodes(options, raw):
    """Cost of a spare ring, and of a ring on which each node sends 100 or 2,000 messages of 1 KiB a second."""
    seconds = 5 if options.quick else 15
    for count in options.nodes or (SIZES[:3] if options.quick else SIZES):
        found = raw[str(count)] = {}
        with lab_of(options, "nodes", count, "file", slots=max(8, count)) as lab:
            wait_until(lambda lab=lab: all(node.ring_status()["slow_polling"] for node in lab.nodes), 120, "a spare ring", 1)
            found["idle"] = _cost(lab, lambda: time.sleep(seconds))
            yield from _idle_rows(count, found["idle"])
            lab.cut("all")
            wait_link(lab, 0, False, 60)
            for rate in (100, 2000):
                found[str(rate)] = _streaming(lab, rate, seconds)
                yield _loaded_row(count, rate, found[str(rate)])
