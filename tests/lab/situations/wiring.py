# SPDX-License-Identifier: BSD-3-Clause
"""The networks of a situation: switches and cables in the lab's hub, and the hosts that are no nodes."""
import collections
import itertools
import re
import threading
from dataclasses import dataclass

from sandbox import Holder, spawn

SUBNETS = {"clients": 0, "cluster": 2, "management": 3, "storage": 4, "replication": 5, "far": 9}
IN_ROOM, NEAR, TOOLS, ROUTER = 98, 99, 253, 254  # host numbers; TOOLS is the fence device and qnetd
FIRST_SERVICE = 100
PINGS_PER_S = {"mute": 0, "limited": 5}
ANSWERED = 1  # the mark of a packet with which a port has answered its node, and which no fault of the switch drops
RETURN = "ether daddr set ether saddr ether saddr set {mac} meta mark set {mark} fwd to {port}"
ANSWER_ARP = ("arp operation request arp daddr ip {address} arp saddr ip != {{ {address}, 0.0.0.0 }} arp operation set reply arp daddr ether set arp saddr ether "
              "arp daddr ip set arp saddr ip arp saddr ip set {address} arp saddr ether set {mac} " + RETURN)
ANSWER_PING = "ip daddr {address} icmp type echo-request icmp type set echo-reply ip daddr set ip saddr ip saddr set {address} " + RETURN
# The test for a duplicate address begins after a random delay, which would make IPaddr2's start vary by 2 s.
STEADY_DAD = "cd /proc/sys/net/ipv6; echo 0 >conf/eth0/router_solicitation_delay; echo 500 >neigh/eth0/retrans_time_ms"


@dataclass(frozen=True)
class Nic:
    name: str
    network: str
    port: str  # the other end of its cable, in the hub
    addresses: tuple
    routes: tuple = ()  # of (prefix, gateway or None)
    bridge: str = ""  # the bridge that has it as a port, and then has the addresses

    @property
    def device(self):
        return self.bridge or self.name


class Wiring:
    """A NIC whose node is off waits in the hub. Its port stays, and so do the faults of that port."""

    def __init__(self, lab, situation):
        self.lab, self.situation = lab, situation
        self.is_ipv6 = situation.networks == "ipv6"
        self.bits = 64 if self.is_ipv6 else 24
        self.nics = {}  # by the name of a node
        self.ports = collections.defaultdict(list)  # by network
        self.outsiders = {}
        self._hosts = collections.defaultdict(list)  # by network: their numbers
        self._far_end = {}  # of a port that stands for a direct cable
        self._reasons = collections.defaultdict(set)  # why a port is down
        self._lock = threading.Lock()

    def address(self, network, host):
        return f"fd77:{SUBNETS[network] + 16:x}::{host}" if self.is_ipv6 else f"10.77.{SUBNETS[network]}.{host}"

    @staticmethod
    def mac(network, host):
        return f"02:00:00:00:{SUBNETS[network]:02x}:{int(host):02x}"

    def prefix(self, network, host):
        return f"{self.address(network, host)}/{self.bits}"

    def default_route(self, network):
        return "::/0" if self.is_ipv6 else "0.0.0.0/0", self.address(network, ROUTER)

    def build(self):
        situation = self.situation
        for network in situation.all_networks:
            self._hub(f"link add {network} up type bridge mcast_snooping 0")
            if situation.room:
                self._build_room(network)
        for node in self.lab.nodes:
            self.nics[node.name] = []
            for network in situation.all_networks:
                if (situation.networks, network) == ("mesh", "cluster"):
                    self._add_mesh_nics(node)
                else:
                    self._add_nic(node, network)
        if "near" in situation.places:
            self._add_outsider("near", situation.serves_on, NEAR)
        if "room" in situation.places:
            self._add_outsider("room", situation.serves_on, IN_ROOM, is_in_room=True)
        if situation.stonith != "aside":
            self._add_outsider("tools", situation.tools_network, TOOLS)
        if situation.default_route:
            self._add_routers(situation.default_route)
        if situation.switch == "guarding":
            self._guard_sources()
        self._answer_at_ports()

    def plug_in(self, node):
        self._hub(*(f"link set {nic.port}x netns {node.holder.pid} name {nic.name}" for nic in self.nics[node.name]))
        if self.is_ipv6:
            node.run(["sh", "-ec", STEADY_DAD])
        self.set_ports(self._direct_ports(node), f"{node.name} is off", True)

    def unplug(self, node):
        node.run(["sh", "-ec", "; ".join(f"ip link set {nic.name} netns {self.lab.hub.pid} name {nic.port}x" for nic in self.nics[node.name])])
        self.set_ports(self._direct_ports(node), f"{node.name} is off", False)

    def nics_on(self, node, network):
        return [nic for nic in self.nics[node.name] if network in (nic.network, "all")]

    def own_ports(self, node, network):
        if network == "uplink":
            return [f"uplink{SUBNETS[each]}" for each in self.situation.all_networks]
        return [nic.port for nic in self.nics_on(node, network)]

    def ports_of(self, node, network):
        """Those that go down with a node's cables."""
        ports = self.own_ports(node, network)
        return ports + [self._far_end[port] for port in ports if port in self._far_end]

    def switch_ports(self, network):
        return [port for name, ports in self.ports.items() if network in (name, "all") for port in ports]

    def set_ports(self, ports, reason, is_up):
        with self._lock:
            for port in ports:
                (self._reasons[port].discard if is_up else self._reasons[port].add)(reason)
            self._hub(*(f"link set {port} {'down' if self._reasons[port] else 'up'}" for port in ports))

    def _guard_sources(self):
        """The switch drops what a node sends from the fixed address of another."""
        fixed = {nic.port: nic.addresses[0].partition("/")[0] for nics in self.nics.values() for nic in nics if nic.network == "clients"}
        chains = "".join(f'chain {port} {{ type filter hook ingress device "{port}" priority 0; '
                         + "".join(f"ip saddr {each} drop; arp saddr ip {each} drop; " for each in fixed.values() if each != own) + "}; "
                         for port, own in fixed.items())
        self.lab.hub_run(["nft", f"table netdev guard {{ {chains} }}"])

    def _limit_pings(self, per_s):
        """The router answers so many of all hosts together."""
        limit = f"limit rate over {per_s}/second burst {per_s} packets" if per_s else ""
        rules = "".join(f"{family} type echo-request {limit} drop; " for family in ("icmp", "icmpv6"))
        self._inside("router", f"nft 'table inet pings {{ chain in {{ type filter hook input priority 0; {rules}}}; }}'")

    def _answer_at_ports(self):
        """With proxy ARP, a node's own port answers for each host. A first hop does so for the gateway, and answers its pings too."""
        chains = ""
        for nic in itertools.chain(*self.nics.values()):
            answers = [(ANSWER_ARP, host) for host in self._hosts[nic.network] if self.situation.switch == "proxy-arp"]
            if self.situation.gateway == "first-hop" and nic.network == self.situation.default_route:
                answers += [(ANSWER_ARP, ROUTER), (ANSWER_PING, ROUTER)]
            rules = "".join(rule.format(address=self.address(nic.network, host), mac=self.mac(nic.network, host), mark=ANSWERED, port=nic.port) + "; "
                            for rule, host in answers)
            chains += f'chain {nic.port} {{ type filter hook ingress device "{nic.port}" priority -10; {rules}}}; ' * bool(rules)
        self.lab.hub_run(["nft", f"table netdev answers {{ {chains} }}"])

    def heartbeat_age_s(self, node):
        """For how long qnetd has heard nothing from a node."""
        shown = self._inside("tools", f"ss -Hnti state established 'dst [{self.address(self.situation.tools_network, node.name[1:])}]'")
        return min(map(int, re.findall(r"lastrcv:(\d+)", shown)), default=0) / 1000

    def start(self, outsider, argv, log):
        with open(log, "ab") as file:
            return spawn(self.outsiders[outsider].enter() + list(argv), self.lab.dir, stdout=file, stderr=file)

    def _hub(self, *commands):
        if commands:
            self.lab.hub_run(["sh", "-c", 'printf "%s\\n" "$@" | ip -batch -', "sh", *commands])

    def _inside(self, outsider, script):
        return self.lab.hub_run([*self.outsiders[outsider].enter("n"), "sh", "-ec", script])

    def _direct_ports(self, node):
        return [self._far_end[nic.port] for nic in self.nics[node.name] if nic.port in self._far_end]

    def _add_nic(self, node, network):
        name, port = f"eth{len(self.nics[node.name])}", f"{node.name}-{network}"
        switch = f"room{SUBNETS[network]}" if int(node.name[1:]) <= self.situation.room else network
        self._hub(f"link add {port} master {switch} up type veth peer name {port}x address {self.mac(network, node.name[1:])}")
        self._hosts[network].append(node.name[1:])
        self.ports[network].append(port)
        self.nics[node.name].append(Nic(name, network, port, (self.prefix(network, node.name[1:]),),
                                        (self.default_route(network),) * (network == self.situation.default_route),
                                        "br0" if self.situation.networks == "bridge" else ""))

    def _add_mesh_nics(self, node):
        """Both NICs have the node's addresses, and each has a route to the node at its other end."""
        for pair in itertools.combinations((each.name for each in self.lab.nodes), 2):
            if node.name not in pair:
                continue
            peer = pair[pair[0] == node.name]
            port, cable = f"{node.name}-{peer}", "".join(pair)
            if node.name == pair[0]:
                self._hub(f"link add {cable} up type bridge")
            self._hub(f"link add {port} master {cable} up type veth peer name {port}x")
            self._far_end[port] = f"{peer}-{node.name}"
            subnets = ("cluster", "storage")
            self.nics[node.name].append(Nic(f"to{peer}", "cluster", port, tuple(self.prefix(each, node.name[1:]) for each in subnets),
                                            tuple((f"{self.address(each, peer[1:])}/32", None) for each in subnets)))

    def _build_room(self, network):
        room, uplink = f"room{SUBNETS[network]}", f"uplink{SUBNETS[network]}"
        self._hub(f"link add {room} up type bridge mcast_snooping 0", f"link add {uplink} master {room} up type veth peer name {uplink}x",
                  f"link set {uplink}x master {network} up")

    def _add_routers(self, network):
        """The spare one waits to take the gateway's address."""
        self._add_outsider("router", network, ROUTER)
        if "far" in self.situation.places:
            self._add_far_client()
        if self.situation.gateway in PINGS_PER_S:
            self._limit_pings(PINGS_PER_S[self.situation.gateway])
        if self.situation.gateway == "each-room":
            self._add_outsider("spare", network, ROUTER, is_in_room=True, is_up=False)

    def _start_outsider(self, name):
        self.outsiders[name] = Holder.start(self.lab.dir, False, "mount -t tmpfs tmpfs /run; ip link set lo up", "nm", inside=self.lab.hub)
        return self.outsiders[name].pid

    def _give_address(self, outsider, device, network, host):
        self._inside(outsider, f"ip address add {self.prefix(network, host)} dev {device} {'nodad' * self.is_ipv6}; ip link set {device} up")

    def _add_outsider(self, name, network, host, is_in_room=False, is_up=True):
        switch = f"room{SUBNETS[network]}" if is_in_room else network
        self._hub(f"link add {name} master {switch} type veth peer name eth0 address {self.mac(network, host)} netns {self._start_outsider(name)}")
        self._give_address(name, "eth0", network, host)
        self.ports[network].append(name)
        self._hosts[network].append(host)
        self.set_ports([name], "it waits", is_up)

    def _add_far_client(self):
        self._inside("router", f"ip link add eth1 type veth peer name eth0 netns {self._start_outsider('far')}; "
                               "echo 1 | tee /proc/sys/net/ipv4/ip_forward /proc/sys/net/ipv6/conf/all/forwarding")
        self._give_address("router", "eth1", "far", ROUTER)
        self._give_address("far", "eth0", "far", NEAR)
        self._inside("far", "ip route add {} via {}".format(*self.default_route("far")))
