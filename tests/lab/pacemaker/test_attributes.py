# SPDX-License-Identifier: BSD-3-Clause
"""diskhb-attributes writes the node attributes, and never interrupts Pacemaker for them. A resource whose start lasts
until the test ends it keeps Pacemaker busy."""
import os
import re
import signal
import socket
import threading
import time

import config
import systemd
from pacemaker import LOG, Pacemaker
from sandbox import wait_until
from scenario import run

DAMPEN_S, INTERVAL_S, PATIENCE_S = 2, 2, 60
NETWORK_LOST, NETWORK_BACK = "b39f8f2bf1c94c509e2f8c85366405d9", "438580afe8e1460aa3ae565849b84087"
GATE = """#!/bin/sh
case $1 in
    meta-data) exec /usr/lib/ocf/resource.d/heartbeat/Dummy meta-data ;;
    start) touch /run/gate.waits; until [ -e /run/gate.open ]; do sleep 0.2; done; mv /run/gate.open /run/gate.runs; rm /run/gate.waits ;;
    stop) rm -f /run/gate.runs ;;
    monitor) [ -e /run/gate.runs ] || exit 7 ;;
esac
"""
# Takes the place of a tool, but only for the unit.
HANGS = '#!/bin/sh\ntouch "/run/hangs.${0##*/}"\nexec sleep 600\n'
MISSING_NODE = '<node id="9" uname="n9"/>'


class Journal:
    """Receives what the unit of a node sends to the journal."""

    def __init__(self, node):
        self.entries = []
        node.run(["mkdir", "-p", "/run/systemd/journal"])
        self.socket = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.socket.bind(node.holder.path("/run/systemd/journal/socket"))
        threading.Thread(target=self._receive, daemon=True).start()
        systemd.follow_attributes(node)

    def _receive(self):
        while True:
            self.entries.append(dict(re.findall(r"^(\w+)=(.*)$", self.socket.recv(65536).decode(errors="replace"), re.MULTILINE)))

    def of(self, message_id):
        return [(each["PRIORITY"], each["SYSLOG_IDENTIFIER"]) for each in self.entries if each.get("MESSAGE_ID") == message_id]


class Story:
    def __init__(self, lab, report):
        self.lab, self.report, self.pacemaker = lab, report, Pacemaker(lab)
        self.first, self.second = lab.nodes

    def wait(self, name, value):
        wanted = {node.name: value for node in self.lab.nodes if value}
        wait_until(lambda: self.pacemaker.written_attributes(f"diskhb-{name}") == wanted, PATIENCE_S, f"diskhb-{name}={value}", 0.5)

    def writes(self):
        """The latency follows the load of the machine."""
        return re.findall(r"Setting (diskhb-(?!latency|alarm)\S+ .*? -> \S+)", self.first.log_text(LOG))

    def make_busy(self):
        self.first.run(["crm_resource", "--resource", "gate", "--meta", "--set-parameter", "target-role", "--parameter-value", "Started"])
        wait_until(lambda: os.path.exists(self.first.holder.path("/run/gate.waits")), PATIENCE_S, "the long start", 0.2)

    def make_idle(self):
        self.first.run(["touch", "/run/gate.open"])
        self.pacemaker.wait_idle()
        self.first.run(["crm_resource", "--resource", "gate", "--meta", "--set-parameter", "target-role", "--parameter-value", "Stopped"])
        wait_until(lambda: not self.pacemaker.where("gate"), PATIENCE_S, "the stop", 0.3)

    def begin(self):
        self.pacemaker.start()
        for node in self.lab.nodes:
            node.run(["sh", "-ec", 'printf %s "$0" >"$1"; chmod 755 "$1"', GATE, "/usr/lib/ocf/resource.d/heartbeat/gate"])
        self.pacemaker.configure(
            "property stonith-enabled=false",
            f"primitive diskhb-ring ocf:diskhb:ring params dampen={DAMPEN_S}s op monitor interval={INTERVAL_S}s timeout=60s",
            "clone diskhb-ring-clone diskhb-ring",
            "primitive gate ocf:heartbeat:gate op start timeout=300s meta target-role=Stopped",
            "location gate-here gate -inf: n2",
            f"alert diskhb-alert /usr/sbin/diskhb-alert select attributes {{ }} to {self.pacemaker.alert_file}")
        self.wait("spare", "1")
        self.wait("peers", "1")

    def standby_writes_nothing(self):
        self.report.step("n2 goes into standby, and comes back")
        before = self.writes()
        for value, nodes in (("on", 1), ("off", 2)):
            self.first.run(["crm_standby", "--node", "n2", "--update", value])
            wait_until(lambda nodes=nodes: len(self.pacemaker.where("diskhb-ring")) == nodes, PATIENCE_S, f"standby={value}", 0.5)
            time.sleep(DAMPEN_S + 4)
        self.report.check(self.writes() == before, f"the standby has written {self.writes()[len(before):]}")
        self.report.check(not self.pacemaker.alerts(), f"alerts without a fault: {self.pacemaker.alerts()}")

    def news_wait(self):
        self.report.step("the network is lost during a long start")
        journal = Journal(self.first)
        self.make_busy()
        before = self.writes()
        self.lab.cut("all")
        wait_until(lambda: journal.of(NETWORK_LOST), PATIENCE_S, "the journal", 0.3)
        time.sleep(2 * (DAMPEN_S + INTERVAL_S))
        self.report.check(self.writes() == before, f"while Pacemaker is busy, the unit has written {self.writes()[len(before):]}")
        self.make_idle()
        self.wait("network", "0")
        self.first.run(["attrd_updater", "--refresh"])
        self.lab.heal("all")
        self.wait("network", "1")
        self.report.check(not self.pacemaker.failures(), f"failed actions: {self.pacemaker.failures()}")
        told = journal.of(NETWORK_LOST), journal.of(NETWORK_BACK)
        self.report.check(told == ([("3", "diskhb-ring")], [("5", "diskhb-ring")]), f"the journal has {told}")
        wait_until(lambda: ("network-back", "n2") in self.pacemaker.alerts(), PATIENCE_S, "the alert that the network of n2 is back", 0.3)
        alerts = [event for event, node in self.pacemaker.alerts() if node == "n2" and event.startswith("network")]
        self.report.check(alerts == ["network-lost", "network-back"], f"the alerts of n2: {alerts}")
        self.report.check("diskhb-alarm" not in self.first.run(["cibadmin", "--query"]).stdout, "the memory of the alert agent is in the CIB")

    def alarm_goes_at_once(self):
        self.report.step("diskhbd is killed during a long start")
        self.make_busy()
        self.second.end_process("diskhbd", signal.SIGKILL)
        wait_until(lambda: self.pacemaker.written_attributes("diskhb-storage").get("n2") == "0", PATIENCE_S, "the lost storage", 0.5)
        self.second.start_diskhbd()
        self.make_idle()
        self.wait("storage", "1")

    def tools_hang(self):
        self.report.step("Pacemaker's tools hang for the unit of n1")
        tools = ("crm_mon", "crmadmin")
        self.first.run(["mkdir", "/run/tools"])
        for tool in tools:
            self.first.run(["sh", "-ec", 'printf %s "$0" >"$1"; chmod 755 "$1"', HANGS, f"/run/tools/{tool}"])
        systemd.restart_attributes(self.first, "PATH=/run/tools:$PATH")
        self.lab.cut("all")
        wait_until(lambda: os.path.exists(self.first.holder.path("/run/hangs.crmadmin")), PATIENCE_S, "the question whether Pacemaker is idle", 0.3)
        # While a node is missing, the unit asks crm_mon whether it awaits a fencing.
        self.first.run(["cibadmin", "--create", "--scope", "nodes", "--xml-text", MISSING_NODE])
        wait_until(lambda: all(os.path.exists(self.first.holder.path(f"/run/hangs.{tool}")) for tool in tools), PATIENCE_S, "both tools to hang", 0.3)
        self.lab.heal("all")
        supervisor = self.first.log_text("/run/diskhb-attributes.pid").strip()
        unit = self.first.run(["pgrep", "--session", supervisor, "--full", f"^{systemd.ATTRIBUTES}"]).stdout.split()[0]
        # The loop sleeps for 0.4 s at most, and a wait for a tool would be one sleep.
        switches = []
        for _ in range(6):
            with open(f"/proc/{unit}/status", encoding="ascii") as status:
                switches.append(int(re.search(r"^voluntary_ctxt_switches:\s+(\d+)", status.read(), re.MULTILINE)[1]))
            time.sleep(1.5)
        self.report.check(len(set(switches)) == len(switches), f"the unit has waited for a tool: {switches}")
        self.first.run(["crm_node", "--force", "--remove", "n9"])
        systemd.restart_attributes(self.first)

    def values_are_unknown(self):
        self.report.step("diskhb keeps failing for the unit of n1, as if its ring did not exist")
        script = '#!/bin/sh\nexec /usr/sbin/diskhb "$@" --ring=dhb9\n'
        self.first.run(["sh", "-ec", 'mkdir /run/failing; printf %s "$0" >"$1"; chmod 755 "$1"', script, "/run/failing/diskhb"])
        systemd.restart_attributes(self.first, "PATH=/run/failing:$PATH")
        wait_until(lambda: list(self.pacemaker.written_attributes("diskhb-verdict")) == ["n2"], 2 * PATIENCE_S, "the attributes of n1 to go", 1)
        told = re.findall(r"warning: the attributes of diskhb-ring are not known.*dhb9", self.first.log_text(systemd.ATTRIBUTES_LOG))
        self.report.check(len(told) == 1, f"the unit has told {told}")
        self.report.check(not self.pacemaker.failures(), f"failed actions: {self.pacemaker.failures()}")
        systemd.restart_attributes(self.first)
        self.wait("verdict", "ok")

    def end(self):
        self.report.step("the clone is stopped")
        self.first.run(["crm_resource", "--resource", "diskhb-ring", "--meta", "--set-parameter", "target-role", "--parameter-value", "Stopped"])
        for name in ("verdict", "cut-off"):
            self.wait(name, None)


def body(lab, report):
    story = Story(lab, report)
    for part in (story.begin, story.standby_writes_nothing, story.news_wait, story.alarm_goes_at_once, story.tools_hang, story.values_are_unknown,
                 story.end):
        part()


run("pacemaker_attributes", body, nodes=2, ring_options=config.STAY)
