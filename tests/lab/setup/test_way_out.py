# SPDX-License-Identifier: BSD-3-Clause
"""After a change that diskhb cannot follow by itself, the status points to diskhb setup --apply. That repairs the cluster, or
prints a command, which is run as printed. The removal works in each of these states, and no step costs a member.

    test_way_out.py renamed|sites|old_conf|successor
"""
import re
import sys
from concurrent.futures import ThreadPoolExecutor

from living import LUN, TOML, LivingLab, add_volume, plain_conf, put, shell, typed, wait_for_status, without_node
from plain_lab import CONF, PATH, diskhb
from sandbox import wait_until
from scenario import run

PART = sys.argv[1]
PROTECTED = "(?<!not )protected: cluster"
MEND = ("setup", "--apply")
REMOVE = ("setup", "--remove", "--all", "--apply")


def printed_command(text):
    return re.search(r"(?:anew|run|there): ((?:diskhb|systemctl) .*)", text)[1]


def follow(node, text):
    print(f"    {node.name}# {printed_command(text)}", flush=True)
    return node.run(["env", PATH, "sh", "-c", printed_command(text)], check=False, timeout_s=300)


def losses(node):
    return node.log_text().count("Members left")


def rename(lab, name, reboots):
    """diskhbd outlives Corosync, so without a reboot it goes on writing under the former name."""
    for node in lab.nodes:
        if reboots:
            lab.power_off(node)
        else:
            node.run(["systemctl", "stop", "diskhb-watch", "diskhb-quorumd"])
            node.end_process("corosync")
        put(node, CONF, re.sub("cluster_name: .*", f"cluster_name: {name}", node.log_text(CONF)))
    for node in lab.nodes:
        node.start_corosync()
        if reboots:
            lab.start_sshd(node)
    wait_until(lambda: all(len(node.members()) == len(lab.nodes) for node in lab.nodes), 60, "all nodes")
    for node in lab.nodes:
        shell(node, "for unit in diskhbd diskhb-quorumd diskhb-watch; do ! systemctl is-enabled $unit || systemctl start $unit || :; done")


def mend_rename(lab, report):
    first, before = lab.nodes[0], losses(lab.nodes[0])
    wait_for_status(first, r"diskhb\s+setup\s+--apply")
    done = follow(first, typed(first, *MEND, code=6, says="was renamed"))
    report.check(done.returncode == 0 and re.search(PROTECTED, done.stdout), f"the printed command says {done.stdout}{done.stderr}")
    report.check_law(losses(first) == before, "the repair has cost a member")


def renamed(lab, report):
    first, second = lab.nodes
    lab.set_up("--quorum=tie-breaker")
    report.step("the cluster is renamed, and reboots")
    rename(lab, "second", reboots=True)
    mend_rename(lab, report)

    report.step("the check waits for a diskhbd that has just started, as in an upgrade")
    wait_for_status(first)
    lab.kill(first, "bin/diskhbd")
    # systemd returns when the socket listens; the stand-in does not wait.
    shell(first, f"systemctl restart diskhbd; until ss -Hxl | grep -q diskhbd.sock; do sleep 0.05; done; {PATH} diskhb check --local")

    report.step("it is renamed while diskhbd runs, and a host outside it writes to the volume")
    rename(lab, "third", reboots=False)
    uuid = diskhb(first, "info", LUN, "--json").stdout
    # As a clone would: no node hears this daemon, and the set-up does not stop it.
    first.run(["systemctl", "stop", "diskhbd"])
    shell(second, f"systemctl stop diskhbd; sed s/third/second/ {CONF} >/run/clone.conf;"
                  f"{{ cat {TOML}; printf '[corosync]\\nconf = \"/run/clone.conf\"\\n[control]\\nsocket = \"/run/clone.sock\"\\n'; }} >{TOML}.clone")
    second.start_process("clone", [lab.binary("bin/diskhbd"), "--config", f"{TOML}.clone"])
    wait_until(lambda: '"running"' in diskhb(second, "status", "--json", "--socket", "/run/clone.sock").stdout, 30, "the clone", 1)
    done = follow(first, typed(first, *MEND, code=6, says="was renamed"))
    report.check_law(diskhb(first, "info", LUN, "--json").stdout == uuid, "a volume in use was overwritten")
    report.check(done.returncode != 0 and "a node is writing to it" in done.stderr, f"the refused command says {done.stderr}")
    second.end_process("clone")
    mend_rename(lab, report)

    report.step("the removal works after a rename, and the advice for the volume that it leaves")
    rename(lab, "fourth", reboots=True)
    typed(first, *REMOVE, says="removed from all nodes")
    report.check("two_node: 1" in first.log_text(CONF), "the pair has lost two_node")
    done = follow(first, typed(first, "setup", "--volume", LUN, "--apply", code=6, says="if that cluster is gone"))
    report.check("; sealed" in done.stdout, f"the printed command says {done.stdout}{done.stderr}")
    lab.set_up()


def sites(lab, report):
    for name in ("a", "b", "c", "d", "third"):
        add_volume(lab, name, "file")
    for node, names in zip(lab.nodes, ("adc", "bcd")):
        for role, name in zip(("send", "remote", "copy"), names):
            node.run(["ln", "-s", f"/run/{name}", f"/run/{role}"])
    typed(lab.nodes[0], "setup", "--volume", "/run/send", "--copy-to", "/run/remote", "--receive", "/run/copy", "--quorum=tie-breaker",
          "--quorum-volume", "/run/third", "--seconds", "0", "--apply", says=PROTECTED)
    rename(lab, "second", reboots=False)
    mend_rename(lab, report)


def old_conf(lab, report):
    first, second = lab.nodes
    plain = first.log_text(CONF)
    add_volume(lab, "new", "file")
    report.step("two set-ups with different LUNs begin at once")
    with ThreadPoolExecutor() as pool:
        ends = list(pool.map(lambda node, lun: diskhb(node, "setup", "--volume", lun, "--seconds", "0", "--apply"), lab.nodes, (LUN, "/run/new")))
    print(*(done.stdout + done.stderr for done in ends), flush=True)
    formatted = [lun for lun in (LUN, "/run/new") if diskhb(first, "info", lun).returncode == 0]
    report.check(formatted == [lun for lun in (LUN, "/run/new") if lun in first.log_text(TOML)], f"{formatted} is formatted in vain")
    typed(first, *REMOVE)

    lab.set_up()
    backup, before = first.log_text(CONF), losses(first)
    typed(first, "setup", "--volume", LUN, "--volume", "/run/new", "--seconds", "0", "--apply", says=PROTECTED)
    with_both = first.log_text(CONF)
    typed(first, "setup", "--remove", "--volume", LUN, "--all", "--apply")

    def restore(text, status=r"^not protected: .*lacks link 2"):
        version = re.search(r"config_version: \d+", first.log_text(CONF))[0]
        lab.edit_conf(lambda _: re.sub(r"config_version: \d+", version, text))
        wait_for_status(first, status + r".*\s+diskhb\s+setup\s+--apply")

    for what, text in (("from before diskhb", plain), ("from before the move", backup)):
        report.step(f"a corosync.conf {what} is loaded")
        restore(text)
        typed(second, *MEND, says=PROTECTED)
        report.check("ring1_addr" not in first.log_text(CONF), "the former ring is still there")

    report.step("diskhbd carries a former ring like a failed network, which hides no real failure")
    restore(with_both, "^degraded: .*former ring")
    lab.cut("n1")
    wait_until(lambda: not lab.is_connected(first, 0), 30, "link 0 to go down")
    for words in (MEND, ("setup", "--remove", "--apply")):
        typed(first, *words, "--local", code=10, says="depend on the ring")
    lab.heal()
    wait_until(lambda: diskhb(first, *REMOVE[:-1]).returncode == 0, 90, "the network", 2)
    typed(first, *MEND, says=PROTECTED)

    report.step("the removal works with the old file")
    restore(backup)
    typed(first, *REMOVE, says="removed from all nodes")
    report.check(re.sub(r"config_version: \d+", "config_version: 1", first.log_text(CONF)) == plain, "corosync.conf is not as before")
    report.check_law(losses(first) == before, "a member was lost")


def successor(lab, report):
    first, second, old, new = lab.nodes
    four = first.log_text(CONF)
    lab.power_off(new)
    lab.edit_conf(lambda _: without_node(four, "n4"), [first, second, old])
    wait_until(lambda: len(first.members()) == 3, 30, "three members")
    lab.set_up()
    three = first.log_text(CONF)

    report.step("a repair while a node is down")
    old.run(["systemctl", "stop", "diskhb-watch"])
    old.end_process("corosync")
    lab.kill(old, "sshd")
    wait_until(lambda: len(first.members()) == 2, 30, "two members")
    typed(first, *MEND, says="not finished: n3 is not a member; start it first")

    report.step("the node is removed, its diskhbd goes on, and a new host gets its id")
    lab.edit_conf(lambda text: without_node(text, "n3"), [first, second])
    wait_for_status(first)
    text = three.replace("name: n3", "name: n4").replace("10.77.0.3", "10.77.0.4")
    lab.edit_conf(lambda _: text, [first, second])
    put(new, CONF, text)
    lab.boot(new)
    wait_until(lambda: len(first.members()) == 3, 60, "the new node")
    wait_for_status(first, r"^not protected: n4 .*diskhb\s+setup\s+--apply")
    typed(first, *MEND, code=7, says="n4: another host writes to the slot of node 3")
    typed(first, *REMOVE[:-1], says="without diskhb")
    report.check(follow(old, typed(new, *MEND, code=7)).returncode == 0, "the printed command fails")
    typed(new, *MEND, says=PROTECTED)

    report.step("the former host wins the slot again, and the removal works")
    new.run(["systemctl", "stop", "diskhbd"])
    old.run(["systemctl", "start", "diskhbd"])
    wait_until(lambda: '"running"' in diskhb(old, "status", "--json").stdout, 30, "the former host", 1)
    new.run(["systemctl", "start", "diskhbd"], check=False)
    typed(new, *MEND, code=7, says="another host writes")
    typed(new, *REMOVE, says="removed from all nodes")


def body(lab, report):
    lab.install()
    {part.__name__: part for part in (renamed, sites, old_conf, successor)}[PART](lab, report)


NODES = 4 if PART == "successor" else 2
run(f"way_out_{PART}", body, kind=LivingLab, nodes=NODES, conf=plain_conf(NODES))
