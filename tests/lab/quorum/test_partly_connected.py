# SPDX-License-Identifier: BSD-3-Clause
"""n1 has no ring and n3 no network, but both reach n2. Corosync then forms a new membership after each
consensus timeout, and each lasts only an instant. n3 must report that it has lost quorum, although
its quorum device has no decision in any of these memberships.

Afterwards the device must again make Corosync wait for its vote: a last node keeps quorum.
"""
import time

from quorum_scenario import detection_ms, run_quorum
from sandbox import wait_until


def body(case):
    lab = case.lab
    first, second, last = lab.nodes
    first.end_process("diskhbd")
    wait_until(lambda: not lab.is_connected(last, 1, first), 30, "the ring to n1 to be down")
    since_ns = time.monotonic_ns()
    lab.cut(last.name)
    # Many of the memberships end before Corosync has even asked the device.
    limit_ms = 12 * detection_ms(lab) + lab.quorum.timing("sync_timeout")
    lost = case.watch.wait(last, lambda state: not state.quorate, since_ns, limit_ms / 1000, "inquorate")
    case.note("n3 without quorum after", (lost.at_ns - since_ns) / 1e6)
    first.start_diskhbd()
    case.heal()
    since_ns = time.monotonic_ns()
    for node in (first, second):
        node.end_process("diskhb-quorumd")
    for node in (first, second):
        node.end_process("corosync")
    case.wait_winner([last], since_ns)
    gaps = [state for state in case.watch.history(last) if state.at_ns > since_ns and not state.quorate]
    case.report.check(not gaps, f"n3 lost quorum when the others left: {gaps}")


run_quorum("quorum_partly_connected", body, nodes=3, ring=True, volume="tmpfs", quorum={})
