# SPDX-License-Identifier: BSD-3-Clause
"""A [[route]] never takes over a path that works, and reaches the subnet of a node that is cut off.

    test_spare.py carrier | router      which of the two is the route's gateway
"""
import signal
import sys
import time

import config
from campus import FAR, NEAR, ROUTER, Campus
from installed import DefaultLab
from outside import NFT, network_address6, route_toml
from sandbox import wait_until
from scenario import run

OWN = (config.network_address(1), network_address6(1))


def check_served(lab, report, campus, what):
    for address in OWN:
        said = campus.far.run(["ping", "-nq", "-c", "20", "-i", "0.2", address], check=False)
        report.check_law(" 20 received" in said, f"{what}: a healthy node has lost its client: {said}")
    report.check_law(not lab.nodes[0].ring_status()["routed"]["packets_sent"], f"{what}: packets took the ring")


def wait_reach(node):
    for address in (*FAR, *NEAR):
        wait_until(lambda each=address: node.run(["ping", "-c", "1", "-W", "1", each], check=False).returncode == 0, 20, f"an answer of {address}")


def body(lab, report):
    first, carrier, campus = *lab.nodes[:2], Campus(lab)
    first.run(["sysctl", "-qw", "net.ipv4.conf.all.rp_filter=1"])
    carrier.run(["sh", "-ec", f"sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1; nft -f {NFT}"])
    lab.set_up(lambda _: None, ["--no-peers"])
    text = route_toml()
    if sys.argv[1] == "router":
        text = text.replace(config.network_address(2), ROUTER[0]).replace(network_address6(2), ROUTER[1])
    for node in lab.nodes:
        with open(f"{node.dir}/etc/diskhb/diskhb.toml", "a", encoding="utf-8") as file:
            file.write(text)
        node.run(["systemctl", "stop", "diskhbd"])
        lab.start_diskhbd(node)
    time.sleep(4)
    wait_reach(first)
    for address, router in zip(FAR, ROUTER):
        way = first.run(["ip", "route", "get", address]).stdout
        report.check(f" via {router} " in way, f"the host's own route is not in use: {way}")
    lab.hub_run(["nft", "table inet deaf { chain in { type filter hook input priority 0; icmp type echo-request drop; icmpv6 type echo-request drop; }; }"])
    check_served(lab, report, campus, "the router ignores pings")
    lab.cut("n2")
    check_served(lab, report, campus, "the carrier loses its cable")
    carrier.kill()
    check_served(lab, report, campus, "the carrier dies")
    lab.heal()
    carrier.run(["sh", "-c", "rm -f /run/diskhb*.pid"])
    lab.boot(carrier)
    lab.wait_whole(60)

    report.step("n1 is cut off")
    lab.drop("n1", "")
    wait_reach(first)
    first.send_signal("diskhbd", signal.SIGSTOP)
    lab.stop_dropping()
    wait_reach(first)


run(f"routes_spare_{sys.argv[1]}", body, kind=DefaultLab)
