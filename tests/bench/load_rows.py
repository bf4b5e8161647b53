# SPDX-License-Identifier: BSD-3-Clause
"""What an idle or lightly loaded cluster costs: I/O and processor time of diskhbd, from 2 to 32 nodes."""
import re
import time

import cost
import report
from cluster_rows import lab_of, on_both_links, round_trip_row
from device_rows import bench, median, volume_of
from sandbox import wait_until
from scenario import wait_link
from stream import Stream

SIZES = (2, 4, 8, 16, 32)
GOAL_SIZES = (2, 4, 8, 32)
LOADED_NODES_MAX = 16  # with more, a busy ring overloads two processors
MTU_DISCOVERY_S = 30  # the default of knet_pmtud_interval; a shorter sample could miss the probes
MESSAGE_BYTES = 1024
BLOCK_BYTES = 4096
# With an interval that is a multiple of the poll interval, every packet would have the same wait.
OUT_OF_STEP = 1.0037
# Each ping restarts the polling, so the pauses themselves must cover a whole poll interval.
PINGS = "for pause in $(LC_ALL=C seq 0.1 0.00005 0.10195); do ping -n -c 1 $1; sleep $pause; done"
FLOOD_BYTES = 16384
PACKETS_PER_S = 1000
WRITTEN_GOALS = {2: 57, 4: 21, 8: 6}  # bytes written per byte sent at 100 messages/s, by the number of nodes


def streaming(lab, seconds, size=MESSAGE_BYTES, **more):
    """The verdict of a stream, with `cost`, a node's rates while it runs, and `total`, the counts of all nodes until the last
    message has arrived. An overloaded Corosync writes a message seconds after it has accepted it."""
    found = {}

    def run():
        stream = Stream(lab, size=size, **more).start()
        stream.run_for(1)  # the members' joins do not count
        found["cost"] = cost.rates(lab.nodes, lambda: stream.run_for(seconds))
        found.update(stream.stop())

    counts = cost.during(lab.nodes, run)
    return {**found, "total": {name: sum(each[name] for each in counts) for name in counts[0]}}


def count_row(what, kind, value, unit, most, note=""):
    goal = (f"<= {most}{unit}", value <= most) if most else ("", None)
    return report.row(what, kind, f"{value:.{2 if value < 1 else 1}f}{unit}", "", [], *goal, note)


def light(options, raw):
    """Round trips and reads of three nodes, of which one sends 10 or 100 messages a second."""
    turns, seconds = (1, 5) if options.quick else (3, 10)
    for kind in options.volume if options.only else ["loop"]:
        with lab_of(options, "light", 3, kind) as lab:
            found = raw[kind] = on_both_links(
                lab, turns, lambda lab=lab: {str(rate): streaming(lab, seconds, rate=rate * OUT_OF_STEP, nodes=lab.nodes[:1])
                                             for rate in (10, 100)})
        ring, network = ([each[link]["10"] for each in found] for link in ("ring", "network"))
        yield round_trip_row("CPG round trip, 10 messages/s, p50", kind, ring, network, 1.5)
        reads, logs, tokens = (median(each["ring"]["100"]["cost"][name] for each in found) for name in ("reads", "ring_reads", "tokens"))
        yield count_row("reads of a node, 100 messages/s", kind, reads, "/s", 600, f"{logs:.0f}/s of logs; {tokens:.0f} tokens/s")


def system_calls(options, raw):
    """System calls of diskhbd for each packet of a stream in one direction."""
    packets = PACKETS_PER_S * (3 if options.quick else 10)
    for kind in options.volume if options.only else ["loop"]:
        with lab_of(options, "calls", 2, kind) as lab, cost.one_way(*lab.nodes) as send:
            raw[kind] = cost.system_calls(lab.nodes, lambda send=send: send(packets, PACKETS_PER_S, 256))
        for calls, role in zip(raw[kind], ("sender", "receiver")):
            yield count_row(f"system calls a packet, {role}", kind, calls.total() / packets, "", None,
                            ", ".join(f"{name} {count / packets:.1f}" for name, count in calls.most_common(4)))


def ping(options, raw):
    """Compares ping over the ring with two ways over one block that is written and read 1,000 times a second."""
    if "loop" not in options.volume:
        return
    found = raw["loop"] = []
    with lab_of(options, "ping", 2, "loop") as lab, volume_of("loop") as volume:
        for _ in range(1 if options.quick else 3):
            texts = []
            rates = cost.rates(lab.nodes, lambda texts=texts: texts.append(
                lab.nodes[0].run(["sh", "-c", PINGS, "sh", lab.nodes[1].ring_address()]).stdout))
            found.append({"ring_ms": median(map(float, re.findall(r"time=([\d.]+)", texts[0]))), "io": rates["reads"] + rates["writes"],
                          "naive_ms": 2 * bench(options, "naive", volume, "--rate-hz", 1000, "--seconds", 2)["p50_us"] / 1000})
    ours, base, io = ([each[name] for each in found] for name in ("ring_ms", "naive_ms", "io"))
    yield report.compared("ping, against one block at 1000 Hz, p50", "loop", ours, base, "{:.1f} ms", most=1)
    yield report.compared("  reads and writes of a node", "loop", io, [2000] * len(io), "{:.0f}/s", most=1)


def _idle_rows(count, idle, samples):
    what = f"{count} nodes, spare: "
    yield count_row(what + "reads of all", "file", count * idle["reads"], "/s", 20 * count,
                    f"a node: table {idle['table_reads']:.1f}, logs {idle['ring_reads']:.1f}, superblock {idle['identity_reads']:.1f}; "
                    f"{idle['writes']:.1f} writes/s; median of {samples} x {MTU_DISCOVERY_S} s")
    yield count_row(what + "read by all", "file", count * idle["bytes_read"] / 1e6, " MB/s", 45)


def _loaded_rows(what, count, loaded, most, size=MESSAGE_BYTES):
    rates, total, sent = loaded["cost"], loaded["total"], loaded["sent"]
    yield count_row(f"{count} nodes, {what}: written/sent", "file", total["bytes_written"] / (sent * size), " x", most,
                    f"a node sent {sent / count / loaded['seconds']:.0f} messages/s and {rates['tokens']:.0f} tokens/s, "
                    f"with {rates['reads']:.0f} reads/s, {rates['writes']:.0f} writes/s and {rates['cpu']:.0%} of a processor; "
                    f"p50 {loaded['latency_us_p50'] / 1000:.1f} ms; {loaded['membership_changes']} membership changes")
    yield count_row("  of that, table blocks", "file", total["table_writes"] * BLOCK_BYTES / (sent * size), " x", None,
                    f"for each message: {total['tokens'] / sent:.2f} tokens, {total['table_writes'] / sent:.2f} table blocks, "
                    f"{total['ring_writes'] / sent:.2f} batches; knet sent {total['bytes_submitted'] / (sent * size):.1f} x")
    yield count_row("  polls that find nothing, a node", "file", rates["empty_polls"], "/s", 2000)


def nodes(options, raw):
    """Cost of a spare ring, and of a ring on which each node sends 100 or 2,000 messages of 1 KiB a second, or floods."""
    seconds = 5 if options.quick else 15
    for count in options.nodes or (GOAL_SIZES if options.goals else SIZES):
        is_spare_only = options.goals and count not in WRITTEN_GOALS
        # A large cluster takes long to start, so its first run takes the samples of all runs.
        if is_spare_only and not options.is_first_run:
            continue
        found = raw[str(count)] = {}
        with lab_of(options, "nodes", count, "file") as lab:
            if is_spare_only or not options.goals:
                wait_until(lambda lab=lab: all(node.ring_status()["slow_polling"] for node in lab.nodes), 120, "a spare ring", 1)
                samples = [cost.rates(lab.nodes, lambda: time.sleep(MTU_DISCOVERY_S)) for _ in range(options.runs if is_spare_only else 1)]
                found["idle"] = {name: median(each[name] for each in samples) for name in samples[0]}
                yield from _idle_rows(count, found["idle"], len(samples))
                if is_spare_only:
                    continue
                yield count_row(f"{count} nodes, spare: processor time", "file", 100 * found["idle"]["cpu"], " %", 0.3)
            if count > LOADED_NODES_MAX:
                continue
            lab.cut("all")
            wait_link(lab, 0, False, 60)
            # The probes of a large cluster are a part of its bytes that a short sample would have whole or not at all.
            found["100"] = streaming(lab, MTU_DISCOVERY_S - 1 if count >= 8 else seconds, rate=100)
            yield from _loaded_rows("100/s each", count, found["100"], WRITTEN_GOALS.get(count))
            if options.goals:
                continue
            found["2000"] = streaming(lab, seconds, rate=2000)
            yield from _loaded_rows("2000/s each", count, found["2000"], 5)
            found["flood"] = streaming(lab, seconds, FLOOD_BYTES, flood=True)
            yield from _loaded_rows("flood of 16 KiB", count, found["flood"], 2, FLOOD_BYTES)
