# SPDX-License-Identifier: BSD-3-Clause
"""What the tools and the journal report."""

import re

from cluster import DAEMONS, STORAGE, VOLUME, Failed, answer, expect, first_warning, journal, now, setup_errors, steady, whole, without
from lab import within
from pace import pace


def start_watch(lab):
    lab.on_nodes("systemctl start diskhb-watch")
    expect(60, "status --cluster knows both nodes", lambda: [
        node.get("answers") for node in answer(lab.n1, "diskhb status --cluster --json").get("cluster", {}).get("nodes", [])
    ] == [True, True])


def tools(lab):
    """Drill, measure, capture, status --cluster and the checks do what their exit codes say"""
    lab.n1.run("systemctl restart diskhbd")  # its latencies include the seconds in which the guests resumed
    whole(lab)
    start_watch(lab)
    began = pace.now()
    errors = setup_errors(lab.n1)
    lab.n1.run("diskhb quorum check")
    code, drill = lab.n1.call("diskhb drill --rate 10 --size 256", timeout=300)
    # These come last: they overload the emulated array, and setup --check would report the latency.
    lab.n1.run(f"diskhb measure {VOLUME} --seconds 5")
    lab.n1.run(f"diskhb capture {VOLUME} --live --duration 5 --write /tmp/ring.pcapng && test -s /tmp/ring.pcapng")
    steady(lab, began)
    if code or errors:
        raise Failed(f"drill ended with {code}: {drill[-600:]}; setup --check: {errors}")
    return drill.strip().splitlines()[-1]


def unknown(lab):
    """Pacemaker hangs: drill --check does not call it healthy, and refuses the drill"""
    start_watch(lab)
    lab.n1.run("systemctl start pacemaker")
    expect(120, "Pacemaker answers", lambda: lab.n1.call("sleep 1; crm_mon -1")[0] == 0)
    lab.n1.run("systemctl kill -s STOP pacemaker")
    code, said = lab.n1.call("diskhb drill --check")
    lab.n1.run("systemctl kill -s CONT pacemaker")
    lines = [" ".join(line.split()) for line in said.splitlines() if "pacemaker" in line]
    if code == 0 or not any(line.startswith("UNKNOWN") for line in lines):
        raise Failed(f"exit code {code}: {lines or said}")
    return lines[0]


def advice(lab):
    """The array is away for 30 s, just after diskhbd has started: setup --check does not count that as latency"""
    lab.n1.run("systemctl restart diskhbd")
    with without(lab, lab.n1, *STORAGE):
        pace.sleep(30)
    whole(lab)
    if errors := setup_errors(lab.n1):
        raise Failed(errors[0])
    ring = answer(lab.n1, "diskhb status --json")["rings"][0]
    return f"no error; p99 of writes {ring['write_latency_us_p99'] / 1000:.0f} ms"


def warnings(lab):
    """A node loses the network, then the array: the first warnings name the cause, and nothing says that the ring runs"""
    start_watch(lab)
    node, wrong, first = lab.n1, [], []

    def require_warning(unit, since, cause):
        within(20, lambda: first_warning(node, unit, since))
        first.append(f"{unit}: '{first_warning(node, unit, since)}'")
        if not re.search(cause, first[-1]):
            wrong.append(f"first warning of {first[-1]}")
    since = now(node)
    with without(lab, node, 0):
        require_warning("diskhb-watch", since, "network")
    whole(lab)
    since = now(node)
    with without(lab, node, *STORAGE):
        for unit in DAEMONS:
            require_warning(unit, since, "volume|storage")
        for command, untrue in (("diskhb status --verbose", "^protected|dhb0: running|unseen"), ("diskhb metrics", 'state="running"} 1'),
                                ("systemctl show -p StatusText diskhbd", "running")):
            if found := re.search(untrue, node.call(command)[1]):
                wrong.append(f"{command} says '{found[0]}' without the volume")
    if wrong:
        raise Failed("; ".join(wrong))
    return "; ".join(first)


def idle(lab):
    """An hour without an event: at most 5 lines in the journal of a node"""
    start_watch(lab)
    began, marks = pace.now(), {node: now(node) for node in lab.nodes}
    pace.sleep(3600)
    steady(lab, began)
    most = max((journal(node, f"-u 'diskhb*' --since={since}") for node, since in marks.items()), key=len)
    if len(most) > 5:
        raise Failed(f"{len(most)} lines: {most[:10]}")
    return f"{len(most)} lines"
