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
from scenario import BACKOFF_S, copy_logs, run
from service_lab import ServiceLab


@dataclass(frozen=True)
class ServiceRow:
    """`fault` gets the lab and the active node. The clock starts before it, or with `after_fault` when it returns."""
    name: str
    nodes: int
    text: str
    fault: Callable
    aim: str  # seconds without service on a quiet machine; a miss fails nothing
    moves: bool | None = True  # None: either
    fences: bool = False
    own_network: bool = False
    volume: str = "file"
    after_fault: bool = False

    def misses(self, result):
        """What a result with diskhb lacks."""
        places = result["places"]
        return list(filter(None, (
            not result["served"] and "the service is down",
            self.moves is not None and len(places) != 1 + self.moves and f"the address was on {', '.join(places)}",
            result["fenced"] != places[:self.fences] and f"fenced: {', '.join(result['fenced']) or 'none'}")))


def pull(lab, node):
    lab.cut(node.name)


def pull_passive(lab, active):
    pull(lab, next(node for node in lab.nodes if node is not active))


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


SERVICE_ROWS = {row.name: row for nodes in (2, 3) for row in (
    ServiceRow(f"client-cable-{nodes}", nodes, "the active node's cable is pulled", pull, "5"),
    ServiceRow(f"client-drop-{nodes}", nodes, "its port drops all, and keeps its carrier", lambda lab, node: lab.drop(node.name, ""), "7"),
    ServiceRow(f"client-passive-{nodes}", nodes, "a passive node's cable is pulled", pull_passive, "0", moves=False),
    ServiceRow(f"client-own-{nodes}", nodes, "only Corosync's own network fails", pull, "0", moves=False, own_network=True),
    ServiceRow(f"client-switch-{nodes}", nodes, "the switch is gone for 30 s, and its ports return 5 s apart; from the last",
               lose_switch, "2", moves=None, after_fault=True),
    ServiceRow(f"client-death-{nodes}", nodes, "the active node dies", ServiceLab.switch_off, "control + 1", fences=True),
    ServiceRow(f"client-both-{nodes}", nodes, "it loses network and storage", lose_both, "control + 1", fences=True, volume="nbd"),
    ServiceRow(f"client-lun-{nodes}", nodes, "the LUN is lost", lambda lab, _: lab.volume_fault("eio"), "0", moves=False, volume="nbd"),
)}


def main():
    row, seconds, variant = SERVICE_ROWS[sys.argv[1]], int(sys.argv[2]), sys.argv[3:]
    name = "-".join([row.name, *variant])

    def body(lab, _report):
        if not variant:
            lab.set_up()
        time.sleep(BACKOFF_S)
        began = time.time()
        row.fault(lab, lab.active())
        began = time.time() if row.after_fault else began
        time.sleep(seconds)
        print(RESULT + json.dumps({"standstill_s": round(sum(end - begin for begin, end in lab.outages(began, time.time())), 1),
                                   "served": lab.is_served(), "places": lab.places, "fenced": lab.fenced,
                                   "logs": copy_logs(lab, name)}), flush=True)

    run(name, body, kind=ServiceLab, nodes=row.nodes, own_network=row.own_network, volume=row.volume)


if __name__ == "__main__":
    main()
