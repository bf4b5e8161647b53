# SPDX-License-Identifier: BSD-3-Clause
"""TCP connections from each node to addresses of the others: bulk data and 64 B requests, both
echoed and compared byte for byte.

As a program, this is one node's part: tcp_stream.py PAUSE_S ADDRESS... It connects after a first
line on stdin, and answers that line and each further one with its results as JSON.
"""
import json
import os
import socket
import subprocess
import sys
import threading
import time

PORT = 7000
BULK_BYTES = 64 << 10
DAMAGED = "the echo differs"


def echo(connection):
    with connection:
        while data := connection.recv(BULK_BYTES):
            connection.sendall(data)


def serve(listener):
    while True:
        connection = listener.accept()[0]
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        threading.Thread(target=echo, args=(connection,), daemon=True).start()


def exchange(connection, book, size, pause_s):
    try:
        while True:
            sent, began = os.urandom(size), time.monotonic()
            connection.sendall(sent)
            echoed = connection.recv(size, socket.MSG_WAITALL)
            if echoed != sent:
                raise OSError("the echo ends early" if sent.startswith(echoed) else DAMAGED)
            book["bytes"] += size
            if time.monotonic() - began > 0.05:
                book["pauses"].append((began, time.monotonic()))
            time.sleep(pause_s)
    except OSError as error:
        book["error"] = str(error)


def main(bulk_pause_s, *addresses):
    listener = socket.create_server(("", PORT), family=socket.AF_INET6, dualstack_ipv6=True)
    threading.Thread(target=serve, args=(listener,), daemon=True).start()
    print("{}", flush=True)
    books = {}
    for _ in sys.stdin:
        for address in () if books else addresses:
            for kind, size, pause_s in (("bulk", BULK_BYTES, float(bulk_pause_s)), ("requests", 64, 0.05)):
                connection = socket.create_connection((address, PORT), timeout=10)
                connection.settimeout(None)
                connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                book = books[f"{kind} to {address}"] = {"bytes": 0, "pauses": [], "error": ""}
                threading.Thread(target=exchange, args=(connection, book, size, pause_s), daemon=True).start()
        print(json.dumps(books), flush=True)


class TcpStreams:
    """The program on every node. addresses_of(node) lists the addresses to connect to."""

    def __init__(self, lab, addresses_of, bulk_pause_s=0.1):
        self._damaged = set()
        lab.witnesses.append(self)
        self.children = {
            node.name: node.popen([sys.executable, os.path.abspath(__file__), str(bulk_pause_s),
                                   *(address for peer in lab.nodes if peer is not node for address in addresses_of(peer))],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
            for node in lab.nodes}
        for child in self.children.values():
            child.stdout.readline()
        self.books()

    def books(self):
        """{connection: {"bytes", "pauses": [(from, until)], "error"}}; times are of time.monotonic()."""
        found = {}
        for name, child in self.children.items():
            child.stdin.write("\n")
            found.update({f"{name} {key}": book for key, book in json.loads(child.stdout.readline()).items()})
        self._damaged |= {name for name, book in found.items() if book["error"] == DAMAGED}
        return found

    def breaches(self):
        """The connections in which books() has found damaged bytes."""
        return [f"{name}: {DAMAGED}" for name in sorted(self._damaged)]

    def stalled(self, before):
        """The connections that have not exchanged two messages since books() returned `before`."""
        return [name for name, book in self.books().items()
                if book["bytes"] - before[name]["bytes"] < 2 * (BULK_BYTES if " bulk " in name else 64)]

    def longest_pause_ms(self, since, until):
        """The longest of the pauses that ended in this time."""
        return 1000 * max((end - begin for book in self.books().values() for begin, end in book["pauses"]
                           if since <= end < until), default=0)

    def stop(self):
        """Returns the errors of all connections."""
        errors = {name: book["error"] for name, book in self.books().items() if book["error"]}
        for child in self.children.values():
            child.kill()
            child.wait()
        return errors


if __name__ == "__main__":
    main(*sys.argv[1:])
