# SPDX-License-Identifier: BSD-3-Clause
"""Faults and repairs that must not cost the healthy nodes their vote, and one that must not give two.

    test_half_broken.py NAME        NAME is a key of CASES, at the end of this file
"""
import signal
import sys
import time

from quorum import TIMINGS
from quorum_scenario import detection_ms, hold, patience_s, run_quorum
from sandbox import wait_until
from volume_sets import another_volume, change_step, write_volumes

DAEMON = "diskhb-quorumd"
LOG = "/var/log/diskhb-quorumd.log"
# RestartSec in ha-configs/units/diskhb-quorumd.service.
RESTART_S = 1


def leave_alone(case):
    """Kills all nodes but the first at once; returns that one when it is quorate."""
    last, *others = case.lab.nodes
    wait_until(lambda: last.quorumd_status()["nodes"][0]["state"] == "running", 30, "the daemon to run", 0.2)
    since_ns = time.monotonic_ns()
    for node in others:
        node.kill()
    case.wait_winner([last], since_ns)
    return last


def restart(node, number=signal.SIGTERM):
    node.end_process(DAEMON, number)
    hold(RESTART_S)
    node.start_quorumd()


def expect_vote(case, node, what):
    """Waits for the vote of a daemon that has just been started."""
    began = time.monotonic()
    limit_ms = case.recovery_max_ms + 3000  # beside absent nodes, it waits 3 s before it registers
    wait_until(lambda: node.device().votes, patience_s(limit_ms), f"the vote of {node.name}", 0.2)
    case.report.expect_within(what, (time.monotonic() - began) * 1000, limit_ms)


def wait_volume(node, volume, is_ok):
    def shown():
        return [each["state"] == "ok" for each in node.quorumd_status()["volumes"] if each["path"] == volume.path(node)]
    wait_until(lambda: shown() == [is_ok], 30, f"{volume.name} to be {'ok' if is_ok else 'lost'} on {node.name}", 0.2)


def volume_returns(case):
    """A volume returns with the last blocks of two dead nodes; then a blank one is added."""
    volumes = case.lab.quorum.volumes
    volumes[1].fault(case.lab.nodes[0], "eio")
    hold(1)
    last = leave_alone(case)
    since_ns = time.monotonic_ns()
    volumes[1].fault(last, "heal")
    wait_volume(last, volumes[1], True)
    hold(4)
    case.check_always_voting([last], since_ns)

    case.report.step("a blank volume is added")
    write_volumes(last, volumes, [*volumes[:2], another_volume(case.lab, "blank")])
    states = [each["state"] for each in change_step(last, "change")["nodes"]]
    case.report.check(states == ["running", "silent", "silent"], f"the nodes are shown as {states}")
    hold(4)
    case.check_always_voting([last], since_ns)


def mismatch_is_kept(case):
    """A daemon has exited because its volumes differ, and is started again after a cut."""
    one, two = case.lab.nodes
    two.end_process(DAEMON)
    write_volumes(two, [another_volume(case.lab, "other")])
    two.start_quorumd()
    wait_until(lambda: not two.is_up(DAEMON), 30, "the daemon with the other volume to end", 0.1)
    two.exit_code(DAEMON)
    since_ns = time.monotonic_ns()
    case.lab.cut("n1|n2")
    case.wait_winner([one], since_ns)
    case.wait_loser([two], since_ns)
    two.start_quorumd()
    hold(case.recovery_max_ms / 1000 + 3)
    case.check_states([one], [two])
    case.check_one_quorate(since_ns)
    case.report.check("when they last met" in two.log_text(LOG), "the daemon does not say why it has no vote")

    case.report.step("the configuration is changed, and still wrong")
    write_volumes(two, [another_volume(case.lab, "third")])
    restart(two)
    hold(8)
    case.check_states([one], [two])

    case.report.step("the configuration is corrected")
    write_volumes(two, case.lab.quorum.volumes)
    restart(two)
    case.heal()


def member_cannot_write(case):
    """A node joins that can only read the volume, and that the other one has never seen write."""
    one, two = case.lab.nodes
    leave_alone(case)
    restart(one)
    expect_vote(case, one, "the vote of the last node after")
    case.lab.quorum.fault("read-only", [two])
    since_ns = time.monotonic_ns()
    two.boot()
    case.watch.wait(one, lambda state: len(state.members) == 2, since_ns, 30, "n2 to join")
    hold(case.take_ms / 1000 + 6)
    case.check_always_quorate([one], since_ns)
    case.report.check(one.device().votes and not two.device().votes, "only n1 must have the vote")
    case.lab.quorum.fault("heal", [two])
    case.heal()


def start_beside_lost_path(case):
    """A daemon starts while another member has lost its path to the volume."""
    one, two = case.lab.nodes
    case.lab.quorum.fault("eio", [two])
    wait_until(lambda: not two.device().votes, 30, "n2 to lose its vote", 0.2)
    restart(one)
    expect_vote(case, one, "the vote of the healthy node after")


def failed_volume_is_replaced(case):
    """One of three volumes has failed, and the daemons were started without it."""
    one, two = case.lab.nodes
    old = case.lab.quorum.volumes
    new = [*old[:2], another_volume(case.lab, "spare")]
    case.lab.quorum.fault("eio", volumes=[old[2]])
    for node in (one, two):
        restart(node)
        expect_vote(case, node, f"the vote of {node.name} after")
    since_ns = time.monotonic_ns()
    for node in (one, two):
        write_volumes(node, old, new)
    change_step(one, "change")
    case.report.step("n2 is started with the change in its file")
    restart(two)
    expect_vote(case, two, "the vote of n2 after")
    change_step(one, "finish")
    for node in (one, two):
        wait_until(lambda at=node: {each["path"] for each in at.quorumd_status()["volumes"]}
                   == {each.path(at) for each in new}, 30, f"{node.name} to use the new volumes", 0.2)
    case.check_always_voting([one], since_ns)


def crash_without_a_volume(case):
    """The daemon of the last node is killed while one of three volumes fails, or hangs."""
    last = leave_alone(case)
    for fault in ("eio", "hang"):
        case.report.step(f"one volume: {fault}")
        case.lab.quorum.fault(fault, [last], case.lab.quorum.volumes[1:2])
        wait_until(lambda: (last.quorumd_status().get("grant") or {}).get("kept"), 60, "the grant to be kept", 0.2)
        since_ns = time.monotonic_ns()
        if fault == "eio":
            last.end_process(DAEMON, signal.SIGKILL)
        else:
            # A process with a request in the hanging volume could not end.
            case.lab.quorum.fault("heal", [last])
            last.end_process(DAEMON, signal.SIGKILL)
            case.lab.quorum.fault(fault, [last], case.lab.quorum.volumes[1:2])
        hold(RESTART_S)
        last.start_quorumd()
        hold(case.lab.quorum.timing("timeout") / 1000 + 2)
        case.check_always_voting([last], since_ns)
    case.lab.quorum.fault("heal", [last])


def crash_in_sync_phase(case):
    """After a death, a survivor's daemon is killed while Corosync waits for its answer."""
    one, two, three = case.lab.nodes
    hold(case.take_ms / 1000)
    since_ns = time.monotonic_ns()
    two.kill()
    case.watch.wait(one, lambda state: state.is_syncing(), since_ns, 30, "a sync phase")
    restart(one, signal.SIGKILL)
    case.wait_winner([one, three], since_ns)
    case.check_always_quorate([one, three], since_ns)


def restart_without_token(case):
    """A daemon without a vote is stopped and started while Corosync waits for the lost token."""
    _, two = case.lab.nodes
    case.lab.quorum.fault("eio", [two])
    wait_until(lambda: not two.device().votes, 30, "n2 to lose its vote", 0.2)
    hold(detection_ms(case.lab) / 1000 + 1)  # until the vote cannot count any longer
    since_ns = time.monotonic_ns()
    case.lab.cut("n1|n2")
    two.end_process(DAEMON)
    case.lab.quorum.fault("heal", [two])
    two.start_quorumd()
    case.report.measured("started again after [ms]", (time.monotonic_ns() - since_ns) // 1_000_000)
    case.watch.wait(two, lambda state: state.members == (two.id,), since_ns, 60, "alone")
    hold(6)
    case.report.check(two.is_up(DAEMON) and two.device().alive, f"n2 has no device: {two.log_tail(LOG, 3)}")


def settings_change_at_sync(case):
    """Corosync's settings change just before a sync phase, during which cmap does not answer."""
    one, two = case.lab.nodes
    # The daemon reads the settings 200 ms after the last change, which is the last before the phase.
    one.start_process("changes", ["sh", "-c", "while :; do corosync-cmapctl -s quorum.device.note str $(date +%N); "
                                              "sleep 0.05; done"])
    hold(case.take_ms / 1000)
    since_ns = time.monotonic_ns()
    case.lab.cut("n1|n2")
    case.wait_winner([one], since_ns)
    case.wait_loser([two], since_ns)
    case.check_always_quorate([one], since_ns)


def late_consensus(case):
    """A node is cut off, and its daemon freezes so late that its Corosync waits for it, still quorate.
    A death makes the others need a second round of consensus, so that the node looks long dead."""
    one, two, three, four = case.lab.nodes
    hold(case.take_ms / 1000)
    since_ns = time.monotonic_ns()
    case.lab.cut("n1,n2,n3|n4")
    hold(6.3)  # of 7.8 s of token and consensus
    four.send_signal(DAEMON, signal.SIGSTOP)
    three.kill()
    case.wait_winner([one, two], since_ns, extra_ms=6300)
    case.wait_loser([four], since_ns)
    case.check_one_quorate(since_ns)


def slow_death(case):
    """The holder's Corosync hangs, and its node dies when the others begin their sync phase."""
    hold(case.take_ms / 1000)
    holder = case.wait_holder()
    survivors = [node for node in case.lab.nodes if node is not holder]
    since_ns = time.monotonic_ns()
    holder.was_frozen = True
    holder.send_signal("corosync", signal.SIGSTOP)
    hold(detection_ms(case.lab) / 1000 - 0.3)
    holder.kill()
    case.wait_winner(survivors, since_ns, extra_ms=detection_ms(case.lab))
    case.check_always_quorate(survivors, since_ns)


ONE, THREE = {"kind": "nbd"}, {"kind": "nbd", "volumes": 3}
CASES = {
    "volume_returns": (volume_returns, {"nodes": 3, "quorum": THREE}),
    "mismatch_is_kept": (mismatch_is_kept, {"nodes": 2, "quorum": {}}),
    "member_cannot_write": (member_cannot_write, {"nodes": 2, "quorum": ONE}),
    "start_beside_lost_path": (start_beside_lost_path, {"nodes": 2, "quorum": ONE}),
    "failed_volume_is_replaced": (failed_volume_is_replaced, {"nodes": 2, "quorum": THREE}),
    "crash_without_a_volume": (crash_without_a_volume,
                               {"nodes": 2, "quorum": {**THREE, "timings": {"timeout": 5000, "sync_timeout": 15000}}}),
    "crash_in_sync_phase": (crash_in_sync_phase, {"nodes": 3, "quorum": {}}),
    # sync_timeout_ample() of these timeouts
    "slow_death": (slow_death, {"nodes": 3, "quorum": {"timings": {**TIMINGS, "sync_timeout": 12000}}}),
    "restart_without_token": (restart_without_token, {"nodes": 2, "quorum": ONE, "timers": {"token": 5000}}),
    "settings_change_at_sync": (settings_change_at_sync,
                                {"nodes": 2, "quorum": {"timings": {**TIMINGS, "sync_timeout": 30000}}}),
    "late_consensus": (late_consensus, {"nodes": 4, "timers": {"token": 1500, "consensus": 5000},
                                        "quorum": {"timings": {**TIMINGS, "timeout": 4000, "sync_timeout": 12000}}}),
}
scenario, options = CASES[sys.argv[1]]
run_quorum(f"quorum_{sys.argv[1]}", scenario, **options)
