# SPDX-License-Identifier: BSD-3-Clause
"""While the network works, the ring is spare and reads its volume 20 times a second. It is at work
while it carries the cluster, also if the cluster is idle. An idle token does not make it poll hot.

test_spare.py NODES encrypted|plain
"""
import sys
import time

import cost
from sandbox import wait_until
from scenario import SOAK, run, wait_link

SECONDS = 60 if SOAK else 6
TABLE_READS_PER_S = 20
# For the hot polls after the end of a log.
MARGIN = 1.25
WORK_READS_PER_S = 500


def states(nodes, seconds):
    """The values of `slow_polling` that the nodes show during this time."""
    seen, end = [], time.monotonic() + seconds
    while time.monotonic() < end:
        seen += [node.ring_status()["slow_polling"] for node in nodes]
        time.sleep(0.3)
    return seen


def check_spare(report, nodes, what):
    wait_until(lambda: all(node.ring_status()["slow_polling"] for node in nodes), 30, "the ring to be spare", 0.2)
    seen = []
    found, = cost.during(nodes[:1], lambda: seen.extend(states(nodes, SECONDS)))
    rates = [found[name] / found["seconds"] for name in cost.READS]
    report.measured(f"{what}: reads/s of table, logs, superblock", ", ".join(f"{rate:.1f}" for rate in rates))
    report.measured(f"{what}: samples at work", f"{seen.count(False)} of {len(seen)}")
    report.check(rates[0] <= MARGIN * TABLE_READS_PER_S, f"{what}: {rates[0]:.0f} reads of the table a second")
    expired = found["dropped_expired_receive"]
    report.check(expired == 0, f"{what}: {expired} packets expired")


def check_idle_token(lab, report):
    """Keeps the token moving without messages, which Corosync otherwise does only for 30 rotations."""
    for each in lab.nodes:
        each.run(["corosync-cmapctl", "-s", "totem.seqno_unchanged_const", "u32", "3000"])
    samples = [cost.rates(lab.nodes[:1], lambda: time.sleep(0.3)) for _ in range(7)]
    # On a busy machine the token pauses, and the next rotation is hot. So the quietest interval counts.
    reads, tokens = min((each["table_reads"], each["tokens"]) for each in samples[3:])
    report.measured("idle token: reads/s of table, tokens/s", f"{reads:.0f}, {tokens:.0f}")
    report.check(tokens > 10, "the token did not keep moving")
    report.check(reads <= 2 * WORK_READS_PER_S, f"idle token: {reads:.0f} reads of the table a second")


def spare(lab, report):
    check_spare(report, lab.nodes, "network up")
    # The nodes repeat their lists of subnets every 10 s.
    seen = states(lab.nodes[:1], 11)
    report.check(all(seen), f"the ring is at work on a healthy network, in {seen.count(False)} of {len(seen)} samples")
    lab.cut("all")
    wait_link(lab, 0, False, 30)
    wait_until(lambda: not any(node.ring_status()["slow_polling"] for node in lab.nodes), 10, "the ring to be at work", 0.1)
    seen = states(lab.nodes, SECONDS)
    report.measured("network cut: samples spare", f"{seen.count(True)} of {len(seen)}")
    report.check(not any(seen), "the ring is spare while it carries the cluster")
    check_idle_token(lab, report)
    lab.heal()
    wait_link(lab, 0, True, 30)
    lab.nodes[-1].end_process("corosync")
    check_spare(report, lab.nodes, "one Corosync stopped")


NODES, SECRECY = sys.argv[1:]
run(f"spare_{NODES}_{SECRECY}", spare, nodes=int(NODES), slots=max(8, int(NODES)), encrypted=SECRECY == "encrypted",
    timers={} if SOAK else {"knet_pmtud_interval": 4}, ring_options="peers = true\n")
