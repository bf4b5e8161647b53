# SPDX-License-Identifier: BSD-3-Clause
"""What a volume shares its LUN with: LVM, a fence device, and tools that look for an unused disk."""

from cluster import DAEMONS, VOLUME, Failed, boot_of, expect, expect_restart, members, steady, use_volume, whole
from device_checks import FORMAT, logical_volume
from lab import corosync_conf, within
from pace import pace
from service_checks import start_lvmlockd
from storage_checks import MAP, keep_logging_in, named, to_multipath

FIRST, SECOND = "/dev/disk/by-partlabel/lvm", "/dev/disk/by-partlabel/other"
RING = "/dev/shared/ring"
EXIT_VOLUME = 4
# As Proxmox VE 9 makes the disk of a guest.
GUEST_DISK = "lvcreate -y --setautoactivation n -L 8M -n vm-100-disk-0 shared"
PLAIN = "lvcreate -y -L 100M -n ring shared"
# The guests lack thin_check and cache_check.
UNCHECKED = """--config 'global { thin_check_executable="" cache_check_executable="" }'"""
UNSAFE = (  # commands that make RING, and the reason for its refusal
    (f"{GUEST_DISK} && lvchange -an shared && {PLAIN}", "with 1 other logical volume"),
    (f"{PLAIN} --setautoactivation n", "does not activate at boot"),
    (f"{PLAIN} && lvcreate -s -L 8M shared/ring", "thickorigin"),
    (f"{PLAIN} --type raid1 --nosync", "raid1"),
    (f"lvcreate -y {UNCHECKED} -T -L 20M -V 100M -n ring shared/pool", "thin"),
    (f"{PLAIN} && lvcreate -y {UNCHECKED} --type cache -L 20M -n fast shared/ring", "cache"),
    (f"{PLAIN} && vgchange --addtag pacemaker shared", "tag pacemaker"),
    (f"{PLAIN} && vgchange -y --systemid n1 shared", "system ID n1"))


def says(node, command, code, *phrases):
    """Fails unless the command has that exit code, and prints each phrase, however it folds its lines."""
    got, output = node.call(command, timeout=300)
    if got != code or not all(phrase in " ".join(word for word in output.split() if word not in ("#", "!")) for phrase in phrases):
        raise Failed(f"{command} on {node.name}: wanted {code} and {phrases}, got {got}: {output}")


def groups(lab):
    """The set-up refuses each unsafe kind of logical volume with its reason, and accepts one in a group of its own"""
    node, setup = lab.n1, f"diskhb setup --local --no-agents --volume {RING}"
    lab.on_nodes(f"systemctl stop corosync {' '.join(DAEMONS)} && systemctl disable {' '.join(DAEMONS)} && rm /etc/diskhb/diskhb.toml")
    lab.write("/etc/corosync/corosync.conf", corosync_conf())
    lab.on_nodes("systemctl start corosync")
    expect(120, "both nodes are members", lambda: members(lab))
    node.run("""printf 'global { system_id_source = "uname" }\\n' >/etc/lvm/lvmlocal.conf""")
    create, remove = f"vgcreate --systemid '' shared {FIRST} {SECOND}", f"vgremove -ff {UNCHECKED} shared"
    for commands, reason in UNSAFE:
        node.run(f"{create} && {commands}", timeout=300)
        says(node, f"{setup} --apply", EXIT_VOLUME, reason)
        node.run(remove, timeout=300)
    node.run(f"{create} && {PLAIN}")
    says(node, setup, 0, "add no other volume to the group shared")
    node.run(remove)
    lab.write("/etc/dlm/dlm.conf", "enable_fencing=0\nprotocol=sctp\n")  # the set-up refuses TCP first
    lab.on_nodes("modprobe -a dlm sctp && systemctl start dlm")
    start_lvmlockd(lab)
    node.run(PLAIN)
    says(node, f"{setup} --apply", EXIT_VOLUME, "lvmlockd")
    if node.call(f"diskhb info {RING}")[0] == 0:
        raise Failed("the volume was formatted")
    says(node, f"{FORMAT} --force {RING}", 0, "lvmlockd")
    return f"{len(UNSAFE) + 1} kinds refused; diskhb format only warns"


def stale(lab):
    """A cluster on a logical volume beside a guest's disk runs, and is warned. Shows why: it blocks LVM-activate, and pvmove"""
    node = lab.n1
    level = lab.n2.call("diskhb check --local")[0]
    node.run(f"vgcreate shared {FIRST} {SECOND} && {GUEST_DISK} {FIRST} && {PLAIN} {FIRST} && {FORMAT} {RING}")
    lab.n2.run("vgscan && lvchange -ay shared/ring && udevadm settle")
    use_volume(lab, RING)
    whole(lab)
    says(lab.n2, "diskhb check --local -v", level, "shares the volume group shared")
    says(lab.n2, "OCF_ROOT=/usr/lib/ocf OCF_RESKEY_vgname=shared OCF_RESKEY_vg_access_mode=system_id "
         "/usr/lib/ocf/resource.d/heartbeat/LVM-activate stop", 1, "failed to deactivate")
    # The guest's disk grows into the extents that n2 still maps. Unlike lvcreate, lvextend does not wipe the superblock.
    node.run(f"pvmove -i 1 -n ring {FIRST} {SECOND} && lvextend -L +100M shared/vm-100-disk-0 {FIRST}", timeout=600)

    def digest():
        return node.run("dd if=/dev/shared/vm-100-disk-0 bs=1M skip=8 count=1 iflag=direct status=none | md5sum")
    before = digest()
    if within(30, lambda: digest() != before) is None:
        raise Failed("n2 does not write to the guest's disk, so the set-up may have no reason to refuse such a group")
    return f"check exits with {level} and warns; the stop of LVM-activate fails; after pvmove on n1, n2 writes to the guest's disk"


def type_of(node, device):
    """What lsblk shows, and so the list of disks of Proxmox VE."""
    return node.run(f"udevadm settle; lsblk --nodeps --noheadings -o FSTYPE {device}").strip()


def shown(lab, *volumes):
    for node in lab.nodes:
        for volume in volumes:
            expect(60, f"lsblk on {node.name} shows {volume} as diskhb", lambda node=node, volume=volume: type_of(node, volume) == "diskhb")


def guarded(node, volume):
    says(node, f"mkfs.ext4 -n {volume} </dev/null", 1, "in use")
    says(node, f"wipefs -a {volume}", 1, "busy")
    says(node, f"{FORMAT} --force {volume}", 7, "stop diskhbd")
    says(node, f"diskhb format --upgrade {volume}", 0, "has format 2")


def unused(lab):
    """lsblk shows each volume as used, and mkfs and pvcreate refuse a mapped one, also after a boot; multipath keeps its paths"""
    node = lab.n2
    shown(lab, VOLUME)
    node.run("""python3 -c 'import os; os.open("/dev/sda", os.O_RDONLY | os.O_EXCL)'""")  # as multipath would
    node.plug_in("virtio-blk-pci", "whole")
    node.run(f"udevadm wait --timeout 60 --settle /dev/vdb && {FORMAT} /dev/vdb")
    expect(60, "a whole disk shows as diskhb", lambda: type_of(node, "/dev/vdb") == "diskhb")
    node.run("dd if=/dev/zero of=/dev/vdb bs=1M count=1 oflag=direct")
    expect(60, "a wiped disk shows as unused", lambda: type_of(node, "/dev/vdb") == "")

    to_multipath(lab)
    shown(lab, MAP)
    guarded(node, MAP)
    says(node, f"pvcreate -y {MAP}", 5, "exclusively")

    volume = logical_volume(lab)
    use_volume(lab, volume, f"{FORMAT} {volume}")
    whole(lab)
    began = pace.now()
    node.run("dmsetup suspend shared-ring && udevadm trigger /dev/shared/ring && sleep 5; dmsetup resume shared-ring")
    whole(lab)
    steady(lab, began)
    shown(lab, volume)

    keep_logging_in(lab)
    boot = boot_of(node)
    node.run("systemd-run --quiet --on-active=1 --timer-property=AccuracySec=1 systemctl reboot")
    expect_restart(node, boot)
    node.wait_up()
    healed = whole(lab, 600)
    shown(lab, volume, MAP)  # no daemon has the latter open
    guarded(node, volume)
    if (paths := type_of(node, "/dev/sd?").split()) != ["mpath_member"] * 2:
        raise Failed(f"the paths show as {paths}")
    return f"ring and vote on a logical volume {healed:.0f} s after the boot"


def fenced(lab):
    """fence_scsi reserves the LUN of the volume: check and set-up warn, and a node without its key has no ring until it is unfenced"""
    def agent(action, node):
        return f"fence_scsi --action {action} --key {node.number} --devices /dev/sda"
    began = pace.now()
    level = lab.n1.call("diskhb check --local")[0]
    lab.n1.run(agent("on", lab.n1))
    named(lab.n2, "reserv")
    lab.n2.run(agent("on", lab.n2))
    whole(lab)
    says(lab.n1, "diskhb check --local", level, "fence_scsi reserves its LUN")
    says(lab.n1, "diskhb setup --no-agents", 0, "fence_scsi reserves its LUN")
    lab.n1.run(agent("off", lab.n2))
    took = named(lab.n2, "reserv")
    lab.n2.run(agent("on", lab.n2))
    healed = whole(lab)
    steady(lab, began)
    return f"named {took:.1f} s after the fencing, recovered {healed:.1f} s after the unfencing"
