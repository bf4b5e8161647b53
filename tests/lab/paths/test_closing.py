# SPDX-License-Identifier: BSD-3-Clause
"""services = "close" on three nodes as installed, with a gateway.

    test_closing.py cable       the ring closes in time, passes nothing, and opens 30 s after the repair
    test_closing.py loss        a node with a lossy NIC leaves once, and a diskhbd that hangs blocks nothing
    test_closing.py flap        a port that flaps costs no membership, as without diskhb
    test_closing.py filter      a firewall that passes only pings closes the ring, although the gateway answers
    test_closing.py evidence    Corosync loses at most one token until frames or carriers have given their proof
"""
import signal
import sys
import time

import config
from fault_lab import causes, paths
from installed import DefaultLab
from meter import Meter
from quorum_scenario import FORMING_MS
from sandbox import wait_until
from scenario import run, settle

GATEWAY = "10.77.0.254"
TOKEN_MS = config.default_token_ms(3)
MISSED_MS = 2.2 * TOKEN_MS  # token + consensus
CLOSES_MS = 2000
SOUND_S = 30
# The ring is shut until the proof has come, so Corosync may have to repeat its token once: after a quarter of its timeout.
PAUSE_MS = 1000 + TOKEN_MS / 4
WITH_KEY = """sed -i '/^\\[paths\\]/a services = "close"' /etc/diskhb/diskhb.toml; systemctl reload diskhbd"""


def set_up(lab):
    lab.hub_run(["ip", "address", "add", f"{GATEWAY}/24", "dev", "switch"])
    for node in lab.nodes:
        node.run(["ip", "route", "add", "default", "via", GATEWAY])
    lab.set_up()
    for node in lab.nodes:
        node.run(["sh", "-ec", WITH_KEY])
    wait_until(lambda: all(node.daemon_status()["paths"]["services"]["closes"] for node in lab.nodes), 10, "the key services")
    settle(lab)


def answers(node, address):
    return node.run(["ping", "-c", "3", "-i", "0.2", "-W", "1", address], check=False).returncode == 0


def await_parting(lab, report, meter, since, closes_ms):
    lonely, other, _ = lab.nodes
    most_ms = closes_ms + MISSED_MS + FORMING_MS
    left = meter.watch.wait(other, lambda state: lonely.id not in state.members, since * 1e9, 60, f"a membership without {lonely.name}")
    report.expect_within(f"{lonely.name} is out after", left.at_ns / 1e6 - since * 1000, most_ms)


def check_others(lab, report, meter, since):
    for node in lab.nodes[1:]:
        report.check_law(meter.kept_quorum(node, since), f"{node.name} lost quorum")
        report.check_law(meter.new_memberships(node) == 1, f"{node.name} has entered {meter.new_memberships(node)} memberships")


def cable(lab, report):
    lonely, other, third = lab.nodes
    meter, since = Meter(lab), time.monotonic()
    lab.cut(lonely.name)
    wait_until(lambda: paths(other)[lonely.id]["cause"] == "closed", 20, "the ring to close", 0.05)
    report.expect_within("the ring closes after", (time.monotonic() - since) * 1000, CLOSES_MS)
    await_parting(lab, report, meter, since, CLOSES_MS)
    report.check(lonely.name in paths(other)[lonely.id]["detail"], f"the reason is '{paths(other)[lonely.id]['detail']}'")
    ring = lonely.daemon_status()["rings"][0]["address"]
    for address in (config.network_address(lonely.id), ring):
        report.check_law(not answers(other, address), f"the closed ring passes a ping to {address}")
    passed = lonely.ring_status()["packets"]["packets_written"]
    other.run(["bash", "-c", f"echo >/dev/udp/{ring}/9; sleep 0.5"])
    report.check_law(lonely.ring_status()["packets"]["packets_written"] == passed, "the closed ring passes UDP")

    report.step("all daemons restart, and the others lose their quorum")
    for node in lab.nodes:
        node.run(["systemctl", "restart", "diskhbd"])
    meter.stream.run_for(3)
    check_others(lab, report, meter, since)
    lab.witnesses.clear()
    meter.stream.stop()
    third.end_process("corosync")
    time.sleep(2 * MISSED_MS / 1000)
    report.check_law(not lonely.is_quorate(), f"{lonely.name} was let in again")
    third.start_corosync()

    report.step("the repair")
    lab.heal()
    time.sleep(SOUND_S - 5)
    report.check(causes(lab.nodes) == ["closed"], f"5 s before the end, the causes are {causes(lab.nodes)}")
    lab.wait_whole(60)


def loss(lab, report):
    lonely = lab.nodes[0]
    meter, since = Meter(lab, nodes=lab.nodes[1:]), time.monotonic()
    lab.lose(lonely.name, 40)
    await_parting(lab, report, meter, since, CLOSES_MS + TOKEN_MS)
    meter.stream.run_for(30)
    check_others(lab, report, meter, since)

    report.step(f"diskhbd hangs on {lonely.name}, and the NIC is repaired")
    lonely.send_signal("diskhbd", signal.SIGSTOP)
    lab.stop_dropping()
    try:
        wait_until(lonely.is_quorate, 30, f"{lonely.name} to join without its diskhbd")
    finally:
        lonely.send_signal("diskhbd", signal.SIGCONT)
    lab.wait_whole(90)


def flap(lab, report):
    meter, since = Meter(lab), time.monotonic()
    for _ in range(12):
        lab.lose("n1", 99)
        time.sleep(0.7)
        lab.stop_dropping()
        time.sleep(0.9)
    report.check_law(not meter.missed(lab.nodes[1], since), "a node has left the membership")


def protocol_filter(lab, report):
    lonely = lab.nodes[0]
    meter, since = Meter(lab), time.monotonic()
    lonely.run(["nft", "table inet fault { chain in { type filter hook input priority 0; iifname eth0 meta l4proto { tcp, udp } drop; }; }"])
    await_parting(lab, report, meter, since, CLOSES_MS)
    check_others(lab, report, meter, since)


def evidence(lab, report):
    meter = Meter(lab, rate=100)
    first = lab.nodes[0]
    told = " ".join(first.run(["diskhb", "check", "--local", "-v"], check=False).stdout.split())
    for row in ("the switches reboot nothing moves", "this node loses eth0 as without diskhb", "Corosync's network blocks IP nothing moves"):
        report.check(row in told, f"the check does not foresee '{row}': {told}")
    nodes = ", ".join(config.network_address(node.id) for node in lab.nodes)
    for what, cuts in (("only the peers are blocked", []), ("the switch is down", ["n1", "n2", "n3"])):
        report.step(what)
        since = time.monotonic()
        if not cuts:
            lab.drop("n1", f"ip saddr {{ {nodes} }} ip daddr {{ {nodes} }}", ["in", "out"])
        else:
            lab.hub_run(["sh", "-c", "printf 'link set port%s down\\n' 1 2 3 | ip -batch -"])
            lab.cuts += cuts
        meter.stream.run_for(12)
        report.expect_within(f"{what}: the longest pause", meter.longest_s(first, since, since + 10) * 1000, PAUSE_MS, since=since)
        report.check(not any(path["ring_stands_back"] for node in lab.nodes for path in paths(node).values()), f"{what}: the ring has closed")
        meter.check_unshaken(report)
        if not cuts:
            lab.stop_dropping()
        for cut in reversed(cuts):
            lab.heal(cut)
            meter.stream.run_for(5)
        settle(lab, meter.stream)
        # Corosync itself waits for the last port, and may form the same membership again.
        report.check_law(not any(meter.missed(node, since) for node in lab.nodes), f"{what}: a node has left the membership")


def body(lab, report):
    set_up(lab)
    {"cable": cable, "loss": loss, "flap": flap, "filter": protocol_filter, "evidence": evidence}[sys.argv[1]](lab, report)


run(f"closing_{sys.argv[1]}", body, kind=DefaultLab)
