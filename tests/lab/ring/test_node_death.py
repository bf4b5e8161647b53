# SPDX-License-Identifier: BSD-3-Clause
"""A node dies while the cluster runs on the ring alone: the others detect it and continue."""
import signal
import time

from sandbox import wait_until
from scenario import RATE, TOLERANCE, run, settle, token_ms, wait_link
from stream import Stream


def node_death(lab, report):
    settle(lab)
    lab.cut("all")
    wait_link(lab, 0, False, 10)
    stream = Stream(lab, rate=RATE, size=1024).start()
    stream.run_for(3)
    dead, rest = lab.nodes[2], lab.nodes[:2]
    report.step(f"{dead.name} dies")
    died_at = time.monotonic()
    dead.end_process("corosync", signal.SIGKILL)
    dead.end_process("diskhbd", signal.SIGKILL)
    # Totem waits for the token, then for the consensus of the remaining nodes (1.2 times the token
    # timeout), then forms the new membership over the ring.
    expected_ms = 2.2 * token_ms(lab) + 5000
    alive = [node.id for node in rest]
    wait_until(lambda: all(node.members() == alive for node in rest), TOLERANCE * expected_ms / 1000 + 10,
               "a membership without the dead node", 0.1)
    report.expect_within("death detected after", (time.monotonic() - died_at) * 1000, expected_ms)
    report.check(all(node.is_quorate() for node in rest), "the rest have lost quorum")
    before = [stream.received(node) for node in rest]
    stream.run_for(3)
    report.check(all(stream.received(node) > count + 2 * RATE for node, count in zip(rest, before)),
                 "the rest do not go on")
    stream.stop()
    verdict = stream.verdict(receivers=set(alive), senders=set(alive))
    report.check_exact(verdict, "among the rest")
    report.measured("membership changes", verdict["membership_changes"])
    report.check(verdict["membership_changes"] == 1, "not exactly one membership change")
    report.check(verdict["quorum_losses"] == 0, "quorum was lost")


run("node_death", node_death)
