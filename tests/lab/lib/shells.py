# SPDX-License-Identifier: BSD-3-Clause
"""What pcs and crmsh need on the nodes of a lab besides Pacemaker: pcsd, systemctl and scp.

pcsd is the real program, with the tokens that "pcs host auth" creates. systemctl and scp are
replaced by scripts that work inside the namespaces: one starts the daemon of a unit, the other
copies a file to another node.
"""
import json
import os

import config
from account import AS_UNIT
from sandbox import wait_until

TOKEN = "bGFib3JhdG9yeSBvZiBkaXNraGIsIG5vIHNlY3JldA=="
STARTED = "/run/started"
SYSTEMCTL = """#!/bin/sh
# Stands in for systemctl(1): units are files, the daemons of diskhb are started as those say.
units= now= verb=
for word in "$@"; do
    case $word in
        --now) now=1 ;;
        -*) ;;
        *) if [ -z "$verb" ]; then verb=$word; else units="$units ${word%.service}"; fi ;;
    esac
done
is_there() { [ -e "/etc/systemd/system/$1.service" ] || [ -e "/lib/systemd/system/$1.service" ]; }
detach() { # UNIT COMMAND...: returns when the end of this script's process group cannot reach it
    name=$1
    shift
    setsid "AS_UNIT" $name "$@" >>/var/log/$name.log 2>&1 &
    echo $! >/run/$name.pid
    while session=$(cut -d' ' -f6 /proc/$!/stat 2>/dev/null) && [ $session != $! ]; do sleep 0.01; done
    # systemd returns no sooner than the daemon runs, and the sandbox takes a while.
    while [ -e /proc/$!/exe ] && grep -qsxE 'setsid|as_unit|setpriv' /proc/$!/comm; do sleep 0.02; done
}
start() {
    case $1 in
        diskhbd | diskhb-quorumd | diskhb-copyd)
            systemctl is-active $1 && return
            detach $1 /usr/sbin/$1 --config /etc/diskhb/diskhb.toml
            ;;
        diskhb-watch)
            systemctl is-active $1 && return
            detach $1 diskhb watch --serve
            ;;
        diskhb-standby) [ ! -x /usr/sbin/lab-unit ] || lab-unit start ;;
        corosync-qdevice) start diskhb-quorumd ;;
        corosync | pacemaker) echo "$1" >>STARTED ;;  # they run
    esac
}
stop() {
    case $1 in
        diskhbd | diskhb-quorumd | diskhb-copyd | diskhb-watch)
            systemctl is-active $1 || return 0
            pid=$(cat /run/$1.pid)
            kill $pid
            while [ -e /proc/$pid/exe ]; do sleep 0.1; done
            rm /run/$1.pid
            ;;
        diskhb-standby) [ ! -x /usr/sbin/lab-unit ] || lab-unit stop ;;
    esac
}
case $verb in
    disable | stop)
        for unit in $units; do
            if [ $verb = disable ]; then rm -f /etc/systemd/system/corosync.service.wants/$unit.service; fi
            if [ $verb = stop ] || [ -n "$now" ]; then stop $unit; fi
        done
        ;;
    add-wants)
        set -- $units
        mkdir -p /etc/systemd/system/$1.wants
        ln -sf /lib/systemd/system/$2.service /etc/systemd/system/$1.wants/
        ;;
    restart) if [ "$units" = " diskhb-standby" ]; then lab-unit restart; else stop $units && start $units; fi ;;
    reload) kill -HUP $(cat /run/${units# }.pid) ;;
    try-restart) ! systemctl is-active $units || systemctl restart $units ;;
    list-unit-files) ls /etc/systemd/system /lib/systemd/system | grep '\\.service$' | sed 's/$/ disabled enabled/' ;;
    is-active)
        [ "$units" != " pacemaker" ] || exec grep -q @pacemakerd /proc/net/unix
        [ -e "/proc/$(cat /run/${units# }.pid 2>/dev/null || echo none)" ]
        ;;
    is-enabled) [ -L "/etc/systemd/system/corosync.service.wants/${units# }.service" ] ;;
    enable | start)
        for unit in $units; do
            is_there $unit || { echo "Unit $unit.service could not be found." >&2; exit 5; }
            if [ $verb = enable ]; then
                mkdir -p /etc/systemd/system/corosync.service.wants
                ln -sf /lib/systemd/system/$unit.service /etc/systemd/system/corosync.service.wants/
            fi
            if [ $verb = start ] || [ -n "$now" ]; then start $unit; fi
        done
        ;;
esac
""".replace("STARTED", STARTED).replace("AS_UNIT", AS_UNIT)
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
for unit in diskhbd diskhb-quorumd diskhb-copyd diskhb-watch diskhb-standby; do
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
        _write(node, "/run/systemctl", SYSTEMCTL, 0o755)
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


def started(node):
    """Which of Corosync and Pacemaker systemctl was told to start on a node, in order."""
    return node.log_text(STARTED).splitlines()
