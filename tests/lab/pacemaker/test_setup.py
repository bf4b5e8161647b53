# SPDX-License-Identifier: BSD-3-Clause
"""Adds a ring and a quorum disk to a running cluster with one link, using "diskhb setup --apply"
through pcs (with pcsd) or crmsh. Then the network is cut, and the cluster runs on the ring. Also
checks that pcs or crmsh really cannot do what the documentation says they cannot. What pcs cannot
do without the package diskhb-qdevice-shim is only checked in the long run. At the end,
"diskhb setup --remove" takes everything out again under a CPG stream.

test_setup.py pcs|crm
"""
import re
import sys
import time

import config
import shells
import systemd
from pacemaker import Pacemaker
from plain_lab import PlainLab, add_shim
from sandbox import LabError, wait_until
from scenario import SOAK, only_timers_are_short, run, settle, wait_link
from stream import Stream

SHELL = sys.argv[1] if len(sys.argv) > 1 else "pcs"
NODES = 2 if SHELL == "pcs" else 3
CONF = "/etc/corosync/corosync.conf"
REMOVE = ["diskhb", "setup", f"--{SHELL}", "--remove", "--apply"]


class Administrator:
    def __init__(self, lab, report):
        self.lab = lab
        self.report = report
        self.first = lab.nodes[0]

    def fails(self, node, words, says, code=None):
        """Runs a command that must fail with this text."""
        began = time.monotonic()
        done = node.run(words, check=False, timeout_s=300)
        took_s = time.monotonic() - began
        text = done.stdout + done.stderr
        self.report.check(done.returncode != 0 if code is None else done.returncode == code,
                          f"'{' '.join(words)}' ends with {done.returncode}")
        self.report.check(says.lower() in text.lower(), f"'{' '.join(words)}' says: {text}")
        self.report.measured(f"{' '.join(words[:4])} ...",
                             f"{text.strip().splitlines()[-1][:90]} (after {took_s:.1f} s)")

    def setup(self, node):
        words = ["diskhb", "setup", f"--{SHELL}", "--volume", self.lab.volume.path(node), "--quorum=last-man-standing",
                 "--seconds", "1", "--apply"]
        if node is not self.first:
            words += ["--link", "1"]
        done = node.run(words, check=False, timeout_s=600)
        if done.returncode != 0:
            raise LabError(f"{node.name}: {' '.join(words)}: {done.returncode}\n{done.stdout}{done.stderr}")
        return done.stdout


def impossible_with_pcs(administrator):
    """Checks the section "What pcs and crmsh cannot do" of the documentation."""
    first = administrator.first
    options = ["votes=1", "model", "disk"]
    administrator.fails(first, ["pcs", "quorum", "device", "add", *options], "use --force to override")
    administrator.fails(first, ["pcs", "quorum", "device", "add", *options, "--force"],
                        "corosync-qdevice")
    first.run(["pcs", "quorum", "device", "remove"], check=False, timeout_s=300)


def impossible_with_pcs_later(administrator):
    """Checks that pcs cannot change a link while Corosync is running."""
    # pcsd runs pcs a dozen times to find out whether Corosync runs, which may take long on two
    # processors.
    administrator.fails(administrator.first, ["pcs", "cluster", "link", "update", "0", "options",
                                              "ping_interval=400", "--request-timeout=240"],
                        "corosync is running")


def impossible_without_shim(administrator):
    """Checks that pcs does not start Pacemaker without the service corosync-qdevice, which the shim
    provides."""
    first = administrator.first
    shim = "/etc/systemd/system/corosync-qdevice.service"
    first.run(["mv", shim, "/run/"])
    administrator.fails(first, ["pcs", "cluster", "start"], "corosync-qdevice")
    administrator.report.check(systemd.started(first) == ["corosync"],
                               f"without the shim pcs starts {systemd.started(first)}")
    first.run(["mv", "/run/corosync-qdevice.service", shim])
    first.run(["pcs", "cluster", "start"], timeout_s=300)
    administrator.report.check(systemd.started(first)[1:] == ["corosync", "pacemaker"],
                               f"with the shim pcs starts {systemd.started(first)[1:]}")


def impossible_with_crmsh(administrator):
    is_version_4 = " 4." in administrator.first.run(["crm", "--version"]).stdout
    for verb in ("add-link", "qdevice", *(["link"] if is_version_4 else [])):
        administrator.fails(administrator.first, ["crm", "corosync", verb], "No such command")


def state_of(node):
    """What the removal must restore: the file, the values in force, and the host's network."""
    timers = {key: value for key, value in node.cmap("runtime.config.totem.").items()
              if ".interface.1." not in key}  # Corosync never deletes the keys of a link here
    votes = re.findall(r"^(?:Expected votes|Total votes|Quorum|Flags):.*", node.device().shown, re.M)
    return {"file": node.log_text(CONF), "votes": votes, **timers,
            "links": {peer: sorted(links) for peer, links in node.links().items()},
            "routes": node.run(["ip", "route"]).stdout,
            "interfaces": re.findall(r"^\w+", node.run(["ip", "-brief", "link"]).stdout, re.M)}


def refused_for_other_nodes(administrator):
    """Two other nodes depend on the ring, which the first node cannot see in its own links."""
    lab, first = administrator.lab, administrator.first
    for node in lab.nodes:
        node.run(["systemctl", "stop", "diskhb-watch"])
    administrator.fails(first, REMOVE, "it is not known whether n2 and n3 depend on the ring", 10)
    for node in lab.nodes:
        node.run(["systemctl", "start", "diskhb-watch"])
    wait_until(lambda: first.run(REMOVE[:-1], check=False).returncode == 0, 30, "the watches")
    second = lab.nodes[1]
    second.run(["nft", "add table ip pair; add chain ip pair in { type filter hook input priority 0; };"
                f" add rule ip pair in ip saddr {config.network_address(3)} drop"])
    wait_until(lambda: not second.links()[3][0]["connected"], 30, "the link from n2 to n3 to go down")
    administrator.fails(first, REMOVE, "n2 and n3 depend on the ring; repair", 10)


def remove(administrator, before):
    lab, report, first = administrator.lab, administrator.report, administrator.first
    report.step(f"diskhb setup --{SHELL} --remove --apply")
    stream = Stream(lab, rate=50).start()
    # The first run cannot write the file, after it has deleted the agents.
    read_only = ["unshare", "--mount", "sh", "-c",
                 'mount --bind -o ro /etc/corosync /etc/corosync && exec "$@"', "sh"]
    for node in lab.nodes[1:]:  # with a quorum disk, the removal waits for all nodes
        node.run(REMOVE, timeout_s=600)
    administrator.fails(first, read_only + REMOVE, "Read-only file system", 9)
    for node in [*lab.nodes, first]:
        node.run(REMOVE, timeout_s=600)
    stream.run_for(2)
    report.check_undisturbed(stream.stop())
    for node in lab.nodes:
        now = state_of(node)
        for key, value in before[node.id].items():
            report.check(now[key] == value, f"{node.name}: {key} was {value!r}, and is {now[key]!r}")
        report.check(not node.is_up("diskhbd"), f"diskhbd still runs on {node.name}")
    resources = first.run(["cibadmin", "--query", "--scope", "resources"]).stdout
    report.check("diskhb" not in resources, f"resources are left: {resources}")


def body(lab, report):
    report.step("a cluster with one link and Pacemaker")
    pacemaker = Pacemaker(lab)
    pacemaker.start()
    shells.prepare(lab)
    for node in lab.nodes:
        systemd.install_attributes(node)
    pacemaker.configure("property stonith-enabled=true stonith-timeout=10s",
                        "primitive fence stonith:fence_lab params pcmk_host_check=static-list"
                        f' pcmk_host_list="{" ".join(node.name for node in lab.nodes)}"')
    administrator = Administrator(lab, report)
    if SHELL == "pcs":
        shells.start_pcsd(lab)
        impossible_with_pcs(administrator)
        add_shim(lab)
    else:
        impossible_with_crmsh(administrator)

    before = {node.id: state_of(node) for node in lab.nodes}
    for node in lab.nodes:
        report.step(f"diskhb setup --{SHELL} --apply on {node.name}")
        text = administrator.setup(node)
        for line in text.splitlines():
            print(f"    {node.name}: {line}")
        report.check(node.members() == [each.id for each in lab.nodes], "a node has left")
    for node in lab.nodes:
        node.pids["diskhbd"] = int(node.log_text("/run/diskhbd.pid"))
    lab.ring = True
    wait_link(lab, 1, True, 60)
    wait_until(lambda: all(node.device().votes for node in lab.nodes), 60, "the vote of the device")
    names = [node.name for node in lab.nodes]
    wait_until(lambda: pacemaker.written_attributes("diskhb-verdict") == dict.fromkeys(names, "ok")
               and pacemaker.written_attributes("diskhb-quorum-vote") == dict.fromkeys(names, "yes"),
               60, "the attributes of both agents on all nodes")
    for node in lab.nodes:
        done = node.run(["diskhb", "setup", "--check"], check=False)
        report.check(done.returncode == 0 or only_timers_are_short(done.stdout),
                     f"setup --check on {node.name}: {done.stdout}{done.stderr}")
        done = node.run(["diskhb", "quorum", "check"], check=False)
        report.check(done.returncode == 0 and "timeout" not in done.stdout, f"quorum check: {done.stdout}")
    if SHELL == "pcs":
        # These checks come before the cut, because pcsd waits for its peers while the network is
        # cut.
        report.step("what pcs cannot do with a running cluster, and without the shim")
        impossible_with_pcs_later(administrator)
        if SOAK:
            impossible_without_shim(administrator)
    settle(lab)

    if SHELL == "pcs":
        for words in ("create id=diskhb-alert path=/usr/sbin/diskhb-alert",
                      f"recipient add diskhb-alert value={pacemaker.alert_file}"):
            lab.nodes[0].run(["pcs", "alert", *words.split()], timeout_s=300)
    else:
        refused_for_other_nodes(administrator)
    report.step("the network is cut")
    starts = pacemaker.starts("diskhb-ring")
    lab.cut("all")
    wait_link(lab, 0, False, 15)
    wait_until(lambda: pacemaker.written_attributes("diskhb-on-ring") == dict.fromkeys(names, "1"), 30,
               "the cluster to know that it runs on the ring")
    administrator.fails(lab.nodes[0], REMOVE, "n1 and n2 depend on the ring; repair", 10)
    time.sleep(10)
    for node in lab.nodes:
        report.check(node.members() == [each.id for each in lab.nodes], f"{node.name}: a node has left")
        report.check(node.is_quorate(), f"{node.name} has lost quorum")
    report.check(pacemaker.all_online(), "a node is not online")
    report.check(not pacemaker.fenced(), f"fenced {pacemaker.fenced()}")
    report.check(pacemaker.starts("diskhb-ring") == starts, "the agent was started again")
    if SHELL == "pcs":
        report.check(not pacemaker.alerts(), "an alert without a selection was called for an attribute")
        # Pacemaker 2.1.5 tells attrd of no change that only adds empty elements. In the manual, the recipient follows.
        lab.nodes[0].run(["cibadmin", "--modify", "--scope", "alerts", "--xml-text",
                          '<alert id="diskhb-alert" description="selects"><select><select_attributes/></select></alert>'])
        wait_until(lambda: all("select_attributes" in node.run(["cibadmin", "-Q", "-l"]).stdout
                               for node in lab.nodes), 30, "the selection on all nodes", 1)
        # attrd reads the selection a moment later, and calls the alert when it writes again.
        wait_until(lambda: lab.nodes[0].run(["attrd_updater", "--refresh"]) and
                   {("on-ring", node.name) for node in lab.nodes} <= set(pacemaker.alerts()), 60, "the alarm of each node", 3)
    else:
        lab.nodes[1].run(["nft", "delete table ip pair"])
    lab.heal("all")
    wait_link(lab, 0, True, 30)
    if SHELL == "pcs":
        wait_until(lambda: {("off-ring", node.name) for node in lab.nodes} <= set(pacemaker.alerts()),
                   60, "an alert of each node", 0.5)
    remove(administrator, before)
    report.check(pacemaker.all_online() and not pacemaker.fenced(), "the removal has cost a node")


if __name__ == "__main__":
    run(f"pacemaker_setup_{SHELL}", body, kind=PlainLab, nodes=NODES)
