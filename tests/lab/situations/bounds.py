# SPDX-License-Identifier: BSD-3-Clause
"""What diskhb may cost in a situation, by its manual. README.md has the table."""
from situation import DATABASES, PORTS_APART_S, RELAY_S

SLACK_S = 2
CLOSING_S = 2
# Two runs of one cluster on a busy machine differ by less than this.
NOISE_S = 4
# So close to a wait, chance decides on which side of it something ends.
EDGE_S = 1
# Two nodes give each other up within some milliseconds. Each Pacemaker then takes up to 1.5 s to ask for a fencing.
PARTING_S, ASKING_S = 0.25, 1.5


def _late_close_s(situation):
    """The first exception: the ring has waited in vain, and only then does the cluster begin what the control has finished."""
    in_vain_s = 2 * situation.detection_s + situation.stops_s
    if situation.fault == "switch-by-port" and situation.splits:
        # A port that returns in time costs only the wait for it.
        return in_vain_s if situation.late > situation.detection_s - EDGE_S else situation.late
    return in_vain_s if situation.relay == "yes" and situation.then != "nothing" and situation.splits else 0


def bound_s(situation):
    """How much longer than in the control a client may wait because of the fault."""
    if situation.is_planned:
        return SLACK_S
    return SLACK_S + CLOSING_S + (situation.token_s if situation.fault == "loss" else 0) + _late_close_s(situation)


def joined_s(situation):
    """The second exception: with a quorum disk, halves that cannot be ranked stay joined. For how long a client may then wait in all."""
    keeps_carrier = situation.fault in ("silent", "firewall", "loss")
    lacks_evidence = situation.layout.gateway != "clients" or situation.sensor == "mute-router"
    is_unranked = situation.on == "uplink" or keeps_carrier and lacks_evidence or situation.sensor in ("stale", "blind")
    applies = situation.cluster == "tie-breaker" and situation.splits and situation.cuts_clients and is_unranked
    return situation.seconds + SLACK_S if applies else 0


def pause_s(situation):
    """The longest pause of a service that stays: the time in which no node could serve, and the slack."""
    if situation.fault == "switch-by-port" and situation.cuts_clients:
        return situation.seconds + PORTS_APART_S * (situation.nodes - 1) + situation.late + SLACK_S
    if situation.fault == "router" or situation.cuts_clients and (situation.relay == "no" or situation.fault == "switch"):
        return situation.seconds + SLACK_S
    return (RELAY_S if situation.cuts_clients else 0) + SLACK_S


def rows_in_flight(situation):
    """Asynchronous replication confirms a row before the replica has it. Each of two clients can lose one that way."""
    return 2 if situation.services in DATABASES and not DATABASES[situation.services].is_synchronous else 0
