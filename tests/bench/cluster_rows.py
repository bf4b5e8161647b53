# SPDX-License-Identifier: BSD-3-Clause
"""Measurements with diskhbd and Corosync in namespaces (tests/lab): TCP, CPG, idle load."""
import contextlib
import json
import os
import subprocess
import time

import report
from cost import cpu_s, cpu_ticks
from device_rows import bench, median, volume_of
from installed import DefaultLab
from sandbox import LabError, spawn, wait_until
from scenario import BACKOFF_S, wait_link
from stream import Stream

RELAY = {1: "10.78.0.1", 2: "10.78.0.2"}  # node id: address of its interface relay0
CPG_SIZES = (64, 1024, 16384, 262144)
CPG_GOALS = {"tmpfs": 1.0, "file": 0.8}


def _set_timer(node, name, value):
    """Corosync stores any key, but while it runs, it obeys only the timers of totem itself."""
    if "." in name or " = " not in node.run(["corosync-cmapctl", "-g", f"runtime.config.totem.{name}"], check=False).stdout:
        raise LabError(f"--timer {name}: a running Corosync cannot change this; name a timer of the section totem, such as token")
    node.run(["corosync-cmapctl", "-s", f"totem.{name}", "u32", value])


def set_ring_options(lab, node, lines):
    for line in lines:
        key = line.partition("=")[0].strip()
        node.run(["sed", "-i", "-e", f"/^{key} *=/d", "-e", rf"/^\[\[ring]]/a {line}", "/etc/diskhb/diskhb.toml"])
    if lines:
        node.run(["systemctl", "stop", "diskhbd"])
        lab.start_diskhbd(node)


@contextlib.contextmanager
def lab_of(options, name, nodes, kind, setup_options=(), realtime=False):
    """A cluster as installed, with what --timer and --ring-option change afterwards."""
    with DefaultLab(f"bench_{name}", nodes=nodes, volume=kind, realtime=realtime) as lab:
        lab.checks_json = False  # the check takes processor time from what is measured
        lab.set_up(say=lambda _: None, options=setup_options)
        for node in lab.nodes:
            for key, _, value in (each.partition("=") for each in options.timer):
                _set_timer(node, key, value)
            set_ring_options(lab, node, options.ring_option)
        lab.wait_whole(60)
        yield lab


def _with_load(measure, *arguments):
    """The result of measure(), and as `busy` the share of all processors that was in use meanwhile."""
    before = cpu_ticks()
    found = measure(*arguments)
    ticks = cpu_ticks() - before
    return {**found, "busy": 1 - (ticks["idle"] + ticks["iowait"]) / ticks.total()}


def _load_note(results):
    return f"processors {median(each['busy'] for each in results):.0%} busy"


def daemon(options, raw):
    """CPU time of idle daemons."""
    for kind in options.volume:
        with lab_of(options, "daemon", 2, kind) as lab:
            for node in lab.nodes:
                node.end_process("corosync")
            time.sleep(2)
            pids = [node.pids["diskhbd"] for node in lab.nodes]
            before = [cpu_s(pid) for pid in pids]
            began = time.monotonic()
            time.sleep(5 if options.quick else 15)
            took = time.monotonic() - began
            shares = [(cpu_s(pid) - cpu) / took for pid, cpu in zip(pids, before)]
        raw[kind] = shares
        yield report.row("processor time of an idle diskhbd", kind, f"{max(shares):.2%}",
                         "of a core", [], "<= 1 %", max(shares) <= 0.01)


@contextlib.contextmanager
def _relay(options, lab):
    """Connects the nodes through interfaces named relay0, with the ring's MTU but without a
    disk."""
    program = os.path.join(options.build, "tests/bench/diskhb_bench")
    pids = [str(node.holder.pid) for node in lab.nodes]
    child = spawn([program, "relay", *pids], lab.dir, stdout=subprocess.PIPE)
    try:
        if child.stdout.readline() != b"ready\n":
            raise LabError("the relay without a disk did not start")
        mtu = lab.nodes[0].run(["cat", "/sys/class/net/dhb0/mtu"]).stdout.strip()
        for node in lab.nodes:
            node.run(["ip", "address", "add", f"{RELAY[node.id]}/24", "dev", "relay0"])
            node.run(["ip", "link", "set", "relay0", "mtu", mtu, "up"])
        yield mtu
    finally:
        child.kill()
        child.wait()


def _iperf(lab, address, seconds):
    """Throughput of TCP from n1 to an address of n2, and the number of retransmits."""
    sender, receiver = lab.nodes
    server = receiver.popen(["iperf3", "--server", "--one-off"], stdout=subprocess.DEVNULL,
                            stderr=subprocess.DEVNULL)
    try:
        wait_until(lambda: receiver.run(["ss", "-Hltn", "sport = 5201"]).stdout, 10, "iperf3")
        done = sender.run(["iperf3", "--client", address, "--json", "--time", str(seconds),
                           "--omit", "1"], timeout_s=seconds + 30)
        found = json.loads(done.stdout)["end"]
        return {"mib_per_s": found["sum_received"]["bits_per_second"] / 8 / (1 << 20),
                "retransmits": found["sum_sent"].get("retransmits")}
    finally:
        server.terminate()
        server.wait()


def tcp(options, raw):
    """Compares TCP over the ring with the ring's own datagrams, and with TUN without a disk."""
    turns, seconds = (2, 2) if options.goals else (3, 2) if options.quick else (5, 4)
    for kind in options.volume:
        found = raw[kind] = []
        with lab_of(options, "tcp", 2, kind) as lab, volume_of(kind) as volume, \
                _relay(options, lab) as mtu:
            for node in lab.nodes:
                node.end_process("corosync")
            for _ in range(turns):
                found.append({
                    "ring": _with_load(_iperf, lab, lab.nodes[1].ring_address(), seconds),
                    "relay": _iperf(lab, RELAY[2], seconds)})
                if not options.goals:
                    found[-1]["datagrams"] = bench(options, "throughput", volume, "--rounds", 1)["rounds"][-1]["ring"]
        note = f"MTU {mtu}, {sum(each['ring']['retransmits'] or 0 for each in found)} retransmits, "
        note += _load_note(each["ring"] for each in found)
        for key, what, goal in (("datagrams", "TCP, against 64 KiB datagrams", 0.8 if kind == "loop" else None),
                                ("relay", "TCP, against TUN without a disk", 0.8 if kind == "tmpfs" else None)):
            if key in found[0]:
                ours, base = ([each[side]["mib_per_s"] for each in found] for side in ("ring", key))
                yield report.compared(what, kind, ours, base, "{:.0f} MiB/s", least=goal, note=note)


class _Meter:
    """Computes how many messages node 1 receives per second, from its report of each second."""

    def __init__(self):
        self.points = []

    def on_line(self, line):
        if line["event"] == "second" and line["node"] == 1:
            received = sum(one["received"] for one in line["senders"].values())
            self.points.append((line["t"], received))

    def rate(self):
        # The first report also covers the start of the stream, so it does not count.
        if len(self.points) < 3:
            raise LabError("cpg_stream gave too few reports")
        (first_t, first), (last_t, last) = self.points[1], self.points[-1]
        return (last - first) / (last_t - first_t)


def flood(lab, size, seconds, spin):
    meter = _Meter()
    stream = Stream(lab, size=size, flood=True, spin=spin, nodes=lab.nodes[:1] if spin else None,
                    group=f"bench{size}", on_line=meter.on_line)
    stream.start()
    stream.run_for(seconds)
    rate = meter.rate()
    return {"messages_per_s": rate, **stream.stop()}


def on_both_links(lab, turns, measure):
    """Calls measure() over the network and then over the ring; returns both results of each turn."""
    found = []
    for turn in range(turns):
        if turn:
            lab.heal()
            wait_link(lab, 0, True, 30)
        calm = time.monotonic() + BACKOFF_S
        network = measure()
        time.sleep(max(0, calm - time.monotonic()))
        lab.cut("all")
        wait_link(lab, 0, False, 20)
        found.append({"network": network, "ring": measure()})
    return found


def _floods(options, raw, spin):
    turns, seconds = (1, 4.2) if options.quick else (3, 6.2)
    for kind in options.volume if options.only or spin else ["tmpfs"]:
        with lab_of(options, "cpg", 3, kind, realtime=spin) as lab:
            downs = lab.downs(1)
            found = raw[kind] = on_both_links(
                lab, turns, lambda lab=lab: {str(size): _with_load(flood, lab, size, seconds, spin) for size in CPG_SIZES})
            downs = lab.downs(1) - downs
            write_ms = max(node.ring_status()["write_latency_us_p99"] for node in lab.nodes) / 1000
        goal = CPG_GOALS.get(kind)
        if spin:
            yield report.row("CPG flood, spinning: ring's link down", kind, f"{downs} times", "", [], "never", downs == 0)
            yield report.row("  writes, p99", kind, f"{write_ms:.1f} ms", "", [], *(("<= 50 ms", write_ms <= 50) if goal else ("", None)))
        for size in map(str, CPG_SIZES):
            ring, network = ([each[link][size] for each in found] for link in ("ring", "network"))
            what = f"CPG flood, {'spinning' if spin else 'polite'}, {size} B"
            shaken = sum(each["membership_changes"] for each in ring + network)
            ours, base = ([each["messages_per_s"] for each in side] for side in (ring, network))
            yield report.compared(what, kind, ours, base, "{:.0f}/s", least=goal,
                                  note=_load_note(ring) + (f", {shaken} membership changes" if shaken else ""))
            yield round_trip_row("  round trip, p50", kind, ring, network, 4 if goal else None)


def round_trip_row(what, kind, ring, network, goal):
    """Compares the latencies in two lists of verdicts."""
    ours, base = ([each["latency_us_p50"] / 1000 for each in side] for side in (ring, network))
    return report.compared(what, kind, ours, base, "{:.1f} ms", most=goal)


def cpg(options, raw):
    """Each of three nodes floods CPG, and waits 1 ms when a message is refused."""
    return _floods(options, raw, spin=False)


def cpg_spinning(options, raw):
    """One of three nodes floods CPG, and repeats a refused message at once. Corosync has real-time priority."""
    return _floods(options, raw, spin=True)
