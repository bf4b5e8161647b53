# SPDX-License-Identifier: BSD-3-Clause
"""The host of node 1 is half broken while the ring carries the cluster. programs/host_faults.cpp
stands in for its kernel.

    test_host_faults.py slewed_clock
"""
import sys

from scenario import RATE, run, wait_link
from stream import Stream

# The default of chrony's maxslewrate.
SLEW_PPM = 83_333


def restart_with(lab, **environment):
    """Restarts diskhbd on node 1 with the library and these variables."""
    node = lab.nodes[0]
    node.end_process("diskhbd")
    environment["LD_PRELOAD"] = lab.binary("tests/lab/libhost_faults.so")
    environment["ASAN_OPTIONS"] = "verify_asan_link_order=0"
    node.start_diskhbd(["env", *(f"{name}={value}" for name, value in environment.items())])
    lab.wait_whole(60)
    return node


def expired(lab):
    """Number of frames on all nodes that were dropped because they seemed too old."""
    return sum(counters["dropped_expired_send"] + counters["dropped_expired_receive"]
               for counters in (node.ring_counters() for node in lab.nodes))


def slewed_clock(lab, report):
    for ppm in (SLEW_PPM, -SLEW_PPM):
        report.step(f"the clock of n1 is slewed by {ppm} ppm")
        restart_with(lab, FAULT_SLEW_PPM=ppm)
        lab.cut("all")
        wait_link(lab, 0, False, 30)
        stream = Stream(lab, rate=RATE, size=256).start()
        before = expired(lab)
        stream.run_for(8)
        dropped = expired(lab) - before
        verdict = stream.stop()
        report.measured("frames dropped as expired", dropped)
        report.check(dropped == 0, f"{dropped} frames were dropped as expired")
        report.check_unshaken(verdict)
        report.check_exact(verdict)
        lab.heal()
        wait_link(lab, 0, True, 30)


run(sys.argv[1], {"slewed_clock": slewed_clock}[sys.argv[1]], nodes=2, volume="tmpfs")
