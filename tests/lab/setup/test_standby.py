# SPDX-License-Identifier: BSD-3-Clause
"""A Pacemaker cluster changes between closing and the standby: by ssh, and with the command typed on each node.
Repairs keep the choice, and the check finds keys that are not in force. At the end the ring closes, and the status says so."""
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


def choose_standby(lab, report, pacemaker):
    first, second, _ = lab.nodes
    first.run(["cibadmin", "--delete-all", "--force", "--xpath", "//clone"])
    first.run(["crm_resource", "--wait", "--timeout", "60s"], timeout_s=90)
    expect(lab, report, "close", "the loss of the resource")
    report.check("stop_deadline_s + token + consensus + 2 s" in said(report, second, "setup", "--standby").replace("# ", ""),
                 "the plan lacks the bound")
    expect(lab, report, "close", "a plan")
    said(report, second, "setup", "--standby", "--apply")
    expect(lab, report, "auto", "--standby by ssh")
    wait_until(lambda: len(pacemaker.where("diskhb-ring")) == len(lab.nodes), 30, "the resource of the standby", 1)
    report.check("--no-standby" in said(report, first, "check", "-v"), "the check does not tell of the default")
    report.check("Nothing was changed" in said(report, first, "setup", "--apply"), "a repair has changed something")


def repair(lab, report):
    first, second, third = lab.nodes
    for node, harm in ((second, f"rm {TOML}"), (third, f"sed -i /^services/d {TOML}; systemctl reload diskhbd")):
        node.run(["sh", "-ec", harm])
        said(report, node, "setup", "--local", "--apply")
        expect(lab, report, "auto", f"the repair after {harm}")
    first.run(["sed", "-i", "/^services/a stop_deadline_s = 120", TOML])
    report.check("but diskhbd runs with" in said(report, first, "check"), "the check misses a deadline that is not loaded")
    first.run(["systemctl", "reload", "diskhbd"])
    text = said(report, second, "check")
    report.check(re.search("on n1 has .* = 120, but here .* = 10", text), "the check misses a deadline on one node")


def choose_closing(lab, report):
    first, second, third = lab.nodes
    for node in (second, third):
        report.check("is ready" in said(report, node, "setup", "--no-standby", "--local", "--apply"), f"{node.name} does not wait")
    expect(lab, report, "auto", "--no-standby on two of three nodes")
    text = said(report, first, "setup", "--no-standby", "--local", "--apply")
    expect(lab, report, "close", "--no-standby on each node")
    for each in (text, said(report, second, "check")):
        report.check("stop_deadline_s = 120 has no effect" in each, "the deadline is ignored in silence")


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
    text = said(report, first, "setup", "--volume", lab.volume.path(first), "--seconds", "0", "--apply")
    report.check("closes within 2 s" in text, "the plan does not say that the ring closes")
    expect(lab, report, "close", "the default")
    choose_standby(lab, report, pacemaker)
    repair(lab, report)
    choose_closing(lab, report)
    close(lab, report)


run("setup_standby", body, kind=PlainLab, nodes=3)
