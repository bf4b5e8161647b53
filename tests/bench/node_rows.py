# SPDX-License-Identifier: BSD-3-Clause
"""What the README's set-up costs an idle node with Pacemaker: all processes, and all packets."""
import collections
import contextlib
import os
import pathlib
import re
import time

import report
from service_lab import ServiceLab

STAND_IN = "systemctl supervise"  # polls where systemd would not


def _totals(lab):
    """Processor seconds and wake-ups by thread, the seconds of the children that have ended, and the packets sent."""
    seconds, wakes, packets = collections.Counter(), collections.Counter(), 0
    for node in lab.nodes:
        packets += int(node.log_text("/sys/class/net/eth0/statistics/tx_packets"))
        for process in (pathlib.Path(f"/proc/{pid}") for pid, line in lab.processes(node).items() if STAND_IN not in line):
            with contextlib.suppress(OSError):
                program = (process / "comm").read_text("utf-8").strip()
                ticks = (process / "stat").read_bytes().rpartition(b")")[2].split()[13:15]
                seconds[f"children of {program}"] += sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
                for thread in (process / "task").iterdir():
                    name = (thread / "comm").read_text("utf-8").strip()
                    seconds[name] += int((thread / "schedstat").read_bytes().split()[0]) / 1e9
                    wakes[name] += int(re.search(rb"\nvoluntary_ctxt_switches:\s+(\d+)", (thread / "status").read_bytes())[1])
    return seconds, wakes, packets


def _idle(lab, seconds):
    time.sleep(15)
    before = _totals(lab)
    time.sleep(seconds)
    used, wakes, packets = (end - begin for begin, end in zip(before, _totals(lab)))
    scale = seconds * len(lab.nodes)
    return {"percent": {name: 100 * each / scale for name, each in used.items()},
            "wakes": {name: each / scale for name, each in wakes.items()}, "packets": packets / scale}


def _added(raw, what, shown):
    """A note on the threads that have gained the most."""
    gains = collections.Counter(raw["diskhb"][what]) - collections.Counter(raw["control"][what])
    return "added: " + ", ".join(f"{name} {shown.format(gain)}" for name, gain in gains.most_common(12))


def node(options, raw):
    """One cluster of three nodes, before and after the set-up."""
    seconds = 30 if options.quick else 300
    with ServiceLab("bench_node") as lab:
        lab.client.terminate()
        lab.checks_json = False
        for each in lab.nodes if options.release_root else ():
            each.run(["cp", "-r", f"{options.release_root}/usr/lib/ocf", "/usr/lib/"])
        raw["control"] = _idle(lab, seconds)
        lab.set_up(say=lambda _: None)
        raw["diskhb"] = _idle(lab, seconds)
    sides = raw["diskhb"], raw["control"]
    yield report.compared("idle node: CPU of all processes", "file", *([sum(each["percent"].values())] for each in sides), "{:.2f} %",
                          note=_added(raw, "percent", "{:.2f}"))
    yield report.compared("  wake-ups", "file", *([sum(each["wakes"].values())] for each in sides), "{:.0f}/s", note=_added(raw, "wakes", "{:.0f}"))
    yield report.compared("  packets sent on the network", "file", *([each["packets"]] for each in sides), "{:.0f}/s")
