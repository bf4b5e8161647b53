# SPDX-License-Identifier: BSD-3-Clause
"""Upper bounds for the reads, writes, bytes and system calls of a stream in one direction. A slow
machine puts more packets into each write and polls less often, so it stays within them.
"""
import cost
from scenario import run

BLOCK_BYTES = 4096


def check_at_most(report, what, value, most):
    report.measured(what, f"{value:.1f}")
    report.check(0 < value <= most, f"{what}: {value:.1f}; the limit is {most}")


def check_io(lab, report, send):
    packets, size = 300, 1024
    sender, receiver = cost.during(lab.nodes, lambda: send(packets, 100, size))
    beats = sender["wakes_beat"]
    check_at_most(report, "writes a packet", (sender["writes"] - beats) / packets, 1.5)
    check_at_most(report, "bytes written per byte sent", (sender["bytes_written"] - beats * BLOCK_BYTES) / (packets * size), 6.5)
    for role, found in (("sender", sender), ("receiver", receiver)):
        check_at_most(report, f"reads/s of the {role}", found["reads"] / found["seconds"], 600)


def check_system_calls(lab, report, send):
    packets = 3000
    sender, receiver = cost.system_calls(lab.nodes, lambda: send(packets, 1000, 256))
    check_at_most(report, "system calls a packet, sender", sender.total() / packets, 11)
    check_at_most(report, "system calls a packet, receiver", receiver.total() / packets, 4)


def stream(lab, report):
    with cost.one_way(*lab.nodes) as send:
        send(100, 100, 256)  # both nodes poll hot until they have seen that nothing answers
        check_io(lab, report, send)
        check_system_calls(lab, report, send)


run("cost", stream, nodes=2, volume="loop")
