# SPDX-License-Identifier: BSD-3-Clause
"""An ordinary network around a cluster. The switch is also the router, and translates nothing.

    n1 .. nN ── switch 10.77.0.254 ── far 192.0.2.80
                  └── near 10.77.0.200
"""
import os
import sys

from outside import ADDRESS, ADDRESS6, Host, network_address6
from sandbox import wait_until

ROUTER = ("10.77.0.254", "fd77::254")
NEAR = ("10.77.0.200", "fd77::200")
FAR = (ADDRESS, ADDRESS6)
FAR_ROUTER = ("192.0.2.1", "fd02::1")
FLOATING = ("10.77.0.100", "fd77::100")
WEB_SERVER = os.path.join(os.path.dirname(os.path.abspath(__file__)), "web_server.py")


def addresses(pair, card="eth0"):
    return f"ip link set {card} up; ip address replace {pair[0]}/24 dev {card}; ip address replace {pair[1]}/64 dev {card} nodad; "


def default_routes(pair):
    return "".join(f"ip route replace default via {each} metric 100; " for each in pair)


def relayed(node):
    """{the name of a cut node: that of its neighbour}, as far as this node takes part."""
    return {port["name"]: port["neighbour_name"] for port in node.daemon_status().get("relay", {}).get("ports", [])}


class Campus:
    def __init__(self, lab):
        self.lab = lab
        self.near, self.far = Host(lab, "near"), Host(lab, "far")
        lab.hub_run(["sh", "-ec", f"""ip link set switch address 02:00:00:00:02:54
            ip link add near up master switch type veth peer name eth0 netns {self.near.holder.pid}
            ip link add far type veth peer name eth0 netns {self.far.holder.pid}
            echo 1 >/proc/sys/net/ipv4/ip_forward; echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
            {addresses(ROUTER, "switch")}{addresses(FAR_ROUTER, "far")}"""])
        self.near.run(["sh", "-ec", addresses(NEAR) + default_routes(ROUTER)])
        self.far.run(["sh", "-ec", addresses(FAR) + default_routes(FAR_ROUTER)])
        for node in lab.nodes:
            node.run(["sh", "-ec", f"ip address add {network_address6(node.id)}/64 dev eth0 nodad; {default_routes(ROUTER)}"])

    def serve_on(self, node):
        """Serves the files of `far`, which must have begun, on a node too."""
        node.start_process("web", [sys.executable, WEB_SERVER, self.far.folder, self.far.certificate, f"{self.lab.dir}/web.key"])
        wait_until(lambda: ":443 " in node.run(["ss", "-Hltn"]).stdout, 20, f"the web server on {node.name}")
