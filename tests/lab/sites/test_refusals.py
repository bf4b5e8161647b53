# SPDX-License-Identifier: BSD-3-Clause
"""Checks that diskhbd, diskhb-copyd and diskhb refuse wrong send and receive volumes, with one
clear line and the exit code that the manual documents. There are two nodes, one per site. Their
Corosync continues over the network, whatever the configuration of n1's daemons. Also checks that a
new copier waits for the writes of a killed one, and that diskhb-copy-dd refuses the same targets.
"""
import filecmp
import json
import os
import shutil
import signal
from dataclasses import dataclass

from lab import SOURCE
from sandbox import wait_until
from scenario import run
from sites import Sites

EXIT_USAGE, EXIT_CONFIG, EXIT_VOLUME, EXIT_FORMAT, EXIT_CLUSTER = 2, 3, 4, 5, 6
DISKHBD, COPYD = "bin/diskhbd", "bin/diskhb-copyd"
SIZE_BYTES = 32 << 20
BLOCK_BYTES = 4096
COPY_DD = f"{SOURCE}/ha-configs/examples/diskhb-copy-dd"


@dataclass
class Wrong:
    """A mistake in diskhb.toml of n1. `running`: what the daemon logs if it starts in spite of the
    mistake."""
    what: str
    code: int
    says: str
    old: str
    new: str
    program: str = DISKHBD
    running: str = ""


class Refusals:
    def __init__(self, lab, report):
        self.lab = lab
        self.report = report
        self.node = lab.nodes[0]
        self.send = lab.arrays[0].send
        self.copy = lab.arrays[0].copy
        self.target = lab.target(self.node)
        self.good = lab.toml(self.node)

    def path(self, name):
        """Path of a file in the folder of site 0's volumes."""
        return os.path.join(self.lab.arrays[0].folder, name)

    def make(self, name, *options, cluster="lab", size_bytes=SIZE_BYTES):
        """Creates another volume in the folder of path(); without options, a file of zeros."""
        with open(self.path(name), "wb") as file:
            os.posix_fallocate(file.fileno(), 0, size_bytes)
        if options:
            self.lab.hub_run([self.lab.binary("bin/diskhb"), "format", self.path(name),
                              "--cluster", cluster, *options])
        return self.path(name)

    def expect(self, what, done, code, says):
        """Checks for exactly one line on stderr, with this text, and the exit code."""
        lines = done.stderr.splitlines()
        print(f"  {what}: {(lines or ['-'])[-1]}", flush=True)
        self.report.check(done.returncode == code,
                          f"{what}: exit code {done.returncode}, not {code}")
        self.report.check(len(lines) == 1 and says in lines[0],
                          f"{what}: not one line with '{says}': {lines}")

    def tool(self, *words):
        """Runs diskhb on n1."""
        return self.node.run([self.lab.binary("bin/diskhb"), *words], check=False)

    def write(self, wrong):
        """Writes n1's diskhb.toml with this mistake."""
        assert wrong.old in self.good, wrong.old
        path = os.path.join(self.node.dir, "etc/diskhb/wrong.toml")
        with open(path, "w", encoding="utf-8") as file:
            file.write(self.good.replace(wrong.old, wrong.new))
        return "/etc/diskhb/wrong.toml"

    def refuse(self, wrong):
        """Checks that --check refuses this configuration, and that the daemon does so too, at its
        start or while running."""
        path = self.write(wrong)
        argv = [self.lab.binary(wrong.program), "--config", path]
        self.expect(wrong.what, self.node.run([*argv, "--check"], check=False), wrong.code,
                    wrong.says)
        if wrong.running:
            self.run_daemon(wrong, argv)
        elif wrong.code == EXIT_CONFIG:
            self.expect(wrong.what + " (the daemon)",
                        self.node.run(argv, check=False, timeout_s=20), wrong.code, wrong.says)

    def run_daemon(self, wrong, argv):
        """Checks that the daemon starts, refuses the volume, logs it once, and does no harm."""
        name = os.path.basename(wrong.program)
        log = f"/var/log/{name}.log"
        known = len(self.node.log_text(log))
        self.node.start_process(name, argv)
        wait_until(lambda: wrong.running in self.node.log_text(log)[known:], 15,
                   f"'{wrong.running}' in the log of {name}")
        self.report.check(self.lab.is_connected(self.node, 0), f"{wrong.what}: link 0 is down")
        self.node.end_process(name)
        lines = [line for line in self.node.log_text(log)[known:].splitlines()
                 if wrong.running in line]
        self.report.check(len(lines) == 1, f"{wrong.what}: logged {len(lines)} times")
        print(f"    {lines[0]}", flush=True)


def of_one_place(refusals):
    """Mistakes where one volume has two of these roles: send volume, receive volume, copy
    target."""
    link, twin = refusals.path("link"), refusals.path("twin")
    os.symlink(refusals.send, link)
    shutil.copyfile(refusals.send, twin)
    receive = f'volume = "{refusals.copy}"\n'
    same = "the send and receive volumes must be different"
    return [
        Wrong("the send volume as receive volume", EXIT_CONFIG, same, receive,
              f'volume = "{refusals.send}"\n'),
        Wrong("the send volume under another name", EXIT_CONFIG, same, receive,
              f'volume = "{link}"\n'),
        Wrong("a copy of the send volume", EXIT_CONFIG, "under another name, or a copy of it",
              receive, f'volume = "{twin}"\n', running="is this node's own send volume"),
        Wrong("the send volume as target", EXIT_CONFIG, "is the send volume itself",
              f'copy_target = "{refusals.target}"', f'copy_target = "{link}"', COPYD),
        Wrong("the receive volume as target", EXIT_CONFIG,
              "is a receive volume of this node", f'copy_target = "{refusals.target}"',
              f'copy_target = "{refusals.copy}"', COPYD),
    ]


def of_other_volumes(refusals):
    """Receive volumes and targets with the wrong properties."""
    receive = f'volume = "{refusals.copy}"\n'
    target = f'copy_target = "{refusals.target}"'
    alike = ("--slots", refusals.lab.slots, "--ring-size", "2M")
    foreign = refusals.make("foreign", *alike, cluster="tide")
    rings = refusals.make("rings", "--slots", refusals.lab.slots, "--ring-size", "1M")
    slots = refusals.make("slots", "--slots", "4", "--ring-size", "2M")
    empty = refusals.make("empty")
    another = refusals.make("another", *alike)
    short = refusals.path("short")
    shutil.copyfile(refusals.copy, short)
    os.truncate(short, SIZE_BYTES // 2)
    return [
        Wrong("a receive volume of another cluster", EXIT_CLUSTER,
              "belongs to cluster 'tide'", receive, f'volume = "{foreign}"\n',
              running="belongs to a cluster with a different name"),
        Wrong("other rings", EXIT_CONFIG, "rings of 1024 KiB", receive, f'volume = "{rings}"\n',
              running="The number or size of the slots, logs or blocks differs"),
        Wrong("other slots", EXIT_CONFIG, "has 4 slots", receive, f'volume = "{slots}"\n',
              running="The number or size of the slots, logs or blocks differs"),
        Wrong("a receive volume that was cut short", EXIT_VOLUME, "smaller than the diskhb volume",
              receive, f'volume = "{short}"\n'),
        Wrong("a receive volume without superblock", EXIT_FORMAT, "not a diskhb volume", receive,
              f'volume = "{empty}"\n'),
        Wrong("a target that is another volume", EXIT_CONFIG,
              "not a copy of the source volume", target,
              f'copy_target = "{another}"', COPYD, running="not a copy of the source volume"),
        Wrong("a target that is no volume", EXIT_CONFIG, "make it one with: diskhb format", target,
              f'copy_target = "{empty}"', COPYD, running="make it one with: diskhb format"),
    ]


def of_the_nodes(refusals):
    """Mistakes in the lists of nodes and in the way of copying."""
    nodes = "nodes = [2]\n"
    return [
        Wrong("a peer without receive volume", EXIT_CONFIG, "node 2 has no receive volume",
              f'[[ring.receive]]\n{nodes}volume = "{refusals.copy}"\n', ""),
        Wrong("only a node that is not there", EXIT_CONFIG, "node 2 has no receive volume", nodes,
              "nodes = [7]\n"),
        Wrong("this node itself", EXIT_CONFIG, "node 1 is this node", nodes, "nodes = [1, 2]\n"),
        Wrong("nobody who copies", EXIT_CONFIG, "'copy' is missing",
              f'copy = "builtin"\ncopy_target = "{refusals.target}"\n', ""),
        Wrong("a way to copy that there is not", EXIT_CONFIG,
              'must be "storage", "command" or "builtin"', 'copy = "builtin"', 'copy = "magic"'),
    ]


def tools(refusals):
    """Checks what the command diskhb refuses."""
    small = refusals.make("small", size_bytes=SIZE_BYTES // 4)
    refusals.expect("a copy that does not fit", refusals.tool(
        "format", small, "--copy-of", refusals.send), EXIT_VOLUME, "small")
    refusals.expect("a volume as a copy of itself", refusals.tool(
        "format", refusals.send, "--copy-of", refusals.send), EXIT_USAGE, "is the same volume as --copy-of")
    refusals.expect("copy now of a ring that is not there", refusals.tool(
        "copy", "now", "--ring", "dhb9"), EXIT_USAGE, "no ring dhb9")
    refusals.expect("copy now from a node that is not there", refusals.tool(
        "copy", "now", "--from", "7"), EXIT_USAGE, "this node does not read from a replica for node 7")


def copy_example(refusals):
    """Gives diskhb-copy-dd wrong targets, some of which the other mistakes have made, and then a right one."""
    def copy_to(name, source=refusals.send):
        return refusals.node.run(["env", f"DISKHB_SEND_VOLUME={source}", "DISKHB_SLOT=0", COPY_DD, refusals.path(name)], check=False)

    def changed(name, offset, data):
        shutil.copyfile(refusals.send, refusals.path(name))
        with open(refusals.path(name), "r+b") as file:
            file.seek(offset)
            file.write(data)
        return name

    def is_same(one, other):
        filecmp.clear_cache()
        return filecmp.cmp(refusals.path(one), refusals.path(other), shallow=False)

    check = refusals.report.check
    refusals.make("swap")
    refusals.lab.hub_run(["mkswap", refusals.path("swap")])
    os.truncate(refusals.path(changed("half", BLOCK_BYTES, bytes(BLOCK_BYTES))), SIZE_BYTES // 4)
    os.truncate(refusals.path(changed("short", BLOCK_BYTES, bytes(BLOCK_BYTES))), os.path.getsize(refusals.send) - 512)
    wrong = dict.fromkeys(("swap", "empty", "another", "foreign"), "not a copy of the source volume")
    wrong.update({"link": "is the send volume itself", "half": "smaller than the send volume", "short": "smaller than the send volume",
                  changed("used", BLOCK_BYTES, b"the data of another program"): "foreign data",
                  # As another path to the send volume: the table block is the same, while the log changes.
                  changed("alias", 1 << 20, b"a newer batch"): None})
    for name, says in wrong.items():
        shutil.copyfile(refusals.path(name), refusals.path("before"))
        done = copy_to(name)
        if says:
            refusals.expect(f"diskhb-copy-dd to {name}", done, EXIT_CONFIG, says)
        check(is_same(name, "before"), f"diskhb-copy-dd has written to {name}")
    refusals.expect("diskhb-copy-dd from no volume", copy_to("empty", refusals.path("swap")), EXIT_CONFIG, "not a diskhb volume")
    check(copy_to("absent").returncode != 0 and not os.path.exists(refusals.path("absent")), "diskhb-copy-dd has made a file")
    refusals.make("right", size_bytes=os.path.getsize(refusals.send))
    refusals.tool("format", refusals.path("right"), "--copy-of", refusals.send)
    done = copy_to("right")
    check(done.returncode == 0 and is_same("right", "link"), f"diskhb-copy-dd has not copied the slot: {done.stderr}")


def left_behind(lab, report):
    """Kills a copier while the array does not answer its writes. The next copier must wait until
    the array has answered them."""
    report.step("a copier is killed while the other array hangs")
    node = lab.nodes[0]
    log = "/var/log/diskhb-copyd.log"

    def behind_ms():
        done = node.run([lab.binary("bin/diskhb"), "copy", "status", "--json"])
        return json.loads(done.stdout)["rings"][0]["behind_ms"]

    lab.cut_far()
    wait_until(lambda: behind_ms() > 500, 30, "a write to be under way")
    node.end_process("diskhb-copyd", signal.SIGKILL)
    known = len(node.log_text(log))
    lab.start_copyd(node)
    wait_until(lambda: "has not yet completed an earlier request" in node.log_text(log)[known:], 30,
               "the next copier to wait")
    lab.heal_far()
    lab.wait_whole(60)


def refuse_all(lab, report):
    refusals = Refusals(lab, report)
    node = lab.nodes[0]
    report.step("what the tool refuses")
    tools(refusals)
    for name in ("diskhbd", "diskhb-copyd"):
        node.end_process(name)
    report.step("what the daemons refuse")
    for wrong in (*of_one_place(refusals), *of_other_volumes(refusals), *of_the_nodes(refusals)):
        refusals.refuse(wrong)
    report.step("what the example of a copy command refuses")
    copy_example(refusals)
    report.step("with its right configuration the node is back")
    node.start_diskhbd()
    lab.start_copyd(node)
    lab.wait_whole(60)
    left_behind(lab, report)


run("sites_refusals", refuse_all, kind=Sites, nodes=2)
