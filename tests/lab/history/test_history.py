# SPDX-License-Identifier: BSD-3-Clause
"""The records behind diskhb history, on three nodes of which one has a clock that is an hour ahead: a calm node writes
nothing, a record survives a reset, the hook hears of an action once, and neither a bad file nor a full or hanging disk
does harm."""
import glob
import json
import os
import re
import signal
import sys
import tarfile
import time

import account
from sandbox import wait_until
from scenario import run, wait_link

FOLDER = "/var/lib/diskhb"
RECORD = f"{FOLDER}/history"
HOOK = '#!/bin/sh\necho "$DISKHB_EVENT $DISKHB_EVENT_NODES $DISKHB_EVENT_REASON $DISKHB_EVENT_RESULT" >>/dev/shm/hook.log\n'
FAKETIME = glob.glob("/usr/lib/*/faketime/libfaketimeMT.so.1")
OFFSET = "/run/clock-offset"
# With its path, env runs as the account of the daemon, which then owns the semaphore of libfaketime.
AHEAD = ["/usr/bin/env", f"LD_PRELOAD={''.join(FAKETIME)}", f"FAKETIME_TIMESTAMP_FILE={OFFSET}", "FAKETIME_CACHE_DURATION=1",
         "DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0"]


def shell(node, script):
    return node.run(["sh", "-ec", script]).stdout


def clock_of(node):
    return AHEAD if node.name == "n3" else []


def start_watch(node):
    started = node.log_text("/var/log/watch.log").count(" started: ")
    node.start_process("watch", [*clock_of(node), node.lab.binary("bin/diskhb"), "watch", "--serve", "--exec", "/run/hook"])
    wait_until(lambda: node.log_text("/var/log/watch.log").count(" started: ") > started, 30, f"the watch of {node.name}")


def history(node, *words):
    return json.loads(node.run([*clock_of(node), node.lab.binary("bin/diskhb"), "history", "--json", *words]).stdout)


def problems(node):
    return "\n".join(history(node)["problems"])


def saved(node):
    """The episodes in the file."""
    return [json.loads(line[9:]) for line in node.log_text(RECORD).splitlines()[1:]]


def tell_action(node, name, has_ended):
    """Tells diskhbd of a fencing of n1, as diskhb-attributes does."""
    now_ms = int(time.time() * 1000)
    episode = {"id": name, "kind": "fencing", "reason": "not_ours", "node": 1, "others": [2], "began_ms": now_ms - 10,
               **({"ended_ms": now_ms, "end": "over"} if has_ended else {})}
    request = json.dumps({"verb": "services", "episodes": [episode]})
    reply = node.run(["python3", "-c", "import socket, sys; s = socket.socket(socket.AF_UNIX); s.connect('/run/diskhb/diskhbd.sock'); "
                      "s.sendall(sys.argv[1].encode() + b'\\n'); print(s.makefile().readline())", request]).stdout
    assert json.loads(reply)["ok"], reply


def calm(lab, report):
    report.step("a calm start, five calm seconds and a calm stop")
    node = lab.nodes[0]
    time.sleep(5)
    told = history(node)
    report.check((told["outages"], told["silent"]) == ([], []), f"a calm cluster has {told}")
    report.check("n3" in problems(node) and "clock" in problems(node), f"the clock of n3 is not named: {told}")
    children = shell(node, f"ps -o stat=,comm= --ppid {node.pids['watch']} || true").splitlines()
    children = [each for each in children if not re.fullmatch(r"Z\S* +sh", each)]  # as_unit leaves that one
    report.check(not children and "dhb-history" not in shell(node, f"cat /proc/{node.pids['watch']}/task/*/comm"),
                 f"the idle watch has a writer, or the children '{children}'")
    for each in lab.nodes:
        each.end_process("watch")
        report.check(not os.listdir(each.holder.path(FOLDER)), f"{each.name} has written to {FOLDER}")
        start_watch(each)


def refusals(lab, report):
    report.step("what the command refuses")
    node, diskhb = lab.nodes[0], lab.binary("bin/diskhb")
    cases = [([diskhb, "history", "--since", "soon"], 2, "not a time"), ([diskhb, "history", "--config", "/run/none"], 3, "/run/none")]
    if account.is_possible():
        shell(node, f"install -m 755 {diskhb} /run/a-diskhb")
        cases.append((["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "/run/a-diskhb", "history"], 9, "root"))
    for argv, code, text in cases:
        done = node.run(argv, check=False)
        report.check(done.returncode == code and text in done.stderr, f"{argv[-2:]} ends with {done.returncode}: {done.stderr}")


def check_one_outage(report, node, cut_ms):
    outages = history(node)["outages"]
    report.check([each["nodes"] for each in outages] == [["n1"]] and abs(outages[0]["began_ms"] - cut_ms) < 10000,
                 f"{node.name} tells {[(each['began_ms'] - cut_ms, each['summary']) for each in outages]}")


def reset(lab, report):
    """Returns the time of the cut."""
    report.step("n1 loses its carrier, and is reset a second after it has noticed")
    first, second, third = lab.nodes
    cut_ms = time.time() * 1000
    lab.hub_run(["ip", "link", "set", f"port{first.id}", "down"])
    wait_until(lambda: '"kind"' in first.run(["python3", "-c", "import socket; s = socket.socket(socket.AF_UNIX); "
               "s.connect('/run/diskhb/diskhbd.sock'); s.sendall(b'{\"verb\":\"episodes\"}\\n'); print(s.makefile().readline())"]).stdout,
               30, "the first episode of n1", 0.3)
    time.sleep(1)
    first.end_process("watch", signal.SIGKILL)
    first.kill()
    told = history(first)
    ends = {each.get("end") for outage in told["outages"] for each in outage["episodes"]}
    report.check(told["silent"] == ["n2", "n3"] and "unknown" in ends, f"without any daemon, n1 tells {told}")
    check_one_outage(report, first, cut_ms)
    wait_until(lambda: first.id not in second.members(), 30, "the membership without n1", 0.5)
    report.check(history(second)["silent"] == ["n1"], "n2 does not name n1 as silent")
    lab.hub_run(["ip", "link", "set", f"port{first.id}", "up"])
    first.boot()
    start_watch(first)
    lab.wait_whole(60)
    wait_link(lab, 0, True, 30)
    wait_until(lambda: history(second)["outages"][0]["ended_ms"], 90, "the end of the outage", 1)
    for node in lab.nodes:
        check_one_outage(report, node, cut_ms + (3600000 if node is third else 0))
    print(second.run([lab.binary("bin/diskhb"), "history"]).stdout)
    report.check(len(history(second, "--since", "1h")["outages"]) == 1, "--since 1h lacks the outage")
    time.sleep(2)
    report.check(not history(second, "--since", "1s")["outages"], "--since 1s has the outage")
    return cut_ms


def clock_step(lab, report, cut_ms):
    report.step("the clock of n3 is set right, and its diskhbd and watch are restarted")
    third = lab.nodes[2]
    shell(third, f"echo +0 >{OFFSET}")
    wait_until(lambda: all(each["began_ms"] < time.time() * 1000 for each in saved(third)), 20, "the record to follow the clock", 0.5)
    third.end_process("watch")
    third.end_process("diskhbd")
    third.start_diskhbd()
    start_watch(third)
    check_one_outage(report, lab.nodes[1], cut_ms)
    report.check(not problems(lab.nodes[1]), f"n2 tells {problems(lab.nodes[1])}")


def silent_watch(lab, report):
    report.step("the watch of n3 hangs")
    third = lab.nodes[2]
    third.send_signal("watch", signal.SIGSTOP)
    began = time.monotonic()
    told, own = history(lab.nodes[0]), history(third)
    report.measured("two commands took [s]", f"{time.monotonic() - began:.1f}")
    third.send_signal("watch", signal.SIGCONT)
    report.check((told["silent"], len(told["outages"])) == (["n3"], 1), f"n1 tells {told}")
    report.check(not own["silent"] and "no diskhb-watch answers" in str(own["problems"]), f"n3 tells {own}")


def hook_once(lab, report):
    report.step("a fencing begins, the watch crashes, and the fencing ends")
    node = lab.nodes[1]
    tell_action(node, "fencing-1", False)
    wait_until(lambda: any(each["id"] == "fencing-1" and each["reported"] for each in saved(node)), 20, "the saved report")
    node.end_process("watch", signal.SIGKILL)
    start_watch(node)
    time.sleep(2)
    tell_action(node, "fencing-1", True)
    wait_until(lambda: "fencing-end" in node.log_text("/dev/shm/hook.log"), 20, "the hook")
    node.end_process("watch")
    start_watch(node)
    time.sleep(2)
    heard = [line.split() for line in node.log_text("/dev/shm/hook.log").splitlines() if line.startswith("fencing")]
    report.check(heard == [["fencing", "1", "not_ours"], ["fencing-end", "1", "not_ours", "over"]], f"the hook has heard {heard}")


def bad_files(lab, report):
    first, second, _ = lab.nodes
    shell(first, f"cp -p {RECORD} /run/good")
    for change, text in ((f"truncate -s -20 {RECORD}", "was cut off"), (f"sed -i '2s/kind/kint/' {RECORD}", "was damaged"),
                         (f"truncate -s 0 {RECORD}", "was empty"), (f"truncate -s 1G {RECORD}", "was larger"),
                         (f"rm {RECORD}; mkfifo {RECORD}", "is a link or no regular file"),
                         (f"ln -sf /run/good {RECORD}", "is a link or no regular file")):
        report.step(change)
        first.end_process("watch")
        shell(first, f"rm -f {RECORD}; cp -p /run/good {RECORD}; {change}")
        report.check(f"{RECORD} {text}" in problems(first), f"without its watch, n1 tells {problems(first)}")
        start_watch(first)
        told = history(second)
        report.check(f"{RECORD} {text}" in str(told["problems"]) and told["outages"] and not told["silent"], f"n2 tells {told}")


def full_disk(lab, report):
    report.step("the disk of n2 is full")
    node = lab.nodes[1]
    before = saved(node)
    shell(node, f"mount -o remount,size=1m {FOLDER}; cat /dev/zero >{FOLDER}/filler || true")
    tell_action(node, "fencing-2", True)
    wait_until(lambda: "No space left" in problems(lab.nodes[0]), 20, "the message about the full disk", 0.5)
    report.check(saved(node) == before, "the full disk has changed the record")
    shell(node, f"rm {FOLDER}/filler")
    wait_until(lambda: "fencing-2" in node.log_text(RECORD), 30, "the record on the freed disk", 0.5)
    wait_until(lambda: "No space left" not in problems(node), 10, "the end of the message", 0.5)


def hung_disk(lab, report):
    report.step("fsync hangs on n2")
    node = lab.nodes[1]
    tracer = node.popen(["strace", "-f", "-qq", "-o", "/dev/null", "-e", "trace=fsync", "-e", "inject=fsync:delay_enter=15s",
                         "-p", str(node.pids["watch"])])
    wait_until(lambda: "TracerPid:\t0" not in node.log_text(f"/proc/{node.pids['watch']}/status"), 10, "strace")
    tell_action(node, "fencing-3", True)
    wait_until(lambda: f"the disk of {FOLDER} is not responding" in problems(lab.nodes[0]), 14, "the message about the disk", 1)
    began = time.monotonic()
    node.send_signal("watch", signal.SIGTERM)
    wait_until(lambda: not node.is_up("watch"), 20, "the end of the watch")  # of its main thread: the writer still hangs
    report.expect_within("the stop of the watch", (time.monotonic() - began) * 1000, 2500)
    tracer.kill()
    tracer.wait()
    report.check(node.exit_code("watch") == 0, "the watch has failed")
    start_watch(node)


def in_report(lab, report):
    report.step("diskhb report")
    node = lab.nodes[1]
    decision = bytes(range(256)) + b"\nkey: 1\n"
    shell(node, f"mkdir -p {FOLDER}/decisions; ln -s /etc/corosync/authkey {FOLDER}/decisions/link.decisions")
    with open(node.holder.path(f"{FOLDER}/decisions/a.decisions"), "wb") as file:
        file.write(decision)
    node.run([lab.binary("bin/diskhb"), "report", "--local", "--no-journal", "-o", "/run/report.tar.gz"], check=False, timeout_s=60)
    with tarfile.open(node.holder.path("/run/report.tar.gz")) as bundle:
        files = {os.path.basename(each.name): bundle.extractfile(each).read() for each in bundle}
    report.check(files.get("a.decisions") == decision and "link.decisions" not in files, f"the archive has {sorted(files)}")
    report.check(b"the last outage, from n2/history.txt: " + files["history.txt"].splitlines()[0] in files["summary.txt"], f"{files['summary.txt']}")
    report.check("fencing-1" in (each["id"] for each in json.loads(files["record.json"])["episodes"]), "record.json lacks the fencing")


def records(lab, report):
    third = lab.nodes[2]
    shell(third, f"echo +1h >{OFFSET}; chmod 644 {OFFSET}")
    third.end_process("diskhbd")
    third.start_diskhbd(AHEAD)
    lab.wait_whole(60)
    for node in lab.nodes:
        node.run(["sh", "-c", 'printf %s "$0" >/run/hook; chmod 755 /run/hook', HOOK])
        start_watch(node)
    calm(lab, report)
    refusals(lab, report)
    clock_step(lab, report, reset(lab, report))
    for part in (silent_watch, hook_once, bad_files, full_disk, hung_disk, in_report):
        part(lab, report)
    report.check(lab.is_whole(), "the cluster is not whole at the end")


if __name__ == "__main__":
    if not FAKETIME:
        print("libfaketime is not installed: skipped")
        sys.exit(77)
    run("history", records, nodes=3, ring_options="peers = true\n")
