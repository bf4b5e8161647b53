# SPDX-License-Identifier: BSD-3-Clause
"""The deadline of a standby ends the outage, by the owner's rules for fencing.

    test_deadline.py crash      the network returns, and diskhb-standby is killed: the node is switched off in time
    test_deadline.py failing    the fence device hangs, and then the network is repaired
    test_deadline.py successor  the network returns, and the other node loses its cable for a moment
    test_deadline.py no-ring    the network returns, and diskhbd is stopped on the other node
    test_deadline.py off        services = "stay" is set during the deadline
    test_deadline.py once       the fencer announces its result late, and Pacemaker does not fence the node again
"""
import os
import signal
import sys
import time

import standby_unit
from lab import SOURCE
from sandbox import wait_until
from scenario import run, settle, wait_link
from service_lab import RESOURCE, ServiceLab, wait_status

DEADLINE_S = 10
REQUESTS = "/run/fence-requests"
# The device notes each request, and hangs while /run/hangs exists.
INSTALL = f"""install -D {SOURCE}/tests/lab/situations/member /usr/lib/ocf/resource.d/lab/member; touch /etc/lab-is-timed
sed -i 's,off | reboot),& echo $action >>{REQUESTS}; [ ! -e /run/hangs ] || exec sleep 100;,' /usr/sbin/fence_lab"""
MEMBER = ('<primitive id="slow" class="ocf" provider="lab" type="member"><instance_attributes id="slow-p">'
          '<nvpair id="slow-n" name="{}" value="{}"/></instance_attributes>'
          '<operations><op id="slow-stop" name="stop" interval="0" timeout="300s"/></operations></primitive>')


def cut_slow_node(lab, stop, after_cut=lambda _: None, **properties):
    """Returns the node that is cut off, the other one, and when the standby has begun."""
    home, other = lab.active(), lab.passive()
    lab.pacemaker.any_node = lambda: other
    for node in lab.nodes:
        node.run(["sh", "-ec", INSTALL])
    for name, value in properties.items():
        other.run(["crm_attribute", "--name", name.replace("_", "-"), "--update", value])
    other.run(["crm_resource", "--resource", "fence", "--set-parameter", "pcmk_delay_base", "--parameter-value", "15s"])
    other.run(["cibadmin", "--modify", "--xml-text", f"""<configuration><resources>{MEMBER.format(*stop)}</resources><constraints>
        <rsc_colocation id="with" rsc="slow" with-rsc="{RESOURCE}" score="INFINITY"/><rsc_order id="after" first="{RESOURCE}" then="slow"/>
        </constraints></configuration>"""])
    lab.set_up(say=lambda _: None, options=["--standby"])
    wait_status(home, "^protected")
    settle(lab)
    lab.cut(home.name)
    after_cut(other)
    wait_until(lambda: lab.standbys() == {home.name: "Y"}, 30, "the standby", 0.2)
    return home, other, time.monotonic()


def crash(lab, report):
    def stall(node):
        """Its unit misses the moment between the standby and the repair."""
        time.sleep(5)
        os.kill(*standby_unit.pids(lab, node), signal.SIGSTOP)

    home, other, began = cut_slow_node(lab, ("stop_s", 200), stall, stonith_action="off")
    lab.heal()
    time.sleep(1)
    os.kill(*standby_unit.pids(lab, other), signal.SIGCONT)
    time.sleep(5)
    for node in lab.nodes:
        os.kill(*standby_unit.pids(lab, node), signal.SIGKILL)
    wait_until(lambda: other.log_text(REQUESTS), 40, "the fencing")
    took_s = time.monotonic() - began
    report.measured("seconds from the standby to the fence device", f"{took_s:.1f}")
    report.check(DEADLINE_S - 3 < took_s < DEADLINE_S + 5, "the deadline has not outlasted the crash, or the fencing was delayed")
    wait_until(lambda: lab.active() is other and lab.is_served(), 30, "the address to move")
    report.check(other.log_text(REQUESTS) == "off\n" and lab.fenced == [home.name], f"the device was asked for {other.log_text(REQUESTS)}")


def failing(lab, report):
    for node in lab.nodes:
        node.run(["touch", "/run/hangs"])
    home, other, _ = cut_slow_node(lab, ("needs", lab.gateway), stonith_timeout="2s", stonith_max_attempts="2")

    def failures():
        return other.log_text(standby_unit.LOG).count(f"the STONITH of {home.name} has failed")

    wait_until(lambda: failures() == 2, DEADLINE_S + 30, "two requests to time out", 0.5)
    time.sleep(10)
    report.check(other.log_text(standby_unit.LOG).count("asking for STONITH") == 2, "stonith-max-attempts was not obeyed")
    report.check(set(other.log_text(REQUESTS).split()) == {"reboot"}, f"the device was asked for {other.log_text(REQUESTS)}")
    lab.heal()
    wait_until(lambda: lab.active() is other and lab.is_served(), 20, "the address to move after the repair")
    wait_until(lambda: not lab.standbys() and not lab.pacemaker.failures(), 90, "the standby and the degraded results to end", 1)
    report.check(not lab.fenced, f"fenced: {lab.fenced}")
    for node in lab.nodes:
        wait_until(lambda node=node: sum("diskhb" in line for line in lab.processes(node).values()) == 3, 20, "only three processes of diskhb", 0.5)


def expect_failover(lab, report, home, other):
    wait_until(lambda: other.log_text(REQUESTS), 2 * DEADLINE_S, "the fencing")
    wait_until(lambda: lab.active() is other and lab.is_served(), 30, "the address to move")
    report.check_law(lab.fenced == [home.name], f"fenced: {lab.fenced}")


def successor(lab, report):
    home, other, _ = cut_slow_node(lab, ("stop_s", 200))
    lab.heal()
    time.sleep(2)
    lab.cut(other.name)
    wait_until(lambda: not lab.standbys(), 5, "the standby to end", 0.2)
    lab.heal()
    expect_failover(lab, report, home, other)


def no_ring(lab, report):
    home, other, _ = cut_slow_node(lab, ("stop_s", 200))
    lab.heal()
    wait_link(lab, 0, True, 6)
    other.run(["systemctl", "stop", "diskhbd"])
    expect_failover(lab, report, home, other)


def off(lab, report):
    home, other, _ = cut_slow_node(lab, ("stop_s", 200))
    for node in lab.nodes:
        node.run(["sh", "-ec", """sed -i 's/"auto"/"stay"/' /etc/diskhb/diskhb.toml; systemctl reload diskhbd"""])
    wait_until(lambda: not lab.standbys(), 5, "the standby to end")
    time.sleep(DEADLINE_S + 5)
    report.check_law(not other.log_text(REQUESTS) and not home.log_text(REQUESTS), "a node was fenced although that is turned off")


class LateFencerLab(ServiceLab):
    def __init__(self, name, **options):
        super().__init__(name, **options)
        self.pacemaker.environment["LD_PRELOAD"] = self.binary("tests/lab/liblate_fencer.so")


def once(lab, report):
    home, other, _ = cut_slow_node(lab, ("stop_s", 200))

    def properties():
        return other.run(["cibadmin", "--query", "--scope", "crm_config"]).stdout

    before = properties()
    expect_failover(lab, report, home, other)
    report.check_law(other.log_text(REQUESTS) == "reboot\n", f"the device was asked for {other.log_text(REQUESTS).split()}")
    wait_until(lambda: properties() == before, 20, "the cluster's properties to be as before", 0.5)


CASES = {"crash": crash, "failing": failing, "successor": successor, "no-ring": no_ring, "off": off, "once": once}
run(f"deadline_{sys.argv[1]}", CASES[sys.argv[1]], kind=LateFencerLab if sys.argv[1] == "once" else ServiceLab, nodes=2)
