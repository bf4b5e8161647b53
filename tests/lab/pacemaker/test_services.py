# SPDX-License-Identifier: BSD-3-Clause
"""What must not move a service, as installed, and what the status says.

    test_services.py 2|3
    test_services.py 2 odd    an interface is taken down; a preferred node boots without its network
"""
import re
import sys
import time

from plain_lab import diskhb
from sandbox import wait_until
from scenario import run, settle
from service_lab import ADDRESS, RESOURCE, ServiceLab


def wait_status(node, pattern, timeout_s=30):
    return wait_until(lambda: re.search(pattern, " ".join(diskhb(node, "status").stdout.split())), timeout_s, f"the status {pattern}", 0.5)


def restart_all(lab, node):
    for role, count in (("Stopped", 0), ("Started", len(lab.nodes))):
        node.run(["crm_resource", "-r", "diskhb-ring-clone", "--meta", "-p", "target-role", "-v", role])
        wait_until(lambda count=count: len(lab.pacemaker.where("diskhb-ring")) == count, 60, f"the agents to be {role}", 0.5)
        if not count:
            wait_until(lambda: "let the resource diskhb-ring run" in diskhb(node, "check").stdout, 30, "the check to miss the agent", 1)
    node.run(["sh", "-c", "systemctl restart diskhb-watch; systemctl restart diskhbd"])
    time.sleep(7)


def later_address(lab, node):
    lab.create("resources", f'<group id="later">{ADDRESS.format("second", "10.77.0.101")}</group>')
    command = wait_status(node, r"^degraded: the address later stays .* run: (pcs .* ne 1)")[1]
    node.run(["sh", "-c", command], timeout_s=120)
    wait_status(node, "^protected")


def odd(lab, report):
    first, second = lab.active(), next(node for node in lab.nodes if node is not lab.active())
    lab.create("constraints", f'<rsc_location id="home" rsc="{RESOURCE}" node="{first.name}" score="50"/>')
    lab.set_up()
    settle(lab)
    report.step("the interface is taken down")
    first.run(["ip", "link", "set", "eth0", "down"])
    wait_until(lambda: lab.active() is second and lab.is_served(), 30, "the address to be on the other node alone")
    lab.drop(first.name, "")
    first.run(["ip", "link", "set", "eth0", "up"])
    # Pacemaker begins to move a service back before any agent has run on the node: see limits.md.
    for stickiness, moves_max in ((0, 2), (100, 0)):
        report.step(f"{first.name} boots behind a dead port, and the stickiness is {stickiness}")
        second.run(["crm_resource", "-r", RESOURCE, "--meta", "-p", "resource-stickiness", "-v", str(stickiness)])
        before = len(lab.places)
        first.end_process("pacemakerd", timeout_s=60)
        lab.shut_down(first)
        began = time.time()
        lab.boot(first)
        lab.pacemaker.start_on(first)
        wait_until(lambda: len(lab.pacemaker.where("diskhb-ring")) == 2, 90, "the node to join", 1)
        wait_until(lambda: lab.active() is second and lab.is_served(), 30, "the address to be on the sound node")
        time.sleep(5)
        report.measured("seconds without service", sum(end - begin for begin, end in lab.outages(began, time.time())))
        report.check(len(lab.places) - before <= moves_max and lab.is_served(), f"the address was on {lab.places}")


def body(lab, report):
    home = lab.active()
    # Without this preference, the service would not return even if the mark were lost.
    lab.create("constraints", f'<rsc_location id="home" rsc="{RESOURCE}" node="{home.name}" score="50"/>')
    lab.set_up()

    def expect(moves, what):
        report.step(what)
        report.check(len(lab.places) == 1 + moves and not lab.fenced, f"{what}: the address was on {lab.places}; fenced: {lab.fenced}")

    later_address(lab, home)
    settle(lab)
    drill = diskhb(home, "drill")
    report.check(drill.returncode == 0 and "packets copied" in drill.stdout, drill.stdout + drill.stderr)
    time.sleep(10)
    lab.cut(home.name)
    time.sleep(0.5)
    lab.heal()
    time.sleep(5)
    expect(0, "the set-up, a drill and a blink")
    if len(lab.nodes) == 2:
        lab.cut("n1|n2")
        wait_status(home, "cannot tell whose network has failed")
        time.sleep(4)
        lab.heal()
        expect(0, "equal evidence")
    else:
        lab.lose(home.name, 5)
        wait_status(home, r"loses \d+ % of Corosync", 60)
        time.sleep(15)
        lab.stop_dropping()
        expect(0, "light loss")

    for _ in range(3):
        lab.heal()
        time.sleep(3)
        lab.cut(home.name)
        time.sleep(5)
    wait_status(home, f"{home.name} has no carrier")
    expect(1, "a flapping port")
    restart_all(lab, home)
    expect(1, "a restart of agent, watch and diskhbd")
    lab.heal()
    wait_until(lambda: lab.active() is home, 120, "the service to return")
    wait_status(home, "^protected", 120)
    for node in lab.nodes:
        done = diskhb(node, "setup", "--remove", "--apply")
        report.check(done.returncode == 0, done.stdout + done.stderr)
    report.check("diskhb" not in home.run(["cibadmin", "--query", "--scope", "constraints"]).stdout, "a rule is left")
    report.check(not any("follow-mark" in line for line in lab.processes(home).values()), "the agent has left a process")
    expect(2, "the removal")


run("_".join(["services", *sys.argv[1:]]), odd if sys.argv[2:] else body, kind=ServiceLab, nodes=int(sys.argv[1]))
