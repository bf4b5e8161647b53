# SPDX-License-Identifier: BSD-3-Clause
"""A client on the host, in the network namespace of the run. It needs no emulated processor, and keeps the guests' time."""

import errno
import select
import socket
import threading

from pace import pace

STEP = 0.4
PATIENCE = 1.0


def is_ready(events, connection, end):
    poll = select.poll()
    poll.register(connection, events)
    while not poll.poll(50):
        if pace.now() > end:
            return False
    return True


def connect(connection, address, end):
    """Returns 0 or the error."""
    connection.setblocking(False)
    connection.connect_ex((address, 80))
    if not is_ready(select.POLLOUT, connection, end):
        return errno.ETIMEDOUT
    return connection.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)


def gets_page(address, text):
    end, got = pace.now() + PATIENCE, b""
    with socket.socket() as connection:
        if connect(connection, address, end):
            return False
        try:
            connection.sendall(b"GET / HTTP/1.0\r\n\r\n")
            while is_ready(select.POLLIN, connection, end) and (more := connection.recv(4096)):
                got += more
        except OSError:
            return False
    return text.encode() in got


def is_refused(address):
    """A host without a server answers so."""
    with socket.socket() as connection:
        return connect(connection, address, pace.now() + PATIENCE) == errno.ECONNREFUSED


class Client:
    """Makes an attempt with a new connection at each step, also while earlier ones still wait."""

    def __init__(self, attempt):
        self.attempt = attempt
        self.results = []  # (begin, whether it has succeeded)
        self.is_running = True
        self.thread = threading.Thread(target=self.run, daemon=True)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.is_running = False
        self.thread.join()

    def run(self):
        due, attempts = pace.now(), []
        while self.is_running:
            attempts.append(threading.Thread(target=lambda at=due: self.results.append((at, self.attempt())), daemon=True))
            attempts[-1].start()
            due += STEP
            pace.sleep(due - pace.now())
        for each in attempts:
            each.join()

    def is_served(self):
        """Whether all attempts of the last three seconds have succeeded."""
        latest = [succeeded for at, succeeded in list(self.results) if at > pace.now() - 3 - PATIENCE]
        return len(latest) >= 3 / STEP - 1 and all(latest)

    def unserved(self, since):
        """The seconds in which attempts have failed. Where every second one fails, half of the time counts."""
        return STEP * sum(at >= since - PATIENCE and not succeeded for at, succeeded in self.results)
