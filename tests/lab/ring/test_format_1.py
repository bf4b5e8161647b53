# SPDX-License-Identifier: BSD-3-Clause
"""A volume that the release with format 1 has formatted: the daemons name the remedy, diskhb info reads it,
diskhb format --upgrade converts it unless it is in use, and the ring then carries the cluster.
"""
import json
import lzma
import os
import subprocess
import time

import config
from sandbox import wait_until
from scenario import cut_for, run, settle, wait_link
from stream import Stream

IMAGE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../releases/format1.img.xz")
KEPT = {"cluster": "tide", "uuid": "6965a910-016b-4098-9c12-2b2992f75634", "slots": 2, "block_bytes": 4096,
        "ring_bytes": 256 << 10, "volume_bytes": 1540 << 10}
REMEDY = "diskhb format --upgrade"


def refused_in_use(node, command, path, report):
    with node.popen(command, stderr=subprocess.PIPE, text=True) as tool, open(path, "r+b", buffering=0) as volume:
        before = volume.read(4096)
        tool.stderr.readline()  # it says that it watches the volume
        time.sleep(3)
        os.pwrite(volume.fileno(), b"a node's beat", 4096)
        report.check("in use" in tool.stderr.read() and tool.wait() == 7, "upgraded while a node writes")
        report.check(os.pread(volume.fileno(), 4096, 0) == before, "a refusal has changed the superblock")


def format_1(lab, report):
    node, device = lab.nodes[0], lab.volume.device
    diskhb = node.program("bin/diskhb")

    def check_info(version):
        info = json.loads(node.run([diskhb, "info", "--json", device]).stdout)
        report.check({key: info[key] for key in KEPT} == KEPT and info["format_version"] == version
                     and info["usable"] == (version == 2) and info["superblock_copy"] == "ok", f"info: {info}")

    for each in lab.nodes:
        each.end_process("diskhbd")
    with lzma.open(IMAGE) as image, open(lab.hub.path(device), "r+b") as volume:
        volume.write(image.read())
    check_info(1)
    node.start_diskhbd()
    wait_until(lambda: REMEDY in node.log_text("/var/log/diskhbd.log"), 10, "the refusal of diskhbd")
    node.end_process("diskhbd")
    for words in ([node.program("bin/diskhbd"), "--check"], [diskhb, "dump", device],
                  [diskhb, "setup", "--crm", "--link", "1", "--volume", device]):
        done = node.run(words, check=False)
        report.check(done.returncode == 5 and REMEDY in done.stderr, f"{words}: {done}")

    upgrade = [diskhb, "format", "--upgrade", device]
    refused_in_use(node, upgrade, lab.hub.path(device), report)
    node.run(upgrade)
    check_info(2)

    for each in lab.nodes:
        each.start_diskhbd()
    wait_link(lab, 1, True, 30)
    stream = Stream(lab, rate=100, size=512).start()
    settle(lab, stream)
    report.check("has format 2" in node.run(upgrade).stdout, "a second upgrade is no success")
    cut_for(lab, stream, "all", 5)
    report.check_undisturbed(stream.stop())


config.CLUSTER = KEPT["cluster"]
run("format_1", format_1, nodes=2)
