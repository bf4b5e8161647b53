# SPDX-License-Identifier: BSD-3-Clause
"""The rules by which a story is judged. They know only the record of the story (record.py), and import
nothing of the product or the lab. Each rule yields a Violation for what violates it.

LIMITS are the only exceptions. Each is stated in the manual, and applied by a call of limit().
ACTS excuse nothing: a violation names those that came before it, so that known_failures.toml can list it.
"""
from itertools import combinations, pairwise, permutations
from typing import NamedTuple

TWO_VOTES, MESSAGES, NEVER_WORSE, BETTER = "two votes", "messages", "never worse", "better"
STATUS, RECOVERY, LEFT_BEHIND = "status", "recovery", "left behind"
# The kinds of violations of the first four rules.
TWO_GRANTS, STALE_QUORUM = "two grants", "stale quorum"
DAMAGE, LOST_MESSAGES = "damage", "lost messages"
LOST_QUORUM, NO_QUORUM, STANDSTILL, THROWN_OUT = "lost quorum", "no quorum", "standstill", "thrown out"
ACTS = (SLOW, NO_DAEMON, PARTIAL, FAULTY) = ("slow storage", "a quorum daemon dies or hangs", "partial network", "faulty network")
LIMITS = {
    "stands still": "quorum.md: a frozen Corosync or diskhb-quorumd leaves the last report of quorum in place",
    "sync phase": "quorum.md: clients keep their last report of quorum until a sync phase ends; stale_quorum() bounds that time",
    "no volume, no vote": "quorum-disk.md: with last-man-standing, or in place of two_node, a node needs the volume and its daemon",
    "one fault at a time": "limits.md: with these, each further fault begins the wait for the vote again",
    "wait_for_all": "diskhb-quorumd(8): with these and that key, a gap in the vote makes Corosync wait for all nodes",
    "ran last": "quorum-disk.md: the disk votes only for a partition with a node of the last quorate one",
    "two_node": "votequorum(5): with this key, each of two nodes is quorate by itself",
    "no relay": "limits.md: Corosync keeps forming memberships if the network joins only some pairs, and the ring not the others",
    "faulty network": "limits.md: without avoid_faulty_network and a good ring, Corosync uses a network that half works",
    "unsteady ring": "limits.md: a ring that has stalled again stands back for four times as long",
    "back-off": "limits.md: knet notices a failure late within ten seconds after a link went down or began",
}
BACKOFF_S = 10
LINK_UP_S = 5  # knet takes a repaired ring up after three pongs
AVOIDED_S, AVOIDED_MOST_S = 30, 960  # path-choice.md
STALE_SYNC_S = 2  # a loser answers no within a second of reading the winner's grant


class Violation(NamedTuple):
    rule: str
    text: str
    kind: str = ""
    nodes: tuple = ()  # those that suffer it
    at: float | None = None  # None: now
    acts: tuple = ()
    size: float = 0  # seconds or messages


def those(conditions):
    return tuple(act for act, applies in conditions.items() if applies)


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

    def can_vote(self, node):
        good = [name for name in self.shape["disk"] if not self.of("volume", node, name)]
        return 2 * len(good) > len(self.shape["disk"]) and not self.of("diskhb-quorumd", node)

    def is_full(self, members):
        """Whether these nodes are quorate without the quorum disk."""
        needs_all = self.shape["disk"] and self.shape["mode"] == "last-man-standing"
        return len(members) == len(self.nodes) if needs_all else 2 * len(members) > len(self.nodes) or self.shape["two_node"]

    def is_one_enough(self):
        """Whether one node would be quorate without diskhb."""
        return len(self.nodes) == 2 and not self.shape.get("needs_both")

    def is_trade(self):
        """Whether the quorum disk raises the number of nodes that quorum needs. No command of the README does."""
        return self.shape["disk"] and (self.shape["mode"] == "last-man-standing" or self.is_one_enough())

    def lacks_heir(self, members):
        """Whether none of these nodes was in the last quorate membership that could write to the quorum disk.
        A node that has ended in a sync phase may have won its ballot."""
        for node in set(self.nodes) - set(self.live):
            last = [state for state in Facts(self.record, 0, self.until).states(node) if state["members"]][-1:]
            if last and last[0]["quorate"] and last[0]["syncing"]:
                return True
        began = {}
        for node, states in self.record["states"].items():
            for state in states:
                if state["at"] <= self.until and state["quorate"] and not state["syncing"] and (
                        not self.is_full(state["members"]) or Facts(self.record, state["at"], state["at"]).can_vote(int(node))):
                    began[state["ring"]] = min(began.get(state["ring"], (self.until, [])), (state["at"], state["members"]))
        at, heirs = max(began.values(), default=(0, members))
        # That membership must not have won against a majority that could vote.
        then = Facts(self.record, at - stated_s(self.record), at)
        was_due = all(then.can_vote(node) and then.is_in_sound_majority(node) for node in members) and then.is_majority(members)
        return set(heirs).isdisjoint(members) and not was_due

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
        return self.shape.get("wait_for_all") and state["votes"] and state["members"] != self.nodes

    def is_majority(self, members):
        return 2 * len(members) > len(self.nodes)

    def is_in_sound_majority(self, node):
        """Whether the node, a majority with it, and the network between them had no fault."""
        return any(node in group and all(self.network(*pair) == "ok" for pair in combinations(group, 2))
                   for group in combinations(self.live, len(self.nodes) // 2 + 1))

    def is_partial(self, side):
        return any(self.network(*pair) == "down" for pair in combinations(side, 2))

    def events(self):
        return [event for event in self.record["events"] if event["from"] <= self.until and event["to"] > self.since]

    def is_slow(self, *uses):
        return any(event["kind"] == "volume-slow" and event["volume"] in self.shape[use] for event in self.events() for use in uses)

    def uses_faulty_network(self):
        is_faulty = any(fault["part"] == "network" and fault["how"] == "shaky" for fault in self.faults)
        return is_faulty and not (self.shape["avoid"] and self.has_ring(*self.live))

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
    """Two memberships that have left each other are never quorate at one instant."""
    for at in sorted({state["at"] for states in record["states"].values() for state in states if state["quorate"]}):
        facts, lately = Facts(record, at, at), Facts(record, at - record["detection_s"], at)
        # In doubt, Corosync may already have sent a newer report than the watch has read.
        voters = {node: state for node in facts.nodes for state in facts.states(node)[-1:]
                  if state["quorate"] and not state.get("in_doubt")
                  and not limit("two_node", facts.shape["two_node"])
                  and not limit("sync phase", state["syncing"])
                  and not limit("stands still", any(
                      fault["how"] == "frozen" for fault in lately.of("corosync", node) + lately.of("diskhb-quorumd", node)))}
        for (one, first), (other, second) in combinations(voters.items(), 2):
            are_apart = other not in first["members"] or one not in second["members"]
            need_disk = facts.shape["disk"] and not facts.is_full(first["members"]) and not facts.is_full(second["members"])
            if are_apart and need_disk or set(first["members"]).isdisjoint(second["members"]):
                text = f"n{one} is quorate in {first['members']} and n{other} in {second['members']}"
                yield Violation(TWO_VOTES, text, TWO_GRANTS, (one, other), at)
                return


def stale_times(record, node, other):
    """Yields each time in which `node` was quorate beside a quorate membership of `other` that had left it,
    as (begin, end, its seconds in a sync phase)."""
    times = {state["at"] for each in (node, other) for state in record["states"][str(each)]}
    times |= {fault[key] for fault in record["faults"] for key in ("from", "to") if fault[key] < record["now"]}
    found = None
    for at, until in pairwise(sorted({*times, record["now"]})):
        facts = Facts(record, at, at)
        own, theirs = (next(reversed(facts.states(each)), {"quorate": False}) for each in (node, other))
        if (own["quorate"] and theirs["quorate"] and node not in theirs["members"] and not own.get("in_doubt")
                and not (own["syncing"] and theirs["syncing"] and own["next_ring"] == theirs["next_ring"])
                and not limit("two_node", facts.shape["two_node"])
                and not limit("stands still", facts.of("corosync", node) or facts.of("corosync", other))):
            begin, _, syncing_s = found or (at, at, 0)
            found = begin, until, syncing_s + (until - at) * own["syncing"]
        elif found:
            yield found
            found = None
    if found:
        yield found


def stale_quorum(record):
    """A node that a quorate membership has left gives its quorum up in time, also in a sync phase."""
    for node, other in permutations(map(int, record["states"]), 2):
        for begin, end, syncing_s in stale_times(record, node, other):
            excess_s = max(syncing_s, end - begin - steady_s(record))
            facts = Facts(record, begin - steady_s(record), end)
            # Whatever has happened, Corosync waits for the device no longer than this.
            is_waiting = facts.shape["disk"] and excess_s <= record["recovery_s"]
            if excess_s > STALE_SYNC_S:
                acts = those({NO_DAEMON: facts.of("diskhb-quorumd", node), SLOW: facts.is_slow("disk"),
                              PARTIAL: any(map(facts.is_partial, facts.sides())), FAULTY: facts.uses_faulty_network()})
                text = f"n{node} stays quorate for {end - begin:.1f} s beside n{other}, {syncing_s:.1f} s of it in a sync phase"
                yield Violation(TWO_VOTES, text, STALE_QUORUM, (node,), begin, acts if is_waiting else (), excess_s)


def messages(record):
    """No message is doubled, reordered or damaged, and none is lost within a membership."""
    for book in record["books"]:
        for kind, keys in ((DAMAGE, ("duplicated", "reordered", "corrupt")), (LOST_MESSAGES, ("lost",))):
            if wrong := {key: book[key] for key in keys if book[key]}:
                ends = book["sender"], book["receiver"]
                yield Violation(MESSAGES, f"from n{ends[0]} to n{ends[1]}: {wrong}", kind, ends, book["at"], size=sum(wrong.values()))


def changes(record):
    """Yields each report of a running Corosync as (node, the report before, the report, when the change began)."""
    for node, states in record["states"].items():
        began = 0
        for before, state in pairwise(states):
            began = began if before["syncing"] else state["at"]
            if state["members"]:
                yield int(node), before, state, began


def lost_members(record):
    """No node loses another one while all reach each other."""
    for node, before, state, began in changes(record):
        facts = Facts(record, began - 2 * steady_s(record), state["at"])
        gone = [other for other in before["members"] if other not in state["members"] and other in facts.live]
        ran = [each for each in facts.nodes
               if not any(fault["from"] < facts.since and fault["to"] > facts.until for fault in facts.of("corosync", each))]
        if gone and node in facts.live and all(
                facts.is_joined(*pair) and not limit("back-off", is_noticed_late(facts, *pair)) for pair in combinations(ran, 2)):
            text = f"n{node} has lost {gone}, although all nodes reach each other"
            yield Violation(BETTER, text, THROWN_OUT, (node, *gone), state["at"])


def has_lost_a_tie(record, node, at):
    """Whether the other of two nodes goes on: it runs, and is quorate once it has noticed the split."""
    facts = Facts(record, at, at + steady_s(record))
    return any(state["quorate"] and not state["syncing"] and state["members"] == [other]
               for other in Facts(record, at, at).live if other != node for state in facts.states(other))


def is_priced_loss(facts, node):
    """Whether the set-up has named this loss of the disk's vote. One lasting fault of another node causes none."""
    events = [event for event in facts.events() if event["kind"] not in ("slew", "set-up") and not event["kind"].endswith("-watch")]
    is_passing = any(event["to"] < facts.until or event.get("form") == "pair" for event in events)
    return facts.is_trade() and (
        limit("no volume, no vote", events and not facts.can_vote(node))
        or limit("one fault at a time", len(events) > 1 or is_passing or any(fault["how"] == "shaky" for fault in facts.faults)))


def lost_quorum(record):
    """A node of a majority, or the one of two that goes on, does not lose its quorum for a moment."""
    for node, before, state, began in changes(record):
        if not before["quorate"] or state["quorate"]:
            continue
        facts = Facts(record, began - stated_s(record), state["at"])
        if facts.is_majority(state["members"]) or facts.is_one_enough() and not has_lost_a_tie(record, node, state["at"]):
            acts = ()
            is_excused = is_priced_loss(facts, node)
        elif Facts(record, began - 2 * steady_s(record), state["at"]).is_in_sound_majority(node):
            acts = those({FAULTY: facts.uses_faulty_network()})
            is_excused = limit("no relay", any(map(facts.is_partial, facts.sides())))
        else:
            continue
        if not is_excused:
            yield Violation(NEVER_WORSE, f"n{node} has lost its quorum in {state['members']}", LOST_QUORUM, (node,), state["at"], acts)


def without_quorum(record):
    """Yields (node, from, to) for each time in which a running Corosync had no quorum."""
    for node, states in record["states"].items():
        for state, until in zip(states, [each["at"] for each in states[1:]] + [record["now"]]):
            if state["members"] and not state["quorate"]:
                yield int(node), state["at"], until


def majority_runs(facts, side):
    """The healthy majority of one side of the network is quorate, in a steady membership."""
    # Whether Corosync alone copes with a network that half works, only the control can tell.
    healthy = [node for node in side if not any(fault["how"] == "shaky" for fault in facts.of("network", node))]
    is_one_of_two = facts.shape["two_node"] and len(side) == 1 and facts.record["has_met"][str(side[0])]
    for node in healthy if facts.is_majority(healthy) or is_one_of_two else ():
        members = facts.states(node)[-1]["members"]
        needs_disk = facts.shape["disk"] and not facts.is_full(members)
        if not facts.is_steady(node) and not is_one_of_two:
            acts = those({FAULTY: facts.uses_faulty_network(), SLOW: facts.is_slow("rings", "disk")})
            yield Violation(NEVER_WORSE, f"n{node} has no steady membership that delivers messages", STANDSTILL, (node,), acts=acts)
        elif not facts.is_quorate(node):
            is_priced = (limit("no volume, no vote", not facts.can_vote(node)) or limit("wait_for_all", facts.waits_for_all(node))
                         or limit("ran last", facts.lacks_heir(members)))
            if not (is_priced and needs_disk and facts.is_trade()):
                yield Violation(NEVER_WORSE, f"n{node} is not quorate in {members}", NO_QUORUM, (node,))


def one_goes_on(facts, is_clean):
    """With a quorum disk, some node is quorate: one of two as with two_node, and the last that can vote."""
    if not facts.shape["disk"] or any(map(facts.is_quorate, facts.live)):
        return
    able = [node for node in facts.live if facts.can_vote(node) and not limit("ran last", facts.lacks_heir(facts.states(node)[-1]["members"]))]
    have_met = [node for node in facts.live if facts.is_one_enough() and facts.record["has_met"][str(node)]]
    if facts.is_trade() and (limit("no volume, no vote", not able) or limit("wait_for_all", any(map(facts.waits_for_all, facts.live)))):
        return
    acts = those({FAULTY: facts.uses_faulty_network()})
    if have_met:
        yield Violation(NEVER_WORSE, "neither of two nodes is quorate", NO_QUORUM, tuple(have_met), acts=acts)
    elif is_clean and able and (facts.shape["mode"] == "last-man-standing" or len(facts.nodes) == 2):
        yield Violation(BETTER, f"no node is quorate, although {able} can vote", NO_QUORUM, tuple(able), acts=acts)


def never_worse(facts):
    """The nodes that would be quorate without diskhb are quorate, in a steady membership."""
    for side in facts.sides():
        if not limit("no relay", facts.is_partial(side)):
            yield from majority_runs(facts, side)
    is_clean = not any(map(facts.is_partial, facts.sides())) and not any(fault["how"] == "shaky" for fault in facts.faults)
    yield from one_goes_on(facts, is_clean)
    quorate = {tuple(facts.states(node)[-1]["members"]) for node in facts.live if facts.states(node)[-1]["quorate"]}
    if is_clean and len(quorate) > 1 and not limit("two_node", facts.shape["two_node"]):
        yield Violation(TWO_VOTES, f"the memberships {sorted(quorate)} stay quorate", TWO_GRANTS)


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
                text = f"n{node} is not in a steady membership of {facts.live}, although all reach each other"
                yield Violation(BETTER, text, STANDSTILL, (node,))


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
            # The column shows the disk's vote, which a tie-breaker's majority need not have.
            if facts.shape["mode"] == "tie-breaker" and facts.shape["disk"] and not facts.can_vote(node):
                votes = {False}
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
        yield Violation(STATUS, f"n{asked} says: {'; '.join(dict.fromkeys(lies))}")


def whole(record, now):
    """After the last repair, all nodes are one quorate membership, and have the vote."""
    facts = Facts(record, now - 1, now)
    for node in facts.nodes:
        state = facts.states(node)[-1]
        if state["members"] != facts.nodes or state["syncing"] or not facts.is_quorate(node) or facts.shape["disk"] and not state["votes"]:
            yield Violation(RECOVERY, f"n{node} is in {state['members']}, quorate: {state['quorate']}, with the vote: {state['votes']}")
    for fault in facts.faults:
        if fault["part"] not in ("clock", "knet"):
            yield Violation(RECOVERY, f"{fault['part']} of n{fault['nodes'][0]} is {fault['how']}")


def protected(asked, shown):
    if shown["verdict"] != "protected":
        yield Violation(RECOVERY, f"n{asked} says: {shown['headline']}")


def exits(record):
    """No program crashes, and a daemon ends by itself only with its Corosync, or to take new settings."""
    for each in record["exits"]:
        facts = Facts(record, each["at"] - record["recovery_s"], each["at"] + 1)
        if each["code"] < 0 or each["unit"] == "corosync" or not facts.of("corosync", each["node"]) + facts.of("knet", each["node"]):
            yield Violation(RECOVERY, f"{each['unit']} of n{each['node']} has ended by itself, with {each['code']}", at=each["at"])


def throughout(record):
    """The rules for every moment of the story."""
    found = [each for rule in (two_votes, stale_quorum, messages, lost_members, lost_quorum, exits) for each in rule(record)]
    return found + [Violation(LEFT_BEHIND, text) for text in record["left"]]
