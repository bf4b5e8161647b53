# SPDX-License-Identifier: BSD-3-Clause
"""Network and volume both fail: the cluster splits, as it would without diskhb, and merges after
healing."""
from sandbox import wait_until
from scenario import RATE, run, settle
from stream import Stream


def split(lab, report):
    settle(lab)
    report.step("network and volume go")
    lab.volume_fault("eio")
    lab.cut("all")
    wait_until(lambda: all(node.members() == [node.id] for node in lab.nodes), 60,
               "every node to be alone", 0.2)
    report.step("every node is alone")
    quorate = [node.name for node in lab.nodes if node.is_quorate()]
    report.check_law(len(quorate) < 2, f"the lone nodes {quorate} are quorate")
    report.check(not quorate, "a lone node is quorate")
    lab.heal()
    lab.volume_fault("heal")
    lab.wait_whole(90)
    report.step("healed: all are together, quorate, on both links")
    stream = Stream(lab, rate=RATE, size=1024).start()
    stream.run_for(5)
    verdict = stream.stop()
    report.check_undisturbed(verdict, "after the merge")


run("split", split, volume="nbd")
