# SPDX-License-Identifier: BSD-3-Clause
"""Tests diskhb maintenance on three nodes with a ring and a quorum disk: on the holder of the grant,
then on all nodes while the volume hangs, with a node that dies and boots meanwhile, and when it
must be refused. pacemaker/test_lifecycle.py tests it with Pacemaker.
"""
import json
import signal
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from maintenance import has_open, turn
from sandbox import wait_until
from scenario import run, wait_link
from stream import Stream

DAEMONS = ("diskhbd", "diskhb-quorumd")
WAITING, REFUSED = 8, 10


def expect(report, node, command, code, text):
    done = node.run([node.lab.binary("bin/diskhb"), *command.split()], check=False, timeout_s=90)
    said = done.stdout + done.stderr
    report.check(done.returncode == code and text in said, f"{node.name}: {command}: {done.returncode}: {said}")


def refused(report, node, text):
    expect(report, node, "maintenance on", REFUSED, text)
    expect(report, node, "maintenance", 0, "maintenance is off")


def users(node):
    return [name for name in DAEMONS if has_open(node.pids[name], node.lab.volume.path(node))]


def announced(node):
    return json.loads(node.run([node.lab.binary("bin/diskhb"), "maintenance", "--json"]).stdout)["nodes"]


def on_the_holder(lab, report):
    holder = lab.nodes[lab.nodes[0].quorumd_status()["grant"]["holder"] - 1]
    others = [node for node in lab.nodes if node is not holder]
    report.step(f"{holder.name}, which holds the grant, enters maintenance")
    for node in lab.nodes:
        node.start_process("watch", [lab.binary("bin/diskhb"), "watch"])
        wait_until(lambda node=node: "started" in node.log_text("/var/log/watch.log"), 20, "the watch")
    stream = Stream(lab, rate=50).start()
    report.check(len(users(holder)) == 2, f"the volume is open in {users(holder)}")
    for _ in range(2):
        turn([holder], "on")
        report.check(not users(holder), f"the volume is still open in {users(holder)}")
    report.check(not holder.device().alive, "the device is still registered")
    wait_link(lab, 1, False, 60, [holder])
    report.check(all(node.device().votes for node in others), "the other nodes have no vote")
    for command, code in (("status", WAITING), ("quorum status", WAITING), ("setup --check", 1), ("verdict", 0)):
        expect(report, holder, command, code, "in maintenance, so diskhb does not protect it")
    expect(report, holder, "metrics", 0, f'diskhb_maintenance{{name="{holder.name}"}} 1')
    expect(report, holder, "maintenance", 0, "do not stop any node")
    expect(report, others[0], "maintenance", 0, f"nodes in maintenance: {holder.name}\n")
    expect(report, others[0], "setup --check", 1, f"{holder.name} is in maintenance")
    expect(report, others[0], "verdict --attributes", 0, "degraded=0")
    turn([holder], "off")
    report.check(holder.device().votes and lab.is_connected(holder, 1), "off has returned too early")
    turn(lab.nodes, "on")
    report.check_undisturbed(stream.stop())
    for node in lab.nodes:
        events = node.log_text("/var/log/watch.log").splitlines()[1:]
        report.check(not events, f"the watch of {node.name} reports {events}")
        node.end_process("watch")


def with_a_dead_node(lab, report, take_ms):
    first, second, third = lab.nodes
    report.step("all are in maintenance, the volume hangs, and n3 dies")
    lab.volume_fault("hang")
    logged = len(first.log_text())
    third.kill()
    wait_until(lambda: first.members() == [1, 2] and not first.is_quorate(), 60, "a membership without n3")
    report.check("waiting for quorum device" not in first.log_text()[logged:], "Corosync waited for the device")
    expect(report, first, "maintenance", 0, "needs the quorum device")

    report.step("the volume is back, and the others get quorum")
    lab.volume_fault("heal")
    began = time.monotonic()
    for node in (first, second):
        # The ring needs more than a second.
        expect(report, node, "maintenance off --timeout 1", 1, "off, but this node is not protected")
    wait_until(lambda: first.is_quorate() and second.is_quorate(), 60, "quorum")
    took_ms = (time.monotonic() - began) * 1000
    report.measured("quorate after [ms], take", f"{took_ms:.0f}, {take_ms}")
    report.check(took_ms < take_ms, "the daemons waited for a node in maintenance")
    refused(report, first, "quorum depends on the quorum device")

    report.step("n3 boots")
    third.run(["sh", "-c", "ip link delete dhb0 && rm -r /run/diskhb"])
    for name in DAEMONS:
        third.start_process(name, [lab.binary(f"bin/{name}")])
    third.start_corosync()
    wait_until(lambda: announced(first) == [3] and third.is_quorate(), 60, "n3 as a member in maintenance")
    expect(report, third, "maintenance", 0, "maintenance is on")
    report.check(not users(third), f"the volume is open in {users(third)}")


def as_a_service(lab, report):
    """systemd kills a daemon that has sent STOPPING=1 and does not exit, or that does not feed its watchdog."""
    node = lab.nodes[2]
    report.step("diskhbd restarts, and reports to systemd")
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
        systemd.bind(node.holder.path("/run/notify"))
        node.end_process("diskhbd", signal.SIGKILL)
        expect(report, node, "maintenance", 1, "maintenance is incomplete")
        # An hour, so that no timer feeds the watchdog during the test.
        node.start_process("diskhbd", ["env", "NOTIFY_SOCKET=/run/notify", "WATCHDOG_USEC=3600000000",
                                       lab.binary("bin/diskhbd")])
        with ThreadPoolExecutor(1) as pool:
            said = pool.submit(lambda: b"\n".join(iter(lambda: systemd.recv(4096), b"")))
            try:
                for state in ("off", "on", "off"):
                    turn([node], state)
            finally:
                systemd.shutdown(socket.SHUT_RD)
    report.check(b"in maintenance" in said.result() and b"STOPPING" not in said.result(), f"it sent {said.result()}")
    report.check(said.result().count(b"WATCHDOG=1") == 5,
                 f"the watchdog is to be fed at two waits, two starts, and before the exec: {said.result()}")


def body(lab, report):
    take_ms = lab.nodes[0].quorumd_status()["timings"]["take_ms"]
    on_the_holder(lab, report)
    with_a_dead_node(lab, report, take_ms)
    as_a_service(lab, report)
    report.step("without the network, and without Corosync")
    lab.wait_whole(60)
    lab.cut("n3")
    wait_link(lab, 0, False, 30, lab.nodes[2:])
    refused(report, lab.nodes[0], "n1 and n3 depend on the ring")
    lab.nodes[0].end_process("corosync", signal.SIGKILL)
    refused(report, lab.nodes[0], "it is not known whether this node needs its volumes")


run("maintenance", body, volume="nbd", volume_bytes=64 << 20, quorum={"kind": "ring"})
