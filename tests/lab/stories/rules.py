# SPDX-License-Identifier: BSD-3-Clause
"""The rules by which a story is judged. They know only the record of the story (record.py), and import
nothing of the product or the lab. Each rule yields (name, text) for what violates it.

LIMITS are the only exceptions. Each is stated in the manual, and applied by one call of limit().
"""
from itertools import combinations

TWO_VOTES, MESSAGES, NEVER_WORSE, BETTER = "two votes", "messages", "never worse", "better"
STATUS, RECOVERY, LEFT_BEHIND = "status", "recovery", "left behind"
LIMITS = {
    "no volume, no vote": "quorum.md: without its daemon and a majority of the volumes, a node counts for no partition, and is quorate only in a full one",
    "stands still": "quorum.md: a frozen Corosync or diskhb-quorumd leaves the last report of quorum in place",
    "sync phase": "quorum.md: clients keep their last report of quorum until a sync phase ends",
    "one fault at a time": "quorum.md: only through a single fault does a majority keep its quorum without a gap",
    "wait_for_all": "diskhb-quorumd(8): with this key in corosync.conf, a node that has lost quorum waits for all nodes",
    "no relay": "faulty-network.md: Corosync keeps forming memberships if the network joins only some pairs, and the ring not the others",
    "faulty network": "faulty-network.md: without avoid_faulty_network and a good ring, Corosync uses a network that half works",
    "unsteady ring": "faulty-network.md: a ring that has stalled again stands back for four times as long",
    "back-off": "timers.md: knet notices a failure late within ten seconds after a link went down or began",
    "c227ce85: ring": "faulty-network.md: beside such a node, a partial or unsteady ring does not stand back",
    "c227ce85: vote": "CHANGELOG.md: beside such a node a majority may lack the vote when another node dies, cannot write, or has a Corosync that hangs",
}
BACKOFF_S = 10
LINK_UP_S = 5  # knet takes a repaired ring up after three pongs
AVOIDED_S, AVOIDED_MOST_S = 30, 960  # faulty-network.md


def limit(name, applies):
    return name in LIMITS and bool(applies)


def steady_s(record):
    """A membership that lasts this long is steady: Corosync would have noticed any reason to end it."""
    return record["detection_s"] + 1


def stated_s(record):
    """How long after the last change of the faults the cluster may take: knet's, Corosync's and the quorum disk's times."""
    return BACKOFF_S + record["detection_s"] + record["recovery_s"]


def repair_s(record):
    """The same after the last repair. A network stays avoided twice as long after each further fault."""
    links = [fault["name"] for fault in record["faults"] if fault["part"] == "network"]
    faults = max(map(links.count, links), default=0)
    return stated_s(record) + min(AVOIDED_S * 2 ** (faults - 1), AVOIDED_MOST_S) * (faults > 0)


class Facts:
    """The cluster, and what was broken in it at any time from `since` to `until`."""

    def __init__(self, record, since, until):
        self.record, self.since, self.until = record, since, until
        self.shape = [shape for shape in record["shapes"] if shape["from"] <= until][-1]
        self.faults = [fault for fault in record["faults"] if fault["from"] <= until and fault["to"] > since]
        self.nodes = self.shape["nodes"]
        self.live = [node for node in self.nodes if not self.of("corosync", node)]

    def of(self, part, node, name=None):
        return [fault for fault in self.faults if fault["part"] == part and node in fault["nodes"] and name in (None, fault["name"])]

    def of_link(self, link, one, other):
        return [fault for a, b in ((one, other), (other, one)) for fault in self.of("network", a, link) if b in fault["others"]]

    def of_ring(self, ring, *nodes):
        return [fault for node in nodes for fault in self.of("diskhbd", node) + self.of("volume", node, ring)]

    def network(self, one, other):
        """The link that knet uses between two nodes: ok, shaky, or down if there is none."""
        hows = [{fault["how"] for fault in self.of_link(link, one, other)} for link in range(self.shape["networks"])]
        return next(("shaky" if each else "ok" for each in hows if "down" not in each), "down")

    def has_ring(self, *nodes):
        return any(not self.of_ring(ring, *nodes) for ring in self.shape["rings"])

    def can_vote(self, node, hows=("down", "shaky")):
        good = [name for name in self.shape["disk"] if not any(fault["how"] in hows for fault in self.of("volume", node, name))]
        return 2 * len(good) > len(self.shape["disk"]) and not self.of("diskhb-quorumd", node)

    def is_full(self, members):
        """Whether these nodes are quorate without the quorum disk."""
        needs_all = self.shape["disk"] and self.shape["mode"] == "last-man-standing"
        return len(members) == len(self.nodes) if needs_all else 2 * len(members) > len(self.nodes) or self.shape["two_node"]

    def sides(self):
        sides = []
        for node in self.live:
            near = [side for side in sides if any(self.network(node, other) != "down" for other in side)]
            sides = [side for side in sides if side not in near] + [sorted(sum(near, [node]))]
        return sides

    def states(self, node):
        """What the node's Corosync reported, beginning with the state in force at `since`."""
        states = [state for state in self.record["states"][str(node)] if state["at"] <= self.until]
        return states[max(0, sum(state["at"] <= self.since for state in states) - 1):]

    def is_steady(self, node):
        """Whether the node stayed in one membership of live nodes, and never lacked messages for as long as a token."""
        states = self.states(node)
        times = [self.since, *sorted(at for at in self.record["deliveries"][str(node)] if self.since < at < self.until), self.until]
        return (len({state["ring"] for state in states}) == 1 and not any(state["syncing"] for state in states) and node in states[-1]["members"]
                and set(states[-1]["members"]) <= set(self.live) and all(2 * (b - a) <= steady_s(self.record) for a, b in zip(times, times[1:])))

    def is_quorate(self, node):
        return all(state["quorate"] for state in self.states(node))

    def waits_for_all(self, node):
        """Whether the node has the vote, and lacks only the other nodes."""
        state = self.states(node)[-1]
        return limit("wait_for_all", self.shape.get("wait_for_all") and state["votes"] and state["members"] != self.nodes)

    def is_joined(self, one, other):
        """Whether two nodes had a healthy network or a healthy ring all the time."""
        links = [self.of_link(link, one, other) for link in range(self.shape["networks"])]
        has_ring = Facts(self.record, self.since - LINK_UP_S, self.until).has_ring(one, other)
        is_shaky = any(fault["how"] == "shaky" for faults in links for fault in faults)
        if limit("faulty network", is_shaky and not (self.shape["avoid"] and has_ring)):
            return False
        return not all(links) or has_ring


def is_noticed_late(facts, one, other):
    """Whether a path between two nodes failed soon after knet had taken it down, or begun with it."""
    ever = Facts(facts.record, 0, facts.until)
    anew = [fault for node in (one, other) for part in ("corosync", "knet") for fault in ever.of(part, node)]
    paths = [ever.of_link(link, one, other) for link in range(facts.shape["networks"])]
    if all(any(fault in facts.faults for fault in path) for path in paths):
        paths += [ever.of_ring(ring, one, other) for ring in facts.shape["rings"]]
    return any(before["from"] < fault["from"] < before["to"] + BACKOFF_S and fault["from"] > facts.since
               for path in paths for fault in path for before in path + anew)


def two_votes(record):
    """Two memberships are never quorate at one instant, if each needs the quorum disk for it."""
    for at in sorted({state["at"] for states in record["states"].values() for state in states if state["quorate"]}):
        facts, lately = Facts(record, at, at), Facts(record, at - stated_s(record), at)
        voters = {node: state for node in facts.nodes for state in facts.states(node)[-1:]
                  if facts.shape["disk"] and state["quorate"] and not facts.is_full(state["members"]) and not state.get("in_doubt")
                  and not limit("sync phase", state["syncing"])
                  and not limit("stands still", any(fault["how"] == "frozen" and fault["to"] > at - record["detection_s"]
                                                    for fault in lately.of("corosync", node) + lately.of("diskhb-quorumd", node)))}
        for (one, first), (other, second) in combinations(voters.items(), 2):
            if other not in first["members"] or one not in second["members"]:
                yield TWO_VOTES, f"at {at:.2f} s, n{one} is quorate in {first['members']} and n{other} in {second['members']}"
                return


def messages(record):
    """No message is doubled, reordered or damaged, and none is lost within a membership."""
    for book in record["books"]:
        wrong = {key: book[key] for key in ("duplicated", "reordered", "corrupt", "lost") if book[key]}
        if wrong:
            yield MESSAGES, f"at {book['at']:.1f} s, from n{book['sender']} to n{book['receiver']}: {wrong}"


def losses(record):
    """Judges each moment at which a node lost another one, or its quorum."""
    for node, states in record["states"].items():
        began = 0
        for before, state in zip(states, states[1:]):
            began = began if before["syncing"] else state["at"]
            if not state["members"]:
                continue
            facts = Facts(record, began - 2 * steady_s(record), state["at"])
            gone = [other for other in before["members"] if other not in state["members"] and other in facts.live]
            ran = [each for each in facts.nodes if not any(fault["from"] < facts.since and fault["to"] > facts.until for fault in facts.of("corosync", each))]
            if gone and int(node) in facts.live and all(
                    facts.is_joined(*pair) and not limit("back-off", is_noticed_late(facts, *pair)) for pair in combinations(ran, 2)):
                yield BETTER, f"at {state['at']:.1f} s, n{node} has lost {gone}, although all nodes reach each other"
            events = [event for event in record["events"] if event["from"] <= state["at"] and event["to"] > began - stated_s(record) and event["kind"] != "slew"]
            is_single = len(events) == 1 and len(events[0].get("nodes", ())) == 1 and int(node) not in events[0]["nodes"] and events[0].get("form") != "pair"
            if before["quorate"] and not state["quorate"] and len(facts.nodes) > 2 and not (
                    limit("one fault at a time", not is_single or events[0]["to"] < state["at"] or any(fault["how"] == "shaky" for fault in facts.faults))
                    or limit("c227ce85: vote", facts.shape["old"])):
                yield NEVER_WORSE, f"at {state['at']:.1f} s, n{node} has lost its quorum through the single fault {events[0]['kind']} of n{events[0]['nodes'][0]}"


def never_worse(facts):
    """The nodes that would be quorate without diskhb are quorate, in a steady membership."""
    pairs = list(combinations(facts.live, 2))
    if limit("c227ce85: ring", facts.shape["old"] and any(facts.network(*pair) != "ok" for pair in pairs)
             and not all(facts.is_joined(*pair) for pair in pairs)):
        return
    lacks_vote = limit("c227ce85: vote", facts.shape["old"] and any(
        fault["how"] == "frozen" for node in facts.nodes for fault in facts.of("corosync", node)) or facts.shape["old"] and not all(map(facts.can_vote, facts.live)))
    for side in facts.sides():
        if limit("no relay", any(facts.network(*pair) == "down" for pair in combinations(side, 2))):
            continue
        # Whether Corosync alone copes with a network that half works, only the control can tell.
        healthy = [node for node in side if not any(fault["how"] == "shaky" for fault in facts.of("network", node))]
        has_met = facts.shape["two_node"] and len(side) == 1 and facts.record["has_met"][str(side[0])]  # wait_for_all
        voters = sum(map(facts.can_vote, healthy))
        rivals = sum(facts.can_vote(node, ["down"]) for node in facts.live if node not in side)
        for node in healthy if 2 * len(healthy) > len(facts.nodes) or has_met else ():
            if not facts.is_steady(node) and not has_met:
                yield NEVER_WORSE, f"n{node} has no steady membership that delivers messages"
            elif not facts.is_quorate(node) and not (facts.shape["disk"] and not facts.is_full(facts.states(node)[-1]["members"]) and (
                    lacks_vote or facts.waits_for_all(node) or limit("no volume, no vote", not facts.can_vote(node) or voters <= rivals))):
                yield NEVER_WORSE, f"n{node} is not quorate in {facts.states(node)[-1]['members']}"
    is_clean = all(facts.network(*pair) == "ok" for side in facts.sides() for pair in combinations(side, 2)) and not any(
        fault["how"] == "shaky" for fault in facts.faults)
    able = [node for side in facts.sides() for node in side if facts.can_vote(node)]
    if is_clean and able and not lacks_vote and (facts.shape["mode"] == "last-man-standing" or len(facts.nodes) == 2) and not any(
            facts.is_quorate(node) or facts.waits_for_all(node) for node in facts.live):
        yield NEVER_WORSE if len(facts.nodes) == 2 else BETTER, f"no node is quorate, although {able} can vote"
    rings = {tuple(facts.states(node)[-1]["members"]) for node in facts.live if facts.states(node)[-1]["quorate"]}
    if is_clean and len(rings) > 1 and not facts.shape["two_node"]:
        yield TWO_VOTES, f"the memberships {sorted(rings)} stay quorate"


def better(facts):
    """Nodes that all reach each other are one steady membership."""
    ever = Facts(facts.record, 0, facts.until)
    cuts = [fault for fault in ever.faults if fault["part"] == "network"]
    stalls = [fault for ring in facts.shape["rings"] for fault in ever.of_ring(ring, *facts.nodes)
              if any(cut["from"] < fault["to"] and fault["from"] < cut["to"] for cut in cuts)]
    needs_ring = any(facts.network(*pair) != "ok" for pair in combinations(facts.live, 2))
    if limit("unsteady ring", needs_ring and (len(stalls) > 1 or any(fault["how"] == "shaky" for fault in stalls))):
        return
    if all(facts.is_joined(*pair) for pair in combinations(facts.live, 2)):
        for node in facts.live:
            if not facts.is_steady(node) or facts.states(node)[-1]["members"] != facts.live:
                yield BETTER, f"n{node} is not in a steady membership of {facts.live}, although all reach each other"


def at_rest(record, now):
    """The rules for faults that stand unchanged."""
    facts = Facts(record, now - steady_s(record), now)
    return [*never_worse(facts), *better(facts)]


def status(record, now, asked, shown):
    """`shown` is what diskhb status prints on a node: its verdict, and the table as {node: {column: word}}."""
    facts, ever = Facts(record, now - 1, now), Facts(record, 0, now)
    if facts.faults and not Facts(record, now - steady_s(record), now).is_steady(asked):  # its Corosync is behind
        return
    members = facts.states(asked)[-1]["members"]
    lies = ["protected"] * (shown["verdict"] == "protected" and members != facts.nodes)
    for node, row in shown["rows"].items():
        others = [other for other in members if other != node]
        if (row["network"] == "down") != (node not in members):
            lies.append(f"the network of n{node} is {row['network']}")
        elif node in members:
            is_cut = any(facts.network(node, other) == "down" for other in others)
            is_blind = all(any(fault["how"] == "down" for fault in facts.of_ring(ring, node)) for ring in facts.shape["rings"])
            votes = {state["votes"] for state in facts.states(node)}
            wrong = {
                "network": row["network"] == "ok" and all(facts.network(node, other) == "down" for other in others)
                or row["network"] in ("lost", "partial") and not any(fault["part"] == "network" for fault in ever.faults),
                "ring": row["ring"] == "ok" and is_blind or row["ring"] in ("lost", "partial") and not facts.faults,
                "volume": row["volume"] == "ok" and is_blind or row["volume"] in ("lost", "silent") and not any(
                    facts.of_ring(ring, node, asked) for ring in facts.shape["rings"]),
                "vote": row["vote"] in ("yes", "no") and (row["vote"] == "yes") not in votes and not any(fault["how"] == "shaky" for fault in facts.faults)}
            lies += [f"the {column} of n{node} is {row[column]}" for column in wrong if wrong[column]]
            lies += ["protected"] * (shown["verdict"] == "protected" and bool(is_cut or is_blind or facts.shape["disk"] and True not in votes))
    if lies:
        yield STATUS, f"n{asked} says: {'; '.join(dict.fromkeys(lies))}"


def whole(record, now):
    """After the last repair, all nodes are one quorate membership, and have the vote."""
    facts = Facts(record, now - 1, now)
    for node in facts.nodes:
        state = facts.states(node)[-1]
        if state["members"] != facts.nodes or state["syncing"] or not facts.is_quorate(node) or facts.shape["disk"] and not state["votes"]:
            yield RECOVERY, f"n{node} is in {state['members']}, quorate: {state['quorate']}, with the vote: {state['votes']}"
    for fault in facts.faults:
        if fault["part"] not in ("clock", "knet"):
            yield RECOVERY, f"{fault['part']} of n{fault['nodes'][0]} is {fault['how']}"


def protected(asked, shown):
    if shown["verdict"] != "protected":
        yield RECOVERY, f"n{asked} says: {shown['headline']}"


def exits(record):
    """No program crashes, and a daemon ends by itself only with its Corosync, or to take new settings."""
    for each in record["exits"]:
        facts = Facts(record, each["at"] - record["recovery_s"], each["at"] + 1)
        if each["code"] < 0 or each["unit"] == "corosync" or not facts.of("corosync", each["node"]) + facts.of("knet", each["node"]):
            yield RECOVERY, f"at {each['at']:.1f} s, {each['unit']} of n{each['node']} has ended by itself, with {each['code']}"


def throughout(record):
    """The rules for every moment of the story."""
    return [*two_votes(record), *messages(record), *losses(record), *exits(record), *((LEFT_BEHIND, text) for text in record["left"])]
