# SPDX-License-Identifier: BSD-3-Clause
"""peers = true beside the choice of Corosync's path.

    test_judgement.py frozen    a frozen diskhbd keeps no traffic off a network that works
    test_judgement.py faulty    with avoid_faulty_network: two drills in a row, then a size limit, then light loss
"""
import functools
import os
import re
import signal
import sys
import time

import peers
from sandbox import wait_until
from scenario import run, settle, wait_link
from stream import Stream
from tcp_stream import TcpStreams

sys.path.append(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../paths"))
from fault_lab import FaultLab, causes, path_changes  # noqa: E402

COUNTER = ("add table inet site; add chain inet site out { type filter hook postrouting priority 0; }; "
           "add rule inet site out meta l4proto tcp meta mark != 0 counter")


def has_table(node):
    return "diskhb_peers" in node.run(["nft", "list", "tables"]).stdout


def stop(report, streams):
    errors = streams.stop()
    report.check(not errors, f"connections were lost or damaged: {errors}")


def freeze(lab, report, streams, frozen):
    report.step(f"diskhbd freezes on {', '.join(node.name for node in frozen)}, and the network returns")
    one, two = lab.nodes
    lab.cut("all")
    peers.wait_way(lab, "ring")
    peers.wait_flowing(streams)
    wait_link(lab, 0, False, 20)
    said = peers.diskhb(one, "setup", "--check").stdout
    report.check("firewall" not in said and "diskhb_peers" not in said, said)
    one.run(["nft", "delete table inet diskhb_peers"])  # as a firewall does when it loads its rules
    wait_until(lambda: has_table(one), 5, "diskhbd to restore its table")
    for node in frozen:
        node.send_signal("diskhbd", signal.SIGSTOP)
    frozen_at = time.monotonic()
    lab.heal()
    for address in peers.addresses_of(two):
        one.run(["ping", "-c", "1", "-i", "0.02", "-w", "8", address], check=False)
    report.expect_within("  both addresses answer after", (time.monotonic() - frozen_at) * 1000, 1200 if two in frozen else 4000)
    peers.wait_flowing(streams)
    for node in frozen:
        node.send_signal("diskhbd", signal.SIGCONT)
    peers.wait_way(lab, "network")
    wait_until(lambda: not any(map(has_table, lab.nodes)), 10, "diskhbd to remove its table")
    lab.wait_whole(30)


def frozen_daemon(lab, report):
    one = lab.nodes[0]
    peers.add_ipv6(lab)
    one.run(["nft", COUNTER])
    streams = TcpStreams(lab, peers.addresses_of)
    freeze(lab, report, streams, lab.nodes)
    freeze(lab, report, streams, [one])
    report.check("packets 0 " in one.run(["nft", "list table inet site"]).stdout, "other rules have seen the mark")
    stop(report, streams)


def switches(lab):
    return [line for node in lab.nodes for line in node.log_text("/var/log/diskhbd.log").splitlines() if "goes over ring" in line]


def faulty(lab, report):
    one, two = lab.nodes
    peers.add_ipv6(lab)
    two.start_process("diskhb-watch", [lab.binary("bin/diskhb"), "watch", "--serve"])
    for _ in range(2):
        report.step("a drill")
        settle(lab)
        done = peers.diskhb(one, "drill", "--seconds", "5", "--settle", "3")
        report.check(done.returncode == 0, done.stdout + done.stderr)
    report.check(path_changes(lab.nodes) == 0, "the drills were taken for a faulty network")

    report.step("the port of n1 drops large packets")
    streams = TcpStreams(lab, peers.addresses_of)
    lab.drop("n1", "meta length > 1000")
    peers.wait_way(lab, "ring")
    peers.wait_flowing(streams)
    report.check(re.search(r"of \d+ bytes.*; traffic to it goes over ring", "\n".join(switches(lab))), "the log does not give the figure")
    lab.stop_dropping()
    peers.wait_way(lab, "network")

    report.step("it loses 5 %")
    before = switches(lab)
    stream = Stream(lab, rate=20, size=200).start()
    lab.lose("n1", 5)
    wait_until(lambda: "loss" in causes(lab.nodes), 60, "the status to show the loss")
    stream.run_for(15)
    lab.stop_dropping()
    report.check_exact(stream.stop())
    report.check(switches(lab) == before, f"light loss has moved traffic to the ring: {switches(lab)}")
    peers.wait_flowing(streams)
    stop(report, streams)


WHAT, KIND = {"frozen": (frozen_daemon, functools.partial(FaultLab, path_keys="")), "faulty": (faulty, FaultLab)}[sys.argv[1]]
run(f"peers_{sys.argv[1]}", WHAT, kind=KIND, nodes=2, ring_options=peers.peers_toml(2))
