# SPDX-License-Identifier: BSD-3-Clause
# shellcheck shell=bash
# The machines of service_cluster.sh get their addresses from `manager`, networkd or network-manager, with its defaults.
# shellcheck disable=SC2154,SC2086  # manager, here, vip, port, machines: of the other files; the names of nodes are single words
prepare() { # NAME
    [ ! -e "$1/usr/sbin/firewalld" ] || chroot "$1" systemctl --quiet disable firewalld || return 1
    if [ $manager = networkd ]; then
        printf '%s\n' '[Match]' Name=eth0 '[Network]' "Address=$(address "$1")/24" Gateway=192.0.2.254 IPv6AcceptRA=no \
            >"$1/etc/systemd/network/eth0.network" && chroot "$1" systemctl --quiet enable systemd-networkd
    else
        printf '%s\n' '[connection]' id=eth0 type=ethernet interface-name=eth0 '[ipv4]' method=manual \
            "address1=$(address "$1")/24,192.0.2.254" '[ipv6]' method=link-local |
            install -m 600 /dev/stdin "$1/etc/NetworkManager/system-connections/eth0.nmconnection"
    fi
}
# udevd may have started after the NIC came. The machine may change the settings of its own network, but
# only from here on, which is too late for systemd-networkd to set promote_secondaries.
give_address() { # NAME
    eventually on "$1" sh -ec "udevadm trigger -c add /sys/class/net/lo /sys/class/net/eth0; ip route | grep default" &&
        on "$1" sh -ec 'mount -t proc proc /mnt; mount --bind /mnt/sys/net /proc/sys/net; umount /mnt' &&
        { [ $manager != networkd ] || on "$1" sysctl net.ipv4.conf.eth0.promote_secondaries=1; }
}
has_vip() { on $here ip -brief address show eth0 | grep -F " $vip/"; }
has_no_failure() { ! on $here crm_mon -1f | grep -E '(vip|service): .*fail-count'; }
set_switch() { # up|down
    local name
    for name in "${machines[@]}"; do in_switch ip link set "${port[$name]}" "$1"; done
}

reboot_switch() {
    begin
    set_switch down
    sleep 25
    check "while the switch is down, $here keeps the virtual IP" has_vip
    set_switch up
    must "the cluster is well after its reboot" within 120 slowly is_well
    check "the service has stayed, and nobody was fenced" is_undisturbed
    check "no resource has failed" has_no_failure
    echo "        $(seconds "$(outage)") without service"
}

