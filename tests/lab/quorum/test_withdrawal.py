# SPDX-License-Identifier: BSD-3-Clause
"""Withdraws a vote while Corosync has lost its token. votequorum accepts the "no" at once, but
continues to count the vote until its next membership. No other node may get the vote before that.

Nodes 1 and 2 are the quorate partition. Corosync of node 2 is killed, which loses the token, and
just after that diskhb-quorumd of node 1 is stopped. Node 2 starts again without a network, long before
node 1 has a new membership, and waits for the vote.
"""
import signal
import time

from quorum_scenario import detection_ms, hold, patience_s, run_quorum, times
from sandbox import wait_until

# Time for n1 to pass on a token that n2 has sent just before its death. With that token, n1 could
# still deliver its "no".
LAST_TOKEN_S = 0.3


def withdrawal(case):
    one, two, three = case.lab.nodes
    for _ in range(times(2)):
        cut_ns = time.monotonic_ns()
        three.end_process("diskhb-quorumd")
        three.end_process("corosync")
        case.wait_winner([one, two], cut_ns)
        case.report.step("the token is lost, and n1 withdraws its vote")
        since_ns = time.monotonic_ns()
        two.end_process("corosync", signal.SIGKILL)
        hold(LAST_TOKEN_S)
        one.send_signal("diskhb-quorumd", signal.SIGTERM)
        case.lab.cut("n2")
        wait_until(lambda: not two.is_up("diskhb-quorumd"), 20, "the end of diskhb-quorumd on n2")
        two.start_corosync()
        two.start_quorumd()
        gained = case.watch.wait(two, lambda state: state.quorate and one.id not in state.members, since_ns,
                                 patience_s(case.limit_ms), "quorate")
        left = case.watch.wait(one, lambda state: not state.quorate, since_ns, 15, "inquorate")
        case.note("n1 counts without its vote after", (left.at_ns - since_ns) / 1e6)
        case.note("n2 has the vote after", (gained.at_ns - since_ns) / 1e6)
        case.report.check_law(gained.at_ns > left.earliest_ns,
                              f"n2 got the vote {(left.at_ns - gained.at_ns) / 1e6:.0f} ms before n1 "
                              "counted without it")
        case.report.check(left.at_ns - since_ns > detection_ms(case.lab) / 3 * 1e6,
                          "the token was not lost")
        hold(1)
        case.check_states([two], [one])
        wait_until(lambda: not one.is_up("diskhb-quorumd"), 20, "the end of diskhb-quorumd on n1")
        log = one.log_text("/var/log/diskhb-quorumd.log")
        case.report.check("the grant and the vote have been released" in log.splitlines()[-1],
                          "n1 has ended without a farewell")
        case.check_one_quorate(since_ns, noticed_ns=since_ns)
        three.start_corosync()
        three.start_quorumd()
        one.start_quorumd()
        case.heal()


run_quorum("quorum_withdrawal", withdrawal, nodes=3, quorum={"mode": "last-man-standing"}, timers={"token": 2500})
