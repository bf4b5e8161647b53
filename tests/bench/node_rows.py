# SPDX-License-Identifier: BSD-3-Clause
"""What the README's set-up costs an idle node with Pacemaker: all processes, and all packets."""
import collections
import contextlib
import os
import pathlib
import time

import cost
import report
from service_lab import ServiceLab


def _totals(lab):
    """Processor seconds by program, with those of the children that have ended; and the packets sent."""
    seconds, packets = collections.Counter(), 0
    for node in lab.nodes:
        packets += int(node.log_text("/sys/class/net/eth0/statistics/tx_packets"))
        for pid, line in lab.processes(node).items():
            with contextlib.suppress(OSError):
                ticks = pathlib.Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[13:15]
                seconds[line[:40]] += cost.cpu_s(pid) + sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
    return seconds, packets


def _idle(lab, seconds):
    time.sleep(15)
    before, sent = _totals(lab)
    time.sleep(seconds)
    after, now_sent = _totals(lab)
    scale = seconds * len(lab.nodes)
    return {"percent": {name: 100 * each / scale for name, each in (after - before).items()}, "packets": (now_sent - sent) / scale}


def node(options, raw):
    """One cluster of three nodes, before and after the set-up."""
    seconds = 30 if options.quick else 300
    with ServiceLab("bench_node") as lab:
        lab.client.terminate()
        raw["control"] = _idle(lab, seconds)
        lab.set_up(say=lambda _: None)
        raw["diskhb"] = _idle(lab, seconds)
    sides = raw["diskhb"], raw["control"]
    yield report.compared("idle node: CPU of all processes", "file", *([sum(each["percent"].values())] for each in sides), "{:.1f} %")
    yield report.compared("  packets sent on the network", "file", *([each["packets"]] for each in sides), "{:.0f}/s")
