# SPDX-License-Identifier: BSD-3-Clause
"""The volume fails, hangs and recovers while the network is up, for one node and for all.

The network link must not be affected. The ring recovers by itself, delivers nothing old, and
carries the cluster when the network fails afterwards.
"""
from scenario import RATE, check_recovered, run, settle, wait_link
from stream import Stream

HANG_S = 10


def volume_faults(lab, report):
    stream = Stream(lab, rate=RATE, size=1024).start()
    settle(lab, stream)
    network_downs = lab.downs(0)
    one, others = lab.nodes[1], [lab.nodes[0], lab.nodes[2]]

    report.step(f"the volume fails for {one.name}")
    others_downs = between(others)
    lab.volume_fault("eio", [one])
    wait_link(lab, 1, False, 20, [one])
    lab.volume_fault("heal", [one])
    report.step("healed")
    wait_link(lab, 1, True, 30)
    flaps = between(others) - others_downs
    report.measured("ring between the others went down", flaps)
    report.check(flaps == 0, "one node's failing volume took down the ring between others")

    report.step("the volume fails for all")
    lab.volume_fault("eio")
    wait_link(lab, 1, False, 60)
    report.step(f"and hangs for {HANG_S} s")
    lab.volume_fault("hang")
    stream.run_for(HANG_S)
    report.step("and is healed")
    lab.volume_fault("heal")
    wait_link(lab, 1, True, 30)
    check_recovered(lab, report, stream, network_downs)


def between(nodes):
    """How often the ring's link between two nodes went down."""
    first, second = nodes
    return first.links()[second.id][1]["downs"] + second.links()[first.id][1]["downs"]


run("volume_faults", volume_faults, volume="nbd")
