# SPDX-License-Identifier: BSD-3-Clause
"""What the copies of lost packets cost while the network is healthy, as installed."""
import pathlib
import signal
import time

import cost
import report
from cluster_rows import flood, lab_of
from installed import DefaultLab
from scenario import BACKOFF_S
from stream import Stream

SIZES = (1024, 16384)


def _flood_with_costs(lab, size, seconds):
    def used():
        return [sum(cost.cpu_s(node.pids[name]) for node in lab.nodes) for name in ("diskhbd", "corosync")]

    before = used()
    rate = flood(lab, size, seconds, spin=False)["messages_per_s"]
    ours, theirs = (end - begin for begin, end in zip(before, used()))
    return {"rate": rate, "diskhbd": ours / seconds, "corosync": theirs / seconds}


def _resident_mib(lab):
    return [int(pathlib.Path(f"/proc/{node.pids['diskhbd']}/statm").read_bytes().split()[1]) / 256 for node in lab.nodes]


def _set_copies(lab, has_copies):
    for node in lab.nodes:
        node.run(["sed", "-i", f"/^avoid_faulty_network/s/=.*/= {str(has_copies).lower()}/", "/etc/diskhb/diskhb.toml"])
        node.send_signal("diskhbd", signal.SIGHUP)
    time.sleep(1)


def _spare_io(lab, has_copies, seconds):
    _set_copies(lab, has_copies)
    stream = Stream(lab, rate=20, size=200).start()
    time.sleep(3)
    rates = cost.rates(lab.nodes, lambda: stream.run_for(seconds))
    stream.stop()
    return [rates["reads"] + rates["writes"]]


def _without_tap(lab, size, seconds):
    _set_copies(lab, False)
    rate = flood(lab, size, seconds, spin=False)["messages_per_s"]
    _set_copies(lab, True)
    return rate


def _pause_in_flood_s(lab):
    """The longest pause when a cable is pulled in a flood of 1 KiB."""
    stream = Stream(lab, flood=True, group="pulled").start()
    stream.run_for(1.5)
    lab.cut("n1")
    stream.run_for(3 if lab.ring else 15)  # the control goes on only without that node
    lab.heal()
    pause_s = stream.stop()["longest_gap_ms"] / 1000
    lab.wait_whole(60)
    time.sleep(BACKOFF_S)
    return pause_s


def tap(options, raw):
    """Three clusters of three nodes take turns, in an order that rotates. One has had the README's set-up."""
    turns, seconds = (3, 3.2) if options.quick else (8, 5.2)
    with DefaultLab("bench_control") as control, DefaultLab("bench_twin") as twin, lab_of(options, "tap", 3, "file") as lab:
        memory = _resident_mib(lab)
        sides = [lambda size: {"control": flood(control, size, seconds, spin=False)["messages_per_s"]},
                 lambda size: _flood_with_costs(lab, size, seconds)]
        if not options.release_root:
            sides += [lambda size: {"twin": flood(twin, size, seconds, spin=False)["messages_per_s"]},
                      lambda size: {"without_tap": _without_tap(lab, size, seconds)}]
        for size in SIZES:
            found = raw[str(size)] = [
                {key: value for place in range(len(sides)) for key, value in sides[(turn + place) % len(sides)](size).items()}
                for turn in range(turns)]
            column = {key: [each[key] for each in found] for key in found[0]}
            yield report.compared(f"healthy network: CPG flood, {size} B", "file", column["rate"], column["control"], "{:.0f}/s", least=0.95)
            for key, what in (("without_tap", "  without avoid_faulty_network"), ("twin", "  a second control")):
                if key in column:
                    yield report.compared(what, "file", column[key], column["control"], "{:.0f}/s")
            yield report.compared("  processors, against Corosync's", "file", column["diskhbd"], column["corosync"], "{:.3f}", most=0.1)
        yield report.compared("  memory, against that before", "file", _resident_mib(lab), memory, "{:.0f} MiB", most=1.1)
        with_copies, without = (_spare_io(lab, has_copies, 4 * turns) for has_copies in (True, False))
        yield report.compared("20 messages/s: I/O, against no copies", "file", with_copies, without, "{:.1f}/s", most=1.1)
        _set_copies(lab, True)
        pauses = raw["pauses_s"] = [_pause_in_flood_s(lab) for _ in range(turns)]
        # A node sends only while it has the token, so no pause can be shorter than a rotation.
        rotations = [flood(each, SIZES[0], 4.5, spin=False)["longest_gap_ms"] / 1000 for each in (lab, control)]
        yield report.row("no fault in the flood: longest pause", "file", *(f"{each:.2f} s" for each in rotations), [], "", None)
        yield report.row("a cable pulled in the flood: longest pause", "file", f"{max(pauses):.2f} s", f"{_pause_in_flood_s(control):.2f} s", [],
                         "< 0.3 s", max(pauses) < 0.3, "each: " + ", ".join(f"{each:.2f}" for each in pauses))
