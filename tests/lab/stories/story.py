# SPDX-License-Identifier: BSD-3-Clause
"""Draws a cluster and a story from a seed. Both are plain data, as in story.json.

A story has acts. An event begins `at` seconds into its act. It ends after `seconds`, or else stands
until `until` seconds into the act `last_act` + 1. The rules judge the cluster at the end of each act.

An even seed begins as installed: with Corosync's defaults and the README's command. An odd one is tuned by hand.
"""
import random

from procedure import setup_words

UNITS = {"corosync": "corosync", "diskhbd": "diskhbd", "quorumd": "diskhb-quorumd", "watch": "diskhb-watch"}
NETWORK = {"cut": 6, "one-way": 1.5, "loss": 2, "flap": 2, "size": 2}
VOLUME = {"volume-fails": 2, "volume-hangs": 2, "volume-stutters": 2, "volume-read-only": 1.5, "volume-outage": 1}
PROCESS = {f"{verb}-{unit}": 2 if unit == "quorumd" else 1.5 for verb in ("kill", "freeze", "restart") for unit in UNITS}
NODE = {"death": 1.5, "reboot": 2, "freeze-node": 1}
ANY = {**NETWORK, **VOLUME, **PROCESS, **NODE}
# diskhb matters when a network or a node fails, and independent draws seldom break what takes over. So
# most acts have a theme: the kinds of their first faults, which last.
NEEDS_RING = (("cut", "one-way"), (*VOLUME, "kill-diskhbd"))
NEEDS_VOTE = (("kill-corosync", "freeze-corosync", "death", "freeze-node"),)
THEMES = (NEEDS_RING, NEEDS_RING, NEEDS_VOTE, (), ())
# The administrator repairs everything before these.
PLANNED = ("set-up", "removal", "maintenance", "drill", "new-node", "change-volumes")
SLOW, SLOW_SHARE = "volume-slow", 0.2
KINDS = (*NETWORK, *VOLUME, SLOW, *PROCESS, *NODE, "slew", "upgrade", *PLANNED)
EVENTS_MIN, EVENTS_MAX = 3, 15
EVENTS_IN_ACT = 4
DRILL_LEAD_S = 5
# How often the token goes round after a message (seqno_unchanged_const). Corosync's 30 take most of a story's processor time.
ROUNDS = (30, 3, 3, 3)


def draw_cluster(dice):
    nodes = dice.choice((2, 3, 3, 3, 4, 4, 5))
    cluster = {"nodes": nodes, "networks": dice.choice((1, 1, 1, 2)), "rings": ["ring0", "ring1"][:dice.choice((1, 1, 1, 2))],
               "disk": dice.choice(([], [], ["ring0"], ["disk0"], ["disk0"], ["ring0", "disk1", "disk2"], ["disk0", "disk1", "disk2"])),
               "mode": "tie-breaker" if dice.random() < 0.5 and nodes % 2 == 0 else "last-man-standing",
               "sealed": dice.random() < 0.4, "peers": dice.random() < 0.5, "avoid": dice.random() < 0.7,
               "heavy": dice.random() < 0.2, "old": [], "bare": False, "installed": False}
    sort = dice.random()
    if sort < 0.2:
        cluster.update(old=sorted(dice.sample(range(1, nodes + 1), dice.randint(1, nodes - 1))))
    elif sort < 0.3:
        cluster.update(after_set_up(cluster), bare=True, avoid=True)
    return cluster


def as_installed(cluster):
    """These nodes, networks and load with nothing but the README's commands. Two nodes with a disk have no two_node."""
    has_disk = cluster["nodes"] == 4 or cluster["nodes"] == 2 and cluster["disk"]
    return {**cluster, **after_set_up({"disk": has_disk, "installed": True}), "installed": True, "bare": True,
            "sealed": True, "peers": "--no-peers" not in setup_words(""), "avoid": True, "old": []}


def after_set_up(cluster):
    """What `diskhb setup` makes of a cluster."""
    return {"rings": ["ring0"], "disk": ["ring0"] if cluster["disk"] else [], "mode": "tie-breaker" if cluster["installed"] else "last-man-standing"}


def draw_network(dice, kind, cluster):
    nodes = list(range(1, cluster["nodes"] + 1))
    dice.shuffle(nodes)
    links = dice.choice(([0], [1], [0, 1], [0, 1])) if cluster["networks"] == 2 else [0]
    form = dice.choice(("port", "port", "carrier", "split", "all", "pair")) if kind == "cut" else "port"
    size = dice.randint(1, len(nodes) // 2) if form == "split" else 1
    ones, others = {"all": (nodes, nodes), "pair": (nodes[:1], nodes[1:2])}.get(form, (nodes[:size], nodes[size:]))
    more = {"cut": {"form": form}, "one-way": {"inward": dice.random() < 0.5}, "loss": {"percent": dice.choice((5, 10, 30))},
            "flap": {"down_s": dice.choice((2, 5)), "up_s": dice.choice((2, 3))}, "size": {}}[kind]
    return {"nodes": sorted(ones), "others": sorted(others), "links": links, **more}


def draw_fault(dice, cluster, theme=None):
    kinds = [kind for kind in theme or ANY if cluster["disk"] or not kind.endswith("quorumd")]
    factor = {each: 3 for each in kinds if cluster["installed"] and each.endswith("quorumd")}  # few such clusters have a disk
    kind = dice.choices(kinds, [1 if theme in NEEDS_VOTE else ANY[each] * factor.get(each, 1) for each in kinds])[0]
    nodes = list(range(1, cluster["nodes"] + 1))
    event = {"kind": kind, "nodes": [dice.choice(nodes)]}
    if kind in NETWORK:
        event.update(draw_network(dice, kind, cluster))
    elif kind in VOLUME:
        event["volume"] = dice.choice(cluster["rings"] + ([] if theme else cluster["disk"] * 2))
        if kind == "volume-outage" or dice.random() < 0.15:
            event["nodes"] = nodes
        if kind == "volume-stutters":
            event.update(down_s=dice.choice((2, 3, 5)), up_s=dice.choice((2, 4)))
    if kind.startswith("restart") or kind == "reboot" or not theme and dice.random() < 0.45:
        event["seconds"] = 0 if kind.startswith("restart") else dice.choice((1, 2, 4, 8))
    return event


def draw_planned(dice, cluster, acts):
    """At most one piece of planned work besides the first set-up, as a list of events."""
    kind, act, node = dice.choice(PLANNED + ("drill", "new-node", "maintenance", "", "")), dice.choice((0, dice.randrange(acts))), dice.randint(1, cluster["nodes"])
    is_all = dice.random() < 0.5
    if kind in ("set-up", "removal") and not cluster["old"]:
        return [{"kind": "removal", "act": acts}] if kind == "removal" else [{"kind": each, "act": act} for each in ("removal", "set-up")]
    if kind in ("maintenance", "drill") and not cluster["old"]:
        return [{"kind": kind, "act": act, "nodes": list(range(1, cluster["nodes"] + 1)) if is_all else [node]}]
    if kind == "new-node" and cluster["nodes"] < 5 and cluster["mode"] != "tie-breaker" and not cluster["bare"]:
        return [{"kind": kind, "act": act}]
    if kind and cluster["disk"]:
        return [{"kind": "change-volumes", "act": act}]
    return []


def changed_by(event, cluster):
    """The cluster after planned work, as far as later faults must know it."""
    return {**cluster, **{"set-up": after_set_up(cluster), "new-node": {"nodes": cluster["nodes"] + 1},
                          "change-volumes": {"disk": ["spare", *cluster["disk"][1:]]}}.get(event["kind"], {})}


def slowed(dice, event):
    """Turns some faults of a volume into slow I/O."""
    if event["kind"] not in VOLUME or dice.random() >= SLOW_SHARE:
        return event
    common = {key: value for key, value in event.items() if key not in ("down_s", "up_s")}
    return {**common, "kind": SLOW, "delay_s": dice.choice((0.3, 1.2, 1.2, 2.5))}


def draw(seed, is_tuned=False):
    """The story of a seed."""
    dice = random.Random(seed)
    cluster = draw_cluster(dice)
    if seed % 2 == 0 and not is_tuned:
        cluster = as_installed(cluster)
    count = min(dice.randint(EVENTS_MIN, EVENTS_MAX) for _ in range(2))  # long stories cost more than they find
    acts = -(-count // EVENTS_IN_ACT)
    events = [{"kind": "set-up", "act": 0}] * cluster["bare"] + draw_planned(dice, cluster, acts)
    if dice.random() < 0.15:
        events.append({"kind": "slew", "act": 0, "at": 0, "seconds": 0, "nodes": [dice.randint(1, cluster["nodes"])], "sign": dice.choice((1, -1))})
    events += [{"kind": "upgrade", "act": dice.randrange(acts), "at": round(dice.uniform(0, 4), 1), "seconds": 0, "nodes": [node]}
               for node in cluster["old"][:2] if dice.random() < 0.6]
    faults, now = max(2, count - len(events)), cluster
    for act in range(acts):
        planned = [event for event in events if event["act"] == act and event["kind"] in PLANNED]
        for event in planned:
            now = changed_by(event, now)
        lead_s = DRILL_LEAD_S * any(event["kind"] == "drill" for event in planned)
        themes = iter(dice.choice(THEMES))
        for _ in range(act, faults, acts):
            event = {**draw_fault(dice, now, next(themes, None)), "act": act, "at": round(lead_s + dice.uniform(0, 4), 1)}
            if "seconds" not in event:
                event.update(last_act=act + (dice.random() < 0.25), until=round(dice.uniform(0, 4), 1))
            events.append(event)
    events.sort(key=lambda event: (event["act"], event.get("at", -1)))
    # Only these are remote disks, which can fail but cost more processor time.
    cluster["remote"] = sorted({event["volume"] for event in events if "volume" in event})
    long_acts = [act for act in range(acts) if dice.random() < 0.15]
    cluster["rounds"] = ROUNDS[0] if cluster["installed"] else dice.choice(ROUNDS)
    events = [slowed(dice, event) for event in events]
    return {"seed": seed, "cluster": cluster, "long_acts": long_acts, "events": events}


def describe(story):
    """The story as lines of text."""
    def words(values, left_out=()):
        return ", ".join(key if value is True else f"{key} {value}" for key, value in values.items()
                         if key not in left_out and value is not False and value != [])
    return [f"seed {story['seed']}: {words(story['cluster'], ['remote'] + ['mode'] * (not story['cluster']['disk']))}"] + [
        f"  act {event['act']}: {event['kind']} {words(event, ('kind', 'act'))}".rstrip() for event in story["events"]]
