# SPDX-License-Identifier: BSD-3-Clause
"""setup --check and the verdict name what else needs the network; a full /dev/shm is named, too.

Corosync, addresses and routes are real. The lab loads no kernel modules, so the commands see a /sys
and a /proc with the files that iSCSI, NVMe, NFS, DLM, GFS2 and DRBD would have there.
"""
import json
import shlex

import config
import peers
from sandbox import wait_until
from scenario import run

SHARED, ROUTED, SEPARATE = "10.77.0.200", "198.51.100.9", "203.0.113.9"
CIB = "/run/cib.xml"
MOUNTS = "/proc/self/mounts"
DISK = "/sys/dev/block/240:0"  # of /run/disk
PROTOCOL = "/sys/kernel/config/dlm/cluster/protocol"


def nfs(address):
    return {MOUNTS: "/dev/root / ext4 rw 0 0\n"
                    f"filer:/a /run/an\\040export nfs4 rw,clientaddr=10.77.0.1,addr={address},hard 0 0"}


def iscsi(address):
    return {"/sys/session1/connection1:0/iscsi_connection/connection1:0/persistent_address": address,
            "/sys/session1/block/sdb/dev": "240:0"}


def nvme(address):
    return {"/sys/nvme0/transport": "tcp", "/sys/nvme0/address": f"traddr={address},trsvcid=4420",
            "/sys/nvme0/nvme0n1/dev": "240:0"}


def fence(address):
    return {CIB: '<resources><primitive id="sbd" class="stonith" type="fence_sbd"/>'
                 f'<primitive id="bmc" class="stonith" type="fence_ipmilan"><nvpair name="ip" value="{address}"/></primitive>'
                 f'<primitive id="web" class="ocf" type="IPaddr2"><nvpair name="ip" value="{SHARED}"/></primitive></resources>'}


DLM = {PROTOCOL: "0", "/sys/kernel/dlm/web/id": "1", "/sys/kernel/dlm/lvm_global/id": "2", MOUNTS: "/dev/x /srv gfs2 rw 0 0"}
STOPPED_DLM = {CIB: '<primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/>'}
FILE = "/run/an export/volume"
# The volume, the files of the host, and the severity and name that are reported.
CASES = [
    (FILE, nfs(SHARED), "error", f"the volume {FILE} (nfs4 to {SHARED})"),
    (FILE, nfs(ROUTED), "error", f"the volume {FILE} (nfs4 to {ROUTED})"),
    (FILE, nfs("192.0.2.9"), "unknown", f"perhaps the volume {FILE} (nfs4 to 192.0.2.9)"),
    (FILE, nfs(SEPARATE), None, None),
    ("/run/an export2/volume", nfs(SHARED), None, None),
    ("/run/disk", {**nfs(SHARED), f"{DISK}/loop/backing_file": FILE}, "error", f"the volume /run/disk (nfs4 to {SHARED})"),
    ("/run/disk", iscsi(ROUTED), "error", f"the volume /run/disk (iSCSI to {ROUTED})"),
    ("/run/disk", iscsi(SEPARATE), None, None),
    ("/mnt/v", {**iscsi(SHARED), MOUNTS: "/run/disk /mnt ocfs2 rw 0 0"}, "error", f"the volume /mnt/v (iSCSI to {SHARED})"),
    ("/run/disk", nvme(SHARED), "error", f"the volume /run/disk (NVMe/tcp to {SHARED})"),
    (FILE, fence(ROUTED), "advice", f"the fence device bmc (fence_ipmilan to {ROUTED})"),
    (FILE, fence(SEPARATE), None, None),
    (FILE, fence(f"https://admin:secret@{ROUTED}/"), None, None),
    (FILE, DLM, "error", "DLM, GFS2 at /srv, lvmlockd"),
    (FILE, {PROTOCOL: "0"}, "advice", "DLM"),
    (FILE, STOPPED_DLM, "advice", "DLM"),
    (FILE, {**DLM, PROTOCOL: "1"}, None, None),
    (FILE, {"/sys/block/drbd0/size": "8"}, "advice", "DRBD (drbd0)"),
    (FILE, {CIB: '<primitive id="far" class="ocf" provider="pacemaker" type="remote"/>'}, "advice", "Pacemaker Remote nodes"),
]
PEERS = {"/run/other.toml": "[[ring]]\nlink = 1\nvolume = '/run/v'\npeers = true\npeer_addresses = { 1 = ['fd00::1'], 2 = ['fd00::2'] }"}


def drbd(*addresses):
    hosts = "".join(f"on n {{ address {each}:7789; }} # address 10.0.0.1:1;\n" for each in addresses)
    return {"/sys/block/drbd0/size": "8", "/etc/drbd.d/r0.res": f"resource r0 {{\n{hosts}}}"}


DRBD_IPV6 = drbd("ipv6 [fd77::1]", "ipv6 [fd77::2]")
# The files of the host, and what setup --check says.
WITH_PEERS = [
    (DLM, "note    DLM, GFS2 at /srv, lvmlockd: DLM uses TCP; with peers = true"),
    (drbd("10.77.0.1", "ipv4 10.77.0.2"), "note    DRBD (drbd0) replicates over the ring"),
    (drbd(config.ring_address(1), config.ring_address(2)), "note    DRBD (drbd0) replicates over the ring"),
    (DRBD_IPV6, "note    DRBD (drbd0) replicates over the ring"),
    (drbd("ipv6 [fd00::1]", "ipv6 [fd00::2]"), "add fd00::1, fd00::2 to peer_addresses"),  # in the file, but not in diskhbd
    ({**DLM, "/run/other.toml": PEERS["/run/other.toml"] + "\n[[ring]]\ninterface = 'dhb1'\nlink = 2\nvolume = '/run/w'"},
     "DLM uses TCP; with peers = true, the ring carries it"),  # whichever works
    (drbd("10.8.0.1", "10.8.0.2"), "add 10.8.0.1, 10.8.0.2 to peer_addresses"),
    ({PROTOCOL: "0", "/etc/dlm/dlm.conf": "protocol=sctp"}, "has protocol=sctp, but the running DLM uses TCP"),
]


def on_host_with(lab, volume, files, *words, output="stdout"):
    """The output of a command of diskhb that sees these files."""
    script = ["mount -t tmpfs none /sys", "mount -t tmpfs none /proc", "mkdir -p /sys/dev/block /proc/self", 'ln -s "$1" /proc/self/exe']
    for path, text in {CIB: "", "/run/other.toml": f"[[ring]]\nlink = 1\nvolume = '{volume}'\npeers = false", **files}.items():
        folder, name = path.rsplit("/", 1)
        script.append(f"mkdir -p {folder}; printf '%s\\n' {shlex.quote(text)} >{path}")
        if name == "dev":
            script.append(f"ln -s {folder} {DISK}")
    script.append(f'CIB_file={CIB} exec "$@" --config /run/other.toml')
    done = lab.nodes[0].run(["unshare", "--mount", "sh", "-ec", "\n".join(script), "sh", lab.binary("bin/diskhb"), *words],
                            check=False)
    return getattr(done, output)


def dlm_on_all_nodes(lab, report):
    report.step("dlm.conf of both nodes is compared")
    one, two = lab.nodes

    def check_said(wanted):
        text = peers.diskhb(one, "setup", "--check").stdout
        report.check(wanted in text, f"no '{wanted}': {text}")

    set_sctp = ["sh", "-c", "mkdir -p /etc/dlm && echo protocol=sctp >/etc/dlm/dlm.conf"]
    one.run(set_sctp)
    check_said("diskhb-watch on n2 is stopped")
    two.start_process("watch", [lab.binary("bin/diskhb"), "watch", "--serve"])
    wait_until(lambda: "no response" not in peers.diskhb(one, "status", "--cluster").stdout, 30, "the watch of n2")
    check_said("DLM is set to SCTP on n1, but to TCP on n2")
    two.run(set_sctp)
    check_said("DLM is set to SCTP on all nodes")
    for node in lab.nodes:
        node.run(["rm", "/etc/dlm/dlm.conf"])


def dlm_keeps_link_away(lab, report):
    for files in (DLM, STOPPED_DLM):
        text = on_host_with(lab, FILE, {**files, "/run/other.toml": f"[[ring]]\nlink = 2\nvolume = '{FILE}'"},
                            "setup", "--crm", "--volume", FILE, "--link", "2", "--seconds", "0", output="stderr")
        report.check("no link was added: DLM uses TCP" in text, f"setup says: {text}")


def full_shm(lab, report):
    report.step("/dev/shm is full")
    node, diskhb = lab.nodes[0], lab.binary("bin/diskhb")
    node.run(["sh", "-c", "mount -o remount,size=64M /dev/shm && ! cat /dev/zero >/dev/shm/filler"])
    for words in (["verdict"], ["status", "--cluster"], ["drill", "--check"], ["setup", "--check"]):
        done = node.run([diskhb, *words], check=False)
        said = done.stdout + done.stderr
        report.check("not enough space in /dev/shm" in said and "is it running" not in said, f"{words}: {said}")
    node.start_process("watch", [diskhb, "watch"])
    wait_until(lambda: "corosync-silent: not enough space in /dev/shm" in node.log_tail("/var/log/watch.log"), 10, "the reason")
    node.run(["rm", "/dev/shm/filler"])
    wait_until(lambda: "started" in node.log_tail("/var/log/watch.log"), 10, "the watch to connect")
    report.check("corosync-gone" not in node.log_tail("/var/log/watch.log"), "the watch calls Corosync gone")


def network_users(lab, report):
    lab.nodes[0].run(["sh", "-ec", f"""mknod /run/disk b 240 0; ip route add {ROUTED} via 10.77.0.254
        ip link add san0 up type veth peer name san1; ip link set san1 up; ip address add 203.0.113.1/24 dev san0"""])
    dlm_on_all_nodes(lab, report)
    dlm_keeps_link_away(lab, report)
    for volume, files, severity, name in CASES:
        named = json.loads(on_host_with(lab, volume, files, "verdict", "--json"))["needs_network"]
        report.check(named == ([name] if name else []), f"the verdict names {named} for {files}")
        if name:
            text = on_host_with(lab, volume, files, "setup", "--check")
            report.check(f"{severity:8}{name.removeprefix('perhaps ')}" in text, f"no {severity} for {name}: {text}")
    text = on_host_with(lab, FILE, {**PEERS, **DRBD_IPV6}, "setup", "--check")
    report.check("probes to fd77::2 get no reply" in text, f"addresses without a reply count as covered: {text}")
    peers.add_ipv6(lab)
    for files, finding in WITH_PEERS:
        text = on_host_with(lab, FILE, {**PEERS, **files}, "setup", "--check")
        report.check(finding in text, f"no '{finding}': {text}")
        named = json.loads(on_host_with(lab, FILE, {**PEERS, **files}, "verdict", "--json"))["needs_network"]
        report.check(bool(named) == ("peer_addresses" in finding), f"the verdict names {named} for {files}")
    report.check("needs the network: DLM, GFS2" in on_host_with(lab, FILE, DLM, "verdict"), "the text does not name DLM")
    full_shm(lab, report)


if __name__ == "__main__":
    run("network_users", network_users, nodes=2, ring_options=peers.peers_toml(2))
