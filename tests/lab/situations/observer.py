# SPDX-License-Identifier: BSD-3-Clause
"""Watches the cluster of a situation from outside: what the clients get, where the services are, and what the status says."""
import collections
import ipaddress
import itertools
import os
import threading
import time

from service_lab import ipv4_addresses
from stream import gaps

LOOK_S = 0.1
ASK_S = 0.1  # of `endpoint`
# Five lost connections in a row. Fewer count one by one.
OUTAGE_S = 0.55
ALONE_S = 1
# Asking costs the nodes processor time, so it begins after the shortest outages, and is rare.
STATUS_AFTER_S, STATUS_EVERY_S = 3, 6


class Observer:
    """A client is named SERVICE@PLACE; Times are time.monotonic()."""

    def __init__(self, lab):
        self.lab = lab
        self.places = collections.defaultdict(list)  # by service: the nodes on which it has been, in order
        self.doubles = []  # (time, service)
        self.statuses = []  # (time, first line, the clients without service)
        self.rows = []  # that the database has confirmed
        self.failure = None  # of a thread
        self._answers = collections.defaultdict(list)
        self._losses = collections.defaultdict(list)
        self._is_bare = lab.situation.server == "bare"
        self._logs = {}
        self._last_holders = {}
        self._changed_at = {}
        self._reading = threading.Lock()
        self._is_over = threading.Event()
        self._threads = [threading.Thread(target=self._repeat, args=each, daemon=True) for each in ((self._look, LOOK_S), (self._ask_status, 1))]

    def __enter__(self):
        own_addresses = [self.lab.wiring.address(self.lab.situation.serves_on, node.name[1:]) for node in self.lab.nodes if self._is_bare]
        for place in self.lab.situation.places:
            log = os.path.join(self.lab.dir, f"{place}.log")
            words = [f"{service.name}@{place},{each},{port}" for service, address, port in self.lab.endpoints for each in own_addresses or [address]]
            self.lab.wiring.start(place, [self.lab.endpoint, self.lab.servers[0].client, *words], log)
            self._logs[place] = open(log, encoding="ascii")
            self._answers.update({word.partition(",")[0]: [] for word in words})
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._is_over.set()
        for thread in self._threads:
            thread.join()
        for log in self._logs.values():
            log.close()

    def outages(self, since, until):
        """For each client, the times without an answer as (begin, end)."""
        with self._reading:
            for log in self._logs.values():
                for name, sign, at, *row in map(str.split, log.readlines()):
                    (self._answers if sign == "+" else self._losses)[name].append(float(at))
                    self.rows += row
            return {name: [(begin, end) for begin, end in gaps(times, since, until) if end - begin > OUTAGE_S]
                    for name, times in sorted(self._answers.items())}

    def scattered_s(self, since, until):
        """For each client, the time that the connections stand for which were lost outside an outage."""
        if self._is_bare:
            return {}  # each client also tries the nodes that lack the service
        return {name: round(ASK_S * sum(since < at < until and not any(begin <= at <= end for begin, end in found) for at in list(self._losses[name])), 1)
                for name, found in self.outages(since, until).items()}

    def unserved(self, for_s=1):
        """The clients that have had no answer for this long."""
        now = time.monotonic()
        return [name for name, found in self.outages(now - for_s, now).items() if found == [(now - for_s, now)]]

    def twice_s(self, since):
        """For each service that has been on two nodes, for how long."""
        times = collections.defaultdict(list)
        for at, service in list(self.doubles):
            if at >= since:
                times[service].append(at)
        return {service: round(LOOK_S + sum(min(later - at, ALONE_S) for at, later in itertools.pairwise(each)), 1) for service, each in times.items()}

    def doubled(self):
        """The services that are on two nodes now."""
        return sorted(self.twice_s(time.monotonic() - ALONE_S))

    def _repeat(self, step, pause_s):
        try:
            while not self._is_over.wait(pause_s):
                step()
        except Exception as error:
            self.failure = error

    def _addresses(self, node):
        if self.lab.wiring.is_ipv6:
            return {str(ipaddress.IPv6Address(int(line[:32], 16))) for line in node.log_text(f"/proc/{node.holder.pid}/net/if_inet6").splitlines()}
        return ipv4_addresses(node)

    def _holders(self):
        """For each service, and for its address and each of its members: the nodes that have it."""
        nodes = [self.lab.node(name) for name in self.lab.running]
        addresses = {node.name: self._addresses(node) for node in nodes}
        return {server.service.name: [{name for name, each in addresses.items() if server.address in each}, *server.holders(nodes)]
                for server in self.lab.servers}

    def _look(self):
        for service, parts in self._holders().items():
            # The nodes are read one after another, so a service that is moving can seem to be on two.
            if any(len(part) > 1 for part in parts) and any(len(one & other) > 1 for one, other in zip(parts, self._holders()[service])):
                self.doubles.append((time.monotonic(), service))
            # A start on a second node is a move, and so is the return to the first alone. A node that is only
            # the last of two to stop the service has not got it back.
            holders, former = parts[-1], self._last_holders.get(service, set())
            if holders != former:
                self._changed_at[service] = time.monotonic()
            is_left_alone = len(holders) == 1 and time.monotonic() - self._changed_at[service] >= ALONE_S
            arrived = holders if is_left_alone else holders - former
            self.places[service] += sorted(arrived.difference(self.places[service][-1:]))
            self._last_holders[service] = holders

    def _ask_status(self):
        if not self.lab.ring or not self.unserved(STATUS_AFTER_S):
            return
        for node in map(self.lab.node, self.lab.running - self.lab.paused):
            began = time.monotonic()
            said = self.lab.status(node)
            clients = self.unserved(STATUS_AFTER_S + time.monotonic() - began)
            self.statuses.append((began, said, clients))
        self._is_over.wait(STATUS_EVERY_S)
