# SPDX-License-Identifier: BSD-3-Clause
"""What a situation changes in the ServiceLab: the networks, the hosts and the services. The Observer has the clients.
A node that was off boots with a new kernel's network and an empty /run."""
import contextlib
import datetime
import os
import pathlib
import re
import shutil
import signal

import config
import resources
from hosts import HOSTS, write
from outcome import is_protected
from plain_lab import CONF, add_shim, diskhb
from procedure import TIE_BREAKER
from sandbox import Holder, LabError, wait_until
from servers import SERVERS
from service_lab import ServiceLab
from situation import DATABASES, GUESTS, OF_THE_VOLUME, RAISED_TOKEN_MS
from wiring import TOOLS, Wiring

HERE = pathlib.Path(__file__).parent
MONITORED = "/run/lab-monitored"
OWNERS_CIB = "/run/owners-cib.xml"
INSTALL = f"""
install -D {HERE}/member /usr/lib/ocf/resource.d/lab/member
install {HERE}/fence_device /usr/sbin/fence_device
install {HERE}/endpoint /usr/sbin/lab-endpoint
[ ! -e /proc/sysrq-trigger ] || mount --bind /dev/null /proc/sysrq-trigger  # a Pacemaker that panics would reset this machine
sed -i '1a [ "$1" != monitor ] || : >{MONITORED}' /usr/lib/ocf/resource.d/$1
"""
BOOT = "hostname {}; mount -t sysfs sysfs /sys; ip link set lo up"
# The lab keeps the node's disk in /run too, so only this goes at a boot.
FORGET = "cd /run; rm -rf /dev/shm/* *.pid diskhb* crm/* resource-agents/* lock/* corosync-qdevice dbus NetworkManager firewalld"
DEVICE = "device {{\n model: net\n votes: 1\n net {{\n host: {}\n algorithm: ffsplit\n tls: off\n }}\n }}"
IN_CONTAINER = """echo started; until ip link set eth0 up 2>/dev/null; do sleep 0.1; done
ip address add 172.17.0.2/16 dev eth0; ip route add default via 172.17.0.1; exec "$1" serve "$2"
"""
PUBLISH = """ip link add docker0 up type bridge; ip address add 172.17.0.1/16 dev docker0
ip link add box up master docker0 type veth peer name eth0 netns "$1"; echo 1 >/proc/sys/net/ipv4/ip_forward
nft "table ip docker { chain in { type nat hook prerouting priority -100; fib daddr type local tcp dport $2 dnat to 172.17.0.2; }; }"
"""
# As diskhb-alert(8) has it.
ALERT = ('<configuration><alerts><alert id="diskhb-alert" path="/usr/sbin/diskhb-alert"><select><select_attributes/></select>'
         '<recipient id="alert-file" value="{}"/></alert></alerts></configuration>')
# As long as network-online.target waits for a NIC without carrier.
ONLINE_S = 5
OFF_S = 10
NEED_NBD = (*OF_THE_VOLUME, "cable-and-lun")


def cannot_play(it):
    """Why only the simulator can play a situation, or None."""
    return next((text for is_so, text in (
        (it.nics == "trunk" or it.server in GUESTS, "VLANs, guests and virtual functions need a kernel of the node's own, as in tests/guests"),
        (it.gateway == "routed" or it.switch == "cloud", "the lab's virtual IP moves by ARP, which does not pass routers or a cloud"),
        (it.sensor != "sound", f"sensor={it.sensor} misleads only the simulator's daemon"),
        (it.networks == "ipv6" and (it.gateway == "first-hop" or it.switch == "proxy-arp"), "the lab's ports answer only for IPv4"),
        (it.networks in ("bridge", "mesh") and it.switch == "proxy-arp", "the lab's ports do not know the MAC addresses of a bridge or a mesh"),
    ) if is_so), None)


class SituationLab(ServiceLab):
    """`root` has the unpacked packages of a release, whose agents are then used."""
    endpoint = HERE / "endpoint"

    def __init__(self, name, situation, root=None, **options):
        super().__init__(name, nodes=situation.nodes, volume="nbd" if situation.has(*NEED_NBD) else "file", **options)
        self.situation, self.root = situation, root
        self.has_earlier_daemons = bool(root)
        self.wiring = Wiring(self, situation)
        self.endpoints = resources.endpoints(situation, self.wiring)
        self.servers = [SERVERS[service.agent](self, service, address, port) for service, address, port in self.endpoints]
        self.hosts = {}
        self.paused = set()  # names
        self.uses_qnetd = situation.cluster == "qnetd"

    def write_configs(self):
        self.wiring.build()
        links = self.situation.links
        conf = re.sub(r"(ring(\d)_addr: )\S+\.(\d+)", lambda found: found[1] + self.wiring.address(links[int(found[2])], found[3]),
                      config.default_conf([node.id for node in self.nodes], len(links)))
        for node in self.nodes:
            pathlib.Path(node.dir, CONF[1:]).write_text(self._with_qnetd(conf) if self.uses_qnetd else conf)
            node.run(["ip", "link", "delete", "eth0"])
            self.wiring.plug_in(node)
            host = self.hosts[node.name] = HOSTS[self.situation.host](node, self.wiring.nics[node.name])
            host.install()
            host.boot()
            self._start_container(node)
        wait_until(lambda: all(host.has_addresses(host.nics) for host in self.hosts.values()), 60, "the addresses of all nodes", 0.3)

    def _start_service(self):
        if self.situation.has_qnetd:
            self.wiring.start("tools", ["sh", "-c", "mkdir /run/corosync-qnetd; exec corosync-qnetd -f -s off"], os.path.join(self.dir, "hub.log"))
        self.pacemaker.install()
        monitored = "pacemaker/ping" if self.situation.rule == "ping" else "lab/member" if self.situation.server == "bare" else "heartbeat/IPaddr2"
        for node in self.nodes:
            node.run(["sh", "-ec", INSTALL, "sh", monitored])
            if self.root:
                node.run(["cp", "-r", f"{self.root}/usr/lib/ocf", "/usr/lib/"])
            if self.uses_qnetd:
                self._start_qdevice(node)
        for server in self.servers:
            server.install()
        # So the active node is the DC in each run.
        self.pacemaker.start_on(self.nodes[0])
        self.pacemaker.wait_idle()
        for node in self.nodes[1:]:
            self.pacemaker.start_on(node)
        wait_until(self.pacemaker.all_online, 90, "Pacemaker with all nodes online", 0.5)
        self.nodes[0].run(["cibadmin", "--modify", "--xml-text", resources.configuration(self.situation, self.wiring, self.servers, self.power.requests)])

    def _wait_for_agents(self):
        """The play waits for a calm cluster instead."""

    def add_alert(self):
        self.nodes[0].run(["cibadmin", "--modify", "--xml-text", ALERT.format(self.pacemaker.alert_file)])

    def keep_owners_cib(self):
        self.nodes[0].run(["sh", "-ec", f"cibadmin --query --scope configuration >{OWNERS_CIB}"])

    def set_up(self, say=print, options=()):
        if self.situation.cluster == "tie-breaker":
            add_shim(self)
            options = [*options, TIE_BREAKER]
        super().set_up(say, [*options, *["--relay"] * (self.situation.relay == "yes")])

    def change(self):
        """Changes the cluster as its manuals say, without a word to diskhb."""
        if self.situation.change == "cib" and self.ring:
            self.nodes[0].run(["cibadmin", "--replace", "--scope", "configuration", "--xml-file", OWNERS_CIB])
        elif self.situation.change in ("token", "qnetd"):
            self._change_corosync()

    def _change_corosync(self):
        for node in self.nodes:
            text = node.log_text(CONF)
            write(node, CONF, self._with_qnetd(text) if self.situation.change == "qnetd" else text.replace("totem {", f"totem {{\n    token: {RAISED_TOKEN_MS}"))
        self.nodes[0].run(["corosync-cfgtool", "-R"])
        if self.situation.change == "qnetd":
            self.uses_qnetd = True
            for node in self.nodes:
                self._start_qdevice(node)

    def begin_timing(self):
        if self.uses_qnetd:
            wait_until(lambda: all(node.device().votes for node in self.nodes), 60, "the vote of qnetd", 0.5)
        for node in self.nodes:
            node.run(["touch", "/etc/lab-is-timed"])

    def last_monitor(self, node):
        """When the monitor that can notice a fault has last begun, in time.time()."""
        return os.stat(node.holder.path(MONITORED)).st_mtime

    @staticmethod
    def parted_s(node, since):
        """How long after `since`, in time.time(), Corosync has first given a node up; or None. Its log has no year."""
        begin = datetime.datetime.fromtimestamp(since)
        stamps = re.findall(r"^(\w+ \d+ [\d:.]+) .*Members .*left:", node.log_text(), re.MULTILINE)
        after_s = [(datetime.datetime.strptime(f"{begin.year} {each}", "%Y %b %d %H:%M:%S.%f") - begin).total_seconds() for each in stamps]
        return next((round(each, 2) for each in after_s if each >= 0), None)

    def status(self, node):
        """The first line of `diskhb status`."""
        return diskhb(node, "status").stdout.partition("\n")[0]

    def worst_status(self):
        said = [self.status(self.node(name)) for name in sorted(self.running)]
        return min(said, key=is_protected)

    @contextlib.contextmanager
    def frozen(self, node):
        self.paused.add(node.name)
        self._signal_all(node, signal.SIGSTOP)
        yield
        self._signal_all(node, signal.SIGCONT)
        self.paused.discard(node.name)

    def fence(self, node, was_running):
        """The node boots a little later. Fabric fencing leaves it running."""
        if self.situation.stonith != "fabric":
            self.switch_off(node)
            # A former primary must not return before an administrator has rebuilt it.
            if was_running and self.situation.services not in DATABASES:
                self.power.switch_on(node, OFF_S)

    def _unplug(self, node):
        if node.is_up("container"):
            node.end_process("container", signal.SIGKILL)
        self.wiring.unplug(node)

    def stop_pacemaker(self, node):
        """A unit that is PartOf another and After it ends first."""
        if self.ring:
            node.run(["systemctl", "stop", "diskhb-attributes"])
        if node.is_up("pacemakerd"):
            node.end_process("pacemakerd", timeout_s=120)

    def stop_corosync(self, node):
        """With the ExecStop of its unit. diskhbd and diskhb-watch run on."""
        if node.is_up("qdevice"):
            node.end_process("qdevice")
        if self.ring:
            node.run(["systemctl", "stop", "diskhb-quorumd"])
        node.run(["corosync-cfgtool", "-H", "--force"])
        wait_until(lambda: not node.is_up("corosync"), 20, f"the end of Corosync on {node.name}", 0.02)

    def shut_down(self, node):
        self.stop_pacemaker(node)
        if self.ring:
            node.run(["systemctl", "stop", "diskhb-watch"])
        self.stop_corosync(node)
        super().shut_down(node)
        self.switch_off(node)

    def boot(self, node):
        """The fence device may switch the node off again between two steps."""
        host = self.hosts[node.name]
        with self.locks[node.name]:
            former, node.holder = node.holder, Holder.start(self.dir, False, BOOT.format(node.name), "nmui", inside=node.holder)
            os.kill(former.pid, signal.SIGKILL)
            node.run(["sh", "-ec", FORGET])
            self.wiring.plug_in(node)
            self._set_running(node, True)
            host.boot()
            self._start_container(node)
        with contextlib.suppress(LabError):
            wait_until(lambda: host.has_addresses(host.nics), ONLINE_S, "the addresses", 0.3)
        with self.locks[node.name]:
            if node.name in self.running:
                self.start_cluster(node)

    def start_cluster(self, *nodes):
        """Starts the units in their order, on all these nodes side by side."""
        for node in nodes:
            self._start_corosync(node)
        for node in nodes:
            self._start_after_corosync(node)

    def _start_corosync(self, node):
        if self.ring:
            self.start_diskhbd(node)
            with contextlib.suppress(LabError):
                wait_until(node.daemon_status, 10, "diskhbd", 0.2)
        if not node.is_up("corosync"):
            node.start_corosync()

    def _start_after_corosync(self, node):
        """Corosync ends at once if the node lacks its address."""
        wait_until(lambda: node.members() or not node.is_up("corosync"), 60, f"Corosync on {node.name}", 0.2)
        if not node.is_up("corosync"):
            return
        if self.ring:
            node.run([*node.daemon_prefix, "sh", "-c", "! systemctl is-enabled diskhb-quorumd || systemctl start diskhb-quorumd; systemctl start diskhb-watch"])
        if self.uses_qnetd and not node.is_up("qdevice"):
            self._start_qdevice(node)
        self.pacemaker.start_on(node)

    def keep_logs(self, where):
        super().keep_logs(where)
        for log in pathlib.Path(self.dir).glob("*.log"):
            shutil.copy(log, where)

    def _start_container(self, node):
        """It serves on each node, and gets the clients where the virtual IP is."""
        if self.situation.server != "container":
            return
        port = str(self.endpoints[0][2])
        node.run(["rm", "-f", "/var/log/container.log"])
        node.start_process("container", ["unshare", "--net", "sh", "-ec", IN_CONTAINER, "sh", str(self.endpoint), port])
        wait_until(lambda: "started" in node.log_text("/var/log/container.log"), 10, "the container")
        node.run(["sh", "-ec", PUBLISH, "sh", str(node.pids["container"]), port])

    def _with_qnetd(self, conf):
        device = DEVICE.format(self.wiring.address(self.situation.tools_network, TOOLS))
        return conf.replace("two_node: 1", "").replace("quorum {", "quorum {\n " + device)

    @staticmethod
    def _start_qdevice(node):
        node.start_process("qdevice", ["sh", "-c", "mkdir -p /run/corosync-qdevice; exec corosync-qdevice -f"])
