# SPDX-License-Identifier: BSD-3-Clause
"""The owner changes a cluster after its set-up, and the check finds what is not in force, or what the plan would have warned of.

    test_later_edits.py proxmox | sites | pacemaker
"""
import json
import sys

from installed import DefaultLab, DefaultSites
from pacemaker import Pacemaker
from plain_lab import CONF, MASTER, PlainLab, add_shim, diskhb
from sandbox import wait_until
from scenario import run

TOML = "/etc/diskhb/diskhb.toml"


def expect(node, words, code=0):
    """Waits for a check with this exit code that has the words, or lacks those after a `!`."""
    def fits():
        done = diskhb(node, "check", "--json")
        said = " ".join(f"{each['severity']}: {each['text']}" for each in json.loads(done.stdout)["findings"])
        last[:] = [done.returncode, said]
        return done.returncode == code and (words[1:] not in said if words[0] == "!" else words in said)

    last = []
    try:
        wait_until(fits, 90, f"a check on {node.name} with the exit code {code} and '{words}'", 1)
    finally:
        print(f"    {node.name}: {last}", flush=True)


class ProxmoxLab(DefaultLab):
    imitate_proxmox = PlainLab.imitate_proxmox

    def write_configs(self):
        super().write_configs()
        for node in self.nodes:
            node.run(["sed", "-i", "/cluster_name/a config_version: 1", CONF])


def proxmox(lab, report):
    first, second, _ = lab.nodes
    lab.imitate_proxmox()
    lab.set_up(lambda _: None)
    expect(first, "!watchdog")
    report.step("token is raised for a stall of 30 s")
    first.run(["sed", "-i", "s/config_version: .*/config_version: 20\\ntoken: 32000/", MASTER])
    expect(second, "note: token + consensus is 71.8 s")
    first.run(["sh", "-ec", "mkdir /etc/pve/ha; echo vm: 100 >/etc/pve/ha/resources.cfg"])
    expect(second, "error: n1, n2, n3: token + consensus is 71.8 s", 1)
    report.check("watchdog" in diskhb(second, "status").stdout, "the status does not name the watchdog")
    first.run(["sed", "-i", "s/config_version: .*/config_version: 21/; s/token: 32000/token: 19000/", MASTER])
    expect(second, "!watchdog")


def sites(lab, report):
    first, second = lab.nodes
    lab.set_up(lambda _: None)
    expect(second, "!diskhb.toml")
    first.run(["sed", "-i", "/^copy_target/a copy_rate_mib_s = 500", TOML])
    expect(second, "advice: n1: diskhb.toml has ring[link=1].copy_rate_mib_s = 500, but diskhb-copyd runs with no")
    report.step("the remedy")
    first.run(["sh", "-ec", "diskhb check --ring-idle && systemctl restart diskhb-copyd"])
    expect(second, "!diskhb.toml")


def pacemaker(lab, report):
    first, second = lab.nodes
    manager = Pacemaker(lab)
    manager.start()
    manager.configure("property stonith-enabled=false")
    lab.install(True)
    add_shim(lab)
    done = diskhb(first, "setup", "--volume", lab.volume.path(first), "--seconds", "0", "--quorum=tie-breaker", "--apply")
    report.check(done.returncode == 0, done.stdout + done.stderr)

    report.step("keys on one node")
    edit = ["sed", "-i", "-e", "s/^services.*/services = 'stay'/", "-e", "/^.quorum.$/a tie_breaker = 'highest'", TOML]
    second.run(edit)
    expect(first, 'on n2 has paths.services = "stay" and quorum.tie_breaker = "highest", but here paths.services = "close" and')
    expect(first, 'n2: diskhb.toml has quorum.tie_breaker = "highest", but diskhb-quorumd runs with')
    expect(first, 'n2: diskhb.toml has paths.services = "stay", but diskhbd runs with')
    report.step("keys on both, and in force")
    first.run(edit)
    for node in lab.nodes:
        node.run(["sh", "-ec", "systemctl reload diskhbd; systemctl restart diskhb-quorumd"])
        expect(node, "!advice: diskhb.toml has")
    for words in ("!diskhb.toml on", "!runs with"):
        expect(first, words)


BODY, KIND, NODES = {"proxmox": (proxmox, ProxmoxLab, 3), "sites": (sites, DefaultSites, 2), "pacemaker": (pacemaker, PlainLab, 2)}[sys.argv[1]]
run(f"later_edits_{sys.argv[1]}", BODY, kind=KIND, nodes=NODES)
