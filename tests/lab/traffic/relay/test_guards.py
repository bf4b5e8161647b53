# SPDX-License-Identifier: BSD-3-Clause
"""The relay lets nobody in, takes no address from its holder, and does not begin without need.

    test_guards.py firewall | addresses | restraint | bridge | withdrawn | tentative
"""
import pathlib
import re
import sys
import time

from campus import FAR, FLOATING, NEAR, ROUTER, addresses, default_routes, relayed
from fault_lab import ECHO_STREAM
from plain_lab import diskhb
from relay_lab import OWN, RelayLab, answers, connect, mac_of, output
from sandbox import wait_until
from scenario import run, settle, wait_link
from service_lab import wait_status

CLOSED = ("table inet shut { chain in { type filter hook input priority 0; iifname eth0 tcp dport 7007 drop; }; }",
          "table netdev shut { chain in { type filter hook ingress device eth0 priority 0; tcp dport 7007 drop; }; }",
          "table inet shut { chain out { type filter hook output priority 0; oifname eth0 tcp sport 7007 drop; }; }")
EVADED = ("table inet shut { chain out { type filter hook postrouting priority 0; oifname eth0 tcp sport 7007 drop; }; }",
          "table netdev shut { chain out { type filter hook egress device eth0 priority 0; tcp sport 7007 drop; }; }",
          "table arp shut { chain in { type filter hook input priority 0; policy drop; }; }")
REJECTS = "table inet own { chain on { type filter hook forward priority 0; counter reject; }; }"
MANY = [f"10.77.0.{number}" for number in range(110, 122)]


def firewall(lab, report):
    first, second, far = *lab.nodes, lab.campus.far
    first.start_process("echo", [ECHO_STREAM])
    first.run(["ip", "address", "add", "198.51.100.1", "dev", "lo"])
    second.run(["sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1"])
    second.run(["nft", REJECTS])
    lab.cut("n1")
    wait_link(lab, 0, False, 20)
    for rules in CLOSED + EVADED:
        report.check(all(connect(far, address) == "open" for address in FLOATING), "an open port is not reached")
        first.run(["nft", rules])
        if rules in EVADED:
            wait_status(first, "^degraded: n1 has no carrier on eth0.* stays off .* table shut")
        report.check_law(all(connect(far, address) == "silent" for address in FLOATING), f"a packet has evaded {rules}")
        first.run(["nft", "flush ruleset"])  # diskhbd must restore its own
        wait_until(lambda: all(answers(far, address) for address in FLOATING), 15, "the relay")
    report.check("counter packets 0 " in output(second, "nft", "list table inet own"), "the neighbour's kernel has forwarded a packet")
    for port, wanted in ((5403, "silent"), (3260, "silent"), (3261, "refused")):
        report.check(connect(first, FAR[0], port) == wanted, f"port {port} of another host is not {wanted}")
    lab.campus.near.run(["ip", "route", "add", "198.51.100.1", "via", OWN])
    report.check_law(not answers(lab.campus.near, "198.51.100.1"), "the neighbour routes to an address that is not on the port")
    for node in lab.nodes:
        done = node.run(["sh", "-ec", "nft list ruleset >/run/saved; unshare --net nft -f /run/saved"], check=False)
        report.check(done.returncode == 0, f"a saved firewall does not load: {done.stderr}")
    first.run(["ip", "link", "set", "eth0", "down"])
    lab.wait_unrelayed()
    wait_status(second, "the relay stays off for eth0: it was taken down")


def addresses_move(lab, report):
    first, near, far = lab.first, lab.campus.near, lab.campus.far
    for address in MANY:
        first.run(["ip", "address", "add", f"{address}/24", "dev", "eth0"])
    lab.capture_arp()
    lab.cut("n1")
    neighbour = lab.neighbour()
    for address in (*MANY, *FLOATING):
        wait_until(lambda each=address: answers(far, each), 30, f"an answer of {address}")
    report.check_law("reply" not in output(near, "arping", "-D", "-c", "2", "-I", "eth0", FLOATING[0]), "a probe for duplicates was answered")
    near.run(["ip", "address", "add", f"{FLOATING[1]}/64", "dev", "eth0"])
    time.sleep(3)
    report.check_law("dadfailed" not in output(near, "ip", "address"), "a probe for duplicates was answered in IPv6")

    report.step("another host announces an address that n1 still has")
    near.run(["sh", "-ec", f"ip address add {FLOATING[0]}/24 dev eth0; arping -U -c 1 -I eth0 {FLOATING[0]}"])
    said = lab.hub_run(["arping", "-b", "-c", "7", "-I", "switch", FLOATING[0]]).lower()
    report.check_law(mac_of(neighbour) not in said, f"the neighbour disputes the address: {said}")

    report.step("the router ignores the announcement after the repair")
    lab.hub_run(["ip", "neighbour", "replace", OWN, "dev", "switch", "lladdr", mac_of(neighbour), "nud", "permanent"])
    lab.heal()
    lab.wait_unrelayed()
    time.sleep(3)
    report.check(answers(far, OWN), "stray packets are not passed on")
    wait_until(lambda: all(mac_of(first) in lab.hub_run(["ip", "neighbour", "show", each]) for each in MANY), 20, "the announcements of n1", 1)
    report.check_law(mac_of(first) not in lab.hub_run(["ip", "neighbour", "show", FLOATING[0]]), "n1 has taken the address from its new holder")
    lab.check_arp_rate(report)


def restraint(lab, report):
    def check(what, seconds):
        time.sleep(seconds)
        report.check("relays for" not in "".join(node.log_text("/var/log/diskhbd.log") for node in lab.nodes), f"{what} has started the relay")

    settle(lab)
    report.check(diskhb(lab.first, "drill", "--settle", "2", "--seconds", "5").returncode == 0, "the drill fails")
    check("a drill", 0)
    lab.lose("n1", 10)
    check("a loss of 10 %", 20)
    lab.stop_dropping()
    lab.cut("n1|n2")
    check("a cut between the nodes alone", 5)
    report.check(answers(lab.first, NEAR[0]), "n1 does not reach its subnet")
    time.sleep(11)  # until diskhbd has read the neighbours again
    lab.drop("n1", f"arp daddr ip {ROUTER[0]}", ["out"])
    lab.drop("n1", "ether type ip6", ["out"])
    check("a port that still has clients", 6)
    lab.stop_dropping()
    lab.heal()
    lab.first.run(["sed", "-i", "/^relay/d", "/etc/diskhb/diskhb.toml"])
    report.check("relay = true" in " ".join(diskhb(lab.first, "check").stdout.split()), "the check misses a node without the relay")
    time.sleep(3)  # the delay shall come suddenly
    lab.delay("n1")
    check("a delay", 12)


def bridge(lab, report):
    first = lab.first
    first.run(["sh", "-ec", f"ip link add br0 address {mac_of(first)} type bridge; ip address flush eth0; ip link set eth0 master br0; "
               + addresses((OWN, FLOATING[1]), "br0") + default_routes(ROUTER)])
    settle(lab)
    lab.cut("n1")
    for family, hook in (("bridge", "input"), ("netdev", "ingress device eth0")):
        wait_until(lambda: answers(lab.campus.far, OWN) and answers(lab.campus.far, FLOATING[1]), 20, "the relay into a bridge")
        first.run(["nft", f"table {family} shut {{ chain in {{ type filter hook {hook} priority 0; ip protocol icmp drop; }}; }}"])
        time.sleep(1)
        report.check_law(not answers(lab.campus.far, OWN) and not relayed(first), f"a packet has evaded a table of the family {family}")
        wait_status(first, "relay stays off for br0: .* table shut")
        first.run(["nft", f"delete table {family} shut"])


def withdrawn(lab, report):
    def change(verb, address):
        first.run(["ip", "address", verb, f"{address}/24", "dev", "eth0"])

    first, far = lab.first, lab.campus.far
    first.run(["sysctl", "-qw", "net.ipv4.conf.eth0.promote_secondaries=1"])
    change("delete", OWN)
    change("add", OWN)  # the virtual IP comes first now, as after networkd has lost the carrier once
    settle(lab)
    lab.cut("n1")
    wait_link(lab, 0, False, 20)
    wait_until(lambda: all(answers(far, address) for address in (OWN, *FLOATING)), 15, "the relay")
    for address in FAR:
        report.check(connect(first, address) == "refused", f"n1 does not reach {address}")
        report.check_law(not answers(first, address), "a ping rule would not see that the port is lost")

    report.step("the host withdraws its address, which `peers` holds for the nodes")
    change("delete", OWN)
    time.sleep(2)
    report.check_law(not answers(far, OWN), "a withdrawn address is relayed")
    report.check(answers(lab.nodes[1], OWN) and answers(far, FLOATING[0]), "more than the withdrawn address is lost")

    report.step("the virtual IP has left n1 when the cable returns")
    change("add", OWN)
    change("delete", FLOATING[0])
    lab.capture_arp()
    time.sleep(1)
    lab.heal()
    time.sleep(4)
    senders = set(re.findall(rf"{mac_of(first)} > .* tell ([\d.]+)", pathlib.Path(lab.dir, "arp").read_text("ascii")))
    report.check_law(senders == {OWN}, f"n1 has asked in the name of {senders}")


def tentative(lab, report):
    """A node also hears its neighbour just after the repair, when a network manager adds the addresses again."""
    def flags():
        return output(first, "ip", "-oneline", "address", "show", "to", address).split()

    first, address = lab.first, FLOATING[1] + "1"
    settle(lab)
    lab.cut("n1:out")
    lab.neighbour()
    first.run(["ip", "address", "add", f"{address}/64", "dev", "eth0"])
    wait_until(lambda: "tentative" not in flags() or "dadfailed" in flags(), 10, "the check for duplicates")
    report.check_law("dadfailed" not in flags(), "the relay has disabled a new address")
    wait_until(lambda: answers(lab.campus.near, address), 15, "the relay of the new address")


def body(lab, report):
    lab.set_up(lambda _: None, ["--relay"])
    time.sleep(3)
    {"firewall": firewall, "addresses": addresses_move, "restraint": restraint, "bridge": bridge, "withdrawn": withdrawn, "tentative": tentative}[sys.argv[1]](lab, report)


run(f"relay_{sys.argv[1]}", body, kind=RelayLab, nodes=3 if sys.argv[1] == "addresses" else 2)
