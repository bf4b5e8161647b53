# SPDX-License-Identifier: BSD-3-Clause
"""Under Pacemaker, a file without the key `services` acts as "close": also before Pacemaker has started, and for a client."""
from sandbox import wait_until
from scenario import run
from service_lab import ServiceLab, wait_status

MARK = "/var/lib/diskhb/manager"
WITHOUT_KEY = "sed -i '/^services/d' /etc/diskhb/diskhb.toml; systemctl restart diskhbd"


def await_rule(node, rule):
    wait_until(lambda: node.daemon_status().get("paths", {}).get("services", {}).get("rule") == rule, 10, f"the rule {rule!r} on {node.name}")


def body(lab, report):
    lab.set_up(say=lambda _: None)
    for node in lab.nodes:
        node.run(["sh", "-ec", WITHOUT_KEY])
        await_rule(node, "close")
        wait_status(node, "^protected", 60)

    report.step("a virtual IP on another node is enough")
    passive = lab.passive()
    passive.end_process("pacemakerd", timeout_s=120)
    passive.run(["sh", "-ec", f"mv {MARK} /run/mark; systemctl restart diskhbd"])
    await_rule(passive, "close")

    report.step("diskhbd starts before Pacemaker, and hears no other node")
    others = [node for node in lab.nodes if node is not passive]
    for node in others:
        node.run(["systemctl", "stop", "diskhbd"])
    passive.run(["systemctl", "restart", "diskhbd"])
    await_rule(passive, "")
    passive.run(["sh", "-ec", f"mv /run/mark {MARK}; systemctl restart diskhbd"])
    await_rule(passive, "close")
    passive.run(["sh", "-ec", f"rm {MARK}; systemctl restart diskhbd"])
    await_rule(passive, "")
    lab.pacemaker.start_on(passive)
    await_rule(passive, "close")
    for node in others:
        node.run(["systemctl", "start", "diskhbd"])
    wait_until(lab.pacemaker.all_online, 60, "all nodes", 0.5)
    for node in lab.nodes:
        wait_status(node, "^protected", 60)

    report.step("the cable of the active node is pulled")
    lab.pacemaker.wait_idle()
    active = lab.active()
    lab.cut(active.name)
    wait_until(lambda: lab.active() is not active and lab.is_served(), 60, "a failover", 0.5)
    report.check_law(lab.fenced == [active.name], f"fenced: {lab.fenced}")


run("missing_key", body, kind=ServiceLab, nodes=3)
