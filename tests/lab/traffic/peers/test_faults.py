# SPDX-License-Identifier: BSD-3-Clause
"""peers = true under faults: a slow node, a lossy network, firewalls, reloads, foreign rules, a small MTU, a flood,
a deleted interface, deleted rules, kill -9. And the drill, which must notice whether TCP survives.

    test_faults.py faults | drill

With DISKHB_SOAK=1: 50 kills, and a flood of 60 s.
"""
import json
import os
import pathlib
import random
import signal
import subprocess
import sys
import time

import peers
from sandbox import wait_until
from scenario import SOAK, run, settle, wait_link
from stream import Stream
from tcp_stream import TcpStreams

MTU = 1300
CHAIN = "add table inet site; add chain inet site in { type filter hook input priority 0; }; add rule inet site in "


def findings(node):
    return peers.diskhb(node, "setup", "--check").stdout


def check_no_switch(lab, report):
    changes = [path["changes"] for node in lab.nodes for path in peers.paths(node)]
    report.check(changes == [0] * 4, f"traffic has left a network that works: {changes}")


def slow_node(lab, report):
    report.step("diskhbd on n2 gets a processor only now and then")
    one, two = lab.nodes
    for _ in range(20 if SOAK else 3):
        two.send_signal("diskhbd", signal.SIGSTOP)
        wait_until(lambda: not any(path["network_answers"] for path in peers.paths(one)), 10, "n1 to miss the replies")
        two.send_signal("diskhbd", signal.SIGCONT)
        peers.wait_way(lab, "network")
    check_no_switch(lab, report)


def blocked_ring(lab, report):
    report.step("a firewall drops the probes of the second network, and new connections on dhb0r")
    one = lab.nodes[0]
    one.run(["nft", CHAIN + "iifname eth0 meta nfproto ipv6 udp dport 5404 drop; add rule inet site in ct state established accept;"
             " add rule inet site in iifname dhb0r drop"])
    wait_until(lambda: not any(path["network_answers"] for node in lab.nodes for path in peers.paths(node) if "link" not in path),
               20, "both nodes to miss the probes")
    wait_until(lambda: "accept UDP port 5404 on dhb0r" in one.log_text("/var/log/diskhbd.log"), 20, "the log to name the firewall")
    check_no_switch(lab, report)
    one.run(["nft", "delete table inet site"])
    peers.wait_way(lab, "network")


def lost_route(lab, report):
    report.step("the second network fails alone, and its route disappears")
    one, two = lab.nodes
    one.run("ip -6 route delete fd77::/64 dev eth0".split())
    # The IPv6 counterpart of rp_filter, for the firewall test only.
    one.run(["nft", CHAIN + "udp dport 5404 meta nfproto ipv6 fib saddr oif missing drop"])

    def is_split():
        return [path["way"] for node in lab.nodes for path in peers.paths(node)] == ["network", "ring"] * 2
    wait_until(is_split, 20, "only the second network to move to the ring")
    report.step("diskhbd on n2 hangs for some seconds")
    two.send_signal("diskhbd", signal.SIGSTOP)
    wait_until(lambda: peers.paths(one)[1]["way"] == "network", 20, "n1 to give up the ring")
    two.send_signal("diskhbd", signal.SIGCONT)
    wait_until(is_split, 20, "the second network to move to the ring again")
    one.run(["nft", "delete table inet site"])
    one.run("ip -6 route add fd77::/64 dev eth0 proto kernel metric 256".split())
    peers.wait_way(lab, "network")


def lossy_network(lab, report):
    report.step("the network loses two of three probes, and never four in a row")
    one = lab.nodes[0]
    one.run(["nft", CHAIN + "iifname eth0 ip protocol udp udp dport 5404 @th,96,8 < 2 numgen inc mod 3 != 0 drop"])
    wait_until(lambda: peers.paths(one)[0]["way"] == "ring", 20, "the traffic to move to the ring")
    one.run(["nft", "delete table inet site"])
    peers.wait_way(lab, "network")


def lost_knet(lab, report):
    report.step("the network passes the probes, but not knet's packets")
    one = lab.nodes[0]
    monitor = one.popen("timeout 3 ip monitor link".split(), stdout=subprocess.PIPE)
    one.run(["nft", CHAIN + "iifname eth0 udp dport 5405 drop"])
    events = monitor.communicate()[0]
    report.check(not events, f"diskhbd changes an interface without a reason: {events}")
    wait_until(lambda: [path["way"] for node in lab.nodes for path in peers.paths(node)] == ["ring", "network"] * 2, 45,
               "the traffic of Corosync's network to move to the ring")
    report.check("answers probes, but Corosync has recently reached" in one.log_text("/var/log/diskhbd.log"), "the log does not say why")
    one.run(["nft", "delete table inet site"])
    peers.wait_way(lab, "network")


def slow_reload(lab, report):
    report.step("a reload is requested while another one hangs")
    one = lab.nodes[0]
    path = f"/proc/{one.pids['diskhbd']}/root/etc/diskhb/diskhb.toml"
    os.rename(path, path + ".real")
    os.mkfifo(path)
    with open(path, "r+b", buffering=0) as pipe:  # diskhbd refuses a pipe without a writer
        one.send_signal("diskhbd", signal.SIGHUP)
        descriptors = pathlib.Path(f"/proc/{one.pids['diskhbd']}/fd")
        wait_until(lambda: any(each.resolve().name == "diskhb.toml" for each in descriptors.iterdir()), 10, "diskhbd to read the pipe")
        os.rename(path + ".real", path)
        one.send_signal("diskhbd", signal.SIGHUP)
        peers.paths(one)  # diskhbd takes the signal before it answers
        with open(path, "rb") as real:
            pipe.write(real.read())
    wait_until(lambda: one.log_text("/var/log/diskhbd.log").count("have no change") == 2, 10, "both reloads")


def foreign_rule(lab, report):
    report.step("another program's routing rules lead past the ring")
    one = lab.nodes[0]
    for family, network in (("-4", "10.77.0.0/24"), ("-6", "fd77::/64")):
        one.run(["sh", "-ec", f"ip {family} route add {network} dev eth0 table 100; ip {family} rule add from {network} lookup 100"])
    wait_until(lambda: all(path["way"] == "network" and "takes precedence" in path["error"] for path in peers.paths(one)), 10,
               "the status to name the rules")
    one.run(["sh", "-ec", "for family in -4 -6; do ip $family rule delete lookup 100; ip $family route flush table 100; done"])
    peers.wait_way(lab, "ring")


def blocked_probes(lab, report):
    report.step("a firewall drops the probes on the network, which works")
    one, two = lab.nodes
    one.run(["nft", CHAIN + "iifname eth0 udp dport 5404 drop"])
    wait_until(lambda: two.log_text("/var/log/diskhbd.log").count("check the firewall for UDP port 5404") >= 2, 30,
               "Corosync's link state to lead the traffic to both addresses back")
    one.run(["nft", CHAIN + "udp dport 5404 drop"])
    one.end_process("diskhbd")
    one.start_diskhbd()
    wait_until(lambda: "does not answer probes reliably" in findings(one), 15, "setup --check to report it")
    lab.wait_whole(30)
    ways = [(path["way"], path["changes"]) for path in peers.paths(one)]
    report.check(ways == [("network", 0)] * 2, f"n1 has left a network that works: {ways}")
    one.end_process("corosync")
    time.sleep(2)  # twice the time of a switch
    report.check(all(path["way"] == "network" for path in peers.paths(one)), "without Corosync, n1 has left the network")
    one.start_corosync()
    lab.wait_whole(30)
    lab.cut("all")
    peers.wait_way(lab, "ring")
    one.run(["nft", "delete table inet site"])


def small_mtu(lab, report):
    for address in peers.addresses_of(lab.nodes[1]):
        done = lab.nodes[0].run(["ping", "-c", "1", "-W", "2", "-M", "do", "-s", "1400", address], check=False)
        report.check(str(MTU) in done.stdout + done.stderr or "too long" in done.stderr, f"no MTU: {done.stdout}{done.stderr}")
        done = lab.nodes[0].run(["ping", "-c", "3", "-i", "0.1", "-W", "2", "-M", "dont", "-s", "5000", address], check=False)
        report.check(done.returncode == 0, f"fragments do not reach {address}: {done.stdout}{done.stderr}")


def removed_by_others(lab, report, streams):
    report.step("another program removes the exemption of knet, the rules, and the interface")
    one, two = lab.nodes
    for node in lab.nodes:
        node.send_signal("diskhbd", signal.SIGSTOP)
        node.run(["sh", "-c", "while ip rule delete priority 21; do :; done"])
    one.run(["bash", "-c", f"echo knet >/dev/udp/{peers.addresses_of(two)[0]}/5405"])
    for node in lab.nodes:
        node.send_signal("diskhbd", signal.SIGCONT)
    wait_until(lambda: json.loads(peers.diskhb(one, "status", "--json").stdout)["rings"][0]["routed"]["dropped_cluster_address"],
               5, "the filter to drop a packet to knet's port")
    for command in ("ip rule flush protocol 217; ip -6 rule flush protocol 217", "ip link delete dhb0r"):
        one.run(["sh", "-ec", command])
        peers.wait_flowing(streams)
    wait_link(lab, 0, False, 1)


def kills(lab, report, streams):
    """Begins and ends with the network cut."""
    one = lab.nodes[0]
    count = 50 if SOAK else 2
    report.step(f"kill -9 at a random moment of a switch, {count} times")
    changes = (lab.heal, "network"), (lambda: lab.cut("all"), "ring")
    before = {}

    def state_on(way):
        peers.wait_way(lab, way)
        peers.wait_flowing(streams)
        return peers.kernel_state(one)

    def kill_within(seconds):
        time.sleep(random.uniform(0, seconds))
        one.end_process("diskhbd", signal.SIGKILL)
        report.check("table 217001" not in one.run(["ip", "route", "show", "table", "all"]).stdout, "a route has survived")
        one.start_diskhbd()

    for change, way in changes:
        change()
        before[way] = state_on(way)
    for number in range(count):
        change, way = changes[number % 2]
        change()
        kill_within(1.5)
        if number % 3 == 1:
            kill_within(1)  # while the daemon starts
        after = state_on(way)
        report.check(after == before[way], f"before the kills:\n{before[way]}after kill {number + 1}:\n{after}")


def flood(lab, report):
    report.step("TCP as fast as it goes, in both directions")
    stream = Stream(lab, rate=200, size=512).start()
    streams = TcpStreams(lab, peers.addresses_of, bulk_pause_s=0)
    seconds, downs = 60 if SOAK else 4, lab.downs(1)
    stream.run_for(seconds)
    report.measured("  MB/s, both directions together", f"{2 * sum(book['bytes'] for book in streams.books().values()) / seconds / 1e6:.0f}")
    errors = streams.stop()
    report.check(not errors, f"connections were lost or damaged: {errors}")
    verdict = stream.stop()
    report.check(lab.downs(1) == downs, "the ring's link went down")
    report.check_undisturbed(verdict)
    report.expect_gap(verdict, lab.timers["link1_ping_timeout"] / 4)


def state_after_stop(node):
    """The kernel marks the routes of dhb0 some time after its carrier has gone."""
    node.end_process("diskhbd")
    wait_until(lambda: all("linkdown" in line for line in peers.kernel_state(node).splitlines()
                           if "dev dhb0 " in line and not line.startswith("local")), 10, "dhb0 to lose its carrier")
    return peers.kernel_state(node)


def faults(lab, report):
    one = lab.nodes[0]
    peers.add_ipv6(lab)
    lab.wait_whole(30)
    streams = TcpStreams(lab, peers.addresses_of)
    slow_node(lab, report)
    blocked_ring(lab, report)
    lost_route(lab, report)
    lossy_network(lab, report)
    slow_reload(lab, report)
    lost_knet(lab, report)
    blocked_probes(lab, report)
    peers.wait_flowing(streams)
    small_mtu(lab, report)
    foreign_rule(lab, report)
    removed_by_others(lab, report, streams)
    errors = streams.stop()
    report.check(not errors, f"connections were lost or damaged: {errors}")
    flood(lab, report)
    streams = TcpStreams(lab, peers.addresses_of)
    stopped = state_after_stop(one)
    report.check("217" not in stopped.split() and "dhb0r" not in stopped, f"after a stop:\n{stopped}")
    one.start_diskhbd()
    peers.wait_way(lab, "ring")
    kills(lab, report, streams)
    one.end_process("diskhbd", signal.SIGKILL)
    lab.heal()
    one.start_diskhbd()
    peers.wait_way(lab, "network")
    again = state_after_stop(one)
    report.check(again == stopped, f"it had\n{stopped}and has\n{again}")
    errors = streams.stop()
    report.check(not errors, f"connections were lost or damaged: {errors}")


def drill(lab, report):
    one, two = lab.nodes
    peers.add_ipv6(lab)
    two.start_process("diskhb-watch", [lab.binary("bin/diskhb"), "watch", "--serve"])
    settle(lab)
    words = ["drill", "--seconds", "5", "--settle", "3"]
    done = peers.diskhb(one, *words, "--json")
    result = json.loads(done.stdout)
    connections = result.get("connections", [])
    report.check(done.returncode == 0 and [each["measured"] for each in connections] == [True] * 2, f"{result}")
    report.measured("longest pauses of TCP [ms]", [each["longest_pause_ms"] for each in connections])
    report.check(all(path["changes"] == (2 if "link" in path else 0) for path in peers.paths(one)), f"{peers.paths(one)}")

    report.step("a firewall accepts TCP only on the network's interface")
    two.run(["nft", CHAIN + "iifname eth0 accept; add rule inet site in meta l4proto tcp drop"])
    two.run(["sysctl", "-qw", "net.ipv4.conf.all.rp_filter=0", "net.ipv4.conf.eth0.rp_filter=1"])
    two.run(["ip", "-6", "rule", "add", "priority", "10", "to", "fd99::/64", "lookup", "100"])
    remedy = "nft insert rule inet site in iifname dhb0r accept"
    for said in (findings(two), two.run([lab.binary("bin/diskhbd"), "--check"]).stdout):
        report.check(remedy in said and "net/ipv4/conf/eth0/rp_filter = 2" in said and "priority from 1 to 25" in said,
                     f"no remedy in: {said}")
    settle(lab)
    done = peers.diskhb(one, *words)
    report.check(done.returncode == 1 and "the TCP connection to n2 at 10.77.0.2 paused" in done.stdout, done.stdout)
    two.run(remedy.split())
    report.check("firewall" not in findings(two), f"after the remedy: {findings(two)}")


WHAT = {"faults": faults, "drill": drill}[sys.argv[1]]
run(f"peers_{sys.argv[1]}", WHAT, nodes=2, ring_options=peers.peers_toml(2, f"mtu = {MTU}\n" if WHAT is faults else ""))
