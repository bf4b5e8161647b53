# SPDX-License-Identifier: BSD-3-Clause
"""`diskhb slot` on a running cluster with ring and quorum device. Needs three node ids, of which the
last two are above 8: tests/lab/run --ids 7,100,65535 volume/test_slots.py

Two nodes add slots at the same moment. Then the last node loses its slot, joins the cluster without
one, and gets another one, while the daemons of the other nodes keep running under a CPG stream.
"""
import json
from concurrent.futures import ThreadPoolExecutor

from sandbox import wait_until
from scenario import cut_for, run, settle
from stream import Stream


def diskhb(node, *words, check=True):
    return node.run([node.lab.binary("bin/diskhb"), *words], check=check, timeout_s=90)


def answer(node, *words):
    return json.loads(diskhb(node, *words, "--json", check=False).stdout)


def slots(node):
    """For each volume, the slots by node id."""
    return [{each["node"]: each["slot"] for each in volume["taken"]}
            for volume in answer(node, "slot", "list")["volumes"]]


def refused(report, done, code, text):
    report.check(done.returncode == code and text in done.stdout + done.stderr,
                 f"expected exit code {code} and '{text}', got {done.returncode}: {done.stdout}{done.stderr}")


def check_tools(lab, report):
    first, last = lab.nodes[0], lab.nodes[-1]
    ids, volume = [node.id for node in lab.nodes], lab.volume.path(first)
    dumped = answer(first, "dump", volume, "--node", last.id)["nodes"]
    report.check([each["node"] for each in dumped] == [last.id] and
                 sorted(each["node"] for each in dumped[0]["acknowledgements"]) == ids[:-1], f"dump: {dumped}")
    blocks = answer(first, "quorum", "dump", lab.quorum.volumes[0].path(first))["volumes"][0]["nodes"]
    members = {each["node"]: each["members"] for each in blocks if each["block"] == "ok"}
    report.check(members == dict.fromkeys(ids, ids), f"quorum dump: {members}")
    report.check(first.quorumd_status()["grant"]["members"] == ids, "the members of the grant")
    report.check(str(last.id) in diskhb(first, "info", volume).stdout, "info omits a node")
    report.check(f'"{last.id}"' in diskhb(first, "metrics").stdout, "the metrics omit a node")
    diskhb(first, "ping", last.id, "--count", 1)
    diskhb(first, "capture", volume, "--node", last.name, "--live", "--count", 1, "--write", "/run/ring.pcapng")


def add_at_once(lab, report):
    """strace delays the first write of both commands, so that both have seen the same slot free."""
    def add(node, node_id):
        return node.run(["strace", "-o", "/dev/null", "-e", "inject=pwrite64:delay_enter=1s:when=1",
                         lab.binary("bin/diskhb"), "slot", "add", node_id], timeout_s=90)
    before = slots(lab.nodes[0])[0]
    with ThreadPoolExecutor(2) as pool:
        done = list(pool.map(add, lab.nodes[:2], (1084779009, 4294967295)))
    attempts = sorted(each.stderr.count("reading back") for each in done)
    report.measured("reservations of the two commands, on two volumes", attempts)
    report.check(attempts == [2, 3], "the commands did not compete for one slot")
    ring, quorum = slots(lab.nodes[0])
    report.check(ring == quorum and before.items() < ring.items() and
                 ring.keys() - before.keys() == {1084779009, 4294967295}, f"slots: {ring}, {quorum}")


def lose_slot(lab, report):
    first, last = lab.nodes[0], lab.nodes[-1]
    refused(report, diskhb(first, "slot", "remove", last.name, check=False), 10, "still in corosync.conf")
    refused(report, diskhb(first, "slot", "remove", last.name, "--force", check=False), 7, "still writing")
    for daemon in ("diskhb-quorumd", "corosync", "diskhbd"):
        last.end_process(daemon)
    diskhb(first, "slot", "remove", last.name, "--force")
    diskhb(first, "slot", "add", 5000)  # takes the slot that was freed
    remedy = f"run 'diskhb slot add {last.id}'"
    refused(report, diskhb(first, "slot", "list", check=False), 1, remedy)
    refused(report, diskhb(first, "quorum", "check", check=False), 1, remedy)
    refused(report, diskhb(first, "setup", "--check", check=False), 1, remedy)
    refused(report, last.run([lab.binary("bin/diskhb-quorumd"), "--check"], check=False), 3, remedy)
    last.start_diskhbd()
    last.start_corosync()
    wait_until(lambda: last.id in first.members() and first.device().votes, 60, "the vote with the new member")
    for node, command in ((first, ["status"]), (last, ["status"]), (first, ["quorum", "status"])):
        wait_until(lambda: remedy in diskhb(node, *command, check=False).stdout, 10,
                   f"{command} on {node.name} to name the remedy", 0.2)
    last.start_quorumd()
    wait_until(lambda: remedy in last.log_text("/var/log/diskhb-quorumd.log"), 10, "diskhb-quorumd to name the remedy")


def body(lab, report):
    first, last = lab.nodes[0], lab.nodes[-1]
    stream = Stream(lab, rate=100, size=512, nodes=lab.nodes[:2]).start()
    check_tools(lab, report)
    report.step("two nodes add slots at once")
    add_at_once(lab, report)
    report.step(f"{last.name} loses its slot, and joins without one")
    before = slots(first)[0][last.id]
    lose_slot(lab, report)
    report.step("it gets another slot")
    diskhb(first, "slot", "add")
    report.check(slots(first)[0][last.id] != before, "it has the same slot as before")
    settle(lab, stream)
    cut_for(lab, stream, "all", 3)
    report.check_exact(stream.stop())
    refused(report, diskhb(first, "slot", "add", 11, 12, 13, check=False), 7, "no slot is free")


run("slots", body, nodes=3, quorum={})
