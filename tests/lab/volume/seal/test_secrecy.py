# SPDX-License-Identifier: BSD-3-Clause
"""Corosync does not encrypt, and the ring carries the traffic between the nodes: a known payload is
nowhere on a sealed device, but a capture with the key has it. In the control, it is on the device.

    test_secrecy.py sealed|control
"""
import socket
import subprocess
import sys

import config
from peers import diskhb, wait_way
from sandbox import wait_until
from scenario import run
from stream import Stream

IS_SEALED = sys.argv[1] == "sealed"
PAYLOAD = b"salary=1234567;"
RECEIVE = """
import socket
connection = socket.create_server(("", 7042)).accept()[0]
while data := connection.recv(65536):
    connection.sendall(data)
"""
# Short pieces lie in a table block, long ones in the log.
SEND = f"""
import socket, sys, time
connection = socket.create_connection((sys.argv[1], 7042), 20)
answers = connection.makefile("rb")
for count in [1, 1, 1, 2000] * 30:
    connection.sendall({PAYLOAD} * count)
    assert answers.read({len(PAYLOAD)} * count) == {PAYLOAD} * count
    time.sleep(0.02)
"""


def body(lab, report):
    first, second = lab.nodes
    addresses = [config.network_address(node.id) for node in lab.nodes]
    secrets = {"the payload": PAYLOAD, "the nodes' addresses": b"".join(map(socket.inet_aton, addresses)),
               "the name of the CPG group": b"a-known-group"}
    lab.cut("all")
    wait_way(lab, "ring")
    stream = Stream(lab, rate=50, group=secrets["the name of the CPG group"].decode()).start()
    second.start_process("echo", [sys.executable, "-c", RECEIVE])
    wait_until(lambda: ":7042 " in second.run(["ss", "-Hltn"]).stdout, 20, "the receiver")
    sender = first.popen([sys.executable, "-c", SEND, addresses[1]], stdout=subprocess.DEVNULL)
    found, looks = dict.fromkeys(secrets, 0), 0
    while sender.poll() is None:
        with open(lab.hub.path(lab.volume.device), "rb") as device:
            content = device.read()
        looks += 1
        found = {what: max(count, content.count(secrets[what])) for what, count in found.items()}
        stream.run_for(0.05)
    report.check(sender.returncode == 0, "the payload has not come back")
    report.check_exact(stream.stop())
    for what, count in found.items():
        report.measured(f"{what} on the device, most of {looks} looks", count)
        report.check((count == 0) == IS_SEALED, f"{what}: {count} times on the device")
    diskhb(first, "capture", lab.volume.device, "-w", "/run/capture")
    report.check(PAYLOAD.decode() in first.log_text("/run/capture"), "a capture on a node lacks the payload")
    for verb in ("status", "check"):
        lines = [line for line in diskhb(first, verb).stdout.splitlines() if "not sealed" in line]
        report.measured(f"diskhb {verb}", lines)
        report.check(not lines if IS_SEALED else any(line.startswith("advice") and "peers" in line for line in lines),
                     f"diskhb {verb} says {lines}")


run(f"seal_secrecy_{sys.argv[1]}", body, nodes=2, volume="tmpfs", volume_bytes=16 << 20, slots=2, encrypted=False,
    ring_options="peers = true\n", sealed=IS_SEALED)
