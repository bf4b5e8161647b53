# SPDX-License-Identifier: BSD-3-Clause
"""Two nodes as production has them: an LACP bond with VLANs, a VLAN-aware bridge with a guest, multipath, and fence_scsi.

    node:  eth0 ─┬─ bond0 ─┬─ bond0.10   Corosync
           eth3 ─┘         ├─ bond0.20   the clients: gateway and virtual IP
                           └─ br0        the guest, in VLAN 30
           eth1, eth2                    iSCSI: the ring's LUN and the data LUN

The array's kernel is also the switch and the router, so the host's kernel needs no bonding and no VLANs.
The clients and qnetd are behind that router."""

import os
import subprocess

from cluster import EXAMPLES, QUICK_PATHS, Failed, Stream, expect, last, members
from lab import INITIATOR, PORTALS, TARGET, Lab, together
from pace import pace

# Each cable is a network of the lab that joins one NIC of a node and one port of the switch.
CABLES = {"n1": (3, 4), "n2": (5, 6)}
COROSYNC_VLAN = 10
VIRTUAL_IP = "10.77.20.100"
GUEST_IP = "10.77.30.1"  # of the guest on n1
ROUTER = "10.77.0.10"
RING_LUN, DATA_LUN = "/dev/mapper/diskhb-ring", "/dev/mapper/data"
STORES = "/sys/kernel/config/target/core/fileio_1"
SWITCH = """set -e
systemctl stop systemd-networkd.socket systemd-networkd
sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1
ip link add switch address 52:54:00:00:ff:00 up type bridge vlan_filtering 1 vlan_default_pvid 0
trunk() { # NUMBER PORT PORT
    ip link add trunk$1 address 52:54:00:00:ff:0$1 type bond mode 802.3ad miimon 100 lacp_rate fast xmit_hash_policy layer3+4
    ip link set $2 master trunk$1 && ip link set $3 master trunk$1 && ip link set trunk$1 master switch up
    for vlan in 10 20 30; do bridge vlan add dev trunk$1 vid $vlan; done
}
trunk 1 eth3 eth4 && trunk 2 eth5 eth6
for vlan in 20 30; do
    bridge vlan add dev switch vid $vlan self
    ip link add vlan$vlan link switch up type vlan id $vlan && ip address add 10.77.$vlan.254/24 dev vlan$vlan
done
"""
QNETD = """dpkg -i /var/cache/debs/corosync-qnetd/*.deb &&
echo 'COROSYNC_QNETD_OPTIONS="-s off"' >>/etc/default/corosync-qnetd && systemctl restart corosync-qnetd"""
# relay.md asks for IgnoreCarrierLoss. The control has it too.
NO_AUTOMATIC = "LinkLocalAddressing=no\nIPv6AcceptRA=no\nIgnoreCarrierLoss=yes\n"
NETWORKD = {
    "bond0.netdev": "[NetDev]\nName=bond0\nKind=bond\nMACAddress=52:54:00:00:b0:0{number}\n[Bond]\nMode=802.3ad\n"
                    "MIIMonitorSec=100ms\nLACPTransmitRate=fast\nTransmitHashPolicy=layer3+4\n",
    "br0.netdev": "[NetDev]\nName=br0\nKind=bridge\nMACAddress=52:54:00:00:b0:0{number}\n[Bridge]\nVLANFiltering=yes\n",
    "corosync.netdev": "[NetDev]\nName=bond0.10\nKind=vlan\n[VLAN]\nId=10\n",
    "clients.netdev": "[NetDev]\nName=bond0.20\nKind=vlan\n[VLAN]\nId=20\n",
    "nics.network": "[Match]\nName=eth0 eth3\n[Network]\nBond=bond0\n",
    "bond0.network": f"[Match]\nName=bond0\n[Network]\n{NO_AUTOMATIC}VLAN=bond0.10\nVLAN=bond0.20\nBridge=br0\n[BridgeVLAN]\nVLAN=30\n",
    "br0.network": f"[Match]\nName=br0\n[Network]\n{NO_AUTOMATIC}",
    "corosync.network": f"[Match]\nName=bond0.10\n[Network]\n{NO_AUTOMATIC}Address=10.77.10.{{number}}/24\n",
    "clients.network": f"[Match]\nName=bond0.20\n[Network]\n{NO_AUTOMATIC}Address=10.77.20.{{number}}/24\nGateway=10.77.20.254\n"}
START_GUEST = """set -e
ip netns add guest && ip link add guest0 master br0 up type veth peer eth0 address 52:54:00:00:30:0{number} netns guest
bridge vlan add dev guest0 vid 30 pvid untagged
ip -n guest link set eth0 up && ip -n guest address add 10.77.30.{number}/24 dev eth0 && ip -n guest route add default via 10.77.30.254
"""
# The token is twice Corosync's default. qnetd gives a silent node up sooner than Corosync does, so the moment of its last
# heartbeat does not decide the time of a failover.
COROSYNC = f"""totem {{
    version: 2
    cluster_name: tide
    transport: knet
    crypto_cipher: aes256
    crypto_hash: sha256
    token: 6000
    join: 500
    seqno_unchanged_const: {Stream.FEW_ROUNDS}
}}
nodelist {{
    node {{
        name: n1
        nodeid: 1
        ring0_addr: 10.77.10.1
    }}
    node {{
        name: n2
        nodeid: 2
        ring0_addr: 10.77.10.2
    }}
}}
quorum {{
    provider: corosync_votequorum
    device {{
        model: net
        votes: 1
        timeout: 7000
        net {{
            host: {ROUTER}
            algorithm: ffsplit
            tls: off
        }}
    }}
}}
logging {{
    to_syslog: yes
}}
"""
# Without an error_log, nginx keeps stderr open, and its agent waits for ever.
NGINX = """pid /run/nginx.pid;
error_log /var/log/nginx/error.log;
events {}
http {
    access_log /srv/web/access.log;
    server {
        listen 80;
        root /srv/web;
    }
}
"""
VOLUME = "/dev/disk/by-id/dm-name-diskhb-ring"
# What the set-up writes by itself, and slower polling. The beat stays, since a claim of the relay lasts only 0.7 s.
TOML = f"""[[ring]]
interface = "dhb0"
link = 1
volume = "{VOLUME}"
peers = true
poll_idle_ms = 100
poll_hot_us = 25000
[paths]
services = "close"
avoid_faulty_network = true
"""
PAGE = "served from the data LUN"
OPERATIONS = "op start timeout=120s op stop timeout=120s op monitor interval=30s timeout=120s"
RESOURCES = f"""property stonith-enabled=true stonith-timeout=120s
rsc_defaults resource-stickiness=100
primitive fencing stonith:fence_scsi params devices={DATA_LUN} pcmk_host_list="n1 n2" pcmk_reboot_action=off meta provides=unfencing
primitive data ocf:heartbeat:Filesystem params device={DATA_LUN} directory=/srv/web fstype=ext4 {OPERATIONS}
primitive address ocf:heartbeat:IPaddr2 params ip={VIRTUAL_IP} cidr_netmask=24 {OPERATIONS}
primitive nginx ocf:heartbeat:nginx params configfile=/etc/nginx/web.conf {OPERATIONS}
group web data address nginx
location web-on-n1 web 50: n1
"""


def add_lun(name, number, serial):
    """The commands for the array."""
    return f"""set -e
modprobe target_core_file && mkdir -p {STORES}/{name} && cd {STORES}/{name}
echo fd_dev_name=/var/{name}.img,fd_dev_size={64 << 20},fd_buffered_io=1 >control && echo 1 >enable && echo {serial} >wwn/vpd_unit_serial
cd /sys/kernel/config/target/iscsi/{TARGET}/tpgt_1 && mkdir lun/lun_{number} && ln -s {STORES}/{name} lun/lun_{number}/{name}
for node in n1 n2; do
    mkdir acls/{INITIATOR}$node/lun_{number} && ln -s "$PWD/lun/lun_{number}" acls/{INITIATOR}$node/lun_{number}/{name}
done
"""


def wwid_of(serial):
    return f"36001405{serial:0<25}"


def ip(*arguments):
    subprocess.run(["ip", *arguments], check=True)


class Production(Lab):
    """The snapshots are named `state`-control, before the set-up, `state`-diskhb and `state`-relay."""

    NETWORKS_OF = {"array": range(7), **{name: (first, 1, 2, second) for name, (first, second) in CABLES.items()}}
    SLOWDOWN = 3  # in real time, diskhb, Pacemaker and the client fill an emulated processor

    def __init__(self, folder, image):
        super().__init__(folder, image)
        self.state = None
        self.logs = None  # a folder for the journals of each fault
        self.controls = {}  # the outcome of each fault without diskhb
        ip("address", "add", "10.77.0.100/24", "dev", "net0")
        ip("route", "add", "10.77.0.0/16", "via", ROUTER)

    def wire(self):
        """LACP gives a cable up after 3 s, so this cannot wait until the guests take commands."""
        for node in self.nodes:
            for cable in CABLES[node.name]:
                self.pass_lacp(node, cable)
                self.pass_lacp(self.array, cable)

    def resume(self, snapshot):
        self.start(f"{self.state}-{snapshot}", self.SLOWDOWN)

    def pass_lacp(self, guest, cable):
        """Makes a bridge of the host a cable, which also passes the frames of LACP."""
        ip("link", "set", f"{guest.name}-{cable}", "type", "bridge_slave", "group_fwd_mask", "4", "learning", "off")

    def silence(self, node, cable, is_silent):
        """The cable passes nothing, and both ends keep their carrier."""
        self.switch(node, cable, not is_silent)
        if not is_silent:
            self.pass_lacp(node, cable)

    def plug(self, node, cable, is_plugged):
        """Both ends get or lose their carrier."""
        for guest in (node, self.array):
            guest.monitor.ask("set_link", {"name": f"card{cable}", "up": is_plugged})

    def registered(self):
        """For each node, by how many paths the array lets it write to the data LUN."""
        keys = self.array.run(f"cat {STORES}/data/pr/res_pr_registered_i_pts")
        return {node.name: keys.count(f"{INITIATOR}{node.name}") for node in self.nodes}


def is_bundled(node):
    """Whether both NICs collect and distribute, as both ends of each cable say."""
    return node.run("cat /proc/net/bonding/bond0").count("port state: 63") == 4


def has_all_paths(node):
    return node.run("multipathd show paths raw format %t").split() == ["active"] * 4


def is_protected(node):
    return node.call("diskhb status")[1].startswith("protected")


def connect(lab, node):
    files = "".join(f"cat >/etc/systemd/network/10-{name} <<'END'\n{text.format(number=node.number)}END\n" for name, text in NETWORKD.items())
    node.run(f"{files}sed -i s/10.77.0./10.77.20./ /etc/hosts && ip address flush eth0 && systemctl restart systemd-networkd")
    expect(120, f"LACP has bundled the NICs of {node.name}", lambda: node.call("test -e /sys/class/net/br0/brif/bond0")[0] == 0 and is_bundled(node))
    node.run(START_GUEST.format(number=node.number))


def log_in(lab, node):
    """Both portals, with the example of the installed package. The data LUN queues, as quick timeouts demand."""
    node.run(f"""set -e
        echo InitiatorName={INITIATOR}{node.name} >/etc/iscsi/initiatorname.iscsi && systemctl restart iscsid
        iscsiadm -m discovery -t st -p {PORTALS[0]}
        {QUICK_PATHS}
        sed -e 's/wwid .*/wwid {wwid_of(4711)}/' \\
            -e 's/^multipaths {{/&\\n multipath {{\\n wwid {wwid_of(4712)}\\n alias data\\n no_path_retry queue\\n }}/' \\
            {EXAMPLES}/multipath.conf >/etc/multipath.conf
        systemctl restart multipathd
        iscsiadm -m node -T {TARGET} --login
        udevadm wait --timeout 120 --settle {RING_LUN} {DATA_LUN}""", timeout=300)


def install(lab, node):
    # The packages would start nginx, and corosync-qdevice before it has a configuration.
    node.run("""set -e
        printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin /usr/sbin/policy-rc.d
        dpkg --force-unsafe-io -i /var/cache/debs/nginx/*.deb /var/cache/debs/corosync-qdevice/*.deb
        rm /usr/sbin/policy-rc.d && systemctl disable --no-reload nginx && mkdir /srv/web
        apt-get install -y /share/diskhb_*.deb /share/diskhb-resource-agents_*.deb
        install -m 400 /share/production-authkey /etc/corosync/authkey
        install -m 700 -d /root/.ssh && install -m 600 /share/production-key /root/.ssh/id_ed25519
        cp /share/production-key.pub /root/.ssh/authorized_keys
        printf 'Host *\\n  StrictHostKeyChecking no\\n  LogLevel ERROR\\n' >/root/.ssh/config""", timeout=900)
    lab.write("/etc/corosync/corosync.conf", COROSYNC, [node])
    lab.write("/etc/nginx/web.conf", NGINX, [node])


def make_hosts(lab):
    with open(f"{lab.folder}/share/production-authkey", "wb") as key:
        key.write(os.urandom(256))
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{lab.folder}/share/production-key"], check=True)
    together(lambda: [lab.array.run(each, timeout=600) for each in (add_lun("data", 1, 4712), SWITCH, QNETD)],
             *(lambda node=node: install(lab, node) for node in lab.nodes))
    for step in (connect, log_in):
        together(*(lambda node=node, step=step: step(lab, node) for node in lab.nodes))


def make_cluster(lab):
    lab.n1.run(f"mkdir /tmp/web && echo {PAGE} >/tmp/web/index.html && mkfs.ext4 -q -E nodiscard -d /tmp/web {DATA_LUN}")
    lab.on_nodes("systemctl start corosync corosync-qdevice pacemaker")
    expect(120, "both nodes are members", lambda: members(lab))
    expect(300, "Pacemaker has both nodes", lambda: lab.n1.call("sleep 2; crm_mon -1 | grep -E 'Online: .*n1 n2'")[0] == 0)
    lab.n1.run(f"crm configure <<'END'\n{RESOURCES}commit\nEND", timeout=300)
    lab.n1.run("crm_resource --wait --timeout 300s", timeout=360)
    if not last(lab.n1)["service"] or lab.registered() != {"n1": 2, "n2": 2}:
        raise Failed(f"the service does not run on n1, or a node is not unfenced: {lab.registered()}\n{lab.n1.run('crm_mon -1rf')}")


def set_up(lab, options):
    """Runs the command of the README, and returns how long it took until both nodes were protected."""
    began = pace.now()
    if lab.n1.call("test -e /etc/diskhb/diskhb.toml")[0]:
        lab.write("/etc/diskhb/diskhb.toml", TOML)
    lab.n1.run(f"diskhb setup --volume {VOLUME} {options} --apply >/root/setup.log || ! cat /root/setup.log", timeout=900)
    for node in lab.nodes:
        expect(120, f"{node.name} is protected", lambda node=node: is_protected(node))
    lab.n1.run("crm_resource --wait --timeout 300s", timeout=360)
    return pace.now() - began
