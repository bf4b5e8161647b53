# SPDX-License-Identifier: BSD-3-Clause
"""Both nodes tell of a fencing by Pacemaker: in the journal, the episodes and the metrics.

    test_fencings.py restart    the unit restarts before the result, and diskhbd after it
    test_fencings.py failing    the device fails at first
"""
import os
import signal
import sys
import time

import systemd
from action_watch import ActionWatch, boot_fenced
from sandbox import wait_until
from scenario import run, settle
from service_lab import ServiceLab

# The device fails while /run/fails exists, and waits while /run/slow does.
DEVICE = "sed -i 's,off | reboot),& [ ! -e /run/fails ] || exit 1; while [ -e /run/slow ]; do sleep 0.2; done;,' /usr/sbin/fence_lab"


def begin(lab):
    """Returns the node with the address, the other one, and the watches of both."""
    watches = {node.name: ActionWatch(node) for node in lab.nodes}
    home, other = lab.active(), lab.passive()
    lab.pacemaker.any_node = lambda: other
    other.run(["sh", "-ec", DEVICE])
    lab.set_up(say=lambda _: None)
    for watch in watches.values():
        watch.follow_unit()
    settle(lab)
    return home, other, watches


def expect_fenced_node_to_learn(lab, report, home, watches):
    """It has the fencing of the other node's record, at the same time, and raises no second alarm."""
    there, here = watches[lab.active().name], watches[home.name]
    boot_fenced(lab, home, here.follow_unit)
    heard = wait_until(lambda: here.episodes("fencing", end="over"), 60, "the fenced node to learn of it", 0.5)
    seen = there.episodes("fencing", end="over")
    report.check(len(heard) == len(seen) == 1 and abs(heard[0]["ended_ms"] - seen[0]["ended_ms"]) < 1000, f"{heard} is not {seen}")
    for watch in watches.values():
        shown = watch.metric("fenced_timestamp_seconds", home, "not_ours")
        report.check(abs(shown - seen[0]["ended_ms"] / 1000) < 1, f"{watch.node.name} has the fencing at {shown}")
        report.check(watch.metric("fencing", home) == 0, f"{watch.node.name} still awaits the fencing")
    report.check(not here.texts("node_fenced") and len(there.texts("node_fenced")) == 1, "the fencing was not logged exactly once")
    report.check(not here.errors(), f"the fenced node has logged {here.errors()}")


def restart(lab, report):
    home, other, watches = begin(lab)
    there = watches[other.name]
    other.run(["touch", "/run/slow"])
    lab.switch_off(home)
    pending = wait_until(lambda: there.episodes("fencing", end=None), 60, "the request", 0.5)[0]
    report.check((pending["node"], pending["others"], pending["reason"]) == (home.id, [other.id], "not_ours"), f"the request is {pending}")
    report.check(there.metric("fencing", home) == 1, "the metrics miss the request")

    report.step("the unit restarts before the result, and diskhbd after it")
    os.kill(*systemd.attributes_pids(lab, other), signal.SIGKILL)
    other.run(["rm", "/run/slow"])
    wait_until(lambda: lab.active() is other and lab.is_served(), 30, "the address to move")
    other.run(["systemctl", "stop", "diskhbd"])
    lab.start_diskhbd(other)
    wait_until(lambda: other.daemon_status().get("rings"), 20, "diskhbd")
    wait_until(lambda: there.episodes("fencing", end="over"), 30, "the fencing to end", 0.5)
    report.check([each["id"] for each in there.episodes("fencing")] == [pending["id"]], f"the fencings are {there.episodes('fencing')}")
    counts = [len(there.texts(event)) for event in ("fencing_requested", "node_fenced", "fencing_failed")]
    report.check(counts == [1, 1, 0] and not there.errors(), f"the journal has {there.messages}")
    expect_fenced_node_to_learn(lab, report, home, watches)


def failing(lab, report):
    home, other, watches = begin(lab)
    there = watches[other.name]
    other.run(["stonith_admin", "--unfence", home.name])
    time.sleep(2)
    report.check(not any(each.episodes("fencing") or each.texts("fencing_requested") for each in watches.values()), "an unfencing was told")

    other.run(["touch", "/run/fails"])
    lab.switch_off(home)
    wait_until(lambda: there.texts("fencing_failed"), 60, "a fencing to fail", 0.2)
    other.run(["rm", "/run/fails"])
    wait_until(lambda: lab.active() is other and there.episodes("fencing", end="over"), 60, "the fencing", 0.5)
    fencings = [(each["node"], each["others"], each["reason"], each.get("end")) for each in there.episodes("fencing")]
    report.check(sorted(fencings) == [(home.id, [other.id], "not_ours", end) for end in ("failed", "over")], f"the fencings are {fencings}")
    report.check(there.metric("fencing_failed_timestamp_seconds", home) <= there.metric("fenced_timestamp_seconds", home), "it failed last")
    report.check("pacemaker-controld" in there.texts("node_fenced")[0], f"the journal has {there.messages}")
    expect_fenced_node_to_learn(lab, report, home, watches)


run(f"fencings_{sys.argv[1]}", {"restart": restart, "failing": failing}[sys.argv[1]], kind=ServiceLab, nodes=2)
