# SPDX-License-Identifier: BSD-3-Clause
"""The life of a Proxmox cluster, by what pvecm does to the master copy of corosync.conf. All nodes reboot in
turn after each step. Without a quorum disk, two such nodes need each other, as they do without diskhb.

    test_pvecm.py [OPTION...]    for diskhb setup
"""
import re
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import config
from living import AUTHKEY, LivingLab, plain_conf, put, quorum_losses, shell, typed, wait_for_status, with_second_network, without_node
from plain_lab import CONF, MASTER, PMXCFS
from sandbox import wait_until
from scenario import run
from stream import Stream

OPTIONS = sys.argv[1:]
LOCK = "/etc/pve/priv/lock/file-corosync_conf"


class ProxmoxLab(LivingLab):
    def boot(self, node):
        node.run(["cp", MASTER, CONF])
        super().boot(node)
        node.start_process("pmxcfs", ["sh", "-c", PMXCFS])

    def edit_master(self, change, members):
        # pmxcfs writes by CPG, so never in the sync phase, in which Corosync refuses a reload.
        wait_until(lambda: all("Completed service" in node.log_text().rpartition("Sync members")[2]
                               for node in members), 30, "the end of the sync phase")
        text = re.sub(r"(?<=config_version: )\d+", lambda found: str(int(found[0]) + 1), change(members[0].log_text(MASTER)))
        put(members[0], MASTER, text)
        wait_until(lambda: all(node.log_text(CONF) == text for node in members), 30, "the new file")
        time.sleep(1)


def set_up(lab, report):
    first = lab.nodes[0]
    before = first.log_text(MASTER)
    shell(first, f"echo draft >{MASTER}.new; mkdir -p {LOCK}")
    with ThreadPoolExecutor() as pool:
        done = pool.submit(lab.set_up, *OPTIONS)
        wait_until(lambda: done.done() or "write-master" in str(lab.processes(first)), 120, "the step that writes the master", 0.3)
        time.sleep(2)
        report.check(first.log_text(MASTER) == before, "the master was written without its lock")
        first.run(["rmdir", LOCK])
        done.result()
    report.check(first.log_text(f"{MASTER}.new") == "draft\n", "the administrator's draft is gone")


def add_node(lab, report):
    first, second, new = lab.nodes
    told = typed(first, "setup")
    shell(new, re.search("# (ip address add .*)", told)[1])
    address = re.search(r"pvecm add n1 --link0 ADDRESS --link1 (\S+)", told)[1]
    report.check(shell(new, f"ip address show to {address} up"), "pvecm would not find the address")
    entry = f"nodelist {{\n node {{\n name: n3\n nodeid: 3\n ring0_addr: {config.network_address(3)}\n ring1_addr: {address}\n }}"
    lab.edit_master(lambda text: text.replace("nodelist {", entry), [first, second])
    lab.boot(new)
    wait_for_status(first, "^not protected: n3 .*setup --apply")
    typed(new, "setup", "--apply", says="protected: cluster")


def delete_node(lab, _):
    lab.power_off(lab.nodes[0])
    lab.edit_master(lambda text: without_node(text, "n1"), lab.nodes[1:])


def add_network(lab, _):
    lab.add_second_network()
    lab.edit_master(with_second_network, lab.nodes[1:])
    wait_for_status(lab.nodes[1], "^degraded: .*setup --apply")
    typed(lab.nodes[1], "setup", "--apply", says="protected: cluster")


def change_authkey(lab, _):
    for node in lab.nodes[1:]:
        put(node, AUTHKEY, "another key " * 20)
    lab.nodes[1].run(["corosync-cfgtool", "-R"])


def remove(lab, _):
    typed(lab.nodes[1], "setup", "--remove", "--all", "--apply", says="removed from all")


def body(lab, report):
    first, second, third = lab.nodes
    lab.install()
    for node in lab.nodes:
        lab.power_off(node)
        put(node, CONF, without_node(node.log_text(CONF), "n3"))
    lab.imitate_proxmox()
    for node in lab.nodes:
        lab.kill(node)
        # Only Proxmox's own files know the hosts.
        shell(node, f"mkdir -p /etc/pve/nodes/{node.name}; sed 's/^[*]/{node.name}/' /run/known-ssh-hosts >/etc/pve/nodes/{node.name}/ssh_known_hosts;"
                    "rm /run/known-ssh-hosts")
    members = [first, second]
    for node in members:
        lab.boot(node)
    wait_until(lambda: all(node.is_quorate() for node in members), 60, "a cluster of two")
    rest = [second, third]
    for step, after in ((set_up, members), (add_node, lab.nodes), (delete_node, rest), (add_network, rest), (change_authkey, rest), (remove, rest)):
        report.step(step.__name__)
        staying = [node for node in members if node in after]
        before = list(map(quorum_losses, staying))
        stream = Stream(lab, rate=20, nodes=staying).start()
        step(lab, report)
        if step is not remove:
            wait_for_status(second)
        report.check_exact(stream.stop())
        report.check_law(list(map(quorum_losses, staying)) == before, f"{step.__name__} has cost quorum")
        members = after
        lab.reboot_in_turn(report, members, len(members) > 2 or bool(OPTIONS) and step is not remove, step is not remove)


if __name__ == "__main__":
    run("setup_pvecm" + "_quorum" * bool(OPTIONS), body, kind=ProxmoxLab, conf=plain_conf(3))
