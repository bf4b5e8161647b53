# SPDX-License-Identifier: BSD-3-Clause
"""What a situation is: one line of KEY=VALUE words, which README.md explains. Reads, checks and draws them."""
import math
import pathlib
import random
import re
from dataclasses import dataclass, fields, replace

from config import default_token_ms

FIXED = pathlib.Path(__file__).with_name("fixed.txt")
RAISED_TOKEN_MS = 10000
DEADLINE_S = 10  # the default of stop_deadline_s
RELAY_S = 1  # until the relay takes over from a silent NIC
FENCE_DELAY_S = 5
# So that chance does not decide on which side of a wait a fault ends.
CLEARANCE_S = 2


@dataclass(frozen=True)
class Layout:
    """The virtual IPs are always on the network `clients`."""
    links: tuple = ("clients",)
    gateway: str = "clients"  # the network of the default route

    @property
    def networks(self):
        return tuple(filter(None, dict.fromkeys(("clients", *self.links, self.gateway))))


LAYOUTS = {
    "one": Layout(),
    "own": Layout(links=("cluster",)),
    "management": Layout(gateway="management"),
    "management-own": Layout(links=("cluster",), gateway="management"),
    "two-links": Layout(links=("cluster", "clients")),
    "mesh": Layout(links=("cluster",)),
    "no-gateway": Layout(gateway=""),
    "rooms": Layout(),
    "bridge": Layout(),
    "ipv6": Layout(),
}


@dataclass(frozen=True)
class Service:
    """A group: a virtual IP, and members with these times. The last member answers the clients."""
    name: str
    stops_s: tuple = (0,)
    start_s: int = 0
    needs_network: bool = False


SERVICES = {
    "quick": (Service("web"),),
    "several": (Service("web", (2, 2, 2)), Service("other", start_s=25)),
    "slow": (Service("web", (40,)),),
    "hanging": (Service("web", (390,)),),
    "needs-network": (Service("web", needs_network=True),),
}
OF_A_NODE = ("cable", "silent", "firewall", "peer", "loss", "light-loss", "address", "cable-and-lun")
OF_A_NETWORK = ("switch", "switch-by-port", "router")
OF_NO_NETWORK = ("shutdown", "death", "lun")
DRAWN = {
    "networks": tuple(LAYOUTS),
    "host": ("static", "networkd", "nm"),
    "cluster": ("two", "three", "qnetd", "tie-breaker"),
    "stonith": ("on", "delayed", "off"),
    "change": ("none", "token", "qnetd"),
    "relay": ("no", "yes"),
    "services": tuple(SERVICES),
    "rule": ("none", "preferred", "ping", "apart"),
    "before": ("nothing", "blip"),
    "fault": OF_A_NODE + OF_A_NETWORK + OF_NO_NETWORK,
    "on": ("clients", "cluster", "management", "uplink"),
    "node": ("active", "passive"),
    "must": ("match", "be-better", "be-quicker", "stay"),
}
VALUES = {
    **DRAWN,
    "clients": ("connections", "sessions"),
    "server": ("host", "container"),
    "switch": ("plain", "guarding"),
    "then": ("nothing", "lun-hangs", "diskhbd-dies", "neighbour-dies"),
}
THEN_AFTER_S = 30
SECONDS = (4, 12, 25, 70)
SECONDS_MAX = 600


@dataclass(frozen=True)
class Situation:
    name: str = "typed"
    networks: str = "one"
    host: str = "static"
    cluster: str = "two"
    stonith: str = "on"
    change: str = "none"
    relay: str = "no"
    services: str = "quick"
    rule: str = "none"
    before: str = "nothing"
    fault: str = "cable"
    on: str = "clients"
    node: str = "active"
    seconds: int = 25
    must: str = "match"
    clients: str = "connections"
    server: str = "host"
    switch: str = "plain"
    then: str = "nothing"

    def __str__(self):
        """The line without its name and its defaults."""
        return " ".join(f"{each.name}={getattr(self, each.name)}" for each in fields(self)[1:]
                        if getattr(self, each.name) != each.default or each.name == "fault")

    def without_diskhb(self):
        """Situations that differ only in the set-up have one control."""
        return replace(self, name="control", relay="no", must="match", then="nothing", cluster=self.cluster.replace("tie-breaker", "two"))

    @property
    def layout(self):
        return LAYOUTS[self.networks]

    @property
    def nodes(self):
        return 3 if self.cluster == "three" else 2

    @property
    def has_qnetd(self):
        return "qnetd" in (self.cluster, self.change)

    @property
    def detection_s(self):
        """token + consensus"""
        token_ms = default_token_ms(self.nodes) + (RAISED_TOKEN_MS - default_token_ms(2) if self.change == "token" else 0)
        return 2.2 * token_ms / 1000

    @property
    def stops_s(self):
        """The services stop side by side."""
        return max(math.inf if each.needs_network else sum(each.stops_s) for each in SERVICES[self.services])

    def flaw(self):
        """Why this cannot be played, or None."""
        waits = (*[RELAY_S] * (self.relay == "yes"), self.detection_s, self.detection_s + DEADLINE_S)
        networks = self.layout.networks + ("uplink",) * (self.networks == "rooms")
        is_on_mesh = self.networks == "mesh" and self.on == "cluster"
        return next((text for is_wrong, text in (
            (self.networks == "mesh" and self.cluster != "three", "a mesh needs cluster=three"),
            (self.on not in networks, f"networks={self.networks} has no on={self.on}; it has {', '.join(networks)}"),
            (self.on == "uplink" and (self.fault not in ("cable", "silent", "loss") or self.node != "active"),
             "on=uplink needs fault=cable, silent or loss, and node=active"),
            (self.fault in OF_NO_NETWORK and self.on != "clients", f"fault={self.fault} concerns no network; leave out on={self.on}"),
            (self.fault in (*OF_A_NETWORK, "lun") and self.node != "active", f"fault={self.fault} concerns all nodes; leave out node="),
            (self.fault == "router" and self.on != self.layout.gateway, f"there is no router on={self.on}"),
            (self.fault == "peer" and self.on not in self.layout.links, f"fault=peer needs a network of Corosync, not on={self.on}"),
            (self.fault in OF_A_NETWORK and is_on_mesh, "a mesh has no switch"),
            (self.rule == "ping" and self.layout.gateway != "clients", "rule=ping needs a gateway on the clients' network"),
            (self.rule == "ping" and self.has_qnetd, "with rule=ping, chance would decide when qnetd notices the fault"),
            (self.change == "qnetd" and self.cluster != "two", "change=qnetd needs cluster=two"),
            (self.services == "hanging" and (self.rule != "none" or self.stonith == "off" or self.fault in ("shutdown", "address")),
             "with services=hanging, the control must need no stop; take services=slow"),
            (self.then != "nothing" and self.seconds < THEN_AFTER_S + 20, f"then={self.then} needs seconds={THEN_AFTER_S + 20} or more"),
            (self.networks == "ipv6" and (self.server, self.switch) != ("host", "plain"), "server=container and switch=guarding need IPv4"),
            (any(abs(self.seconds - wait) < CLEARANCE_S for wait in waits),
             f"seconds={self.seconds} is within {CLEARANCE_S} s of a wait of diskhb: {', '.join(f'{wait:.1f} s' for wait in waits)}"),
        ) if is_wrong), None)


def parse(line):
    """[NAME] KEY=VALUE... Raises ValueError, which names the wrong word."""
    words = line.split()
    given = {"name": words.pop(0)} if words and "=" not in words[0] else {}
    if not re.fullmatch(r"[a-z0-9][a-z0-9_-]{0,31}", given.get("name", Situation.name)):
        raise ValueError(f"'{given['name']}': a name has up to 32 small letters, digits, '-' and '_'")
    for word in words:
        key, _, value = word.partition("=")
        if key in given:
            raise ValueError(f"'{word}': {key} is given twice")
        if key == "seconds":
            if not (value.isascii() and value.isdigit() and 1 <= int(value) <= SECONDS_MAX):
                raise ValueError(f"'{word}': give a whole number from 1 to {SECONDS_MAX}")
            value = int(value)
        elif key not in VALUES:
            raise ValueError(f"'{word}': the keys are {', '.join(VALUES)} and seconds")
        elif value not in VALUES[key]:
            raise ValueError(f"'{word}': {key} is one of {', '.join(VALUES[key])}")
        given[key] = value
    situation = Situation(**given)
    if flaw := situation.flaw():
        raise ValueError(f"'{line.strip()}': {flaw}")
    return situation


def fixed():
    """The situations of fixed.txt, by name."""
    lines = (line.partition("#")[0] for line in FIXED.read_text("utf-8").splitlines())
    return {each.name: each for each in map(parse, filter(str.strip, lines))}


def draw(seed):
    """The same seed gives the same situation. Each key but those of the layout and the fault mostly has its default."""
    dice = random.Random(seed)
    networks, fault = dice.choice(VALUES["networks"]), dice.choice(OF_A_NODE * 2 + OF_A_NETWORK + OF_NO_NETWORK)
    while True:
        drawn = {key: dice.choice(values[:1] * (len(values) // 2) + values) for key, values in DRAWN.items()}
        situation = Situation(**{**drawn, "networks": networks, "fault": fault, "must": "match"},
                              name=f"seed-{seed}", seconds=dice.choice(SECONDS))
        if not situation.flaw():
            return situation
        if (networks, fault) == ("no-gateway", "router"):
            fault = "switch"
