# SPDX-License-Identifier: BSD-3-Clause
"""With DISKHB_NEWEST_AGENTS=1, Pacemaker runs an IPaddr2 whose monitor fails without a carrier, as it does from
resource-agents 4.17 on. The cluster has no diskhb, and the NIC carries only the address."""
import os
import pathlib

from installed import DefaultLab
from pacemaker import Pacemaker
from sandbox import wait_until
from scenario import run

AGENT = pathlib.Path("/usr/lib/ocf/resource.d/heartbeat/IPaddr2")
OCF_ERR_INSTALLED = 5


def body(lab, report):
    of_the_host = AGENT.read_bytes()
    pacemaker = Pacemaker(lab)
    report.step("resource-agents " + pathlib.Path(pacemaker.newest_agents, "version").read_text("ascii").strip())
    lab.add_second_network()
    pacemaker.start()
    pacemaker.configure("property stonith-enabled=false",
                        "primitive vip ocf:heartbeat:IPaddr2 params ip=10.77.2.100 cidr_netmask=24 op monitor interval=1s")
    holder = lab.node(wait_until(lambda: pacemaker.where("vip"), 60, "the address", 0.5)[0])
    pacemaker.wait_idle()
    report.check(not pacemaker.failures(), "an action has failed with the carrier")

    report.step(f"{holder.name} loses the carrier")
    lab.hub_run(["ip", "link", "set", f"port{holder.id}b", "down"])
    failures = wait_until(pacemaker.failures, 30, "a failed monitor", 0.5)
    codes = {action: code for action, (code, _) in failures.items()}
    report.check(codes == {("vip_monitor_1000", holder.name): OCF_ERR_INSTALLED}, f"these actions have failed: {failures}")
    report.check(AGENT.read_bytes() == of_the_host, "the host's own agent has changed")


os.environ["DISKHB_NEWEST_AGENTS"] = "1"
run("newest_agents", body, kind=DefaultLab, nodes=2)
