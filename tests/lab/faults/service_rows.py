# SPDX-License-Identifier: BSD-3-Clause
"""The rows of tests/faults that a client judges. As a script, it plays one in one cluster, like measure.py.

    service_rows.py ROW SECONDS [control]
"""
import json
import sys
import time
from dataclasses import dataclass
from typing import Callable

from measure import RESULT
from sandbox import wait_until
from scenario import BACKOFF_S, copy_logs, run
from service_lab import ADDRESS, RESOURCE, ServiceLab


@dataclass(frozen=True)
class ServiceRow:
    """`fault` gets the lab and the active node. The clock starts before it, or with `after_fault` when it returns."""
    name: str
    nodes: int
    text: str
    fault: Callable
    aim: str  # seconds without service on a quiet machine; a miss fails nothing
    moves: bool = True
    fences: bool = False
    own_network: bool = False
    volume: str = "file"
    after_fault: bool = False
    prepare: Callable = lambda lab: None  # before the set-up
    more_s: int = 0  # than the run was asked to take
    options: tuple = ()  # of the set-up

    def misses(self, result):
        """What a result with diskhb lacks."""
        places = result["places"]
        return list(filter(None, (
            not result["served"] and "the service is down",
            len(places) != 1 + self.moves and f"the address was on {', '.join(places)}",
            result["fenced"] != places[:self.fences] and f"fenced: {', '.join(result['fenced']) or 'none'}")))


def pull(lab, node):
    lab.cut(node.name)


def pull_passive(lab, _active):
    pull(lab, lab.passive())


def lose_switch(lab, active):
    for node in lab.nodes:
        pull(lab, node)
    time.sleep(25)
    for node in sorted(lab.nodes, key=lambda each: each is active):
        time.sleep(5)
        lab.heal(node.name)


def lose_both(lab, node):
    pull(lab, node)
    lab.volume_fault("eio", [node])


def move_to(lab, name):
    """Leaves the constraint behind, as `crm resource move` does."""
    lab.create("constraints", f'<rsc_location id="cli-prefer" rsc="{RESOURCE}" node="{name}" score="INFINITY"/>')
    wait_until(lambda: lab.active().name == name, 60, "the move")


def entangle(lab):
    move_to(lab, lab.active().name)
    lab.create("resources", f'<group id="test">{ADDRESS.format("second", "10.77.0.101")}</group>')
    lab.create("constraints", f'<rsc_colocation id="apart" rsc="test" with-rsc="{RESOURCE}" score="-INFINITY"/>')


def hang_on_dc(lab):
    """Pacemaker shows a node as empty while its last resource stops, so both orders are played."""
    order = f"slow {RESOURCE}" if len(lab.nodes) == 2 else f"{RESOURCE} slow"
    move_to(lab, lab.pacemaker.state().find("summary/current_dc").get("name"))
    lab.pacemaker.configure("primitive slow ocf:heartbeat:Delay params startdelay=0 mondelay=0 stopdelay=300 op stop timeout=400s",
                            f"colocation together inf: slow {RESOURCE}", f"order after Mandatory: {order}")


SERVICE_ROWS = {row.name: row for nodes in (2, 3) for row in (
    ServiceRow(f"client-cable-{nodes}", nodes, "the active node's cable is pulled", pull, "control + 2"),
    ServiceRow(f"client-drop-{nodes}", nodes, "its port drops all, and keeps its carrier", lambda lab, node: lab.drop(node.name, ""), "control + 2"),
    ServiceRow(f"client-relay-{nodes}", nodes, "a pulled cable, with --relay", pull, "3", options=("--relay",)),
    ServiceRow(f"client-apart-{nodes}", nodes, "a pulled cable, with a leftover move and a group that must run apart", pull,
               "control + 2", prepare=entangle),
    ServiceRow(f"client-hang-{nodes}", nodes, "a pulled cable, and a stop hangs on the DC", pull, f"control + {15 + 2 * nodes}",
               fences=True, prepare=hang_on_dc, more_s=20),
    ServiceRow(f"client-passive-{nodes}", nodes, "a passive node's cable is pulled", pull_passive, "0", moves=False),
    ServiceRow(f"client-own-{nodes}", nodes, "only Corosync's own network fails", pull, "0", moves=False, own_network=True),
    ServiceRow(f"client-switch-{nodes}", nodes, "the switch is gone for 30 s, and its ports return 5 s apart; from the last",
               lose_switch, "2", moves=False, after_fault=True),
    ServiceRow(f"client-death-{nodes}", nodes, "the active node dies", ServiceLab.switch_off, "control + 1", fences=True),
    ServiceRow(f"client-both-{nodes}", nodes, "it loses network and storage", lose_both, "control + 1", fences=True, volume="nbd"),
    ServiceRow(f"client-lun-{nodes}", nodes, "the LUN is lost", lambda lab, _: lab.volume_fault("eio"), "0", moves=False, volume="nbd"),
)}


def main():
    row, seconds, variant = SERVICE_ROWS[sys.argv[1]], int(sys.argv[2]), sys.argv[3:]
    name = "-".join([row.name, *variant])

    def body(lab, _report):
        row.prepare(lab)
        del lab.places[:-1]
        if not variant:
            lab.set_up(options=row.options)
        time.sleep(BACKOFF_S)
        began = time.time()
        row.fault(lab, lab.active())
        began = time.time() if row.after_fault else began
        time.sleep(seconds + row.more_s)
        print(RESULT + json.dumps({"standstill_s": round(lab.unserved_s(began), 1),
                                   "served": lab.is_served(), "places": lab.places, "fenced": lab.fenced,
                                   "logs": copy_logs(lab, name)}), flush=True)

    run(name, body, kind=ServiceLab, nodes=row.nodes, own_network=row.own_network, volume=row.volume)


if __name__ == "__main__":
    main()
