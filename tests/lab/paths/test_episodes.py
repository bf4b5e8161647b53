# SPDX-License-Identifier: BSD-3-Clause
"""The episodes that diskhbd finds on three nodes as installed, with a gateway.

    test_episodes.py    planned work makes none; all nodes tell a pulled cable alike; a death and a crash are nothing else
"""
import json
import signal
import socket
import time

import config
from installed import DefaultLab
from sandbox import wait_until
from scenario import run, settle

GATEWAY = "10.77.0.254"
DETECTION_S = 2.2 * config.default_token_ms(3) / 1000
FAULTS = ("nic_failed", "network_split", "network_faulty", "volume_lost", "daemon_silent", "node_lost")
WITH_KEY = """sed -i '/^\\[paths\\]/a services = "close"' /etc/diskhb/diskhb.toml; systemctl reload diskhbd"""


def request(node, **members):
    control = socket.socket(socket.AF_UNIX)
    control.settimeout(30)
    control.connect(node.holder.path("/run/diskhb/diskhbd.sock"))
    control.sendall(json.dumps({"verb": "episodes", **members}).encode() + b"\n")
    return control


def reply(control):
    with control:
        return json.loads(control.makefile().readline())


def episodes(node, since=0):
    return [each for each in reply(request(node))["episodes"] if each["began_ms"] >= since * 1000]


def faults(node, since):
    return [(each["kind"], each["reason"], each["node"], each["network"]) for each in episodes(node, since) if each["kind"] in FAULTS]


def planned_work(lab, report):
    first = lab.nodes[0]
    first.end_process("corosync")
    time.sleep(DETECTION_S + 2)
    first.start_corosync()
    lab.wait_whole(60)
    first.run(["systemctl", "restart", "diskhbd"])
    settle(lab)
    time.sleep(5)
    for node in lab.nodes:
        report.check(not episodes(node), f"{node.name} tells planned work: {episodes(node)}")


def cable(lab, report):
    lonely = lab.nodes[1]
    waiting = request(lab.nodes[0], after=reply(request(lab.nodes[0]))["generation"])
    began = time.time()
    lab.cut(lonely.name)
    report.check(reply(waiting)["episodes"], "the reply that has waited has no episode")
    report.expect_within("a client that waits is told after", (time.time() - began) * 1000, 2400)
    wait_until(lambda: all(len(faults(node, began - 1)) == 2 for node in lab.nodes), 30, "all nodes to miss one")
    lab.heal()
    down_ms = (time.time() - began) * 1000
    wait_until(lambda: all("ended_ms" in each for node in lab.nodes for each in episodes(node)), 90, "all episodes to end")
    for node in lab.nodes:
        told = faults(node, began - 1)
        report.check(told == [("nic_failed", "no_carrier", lonely.id, "eth0"), ("node_lost", "kept_out", lonely.id, "eth0")], f"{node.name} tells {told}")
        by_kind = {each["kind"]: each for each in episodes(node)}
        report.check(by_kind["ring_closed"]["node"] == lonely.id, f"{node.name} tells {by_kind['ring_closed']}")
        report.check(-1000 < by_kind["links_down"]["longest_ms"] - down_ms < 4000, f"{node.name} tells {by_kind['links_down']} after {down_ms:.0f} ms")
    lab.wait_whole(60)


def crash_and_death(lab, report):
    first, second, third = lab.nodes
    for reason, blow in (("corosync_ended", lambda: third.end_process("corosync", signal.SIGKILL)), ("fell_silent", third.kill)):
        report.step(reason)
        time.sleep(5)
        began = time.time()
        blow()
        time.sleep(DETECTION_S + 6)
        for node in (first, second):
            told = episodes(node, began - 1.5)
            report.check([(each["kind"], each["reason"], each["node"]) for each in told] == [("node_lost", reason, third.id)], f"{node.name} tells {told}")
        if reason == "corosync_ended":
            third.start_corosync()
            lab.wait_whole(60)


def body(lab, report):
    lab.hub_run(["ip", "address", "add", f"{GATEWAY}/24", "dev", "switch"])
    for node in lab.nodes:
        node.run(["ip", "route", "add", "default", "via", GATEWAY])
    lab.set_up()
    for node in lab.nodes:
        node.run(["sh", "-ec", WITH_KEY])
    settle(lab)
    for part in (planned_work, cable, crash_and_death):
        report.step(part.__name__.replace("_", " "))
        part(lab, report)


run("episodes", body, kind=DefaultLab)
