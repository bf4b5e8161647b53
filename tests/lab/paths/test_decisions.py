# SPDX-License-Identifier: BSD-3-Clause
"""The saved decisions and the log level, on clusters as installed.

    test_decisions.py closing   a close is saved and replays alike; a full disk is one message
    test_decisions.py relay     so is the start of the relay
    test_decisions.py level     a reload changes the log level of the three daemons of a node at two sites

DISKHB_KEEP_DECISIONS names a folder that gets a copy of each file.
"""
import glob
import os
import shutil
import signal
import subprocess
import sys
import time

from installed import DefaultLab, DefaultSites
from plain_lab import diskhb
from sandbox import wait_until
from scenario import run, settle

sys.path += [os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", folder) for folder in ("traffic/relay", "setup")]
from living import add_volume  # noqa: E402
from relay_lab import RelayLab  # noqa: E402

GATEWAY = "10.77.0.254"
TOML = "/etc/diskhb/diskhb.toml"
FOLDER = "/var/lib/diskhb/decisions"
DAEMONS = ("diskhbd", "diskhb-quorumd", "diskhb-copyd")


def log_of(node, daemon="diskhbd"):
    return node.log_text(f"/var/log/{daemon}.log")


def saved(node, kind=""):
    return sorted(glob.glob(node.holder.path(f"{FOLDER}/*{kind}.decisions")))


def check_replay(lab, report, node, kind, reason):
    path, = wait_until(lambda: saved(node, kind), 40, f"the file for {kind} on {node.name}")
    done = subprocess.run([lab.binary("tests/sim/replay/diskhb_replay"), path], capture_output=True, text=True, check=False)
    report.measured(f"{kind} on {node.name}: bytes", os.path.getsize(path))
    report.check(done.returncode == 0 and reason in done.stdout, f"the replay of {path} says: {done.stdout}{done.stderr}")
    wait_until(lambda: os.path.basename(path) in log_of(node), 10, "the log to name the file")
    if folder := os.environ.get("DISKHB_KEEP_DECISIONS"):
        shutil.copyfile(path, f"{folder}/{kind}-{node.name}.decisions")


def set_services(lab, value):
    for node in lab.nodes:
        node.run(["sed", "-i", "-e", "/^services/d", "-e", f'/^\\[paths\\]/a services = "{value}"', TOML])
        node.send_signal("diskhbd", signal.SIGHUP)


def closing(lab, report):
    lonely, other, full = lab.nodes
    lab.hub_run(["ip", "address", "add", f"{GATEWAY}/24", "dev", "switch"])
    for node in lab.nodes:
        node.run(["ip", "route", "add", "default", "via", GATEWAY])
    lab.set_up(say=lambda _: None)
    set_services(lab, "close")
    settle(lab)
    report.check(not any(os.path.exists(node.holder.path(FOLDER)) for node in lab.nodes), "a calm node has made the folder")

    report.step(f"a close, while the disk of {full.name} is full")
    full.run(["sh", "-c", "mount -o remount,size=64k /var/lib/diskhb; cat /dev/zero >/var/lib/diskhb/filler"], check=False)
    lab.cut(lonely.name)
    for node in (lonely, other):
        check_replay(lab, report, node, "close", "gate=closed")
    wait_until(lambda: len(full.members()) == 2, 30, f"a membership without {lonely.name}")
    report.check_law(full.is_quorate(), f"{full.name} has lost quorum")
    lines = [line for line in log_of(full).splitlines() if "decision" in line]
    report.check(len(lines) == 1 and "No space left on device" in lines[0], f"{full.name} logs {lines}")
    report.check(not any(" debug: " in log_of(node) for node in lab.nodes), "a debug message was logged")


def relay(lab, report):
    lab.set_up(lambda _: None, ["--relay"])
    settle(lab)
    lab.cut(lab.first.name)
    check_replay(lab, report, lab.first, "relay", f"best_offer neighbour={lab.neighbour().id}")
    report.check(not any(map(saved, lab.nodes[1:])), "a neighbour has saved a decision")


def set_level(node, value, answer):
    before = {daemon: log_of(node, daemon).count(answer) for daemon in DAEMONS}
    node.run(["sh", "-c", f"sed -i '/^\\[process\\]/,$d' {TOML}; printf '[process]\\nlog_level = \"{value}\"\\n' >>{TOML}"])
    for daemon in DAEMONS:
        os.kill(int(node.log_text(f"/run/{daemon}.pid")), signal.SIGHUP)
        wait_until(lambda: log_of(node, daemon).count(answer) > before[daemon], 10, f"{daemon} to log '{answer}'")


def debug_lines(node):
    return {daemon: log_of(node, daemon).count(" debug: ") for daemon in DAEMONS}


def level(lab, report):
    node, other = lab.nodes
    add_volume(lab, "third", "file")
    lab.set_up(lambda _: None, ["--quorum=tie-breaker", "--quorum-volume", "/run/third"])
    settle(lab)

    def disturb():
        diskhb(node, "copy", "now")
        lab.shut_down(other)
        wait_until(lambda: len(node.members()) == 1, 30, "a membership of one")
        lab.boot(other)
        settle(lab)

    set_level(node, "debug", "the log level is now debug")
    said = diskhb(node, "check").stdout
    report.check("log_level" not in said and "restart diskhb" not in log_of(node), f"the level is a finding: {said}")
    calm = debug_lines(node)
    time.sleep(5)
    report.check(debug_lines(node) == calm, f"calm daemons have gone from {calm} to {debug_lines(node)} debug messages")

    report.step("a wrong value changes nothing")
    set_level(node, "loud", "log_level = 'loud'")
    set_level(node, "info", "the log level is now info")
    disturb()
    report.check(debug_lines(node) == calm, f"at the level info, the debug messages have become {debug_lines(node)}")
    set_level(node, "debug", "the log level is now debug")
    disturb()
    report.measured("debug messages", debug_lines(node))
    report.check(all(debug_lines(node)[daemon] > calm[daemon] for daemon in DAEMONS), "a daemon has logged no debug message")


BODY, KIND, NODES = {"closing": (closing, DefaultLab, 3), "relay": (relay, RelayLab, 3), "level": (level, DefaultSites, 2)}[sys.argv[1]]
run(f"decisions_{sys.argv[1]}", BODY, kind=KIND, nodes=NODES)
