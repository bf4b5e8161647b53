# SPDX-License-Identifier: BSD-3-Clause
"""A daemon that lacks a right says so in its log and in `diskhb check`."""
import account
from sandbox import wait_until
from scenario import run

NO_ARP, NO_LOCK = "cannot ask by ARP", "memory is not locked"
WITHOUT_RIGHTS = """mkdir -p /etc/systemd/system/diskhbd.service.d; cd /etc/systemd/system/diskhbd.service.d
printf '%s\\n' [Service] LimitMEMLOCK=65536 {CapabilityBoundingSet,AmbientCapabilities}={,CAP_NET_ADMIN} >less.conf"""


def checked(node):
    return " ".join(node.run([node.program("bin/diskhb"), "check", "--local", "--verbose"], check=False).stdout.split())


def rights(lab, report):
    node = lab.nodes[0]
    report.check(NO_ARP not in checked(node), "the shipped unit does not let diskhbd ask by ARP")
    report.check("Uid:\t0\t" not in node.log_text(f"/proc/{node.pids['diskhbd']}/status") or not account.is_possible(), "diskhbd runs as root")
    node.run(["bash", "-ec", WITHOUT_RIGHTS])
    node.end_process("diskhbd")
    node.start_diskhbd()
    for text in (NO_ARP, f"{NO_LOCK}: RLIMIT_MEMLOCK is 65536 B"):
        wait_until(lambda: text in node.log_text("/var/log/diskhbd.log"), 20, f"'{text}' in the log")
        wait_until(lambda: text in checked(node), 20, f"'{text}' in diskhb check", 1)


run("rights", rights, nodes=2)
