# SPDX-License-Identifier: BSD-3-Clause
"""Brings five nodes into six states. In each, `diskhb status` must print on a terminal of 80 columns
what the manual or this file shows, and the checks and the guards must agree with it."""
import os
import re
import textwrap
import time

import config
from lab import SOURCE
from plain_lab import PlainLab, diskhb
from sandbox import LabError, wait_until
from scenario import run

PAGE = os.path.join(SOURCE, "diskhb/doc/design/reporting.md")
VOLUME = "/run/lun"
LOSS = "add table netdev loss; add chain netdev loss in { type filter hook ingress device eth0 priority 0; };" \
       " add rule netdev loss in numgen random mod 100 < 25 drop"
NOT_SET_UP = "not protected: diskhb is not set up; begin with diskhb setup --volume LUN\nIf the other nodes have diskhb, run diskhb setup --apply instead.\n"
NOT_IN_MANUAL = {
    "healthy": """\
protected: cluster lab keeps running if its network fails
  node       network  ring  volume  vote
  n1 (here)  ok       ok    ok      yes
  n2         ok       ok    ok      yes
  n3         ok       ok    ok      yes
  n4         ok       ok    ok      yes
  n5         ok       ok    ok      yes
""",
    "no network": """\
degraded: n2 has no carrier on eth0; the ring carries the cluster;
    repair the network
  node       network  ring  volume  vote
  n1         ok       ok    ok      yes
  n2 (here)  lost     ok    ok      yes
  n3         ok       ok    ok      yes
  n4         ok       ok    ok      yes
  n5         ok       ok    ok      yes
""",
    "maintenance": """\
not protected: n1, n2, n3, n4, n5 are in maintenance;
    end it with diskhb maintenance off --all
  node       network  ring  volume       vote
  n1 (here)  ok       lost  maintenance  no
  n2         ok       lost  maintenance  no
  n3         ok       lost  maintenance  no
  n4         ok       lost  maintenance  no
  n5         ok       lost  maintenance  no
stop no node: those without the disk's vote would lose their quorum
""",
    "no vote": """\
degraded: n3 has no vote of the quorum disk;
    start diskhb-quorumd there, or read its journal
  node       network  ring  volume  vote
  n1 (here)  ok       ok    ok      yes
  n2         ok       ok    ok      yes
  n3         ok       ok    ok      no
  n4         ok       ok    ok      yes
  n5         ok       ok    ok      yes
stop no node: those without the disk's vote would lose their quorum
""",
    "faulty network": """\
degraded: the network on eth0 loses packets between n3 and the other nodes
    (25 %); the ring makes up for it; repair the network
  node       network  ring  volume  vote
  n1 (here)  ok       ok    ok      yes
  n2         ok       ok    ok      yes
  n3         faulty   ok    ok      yes
  n4         ok       ok    ok      yes
  n5         ok       ok    ok      yes
"""}


def without_figures(text):
    return re.sub(r"(?<![\w.])\d[\d.]*", "N", text)


def in_manual(state):
    with open(PAGE, encoding="utf-8") as file:
        return textwrap.dedent(re.search(rf"\*\*{state}\b.*?\n\n((?:    [^\n]*\n)+)", file.read(), re.S | re.I)[1])


def expect(report, node, state, nagios):
    shown, expected = [], NOT_IN_MANUAL.get(state) or in_manual(state)

    def is_shown():
        on_terminal = "stty cols 80; NO_COLOR=1 diskhb status"
        shown.append(node.run(["script", "-qec", on_terminal, "/dev/null"], check=False, timeout_s=60).stdout)
        return without_figures(shown[-1]) == without_figures(expected)
    report.step(state)
    try:
        wait_until(is_shown, 90, f"the expected status for '{state}'", 1)
    except LabError as error:
        report.check(False, str(error))
    print(textwrap.indent(shown[-1], "    "), flush=True)
    lines = shown[-1].splitlines()
    report.check(len(lines) <= 24 and max(map(len, lines)) <= 80, f"{state}: the status does not fit the terminal")
    done = diskhb(node, "check", "--nagios")
    report.check(done.returncode == nagios and len(done.stdout.splitlines()) == 1, f"{state}: check --nagios: {done.returncode} {done.stdout}")


def recover(lab):
    wait_until(lambda: all(diskhb(node, "status").stdout.startswith("protected") for node in lab.nodes), 180, "protection", 1)


def body(lab, report):
    first, second, third = lab.nodes[:3]
    lab.install()
    for node in lab.nodes:
        node.run(["ln", "-s", lab.volume.path(node), VOLUME])
    done = diskhb(first, "status")
    report.check((done.returncode, done.stdout + done.stderr) == (8, NOT_SET_UP), f"before the set-up: {done.stdout}{done.stderr}")
    done = diskhb(first, "setup", "--volume", VOLUME, "--quorum=last-man-standing", "--seconds", "0", "--apply")
    report.check(done.returncode == 0, done.stdout + done.stderr)
    expect(report, first, "healthy", 0)

    second.run(["sed", "-i", "s/^peers/peer/", "/etc/diskhb/diskhb.toml"])
    done = diskhb(first, "check")
    report.check(done.returncode == 1 and re.search("error +n2: .*'peer'", done.stdout), f"a misspelt key on n2: {done.stdout}")
    second.run(["sed", "-i", "s/^peer/peers/", "/etc/diskhb/diskhb.toml"])

    third.run(["systemctl", "stop", "diskhb-quorumd"])
    expect(report, first, "no vote", 2)
    report.check(diskhb(first, "setup", "--check").returncode == 1, "setup --check calls a member without a vote safe")
    third.run(["systemctl", "start", "diskhb-quorumd"])
    recover(lab)

    report.check(diskhb(first, "maintenance", "on", "--all").returncode == 0, "maintenance on --all fails")
    expect(report, first, "maintenance", 1)
    report.check(diskhb(second, "maintenance", "off", "--all").returncode == 0, "maintenance off --all fails")
    recover(lab)

    lab.volume_fault("eio", [second])
    expect(report, first, "no storage", 2)
    lab.volume_fault("heal", [second])
    recover(lab)

    report.step("a status that begins as the storage hangs")
    began = time.monotonic()
    lab.volume_fault("hang")
    shown = diskhb(first, "status").stdout
    took_s = time.monotonic() - began
    report.check(took_s < 10 or (shown.startswith("not protected") and "stop no node" in shown), f"after {took_s:.0f} s: {shown}")
    print(textwrap.indent(f"after {took_s:.0f} s: {shown}", "    "), flush=True)
    lab.volume_fault("heal")
    recover(lab)

    lab.cut("n2")
    expect(report, second, "no network", 1)
    lab.heal()
    recover(lab)
    wait_until(lambda: re.search(r"\nlast outage: .*n2 had no carrier on eth0.*\n$", diskhb(first, "status").stdout), 10, "the last outage", 1)

    report.step("a fault between two other nodes")
    lab.cut("n4|n5")
    wait_until(lambda: "n4 and n5 cannot reach each other on eth0" in diskhb(first, "status").stdout, 30, "the status to show it", 1)
    for words in (["maintenance", "on"], ["setup", "--remove", "--apply"], ["check", "--ring-idle"]):
        done = diskhb(first, *words)
        report.check(done.returncode == 10 and "n4 and n5 depend on the ring" in done.stderr, f"{words}: {done.stdout}{done.stderr}")
    lab.heal()
    recover(lab)

    third.run(["nft", LOSS])
    expect(report, first, "faulty network", 1)


PLAIN = config.corosync_conf(range(1, 6), False, {**config.TIMERS, "token": 0})
run("setup_status", body, kind=PlainLab, nodes=5, volume="nbd",
    conf=re.sub(r"    interface \{.*?\}\n", "", PLAIN.partition("system {")[0], flags=re.S))
