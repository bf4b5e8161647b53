# SPDX-License-Identifier: BSD-3-Clause
"""A cluster that the release has set up and drilled gets this version node by node. All that it has stored must
stay in use, unchanged. Then its quorum disk is removed."""
import glob
import json
import subprocess

from fault_lab import UPGRADE_BUILD
from living import KEY, LUN, TOML, LivingLab, quorum_losses, shell, typed, wait_for_status
from plain_lab import CONF, diskhb
from sandbox import wait_until
from scenario import run
from stream import Stream

LAST_DRILL = "/var/lib/diskhb/last-drill"
FILES = [CONF, TOML, LAST_DRILL, KEY]


def use_programs(node, folder):
    shell(node, f"for name in diskhb diskhbd diskhb-quorumd; do ln -sf {folder}/$name /usr/sbin/; done")


def stored(lab):
    return [shell(node, f"sha256sum {' '.join(FILES)}") + json.loads(diskhb(node, "info", "--json", LUN).stdout)["uuid"]
            for node in lab.nodes]


def wait_for_vote(lab):
    wait_until(lambda: all("vote=yes" in diskhb(each, "quorum", "status", "--attributes").stdout for each in lab.nodes), 60, "the vote", 1)


def upgrade(lab, node):
    use_programs(node, f"{lab.build()}/bin")
    # As the package does. Only the administrator restarts diskhb-quorumd.
    shell(node, "systemctl restart diskhb-watch; systemctl restart diskhbd")
    # The real unit has Type=notify, so its restart waits for this.
    wait_until(lambda: node.run(["test", "-S", "/run/diskhb/diskhbd.sock"], check=False).returncode == 0, 20, "the socket of diskhbd", 0.02)
    typed(node, "check", "--local")
    node.run(["systemctl", "restart", "diskhb-quorumd"])
    wait_for_vote(lab)


def body(lab, report):
    first = lab.nodes[0]
    lab.install()
    for node in lab.nodes:
        node.run(["dpkg-deb", "--extract", *glob.glob(f"{cache}/packages/diskhb_*.deb"), "/run/earlier"])
        use_programs(node, "/run/earlier/usr/*bin")
    typed(first, "--version", says=r"0\.7\.0")
    lab.set_up("--quorum=last-man-standing")
    typed(first, "drill", "--seconds", "3", says="passed")
    before, losses = stored(lab), list(map(quorum_losses, lab.nodes))

    stream = Stream(lab, rate=20).start()
    for node in lab.nodes:
        report.step(f"{node.name} is upgraded")
        upgrade(lab, node)
    wait_for_status(first)
    typed(first, "check", "--verbose", says="the last drill passed at")
    typed(first, "setup", "--apply", says="Nothing was changed")
    report.check(stored(lab) == before, f"the files have changed from {before} to {stored(lab)}")

    typed(first, "setup", "--quorum=none", "--apply", says="protected: cluster")
    typed(first, "drill", "--seconds", "3", says="passed")
    report.check_exact(stream.stop())
    report.check_law(list(map(quorum_losses, lab.nodes)) == losses, "the upgrade has cost quorum")
    lab.reboot_in_turn(report, lab.nodes)


cache = subprocess.run([UPGRADE_BUILD], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
run("setup_inherited", body, kind=LivingLab)
