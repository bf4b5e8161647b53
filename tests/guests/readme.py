# SPDX-License-Identifier: BSD-3-Clause
"""The check that makes the cluster: diskhb/doc/design/by-hand.md."""

import os
import subprocess

from cluster import TOML, expect, last, links, ring_runs, votes
from lab import HERE, INITIATOR, PORTALS, corosync_conf, together


def readme(lab):
    """the set-up by hand, followed on a partition of the array's disk: ring is link 1, the quorum device votes on both nodes"""
    with open(f"{lab.folder}/share/authkey", "wb") as key:
        key.write(os.urandom(256))
    subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{lab.folder}/share/id_ed25519"], check=True)
    lab.write("/etc/corosync/corosync.conf", corosync_conf())

    def prepare(node):
        node.run(f"hostnamectl set-hostname {node.name}")  # NetworkManager changes one that only the kernel was given
        # Each node may log in to the other, as crmsh needs it.
        node.run("cp /share/authkey /etc/corosync/ && chmod 400 /etc/corosync/authkey && cp /share/cpg_stream /usr/local/bin && "
                 "install -m 700 -d /root/.ssh && install -m 600 /share/id_ed25519 /root/.ssh/ && "
                 "cp /share/id_ed25519.pub /root/.ssh/authorized_keys && "
                 "printf 'Host *\\n  StrictHostKeyChecking no\\n  LogLevel ERROR\\n' >/root/.ssh/config && "
                 "systemctl enable --now corosync")
        node.run(f"echo InitiatorName={INITIATOR}{node.name} >/etc/iscsi/initiatorname.iscsi && "
                 f"systemctl restart iscsid && iscsiadm -m discovery -t st -p {PORTALS[0]} && "
                 f"iscsiadm -m node -p {PORTALS[0]} -o update -n node.startup -v automatic && "
                 f"iscsiadm -m node -p {PORTALS[0]} --login && udevadm settle")
        node.run("apt-get install -y /share/diskhb_*.deb /share/diskhb-resource-agents_*.deb", timeout=600)
    together(*(lambda node=node: prepare(node) for node in lab.nodes))
    expect(120, "both nodes are members", lambda: all(last(node)["members"] == [1, 2] for node in lab.nodes))

    # The partitions of the example, and two for other checks: an LVM volume group, and a volume that pcs sets up.
    with open(f"{HERE}/../../ha-configs/examples/beside-sbd.sfdisk", encoding="utf-8") as example:
        layout = example.read() + 'size=300MiB, name="lvm"\nsize=256MiB, name="other"\n'
    lab.write("/tmp/layout", layout, [lab.n1])
    lab.n1.run("sfdisk /dev/sda </tmp/layout && udevadm settle")
    lab.n2.run("blockdev --rereadpt /dev/sda && udevadm settle")
    volume = lab.n1.run("ls /dev/disk/by-id/scsi-3*-part2").split()[0]
    lab.n1.run(f"diskhb format {volume} --cluster tide")
    lab.write("/etc/diskhb/diskhb.toml", TOML % {"volume": volume})
    lab.write("/etc/corosync/corosync.conf", corosync_conf(ring=True, device=True))
    for node in lab.nodes:
        node.run("diskhbd --check && systemctl enable --now diskhbd")
        node.run("diskhb quorum check && systemctl enable --now diskhb-quorumd")
    lab.n1.run("corosync-cfgtool -R")
    ring = max(expect(120, f"the ring runs on {node.name}", lambda node=node: ring_runs(node)) for node in lab.nodes)
    for node in lab.nodes:
        expect(120, f"{node.name} has links 0 and 1", lambda node=node: links(node) == {0: True, 1: True})
    vote = max(expect(120, f"the device votes for {node.name}", lambda node=node: votes(node)) for node in lab.nodes)
    return f"ring after {ring:.1f} s, vote after {vote:.1f} s"
