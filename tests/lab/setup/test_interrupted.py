# SPDX-License-Identifier: BSD-3-Clause
"""Kills a node, or the set-up and then a node, after each step. The other nodes must keep their
quorum, as they would without diskhb, and the same command must then finish the job.

    test_interrupted.py NODES n1|n2|n3|setup [STEP...]   n1 acts for all; the command runs on n2
    test_interrupted.py NODES refusals                   a node is down, or a daemon does not start
    test_interrupted.py 3 reboot                         only n3 has the new file, and boots without network
    test_interrupted.py 3 removal                        no file has the device, and two nodes boot
"""
import re
import sys
import time

import config
from plain_lab import CONF, PlainLab, diskhb
from sandbox import wait_until
from scenario import run
from traps import TRAPS, kill_setup, run_until

NODES, VICTIM = int(sys.argv[1]), sys.argv[2]
# The command before which the set-up stands still, by the step that it has then taken.
STEPS = {"checked": "corosync -t", "configured": "cp -p", "planned": "--now diskhb-quorumd", "quorum": "before-diskhb",
         "written": "--now diskhbd", "voting": "corosync-cfgtool -R", "reloaded": "systemctl enable diskhb-watch"}


def command(lab):
    return ["setup", "--volume", lab.volume.device, "--quorum=last-man-standing", "--seconds", "0", "--apply"]


def losses(node):
    return node.log_text().count("non-primary component")


def survive(lab, report, victim, what):
    others = [node for node in lab.nodes if node is not victim]
    before = [losses(node) for node in others]
    lab.kill(victim)
    for node in others:
        node.run(["rm", "-f", "/run/trap"])
    wait_until(lambda: all(len(node.members()) == len(others) for node in others), 60, "a membership without the node", 0.3)
    wait_until(lambda: all(node.is_quorate() for node in others), 40, "quorum", 0.3)
    time.sleep(2)
    report.check_law([losses(node) for node in others] == before, f"{what}: a remaining node has lost its quorum")


def finish(lab, report, before):
    second = lab.nodes[1]
    wait_until(lambda: all(len(node.members()) == NODES and node.is_quorate() for node in lab.nodes), 90, "all nodes", 0.3)
    for words, wanted in ((command(lab), "^protected: |^degraded: .*stop no other node for"), (["setup", "--remove", "--all", "--apply"], "^done: ")):
        done = diskhb(second, *words)
        report.check(done.returncode == 0 and re.search(wanted, done.stdout, re.M), f"{words[:2]}: {done.stdout}{done.stderr}")
        if "stop no other node" in done.stdout:
            wait_until(lambda: diskhb(second, "status").stdout.startswith("protected: "), 30, "the end of that wait", 1)
    for node in lab.nodes:
        report.check(re.sub("config_version: .*", "", node.log_text(CONF)) == before, f"{node.name}: {node.log_text(CONF)}")


def begin(lab, step, nodes, words=None):
    """Starts the set-up, and returns when these nodes stand still at the step."""
    return run_until(lab.nodes[1], words or command(lab), STEPS[step], nodes)


def watch_minority(report, node):
    for _ in range(35):  # longer than it takes to get the vote
        report.check_law(not node.is_quorate(), "a node without network is quorate beside the others")
        time.sleep(1)


def reboot(lab, report):
    """A reboot puts a file in force that no reload has."""
    *others, last = lab.nodes
    running = begin(lab, "quorum", others)
    wait_until(lambda: "model: disk" in last.log_text(CONF) and "diskhbd" in str(lab.processes(last)), 60, "the file on the last node")
    kill_setup(lab)
    survive(lab, report, last, "the first death")
    running.communicate(timeout=150)
    lab.cut(last.name)
    lab.boot(last)
    watch_minority(report, last)
    lab.heal()
    wait_until(lambda: all(len(node.members()) == NODES and node.is_quorate() for node in lab.nodes), 90, "all nodes", 0.3)
    survive(lab, report, last, "the second death")
    lab.boot(last)


def removal(lab, report):
    """The node that is left still counts the device; the two that boot do not."""
    *others, last = lab.nodes
    report.check(diskhb(lab.nodes[1], *command(lab)).returncode == 0, "the set-up has failed")
    running = begin(lab, "voting", lab.nodes, ["setup", "--remove", "--all", "--apply"])
    kill_setup(lab)
    running.communicate(timeout=150)
    report.check("has not finished" in diskhb(last, "status").stdout, "the status misses the unfinished removal")
    for node in others:
        lab.kill(node)
    lab.cut(last.name)
    wait_until(lambda: len(last.members()) == 1, 60, "the last node to be alone", 0.3)
    for node in others:
        node.run(["rm", "-f", "/run/trap"])
        lab.boot(node)
    wait_until(lambda: all(node.is_quorate() for node in others), 60, "quorum without the device", 0.3)
    watch_minority(report, last)
    last.run(["rm", "-f", "/run/trap"])
    lab.heal()
    wait_until(lambda: all(len(node.members()) == NODES for node in lab.nodes), 90, "all nodes", 0.3)
    done = diskhb(lab.nodes[1], "setup", "--remove", "--all", "--apply")
    report.check(done.returncode == 0, f"the removal does not finish: {done.stdout}{done.stderr}")


def interrupt(lab, report, step):
    running = begin(lab, step, lab.nodes)
    if VICTIM == "setup":
        kill_setup(lab)
    victim = lab.nodes[-1] if VICTIM == "setup" else lab.node(VICTIM)
    survive(lab, report, victim, step)
    report.measured("the command says", running.communicate(timeout=150)[0].decode().strip().rpartition("\n")[2])
    victim.run(["rm", "-f", "/run/trap"])
    lab.boot(victim)


def refusals(lab, report):
    first, last = lab.nodes[0], lab.nodes[-1]
    files = [node.log_text(CONF) for node in lab.nodes]

    def refused(code, says):
        done = diskhb(first, *command(lab))
        report.measured("the command says", done.stderr.strip())
        report.check(done.returncode == code and says in done.stderr, f"exit code {done.returncode}: {done.stdout}{done.stderr}")
        for node in lab.nodes:
            wait_until(lambda: not any("diskhb setup" in line for line in lab.processes(node).values()), 30, "the end of the set-up")
        report.check([node.log_text(CONF) for node in lab.nodes] == files, "corosync.conf has changed")
        report.check(not any(node.log_text("/etc/diskhb/diskhb.toml") for node in lab.nodes), "diskhb.toml is left")

    before = losses(first)
    last.end_process("corosync")
    wait_until(lambda: len(first.members()) == NODES - 1, 60, "a membership without the node")
    refused(10, f"{last.name} is not a member")
    last.start_corosync()
    lab.wait_whole(60)
    last.run(["sh", "-c", f"truncate -s 64M /run/other && mount --bind /run/other {lab.volume.device}"])
    refused(4, "map the same LUN to every node")
    last.run(["umount", lab.volume.device])
    last.run(["mv", "/etc/systemd/system/diskhb-quorumd.service", "/run/"])
    refused(1, "the files are as before")
    last.run(["mv", "/run/diskhb-quorumd.service", "/etc/systemd/system/"])
    report.check_law(losses(first) == before, "a refused set-up has cost quorum")


def body(lab, report):
    lab.install()
    before = re.sub("config_version: .*", "", lab.nodes[0].log_text(CONF))
    if VICTIM == "refusals":
        refusals(lab, report)
        finish(lab, report, before)
        return
    for node in lab.nodes:
        node.run(["sh", "-ec", TRAPS])
    if VICTIM in ("reboot", "removal"):
        (reboot if VICTIM == "reboot" else removal)(lab, report)
        finish(lab, report, before)
        return
    for step in sys.argv[3:] or STEPS:
        report.step(f"{VICTIM} is killed at the step '{step}'")
        interrupt(lab, report, step)
        finish(lab, report, before)
        if report.problems:
            return


PLAIN = config.corosync_conf(range(1, NODES + 1), False, {"config_version": 7, **dict.fromkeys(config.TIMERS, 0)})
PLAIN = re.sub(r"    interface \{.*?\}\n|    wait_for_all: 1\n", "", PLAIN.partition("system {")[0], flags=re.S)
run(f"setup_interrupted_{NODES}_{VICTIM}", body, kind=PlainLab, conf=PLAIN, nodes=NODES)
