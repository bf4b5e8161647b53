# SPDX-License-Identifier: BSD-3-Clause
"""Checks that a lab leaves nothing behind, whether it ends normally, is interrupted, terminated or
killed. A lab that cleans up by itself also ends a process that has lost the mark."""
import os
import signal
import subprocess
import sys

from lab import BASE, SOURCE, remove_abandoned
from sandbox import is_running, marked_pids, wait_until

NAME = "cleanup"
MARK = os.path.join(BASE, NAME)
CHILD = f"""
import signal, sys, time
signal.signal(signal.SIGINT, signal.default_int_handler)  # a background job ignores it
sys.path.insert(0, {os.path.join(SOURCE, "tests/lab/lib")!r})
from lab import Lab
with Lab({NAME!r}, nodes=2, ring=False, volume="loop") as lab:
    unmarked = lab.nodes[0].run(["sh", "-c", "env -i setsid sleep 60 >&- 2>&- & echo $!"]) if sys.argv[2] == "stray" else None
    print("up", unmarked.stdout.strip() if unmarked else 0, flush=True)
    while sys.argv[1] == "wait":
        time.sleep(0.1)  # pause() would miss a signal that comes just before it
"""


def loops():
    """The backing files of the lab's loop devices."""
    listed = subprocess.run(["losetup", "--list", "--noheadings", "--output", "BACK-FILE"],
                            check=True, text=True, stdout=subprocess.PIPE).stdout
    return [line for line in listed.splitlines() if line.startswith(MARK)]


def is_clean():
    return not marked_pids(MARK) and not loops()


def main():
    if os.geteuid() != 0:
        print("the lab needs root: skipped")
        return 77
    for end in (None, signal.SIGINT, signal.SIGTERM, signal.SIGKILL):
        child = subprocess.Popen([sys.executable, "-c", CHILD, "wait" if end else "end",
                                  "none" if end == signal.SIGKILL else "stray"],
                                 text=True, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        said, _, stray = child.stdout.readline().strip().partition(" ")
        if said != "up":
            print("the lab does not come up")
            return 1
        if end:
            child.send_signal(end)
        try:
            child.wait(60)
        finally:
            child.kill()
        wait_until(lambda pid=stray: is_clean() and not is_running(pid), 10, f"nothing of the lab to be left after {end}")
        if end == signal.SIGKILL:
            # The lab was killed before it could remove its folder. The next lab does this when it
            # starts, with this function.
            remove_abandoned(BASE)
        if os.path.exists(MARK):
            print(f"{MARK} is left after {end}")
            return 1
        print(f"nothing is left after {end.name if end else 'a normal end'}", flush=True)
    return 0


sys.exit(main())
