# SPDX-License-Identifier: BSD-3-Clause
"""The faults of situations on a real cluster. Each is a generator of (lab, node, fault), which yields the times since
its begin at which it wants to go on. So one thread plays two faults side by side."""
import contextlib
import itertools
import os
import signal

from sandbox import LabError
from situation import PORTS_APART_S
from wiring import ANSWERED, NEAR

BULK_PORT = 8009
LOOK_S = 0.2
DROPS = {"all": "", "ip": "meta protocol { ip, ip6 }", "udp": "meta l4proto udp", "corosync": "udp dport 5405", "tcp": "meta l4proto tcp"}
PROBES = "udp dport 5404"
# What comes in at the switch goes out of the node.
HOOKS_OF_PORT = {"both": ("ingress", "egress"), "in": ("egress",), "out": ("ingress",)}
HOOKS_OF_NODE = {"egress": ("input", "iifname"), "ingress": ("output", "oifname")}
_names = (f"fault{number}" for number in itertools.count())


@contextlib.contextmanager
def ports_down(lab, ports):
    lab.wiring.set_ports(ports, name := next(_names), False)
    yield
    lab.wiring.set_ports(ports, name, True)


@contextlib.contextmanager
def _dropping(lab, ports, match="", way="both"):
    """The switch drops the packets, so the node sees no error."""
    chains = "".join(f'chain {port}-{hook} {{ type filter hook {hook} device "{port}" priority 0; meta mark != {ANSWERED} {match} drop; }}; '
                     for port in ports for hook in HOOKS_OF_PORT[way])
    lab.hub_run(["nft", f"table netdev {(name := next(_names))} {{ {chains} }}"])
    yield
    lab.hub_run(["nft", f"delete table netdev {name}"])


def _filtering(lab, ports, match=""):
    return _dropping(lab, ports, f"{DROPS[lab.situation.drops]} {match}", lab.situation.way)


@contextlib.contextmanager
def _spare_router(lab, fault):
    """It takes over when it hears no more of the other room."""
    spare = ["spare"] * (fault.on == "uplink" and lab.situation.gateway == "each-room")
    lab.wiring.set_ports(spare, "it waits", True)
    yield
    lab.wiring.set_ports(spare, "it waits", False)


def _lasting(*causes):
    """A fault that is these context managers of (lab, node, fault), for its whole time."""
    def blow(lab, node, fault):
        with contextlib.ExitStack() as stack:
            for cause in causes:
                stack.enter_context(cause(lab, node, fault))
            yield fault.seconds
    return blow


@contextlib.contextmanager
def _cable(lab, node, fault):
    with ports_down(lab, lab.wiring.ports_of(node, fault.on)), _spare_router(lab, fault):
        yield


@contextlib.contextmanager
def _silent(lab, node, fault):
    with _filtering(lab, lab.wiring.own_ports(node, fault.on)), _spare_router(lab, fault):
        yield


def _loss(percent):
    return lambda lab, node, fault: _filtering(lab, lab.wiring.own_ports(node, fault.on), f"numgen random mod 100 < {percent}")


def _peer(lab, node, fault):
    """The node reaches all but the other nodes."""
    family = "ip6" if lab.wiring.is_ipv6 else "ip"
    nodes = ", ".join(lab.wiring.address(fault.on, each.name[1:]) for each in lab.nodes)
    return _dropping(lab, lab.wiring.own_ports(node, fault.on), f"{family} saddr {{ {nodes} }} {family} daddr {{ {nodes} }}")


@contextlib.contextmanager
def _full_nic(lab, node, fault):
    """Uploads fill the queue of a slow NIC, as a backup does."""
    nic, = lab.wiring.nics_on(node, fault.on)
    sink = lab.wiring.start("near", [lab.endpoint, "swallow", BULK_PORT], os.path.join(lab.dir, "bulk.log"))
    node.run(["tc", "qdisc", "add", "dev", nic.name, "root", "tbf", "rate", "20mbit", "burst", "32kb", "latency", "80ms"])
    node.start_process("bulk", [lab.endpoint, "pour", lab.wiring.address(fault.on, NEAR), BULK_PORT])
    yield
    if node.is_up("bulk"):
        if "overlimits 0 " in node.run(["tc", "-s", "qdisc", "show", "dev", nic.name]).stdout:
            raise LabError(f"the uploads have not filled {nic.name}")
        node.end_process("bulk", signal.SIGKILL)
        node.run(["tc", "qdisc", "delete", "dev", nic.name, "root"])
    elif not lab.power.fencings:
        raise LabError("the uploads have ended:\n" + node.log_text("/var/log/bulk.log"))
    sink.kill()
    sink.wait()


def _until_boot(cause):
    """For a fault inside a node: `cause` does it, and returns its repair. A node that is off has none, and a boot ends it."""
    def blow(lab, node, fault):
        with lab.locks[node.name]:
            holder, repair = node.holder, node.name in lab.running and cause(lab, node, fault)
        yield fault.seconds
        with lab.locks[node.name]:
            if repair and node.name in lab.running and node.holder is holder:
                repair()
    return blow


def _firewall(lab, node, fault):
    """The usual test of a failover. ARP still passes."""
    devices, name = ", ".join(nic.device for nic in lab.wiring.nics_on(node, fault.on)), next(_names)
    chains = "".join(f"chain of-{hook} {{ type filter hook {hook} priority 0; {device} {{ {devices} }} {DROPS[lab.situation.drops]} drop; }}; "
                     for hook, device in map(HOOKS_OF_NODE.get, HOOKS_OF_PORT[lab.situation.way]))
    node.run(["nft", f"table inet {name} {{ {chains} }}"])
    return lambda: node.run(["nft", f"delete table inet {name}"])


def _address(lab, node, fault):
    """As when a network manager restarts."""
    host, nics = lab.hosts[node.name], lab.wiring.nics_on(node, fault.on)
    host.take_addresses(nics)
    return lambda: host.give_addresses(nics)


def _lease(lab, node, fault):
    """The node's own addresses go with their routes. A virtual IP stays, as with the sysctls of systemd."""
    host, nics = lab.hosts[node.name], lab.wiring.nics_on(node, fault.on)
    commands = ["echo 1 >/proc/sys/net/ipv4/conf/all/promote_secondaries"]
    commands += [f"ip route delete {prefix} via {gateway} dev {nic.device}" for nic in nics for prefix, gateway in nic.routes if gateway]
    commands += [f"ip address delete {address} dev {nic.device}" for nic in nics for address in nic.addresses]
    node.run(["sh", "-ec", "\n".join(commands)])
    return lambda: host.give_addresses(nics)


def _diskhbd(lab, node, _fault):
    if not lab.ring:
        return None
    node.end_process("diskhbd", signal.SIGKILL)
    node.run(["rm", "-f", "/run/diskhbd.pid"])
    return lambda: lab.start_diskhbd(node)


def _flap(lab, node, fault):
    at_s = 0
    while at_s < fault.seconds:
        with _cable(lab, node, fault):
            yield min(at_s + lab.situation.down, fault.seconds)
        at_s += lab.situation.down + lab.situation.up
        yield min(at_s, fault.seconds)


def _switch(lab, _node, fault):
    return ports_down(lab, lab.wiring.switch_ports(fault.on))


def _by_port(hold):
    """After a reboot of the switch, the nodes' ports work again one by one, and that of the active node last."""
    def blow(lab, node, fault):
        held = {each: contextlib.ExitStack() for each in sorted(lab.nodes, key=lambda each: each is node)}
        with _switch(lab, node, fault):
            for each, stack in held.items():
                stack.enter_context(hold(lab, lab.wiring.ports_of(each, fault.on)))
            yield (at_s := fault.seconds)
        for each, stack in held.items():
            yield (at_s := at_s + (lab.situation.late if each is node else PORTS_APART_S))
            stack.close()
    return blow


def _off(end):
    def blow(lab, node, fault):
        if node.name in lab.running:
            end(lab, node)
        yield fault.seconds
        lab.power.switch_on(node)
    return blow


def _pause(lab, node, fault):
    """The nodes share one kernel, which would still answer for a frozen one. So its ports fall silent too."""
    with _dropping(lab, lab.wiring.own_ports(node, "all")), lab.frozen(node):
        for step in range(1, round(fault.seconds / LOOK_S) + 1):
            if node.name in lab.running:
                yield step * LOOK_S


@contextlib.contextmanager
def _volume(lab, nodes, how):
    lab.volume_fault(how, nodes)
    yield
    lab.volume_fault("heal", nodes)


BLOWS = {
    "cable": _lasting(_cable), "flap": _flap, "silent": _lasting(_silent), "peer": _lasting(_peer), "full-nic": _lasting(_full_nic),
    "loss": _lasting(_loss(60)), "light-loss": _lasting(_loss(5)),
    "probes": _lasting(lambda lab, node, fault: _dropping(lab, lab.wiring.own_ports(node, fault.on), PROBES)),
    "firewall": _until_boot(_firewall), "address": _until_boot(_address), "lease": _until_boot(_lease), "diskhbd": _until_boot(_diskhbd),
    "switch": _lasting(_switch), "switch-by-port": _by_port(ports_down), "switch-late": _by_port(_dropping),
    "switch-hangs": _lasting(lambda lab, _, fault: _filtering(lab, lab.wiring.switch_ports(fault.on))),
    "router": _lasting(lambda lab, *_: _dropping(lab, ["router"])),
    "shutdown": _off(lambda lab, node: lab.shut_down(node)), "death": _off(lambda lab, node: lab.switch_off(node)), "pause": _pause,
    "lun": _lasting(lambda lab, *_: _volume(lab, lab.nodes, "eio")), "stall": _lasting(lambda lab, *_: _volume(lab, lab.nodes, "hang")),
    "cable-and-lun": _lasting(_cable, lambda lab, node, _: _volume(lab, [node], "eio")),
}
