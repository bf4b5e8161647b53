# SPDX-License-Identifier: BSD-3-Clause
"""What our examples and our udev rule do to the other LUNs of a production host that loses all its storage paths."""

import dataclasses

from cluster import EXAMPLES, STORAGE, Failed, expect, without
from lab import PORTALS, TARGET, together
from pace import pace
from production import add_lun, wwid_of

# The udev rule skips a file system, so one LUN has none, as under a database or a guest.
SERIALS = {"data": 4712, "raw": 4713}
RETRIES = 4  # of 5 s each
# multipathd counts in whole seconds, and the kernel rounds each of iscsid's timers.
TOLERANCE_S = 4
WAIT_MOST_S = 2
ISCSI_DEFAULTS = {"node.conn[0].timeo.noop_out_interval": 5, "node.conn[0].timeo.noop_out_timeout": 5,
                  "node.session.timeo.replacement_timeout": 120}
TIMERS = "cat /sys/class/iscsi_connection/*/recv_tmo /sys/class/iscsi_connection/*/ping_tmo /sys/class/iscsi_session/*/recovery_tmo"
# iscsid's timers begin with the last answer on each session.
TOUCH_PATHS = "for path in /dev/disk/by-path/*-lun-1; do dd if=$path of=/dev/null iflag=direct bs=4k count=1 status=none; done"
# The age of each program of our rule that runs under a worker of udev.
OUR_WAITS = "ps -e -o etimes=,unit:40=,args= | awk '$2 ~ /udevd/ && /diskhb info|dd if=/ { print $1 }'"


@dataclasses.dataclass
class Queueing:
    timers: list
    seconds: dict  # for each LUN, from the loss of the paths until a read fails
    longest_wait_s: int  # of a worker of udev for us

    def __str__(self):
        return ", ".join(f"{name} queues {took:.1f} s" for name, took in self.seconds.items()) + f", udev waits {self.longest_wait_s} s for us"


def configure(lab, node, has_examples):
    """Gives the node Debian's defaults, and then our examples."""
    maps = "".join(f"multipath {{\nwwid {wwid_of(serial)}\nalias {name}\nno_path_retry {RETRIES}\n}}\n" for name, serial in SERIALS.items())
    node.run("rm -f /etc/multipath.conf /etc/multipath/conf.d/*")
    lab.write("/etc/multipath/conf.d/data.conf", f"multipaths {{\n{maps}}}\n", [node])
    for name, value in ISCSI_DEFAULTS.items():
        node.run(f"iscsiadm -m node -T {TARGET} -o update -n '{name}' -v {value}")
    if has_examples:
        node.run(f"sed 's/wwid .*/wwid {wwid_of(4711)}/' {EXAMPLES}/multipath.conf >/etc/multipath.conf")
        code, said = node.call(f"sh {EXAMPLES}/iscsi-timeouts.sh {TARGET}")
        if code != 1 or "a target of its own" not in said:
            raise Failed(f"iscsi-timeouts.sh has not refused a target with data: {said}")
    node.run(f"multipath -a {wwid_of(SERIALS['raw'])} && multipathd reconfigure")
    for portal in PORTALS:
        node.run(f"iscsiadm -m node -T {TARGET} -p {portal} --logout && iscsiadm -m node -T {TARGET} -p {portal} --login && udevadm settle", 300)
    expect(180, "each LUN has both paths", lambda: node.run("multipathd show paths raw format %t").split() == ["active"] * 6)
    node.run(f"udevadm wait --timeout 120 --settle {' '.join(f'/dev/mapper/{name}' for name in SERIALS)}", 300)


def lose_all_paths(lab, node):
    timers, seconds, waits = node.run(TIMERS).split(), {}, [0]

    def read(name):
        code, _ = node.call(f"dd if=/dev/mapper/{name} of=/dev/null iflag=direct bs=4k count=1", 300)
        seconds[name] = pace.now() - began
        if code == 0:
            raise Failed(f"{name} was read without a path")

    def watch_udev():
        has_triggered = False
        while len(seconds) < len(SERIALS) and pace.now() < began + 300:
            waits.extend(map(int, node.run(OUR_WAITS).split()))
            if not has_triggered and "active" not in node.run("multipathd show paths raw format %t"):
                has_triggered = True
                node.run("udevadm trigger --action=change /sys/block/dm-*")  # as after each write by a tool
            pace.sleep(0.5)
    node.run(TOUCH_PATHS)
    with without(lab, node, *STORAGE):
        began = pace.now()
        together(watch_udev, *(lambda name=name: read(name) for name in SERIALS))
    return Queueing(timers, dict(sorted(seconds.items())), max(waits))


def play(lab, snapshot):
    lab.resume(snapshot)
    lab.array.run(add_lun("raw", 2, SERIALS["raw"]))
    configure(lab, lab.n2, has_examples=snapshot != "control")  # that node has mounted nothing
    return lose_all_paths(lab, lab.n2)


def host_queue(lab):
    """The passive node loses all storage paths: its data LUNs queue as long with our examples as without, and udev does not wait for us"""
    control, ours = play(lab, "control"), play(lab, "diskhb")
    figure = f"control: {control} | diskhb: {ours}"
    if ours.timers != control.timers:
        raise Failed(f"the examples have changed iSCSI's timers from {control.timers} to {ours.timers}: {figure}")
    if any(ours.seconds[name] < control.seconds[name] - TOLERANCE_S for name in SERIALS):
        raise Failed(f"WORSE (a data LUN fails sooner): {figure}")
    if max(ours.longest_wait_s, control.longest_wait_s) > WAIT_MOST_S:  # the control has the package too
        raise Failed(f"WORSE (udev waits for us): {figure}")
    return figure
