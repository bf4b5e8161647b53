# SPDX-License-Identifier: BSD-3-Clause
"""Corosync has no authkey, and ssh is not used. The set-up still seals the volume, and all nodes get the same key."""
import os

from plain_lab import PlainLab, diskhb
from sandbox import wait_until
from scenario import run

KEY = "/etc/diskhb/key"


def body(lab, report):
    lab.install()
    for node in lab.nodes:
        node.run(["sed", "-i", "-E", "s/(crypto_(cipher|hash)):.*/\\1: none/", "/etc/corosync/corosync.conf"])
        os.unlink(node.holder.path("/etc/corosync/authkey"))
    for node in lab.nodes:
        done = diskhb(node, "setup", "--volume", lab.volume.device, "--seconds", "0", "--local", "--apply")
        report.check(done.returncode == 0 and "unencrypted" not in done.stdout, f"{node.name}: {done.stdout}{done.stderr}")
    wait_until(lambda: all(diskhb(node, "status").stdout.startswith("protected") for node in lab.nodes), 90, "protection", 1)
    key = lab.nodes[0].log_text(KEY)
    for node in lab.nodes:
        report.check(len(key) == 65 and node.log_text(KEY) == key, f"{node.name} has another key")
        report.check(os.stat(node.key_file).st_mode & 0o777 == 0o640, f"the key of {node.name} has the wrong mode")
        report.check_law(node.ring_status()["seal_key_id"], f"the ring of {node.name} is unsealed")


run("seal_drawn_key", body, kind=PlainLab, nodes=2, volume="tmpfs", sealed=False)
