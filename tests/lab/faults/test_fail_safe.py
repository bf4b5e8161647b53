# SPDX-License-Identifier: BSD-3-Clause
"""While copies make up for a port that loses packets, something else happens. A control with the same port runs beside.

    test_fail_safe.py kill|stop|volume|flood|join [ROUNDS [PERCENT]]
    test_fail_safe.py rate [MINUTES]

kill, stop: SIGKILL or SIGSTOP for diskhbd, on each node in turn. volume: the node's requests hang. ROUNDS: 2, or 5
with DISKHB_SOAK=1. The cluster must be no worse off than the control, and the copies must resume afterwards.

Without copies, knet drops a link whenever chance takes some pings in a row, so one spell of loss cannot tell which cluster forms
more memberships. The first three cases compare the sums of eight spells. Two more rounds leave nothing to chance: in one all
pings pass, and in the other none. `rate` is a measurement, with diskhbd dead for 8 minutes.
"""
import functools
import os
import signal
import sys
import time

from fault_lab import DefaultFaultLab
from meter import GrantWatch, Meter
from sandbox import wait_until
from scenario import SOAK, run, settle

BLOW_S = 8  # longer than the token
RESUMES_WITHIN_S = 30
SPELLS = 8
PING_BYTES = 88  # with the UDP header, AES and SHA-256
SPREAD = 0.1  # of the time, between two runs of the control


def kill(lab, _control, node):
    node.end_process("diskhbd", signal.SIGKILL)
    yield
    lab.start_diskhbd(node)


def stop(_lab, _control, node):
    node.send_signal("diskhbd", signal.SIGSTOP)
    yield
    node.send_signal("diskhbd", signal.SIGCONT)


def volume(lab, _control, node):
    lab.volume_fault("hang", [node])
    yield
    lab.volume_fault("heal", [node])


def flood(lab, control, node):
    senders = [node, control.node(node.name)]
    for each in senders:
        each.start_process("flood", [lab.binary("tests/lab/cpg_stream"), "--group", "flood", "--members", "1", "--flood", "--size", "16384"])
    yield
    for each in senders:
        each.end_process("flood", signal.SIGKILL)


def join(lab, control, _node):
    for each in (lab, control):
        each.nodes[-1].end_process("corosync", signal.SIGKILL)
        each.nodes[-1].start_corosync()
    yield
    wait_until(lambda: all(len(node.members()) == len(lab.nodes) for node in lab.nodes), RESUMES_WITHIN_S, "the node to join")


def runs_freely(meter):
    began = time.monotonic()
    meter.run_until(began + 2)
    return meter.longest_s(meter.lab.nodes[1], began, began + 2) < 0.3


def start_meters(lab, control):
    nodes = 2 if blow is join else None
    return [Meter(each, watch=watch_of, nodes=each.nodes[:nodes]) for each in (lab, control)]


def spell_of_loss(lab, control, report, spell):
    """Returns the numbers of new memberships."""
    ours, theirs = meters = start_meters(lab, control)
    began, sums = time.monotonic(), [0, 0]
    for each in (lab, control):
        each.lose("n1", percent)
    for number in range(spell * rounds, (spell + 1) * rounds):
        wait_until(lambda: runs_freely(ours), RESUMES_WITHIN_S, "copies to carry the cluster")
        since, node = time.monotonic(), lab.nodes[number % len(lab.nodes)]
        for _ in blow(lab, control, node):
            ours.run_until(since + BLOW_S)
        times = [each.standstill_s(each.lab.nodes[1], since, since + BLOW_S) for each in meters]
        report.measured(f"round {number + 1}: standstill with diskhb, without [s]", f"{times[0]:.1f}, {times[1]:.1f}")
        sums = [one + other for one, other in zip(sums, times)]
    wait_until(lambda: runs_freely(ours), RESUMES_WITHIN_S, "copies to carry the cluster again")
    report.check(sums[0] <= sums[1] + SPREAD * rounds * BLOW_S, f"a standstill of {sums[0]:.1f} s, but of {sums[1]:.1f} s in the control")
    report.check_law(ours.kept_quorum(lab.nodes[1], began) or not theirs.kept_quorum(control.nodes[1], began), "n2 has lost quorum")
    report.measured("new memberships before the repair", [each.new_memberships(each.lab.nodes[1]) for each in meters])
    control.stop_dropping()
    verdict = ours.stream.stop()
    if not ours.missed(lab.nodes[1], began) & set(ours.stream.nodes):
        report.check_exact(verdict)
    lab.stop_dropping()
    time.sleep(BLOW_S)  # the duplicates have completed our last membership, and the repair completes the control's
    return [each.new_memberships(each.lab.nodes[1]) for each in meters]


def keep_links(lab, report):
    ours = Meter(lab, watch=watch_of)
    lab.drop("n1", f"udp length > {PING_BYTES} numgen random mod 100 < {percent}")
    wait_until(lambda: runs_freely(ours), RESUMES_WITHIN_S, "copies to carry the cluster")
    for _ in blow(lab, None, lab.nodes[0]):
        ours.stream.run_for(BLOW_S)
    wait_until(lambda: runs_freely(ours), RESUMES_WITHIN_S, "copies to carry the cluster again")
    ours.check_unshaken(report)
    report.check_exact(ours.stream.stop())
    lab.stop_dropping()


def lose_links(lab, control, report):
    meters = start_meters(lab, control)
    since, seconds = time.monotonic(), 2 * BLOW_S
    for _ in blow(lab, control, lab.nodes[0]):
        for each in (lab, control):
            each.drop("n1", "")
        meters[0].run_until(since + seconds)
        counts = compare_standstill(meters, since, seconds, report)
    report.check(counts[0] <= counts[1] == 1, "after the loss of the links, more new memberships than in the control")
    report.check_law(meters[0].kept_quorum(lab.nodes[1], since), "n2 has lost quorum")


def compare_standstill(meters, since, seconds, report):
    """Returns the numbers of new memberships."""
    times = [round(each.standstill_s(each.lab.nodes[1], since, since + seconds), 1) for each in meters]
    counts = [each.new_memberships(each.lab.nodes[1]) for each in meters]
    report.measured("with lost links: standstill [s], and new memberships", f"{times}, {counts}")
    report.check(times[0] <= times[1] + SPREAD * seconds, "a longer standstill than in the control")
    return counts


def rate(lab, control, report):
    lab.nodes[0].end_process("diskhbd", signal.SIGKILL)
    meters = [Meter(each, watch=lambda _: None) for each in (lab, control)]
    for each in meters:
        each.lab.witnesses.remove(each.stream)  # in so long a time, the control loses messages too
        each.lab.lose("n1", percent)
    since, seconds = time.monotonic(), 60 * (int(sys.argv[2]) if len(sys.argv) > 2 else 8)
    meters[0].run_until(since + seconds)
    compare_standstill(meters, since, seconds, report)
    report.measured("longest pause [s]", [round(each.longest_s(each.lab.nodes[1], since, since + seconds)) for each in meters])


def beside_control(trial, lab, *arguments):
    """Each trial has a new control, since one that has lost packets may not recover."""
    with DefaultFaultLab(f"fail_safe_control-{os.getpid()}") as control:
        settle(control)  # or else knet would keep its young links, and drop only those of the older cluster
        return trial(lab, control, *arguments)


def fail_safe(lab, report):
    lab.set_up(say=lambda _: None)
    if blow is rate:
        beside_control(rate, lab, report)
        return
    counts = [beside_control(spell_of_loss, lab, report, spell) for spell in range(SPELLS if ends_copies else 1)]
    report.measured("new memberships with diskhb, without", counts)
    ours, theirs = map(sum, zip(*counts))
    report.check(ours <= max(theirs, 2 * rounds * (blow is join)), "more new memberships than in the control")
    if ends_copies:
        keep_links(lab, report)
        beside_control(lose_links, lab, report)


blow = {each.__name__: each for each in (kill, stop, volume, flood, join, rate)}[sys.argv[1]]
watch_of = functools.cache(GrantWatch)
ends_copies = blow in (kill, stop, volume)
rounds = int(sys.argv[2]) if len(sys.argv) > 2 else 5 if SOAK else 2
percent = int(sys.argv[3]) if len(sys.argv) > 3 else 10
run(f"faults_fail_safe_{sys.argv[1]}", fail_safe, kind=DefaultFaultLab, volume="nbd" if blow is volume else "file")
