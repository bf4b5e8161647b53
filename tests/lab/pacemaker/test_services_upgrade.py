# SPDX-License-Identifier: BSD-3-Clause
"""A Pacemaker cluster that version 0.3.0 has set up, with its rules, is upgraded node by node while a client is served,
gets the rule about nodes, and goes back: first carelessly, during a standby, and then as the changelog says.

    test_services_upgrade.py 0.4.0    the processes of that version work beside the unit of another node, and end with
                                      the upgrade, also during a standby
    test_services_upgrade.py 0.5.0    beside that version, a pulled cable costs what it did, and the ring does not close
"""
import glob
import re
import subprocess
import sys
import time

import systemd
from fault_lab import UPGRADE_BUILD
from installed import LUN
from lab import SOURCE
from plain_lab import diskhb, install_programs
from procedure import page_text
from sandbox import wait_until
from scenario import run, settle
from service_lab import RESOURCE, ServiceLab, wait_status

EARLIER = "/run/earlier/usr"
INSTALL = """cp --remove-destination {0} /usr/sbin/diskhb; cp --remove-destination {1} /usr/sbin/diskhbd
install {2}/ring /usr/lib/ocf/resource.d/diskhb/; install {3}/diskhb-agent.sh /usr/lib/ocf/lib/diskhb/
systemctl try-restart diskhbd; systemctl try-restart diskhb-watch"""
OLD = INSTALL.format(*(f"{EARLIER}/{path}" for path in ("sbin/diskhb", "sbin/diskhbd", "lib/ocf/resource.d/diskhb", "lib/ocf/lib/diskhb")))
OLD += f"; rm -f {systemd.STANDBY}"  # the old package does not stop the unit
SPREAD_S = 0.5  # between two cuts with one version
DELETE_KEY = "sed -i '/^services/d' /etc/diskhb/diskhb.toml"


def has_rule(lab):
    return "diskhb-follow" in lab.nodes[0].run(["cibadmin", "--query", "--scope", "constraints"]).stdout


def set_up(lab, report, *words):
    for node in lab.nodes:
        done = diskhb(node, "setup", "--apply", *words)
        report.check(done.returncode == 0, done.stdout + done.stderr)


def pull(lab, report, when):
    """Returns the node that was cut, and the seconds without service."""
    settle(lab)
    lost, began = lab.active(), time.time()
    lab.cut(lost.name)
    wait_until(lambda: lab.active() is not lost and lab.is_served(), 40, f"the address to move {when}")
    unserved_s = lab.unserved_s(began)
    report.measured(f"seconds without service {when}", f"{unserved_s:.1f}")
    return lost, unserved_s


def repair(lab):
    lab.heal()
    wait_until(lambda: set(lab.pacemaker.attributes("diskhb-cut-off").values()) == {"0"} and not lab.standbys(), 150, "the repair", 1)


def has_keeper(lab):
    return any(systemd.standby_pids(lab, node) for node in lab.nodes)


def go_back_carelessly(lab, report):
    """The key goes without a reload, and no rule takes its place."""
    lost, _ = pull(lab, report, "after the upgrade")
    lab.heal()
    for node in (lab.active(), lost):
        report.check(lab.standbys(), "the standby has ended too early for this test")
        node.run(["sh", "-ec", f"{DELETE_KEY}; {OLD}"])
    wait_until(lambda: not lab.standbys(), 90, "the standby to end under the old version", 1)
    repair(lab)
    wait_until(lambda: not has_keeper(lab), 10, "the processes of the later version to end")


def go_back(lab, report):
    pull(lab, report, "before the way back")
    rule = re.search("`(pcs constraint location VIP [^`]+)`", page_text("../CHANGELOG.md"))[1]
    lab.active().run(["sh", "-ec", rule.replace("VIP", RESOURCE)])
    for node in lab.nodes:
        node.run(["sh", "-ec", f"{DELETE_KEY}; systemctl reload diskhbd"])
    wait_until(lambda: not lab.standbys(), 20, "the standby to end with the key")
    repair(lab)
    lab.active().run(["sh", "-ec", OLD])
    pull(lab, report, "on the way back")
    repair(lab)
    lab.active().run(["sh", "-ec", OLD])
    wait_status(lab.active(), "^protected", 60)
    wait_until(lambda: not has_keeper(lab), 10, "the last process of the later version to end")


def install_new(lab):
    new = INSTALL.format(lab.binary("bin/diskhb"), lab.binary("bin/diskhbd"), *[f"{SOURCE}/resource-agents"] * 2)
    return f"{new}; cp --remove-destination {lab.binary('bin/diskhb-standby')} {systemd.STANDBY}; systemctl restart diskhb-standby"


def set_up_old(lab, report, then=":"):
    first = lab.active()
    first.run(["crm_resource", "-r", RESOURCE, "--meta", "-p", "resource-stickiness", "-v", "1"])
    install_programs(lab, True)
    for node in lab.nodes:
        for package in glob.glob(f"{cache}/packages/diskhb_*.deb") + glob.glob(f"{cache}/packages/diskhb-resource-agents_*.deb"):
            node.run(["dpkg-deb", "--extract", package, "/run/earlier"])
        node.run(["sh", "-ec", f"ln -s {lab.volume.path(node)} {LUN}; {OLD}; systemctl stop diskhb-standby; {then}"])
    set_up(lab, report, "--volume", LUN)
    lab.ring = True
    wait_status(first, "^protected")


def leftovers(lab, node):
    return [line for line in lab.processes(node).values() if re.search("--standby|follow-mark|ring linger|monitor link|tail -F", line)]


def from_keeper(lab, report):
    first, second = lab.active(), lab.passive()
    set_up_old(lab, report)
    _, control_s = pull(lab, report, "with 0.4.0")
    repair(lab)
    second.run(["sh", "-ec", install_new(lab)])
    wait_until(lambda: not leftovers(lab, second), 20, "the idle processes of 0.4.0 to end", 0.5)
    for age in ("newer", "older"):
        repair(lab)
        _, unserved_s = pull(lab, report, f"when the {age} node is cut")
        report.expect_within("the outage while versions are mixed", 1000 * unserved_s, 1000 * (control_s + SPREAD_S))
    report.check(any("--standby" in line for line in leftovers(lab, first)), "0.4.0 has no process for the standby")
    first.run(["sh", "-ec", install_new(lab)])
    for _ in range(20):
        time.sleep(0.5)
        report.check(lab.standbys() == {first.name: "Y"}, "the upgrade has ended the standby")
    report.check(not any("--standby" in line for line in leftovers(lab, first)), f"these still run: {leftovers(lab, first)}")
    repair(lab)
    wait_until(lambda: not leftovers(lab, first), 30, "the last shell of 0.4.0 to end", 1)
    wait_status(first, "^protected")
    report.check(len(lab.places) == 4 and not lab.fenced, f"after three cuts, the address was on {lab.places}; fenced: {lab.fenced}")


def from_standby(lab, report):
    first, second = lab.active(), lab.passive()
    set_up_old(lab, report, f"cp {EARLIER}/libexec/diskhb/diskhb-standby {systemd.STANDBY}; systemctl start diskhb-standby")
    _, control_s = pull(lab, report, "with 0.5.0")
    repair(lab)
    second.run(["sh", "-ec", install_new(lab)])
    refused = diskhb(second, "setup", "--no-standby", "--apply")
    report.check(refused.returncode != 0 and first.name in refused.stdout + refused.stderr, f"beside 0.5.0, --no-standby says: {refused}")
    for age in ("newer", "older"):
        repair(lab)
        _, unserved_s = pull(lab, report, f"when the {age} node is cut")
        report.expect_within("the outage while versions are mixed", 1000 * unserved_s, 1000 * (control_s + SPREAD_S))
    report.check_law(len(lab.places) == 4 and not lab.fenced, f"after three cuts, the address was on {lab.places}; fenced: {lab.fenced}")


def body(lab, report):
    new = install_new(lab)
    first, second = lab.active(), lab.passive()
    set_up_old(lab, report)
    _, control_s = pull(lab, report, "with 0.3.0")
    repair(lab)

    first.run(["sh", "-ec", new])
    settle(lab)
    report.check("do not follow the network yet" in diskhb(first, "setup", "--apply").stdout and has_rule(lab), "one node has armed the rule")
    for age in ("older", "newer"):
        _, unserved_s = pull(lab, report, f"when the {age} node is cut")
        report.expect_within("the outage while versions are mixed", 1000 * unserved_s, 1000 * (control_s + SPREAD_S))
        repair(lab)
    second.run(["sh", "-ec", new])
    wait_status(first, "^protected", 60)
    checked = diskhb(first, "check", "--local", "-v")
    report.check(checked.returncode == 0 and "run diskhb setup --apply" in checked.stdout, f"after the upgrade alone: {checked.stdout}")
    set_up(lab, report, "--standby")
    wait_status(first, "^protected")
    report.check(not has_rule(lab), "the former rule is left")

    go_back_carelessly(lab, report)
    first.run(["sh", "-ec", f"""sed -i '/^.paths/a services = "auto"' /etc/diskhb/diskhb.toml; {new}"""])
    wait_status(first, f"^degraded: .*{second.name}.* older than 0.4.0", 60)
    second.run(["sh", "-ec", new])
    wait_status(first, "^degraded: .* run diskhb setup --apply", 60)
    set_up(lab, report)
    wait_status(first, "^protected")

    go_back(lab, report)
    report.check(len(lab.places) == 7 and not lab.fenced, f"after six cuts, the address was on {lab.places}; fenced: {lab.fenced}")


cache = subprocess.run([UPGRADE_BUILD, *(sys.argv[1:] or ["0.3.0"])], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
run("_".join(["services_upgrade", *sys.argv[1:]]), {"": body, "0.4.0": from_keeper, "0.5.0": from_standby}["".join(sys.argv[1:])], kind=ServiceLab, nodes=2)
