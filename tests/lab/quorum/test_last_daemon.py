# SPDX-License-Identifier: BSD-3-Clause
"""Last man standing: two of three nodes die, and then the diskhb-quorumd of the last node is
killed. The daemon is restarted as systemd would do it, and continues with its grant. The node must
be quorate all the time.
"""
import signal
import time

from quorum_scenario import hold, run_quorum, times
from sandbox import wait_until

# systemd's RestartSec in ha-configs/units/diskhb-quorumd.service.
RESTART_S = 1


def is_voting(node):
    """Whether the node's daemon has the grant again."""
    return bool(node.quorumd_status().get("grant"))


def last_daemon(case):
    last, *others = case.lab.nodes
    for dead in others:
        alive = [node for node in case.lab.nodes if node.is_up("corosync") and node is not dead]
        since_ns = time.monotonic_ns()
        dead.kill()
        took_ms = case.wait_winner(alive, since_ns)
        case.report.step(f"{dead.name} died, quorate again after {took_ms:.0f} ms")
    for number in range(times(3)):
        # Varies the time between the last poll of the device and the kill.
        hold(1 + 1.3 * number)
        wait_until(lambda: last.quorumd_status()["grant"]["kept"], 30, "the grant to be kept")
        since_ns = time.monotonic_ns()
        last.end_process("diskhb-quorumd", signal.SIGKILL)
        hold(RESTART_S)
        last.start_quorumd()
        # Waits until votequorum would have given up on the quorum device if no daemon had polled
        # it.
        hold(case.lab.quorum.timing("timeout") / 1000 + 3)
        states = [state for state in case.watch.history(last) if state.at_ns >= since_ns]
        case.report.check(is_voting(last), "the daemon has no grant")
        case.report.check(all(state.quorate and state.votes for state in states),
                          f"quorum or vote was lost: {states}")
        case.check_states([last], [])
    case.report.step("killed and started again, quorate all the time")


run_quorum("quorum_last_daemon", last_daemon, nodes=3,
           quorum={"mode": "last-man-standing", "timings": {}})
