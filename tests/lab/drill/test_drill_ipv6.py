# SPDX-License-Identifier: BSD-3-Clause
"""The first drill after the set-up, on an IPv6 network and with the set-up's shortest timers: it
passes in a few lines, and every node's log shows it. A cluster that stalls before the cut is not
cut."""
import signal
import socket
import subprocess

import config
from sandbox import wait_until
from scenario import run
from test_drill import FAILED, diskhb

LOG = "/var/log/diskhb-watch.log"
NOTIFY = "/run/notify"


def start_watches(lab):
    """Returns the socket on which n1's watch reports to systemd."""
    systemd = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    systemd.bind(lab.nodes[0].holder.path(NOTIFY))
    systemd.setblocking(False)
    for node in lab.nodes:
        node.start_process("diskhb-watch", ["env", f"NOTIFY_SOCKET={NOTIFY}", lab.binary("bin/diskhb"), "watch", "--serve"])
    return systemd


def passes(lab, report):
    report.step("a drill right after the start of the watches")
    with start_watches(lab) as systemd:
        child = lab.nodes[0].popen([lab.binary("bin/diskhb"), "drill"], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        states = []

        def has_ended():
            try:
                while True:
                    states.append(systemd.recv(1000).decode())
            except BlockingIOError:
                return child.poll() is not None
        wait_until(has_ended, 150, "the end of the drill", 0.1)
    lines = child.stdout.read().splitlines()
    print(*lines, sep="\n")
    report.check(child.returncode == 0 and lines[-1].startswith("passed"), "the drill has not passed")
    report.check(len(lines) <= 14 and max(map(len, lines)) <= 80, "the output is too long or too wide")
    report.check(any("STATUS=quorate, on the ring" in each for each in states)
                 and states[-1].strip() == "STATUS=quorate, on the network", f"systemd was told {states}")
    for node in lab.nodes:
        wait_until(lambda: "drill: the drill of n1 has ended" in node.log_text(LOG), 10, f"the end in the log of {node.name}")
        text = node.log_text(LOG)
        report.check(0 < text.find("drill: n1 begins a drill") < text.find("over the network; a drill is running"),
                     f"the log of {node.name}: {text}")


def too_slow(lab, report):
    report.step("n2 stalls before the cut")
    first, second = lab.nodes[:2]
    child = first.popen([lab.binary("bin/diskhb"), "drill"], stdout=subprocess.PIPE, text=True)
    wait_until(lambda: second.log_text(LOG).count("begins a drill") == 2, 60, "the drill to begin", 0.05)
    second.send_signal("diskhb-watch", signal.SIGSTOP)
    wait_until(lambda: first.log_text(LOG).count("has ended") == 2, 30, "the drill to be aborted", 0.05)
    second.send_signal("diskhb-watch", signal.SIGCONT)
    text = child.communicate(timeout=60)[0]
    print(text)
    report.check(child.returncode == FAILED and "too slow even on its network" in text and "loses its network" not in text
                 and text.splitlines()[-1].startswith("FAILED"), "the drill has not stopped before the cut")
    report.check("drill=1" not in diskhb(lab, second, "verdict", "--attributes").stdout, "the agents are held without a cut")


def drills(lab, report):
    passes(lab, report)
    too_slow(lab, report)


config.network_address = lambda node_id: f"2001:db8::{config.number_of(node_id)}"
run("drill_ipv6", drills, ring_options="peers = true\n",
    timers={"token": 3000, "link0_ping_interval": 200, "link0_ping_timeout": 800})
