# SPDX-License-Identifier: BSD-3-Clause
"""A cluster as `diskhb setup` finds it: one link, no diskhb configuration, and an empty volume."""
import os
import re
import signal

import config
import shells
import systemd
from lab import SOURCE, Lab
from sandbox import is_running, wait_until

CONF = "/etc/corosync/corosync.conf"
MASTER = "/etc/pve/corosync.conf"
PATH = "PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin"

# What Pacemaker.start() does to /usr/sbin, for a node without Pacemaker and its shells.
WITHOUT_PACEMAKER = """
mkdir -p /run/sbin/upper /run/sbin/work
mount -t overlay -o lowerdir=/usr/sbin,upperdir=/run/sbin/upper,workdir=/run/sbin/work overlay /usr/sbin
rm -f /usr/sbin/pcs /usr/sbin/crm* /usr/sbin/cibadmin
ln -sf {diskhb} /usr/sbin/diskhb
"""

# The real sshd, with one key for all nodes and for root. /etc is the node's own.
SSHD = """
mkdir -p /run/sshd
chmod 600 {key}  # no umask applies in the lab's folder
install -m 600 {key} /run/ssh-key
printf 'HostKey /run/ssh-key\\nAuthorizedKeysFile {key}.pub\\nStrictModes no\\nUsePAM no\\n' >/etc/ssh/sshd_config
printf 'IdentityFile /run/ssh-key\\nUserKnownHostsFile /run/known-ssh-hosts\\n' >/etc/ssh/ssh_config
echo "* $(cat {key}.pub)" >/run/known-ssh-hosts
sed -i 's/^root:[^:]*/root:*/' /etc/shadow
sed -i '/^root:/s,[^:]*$,/bin/sh,' /etc/passwd  # bash would run the host's .bashrc
"""

# Proxmox VE copies its master over the node's file, unless that has a higher config_version.
PMXCFS = f"""
version() {{ sed -n 's/.*config_version: *//p' "$1"; }}
while sleep 0.2; do
    cmp -s {MASTER} {CONF} || [ "$(version {CONF})" -gt "$(version {MASTER})" ] ||
        {{ cp {MASTER} {CONF} && corosync-cfgtool -R; }}
done
"""


class PlainLab(Lab):
    """`conf`: a corosync.conf with the addresses 192.0.2.N or 2001:db8::N, in place of the lab's."""

    def __init__(self, name, conf=None, **options):
        self.conf = conf
        super().__init__(name, ring=False, volume_bytes=64 << 20,
                         timers={"token": 0, "token_retransmits_before_loss_const": 0, "join": 0},
                         **options)

    def write_configs(self):
        super().write_configs()
        for node in self.nodes:
            if self.conf:
                lab_only = "system {" + node.log_text(CONF).partition("system {")[2]
                node.write_config(self.conf.replace("192.0.2.", "10.77.0.") + lab_only, "")
                if "2001:db8::" in self.conf:
                    node.run(["ip", "address", "add", f"2001:db8::{config.number_of(node.id)}/64", "dev", "eth0", "nodad"])
            os.unlink(os.path.join(node.dir, "etc/diskhb/diskhb.toml"))

    def install(self, has_pacemaker=False, has_ssh=True):
        """Gives the nodes the programs and units of the packages. Call after Pacemaker.start()."""
        install_programs(self, has_pacemaker)
        key = os.path.join(self.dir, "ssh-key")
        self.hub_run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key])
        for node in self.nodes:
            node.run(["sh", "-ec", SSHD.format(key=key)])
            if has_ssh:
                self.start_sshd(node)

    def start_sshd(self, node):
        node.start_process("sshd", ["/usr/sbin/sshd", "-D", "-e"])
        wait_until(lambda: ":22 " in node.run(["ss", "-Hltn"]).stdout, 30, f"sshd on {node.name}")

    def imitate_proxmox(self):
        folder = os.path.join(self.dir, "shared", "pve")
        self.hub_run(["mkdir", folder])
        for node in self.nodes:
            node.run(["sh", "-ec", f"mkdir /etc/pve; mount --bind {folder} /etc/pve; [ -e {MASTER} ] || cp {CONF} {MASTER}"])
            node.start_process("pmxcfs", ["sh", "-c", PMXCFS])

    def processes(self, node):
        """The command lines of all processes of a node but the one that holds its namespaces, by id."""
        network = os.readlink(f"/proc/{node.holder.pid}/ns/net")
        found = {}
        for pid in (int(name) for name in os.listdir("/proc") if name.isdigit()):
            try:
                if pid != node.holder.pid and os.readlink(f"/proc/{pid}/ns/net") == network:
                    with open(f"/proc/{pid}/cmdline", encoding="utf-8", errors="replace") as file:
                        found[pid] = file.read().replace("\0", " ")
            except OSError:
                continue
        return found

    def kill(self, node, pattern=""):
        """Kills the processes of a node whose command lines match; without a pattern, the node dies."""
        while pids := [pid for pid, line in self.processes(node).items() if re.search(pattern, line) and is_running(pid)]:
            for pid in pids:
                try:
                    os.kill(pid, signal.SIGKILL)
                except ProcessLookupError:
                    continue

    def boot(self, node):
        """Starts a node that has died, with the units that are enabled."""
        start = "! systemctl is-enabled {0} || systemctl start {0}"
        node.run(["sh", "-c", "rm -rf /run/*.pid /run/diskhb/* /run/diskhb-setup.*; ip link delete dhb0; " + start.format("diskhbd")])
        node.start_corosync()
        wait_until(node.members, 60, f"Corosync on {node.name}")
        node.run(["sh", "-c", start.format("diskhb-quorumd") + "; " + start.format("diskhb-watch")])
        self.start_sshd(node)


def install_programs(lab, has_pacemaker=False):
    """Gives the nodes the programs and units of the packages, and a stand-in for systemctl."""
    if not has_pacemaker:
        for node in lab.nodes:
            node.run(["sh", "-ec", WITHOUT_PACEMAKER.format(diskhb=lab.binary("bin/diskhb"))])
    shells.prepare(lab, stand_ins=("systemctl",))
    if has_pacemaker and not lab.has_earlier_daemons:
        for node in lab.nodes:
            systemd.install_attributes(node)


def diskhb(node, *words):
    """Runs the installed command; returns the CompletedProcess."""
    return node.run(["env", PATH, "diskhb", *words], check=False, timeout_s=600)


def add_shim(lab):
    """Installs the files of the package diskhb-qdevice-shim."""
    for node in lab.nodes:
        node.run(["install", "-m", "644", f"{SOURCE}/ha-configs/units/corosync-qdevice.service",
                  "/etc/systemd/system/"])
        node.run(["install", "-m", "755", f"{SOURCE}/ha-configs/units/corosync-qdevice-tool", "/usr/sbin/"])
