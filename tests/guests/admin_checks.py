# SPDX-License-Identifier: BSD-3-Clause
"""Set-up by pcs and crmsh, added and removed nodes, other services on the nodes."""

from cluster import DAEMONS, EXAMPLES, Failed, Stream, answer, expect, last, start_pacemaker, steady, votes, whole
from device_checks import logical_volume
from lab import corosync_conf
from pace import pace
from storage_checks import to_multipath

# Emulated, one command of pcs can take three minutes on Debian 13.
SETUP_S = 1800


def plain(lab):
    """A cluster with one link, as pcs and crmsh make it, with Pacemaker and without diskhb."""
    lab.on_nodes(f"systemctl stop corosync {' '.join(DAEMONS)} && rm /etc/diskhb/diskhb.toml")
    lab.write("/etc/corosync/corosync.conf", corosync_conf())
    start_pacemaker(lab)


def start_pcsd(lab):
    # Emulated, pcsd needs more than the default of 60 s to enable a service, also on a node that does not run diskhb.
    # The ten workers that it starts by default would keep the guest's only processor busy for minutes.
    lab.on_nodes("(echo default_request_timeout = 600; echo pcsd_worker_count = 1) >>/usr/lib/python3/dist-packages/pcs/settings.py")
    for unit in ("pcsd", "pcsd-ruby"):  # and more than systemd's 90 s to start
        lab.write(f"/etc/systemd/system/{unit}.service.d/slow.conf", "[Service]\nTimeoutStartSec=600\n")
    lab.on_nodes("apt-get install -y /share/diskhb-qdevice-shim_*.deb && systemctl daemon-reload && "
                 "echo hacluster:secret | chpasswd && systemctl start pcsd", timeout=900)
    lab.n1.run("pcs host auth n1 n2 -u hacluster -p secret", timeout=600)


def set_up(lab, shell, volume):
    """`diskhb setup` on both nodes; returns how long it took."""
    began = pace.now()
    lab.n1.run(f"diskhb setup --{shell} --volume {volume} --quorum=last-man-standing --seconds 1 --apply", timeout=SETUP_S)
    lab.n2.run(f"diskhb setup --{shell} --volume {volume} --quorum=last-man-standing --seconds 1 --apply --link 1", timeout=SETUP_S)
    took = pace.now() - began
    whole(lab)
    for node in lab.nodes:
        expect(120, f"the agents report on {node.name}", lambda node=node: f'host="{node.name}" value="ok"' in
               lab.n1.call("attrd_updater -Q -A -n diskhb-verdict")[1])
    steady(lab, began)
    return took


def crm(lab):
    """Ring and quorum device set up by crmsh on a logical volume, which only one node has formatted"""
    volume = logical_volume(lab)
    plain(lab)
    return f"two nodes in {set_up(lab, 'crm', volume):.0f} s, no change of membership"


def pcs(lab):
    """Ring and quorum device set up by pcs on a multipath device"""
    to_multipath(lab)
    plain(lab)
    start_pcsd(lab)
    return f"two nodes in {set_up(lab, 'pcs', '/dev/mapper/diskhb-ring-part5'):.0f} s, no change of membership"


def nodes(lab):
    """pcs removes a node from the running cluster, and adds it again: the other one keeps quorum"""
    start_pacemaker(lab)
    start_pcsd(lab)
    began = pace.now()
    address = lab.n1.run("sed -n 's/ *ring1_addr: //p' /etc/corosync/corosync.conf").split()[1]
    lab.n1.run("pcs cluster node remove n2 --force", timeout=1500)
    expect(120, "n1 is the only member", lambda: last(lab.n1)["members"] == [1] and votes(lab.n1))
    lab.n1.run(f"pcs cluster node add n2 addr=10.77.0.2 addr={address} --start --enable --force", timeout=1500)
    whole(lab, 600)
    if not all(said["quorate"] for at, said in lab.n1.witness if at > began):
        raise Failed("n1 lost quorum when n2 was removed or added")
    return f"{pace.now() - began:.0f} s"


def examples(lab):
    """The example for udev names a LUN and a partition, and ping works as a heuristic of the quorum device"""
    node = lab.n1
    names = node.run(f"""set -e
        wwn=$(udevadm info --query=property --property=ID_WWN --value /dev/sda)
        cp {EXAMPLES}/*-diskhb-names.rules /etc/udev/rules.d
        sed -i "s/0x5000c500a1b2c3d4/$wwn/" /etc/udev/rules.d/*-diskhb-names.rules
        udevadm control --reload && udevadm trigger --settle /dev/sda /dev/sda3
        ls /dev/diskhb/ring /dev/diskhb/quorum""").split()
    node.run("""printf '[quorum.heuristics]\\nmode = "sync"\\ncommands.array = "/usr/bin/ping -q -c 1 10.77.1.10"\\n' """
             ">>/etc/diskhb/diskhb.toml && systemctl restart diskhb-quorumd")
    expect(60, "the heuristic passes", lambda: any(
        each["heuristics"] == "passed" for each in answer(node, "diskhb quorum status --json").get("nodes", [])))
    return f"{', '.join(names)}; heuristic passed"


def surroundings(lab):
    """NetworkManager comes and goes, a firewall that drops, no IPv6, AppArmor, a Turkish locale: ring and vote stay"""
    changes = {
        "NetworkManager": ("systemctl start NetworkManager", "systemctl stop NetworkManager"),
        "firewall": (
            "nft 'add table inet t; add chain inet t in { type filter hook input priority 0; policy drop; }; "
            "add rule inet t in iifname { lo, eth1, eth2 } accept; add rule inet t in ct state established,related accept; "
            "add rule inet t in iifname eth0 udp dport 5405 accept; add rule inet t in iifname dhb0 udp dport 5406 accept'",
            "nft delete table inet t"),
        "no IPv6": ("sysctl -q net.ipv6.conf.all.disable_ipv6=1", "sysctl -q net.ipv6.conf.all.disable_ipv6=0"),
        "Turkish": ("systemctl set-environment LANG=tr_TR.UTF-8 LC_ALL=tr_TR.UTF-8", "systemctl unset-environment LANG LC_ALL"),
    }
    if lab.n1.run("cat /sys/module/apparmor/parameters/enabled").strip() != "Y":
        raise Failed("AppArmor is off")
    stream, began = Stream(lab), pace.now()
    for name, (change, back) in changes.items():
        for node in lab.nodes:
            node.run(change)
        lab.n1.run(f"systemctl restart {' '.join(DAEMONS)}")
        try:
            whole(lab)
        except Failed as error:
            raise Failed(f"{name}: {error}") from error
        for node in lab.nodes:
            node.run(back)
    whole(lab)
    figure = stream.end()
    steady(lab, began)
    return f"{', '.join(changes)}: {figure}"
