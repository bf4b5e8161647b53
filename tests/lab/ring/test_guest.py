# SPDX-License-Identifier: BSD-3-Clause
"""Upper bounds for the I/O of three nodes on the ring: idle, busy, flooded, and with max_iops."""
import time

import cost
from scenario import run, wait_link
from stream import Stream

SECONDS = 4
MAX_IOPS = 200
# The budget saves up for 20 ms, and the counters are not read at one instant.
MARGIN = 1.05


def check_at_most(report, what, value, most):
    report.measured(what, f"{value:.0f}")
    report.check(0 < value <= most, f"{what}: {value:.0f}; the limit is {most:.0f}")


def rates_of_stream(lab, report, **options):
    stream = Stream(lab, **options).start()
    found = cost.rates(lab.nodes, lambda: stream.run_for(SECONDS))
    report.check_undisturbed(stream.stop())
    return found


def guest(lab, report):
    lab.cut("all")
    wait_link(lab, 0, False, 30)
    # A busy machine delays the token, which then keeps the nodes polling. So the quietest interval counts.
    idle = min(cost.rates(lab.nodes, lambda: time.sleep(2))["reads"] for _ in range(3))
    check_at_most(report, "idle: reads/s", idle, 100)
    busy = rates_of_stream(lab, report, rate=100)
    check_at_most(report, "100 messages/s each: reads/s", busy["reads"], 2000)
    # A message shares its table block with the token.
    check_at_most(report, "100 messages/s each: table blocks/s", busy["table_writes"], busy["tokens"] + 100)
    check_at_most(report, "flood: polls/s that find nothing", rates_of_stream(lab, report, flood=True)["empty_polls"], 2000)

    report.step(f"max_iops = {MAX_IOPS}")
    lab.ring_options += f"max_iops = {MAX_IOPS}\n"
    lab.write_configs()
    for node in lab.nodes:
        node.end_process("diskhbd")
        node.start_diskhbd()
        time.sleep(1)
    limited = rates_of_stream(lab, report, rate=100)
    check_at_most(report, "with max_iops: reads and writes/s", limited["reads"] + limited["writes"], MARGIN * MAX_IOPS)


run("guest", guest, nodes=3, ring_options="peers = true\n")
