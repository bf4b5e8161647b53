# SPDX-License-Identifier: BSD-3-Clause
"""From installed packages to a passed drill in two commands on one node, and back.

    test_one_command.py pcs|crm|plain|proxmox|cloud|ipv6|no_ssh|at_once
"""
import json
import os
import re
import sys
from concurrent.futures import ThreadPoolExecutor

from lab import SOURCE
from pacemaker import Pacemaker
from plain_lab import CONF, MASTER, PlainLab, add_shim, diskhb
from sandbox import wait_until
from scenario import run
from stream import Stream

KIND = sys.argv[1]
HAS_PACEMAKER = KIND in ("pcs", "crm")
LINES_MAX = 28 + 3 + 4  # with the price of last-man-standing, and the table "What happens if"


def conf_of_kind():
    name = KIND if KIND in ("cloud", "ipv6") else "proxmox"
    with open(os.path.join(SOURCE, f"tests/admin/corosync_confs/demo/{name}.conf"), encoding="utf-8") as file:
        return re.sub(r"cluster_name: \w+", "cluster_name: lab", file.read())


def typed(report, node, *words, code=0):
    done = diskhb(node, *words)
    text = done.stdout + done.stderr
    print(f"    {node.name}# diskhb {' '.join(map(str, words))}\n" + "".join(f"    {line}\n" for line in text.splitlines()), end="", flush=True)
    report.check(done.returncode == code, f"diskhb {words[0]} on {node.name} ends with {done.returncode}")
    return text


def files_of(lab):
    return [(node.log_text(CONF), node.log_text("/etc/diskhb/diskhb.toml")) for node in lab.nodes]


def start_pacemaker(lab):
    pacemaker = Pacemaker(lab)
    pacemaker.start()
    pacemaker.configure("property stonith-enabled=false", "primitive web-ip ocf:heartbeat:IPaddr2 params ip=10.77.0.100 cidr_netmask=24")
    for node in lab.nodes:
        node.run(["mkdir", "-p", "/etc/corosync/uidgid.d"])
        node.run(["rm", "/usr/sbin/crm" if KIND == "pcs" else "/usr/sbin/pcs"])
    if KIND == "pcs":
        add_shim(lab)
    wait_until(lambda: pacemaker.where("web-ip"), 60, "the floating address", 0.5)
    return pacemaker


def at_once(lab, report, words, last_word):
    """As Ansible runs it."""
    with ThreadPoolExecutor(len(lab.nodes)) as pool:
        texts = list(pool.map(lambda node: typed(report, node, *words), lab.nodes))
    report.check(all(last_word in text for text in texts), f"not every node says '{last_word}'")
    return texts[1]


def set_up(lab, report, words):
    if KIND == "at_once":
        return at_once(lab, report, words, "protected: ")
    if KIND != "no_ssh":
        return typed(report, lab.nodes[1], *words)
    before = [node.log_text(CONF) for node in lab.nodes]
    first, last, second = lab.nodes
    report.check("n1 is ready (1 of 3). Next, on n2, n3" in typed(report, first, *words), "the first node does not name the others")
    other = typed(report, second, *(word for word in words if word != "--quorum=last-man-standing"))
    report.check("n1 (which waits with other options" in other, "a node without --quorum is not told")
    report.check("(2 of 3). Next, on n2," in typed(report, second, *words), "the second node does not name the last")
    report.check([node.log_text(CONF) for node in lab.nodes] == before, "corosync.conf has changed before the last node was ready")
    return typed(report, last, *words)


def check_proxmox(lab, report):
    first, _, third = lab.nodes
    report.check(all(node.log_text(CONF) == first.log_text(MASTER) for node in lab.nodes), "a node's file is not the master")
    report.check("config_version: 4" in first.log_text(MASTER), "the master's version is not raised")
    lab.kill(third)
    wait_until(lambda: len(first.members()) == 2, 60, "the others to go on")
    third.run(["cp", MASTER, CONF])
    lab.boot(third)
    wait_until(lambda: diskhb(first, "status").stdout.startswith("protected"), 90, "protection after a reboot", 1)
    third.run(["sh", "-c", f"echo '# x' >/run/conf; sed 's/config_version: 4/config_version: 5/' {CONF} >>/run/conf; cp /run/conf {CONF}"])
    report.check("differs from its master" in typed(report, third, "check", code=1), "the check misses a file that differs from its master")
    report.check("corosync.conf on n3 differs" in typed(report, first, "check", "--nagios", code=2), "the check misses another node's file")
    third.run(["cp", MASTER, CONF])


def remove(lab, report, before):
    words = ["setup", "--remove", "--all", "--apply"]
    if KIND == "at_once":
        at_once(lab, report, words, "done: ")
    else:
        for node in lab.nodes if KIND == "no_ssh" else lab.nodes[:1]:
            typed(report, node, *words)
    for node in lab.nodes:
        wait_until(lambda: not any("diskhb" in line for line in lab.processes(node).values() if "cpg_stream" not in line), 20, f"the end of diskhb on {node.name}")
        now = node.log_text(CONF)
        report.check(now == before.replace("config_version: 3", "config_version: 5"), f"{node.name} has this corosync.conf: {now}")


def body(lab, report):
    pacemaker = start_pacemaker(lab) if HAS_PACEMAKER else None
    lab.install(HAS_PACEMAKER, has_ssh=KIND != "no_ssh")
    if KIND == "proxmox":
        lab.imitate_proxmox()
    node = lab.nodes[1]
    before = node.log_text(CONF)
    token_ms = node.cmap("runtime.config.totem.")["runtime.config.totem.token"]
    # A measurement on a busy machine would rightly raise the token.
    words = ["setup", "--volume", lab.volume.path(node), "--quorum=last-man-standing", "--seconds", "1" if KIND == "plain" else "0", "--apply"]
    typed(report, node, *words[:-1])
    stream = Stream(lab, rate=20).start()
    report.step("two commands")
    text = set_up(lab, report, words)
    if report.problems:
        return
    text += typed(report, node, "drill")
    report.check_undisturbed(stream.stop())
    report.measured("lines of output", len(text.splitlines()))
    report.check(len(text.splitlines()) <= LINES_MAX, f"{len(text.splitlines())} lines")
    report.check(not re.search(r"(?i)\b(error|warning|failed|unsafe)\b", text), "the output has an error")
    report.check("\nprotected: " in text, "the set-up does not end with protection")
    if KIND != "plain":
        report.check(node.cmap("runtime.config.totem.")["runtime.config.totem.token"] == token_ms, "the token has changed")
    if pacemaker:
        report.check("shuts at once" in " ".join(text.split()), "the rule for services is not named")
        wait_until(lambda: len(pacemaker.where("diskhb-quorum")) == len(pacemaker.where("diskhb-ring")) == 3, 60, "the agents", 0.5)
        report.check(not pacemaker.failures(), f"failed actions: {pacemaker.failures()}")
        for command in (["pcs", "config"], ["pcs", "quorum", "config"]) if KIND == "pcs" else (["crm", "configure", "verify"],):
            node.run(command, timeout_s=120)

    report.step("again")
    files = files_of(lab)
    again = json.loads(diskhb(lab.nodes[0], *words, "--json").stdout)
    report.check((again["state"], again["changed"]) == ("done", False) and files_of(lab) == files, f"the second run says {again}")
    typed(report, node, "check")
    typed(report, node, "check", "--nagios")
    if KIND == "proxmox":
        check_proxmox(lab, report)
    report.step("remove")
    remove(lab, report, before)
    if pacemaker:
        report.check(not pacemaker.where("diskhb-ring") and pacemaker.where("web-ip"), "the wrong resources are left")
    report.check(all(each.is_quorate() and len(each.members()) == len(lab.nodes) for each in lab.nodes), "the cluster is not whole")


run(f"setup_{KIND}", body, kind=PlainLab, conf=conf_of_kind(), nodes=2 if KIND in ("cloud", "ipv6") else 3)
