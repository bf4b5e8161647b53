# SPDX-License-Identifier: BSD-3-Clause
"""What the logs of a cluster say about diskhb. Nodes have no journal, so each daemon has a file, and the agents write to Pacemaker's."""
import pathlib
import re

from pacemaker import LOG
from sandbox import LabError

OURS = "diskhb"  # is in the name of each of our resources and attributes, and of no other
WATCH_LOG = "/var/log/diskhb-watch.log"
# A daemon's line; one with the prefix of sd-daemon(3); the last words of a program that gives up.
OF_A_PROGRAM = re.compile(r"^(?:[\d-]+ [\d:.]+ (?:error|critical): |<[0-3]>(?:\d\S+Z )?|diskhb[\w-]*: )(.*)", re.MULTILINE)
PRIORITIES = {"/var/log/diskhbd.log": r"(?m)^[\d-]+ [\d:.]+ info: ", WATCH_LOG: r"(?m)^<6>"}
OF_AN_AGENT = re.compile(r"\b(?:ERROR|CRIT): (.*)")


def errors(text):
    """In the log of one of our units."""
    return OF_A_PROGRAM.findall(text) + OF_AN_AGENT.findall(text)


def agent_errors(text):
    """In Pacemaker's log, as the next three."""
    return [said for line in text.splitlines() if f"({OURS}" in line for said in OF_AN_AGENT.findall(line)]


def failed_actions(text):
    """Pacemaker 3 writes "OK" and "Not running", and Pacemaker 2 the same in lower case."""
    results = re.findall(rf"Result of (\S+) operation for ({OURS}\S*) on (\S+): (.*?)(?: \|.*)?$", text, re.MULTILINE)
    return [f"{action} of {resource} on {node}: {result}" for action, resource, node, result in results
            if not re.match(r"ok\b|cancelled", result.lower()) and not (action == "probe" and result.lower().startswith("not running"))]


def interruptions(text):
    """The aborts by one of our attributes or results while an action of the owner's runs. Pacemaker then orders nothing until that has ended."""
    aborts, running = [], {}
    for line in text.splitlines():
        if found := re.search(r"Initiating \S+ operation (\S+) (?:locally )?on (\w+)", line):
            running[found.groups()] = OURS not in found[1]
        elif found := re.search(r"Transition \d+ action \d+ \((\S+) on (\w+)\)", line):
            running.pop(found.groups(), None)
        elif re.search(r"Transition \d+ \(Complete=|State transition \S+ -> S_(IDLE|ELECTION|STOPPING|PENDING|STARTING)", line):
            running.clear()
        elif found := re.search(r"Transition (\d+) aborted by (.*?)(?: \|.*)?$", line):
            aborts.append((*found.groups(), [action for (action, _), is_owners in running.items() if is_owners]))
    # A probe that finds its resource running aborts the transition. Ours adds nothing where one of the owner's does so too.
    probed = {number for number, cause, _ in aborts if "_monitor_0 " in cause and OURS not in cause}
    return [f"{cause}, during {', '.join(actions)}" for number, cause, actions in aborts
            if OURS in cause and actions and not (number in probed and "_monitor_0 " in cause)]


def fencing_reasons(text):
    return re.findall(r"node \S+ will be fenced: (.*)", text)


def ask_for_priorities(node):
    """diskhb-watch prints them only if it takes its output for the journal. Call it before the set-up."""
    log = pathlib.Path(node.holder.path(WATCH_LOG))
    log.touch()
    node.daemon_prefix = [*node.daemon_prefix, "env", f"JOURNAL_STREAM={log.stat().st_dev}:{log.stat().st_ino}"]


class Records:
    """Reads what is written from now on. A node's logs outlast its boot."""

    def __init__(self, lab):
        self.lab = lab
        self._known = {(node.name, path): len(node.log_text(path)) for node in lab.nodes for path in (LOG, *self._our_logs(node))}
        self._known_alerts = len(lab.pacemaker.alerts())
        for path, pattern in PRIORITIES.items() if lab.ring else ():
            if not all(re.search(pattern, node.log_text(path)) for node in lab.nodes):
                raise LabError(f"no line of {path} has a priority, so errors would go unnoticed; adapt records.py")

    def read(self):
        """The members of a Phase."""
        nodes = self.lab.nodes
        logs = {node.name: self._news(node, LOG) for node in nodes}
        of_units = [f"{pathlib.Path(path).stem} on {node.name}: {said}" for node in nodes for path in self._our_logs(node) for said in errors(self._news(node, path))]
        listed = [f"{action} on {name}: {reason or code}" for (action, name), (code, reason) in self.lab.pacemaker.failures().items() if OURS in action]
        found = {
            "errors": of_units + [f"an agent on {name}: {said}" for name, text in logs.items() for said in agent_errors(text)],
            "failed_actions": [each for text in logs.values() for each in failed_actions(text)] + listed,
            "interruptions": [each for text in logs.values() for each in interruptions(text)],
            "alerts": [f"{event} of {name}" for event, name in self.lab.pacemaker.alerts()[self._known_alerts:]],
            "fencing_reasons": [each for text in logs.values() for each in fencing_reasons(text)],
        }
        return {name: list(dict.fromkeys(texts)) for name, texts in found.items()}

    def _news(self, node, path):
        return node.log_text(path)[self._known.get((node.name, path), 0):]

    @staticmethod
    def _our_logs(node):
        return [f"/var/log/{path.name}" for path in sorted(pathlib.Path(node.holder.path("/var/log")).glob(f"{OURS}*.log"))]
