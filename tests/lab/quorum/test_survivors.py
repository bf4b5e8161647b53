# SPDX-License-Identifier: BSD-3-Clause
"""A node dies, or its Corosync hangs while its daemon runs. The other nodes must have the vote within
the stated time, and never lose quorum. After a death in a membership that is quorate by its nodes,
they must not stand still much longer than a control: the same cluster without a quorum device.

    test_survivors.py NODES              with short timers, once for the holder and once for another node
    test_survivors.py NODES setup [RUNS] with a ring and the timers that `diskhb setup` writes; 5 runs
"""
import signal
import sys
import time

from lab import Lab
from quorum import TIMINGS
from quorum_scenario import FORMING_MS, WHOLE_S, detection_ms, hold, patience_s, run_quorum, times
from sandbox import wait_until
from watch import Watch

NODES = int(sys.argv[1])
IS_AS_SET_UP = sys.argv[2:3] == ["setup"]
RUNS = int(sys.argv[3]) if sys.argv[3:] else 5 if IS_AS_SET_UP else times(1)
# How much longer than the control the survivors of a death may stand still.
EXTRA_MS = 3000
# What `diskhb setup` writes beside the token that it chooses for a ring.
SETUP_SYNC_MS = {2: 16000, 3: 28000, 5: 31000}


def standstill_ms(watch, nodes, since_ns, limit_ms):
    """Time until the last of these nodes has reported their membership, which ends its sync phase."""
    ids = tuple(node.id for node in nodes)
    states = [watch.wait(node, lambda state: state.quorate and state.members == ids, since_ns,
                         patience_s(limit_ms), f"quorate as {ids}") for node in nodes]
    return (max(state.at_ns for state in states) - since_ns) / 1e6


def choose(case, is_holder):
    """Waits until every node could take over; returns the victim and the others."""
    wait_until(lambda: all(each["state"] == "running" for each in case.lab.nodes[0].quorumd_status()["nodes"]),
               patience_s(case.take_ms), "all daemons to be running", 0.5)
    holder = case.wait_holder()
    victim = holder if is_holder else [node for node in case.lab.nodes if node is not holder][-1]
    return victim, [node for node in case.lab.nodes if node is not victim]


def expect_vote(case, what, survivors, since_ns):
    took_ms = standstill_ms(case.watch, survivors, since_ns, case.recovery_max_ms)
    case.note(f"standstill, {what}", took_ms)
    case.report.expect_within(what, took_ms, case.recovery_max_ms)
    # A vote that came in time may still be undone by a late message.
    hold(case.lab.quorum.timing("drop") / 1000)
    case.report.check(all(node.device().votes for node in survivors), f"{what}: a survivor has no vote")
    return took_ms


def death(case, control, is_holder):
    what = f"death of {'the holder' if is_holder else 'another node'}"
    victim, survivors = choose(case, is_holder)
    since_ns = time.monotonic_ns()
    victim.kill()
    twin = control.lab.node(victim.name)
    twin_ns = time.monotonic_ns()
    twin.kill()
    took_ms = expect_vote(case, what, survivors, since_ns)
    victim.boot()
    control_ms = standstill_ms(control, [node for node in control.lab.nodes if node is not twin], twin_ns,
                               case.recovery_max_ms)
    case.note("standstill of the control", control_ms)
    case.note("longer than the control", took_ms - control_ms)
    case.report.expect_within("longer than the control", took_ms - control_ms, EXTRA_MS,
                              since_ns / 1e9, since_ns / 1e9 + took_ms / 1000)
    twin.boot()
    control.lab.wait_whole(WHOLE_S)
    case.heal()
    case.check_always_quorate(survivors, since_ns)
    case.check_one_quorate(since_ns)


def hang(case, is_holder):
    what = f"hang of {'the holder' if is_holder else 'another node'}"
    victim, survivors = choose(case, is_holder)
    since_ns = time.monotonic_ns()
    victim.was_frozen = True
    victim.send_signal("corosync", signal.SIGSTOP)
    expect_vote(case, what, survivors, since_ns)
    status = victim.quorumd_status()
    case.report.check(status["vote"]["state"] == "no", f"{victim.name} shows the vote {status['vote']}")
    victim.send_signal("corosync", signal.SIGCONT)
    noticed_ns = time.monotonic_ns() + (detection_ms(case.lab) + FORMING_MS) * 1e6
    wait_until(lambda: len(case.watch.state(survivors[0]).members) == NODES, WHOLE_S, "the return", 0.2)
    case.heal()
    case.check_always_quorate(survivors, since_ns)
    case.check_one_quorate(since_ns, noticed_ns=noticed_ns, syncing_ms=detection_ms(case.lab))


def body(case):
    lab = case.lab
    case.report.measured("stated time [ms]", case.recovery_max_ms)
    with Lab(directory=lab.dir + "-control", nodes=NODES, ring=lab.ring, volume="tmpfs", timers=lab.timers) as twins:
        control = Watch(twins)
        for number in range(RUNS):
            for is_holder in (True, False):
                case.report.step(f"run {number + 1} of {RUNS}, {'the holder' if is_holder else 'another node'}")
                death(case, control, is_holder)
                hang(case, is_holder)


if IS_AS_SET_UP:
    run_quorum(f"quorum_survivors_{NODES}_setup", body, nodes=NODES, ring=True, volume="tmpfs", timers={},
               quorum={"kind": "ring", "timings": {"timeout": 5000, "sync_timeout": SETUP_SYNC_MS[NODES]}})
else:
    run_quorum(f"quorum_survivors_{NODES}", body, nodes=NODES, quorum={"timings": {**TIMINGS, "sync_timeout": 8000}})
