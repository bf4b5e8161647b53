# SPDX-License-Identifier: BSD-3-Clause
"""Three hosts with Debian's etcd and no Corosync, set up from without-corosync.md. It takes writes through a total cut."""
import base64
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
    done = node.run(["curl", "-sf", "--noproxy", "*", "-m", "1", f"http://127.0.0.1:2379/v3/kv/{verb}", "-d", body], check=False)
    return json.loads(done.stdout) if done.returncode == 0 else None


def write_for(lab, seconds):
    """The times of the confirmed writes, which are also their keys."""
    end = time.monotonic() + seconds
    confirmed = []
    while time.monotonic() < end:
        confirmed += [at for node in lab.nodes if ask(node, "put", key=str(at := time.monotonic()), value="v")]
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


def restart_in_cut(lab):
    lab.cut("n1")
    for node in lab.nodes[:2]:
        node.run(["systemctl", "restart", "diskhbd"])
        wait_status(node, "^degraded: .* only on the ring")
        wait_until(lambda: lab.nodes[0].run(["ping", "-c1", "-W1", config.network_address(2)], check=False).returncode == 0,
                   20, f"the ring to carry after a restart on {node.name}")
    lab.heal()


def firewalls(lab, report):
    first = lab.nodes[0]
    lab.drop("n1", "udp dport 5404")
    first.run(["systemctl", "restart", "diskhbd"])
    time.sleep(8)
    paths = json.loads(first.run(["diskhb", "status", "--json"], check=False).stdout)["peers"]["paths"]
    report.check([each["way"] for each in paths] == ["network"] * 2, "blocked probes count as a lost network")
    lab.stop_dropping()
    wait_status(first, "^protected")
    first.run(["nft", "table inet own { chain in { type filter hook input priority 0; policy drop; "
                      "iifname { lo, eth0 } accept; udp dport 5404 accept; }; }"])
    wait_status(first, "^degraded: .* drops on dhb0r")
    first.run(["nft", "delete table inet own"])


def body(lab, report):
    first = lab.nodes[0]
    install_programs(lab)
    start_etcd(lab)
    lab.cut("all")
    report.check(not write_for(lab, 3), "etcd takes writes in a cut without diskhb")
    lab.heal()
    text = page_text("without-corosync.md").replace("/dev/disk/by-id/YOUR-LUN", lab.volume.path(first)).replace("192.0.2.", "10.77.0.")
    formatting, start = re.findall(r"^ {7}([a-z].*)", text, re.M)
    first.run(["sh", "-ec", formatting])
    for node in lab.nodes:
        with open(node.holder.path("/etc/diskhb/diskhb.toml"), "w", encoding="utf-8") as file:
            file.write(re.search("```toml(.*?)```", text, re.S)[1])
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
        stored = wait_until(lambda node=node: ask(node, "range", key="0", range_end="a"), 20, "the keys")
        report.check_law(set(confirmed) <= {float(base64.b64decode(each["key"])) for each in stored["kvs"]}, "a write is lost")
    restart_in_cut(lab)
    firewalls(lab, report)
    first.run(["sed", "-i", "/peers/d", "/etc/diskhb/diskhb.toml"])
    wait_status(first, "^degraded: after a restart of diskhbd")
    lab.nodes[1].run(["systemctl", "stop", "diskhbd"])
    wait_status(first, "^not protected: n2")


run("without_corosync", body, kind=DefaultLab)
