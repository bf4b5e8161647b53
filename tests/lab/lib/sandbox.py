# SPDX-License-Identifier: BSD-3-Clause
"""Processes and namespaces of a lab: how they are started, found and ended.

Every process of a lab has the lab's folder in its environment (DISKHB_LAB) and is only ended by its
process id. Namespaces, their mounts, veth pairs, bridges and TUN interfaces disappear with the last
process in them, so ending the processes cleans up everything.
"""
import contextlib
import ctypes
import os
import signal
import subprocess
import time

MARK = "DISKHB_LAB"
OWNS_NETWORK = "DISKHB_LAB_NETWORK"  # marks a holder that is in a network namespace of its own making
PR_SET_PDEATHSIG = 1
_libc = ctypes.CDLL(None, use_errno=True)


class LabError(Exception):
    """Something that the lab needs has failed; the text names the cause."""


def user_folder(name):
    """A folder in /var/tmp. Each user but root has another, also in a user namespace."""
    user = os.geteuid()
    with contextlib.suppress(FileNotFoundError), open("/proc/self/uid_map", encoding="ascii") as file:
        _, outside, count = map(int, file.readline().split())
        if count == 1:
            user = outside
    return f"/var/tmp/{name}-{user}" if user else f"/var/tmp/{name}"


def _die_with_parent():
    _libc.prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


def spawn(argv, mark, detached=False, **options):
    """Starts a process of the lab `mark`. Unless detached, it dies with the calling process."""
    environment = dict(options.pop("env", None) or os.environ)
    environment[MARK] = mark
    environment["LC_ALL"] = "C.UTF-8"
    return subprocess.Popen(
        [str(word) for word in argv],
        env=environment,
        stdin=options.pop("stdin", subprocess.DEVNULL),
        start_new_session=True,
        preexec_fn=None if detached else _die_with_parent,
        **options,
    )


def start_time(pid):
    """Start time of a process in clock ticks since boot; None if there is no such process."""
    try:
        with open(f"/proc/{pid}/stat", encoding="ascii", errors="replace") as file:
            return int(file.read().rsplit(")", 1)[1].split()[19])
    except (OSError, IndexError, ValueError):
        return None


def process_state(pid):
    """The state's letter in proc_pid_stat(5); that of a dead process if there is none."""
    try:
        with open(f"/proc/{pid}/stat", encoding="ascii", errors="replace") as file:
            return file.read().rsplit(")", 1)[1].split()[0]
    except (OSError, IndexError):
        return "X"


def is_running(pid):
    """Whether a process exists and is not a zombie."""
    return process_state(pid) not in "ZX"


def _processes():
    """Yields the id, the environment and the network namespace of each other process."""
    for entry in os.listdir("/proc"):
        if entry.isdigit() and int(entry) != os.getpid():
            try:
                with open(f"/proc/{entry}/environ", "rb") as file:
                    yield int(entry), file.read().split(b"\0"), os.readlink(f"/proc/{entry}/ns/net")
            except OSError:
                continue


def marked_pids(mark):
    """The ids of all processes of the lab `mark`."""
    wanted = f"{MARK}={mark}".encode()
    return [pid for pid, environment, _ in _processes() if wanted in environment and is_running(pid)]


def _own_networks(mark, stack):
    """The network namespaces that the holders of a lab have made. They stay open on the stack,
    because Linux reuses the number of a namespace that has ended."""
    wanted = f"{OWNS_NETWORK}={mark}".encode()
    found = set()
    for pid, environment, _ in _processes():
        if wanted in environment:
            with contextlib.suppress(OSError):
                file = stack.enter_context(open(f"/proc/{pid}/ns/net", "rb"))
                found.add(f"net:[{os.fstat(file.fileno()).st_ino}]")
    return found - {os.readlink("/proc/self/ns/net")}


def end_marked(mark, patience_s=60):
    """Kills all processes of the lab `mark`, by their ids. A process in one of the lab's namespaces
    belongs to it even without the mark, which is unreadable during execve() and lost by `env -i`."""
    wanted = f"{MARK}={mark}".encode()
    deadline = time.monotonic() + patience_s
    with contextlib.ExitStack() as stack:
        networks = _own_networks(mark, stack)
        while pids := [pid for pid, environment, network in _processes()
                       if (wanted in environment or network in networks) and is_running(pid)]:
            for pid in pids:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            if time.monotonic() > deadline:
                raise LabError(f"processes {pids} of {mark} do not end")
            time.sleep(0.02)


def wait_until(predicate, timeout_s, what, interval_s=0.1):
    """Waits until predicate() is true and returns its value; raises LabError at the deadline."""
    deadline = time.monotonic() + timeout_s
    while True:
        began = time.monotonic()
        value = predicate()
        if value:
            return value
        now = time.monotonic()
        if now > deadline:
            raise LabError(f"waited {timeout_s} s in vain for: {what}")
        # An expensive query must not take the processors from the cluster that it waits for.
        time.sleep(max(interval_s, min(2 * (now - began), 1, deadline - now)))


class Holder:
    """A process that keeps a set of namespaces alive, and the way to enter them."""

    def __init__(self, pid, namespaces):
        self.pid = pid
        self.namespaces = namespaces

    @classmethod
    def start(cls, mark, detached, script, namespaces, inside=None):
        """Runs a shell script in new namespaces and keeps them afterwards."""
        argv = inside.enter("m") if inside else []
        argv += ["unshare", "--propagation", "private"] if "m" in namespaces else ["unshare"]
        argv += [f"-{letter}" for letter in namespaces]
        owns = f'env {OWNS_NETWORK}="${MARK}" ' if "n" in namespaces else ""
        argv += ["sh", "-ec", f"{script}\necho ready\nexec {owns}sleep infinity"]
        process = spawn(argv, mark, detached, stdout=subprocess.PIPE)
        if process.stdout.readline() != b"ready\n":
            process.kill()
            raise LabError("namespaces cannot be set up; the messages above say why")
        process.stdout.close()
        return cls(process.pid, namespaces)

    def enter(self, namespaces=None):
        letters = namespaces or self.namespaces
        return ["nsenter", "-t", str(self.pid)] + [f"-{letter}" for letter in letters] + ["--"]

    def path(self, path):
        """The path by which a file inside the namespaces can be opened from outside."""
        return f"/proc/{self.pid}/root{path}"
