# SPDX-License-Identifier: BSD-3-Clause
"""What gives a node its addresses: commands at boot, the real systemd-networkd, or the real NetworkManager with firewalld."""
import os
import pathlib
import uuid

from sandbox import wait_until

# With a /sys that cannot be written, both managers know that no udev will announce the devices.
WITHOUT_UDEV = "mount -o remount,bind,ro /sys"
SERVICE_PORTS = "8000-8009"


def write(node, path, *lines, mode=0o644):
    file = pathlib.Path(node.holder.path(path))
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text("\n".join(filter(None, lines)) + "\n")
    file.chmod(mode)


class Static:
    needs = ()

    def __init__(self, node, nics):
        self.node, self.nics = node, nics

    def install(self):
        """Writes what a boot finds on the disk. A network manager derives the MAC address of a bridge from the machine's id."""
        self.node.run(["sh", "-ec", f"rm -f /etc/machine-id /etc/resolv.conf; echo {uuid.uuid4().hex} >/etc/machine-id"])

    def boot(self):
        for nic in self.nics:
            bridge = f"ip link add {nic.bridge} up type bridge; ip link set {nic.name} master {nic.bridge};" if nic.bridge else ""
            self.node.run(["sh", "-ec", f"{bridge} ip link set {nic.name} up"])
        self.give_addresses(self.nics)

    def take_addresses(self, nics):
        for nic in nics:
            self.node.run(["ip", "address", "flush", "dev", nic.device, "scope", "global"])

    def give_addresses(self, nics):
        commands = [f"ip address replace {address} dev {nic.device} {'nodad' * (':' in address)}" for nic in nics for address in nic.addresses]
        commands += [f"ip route replace {prefix} {f'via {gateway}' if gateway else ''} dev {nic.device}" for nic in nics for prefix, gateway in nic.routes]
        self.node.run(["sh", "-ec", "\n".join(commands)])

    def has_addresses(self, nics):
        shown = self.node.run(["ip", "-oneline", "address", "show", "-tentative"]).stdout
        return all(f" {address} " in shown for nic in nics for address in nic.addresses)


class Networkd(Static):
    needs = ("/lib/systemd/systemd-networkd",)

    def install(self):
        super().install()
        self.node.run(["sh", "-c", "rm -rf /etc/systemd/network/*"])
        for nic in self.nics:
            if nic.bridge:
                write(self.node, f"/etc/systemd/network/10-{nic.bridge}.netdev", "[NetDev]", f"Name={nic.bridge}", "Kind=bridge")
                write(self.node, f"/etc/systemd/network/10-{nic.name}.network", "[Match]", f"Name={nic.name}", "[Network]", f"Bridge={nic.bridge}")
            write(self.node, f"/etc/systemd/network/10-{nic.device}.network", "[Match]", f"Name={nic.device}", "[Network]", "IPv6AcceptRA=no",
                  *(f"Address={address}" for address in nic.addresses),
                  *(f"[Route]\nDestination={prefix}\n{f'Gateway={gateway}' if gateway else 'Scope=link'}" for prefix, gateway in nic.routes))

    def boot(self):
        self.node.run(["sh", "-ec", f"{WITHOUT_UDEV}; rm -rf /run/systemd/netif; mkdir -p /run/systemd"])
        self._start()

    def give_addresses(self, nics):
        self.node.end_process("networkd")
        self._start()

    def _start(self):
        self.node.start_process("networkd", ["env", "SYSTEMD_LOG_TARGET=console", self.needs[0]])


class NetworkManager(Static):
    """With the defaults of RHEL: a strict rp_filter, and a zone that is open for ssh, the cluster and the services."""
    needs = ("NetworkManager", "firewalld", "dbus-daemon")

    def install(self):
        super().install()
        self.node.run(["sh", "-ec", "cd /etc/NetworkManager; rm -rf dispatcher.d/* system-connections/* conf.d/*; "
                                    "rm -f /var/lib/NetworkManager; mkdir /var/lib/NetworkManager"])
        write(self.node, "/etc/NetworkManager/NetworkManager.conf", "[main]", "plugins=keyfile", "dns=none", "hostname-mode=none",
              "no-auto-default=*", "auth-polkit=false")
        write(self.node, "/etc/firewalld/zones/public.xml", '<zone><service name="ssh"/><service name="high-availability"/>',
              f'<port port="{SERVICE_PORTS}" protocol="tcp"/></zone>')
        if any(":" in nic.addresses[0] for nic in self.nics):
            # As diskhb's set-up demands: this filter would drop the traffic between the nodes on the ring.
            self.node.run(["sed", "-i", "s/^IPv6_rpfilter=.*/IPv6_rpfilter=no/", "/etc/firewalld/firewalld.conf"])
        for nic in self.nics:
            if nic.bridge:
                self._write_profile(nic.name, "type=ethernet", f"master={nic.bridge}", "slave-type=bridge")
            family, other = ("ipv6", "[ipv4]\nmethod=disabled") if ":" in nic.addresses[0] else ("ipv4", "[ipv6]\nmethod=link-local")
            self._write_profile(nic.device, "type=bridge\n[bridge]\nstp=false" if nic.bridge else "type=ethernet", other, f"[{family}]", "method=manual",
                                *(f"address{number}={address}" for number, address in enumerate(nic.addresses, 1)),
                                *(f"gateway={gateway}" if gateway else f"route{number}={prefix}" for number, (prefix, gateway) in enumerate(nic.routes, 1)))

    def boot(self):
        self.node.run(["sh", "-ec", f"{WITHOUT_UDEV}; echo 1 >/proc/sys/net/ipv4/conf/default/rp_filter; mkdir -p /run/dbus"])
        self.node.start_process("dbus", ["dbus-daemon", "--system", "--nofork", "--nopidfile", "--nosyslog"])
        wait_until(lambda: os.path.exists(self.node.holder.path("/run/dbus/system_bus_socket")), 30, f"D-Bus on {self.node.name}")
        self.node.start_process("firewalld", ["firewalld", "--nofork", "--nopid"])
        wait_until(lambda: "filter_IN_public_allow" in self.node.run(["nft", "list", "ruleset"]).stdout, 60, f"firewalld on {self.node.name}", 0.5)
        self.node.start_process("NetworkManager", ["NetworkManager", "--debug"])

    def take_addresses(self, nics):
        for nic in nics:
            self.node.run(["nmcli", "connection", "down", nic.device])

    def give_addresses(self, nics):
        for nic in nics:
            self.node.run(["nmcli", "--wait", "0", "connection", "up", nic.device])

    def _write_profile(self, device, *lines):
        write(self.node, f"/etc/NetworkManager/system-connections/{device}.nmconnection",
              "[connection]", f"id={device}", f"interface-name={device}", *lines, mode=0o600)


HOSTS = {"static": Static, "networkd": Networkd, "nm": NetworkManager}
