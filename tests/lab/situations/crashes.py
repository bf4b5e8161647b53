# SPDX-License-Identifier: BSD-3-Clause
"""kill -9 of a daemon of the cluster, and what systemd then does by the units of the distribution and of diskhb."""
import contextlib
import os
import signal
import time

from sandbox import LabError, is_running, wait_until
from situation import DAEMONS
from systemd import has_failed

RESTART_S = 1  # RestartSec of all these units
# SuccessExitStatus of pacemaker.service, which has Restart=on-failure. corosync.service has no Restart.
STAYS_DOWN = (0, 100)
# Only a signal ends them with 0, so each other end is a failure. The lab's unit diskhb-attributes restarts by itself.
OUR_UNITS = ("diskhbd", "diskhb-quorumd", "diskhb-watch")
HELD_S = 5  # a controller is back within 2 s, and a DC has decided by then
END_WITH_BASED = ("based", "fenced", "attrd", "controld")


def running_daemons(lab, node):
    """The process ids by the values of the key `daemon`."""
    names = {os.path.basename(line.partition(" ")[0]).removeprefix("pacemaker-"): pid for pid, line in sorted(lab.processes(node).items(), reverse=True)}
    return {name: names[name] for name in DAEMONS if name in names}


@contextlib.contextmanager
def _held(lab, pids):
    for pid in pids:
        lab.signal_if_running(pid, signal.SIGSTOP)
    yield
    for pid in pids:
        lab.signal_if_running(pid, signal.SIGCONT)


def _to_hold(lab, node):
    """The processes that must wait, so that the race between the respawn and the DC ends as the line says."""
    if lab.situation.respawn == "early":
        return [running_daemons(lab, other)["schedulerd"] for other in lab.nodes if other is not node]
    return [node.pids["pacemakerd"]] if lab.situation.respawn == "late" else []


def crash(lab, node):
    daemons, name = running_daemons(lab, node), lab.situation.daemon
    if name not in daemons:
        raise LabError(f"{name} does not run on {node.name}, so it cannot be killed")
    lab.power.supervise = lambda: _restart_failed_units(lab, node)
    held = _to_hold(lab, node)
    # While its children end one after another, pacemakerd 2.1.5 often takes Corosync for gone, and then never respawns some.
    ending = END_WITH_BASED if name == "based" and daemons["pacemakerd"] not in held else ()
    with _held(lab, held):
        with _held(lab, [daemons["pacemakerd"]] if ending else []):
            os.kill(daemons[name], signal.SIGKILL)
            wait_until(lambda: not any(is_running(daemons[each]) for each in ending), 30, "the end of the daemons that need the CIB", 0.01)
        time.sleep(HELD_S if held else 0)


def _restart_failed_units(lab, node):
    with lab.locks[node.name]:
        if node.name not in lab.running:
            return
        holder, ours = node.holder, [unit for unit in OUR_UNITS if has_failed(node, unit)]
        is_pacemaker_due = "pacemakerd" in node.pids and not node.is_up("pacemakerd") and node.exit_code("pacemakerd") not in STAYS_DOWN
    if not ours and not is_pacemaker_due:
        return
    time.sleep(RESTART_S)
    with lab.locks[node.name]:
        if node.name not in lab.running or node.holder is not holder:
            return
        if ours:
            node.run([*node.daemon_prefix, "systemctl", "start", *ours])
        if is_pacemaker_due:
            # The restart reaches the units that are PartOf Pacemaker, and starts those that it Requires.
            lab.stop_pacemaker(node)
            lab.start_cluster(node)
