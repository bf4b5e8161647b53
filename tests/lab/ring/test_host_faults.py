# SPDX-License-Identifier: BSD-3-Clause
"""The host of node 1 is half broken while the ring carries the cluster. programs/host_faults.cpp
stands in for its kernel.

    test_host_faults.py slewed_clock | hung_driver
"""
import json
import os
import pathlib
import re
import socket
import sys
import threading
import time

import peers
from sandbox import wait_until
from scenario import RATE, run, wait_link
from stream import Stream
from tcp_stream import TcpStreams

# The default of chrony's maxslewrate.
SLEW_PPM = 83_333
WATCHDOG_S = 4
LOG = "/var/log/diskhbd.log"


class Watchdog:
    """Receives the notifications of a daemon, as systemd does."""

    def __init__(self, path):
        self.environment = {"NOTIFY_SOCKET": path, "WATCHDOG_USEC": WATCHDOG_S * 1_000_000}
        self._fed = []
        listener = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        listener.bind(path)
        threading.Thread(target=self._listen, args=(listener,), daemon=True).start()

    def _listen(self, listener):
        while True:
            if b"WATCHDOG=1" in listener.recv(4096):
                self._fed.append(time.monotonic())

    def longest_silence_s(self, since):
        times = [since, *(at for at in self._fed if at > since), time.monotonic()]
        return max(later - earlier for earlier, later in zip(times, times[1:]))


def restart_with(lab, **environment):
    """Restarts diskhbd on node 1 with the library and these variables."""
    node = lab.nodes[0]
    node.end_process("diskhbd")
    environment["LD_PRELOAD"] = lab.binary("tests/lab/libhost_faults.so")
    environment["ASAN_OPTIONS"] = "verify_asan_link_order=0"
    node.start_diskhbd(["env", *(f"{name}={value}" for name, value in environment.items())])
    lab.wait_whole(60)
    return node


def expired(lab):
    """Number of frames on all nodes that were dropped because they seemed too old."""
    return sum(counters["dropped_expired_send"] + counters["dropped_expired_receive"]
               for counters in (node.ring_counters() for node in lab.nodes))


def slewed_clock(lab, report):
    for ppm in (SLEW_PPM, -SLEW_PPM):
        report.step(f"the clock of n1 is slewed by {ppm} ppm")
        restart_with(lab, FAULT_SLEW_PPM=ppm)
        lab.cut("all")
        wait_link(lab, 0, False, 30)
        stream = Stream(lab, rate=RATE, size=256).start()
        before = expired(lab)
        stream.run_for(8)
        dropped = expired(lab) - before
        verdict = stream.stop()
        report.measured("frames dropped as expired", dropped)
        report.check(dropped == 0, f"{dropped} frames were dropped as expired")
        report.check_undisturbed(verdict)
        lab.heal()
        wait_link(lab, 0, True, 30)


def check_status_in_stall(node, report):
    ring = node.ring_status()
    report.check(ring["interface_up"] and "has not answered a netlink request" in ring.get("interface_error", ""),
                 f"the status does not show the stall: {ring}")
    verdict = json.loads(peers.diskhb(node, "verdict", "--json").stdout)["verdict"]
    report.check(verdict == "network-lost", f"the verdict is {verdict}")


def hung_driver(lab, report):
    watchdog = Watchdog(os.path.join(lab.dir, "notify"))
    rtnl, loop = (pathlib.Path(lab.dir, name) for name in ("rtnl", "loop"))
    node = restart_with(lab, FAULT_RTNL_FILE=rtnl, FAULT_LOOP_FILE=loop, **watchdog.environment)
    report.check("the rings inherit PR_SET_IO_FLUSHER" in node.log_text(LOG),
                 "with peers, the threads of the ring lack PR_SET_IO_FLUSHER")
    peers.add_ipv6(lab)
    connections = TcpStreams(lab, peers.addresses_of)
    stream = Stream(lab, rate=RATE, size=256).start()
    lab.cut("all")
    wait_link(lab, 0, False, 30)
    peers.wait_way(lab, "ring")

    report.step("a driver of n1 holds the RTNL mutex")
    began = time.monotonic()
    rtnl.touch()
    stream.run_for(2 * WATCHDOG_S)
    silence_s = watchdog.longest_silence_s(began)
    report.measured("longest time without WATCHDOG=1 [s]", f"{silence_s:.1f}")
    report.check(silence_s < WATCHDOG_S, "systemd would have killed a ring that works")
    check_status_in_stall(node, report)
    peers.wait_flowing(connections)

    report.step("the network returns, and then the mutex")
    lab.heal()
    wait_until(lambda: all(path["network_answers"] for path in peers.paths(node)), 30, "replies over the network")
    rtnl.unlink()
    wait_until(lambda: "interface_error" not in node.ring_status(), 10, "the end of the stall")
    peers.wait_way(lab, "network")
    peers.wait_flowing(connections)
    # They have expired during the stall; diskhbd removes them in its next round of upkeep.
    # Only the last resort for knet's packets stays.
    wait_until(lambda: all(line.startswith("default dev dhb0 table 217002 ") for line in
                           node.run(["ip", "route", "show", "table", "all", "proto", "217"]).stdout.splitlines()), 3,
               "the removal of the routes over the ring")
    log = node.log_text(LOG)
    report.check("answers netlink requests again" in log and "repaired" not in log and "taken down" not in log, log)
    waits = [float(wait) for wait in re.findall(r"netlink request for ([\d.]+) s", log)]
    report.check(waits and min(waits) >= 2, f"a driver is blamed after {waits} s, which a busy processor causes as well")
    report.check_undisturbed(stream.stop())

    report.step("diskhbd itself hangs")
    began = time.monotonic()
    loop.touch()
    wait_until(lambda: watchdog.longest_silence_s(began) > WATCHDOG_S, 3 * WATCHDOG_S, "the watchdog to expire")
    loop.unlink()


WHAT = {"slewed_clock": slewed_clock, "hung_driver": hung_driver}[sys.argv[1]]
run(sys.argv[1], WHAT, nodes=2, volume="tmpfs", ring_options=peers.peers_toml(2) if WHAT is hung_driver else "")
