# SPDX-License-Identifier: BSD-3-Clause
"""The rows of tests/faults: each is a fault, and a goal for what the healthy nodes suffer."""
import math
import signal
from dataclasses import dataclass, replace
from typing import Callable

from rules import LOST_QUORUM, NO_QUORUM, STALE_QUORUM, STANDSTILL, THROWN_OUT

# Corosync waits no longer for the device that the set-up gives three nodes. A longer time cannot be a known failure.
STALE_MOST_S = 23
TWO_QUORATE = "two quorate partitions"
BREACHES = (LOST_QUORUM, STALE_QUORUM, TWO_QUORATE)


@dataclass(frozen=True)
class Fault:
    """Steps are (second, function of the lab). The fault begins at second 0; with a period, its steps repeat."""
    name: str
    steps: tuple[tuple[float, Callable], ...]
    period_s: float = 0

    def schedule(self, seconds):
        """The steps of a fault that lasts this long."""
        starts = range(0, seconds, self.period_s) if self.period_s else [0]
        return [(start + at, step) for start in starts for at, step in self.steps if start + at < seconds]


@dataclass(frozen=True)
class Goal:
    """In every row, the healthy nodes must also keep their quorum and each other."""
    standstill_s: float
    above_control: bool = False  # standstill_s is added to that of the control
    median_ms: float | None = None  # in the second half of the fault
    all_stay: bool = False
    same_membership: bool = False
    pause_s: float | None = None  # the longest
    aim_s: float | None = None  # the same on a quiet machine; a miss fails nothing

    def __str__(self):
        parts = [self.standstill_s < math.inf and f"{'control + ' * self.above_control}{self.standstill_s} s",
                 self.pause_s and f"each pause < {self.pause_s} s",
                 self.median_ms and f"median < {self.median_ms} ms", self.all_stay and "all stay",
                 self.same_membership and "no new membership"]
        return "; ".join(filter(None, parts))

    def misses(self, result, control):
        """What a result of measure.py lacks, as {rule: text}."""
        limit_s = self.standstill_s + (control["standstill_s"] if self.above_control else 0)
        only_here = [name for name in result["lost_quorum"] if name not in control["lost_quorum"]]
        found = {
            STANDSTILL: result["standstill_s"] > limit_s and f"standstill of {result['standstill_s']:.1f} s, above {limit_s:.1f} s",
            "long pause": self.pause_s and result["longest_pause_s"] >= self.pause_s and f"a pause of {result['longest_pause_s']} s",
            "slow delivery": self.median_ms and result["median_ms"] >= self.median_ms and f"median of {result['median_ms']:.0f} ms",
            "new membership": self.same_membership and result["new_memberships"] and f"{result['new_memberships']} new memberships",
            THROWN_OUT: (result["healthy_parted"] and "healthy nodes were parted"
                         or self.all_stay and result["thrown_out"] and f"{', '.join(result['thrown_out'])} thrown out"),
            LOST_QUORUM: only_here and f"{', '.join(only_here)} lost quorum, but not in the control",
            NO_QUORUM: not only_here and result["lost_quorum"] and f"{', '.join(result['lost_quorum'])} lost quorum, as in the control"}
        if (stale_s := result["stale_quorum_s"]) > control["stale_quorum_s"]:
            found[STALE_QUORUM if stale_s <= STALE_MOST_S else TWO_QUORATE] = f"two partitions were quorate for {stale_s:.3f} s"
        return {rule: text for rule, text in found.items() if text}


@dataclass(frozen=True)
class Row:
    """`network` hits the control too. `ring`, `slew` and the quorum disk need diskhb.

    The cluster has Corosync's defaults and the README's set-up, and the control only those defaults. In a tuned
    row both have the timers of lib/config.py."""
    name: str
    text: str
    network: Fault
    goal: Goal
    ring: Fault | None = None
    nodes: int = 3
    faulty: tuple[str, ...] = ("n1",)
    volume: str = "file"
    slew: int = 0
    message_bytes: int = 200
    rate: int = 20
    at_start: Callable | None = None
    is_tuned: bool = False
    has_quorum_disk: bool = False  # in a tuned row

    def control_key(self):
        """Rows with the same key have the same control."""
        return self.network.name, self.nodes, self.faulty, self.message_bytes, self.rate, self.is_tuned

    def has_cards(self):
        """Whether a second network card can be compared: it would not suffer a fault of the ring."""
        return not (self.is_tuned or self.ring or self.slew)


def plain_control(standstill_s):
    """Stands for a control that has not run, and so excuses nothing."""
    return {"standstill_s": standstill_s, "lost_quorum": [], "stale_quorum_s": 0}


def once(name, step, at_s=0):
    return Fault(name, ((at_s, step),))


def loss(percent, *directions):
    return once(f"loss {percent} {directions}", lambda lab: lab.lose("n1", percent, directions or ("in", "out")))


def no_ring(name):
    return once("no ring", lambda lab: lab.node(name).end_process("diskhbd"), at_s=-10)


def stutter(name, works_s=5, period_s=14):
    return Fault("stutter", ((works_s, lambda lab: lab.volume_fault("hang", [lab.node(name)])),
                             (period_s, lambda lab: lab.volume_fault("heal", [lab.node(name)]))), period_s=period_s)


CUT = once("cut", lambda lab: lab.cut("n1"))
SPLIT = once("split", lambda lab: lab.cut("n1,n2|n3,n4,n5"))
LARGE = once("large", lambda lab: lab.drop("n1", "meta length > 1000"))
QUEUE = once("queue", lambda lab: lab.fill_queue("n1"))
FLAP = Fault("flap", ((0, lambda lab: lab.cut("n1")), (5, lambda lab: lab.heal("n1"))), period_s=8)
RING_LOST = once("ring lost", lambda lab: lab.node("n3").end_process("diskhbd", signal.SIGKILL), at_s=6)
CRASHES = Fault("crashes", ((5, lambda lab: lab.node("n3").end_process("diskhbd", signal.SIGKILL)),
                            (9, lambda lab: lab.start_diskhbd(lab.node("n3")))), period_s=9)
CUT_AND_LOSS = (("cut", "node 1 is cut off", CUT), ("loss", "node 1's port loses 10 %", loss(10)))

CARRIED = Goal(3, same_membership=True, pause_s=1, aim_s=0.2)
NO_HARM = Goal(5, above_control=True)
ONE_SPLIT = Goal(15, above_control=True)  # the first stall may also cost the token, and so a new membership
AVOIDED = replace(CARRIED, median_ms=20)
SIZE_LIMIT = Goal(6, all_stay=True, aim_s=1)

AS_INSTALLED = [
    Row("cut", "node 1 is cut off", CUT, CARRIED),
    Row("no-ring", "node 1 is cut off, and node 3 has no ring", CUT, NO_HARM, no_ring("n3")),
    Row("ring-lost", "node 1 is cut off, and node 3 loses its ring 6 s later", CUT, NO_HARM, RING_LOST),
    Row("stutter", "node 1 is cut off, and its storage stops for 9 s of every 14", CUT, NO_HARM, stutter("n1"), volume="nbd"),
    Row("stutter-other", "node 1 is cut off, and the storage of node 3 does so", CUT, NO_HARM, stutter("n3"), volume="nbd"),
    Row("stutter-short", "node 1 is cut off, and its storage stops for 4 s of every 6", CUT, NO_HARM, stutter("n1", 2, 6), volume="nbd"),
    Row("crashes", "node 1 is cut off, and diskhbd of node 3 is dead for 4 s of every 9", CUT, ONE_SPLIT, CRASHES),
    Row("slew", "node 1 is cut off, and its clock is slewed to run 8.33 % fast", CUT, CARRIED, slew=1),
    Row("slew-back", "node 1 is cut off, and its clock is slewed to run 8.33 % slow", CUT, CARRIED, slew=-1),
    *(Row(f"loss-{percent}", f"node 1's port loses {percent} % of the packets", loss(percent), AVOIDED) for percent in (5, 10, 30)),
    Row("loss-in", "it loses 10 % of the packets to node 1", loss(10, "in"), AVOIDED),
    Row("loss-out", "it loses 10 % of the packets from node 1", loss(10, "out"), AVOIDED),
    Row("large", "it drops packets above 1000 bytes; messages have 4000", LARGE, SIZE_LIMIT, message_bytes=4000),
    Row("flap", "it is down for 5 s of every 8", FLAP, CARRIED),
    Row("queue", "other traffic keeps its queue full", QUEUE, AVOIDED),
    Row("five-split", "five nodes are split 2 + 3, and node 5 has no ring", SPLIT, NO_HARM, no_ring("n5"), nodes=5, faulty=("n1", "n2")),
    Row("two-cut", "two nodes are cut apart", CUT, CARRIED, nodes=2, faulty=()),
    Row("two-stutter", "two nodes are cut apart, and the storage of node 2 stutters", CUT, NO_HARM, stutter("n2"), nodes=2, faulty=(), volume="nbd"),
    Row("two-loss", "two nodes lose 10 % of their packets", loss(10), AVOIDED, nodes=2, faulty=()),
]
TUNED = [replace(row, name=row.name + suffix, text=f"{row.text}; {text}", is_tuned=True, has_quorum_disk=has_disk)
         for suffix, text, has_disk in (("+tuned", "tuned", False), ("+disk", "tuned, with a quorum disk", True))
         for row in AS_INSTALLED]
AS_INSTALLED += [
    Row("drop", "node 1's port drops all, and keeps its carrier", once("drop", lambda lab: lab.drop("n1", "")), CARRIED),
    Row("loss-knet", "it loses 10 % of knet's packets, and no others",
        once("knet's loss", lambda lab: lab.drop("n1", "udp dport 5405 numgen random mod 100 < 10")), AVOIDED),
    Row("loss-busy", "it loses 10 %, and each node sends 900 messages of 1 KiB a second", loss(10), replace(CARRIED, aim_s=0.5),
        message_bytes=1024, rate=900),
    Row("large-start", "it has dropped large packets since before Corosync started", Fault("large from the start", ()), SIZE_LIMIT,
        message_bytes=4000, at_start=LARGE.steps[0][1]),
    Row("down", "node 1's interface is taken down", once("down", lambda lab: lab.node("n1").run(["ip", "link", "set", "eth0", "down"])), CARRIED),
    *(Row(f"{word}-{name}", f"{text}, among {word} nodes", fault, CARRIED, nodes=nodes)
      for word, nodes in (("five", 5), ("eight", 8)) for name, text, fault in CUT_AND_LOSS),
    *(Row(f"sixteen-{name}", f"{text}, among sixteen nodes; each sends 10 messages a second", fault, CARRIED, nodes=16, rate=10)
      for name, text, fault in CUT_AND_LOSS),
    *(Row(f"slow-{name}", f"{text}, and the volume has 120 IOPS", fault, Goal(math.inf, same_membership=True, pause_s=3), volume="slow")
      for name, text, fault in CUT_AND_LOSS),
]
ROWS = {row.name: row for row in AS_INSTALLED + TUNED}
