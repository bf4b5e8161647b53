# SPDX-License-Identifier: BSD-3-Clause
"""How long the commands take in a cluster with Pacemaker: healthy, with a volume that hangs, and with a dead node."""
import os
import statistics
import time

import report
from pacemaker import Pacemaker
from plain_lab import PlainLab, diskhb
from sandbox import LabError, wait_until

# With the goal in seconds.
COMMANDS = {"status": 2, "history": 2, "check": 2, "setup": 5, "report": None}
ONLY_ONCE = ("report",)
SIZES = (2, 8)


def _timed(node, command):
    began = time.monotonic()
    done = diskhb(node, command, *["--output", "/run/report.tar.gz"] * (command == "report"))
    if not done.stdout + done.stderr or done.returncode < 0:
        raise LabError(f"diskhb {command} has ended with {done.returncode}, and said nothing")
    return time.monotonic() - began


def _rows(lab, state, options, raw):
    for command, goal_s in COMMANDS.items():
        rounds = 1 if command in ONLY_ONCE else 3 if options.quick else 7
        what = f"{command}: {len(lab.nodes)} nodes, {state}"
        raw[what] = [_timed(lab.nodes[0], command) for _ in range(rounds)]
        median_s = statistics.median(raw[what])
        yield report.row(what, "nbd", f"{median_s:.1f} s", "", [], f"< {goal_s} s" if goal_s else "",
                         median_s < goal_s if goal_s else None, f"at most {max(raw[what]):.1f} s")


def _wait_protected(node):
    wait_until(lambda: diskhb(node, "status").stdout.startswith("protected"), 120, "protection", 1)


def commands(options, raw):
    """`setup` is the plan of a repair."""
    for size in options.nodes or SIZES:
        with PlainLab("bench_commands", nodes=size, volume="nbd") as lab:
            lab.checks_json = False
            first, pacemaker = lab.nodes[0], Pacemaker(lab)
            pacemaker.start()
            pacemaker.configure("primitive fence stonith:fence_lab params pcmk_host_check=none", "primitive web-ip ocf:heartbeat:IPaddr2 params ip=10.77.0.100 cidr_netmask=24")
            lab.install(True)
            volume = lab.volume.path(first)  # the set-up needs one name on all nodes
            for node in lab.nodes[1:]:
                node.run(["mount", "--bind", os.path.dirname(lab.volume.path(node)), os.path.dirname(volume)])
            done = diskhb(first, "setup", "--volume", volume, "--seconds", "0", "--apply")
            if done.returncode != 0:
                raise LabError(f"the set-up has failed: {done.stdout}{done.stderr}")
            pacemaker.wait_idle()
            _wait_protected(first)
            yield from _rows(lab, "healthy", options, raw)
            lab.volume_fault("hang")
            time.sleep(5)
            yield from _rows(lab, "the volume hangs", options, raw)
            lab.volume_fault("heal")
            _wait_protected(first)
            lab.kill(lab.nodes[-1], "^(?!nbd)")
            lab.cut(lab.nodes[-1].name)
            wait_until(lambda: len(first.members()) == size - 1, 120, "the membership without the dead node", 1)
            time.sleep(5)
            yield from _rows(lab, "one is dead", options, raw)
