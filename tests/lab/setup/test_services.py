# SPDX-License-Identifier: BSD-3-Clause
"""Which value the set-up gives the key `services` in a Pacemaker cluster: without agents, for the files of 0.6.0, and with
--no-standby typed on each node. At the end the ring closes, and the status says so."""
import json
import re

from pacemaker import Pacemaker
from plain_lab import PlainLab, diskhb
from sandbox import wait_until
from scenario import run

TOML = "/etc/diskhb/diskhb.toml"


def said(report, node, *words, code=0):
    """The output of a command, in one line."""
    done = diskhb(node, *words)
    print(f"    {node.name}# diskhb {' '.join(words)}\n{done.stdout}{done.stderr}", flush=True)
    report.check(done.returncode == code, f"diskhb {' '.join(words)} on {node.name} ends with {done.returncode}")
    return " ".join((done.stdout + done.stderr).split())


def status_of(node):
    return " ".join(diskhb(node, "status").stdout.split())


def rules_of(node):
    """The value in the file, and that in force."""
    in_force = json.loads(diskhb(node, "status", "--json").stdout)["paths"]["services"]["rule"]
    return re.findall(r'^services = "(\w+)"', node.log_text(TOML), re.MULTILINE), in_force


def expect(lab, report, rule, what):
    report.step(what)
    wait_until(lambda: all(rules_of(node) == ([rule], rule) for node in lab.nodes), 10, f'services = "{rule}" on all nodes', 0.5)
    wait_until(lambda: status_of(lab.nodes[0]).startswith("protected"), 60, f"protection after {what}", 1)


def edit(node, script):
    node.run(["sh", "-ec", f"sed -i '{script}' {TOML}; systemctl reload diskhbd"])


def repair(lab, report, pacemaker):
    first, second, third = lab.nodes
    report.check("Nothing was changed" in said(report, first, "setup", "--apply"), "a repair has changed something")
    second.run(["rm", TOML])
    said(report, second, "setup", "--local", "--apply")
    edit(third, "/^services/d")
    wait_until(lambda: rules_of(third) == ([], "close") and status_of(third).startswith("protected"), 60, "protection without the key", 1)
    said(report, third, "setup", "--local", "--apply")
    expect(lab, report, "close", "the repair of a lost file and a lost key")
    report.check(not pacemaker.where("diskhb-ring"), "a repair has created the declined agents")
    for node in lab.nodes:
        edit(node, "/--no-agents/d")
    said(report, first, "setup", "--apply")
    wait_until(lambda: len(pacemaker.where("diskhb-ring")) == len(lab.nodes), 30, "the agents", 1)


def idle_keys(lab, report):
    first, second, third = lab.nodes
    before = first.log_text(TOML)
    edit(first, 's/^services.*/services = "auto"\\nstop_deadline_s = 120/')
    edit(second, 's/^services.*/services = "move"\\ncut_off_after_s = 3/')
    edit(third, "s/^services.*/max_on_ring_s = 60/")
    report.check("note stop_deadline_s has no effect" in said(report, first, "check", "-v"), "an idle key is ignored in silence")
    report.check(status_of(first).startswith("protected"), "idle keys lower the level")
    said(report, second, "setup", "--apply")
    expect(lab, report, "close", "the repair of the files of 0.6.0")
    report.check(all(node.log_text(TOML) == before for node in lab.nodes), "a file differs from that of a new set-up")


def choose_closing(lab, report):
    first, second, third = lab.nodes
    for node in lab.nodes:
        edit(node, 's/^services.*/services = "stay"/')
    for node in (second, third):
        report.check("is ready" in said(report, node, "setup", "--no-standby", "--local", "--apply"), f"{node.name} does not wait")
    expect(lab, report, "stay", "--no-standby on two of three nodes")
    said(report, first, "setup", "--no-standby", "--local", "--apply")
    expect(lab, report, "close", "--no-standby on each node")


def close(lab, report):
    first, _, third = lab.nodes
    lab.cut(third.name)
    wait_until(lambda: len(first.members()) == 2, 30, "the ring to close")
    report.check("n3 has no carrier on eth0; the ring to n3 was closed at" in said(report, first, "status"), "the status does not name the closed ring")
    report.check("firewall" not in said(report, first, "check", code=1), "the check blames a firewall")
    lab.heal()
    wait_until(lambda: len(first.members()) == 3, 30, "the network to join the nodes")
    wait_until(lambda: "the ring opens in" in status_of(first), 15, "the status to see the repair", 0.5)
    text = said(report, first, "status") + said(report, first, "check", code=1)
    report.check("the ring to n3 was closed" in text and "firewall" not in text, "the closed ring is blamed on something else")
    report.check(text.startswith("not protected") and "repair the network" not in text, "the status is wrong after the repair")
    expect(lab, report, "close", "the repair of the network")


def body(lab, report):
    pacemaker = Pacemaker(lab)
    pacemaker.start()
    pacemaker.configure("property stonith-enabled=false")
    lab.install(True)
    first = lab.nodes[0]
    text = said(report, first, "setup", "--volume", lab.volume.path(first), "--seconds", "0", "--no-agents", "--apply")
    report.check("shuts at once" in text, "the plan does not say that the ring closes")
    expect(lab, report, "close", "a set-up without agents")
    repair(lab, report, pacemaker)
    idle_keys(lab, report)
    choose_closing(lab, report)
    close(lab, report)


run("setup_services", body, kind=PlainLab, nodes=3)
