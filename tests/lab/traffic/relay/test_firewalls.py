# SPDX-License-Identifier: BSD-3-Clause
"""The command that the plan prints for a firewall, with the real one. Afterwards the drill, `peers`, the relay and a
route must work, the check must be content, and the ring must open no port that the NIC does not.

    test_firewalls.py ufw | ufw-route | firewalld
"""
import json
import re
import sys

import config
from campus import FLOATING
from fault_lab import ECHO_STREAM
from installed import DefaultLab
from outside import ADDRESS, Outside
from plain_lab import diskhb
from relay_lab import OWN, RelayLab, connect
from sandbox import wait_until
from scenario import run, settle
from service_lab import wait_status

OPEN, CLOSED = 7007, 7008
FIREWALLS = {
    "ufw": f"""mkdir -p /run/ufw-etc; cp -a /etc/ufw/. /run/ufw-etc; mount --bind /run/ufw-etc /etc/ufw
        sed -i 's,^IPT_SYSCTL=.*,,' /etc/default/ufw; ufw logging off
        ufw allow 5405/udp; ufw allow in on eth0 to any port {OPEN} proto tcp comment 'the service on eth0'
        ufw limit in on eth0 from 10.77.0.0/24 to any port 22 proto tcp; ufw --force enable""",
    "firewalld": f"""rm -f /etc/machine-id; echo 0123456789abcdef0123456789abcdef >/etc/machine-id; mkdir -p /run/dbus; dbus-daemon --system --nosyslog
        echo '<zone><service name="high-availability"/><port port="{OPEN}" protocol="tcp"/></zone>' >/etc/firewalld/zones/public.xml
        firewalld --nopid; until firewall-cmd --state; do sleep 1; done""",
}
ROUTE = f"""
[[route]]
prefixes = ["{ADDRESS}/32"]
gateway = "{config.network_address(2)}"
carriers = [2]
"""


def command_of(node, *words):
    return json.loads(diskhb(node, "setup", "--json", *words).stdout).get("firewall_command", "")


def about_firewall(node):
    found = json.loads(diskhb(node, "check", "--json").stdout)["findings"]
    return " ".join(each["text"] for each in found if "firewall" in each["text"])


def on_all(lab, script):
    print(f"    # {script}", flush=True)
    for node in lab.nodes:
        node.run(["sh", "-ec", script], timeout_s=120)


def open_ports(lab, options):
    done = lab.nodes[0].run([lab.binary("bin/diskhb"), "setup", "--json", "--volume", lab.volume.path(lab.nodes[0]), *options], check=False)
    on_all(lab, json.loads(done.stdout)["firewall_command"])


def expect_content(lab, report):
    settle(lab)
    first = lab.nodes[0]
    wait_status(first, "^protected")
    report.check(not about_firewall(first) and not command_of(first), f"after the command: {about_firewall(first)} {command_of(first)}")


def expect_drill(lab, report):
    done = diskhb(lab.nodes[0], "drill", "--seconds", "4", "--settle", "3", "--json")
    measured = [each["measured"] for each in json.loads(done.stdout).get("connections", [])]
    report.check(done.returncode == 0 and measured and all(measured), f"the drill: {done.stdout}")


def firewalld(lab, report):
    on_all(lab, FIREWALLS["firewalld"])
    on_all(lab, f"firewall-cmd --add-port={CLOSED}/tcp")
    open_ports(lab, ())
    report.check_law(connect(lab.nodes[1], OWN, CLOSED) == "refused", "the command has closed a port that was opened at run time")
    lab.set_up(lambda _: None)
    expect_content(lab, report)
    on_all(lab, "firewall-cmd --reload")
    expect_content(lab, report)
    expect_drill(lab, report)
    report.step("the port is closed again")
    lab.nodes[1].run(["firewall-cmd", "--remove-port=5404/tcp"])
    report.check("n2: the firewall table inet firewalld probably drops the drill's" in about_firewall(lab.nodes[0]), "the check misses it")
    report.check(diskhb(lab.nodes[0], "check").returncode == 0, "advice has changed the exit code")


def ufw(lab, report):
    first, second = lab.nodes
    on_all(lab, FIREWALLS["ufw"])
    open_ports(lab, ["--relay"])
    lab.set_up(lambda _: None, ["--relay"])
    first.start_process("echo", [ECHO_STREAM])
    expect_content(lab, report)
    expect_drill(lab, report)
    on_ring = json.loads(diskhb(first, "status", "--json").stdout)["rings"][0]["address"]
    report.check_law(connect(second, on_ring, CLOSED) == "silent", "dhb0 is open for more than Corosync")

    report.step("the cable is pulled")
    settle(lab)
    lab.cut(first.name)
    for host, address in ((second, OWN), (lab.campus.far, FLOATING[0])):
        wait_until(lambda host=host, address=address: connect(host, address, OPEN) == "open", 30, f"{host.name} to reach the service")
        report.check_law(connect(host, address, CLOSED) == "silent", f"a closed port is open for {host.name}")
    wait_status(first, "n2 relays its clients")

    report.step("the rule of version 0.5.0")
    first.run(["ufw", "prepend", "allow", "in", "on", "dhb0r"])
    report.check(connect(second, OWN, CLOSED) == "refused", "this test cannot see an open port")
    lab.heal()
    wait_status(first, "^protected", 90)
    report.check("that it passes on dhb0r" in about_firewall(first), f"the check misses it: {about_firewall(first)}")
    first.run(["ufw", "delete", "allow", "in", "on", "dhb0r"])

    report.step("a later rule for the NIC")
    on_all(lab, "ufw allow in on eth0 to any port 7009:7019 proto udp")
    on_all(lab, re.search(r"run: (ufw .*? sh -e)", about_firewall(first))[1])
    expect_content(lab, report)


def ufw_route(lab, report):
    first, second = lab.nodes
    on_all(lab, FIREWALLS["ufw"])
    open_ports(lab, ())
    lab.set_up(lambda _: None)
    Outside(lab, second).popen([ECHO_STREAM])
    for node in lab.nodes:
        node.run(["sh", "-ec", f"echo '{ROUTE}' >>/etc/diskhb/diskhb.toml"])
        report.check("route[name=route-1].gateway" in diskhb(node, "check", "--json").stdout, "the check misses a route that is not in force")
        node.run(["systemctl", "stop", "diskhbd"])
        lab.start_diskhbd(node)
    lab.wait_whole(60)
    wait_until(lambda: "ufw route" in about_firewall(second), 30, "the advice for the forwarding node", 1)
    second.run(["sh", "-ec", re.search(r"ufw route allow in on \S+ to \S+", about_firewall(second))[0]])
    expect_content(lab, report)
    lab.cut(first.name)
    wait_until(lambda: connect(first, ADDRESS, OPEN) == "open", 30, "the route over the ring")
    report.check_law(connect(first, config.network_address(2), CLOSED) == "silent", "a closed port of the forwarding node is open")


BODY, KIND = {"ufw": (ufw, RelayLab), "ufw-route": (ufw_route, DefaultLab), "firewalld": (firewalld, DefaultLab)}[sys.argv[1]]
run(f"firewall_{sys.argv[1]}", BODY, kind=KIND, nodes=2)
