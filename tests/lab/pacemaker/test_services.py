# SPDX-License-Identifier: BSD-3-Clause
"""What must not move a service, as installed, and what is cleaned up after an outage.

    test_services.py 2|3
    test_services.py 2 odd        an interface is taken down; a preferred node boots without its network
    test_services.py 2 bounce     an interface is down only briefly, without a monitor of the address and with one
    test_services.py 3 broken     a node is fenced, and the next one cannot start its service
    test_services.py 2 crash      each process is killed during an outage, in which a start has failed
    test_services.py 2 removal    diskhb is removed while a node still counts as cut off
"""
import os
import signal
import sys
import time

import systemd
from fault_lab import ECHO_STREAM
from plain_lab import diskhb
from sandbox import wait_until
from scenario import run, settle
from service_lab import RESOURCE, ServiceLab, wait_status

WAIT_S = 11  # longer than token + consensus
NEEDS_FOLDER = ('<primitive id="late" class="ocf" provider="heartbeat" type="Dummy"><instance_attributes id="late-p">'
                '<nvpair id="late-s" name="state" value="/run/late/state"/></instance_attributes></primitive>')


def restart_daemons(node):
    node.run(["sh", "-c", "systemctl restart diskhb-watch; systemctl restart diskhbd"])
    time.sleep(4)


def agent_files(node):
    return [name for name in os.listdir(node.holder.path("/run/resource-agents")) if name.startswith("diskhb")]


def prefer_active(lab, services="close"):
    """With "stay", the ring carries a node without network for as long as the test needs."""
    lab.create("constraints", f'<rsc_location id="home" rsc="{RESOURCE}" node="{lab.active().name}" score="50"/>')
    lab.set_up()
    for node in lab.nodes:
        node.run(["sh", "-ec", f"""sed -i 's/^services = .*/services = "{services}"/' /etc/diskhb/diskhb.toml; systemctl reload diskhbd"""])
    wait_status(lab.active(), "^protected" if services == "close" else "^protected|^degraded")
    settle(lab)
    return lab.active(), lab.passive()


def expect(lab, report, moves, what, fenced=()):
    report.step(what)
    report.check(len(lab.places) == 1 + moves and lab.fenced == list(fenced), f"{what}: the address was on {lab.places}; fenced: {lab.fenced}")


def odd(lab, report):
    first, second = prefer_active(lab)
    first.run(["ip", "link", "set", "eth0", "down"])
    wait_until(lambda: lab.active() is second and lab.is_served() and lab.fenced, 60, "the address to be on the other node alone")
    lab.drop(first.name, "")
    first.run(["ip", "link", "set", "eth0", "up"])
    expect(lab, report, 1, "an interface that is taken down", [first.name])
    lab.boot(first)
    lab.pacemaker.start_on(first)
    time.sleep(25)
    report.check(not first.is_quorate() and lab.is_served(), f"{first.name} has joined without its network")
    expect(lab, report, 1, "a boot behind a dead port", [first.name])
    lab.stop_dropping()
    lab.wait_whole(60)


def failed_starts(lab, resource):
    return sum(name.startswith(f"{resource}_start") for name, _ in lab.pacemaker.failures())


def set_monitor(node, interval):
    node.run(["cibadmin", "--modify", "--xml-text", f'<op id="{RESOURCE}-m" interval="{interval}"/>'])
    node.run(["crm_resource", "--wait"])


def bounce(lab, report):
    def take_down(wait):
        home.run(["ip", "link", "set", "eth0", "down"])
        wait()
        home.run(["sh", "-ec", f"ip link set eth0 up; ip route add default via {lab.gateway}"])

    def has_address(node):
        return lab.address in node.run(["ip", "-brief", "address"]).stdout

    home, other = prefer_active(lab, "stay")
    set_monitor(home, "1h")
    take_down(lambda: time.sleep(2))
    time.sleep(WAIT_S)
    report.check_law(has_address(home), "an outage that Pacemaker has not noticed has cost the address")
    expect(lab, report, 0, "an outage between two monitors")
    set_monitor(home, "1s")
    take_down(lambda: wait_until(lambda: has_address(other), 30, "the failed monitor to move the address"))
    wait_status(home, f"^degraded.*{RESOURCE} is banned or blocked on {home.name}", 90)
    time.sleep(WAIT_S)
    expect(lab, report, 1, "an outage with a monitor")
    lab.switch_off(other)
    wait_until(lambda: has_address(home) and lab.active() is home and lab.is_served(), 90, "the failed start to be forgotten", 1)
    wait_until(lambda: f"cleaned up the failures of {RESOURCE}" in " ".join(diskhb(home, "history").stdout.split()), 30,
               "the cleanup in the history", 1)
    expect(lab, report, 2, "the death of the other node", [other.name])


def broken(lab, report):
    home, spare = prefer_active(lab)
    last = next(node for node in lab.nodes if node not in (home, spare))
    for node in (home, last):
        node.run(["mkdir", "/run/late"])
    lab.create("resources", NEEDS_FOLDER.replace("</primitive>", '<meta_attributes id="late-m">'
                                                 '<nvpair id="late-r" name="target-role" value="Stopped"/></meta_attributes></primitive>'))
    for node, score in ((home, 300), (spare, 200)):
        lab.create("constraints", f'<rsc_location id="late-{node.name}" rsc="late" node="{node.name}" score="{score}"/>')
    home.run(["crm_resource", "--resource", "late", "--meta", "--delete-parameter", "target-role"])
    wait_until(lambda: lab.pacemaker.where("late") == [home.name], 30, "the service", 1)
    before = lab.pacemaker.starts("late")
    lab.cut(home.name)
    wait_until(lambda: lab.fenced and lab.pacemaker.where("late") == [last.name], 90, "the service on the last node", 1)
    time.sleep(2 * WAIT_S)
    starts = lab.pacemaker.starts("late") - before
    report.check(starts == 2 and failed_starts(lab, "late") == 1, f"the broken node was tried again: {starts} starts")
    expect(lab, report, 1, "a failover past a broken node", [home.name])


def crash_all(lab, nodes):
    for node in nodes:
        for _ in range(2):
            os.kill(*systemd.attributes_pids(lab, node), signal.SIGKILL)
            time.sleep(1)
            wait_until(lambda node=node: systemd.attributes_pids(lab, node), 20, "a new process of the unit", 0.5)
        lab.kill(node, "watch --serve|sbin/diskhbd")
        wait_until(lambda node=node: "diskhbd.sock" not in node.run(["ss", "-Hlx"]).stdout, 10, "its last thread, as systemd does")
        node.run(["sh", "-c", "rm /run/diskhbd.pid /run/diskhb-watch.pid; systemctl start diskhbd diskhb-watch"])
        time.sleep(4)


def crash(lab, report):
    home, _ = prefer_active(lab, "stay")
    lab.create("resources", NEEDS_FOLDER.replace("late", "early"))
    wait_until(lambda: failed_starts(lab, "early") == 2, 30, "two failed starts", 1)
    time.sleep(4)
    lab.cut(home.name)
    wait_until(lambda: lab.pacemaker.attributes("diskhb-verdict").get(home.name) == "network-lost", 60, "the outage", 1)
    lab.create("resources", NEEDS_FOLDER)
    wait_until(lambda: failed_starts(lab, "late") == 2, 30, "two failed starts in the outage", 1)
    time.sleep(4)  # a process without a memory would take them for older ones
    crash_all(lab, lab.nodes)
    expect(lab, report, 0, "kill -9 of each process")
    wait_until(lambda: lab.pacemaker.attributes("diskhb-verdict").get(home.name) == "network-lost", 15, "the attributes to go on", 1)
    for node in lab.nodes:
        node.run(["mkdir", "/run/early", "/run/late"])
    lab.heal()
    wait_until(lambda: lab.pacemaker.where("late"), 40, "the failed start of the outage to be forgotten", 1)
    time.sleep(WAIT_S + 2)
    report.check(failed_starts(lab, "early") == 2, "a failure from before the outage was cleaned up")
    report.check(failed_starts(lab, "late") == 1, "the failure on the node that had its network was cleaned up")
    expect(lab, report, 0, "the repair")


def removal(lab, report):
    home, _ = prefer_active(lab, "stay")
    lab.cut(home.name)
    wait_until(lambda: lab.pacemaker.attributes("diskhb-cut-off")[home.name] == "1", 40, "the mark", 0.5)
    lab.heal()
    wait_until(lambda: diskhb(home, "setup", "--remove").returncode == 0, 20, "the removal to be safe", 1)
    report.check(lab.pacemaker.attributes("diskhb-cut-off")[home.name] == "1", "the mark has gone too early for this test")
    for node in lab.nodes:
        done = diskhb(node, "setup", "--remove", "--apply")
        report.check(done.returncode == 0, done.stdout + done.stderr)
    wait_until(lambda: "1" not in lab.pacemaker.attributes("diskhb-cut-off").values(), 90, "the mark to go", 1)
    wait_until(lambda: not agent_files(home), 60, "the agent's files to go", 1)
    report.check(not any("diskhb/ring" in line for line in lab.processes(home).values()), "the agent has left a process")
    expect(lab, report, 0, "the removal")


def disturb(lab, report, home):
    drill = diskhb(home, "drill")
    report.check(drill.returncode == 0 and "packets duplicated" in drill.stdout, drill.stdout + drill.stderr)
    restart_daemons(home)
    lab.cut(home.name)
    time.sleep(2.5)
    lab.heal()
    time.sleep(6)
    expect(lab, report, 0, "the set-up, a drill, restarts and a short outage")
    if len(lab.nodes) == 2:
        return
    lab.lose(home.name, 5)
    wait_status(home, r"loses packets between [^;]*\(\d+ %\)", 60)
    time.sleep(WAIT_S)
    lab.stop_dropping()
    lab.hub_run(["tc", "qdisc", "add", "dev", f"port{home.id}", "root", "tbf", "rate", "20mbit", "burst", "32kb", "latency", "80ms"])
    uploads = [lab.hub_popen([ECHO_STREAM, lab.address, "100000"]) for _ in range(8)]
    time.sleep(2 * WAIT_S)
    report.check(all(each.poll() is None for each in uploads), "an upload has broken")
    for each in uploads:
        each.terminate()
    lab.hub_run(["tc", "qdisc", "delete", "dev", f"port{home.id}", "root"])
    expect(lab, report, 0, "light loss, and a full port with its delay")


def body(lab, report):
    lab.active().start_process("echo", [ECHO_STREAM])
    home, _ = prefer_active(lab)
    connection = lab.hub_popen([ECHO_STREAM, lab.address])
    disturb(lab, report, home)
    report.check(connection.poll() is None, "the client's connection has broken")
    wait_status(home, "^protected", 150)
    for node in lab.nodes:
        done = diskhb(node, "setup", "--remove", "--apply")
        report.check(done.returncode == 0, done.stdout + done.stderr)
    report.check("diskhb" not in home.run(["cibadmin", "--query", "--scope", "constraints"]).stdout, "a rule is left")
    wait_until(lambda: not os.path.exists(home.holder.path("/run/diskhb-attributes")), 10, "the unit to end")
    report.check(not agent_files(home), f"the agent has left {agent_files(home)}")
    expect(lab, report, 0, "the removal")


run("_".join(["services", *sys.argv[1:]]),
    {"odd": odd, "bounce": bounce, "broken": broken, "crash": crash, "removal": removal}.get(sys.argv[-1], body),
    kind=ServiceLab, nodes=int(sys.argv[1]))
