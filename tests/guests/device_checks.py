# SPDX-License-Identifier: BSD-3-Clause
"""Volumes on different kinds of devices, and what the daemons and `diskhb format` may open."""

from cluster import DAEMONS, EXAMPLES, Failed, use_volume, whole
from fencing_checks import DEVICE, create_sbd
from lab import PORTALS
from storage_checks import lose_each_path

FORMAT = "diskhb format --cluster tide --slots 2 --ring-size 1M"
SUBSYSTEM = "nqn.2014-08.org.example:diskhb"
# The guests have one processor, which the kernel's worker would occupy for seconds (corosync-timers.md).
NVME_WORKER_NICE = "/sys/devices/virtual/workqueue/nvme_tcp_wq/nice"
NVME_TARGET = f"""set -e
modprobe -a nvmet-tcp && modprobe brd rd_nr=1 rd_size=65536
cd /sys/kernel/config/nvmet && mkdir -p subsystems/{SUBSYSTEM}/namespaces/1
(cd subsystems/{SUBSYSTEM} && echo 1 >attr_allow_any_host && printf /dev/ram0 >namespaces/1/device_path && echo 1 >namespaces/1/enable)
number=0
for address in {' '.join(PORTALS)}; do
    number=$((number + 1)) && mkdir ports/$number
    (cd ports/$number && echo tcp >addr_trtype && echo ipv4 >addr_adrfam && echo $address >addr_traddr && echo 4420 >addr_trsvcid)
    ln -s "$PWD/subsystems/{SUBSYSTEM}" ports/$number/subsystems/
done
"""


def logical_volume(lab):
    """Makes a logical volume on the array that is active on both nodes; returns its path."""
    lab.n1.run("vgcreate shared /dev/disk/by-partlabel/lvm && lvcreate -y -n ring -L 200M shared")
    lab.on_nodes("vgscan && vgchange -ay shared && udevadm settle")
    return "/dev/shared/ring"


def devices(lab):
    """udev gives a volume to the group diskhb on disks and partitions of all kinds; an md device is refused"""
    node = lab.n1
    node.plug_in("nvme", "flash")
    node.plug_in("virtio-blk-pci", "virtual")
    node.run("modprobe scsi_debug dev_size_mb=64 && cd /var/tmp && truncate -s 64M 0 1 2 && "
             "losetup --find --partscan 0 && losetup --find 1 && losetup --find 2")
    groups = {}

    def make_volume(path):
        groups[path] = node.run(f"udevadm wait --timeout 60 --settle {path} && {FORMAT} {path} >/dev/null && sleep 1 && "
                                f"udevadm settle && stat -L -c %G {path}").split()[-1]
    for disk, partition in (("/dev/sdb", "1"), ("/dev/nvme0n1", "p1"), ("/dev/vdb", "1"), ("/dev/loop0", "p1")):
        make_volume(disk)
        node.run(f"dd if=/dev/zero of={disk} bs=1M count=64 oflag=direct && udevadm settle && echo , | sfdisk --lock -q {disk}")
        make_volume(disk + partition)
    node.run("echo , | sfdisk -q --no-tell-kernel /dev/loop1 && kpartx -as /dev/loop1")
    make_volume("/dev/mapper/loop1p1")
    make_volume(logical_volume(lab))
    if closed := [path for path, group in groups.items() if group != "diskhb"]:
        raise Failed(f"not in the group diskhb: {' '.join(closed)}")
    node.run("mdadm --create /dev/md0 --run --level 1 --raid-devices 2 /dev/loop2 missing && udevadm settle")
    code, said = node.call(f"{FORMAT} /dev/md0")
    if code == 0:
        raise Failed("an md device was formatted")
    return f"{' '.join(groups)}; {said.strip()}"


def access(lab):
    """The daemons can open a volume that the other node has formatted"""
    volume = logical_volume(lab)
    lab.n1.run(f"{FORMAT} {volume}")
    if lab.n2.run(f"stat -L -c %G {volume}").strip() == "diskhb":
        raise Failed("n2 has the volume before its daemons start, so this check would show nothing")
    try:
        use_volume(lab, volume)
        return f"ring and vote after {whole(lab, 90):.1f} s"
    except (Failed, RuntimeError) as error:
        denied = lab.n2.run("journalctl -o cat -u 'diskhb*' | grep 'Permission denied' | tail -n 1").strip()
        raise Failed(denied or error) from error


def header(lab):
    """diskhb format leaves the device of SBD alone, and the example gives that device the timeout that it counts on"""
    create_sbd(lab.n1)
    timeout = lab.n1.run(f"sbd -d {DEVICE} dump | sed -n 's/Timeout (watchdog) *: //p'").strip()
    stated = lab.n1.run(f". {EXAMPLES}/beside-sbd.default && echo $SBD_WATCHDOG_TIMEOUT").strip()
    code, said = lab.n1.call(f"{FORMAT} {DEVICE}")
    is_intact = lab.n1.call(f"sbd -d {DEVICE} dump")[0] == 0
    figure = f"header {'intact' if is_intact else 'destroyed'}; timeout {timeout} s on the device, {stated} s in the example"
    if code == 0 or "SBD" not in said or not is_intact or timeout != stated:
        raise Failed(figure)
    return figure


def nvme(lab):
    """NVMe over TCP by the example, each of two paths lost for 20 s: Corosync keeps the ring, and setup --check states the stall"""
    volume = "/dev/nvme0n1"
    lab.array.run(NVME_TARGET)
    lab.on_nodes(f"""set -e
        systemctl stop {' '.join(DAEMONS)}
        iscsiadm -m node --logout
        modprobe nvme-tcp wq_unbound=1
        [ ! -e {NVME_WORKER_NICE} ] || echo 0 >{NVME_WORKER_NICE}
        cat /proc/sys/kernel/random/uuid >/etc/nvme/hostid
        echo nqn.2014-08.org.example:$(hostname) >/etc/nvme/hostnqn
        sed 's/address in .*;/address in {' '.join(PORTALS)};/' {EXAMPLES}/nvme-connect.sh | sh
        udevadm wait --timeout 60 --settle {volume}""")
    lab.n1.run(f"{FORMAT} {volume}")
    use_volume(lab, volume)
    whole(lab)
    return lose_each_path(lab)
