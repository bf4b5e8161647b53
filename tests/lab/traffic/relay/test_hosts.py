# SPDX-License-Identifier: BSD-3-Clause
"""The relay on ordinary hosts and networks.

    test_hosts.py networks | second-nic | closed-ports | left-out | manager nm | manager networkd
"""
import sys
import time

import config
from campus import FAR, FLOATING, ROUTER, addresses, default_routes
from fault_lab import ECHO_STREAM
from hosts import HOSTS, write
from outside import Host, network_address6
from plain_lab import diskhb
from relay_lab import OWN, RelayLab, answers, connect, mac_of, output
from sandbox import wait_until
from scenario import run, settle
from service_lab import wait_status
from wiring import Nic

LIBVIRT = """iptables-nft -t mangle -N LIBVIRT_PRT; iptables-nft -t mangle -A POSTROUTING -j LIBVIRT_PRT
iptables-nft -t mangle -A LIBVIRT_PRT -o virbr0 -p udp --dport 68 -j CHECKSUM --checksum-fill
iptables-nft -t mangle -A LIBVIRT_PRT -o virbr+ -j DROP; iptables-nft -t mangle -A POSTROUTING -o eth0"""
CROWD = 40
CONNECT_ALL = """
import socket, sys, time
clients = [socket.socket() for _ in range(int(sys.argv[2]))]
for number, client in enumerate(clients):
    client.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, f"m{number}".encode())
    client.setblocking(False)
    client.connect_ex((sys.argv[1], 7007))
time.sleep(5)
print(sum(client.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == b"\\1" for client in clients))
"""
TAGGED_QUESTION = """
import signal, socket, sys
port = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x806))
port.bind(("eth0", 0x806))
signal.alarm(2)  # other ARP packets would renew a timeout of the socket
own, wanted = port.getsockname()[4], socket.inet_aton(sys.argv[1])
port.send(b"\\xff" * 6 + own + bytes.fromhex(f"8100 {sys.argv[2]} 0806 0001 0800 06 04 0001") + own + socket.inet_aton(sys.argv[3]) + bytes(6) + wanted)
while (frame := port.recv(100))[21] != 2 or frame[28:32] != wanted:
    pass
print("answered")
"""
SECOND = ("10.78.0.100", "10.78.0.200")  # a virtual IP, and a client
VIRTUAL = "10.77.0.111"
BOUND_SERVER = ("import socket, time; s = socket.socket(); s.setsockopt(socket.SOL_SOCKET, socket.SO_BINDTODEVICE, b'eth0'); "
                "s.listen(); time.sleep(60)")
LEFT_OUT = (
    ("smaller MTU", "n2", "ip link set eth0 mtu 1400", "ip link set eth0 mtu 1500"),
    ("bound to the interface", "n1", f'python3 -c "{BOUND_SERVER}" >/dev/null 2>&1 & echo $! >/run/bound', "kill $(cat /run/bound)"),
    ("another interface", "n1", "ip link add mv up link eth0 type macvlan; ip address add 10.99.0.100/24 dev mv", "ip link delete mv"),
    ("loopback", "n1", "ip address add 198.51.100.1 dev lo", "ip address delete 198.51.100.1/32 dev lo"),
)
FIREWALLS = {
    "nftables": ("""nft 'table inet shut { chain in { type filter hook input priority 0; iifname { eth0, eth1 } tcp dport 7007 drop; }; }'""",
                 "nft delete table inet shut"),
    "ufw": ("""mkdir -p /run/ufw-etc; cp -a /etc/ufw/. /run/ufw-etc; mount --bind /run/ufw-etc /etc/ufw
            sed -i 's,^IPT_SYSCTL=.*,,' /etc/default/ufw
            for rule in 5404:5412/udp 5404/tcp 7008/tcp; do ufw allow $rule; done; ufw logging off; ufw --force enable""", "ufw --force disable"),
    "firewalld": ("""rm -f /etc/machine-id; echo 0123456789abcdef0123456789abcdef >/etc/machine-id; mkdir -p /run/dbus; dbus-daemon --system --nosyslog
                  echo '<zone><service name="high-availability"/><port port="7008" protocol="tcp"/></zone>' >/etc/firewalld/zones/public.xml
                  firewalld --nopid; until firewall-cmd --state; do sleep 1; done""", ":"),
}


def ports_of(node):
    return {port["interface"]: port for port in node.daemon_status().get("relay", {}).get("ports", [])}


def wait_proven(node, interface):
    wait_until(lambda: ports_of(node).get(interface, {}).get("proven"), 20, f"the proof for {interface}")


def crowd(lab, report):
    near = lab.campus.near
    near.run(["sh", "-ec", "sysctl -qw net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2 net.ipv4.conf.all.rp_filter=0; " + "".join(
        f"ip link add m{number} up link eth0 type macvlan; ip address add 10.77.0.{120 + number}/24 dev m{number}; " for number in range(CROWD))])
    lab.capture_arp()
    time.sleep(1)
    served = int(near.run([sys.executable, "-c", CONNECT_ALL, FLOATING[0], CROWD]))
    report.measured(f"of {CROWD} new clients at once, connected", served)
    report.check(served == CROWD, f"only {served} new clients have connected")
    lab.check_arp_rate(report)
    near.run(["sh", "-ec", "".join(f"ip link delete m{number}; " for number in range(CROWD))])


def networks(lab, report):
    first, second, near, far = *lab.nodes, lab.campus.near, lab.campus.far
    second.run(["sh", "-ec", f"ip link add br0 address {mac_of(second)} type bridge nf_call_iptables 1 nf_call_ip6tables 1; ip address flush eth0; "
                "ip link set eth0 master br0; sysctl -qw net.ipv4.ip_forward=1; "
                + addresses((config.network_address(2), network_address6(2)), "br0") + default_routes(ROUTER)])
    first.run(["sh", "-ec", LIBVIRT])
    first.start_process("echo", [ECHO_STREAM])
    settle(lab)
    wait_status(first, "^protected")

    report.step("the neighbour has a bridge with br_netfilter, and n1 has the rules of libvirt")
    lab.cut("n1")
    wait_proven(first, "eth0")
    report.check(all(connect(far, address) == "open" for address in FLOATING), "an open port is not reached")
    report.check(not ports_of(first)["eth0"]["shortfall"], f"services could not stay: {ports_of(first)}")
    for port in (3300, 8009):
        report.check(connect(first, FAR[0], port) == "refused", f"port {port} of another host is not reached")
    crowd(lab, report)

    report.step("frames with a priority, and of another VLAN")
    for tag, sender, is_answered in (("a000", "10.77.0.201", True), ("0005", "10.77.0.202", False)):
        time.sleep(3.5)  # the neighbour answers a host that has just asked by an announcement
        said = output(near, sys.executable, "-c", TAGGED_QUESTION, FLOATING[0], tag, sender)
        report.check(("answered" in said) == is_answered, f"a question with the tag {tag}: {said}")

    report.step("the way to the far host has a smaller MTU")
    lab.hub_run(["ip", "-6", "route", "add", FAR[1], "dev", "far", "mtu", "lock", "1380"])
    said = output(far, "ping", "-nc", "6", "-i", "0.4", "-s", "1400", FLOATING[1])
    report.check(said.count("bytes from") >= 4, f"large pings are lost: {said}")

    report.step("a rule of iptables drops on the NIC")
    first.run(["iptables-nft", "-t", "mangle", "-A", "LIBVIRT_PRT", "-o", "eth+", "-p", "tcp", "--sport", "7007", "-j", "DROP"])
    wait_status(first, "stays off for eth0: .* table mangle")
    report.check_law(connect(far, FLOATING[0]) == "silent", "a packet has evaded the rule")


def add_second_network(lab):
    client = Host(lab, "second")
    lab.hub_run(["sh", "-ec", f"ip link add switch2 up type bridge; ip link add second up master switch2 type veth peer name eth0 netns {client.holder.pid}; "
                 + "".join(f"ip link add other{node.id} up master switch2 type veth peer name eth1 netns {node.holder.pid}; " for node in lab.nodes)])
    client.run(["sh", "-ec", f"ip link set eth0 up; ip address add {SECOND[1]}/24 dev eth0"])
    for node in lab.nodes:
        node.run(["sh", "-ec", f"ip link set eth1 up; ip address add 10.78.0.{node.id}/24 dev eth1; "
                  "ip link add docker0 up type bridge; ip address add 172.17.0.1/16 dev docker0"])
    lab.first.run(["ip", "address", "add", f"{SECOND[0]}/24", "dev", "eth1"])
    wait_until(lambda: answers(client, SECOND[0]), 10, "the second network")
    return client


def set_second_cable(lab, state):
    lab.hub_run(["ip", "link", "set", "other1", state])


def second_nic(lab, report):
    first, second = lab.nodes
    client = add_second_network(lab)
    first.run(["sh", "-ec", """ip link add 'la"n0' up type veth peer name end0; ip link set end0 up; ip address add 10.79.0.1/24 dev 'la"n0'"""])
    settle(lab)
    said = " ".join(diskhb(first, "status", "-v").stdout.split())
    report.check(said.startswith("protected") and all(words in said for words in ("covers eth0", "covers eth1", "not cover docker0: it is a bridge")), said)

    said = " ".join(diskhb(first, "setup", "--relay").stdout.split())
    report.check("covers eth0, eth1" in said and "not docker0, since" in said, f"the plan: {said}")
    report.check('not la"n0, since nftables cannot take its name' in said, f"the plan: {said}")

    report.step("the cable of the clients' NIC is pulled")
    set_second_cable(lab, "down")
    wait_proven(first, "eth1")
    report.check(answers(client, SECOND[0]), "the client is not served")
    report.check_law(not answers(first, SECOND[1]), "a ping rule would not see that the NIC is lost")
    for node in lab.nodes:
        wait_status(node, "^degraded: n1 has no carrier on eth1; n2 relays its clients")
        report.check('diskhb_relay_proven{' in diskhb(node, "metrics").stdout, f"the metrics of {node.name} lack the proof")

    report.step("the switch drops what the neighbour sends for others")
    lab.hub_run(["nft", "table netdev guard { chain in { type filter hook ingress device other2 priority 0; ip saddr != 10.78.0.2 drop; }; }"])
    for node in lab.nodes:
        wait_status(node, "^degraded: n1 has no carrier on eth1; n2 tries to relay its clients")
    report.check_law("n2 relays" not in diskhb(first, "status").stdout, "the status says that the relay works")
    lab.hub_run(["nft", "delete table netdev guard"])
    wait_proven(first, "eth1")

    report.step("the neighbour begins anew, when the NIC has long been lost")
    second.run(["systemctl", "stop", "diskhbd"])
    lab.start_diskhbd(second)
    wait_until(lambda: ports_of(second).get("eth1", {}).get("proven"), 20, "the proof")
    set_second_cable(lab, "up")
    lab.wait_unrelayed()

    report.step("that NIC falls silent")
    time.sleep(3)
    lab.hub_run(["ip", "link", "set", "other1", "nomaster"])
    wait_proven(first, "eth1")
    report.check(answers(client, SECOND[0]), "the client is not served")
    report.check_law(ports_of(first)["eth1"]["addresses"] and not answers(first, SECOND[1]), "the probe has passed for a working NIC")
    lab.hub_run(["ip", "link", "set", "other1", "master", "switch2"])
    lab.wait_unrelayed()
    wait_status(second, "^protected")


def closed_ports(lab, report):
    first = lab.first
    targets = [(add_second_network(lab), SECOND[0]), *((lab.campus.far, address) for address in FLOATING), (lab.campus.near, FLOATING[0])]
    first.start_process("echo", [ECHO_STREAM])
    settle(lab)
    lab.cut("n1")
    set_second_cable(lab, "down")
    for name, (turn_on, turn_off) in FIREWALLS.items():
        report.step(name)
        wait_until(lambda: all(connect(*each) == "open" for each in targets), 20, "an open port")
        first.run(["sh", "-ec", turn_on], timeout_s=120)
        wait_until(lambda: all(connect(*each, 7008) == "refused" for each in targets), 20, f"a port that {name} leaves open")
        for interface in ("eth0", "eth1"):
            wait_proven(first, interface)
        report.check_law(not any(connect(*each) == "open" for each in targets), f"a port that {name} has closed is open")
        first.run(["sh", "-ec", turn_off])


def left_out(lab, report):
    def expect(words):
        wait_until(lambda: words in (found := ports_of(first).get("eth0", {}).get("shortfall", "?")) and bool(words) == bool(found),
                   20, f"the shortfall '{words}'")

    first, second = lab.nodes
    settle(lab)
    lab.cut("n1")
    for words, node, script, undo in LEFT_OUT:
        report.step(words)
        expect("")
        lab.node(node).run(["sh", "-ec", script])
        expect(words)
        wait_status(second, f"n2 tries to relay its clients, but .*{words}")
        lab.node(node).run(["sh", "-ec", undo])
    report.step("another node is a client by IPv6, which peers carries too")
    report.check("3 received" in output(second, "ping", "-c", "3", "-w", "6", FLOATING[1]), "n2 does not reach the floating address")
    expect("")
    first.run(["ip", "route", "add", "default", "via", "10.77.0.253", "table", "100"])
    expect("several routing tables")


def manager(lab, report):
    """No Pacemaker runs, so diskhb tells the manager nothing. The owner does what the plan says."""
    def is_advised():
        return setting in " ".join(diskhb(first, "check", "-v").stdout.split())

    first, is_networkd = lab.first, sys.argv[2] == "networkd"
    setting = "IgnoreCarrierLoss=yes" if is_networkd else "ignore-carrier=yes"
    host = HOSTS[sys.argv[2]](first, [Nic("eth0", "clients", "", (f"{OWN}/24", f"{FLOATING[0]}/24"), (("0.0.0.0/0", ROUTER[0]),))])
    first.run(["sh", "-ec", "ip address flush eth0 scope global; ip -6 route flush proto boot"])
    host.install()
    host.boot()
    wait_until(is_advised, 60, "the note of the check", 2)
    settle(lab)
    said = " ".join(diskhb(first, "setup", "--relay").stdout.replace("#", "").split())
    report.check(setting in said, f"the plan: {said}")
    first.run(["ip", "address", "add", f"{VIRTUAL}/24", "dev", "eth0"])
    lab.change()
    time.sleep(2)
    report.check_law(answers(lab.campus.far, VIRTUAL), "the set-up has cost the virtual IP")
    report.check(is_advised(), "the set-up has changed the manager's files")
    if is_networkd:
        write(first, "/etc/systemd/network/10-eth0.network.d/50.conf", "[Network]", setting)
        host.give_addresses(())  # without D-Bus, it cannot be reloaded
    else:
        write(first, "/etc/NetworkManager/conf.d/50.conf", "[device]", setting)
        first.run(["nmcli", "general", "reload", "conf"])
    report.check(not is_advised(), "the check still advises")
    settle(lab)
    lab.cut("n1")
    time.sleep(10)
    report.check(answers(lab.campus.far, OWN) and ports_of(first)["eth0"]["proven"], "that setting does not keep the address")


def body(lab, report):
    lab.set_up(lambda _: None, ["--relay"])
    {"networks": networks, "second-nic": second_nic, "closed-ports": closed_ports, "left-out": left_out, "manager": manager}[sys.argv[1]](lab, report)


run("_".join(["relay", *sys.argv[1:]]), body, kind=RelayLab, nodes=2)
