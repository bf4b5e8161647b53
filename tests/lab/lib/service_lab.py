# SPDX-License-Identifier: BSD-3-Clause
"""A cluster with Pacemaker, a floating address and a fence agent that ends a node, and a client outside the cluster.
The client's host is also the gateway, and the way to the fence device."""
import os
import pathlib
import re
import threading
import time

from installed import DefaultLab
from meter import gaps
from pacemaker import Pacemaker
from plain_lab import PlainLab, diskhb
from sandbox import LabError, wait_until

RESOURCE = "vip"
ASK_S = 0.1
ADDRESS = ('<primitive id="{0}" class="ocf" provider="heartbeat" type="IPaddr2">'
           '<instance_attributes id="{0}-p"><nvpair id="{0}-ip" name="ip" value="{1}"/></instance_attributes>'
           '<operations><op id="{0}-m" name="monitor" interval="10s" timeout="20s"/></operations></primitive>')
FENCE = ('<primitive id="fence" class="stonith" type="fence_lab">'
         '<instance_attributes id="f"><nvpair id="f-h" name="pcmk_host_list" value="{}"/></instance_attributes></primitive>')


def wait_status(node, pattern, timeout_s=30):
    def matches():
        said[:] = diskhb(node, "status").stdout.split()
        return re.search(pattern, " ".join(said))
    said = []
    try:
        return wait_until(matches, timeout_s, f"the status {pattern}", 1)
    except LabError as error:
        raise LabError(f"{error}; it is: {' '.join(said)}") from error


class ServiceLab(DefaultLab):
    processes, kill = PlainLab.processes, PlainLab.kill
    has_pacemaker = True

    def __init__(self, name, **options):
        super().__init__(name, **options)
        self.address, self.gateway = "10.77.0.100", "10.77.0.254"
        self.pacemaker = Pacemaker(self)
        self.fenced, self.places = [], []  # names; where the address has been, in order
        self.client = None
        self._doubles = set()
        self._is_over = threading.Event()
        self._watch = threading.Thread(target=self._keep_watch, daemon=True)
        self.witnesses.append(self)

    def start(self):
        super().start()
        self.hub_run(["ip", "address", "add", f"{self.gateway}/24", "dev", "switch"])
        for node in self.nodes:
            node.run(["ip", "route", "add", "default", "via", self.gateway])
        self.pacemaker.start(fencing=f'ping -c 1 -W 1 {self.gateway} >/dev/null && echo "$(uname -n) $node" >>RECORD || exit 1; '
                                     'until [ -e "RECORD.$node" ]; do sleep 0.05; done')
        self.create("resources", FENCE.format(" ".join(node.name for node in self.nodes)))
        self.create("resources", ADDRESS.format(RESOURCE, self.address))
        self._watch.start()
        wait_until(lambda: self.places, 60, "the floating address")
        self.client = self.hub_popen(["ping", "-D", "-n", "-i", str(ASK_S), self.address])
        return self

    def stop(self):
        self._is_over.set()
        if self._watch.is_alive():
            self._watch.join()
        super().stop()

    def create(self, scope, xml):
        self.nodes[0].run(["cibadmin", "--create", "--scope", scope, "--xml-text", xml])

    def set_up(self, say=print, options=()):
        super().set_up(say, options)
        wait_until(lambda: len(self.pacemaker.written_attributes("diskhb-cut-off")) == len(self.nodes), 60, "the agents", 0.5)

    def active(self):
        return self.node(self.places[-1])

    def passive(self):
        return next(node for node in self.nodes if node is not self.active())

    def standbys(self):
        return self.pacemaker.standbys()

    def unserved_s(self, since):
        return sum(end - begin for begin, end in self.outages(since, time.time()))

    def switch_off(self, node):
        self.kill(node)
        node.run(["ip", "address", "flush", "scope", "global"])

    def outages(self, since, until):
        """The times in which the client got no answer, as (begin, end) in time.time(). One late answer is none."""
        log = pathlib.Path(self.dir, "hub.log").read_text("utf-8")
        answers = map(float, re.findall(r"^\[([\d.]+)\] \d+ bytes from", log, re.MULTILINE))
        return [(begin, end) for begin, end in gaps(answers, since, until) if end - begin > 3 * ASK_S]

    def is_served(self):
        return not self.outages(time.time() - 1, time.time())

    def breaches(self):
        return [f"the address was on {names} at once" for names in self._doubles]

    def _keep_watch(self):
        while not self._is_over.wait(0.05):
            holders = [node.name for node in self.nodes
                       if f"-- {self.address}\n" in re.sub(r"-- \S+\n +/32 (?!host)", "", node.log_text(f"/proc/{node.holder.pid}/net/fib_trie"))]
            if len(holders) > 1:
                self._doubles.add(" and ".join(holders))
            elif holders and holders != self.places[-1:]:
                self.places += holders
            for asker, victim in map(str.split, self.pacemaker.fenced()):
                if asker not in self.fenced and victim not in self.fenced:
                    self.fenced.append(victim)
                    self.switch_off(self.node(victim))
                    os.mknod(self.hub.path(f"{self.pacemaker.record}.{victim}"))
