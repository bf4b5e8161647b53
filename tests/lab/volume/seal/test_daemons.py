# SPDX-License-Identifier: BSD-3-Clause
"""The daemons on a sealed volume, as a user that is not root: the volume is not formatted while they use it,
they do not follow an unsealed one that is put in its place, not even after a restart, and the last node starts alone.
"""
import os
import time

import config
from lab import Lab
from peers import diskhb
from quorum_scenario import TIMERS, Case
from sandbox import wait_until
from scenario import run


class Rootless(Lab):
    """It does not require a seal, so that only the memory of the daemons keeps them from an unsealed volume."""

    def write_configs(self):
        super().write_configs()
        for node in self.nodes:
            node.run(["sed", "-i", "/^required = /d", "/etc/diskhb/diskhb.toml"])


def content_of(lab, path):
    with open(lab.hub.path(path), "rb") as file:
        return file.read()


def overwrite(lab, content):
    with open(lab.hub.path(lab.volume.device), "r+b") as file:
        file.write(content)


def states(lab):
    return [(node.ring_status()["state"], node.quorumd_status()["volumes"][0]["state"]) for node in lab.nodes]


def replace_by_unsealed(lab, report):
    report.step("an unsealed volume in place of the sealed one")
    other = os.path.join(lab.dir, "shared", "unsealed")
    lab.hub_run(["fallocate", "-l", lab.volume.size_bytes, other])
    lab.hub_run([lab.binary("bin/diskhb"), "format", other, "--cluster", config.CLUSTER, "--slots", lab.slots])
    sealed, unsealed = content_of(lab, lab.volume.device), content_of(lab, other)
    overwrite(lab, unsealed)
    for node in lab.nodes:
        for name in ("diskhbd", "diskhb-quorumd"):
            wait_until(lambda: "The volume is not sealed" in node.log_text(f"/var/log/{name}.log"), 30, f"the refusal by {name}")
    overwrite(lab, unsealed)  # the first one has overtaken some writes
    time.sleep(3)
    report.check_law(content_of(lab, lab.volume.device) == unsealed, "a daemon has written to the unsealed volume")
    report.check(states(lab) == [("refused", "lost")] * len(lab.nodes), f"ring and quorum volume are {states(lab)}")
    report.step("the daemons start again")
    for node in lab.nodes:
        for name in ("diskhb-quorumd", "diskhbd"):
            node.end_process(name)
        node.start_diskhbd()
        node.start_quorumd()
    time.sleep(3)
    report.check_law(content_of(lab, lab.volume.device) == unsealed, "a new daemon has written to the unsealed volume")
    done = diskhb(lab.nodes[0], "check", "--local")
    report.check("required = false" in " ".join(done.stdout.split()), f"the check names no remedy: {done.stdout}")
    report.step("a backup of the sealed one comes back")
    overwrite(lab, sealed)
    lab.wait_whole(60)


def start_alone(case):
    last, dead = case.lab.nodes
    case.report.step("a node dies, and the daemons of the last one start again")
    since_ns = time.monotonic_ns()
    dead.kill()
    case.wait_winner([last], since_ns)
    for name in ("diskhb-quorumd", "diskhbd"):
        last.end_process(name)
    wait_until(lambda: not last.is_quorate(), 20, "the end of the vote")
    last.start_diskhbd()
    last.start_quorumd()
    wait_until(lambda: last.is_quorate() and last.ring_status()["state"] == "running", 30, "the last node to start alone")
    case.report.step("both nodes are dead, and one boots")
    last.kill()
    last.boot()
    wait_until(lambda: last.device().votes and last.ring_status()["state"] == "running", 40, "the vote after a boot")
    dead.boot()
    case.lab.wait_whole(60)


def body(lab, report):
    first = lab.nodes[0]
    case = Case(lab, report)
    for name in ("diskhbd", "diskhb-quorumd"):
        report.check("Uid:\t0\t" not in first.log_text(f"/proc/{first.pids[name]}/status"), f"{name} runs as root")
    for words in (["dump", lab.volume.device], ["quorum", "dump", lab.volume.device]):
        done = diskhb(first, *words)
        report.check(done.returncode == 0 and done.stdout.count("running") == 2, f"diskhb {words[0]} says {done.stdout}{done.stderr}")
    done = diskhb(first, "format", lab.volume.device, "--cluster", config.CLUSTER, "--force")
    report.check_law(done.returncode != 0 and "in use" in done.stderr, f"format --force of a volume in use says {done.stdout}{done.stderr}")
    replace_by_unsealed(lab, report)
    start_alone(case)


run("seal_daemons", body, kind=Rootless, nodes=2, volume="tmpfs", volume_bytes=6 << 20, slots=2, timers=TIMERS,
    quorum={"kind": "ring"}, sealed=True)
