# SPDX-License-Identifier: BSD-3-Clause
"""A lab whose ring has peers = true, with an IPv6 network beside Corosync's IPv4 one."""
import json

import config
from sandbox import LabError, wait_until

KERNEL_STATE = "ip -4 rule; ip -6 rule; ip -4 route show table all; ip -6 route show table all"


def ipv6_address(node_id):
    return f"fd77::{config.number_of(node_id)}"


def addresses_of(node):
    return [config.network_address(node.id), ipv6_address(node.id)]


def peers_toml(nodes, more=""):
    """The end of the [[ring]] table."""
    return f"{more}peers = true\n[ring.peer_addresses]\n" + "".join(
        f'{config.id_of(number)} = ["{ipv6_address(config.id_of(number))}"]\n' for number in range(1, nodes + 1))


def diskhb(node, *words):
    return node.run([node.lab.binary("bin/diskhb"), *words], check=False, timeout_s=120)


def paths(node):
    """The addresses in the status of diskhbd; empty if it does not answer."""
    return node.daemon_status().get("peers", {}).get("paths", [])


def wait_way(lab, way, cut_off=None):
    """Waits until all traffic goes this way, or only that from and to the node `cut_off`."""
    def has_arrived(node):
        found = [path for path in paths(node) if cut_off in (None, node) or path["node"] == cut_off.id]
        return found and all(path["way"] == way and path["network_answers"] == (way == "network") for path in found)
    wait_until(lambda: all(map(has_arrived, lab.nodes)), 45, f"the traffic to go over the {way}", 0.1)


def wait_flowing(streams):
    """Waits until every connection makes progress."""
    before = streams.books()
    try:
        wait_until(lambda: not streams.stalled(before), 30, "all TCP connections to continue", 0.2)
    except LabError as error:
        raise LabError(f"{error}; stalled: {streams.stalled(before)}") from None


def add_ipv6(lab):
    for node in lab.nodes:
        node.run(["ip", "address", "add", f"{ipv6_address(node.id)}/64", "dev", "eth0", "nodad"])
    wait_way(lab, "network")


def kernel_state(node):
    return node.run(["sh", "-c", KERNEL_STATE]).stdout
