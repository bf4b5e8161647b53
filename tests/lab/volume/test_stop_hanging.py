# SPDX-License-Identifier: BSD-3-Clause
"""Stops a node or a copy while reads and writes of its volume hang, with io_uring.

The buffers must outlive the I/O: when the device answers, memory that was freed and allocated again
meanwhile must not change. Stopping must not wait for the device. Runs without a cluster, on a
remote disk of nbdkit and nbdfuse.
"""
import os
import select
import shutil
import socket
import subprocess
import sys
import tempfile
import time

BUILD = os.environ.get("DISKHB_BUILD", "build/release")
ROUNDS = 3
OWNERS = ["node", "opening", "copy"]


def wait_for(condition, what):
    """Waits until the condition is true; exits after 20 s."""
    end = time.monotonic() + 20
    while not condition():
        if time.monotonic() > end:
            sys.exit(f"no {what} within 20 s")
        time.sleep(0.02)


def pause(control, command):
    """Makes nbdkit hold requests back (p) or resume them (r)."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as connection:
        connection.settimeout(15)
        connection.connect(control)
        connection.sendall(command)
        assert connection.recv(1) == command.upper()


def stop_once(owner, volume, other, control):
    """Runs stop_program, which stops one owner of buffers while the device hangs. Returns the
    program's exit code and last line."""
    with subprocess.Popen([f"{BUILD}/tests/lab/stop_program", owner, volume, other], text=True,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE) as program:
        def expect(word):
            ready, _, _ = select.select([program.stdout], [], [], 40)
            line = program.stdout.readline().strip() if ready else "nothing"
            if line != word:
                pause(control, b"r")
                program.kill()
                sys.exit(f"{owner}: expected '{word}', the program says '{line}'")

        def answer():
            program.stdin.write("\n")
            program.stdin.flush()

        expect("running")
        pause(control, b"p")
        answer()
        expect("stopped")
        pause(control, b"r")
        answer()
        said = program.stdout.readline().strip()
        return program.wait(), said


def main():
    """Creates a volume and its copy, and stops each owner of buffers three times."""
    folder = tempfile.mkdtemp(prefix="diskhb-stop-")
    image, mount, other = f"{folder}/image", f"{folder}/mount/volume", f"{folder}/other"
    nbd, control = f"{folder}/nbd.sock", f"{folder}/pause.sock"
    started = []
    failures = 0
    try:
        for path, origin in ((image, ["--cluster", "c"]), (other, ["--copy-of", image])):
            with open(path, "wb") as file:
                file.truncate(64 << 20)
            subprocess.run([f"{BUILD}/bin/diskhb", "format", path, *origin], check=True,
                           stdout=subprocess.DEVNULL)
        os.makedirs(os.path.dirname(mount))
        started.append(subprocess.Popen(
            ["nbdkit", "--foreground", "--unix", nbd, "--filter=pause", "file", image,
             f"pause-control={control}"]))
        wait_for(lambda: os.path.exists(nbd), "nbdkit")
        started.append(subprocess.Popen(["nbdfuse", mount, "--unix", nbd]))
        wait_for(lambda: os.path.exists(mount), "nbdfuse")
        for owner in OWNERS:
            for number in range(1, ROUNDS + 1):
                status, said = stop_once(owner, mount, other, control)
                print(f"{owner}, stop {number} of {ROUNDS}: {said}", flush=True)
                failures += status != 0
    finally:
        subprocess.run(["umount", "--lazy", mount], check=False, stderr=subprocess.DEVNULL)
        for process in reversed(started):
            process.terminate()
            process.wait(20)
        shutil.rmtree(folder, ignore_errors=True)
    return 1 if failures else 0


sys.exit(main())
