# SPDX-License-Identifier: BSD-3-Clause
"""What the tests of the relay share. n1 is the node that loses its port."""
import json
import pathlib
import re
import time
from collections import defaultdict
from types import SimpleNamespace

import config
from campus import FAR, FLOATING, NEAR, Campus, addresses, relayed
from fault_lab import DefaultFaultLab
from plain_lab import PlainLab, diskhb
from sandbox import LabError, wait_until
from tcp_stream import TcpStreams

OWN = config.network_address(1)
STAY = """sed -i -e '/^services/d' -e '/^\\[paths\\]/a services = "stay"' /etc/diskhb/diskhb.toml; systemctl reload diskhbd"""


def output(host, *argv):
    """Of a node or of another host, also if the command fails."""
    done = host.run(argv, check=False)
    return getattr(done, "stdout", done)


def answers(host, address):
    return "bytes from" in output(host, "ping", "-n", "-c", "1", "-W", "0.5", address)


def connect(host, address, port=7007):
    """'open', 'refused' or 'silent'."""
    said = output(host, "sh", "-c", f"timeout 1.5 bash -c 'exec 3<>/dev/tcp/{address}/{port} && echo open' 2>&1")
    return next((word for word in ("open", "refused") if word in said), "silent")


def mac_of(node):
    return json.loads(output(node, "ip", "-json", "link", "show", "eth0"))[0]["address"]


class RelayLab(DefaultFaultLab):
    """With `has_faults`, each request to the volume takes 1 ms more."""
    processes, kill, start_sshd = PlainLab.processes, PlainLab.kill, PlainLab.start_sshd
    campus = first = None

    def start(self):
        super().start()
        self.campus, self.first = Campus(self), self.nodes[0]
        self.first.run(["sh", "-ec", addresses(FLOATING)])
        for node in self.nodes if self.volume.can_lag else ():
            self.volume.set_delay(node, 1)
        return self

    def set_up(self, say=print, options=()):
        """The ring stays open, so that the tests also see a relay that keeps no service."""
        super().set_up(say, options)
        for node in self.nodes:
            node.run(["sh", "-ec", STAY])

    def change(self, *options):
        """Types diskhb setup on each node, and returns what the last one says."""
        for node in self.nodes:
            done = diskhb(node, "setup", "--local", "--apply", *options)
            if done.returncode != 0:
                raise LabError(f"setup {options} on {node.name}: {done.stdout}{done.stderr}")
        for node in self.nodes:
            self._adopt_daemons(node)
        return " ".join(done.stdout.split())

    def neighbour(self):
        wait_until(lambda: relayed(self.first), 15, "the relay")
        return self.node(relayed(self.first)["n1"])

    def wait_unrelayed(self):
        wait_until(lambda: not any(map(relayed, self.nodes)), 10, "the relay to end")

    def streams(self, versions=2):
        """Connections between n1 and both other hosts, in both directions."""
        of = {"n1": (OWN, *FLOATING[:versions]), "near": NEAR[:versions], "far": FAR[:versions]}
        hosts = SimpleNamespace(nodes=[self.first, self.campus.near, self.campus.far], witnesses=self.witnesses)
        return TcpStreams(hosts, lambda host: of[host.name], bulk_pause_s=0.5)

    def capture_arp(self):
        self.hub_process(["sh", "-c", f"exec tcpdump -Z root -lnett -i switch arp >{self.dir}/arp"])

    def arp_sent(self):
        """The times by time.time(), for each MAC address."""
        times = defaultdict(list)
        for at, mac in re.findall(r"^([\d.]+) (\S+) >", pathlib.Path(self.dir, "arp").read_text("ascii"), re.MULTILINE):
            times[mac].append(float(at))
        return times

    def check_arp_rate(self, report):
        times = self.arp_sent()
        most = max(sum(at <= other < at + 1 for other in times[mac]) for mac in map(mac_of, self.nodes[1:]) for at in times[mac])
        report.measured("most ARP packets of a neighbour in a second", most)
        report.check(most < 10, f"a neighbour has sent {most} ARP packets in a second")


def expect_flow(report, streams, what, action, seconds=4):
    """All connections must go on after the action. Prints their longest pause."""
    began = time.monotonic()
    action()
    time.sleep(seconds)
    before = streams.books()
    try:
        wait_until(lambda: not streams.stalled(before), 10, "the connections", 0.3)
    except LabError as error:
        raise LabError(f"{what}: these connections hang: {streams.stalled(before)}") from error
    report.measured(f"{what}: longest pause [s]", f"{streams.longest_pause_ms(began, time.monotonic()) / 1000:.2f}")
