# SPDX-License-Identifier: BSD-3-Clause
"""Whether the status and the history tell what the lab has done. README.md states the rules."""
import re

from outcome import DEAD
from situation import ONLY_DISKHB, PLANNED, WORK

# So long may diskhb take to find a fault. It must see many packets to find a loss, and a carrier tells at once.
FOUND_S = {"loss": 8, "light-loss": 15}
FOUND_DEFAULT_S = 2.4
BEGIN_S = 3
EDGE_S = 1  # so close to a timer, chance decides on which side of it a fault ends
OF_A_NODE = ("cable", "silent", "firewall", "peer", "loss", "light-loss", "address", "cable-and-lun")
# They harm nothing, or last so briefly that they may pass unseen. But they are real, so the history may have them.
MAY_BE_TOLD = ("full-nic", "probes")
ENDED_BY_A_BOOT = ("firewall", "address")


def is_judged(situation):
    """Whether these rules know the true story: that of one plain fault, which may later meet one of diskhb."""
    is_plain = situation.fault in (*OF_A_NODE, *MAY_BE_TOLD, *PLANNED, "switch", "switch-by-port", "router", "shutdown", "death", "lun")
    is_alone = situation.then == "nothing" or situation.then in ONLY_DISKHB and situation.after >= 20
    return is_plain and is_alone and (situation.drops, situation.way) == ("all", "both")


def _victim(situation):
    return "n1" if situation.node == "active" else "n2"


def _all_nodes(situation):
    return [f"n{number}" for number in range(1, situation.nodes + 1)]


def _is_of_network(situation):
    return situation.fault in (*OF_A_NODE, "switch", "switch-by-port")


def _can_be_blamed(situation):
    """Whether anything shows on which side of the cut the fault lies."""
    if situation.fault not in OF_A_NODE:
        return situation.fault in ("death", "kill")
    if situation.on == "uplink" or situation.fault in ("peer", "light-loss"):
        return False
    return situation.fault in ("cable", "cable-and-lun", "address") or situation.on == situation.default_route and situation.gateway not in ("mute", "first-hop")


def _outages_due(situation, fault):
    """The least and the most."""
    if situation.fault in (*WORK, "shutdown", "router") or situation.fault == "kill" and situation.daemon != "corosync":
        return (1, 1) if fault.fenced else (0, 0)
    return (0, 1) if situation.fault in MAY_BE_TOLD and not fault.fenced else (1, 1)


def _has(word, line):
    return re.search(rf"\b{re.escape(word)}\b", line) is not None


def _first_lines(situation, story):
    if situation.fault not in (*OF_A_NODE, "switch", "switch-by-port", "death", "lun"):
        return
    # A dead node is missed after the detection.
    found_s = situation.detection_s + 1 if situation.fault == "death" else FOUND_S.get(situation.fault, FOUND_DEFAULT_S)
    end_s = situation.seconds if situation.then == "nothing" else min(situation.seconds, situation.after)
    said = [each for each in story.first_lines if found_s <= each["began_s"] and each["ended_s"] <= end_s
            and not (each["has_victim_booted"] and situation.fault in ENDED_BY_A_BOOT)]
    if not said and end_s >= found_s + 10:
        yield "no node has answered the status during the fault"
    for each in said:
        line, is_shared = each["line"], situation.fault not in (*OF_A_NODE, "death")
        names_node = _has(_victim(situation), line) or is_shared and re.search(r"\b(all|both|every|no) nodes?\b", line, re.IGNORECASE)
        looks_dead = situation.fault == "cable-and-lun" and each["node"] != _victim(situation)
        names_network = not _is_of_network(situation) or looks_dead or any(_has(name, line) for name in story.interfaces)
        if not names_node or not names_network or line.startswith("protected"):
            yield f"after {each['began_s']} s, the status of {each['node']} says '{line}'"


def _outage(situation, story, outage, fenced, control):
    victim = _victim(situation)
    if situation.fault in ("switch", "switch-by-port", "lun"):
        # An outage names the nodes with which it has begun.
        is_right = sorted(outage["nodes"]) == _all_nodes(situation) or situation.before == "blip" and outage["nodes"] == [victim]
    else:
        is_right = outage["nodes"] == [victim] if _can_be_blamed(situation) else victim in outage["nodes"]
    if not is_right:
        yield f"blames {', '.join(outage['nodes']) or 'nobody'}"
    if _is_of_network(situation) != bool(set(outage["networks"]).intersection(story.interfaces)) and situation.fault not in MAY_BE_TOLD:
        yield f"names the networks {outage['networks']}"
    if sorted(outage["fenced"]) != sorted(fenced):
        yield f"has the fencings {outage['fenced']}, but the device has done {fenced}"
    after_s = outage["began_ms"] / 1000 - story.began_at
    is_timed = situation.before == "nothing" and not situation.is_planned and situation.fault not in MAY_BE_TOLD
    if is_timed and not -1 <= after_s <= FOUND_S.get(situation.fault, BEGIN_S):
        yield f"begins {after_s:.1f} s after the fault"
    if outage["would_have_split"] and not control.parted_s and abs(situation.seconds - situation.token_s) > EDGE_S:
        yield "says that the cluster would have split, but the control has not"


def _after_repair(situation, ours, history, control):
    least, most = _outages_due(situation, ours.fault)
    outages = history["outages"]
    if not least <= len(outages) <= most:
        yield f"has {len(outages)} outages instead of {most}: " + "; ".join(each["summary"] for each in outages)
        return
    for outage in outages:
        fenced = [name.replace(DEAD, _victim(situation)) for name in ours.fault.fenced]
        yield from _outage(situation, ours.story, outage, fenced, control)
        if outage["ended_ms"] is None and ours.status_after.startswith("protected"):
            yield "has an outage that lasts, although the cluster is protected"


def _after_failover(situation, ours, history, former):
    """If the first outage has not ended, the death belongs to it."""
    if "outages" not in former or any(each["ended_ms"] is None for each in former["outages"]) or not ours.failover.fenced:
        return
    dead, outages = next(iter(ours.failover.places.values()))[0], history["outages"]
    # To the others, a node that has lost both ways only briefly was just late. Its own record has died with it.
    is_lost = situation.fault == "cable-and-lun" and situation.seconds < situation.detection_s and dead == _victim(situation)
    if len(outages) not in {len(former["outages"]) + 1, *[1] * is_lost}:
        yield f"has {len(outages)} outages, and had {len(former['outages'])} before the death of {dead}"
    elif (outages[0]["nodes"], outages[0]["networks"], outages[0]["fenced"]) != ([dead], [], [dead]):
        yield f"tells the death of {dead} as '{outages[0]['summary']}', with the fencings {outages[0]['fenced']}"


def untold(situation, ours, control):
    """In what the story of a run is wrong. `control` is the fault in its control."""
    if ours.story is None or not is_judged(situation):
        return []
    found, histories = list(_first_lines(situation, ours.story)), ours.story.histories
    for when, by_node in histories.items():
        for name, history in by_node.items():
            if "error" in history:
                texts = [f"fails: {history['error']}"]
            elif when == "repair":
                texts = _after_repair(situation, ours, history, control)
            else:
                texts = _after_failover(situation, ours, history, histories["repair"].get(name, {}))
            found += (f"after the {when}, the history of {name} {text}" for text in texts)
    return found
