# SPDX-License-Identifier: BSD-3-Clause
"""Plays one situation in one cluster, and prints what happened as JSON. tests/situations runs this, and judges.

    play.py LINE diskhb [ROOT]     after the README's set-up; ROOT has the unpacked packages of a release
    play.py LINE control           without it
"""
import contextlib
import dataclasses
import json
import pathlib
import sys
import time

from blows import BLOWS, ports_down
from crashes import crash, running_daemons
from listener import Listener
from measure import RESULT
from observer import Observer
from outcome import DEAD, Phase, Run, is_protected
from records import Records, ask_for_priorities
from resources import MONITOR_S
from sandbox import LabError, wait_until
from scenario import BACKOFF_S, copy_logs, run
from sessions import Sessions
from situation import DAEMONS, DATABASES, FENCE_DELAY_S, SERVICES, parse
from situation_lab import SituationLab
from work import WORK

BLIP_S = 2
# The next monitor comes this long after the fault has begun. Otherwise chance would decide whether it sees a short one.
MONITOR_AFTER_S = 2
# After the repair: a return of the network can do harm too.
WATCH_LEAST_S, RECOVERY_MOST_S = 15, 70
# A closed ring opens when the network has been sound for 30 s.
REOPENS_MOST_S = 45
# qnetd gives a node up 12 s after its last heartbeat, and one comes every 8 s. A fault at this age of a heartbeat is
# noticed by qnetd and Corosync at the same time; one at another moment would cost up to 5 s more.
HEARTBEAT_DUE_S = (5.2, 7.7)
CALM_S = 3
# After planned work: an attribute comes with a dampening of 5 s, and its alert with it.
AFTERMATH_S = 5
BANNED = 1000000
DATABASE = "postgres"  # the id of its resource


class Play:
    def __init__(self, lab, report, observer):
        self.lab, self.report, self.observer, self.situation = lab, report, observer, lab.situation
        services = SERVICES[self.situation.services]
        self.starts_s = max(each.start_s for each in services)
        self.recovery_s = RECOVERY_MOST_S - WATCH_LEAST_S + self.starts_s + 40 * (self.situation.services == "slow")
        self.victim = lab.node("n1" if self.situation.node == "active" else "n2")
        # ocf:pacemaker:ping takes 2 s, which Pacemaker adds to the interval.
        self.period_s = MONITOR_S + 2 * (self.situation.rule == "ping")
        self.listener = Listener(lab, self.victim)
        self.status_before = self.status_after = None

    def wait(self, seconds, is_done=lambda: False):
        """Until is_done() has been true for CALM_S. Returns whether it has."""
        end, calm_since = time.monotonic() + seconds, None
        while (now := time.monotonic()) < end:
            if failure := self.lab.power.failure or self.observer.failure:
                raise failure
            calm_since = (calm_since or now) if is_done() else None
            if calm_since and now - calm_since >= CALM_S:
                return True
            time.sleep(max(0, min(1, end - time.monotonic())))
        return False

    def lacks(self, state):
        """Why the nodes that run are not a whole cluster."""
        if state is None:
            return ["Pacemaker does not answer"]
        ready = {each.get("name") for each in state.iterfind("nodes/node[@online='true'][@standby='false'][@pending='false']")}
        return [*(f"{name} is offline or in standby" for name in sorted(self.lab.running - ready)),
                *(f"{node.name} lacks {name}" for node in self.lab.nodes if self.situation.fault == "kill" and node.name in self.lab.running
                  for name in sorted(set(DAEMONS).difference(running_daemons(self.lab, node)))),
                *(text for server in self.lab.servers for text in server.lacks(state))]

    def unbuilt(self):
        """A fenced node of a database stays off, since its agent would refuse to start it until an administrator has rebuilt it."""
        return [DATABASE] if self.situation.services in DATABASES and self.off() else []

    def is_calm(self):
        """Whether nothing is left to wait for."""
        if self.observer.unserved() or self.observer.doubled() or self.lab.power.is_busy() or self.lacks(state := self.lab.pacemaker.state()):
            return False
        has_no_gateway = state.find("node_attributes/node/attribute[@name='pingd'][@value='0']") is not None
        return not has_no_gateway and not stuck(state) and self.lab.pacemaker.is_idle(state) and not self.is_ping_overdue()

    def off(self):
        return [node.name for node in self.lab.nodes if node.name not in self.lab.running]

    def is_ping_overdue(self):
        """ocf:pacemaker:ping waits 18 s for lost pings. So it can report a short fault long after the repair."""
        return self.situation.rule == "ping" and any(time.time() - self.lab.last_monitor(node) > self.period_s + 1 for node in self.lab.nodes)

    def settle(self, what):
        if not self.wait(90, self.is_calm) or {places[-1] for places in self.observer.places.values()} != {"n1"}:
            raise LabError(f"{what}, the services do not all run on n1:\n" + self.lab.nodes[0].run(["crm_mon", "-1rf"], check=False).stdout)

    def prepare(self, has_diskhb):
        if has_diskhb and self.situation.is_planned:
            self.lab.add_alert()
            for node in self.lab.nodes:
                ask_for_priorities(node)
        self.lab.keep_owners_cib()
        if has_diskhb:
            self.lab.set_up()
        self.lab.change()
        if self.situation.before == "blip":
            self.wait(BACKOFF_S)
            with ports_down(self.lab, self.lab.wiring.ports_of(self.victim, self.situation.on)):
                time.sleep(BLIP_S)
        if has_diskhb or (self.situation.change, self.situation.before) != ("none", "nothing"):
            self.wait(BACKOFF_S - CALM_S)
        self.settle("before the fault")
        self.lab.begin_timing()
        if has_diskhb:
            self.status_before = self.await_protection(REOPENS_MOST_S if self.situation.before == "blip" else CALM_S)

    def await_monitor(self):
        node = self.victim if self.situation.rule == "ping" else self.lab.nodes[0]
        since_s = wait_until(lambda: (age := time.time() - self.lab.last_monitor(node)) < self.period_s - MONITOR_AFTER_S and age, 60, "a monitor")
        time.sleep(self.period_s - MONITOR_AFTER_S - since_s)

    def is_heartbeat_due(self, node):
        return not self.situation.has_qnetd or HEARTBEAT_DUE_S[0] <= self.lab.wiring.heartbeat_age_s(node) <= HEARTBEAT_DUE_S[1]

    def await_moment(self):
        """Each monitor falls 2 s later between two heartbeats."""
        wait_until(lambda: self.await_monitor() or self.is_heartbeat_due(self.victim), 130, "a monitor just after a heartbeat to qnetd", 1)

    def phase(self, act, must_end_whole=True):
        """Does `act`, and returns what has happened meanwhile."""
        places = {service: len(each) for service, each in self.observer.places.items()}
        earlier, began, began_at = len(self.lab.power.fencings), time.monotonic(), time.time()
        by_hand = act() or []
        ended = time.monotonic()
        state, fencings = self.lab.pacemaker.state(), self.lab.power.fencings[earlier:]
        return Phase(
            outages={client: [(round(begin - began, 1), round(end - began, 1)) for begin, end in found]
                     for client, found in self.observer.outages(began, ended).items()},
            scattered_s=self.observer.scattered_s(began, ended),
            down=self.observer.unserved(),
            fenced=[each.victim if each.was_running else DEAD for each in fencings],
            asked_s={name: round(at - began_at, 2) for each in fencings[:1] if each.was_running for name, at in each.asked_at.items()},
            parted_s={node.name: at_s for node in self.lab.nodes if (at_s := self.lab.parted_s(node, began_at)) is not None},
            places={service: each[places[service] - 1:] for service, each in self.observer.places.items()},
            twice_s=self.observer.twice_s(began),
            left_twice=self.observer.doubled(),
            amiss=[*(f"{name} is off" for name in self.off()), *self.lacks(state)] if must_end_whole else [],
            lost_rows=sum(server.lost_rows(set(self.observer.rows)) for server in self.lab.servers),
            stuck=sorted(stuck(state) if state is not None else []) + by_hand + self.unbuilt(),
            protected=[(round(at - began, 1), client) for at, said, clients in self.observer.statuses
                       if at >= began and is_protected(said) for client in clients],
            has_carried=any(at >= began and ("the ring carries the cluster" in said or "its clients" in said) for at, said, _ in self.observer.statuses),
            stall=self.report.stalls.during(began, ended) or "")

    def strike(self):
        began = time.monotonic()
        due = [[each.at_s, each, BLOWS[each.kind](self.lab, self.lab.node(f"n{each.node}"), each)] for each in self.situation.faults]
        while due:
            at_s, fault, blow = first = min(due, key=lambda each: each[0])
            self.wait(began + at_s - time.monotonic())
            if (next_s := next(blow, None)) is None:
                due.remove(first)
            else:
                first[0] = fault.at_s + next_s

    def fault_and_repair(self):
        self.report.step(f"the fault: {self.situation}")
        with self.listener.during_fault():
            self.strike()
        self.report.step("the repair")
        self.wait(WATCH_LEAST_S - CALM_S)
        # Corosync does not start without its address, so an administrator does that after the repair.
        idle = [node for node in self.lab.nodes if node.name in self.lab.running and not node.is_up("pacemakerd") and not self.lab.power.is_busy()]
        for node in idle:
            self.lab.start_cluster(node)
        self.await_recovery()
        return [f"the cluster on {node.name}" for node in idle]

    def rest(self, until_idle=True, until_whole=False):
        """Between two steps of planned work. It lasts `seconds`, unless it only waits for a node to return."""
        pacemaker, end = self.lab.pacemaker, time.monotonic() + self.situation.seconds * (not until_whole)
        if until_idle:
            self.wait(self.recovery_s, self.is_calm if until_whole else lambda: not self.observer.unserved() and pacemaker.is_idle(pacemaker.state()))
        self.wait(end - time.monotonic())

    def planned(self):
        self.report.step(f"the work: {self.situation}")
        if self.situation.fault == "kill":
            crash(self.lab, self.victim)
            self.wait(self.situation.seconds)
        else:
            WORK[self.situation.fault](self.lab, self.victim, self.rest)
        self.await_recovery()
        self.wait(AFTERMATH_S)
        self.wait(self.recovery_s * (not self.is_calm()), self.is_calm)

    def planned_phase(self):
        records = Records(self.lab)
        return dataclasses.replace(self.phase(self.planned), **records.read())

    def await_recovery(self):
        is_calm = self.wait(self.recovery_s, self.is_calm)
        if self.status_before is not None:
            self.status_after = self.await_protection(REOPENS_MOST_S if is_calm and not self.off() else 0)

    def await_protection(self, most_s):
        """Returns the last status. The opening of the ring can do harm too, so the cluster must be calm again afterwards."""
        began = time.monotonic()
        while not is_protected(status := self.lab.worst_status()) and time.monotonic() < began + most_s:
            self.wait(CALM_S)
        if time.monotonic() - began > CALM_S:
            self.wait(RECOVERY_MOST_S - WATCH_LEAST_S, self.is_calm)
        return status

    def holder(self):
        return self.lab.node(next(iter(self.observer.places.values()))[-1])

    def await_failover(self):
        self.lab.power.favourite = None
        with contextlib.suppress(LabError):  # after a bad repair, the node may not reach qnetd
            wait_until(lambda: self.is_heartbeat_due(self.holder()), 10, "a heartbeat to qnetd")

    def failover(self):
        holder = self.holder()
        self.report.step(f"{holder.name} dies")
        self.lab.switch_off(holder)
        self.wait(2)
        self.wait(self.situation.detection_s + FENCE_DELAY_S + self.starts_s + 20, lambda: not self.observer.unserved())


def stuck(state):
    """The resources that need a cleanup: banned from a node by a failed start, or blocked by a failed stop."""
    banned = {each.get("id") for each in state.iterfind("node_history/node/resource_history[@fail-count]") if int(each.get("fail-count")) >= BANNED}
    return banned | {each.get("id") for each in state.iterfind("resources//resource[@blocked='true']")}


def main():
    situation, has_diskhb, root = parse(sys.argv[1]), sys.argv[2] == "diskhb", "".join(sys.argv[3:4])
    name = f"situation-{situation.name}"

    def body(lab, report):
        if not has_diskhb:
            lab.last_checks.clear()  # a control is only measured
        with Observer(lab) as observer:
            play = Play(lab, report, observer)
            play.settle("at first")
            before = play.phase(lambda: play.prepare(has_diskhb))
            lab.power.favourite = situation.favourite
            sessions = Sessions(lab)
            if situation.clients == "sessions":
                sessions.start()
            if situation.services == "apache":
                sessions.download()
            if not situation.is_planned:
                play.await_moment()
            began = time.monotonic()
            fault = dataclasses.replace(play.planned_phase() if situation.is_planned else play.phase(play.fault_and_repair), sessions=sessions.end(began))
            play.listener.read_history("repair")
            play.await_failover()
            has_successor = DATABASE not in fault.stuck and situation.next == "failover"
            failover = play.phase(play.failover, must_end_whole=False) if has_successor else Phase()
            if has_successor:
                play.listener.read_history("failover")
        logs = copy_logs(lab, name)
        result = json.dumps(dataclasses.asdict(Run(fault, failover, before, play.status_before, play.status_after, logs, play.listener.story())))
        pathlib.Path(logs, "result.json").write_text(result)
        print(RESULT + result, flush=True)

    run(name, body, kind=SituationLab, situation=situation, root=root)


if __name__ == "__main__":
    main()
