# SPDX-License-Identifier: BSD-3-Clause
"""diskhb setup seals a new volume, and no key is distributed. Then the authkey changes, and a node that
is installed afterwards needs a copy of the key file.
"""
import os
import tarfile

from plain_lab import PlainLab, diskhb
from sandbox import wait_until
from scenario import run

KEY = "/etc/diskhb/key"


def said(node, *words):
    done = diskhb(node, *words)
    return done.returncode, done.stdout + done.stderr


def wait_protected(lab):
    wait_until(lambda: all(diskhb(node, "status").stdout.startswith("protected") for node in lab.nodes), 90, "protection", 1)


def check_key_is_kept_secret(lab, report, key):
    first = lab.nodes[0]
    diskhb(first, "report", "--no-journal", "-o", "/run/report.tar.gz")
    with tarfile.open(first.holder.path("/run/report.tar.gz")) as archive:
        texts = {member.name: archive.extractfile(member).read() for member in archive if member.isfile()}
    summary = next(text.decode() for name, text in texts.items() if name.endswith("/summary.txt"))
    report.check(all(any(node.name in name for name in texts) for node in lab.nodes), f"the report lacks a node: {summary}")
    for node in lab.nodes:
        texts |= {f"{node.name}: {name}": node.log_text(f"/var/log/{name}.log").encode() for name in ("diskhbd", "diskhb-quorumd", "diskhb-watch")}
    for name, text in texts.items():
        report.check(key[:16].encode() not in text.lower() and bytes.fromhex(key[:16]) not in text, f"the key is in {name}")


def body(lab, report):
    first, last = lab.nodes
    lab.install()
    words = ["setup", "--volume", lab.volume.device, "--quorum=last-man-standing", "--seconds", "0", "--apply"]
    code, text = said(first, *words)
    report.check(code == 0 and "seal" in text and "unencrypted" not in text, f"the set-up says: {text}")
    wait_protected(lab)
    key = first.log_text(KEY)
    for node in lab.nodes:
        report.check(len(key) == 65 and node.log_text(KEY) == key, f"{node.name} has another key")
        report.check(os.stat(node.key_file).st_mode & 0o777 == 0o640, f"the key of {node.name} has the wrong mode")
        report.check("[seal]\nrequired = true" in node.log_text("/etc/diskhb/diskhb.toml"), f"{node.name} requires no seal")
        report.check(node.ring_status()["seal_key_id"], f"the ring of {node.name} is unsealed")
    check_key_is_kept_secret(lab, report, key)

    report.step("the authkey changes; a node is installed again, without the key file")
    lab.key = os.urandom(256)
    for node in lab.nodes:
        with open(node.holder.path("/etc/corosync/authkey"), "wb") as file:
            file.write(lab.key)
    first.run(["corosync-cfgtool", "-R"])
    first.run(["systemctl", "restart", "diskhbd"])
    wait_protected(lab)
    lab.kill(last)
    os.unlink(last.key_file)
    wait_until(lambda: first.members() == [first.id], 60, "the first node to go on alone")
    lab.boot(last)
    for name in ("diskhbd", "diskhb-quorumd"):
        wait_until(lambda: "copy /etc/diskhb/key" in last.log_text(f"/var/log/{name}.log"), 20, f"the remedy in the log of {name}")
        report.measured(name, last.log_tail(f"/var/log/{name}.log", 1))
    first.end_process("sshd")  # the set-up would fetch the key
    for command in (["check"], words):
        code, text = said(last, *command)
        print(text)
        report.check(code != 0 and "copy /etc/diskhb/key" in text, f"diskhb {command[0]} ends with {code}, and names no remedy")
    report.check(not os.path.exists(last.key_file), "the set-up has left a key that does not fit")
    report.step("it gets a copy")
    last.write_key(key)
    for name in ("diskhbd", "diskhb-quorumd"):
        last.run(["systemctl", "restart", name])
    wait_protected(lab)


run("seal_setup", body, kind=PlainLab, nodes=2, volume="tmpfs", sealed=False)
