# SPDX-License-Identifier: BSD-3-Clause
"""Three hosts with Debian's etcd and no Corosync, set up from without-corosync.md. It takes writes through a total cut,
and replaces a leader that clients cannot reach as it did before."""
import base64
import contextlib
import json
import os
import re
import shutil
import time

import config
from installed import DefaultLab
from plain_lab import CONF, install_programs
from procedure import page_text
from sandbox import wait_until
from scenario import run
from service_lab import wait_status


def ask(node, verb, **request):
    """The answer of the node's own etcd, or None."""
    body = json.dumps({name: base64.b64encode(value.encode()).decode() for name, value in request.items()})
    done = node.run(["curl", "-sf", "--noproxy", "*", "-m", "1", f"http://127.0.0.1:2379/v3/{verb}", "-d", body], check=False)
    return json.loads(done.stdout) if done.returncode == 0 else None


def write_for(lab, seconds):
    """The times of the confirmed writes, which are also their keys."""
    end = time.monotonic() + seconds
    confirmed = []
    while time.monotonic() < end:
        confirmed += [at for node in lab.nodes if ask(node, "kv/put", key=str(at := time.monotonic()), value="v")]
        time.sleep(0.2)
    return confirmed


def start_etcd(lab):
    urls = {node.name: f"http://{config.network_address(node.id)}:2380" for node in lab.nodes}
    for node in lab.nodes:
        node.end_process("corosync")
        os.unlink(node.holder.path(CONF))
        node.start_process("etcd", ["env", "-i", shutil.which("etcd"), "--name", node.name, "--data-dir", "/run/etcd",
                                    "--listen-peer-urls", urls[node.name], "--initial-advertise-peer-urls", urls[node.name],
                                    "--initial-cluster", ",".join(map("=".join, urls.items()))])
    wait_until(lambda: write_for(lab, 1), 60, "etcd")


def paths(nodes):
    return [each for node in nodes for each in json.loads(node.run(["diskhb", "status", "--json"], check=False).stdout)["peers"]["paths"]]


@contextlib.contextmanager
def ring_unused(lab, report, otherwise):
    for node in lab.nodes:
        wait_status(node, "^protected")
    before = paths(lab.nodes)
    yield
    report.check_law(all(now["changes"] in (0, then["changes"]) for then, now in zip(before, paths(lab.nodes))), otherwise)


def leader_among(nodes):
    states = ((node, ask(node, "maintenance/status")) for node in nodes)
    return next((node for node, state in states if state and state.get("leader") == state["header"]["member_id"]), None)


def replace_leader(lab, directions):
    """Cuts the leader off. Returns the seconds until another host leads, or None."""
    write_for(lab, 4)
    old = wait_until(lambda: leader_among(lab.nodes), 30, "a leader")
    for each in directions:
        lab.cut(old.name + each)
    began = time.monotonic()
    while time.monotonic() < began + 15:
        if leader_among(node for node in lab.nodes if node is not old):
            return round(time.monotonic() - began, 1)
        time.sleep(0.05)
    return None


def lone_cuts(lab, report, control_s):
    for name, directions in (("a pulled cable", [""]), ("a silent port", [":in", ":out"])):
        with ring_unused(lab, report, "the ring has joined a cut host to a majority"):
            took_s = replace_leader(lab, directions)
            report.measured(f"{name}: new leader with diskhb, without [s]", f"{took_s}, {control_s}")
            report.check_law(took_s is not None, "a leader that clients cannot reach keeps its role")
            for node in lab.nodes:
                wait_status(node, "^not protected: .* clients cannot reach")
            lab.heal()


def wait_ring(lab):
    wait_until(lambda: lab.nodes[0].run(["ping", "-c1", "-W1", config.network_address(2)], check=False).returncode == 0, 20, "the ring to carry")


def partial_cuts(lab, report):
    """The two cut hosts would have a majority against the one that clients reach."""
    for node in lab.nodes:
        lab.cut(node.name)
    wait_ring(lab)
    lab.heal("n3")
    wait_until(lambda: all(each["way"] == "network" for each in paths(lab.nodes)), 10, "the ring to stand back")
    lab.heal()
    with ring_unused(lab, report, "the ring has joined the cut hosts without the third"):
        lab.nodes[2].run(["systemctl", "stop", "diskhbd"])
        lab.cut("n1")
        lab.cut("n2")
        time.sleep(4)
        lab.nodes[2].run(["systemctl", "start", "diskhbd"])
        time.sleep(5)
    lab.heal()  # until the probes pass again, all hosts are connected alike, and may use the ring


def restart_in_cut(lab, cut):
    for node in lab.nodes:
        wait_status(node, "^protected")
    lab.cut(cut)
    for node in lab.nodes[:2]:
        node.run(["systemctl", "restart", "diskhbd"])
        wait_status(node, "^degraded: .* only on the ring")
        wait_ring(lab)
    lab.heal()


def blocked_probes(lab, report):
    """First only etcd's packets show that the network works, then only pings, then only ARP."""
    first = lab.nodes[0]
    for also in ("ip protocol icmp", "ip protocol tcp"):
        with ring_unused(lab, report, "traffic has left a network that works"):
            write_for(lab, 5)
            lab.drop("n1", also)
            lab.drop("n1", "udp dport 5404")
            time.sleep(10)
        wait_status(first, "^not protected: .* may still carry")
        lab.stop_dropping()
    lab.drop("n1", "meta protocol ip")
    first.run(["systemctl", "restart", "diskhbd"])
    time.sleep(8)
    report.check([each["way"] for each in paths([first])] == ["network"] * 2, "blocked probes count as a lost network")
    lab.stop_dropping()


def closed_interface(first):
    wait_status(first, "^protected")
    first.run(["nft", "table inet own { chain in { type filter hook input priority 0; policy drop; "
                      "iifname { lo, eth0 } accept; udp dport 5404 accept; }; }"])
    wait_status(first, "^degraded: .* drops on dhb0r")
    first.run(["nft", "delete table inet own"])


def body(lab, report):
    first = lab.nodes[0]
    install_programs(lab)
    start_etcd(lab)
    control_s = replace_leader(lab, [""])
    lab.heal()
    lab.cut("all")
    report.check(not write_for(lab, 3), "etcd takes writes in a cut without diskhb")
    lab.heal()
    text = page_text("../design/without-corosync.md").replace("/dev/disk/by-id/YOUR-LUN", lab.volume.path(first)).replace("192.0.2.", "10.77.0.")
    formatting, start = re.findall(r"^ {7}([a-z].*)", text, re.M)
    hosts, staying = re.findall("```toml(.*?)```", text, re.S)
    first.run(["sh", "-ec", formatting])
    for node in lab.nodes:
        with open(node.holder.path("/etc/diskhb/diskhb.toml"), "w", encoding="utf-8") as file:
            file.write(hosts)
        wait_status(node, "^not protected: diskhbd")
        node.run(["sh", "-ec", "diskhbd --check; " + start])
    for node in lab.nodes:
        wait_status(node, "^protected")
    confirmed = write_for(lab, 5)
    lab.cut("all")
    began = time.monotonic()
    during = write_for(lab, 20)
    report.measured("writes in the cut", len(during))
    report.expect_within("longest pause", 1000 * max(b - a for a, b in zip([began, *during], [*during, began + 20])), 4000, began)
    wait_status(first, "^degraded: .* only on the ring")
    lab.heal()
    confirmed += during + write_for(lab, 5)
    for node in lab.nodes:
        stored = wait_until(lambda node=node: ask(node, "kv/range", key="0", range_end="a"), 20, "the keys")
        report.check_law(set(confirmed) <= {float(base64.b64decode(each["key"])) for each in stored["kvs"]}, "a write is lost")
    lone_cuts(lab, report, control_s)
    restart_in_cut(lab, "all")
    partial_cuts(lab, report)
    for node in lab.nodes:
        node.run(["sh", "-ec", 'echo "$0" >>/etc/diskhb/diskhb.toml; systemctl reload diskhbd', staying])
        wait_status(first, "^protected" if node is lab.nodes[-1] else "^degraded: .* another value of services")
    restart_in_cut(lab, "n1")
    blocked_probes(lab, report)
    closed_interface(first)
    first.run(["sed", "-i", "/peers/d", "/etc/diskhb/diskhb.toml"])
    wait_status(first, "^degraded: after a restart of diskhbd")
    lab.nodes[1].run(["systemctl", "stop", "diskhbd"])
    wait_status(first, "^not protected: n2")


run("without_corosync", body, kind=DefaultLab)
