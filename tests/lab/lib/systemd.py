# SPDX-License-Identifier: BSD-3-Clause
"""The lab's stand-in for systemd. A node has a script as its systemctl, which starts the daemons through as_unit.

A daemon that ends stays down, so that a test can kill it. There are two exceptions. diskhb-attributes runs as long as Pacemaker,
and starts again after a crash.
After supervise(), the script only asks for a daemon, and a Unit of the test runs it.
"""
import os
import pathlib
import re
import signal
import time

from account import AS_UNIT
from lab import SOURCE
from sandbox import is_running

STOP_S = 10
SYSTEMCTL = "/run/systemctl"  # shells.prepare() puts it into the PATH
STARTED = "/run/started"
SUPERVISED = "/run/lab-supervised"
ATTRIBUTES = "/usr/sbin/diskhb-attributes"  # the lab has an overlay only there
ATTRIBUTES_LOG = "/var/log/diskhb-attributes.log"
SCRIPT = """#!/bin/sh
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
    setsid "$@" >>/var/log/$name.log 2>&1 &
    echo $! >/run/$name.pid
    while session=$(cut -d' ' -f6 /proc/$!/stat 2>/dev/null) && [ $session != $! ]; do sleep 0.01; done
    # systemd returns no sooner than the daemon runs, and the sandbox takes a while.
    while [ -e /proc/$!/exe ] && grep -qsxE 'setsid|as_unit|setpriv' /proc/$!/comm; do sleep 0.02; done
}
start_daemon() { # UNIT COMMAND...
    if [ -e SUPERVISED ]; then
        : >/run/$1.wanted
        until systemctl is-active $1; do sleep 0.1; done
        sleep 0.3
    else
        systemctl is-active $1 || detach $1 "AS_UNIT" "$@"
    fi
}
stop_daemon() {
    if [ -e SUPERVISED ]; then
        rm -f /run/$1.wanted
        while systemctl is-active $1; do sleep 0.1; done
    elif systemctl is-active $1; then
        pid=$(cat /run/$1.pid)
        kill $pid
        while [ -e /proc/$pid/exe ]; do sleep 0.1; done
        rm /run/$1.pid
    fi
}
# These take a unit beside Pacemaker. Its pid file names the process of the verb `supervise`, which exists while it is active.
has_beside() { grep -qs supervise "/proc/$(cat /run/$1.pid 2>/dev/null)/cmdline"; }
start_beside() { # UNIT [PID of pacemakerd]
    [ -x /usr/sbin/$1 ] && ! has_beside $1 || return 0
    if [ -n "$2" ]; then echo $2 >/run/lab-part-of; else grep -q @pacemakerd /proc/net/unix || return 0; fi
    mkdir -p /run/$1
    detach $1 SYSTEMCTL supervise $1
}
stop_beside() {
    ! has_beside $1 || kill -s TERM -- "-$(cat /run/$1.pid)"
    while has_beside $1; do sleep 0.05; done
    rm -f /run/$1.pid
}
start() {
    case $1 in
        diskhbd | diskhb-quorumd | diskhb-copyd) start_daemon $1 /usr/sbin/$1 --config /etc/diskhb/diskhb.toml ;;
        diskhb-watch) start_daemon $1 diskhb watch --serve ;;
        diskhb-attributes) start_beside $1 ;;
        corosync-qdevice) start diskhb-quorumd ;;
        corosync | pacemaker) echo "$1" >>STARTED ;;  # they run
    esac
}
stop() {
    case $1 in
        diskhbd | diskhb-quorumd | diskhb-copyd | diskhb-watch) stop_daemon $1 ;;
        diskhb-attributes)
            stop_beside $1
            [ $verb = restart ] || [ ! -e /run/lab-part-of ] || rm -rf /run/$1
            ;;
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
    restart) stop $units && start $units ;;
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
    # These two verbs are the lab's own.
    pacemaker-runs) start_beside diskhb-attributes $units ;;
    supervise)
        set -- $units
        (while [ -x /usr/sbin/$1 ]; do setpriv --bounding-set=CAPABILITIES --no-new-privs /usr/sbin/$1; sleep 1; done) &
        while read -r pid </run/lab-part-of; [ -e "/proc/$pid/exe" ]; do sleep 1; done
        rm -rf /run/$1 /run/$1.pid
        kill 0
        ;;
esac
"""


def settings(name):
    """The keys of a shipped unit file."""
    return dict(re.findall(r"^(\w+)=(.*)$", pathlib.Path(SOURCE, f"ha-configs/units/{name}.service").read_text("utf-8"), re.M))


def install(node):
    """Writes the script once, since it may be running later."""
    script = pathlib.Path(node.holder.path(SYSTEMCTL))
    if not script.exists():
        capabilities = ",+".join(["-all", *re.findall(r"CAP_(\w+)", settings("diskhb-attributes")["CapabilityBoundingSet"])]).lower()
        words = {"AS_UNIT": AS_UNIT, "CAPABILITIES": capabilities, "STARTED": STARTED, "SUPERVISED": SUPERVISED, "SYSTEMCTL": SYSTEMCTL}
        script.write_text(re.sub("|".join(words), lambda found: words[found[0]], SCRIPT), "utf-8")
        script.chmod(0o755)


def started(node):
    """Which of Corosync and Pacemaker systemctl was told to start on a node, in order."""
    return node.log_text(STARTED).splitlines()


def has_failed(node, name):
    """Whether a daemon has ended without a stop, which removes its pid file."""
    pid = node.log_text(f"/run/{name}.pid").strip()
    return bool(pid) and not is_running(int(pid))


def install_attributes(node):
    """Like the package, this starts the unit if Pacemaker runs. A control lacks the program."""
    install(node)
    node.run(["ln", "-sf", node.lab.binary("bin/diskhb-attributes"), ATTRIBUTES])
    start_attributes(node)


def start_attributes(node):
    """Call it after each start of Pacemaker."""
    if node.is_up("pacemakerd") and os.path.lexists(node.holder.path(ATTRIBUTES)):
        node.run([SYSTEMCTL, "pacemaker-runs", node.pids["pacemakerd"]])


def restart_attributes(node, assignment=""):
    """`assignment` is shell code that changes the unit's environment."""
    node.run(["sh", "-ec", f"{assignment} {SYSTEMCTL} restart diskhb-attributes"])


def follow_attributes(node):
    """Restarts the unit, which then takes its log for the journal."""
    restart_attributes(node, f"JOURNAL_STREAM=$(stat -c %d:%i {ATTRIBUTES_LOG})")


def attributes_pids(lab, node):
    return [pid for pid, line in lab.processes(node).items() if line.startswith(ATTRIBUTES)]


def supervise(node):
    pathlib.Path(node.holder.path(SUPERVISED)).touch()


class Unit:
    """Starts, restarts and watches one program as its unit's `keys` say, if the test calls step() often. A subclass has
    is_ready(), spawn(), and two methods for its records: note() after each change, and note_exit(code) after an end that nobody has asked for."""

    def __init__(self, node, name, keys, node_freezes):
        self.node, self.name, self.settings = node, name, keys
        self.node_freezes = node_freezes  # events that have frozen the whole node
        self.child = None
        self.holds = 0  # events that keep it from running
        self.freezes = set()  # events that have stopped this process
        self.frozen_at = self.ending_at = None
        self.start_at = 0.0  # None: not before somebody starts it

    def is_wanted(self):
        return os.path.exists(self.node.holder.path(f"/run/{self.name}.wanted"))

    def end(self, number):
        """Sends the signal that ends the program; returns the process, if there is one."""
        if self.child:
            self.ending_at = self.ending_at or time.monotonic()
            self.note()  # first, since the other nodes may see a Corosync leave within milliseconds
            self.child.send_signal(number)
            if not self.node_freezes:
                self.child.send_signal(signal.SIGCONT)
        return self.child

    def start(self):
        if not self.child or self.ending_at:
            self.start_at = 0.0

    def freeze(self, cause):
        if self.child:
            self.frozen_at = self.frozen_at if self.freezes else time.monotonic()
            self.freezes.add(cause)
            self.child.send_signal(signal.SIGSTOP)
            self.note()

    def thaw(self, cause):
        if self.freezes == {cause}:
            self.child.send_signal(signal.SIGCONT)
        self.freezes.discard(cause)
        self.frozen_at = time.monotonic()

    def step(self, now):
        if self.child and self.child.poll() is not None:
            self._ended(now, self.child.returncode)
        if self.child and self.ending_at:
            if now > self.ending_at + STOP_S:
                self.child.kill()
        elif self.child and not self.node_freezes:
            if self.freezes and now > self.frozen_at + float(self.settings.get("WatchdogSec", "inf")):
                self.end(signal.SIGKILL)
            elif not self.is_wanted():
                self.end(signal.SIGTERM)
        elif not self.child and not self.is_wanted():
            self.start_at = 0.0
        elif not self.child and self.start_at is not None and now >= self.start_at and not (self.holds or self.node_freezes):
            if self.is_ready():
                self.spawn()
        self.note()

    def _ended(self, now, code):
        if not self.ending_at:
            self.note_exit(code)
            restart = self.settings.get("Restart")
            again = (restart == "always" or restart and code != 0) and str(code) not in self.settings.get("RestartPreventExitStatus", "").split()
            self.start_at = now + float(self.settings.get("RestartSec", 1)) if again else None
        elif code == -signal.SIGKILL:
            self.start_at = now + float(self.settings.get("RestartSec", 0))
        self.child = self.ending_at = None
        self.freezes.clear()
