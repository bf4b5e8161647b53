# SPDX-License-Identifier: BSD-3-Clause
"""The faults of situations. Each is a context manager of (lab, node, network), whose end is the repair."""
import contextlib
import os
import signal
import time

from sandbox import LabError
from situation import PORTS_APART_S
from wiring import NEAR

PROBE_PORT = 5404
BULK_PORT = 8009


@contextlib.contextmanager
def _ports_down(lab, ports):
    lab.wiring.set_ports(ports, "a fault", False)
    yield
    lab.wiring.set_ports(ports, "a fault", True)


@contextlib.contextmanager
def _dropping(lab, ports, match="", table="fault"):
    """The switch drops the packets, so the node sees no error."""
    chains = "".join(f'chain {port}-{hook} {{ type filter hook {hook} device "{port}" priority 0; {match} drop; }}; '
                     for port in ports for hook in ("ingress", "egress"))
    lab.hub_run(["nft", f"table netdev {table} {{ {chains} }}"])
    yield
    lab.hub_run(["nft", f"delete table netdev {table}"])


@contextlib.contextmanager
def _spare_router(lab, network):
    """It takes over when it hears no more of the other room."""
    if network == "uplink":
        lab.wiring.set_ports(["spare"], "it waits", True)
    yield
    if network == "uplink":
        lab.wiring.set_ports(["spare"], "it waits", False)


def _own_ports(lab, node, network):
    return [nic.port for nic in lab.wiring.nics_on(node, network)] or [network]


@contextlib.contextmanager
def cable(lab, node, network):
    with _ports_down(lab, lab.wiring.ports_of(node, network)), _spare_router(lab, network):
        yield


@contextlib.contextmanager
def silent(lab, node, network):
    with _dropping(lab, _own_ports(lab, node, network)), _spare_router(lab, network):
        yield


def _loss(percent):
    return lambda lab, node, network: _dropping(lab, _own_ports(lab, node, network), f"numgen random mod 100 < {percent}")


def peer(lab, node, network):
    """The node reaches all but the other nodes."""
    family = "ip6" if lab.wiring.is_ipv6 else "ip"
    nodes = ", ".join(lab.wiring.address(network, each.name[1:]) for each in lab.nodes)
    return _dropping(lab, _own_ports(lab, node, network), f"{family} saddr {{ {nodes} }} {family} daddr {{ {nodes} }}")


def probes(lab, node, network, table="fault"):
    """Only diskhbd misses the other nodes."""
    return _dropping(lab, _own_ports(lab, node, network), f"udp dport {PROBE_PORT}", table)


@contextlib.contextmanager
def full_nic(lab, node, network):
    """Uploads fill the queue of a slow NIC, as a backup does."""
    nic, = lab.wiring.nics_on(node, network)
    sink = lab.wiring.start("near", [lab.endpoint, "swallow", BULK_PORT], os.path.join(lab.dir, "bulk.log"))
    node.run(["tc", "qdisc", "add", "dev", nic.name, "root", "tbf", "rate", "20mbit", "burst", "32kb", "latency", "80ms"])
    node.start_process("bulk", [lab.endpoint, "pour", lab.wiring.address(network, NEAR), BULK_PORT])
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


@contextlib.contextmanager
def firewall(lab, node, network):
    """The usual test of a failover. ARP still passes, and a boot ends it."""
    devices = ", ".join(nic.device for nic in lab.wiring.nics_on(node, network))
    node.run(["nft", f"table inet fault {{ chain in {{ type filter hook input priority 0; iifname {{ {devices} }} drop; }}; "
                     f"chain out {{ type filter hook output priority 0; oifname {{ {devices} }} drop; }}; }}"])
    yield
    if node.name in lab.running:
        node.run(["nft", "add table inet fault; delete table inet fault"])


@contextlib.contextmanager
def address(lab, node, network):
    """As when a network manager restarts. A boot ends it."""
    host, nics, holder = lab.hosts[node.name], lab.wiring.nics_on(node, network), node.holder
    host.take_addresses(nics)
    yield
    if node.name in lab.running and node.holder is holder:
        host.give_addresses(nics)


def switch(lab, _node, network):
    return _ports_down(lab, lab.wiring.switch_ports(network))


@contextlib.contextmanager
def switch_by_port(lab, node, network):
    """The nodes' ports return one by one, and that of the active node last."""
    order = sorted(lab.nodes, key=lambda each: each is node)
    with switch(lab, node, network):
        lab.wiring.set_ports([port for each in order for port in lab.wiring.ports_of(each, network)], "it is late", False)
        yield
    for each in order:
        time.sleep(lab.situation.late if each is node else PORTS_APART_S)
        lab.wiring.set_ports(lab.wiring.ports_of(each, network), "it is late", True)


def router(lab, _node, _network):
    return _dropping(lab, ["router"])


@contextlib.contextmanager
def _off(lab, node, end):
    end(node)
    yield
    lab.power.switch_on(node)


@contextlib.contextmanager
def _lun_lost(lab, nodes, how="eio"):
    lab.volume_fault(how, nodes)
    yield
    lab.volume_fault("heal", nodes)


@contextlib.contextmanager
def cable_and_lun(lab, node, network):
    with cable(lab, node, network), _lun_lost(lab, [node]):
        yield


@contextlib.contextmanager
def _without_diskhbd(lab, node):
    """Nothing starts it again before the repair, unless the node boots."""
    holder = node.holder
    node.end_process("diskhbd", signal.SIGKILL)
    node.run(["rm", "-f", "/run/diskhbd.pid"])
    yield
    if node.name in lab.running and node.holder is holder:
        lab.start_diskhbd(node)


# Second faults, of (lab, node).
THEN = {
    "nothing": lambda *_: contextlib.nullcontext(),
    "lun-hangs": lambda lab, _: _lun_lost(lab, lab.nodes, "hang"),
    "diskhbd-dies": _without_diskhbd,
    "neighbour-dies": lambda lab, node: _without_diskhbd(lab, next(each for each in lab.nodes if each is not node)),
}
BLOWS = {
    "cable": cable, "silent": silent, "firewall": firewall, "peer": peer, "loss": _loss(60), "light-loss": _loss(5), "address": address,
    "cable-and-lun": cable_and_lun, "switch": switch, "switch-by-port": switch_by_port, "router": router,
    "full-nic": full_nic, "probes": probes,
    "shutdown": lambda lab, node, _: _off(lab, node, lab.shut_down),
    "death": lambda lab, node, _: _off(lab, node, lab.switch_off),
    "lun": lambda lab, *_: _lun_lost(lab, lab.nodes),
}
