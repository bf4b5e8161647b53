# SPDX-License-Identifier: BSD-3-Clause
"""Plays situations in the program of tests/sim/situations, which reads a line as JSON and answers with its runs."""
import json
import os
import subprocess

from lab import build_dir
from outcome import Phase, Run
from situation import DATABASES, RECENT_CHANGES, SERVICES

PROGRAM = "tests/sim/situations/situation_sim"
AS_TYPED = ("name", "chance", "nodes", "stonith", "nics", "room", "gateway", "switch", "host", "server", "rule", "relay", "sensor", "before",
            "addresses", "ago", "agent", "monitor", "spare",
            "drops", "way", "late", "down", "up", "token_s", "favourite", "links", "default_route", "serves_on", "places")


class NotSimulated(Exception):
    """The simulator has no model of the line."""


class SimulatorError(Exception):
    pass


def program():
    replaced, _, mutant = os.environ.get("DISKHB_MUTATED", "").partition("=")
    return mutant if replaced == PROGRAM else os.path.join(build_dir(), PROGRAM)


def is_modelled(situation):
    return not situation.is_planned and not situation.has("full-nic") and situation.change != "cib"


def request(situation, arm, is_traced=False):
    """The simulator gets the tables of situation.py resolved, so that they exist once."""
    services = [{"name": each.name, "start_s": each.start_s, "stop_s": sum(each.stops_s), "needs_network": each.needs_network,
                 "is_database": situation.services in DATABASES} for each in SERVICES[situation.services]]
    return {**{key: getattr(situation, key) for key in AS_TYPED}, "arms": [arm], "trace": is_traced, "services": services,
            "cluster": "qnetd" if situation.has_qnetd else situation.cluster, "networks": situation.all_networks, "tools": situation.tools_network,
            "change": situation.change if situation.change in RECENT_CHANGES else "none",
            "shape": situation.networks if situation.networks in ("bridge", "ipv6", "mesh") else "plain",
            "faults": [each._asdict() for each in situation.faults]}


class Simulator:
    """Its process ends with its input, and starts anew after a crash."""

    def __init__(self):
        self._process = None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self._process:
            self._process.communicate()
        self._process = None

    def ours(self, situation, is_traced=False):
        return self._play(situation, "diskhb", is_traced)

    def control(self, control, is_traced=False):
        return self._play(control, "control", is_traced)

    def _play(self, situation, arm, is_traced):
        if not is_modelled(situation):
            raise NotSimulated("planned work, crashes, full-nic and change=cib need the real Pacemaker")
        self._process = self._process or subprocess.Popen([program()], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        print(json.dumps(request(situation, arm, is_traced)), file=self._process.stdin, flush=True)
        if not (text := self._process.stdout.readline()):
            code = self._process.wait()
            self.__exit__()
            raise SimulatorError(f"the simulator has ended with {code}")
        answer = json.loads(text)
        if "refused" in answer:
            raise NotSimulated(answer["refused"])
        if "error" in answer:
            raise SimulatorError(answer["error"])
        return Run(Phase(**answer[arm]["fault"]), trace=answer[arm].get("trace", []), is_real=False)
