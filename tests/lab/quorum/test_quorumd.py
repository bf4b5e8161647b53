# SPDX-License-Identifier: BSD-3-Clause
"""Checks that diskhb-quorumd refuses wrong configurations in a running cluster: it must print one
clear line, exit with the code that the manual documents, and not vote. For a wrong volume,
only --check exits: the daemon runs without that volume, and writes nothing to it.

The cluster has two nodes. n1 runs its normal daemon all the time; on n2 one daemon after another
starts with a wrong configuration. Only the copies of the files that this daemon reads are wrong:
Corosync has the correct ones.
"""
import os
import pathlib
import re
import shutil
import subprocess
import time
from dataclasses import dataclass

import config
from quorum import SIZE_BYTES
from quorum_scenario import Case, hold
from sandbox import wait_until
from scenario import run
from volume import Volume

EXIT_FAILED, EXIT_CONFIG, EXIT_VOLUME, EXIT_FORMAT, EXIT_CLUSTER, EXIT_IN_USE = 1, 3, 4, 5, 6, 7
EXIT_UNSAFE = 10
# Before a daemon refuses its configuration, it may watch its slot and the volume for a while.
PATIENCE_S = 20
LOG = "/var/log/diskhb-quorumd.log"


@dataclass
class Wrong:
    """A wrong configuration: `toml` has lines for [quorum], and `conf` changes corosync.conf."""
    what: str
    code: int
    says: str
    toml: str = ""
    conf: tuple = ()        # (old text, new text)
    check_sees_it: bool = True  # --check refuses it too
    untouched: str = ""     # the daemon runs, but must not write to this volume


def complaints(output):
    """The error messages in the output of diskhb-quorumd, printed or logged."""
    return [line for line in output.splitlines()
            if re.match(r"diskhb-quorumd: |[-0-9]+ [:.0-9]+ (error|critical): ", line)]


class Refusals:
    def __init__(self, case):
        self.case = case
        self.node = case.lab.nodes[1]
        self.quorum = case.lab.quorum
        self.good = self.quorum.volumes[0].device
        self.shared = case.lab.hub.path(os.path.join(case.lab.dir, "shared"))

    def path(self, name):
        """Path, in the nodes, of a file in the folder of the quorum volume."""
        return os.path.join(self.case.lab.dir, "shared", name)

    def make(self, name, *options):
        """Creates another file, and formats it as a volume if there are options."""
        with open(os.path.join(self.shared, name), "wb") as file:
            file.truncate(SIZE_BYTES)
        if options:
            self.case.lab.hub_run([self.case.lab.binary("bin/diskhb"), "format",
                                   self.path(name), "--ring-size", "256K", *options])

    def write(self, wrong):
        """Writes the files of this configuration; returns the path of diskhb.toml."""
        folder = os.path.join(self.node.dir, "etc")
        with open(os.path.join(folder, "corosync/corosync.conf"), encoding="utf-8") as file:
            conf = file.read()
        for old, new in wrong.conf:
            assert old in conf, old
            conf = conf.replace(old, new)
        with open(os.path.join(folder, "corosync/wrong.conf"), "w", encoding="utf-8") as file:
            file.write(conf)
        lines = dict(line.split(" = ", 1) for line in self.quorum.toml(self.node).splitlines()
                     if " = " in line)
        lines.update(line.split(" = ", 1) for line in wrong.toml.splitlines() if line)
        with open(os.path.join(folder, "diskhb/wrong.toml"), "w", encoding="utf-8") as file:
            file.write('[corosync]\nconf = "/etc/corosync/wrong.conf"\n[quorum]\n'
                       + "".join(f"{key} = {value}\n" for key, value in lines.items()))
        return "/etc/diskhb/wrong.toml"

    def start(self, path, *options):
        """Runs diskhb-quorumd; returns its exit code (None if it does not end) and its output."""
        argv = [self.case.lab.binary(self.quorum.program), "--config", path, *options]
        try:
            done = self.node.run(argv, check=False, timeout_s=PATIENCE_S)
        except subprocess.TimeoutExpired:
            return None, ""
        return done.returncode, done.stderr + done.stdout

    def refuse(self, wrong):
        """Checks that diskhb-quorumd refuses the configuration, with and without --check."""
        report = self.case.report
        path = self.write(wrong)
        lines = []
        for options in ([["--check"]] if wrong.check_sees_it else []) + ([] if wrong.untouched else [[]]):
            code, output = self.start(path, *options)
            what = f"{wrong.what}{' (--check)' if options else ''}"
            if code is None:
                report.check(False, f"{what}: it does not end")
                continue
            report.check_law("grant obtained" not in output, f"{what}: it has got a grant")
            lines = complaints(output)
            report.check(code == wrong.code, f"{what}: exit code {code}, not {wrong.code}")
            report.check(len(lines) == 1 and wrong.says in lines[0],
                         f"{what}: not one line with '{wrong.says}': {lines}")
        print(f"  {wrong.what}: {(lines or ['-'])[-1]}", flush=True)

    def run_without(self, wrong):
        """Checks that the daemon treats a refused volume as lost."""
        lab, report, node = self.case.lab, self.case.report, self.node
        content = pathlib.Path(lab.hub.path(wrong.untouched)).read_bytes
        before, logged = content(), len(node.log_text(LOG))
        node.start_process("diskhb-quorumd", [lab.binary(self.quorum.program), "--config", self.write(wrong)])
        wait_until(lambda: wrong.says in node.log_text(LOG)[logged:], PATIENCE_S, f"the refusal of {wrong.what}")
        hold(2 * self.quorum.timing("drop") / 1000)
        status = node.quorumd_status()
        node.end_process("diskhb-quorumd")
        lost = [each["error"] for each in status["volumes"] if each["state"] == "lost"]
        report.check(len(lost) == 1 and wrong.says in lost[0], f"{wrong.what}: the lost volumes are {lost}")
        report.check_law(status["vote"]["state"] != "yes" and "grant obtained" not in node.log_text(LOG)[logged:],
                         f"{wrong.what}: it has the disk's vote")
        report.check_law(content() == before and not any(each["writes"] for each in status["volumes"]), f"{wrong.what}: it has written")


def volumes(*paths):
    """The key `volumes` of [quorum], with these paths."""
    return "volumes = [" + ", ".join(f'"{path}"' for path in paths) + "]"


def of_the_files(refusals):
    """Errors that can be found in the two configuration files alone."""
    good, path = refusals.good, refusals.path
    return [
        Wrong("an even number of volumes", EXIT_CONFIG, "1, 3 or 5",
              volumes(good, path("other"))),
        Wrong("one volume twice", EXIT_CONFIG, "twice", volumes(good, good, path("other"))),
        Wrong("two_node beside a device", EXIT_CONFIG, "two_node",
              conf=(("    device {", "    two_node: 1\n    device {"),)),
        Wrong("another model", EXIT_CONFIG, "quorum.device.model",
              conf=(("model: disk", "model: net"),)),
        Wrong("a node of two votes", EXIT_CONFIG, "quorum_votes for node 2",
              conf=(("        nodeid: 2\n", "        nodeid: 2\n        quorum_votes: 2\n"),)),
        Wrong("drop of too few intervals", EXIT_CONFIG, "intervals", "interval_ms = 300"),
        Wrong("a sync_timeout in which none can decide", EXIT_CONFIG, "sync_timeout",
              conf=(("sync_timeout: 6000", "sync_timeout: 900"),)),
        Wrong("no such mode", EXIT_CONFIG, "mode", 'mode = "both"'),
        Wrong("a tie-breaker that is no node", EXIT_CONFIG, "no node with id 7",
              "tie_breaker = [7, 1]"),
        Wrong("a value out of its range", EXIT_CONFIG, "score", "score = -1"),
    ]


def of_the_volumes(refusals):
    """Configurations with volumes that cannot be used."""
    path = refusals.path
    cluster = ["--cluster", config.CLUSTER]
    refusals.make("other", *cluster, "--slots", "8")
    refusals.make("foreign", "--cluster", "tide", "--slots", "8")
    refusals.make("noise")
    with open(os.path.join(refusals.shared, "noise"), "r+b") as file:
        file.write(os.urandom(1 << 20))
    refusals.make("small", *cluster, "--slots", "2")
    refusals.make("third", *cluster, "--slots", "8")
    copies = copy(refusals)
    return [
        Wrong("no diskhb volume", EXIT_FORMAT, path("noise"), volumes(path("noise")), untouched=path("noise")),
        Wrong("a volume of another cluster", EXIT_CLUSTER, "tide", volumes(path("foreign")), untouched=path("foreign")),
        Wrong("one wrong volume of three", EXIT_CLUSTER, "tide",
              volumes(refusals.good, path("other"), path("foreign")), untouched=path("foreign")),
        Wrong("a volume without slot for the node", EXIT_CONFIG, "slot", volumes(path("small")),
              conf=(("        nodeid: 2\n", "        nodeid: 5\n"),), untouched=path("small")),
        Wrong("one volume under two names", EXIT_VOLUME, "the same",
              volumes(refusals.good, path("other"), path("link")), untouched=path("other")),
        *copies,
        Wrong("more volumes than the node at work has", EXIT_UNSAFE, "different volumes",
              volumes(refusals.good, path("other"), path("third")), check_sees_it=False),
        Wrong("a volume that the node at work does not have", EXIT_UNSAFE,
              "node 1 has a quorum device", volumes(path("other")), check_sees_it=False),
        Wrong("settings that are not in force", EXIT_FAILED, "Corosync uses",
              conf=(("timeout: 2000", "timeout: 1900"),), check_sees_it=False),
    ]


def copy(refusals):
    """Copies the quorum volume, with recent blocks of the other node, to a file and a loop
    device."""
    shutil.copyfile(refusals.case.lab.hub.path(refusals.good),
                    os.path.join(refusals.shared, "replica"))
    os.symlink(refusals.good, os.path.join(refusals.shared, "link"))
    device = Volume(refusals.case.lab, "loop", SIZE_BYTES, "behind")
    device.create()
    with open(refusals.case.lab.hub.path(refusals.good), "rb") as good:
        with open(device.device, "wb") as target:
            shutil.copyfileobj(good, target)
            os.fsync(target.fileno())
    return [Wrong("a copy of the volume, a file", EXIT_VOLUME, "copy",
                  volumes(refusals.path("replica")), untouched=refusals.path("replica")),
            Wrong("a copy of the volume, a device", EXIT_VOLUME, "copy", volumes(device.device),
                  untouched=device.device)]


def short_take(refusals):
    """A take_ms that is too short is raised, with a warning."""
    for wrong in (Wrong("take too short", 0, "take = 3000 ms is too short", "take_ms = 3000"),
                  Wrong("a timeout too long for take", 0, "take = 16056 ms is too short", "take_ms = 16056",
                        conf=(("timeout: 2000", "timeout: 5000"),))):
        code, output = refusals.start(refusals.write(wrong), "--check")
        least, used = re.search(r"margin 500 = (\d+) ms", output), re.search(r"take (\d+) ms >=", output)
        refusals.case.report.check(code == 0 and wrong.says in output and least and used and least[1] == used[1],
                                   f"{wrong.what}: exit code {code}: {output}")


def unsuitable_votes(refusals):
    """A changed number of nodes is only a warning."""
    third = "    node {\n        name: n3\n        nodeid: 3\n        ring0_addr: 10.77.0.9\n    }\n"
    for wrong in (Wrong("votes that do not fit the mode", 0, "quorum.device.votes = 1, not 2", conf=(("votes: 1", "votes: 2"),)),
                  Wrong("a tie-breaker of an odd number", 0, "even number of nodes", conf=(("nodelist {\n", "nodelist {\n" + third),))):
        code, output = refusals.start(refusals.write(wrong), "--check")
        refusals.case.report.check(code == 0 and wrong.says in output, f"{wrong.what}: exit code {code}: {output}")


def second_daemon(refusals):
    """Two daemons on one node: detected by their socket, and by their slot."""
    case = refusals.case
    refusals.node.start_quorumd()
    case.lab.wait_whole(60)
    hold(0.5)
    since_ns = time.monotonic_ns()
    for wrong in (
            Wrong("a second daemon", EXIT_IN_USE, "another diskhb-quorumd", check_sees_it=False),
            Wrong("a second daemon with its own socket", EXIT_IN_USE, "slot",
                  'socket = "/run/diskhb/second.sock"', check_sees_it=False)):
        refusals.refuse(wrong)
    hold(2)
    case.check_always_voting(case.lab.nodes, since_ns)
    case.report.check(refusals.node.device().votes, "the first daemon has lost its vote")


def refuse_all(lab, report):
    case = Case(lab, report)
    refusals = Refusals(case)
    refusals.node.end_process("diskhb-quorumd")
    hold(1)
    since_ns = time.monotonic_ns()
    wrongs = of_the_files(refusals) + of_the_volumes(refusals)
    for wrong in [each for each in wrongs if each.code != EXIT_UNSAFE]:
        refusals.refuse(wrong)
    cast = [state for state in case.watch.history(refusals.node)
            if state.at_ns >= since_ns and state.votes]
    report.check_law(not cast, f"a vote was cast: {cast}")
    report.check_law(not refusals.node.device().votes, "a vote stands")
    report.step("no vote was cast")
    # These daemons run until they have met the other one. Meanwhile, both nodes are a majority by count.
    for wrong in [each for each in wrongs if each.code == EXIT_UNSAFE]:
        refusals.refuse(wrong)
    for wrong in [each for each in wrongs if each.untouched]:
        refusals.run_without(wrong)
    short_take(refusals)
    unsuitable_votes(refusals)
    second_daemon(refusals)


run("quorumd", refuse_all, nodes=2, ring=False, quorum={"mode": "tie-breaker"})
