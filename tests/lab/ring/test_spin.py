# SPDX-License-Identifier: BSD-3-Clause
"""A client on one node floods the ring, and repeats each refused message at once, as Corosync's
cpgbench does. Corosync has real-time priority, as on a real node, and the lab has two processors.
Ordinary threads then get hardly any processor time, but the ring must hold.

test_spin.py file|tmpfs|loop [control]

control: with realtime = false, the flood must hold up the messages; otherwise the test proves nothing.
"""
import os
import subprocess
import sys

from scenario import SOAK, run, wait_link
from stream import Stream

VOLUME = sys.argv[1]
IS_CONTROL = sys.argv[2:] == ["control"]
SIZES = (64, 1024, 16384, 262144)
SECONDS = 15 if SOAK else 3
WRITE_MS = 50
HELD_UP_MS = 100


def spin(lab, report):
    report.check(all(node.ring_status()["realtime"] != IS_CONTROL for node in lab.nodes), "diskhbd has the wrong scheduling")
    ttl_ms = lab.nodes[0].ring_status()["ttl_ms"]
    report.check(ttl_ms == (2000 if VOLUME == "loop" else 1000), f"the default of ttl_ms is {ttl_ms}")
    lab.cut("all")
    wait_link(lab, 0, False, 20)
    downs = lab.downs(1)
    gaps_ms = []
    # Only the sender is in the flood's group; this stream checks what the other nodes receive.
    witness = None if IS_CONTROL else Stream(lab, rate=10, size=64).start()
    for size in SIZES:
        report.step(f"messages of {size} B for {SECONDS} s")
        stream = Stream(lab, size=size, flood=True, spin=True, nodes=lab.nodes[:1], group=f"spin{size}").start()
        stream.run_for(SECONDS)
        verdict = stream.stop()
        report.measured("messages a second, longest gap [ms]",
                        f"{verdict['sent'] / verdict['seconds']:.0f}, {verdict['longest_gap_ms']}")
        gaps_ms.append(verdict["longest_gap_ms"])
        if not IS_CONTROL:
            report.check_undisturbed(verdict)
    write_ms = max(node.ring_status()["write_latency_us_p99"] for node in lab.nodes) / 1000
    if IS_CONTROL:
        report.measured("writes, p99 [ms]", f"{write_ms:.0f}")
        report.check(max(gaps_ms) > HELD_UP_MS, "the flood does not hold up ordinary threads")
        return
    verdict = witness.stop()
    report.check_undisturbed(verdict)
    report.expect_within("writes, p99", write_ms, WRITE_MS, report.began)
    flaps = lab.downs(1) - downs
    report.check(flaps == 0, f"the ring's links went down {flaps} times")


processors = sorted(os.sched_getaffinity(0))[:2]
if len(processors) < 2 or subprocess.run(["chrt", "--rr", "99", "true"], check=False).returncode != 0:
    print("needs two processors, and the permission for real-time scheduling")
    sys.exit(77)
os.sched_setaffinity(0, processors)
run("_".join(["spin", *sys.argv[1:]]), spin, volume=VOLUME, realtime=True,
    ring_options="[process]\nrealtime = false\n" if IS_CONTROL else "")
