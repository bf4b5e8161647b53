# SPDX-License-Identifier: BSD-3-Clause
"""Plays one situation in one cluster, and prints what happened as JSON. tests/situations runs this, and judges.

    play.py LINE diskhb [ROOT]     after the README's set-up; ROOT has the unpacked packages of an earlier release
    play.py LINE control [NODE]    without it; NODE wins a race to fence
"""
import contextlib
import dataclasses
import json
import pathlib
import sys
import time

from blows import BLOWS, THEN, cable
from judgement import Phase, Run
from measure import RESULT
from observer import Observer
from resources import MONITOR_S
from sandbox import LabError, wait_until
from scenario import BACKOFF_S, copy_logs, run
from sessions import Sessions
from situation import DEADLINE_S, FENCE_DELAY_S, SERVICES, THEN_AFTER_S, parse
from situation_lab import SituationLab

BLIP_S = 2
# The next monitor comes this long after the fault has begun. Otherwise chance would decide whether it sees a short one.
MONITOR_AFTER_S = 2
# After the repair: a return of the network can do harm too, and diskhb ends a standby after 30 s.
WATCH_LEAST_S, RECOVERY_MOST_S = 15, 70
# qnetd gives a node up 12 s after its last heartbeat, and one comes every 8 s. A fault at this age of a heartbeat is
# noticed by qnetd and Corosync at the same time; one at another moment would cost up to 5 s more.
HEARTBEAT_DUE_S = (5.2, 7.7)
CALM_S = 3
BANNED = 1000000


class Play:
    def __init__(self, lab, report, observer):
        self.lab, self.report, self.observer, self.situation = lab, report, observer, lab.situation
        services = SERVICES[self.situation.services]
        self.starts_s = max(each.start_s for each in services)
        self.victim = lab.node("n1" if self.situation.node == "active" else "n2")
        # ocf:pacemaker:ping takes 2 s, which Pacemaker adds to the interval.
        self.period_s = MONITOR_S + 2 * (self.situation.rule == "ping")
        self.could_be_won_by, self.status = None, ""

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

    def is_whole(self):
        if self.observer.unserved() or self.lab.power.is_busy() or (state := self.lab.pacemaker.state()) is None:
            return False
        ready = state.findall("nodes/node[@online='true'][@standby='false'][@pending='false']")
        has_no_gateway = state.find("node_attributes/node/attribute[@name='pingd'][@value='0']") is not None
        return len(ready) == len(self.lab.nodes) and not has_no_gateway and not stuck(state) and self.lab.pacemaker.is_idle(state) and not self.is_ping_overdue()

    def is_ping_overdue(self):
        """ocf:pacemaker:ping waits 18 s for lost pings. So it can report a short fault long after the repair."""
        return self.situation.rule == "ping" and any(time.time() - self.lab.last_monitor(node) > self.period_s + 1 for node in self.lab.nodes)

    def settle(self, what):
        if not self.wait(90, self.is_whole) or {places[-1] for places in self.observer.places.values()} != {"n1"}:
            raise LabError(f"{what}, the services do not all run on n1:\n" + self.lab.nodes[0].run(["crm_mon", "-1rf"], check=False).stdout)

    def prepare(self, has_diskhb):
        if has_diskhb:
            self.lab.set_up()
        self.lab.change()
        if self.situation.before == "blip":
            self.wait(BACKOFF_S)
            with cable(self.lab, self.victim, self.situation.on):
                time.sleep(BLIP_S)
        if has_diskhb or (self.situation.change, self.situation.before) != ("none", "nothing"):
            self.wait(BACKOFF_S - CALM_S)
        self.settle("before the fault")
        self.lab.begin_timing()
        self.status = self.lab.status(self.lab.nodes[0]) if has_diskhb else ""

    def await_monitor(self):
        node = self.victim if self.situation.rule == "ping" else self.lab.nodes[0]
        since_s = wait_until(lambda: (age := time.time() - self.lab.last_monitor(node)) < self.period_s - MONITOR_AFTER_S and age, 60, "a monitor")
        time.sleep(self.period_s - MONITOR_AFTER_S - since_s)

    def is_heartbeat_due(self, node):
        return not self.situation.has_qnetd or HEARTBEAT_DUE_S[0] <= self.lab.wiring.heartbeat_age_s(node) <= HEARTBEAT_DUE_S[1]

    def await_moment(self):
        """Each monitor falls 2 s later between two heartbeats."""
        wait_until(lambda: self.await_monitor() or self.is_heartbeat_due(self.victim), 130, "a monitor just after a heartbeat to qnetd", 1)

    def phase(self, act):
        """Does `act`, and returns what has happened meanwhile."""
        places = {service: len(each) for service, each in self.observer.places.items()}
        fencings, began = len(self.lab.power.fencings), time.monotonic()
        by_hand = act() or []
        ended = time.monotonic()
        state = self.lab.pacemaker.state()
        return Phase(
            outages={client: [(round(begin - began, 1), round(end - began, 1)) for begin, end in found]
                     for client, found in self.observer.outages(began, ended).items()},
            scattered_s=self.observer.scattered_s(began, ended),
            down=self.observer.unserved(),
            fenced=[each.victim if each.was_running else "the dead node" for each in self.lab.power.fencings[fencings:]],
            places={service: each[places[service] - 1:] for service, each in self.observer.places.items()},
            twice=sorted({service for at, service in self.observer.doubles if at >= began}),
            stuck=sorted(stuck(state) if state is not None else []) + by_hand,
            protected=[(round(at - began, 1), client, is_standby) for at, said, clients, is_standby in self.observer.statuses
                       if at >= began and said.startswith("protected") for client in clients],
            stall=self.report.stalls.during(began, ended) or "")

    def fault_and_repair(self):
        self.report.step(f"the fault: {self.situation}")
        end = time.monotonic() + self.situation.seconds
        with BLOWS[self.situation.fault](self.lab, self.victim, self.situation.on):
            self.wait(min(THEN_AFTER_S, end - time.monotonic()))
            with THEN[self.situation.then](self.lab, self.victim):
                self.wait(end - time.monotonic())
        self.report.step("the repair")
        self.wait(WATCH_LEAST_S - CALM_S)
        # Corosync does not start without its address, so an administrator does that after the repair.
        idle = [node for node in self.lab.nodes if node.name in self.lab.running and not node.is_up("pacemakerd") and not self.lab.power.is_busy()]
        for node in idle:
            self.lab.start_cluster(node)
        self.wait(RECOVERY_MOST_S - WATCH_LEAST_S + self.starts_s + 40 * (self.situation.services == "slow"), self.is_whole)
        self.could_be_won_by = next((each.victim for each in self.lab.power.fencings[:1] if each.was_running and self.may_race(each)), None)
        return [f"the cluster on {node.name}" for node in idle]

    def may_race(self, fencing):
        """One ping does not show that a lossy network can never reach the fence device."""
        has_two_node = self.situation.nodes == 2 and not self.situation.has_qnetd
        is_by_chance = self.situation.fault in ("loss", "switch", "switch-by-port")
        return has_two_node and (is_by_chance or fencing.could_have_won and self.situation.stonith == "on")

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
        self.wait(self.situation.detection_s + DEADLINE_S + FENCE_DELAY_S + self.starts_s + 10, lambda: not self.observer.unserved())


def stuck(state):
    """The resources that need a cleanup: banned from a node by a failed start, or blocked by a failed stop."""
    banned = {each.get("id") for each in state.iterfind("node_history/node/resource_history[@fail-count]") if int(each.get("fail-count")) >= BANNED}
    return banned | {each.get("id") for each in state.iterfind("resources//resource[@blocked='true']")}


def main():
    situation, has_diskhb, extra = parse(sys.argv[1]), sys.argv[2] == "diskhb", "".join(sys.argv[3:4])
    name = f"situation-{situation.name}"

    def body(lab, report):
        with Observer(lab) as observer:
            play = Play(lab, report, observer)
            play.settle("at first")
            before = play.phase(lambda: play.prepare(has_diskhb))
            lab.power.favourite = None if has_diskhb else extra
            sessions = Sessions(lab)
            if situation.clients == "sessions":
                sessions.start()
            play.await_moment()
            began = time.monotonic()
            fault = dataclasses.replace(play.phase(play.fault_and_repair), sessions=sessions.end(began))
            play.await_failover()
            failover = play.phase(play.failover)
        logs = copy_logs(lab, name)
        result = json.dumps(dataclasses.asdict(Run(fault, failover, before, play.could_be_won_by, play.status, logs)))
        pathlib.Path(logs, "result.json").write_text(result)
        print(RESULT + result, flush=True)

    run(name, body, kind=SituationLab, situation=situation, root=extra if has_diskhb else None)


if __name__ == "__main__":
    main()
