# SPDX-License-Identifier: BSD-3-Clause
"""Floods the ring with CPG messages while the network is cut: knet's pings must not wait behind
them.

knet declares a link down if its pings take longer than their timeout. If they waited in a queue
behind the flood, the cluster would lose its last link. With encryption, pings cannot be
distinguished from the flood, and only short queues help.

test_flood.py [encrypted]
"""
import subprocess
import sys

from scenario import run, settle, wait_link
from stream import Stream

SECONDS = 30
SIZE = 1024
ENCRYPTED = sys.argv[1:] == ["encrypted"]


def flood(lab, report):
    settle(lab)
    lab.cut("all")
    wait_link(lab, 0, False, 10)
    downs = lab.downs(1)
    stream = Stream(lab, size=SIZE, flood=True, drain_seconds=60).start()
    report.step(f"flood over the ring for {SECONDS} s")
    pings = []
    while stream.age() < SECONDS:
        pings.append(lab.nodes[0].ring_ping(2, 5))
        stream.run_for(0.2)
    verdict = stream.stop()
    report.measured("messages a second", round(verdict["sent"] / verdict["seconds"]))
    sent, received = (sum(ping[key] for ping in pings) for key in ("sent", "received"))
    report.measured("ring pings, answered", f"{sent}, {received}")
    report.check(received == sent, f"{sent - received} pings over the ring were not answered")
    report.expect_within("longest ping over the ring, which must not wait behind the flood",
                         max(ping["max_us"] for ping in pings) / 1000,
                         lab.timers["link1_ping_timeout"] / 4, stream.started_at)
    flaps = lab.downs(1) - downs
    report.measured("how often the ring's links went down", flaps)
    report.check(flaps == 0, f"the ring's links went down {flaps} times")
    report.check_undisturbed(verdict)
    lab.heal()
    wait_link(lab, 0, True, 30)


if not ENCRYPTED and "enforce_encryption" in subprocess.getoutput("corosync -v"):
    print("this Corosync does not run without encryption")
    sys.exit(77)
run("flood_encrypted" if ENCRYPTED else "flood", flood, encrypted=ENCRYPTED)
