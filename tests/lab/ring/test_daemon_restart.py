# SPDX-License-Identifier: BSD-3-Clause
"""Kills and restarts one diskhbd, then suspends another, while the network is up.

The network link must not be affected; the ring must recover by itself and carry the cluster.
"""
import signal

from scenario import RATE, check_recovered, run, settle, wait_link
from stream import Stream


def daemon_restart(lab, report):
    stream = Stream(lab, rate=RATE, size=1024).start()
    settle(lab, stream)
    network_downs = lab.downs(0)
    victim = lab.nodes[1]
    report.step(f"diskhbd of {victim.name} is killed")
    victim.end_process("diskhbd", signal.SIGKILL)
    wait_link(lab, 1, False, 20, [victim])
    report.step("and started again")
    victim.start_diskhbd()
    wait_link(lab, 1, True, 30)

    report.step("diskhbd of n1 is suspended")
    lab.nodes[0].send_signal("diskhbd", signal.SIGSTOP)
    wait_link(lab, 1, False, 60, [lab.nodes[0]])
    stream.run_for(2)
    report.step("and goes on")
    lab.nodes[0].send_signal("diskhbd", signal.SIGCONT)
    wait_link(lab, 1, True, 30)
    check_recovered(lab, report, stream, network_downs)


run("daemon_restart", daemon_restart)
