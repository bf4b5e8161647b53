# SPDX-License-Identifier: BSD-3-Clause
"""What the README's set-up costs an idle node: all processes, and all packets. And what a lost node costs the others."""
import collections
import contextlib
import os
import pathlib
import re
import time

import report
from installed import DefaultLab
from meter import Meter
from plain_lab import PlainLab
from sandbox import wait_until
from service_lab import ServiceLab

# Or a busy machine makes the volume look slow, and the set-up then makes knet ping five times a second.
UNMEASURED = ("--seconds", "0")
STAND_IN = "systemctl supervise"  # polls where systemd would not
PAUSE_S = 0.3
SETTLE_S = 15


def _totals(lab):
    """Processor seconds and wake-ups by thread, the seconds of the children that have ended, and the packets sent."""
    seconds, wakes, packets = (collections.Counter() for _ in range(3))
    for node in lab.nodes:
        packets["eth0"] += int(node.log_text("/sys/class/net/eth0/statistics/tx_packets"))
        for process in (pathlib.Path(f"/proc/{pid}") for pid, line in PlainLab.processes(lab, node).items() if STAND_IN not in line):
            with contextlib.suppress(OSError):
                program = (process / "comm").read_text("utf-8").strip()
                ticks = (process / "stat").read_bytes().rpartition(b")")[2].split()[13:15]
                seconds[f"children of {program}"] += sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK")
                for thread in (process / "task").iterdir():
                    name = (thread / "comm").read_text("utf-8").strip()
                    seconds[name] += int((thread / "schedstat").read_bytes().split()[0]) / 1e9
                    wakes[name] += int(re.search(rb"\nvoluntary_ctxt_switches:\s+(\d+)", (thread / "status").read_bytes())[1])
    return seconds, wakes, packets


def idle(lab, seconds):
    """The mean node's share of a CPU and its wake-ups a second, by thread, and its packets a second."""
    before = _totals(lab)
    time.sleep(seconds)
    used, wakes, packets = (end - begin for begin, end in zip(before, _totals(lab)))
    scale = seconds * len(lab.nodes)
    return {"percent": {name: 100 * each / scale for name, each in used.items()},
            "wakes": {name: each / scale for name, each in wakes.items()}, "packets": {"eth0": packets["eth0"] / scale}}


def added(raw, what, shown, count=12):
    """The threads that have gained the most."""
    gains = collections.Counter(raw["diskhb"][what]) - collections.Counter(raw["control"][what])
    return ", ".join(f"{name} {shown.format(gain)}" for name, gain in gains.most_common(count))


def node(options, raw):
    """One cluster of three nodes, before and after the set-up."""
    seconds = 30 if options.quick else 300
    with ServiceLab("bench_node") as lab:
        lab.client.terminate()
        lab.checks_json = False
        for each in lab.nodes if options.release_root else ():
            each.run(["cp", "-r", f"{options.release_root}/usr/lib/ocf", "/usr/lib/"])
        time.sleep(SETTLE_S)
        raw["control"] = idle(lab, seconds)
        lab.set_up(say=lambda _: None)
        time.sleep(SETTLE_S)
        raw["diskhb"] = idle(lab, seconds)
    for what, key, shown in (("idle node: percent of a CPU", "percent", "{:.2f}"), ("  wake-ups a second", "wakes", "{:.0f}"),
                             ("  packets a second", "packets", "{:.0f}")):
        yield report.compared(what, "file", *([sum(raw[side][key].values())] for side in ("diskhb", "control")), shown,
                              note="added: " + added(raw, key, shown))


def _failed_sends(nodes):
    return sum(value for each in nodes for key, value in each.cmap("stats.knet.", "stats").items() if key.endswith("link0.tx_data_errors"))


def _beside_lost_node(lab, seconds):
    """What the others suffer once the cluster has settled without the first node's cable."""
    others = lab.nodes[1:]
    meter = Meter(lab, rate=10, nodes=others)
    lab.cut("n1")
    wait_until(lambda: not any(each.cmap("stats.knet.node1.link0.connected", "stats").popitem()[1] for each in others), 60, "the link to go down", 1)
    time.sleep(float(others[0].cmap("runtime.config.totem.token")["runtime.config.totem.token"]) / 1000 * 3)
    failed, began = _failed_sends(others), time.monotonic()
    meter.run_until(began + seconds)
    pauses = [end - begin for begin, end in meter.pauses(others[0], began, began + seconds)]
    found = {"longest_s": meter.longest_s(others[0], began, began + seconds), "pauses": sum(each > PAUSE_S for each in pauses),
             "failed": _failed_sends(others) - failed}
    meter.stream.stop()
    return found


def lost_node(options, raw):
    """One cable of 16 is out, and each other node sends 10 messages a second. With --quick, ARP gives up ten times as often."""
    seconds, count = 60 if options.quick else 600, (options.nodes or [16])[0]
    for side in ("control", "diskhb")[bool(options.release_root):]:
        with DefaultLab("bench_lost", nodes=count, volume="file") as lab:
            lab.checks_json = False
            if side == "diskhb":
                lab.set_up(say=lambda _: None, options=UNMEASURED)
            for each in lab.nodes if options.quick else ():
                each.run(["sysctl", "-qw", "net.ipv4.neigh.eth0.retrans_time_ms=100"])
            raw[side] = _beside_lost_node(lab, seconds)
    for key, what, shown, most in (("longest_s", f"a cable of {count} is out: longest pause", "{:.2f} s", PAUSE_S),
                                   ("pauses", f"  pauses above {PAUSE_S} s", "{}", 0), ("failed", "  failed sends of knet", "{}", 0)):
        yield report.row(what, "file", shown.format(raw["diskhb"][key]), shown.format(raw["control"][key]) if "control" in raw else "", [],
                         f"<= {most}", raw["diskhb"][key] <= most)
