# SPDX-License-Identifier: BSD-3-Clause
"""Reads a story.json, which somebody may have edited. What cannot be played is refused before a cluster starts."""
import json
import math

from story import KINDS, NETWORK, PLANNED, SLOW, VOLUME

VOLUMES = ("ring0", "ring1", "disk0", "disk1", "disk2", "spare")
NODES_MAX = 5


def whole(least, most=math.inf):
    return f"a whole number from {least}{f' to {most}' * (most < math.inf)}", lambda value: type(value) is int and least <= value <= most


def one_of(*values):
    return f"one of {json.dumps(values)}", lambda value: value in values


def list_of(item, least=0):
    return f"a list{' that is not empty' * least}, each item {item[0]}", lambda value: isinstance(value, list) and len(value) >= least and all(map(item[1], value))


NUMBER = "a number from 0", lambda value: type(value) in (int, float) and 0 <= value < math.inf
FLAG = one_of(True, False)
TABLE = "an object", lambda value: isinstance(value, dict)
STORY = {"seed": ("a whole number", lambda value: type(value) is int), "cluster": TABLE, "long_acts": list_of(whole(0)), "events": list_of(TABLE, 1)}
RESTS = "an object of seconds", lambda value: isinstance(value, dict) and all(map(NUMBER[1], value.values()))
CLUSTER = {"nodes": whole(2, NODES_MAX), "networks": whole(1, 2), "rings": list_of(one_of(*VOLUMES[:2]), 1), "disk": list_of(one_of(*VOLUMES)),
           "remote": list_of(one_of(*VOLUMES)), "mode": one_of("last-man-standing", "tie-breaker"), "old": list_of(whole(1, NODES_MAX)),
           "rounds": whole(1), **dict.fromkeys(("sealed", "peers", "avoid", "heavy", "bare", "installed"), FLAG)}
OF_KIND = {"cut": {"form": one_of("port", "carrier", "split", "all", "pair")}, "one-way": {"inward": FLAG}, "loss": {"percent": NUMBER},
           SLOW: {"delay_s": NUMBER}, "slew": {"sign": one_of(1, -1)}, **{kind: {"down_s": NUMBER, "up_s": NUMBER} for kind in ("flap", "volume-stutters")}}


def require(place, values, fields):
    for name, (wanted, is_valid) in fields.items():
        if name not in values or not is_valid(values[name]):
            raise ValueError(f"'{name}' of {place} is {json.dumps(values[name]) if name in values else 'missing'}, but must be {wanted}")


def fields_of(event, cluster, nodes):
    kind = event["kind"]
    fields = {"act": whole(0), **OF_KIND.get(kind, {})}
    if kind not in PLANNED or kind in ("maintenance", "drill"):
        fields["nodes"] = list_of(whole(1, nodes), 1)
    if kind not in PLANNED:
        fields.update({"seconds": NUMBER} if "seconds" in event else {"last_act": whole(0), "until": NUMBER}, at=NUMBER)
    if kind in NETWORK:
        fields.update(others=fields["nodes"], links=list_of(whole(0, cluster["networks"] - 1), 1))
    if kind in (*VOLUME, SLOW):
        fields["volume"] = one_of(*cluster["remote"])
    return fields


def story_of(text):
    """Raises ValueError, which names the first wrong member."""
    story = json.loads(text)
    require("the file", {"story": story}, {"story": TABLE})
    require("the story", {"rests": {}, **story}, {**STORY, "rests": RESTS})
    if unknown := sorted(story["cluster"].keys() - CLUSTER.keys()):
        raise ValueError(f"the cluster has no member '{unknown[0]}'; it has {', '.join(CLUSTER)}")
    require("the cluster", story["cluster"], CLUSTER)
    if story["cluster"]["installed"]:
        require("the first event of an installed cluster", story["events"][0], {"kind": one_of("set-up")})
        require("an installed cluster", story["cluster"], {"bare": one_of(True), "old": one_of([])})
    kinds = [kind for kind in KINDS if kind != "new-node" or not story["cluster"]["installed"]]
    nodes = story["cluster"]["nodes"] + sum(event.get("kind") == "new-node" for event in story["events"])
    for number, event in enumerate(story["events"], 1):
        require(f"event {number}", {"at": 0, **event}, {"kind": one_of(*kinds), "at": NUMBER})
        require(f"event {number}", event, fields_of(event, story["cluster"], nodes))
    return story
