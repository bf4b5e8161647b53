# SPDX-License-Identifier: BSD-3-Clause
"""A node that stops, dies or starts is no lost network and no lost ring.

After the README's set-up, Corosync and whole nodes are stopped, killed and started. Meanwhile each
answer of diskhb verdict must be healthy, and neither diskhbd nor the watch and its hook may raise
an alarm. At the end a real cut must raise one. The argument is the number of nodes; default 2.
"""
import re
import signal
import sys
import time

from installed import DefaultLab
from sandbox import wait_until
from scenario import BACKOFF_S, run, wait_link

HEALTHY = {"verdict=ok", "storage=1", "network=1", "on-ring=0", "spare=1", "health=green", "degraded=0"}
ALARMS = r"network-lost|on-ring|ring-lost|cut-off"
VERDICTS = "/var/log/verdicts.log"
EVENTS = "/dev/shm/events.log"  # the sandbox of the watch may write there
HOOK = f'#!/bin/sh\necho "$DISKHB_EVENT $DISKHB_EVENT_NODES" >>{EVENTS}\n'
# The command fails while Corosync does not run. A node that is down gives no answer that counts.
SAMPLER = """
while sleep 0.3; do
    [ ! -e /run/down ] && lines=$(diskhb verdict --attributes 2>/dev/null) && [ ! -e /run/down ] && echo $lines
done
"""
# The watch names the priority of each line if it takes its output for the journal.
AS_JOURNAL = 'exec env JOURNAL_STREAM="$(stat -L -c %d:%i /proc/$$/fd/2)" "$@"'
ERROR = r"(?m)^(?:<[0-3]>|\S+ \S+ (?:error|critical): ).*"


class Cluster:
    """Starts and stops the nodes, and reads what they have told since the last look."""

    def __init__(self, lab, report):
        self.lab, self.report = lab, report
        self.read = {}
        for node in lab.nodes:
            node.run(["sh", "-c", 'printf %s "$0" >/run/hook; chmod 755 /run/hook', HOOK])
            node.run(["systemctl", "stop", "diskhb-watch", "diskhbd"])
            self.start_daemons(node)
        self.settle()
        for node in lab.nodes:
            node.start_process("verdicts", ["sh", "-c", SAMPLER])
            for log in ("/var/log/diskhbd.log", "/var/log/diskhb-watch.log", EVENTS):
                self.news(node, log)

    def start_daemons(self, node):
        node.start_process("diskhbd", [self.lab.binary("bin/diskhbd")])
        wait_until(lambda: node.daemon_status().get("rings"), 30, f"diskhbd on {node.name}")
        node.start_process("diskhb-watch", ["sh", "-c", AS_JOURNAL, "sh", self.lab.binary("bin/diskhb"),
                                            "watch", "--serve", "--exec", "/run/hook"])

    def end(self, node, number):
        """Shuts the node down in the order of its units, or lets it die."""
        node.run(["touch", "/run/down"])
        if number == signal.SIGKILL:
            self.lab.cut(node.name)  # a dead host sends no ICMP errors
            node.kill()
        for name in ("diskhb-watch", "corosync", "diskhbd"):
            if name in node.pids:
                node.end_process(name, number)
        node.run(["sh", "-c", "ip link delete dhb0; rm -rf /run/diskhb/* /run/corosync.pid"])

    def boot(self, node):
        self.lab.heal()
        self.start_daemons(node)
        node.start_corosync()
        node.run(["rm", "/run/down"])

    def settle(self):
        self.lab.wait_whole(90)
        time.sleep(2)

    def wait_for_loss_of(self, gone):
        rest = [node for node in self.lab.nodes if node is not gone]
        wait_until(lambda: all(gone.id not in node.members() for node in rest), 60, f"a membership without {gone.name}", 1)
        wait_until(lambda: not any(link["connected"] for node in rest for link in node.links()[gone.id].values()),
                   90, f"knet to lose {gone.name}", 1)
        time.sleep(2)

    def news(self, node, log):
        text = node.log_text(log)
        text = text[:text.rfind("\n") + 1]
        begin, self.read[node, log] = self.read.get((node, log), 0), len(text)
        return text[begin:]

    def check_calm(self, what):
        count = 0
        for node in self.lab.nodes:
            verdicts = self.news(node, VERDICTS).splitlines()
            count += len(verdicts)
            self.report.check(verdicts, f"{what}: {node.name} has given no verdict")
            wrong = [line for line in verdicts if not HEALTHY <= set(line.split())]
            wrong += re.findall(ERROR, self.news(node, "/var/log/diskhbd.log") + self.news(node, "/var/log/diskhb-watch.log"))
            events = self.news(node, EVENTS)
            self.report.check("members" in events or "corosync-back" in events, f"{what}: the hook of {node.name} has not run")
            wrong += re.findall(ALARMS, events)
            self.report.check(not wrong, f"{what}: {node.name} raises {len(wrong)} alarms, such as {wrong[:1] + wrong[-1:]}")
        self.report.step(f"{what}: {count} verdicts")


def real_faults(lab, report, cluster):
    first, last = lab.nodes[0], lab.nodes[-1]
    time.sleep(BACKOFF_S)
    lab.cut(last.name)
    wait_link(lab, 0, False, 30, [last])
    wait_until(lambda: "verdict=network-lost" in last.log_tail(VERDICTS, 1), 10, "the verdict on the cut", 0.3)
    wait_until(lambda: f"network-lost {last.id}" in first.log_text(EVENTS), 10, "the hook", 0.3)
    report.check(re.search(ERROR + "network-lost", cluster.news(first, "/var/log/diskhb-watch.log")), "a cut is no error")
    report.check(re.search(r"(?m)^\S+ \S+ warning: ", cluster.news(first, "/var/log/diskhbd.log")), "diskhbd does not warn of a cut")
    lab.heal()
    cluster.settle()
    last.end_process("diskhbd", signal.SIGKILL)
    wait_until(lambda: {"network=1", "spare=0"} <= set(first.log_tail(VERDICTS, 1).split()), 40, "the verdict on a lost ring", 0.5)
    wait_until(lambda: f"ring-lost {last.id}" in first.log_text(EVENTS), 10, "the hook", 0.3)


def no_alarm(lab, report):
    lab.set_up(say=lambda _: None)
    cluster = Cluster(lab, report)
    last = lab.nodes[-1]
    for number, word in ((signal.SIGTERM, "stops"), (signal.SIGKILL, "is killed")):
        last.end_process("corosync", number)
        cluster.wait_for_loss_of(last)
        last.start_corosync()
        cluster.settle()
        cluster.check_calm(f"Corosync {word} and starts")
        cluster.end(last, number)
        cluster.wait_for_loss_of(last)
        cluster.boot(last)
        cluster.settle()
        cluster.check_calm(f"a node {word} and boots")

    for node in lab.nodes:
        node.end_process("corosync")
    lab.nodes[0].start_corosync()
    time.sleep(15)
    for node in lab.nodes[1:]:
        node.start_corosync()
    cluster.settle()
    cluster.check_calm("all stop, and one starts long before the others")
    real_faults(lab, report, cluster)


if __name__ == "__main__":
    run("no_alarm", no_alarm, DefaultLab, nodes=int(sys.argv[1]) if sys.argv[1:] else 2)
