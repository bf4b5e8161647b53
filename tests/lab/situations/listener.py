# SPDX-License-Identifier: BSD-3-Clause
"""What diskhb tells of a situation: the status during the fault, and the history afterwards. None of it concerns a control."""
import contextlib
import json
import pathlib
import threading
import time

from outcome import Story
from plain_lab import diskhb
from sandbox import LabError
from story_judgement import is_judged

# Each question costs the nodes processor time. So they are asked once the evidence is in, and before the end.
EARLY_S, BEFORE_END_S = 2.5, 5
# A diskhbd that has just started has yet to ask its network.
STARTS_S = 5


def _moments_s(situation):
    ends_s = [situation.seconds, *(each.at_s for each in situation.faults[1:])]
    late_s = sorted(end_s - BEFORE_END_S for end_s in ends_s if end_s > EARLY_S + 2 * BEFORE_END_S - 1)
    return [min(EARLY_S, 0.6 * situation.seconds), *late_s]


class Listener:
    def __init__(self, lab, victim):
        self.lab, self.victim = lab, victim
        self.first_lines, self.histories = [], {}
        self.began_at = 0

    @contextlib.contextmanager
    def during_fault(self):
        """Its end waits for the answers, so it must enclose the repair."""
        self.began_at, holders = time.time(), {node.name: node.holder for node in self.lab.nodes}
        timers = [threading.Timer(at_s, self._ask, (node, holders)) for at_s in _moments_s(self.lab.situation) for node in self.lab.nodes
                  if self.lab.ring and is_judged(self.lab.situation)]
        for timer in timers:
            timer.start()
        try:
            yield
        finally:
            for timer in timers:
                timer.cancel()
                timer.join()

    def read_history(self, when):
        for node in map(self.lab.node, sorted(self.lab.running) if self.lab.ring else ()):
            said = diskhb(node, "history", "--json")
            found = json.loads(said.stdout) if said.returncode == 0 else {"error": said.stderr.strip() or said.stdout.strip()}
            self.histories.setdefault(when, {})[node.name] = found
            pathlib.Path(self.lab.dir, f"history-{when}-{node.name}.log").write_text(diskhb(node, "history").stdout + "\n" + diskhb(node, "status").stdout)

    def story(self):
        situation = self.lab.situation
        nics = self.lab.wiring.nics_on(self.victim, situation.on.replace("uplink", "clients"))
        interfaces = sorted({name for nic in nics for name in (nic.name, nic.device)})
        return Story(self.began_at, interfaces, self.first_lines, self.histories) if self.lab.ring else None

    def _ask(self, node, first_holders):
        began_s, holder = time.time() - self.began_at, node.holder
        with contextlib.suppress(LabError, OSError):  # the node may be fenced meanwhile
            has_booted = holder is not first_holders[node.name]
            if node.name not in self.lab.running or has_booted and (node.daemon_status() or {}).get("uptime_s", 0) < STARTS_S:
                return
            line = self.lab.status(node)
            if node.name in self.lab.running and node.holder is holder:
                self.first_lines.append({"node": node.name, "began_s": round(began_s, 1), "ended_s": round(time.time() - self.began_at, 1),
                                         "has_victim_booted": self.victim.holder is not first_holders[self.victim.name], "line": line})
