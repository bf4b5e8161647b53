# SPDX-License-Identifier: BSD-3-Clause
"""A shared volume of a lab: a file, a file in memory, a loop device, or a remote disk that can
fail.

The remote disk (nbd) needs no kernel module. One nbdkit serves the image, like a storage array.
Each node accesses it through its own nbdkit, whose filters can make requests fail or wait. nbdfuse
shows the disk as a file (nbdkit-error-filter(1), nbdkit-pause-filter(1), nbdfuse(1)).
The slow disk (slow) is such a disk that serves 120 requests a second, one at a time.
The far disk (far) is such a disk that takes 1 ms for each request, and serves several at once.
"""
import os
import pathlib
import socket
import subprocess

import account
from sandbox import Holder, LabError, wait_until

KINDS = ("file", "tmpfs", "loop", "loop4k", "nbd", "slow", "far")
REMOTE = ("nbd", "slow", "far")
FAULTS = ("eio", "read-only", "hang", "heal")
NBDFUSE = ("nbdfuse", "-o", "allow_other")  # the daemons are not root
DELAY_FILTER = os.path.join(os.path.dirname(__file__), "delay_filter")


def write_delay(path, delay_ms):
    """Sets the delay in each direction of the delay filter that reads this file."""
    with open(path + ".new", "w", encoding="ascii") as file:
        file.write(str(delay_ms))
    os.replace(path + ".new", path)


class Volume:
    """Created by Lab; path(node) is what a node opens. Each volume of a lab has its own name.
    A remote volume that `can_lag` has set_delay(), which costs a process for each node."""

    def __init__(self, lab, kind, size_bytes, name="volume", can_lag=False):
        if kind not in KINDS:
            raise LabError(f"a volume of kind '{kind}' is not known; there are: {', '.join(KINDS)}")
        self.lab = lab
        self.kind = kind
        self.name = name
        self.can_lag = can_lag
        self.size_bytes = size_bytes
        self.image = os.path.join(lab.dir, "shared" if kind == "tmpfs" else "", name)
        self.device = self.image

    def create(self):
        """Creates the image, and the loop device or the server on top of it."""
        with open(self.lab.hub.path(self.image), "wb") as file:
            os.posix_fallocate(file.fileno(), 0, self.size_bytes)
        if self.kind in ("loop", "loop4k"):
            self._attach_loop()
        elif self.kind == "nbd":
            self._serve(self._socket("array"), "file", self.image)
        elif self.kind == "far":
            self._serve(self._socket("array"), "--filter=delay", "file", self.image, "delay-read=1ms", "delay-write=1ms")
        elif self.kind == "slow":
            self._serve(self._socket("array"), "--filter=noparallel", "--filter=delay", "file", self.image,
                        "serialize=all-requests", "delay-read=8ms", "delay-write=8ms")

    def path(self, node):
        """The volume's path in a node."""
        if self.kind not in REMOTE:
            return self.device
        return os.path.join(node.dir, "mount-" + self.name, "volume")

    def attach(self, node):
        """Gives a node its own path to a remote volume."""
        if self.kind not in REMOTE:
            return
        array = self._socket("array")
        if self.can_lag:
            array = self._socket(node.name, "delay")
            self.set_delay(node, 0)
            self.lab.hub_process([DELAY_FILTER, array, self._socket("array"), self._delay_file(node)])
            wait_until(lambda: os.path.exists(array), 10, f"the delay filter of {node.name}")
        self._serve(
            self._socket(node.name), "--filter=pause", "--filter=error", "nbd",
            f"socket={array}", "shared=true",
            f"pause-control={self._socket(node.name, 'pause')}",
            "error=EIO", "error-rate=100%", f"error-file={self._error_file(node)}",
            f"error-pwrite-file={self._error_file(node)}-writes")
        self.mount(node)

    def mount(self, node):
        """Makes the path to a remote volume appear in a node, also after umount(8)."""
        os.makedirs(os.path.dirname(self.path(node)), exist_ok=True)
        node.start_process("nbdfuse-" + self.name, [*NBDFUSE, self.path(node), "--unix", self._socket(node.name)])
        wait_until(lambda: os.path.exists(node.holder.path(self.path(node))), 10,
                   f"nbdfuse on {node.name}")

    def fault(self, node, fault):
        """Makes a node's requests fail (eio), its writes fail (read-only), or its requests wait
        (hang); or ends these faults (heal)."""
        if self.kind not in REMOTE:
            raise LabError(f"a volume of kind {self.kind} has no faults; use --volume nbd")
        if fault not in FAULTS:
            raise LabError(f"the fault '{fault}' is not known; there are: {', '.join(FAULTS)}")
        files = [self._error_file(node) + "-writes", self._error_file(node)]
        if fault in ("eio", "read-only"):
            for path in files if fault == "eio" else files[:1]:
                with open(path, "w", encoding="ascii"):
                    pass
        elif fault == "hang":
            self._pause(node, b"p")
        else:
            for path in filter(os.path.exists, files):
                os.unlink(path)
            self._pause(node, b"r")

    def set_faults(self, node, faults):
        """Makes exactly these faults apply to a node, without a moment in which none does."""
        for suffix, causes in (("", {"eio"}), ("-writes", {"eio", "read-only"})):
            path = pathlib.Path(self._error_file(node) + suffix)
            if causes.intersection(faults):
                path.touch()
            else:
                path.unlink(missing_ok=True)
        self._pause(node, b"p" if "hang" in faults else b"r")

    def set_delay(self, node, delay_ms):
        """Makes each request of a node take this much longer."""
        write_delay(self._delay_file(node), delay_ms / 2)

    def _delay_file(self, node):
        return os.path.join(node.dir, self.name + "-delay-ms")

    def _socket(self, *words):
        return os.path.join(self.lab.dir, "-".join((self.name,) + words) + ".sock")

    def _error_file(self, node):
        return os.path.join(node.dir, self.name + "-fails")

    def _pause(self, node, command):
        with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as control:
            control.settimeout(15)
            control.connect(self._socket(node.name, "pause"))
            control.sendall(command)
            answer = control.recv(1)
        if answer != command.upper():
            raise LabError(f"nbdkit of {node.name} answers {answer!r} to {command!r}")

    def _serve(self, path, *arguments):
        # nbdkit in the foreground ends with its parent, so the shell must wait for it.
        self.lab.hub_process(["sh", "-c", '"$@" & wait', "sh",
                              "nbdkit", "--foreground", "--unix", path, *arguments])
        wait_until(lambda: os.path.exists(path), 10, f"nbdkit on {path}")

    def _attach_loop(self):
        argv = ["losetup", "--find", "--show", "--direct-io=on"]
        if self.kind == "loop4k":
            argv += ["--sector-size", "4096"]
        self.device = subprocess.run(argv + [self.image], check=True, text=True,
                                     stdout=subprocess.PIPE).stdout.strip()
        # The kernel only detaches a loop device when the last process closes it. The holder keeps
        # the device open, so it disappears when the lab's processes end.
        try:
            Holder.start(self.lab.dir, self.lab.detached, f"exec 9<>{self.device}", "")
        finally:
            subprocess.run(["losetup", "--detach", self.device], check=True)
        for node in self.lab.nodes:
            account.give_device(node, self.device)
