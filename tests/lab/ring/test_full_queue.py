# SPDX-License-Identifier: BSD-3-Clause
"""Large messages keep Corosync's send queue full. That is no sync phase: diskhb-watch must still get its answers."""
from sandbox import wait_until
from scenario import run
from stream import Stream

LOG = "/var/log/diskhb-watch.log"


def scenario(lab, report):
    program = lab.binary("bin/diskhb")
    for node in lab.nodes:
        node.start_process("diskhb-watch", [program, "watch", "--serve"])
    wait_until(lambda: all(node.log_text(LOG) for node in lab.nodes), 30, "diskhb-watch to report")
    stream = Stream(lab, size=100_000, flood=True, drain_seconds=20).start()
    stream.run_for(15)
    verdict = stream.stop()
    report.check(verdict["try_again"] > 0, "the queue was never full, so this test shows nothing")
    report.check_unshaken(verdict)
    for node in lab.nodes:
        report.check("corosync-silent" not in node.log_text(LOG), f"{node.name} takes a busy Corosync for silent")


run("full_queue", scenario, nodes=3, timers={"token": 5000})
