# SPDX-License-Identifier: BSD-3-Clause
"""What an incident report needs from a cluster with Pacemaker: monitoring that says when it cannot look, a CIB without its
secrets, commands that answer beside a frozen node, and a history with the lost quorum and the stopped resources."""
import contextlib
import json
import signal

import account
from pacemaker import Pacemaker
from plain_lab import PATH, PlainLab, diskhb
from sandbox import LabError, wait_until
from scenario import run

SECRET = "tiger-4711"


def said(node, *words):
    done = diskhb(node, *words)
    print(f"    {node.name}# diskhb {' '.join(words)}\n{done.stdout}{done.stderr}", flush=True)
    return " ".join((done.stdout + done.stderr).split())


def monitoring(lab, report):
    report.step("monitoring, with and without root")
    node = lab.nodes[0]
    done = diskhb(node, "check", "--nagios")
    report.check(done.returncode == 0 and done.stdout.startswith("DISKHB OK"), f"root gets {done.returncode}: {done.stdout}")
    if account.is_possible():
        node.run(["install", "-m", "755", lab.binary("bin/diskhb"), "/run/a-diskhb"])
        done = node.run(["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "env", PATH, "/run/a-diskhb", "check", "--nagios"], check=False)
        report.check(done.returncode == 3 and done.stdout.startswith("DISKHB UNKNOWN") and "sudo" in done.stdout and done.stdout.count("\n") == 1,
                     f"an ordinary user gets {done.returncode}: {done.stdout}{done.stderr}")


def support(lab, report):
    report.step("the report")
    text = diskhb(lab.nodes[0], "report", "--print", "--json", "--no-journal").stdout
    parts = {each["name"]: each for each in json.loads(text)["nodes"][0]["parts"]}
    cib = parts["cib.xml"]["text"]
    report.check(all(each in cib for each in ('id="web-ip"', 'name="phrase" value="(removed)"', 'name="stonith-enabled" value="true"')), f"the CIB is {cib}")
    report.check(SECRET not in text, "the report has the secret")
    report.check("--unit=pacemaker" in parts["pacemaker.log"]["source"], f"Pacemaker's log is {parts['pacemaker.log']}")
    report.check("--unit=sbd" in parts["journal.log"]["source"], f"the daemons' log is {parts['journal.log']}")


def pause(lab, report):
    report.step("n3 stands still")
    first, _, third = lab.nodes
    frozen = list(lab.processes(third))
    third.run(["kill", f"-{signal.SIGSTOP:d}", *frozen])
    try:
        wait_until(lambda: "n3" in diskhb(first, "status").stdout.partition("\n")[0], 20, "the status to name n3", 0.2)
        history, status = said(first, "history"), said(first, "status")
        report.check(third.id in first.members(), "the commands have waited until n3 was dropped")
    finally:
        third.run(["kill", f"-{signal.SIGCONT:d}", *frozen])
    report.check("Corosync waits for n3" in history, "the history does not say why it lacks the other nodes")
    report.check("repair the network" not in status, "the status blames the network")
    wait_until(lambda: diskhb(first, "status").stdout.startswith("protected"), 120, "protection", 1)


def outage(lab, report, pacemaker):
    report.step("the node with the address loses its cable")
    holder = lab.node(pacemaker.where("web-ip")[0])
    lab.hub_run(["ip", "link", "set", f"port{holder.id}", "down"])
    wanted = (f"{holder.name} lost quorum", "Pacemaker stopped ", "web-ip")
    wait_until(lambda: not holder.is_quorate() and "10.77.0.100" not in holder.run(["ip", "address"]).stdout, 120, "the stop of the address", 1)
    with contextlib.suppress(LabError):
        wait_until(lambda: "web-ip" in diskhb(holder, "history").stdout, 20, "the stop in the history", 1)
    told = said(holder, "history")
    report.check(all(text in told for text in wanted), "the history lacks the lost quorum or the stop")
    report.check("diskhb-ring" not in told, "the history names diskhb's own agent")


def body(lab, report):
    first, pacemaker = lab.nodes[0], Pacemaker(lab)
    pacemaker.start()
    pacemaker.configure("property stonith-enabled=true", "primitive fence stonith:fence_lab params pcmk_host_check=none",
                        "primitive web-ip ocf:heartbeat:IPaddr2 params ip=10.77.0.100 cidr_netmask=24",
                        f"primitive app ocf:pacemaker:Dummy meta phrase={SECRET} params passwd={SECRET}")
    lab.install(True)
    said(first, "setup", "--volume", str(lab.volume.path(first)), "--seconds", "0", "--apply")
    wait_until(lambda: diskhb(first, "status").stdout.startswith("protected") and pacemaker.where("web-ip"), 120, "protection", 1)
    monitoring(lab, report)
    support(lab, report)
    pause(lab, report)
    outage(lab, report, pacemaker)


class PatientLab(PlainLab):
    """With the token of a cluster whose nodes are virtual."""

    def write_configs(self):
        self.timers["token"] = 10000
        super().write_configs()


run("incident", body, kind=PatientLab)
