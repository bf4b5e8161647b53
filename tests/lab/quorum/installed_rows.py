# SPDX-License-Identifier: BSD-3-Clause
"""Plays rows of test_installed.py on one cluster with Corosync's defaults, and prints their seconds.

    installed_rows.py CLUSTER SET-UP ROW...
"""
import json
import os
import pathlib
import re
import signal
import sys
import time
from functools import partial
from itertools import pairwise

from installed import DefaultLab
from plain_lab import CONF, diskhb
from procedure import TIE_BREAKER
from sandbox import wait_until
from scenario import run
from stream import Stream
from watch import Watch

RESULT = "RESULT "
CONTROL, RING, TIES, LAST_MAN = "control", "ring", "tie-breaker", "last-man-standing"
OPTIONS = {RING: [], TIES: [TIE_BREAKER], LAST_MAN: ["--quorum=last-man-standing"]}
# "pair" has no two_node, like two nodes of Proxmox VE.
CLUSTERS = {"2": {"nodes": 2}, "pair": {"nodes": 2, "two_node": False}, "3": {"nodes": 3}, "4": {"nodes": 4}, "5": {"nodes": 5},
            "2-slow": {"nodes": 2, "token_ms": 30000}, "pair-slow": {"nodes": 2, "two_node": False, "token_ms": 30000}}


def without_node(conf, node):
    return re.sub(r" *node \{\s*name: " + node.name + r"\n[^}]*\}\n", "", conf)


class Play:
    """Each row begins in a whole cluster. It returns the seconds for which the cluster was in a wrong state."""

    def __init__(self, lab, report, set_up):
        self.lab, self.report, self.set_up = lab, report, set_up
        self.has_disk = set_up in (TIES, LAST_MAN)
        self.watch = Watch(lab, is_sparing=True)
        if lab.two_node and not self.has_disk:
            lab.witnesses.remove(self.watch)
        *self.others, self.last = lab.nodes

    def seconds(self, nodes, since_ns, quorate=False):
        """The longest time that a running one of these nodes has been with, or without, quorum."""
        def of(states):
            ends = [max(at_ns, since_ns) for at_ns in (*(state.at_ns for state in states), time.monotonic_ns())]
            return sum(end - begin for state, (begin, end) in zip(states, pairwise(ends)) if state.members and state.quorate == quorate)
        return max(of(self.watch.history(node)) for node in nodes) / 1e9

    def formed(self, nodes, since_ns):
        """Waits until these nodes have reported a membership of their own, and returns when that was."""
        ids = tuple(node.id for node in nodes)
        return max(self.watch.wait(node, lambda state: state.members == ids, since_ns, 90, f"in {ids}").at_ns for node in nodes)

    def shut_down(self, *nodes):
        for node in nodes:
            since_ns = time.monotonic_ns()
            self.lab.shut_down(node)
            if rest := [each for each in self.lab.nodes if each.is_up("corosync")]:
                self.formed(rest, since_ns)
                time.sleep(1)

    def is_settled(self):
        status = self.lab.nodes[0].quorumd_status()
        return "nodes" in status and all((node["state"], node["vote"]) == ("running", "yes") for node in status["nodes"])

    def repair(self):
        self.lab.heal()
        self.lab.volume_fault("heal")
        for node in self.lab.nodes:
            self.lab.volume.set_delay(node, 0)
            if not node.is_up("corosync"):
                self.lab.boot(node)
        states = partial(map, self.watch.state, self.lab.nodes)
        wait_until(lambda: all(state.quorate and len(state.members) == len(self.lab.nodes) for state in states()), 90, "a whole cluster", 0.3)
        # Shorter than take_ms with a long token: a clean restart must not wait for that.
        wait_until(lambda: not self.has_disk or self.is_settled(), 60, "the disk's vote on all nodes", 1)

    def boot_stale(self, stale):
        self.shut_down(*reversed(self.lab.nodes))
        since_ns = time.monotonic_ns()
        for node in stale:
            self.lab.boot(node)
        time.sleep(30 if self.has_disk else 8)
        if self.has_disk:
            said = diskhb(stale[0], "status").stdout
            self.report.check(re.search(r"waits for n1( or n2)?, which ran last", said), f"the status does not name n1: {said}")
        return self.seconds(stale, since_ns, quorate=True)

    def stale(self):
        """The nodes that were off first boot first, and must have no quorum."""
        return self.boot_stale(self.lab.nodes[(len(self.lab.nodes) + 1) // 2:])

    def slow(self, cuts):
        """One node's I/O takes 1.2 s. It is cut off, or another node is shut down."""
        self.lab.volume.set_delay(self.last, 1200)
        time.sleep(5)
        since_ns = time.monotonic_ns()
        if cuts:
            self.lab.cut(self.last.name)
            time.sleep(35)
        else:
            self.shut_down(self.others[-1])
        return self.seconds(self.others if cuts else self.others[:-1], since_ns)

    def restart(self):
        """Each node is shut down and started in turn."""
        lost_s = 0
        for node in self.lab.nodes:
            since_ns = time.monotonic_ns()
            self.shut_down(node)
            lost_s += self.seconds([each for each in self.lab.nodes if each is not node], since_ns)
            self.repair()
        return lost_s

    def removed(self):
        """A node leaves the nodelist, and nothing else is edited. A rolling reboot follows. This row comes last."""
        self.shut_down(self.last)
        self.lab.nodes.remove(self.last)
        for node in self.lab.nodes:
            conf = pathlib.Path(node.holder.path(CONF))
            conf.write_text(without_node(conf.read_text(), self.last))
        self.lab.nodes[0].run(["corosync-cfgtool", "-R"])
        time.sleep(2)
        return self.restart()

    def pause(self, survivors=None, seconds=5):
        """With a node down, or all but the survivors, the storage pauses."""
        rest = self.others[:survivors]
        self.shut_down(*reversed(self.lab.nodes[len(rest):]))
        since_ns = time.monotonic_ns()
        self.lab.volume_fault("hang")
        time.sleep(seconds)
        self.lab.volume_fault("heal")
        time.sleep(6)
        return self.seconds(rest, since_ns)

    def lun_lost(self):
        """The LUN is lost, and then a node is shut down."""
        self.lab.volume_fault("eio")
        time.sleep(5)
        if self.set_up != CONTROL:
            said = diskhb(self.last, "setup", "--apply").stderr
            self.report.check("Input/output error; repair the storage" in said, f"the set-up says: {said}")
        status = diskhb(self.last, "status").stdout if self.set_up != CONTROL else ""
        since_ns = time.monotonic_ns()
        self.shut_down(self.last)
        time.sleep(3)
        seconds = self.seconds(self.others, since_ns)
        if self.has_disk:
            self.report.check(("stop no node" in status) == (seconds != 0), f"{seconds} s without quorum after this status: {status}")
        return seconds

    def death(self, lun):
        """The time from a death until the others go on."""
        for node in self.lab.nodes:
            if lun == "slow":
                self.lab.volume.set_delay(node, 1200)
            else:
                self.lab.volume.fault(node, {"sound": "heal", "hung": "hang", "gone": "eio"}[lun])
        time.sleep(4)
        # Messages keep the token moving, so that its timers begin at the death.
        stream = Stream(self.lab, rate=20, nodes=self.others[:1]).start()
        stream.run_for(1)
        since_ns = time.monotonic_ns()
        for name in filter(self.last.is_up, ("corosync", "diskhbd", "diskhb-quorumd", "diskhb-watch")):
            self.last.send_signal(name, signal.SIGKILL)
        took_s = (self.formed(self.others, since_ns) - since_ns) / 1e9
        self.report.check_law(self.seconds(self.others, since_ns) == 0, f"the majority has lost quorum, with a LUN that is {lun}")
        stream.stop()
        self.lab.volume_fault("heal")
        self.lab.shut_down(self.last)
        return took_s

    def halves(self):
        """Without the ring, the cluster splits in two. Exactly one half goes on, without a gap."""
        parts = self.lab.nodes[:len(self.lab.nodes) // 2], self.lab.nodes[len(self.lab.nodes) // 2:]
        for node in self.lab.nodes:
            node.run(["systemctl", "stop", "diskhbd"])
        since_ns = time.monotonic_ns()
        self.lab.cut("|".join(",".join(node.name for node in part) for part in parts))
        for part in parts:
            self.formed(part, since_ns)
        time.sleep(3)
        self.report.check_law(not self.watch.overlaps(since_ns), "both halves were quorate")
        lost_s = self.seconds(parts[0], since_ns)
        for node in self.lab.nodes:
            self.lab.start_diskhbd(node)
        return lost_s

    def give_word(self, node, off, code, says, *options):
        done = diskhb(node, "quorum", "override", "--powered-off", ",".join(each.name for each in off), *options)
        self.report.check(done.returncode == code and says in done.stdout + done.stderr, f"the override: {done}")

    def override(self):
        """Even a majority waits for the node that ran last, until the administrator's word. That is refused while the node writes."""
        count = 1 if self.set_up == LAST_MAN else len(self.lab.nodes) // 2
        heirs, stale = self.lab.nodes[:count], self.lab.nodes[count:]
        wrong_s = self.boot_stale(stale)
        self.give_word(stale[0], self.lab.nodes, 10, "is a member", "--apply")
        heirs[0].run(["systemctl", "start", "diskhb-quorumd"])
        time.sleep(4)
        self.give_word(stale[0], heirs, 10, "still gets new blocks from n1", "--apply")
        heirs[0].run(["systemctl", "stop", "diskhb-quorumd"])
        time.sleep(4)
        self.give_word(stale[0], heirs, 0, "may be lost")
        self.report.check_law(not self.watch.state(stale[0]).quorate, "quorum without --apply")
        self.give_word(stale[0], heirs, 0, '"applied"', "--apply", "--json")
        wait_until(lambda: all(self.watch.state(node).quorate for node in stale), 10, "quorum on all members")
        return wrong_s

    def rescue(self):
        """One node boots without the LUN, and gets quorum by the word. That outlasts the LUN's return."""
        first, *off = self.lab.nodes
        self.lab.volume_fault("eio")
        self.shut_down(*off, first)
        self.lab.boot(first)
        wait_until(lambda: "vote" in first.quorumd_status(), 30, "diskhb-quorumd")
        if self.set_up == TIES and len(off) > 1:
            self.give_word(first, off, 1, "corosync-quorumtool -e 2", "--apply")
            self.report.check_law(not first.is_quorate(), "the override has lowered the expected votes")
            first.run(["corosync-quorumtool", "-e", "2"])
            wait_until(lambda: "expects only 2 votes" in diskhb(first, "status").stdout, 20, "the status to warn", 1)
        self.give_word(first, off, 0, "This node has quorum", "--apply")
        since_ns = time.monotonic_ns()
        self.lab.volume_fault("heal")
        wait_until(lambda: first.quorumd_status()["succession"]["ran_last"] == [first.id], 90, "the record", 1)
        time.sleep(2)
        return self.seconds([first], since_ns + 200_000_000)

    def blank(self):
        """The LUN is zeroed while all nodes are off. One boots, gets quorum by the word, and writes nothing."""
        first, *off = self.lab.nodes
        self.shut_down(*off, first)
        with open(self.lab.hub.path(self.lab.volume.image), "r+b") as image:
            content = image.read()
            zeros = bytes(len(content))
            os.pwrite(image.fileno(), zeros, 0)
            self.lab.boot(first)
            wait_until(lambda: "vote" in first.quorumd_status(), 30, "diskhb-quorumd")
            self.report.check_law(not first.is_quorate(), "quorum by a blank LUN")
            self.give_word(first, off, 0, "This node has quorum", "--apply")
            since_ns = time.monotonic_ns()
            time.sleep(4)
            lost_s = self.seconds([first], since_ns + 200_000_000)
            self.shut_down(first)
            self.report.check_law(os.pread(image.fileno(), len(zeros), 0) == zeros, "the blank LUN was written to")
            os.pwrite(image.fileno(), content, 0)
        return lost_s

    def alone(self):
        """One of two nodes leaves the nodelist, the other reboots, and the first is added again. That needs no command of ours."""
        first = self.lab.nodes[0]
        conf = pathlib.Path(first.holder.path(CONF))
        whole = conf.read_text()

        def expect_protection():
            deadline = time.monotonic() + 40
            while not (said := diskhb(first, "status").stdout).startswith("protected") and time.monotonic() < deadline:
                time.sleep(2)
            self.report.check(said.startswith("protected") and first.is_quorate(), f"the status says: {said}")

        self.shut_down(self.last)
        since_ns = time.monotonic_ns()
        conf.write_text(without_node(whole, self.last))
        first.run(["corosync-cfgtool", "-R"])
        expect_protection()
        lost_s = self.seconds([first], since_ns)
        self.shut_down(first)
        self.lab.boot(first)
        expect_protection()
        plan = diskhb(first, "setup")
        self.report.check("To add a node" in plan.stdout, plan.stdout + plan.stderr)
        conf.write_text(whole)
        first.run(["corosync-cfgtool", "-R"])
        self.repair()
        expect_protection()
        return lost_s


ROWS = {"stale": Play.stale, "slow-stop": partial(Play.slow, cuts=False), "pause": Play.pause,
        "pause-last": partial(Play.pause, survivors=1, seconds=20), "lun-lost": Play.lun_lost,
        **{f"death-{lun}": partial(Play.death, lun=lun) for lun in ("sound", "slow", "hung", "gone")},
        "halves": Play.halves, "override": Play.override, "rescue": Play.rescue, "slow-cut": partial(Play.slow, cuts=True),
        "blank": Play.blank, "alone": Play.alone, "restart": Play.restart, "removed": Play.removed}


def main():
    cluster, set_up, *rows = sys.argv[1:]

    def body(lab, report):
        if set_up != CONTROL:
            lab.set_up(options=OPTIONS[set_up])
        play = Play(lab, report, set_up)
        for row in rows:
            play.repair()
            report.step(f"{row}, at {time.strftime('%T')}")
            print(RESULT + json.dumps({row: ROWS[row](play)}), flush=True)

    run(f"installed-{cluster}-{set_up}", body, kind=DefaultLab, has_faults=True, **CLUSTERS[cluster])


if __name__ == "__main__":
    main()
