# SPDX-License-Identifier: BSD-3-Clause
"""A new Corosync without network does not join over the ring. The file has only max_on_ring_s, which acts as
services = "close"."""
import signal
import time

from fault_lab import FaultLab, require_paths
from scenario import run, settle, token_ms


def arrival(lab, report):
    require_paths(lab)
    for has_hung in (True, False):
        restart_without_network(lab, report, has_hung)


def restart_without_network(lab, report, has_hung):
    lonely = lab.nodes[0]
    settle(lab)
    report.step(f"{lonely.name} is cut off, and its Corosync restarts at once")
    lab.cut(lonely.name)
    if has_hung:  # so that a call of diskhbd still waits when the new Corosync is there
        lonely.send_signal("corosync", signal.SIGSTOP)
        time.sleep(0.5)
    lonely.end_process("corosync", signal.SIGKILL if has_hung else signal.SIGTERM)
    lonely.start_corosync()
    until = time.monotonic() + 4 * token_ms(lab) / 1000
    while time.monotonic() < until:
        report.check_law(not lonely.is_quorate(), f"{lonely.name} has joined, although nothing shows that clients reach it")
        time.sleep(0.5)
    lab.heal()
    lab.wait_whole(90)


run("faults_arrival", arrival, kind=FaultLab, path_keys="max_on_ring_s = 3600\n")
