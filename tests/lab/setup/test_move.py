# SPDX-License-Identifier: BSD-3-Clause
"""The steps of storage.md and quorum-disk.md move ring and quorum disk to another LUN, which gets a new key."""
from plain_lab import PATH, PlainLab
from procedure import present_move_steps
from scenario import run
from service_lab import wait_status
from stream import Stream
from volume import Volume


def body(lab, report):
    def shell(node, command):
        node.run(["env", PATH, "sh", "-c", command.replace("/dev/disk/by-id/OLD-LUN", lab.volume.device)], timeout_s=300)

    first, new = lab.nodes[0], Volume(lab, "file", lab.volume.size_bytes, "new")
    new.create()
    lab.install()
    shell(first, f"diskhb setup --volume {lab.volume.device} --quorum=last-man-standing --apply")
    key_id, stream = first.ring_status()["seal_key_id"], Stream(lab, rate=20).start()
    for node in lab.nodes:
        shell(node, f"echo {lab.seal_key.strip()} >>/etc/diskhb/key")
    for what, nodes, commands in present_move_steps(lab.nodes, new.device):
        report.step(what)
        for node in nodes:
            shell(node, " && ".join(commands))
    wait_status(first, "^protected")
    for node in lab.nodes:
        used = {each["volume"] for each in node.daemon_status()["rings"]} | {each["path"] for each in node.quorumd_status()["volumes"]}
        report.check(used == {new.device}, f"{node.name} uses {used}")
        report.check(node.ring_status()["seal_key_id"] not in (0, key_id), f"{node.name} has no new key")
    report.check_undisturbed(stream.stop())


run("setup_move", body, kind=PlainLab, nodes=2)
