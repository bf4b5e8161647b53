# SPDX-License-Identifier: BSD-3-Clause
"""The deadline of a standby ends the outage, by the owner's rules for fencing.

    test_deadline.py crash      the network returns, and diskhb-standby is killed: the node is switched off in time
    test_deadline.py failing    the fence device hangs, and then the network is repaired
    test_deadline.py successor  the network returns, and the other node loses its cable for a moment
    test_deadline.py no-ring    the network returns, and diskhbd is stopped on the other node
    test_deadline.py off        services = "stay" is set during the deadline
    test_deadline.py once       the fencer announces its result late, and Pacemaker does not fence the node again
    test_deadline.py told       both nodes tell of our fencing, although the unit restarts before its result, and diskhbd after it
    test_deadline.py not-ours   without a standby, both tell of a fencing by Pacemaker, whose device fails at first
"""
import os
import signal
import sys
import time

import systemd
from action_watch import ActionWatch, boot_fenced
from lab import SOURCE
from sandbox import wait_until
from scenario import run, settle, wait_link
from service_lab import RESOURCE, ServiceLab, wait_status

DEADLINE_S = 10
REQUESTS = "/run/fence-requests"
# The device notes each request, hangs if /run/hangs exists, and waits while /run/slow does.
INSTALL = f"""install -D {SOURCE}/tests/lab/situations/member /usr/lib/ocf/resource.d/lab/member; touch /etc/lab-is-timed
sed -i 's,off | reboot),& echo $action >>{REQUESTS}; [ ! -e /run/hangs ] || exec sleep 100; while [ -e /run/slow ]; do sleep 0.2; done;,' /usr/sbin/fence_lab"""
MEMBER = ('<primitive id="slow" class="ocf" provider="lab" type="member"><instance_attributes id="slow-p">'
          '<nvpair id="slow-n" name="{}" value="{}"/></instance_attributes>'
          '<operations><op id="slow-stop" name="stop" interval="0" timeout="300s"/></operations></primitive>')


def cut_slow_node(lab, stop, after_cut=lambda _: None, before_cut=lambda: None, **properties):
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
    before_cut()
    lab.cut(home.name)
    after_cut(other)
    wait_until(lambda: lab.standbys() == {home.name: "Y"}, 30, "the standby", 0.2)
    return home, other, time.monotonic()


def crash(lab, report):
    def stall(node):
        """Its unit misses the moment between the standby and the repair."""
        time.sleep(5)
        os.kill(*systemd.standby_pids(lab, node), signal.SIGSTOP)

    home, other, began = cut_slow_node(lab, ("stop_s", 200), stall, stonith_action="off")
    lab.heal()
    time.sleep(1)
    os.kill(*systemd.standby_pids(lab, other), signal.SIGCONT)
    time.sleep(5)
    for node in lab.nodes:
        os.kill(*systemd.standby_pids(lab, node), signal.SIGKILL)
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
        return other.log_text(systemd.STANDBY_LOG).count(f"the STONITH of {home.name} has failed")

    wait_until(lambda: failures() == 2, DEADLINE_S + 30, "two requests to time out", 0.5)
    time.sleep(10)
    report.check(other.log_text(systemd.STANDBY_LOG).count("asking for STONITH") == 2, "stonith-max-attempts was not obeyed")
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


def expect_fenced_node_to_learn(lab, report, home, watches, reason):
    """It has the fencing of the other node's record, at the same time, and raises no second alarm."""
    there, here = watches[lab.active().name], watches[home.name]
    boot_fenced(lab, home, here.follow_unit)
    heard = wait_until(lambda: here.episodes("fencing", end="over"), 60, "the fenced node to learn of it", 0.5)
    seen = there.episodes("fencing", end="over")
    report.check(len(heard) == len(seen) == 1 and abs(heard[0]["ended_ms"] - seen[0]["ended_ms"]) < 1000, f"{heard} is not {seen}")
    for watch in watches.values():
        shown = watch.metric("fenced_timestamp_seconds", home, reason)
        report.check(abs(shown - seen[0]["ended_ms"] / 1000) < 1, f"{watch.node.name} has the fencing at {shown}")
        report.check(watch.metric("fencing", home) == 0, f"{watch.node.name} still awaits the fencing")
    report.check(not here.texts("node_fenced") and len(there.texts("node_fenced")) == 1, "the fencing was not logged exactly once")
    report.check(not here.errors(), f"the fenced node has logged {here.errors()}")


def told(lab, report):
    watches = {node.name: ActionWatch(node) for node in lab.nodes}
    for node in lab.nodes:
        node.run(["touch", "/run/slow"])

    def follow_units():
        for watch in watches.values():
            watch.follow_unit()
            wait_until(lambda watch=watch: "diskhbd answers" in watch.texts(None), 20, "the unit")
            watch.node.run(["sh", "-c", r"""printf '[process]\nlog_level = "debug"\n' >>/etc/diskhb/diskhb.toml"""])
            os.kill(*systemd.standby_pids(lab, watch.node), signal.SIGHUP)

    home, other, _ = cut_slow_node(lab, ("stop_s", 200), before_cut=follow_units)
    for watch in watches.values():
        pending = wait_until(lambda watch=watch: watch.episodes("fencing", end=None), 3 * DEADLINE_S, "the request", 0.5)[0]
        report.check((pending["node"], pending["others"], pending["reason"], pending["limit_ms"]) == (home.id, [other.id], "deadline", 1000 * DEADLINE_S)
                     and "slow" in pending["detail"], f"{watch.node.name} has {pending}")
        standby = watch.episodes("standby", end=None)
        report.check(len(standby) == 1 and abs(standby[0]["deadline_at_ms"] - pending["began_ms"]) < 5000, f"{watch.node.name} has {standby}")
        report.check(watch.metric("standby", home) == watch.metric("fencing", home) == 1, f"the metrics of {watch.node.name} miss an action")
        for event in ("standby_begins", "fencing_requested"):
            texts = watch.texts(event)
            report.check(len(texts) == 1 and all(word in texts[0] for word in (home.name, "slow", "stop_deadline_s")), f"{event}: {texts}")

    report.step("the unit restarts before the result, and diskhbd after it")
    there = watches[other.name]
    reasons = f"reasons for {home.name}: emptying cut_off, standby still_emptying, deadline runs, fencing overdue"
    report.check(there.texts(None).count(reasons) == 1, "the reload has not brought the reasons of the fencing")
    before = [each["id"] for each in there.episodes("fencing")]
    os.kill(*systemd.standby_pids(lab, other), signal.SIGKILL)
    for node in lab.nodes:
        node.run(["rm", "/run/slow"])
    expect_failover(lab, report, home, other)
    other.run(["systemctl", "stop", "diskhbd"])
    lab.start_diskhbd(other)
    wait_until(lambda: other.daemon_status().get("rings"), 20, "diskhbd")
    wait_until(lambda: there.episodes("fencing", end="over") and there.episodes("standby", end="superseded"), 30, "both to end", 0.5)
    report.check([each["id"] for each in there.episodes("fencing")] == before, f"the fencings are {there.episodes('fencing')}")
    counts = [len(there.texts(event)) for event in ("standby_begins", "fencing_requested", "node_fenced", "standby_ends", "fencing_failed")]
    report.check(counts == [1, 1, 1, 1, 0] and not there.errors(), f"the journal has {there.messages}")
    status = other.run(["diskhb", "status", "--cluster", "--pacemaker-helper", lab.binary("bin/pacemaker-state")], check=False).stdout
    report.check("requested by diskhb on" in status, f"the status does not name diskhb: {status}")
    lab.heal()
    expect_fenced_node_to_learn(lab, report, home, watches, "deadline")


def not_ours(lab, report):
    watches = {node.name: ActionWatch(node) for node in lab.nodes}
    home, other = lab.active(), lab.passive()
    lab.pacemaker.any_node = lambda: other
    lab.set_up(say=lambda _: None)
    for watch in watches.values():
        watch.follow_unit()
    settle(lab)
    there = watches[other.name]
    other.run(["stonith_admin", "--unfence", home.name])
    time.sleep(2)
    report.check(not any(each.episodes("fencing") or each.texts("fencing_requested") for each in watches.values()), "an unfencing was told")

    other.run(["sh", "-ec", "touch /run/fails; sed -i 's,off | reboot),& [ ! -e /run/fails ] || exit 1;,' /usr/sbin/fence_lab"])
    lab.switch_off(home)
    wait_until(lambda: there.texts("fencing_failed"), 60, "a fencing to fail", 0.2)
    other.run(["rm", "/run/fails"])
    wait_until(lambda: lab.active() is other and there.episodes("fencing", end="over"), 60, "the fencing", 0.5)
    fencings = [(each["node"], each["others"], each["reason"], each.get("end")) for each in there.episodes("fencing")]
    report.check(sorted(fencings) == [(home.id, [other.id], "not_ours", end) for end in ("failed", "over")], f"the fencings are {fencings}")
    report.check(there.metric("fencing_failed_timestamp_seconds", home) <= there.metric("fenced_timestamp_seconds", home), "it failed last")
    report.check("pacemaker-controld" in there.texts("node_fenced")[0] and not there.episodes("standby"), f"the journal has {there.messages}")
    expect_fenced_node_to_learn(lab, report, home, watches, "not_ours")


CASES = {"crash": crash, "failing": failing, "successor": successor, "no-ring": no_ring, "off": off, "once": once,
         "told": told, "not-ours": not_ours}
run(f"deadline_{sys.argv[1]}", CASES[sys.argv[1]], kind=LateFencerLab if sys.argv[1] == "once" else ServiceLab, nodes=2)
