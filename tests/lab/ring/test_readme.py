# SPDX-License-Identifier: BSD-3-Clause
"""Runs what the README and the set-up by hand tell an administrator to type, on a running cluster
without a ring and without a quorum disk.

Commands and file contents are taken from the pages; the test fails if it does not know a command.
The lab has no systemd: `systemctl enable --now UNIT` runs the unit's ExecStart.
"""
import os
import re
import shlex

import config
from lab import SOURCE
from sandbox import wait_until
from scenario import cut_for, detection_ms, only_timers_are_short, run, settle, wait_link
from stream import Stream
from systemd import settings

# Commands that other tests run.
ELSEWHERE = (
    "tests/demo",  # lab.ring.demo
    "tests/run",  # runs this test
    "tests/install-packages", "cmake --preset", "cmake --build",  # tests/run, with the preset release
    "ha-configs/build-packages", "apt-get install",  # admin.from_clone, admin.packages, tests/guests
    "diskhb setup",  # setup/test_one_command.py, admin.first_setup
    "diskhb drill --all --report",  # lab.drill.drill
)


def page(path, heading=None):
    """A page of the manual, or one of its sections."""
    with open(os.path.join(SOURCE, path), encoding="utf-8") as file:
        text = file.read()
    return text.split(f"\n## {heading}\n")[1].split("\n## ")[0] if heading else text


def readme_text():
    """The README, and the pages that it leads to, in the order in which they are typed."""
    return "\n".join((page("diskhb/doc/admin/install.md", "Without packages"),
                      page("diskhb/doc/design/by-hand.md", "The ring"),
                      page("diskhb/doc/design/by-hand.md", "The quorum disk"), page("README.md"),
                      page("diskhb/doc/admin/quorum-disk.md", "Add a quorum disk"),
                      page("diskhb/doc/admin/monitoring.md", "Look at the cluster"),
                      page("diskhb/doc/admin/monitoring.md", "The drill").split("\n### ")[0]))


def readme_commands(text):
    """The command lines of the code blocks, in order, without comments."""
    lines = re.findall(r"^ {4,}(\S.*)$", text, re.MULTILINE)
    begins = re.compile(r"^(diskhbd?|corosync-|systemctl|systemd-|cmake|ha-configs/|tests/|apt|pcs|crm|ip)\b")
    return [re.sub(r"\s+#.*", "", line) for line in lines if begins.match(line)]


def readme_block(first_line, text):
    """The lines of the code block that begins with this line, without their indentation."""
    found = re.search(rf"^( +){re.escape(first_line)}\n(?: +\S.*\n)+", text, re.MULTILINE)
    return re.sub(rf"^{found[1]}", "", found[0], flags=re.MULTILINE)


class Administrator:
    """Types the README's commands on the nodes of a lab."""

    def __init__(self, lab, report):
        self.lab = lab
        self.report = report
        self.prefix = os.path.join(lab.dir, "shared", "usr")

    def words(self, _node):
        """The values on a node for the placeholders in the README."""
        device = self.lab.volume.path(self.lab.nodes[0])
        return {"/dev/disk/by-id/YOUR-LUN": device, "YOUR-CLUSTER": config.CLUSTER,
                "NODE": "n2", "VOLUME": device}

    def fill_in(self, text, node):
        """Replaces the placeholders in the text."""
        for word, value in self.words(node).items():
            text = re.sub(rf"(?<!\w){word}\b", value, text)
        return text

    def type(self, line, nodes):
        """Runs a line of the README on these nodes."""
        for node in nodes:
            argv = shlex.split(self.fill_in(line, node))
            if line == "diskhb top":
                argv += ["-c", "1"]  # ends after one screen, as nobody presses q
            self.report.step(f"{node.name}# " + " ".join(argv))
            if line.startswith("systemctl"):
                self.start_unit(node, line.split()[-1])
                continue
            path = f"PATH={self.prefix}/sbin:{os.environ['PATH']}"
            done = node.run(["env", path, *argv], check=False, timeout_s=150)
            if line == "diskhb check" and only_timers_are_short(done.stdout):
                self.report.step("the machine is too busy for these timers: " + done.stdout)
                continue
            self.report.check(done.returncode == 0, f"'{line}' failed on {node.name}: "
                              f"{done.stderr or done.stdout[-400:]}")

    def install(self, line):
        """Installs what was built, without changing the machine."""
        build = os.environ.get("DISKHB_BUILD") or os.path.join(SOURCE, "build/release")
        line = line.replace("build/product", build)
        if line == "systemd-sysusers":
            line += f" --root={os.path.dirname(self.prefix)}"
        self.report.step("# " + line)
        self.lab.hub_run(["env", f"DESTDIR={os.path.dirname(self.prefix)}", *shlex.split(line)])

    def start_unit(self, node, unit):
        """Starts a daemon like the example unit, and waits until it works."""
        command = settings(unit)["ExecStart"]
        argv = command.replace("/usr/sbin", f"{self.prefix}/sbin").split()
        argv = [word for word in argv if not word.startswith("$")]
        node.start_process(unit, argv)
        if unit == "diskhbd":
            wait_until(lambda: config.ring_address(node.id) in
                       node.run(["ip", "-o", "address", "show", "dev", "dhb0"], check=False).stdout,
                       15, f"the interface of {node.name}")

    def write_files(self, corosync_conf, diskhb_toml):
        """Writes both files on all nodes."""
        for node in self.lab.nodes:
            node.write_config(corosync_conf, self.fill_in(diskhb_toml, node))

    def add_quorum(self, corosync_conf, diskhb_toml):
        """Replaces the lab's quorum section with that of the README, and adds the [quorum]
        table."""
        section = readme_block("quorum {", readme_text())
        conf, replaced = re.subn(r"^quorum \{\n.*?^\}\n", section, corosync_conf,
                                 flags=re.MULTILINE | re.DOTALL)
        self.report.check(replaced == 1, "the lab's corosync.conf has no quorum section")
        self.write_files(conf, diskhb_toml + readme_block("[quorum]", readme_text()))


def last_man_stands(lab, report):
    """Checks that the last node stays quorate when the two others die one after the other."""
    report.step("and the quorum disk's: the last node stands")
    for node in (lab.nodes[0], lab.nodes[1]):
        node.kill()
        survivor = lab.nodes[2]
        left = [each.id for each in lab.nodes[lab.nodes.index(node) + 1:]]

        def stands(ids=left):
            # While Corosync synchronizes, it reports the quorum of the previous membership. So this
            # also checks the members.
            status = survivor.quorumd_status()
            return (status["corosync"]["members"] == ids and status["corosync"]["quorate"]
                    and status["vote"]["state"] == "yes" and survivor.device().votes)
        wait_until(stands, 60, f"{survivor.name} quorate without {node.name}", 0.2)


def follow_readme(lab, report):
    typed = Administrator(lab, report)
    commands = [line for line in readme_commands(readme_text()) if not line.startswith(ELSEWHERE)]
    report.measured("commands in the README", len(commands))
    stream = Stream(lab, rate=200, size=1024).start()
    settle(lab, stream)

    install = [line for line in commands if line.startswith(("cmake --install", "systemd-sysusers"))]
    for line in install:
        typed.install(line)
    conf = config.corosync_conf([each.id for each in lab.nodes], True, lab.timers)
    toml = readme_block("[[ring]]", readme_text())
    typed.write_files(conf, toml)

    on_one = ("diskhb format", "corosync-", "diskhb check", "diskhb top", "diskhb status",
              "diskhb ping", "diskhb measure", "diskhb quorum status", "diskhb drill")
    has_daemon = False
    for line in commands:
        if line in install:
            continue
        if line.startswith(("diskhb status", "diskhb quorum check")):  # after the ring is up
            wait_link(lab, 1, True, 30)
        if line.startswith("diskhb quorum check"):
            typed.add_quorum(conf, toml)
        if line == "corosync-cfgtool -R" and has_daemon:  # the page requires this wait
            for node in lab.nodes:
                wait_until(lambda each=node: each.device().votes, 60,
                           f"the device's vote of {node.name}", 0.2)
        has_daemon |= line.endswith("--now diskhb-quorumd")
        if line == "diskhb drill":  # the manual page requires this wait
            settle(lab, stream)
        typed.type(line, lab.nodes[:1] if line.startswith(on_one) else lab.nodes)

    report.step("and the promise is kept: the network is cut")
    settle(lab, stream)
    cut_for(lab, stream, "all", 5)
    verdict = stream.stop()
    report.check_undisturbed(verdict)
    report.expect_gap(verdict, detection_ms(lab) + 1000)
    last_man_stands(lab, report)


if __name__ == "__main__":
    run("readme", follow_readme, ring=False, volume="loop", volume_bytes=300 << 20)
