# SPDX-License-Identifier: BSD-3-Clause
"""Kills or freezes diskhb-quorumd of the quorate partition: its node loses the vote within
quorum.device.timeout, and the other partition gets it only after that, and by an override.

    test_daemon.py           the network is already split
    test_daemon.py at-once   the network splits at the same moment. Then Corosync waits for
                                    the daemon in its sync phase, until the daemon is restarted or
                                    quorum.device.sync_timeout has passed. Meanwhile Corosync
                                    reports nothing: its last report of quorum remains valid, but it
                                    delivers no messages
"""
import signal
import sys
import time

from quorum import TIMINGS
from quorum_scenario import (FORMING_MS, SYNCING_MS, detection_ms, hold, patience_s,
                             run_quorum, times)

# quorum_watch polls the device every 20 ms. On a busy machine, it may notice a change later.
SLACK_MS = 100
# systemd's RestartSec in ha-configs/units/diskhb-quorumd.service.
RESTART_S = 1


def stop_daemon(node, number):
    """Kills or freezes the node's daemon; returns the time just before that."""
    since_ns = time.monotonic_ns()
    if number % 2 == 0:
        node.end_process("diskhb-quorumd", signal.SIGKILL)
    else:
        node.send_signal("diskhb-quorumd", signal.SIGSTOP)
    return since_ns


def start_daemon(node, number):
    """Restarts a killed daemon, or resumes a frozen one."""
    if number % 2 == 0:
        node.start_quorumd()
    else:
        node.send_signal("diskhb-quorumd", signal.SIGCONT)


def without_daemon(case, number):
    one, other = case.lab.nodes
    timeout_ms = case.lab.quorum.timing("timeout")
    cut_ns = time.monotonic_ns()
    case.lab.cut(f"{one.name}|{other.name}")
    case.wait_winner([one], cut_ns)
    case.wait_loser([other], cut_ns)
    case.report.step(f"split; {one.name} is quorate; its diskhb-quorumd "
                     + ("is killed" if number % 2 == 0 else "stands still"))
    since_ns = stop_daemon(one, number)
    lost = case.watch.wait(one, lambda state: not state.votes, since_ns, 30, "no vote")
    took_ms = (lost.at_ns - since_ns) / 1e6
    case.note("vote gone after", took_ms)
    case.report.check(took_ms <= timeout_ms + SLACK_MS,
                      f"{one.name} had the vote for {took_ms:.0f} ms after its daemon, longer than "
                      f"quorum.device.timeout = {timeout_ms} ms")
    hold(case.take_ms / 1000)
    case.report.check_law(not case.watch.state(other).quorate, f"{other.name} has quorum, although {one.name} ran last")
    other.run([case.lab.binary("bin/diskhb"), "quorum", "override", "--powered-off", one.name, "--apply", "--json"], timeout_s=120)
    gained = case.watch.wait(other, lambda state: state.quorate, since_ns,
                             patience_s(case.limit_ms), "quorate")
    left = case.watch.wait(one, lambda state: not state.quorate, since_ns, 1, "inquorate")
    case.note("the other partition has the vote after", (gained.at_ns - since_ns) / 1e6)
    case.note("that is after the loss of the first by", (gained.at_ns - left.at_ns) / 1e6)
    case.report.check_law(gained.at_ns > left.earliest_ns, "the second partition got the vote early")
    start_daemon(one, number)
    hold(2)
    case.check_states([other], [one])
    case.heal()
    # The network was cut long before since_ns, so every node has already detected the cut.
    case.check_one_quorate(since_ns, noticed_ns=since_ns)


def daemon_gone(case):
    for number in range(times(2)):
        without_daemon(case, number)


def at_once(case):
    for number in range(times(2)):
        one = case.wait_holder()
        other = next(node for node in case.lab.nodes if node is not one)
        is_killed = number % 2 == 0
        case.report.step(f"{one.name} loses the network, and its diskhb-quorumd "
                         + ("is killed, and started again as by systemd" if is_killed
                            else "stands still"))
        since_ns = stop_daemon(one, number)
        case.lab.cut("all")
        if is_killed:
            hold(RESTART_S)
            start_daemon(one, number)
        # A restarted daemon first watches its slot for `drop`. The other node may have to wait
        # that much longer for the grant.
        extra_ms = (1000 * RESTART_S + case.lab.quorum.timing("drop")) if is_killed else 0
        case.wait_winner([other], since_ns, extra_ms)
        # A running daemon votes "no" when the other partition has the vote. For a frozen daemon,
        # Corosync waits until sync_timeout has passed.
        waits_ms = 0 if is_killed else case.lab.quorum.timing("sync_timeout")
        lost = case.watch.wait(one, lambda state: not state.quorate and state.members == (one.id,),
                               since_ns, 60, "inquorate")
        took_ms = (lost.at_ns - since_ns) / 1e6
        limit_ms = SYNCING_MS + (case.limit_ms + extra_ms if is_killed
                                 else detection_ms(case.lab) + FORMING_MS + waits_ms)
        case.note(f"{'restarted' if is_killed else 'frozen'} daemon: quorum of its node gone after",
                  took_ms)
        case.report.check(took_ms <= limit_ms, f"{one.name} was quorate for {took_ms:.0f} ms, more "
                          f"than {limit_ms:.0f} ms")
        if not is_killed:
            start_daemon(one, number)
        hold(2)
        case.check_states([other], [one])
        case.heal()
        case.check_one_quorate(since_ns, syncing_ms=waits_ms or SYNCING_MS)


if "at-once" in sys.argv:
    # The sync phase must begin before votequorum detects the missing daemon.
    run_quorum("quorum_daemon_at_once", at_once, nodes=2, timers={"token": 1000},
               quorum={"timings": {**TIMINGS, "timeout": 6000, "sync_timeout": 8000}})
else:
    run_quorum("quorum_daemon", daemon_gone, nodes=2, quorum={"mode": "tie-breaker"})
