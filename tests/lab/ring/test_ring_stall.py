# SPDX-License-Identifier: BSD-3-Clause
"""The volume stalls for a while under a cluster that runs on the ring alone, like a disk array that
changes paths.

If the stall is shorter than the timeouts of knet and totem, it must only delay messages. Frames
that waited during the stall are old and must be dropped: knet mistakes very old packets for new
ones (libknet/host.c, _seq_num_lookup), and a burst of them harms totem.
"""
from scenario import RATE, run, settle, wait_link
from stream import Stream

STALLS = 3
STALL_S = 2


def expired(lab):
    """Number of frames on all nodes that were dropped because they were too old."""
    return sum(counters["dropped_expired_send"] + counters["dropped_expired_receive"]
               for counters in (node.ring_counters() for node in lab.nodes))


def ring_stall(lab, report):
    settle(lab)
    lab.cut("all")
    wait_link(lab, 0, False, 10)
    stream = Stream(lab, rate=RATE, size=1024).start()
    stream.run_for(3)
    ring_downs, expired_before = lab.downs(1), expired(lab)
    for number in range(1, STALLS + 1):
        report.step(f"the volume hangs for {STALL_S} s ({number} of {STALLS})")
        lab.volume_fault("hang")
        stream.run_for(STALL_S)
        lab.volume_fault("heal")
        stream.run_for(5)
    flaps, dropped = lab.downs(1) - ring_downs, expired(lab) - expired_before
    verdict = stream.stop()
    report.measured("old frames dropped", dropped)
    report.check(dropped > 0, "nothing became old: the stall was none")
    report.measured("how often the ring's links went down", flaps)
    report.check(flaps == 0, f"the ring's links went down {flaps} times")
    report.check_undisturbed(verdict)
    # Totem resends a lost token after the token timeout / (retransmits + 0.2), at worst twice.
    report.expect_gap(verdict, STALL_S * 1000 + 1500)
    lab.heal()
    wait_link(lab, 0, True, 30)


run("ring_stall", ring_stall, volume="nbd")
