# SPDX-License-Identifier: BSD-3-Clause
"""With two LUNs and a node without network, a slow first array costs a message at most twice what a slow second one does."""
import time

from installed import DefaultLab
from living import typed
from meter import Meter
from plain_lab import install_programs
from scenario import run, settle
from volume import Volume

DELAY_MS, SECONDS = 200, 12


def message_ms(lab, report, slow):
    first, last = lab.nodes[0], lab.nodes[-1]
    meter = Meter(lab)
    settle(lab, meter.stream)
    for node in lab.nodes:
        slow.set_delay(node, DELAY_MS)
    meter.stream.run_for(2)
    lab.cut(last.name)
    cut_at = time.monotonic()
    # Until knet gives the network up, the duplicates carry the messages.
    meter.run_until(cut_at + 4 + SECONDS + 1)
    took_ms = meter.median_ms(first, cut_at + 4, cut_at + 4 + SECONDS)
    report.measured(f"{slow.name} is slow: a message [ms]", round(took_ms, 1))
    report.measured(f"{slow.name} is slow: longest pause [ms]", round(1000 * meter.longest_s(first, cut_at, cut_at + 4 + SECONDS)))
    lab.heal()
    for node in lab.nodes:
        slow.set_delay(node, 0)
    meter.check_unshaken(report)
    meter.stream.stop()
    return took_ms


def body(lab, report):
    install_programs(lab)
    arrays = [Volume(lab, "nbd", 64 << 20, name, can_lag=True) for name in "ab"]
    for array in arrays:
        array.create()
        for node in lab.nodes:
            array.attach(node)
            node.run(["ln", "-s", array.path(node), f"/run/{array.name}"])
    for node in lab.nodes:
        typed(node, "setup", "--volume", "/run/a", "--volume", "/run/b", "--seconds", "0", "--apply")
    first_ms, second_ms = (message_ms(lab, report, array) for array in arrays)
    report.check(first_ms <= 2 * second_ms, f"a slow first array costs {first_ms:.1f} ms, and a slow second one {second_ms:.1f} ms")


run("slow_array", body, kind=DefaultLab, nodes=3)
