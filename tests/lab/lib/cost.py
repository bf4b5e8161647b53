# SPDX-License-Identifier: BSD-3-Clause
"""Counts what diskhbd costs: reads, writes, bytes, processor time and system calls."""
import collections
import contextlib
import os
import pathlib
import re
import subprocess
import sys
import time

from sandbox import LabError, spawn

READS = ("table_reads", "ring_reads", "identity_reads")
WRITES = ("table_writes", "ring_writes")
TOKENS = "stats.srp.orf_token_rx"
# Without an open port, the receiver would answer with ICMP.
SINK = "import socket; s = socket.socket(type=socket.SOCK_DGRAM); s.bind(('', 9)); print(flush=True); input()"
SOURCE = """
import socket, sys, time
packets, rate, size = map(int, sys.argv[2:])
out, began = socket.socket(type=socket.SOCK_DGRAM), time.monotonic()
for number in range(packets):
    time.sleep(max(0, began + number / rate - time.monotonic()))
    out.sendto(bytes(size), (sys.argv[1], 9))
"""


def cpu_s(pid):
    """The processor time of a process's running threads, in seconds."""
    return sum(int(each.read_bytes().split()[0]) for each in pathlib.Path(f"/proc/{pid}/task").glob("*/schedstat")) / 1e9


def cpu_ticks():
    """The ticks of all processors since boot, counted by their names in proc(5)."""
    names = ("user", "nice", "system", "idle", "iowait", "irq", "softirq", "steal")
    return collections.Counter(dict(zip(names, map(int, pathlib.Path("/proc/stat").read_bytes().split()[1:]))))


def _totals(node):
    counters = node.ring_counters()
    return {**counters, "seconds": time.monotonic(), "cpu": cpu_s(node.pids["diskhbd"]),
            "reads": sum(counters[name] for name in READS), "writes": sum(counters[name] for name in WRITES),
            "tokens": node.cmap(TOKENS, "stats").get(TOKENS, 0)}


def during(nodes, action):
    """For each node, the increase during action() of diskhbd's counters, and of `reads`, `writes`, `tokens`, `cpu` and `seconds`."""
    before = [_totals(node) for node in nodes]
    action()
    return [{name: end - begin[name] for name, end in _totals(node).items()} for node, begin in zip(nodes, before)]


def rates(nodes, action):
    """The values of during() per second, as the mean of the nodes."""
    found = during(nodes, action)
    return {name: sum(each[name] / each["seconds"] for each in found) / len(found) for name in found[0]}


def system_calls(nodes, action):
    """For each node, the system calls of diskhbd during action(), counted by their names."""
    paths = [os.path.join(node.lab.dir, f"calls-{node.id}") for node in nodes]
    with contextlib.ExitStack() as stack:
        for node, path in zip(nodes, paths):
            tracer = stack.enter_context(spawn(["strace", "-f", "-c", "-U", "name,calls", "-o", path, "-p", node.pids["diskhbd"]],
                                               node.lab.dir, stderr=subprocess.PIPE, text=True))
            stack.callback(tracer.communicate)
            stack.callback(tracer.terminate)
            if "attached" not in (line := tracer.stderr.readline()):
                raise LabError(f"cannot count system calls: {line.strip()}")
        action()
    tables = [re.findall(r"^(?!total)(\w+) +(\d+)$", pathlib.Path(path).read_text("ascii"), re.MULTILINE) for path in paths]
    return [collections.Counter({name: int(count) for name, count in table}) for table in tables]


@contextlib.contextmanager
def one_way(sender, receiver):
    """Yields send(packets, rate, size), which sends UDP over the ring. Nothing answers."""
    sink = receiver.popen([sys.executable, "-c", SINK], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    sink.stdout.readline()
    address = receiver.ring_address()
    yield lambda packets, rate, size: sender.run(
        [sys.executable, "-c", SOURCE, address, str(packets), str(rate), str(size)], timeout_s=60)
    sink.communicate(b"\n")
