# SPDX-License-Identifier: BSD-3-Clause
"""The law as a function: a run with diskhb beside the run of its control. README.md states the rules."""
import collections
import enum
import math
from dataclasses import dataclass, replace

from outcome import DEAD, Phase, Run, is_protected
from situation import DATABASES, FENCE_DELAY_S, OF_A_SWITCH, WORK, other_of_two

# The one bound. It follows from no wait of the product, and no line has another.
BOUND_S = 1
NOISE_S = 3
REAL_BOUND_S = BOUND_S + NOISE_S
# A miss of up to so much more fails, but is no breach: a machine that other tests share can cause it.
NEAR_S = 4
# Two nodes give each other up within some milliseconds. Each Pacemaker then takes up to 1.5 s to ask for a fencing.
PARTING_S, ASKING_S = 0.25, 1.5
QUICKER = "a shorter outage"
NO_CONTROLLER = "peer process is no longer available"  # why Pacemaker fences a node whose respawn is late


class Verdict(enum.Enum):
    BETTER = "better"
    SAME = "same"
    WORSE = "worse"


class Harm(str, enum.Enum):
    LATE = "late"
    NO_FAILOVER = "no failover"  # a client waits longer, and the service stays where the control moves it
    STAYS_DOWN = "stays down"
    BETWEEN = "between"  # a connection between the nodes waits longer
    FENCING = "fencing"
    RACE = "race"
    MOVE = "move"
    TWICE = "twice"
    ROWS = "rows"
    SESSION = "session"
    REMAINS = "remains"
    STATUS = "status"
    ALARM = "alarm"
    AROUND = "around"  # any of these in the set-up, or in the next failover


@dataclass(frozen=True)
class Finding:
    harm: Harm
    text: str
    size: float = 0  # the seconds or rows beyond the control's
    is_near: bool = False  # a time is missed by so little that a busy machine can be the cause


def _service_of(client):
    return client.partition("@")[0]


def _missed(harm, text, more_s, bound_s):
    if (excess_s := round(more_s - bound_s, 2)) > 0:
        yield Finding(harm, text, round(more_s, 1), excess_s <= NEAR_S)


def _waits(ours, control):
    """For each client: its name, the end of the comparison, and both times. A control that stays down says nothing about the time after its end."""
    for client in sorted(ours.outages):
        until = control.outages[client][-1][1] if client in control.down else math.inf
        yield client, until, ours.unserved_s(client, until), control.unserved_s(client)


def _times(ours, control, bound_s):
    for client in sorted(control.outages.keys() - ours.outages.keys()):
        yield Finding(Harm.STAYS_DOWN, f"{client} is not on record, as it is in the control")
    for client, until, ours_s, control_s in _waits(ours, control):
        if client in ours.down and client not in control.down:
            yield Finding(Harm.STAYS_DOWN, f"{client} is still without service after {ours_s:.0f} s")
        elif round(ours_s - control_s - bound_s, 2) > 0:
            harm = Harm.NO_FAILOVER if _service_of(client) in control.moved() - ours.moved() else Harm.LATE
            text = f"{client} waits {ours_s:.1f} s, above {control_s:.1f} + {bound_s:g}" + f" ({ours.stall})" * bool(ours.stall)
            yield from _missed(harm, text, ours_s - control_s, bound_s)
        else:
            continue
        if any(who == client and at < until and not any(begin - 2 < at < end + 2 for begin, end in control.outages.get(client, ())) for at, who in ours.protected):
            yield Finding(Harm.STATUS, f"the status says protected while {client} is kept without service")


def _connections(ours, control, bound_s):
    """Only while both nodes run in both clusters, since a fencing has its own rule. What is left of a run earns no gain."""
    absences = [*ours.absences, *control.absences]
    if ours.fenced != control.fenced:  # a boot ends some faults
        absences = [(gone, math.inf) for gone, _ in absences]
    for network in sorted(ours.between.keys() & control.between.keys()):
        ours_s, control_s = (each.unconnected_s(network, absences) for each in (ours, control))
        text = f"the connection of n1 and n2 on {network} waits {ours_s:.1f} s, above {control_s:.1f} + {bound_s:g}"
        yield from _missed(Harm.BETWEEN, text, ours_s - control_s, bound_s)


def _moves(ours, control, bound_s, needed):
    """A control that fences the healthy node leaves the service where no client reaches it. A move that ends that outage is right."""
    for service, places in sorted(ours.places.items()):
        there = control.places.get(service, places[:1])
        if len(places) > max(len(there), 1 + needed) and not (set(control.fenced).difference(there) and all(
                control.unserved_s(client) - ours.unserved_s(client) > bound_s for client in ours.outages if _service_of(client) == service)):
            yield Finding(Harm.MOVE, f"{service} moves: {', '.join(places)}; in the control: {', '.join(there)}")


def _fencings(ours, control, right_winner):
    """Where the control has fenced the right winner of a race, the other node may be fenced in its place."""
    there = [other_of_two(right_winner), *control.fenced[1:]] if right_winner and control.loser() == right_winner != ours.loser() else control.fenced
    surplus = collections.Counter(ours.fenced) - collections.Counter(there)
    # A node that has died before its fencing has no name, and stands for any.
    if surplus.keys() - {DEAD} or len(ours.fenced) > len(there):
        yield Finding(Harm.FENCING, f"fenced: {', '.join(ours.fenced)}; in the control: {', '.join(control.fenced) or 'nobody'}",
                      max(0, len(ours.fenced) - len(there) - 1))


def _doubles(ours, control, bound_s):
    for service, ours_s in sorted(ours.twice_s.items()):
        if service not in control.twice_s:
            yield Finding(Harm.TWICE, f"{service} runs twice", ours_s)
        elif service in ours.left_twice and service not in control.left_twice:
            yield Finding(Harm.TWICE, f"{service} is left on two nodes", math.inf)
        elif service not in control.left_twice:
            control_s = control.twice_s[service]
            yield from _missed(Harm.TWICE, f"{service} runs twice for {ours_s:.1f} s; in the control for {control_s:.1f} s", ours_s - control_s, bound_s)


def _remains(ours, control):
    for name in sorted(ours.broken() - control.broken()):
        yield Finding(Harm.SESSION, f"the session of {name} breaks")
    for name in sorted(set(ours.stuck).difference(control.stuck)):
        yield Finding(Harm.REMAINS, f"{name} needs an administrator")
    if ours.lost_rows > control.lost_rows:
        yield Finding(Harm.ROWS, f"{ours.lost_rows} confirmed rows are lost; in the control: {control.lost_rows}", ours.lost_rows - control.lost_rows)
    if ours.amiss and not control.amiss:
        yield Finding(Harm.REMAINS, f"the cluster is not whole: {'; '.join(ours.amiss)}")


def harms(ours: Phase, control: Phase, bound_s, needed_moves=0, right_winner=None, price_s=0):
    """In what one part of a run is worse than that of its control."""
    return [*_times(ours, control, bound_s + price_s), *_moves(ours, control, bound_s, needed_moves), *_fencings(ours, control, right_winner),
            *_connections(ours, control, bound_s + price_s), *_doubles(ours, control, bound_s), *_remains(ours, control)]


def _bound_s(run):
    return REAL_BOUND_S if run.is_real else BOUND_S


def _price_s(situation, ours):
    """The one exception: when a proof that held ends, Corosync's timers begin only then. The product's word alone does not earn it."""
    may_end = situation.has("switch-by-port", "switch-late") or situation.then != "nothing" and situation.after < situation.seconds
    return situation.detection_s * (may_end and ours.has_carried)


def _dead_node(run):
    return next(iter(run.failover.places.values()))[0]


def _next_failover(situation, ours, control):
    if not ours.failover.outages:
        return ()  # a node is off, and the fault's findings say whether it may be
    if not control.failover.outages:
        # The control has no node left to which it could fail over. So any time is better, but the failover must succeed.
        sound = Phase(ours.failover.outages, fenced=[DEAD], lost_rows=control.fault.lost_rows)
        # The lab leaves the dead node of a database off, and lists that last. Any other entry is a ban or a failed stop.
        stuck = ours.failover.stuck[:-1] if situation.services in DATABASES else ours.failover.stuck
        return harms(replace(ours.failover, stuck=stuck), sound, math.inf, needed_moves=1)
    # The services may have ended on another node than in the control, and only the fencing of n1 is delayed.
    delay_s = FENCE_DELAY_S * (situation.stonith == "delayed") * ((_dead_node(ours) == "n1") - (_dead_node(control) == "n1"))
    return harms(ours.failover, control.failover, _bound_s(ours) + delay_s, needed_moves=1)


def _around(when, findings):
    """A known failure of the fault must not cover these. A row in flight is the same chance in each failover."""
    return [replace(each, harm=each.harm if each.harm is Harm.ROWS else Harm.AROUND, text=f"{when}, {each.text}") for each in findings]


def losses(situation, ours: Run, control: Run):
    """In what a run is worse than one control."""
    return [*_around("before the fault", harms(ours.before, control.before, _bound_s(ours)) if ours.is_real else ()),
            *harms(ours.fault, control.fault, _bound_s(ours), right_winner=situation.right_winner if situation.nodes == 2 and situation.splits else None,
                   price_s=_price_s(situation, ours.fault)),
            *_around("in the next failover", _next_failover(situation, ours, control))]


def _race(situation, ours, control):
    """The fence device lets one node win in both clusters. How likely that is by itself shows in the head start of the wrong one."""
    right, wrong = situation.right_winner, other_of_two(situation.right_winner)
    if situation.nodes != 2 or not situation.splits or not (ours.asked_s and control.asked_s):
        return
    # After a reboot of the switch, Pacemaker may fence either node without a request of the other.
    if (ours.loser(), control.loser()) == (right, wrong) and situation.winner == "right" and not situation.has(*OF_A_SWITCH):
        yield Finding(Harm.RACE, f"{wrong} wins the race to fence; in the control, {right} does")
    if situation.is_race_by_chance:
        return
    for act, here, there, allowed_s in (("sees the split", ours.parted_s, control.parted_s, PARTING_S), ("asks for a fencing", ours.asked_s, control.asked_s, ASKING_S)):
        if len(here) == len(there) == 2:
            ours_s, control_s = (max(0, each[right] - each[wrong]) for each in (here, there))
            yield from _missed(Harm.RACE, f"{wrong} {act} {ours_s:.1f} s before {right}; in the control {control_s:.1f} s", ours_s - control_s, allowed_s)


def _statuses(ours):
    if ours.status_before is None:
        return
    if not is_protected(ours.status_before):
        yield Finding(Harm.STATUS, f"before the fault, the status is '{ours.status_before}'")
    if not is_protected(ours.status_after) and not ours.fault.amiss:
        yield Finding(Harm.STATUS, f"after the repair, the status stays '{ours.status_after}'")


def _disturbances(situation, ours):
    """A crash may raise an alarm, but nothing of diskhb may be why a node is fenced."""
    for reason in ours.fencing_reasons:
        if "diskhb" in reason:
            yield Finding(Harm.FENCING, f"a node is fenced because {reason}")
    if situation.fault in WORK:
        for what, texts in (("an error is logged by", ours.errors), ("an action fails or is degraded:", ours.failed_actions),
                            ("a transition is aborted by", ours.interruptions), ("an alert reports", ours.alerts)):
            if texts:
                yield Finding(Harm.ALARM, f"{what} {texts[0]}" + f" (and {len(texts) - 1} more)" * (len(texts) > 1))


def gains(ours, control):
    """In what the fault has done less harm than to one control. Nothing makes up for a longer outage."""
    bound_s, ours, control = _bound_s(ours), ours.fault, control.fault
    saved_s = [round(control_s - ours_s, 1) for _, _, ours_s, control_s in _waits(ours, control)]
    if min(saved_s, default=0) < 0:
        return []
    return [text for is_so, text in (
        (len(ours.fenced) < len(control.fenced), "less fencing"),
        (control.moved() and not ours.moved(), "no move"),
        (control.twice_s and not ours.twice_s, "nothing twice"),
        (control.stuck and not ours.stuck, "no cleanup"),
        (control.broken() and not ours.broken(), "sessions live"),
        (max(saved_s, default=0) > bound_s, QUICKER)) if is_so]


def counterpart(situation, ours, controls):
    """The control that has gone the way of this run. Of several or none, it is the one that was best for the clients."""
    has_moved = bool(ours.fault.moved()) and not situation.is_planned  # after a crash, only the fencing is chance
    return min(controls, key=lambda each: (has_moved and not each.fault.moved(), each.fault.loser() != ours.fault.loser(), each.fault.longest_s()))


def second_control(situation, ours, control):
    """The situation of one more control, if chance may have sent the first another way than this run; else None."""
    here, there = ours.fault.loser(), control.fault.loser()
    first = situation.without_diskhb()
    if here and there and here != there and first.favourite:
        return replace(first, winner="wrong" if here == first.right_winner else "right")
    if situation.is_planned:
        is_by_race = situation.is_respawn_a_race and bool(here) != bool(there) and (not here or ours.fault.fencing_reasons == [NO_CONTROLLER])
        return replace(first, respawn="late" if here else "early") if is_by_race else None
    is_more_upset = here and not there or ours.fault.moved() and not control.fault.moved()
    if is_more_upset and (situation.seconds <= situation.detection_s + BOUND_S or situation.fault == "loss"):
        return replace(first, seconds=round(situation.seconds + BOUND_S, 1))
    return None


def judge(situation, ours, controls):
    """Returns the verdict, its findings and its gains."""
    control = counterpart(situation, ours, controls)
    best = min(controls, key=lambda each: (each.fault.loser() == situation.right_winner, each.fault.longest_s()))
    found = [*losses(situation, ours, control), *_race(situation, ours.fault, best.fault), *_statuses(ours), *_disturbances(situation, ours.fault)]
    gained = [] if situation.is_respawn_a_race else gains(ours, control)
    return Verdict.WORSE if found else Verdict.BETTER if gained else Verdict.SAME, found, gained


def _lost_stay(situation, fault):
    if fault.moved() or fault.fenced or fault.broken():
        return "nothing must move, no node be fenced, and no session break"
    # TCP doubles its wait after each attempt, so a session can take as long again to notice that the way is open.
    pauses = [*((client, end - begin, situation.pause) for client, found in fault.outages.items() for begin, end in found),
              *((f"the connection on {network}", end - begin, situation.pause) for network, found in fault.between.items() for begin, end, share in found if share == 1),
              *((f"the session of {name}", pause_s, 2 * situation.pause) for name, pause_s in fault.sessions.items())]
    return next((f"{who} pauses for {pause_s:.1f} s, above {most_s:.1f}" for who, pause_s, most_s in pauses if pause_s > most_s), None)


def lost_lead(situation, ours, verdict, gained):
    """What a run lacks of the advantage that its line is marked with, or None."""
    if situation.must == "stay":
        return _lost_stay(situation, ours.fault)
    is_kept, text = {
        "match": (True, None),
        "be-better": (gained and verdict is not Verdict.SAME, "it must be better than its control"),
        "be-quicker": (QUICKER in gained, "its clients must wait less than those of its control"),
    }[situation.must]
    return None if is_kept else text
