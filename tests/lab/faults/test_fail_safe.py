# SPDX-License-Identifier: BSD-3-Clause
"""While diskhbd keeps Corosync off a network that loses packets, it fails on a random node, at a random moment.

    test_fail_safe.py kill|stop|volume|all [ROUNDS]

kill, stop: SIGKILL or SIGSTOP. volume: the node's requests fail, or hang, in turn. ROUNDS of each: 2, or 20
with DISKHB_SOAK=1. The node's kernel must let Corosync through within 1 s, and Corosync must be back on the
network before it loses the token.
"""
import datetime
import random
import signal
import sys
import time

from fault_lab import FaultLab, blocks_a_link, require_paths
from meter import Meter
from sandbox import wait_until
from scenario import SOAK, copy_logs, run, settle, token_ms

LOSS_PERCENT = 5
EXPIRY_MS = 1000
# A ring that has just failed is not trusted at once.
AVOIDS_AGAIN_S = 300


def kill(_lab, node, _number):
    node.end_process("diskhbd", signal.SIGKILL)
    return node.start_diskhbd


def stop(_lab, node, _number):
    node.send_signal("diskhbd", signal.SIGSTOP)
    return lambda: node.send_signal("diskhbd", signal.SIGCONT)


def volume(lab, node, number):
    lab.volume_fault(("eio", "hang")[number % 2], [node])
    return lambda: lab.volume_fault("heal", [node])


BLOWS = {"kill": kill, "stop": stop, "volume": volume}  # each returns its repair


def blocking_node(lab):
    """After a random time, a random one of the nodes that block a link, if n1 is on the ring."""
    time.sleep(random.uniform(0, 3))
    is_avoided = not any(lab.is_connected(lab.nodes[0], 0, peer) for peer in lab.nodes[1:])
    blocking = list(filter(blocks_a_link, lab.nodes))
    return is_avoided and blocking and random.choice(blocking)


def blocked_for_ms(node, since):
    """Until when the node has certainly blocked a link: a query takes time, and is not the product's."""
    certain = since
    while (asked := time.monotonic()) < since + 10 and blocks_a_link(node):
        certain = asked
    return (certain - since) * 1000


def lost_tokens(lab):
    return sum(node.log_text().count("token timed out") for node in lab.nodes)


def play_round(lab, report, meter, name, number):
    """Returns the times until the block was gone and the network link was up, and the standstill."""
    node = wait_until(lambda: blocking_node(lab), AVOIDS_AGAIN_S, "the network of n1 to be avoided")
    report.step(f"{name} on {node.name}, round {number + 1}, at {datetime.datetime.now():%T.%f}")
    lost_before, began = lost_tokens(lab), time.monotonic()
    repair = BLOWS[name](lab, node, number)
    blocked_ms = blocked_for_ms(node, time.monotonic())
    report.check(blocked_ms <= EXPIRY_MS or report.stalls.during(began, time.monotonic()),
                 f"{name}: {node.name} has blocked the network for {blocked_ms:.0f} ms more")
    wait_until(lambda: lab.is_connected(node, 0) and all(lab.is_connected(peer, 0, node) for peer in lab.nodes if peer is not node),
               30, f"the network link of {node.name} to be up at both ends")
    back_ms = (time.monotonic() - began) * 1000
    meter.run_until(began + token_ms(lab) / 1000 + 2)
    end = time.monotonic()
    longest_ms = max((until - since for each in lab.nodes for since, until in meter.pauses(each, began, end)), default=0) * 1000
    # Messages may wait for longer than the token does: back on the faulty network, some must be sent again and again.
    report.check(lost_tokens(lab) == lost_before, f"{name}: the token was lost")
    report.measured("block gone, network link up, longest pause [ms]", f"{blocked_ms:.0f}, {back_ms:.0f}, {longest_ms:.0f}")
    repair()
    return blocked_ms, back_ms, longest_ms


def fail_safe(lab, report):
    require_paths(lab)
    meter = Meter(lab)
    settle(lab)
    lab.lose("n1", LOSS_PERCENT)
    for name in BLOWS if which == "all" else [which]:
        figures = [play_round(lab, report, meter, name, number) for number in range(rounds)]
        report.measured(f"{name}: the highest of each [ms]", ", ".join(f"{max(column):.0f}" for column in zip(*figures)))
    meter.stream.run_for(token_ms(lab) / 1000)
    meter.check_unshaken(report)
    report.check_exact(meter.stream.stop())
    report.measured("logs", copy_logs(lab, report.name))


which = sys.argv[1] if len(sys.argv) > 1 else "all"
rounds = int(sys.argv[2]) if len(sys.argv) > 2 else 20 if SOAK else 2
run(f"faults_fail_safe_{which}", fail_safe, kind=FaultLab, volume="nbd" if which in ("volume", "all") else "file")
