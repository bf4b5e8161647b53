# SPDX-License-Identifier: BSD-3-Clause
"""What a situation is: one line of KEY=VALUE words, which README.md explains. Reads, checks and draws them."""
import itertools
import pathlib
import random
import re
from dataclasses import dataclass, fields, replace

from config import default_token_ms

FIXED = pathlib.Path(__file__).with_name("fixed.txt")
RAISED_TOKEN_MS = 10000
RELAY_S = 1  # until the relay takes over from a silent NIC
FENCE_DELAY_S = 5
CLOSES_AFTER_S = 1.5
PORTS_APART_S = 5
STOP_TIMEOUT_S = 20  # beyond the time that a stop takes


@dataclass(frozen=True)
class Layout:
    """The virtual IPs are always on the network `clients`."""
    links: tuple = ("clients",)
    gateway: str = "clients"  # the network of the default route
    others: tuple = ()

    @property
    def networks(self):
        return tuple(filter(None, dict.fromkeys(("clients", *self.links, self.gateway, *self.others))))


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
OF_A_NODE = ("cable", "silent", "firewall", "peer", "loss", "light-loss", "address", "cable-and-lun")
OF_A_NETWORK = ("switch", "switch-by-port", "router")
OF_NO_NETWORK = ("shutdown", "death", "lun")
WORK = ("standby", "move", "maintenance", "stop", "stop-all", "rolling-reboot", "push", "push-old")
PLANNED = (*WORK, "kill")
DAEMONS = ("corosync", "pacemakerd", "based", "fenced", "execd", "attrd", "schedulerd", "controld")
# The controller ends with each of these. Its node is fenced, unless it is back before the DC has decided.
RACING = ("based", "execd", "schedulerd", "controld")
FULL_SET_UP = {"cluster": "tie-breaker", "relay": "yes"}
PARTING = ("cable", "silent", "firewall", "peer", "loss", "address", "cable-and-lun", "switch", "switch-by-port")
DRAWN = {
    "networks": tuple(name for name in LAYOUTS if name != "replication"),
    "host": ("static", "networkd", "nm"),
    "cluster": ("two", "three", "qnetd", "tie-breaker"),
    "stonith": ("on", "delayed", "off"),
    "change": ("none", "token", "qnetd"),
    "relay": ("no", "yes"),
    "services": tuple(MADE_UP),
    "rule": ("none", "preferred", "ping", "apart"),
    "before": ("nothing", "blip"),
    "fault": OF_A_NODE + OF_A_NETWORK + OF_NO_NETWORK,
    "on": ("clients", "cluster", "management", "uplink"),
    "node": ("active", "passive"),
}
VALUES = {
    **DRAWN,
    "networks": tuple(LAYOUTS),
    "stonith": (*DRAWN["stonith"], "fabric"),
    "change": (*DRAWN["change"], "cib"),
    "services": tuple(SERVICES),
    "fault": (*DRAWN["fault"], "full-nic", "probes", *PLANNED),
    "daemon": DAEMONS,
    "respawn": ("by-chance", "early", "late"),
    "next": ("failover", "nothing"),
    "on": (*DRAWN["on"], "all"),
    "must": ("match", "be-better", "be-quicker", "stay"),
    "winner": ("right", "wrong"),
    "sensor": ("sound", "no-probes", "stale", "blind", "mute-router", "limited-router"),
    "clients": ("connections", "sessions"),
    "server": ("host", "container"),
    "switch": ("plain", "guarding"),
    "then": ("nothing", "lun-hangs", "diskhbd-dies", "neighbour-dies"),
}
TIMES = ("seconds", "late")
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
    sensor: str = "sound"
    services: str = "quick"
    rule: str = "none"
    before: str = "nothing"
    fault: str = "cable"
    daemon: str = "corosync"
    respawn: str = "by-chance"
    on: str = "clients"
    node: str = "active"
    seconds: float = 25
    late: float = PORTS_APART_S
    winner: str = "right"
    must: str = "match"
    clients: str = "connections"
    server: str = "host"
    switch: str = "plain"
    then: str = "nothing"
    next: str = "failover"

    def __str__(self):
        """The line without its name and its defaults."""
        return " ".join(f"{each.name}={getattr(self, each.name)}" for each in fields(self)[1:]
                        if getattr(self, each.name) != each.default or each.name == "fault")

    def without_diskhb(self):
        """Situations that differ only in what concerns diskhb have one control."""
        return replace(self, name="control", relay="no", sensor="sound", must="match", then="nothing", switch="plain",
                       cluster=self.cluster.replace("tie-breaker", "two"), change=self.change.replace("cib", "none"),
                       fault=self.fault.replace("cable-and-lun", "cable"))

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
    def token_s(self):
        return (default_token_ms(self.nodes) + (RAISED_TOKEN_MS - default_token_ms(2) if self.change == "token" else 0)) / 1000

    @property
    def detection_s(self):
        """token + consensus"""
        return 2.2 * self.token_s

    @property
    def stops_need_network(self):
        return any(each.needs_network for each in SERVICES[self.services])

    @property
    def stops_s(self):
        """The services stop side by side."""
        return STOP_TIMEOUT_S if self.stops_need_network else max(sum(each.stops_s) for each in SERVICES[self.services])

    @property
    def splits(self):
        """Whether the fault can part the nodes of the control."""
        return self.fault in PARTING and (self.on in ("all", "uplink") or self.layout.links == (self.on,))

    @property
    def cuts_clients(self):
        """Whether the fault parts the active node from its clients."""
        return self.fault in PARTING and self.fault != "peer" and self.on in ("clients", "all", "uplink") and self.node == "active"

    @property
    def is_planned(self):
        return self.fault in PLANNED

    @property
    def is_respawn_a_race(self):
        return self.fault == "kill" and self.daemon in RACING and self.respawn == "by-chance"

    @property
    def stays_broken(self):
        """Whether the line breaks a part of diskhb for good, so that the status may say so."""
        return self.sensor == "no-probes"

    @property
    def right_winner(self):
        """Of a race to fence: the node that can serve first, or else the one that has the services."""
        return "n2" if self.cuts_clients and self.fault != "switch" else "n1"

    @property
    def is_race_by_chance(self):
        return self.fault in ("loss", "switch", "switch-by-port")

    @property
    def favourite(self):
        """The node that the fence device lets win; None if no race can arise, or if a delay decides it."""
        is_undecided = self.stonith == "on" or self.stonith == "delayed" and self.is_race_by_chance
        if self.cluster != "two" or self.has_qnetd or not self.splits or not is_undecided:
            return None
        return self.right_winner if self.winner == "right" else other_of_two(self.right_winner)

    def flaw(self):
        """Why this cannot be played, or None."""
        networks = self.layout.networks + ("uplink",) * (self.networks == "rooms") + ("all",) * (self.networks == "replication")
        is_on_mesh = self.networks == "mesh" and self.on == "cluster"
        return next((text for is_wrong, text in (
            (self.networks == "mesh" and self.cluster != "three", "a mesh needs cluster=three"),
            (self.on not in networks, f"networks={self.networks} has no on={self.on}; it has {', '.join(networks)}"),
            (self.on == "uplink" and (self.fault not in ("cable", "silent", "loss") or self.node != "active"),
             "on=uplink needs fault=cable, silent or loss, and node=active"),
            (self.fault in OF_NO_NETWORK + PLANNED and self.on != "clients", f"fault={self.fault} concerns no network; leave out on={self.on}"),
            (self.fault in (*OF_A_NETWORK, "lun") and self.node != "active", f"fault={self.fault} concerns all nodes; leave out node="),
            (self.fault in ("move", "stop-all", "push", "push-old") and self.node != "active", f"fault={self.fault} concerns all services; leave out node="),
            (self.fault in ("move", "push", "push-old") and self.rule in ("preferred", "apart"), f"with rule={self.rule}, fault={self.fault} would move nothing"),
            (self.is_planned and (self.services in DATABASES or self.then != "nothing" or self.sensor == "stale"),
             f"fault={self.fault} goes with no database, no then= and no sensor=stale"),
            (self.daemon != "corosync" and self.fault != "kill", "daemon= needs fault=kill"),
            (self.respawn != "by-chance" and self.daemon not in RACING, f"respawn={self.respawn} needs fault=kill, and daemon={' or '.join(RACING)}"),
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
            ((self.networks == "replication") != (self.services in DATABASES), "networks=replication goes with services=pgsql or paf"),
            (self.services in DATABASES and (self.nodes, self.host, self.stonith, self.rule) != (2, "static", "on", "none"),
             f"services={self.services} needs two nodes, and the defaults of host, stonith and rule"),
            (self.services in DATABASES and self.fault in ("shutdown", "death"), "a former primary would need an administrator before it returns"),
            (self.services not in MADE_UP and (self.clients, self.server) != ("connections", "host"), f"services={self.services} has its own clients and server"),
            (self.on == "all" and self.fault not in ("cable", "silent", "switch", "switch-by-port"), "on=all needs fault=cable, silent, switch or switch-by-port"),
            (self.fault == "full-nic" and self.on != "clients", "fault=full-nic needs on=clients"),
            (self.stonith == "fabric" and self.cluster != "three", "stonith=fabric needs cluster=three, since only a loss of quorum stops the fenced node"),
            (self.sensor.endswith("router") and (not self.layout.gateway or self.rule == "ping"), f"sensor={self.sensor} needs a gateway that only diskhb pings"),
            (self.late != PORTS_APART_S and self.fault != "switch-by-port", "late= needs fault=switch-by-port"),
            (self.winner == "wrong" and not self.favourite, "winner=wrong needs a race: cluster=two, stonith=on, and a fault that parts the nodes"),
        ) if is_wrong), None)


def other_of_two(name):
    return "n1" if name == "n2" else "n2"


def _number(value):
    """A whole number stays one, so that a line has one spelling."""
    return int(value) if value == int(value) else value


def parse(line):
    """[NAME] KEY=VALUE... Raises ValueError, which names the wrong word."""
    words = line.split()
    given = {"name": words.pop(0)} if words and "=" not in words[0] else {}
    if not re.fullmatch(r"[a-z0-9][a-z0-9_-]{0,47}", given.get("name", Situation.name)):
        raise ValueError(f"'{given['name']}': a name has up to 48 small letters, digits, '-' and '_'")
    for word in words:
        key, _, value = word.partition("=")
        if key in given:
            raise ValueError(f"'{word}': {key} is given twice")
        if key in TIMES:
            if not (re.fullmatch(r"[0-9]+(\.[0-9])?", value) and 1 <= float(value) <= SECONDS_MAX):
                raise ValueError(f"'{word}': give a number from 1 to {SECONDS_MAX}, with one decimal at most")
            value = _number(float(value))
        elif key not in VALUES:
            raise ValueError(f"'{word}': the keys are {', '.join((*VALUES, *TIMES))}")
        elif value not in VALUES[key]:
            raise ValueError(f"'{word}': {key} is one of {', '.join(VALUES[key])}")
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


def fixed():
    """The situations of fixed.txt, by name."""
    lines = (line.partition("#")[0] for line in FIXED.read_text("utf-8").splitlines())
    return {each.name: each for line in filter(str.strip, lines) for each in expand(line)}


def draw(seed):
    """The same seed gives the same situation. Each key but those of the layout and the fault mostly has its default."""
    dice = random.Random(seed)
    networks, fault = dice.choice(DRAWN["networks"]), dice.choice(OF_A_NODE * 2 + OF_A_NETWORK + OF_NO_NETWORK)
    while True:
        drawn = {key: dice.choice(values[:1] * (len(values) // 2) + values) for key, values in DRAWN.items()}
        situation = Situation(**{**drawn, "networks": networks, "fault": fault}, name=f"seed-{seed}")
        near_a_wait = dice.choice((CLOSES_AFTER_S, 0.75 * situation.token_s, situation.detection_s)) + dice.uniform(-0.4, 0.4)
        situation = replace(situation, seconds=dice.choice((*SECONDS, _number(round(near_a_wait, 1)))))
        if not situation.flaw():
            return situation
        if (networks, fault) == ("no-gateway", "router"):
            fault = "switch"
