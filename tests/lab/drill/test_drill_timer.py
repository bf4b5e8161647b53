# SPDX-License-Identifier: BSD-3-Clause
"""Runs the command of diskhb-drill.service on all nodes at once: there is one drill, and every node
records it. A drill whose rules are flushed fails, and is not recorded."""
import json
import os
import re
import time
from concurrent.futures import ThreadPoolExecutor

import config
from sandbox import wait_until
from scenario import run, wait_link
from test_drill import FAILED, begin, diskhb, start_watch

UNIT = os.path.join(os.path.dirname(__file__), "../../../ha-configs/units/diskhb-drill.service")
# Sends the header of an SCTP packet to knet's port. A raw socket needs no SCTP in the kernel.
SEND_SCTP = ["/usr/bin/python3", "-c", f"""import socket, struct
socket.socket(socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_SCTP).sendto(
    struct.pack("!HHII", 5405, 5405, 0, 0), ("{config.network_address(2)}", 0))"""]


def last_passed(lab):
    """The metric on each node; None where it has no sample."""
    found = [re.search(r"^diskhb_drill_last_passed_timestamp_seconds (\S+)", diskhb(lab, node, "metrics").stdout, re.M)
             for node in lab.nodes]
    return [each and float(each[1]) for each in found]


def scheduled(lab, node):
    with open(UNIT, encoding="utf-8") as file:
        unit = file.read()
    words = re.search(r"^ExecStart=\S+ (.*)", unit, re.M)[1].replace(
        "$DISKHB_DRILL_OPTIONS", re.search(r"^Environment=DISKHB_DRILL_OPTIONS=(.*)", unit, re.M)[1])
    done = diskhb(lab, node, *words.split(), "--seconds", 5, "--settle", 10, "--rate", 20, "--json", check=True)
    return json.loads(done.stdout)


def all_at_once(lab, report):
    report.step("the timers of all nodes elapse")
    began = time.time()
    with ThreadPoolExecutor(len(lab.nodes)) as pool:
        results = list(pool.map(lambda node: scheduled(lab, node), lab.nodes))
    report.measured("results", [each.get("skipped") or each["passed"] for each in results])
    report.check(sorted("skipped" in each for each in results) == [False, True, True], "there was not exactly one drill")
    wait_until(lambda: min(last_passed(lab)) > began, 10, "every node to record the drill")
    for node in lab.nodes:
        report.check("note    the last drill passed at 20" in diskhb(lab, node, "setup", "--check").stdout,
                     f"{node.name}: setup --check does not show the drill")
    report.check("within the last hour" in scheduled(lab, lab.nodes[2]).get("skipped", ""), "a late timer drills again")


def flushed(lab, report):
    report.step("the rules of a drill are flushed")
    first = lab.nodes[0]
    child, lines = begin(lab, first, "--seconds", "30", "--settle", "2", "--rate", "20")
    report.check("not permitted" in first.run(SEND_SCTP, check=False).stderr, "SCTP is not cut")
    wait_link(lab, 0, False, 20, [first])
    first.run(["nft", "flush", "ruleset"])
    first.run(SEND_SCTP)
    report.check(child.wait(60) == FAILED, f"the drill exits with {child.returncode}")
    wait_until(lambda: "the network came back during the cut" in "".join(lines), 5, "the reason")


def drill_timer(lab, report):
    first = lab.nodes[0]
    for node in lab.nodes:
        start_watch(lab, node)
    wait_until(lambda: diskhb(lab, first, "drill", "--check").returncode == 0, 60, "a drill to be safe")
    report.check(last_passed(lab) == [0, 0, 0], "a drill has passed before the first")
    report.check("no drill has passed" in diskhb(lab, first, "setup", "--check").stdout, "no drill is advised")
    all_at_once(lab, report)
    recorded = last_passed(lab)
    flushed(lab, report)
    for node in lab.nodes:
        node.end_process("diskhb-watch")
        node.kill()
    report.check(last_passed(lab) == recorded, "a failed drill or the end of the daemons has changed the record")
    first.run(["sh", "-c", "echo 17x >/var/lib/diskhb/last-drill"])
    report.check(last_passed(lab)[0] is None, "a damaged record has a sample")


if __name__ == "__main__":
    run("drill_timer", drill_timer)
