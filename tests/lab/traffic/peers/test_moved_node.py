# SPDX-License-Identifier: BSD-3-Clause
"""n2 gets another address while diskhbd keeps running. diskhbd must follow, with addresses and with host
names in corosync.conf, and neither keep nor route the former address. Corosync overrules the name service."""
import signal
import time

import config
import peers
from sandbox import wait_until
from scenario import run

CONF = "/etc/corosync/corosync.conf"
FIRST, SECOND = config.network_address(2), "10.77.0.12"


def on_all(lab, script):
    for node in lab.nodes:
        node.run(["sh", "-ec", script])


def write_hosts(lab, address):
    on_all(lab, f"printf '127.0.0.1 localhost\\n{config.network_address(1)} n1\\n{address} n2\\n' >/etc/hosts")


def paths(node):
    return [(path["source"], path["address"], path["way"]) for path in node.daemon_status().get("peers", {}).get("paths", [])]


def uses(lab, address):
    own = config.network_address(1)
    return [paths(node) for node in lab.nodes] == [[(own, address, "network")], [(address, own, "network")]]


def move(lab, report, old, new, edit):
    """Moves n2 while the cluster is stopped."""
    for node in lab.nodes:
        node.end_process("corosync")
    lab.nodes[1].run(["sh", "-ec", f"ip address delete {old}/24 dev eth0; ip address add {new}/24 dev eth0"])
    edit()
    wait_until(lambda: uses(lab, new), 30, f"diskhbd to follow n2 to {new}", 0.5)
    time.sleep(1)
    for node in lab.nodes:
        state = node.run(["sh", "-c", peers.KERNEL_STATE + "; ip address"]).stdout
        report.check(old not in state.replace("/", " ").split(), f"{node.name} keeps {old}:\n{state}")
        node.start_corosync()
    lab.wait_whole(60)
    report.check(uses(lab, new), f"Corosync's start has changed the paths to {list(map(paths, lab.nodes))}")


def moved_node(lab, report):
    report.step("with addresses in corosync.conf")
    wait_until(lambda: uses(lab, FIRST), 30, "the first paths", 0.5)
    move(lab, report, FIRST, SECOND, lambda: on_all(lab, f"sed -i 's/{FIRST}$/{SECOND}/' {CONF}"))

    report.step("with host names")
    write_hosts(lab, SECOND)
    on_all(lab, f"sed -i 's/{config.network_address(1)}$/n1/; s/{SECOND}$/n2/' {CONF}")
    wait_until(lambda: all(node.daemon_status()["node_list"]["is_current"] for node in lab.nodes), 30, "the names", 0.5)
    move(lab, report, SECOND, FIRST, lambda: write_hosts(lab, FIRST))

    report.step("the name service disagrees with the running Corosync")
    write_hosts(lab, SECOND)
    one, two = lab.nodes
    one.send_signal("diskhbd", signal.SIGHUP)
    two.end_process("diskhbd")
    two.start_diskhbd()
    wait_until(lambda: "following Corosync: a host name" in two.log_text("/var/log/diskhbd.log"), 30, "n2 to notice", 0.5)
    wait_until(lambda: uses(lab, FIRST), 10, "diskhbd to use Corosync's addresses", 0.5)
    lab.wait_whole(60)
    lab.cut("all")
    peers.wait_way(lab, "ring")
    wait_until(lambda: one.run(["ping", "-c", "1", "-W", "1", FIRST], check=False).returncode == 0, 15, "the ring to carry")


if __name__ == "__main__":
    run("moved_node", moved_node, nodes=2, ring_options="peers = true\n")
