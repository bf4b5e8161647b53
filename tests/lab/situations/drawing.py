# SPDX-License-Identifier: BSD-3-Clause
"""Draws a layout and its faults from a seed, and shrinks a line that fails."""
import random
from dataclasses import replace

from situation import DEFAULTS, NEEDS_FAULT, OF_A_HOST, OF_THE_VOLUME, RECENT_CHANGES, SECOND_FAULT, Situation, tenths

# Each value with its weight. Most keys mostly have their default, so that a line has a few oddities and not all.
LAYOUT = {
    "nodes": {2: 10, 3: 6, 4: 2, 5: 0.7, 6: 0.5, 7: 0.3, 8: 0.5},
    "cluster": {"plain": 5, "qnetd": 1, "tie-breaker": 1.5},
    "networks": {"one": 7, "own": 4, "management": 2, "management-own": 2, "two-links": 1.5, "mesh": 1.5, "bridge": 1, "ipv6": 1},
    "nics": {"apart": 3, "trunk": 1},
    "gateway": {"plain": 8, "absent": 2, "mute": 1.5, "limited": 0.5, "each-room": 4, "first-hop": 2.5, "routed": 2},
    "switch": {"plain": 12, "guarding": 1, "proxy-arp": 1.5, "cloud": 1},
    "host": {"static": 12, "networkd": 1, "nm": 1},
    "stonith": {"on": 8, "aside": 5, "delayed": 1, "off": 1, "fabric": 1},
    "change": {"none": 15, "token": 1},
    "relay": {"no": 6, "yes": 1},
    "services": {"quick": 16, "several": 1, "slow": 1, "needs-network": 1},
    "server": {"host": 12, "container": 0.5, "bare": 3, "guest": 1.5, "sr-iov": 1},
    "place": {"both": 4, "far": 3, "rooms": 1},
    "rule": {"none": 16, "preferred": 1, "ping": 1},
}
KINDS = {"cable": 8, "silent": 7, "firewall": 3, "peer": 1.5, "loss": 1.5, "light-loss": 0.5, "address": 1, "cable-and-lun": 0.5, "flap": 3, "probes": 0.5,
         "switch": 2, "switch-by-port": 2, "switch-late": 2, "switch-hangs": 1.5, "router": 2, "shutdown": 0.5, "death": 1, "pause": 1.5, "diskhbd": 1,
         "lun": 0.5, "stall": 1}
# These do little alone.
SECOND_KINDS = {**KINDS, "router": 8, "stall": 8, "diskhbd": 4, "lun": 2}
DETAILS = {"drops": {"all": 10, "ip": 2, "udp": 1.5, "corosync": 1, "tcp": 0.5}, "way": {"both": 4, "in": 1, "out": 1}, "late": {2: 1, 5: 2, 15: 2, 20: 1},
           "down": {0.5: 1, 1.7: 2, 3: 2, 4.5: 1}, "up": {0.7: 2, 1: 1, 2: 1, 5: 1}}
ROOMS_SHARE, SECOND_SHARE, WRONG_WINNER_SHARE = 0.35, 0.35, 0.1
SECONDS = (4, 12, 25, 25, 45)
# A router's takeover by VRRP or HSRP, and a failover of a storage path.
BRIEF_SECONDS = (2.4, 3.6, 10, 25)
BOOT_S = 10
AFTER = (0, 0, 0, 1, 3, 10, 20)
AGO = (0.2, 1, 3, 5, 12)
MONITOR = (0.5, 2, 2, 5, 9.5)


def _pick(dice, weights):
    return dice.choices(tuple(weights), weights.values())[0]


def _layout(dice):
    has_rooms = dice.random() < ROOMS_SHARE
    while True:
        words = {key: _pick(dice, weights) for key, weights in LAYOUT.items()}
        layout = Situation(room=dice.choice((1, words["nodes"] // 2, dice.randrange(1, words["nodes"]))) if has_rooms else 0, **words)
        if not layout.flaw():
            return layout


def draw_fault(dice, layout, kinds):
    """Returns kind, network, node and seconds. A sixth of the faults end close to a timer of Corosync."""
    kind = _pick(dice, kinds)
    networks = (*layout.all_networks, *layout.links, layout.serves_on, *["all"] * (len(layout.all_networks) > 1), *["uplink"] * 4 * bool(layout.room))
    on = "clients" if kind in OF_A_HOST + OF_THE_VOLUME else (layout.default_route or "clients") if kind == "router" else dice.choice(networks)
    near_a_timer = dice.choice((0.5 * layout.token_s, layout.token_s, layout.detection_s)) + dice.uniform(-0.4, 0.4)
    seconds = dice.choice(BRIEF_SECONDS if kind in ("router", "stall") else (*SECONDS, tenths(near_a_timer)))
    return kind, on, dice.choice(("active", "active", "passive")), max(seconds, BOOT_S * (kind in ("shutdown", "death")))


def _additions(dice, it):
    """Each with its share of the lines in which it makes sense. A change matters most to NetworkManager's drop-in."""
    is_managed, change = it.host == "nm", {"ago": dice.choice(AGO)}
    if it.change == "none":
        yield 0.3 if is_managed else 0.01, {**change, "change": "stonith", "stonith": dice.choice(("off", it.stonith))}
        yield 0.4 if is_managed else 0.02, {**change, "change": "node"}
        if it.networks in ("one", "two-links"):
            yield 0.5 if is_managed else 0.01, {**change, "change": "link", "networks": "two-links"}
    yield 0.12, {"agent": "watching", "monitor": dice.choice(MONITOR)}
    yield 0.06, {"spare": "broken"}
    yield 0.04, {"addresses": "leased"}
    yield 0.4 if it.fault == "address" else 0.015, {"addresses": "leased", "fault": "lease"}


def draw(seed):
    """The same seed gives the same situation. The additions have their own dice, so that a new one leaves the other lines as they are."""
    dice, situation = random.Random(f"additions-{seed}"), _plain_draw(seed)
    for share, words in _additions(dice, situation):
        if dice.random() < share and not (more := _tidy(replace(situation, **words))).flaw():
            situation = more
    return situation


def _plain_draw(seed):
    dice = random.Random(seed)
    layout, has_second = _layout(dice), dice.random() < SECOND_SHARE
    while True:
        words = dict(zip(("fault", "on", "node", "seconds"), draw_fault(dice, layout, KINDS)))
        if has_second:
            words.update(zip(("then", "then_on", "then_node", "lasts"), draw_fault(dice, layout, SECOND_KINDS)), after=dice.choice(AFTER))
        kinds = {words["fault"], words.get("then")}
        words.update((key, _pick(dice, weights)) for key, weights in DETAILS.items() if kinds.intersection(NEEDS_FAULT[key]))
        situation = replace(layout, name=f"seed-{seed}", chance=seed % 10 ** 9, **words)
        if not situation.flaw():
            return replace(situation, winner="wrong") if situation.has_race and dice.random() < WRONG_WINNER_SHARE else situation


def _tidy(it):
    """Drops the words that another change has left without a meaning."""
    idle = [key for key, kinds in NEEDS_FAULT.items() if not it.has(*kinds)]
    return it.without(*idle, *["winner"] * (not it.has_race), *["nics"] * (len(it.all_networks) == 1), *["ago"] * (it.change not in RECENT_CHANGES))


def _simpler(it):
    """Each has fewer words than the line, or fewer nodes."""
    if it.then != "nothing":
        yield it.without(*SECOND_FAULT)
        yield it.without(*SECOND_FAULT, fault=it.then, on=it.then_on, node=it.then_node, seconds=it.lasts)
    for nodes in range(2, it.nodes):
        yield replace(it, nodes=nodes, room=min(it.room, nodes // 2))
    if it.room:
        yield it.without("room", "on", "then_on", "place", gateway=it.gateway if it.gateway not in ("each-room", "routed") else "plain")
    if it.networks != "one":
        yield it.without("networks", **{key: "clients" for key in ("on", "then_on") if getattr(it, key) != "uplink"})
    yield from (it.without(key) for key, default in DEFAULTS.items() if getattr(it, key) != default and key not in ("must", "pause"))


def shrink(situation, fails):
    """The simplest line that this search finds for which fails() is true."""
    while True:
        simpler = (each for each in map(_tidy, _simpler(situation)) if each != situation and not each.flaw())
        if not (found := next(filter(fails, simpler), None)):
            return situation
        situation = found
