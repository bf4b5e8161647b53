# SPDX-License-Identifier: BSD-3-Clause
"""After a fault of 25 s that the ring survives, Pacemaker is as it was: it has listed no failed action, and holds no election.
The attributes and the status tell of the fault instead. Only Pacemaker 2.1.7 and later would hold the elections.

    test_rest.py switch     the only switch reboots
    test_rest.py daemon     diskhbd of n2 is stopped
"""
import contextlib
import re
import sys
import time

from pacemaker import DC_RESTS, LOG
from sandbox import wait_until
from scenario import run, settle
from service_lab import ServiceLab, wait_status

FAULT_S = 25
ELECTION = r"State transition \S+ -> S_ELECTION"


@contextlib.contextmanager
def switch(lab):
    """Yields the attribute that tells of the fault, and its value."""
    ports = [f"port{node.id}" for node in lab.nodes]
    for port in ports:
        lab.hub_run(["ip", "link", "set", port, "down"])
    yield "diskhb-on-ring", "1"
    for port in ports:
        lab.hub_run(["ip", "link", "set", port, "up"])


@contextlib.contextmanager
def daemon(lab):
    lab.nodes[1].run(["systemctl", "stop", "diskhbd"])
    yield "diskhb-spare", "0"
    lab.nodes[1].run(["systemctl", "start", "diskhbd"])


def body(lab, report):
    pacemaker = lab.pacemaker

    def count(pattern):
        return sum(len(re.findall(pattern, node.log_text(LOG))) for node in lab.nodes)

    def values(name):
        return list(pacemaker.written_attributes(name).values())

    lab.set_up(say=lambda _: None)
    wait_status(lab.active(), "^protected", 60)
    settle(lab)
    elections, listed = count(ELECTION), {}
    report.check(elections > 0, "the log does not show the first election, so others would go unnoticed")

    report.step(f"the fault: {sys.argv[1]}")
    end = time.monotonic() + FAULT_S
    with {"switch": switch, "daemon": daemon}[sys.argv[1]](lab) as (name, value):
        wait_until(lambda: values(name) == [value] * 2, 60, f"{name}={value}", 0.5)
        wait_status(lab.nodes[0], "^degraded|^not protected")
        while time.monotonic() < end:
            time.sleep(1)
        listed.update(pacemaker.failures())

    report.step("the repair")
    wait_until(lambda: values(name) == [str(1 - int(value))] * 2, 90, f"the end of {name}={value}", 0.5)
    wait_status(lab.active(), "^protected", 90)
    said = lab.nodes[0].run([DC_RESTS], check=False, timeout_s=150).stdout.strip()
    report.check(said == "the DC rests", said or "dc-rests has seen no cluster, so it would pass each test")
    listed.update(pacemaker.failures())
    elections = count(ELECTION) - elections
    report.measured("elections that the nodes have logged since the fault", elections)
    report.check(elections == 0, f"the nodes have logged {elections} elections")
    report.check(not listed and not count("(?i)Result of .*degraded"), f"an action has failed, or was degraded: {listed}")
    report.check_law(len(lab.places) == 1 and not lab.fenced, f"the address was on {lab.places}; fenced: {lab.fenced}")


run(f"rest_{sys.argv[1]}", body, kind=ServiceLab, nodes=2)
