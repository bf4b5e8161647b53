# SPDX-License-Identifier: BSD-3-Clause
"""A repair of the agents needs no other node, so several nodes can take that step at the same time. All must succeed.
A resource of the owner's that has an agent's name must still be an error, and must stay as it is."""
import os
from concurrent.futures import ThreadPoolExecutor

from installed import LUN
from plain_lab import diskhb
from scenario import run
from service_lab import ServiceLab, wait_status

# Holds each creation until all nodes have planned it.
BARRIER = """#!/bin/sh
if [ "$1" = --create ]; then
    touch "{folder}/$(uname -n)"
    timeout 60 sh -c 'until [ "$(ls {folder} | wc -l)" = {nodes} ]; do sleep 0.1; done'
fi
exec /usr/sbin/cibadmin "$@"
"""
INSTALL = 'mount -t tmpfs tmpfs /usr/local/sbin; printf %s "$0" >/usr/local/sbin/cibadmin; chmod 755 /usr/local/sbin/cibadmin'
FOREIGN = '<clone id="diskhb-ring-clone"><primitive id="own" class="ocf" provider="heartbeat" type="Dummy"/></clone>'


def delete_agents(node):
    node.run(["cibadmin", "--delete-all", "--force", "--xpath", "//rsc_location[@id='diskhb-cluster-nodes'] | //clone"])
    node.run(["crm_resource", "--wait", "--timeout", "60s"], timeout_s=90)


def repair(node):
    return diskhb(node, "setup", "--volume", LUN, "--local", "--apply")


def body(lab, report):
    first = lab.nodes[0]
    lab.set_up(say=lambda _: None)
    delete_agents(first)
    folder = os.path.join(lab.dir, "shared", "barrier")
    lab.hub_run(["mkdir", folder])
    for node in lab.nodes:
        node.run(["sh", "-ec", INSTALL, BARRIER.format(folder=folder, nodes=len(lab.nodes))])
    with ThreadPoolExecutor(len(lab.nodes)) as pool:
        for done in pool.map(repair, lab.nodes):
            report.check(done.returncode == 0, f"a repair beside another has failed: {done.stderr}")
    report.check(len(lab.hub_run(["ls", folder]).split()) == len(lab.nodes), "not all nodes have tried to create the agents")
    wait_status(first, "^protected", 60)

    delete_agents(first)
    first.run(["/usr/sbin/cibadmin", "--create", "--scope", "resources", "--xml-text", FOREIGN])
    done = repair(first)
    report.check(done.returncode != 0 and "cibadmin --create" in done.stderr, f"the owner's clone was taken for the agent: {done.stdout}")
    report.check('provider="diskhb"' not in first.run(["cibadmin", "--query", "--scope", "resources"]).stdout, "the owner's clone has changed")
    report.check(len(lab.places) == 1 and not lab.fenced, f"the address was on {lab.places}; fenced: {lab.fenced}")


run("agents_at_once", body, kind=ServiceLab, nodes=3)
