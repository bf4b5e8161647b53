# SPDX-License-Identifier: BSD-3-Clause
"""Removes a node from a running cluster and adds it again, by reloading the configuration, under a
CPG stream.

diskhbd must continue on the other nodes: no message is lost, the ring drops and rejects nothing,
and its interface and incarnation stay the same. Until Corosync or diskhbd is reloaded, its status must name the
node that was removed or added. While only one of Corosync and diskhbd has been reloaded, diskhbd must
still know the links to the other nodes, and must not fill Corosync's log.
"""

import config
from fault_lab import paths, reload_diskhbd, write_conf
from sandbox import wait_until
from scenario import RATE, cut_for, detection_ms, run, settle
from stream import Stream

BAD = ("dropped_", "rejected_", "lost_", "refused_")


def status(node):
    return node.daemon_status()


def bad_counters(node):
    ring = status(node)["rings"][0]
    return {name: value for part in ("counters", "packets") for name, value in ring[part].items()
            if name.startswith(BAD)}


def identity(node):
    """What must not change when diskhbd applies a new node list."""
    shown = node.run(["ip", "-o", "link", "show", "dev", "dhb0"]).stdout
    reply = status(node)
    return {"interface": shown.split(":")[0], "pid": reply["pid"],
            "incarnation": reply["rings"][0]["incarnation"]}


def check_named(report, nodes, key, node_id):
    for node in nodes:
        seen = status(node)["node_list"]
        report.check(not seen["is_current"] and seen[key] == [node_id],
                     f"{node.name} names another node than n{node_id}: {seen}")
        text = node.run([node.lab.binary("bin/diskhb"), "status"]).stdout
        report.check(f"node {node_id} was {key}" in text and "corosync-cfgtool -R" in text,
                     f"{node.name}: diskhb status does not say what to do:\n{text}")


def check_routes(report, nodes, peer, expected):
    for node in nodes:
        routes = node.run(["ip", "route", "show", "table", "all", "proto", "216"]).stdout
        found = config.ring_address(peer.id) in routes
        report.check(found == expected, f"{node.name}: route to {peer.name} there: {found}")


def ways(node):
    return {other: path["way"] for other, path in paths(node).items()}


def check_lists_differ(report, stream, nodes):
    """diskhbd has n4 in its list, and Corosync has not."""
    stream.run_for(3)
    # One query may cross the reload.
    errors = [node.log_text().count("knet_handle_get_host_status(4)") for node in nodes]
    report.check(max(errors) <= 1, f"errors in Corosync's logs: {errors}")
    for node in nodes:
        expected = {other.id: "network" for other in nodes if other is not node} | {4: "none"}
        report.check(ways(node) == expected, f"{node.name} has the paths {ways(node)}")


def node_list(lab, report):
    others, last = lab.nodes[:3], lab.nodes[3]
    stream = Stream(lab, rate=RATE // 2, size=1024, nodes=others).start()
    settle(lab, stream)
    before = {node.id: (bad_counters(node), identity(node)) for node in others}

    report.step("n4 is taken out of the cluster")
    last.end_process("corosync")
    last.end_process("diskhbd")
    write_conf(lab, others, [1, 2, 3])
    check_named(report, others, "removed", 4)
    others[0].run(["corosync-cfgtool", "-R"])
    wait_until(lambda: all(status(node)["node_list"]["is_current"] for node in others), 30, "diskhbd to follow Corosync", 0.5)
    check_routes(report, others, last, False)
    stream.run_for(3)
    report.step("the ring carries without it")
    cut_for_others(lab, stream, others)

    report.step("n4 is added again")
    write_conf(lab, lab.nodes, [1, 2, 3, 4])
    check_named(report, others, "added", 4)
    reload_diskhbd(others, [1, 2, 3, 4])
    check_routes(report, others, last, True)
    check_lists_differ(report, stream, others)
    others[0].run(["corosync-cfgtool", "-R"])
    last.boot()
    settle(lab, stream)
    for node in others:
        report.check(status(node)["node_list"]["is_current"], f"{node.name}: not current")
        hears = [peer["hears_us"] for peer in status(node)["rings"][0]["peers"]]
        report.check(all(hears), f"{node.name} is not heard by all: {hears}")
        wait_until(lambda: ways(node)[4] == "network", 10, f"{node.name} to know its links to n4", 0.1)
    report.step("cut: the ring carries all four")
    cut_for(lab, stream, "all", 5)

    after = {node.id: (bad_counters(node), identity(node)) for node in others}
    for node in others:
        counts = {name: value - before[node.id][0][name]
                  for name, value in after[node.id][0].items() if value != before[node.id][0][name]}
        report.measured(f"{node.name}: dropped, rejected, lost", counts or 0)
        report.check(not counts, f"{node.name}: {counts}")
        report.check(after[node.id][1] == before[node.id][1],
                     f"{node.name} was restarted: {before[node.id][1]}, {after[node.id][1]}")
    verdict = stream.stop()
    report.check_exact(verdict)
    report.expect_gap(verdict, detection_ms(lab) + 1000)


def cut_for_others(lab, stream, others):
    """Cuts the network, and waits only for the links between the remaining nodes."""
    whole, lab.nodes = lab.nodes, others
    try:
        cut_for(lab, stream, "all", 5)
    finally:
        lab.nodes = whole


run("node_list", node_list, nodes=4)
