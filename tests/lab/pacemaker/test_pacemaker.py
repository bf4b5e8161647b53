# SPDX-License-Identifier: BSD-3-Clause
"""Runs Pacemaker with the real agents while a cluster loses its network, a volume, and diskhbd.

There are three nodes. The resource "web" prefers n3 but, above all, a node with a working network.
"store" prefers n2 but, above all, a node with working storage. Each fault moves only the affected
resource: no node leaves, none is fenced, and no resource elsewhere restarts. After healing, the
attributes are as before. Finally a node loses both network and storage, and is fenced as it would
be without diskhb.

    test_pacemaker.py last-node   two nodes and a quorum disk: changed parameters take effect without
                                  a restart, and the last node keeps its resources without a ring
    test_pacemaker.py drill       a drill, even a killed one, changes nothing; a fault after it does
"""
import json
import os
import signal
import subprocess
import sys
import time
import xml.etree.ElementTree as xml

import config
from pacemaker import LOG, Pacemaker
from sandbox import wait_until
from scenario import detection_ms, run, settle
from systemd import ATTRIBUTES_LOG

INTERVAL_S = 2
DAMPEN_S = 2
# Time for the monitor, attrd and the scheduler, even on a busy machine.
SLACK_S = 50
WELL = {"verdict": "ok", "storage": "1", "network": "1", "on-ring": "0", "spare": "1", "peers": "2"}
ALL = ("n1", "n2", "n3")
NOT_PERMITTED, NOT_INSTALLED = 4, 5


class Cluster:
    def __init__(self, lab, report):
        self.lab = lab
        self.report = report
        self.pacemaker = Pacemaker(lab)
        self.limit_s = detection_ms(lab) / 1000 + INTERVAL_S + DAMPEN_S + SLACK_S

    def configure(self):
        self.pacemaker.configure(
            "property no-quorum-policy=stop stonith-enabled=true stonith-timeout=10s",
            "rsc_defaults resource-stickiness=0",
            'primitive fence stonith:fence_lab params pcmk_host_list="n1 n2 n3"'
            " pcmk_host_check=static-list",
            f"primitive diskhb-ring ocf:diskhb:ring params dampen={DAMPEN_S}s health=true"
            f" op monitor interval={INTERVAL_S}s timeout=20s",
            "clone diskhb-ring-clone diskhb-ring",
            "primitive web ocf:pacemaker:Dummy op monitor interval=5s",
            "primitive store ocf:pacemaker:Dummy op monitor interval=5s",
            "location web-likes web 100: n3",
            "location web-network web rule 100000: diskhb-network eq 1",
            "location store-likes store 100: n2",
            "location store-storage store rule 100000: diskhb-storage eq 1",
            # Without `select`, Pacemaker calls an alert for nodes, fencing and resources, but not
            # for attributes.
            "alert diskhb-alert /usr/sbin/diskhb-alert select attributes { diskhb-verdict"
            " diskhb-network diskhb-on-ring diskhb-spare diskhb-late }"
            f" to {self.pacemaker.alert_file}")
        self.wait_for("all well", {name: dict(WELL) for name in ALL}, 60)
        self.wait_where("web", "n3", 30)
        self.wait_where("store", "n2", 30)

    def wait_for(self, what, wanted, limit_s=None):
        """Waits for attributes in the CIB; measures how long it takes."""
        began = time.monotonic()
        names = {name for values in wanted.values() for name in values}

        def reached():
            state = self.pacemaker.state()
            shown = {name: self.pacemaker.written_attributes(f"diskhb-{name}", state) for name in names}
            return all(shown[name].get(node) == value for node, values in wanted.items()
                       for name, value in values.items())
        wait_until(reached, limit_s or self.limit_s, f"{what}: {wanted}", 0.3)
        self.report.measured(f"{what}: attributes after [s], limit",
                             f"{time.monotonic() - began:.1f}, {limit_s or self.limit_s:.1f}")

    def wait_where(self, resource, node, limit_s=15):
        wait_until(lambda: self.pacemaker.where(resource) == [node], limit_s,
                   f"{resource} to run on {node}", 0.3)

    def wait_failure(self, node, code, limit_s=30):
        """Waits until the monitor on a node has failed with this code; returns the reason."""
        def shown():
            return [reason for (operation, where), (found, reason) in
                    self.pacemaker.failures().items()
                    if operation.startswith("diskhb-ring_") and where == node and found == code]
        return wait_until(shown, limit_s, f"the agent on {node} to be shown with code {code}", 0.5)[0]

    def check_calm(self, what, starts):
        """Checks that no node left, none was fenced, no action failed, and only the expected starts happened."""
        for node in self.lab.nodes:
            self.report.check(node.members() == [1, 2, 3], f"{what}: a node left, says {node.name}")
            self.report.check(node.is_quorate(), f"{what}: {node.name} lost quorum")
        self.report.check(not self.pacemaker.fenced(), f"{what}: fenced {self.pacemaker.fenced()}")
        self.report.check(not self.pacemaker.failures(), f"{what}: failed actions {self.pacemaker.failures()}")
        now = {name: self.pacemaker.starts(name) for name in starts}
        self.report.check(now == starts, f"{what}: started {now}, not {starts}")

    def wait_alerts(self, since, *wanted):
        """Waits for the alerts (event, node), ignoring the first `since` ones."""
        wait_until(lambda: set(wanted) <= set(self.pacemaker.alerts()[since:]), 15,
                   f"the alerts {wanted}, not {self.pacemaker.alerts()[since:]}", 0.5)

    def starts(self, **more):
        """The number of starts of each resource so far, plus the expected ones."""
        return {name: self.pacemaker.starts(name) + more.get(name, 0)
                for name in ("web", "store", "diskhb-ring")}


def check_permission(node, report):
    """Without root permissions the agent must fail with the right code and one reason."""
    done = node.run(["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "env",
                     "OCF_ROOT=/usr/lib/ocf", "OCF_RESOURCE_INSTANCE=nobody", "HA_RSCTMP=/tmp",
                     "/usr/lib/ocf/resource.d/diskhb/ring", "start"], check=False)
    reasons = [line for line in done.stderr.splitlines() if "ocf-exit-reason" in line]
    report.measured("without rights the agent says", " ".join(reasons))
    report.check(done.returncode == NOT_PERMITTED and len(reasons) == 1 and "run as root" in reasons[0],
                 f"without rights: {done.returncode} {done.stderr}")


def network_of_one(cluster):
    """n3 loses its network: the resource that prefers the network leaves n3."""
    lab, report, pacemaker = cluster.lab, cluster.report, cluster.pacemaker
    report.step("n3 loses its network")
    expected = cluster.starts(web=1)
    told = len(pacemaker.alerts())
    lab.cut("n3")
    cluster.wait_for("n3 cut", {"n3": {"verdict": "network-lost", "network": "0", "on-ring": "1",
                                       "peers": "2", "storage": "1"},
                                "n1": {"verdict": "ok", "network": "1", "on-ring": "1"},
                                "n2": {"verdict": "ok", "network": "1", "on-ring": "1"}})
    wait_until(lambda: pacemaker.where("web") not in ([], ["n3"]), 15, "web to leave n3", 0.3)
    report.check(pacemaker.where("store") == ["n2"], "store has moved")
    cluster.check_calm("n3 cut", expected)
    cluster.wait_alerts(told, ("network-lost", "n3"), ("on-ring", "n1"), ("on-ring", "n2"),
                        ("on-ring", "n3"))
    report.check(("network-lost", "n1") not in pacemaker.alerts(), "an alert accuses n1")
    told = len(pacemaker.alerts())
    expected = cluster.starts(web=1)
    lab.heal("n3")
    cluster.wait_for("n3 healed", {name: dict(WELL) for name in ALL}, cluster.limit_s + 10)
    cluster.wait_where("web", "n3")
    pacemaker.wait_idle()
    cluster.check_calm("n3 healed", expected)
    cluster.wait_alerts(told, ("network-back", "n3"), ("off-ring", "n1"), ("off-ring", "n3"))
    settle(lab)


def network_of_all(cluster):
    """All nodes lose the network: no resource moves permanently."""
    lab, report, pacemaker = cluster.lab, cluster.report, cluster.pacemaker
    report.step("all lose the network")
    expected = cluster.starts()
    lab.cut("all")
    cluster.wait_for("all cut", {name: {"verdict": "network-lost", "on-ring": "1", "peers": "2"}
                                 for name in ALL})
    # "web" may move while the nodes detect the cut one after another, and returns to its preferred
    # node.
    cluster.wait_where("web", "n3")
    cluster.check_calm("all cut", {**expected, "web": pacemaker.starts("web")})
    lab.heal("all")
    cluster.wait_for("all healed", {name: dict(WELL) for name in ALL}, cluster.limit_s + 10)
    cluster.wait_where("web", "n3")
    settle(lab)


def volume_of_one(cluster):
    """n2 loses its volume: the resource that prefers the storage leaves n2."""
    lab, report, pacemaker = cluster.lab, cluster.report, cluster.pacemaker
    n2 = lab.nodes[1]
    report.step("n2 loses its volume")
    expected = cluster.starts(store=1)
    told = len(pacemaker.alerts())
    lab.volume_fault("eio", [n2])
    cluster.wait_for("volume of n2 gone", {
        "n2": {"verdict": "storage-lost", "storage": "0", "spare": "0", "peers": "0"},
        "n1": {"verdict": "ok", "storage": "1", "spare": "0", "peers": "1"}})
    wait_until(lambda: pacemaker.where("store") not in ([], ["n2"]), 15, "store to leave n2", 0.3)
    report.check(pacemaker.where("web") == ["n3"], "web has moved")
    cluster.check_calm("volume of n2 gone", expected)
    cluster.wait_alerts(told, ("spare-lost", "n1"), ("spare-lost", "n2"), ("spare-lost", "n3"))
    told = len(pacemaker.alerts())
    expected = cluster.starts(store=1)
    lab.volume_fault("heal", [n2])
    cluster.wait_for("volume of n2 back", {name: dict(WELL) for name in ALL}, cluster.limit_s + 10)
    cluster.wait_where("store", "n2")
    pacemaker.wait_idle()
    cluster.check_calm("volume of n2 back", expected)
    cluster.wait_alerts(told, ("spare-back", "n1"), ("spare-back", "n2"), ("spare-back", "n3"))


def daemon_killed(cluster):
    """A killed diskhbd has the same effect as a lost volume."""
    report, n1 = cluster.report, cluster.lab.nodes[0]
    report.step("diskhbd of n1 is killed")
    expected = cluster.starts()
    n1.end_process("diskhbd", signal.SIGKILL)
    cluster.wait_for("diskhbd killed", {
        "n1": {"verdict": "storage-lost", "storage": "0", "network": "1", "peers": "0"},
        "n3": {"verdict": "ok", "spare": "0", "peers": "1"}})
    reason = n1.run(["diskhb", "verdict"], check=False).stdout
    report.check("diskhbd is not responding" in reason, f"the reason is: {reason}")
    n1.start_diskhbd()
    cluster.wait_for("diskhbd back", {name: dict(WELL) for name in ALL}, cluster.limit_s + 10)
    cluster.check_calm("diskhbd killed", expected)


def agent_fails(cluster, by_probe=False):
    """The agent fails and is stopped: monitoring ends, without any other effect."""
    lab, report, pacemaker = cluster.lab, cluster.report, cluster.pacemaker
    n1 = lab.nodes[0]
    report.step(f"the agent fails a {'probe' if by_probe else 'monitor'} on n1, and is stopped")
    daemon = n1.pids["diskhbd"]

    def run_and_wait(*argv):
        n1.run(argv)
        pacemaker.wait_idle()

    if by_probe:  # no monitor may see the fault first
        run_and_wait("crm_attribute", "--name", "maintenance-mode", "--update", "true")
    os.unlink(n1.holder.path("/usr/sbin/diskhb"))
    if by_probe:
        run_and_wait("crm_resource", "--refresh", "--resource", "diskhb-ring", "--node", "n1")
        run_and_wait("crm_attribute", "--name", "maintenance-mode", "--delete")
    reason = cluster.wait_failure("n1", NOT_INSTALLED)
    report.check("install the package diskhb" in reason, f"the reason is: {reason}")
    wait_until(lambda: "n1" not in pacemaker.written_attributes("diskhb-verdict"), 30,
               "the attributes of n1 to go", 0.5)
    report.check(n1.pids["diskhbd"] == daemon and n1.is_up("diskhbd"), "diskhbd was touched")
    wait_until(lambda: lab.is_connected(n1, 1), 20, "the ring to carry on", 0.3)
    n1.run(["ln", "-s", lab.binary("bin/diskhb"), "/usr/sbin/diskhb"])
    n1.run(["crm_resource", "--cleanup", "--resource", "diskhb-ring"])
    cluster.wait_for("the agent is back", {name: dict(WELL) for name in ALL}, 40)
    report.check(not pacemaker.fenced(), f"fenced {pacemaker.fenced()}")


def probe_fails(cluster):
    """Pacemaker takes some failures of a probe for "stopped". It would then leave the attributes as they are."""
    agent_fails(cluster, by_probe=True)


def isolated(cluster):
    """n2 loses network and volume, and is fenced. The faults of n2 are not healed."""
    lab, report, pacemaker = cluster.lab, cluster.report, cluster.pacemaker
    n2 = lab.nodes[1]
    report.step("n2 loses network and volume: it is isolated, and fenced as without diskhb")
    lab.volume_fault("eio", [n2])
    lab.cut("n2")
    wait_until(lambda: n2.run(["diskhb", "verdict"], check=False).stdout.startswith("isolated: "), 30,
               "the verdict of n2", 0.5)
    report.check(n2.run(["diskhb", "verdict"], check=False).returncode == 1, "isolated is no success")
    wait_until(pacemaker.fenced, 60, "the fencing of n2", 0.5)
    report.check(all(line.endswith(" n2") for line in pacemaker.fenced()), f"fenced {pacemaker.fenced()}")

    def fenced_by_history():
        said = lab.nodes[0].run([lab.binary("bin/pacemaker-state")]).stdout
        return [event for event in json.loads(said)["fencing"]["history"] if event["state"] == "completed"]
    wait_until(fenced_by_history, 30, "the fencing in the history", 1)
    event = fenced_by_history()[0]
    report.check(event["target"] == "n2" and abs(event["completed_at_s"] - time.time()) < 120, f"history: {event}")
    for name in ("web", "store"):
        wait_until(lambda name=name: pacemaker.where(name) not in ([], ["n2"]), 30, f"{name} elsewhere", 0.5)


# isolated() must be last, because n2 does not come back after it.
EVENTS = (network_of_one, network_of_all, volume_of_one, daemon_killed, agent_fails, probe_fails, isolated)


def body(lab, report):
    report.step("Pacemaker starts")
    cluster = Cluster(lab, report)
    pacemaker = cluster.pacemaker
    pacemaker.start()
    cluster.configure()
    check_permission(lab.nodes[0], report)
    report.check(pacemaker.attributes("#health-diskhb") == dict.fromkeys(ALL, "green"),
                 "the health attributes are not green")
    settle(lab)
    for event in EVENTS:
        event(cluster)


def drills(lab, report):
    cluster = Cluster(lab, report)
    pacemaker, n3 = cluster.pacemaker, lab.nodes[2]
    for node in lab.nodes:
        node.start_process("diskhb-watch", [lab.binary("bin/diskhb"), "watch", "--serve"])
    pacemaker.start()
    cluster.configure()
    wait_until(lambda: n3.run(["diskhb", "drill", "--check"], check=False).returncode == 0, 60, "a safe drill", 1)
    pacemaker.wait_idle()
    expected, told = cluster.starts(), len(pacemaker.alerts())

    def check_unchanged(what):
        wait_until(lambda: not any("drill=1" in node.run(["diskhb", "verdict", "--attributes"]).stdout for node in lab.nodes),
                   30, "the hold to end", 0.5)
        time.sleep(INTERVAL_S + DAMPEN_S + 1)
        cluster.check_calm(what, expected)
        report.check(len(pacemaker.alerts()) == told, f"{what}: alerts {pacemaker.alerts()[told:]}")

    report.step("a drill on the node that runs web")
    done = n3.run(["diskhb", "drill", "--rate", "20", "--settle", "4"], check=False, timeout_s=150)
    report.check(done.returncode == 0, done.stdout + done.stderr)
    check_unchanged("after a drill")

    report.step("a drill of all nodes is killed")
    child = n3.popen(["diskhb", "drill", "--all", "--rate", "20", "--settle", "2", "--seconds", "60"], stdout=subprocess.DEVNULL)
    wait_until(lambda: n3.run(["diskhb", "verdict"], check=False).stdout.startswith("network-lost"), 60, "the cut", 0.5)
    time.sleep(INTERVAL_S + DAMPEN_S + 1)
    child.kill()
    child.wait()
    check_unchanged("after a killed drill")
    network_of_one(cluster)


def wait_health(pacemaker, wanted):
    """Waits until the health attributes in the CIB are these. crm_mon does not show them."""
    def reached():
        status = xml.fromstring(pacemaker.any_node().run(["cibadmin", "--query", "--scope", "status"]).stdout)
        return wanted == {node.get("uname"): each.get("value") for node in status
                          for each in node.findall(".//nvpair[@name='#health-diskhb']")}
    wait_until(reached, SLACK_S, f"the health attributes {wanted}", 0.5)


def reloaded(pacemaker, node, report):
    """Changed parameters take effect without a restart of the agent."""
    def set_parameter(name, value):
        report.step(f"{name}={value}")
        node.run(["crm_resource", "--resource", "diskhb-ring", "--set-parameter", name,
                  "--parameter-value", value])

    starts = pacemaker.starts("diskhb-ring")
    set_parameter("dampen", "60min")
    pacemaker.lab.cut("all")
    wait_until(lambda: all("running on the ring" in each.log_text(ATTRIBUTES_LOG) for each in pacemaker.lab.nodes), SLACK_S, "the units to see the cut", 0.5)
    time.sleep(2 * (INTERVAL_S + DAMPEN_S))
    report.check(set(pacemaker.written_attributes("diskhb-on-ring").values()) == {"0"}, "the long dampening has no effect")
    set_parameter("dampen", "1s")
    wait_until(lambda: set(pacemaker.written_attributes("diskhb-on-ring").values()) == {"1"}, SLACK_S, "the short dampening", 0.5)
    pacemaker.lab.heal("all")
    wait_until(lambda: set(pacemaker.written_attributes("diskhb-on-ring").values()) == {"0"}, SLACK_S, "the repair", 0.5)
    set_parameter("health", "false")
    wait_health(pacemaker, {})
    set_parameter("health", "true")
    wait_health(pacemaker, {"n1": "green", "n2": "green"})
    report.check(pacemaker.starts("diskhb-ring") == starts, "the agent was restarted")

    # This parameter needs a restart. After a probe, even the stop gets its new value.
    node.run(["crm_resource", "--refresh", "--resource", "diskhb-ring", "--node", node.name])
    pacemaker.wait_idle()
    set_parameter("prefix", "other")
    wait_health(pacemaker, {})
    set_parameter("prefix", "diskhb")
    wait_health(pacemaker, {"n1": "green", "n2": "green"})
    pacemaker.wait_idle()


def last_node(lab, report):
    """A node is red only without quorum. The clone lacks allow-unhealthy-nodes, as in clusters that
    followed earlier examples."""
    n1, n2 = lab.nodes
    pacemaker = Pacemaker(lab)
    pacemaker.start()
    pacemaker.configure(
        "property no-quorum-policy=stop stonith-enabled=false node-health-strategy=progressive",
        f"primitive diskhb-ring ocf:diskhb:ring params dampen={DAMPEN_S}s health=true"
        f" op monitor interval={INTERVAL_S}s timeout=20s",
        "clone diskhb-ring-clone diskhb-ring",
        "primitive web ocf:pacemaker:Dummy op monitor interval=5s",
        "location web-likes web 100: n1")
    wait_health(pacemaker, {"n1": "green", "n2": "green"})
    reloaded(pacemaker, n1, report)

    report.step("n2 dies, and n1 is quorate by the quorum disk")
    n2.kill()
    wait_until(lambda: n1.members() == [n1.id] and n1.is_quorate(), SLACK_S, "n1 to be quorate alone", 0.5)
    wait_health(pacemaker, {"n1": "green"})
    wait_until(lambda: pacemaker.where("web") == ["n1"], SLACK_S, "web to run on n1", 0.5)
    pacemaker.wait_idle()

    def stops():
        return n1.log_text(LOG).count("Result of stop operation for web")

    def verdict():
        return n1.run(["diskhb", "verdict", "--attributes"], check=False).stdout.split()

    report.step("diskhbd of n1 stops")
    before = stops()
    n1.end_process("diskhbd")
    wait_until(lambda: pacemaker.written_attributes("diskhb-verdict").get("n1") == "isolated" or
               stops() != before, SLACK_S, "n1 to be isolated", 0.3)
    report.check("health=yellow" in verdict(), f"a quorate node is not yellow: {verdict()}")
    time.sleep(2 * (INTERVAL_S + DAMPEN_S))
    report.check(stops() == before and pacemaker.where("web") == ["n1"],
                 f"web was stopped {stops() - before} times")

    report.step("n1 loses quorum, too")
    n1.end_process("diskhb-quorumd")
    wait_until(lambda: "health=red" in verdict(), SLACK_S, "n1 to be red", 0.5)


if __name__ == "__main__":
    if sys.argv[1:] == ["last-node"]:
        run("pacemaker_last_node", last_node, nodes=2, quorum={})
    elif sys.argv[1:] == ["drill"]:
        run("pacemaker_drill", drills, nodes=3, ring_options=config.STAY)
    else:
        run("pacemaker", body, nodes=3, volume="nbd", ring_options=config.STAY)
