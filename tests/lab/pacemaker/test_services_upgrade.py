# SPDX-License-Identifier: BSD-3-Clause
"""A Pacemaker cluster with the standby of 0.6.0 is upgraded node by node, with the hook of the packages.

    test_services_upgrade.py standby    a node is in that standby, and the property transition-delay is set
    test_services_upgrade.py owner      the standby and the property are the administrator's
    test_services_upgrade.py stopped    Pacemaker is stopped, and its CIB has the property
"""
import glob
import os
import re
import subprocess
import sys
import time

import systemd
from fault_lab import UPGRADE_BUILD
from installed import LUN
from lab import SOURCE
from pacemaker import LOG
from plain_lab import diskhb, install_programs
from sandbox import wait_until
from scenario import run, settle, wait_link
from service_lab import RESOURCE, ServiceLab, wait_status

EARLIER = "/run/earlier/usr"
FORMER = "/usr/sbin/diskhb-standby"
PROGRAMS = "cp --remove-destination {0}/diskhb {0}/diskhbd /usr/sbin/; systemctl try-restart diskhbd; systemctl try-restart diskhb-watch"
AGENTS = "install {0}/ring /usr/lib/ocf/resource.d/diskhb/; install {1}/diskhb-agent.sh /usr/lib/ocf/lib/diskhb/"
# As 0.6.0 writes it for a fencing.
DELAY = ('<cluster_property_set id="diskhb-fencing"><nvpair id="diskhb-fencing-delay" name="transition-delay" value="400ms"/>'
         '</cluster_property_set>')


def set_up_release(lab, report):
    """Returns the node with the address, and the other one."""
    lab.active().run(["crm_resource", "-r", RESOURCE, "--meta", "-p", "resource-stickiness", "-v", "1"])
    install_programs(lab, True)
    for node in lab.nodes:
        for package in glob.glob(f"{cache}/packages/diskhb_*.deb") + glob.glob(f"{cache}/packages/diskhb-resource-agents_*.deb"):
            node.run(["dpkg-deb", "--extract", package, "/run/earlier"])
        node.run(["sh", "-ec", f"""ln -s {lab.volume.path(node)} {LUN}; systemctl stop diskhb-attributes; rm {systemd.ATTRIBUTES}
            {PROGRAMS.format(f"{EARLIER}/sbin")}; {AGENTS.format(f"{EARLIER}/lib/ocf/resource.d/diskhb", f"{EARLIER}/lib/ocf/lib/diskhb")}
            cp {EARLIER}/libexec/diskhb/diskhb-standby {FORMER}; touch /etc/systemd/system/diskhb-standby.service; systemctl start diskhb-standby"""])
    for node in lab.nodes:
        done = diskhb(node, "setup", "--volume", LUN, "--standby", "--apply")
        report.check(done.returncode == 0, done.stdout + done.stderr)
    lab.ring = True
    wait_status(lab.active(), "^protected", 60)
    wait_until(lambda: list(lab.pacemaker.written_attributes("diskhb-spare").values()) == ["1", "1"], 60, "the attributes", 0.5)
    settle(lab)
    return lab.active(), lab.passive()


def crash_former_unit(lab, node):
    """Its program is gone, as after the unpacking. So it does not start again, and leaves all to its successor."""
    node.run(["rm", FORMER])
    lab.kill(node, f"^{FORMER}")


def upgrade(lab, report, node):
    """The package diskhb goes first, and the unit of 0.6.0 works with it for a while."""
    node.run(["sh", "-ec", PROGRAMS.format(os.path.dirname(lab.binary("bin/diskhb")))])
    time.sleep(2)
    node.run(["sh", "-ec", f"""{AGENTS.format(*[f"{SOURCE}/resource-agents"] * 2)}; rm -f {FORMER}
        ln -s {lab.binary("bin/diskhb-attributes")} {systemd.ATTRIBUTES}; {SOURCE}/ha-configs/package-hook restart-attributes"""])
    left = [line for line in lab.processes(node).values() if "diskhb-standby" in line]
    report.check(not left and not os.path.exists(node.holder.path("/run/diskhb-standby")), f"the former unit has left its folder, or {left}")


def delays(lab):
    properties = lab.nodes[0].run(["cibadmin", "--query", "--scope", "crm_config"]).stdout
    return re.findall(r'name="transition-delay" value="(\w+)"', properties)


def writes(node):
    """The latency follows the load of the machine."""
    return re.findall(r"Setting (diskhb-(?!latency)\S+ .*? -> \S+)", node.log_text(LOG))


def standby(lab, report):
    home, other = set_up_release(lab, report)
    other.run(["crm_attribute", "--name", "transition-delay", "--update", "10ms"])
    lab.cut(home.name)
    wait_until(lambda: lab.standbys() == {home.name: "Y"} and lab.active() is other and lab.is_served(), 60, "the standby", 0.3)
    lab.heal()
    wait_link(lab, 0, True, 20)
    upgrade(lab, report, other)
    time.sleep(3)
    report.check(lab.standbys() == {home.name: "Y"}, "the standby of a node of 0.6.0 has ended early")
    crash_former_unit(lab, home)
    lab.create("crm_config", DELAY)
    upgrade(lab, report, home)
    wait_until(lambda: not lab.standbys(), 120, "the standby to end", 1)
    wait_until(lambda: delays(lab) == ["10ms"], 30, "only the administrator's transition-delay", 1)
    wait_status(home, "^protected", 120)
    deleted = [each for each in writes(other) if each.endswith("(unset)")]
    report.check(not deleted, f"the upgrade has deleted {deleted}")
    report.check_law(lab.places == [home.name, other.name] and not lab.fenced, f"the address was on {lab.places}; fenced: {lab.fenced}")


def owner(lab, report):
    home, other = set_up_release(lab, report)
    other.run(["crm_attribute", "--lifetime", "reboot", "--name", "standby", "--update", "on"])
    wait_until(lambda: lab.pacemaker.where("diskhb-ring") == [home.name], 30, "the standby", 0.5)
    time.sleep(10)
    before = writes(home)
    for node in lab.nodes:
        crash_former_unit(lab, node)
    lab.create("crm_config", DELAY)
    other.run(["crm_attribute", "--name", "transition-delay", "--update", "10ms"])
    for node in (other, home):
        upgrade(lab, report, node)
        time.sleep(10)
        report.check(systemd.attributes_pids(lab, node), f"the unit does not run on {node.name}")
    report.check(lab.standbys() == {other.name: "on"} and delays(lab) == ["10ms"], f"the CIB has {lab.standbys()} and {delays(lab)}")
    report.check(before and writes(home) == before, f"the upgrade has written {writes(home)[len(before):]}")
    report.check_law(lab.places == [home.name] and not lab.fenced, f"the address was on {lab.places}; fenced: {lab.fenced}")


def stopped(lab, report):
    home, other = set_up_release(lab, report)
    for node in lab.nodes:
        crash_former_unit(lab, node)
    lab.create("crm_config", DELAY)
    for node in (other, home):
        node.end_process("pacemakerd", timeout_s=60)
    for node in lab.nodes:
        upgrade(lab, report, node)
        report.check(not systemd.attributes_pids(lab, node), f"the unit runs without Pacemaker on {node.name}")
        report.check("diskhb-fencing" in node.log_text("/var/lib/pacemaker/cib/cib.xml"), "the property has gone too early for this test")
    for node in lab.nodes:
        lab.pacemaker.start_on(node)
    wait_until(lab.pacemaker.all_online, 90, "Pacemaker", 1)
    wait_until(lambda: not delays(lab), 60, "the property to go", 1)
    report.check_law(not lab.fenced, f"fenced: {lab.fenced}")


cache = subprocess.run([UPGRADE_BUILD, "0.6.0"], stdout=subprocess.PIPE, text=True, check=True).stdout.strip()
run(f"services_upgrade_{sys.argv[1]}", {"standby": standby, "owner": owner, "stopped": stopped}[sys.argv[1]], kind=ServiceLab, nodes=2)
