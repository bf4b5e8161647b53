# SPDX-License-Identifier: BSD-3-Clause
"""Makes one random change to a file, key, package or node list, on one node or on all. If the status still says
"protected", the start check of each daemon must pass on every node, with the same volumes. After some such changes, all
nodes really reboot, and a drill must pass.

    test_changes.py FIRST-SEED CHANGES REBOOTS
"""
import json
import random
import re
import sys
from collections import Counter

from living import AUTHKEY, KEY, LUN, TOML, LivingLab, put, shell, state_of, typed, wait_for_status, without_node
from plain_lab import CONF, add_shim, diskhb
from scenario import run

FIRST, CHANGES, REBOOTS = map(int, sys.argv[1:])
UNITS = "/etc/systemd/system"
WANTED = [f"{UNITS}/corosync.service.wants/{unit}.service" for unit in ("diskhbd", "diskhb-quorumd")]
SHIM = f"{UNITS}/corosync-qdevice.service"
FILES = " ".join([TOML, KEY, CONF, AUTHKEY, LUN, SHIM, *WANTED])
VOLUMES = ("/run/blank", "/run/second", "/run/foreign", "/run/unsealed", "/run/missing", "/run/alias")
LINES = ("# A remark.", "", "ttl_ms = 900", "ttl_ms = 0", "score = 3", "drop_ms = 10", "peer = true", "[[ring]]", "max_iops = 500",
         "expected_votes: 1", "two_node: 1", "quorum_votes: 2", "}", "ab" * 32, "{{ key }}")


def typed_wrongly(text, dice):
    lines = text.splitlines()
    at = dice.randrange(len(lines))
    line = lines[at]
    cut = dice.randrange(len(line) + 1)
    lines[at:at + 1] = dice.choice([[], [line, line], [line, dice.choice(LINES)], [line, dice.choice(LINES)], ["#" + line], [line[:cut] + line[cut + 1:]],
                                    [re.sub(r"\d+$", dice.choice(["0", "2", "9000"]), line)]])
    return "\n".join(lines) + "\n"


def with_other_volume(text, dice):
    return re.sub(rf"({dice.choice(['volume', 'volumes', 'volumes?'])} = \W+?){LUN}", r"\1" + dice.choice(VOLUMES), text)


def with_other_nodes(text, dice):
    entry = "nodelist {{\nnode {{\nname: n{0}\nnodeid: {0}\nring0_addr: 10.77.0.{0}\nring1_addr: 10.255.77.{0}\n}}".format(dice.choice([4, 99]))
    return dice.choice([without_node(text, "n3"), text.replace("nodelist {", entry), text.replace("nodeid: 2", "nodeid: 7")])


def change(nodes, dice):
    """Returns what it has done."""
    if dice.random() < 0.25:
        script = dice.choice([f"rm {dice.choice(FILES.split())}", f": >{dice.choice([TOML, KEY, AUTHKEY])}", f"rm {SHIM}",
                              f"ln -sf {dice.choice(VOLUMES)} {LUN}", f"echo {'cd' * 32} {dice.choice(['>', '>>'])}{KEY}"])
        for node in nodes:
            shell(node, script)
        return script
    path, edit = dice.choice([(TOML, typed_wrongly)] * 3 + [(CONF, typed_wrongly)] * 2
                             + [(KEY, typed_wrongly), (TOML, with_other_volume), (CONF, with_other_nodes)])
    before = nodes[0].log_text(path)
    while (after := edit(before, dice)) == before:
        pass
    for node in nodes:
        put(node, path, after)
    old, new = Counter(before.splitlines()), Counter(after.splitlines())
    return f"{path}: -{list(old - new)} +{list(new - old)}"


def volumes_at_start(node):
    """The uuids that the daemons would use, or why they would not start."""
    done = node.run(["sh", "-ec", f"ls -d {SHIM} {' '.join(WANTED)}; diskhbd --check; diskhb-quorumd --check"], check=False, timeout_s=60)
    paths = re.findall(r"(/run/\w+)(?: is a volume of|: belongs to) cluster", done.stdout)
    return done.stderr if done.returncode else [json.loads(diskhb(node, "info", path, "--json").stdout)["uuid"] for path in paths]


def body(lab, report):
    lab.install()
    add_shim(lab)
    lab.set_up("--quorum=last-man-standing")
    for node in lab.nodes:
        shell(node, f"cd /run; touch /usr/sbin/pcs; cp -P {LUN} alias; for name in blank second foreign unsealed; do fallocate -l 8M $name; chmod 666 $name; done;"
                    "for how in 'second --cluster lab --seal' 'foreign --cluster other' 'unsealed --cluster lab'; do diskhb format $how --slots 4; done;"
                    f"tar -cPf saved {FILES}")
    volumes = volumes_at_start(lab.nodes[0])
    report.check(len(volumes) == 2, f"the sound cluster has {volumes}")
    states, reboots = Counter(), 0
    for seed in range(FIRST, FIRST + CHANGES):
        dice = random.Random(seed)
        nodes, asked = dice.choice([lab.nodes, *([node] for node in lab.nodes)]), dice.choice(lab.nodes)
        what = f"seed {seed}, on {' '.join(node.name for node in nodes)}: {change(nodes, dice)}"
        state = state_of(asked)
        print(f"    {what}: {asked.name} says {state}", flush=True)
        states[state] += 1
        checked = json.loads(diskhb(asked, "check", "--json").stdout)
        report.check((checked["state"], checked["safe"]) == (state, state == "protected"), f"{what}: the check says {checked['state']}: {checked['reason']}")
        if state == "protected":
            found = list(map(volumes_at_start, lab.nodes))
            report.check_law(found == [volumes] * len(lab.nodes), f"{what}: protected, but the next start finds {found}")
        is_tried = state == "protected" and reboots < REBOOTS
        if is_tried:
            reboots += 1
            lab.reboot_in_turn(report, lab.nodes)
            typed(asked, "drill", "--seconds", "4", "--settle", "2", says="passed: ")
        for node in nodes:
            node.run(["tar", "-xmPf", "/run/saved"])
        if is_tried:
            asked.run(["corosync-cfgtool", "-R"])
        wait_for_status(asked)
    report.measured("states", dict(states))
    report.check(reboots == REBOOTS and 0 < states["protected"] < CHANGES, "the changes are too few")


run(f"setup_changes_{FIRST}", body, kind=LivingLab)
