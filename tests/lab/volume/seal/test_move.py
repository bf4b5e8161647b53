# SPDX-License-Identifier: BSD-3-Clause
"""An unsealed cluster becomes sealed, and then gets another key, both by the move to another volume
in lib/move-of-0.3.0.txt. A CPG stream runs all the time, and must see no loss and no change of the membership.
"""
import json
import re

import config
import shells
from pacemaker import Pacemaker
from plain_lab import PlainLab
from procedure import move_steps
from sandbox import wait_until
from scenario import run, wait_link
from stream import Stream
from volume import Volume

KEY = "/etc/diskhb/key"
# The page moves from dhb0 on link 1 to dhb1 on link 2. These words make it move back.
BACK = {"dhb0": "dhb1", "dhb1": "dhb0", "link = 2": "link = 1", "ring1_addr": "ring2_addr", r"linknumber:\s*1": r"linknumber:\s*2"}


def shell(node, command):
    return node.run(["sh", "-c", command], timeout_s=300).stdout


def add_key(lab):
    shell(lab.nodes[0], f"umask 027 && openssl rand -hex 32 >>{KEY}")
    for node in lab.nodes:
        node.write_key(lab.nodes[0].log_text(KEY))


def move(lab, report, name, words):
    """Returns the id of the key that seals the new volume."""
    volume = Volume(lab, lab.volume.kind, lab.volume.size_bytes, name)
    volume.create()
    for what, nodes, commands in move_steps(lab.nodes, volume.device):
        report.step(what)
        for node in nodes:
            for command in commands:
                shell(node, re.sub("|".join(map(re.escape, BACK)), lambda found: words.get(found[0], found[0]), command))
    ids = {node.ring_status()["seal_key_id"] for node in lab.nodes}
    report.check(len(ids) == 1 and 0 not in ids, f"the rings have the keys {ids}")
    for node in lab.nodes:
        used = [each["path"] for each in node.quorumd_status()["volumes"]]
        report.check(used == [volume.device], f"the quorum device of {node.name} uses {used}")
    return ids.pop()


def seal_findings(node):
    found = json.loads(node.run(["diskhb", "check", "--local", "--json"], check=False).stdout)["findings"]
    return [str(each) for each in found if re.search(r"sealed\b|key file", str(each))]


def body(lab, report):
    first = lab.nodes[0]
    Pacemaker(lab).start()
    shells.prepare(lab)
    shell(first, f"diskhb format {lab.volume.device} --cluster {config.CLUSTER}")
    for node in lab.nodes:
        shell(node, f"diskhb setup --crm --volume {lab.volume.device} --quorum=last-man-standing --seconds 0 --link 1 --no-agents --apply")
    wait_link(lab, 1, True, 60)
    wait_until(lambda: all(node.device().votes for node in lab.nodes), 60, "the vote of the device")
    report.check("is not sealed" in str(seal_findings(first)), "the check does not say that the first volume is unsealed")
    stream = Stream(lab, rate=50).start()

    report.step("SEAL")
    add_key(lab)
    old_id = move(lab, report, "sealed", {})
    report.check(not seal_findings(first), f"the check does not count on the record of the seal: {seal_findings(first)}")

    report.step("CHANGE THE KEY")
    add_key(lab)
    report.check(move(lab, report, "other-key", BACK) != old_id, "the key has not changed")
    for node in lab.nodes:
        shell(node, f"sed -i '$!d' {KEY} && diskhbd --check && diskhb-quorumd --check")
        report.check(not seal_findings(node), f"{node.name}: {seal_findings(node)}")
        report.check("vote withdrawn" not in node.log_text("/var/log/diskhb-quorumd.log"), f"{node.name} lost its vote")
    report.check_undisturbed(stream.stop())


run("seal_move", body, kind=PlainLab, nodes=2, volume="tmpfs", sealed=False)
