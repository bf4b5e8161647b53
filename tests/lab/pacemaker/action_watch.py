# SPDX-License-Identifier: BSD-3-Clause
"""What a node tells of fencings: in the journal, in the episodes of diskhbd, and in the metrics."""
import json
import os
import pathlib
import re
import socket
import threading

import systemd
from lab import SOURCE
from sandbox import LabError, wait_until

IDS = dict(re.findall(r'(\w+) = "(\w{32})"', pathlib.Path(SOURCE, "plugin/daemon/message_ids.hpp").read_text("utf-8")))


class ActionWatch:
    """A node of the lab has no journal, so this receives what sd_journal_send(3) sends there."""

    def __init__(self, node):
        self.node, self.messages = node, []
        path = node.holder.path("/run/systemd/journal/socket")
        os.makedirs(os.path.dirname(path))
        self._journal = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self._journal.bind(path)
        threading.Thread(target=self._receive, daemon=True).start()

    def _receive(self):
        while data := self._journal.recv(65536):
            fields = dict(line.split("=", 1) for line in data.decode(errors="replace").splitlines() if "=" in line)
            if fields.get("SYSLOG_IDENTIFIER") == "diskhb-attributes":
                self.messages.append({key: fields.get(key) for key in ("MESSAGE_ID", "PRIORITY", "MESSAGE")})
                print(f"    {self.node.name}: <{fields['PRIORITY']}> {fields['MESSAGE']}", flush=True)

    def follow_unit(self):
        systemd.follow_attributes(self.node)

    def texts(self, event):
        """With None, those without an id."""
        return [each["MESSAGE"] for each in self.messages if each["MESSAGE_ID"] == (event and IDS[event])]

    def errors(self):
        return [each["MESSAGE"] for each in self.messages if int(each["PRIORITY"]) <= 3]

    def episodes(self, kind, **wanted):
        with socket.socket(socket.AF_UNIX) as control:
            control.settimeout(10)
            control.connect(self.node.holder.path("/run/diskhb/diskhbd.sock"))
            control.sendall(b'{"verb":"episodes"}\n')
            reply = json.loads(control.makefile().readline())
        return [each for each in reply["episodes"] if each["kind"] == kind and all(each.get(key) == value for key, value in wanted.items())]

    def metric(self, name, about, reason=""):
        text = self.node.run(["diskhb", "metrics"]).stdout
        found = re.search(rf'^diskhb_action_{name}{{node="{about.id}",name="{about.name}".*{reason}"?}} (\S+)$', text, re.MULTILINE)
        if not found:
            raise LabError(f"{self.node.name} has no metric {name} for {about.name}")
        return float(found[1])


def boot_fenced(lab, node, after_start):
    """Starts a node that ServiceLab has switched off."""
    lab.boot(node)
    lab.pacemaker.start_on(node)
    after_start()
    wait_until(lab.pacemaker.all_online, 90, f"Pacemaker on {node.name}", 1)
