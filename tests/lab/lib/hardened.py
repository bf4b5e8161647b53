# SPDX-License-Identifier: BSD-3-Clause
"""Hosts as a hardening guide leaves them. Call these before Corosync starts."""
import config
from sandbox import wait_until

# The README's ports, and TCP between the nodes.
FIREWALL = """table inet hardened { chain input { type filter hook input priority 0; policy drop;
    iifname lo accept; ct state established,related accept; meta l4proto ipv6-icmp accept; ct state invalid drop;
    udp dport 5404-5412 accept; iifname { eth0, eth1, dhb0r } tcp dport 1-32767 accept; icmp type echo-request accept; }; }"""
NETWORKD = """mkdir -p /etc/systemd/network /run/systemd; rm -f /etc/systemd/network/*; ip address flush dev eth0 scope global
printf '[Match]\\nName=eth0\\n[Network]\\nAddress={}\\n' >/etc/systemd/network/10.network; mount -o remount,bind,ro /sys"""


def harden(lab):
    """A strict rp_filter, a stateful firewall that drops by default, and jumbo frames."""
    for node in lab.nodes:
        lab.hub_run(["ip", "link", "set", f"port{node.id}", "mtu", "9000"])
        node.run(["ip", "link", "set", "eth0", "mtu", "9000"])
        node.run(["sysctl", "-qw", *(f"net.ipv4.conf.{name}.rp_filter=1" for name in ("all", "default", "eth0"))])
        node.run(["nft", FIREWALL])


def start_networkd(node, gateway=None):
    """It takes the address away with the carrier, and deletes routing rules that are not its own."""
    address = config.network_address(node.id)
    node.run(["sh", "-ec", NETWORKD.format(address + ("/64" if ":" in address else "/24") + (f"\\nGateway={gateway}" if gateway else ""))])
    node.start_process("networkd", ["env", "SYSTEMD_LOG_TARGET=console", "/lib/systemd/systemd-networkd"])
    wait_until(lambda: address in node.run(["ip", "address", "show", "eth0", "-tentative"]).stdout, 30, "systemd-networkd", 0.3)
