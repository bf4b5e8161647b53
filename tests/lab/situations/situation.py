# SPDX-License-Identifier: BSD-3-Clause
"""What a situation is: one line of KEY=VALUE words, which README.md explains. Reads and checks them."""
import itertools
import pathlib
import re
from dataclasses import dataclass, fields, replace
from functools import cached_property
from typing import NamedTuple

from config import default_token_ms

FIXED = pathlib.Path(__file__).with_name("fixed.txt")
RAISED_TOKEN_MS = 10000
FENCE_DELAY_S = 5
PORTS_APART_S = 5
STOP_TIMEOUT_S = 20  # beyond the time that a stop takes


class Layout(NamedTuple):
    links: tuple = ("clients",)
    gateway: str = "clients"  # the network of the default route
    others: tuple = ()


LAYOUTS = {
    "one": Layout(),
    "own": Layout(links=("cluster",)),
    "management": Layout(gateway="management"),
    "management-own": Layout(links=("cluster",), gateway="management"),
    "two-links": Layout(links=("cluster", "clients")),
    "mesh": Layout(links=("cluster",)),
    "bridge": Layout(),
    "ipv6": Layout(),
    "replication": Layout(others=("replication",)),
}


@dataclass(frozen=True)
class Service:
    """A group: a virtual IP, and members with these times. The last member answers the clients."""
    name: str
    stops_s: tuple = (0,)
    start_s: int = 0
    needs_network: bool = False  # to stop
    agent: str = "member"
    is_synchronous: bool = False


DATABASES = {
    "pgsql": Service("db", needs_network=True, agent="pgsql", is_synchronous=True),
    "paf": Service("db", needs_network=True, agent="pgsqlms"),
}
MADE_UP = {
    "quick": (Service("web"),),
    "several": (Service("web", (2, 2, 2)), Service("other", start_s=25)),
    "slow": (Service("web", (40,)),),
    "hanging": (Service("web", (390,)),),
    "needs-network": (Service("web", needs_network=True),),
}
# An interrupted transition keeps `web` down until `other` has started.
TWO = (Service("web", (2, 2), start_s=2), Service("other", start_s=15))
SERVICES = {**MADE_UP, "two": TWO, "apache": (Service("web", needs_network=True, agent="apache"),), **{name: (each,) for name, each in DATABASES.items()}}
OF_A_NODE = ("cable", "silent", "firewall", "peer", "loss", "light-loss", "address", "lease", "cable-and-lun", "flap", "probes", "full-nic")
OF_A_SWITCH = ("switch", "switch-by-port", "switch-late", "switch-hangs")
OF_A_HOST = ("shutdown", "death", "pause", "diskhbd")
OF_THE_VOLUME = ("lun", "stall")
FAULTS = (*OF_A_NODE, *OF_A_SWITCH, "router", *OF_A_HOST, *OF_THE_VOLUME)
WORK = ("standby", "move", "maintenance", "stop", "stop-all", "rolling-reboot", "push", "push-old")
PLANNED = (*WORK, "kill")
OF_AN_UPLINK = ("cable", "silent", "loss", "flap")
FILTERS = ("silent", "firewall", "loss", "light-loss", "switch-hangs")
BY_PORT = ("switch-by-port", "switch-late")
OF_A_WHOLE_TRUNK = ("cable", "cable-and-lun", "flap", "switch", *BY_PORT)
PARTING = ("cable", "silent", "firewall", "peer", "loss", "address", "lease", "cable-and-lun", "flap", *OF_A_SWITCH)
ONLY_DISKHB = ("lun", "stall", "diskhbd")
GUESTS = ("guest", "sr-iov")
DAEMONS = ("corosync", "pacemakerd", "based", "fenced", "execd", "attrd", "schedulerd", "controld")
# The controller ends with each of these. Its node is fenced, unless it is back before the DC has decided.
RACING = ("based", "execd", "schedulerd", "controld")
# The line describes the cluster after such a change.
RECENT_CHANGES = ("stonith", "link", "node")
FULL_SET_UP = {"cluster": "tie-breaker", "relay": "yes"}
_NETWORKS = ("clients", "cluster", "management", "guests", "uplink", "all")
VALUES = {
    "cluster": ("plain", "qnetd", "tie-breaker"),
    "networks": tuple(LAYOUTS),
    "nics": ("apart", "trunk"),
    "gateway": ("plain", "absent", "mute", "limited", "each-room", "first-hop", "routed"),
    "switch": ("plain", "guarding", "proxy-arp", "cloud"),
    "host": ("static", "networkd", "nm"),
    "addresses": ("fixed", "leased"),
    "stonith": ("on", "delayed", "off", "fabric", "aside"),
    "change": ("none", "token", "qnetd", "cib", *RECENT_CHANGES),
    "relay": ("no", "yes"),
    "sensor": ("sound", "no-probes", "stale", "blind"),
    "services": tuple(SERVICES),
    "agent": ("plain", "watching"),
    "spare": ("sound", "broken"),
    "server": ("host", "container", "bare", *GUESTS),
    "place": ("both", "far", "rooms"),
    "clients": ("connections", "sessions"),
    "rule": ("none", "preferred", "ping", "apart"),
    "before": ("nothing", "blip"),
    "fault": (*FAULTS, *PLANNED),
    "on": _NETWORKS,
    "node": ("active", "passive"),
    "then": ("nothing", *FAULTS),
    "then_on": _NETWORKS,
    "then_node": ("active", "passive"),
    "drops": ("all", "ip", "udp", "corosync", "tcp"),
    "way": ("both", "in", "out"),
    "daemon": DAEMONS,
    "respawn": ("by-chance", "early", "late"),
    "winner": ("right", "wrong", "first"),
    "next": ("failover", "nothing"),
    "must": ("match", "be-better", "be-quicker", "stay"),
}
# The least and the most. Times may have one decimal.
COUNTS = {"nodes": (2, 8), "room": (0, 7), "chance": (0, 999999999)}
TIMES = {"seconds": (1, 600), "after": (0, 600), "lasts": (1, 600), "late": (1, 600), "down": (0.2, 60), "up": (0.2, 60), "pause": (1, 600),
         "ago": (0.1, 600), "monitor": (0, 10)}


class Fault(NamedTuple):
    kind: str
    on: str
    node: int
    at_s: float
    seconds: float


@dataclass(frozen=True)
class Situation:
    name: str = "typed"
    nodes: int = 2
    cluster: str = "plain"
    networks: str = "one"
    nics: str = "apart"
    room: int = 0
    gateway: str = "plain"
    switch: str = "plain"
    host: str = "static"
    addresses: str = "fixed"
    stonith: str = "on"
    change: str = "none"
    ago: float = 5
    relay: str = "no"
    sensor: str = "sound"
    services: str = "quick"
    agent: str = "plain"
    monitor: float = 2
    spare: str = "sound"
    server: str = "host"
    place: str = "both"
    clients: str = "connections"
    rule: str = "none"
    before: str = "nothing"
    fault: str = "cable"
    on: str = "clients"
    node: str = "active"
    seconds: float = 25
    then: str = "nothing"
    then_on: str = "clients"
    then_node: str = "active"
    after: float = 0
    lasts: float = 25
    drops: str = "all"
    way: str = "both"
    late: float = PORTS_APART_S
    down: float = 1.7
    up: float = 0.7
    daemon: str = "corosync"
    respawn: str = "by-chance"
    winner: str = "right"
    chance: int = 0
    next: str = "failover"
    must: str = "match"
    pause: float = 2

    def __str__(self):
        """The line without its name and its defaults."""
        return " ".join(f"{key.replace('_', '-')}={value}" for key, default in DEFAULTS.items() if (value := getattr(self, key)) != default or key == "fault")

    def without_diskhb(self):
        """Situations that differ only in what concerns diskhb have one control."""
        return self.without("relay", "sensor", "must", "pause", name="control", cluster=self.cluster.replace("tie-breaker", "plain"),
                            change=self.change.replace("cib", "none"))

    def without(self, *keys, **changes):
        return replace(self, **{**{key: DEFAULTS[key] for key in keys}, **changes})

    @cached_property
    def faults(self):
        first = Fault(self.fault, self.on, 1 + (self.node == "passive"), 0, self.seconds)
        return (first,) if self.then == "nothing" else (first, Fault(self.then, self.then_on, 1 + (self.then_node == "passive"), self.after, self.lasts))

    def has(self, *kinds):
        return self.fault in kinds or self.then in kinds

    @property
    def links(self):
        return LAYOUTS[self.networks].links

    @property
    def default_route(self):
        """The network that has it, or ''."""
        return "" if self.gateway == "absent" else LAYOUTS[self.networks].gateway

    @cached_property
    def all_networks(self):
        layout = LAYOUTS[self.networks]
        return tuple(dict.fromkeys(("clients", *layout.links, layout.gateway, *layout.others, *["guests"] * (self.server in GUESTS))))

    @property
    def serves_on(self):
        return "guests" if self.server in GUESTS else self.links[0] if self.server == "bare" else "clients"

    @property
    def tools_network(self):
        """That of the fence device and of qnetd."""
        return "management" if "management" in self.all_networks else "clients"

    @property
    def places(self):
        """Where the clients are."""
        return ("near",) * (self.place != "far") + ("far",) * (self.default_route == self.serves_on) + ("room",) * (self.place == "rooms")

    @property
    def has_virtual_ip(self):
        return self.server in ("host", "container")

    @property
    def has_qnetd(self):
        return "qnetd" in (self.cluster, self.change)

    @property
    def token_s(self):
        return (default_token_ms(self.nodes) + (RAISED_TOKEN_MS - default_token_ms(2) if self.change == "token" else 0)) / 1000

    @property
    def detection_s(self):
        """token + consensus"""
        return 2.2 * self.token_s

    def hits(self, fault, network):
        """Whether a fault can part some hosts on that network."""
        return fault.kind in PARTING and (fault.on in (network, "all", "uplink") or self.nics == "trunk" and fault.kind in OF_A_WHOLE_TRUNK)

    @cached_property
    def splits(self):
        """Whether the faults can part the nodes of the control."""
        return self.has("pause") or all(any(self.hits(fault, link) for fault in self.faults) for link in self.links)

    @property
    def is_planned(self):
        return self.fault in PLANNED

    @property
    def is_respawn_a_race(self):
        return self.fault == "kill" and self.daemon in RACING and self.respawn == "by-chance"

    def _unserved_until_s(self, node):
        """When the clients reach a node again; 0 if that is before a race to fence can begin."""
        keeps_clients = node == 1 and self.has_virtual_ip and "far" not in self.places
        harmless = ("peer", *FILTERS * (self.drops in ("udp", "corosync")), *["lease"] * keeps_clients)
        ends_s = [each.at_s + each.seconds + (each.kind in BY_PORT) * (PORTS_APART_S + self.late * (node == 1)) for each in self.faults
                  if (each.node == node or each.kind in OF_A_SWITCH) and (each.kind == "pause" or self.hits(each, self.serves_on) and each.kind not in harmless)]
        return max((each for each in ends_s if each >= self.detection_s), default=0)

    @cached_property
    def right_winner(self):
        """Of a race to fence: the node that can serve first, or else the one that has the services."""
        return "n2" if self._unserved_until_s(2) < self._unserved_until_s(1) else "n1"

    @property
    def is_race_by_chance(self):
        return self.has("loss", "flap", *OF_A_SWITCH)

    @property
    def has_race(self):
        """Whether each of two nodes may ask to fence the other, and nothing but the device decides."""
        is_undecided = self.stonith in ("on", "aside") or self.stonith == "delayed" and self.is_race_by_chance
        return self.nodes == 2 and self.cluster == "plain" and not self.has_qnetd and is_undecided and self.splits

    @property
    def favourite(self):
        """The node that the fence device lets win, or None."""
        if not self.has_race or self.winner == "first":
            return None
        return self.right_winner if self.winner == "right" else other_of_two(self.right_winner)

    def flaw(self):
        """Why this makes no sense, or None."""
        return next(itertools.chain(_flaws_of_layout(self), _flaws_of_services(self), _flaws_of_words(self),
                                    *(_flaws_of_fault(self, fault) for fault in self.faults)), None)


DEFAULTS = {each.name: each.default for each in fields(Situation)[1:]}
SECOND_FAULT = ("then", "then_on", "then_node", "after", "lasts")
# These keys mean something only beside one of those faults.
NEEDS_FAULT = {"drops": FILTERS, "way": FILTERS, "late": BY_PORT, "down": ("flap",), "up": ("flap",), "daemon": ("kill",)}


def _flaws_of_layout(it):
    if it.networks == "mesh" and (it.nodes != 3 or it.room or it.nics == "trunk" or it.server == "bare"):
        yield "a mesh needs nodes=3, and has no room, no trunk and no server=bare"
    if it.cluster != "plain" and it.nodes % 2:
        yield f"cluster={it.cluster} needs an even number of nodes"
    if it.change == "qnetd" and (it.nodes, it.cluster) != (2, "plain"):
        yield "change=qnetd needs two nodes and cluster=plain"
    if it.change == "link" and it.networks != "two-links":
        yield "change=link needs networks=two-links"
    if it.change == "node" and (it.nodes == 2 or it.cluster != "plain"):
        yield "change=node needs nodes=3 or more, and cluster=plain"
    if it.room >= it.nodes:
        yield f"room={it.room} leaves no node in the main room"
    if not it.room and (it.gateway in ("each-room", "routed") or it.place == "rooms"):
        yield "gateway=each-room, gateway=routed and place=rooms need room=1 or more"
    if it.gateway == "routed" and it.default_route != "clients":
        yield "gateway=routed needs the default route on the clients' network"
    if it.nics == "trunk" and len(it.all_networks) == 1:
        yield "nics=trunk needs several networks"
    if it.networks == "ipv6" and (it.server == "container" or it.switch == "guarding"):
        yield "server=container and switch=guarding need IPv4"
    if it.stonith == "fabric" and it.nodes == 2:
        yield "stonith=fabric needs nodes=3 or more, since only a loss of quorum stops the fenced node"
    if it.stonith == "aside" and it.has_qnetd:
        yield "stonith=aside leaves no host for qnetd"


def _flaws_of_services(it):
    is_database = it.services in DATABASES
    if not it.places:
        yield f"place=far needs a gateway on the network {it.serves_on}"
    if it.rule == "ping" and (it.default_route != "clients" or it.gateway in ("mute", "limited")):
        yield "rule=ping needs a gateway on the clients' network that answers all pings"
    if it.rule == "ping" and it.has_qnetd:
        yield "with rule=ping, chance would decide when qnetd notices the fault"
    if it.services == "hanging" and (it.rule != "none" or it.stonith == "off" or it.has("shutdown", "address")):
        yield "with services=hanging, the control must need no stop; take services=slow"
    if it.services == "needs-network" and (it.place == "far" or it.serves_on != "clients"):
        yield "services=needs-network waits for a client on the clients' own subnet"
    if (it.networks == "replication") != is_database:
        yield "networks=replication goes with services=pgsql or paf"
    if is_database and (it.nodes, it.host, it.stonith, it.rule) != (2, "static", "on", "none"):
        yield f"services={it.services} needs two nodes, and the defaults of host, stonith and rule"
    if is_database and it.has("shutdown", "death"):
        yield "a former primary would need an administrator before it returns"
    if it.services not in MADE_UP and (it.clients, it.server) != ("connections", "host"):
        yield f"services={it.services} has its own clients and server"
    if it.agent == "watching" and not it.has_virtual_ip:
        yield "agent=watching needs a virtual IP: server=host or container"
    if it.clients == "sessions" and (it.server, it.place) != ("host", "both"):
        yield "clients=sessions needs the defaults of server and place"


def _flaws_of_words(it):
    for key, kinds in NEEDS_FAULT.items():
        if getattr(it, key) != DEFAULTS[key] and not it.has(*kinds):
            yield f"{key}= needs fault={' or '.join(kinds)}"
    if it.then == "nothing" and any(getattr(it, key) != DEFAULTS[key] for key in SECOND_FAULT):
        yield "then-on, then-node, after and lasts need then="
    if it.ago != DEFAULTS["ago"] and it.change not in RECENT_CHANGES:
        yield f"ago= needs change={' or '.join(RECENT_CHANGES)}"
    if it.respawn != "by-chance" and it.daemon not in RACING:
        yield f"respawn={it.respawn} needs fault=kill, and daemon={' or '.join(RACING)}"
    if it.pause != DEFAULTS["pause"] and it.must != "stay":
        yield "pause= needs must=stay"
    if it.winner != "right" and not it.has_race:
        yield f"winner={it.winner} needs a race: two nodes, cluster=plain, stonith=on, and a fault that parts them"
    if it.is_planned and (it.services in DATABASES or it.then != "nothing" or it.sensor == "stale"):
        yield f"fault={it.fault} goes with no database, no then= and no sensor=stale"
    if it.fault in ("move", "push", "push-old") and it.rule in ("preferred", "apart"):
        yield f"with rule={it.rule}, fault={it.fault} would move nothing"
    if it.fault in OF_THE_VOLUME and it.then in OF_THE_VOLUME or it.fault in OF_A_HOST and it.then in OF_A_HOST and it.node == it.then_node:
        yield f"fault={it.fault} and then={it.then} concern the same thing"


def _flaws_of_fault(it, fault):
    kind, on = fault.kind, fault.on
    networks = it.all_networks + ("uplink",) * bool(it.room) + ("all",) * (len(it.all_networks) > 1)
    if on not in networks:
        yield f"this layout has no on={on}; it has {', '.join(networks)}"
    if on == "uplink" and (kind not in OF_AN_UPLINK or fault.node != 1):
        yield f"on=uplink needs one of {', '.join(OF_AN_UPLINK)}, and node=active"
    if on == "all" and kind not in ("cable", "silent", "firewall", "flap", *OF_A_SWITCH):
        yield "on=all needs cable, silent, firewall, flap or a fault of the switch"
    if on == "guests" and kind not in ("cable", "silent", "loss", "flap", *OF_A_SWITCH):
        yield f"the nodes have no address on=guests, which {kind} needs"
    if on != "clients" and kind in (*OF_A_HOST, *OF_THE_VOLUME, *PLANNED, "full-nic"):
        yield f"{kind} takes no on={on}"
    if fault.node != 1 and kind in (*OF_A_SWITCH, "router", *OF_THE_VOLUME, "move", "stop-all", "push", "push-old"):
        yield f"{kind} concerns all nodes; leave out node="
    if kind == "router" and on != it.default_route:
        yield f"there is no router on={on}"
    if kind in ("peer", "probes") and on not in it.links:
        yield f"{kind} needs a network of Corosync, not on={on}"
    if kind in OF_A_SWITCH and it.networks == "mesh" and on in ("cluster", "all"):
        yield "a mesh has no switch"


def other_of_two(name):
    return "n1" if name == "n2" else "n2"


def tenths(value):
    """A whole number stays one, so that a line has one spelling."""
    value = round(value, 1)
    return int(value) if value == int(value) else value


def value_of(word):
    """Returns the member and the value of KEY=VALUE. Raises ValueError."""
    typed, _, value = word.partition("=")
    key = typed.replace("-", "_")
    if key in VALUES:
        if value not in VALUES[key]:
            raise ValueError(f"'{word}': {typed} is one of {', '.join(VALUES[key])}")
        return key, value
    if key not in DEFAULTS:
        raise ValueError(f"'{word}': the keys are {', '.join(DEFAULTS).replace('_', '-')}")
    least, most = COUNTS.get(key) or TIMES[key]
    if not (re.fullmatch(r"[0-9]+" + r"(\.[0-9])?" * (key in TIMES), value) and least <= float(value) <= most):
        raise ValueError(f"'{word}': give a number from {least} to {most}, with {'one decimal at most' if key in TIMES else 'no decimals'}")
    return key, tenths(float(value))


def parse(line):
    """[NAME] KEY=VALUE... Raises ValueError, which names the wrong word."""
    words = line.split()
    given = {"name": words.pop(0)} if words and "=" not in words[0] else {}
    if not re.fullmatch(r"[a-z0-9][a-z0-9_-]{0,47}", given.get("name", Situation.name)):
        raise ValueError(f"'{given['name']}': a name has up to 48 small letters, digits, '-' and '_'")
    for word in words:
        key, value = value_of(word)
        if key in given:
            raise ValueError(f"'{word}': {key} is given twice")
        given[key] = value
    situation = Situation(**given)
    if flaw := situation.flaw():
        raise ValueError(f"'{line.strip()}': {flaw}")
    return situation


def expand(line):
    """KEY=A,B stands for a line with each value, whose name ends with it. Planned work is also played with the full set-up."""
    name, *words = line.split()
    keys, choices = zip(*((key, values.split(",")) for key, _, values in (word.partition("=") for word in words)))
    for values in itertools.product(*choices):
        its_name = "-".join([name, *(value for value, among in zip(values, choices) if len(among) > 1)])
        yield (situation := parse(" ".join([its_name, *map("=".join, zip(keys, values))])))
        if situation.is_planned:
            yield replace(situation, name=f"{its_name}-full", **FULL_SET_UP)


def fixed(*sections):
    """The situations of these sections of fixed.txt, or of all, by name."""
    _, *parts = re.split(r"^\[(\w+)\]$", re.sub(r"#.*", "", FIXED.read_text("utf-8")), flags=re.MULTILINE)
    return {each.name: each for section, text in zip(parts[::2], parts[1::2]) if section in sections or not sections
            for line in filter(str.strip, text.splitlines()) for each in expand(line)}
