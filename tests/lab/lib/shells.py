# SPDX-License-Identifier: BSD-3-Clause
"""What pcs and crmsh need on the nodes of a lab besides Pacemaker: pcsd, systemctl and scp.

pcsd is the real program, with the tokens that "pcs host auth" creates. systemctl is that of
systemd.py, and scp is a script that copies a file to another node.
"""
import json
import os

import config
import systemd
from sandbox import wait_until

TOKEN = "bGFib3JhdG9yeSBvZiBkaXNraGIsIG5vIHNlY3JldA=="
SCP = """#!/bin/sh
# Stands in for scp(1): SOURCE NODE:TARGET, the last two words.
for word in "$@"; do source=$last last=$word; done
cp "$source" "FOLDER/${last%%:*}${last#*:}"
"""
SFTP = """#!/bin/sh
# Stands in for sftp(1), which crmsh 5 uses: the last word is USER@NODE, the input "put -p SOURCE TARGET".
for last in "$@"; do :; done
eval "set -- $(cat)"
exec scp "$3" "${last#*@}:$4"
"""
SSH = """#!/bin/sh
# Stands in for ssh(1), with which crmsh 5 tries to log in before it copies.
case "$*" in *true) ;; *) exit 255 ;; esac
"""
SETUP = """
mkdir /run/bin
for program in {stand_ins}; do
    ln -s /run/$program /run/bin/
done
# An overlay, since a minimal machine has no such programs to mount over.
mount -t overlay -o lowerdir=/run/bin:/usr/bin overlay /usr/bin
install -D {units}/../package-hook /run/libexec/diskhb/package-hook
mount -t overlay -o lowerdir=/run/libexec:/usr/libexec overlay /usr/libexec
mkdir -p /run/systemd/system /etc/systemd/system
# The host may have this unit for other tests. pcs and diskhb would take it for the node's.
if [ -e /lib/systemd/system/corosync-qdevice.service ]; then
    cp -r /lib/systemd/system /run/host-units
    rm /run/host-units/corosync-qdevice.service
    mount --bind /run/host-units /lib/systemd/system
fi
for unit in diskhbd diskhb-quorumd diskhb-copyd diskhb-watch diskhb-attributes; do
    install -m 644 {units}/$unit.service /etc/systemd/system/
done
ln -sf {diskhbd} /usr/sbin/diskhbd
ln -sf {build}/bin/diskhb-quorumd {build}/bin/diskhb-copyd /usr/sbin/
"""
PCSD_SETUP = """
mkdir -p /var/log/pcsd
mount -t tmpfs tmpfs /var/lib/pcsd
mv /run/known-hosts /run/pcs_users.conf /var/lib/pcsd
chmod 600 /var/lib/pcsd/*
printf 'PCSD_WORKER_COUNT=1\\n' >>/etc/default/pcsd
"""


def _write(node, path, text, mode=0o644):
    with open(node.holder.path(path), "w", encoding="utf-8") as file:
        file.write(text)
        os.fchmod(file.fileno(), mode)


def prepare(lab, stand_ins=("systemctl", "scp", "sftp", "ssh")):
    """Installs the scripts, the units of diskhb and the names of all nodes, on all nodes."""
    hosts = "".join(f"{config.network_address(node.id)} {node.name}\n" for node in lab.nodes)
    for node in lab.nodes:
        systemd.install(node)
        # The script for scp copies within the lab's folder, which contains the private folders in
        # /etc of all nodes.
        _write(node, "/run/scp", SCP.replace("FOLDER", lab.dir), 0o755)
        _write(node, "/run/sftp", SFTP, 0o755)
        _write(node, "/run/ssh", SSH, 0o755)
        _write(node, "/etc/hosts", "127.0.0.1 localhost\n" + hosts)
        node.run(["sh", "-ec", SETUP.format(units=os.path.join(lab.source(), "ha-configs/units"),
                                            build=lab.build(), diskhbd=lab.binary("bin/diskhbd"), stand_ins=" ".join(stand_ins))])


def start_pcsd(lab):
    """Starts pcsd on all nodes, with all nodes authenticated to each other."""
    known = {node.name: {"dest_list": [{"addr": config.network_address(node.id), "port": 2224}],
                         "token": TOKEN} for node in lab.nodes}
    users = [{"creation_date": "2020-01-01 00:00:00 +0000", "username": "hacluster",
              "token": TOKEN}]
    for node in lab.nodes:
        _write(node, "/run/known-hosts", json.dumps({"format_version": 1, "data_version": 1,
                                                     "known_hosts": known}))
        _write(node, "/run/pcs_users.conf", json.dumps(users))
        node.run(["sh", "-ec", PCSD_SETUP])
        node.start_process("pcsd-ruby", ["/usr/share/pcsd/pcsd"])
        node.start_process("pcsd", ["sh", "-ac", ". /etc/default/pcsd; exec /usr/sbin/pcsd"])
    wait_until(lambda: all(":2224" in node.run(["ss", "-Hltn"]).stdout
                           and os.path.exists(node.holder.path("/run/pcsd-ruby.socket"))
                           for node in lab.nodes), 120, "pcsd on all nodes", 1)
