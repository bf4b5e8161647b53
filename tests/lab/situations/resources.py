# SPDX-License-Identifier: BSD-3-Clause
"""Pacemaker's configuration for a situation."""
from situation import FENCE_DELAY_S, SERVICES, STOP_TIMEOUT_S
from wiring import FIRST_SERVICE, ROUTER, TOOLS

MONITOR_S = 10
FIRST_PORT = 8000


def endpoints(situation, wiring):
    """(service, address, port)"""
    return [(service, wiring.address("clients", FIRST_SERVICE + number), FIRST_PORT + number)
            for number, service in enumerate(SERVICES[situation.services])]


def _pairs(element, name, **values):
    pairs = "".join(f'<nvpair id="{name}-{key}" name="{key}" value="{value}"/>' for key, value in values.items() if value != "")
    return f'<{element} id="{name}">{pairs}</{element}>'


def _operation(name, action, timeout_s=60, interval_s=0, role=""):
    role_is = f'role="{role}"' if role else ""
    return f'<op id="{name}-{action}{role}" name="{action}" interval="{interval_s}s" timeout="{timeout_s}s" {role_is}/>'


def primitive(name, agent, stop_timeout_s=STOP_TIMEOUT_S, monitor_s=MONITOR_S, is_promotable=False, **values):
    provider, _, kind = agent.rpartition(":")
    operations = _operation(name, "start") + _operation(name, "stop", stop_timeout_s) + _operation(name, "monitor", interval_s=monitor_s + is_promotable)
    if is_promotable:
        operations += _operation(name, "monitor", interval_s=monitor_s, role="Promoted") + "".join(_operation(name, each) for each in ("promote", "demote", "notify"))
    head = f'class="ocf" provider="{provider}"' if provider else 'class="stonith"'
    return (f'<primitive id="{name}" {head} type="{kind}">{_pairs("instance_attributes", name + "-is", **values)}'
            + f"<operations>{operations}</operations>" * bool(provider) + "</primitive>")


def virtual_ip(name, address, wiring):
    return primitive(name, "heartbeat:IPaddr2", ip=address, cidr_netmask=wiring.bits)


def promotable(name, database, group):
    """Returns the clone, and the constraints that make the group follow its primary."""
    clone = f'<clone id="{name}">{_pairs("meta_attributes", name + "-meta", promotable="true", notify="true")}{database}</clone>'
    return clone, (f'<rsc_colocation id="with-primary" rsc="{group}" with-rsc="{name}" with-rsc-role="Promoted" score="INFINITY"/>'
                   f'<rsc_order id="up" first="{name}" first-action="promote" then="{group}" then-action="start" symmetrical="false"/>'
                   f'<rsc_order id="down" first="{name}" first-action="demote" then="{group}" then-action="stop" symmetrical="false" kind="Optional"/>')


def _location(resource, node, score):
    return f'<rsc_location id="{resource}-on-{node}" rsc="{resource}" node="{node}" score="{score}"/>'


def configuration(situation, wiring, servers, requests):
    """The sections of the CIB that are not empty. All services begin on n1, and n2 is next."""
    resources, constraints = "", ""
    for server in servers:
        service, (its_resources, its_constraints) = server.service, server.configuration()
        resources += its_resources
        constraints += its_constraints + _location(service.name, "n1", "INFINITY" if situation.rule in ("preferred", "apart") else 50) + _location(service.name, "n2", 20)
        if situation.rule == "ping":
            constraints += (f'<rsc_location id="{service.name}-ping" rsc="{service.name}"><rule id="{service.name}-rule" score="-INFINITY" boolean-op="or">'
                            f'<expression id="{service.name}-unknown" attribute="pingd" operation="not_defined"/>'
                            f'<expression id="{service.name}-lost" attribute="pingd" operation="lte" value="0"/></rule></rsc_location>')
    if situation.rule == "ping":
        resources += f'<clone id="pings">{primitive("ping", "pacemaker:ping", host_list=wiring.address("clients", ROUTER))}</clone>'
    if situation.rule == "apart":
        resources += primitive("batch", "lab:member")
        constraints += _location("batch", "n2", 50) + '<rsc_colocation id="apart" rsc="batch" with-rsc="web" score="-INFINITY"/>'
    device = "" if situation.stonith == "aside" else wiring.address(situation.tools_network, TOOLS)
    for name in wiring.nics if situation.stonith != "off" else ():
        resources += primitive(f"fence-{name}", "fence_device", pcmk_host_list=name, ip=device, folder=requests,
                               pcmk_delay_base=FENCE_DELAY_S if (situation.stonith, name) == ("delayed", "n1") else "")
        constraints += _location(f"fence-{name}", name, "-INFINITY")
    # The load of this machine is not that of a node, and must not make Pacemaker hold actions back.
    options = {"stonith-enabled": str(situation.stonith != "off").lower(), "load-threshold": "10000%"}
    return (f'<configuration><crm_config>{_pairs("cluster_property_set", "cib-bootstrap-options", **options)}</crm_config>'
            f'<resources>{resources}</resources><constraints>{constraints}</constraints>'
            f'<rsc_defaults>{_pairs("meta_attributes", "defaults", **{"resource-stickiness": 100})}</rsc_defaults></configuration>')
