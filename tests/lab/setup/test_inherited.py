# SPDX-License-Identifier: BSD-3-Clause
"""A cluster that an earlier version has set up and drilled gets this version node by node. All that it has stored must
stay in use, unchanged. Then it follows the changelog's advice on last-man-standing.

    test_inherited.py [0.1.0 | 0.2.0 | 0.3.0 | 0.4.0 | 0.5.0]"""
import glob
import json
import re
import subprocess
import sys

from fault_lab import LAST_RELEASE, UPGRADE_BUILD
from living import KEY, LUN, TOML, LivingLab, put, quorum_losses, shell, typed, wait_for_status
from plain_lab import CONF, diskhb
from sandbox import wait_until
from scenario import run
from stream import Stream

LAST_DRILL = "/var/lib/diskhb/last-drill"
VERSION = sys.argv[1] if sys.argv[1:] else LAST_RELEASE
IS_BY_HAND = VERSION == "0.1.0"  # it has no seal, and needs pcs or crmsh to change corosync.conf
FILES = [CONF, TOML, LAST_DRILL, *([] if IS_BY_HAND else [KEY])]
UNITS = "diskhbd", "diskhb-quorumd", "diskhb-watch"
LINK = """    interface {
        linknumber: %d
        knet_link_priority: %d
        knet_ping_interval: %d
        knet_ping_timeout: %d
    }
"""
DEVICE = """    device {
        model: disk
        votes: 2
        timeout: 5000
        sync_timeout: 15000
    }
"""
SETTINGS = f"""[[ring]]
interface = "dhb0"
link = 1
volume = "{LUN}"
[quorum]
volumes = ["{LUN}"]
mode = "last-man-standing"
"""


def use_programs(node, folder):
    shell(node, f"for name in diskhb diskhbd diskhb-quorumd; do ln -sf {folder}/$name /usr/sbin/; done")


def stored(lab):
    return [shell(node, f"sha256sum {' '.join(FILES)}") + json.loads(diskhb(node, "info", "--json", LUN).stdout)["uuid"]
            for node in lab.nodes]


def wait_for_vote(lab):
    wait_until(lambda: all("vote=yes" in diskhb(each, "quorum", "status", "--attributes").stdout for each in lab.nodes), 60, "the vote", 1)


def set_up_by_hand(lab):
    """As the README of 0.1.0 says."""
    first = lab.nodes[0]
    typed(first, "format", LUN, "--cluster", "lab")
    text = re.sub(r"( +)nodeid: (\d+)\n", r"\g<0>\1ring1_addr: 10.255.77.\2\n", first.log_text(CONF))
    text = text.replace("totem {\n", "totem {\n    token: 5000\n    token_retransmits_before_loss_const: 10\n" + LINK % (0, 10, 400, 1200) + LINK % (1, 1, 1000, 4000))
    for node in lab.nodes:
        shell(node, f"mkdir -p $(dirname {TOML})")
        put(node, TOML, SETTINGS)
        put(node, CONF, text.replace("corosync_votequorum\n", "corosync_votequorum\n" + DEVICE))
        node.run(["systemctl", "enable", "--now", UNITS[0]])
    first.run(["corosync-cfgtool", "-R"])
    for node in lab.nodes:
        node.run(["systemctl", "enable", "--now", *UNITS[1:]])
    wait_for_vote(lab)
    # The verdict of 0.1.0 is good before Corosync has connected over the ring.
    wait_until(lambda: all(diskhb(each, "verdict").returncode == 0 and lab.is_connected(each, 1) for each in lab.nodes), 60, "the ring", 1)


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
    typed(first, "--version", says=re.escape(VERSION))
    if IS_BY_HAND:
        set_up_by_hand(lab)
    else:
        lab.set_up("--quorum")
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


cache = subprocess.run([UPGRADE_BUILD, VERSION], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
run("setup_inherited", body, kind=LivingLab)
