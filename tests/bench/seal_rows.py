# SPDX-License-Identifier: BSD-3-Clause
"""The price of the seal: the measurements of device_rows.py, sealed and unsealed in turn on one device."""
import report
from device_rows import KINDS, bench, median, undisturbed, volume_of

EXTRA_US_MOST = 10
THROUGHPUT_LEAST = 0.85


def in_turn(options, kind, count, *words):
    """Yields pairs of results: sealed, unsealed. The order alternates, so that a drift of the machine favours neither."""
    with volume_of(kind) as volume:
        for number in range(count):
            found = {is_sealed: bench(options, words[0], volume, *words[1:], *(["--sealed"] if is_sealed else []))
                     for is_sealed in ((True, False) if number % 2 else (False, True))}
            yield found[True], found[False]


def ring_figures(options, raw, kind, what, figure):
    """Returns a figure of the ring for each pair without a stall, sealed and unsealed, and a text about the stalls."""
    pairs = raw[f"{what} {kind}"] = list(in_turn(options, kind, 4 if options.quick else 12, what, "--rounds", 1,
                                                 "--stretch-ms", 500 if options.quick else 1000))
    rounds = []
    for pair in pairs:
        sides = [undisturbed(found)[0][-1] for found in pair]
        rounds.append({"figures": [side["ring"][figure] for side in sides], "stalled": any(side["stalled"] for side in sides),
                       "longest_gap_us": max(side["longest_gap_us"] for side in sides)})
    kept, note = undisturbed({"rounds": rounds})
    return *zip(*(each["figures"] for each in kept)), note


def latency(options, raw, kind):
    sealed, unsealed, note = ring_figures(options, raw, kind, "latency", "p50_us")
    extra_us = median(one - other for one, other in zip(sealed, unsealed))
    row = report.compared("sealed: one way, 256 B, hot, p50", kind, sealed, unsealed, "{:.0f} us",
                          note="; ".join(filter(None, [f"{extra_us:+.1f} us", note])))
    return {**row, "goal": f"<= + {EXTRA_US_MOST} us", "met": extra_us <= EXTRA_US_MOST}


def throughput(options, raw, kind):
    sealed, unsealed, note = ring_figures(options, raw, kind, "throughput", "mib_per_s")
    return report.compared("sealed: 64 KiB datagrams, delivered", kind, sealed, unsealed, "{:.0f} MiB/s",
                           least=THROUGHPUT_LEAST if kind == "loop" else None, note=note)


def idle(options, raw, kind):
    seconds = 3 if options.quick else 5
    pairs = raw[f"idle {kind}"] = list(in_turn(options, kind, 2 if options.quick else 4, "idle", "--seconds", seconds))
    for what in ("reads", "writes"):
        sealed, unsealed = ([found[f"{what}_per_s"] for found in side] for side in zip(*pairs))
        row = report.compared(f"sealed: idle {what} a node", kind, sealed, unsealed, "{:.1f}/s")
        yield {**row, "goal": "1 +- 2 % +- one I/O",
               "met": abs(median(sealed) - median(unsealed)) <= 0.02 * median(unsealed) + 1 / seconds}
    sealed, unsealed = ([found["cpu_share_per_node"] for found in side] for side in zip(*pairs))
    yield report.compared("sealed: idle processor time a node", kind, sealed, unsealed, "{:.2%}")


def seal(options, raw):
    """Latency, throughput and idle load of a sealed volume, against an unsealed one."""
    for kind in ["loop"] if options.volume == list(KINDS) else options.volume:
        yield latency(options, raw, kind)
        yield throughput(options, raw, kind)
        yield from idle(options, raw, kind)
