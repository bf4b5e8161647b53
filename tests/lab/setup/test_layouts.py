# SPDX-License-Identifier: BSD-3-Clause
"""The layouts of two-sites.md, set up by its commands on a cluster with Corosync's defaults.

    test_layouts.py luns      two LUNs: the network and one array fail in either order; replace, drop and add a LUN
    test_layouts.py third     two LUNs get a tie-breaker only on a third; the check tells a cluster that has it on one, and its fix works
    test_layouts.py sites     wrong volumes; a tie-breaker at a third site; a stopped copy; a lost site beside the control
    test_layouts.py arrays    the arrays copy, and a virtual IP leaves a cut node
    test_layouts.py rooms     the same with two LUNs; then a node and an array stop together
"""
import os
import re
import signal
import sys
import time

import config
from fault_lab import ECHO_STREAM, wait_for_receipts
from installed import DefaultLab, DefaultSites
from living import add_volume
from meter import Meter
from plain_lab import CONF, PlainLab, diskhb, install_programs
from sandbox import wait_until
from scenario import run, settle
from service_lab import ServiceLab, wait_status


def set_up(lab, report, words, expected="protected: ", nodes=None):
    """Types the command on each node. The last one has the result."""
    for node in nodes or lab.nodes:
        done = diskhb(node, "setup", *words, "--apply")
    said = " ".join((done.stdout + done.stderr).split())
    report.step(f"setup {' '.join(words)}: {said}")
    report.check(expected in said and "not protected" not in said, f"the set-up does not say '{expected}'")


def kill_all(lab, node, command):
    for pid in (pid for pid, line in PlainLab.processes(lab, node).items() if command in line):
        node.run(["kill", "-KILL", str(pid)], check=False)


def interrupt(lab, words, sign):
    """Kills all set-up processes as soon as diskhb.toml has this text."""
    last = lab.nodes[-1]
    for node in lab.nodes[:-1]:
        diskhb(node, "setup", *words, "--apply")
    last.start_process("setup", ["diskhb", "setup", *words, "--apply"])
    wait_until(lambda: sign in last.log_text("/etc/diskhb/diskhb.toml"), 120, "the set-up to write diskhb.toml", 0.01)
    for node in lab.nodes:
        kill_all(lab, node, "diskhb setup")


def pause_ms(meter, fault, seconds):
    began = time.monotonic()
    fault()
    meter.run_until(began + seconds + 1)
    return meter.longest_s(meter.lab.nodes[0], began, began + seconds) * 1000


def expect_pause(report, meter, what, fault, most_ms):
    began = time.monotonic()
    report.expect_within(f"{what}: longest pause", pause_ms(meter, fault, 10), most_ms, began)


def check_removal(lab, report, before):
    set_up(lab, report, ["--remove"], "removed from all nodes")
    after = [node.log_text(CONF) for node in lab.nodes]
    report.check(after == before, f"the removal has not restored corosync.conf: {after}")


def options(names):
    return [word for name in names for word in ("--volume", f"/run/{name}")]


def luns(lab, report):
    first, second = lab.nodes
    before = [node.log_text(CONF) for node in lab.nodes]
    install_programs(lab)
    array, *_ = (add_volume(lab, name, "nbd" if name == "a" else "file") for name in "abcd")
    meter = Meter(lab)
    set_up(lab, report, options("aa"), "named twice")
    set_up(lab, report, options("ab"))
    set_up(lab, report, options("ab"), "Nothing was changed")
    second.start_process("echo", [ECHO_STREAM])
    wait_for_receipts(lab)
    settle(lab, meter.stream)
    first.start_process("echo", [ECHO_STREAM, config.network_address(second.id)])
    expect_pause(report, meter, "5 % loss", lambda: lab.lose(first.name, 5), 300)
    lab.stop_dropping()
    expect_pause(report, meter, "a cut", lambda: lab.cut(first.name), 300)
    set_up(lab, report, options("cb"), "depend on the ring")
    meter.check_unshaken(report)
    meter.stream.stop()
    # knet gives the first ring up only after the token timeout, so Corosync confirms its membership.
    meter = Meter(lab)
    expect_pause(report, meter, "then an array", lambda: array("hang"), 4500)
    verdict = meter.stream.stop()
    report.check(verdict["members_left"] + verdict["quorum_losses"] + verdict["lost"] == 0, f"the second ring came too late: {verdict}")
    meter = Meter(lab)
    lab.heal()
    settle(lab, meter.stream)
    expect_pause(report, meter, "a cut after the array", lambda: lab.cut(first.name), 300)
    report.check(first.is_up("echo"), "a connection between the nodes has hung")
    lab.heal()
    array("heal")
    array("eio")
    wait_until(lambda: diskhb(first, "check", "--ring-idle").returncode == 0, 120, "the network", 2)
    set_up(lab, report, options("cb"))
    set_up(lab, report, ["--remove", *options("c")])
    set_up(lab, report, ["--remove", *options("b")], "has the only ring")
    interrupt(lab, options("bd"), "/run/d")
    set_up(lab, report, options("bd"))
    check_removal(lab, report, before)
    meter.check_unshaken(report)


def third(lab, report):
    first, second = lab.nodes
    install_programs(lab)
    array, *_ = (add_volume(lab, name, "nbd" if name == "a" else "file") for name in "abc")
    set_up(lab, report, [*options("ab"), "--quorum=tie-breaker"], "--quorum-volume", [first])
    report.check(diskhb(first, "info", "/run/a").returncode != 0, "the refused set-up has formatted a volume")
    set_up(lab, report, [*options("a"), "--quorum=tie-breaker"])
    set_up(lab, report, options("ab"), "the quorum disk lies only on /run/a")
    set_up(lab, report, [], "Nothing was changed", [first])
    told = " ".join(diskhb(second, "check").stdout.split())
    fixes = re.findall(r"diskhb setup (.*?) --apply", told.partition("the quorum disk lies only on /run/a")[2])
    report.check(len(fixes) == 2, f"the check does not name the quorum disk in one room: {told}")
    for fix in fixes:
        set_up(lab, report, fix.replace("/dev/disk/by-id/THIRD-LUN", "/run/c").split())
    told = diskhb(second, "check")
    report.check(told.returncode == 0 and "lies only" not in told.stdout, f"the fix has not worked: {told.stdout}")
    array("hang")
    first.end_process("corosync", signal.SIGKILL)
    kill_all(lab, first, "diskhb-quorumd")
    wait_until(lambda: second.members() == [second.id] and second.is_quorate(), 45, "the second room to have quorum alone")
    array("heal")


def lose_site_ms(lab):
    def send(number):
        for node in lab.nodes_of(1):
            node.send_signal("corosync", number)
    meter = Meter(lab, nodes=lab.nodes_of(0))
    lab.witnesses.remove(meter.watch)  # frozen nodes keep their quorum
    took_ms = pause_ms(meter, lambda: send(signal.SIGSTOP), 16)
    meter.stream.stop()
    send(signal.SIGCONT)
    lab.wait_whole(60)
    return took_ms


def sites(lab, report):
    first, last = lab.nodes[0], lab.nodes[-1]
    before = [node.log_text(CONF) for node in lab.nodes]
    control_ms = lose_site_ms(lab)
    install_programs(lab)
    words = lab.name_volumes()[1:-1]
    add_volume(lab, "third", "file")
    set_up(lab, report, [*words[:-1], "/run/none"], "map the volume", [first])
    set_up(lab, report, [*words, "--quorum=last-man-standing"], "--quorum-volume", [first])
    first.run(["sh", "-ec", f"truncate -s 32M {lab.dir}/used; mkswap {lab.dir}/used"])
    set_up(lab, report, [*words[:3], f"{lab.dir}/used", *words[4:]], "name an empty volume", [first])
    set_up(lab, report, [*words[:3], words[5], words[4], words[3]], "--copy-to and --receive are swapped", [first])
    first.run(["diskhb", "format", words[1], "--cluster", config.CLUSTER, "--seal"])  # as a run that ended before the copy
    set_up(lab, report, words, "is ready", lab.nodes[:-1])
    set_up(lab, report, [*words[:3], words[5], words[4], words[3], "--seconds", "0"], f"of {last.name} are swapped", [last])
    report.check(not any(os.path.exists(node.holder.path("/etc/diskhb/diskhb.toml")) for node in lab.nodes), "a file was written")
    interrupt(lab, words, "shared_with")
    set_up(lab, report, words)
    set_up(lab, report, words, "Nothing was changed", [first])
    report.check("token" not in first.log_text(CONF), "the set-up has changed the token")
    report.measured("a site stops, without diskhb [ms]", round(control_ms))
    report.expect_within("with diskhb", lose_site_ms(lab), control_ms + 500)
    meter = Meter(lab)
    set_up(lab, report, [*words, "--quorum=tie-breaker", "--quorum-volume", "/run/third"])
    last.run(["systemctl", "disable", "diskhb-copyd"])
    wait_status(first, f"^degraded: {last.name}: diskhb-copyd is not set to start")
    last.run(["systemctl", "stop", "diskhb-copyd"])
    wait_status(first, f"^not protected: {last.name}: the copy to the other site has stopped")
    diskhb(last, "setup", "--apply")
    wait_status(first, "^protected")
    settle(lab, meter.stream)
    expect_pause(report, meter, "5 % loss", lambda: lab.lose(first.name, 5), 500)
    lab.stop_dropping()
    expect_pause(report, meter, "the sites are cut apart", lambda: lab.cut("n1,n2|n3,n4"), 500)
    lab.heal()
    wait_until(lambda: diskhb(first, "check", "--ring-idle").returncode == 0, 120, "the network", 2)
    check_removal(lab, report, before)
    meter.check_unshaken(report)


class MirroredSites(DefaultSites):
    """The arrays copy at once: a site's copy is the other site's send volume."""
    def name_volumes(self):
        for array, other in zip(self.arrays, reversed(self.arrays)):
            array.copy = other.send
        return [word.replace("/run/remote", "storage") for word in super().name_volumes()]


class ServiceSites(ServiceLab, MirroredSites):
    pass


def arrays(lab, report):
    lab.set_up()
    home, other = lab.active(), lab.passive()
    wait_status(home, "^protected")
    settle(lab)
    began = time.time()
    lab.cut(home.name)
    wait_until(lambda: lab.active() is other and lab.is_served(), 30, "the address to leave the cut node")
    report.measured("without service [s]", f"{lab.unserved_s(began):.1f}")
    report.check(not lab.fenced, f"fenced: {lab.fenced}")


class ServiceRooms(ServiceLab):
    array = None

    def name_volumes(self):
        self.array = add_volume(self, "a", "nbd")
        add_volume(self, "b", "file")
        return ["setup", *options("ab"), "--apply"]


def rooms(lab, report):
    arrays(lab, report)
    lab.heal()
    settle(lab)
    timers = lab.nodes[0].cmap("runtime.config.totem.")
    meter = Meter(lab, nodes=lab.nodes[:1])
    took_ms = pause_ms(meter, lambda: (lab.switch_off(lab.nodes[1]), lab.array("hang")), 14)
    report.expect_within("a room is lost", took_ms, sum(timers[f"runtime.config.totem.{key}"] for key in ("token", "consensus")) + 500)


if sys.argv[1] == "rooms":
    run("layouts_rooms", rooms, kind=ServiceRooms, nodes=2)
elif sys.argv[1] == "arrays":
    run("layouts_arrays", arrays, kind=ServiceSites, nodes=2)
elif sys.argv[1] == "third":
    run("layouts_third", third, kind=DefaultLab, nodes=2)
elif sys.argv[1] == "luns":
    run("layouts_luns", luns, kind=DefaultLab, nodes=2)
else:
    run("layouts_sites", sites, kind=DefaultSites, nodes=4)
