# SPDX-License-Identifier: BSD-3-Clause
"""The law as a function: a run with diskhb beside the run of its control. README.md states the rules."""
import collections
import enum
import math
from dataclasses import dataclass, field

from situation import DEADLINE_S, FENCE_DELAY_S

SLACK_S = 2
# Two runs of one cluster on a busy machine differ by less than this.
NOISE_S = 4
QUICKER = "a shorter outage"


@dataclass(frozen=True)
class Phase:
    """What has happened in one part of a run. Times are seconds since its begin."""
    outages: dict = field(default_factory=dict)  # by client: (begin, end)
    scattered_s: dict = field(default_factory=dict)  # by client: the time of the connections that were lost outside these
    down: list = field(default_factory=list)  # the clients without service at the end
    fenced: list = field(default_factory=list)  # a name for each time
    places: dict = field(default_factory=dict)  # by service: the nodes on which it has been
    twice: list = field(default_factory=list)  # the services that were on two nodes
    stuck: list = field(default_factory=list)  # what needs an administrator at the end
    protected: list = field(default_factory=list)  # (time, a client without service, whether a node is in standby)
    stall: str = ""
    sessions: dict = field(default_factory=dict)  # by program: the longest pause, or None if it has broken

    def unserved_s(self, client, until=math.inf):
        return self.scattered_s.get(client, 0) + sum(min(end, until) - min(begin, until) for begin, end in self.outages.get(client, ()))

    def longest_s(self):
        return max(map(self.unserved_s, self.outages))

    def broken(self):
        return {name for name, pause_s in self.sessions.items() if pause_s is None}

    def moved(self):
        return {service for service, places in self.places.items() if len(places) > 1}


@dataclass(frozen=True)
class Run:
    fault: Phase  # with its repair
    failover: Phase  # afterwards, the active node dies
    before: Phase = Phase()  # the set-up, and what follows it
    could_be_won_by: str | None = None  # the node that has lost a race to fence
    status: str = ""  # before the fault
    logs: str = ""

    @classmethod
    def from_json(cls, data):
        return cls(**{**data, **{name: Phase(**data[name]) for name in ("before", "fault", "failover")}})


class Verdict(enum.Enum):
    BETTER = "better"
    SAME = "same"
    WORSE = "worse"


@dataclass(frozen=True)
class Finding:
    text: str
    is_breach: bool = True  # otherwise a time is missed by so little that the machine can be the cause


def bound_s(situation):
    """How much longer than in the control a client may wait for a service that moves."""
    return SLACK_S + (situation.stops_s if situation.stops_s <= DEADLINE_S else DEADLINE_S + situation.detection_s)


def _service_of(client):
    return client.partition("@")[0]


def _times(ours, control, allowed_s_of):
    for client in sorted(ours.outages):
        # A control that stays down says nothing about the time after its end.
        until = control.outages[client][-1][1] if client in control.down else math.inf
        ours_s, control_s, allowed_s = ours.unserved_s(client, until), control.unserved_s(client), allowed_s_of(_service_of(client))
        excess_s = round(ours_s - control_s - allowed_s, 1)
        stays_down = client in ours.down and client not in control.down
        if stays_down:
            yield Finding(f"{client} is still without service after {ours_s:.0f} s")
        elif excess_s > 0:
            yield Finding(f"{client} waits {ours_s:.1f} s, above {control_s:.1f} + {allowed_s:.1f}" + (f" ({ours.stall})" if ours.stall else ""), excess_s > NOISE_S)
        for at, _, is_standby in (each for each in ours.protected if each[1] == client):
            is_served_there = at < until and not any(begin - SLACK_S < at < end + SLACK_S for begin, end in control.outages.get(client, ()))
            if is_standby or is_served_there and (excess_s > 0 or stays_down):
                yield Finding(f"the status says protected while {client} is kept without service")
                break


def _moves(ours, control, needed=0):
    """A control that fences the healthy node leaves the service where no client reaches it. A move that ends that outage is right."""
    for service, places in sorted(ours.places.items()):
        there = control.places.get(service, places[:1])
        is_rescue = set(control.fenced).difference(there) and all(
            control.unserved_s(client) - ours.unserved_s(client) > NOISE_S for client in ours.outages if _service_of(client) == service)
        if len(places) > max(len(there), 1 + needed) and not is_rescue:
            yield Finding(f"{service} moves: {', '.join(places)}; in the control: {', '.join(there)}")


def _outcomes(ours, control):
    if collections.Counter(ours.fenced) - collections.Counter(control.fenced):
        yield Finding(f"fenced: {', '.join(ours.fenced)}; in the control: {', '.join(control.fenced) or 'nobody'}")
    for service in sorted(set(ours.twice).difference(control.twice)):
        yield Finding(f"{service} runs twice")
    for name in sorted(ours.broken() - control.broken()):
        yield Finding(f"the session of {name} breaks")
    for name in sorted(set(ours.stuck).difference(control.stuck)):
        yield Finding(f"{name} needs an administrator")


def _dead_node(run):
    return next(iter(run.failover.places.values()))[0]


def losses(situation, ours, control):
    """In what a run is worse than one control."""
    # The services may have ended on another node than in the control, and only the fencing of n1 is delayed.
    delay_s = FENCE_DELAY_S * (situation.stonith == "delayed") * ((_dead_node(ours) == "n1") - (_dead_node(control) == "n1"))
    phases = (("before the fault, ", ours.before, control.before, 0, lambda _: SLACK_S),
              ("", ours.fault, control.fault, 0, lambda service: bound_s(situation) if service in ours.fault.moved() else SLACK_S),
              ("in the next failover, ", ours.failover, control.failover, 1, lambda _: SLACK_S + delay_s))
    return [Finding(when + each.text, each.is_breach) for when, here, there, needed_moves, allowed_s_of in phases
            for each in (*_times(here, there, allowed_s_of), *_moves(here, there, needed_moves), *_outcomes(here, there))]


def gains(ours, control):
    """In what the fault has done less harm than to one control."""
    ours, control = ours.fault, control.fault
    is_quicker = any(control.unserved_s(client) - ours.unserved_s(client) > NOISE_S for client in ours.outages)
    return [text for is_so, text in (
        (len(ours.fenced) < len(control.fenced), "less fencing"),
        (control.moved() and not ours.moved(), "no move"),
        (control.twice and not ours.twice, "nothing twice"),
        (control.stuck and not ours.stuck, "no cleanup"),
        (control.broken() and not ours.broken(), "sessions live"),
        (is_quicker, QUICKER)) if is_so]


def judge(situation, ours, controls):
    """Returns the verdict, its findings and its gains. With two controls, one for each winner of a race,
    a run is worse or better only if it is so beside both."""
    lost = [losses(situation, ours, control) for control in controls]
    found = min(lost, key=lambda each: (any(one.is_breach for one in each), bool(each)))
    gained = min((gains(ours, control) for control in controls), key=len)
    return Verdict.WORSE if found else Verdict.BETTER if gained and not any(lost) else Verdict.SAME, found, gained


def lost_lead(situation, ours, verdict, gained):
    """What a run lacks of the advantage that its line is marked with, or None."""
    is_kept, text = {
        "match": (True, None),
        "be-better": (gained and verdict is not Verdict.SAME, "it must be better than its control"),
        "be-quicker": (QUICKER in gained, "its clients must wait less than those of its control"),
        "stay": (not (ours.fault.moved() or ours.fault.fenced or ours.fault.broken()), "nothing must move, no node be fenced, and no session break"),
    }[situation.must]
    return None if is_kept else text
