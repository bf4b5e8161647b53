# SPDX-License-Identifier: BSD-3-Clause
"""Changes the mode of the quorum disk to and fro. At each step, the command is killed, and a node loses its
power and boots. The others must keep their quorum, and the same command must finish the job.

    test_modes.py NODES [STEP...]
"""
import sys
import time

from living import TOML, LivingLab, put, quorum_losses, shell, typed, wait_for_status
from plain_lab import CONF
from sandbox import wait_until
from scenario import run
from traps import TRAPS, kill_setup, run_until, wait_trapped

NODES = int(sys.argv[1])
STOP, START, RELOAD = "stop diskhb-quorumd", "--now diskhb-quorumd", "corosync-cfgtool -R"
# The commands that lead to a step; the job stands before the last.
STEPS = {"checked": ["cp -p"], "unwritten": [RELOAD], "removed": [STOP], "configured": [STOP, "cp -p"], "planned": [START],
         "voting": ["before-diskhb"], "written": [START, RELOAD], "reloaded": ["enable diskhb-watch"]}


def interrupt(lab, report, words, traps):
    *others, last = lab.nodes
    before = list(map(quorum_losses, others))
    running = run_until(others[0], words, traps[0], lab.nodes)
    for trap in traps[1:]:
        for node in lab.nodes:
            put(node, "/run/trap", trap)
        time.sleep(0.5)
        for node in lab.nodes:
            node.run(["rm", "/run/trapped"])
        wait_trapped(trap, lab.nodes)
    kill_setup(lab)
    running.communicate(timeout=150)
    lab.kill(last)
    for node in lab.nodes:
        node.run(["rm", "/run/trap"])
    wait_until(lambda: all(len(node.members()) == NODES - 1 and node.is_quorate() for node in others), 90, "the others to go on", 0.3)
    lab.boot(last)
    wait_until(lambda: all(len(node.members()) == NODES and node.is_quorate() for node in lab.nodes), 90, "all nodes", 0.3)
    report.check_law(list(map(quorum_losses, others)) == before, "a remaining node has lost its quorum")


def body(lab, report):
    first = lab.nodes[0]
    lab.install()
    lab.set_up("--quorum=tie-breaker")
    typed(first, "setup", "--quorum", "--apply", says="Nothing was changed")
    for node in lab.nodes:
        shell(node, f"echo 'tie_breaker = \"highest\"' >>{TOML}" + TRAPS)
    for number, step in enumerate(sys.argv[2:] or STEPS):
        mode = ("last-man-standing", "tie-breaker")[number % 2]
        report.step(f"to {mode}, killed at the step '{step}'")
        words = ["setup", f"--quorum={mode}", "--apply"]
        interrupt(lab, report, words, STEPS[step])
        typed(first, *words)
        wait_for_status(first)
        shown = {(node.quorumd_status()["mode"], node.quorumd_status()["device_votes"]) for node in lab.nodes}
        report.check(shown == {(mode, 1 if number % 2 else NODES - 1)} and "highest" in first.log_text(TOML), f"the nodes have {shown}")
    typed(first, "setup", "--quorum=none", "--apply", says="protected: cluster")
    report.check("device" not in first.log_text(CONF) and ("two_node: 1" in first.log_text(CONF)) == (NODES == 2), first.log_text(CONF))
    lab.reboot_in_turn(report, lab.nodes)


run(f"setup_modes_{NODES}", body, kind=LivingLab, nodes=NODES)
