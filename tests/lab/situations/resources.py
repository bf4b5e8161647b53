# SPDX-License-Identifier: BSD-3-Clause
"""Pacemaker's configuration for a situation."""
from situation import FENCE_DELAY_S, SERVICES
from wiring import FIRST_SERVICE, NEAR, ROUTER, TOOLS

MONITOR_S = 10
FIRST_PORT = 8000


def endpoints(situation, wiring):
    """(service, address, port)"""
    return [(service, wiring.address("clients", FIRST_SERVICE + number), FIRST_PORT + number)
            for number, service in enumerate(SERVICES[situation.services])]


def members(service):
    return [f"{service.name}-{number}" for number, _ in enumerate(service.stops_s)]


def _pairs(element, name, **values):
    pairs = "".join(f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>' for key, value in values.items() if value != "")
    return f'<{element} id="{name}">{pairs}</{element}>'


def _primitive(name, agent, stop_timeout_s=20, **values):
    provider, _, kind = agent.rpartition(":")
    operations = (f'<operations><op id="{name}-monitor" name="monitor" interval="{MONITOR_S}s" timeout="60s"/>'
                  f'<op id="{name}-start" name="start" interval="0" timeout="60s"/>'
                  f'<op id="{name}-stop" name="stop" interval="0" timeout="{stop_timeout_s}s"/></operations>')
    head = f'class="ocf" provider="{provider}"' if provider else 'class="stonith"'
    return f'<primitive id="{name}" {head} type="{kind}">{_pairs("instance_attributes", name + "-is", **values)}{operations * bool(provider)}</primitive>'


def _group(service, address, port, wiring):
    names = members(service)
    text = _primitive(f"{service.name}-ip", "heartbeat:IPaddr2", ip=address, cidr_netmask=wiring.bits)
    for name, stop_s in zip(names, service.stops_s):
        text += _primitive(name, "lab:member", stop_s + 20, start_s=service.start_s, stop_s=stop_s, port=port if name == names[-1] else "",
                           needs=wiring.address("clients", NEAR) if service.needs_network else "")
    return f'<group id="{service.name}">{text}</group>'


def _location(resource, node, score):
    return f'<rsc_location id="{resource}-on-{node}" rsc="{resource}" node="{node}" score="{score}"/>'


def configuration(situation, wiring, requests):
    """The sections of the CIB that are not empty. All services begin on n1, and n2 is next."""
    resources, constraints = "", ""
    for service, address, port in endpoints(situation, wiring):
        resources += _group(service, address, port, wiring)
        constraints += _location(service.name, "n1", "INFINITY" if situation.rule in ("preferred", "apart") else 50) + _location(service.name, "n2", 20)
        if situation.rule == "ping":
            constraints += (f'<rsc_location id="{service.name}-ping" rsc="{service.name}"><rule id="{service.name}-rule" score="-INFINITY" boolean-op="or">'
                            f'<expression id="{service.name}-unknown" attribute="pingd" operation="not_defined"/>'
                            f'<expression id="{service.name}-lost" attribute="pingd" operation="lte" value="0"/></rule></rsc_location>')
    if situation.rule == "ping":
        resources += f'<clone id="pings">{_primitive("ping", "pacemaker:ping", host_list=wiring.address("clients", ROUTER))}</clone>'
    if situation.rule == "apart":
        resources += _primitive("batch", "lab:member")
        constraints += _location("batch", "n2", 50) + '<rsc_colocation id="apart" rsc="batch" with-rsc="web" score="-INFINITY"/>'
    for name in wiring.nics if situation.stonith != "off" else ():
        resources += _primitive(f"fence-{name}", "fence_device", pcmk_host_list=name, ip=wiring.address(wiring.tools_network, TOOLS), folder=requests,
                                pcmk_delay_base=FENCE_DELAY_S if (situation.stonith, name) == ("delayed", "n1") else "")
        constraints += _location(f"fence-{name}", name, "-INFINITY")
    # The load of this machine is not that of a node, and must not make Pacemaker hold actions back.
    options = {"stonith-enabled": str(situation.stonith != "off").lower(), "load-threshold": "10000%"}
    return (f'<configuration><crm_config>{_pairs("cluster_property_set", "cib-bootstrap-options", **options)}</crm_config>'
            f'<resources>{resources}</resources><constraints>{constraints}</constraints>'
            f'<rsc_defaults>{_pairs("meta_attributes", "defaults", **{"resource-stickiness": 100})}</rsc_defaults></configuration>')
