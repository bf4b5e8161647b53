# SPDX-License-Identifier: BSD-3-Clause
"""Upper bounds for the reads, writes, bytes and system calls of a stream in one direction."""
import time

import cost
from scenario import run

BLOCK_BYTES = 4096


def check_at_most(report, what, value, most):
    report.measured(what, f"{value:.1f}")
    report.check(0 < value <= most, f"{what}: {value:.1f}; the limit is {most}")


def check_io(lab, report, send):
    packets, size = 300, 1024
    sender, = cost.during(lab.nodes[:1], lambda: send(packets, 100, size))
    beats = sender["wakes_beat"]
    check_at_most(report, "writes a packet", (sender["writes"] - beats) / packets, 1.5)
    check_at_most(report, "bytes written per byte sent", (sender["bytes_written"] - beats * BLOCK_BYTES) / (packets * size), 6.5)
    # The sender reads more while the machine is overloaded, so the quietest second counts.
    seconds = [cost.during(lab.nodes, lambda: send(100, 100, size)) for _ in range(3)]
    for role, found in zip(("sender", "receiver"), zip(*seconds)):
        check_at_most(report, f"reads/s of the {role}", min(each["reads"] / each["seconds"] for each in found), 600)


def check_system_calls(lab, report, send):
    packets, rate = 3000, 1000
    began = time.monotonic()
    found = cost.system_calls(lab.nodes, lambda: send(packets, rate, 256))
    # The polls go on if a slow machine sends the packets late.
    stretch = (time.monotonic() - began) * rate / packets
    for role, calls, most in zip(("sender", "receiver"), found, (10.5, 3.5)):
        check_at_most(report, f"system calls a packet, {role}", calls.total() / packets, round(most * stretch, 1))


def stream(lab, report):
    with cost.one_way(*lab.nodes) as send:
        send(100, 100, 256)  # both nodes poll hot until they have seen that nothing answers
        check_io(lab, report, send)
        check_system_calls(lab, report, send)


run("cost", stream, nodes=2, volume="loop")
