# SPDX-License-Identifier: BSD-3-Clause
"""What a healthy cluster pays for diskhb, and how fast the relay is. Under each row stands that of the release."""
import contextlib
import os
import time

import cost
import report
from campus import FAR
from cluster_rows import flood, lab_of
from device_rows import median
from installed import DefaultLab
from load_rows import MTU_DISCOVERY_S
from node_rows import UNMEASURED, added, idle
from relay_rows import cut_off, relay_lab, stream_mb_per_s, volume_mb_per_s
from sandbox import wait_until
from tap_rows import _pause_in_flood_s


def _builds(options):
    """Their names. A lab that starts meanwhile gets the programs of that build."""
    for name, folder in {"diskhb": options.build, **({options.beside: options.release_root} if options.beside else {})}.items():
        os.environ["DISKHB_BUILD"] = folder
        yield name
    os.environ["DISKHB_BUILD"] = options.build


def _beside(rows):
    """`rows` are by build."""
    for name, row in rows.items():
        yield row if name == "diskhb" else {**row, "what": f"  {name}", "goal": "", "met": None}


def _flood(options, raw):
    """Three nodes send messages of 1 KiB. The clusters take turns, in an order that rotates."""
    with contextlib.ExitStack() as stack:
        labs = {"control": stack.enter_context(DefaultLab("bench_control"))}
        for name in _builds(options):
            labs[name] = stack.enter_context(lab_of(options, f"flood{len(labs)}", 3, "file", UNMEASURED))
        names = list(labs)
        for turn in range(6):
            for name in names[turn % len(names):] + names[:turn % len(names)]:
                raw.setdefault(name, []).append(flood(labs[name], 1024, 3.2, spin=False)["messages_per_s"])
        yield from _beside({name: report.compared("a flood of messages", "file", raw[name], raw["control"], "{:.0f}/s", least=0.95)
                            for name in names[1:]})
        pauses = raw["pauses_s"] = {name: [_pause_in_flood_s(labs[name]) for _ in range(3 if name == "diskhb" else 1)] for name in names}
    yield from _beside({name: report.compared("a cable is pulled in it: longest pause", "file", [max(pauses[name])], pauses["control"], "{:.2f} s")
                        | {"goal": "< 0.3 s", "met": max(pauses[name]) < 0.3} for name in names[1:]})


def _idle_cluster(count, seconds):
    """A node before and after the set-up, and the requests of all nodes to the volume."""
    found = {}
    with DefaultLab("bench_idle", nodes=count, volume="tmpfs") as lab:
        lab.checks_json = False
        found["control"] = idle(lab, 6)
        lab.set_up(say=lambda _: None, options=UNMEASURED)
        wait_until(lambda: all(each.ring_status()["slow_polling"] for each in lab.nodes), 120, "a spare ring", 1)
        time.sleep(5)
        rates = cost.rates(lab.nodes, lambda: found.update(diskhb=idle(lab, seconds)))
    return {**found, "requests": count * (rates["reads"] + rates["writes"])}


def _added_row(what, found, key, shown, most):
    ours, control = (sum(found[side][key].values()) for side in ("diskhb", "control"))
    threads = "" if key == "packets" else ": " + added(found, key, shown, 8)
    return report.row(what, "tmpfs", shown.format(ours), shown.format(control), [ours / control], f"<= {most} more", ours - control <= most,
                      f"{shown.format(ours - control)} more{threads}")


def _idle(options, raw):
    small = raw["2"] = {name: _idle_cluster(2, 10) for name in _builds(options)}
    yield from _beside({name: _added_row("idle node of 2: wake-ups a second", each, "wakes", "{:.0f}", 70) for name, each in small.items()})
    large = raw["16"] = {name: _idle_cluster(16, MTU_DISCOVERY_S) for name in _builds(options)}
    for what, *how in (("packets a second", "packets", "{:.0f}", 160), ("percent of a CPU", "percent", "{:.2f}", 1)):
        yield from _beside({name: _added_row(f"idle node of 16: {what}", each, *how) for name, each in large.items()})
    yield from _beside({name: report.row("idle cluster of 16: requests a second", "tmpfs", f"{each['requests']:.0f}", "0", [], "<= 320",
                                         each["requests"] <= 320) for name, each in large.items()})


def _download(options, raw):
    rows = {}
    for name in _builds(options):
        retransmits = []
        with relay_lab() as lab:
            of_volume = median(volume_mb_per_s(lab) for _ in range(5))
            cut_off(lab, options, UNMEASURED)
            raw[name] = [stream_mb_per_s(lab, FAR[0], 3, retransmits) for _ in range(3)]
        rows[name] = report.compared("a download through the relay", "far", raw[name], [of_volume] * 3, "{:.0f} MB/s", least=0.6,
                                     note=f"{sum(retransmits)} retransmits")
    yield from _beside(rows)


def aims(options, raw):
    for name, measure in (("flood", _flood), ("idle", _idle), ("download", _download)):
        yield from measure(options, raw.setdefault(name, {}))
