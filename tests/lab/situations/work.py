# SPDX-License-Identifier: BSD-3-Clause
"""An administrator's planned work. Each is a function of (lab, node, rest), where rest() returns when the next step is due."""
import xml.etree.ElementTree as xml

from situation import other_of_two
from situation_lab import OWNERS_CIB

EDITED_CIB = "/run/edited-cib.xml"


def _moves(lab, node):
    """The constraints of `crm_resource --move` for all services. They come in one change, so one transition has them all."""
    return [f'<rsc_location id="cli-prefer-{service.name}" rsc="{service.name}" role="Started" node="{other_of_two(node.name)}" score="INFINITY"/>'
            for service, _, _ in lab.endpoints]


def standby(lab, node, rest):
    node.run(["crm_standby", "--node", node.name, "--update", "on"])
    rest()
    node.run(["crm_standby", "--node", node.name, "--update", "off"])


def move(lab, node, rest):
    node.run(["cibadmin", "--create", "--scope", "constraints", "--xml-text", f"<constraints>{''.join(_moves(lab, node))}</constraints>"])
    rest()
    for service, _, _ in lab.endpoints:
        node.run(["crm_resource", "--clear", "--resource", service.name])


def stop(lab, node, rest):
    lab.stop_pacemaker(node)
    lab.stop_corosync(node)
    rest()
    lab.start_cluster(node)


def maintenance(lab, node, rest):
    """As for an upgrade of the cluster's packages: the services run on, and Pacemaker finds them again."""
    node.run(["crm_attribute", "--name", "maintenance-mode", "--update", "true"])
    rest()
    stop(lab, node, rest)
    rest(until_whole=True)
    node.run(["crm_attribute", "--name", "maintenance-mode", "--delete"])


def stop_all(lab, node, rest):
    """In the order of pcs. The active node's Pacemaker ends last, or chance would decide whether the services first move."""
    for each in sorted(lab.nodes, key=lambda each: each is node):
        lab.stop_pacemaker(each)
    for each in lab.nodes:
        lab.stop_corosync(each)
    rest(until_idle=False)
    lab.start_cluster(*lab.nodes)


def rolling_reboot(lab, node, rest):
    for each in sorted(lab.nodes, key=lambda each: each is not node):
        lab.shut_down(each)
        rest()
        lab.boot(each)
        rest(until_whole=True)


def _push(node, path):
    node.run(["cibadmin", "--replace", "--scope", "configuration", "--xml-file", path])


def push(lab, node, _rest):
    configuration = xml.fromstring(node.run(["cibadmin", "--query", "--scope", "configuration"]).stdout)
    configuration.find("constraints").extend(map(xml.fromstring, _moves(lab, node)))
    xml.ElementTree(configuration).write(node.holder.path(EDITED_CIB))
    _push(node, EDITED_CIB)


def push_old(lab, node, rest):
    """The move is a step of its own, since Pacemaker aborts the transition in which it deletes any resource."""
    _push(node, OWNERS_CIB)
    rest()
    move(lab, node, rest)


WORK = {"standby": standby, "move": move, "maintenance": maintenance, "stop": stop, "stop-all": stop_all,
        "rolling-reboot": rolling_reboot, "push": push, "push-old": push_old}
