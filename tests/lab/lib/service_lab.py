# SPDX-License-Identifier: BSD-3-Clause
"""The lab with a service and a client: a cluster with Pacemaker, whose fence device switches nodes off.
Unless a situation brings its own, the service is a floating address, and the client pings it from the hub.
The hub is then also the gateway, and the way to the fence device."""
import contextlib
import os
import pathlib
import re
import signal
import threading
import time

import config
from installed import DefaultLab
from pacemaker import Pacemaker
from plain_lab import PlainLab, diskhb
from power import Power
from sandbox import LabError, wait_until
from stream import gaps

RESOURCE = "vip"
ASK_S = 0.1
ADDRESS = ('<primitive id="{0}" class="ocf" provider="heartbeat" type="IPaddr2">'
           '<instance_attributes id="{0}-p"><nvpair id="{0}-ip" name="ip" value="{1}"/></instance_attributes>'
           '<operations><op id="{0}-m" name="monitor" interval="10s" timeout="20s"/></operations></primitive>')
FENCE = ('<primitive id="fence" class="stonith" type="fence_lab">'
         '<instance_attributes id="f"><nvpair id="f-h" name="pcmk_host_list" value="{}"/></instance_attributes></primitive>')
FENCING = ('ping -c 1 -W 1 {gateway} >/dev/null || exit 1; request={folder}/$(uname -n)-$node-$$; : >"$request"; '
           'while [ -e "$request" ]; do sleep 0.05; done')
FORGET = "rm -rf /run/*.pid /run/diskhb/* /run/diskhb-attributes /run/resource-agents/*; ip link delete dhb0 || true"


def wait_status(node, pattern, timeout_s=30):
    def matches():
        said[:] = diskhb(node, "status").stdout.split()
        return re.search(pattern, " ".join(said))
    said = []
    try:
        return wait_until(matches, timeout_s, f"the status {pattern}", 1)
    except LabError as error:
        raise LabError(f"{error}; it is: {' '.join(said)}") from error


def ipv4_addresses(node):
    """Without a new process, so that it can be asked often."""
    return set(re.findall(r"-- (\S+)\n +/32 host LOCAL", node.log_text(f"/proc/{node.holder.pid}/net/fib_trie")))


class ServiceLab(DefaultLab):
    processes, kill = PlainLab.processes, PlainLab.kill
    has_pacemaker = True

    def __init__(self, name, **options):
        super().__init__(name, **options)
        self.pacemaker = Pacemaker(self)
        self.pacemaker.any_node = lambda: self.node(min(self.running, key=lambda name: (not self.node(name).is_up("pacemakerd"), name), default="n1"))
        self.power = Power(self)
        self.running = frozenset(node.name for node in self.nodes)
        self.locks = {node.name: threading.RLock() for node in self.nodes}
        self._saving = threading.Lock()
        self._switching = threading.Lock()
        self.address, self.gateway = "10.77.0.100", "10.77.0.254"
        self.places = []  # where the address has been, in order
        self.client = None
        self._doubles = set()
        self._is_over = threading.Event()
        self._watch = threading.Thread(target=self._keep_watch, daemon=True)
        self.witnesses.append(self)

    def save(self):
        with self._saving:
            super().save()

    def start(self):
        super().start()
        self.power.start()
        self._start_service()
        return self

    def _start_service(self):
        self.hub_run(["ip", "address", "add", f"{self.gateway}/24", "dev", "switch"])
        for node in self.nodes:
            node.run(["ip", "route", "add", "default", "via", self.gateway])
        self.pacemaker.start(FENCING.format(gateway=self.gateway, folder=self.power.requests))
        self.create("resources", FENCE.format(" ".join(node.name for node in self.nodes)))
        self.create("resources", ADDRESS.format(RESOURCE, self.address))
        self._watch.start()
        wait_until(lambda: self.places, 60, "the floating address")
        self.client = self.hub_popen(["ping", "-D", "-n", "-i", str(ASK_S), self.address])

    def stop(self):
        self.power.stop()
        self._is_over.set()
        if self._watch.is_alive():
            self._watch.join()
        super().stop()

    def create(self, scope, xml):
        self.nodes[0].run(["cibadmin", "--create", "--scope", scope, "--xml-text", xml])

    def set_up(self, say=print, options=()):
        super().set_up(say, options)
        self._wait_for_agents()

    def _wait_for_agents(self):
        wait_until(lambda: len(self.pacemaker.written_attributes("diskhb-cut-off")) == len(self.nodes), 60, "the agents", 0.5)

    def active(self):
        return self.node(self.places[-1])

    def passive(self):
        return next(node for node in self.nodes if node is not self.active())

    def unserved_s(self, since):
        return sum(end - begin for begin, end in self.outages(since, time.time()))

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
            holders = [node.name for node in self.nodes if self.address in ipv4_addresses(node)]
            if len(holders) > 1:
                self._doubles.add(" and ".join(holders))
            elif holders and holders != self.places[-1:]:
                self.places += holders

    # -- the power of the nodes

    @property
    def fenced(self):
        """The names of the nodes, in the order of their first fencing."""
        return list(dict.fromkeys(each.victim for each in self.power.fencings))

    def fence(self, node, was_running):
        """The node stays off."""
        self.switch_off(node)

    def switch_off(self, node):
        """No process may notice that its NICs go, and no last packet may leave."""
        with self.locks[node.name]:
            if node.name not in self.running:
                return
            self._signal_all(node, signal.SIGSTOP)
            self._set_running(node, False)
            self._unplug(node)
            wait_until(lambda: not self._signal_all(node, signal.SIGKILL), 30, f"the end of all processes of {node.name}", 0.02)
            node.pids.clear()

    def _unplug(self, node):
        node.run(["ip", "address", "flush", "scope", "global"])

    def boot(self, node):
        """Without Pacemaker."""
        if node.name not in self.running:
            node.run(["sh", "-ec", f"{FORGET}; ip address add {config.network_address(node.id)}/24 dev eth0; ip route add default via {self.gateway}"])
            self._set_running(node, True)
        super().boot(node)

    def _set_running(self, node, is_running):
        with self._switching:
            self.running = self.running | {node.name} if is_running else self.running - {node.name}

    def _signal_all(self, node, number):
        """Spares nbdfuse, which stands for the node's HBA."""
        pids = [pid for pid, line in self.processes(node).items() if not line.startswith("nbdfuse")]
        for pid in pids:
            self.signal_if_running(pid, number)
        return pids

    @staticmethod
    def signal_if_running(pid, number):
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)
