# SPDX-License-Identifier: BSD-3-Clause
"""max_on_ring_s: a node that alone has lost its network leaves the cluster after that time, and returns
with its network. If all have lost it, no node leaves. A new Corosync without network does not join."""
import signal
import time

from fault_lab import FaultLab, causes, require_paths
from meter import Meter
from quorum_scenario import FORMING_MS, detection_ms, patience_s
from scenario import detection_ms as link_detection_ms
from scenario import run, settle, token_ms, wait_link

LIMIT_S = 10


def time_limit(lab, report):
    require_paths(lab)
    for has_hung in (True, False):
        restart_without_network(lab, report, has_hung)
    meter = Meter(lab)
    lonely, *others = lab.nodes
    leaves_ms = link_detection_ms(lab) + LIMIT_S * 1000 + detection_ms(lab) + FORMING_MS
    settle(lab)

    report.step("the whole network is cut")
    lab.cut("all")
    meter.stream.run_for(leaves_ms / 1000 + 3)
    meter.check_unshaken(report)
    lab.heal()
    settle(lab)

    report.step(f"{lonely.name} is cut off")
    since = time.monotonic()
    lab.cut(lonely.name)
    left = meter.watch.wait(others[0], lambda state: lonely.id not in state.members, since * 1e9, patience_s(leaves_ms),
                            f"a membership without {lonely.name}")
    report.expect_within(f"{lonely.name} has left after", left.at_ns / 1e6 - since * 1000, leaves_ms)
    meter.stream.run_for(LIMIT_S + 5)
    last_pause_s = [begin for begin, end in meter.pauses(others[0], since, time.monotonic()) if end - begin > 1][-1] - since
    report.check(last_pause_s >= LIMIT_S - 1, f"the ring stopped carrying after only {last_pause_s:.1f} s")
    report.check("time_limit" in causes(lab.nodes), f"the causes are {causes(lab.nodes)}")
    report.check(not lonely.is_quorate(), f"{lonely.name} is quorate")
    for node in others:
        report.check_law(meter.kept_quorum(node, since), f"{node.name} lost quorum")
        report.check(meter.new_memberships(node) == 1, f"{node.name} has entered more than one membership")

    report.step("the network is back")
    lab.heal()
    lab.wait_whole(90)


def restart_without_network(lab, report, has_hung):
    lonely = lab.nodes[0]
    settle(lab)
    report.step(f"{lonely.name} is cut off, and its Corosync restarts at once")
    lab.cut(lonely.name)
    wait_link(lab, 0, False, 20, [lonely])
    if has_hung:  # so that a call of diskhbd still waits when the new Corosync is there
        lonely.send_signal("corosync", signal.SIGSTOP)
        time.sleep(0.5)
    lonely.end_process("corosync", signal.SIGKILL if has_hung else signal.SIGTERM)
    lonely.start_corosync()
    until = time.monotonic() + 4 * token_ms(lab) / 1000
    while time.monotonic() < until:
        report.check_law(not lonely.is_quorate(), f"{lonely.name} has joined, although it would have to leave")
        time.sleep(0.5)
    report.check("time_limit" in causes(lab.nodes), f"the causes are {causes(lab.nodes)}")
    lab.heal()
    lab.wait_whole(90)


run("faults_time_limit", time_limit, kind=FaultLab, path_keys=f"max_on_ring_s = {LIMIT_S}\n")
