# SPDX-License-Identifier: BSD-3-Clause
"""The record of a run, which a real cluster and the simulator both give."""
import math
from dataclasses import dataclass, field

DEAD = "the dead node"  # in `fenced`, one that was off already


@dataclass(frozen=True)
class Phase:
    """What has happened in one part of a run. Times are seconds since its begin."""
    outages: dict = field(default_factory=dict)  # by client: (begin, end). Empty if this part was not played
    scattered_s: dict = field(default_factory=dict)  # by client: the time of the connections that were lost outside these
    down: list = field(default_factory=list)  # the clients without service at the end
    between: dict = field(default_factory=dict)  # by network: (begin, end, share) of what a connection of n1 and n2 loses; only simulated
    absences: list = field(default_factory=list)  # (begin, end) while one of these two is off or frozen
    fenced: list = field(default_factory=list)  # a name for each time
    asked_s: dict = field(default_factory=dict)  # by node: when it asked for the first of these, or else when that was done
    parted_s: dict = field(default_factory=dict)  # by node: when its Corosync first gave another up, if it did
    places: dict = field(default_factory=dict)  # by service: the nodes on which it has been
    twice_s: dict = field(default_factory=dict)  # by service: for how long it was on two nodes, if it was
    left_twice: list = field(default_factory=list)  # the services that are on two nodes at the end
    stuck: list = field(default_factory=list)  # what needs an administrator at the end
    amiss: list = field(default_factory=list)  # why the cluster is not whole at the end
    protected: list = field(default_factory=list)  # (time, a client without service)
    stall: str = ""
    has_carried: bool = False  # the ring has carried a split
    forecast: dict = field(default_factory=dict)  # by fault of the table "What happens if": whether nothing moves, and why
    sessions: dict = field(default_factory=dict)  # by program: the longest pause, or None if it has broken
    lost_rows: int = 0  # that were confirmed to a client, and that the primary lacks at the end
    # From the logs of planned work and crashes
    errors: list = field(default_factory=list)  # of diskhb
    failed_actions: list = field(default_factory=list)  # of its agents, also degraded ones
    interruptions: list = field(default_factory=list)  # of transitions, by diskhb
    alerts: list = field(default_factory=list)
    fencing_reasons: list = field(default_factory=list)

    def unserved_s(self, client, until=math.inf):
        return self.scattered_s.get(client, 0) + sum(min(end, until) - min(begin, until) for begin, end in self.outages.get(client, ()))

    def unconnected_s(self, network, absences):
        """Outside these, which may overlap."""
        total_s = 0
        for begin, end, share in self.between.get(network, ()):
            for gone, back in (*sorted(absences), (math.inf, math.inf)):
                total_s += share * max(0, min(end, gone) - begin)
                begin = max(begin, back)
        return total_s

    def longest_s(self):
        return max(map(self.unserved_s, self.outages), default=0)

    def broken(self):
        return {name for name, pause_s in self.sessions.items() if pause_s is None}

    def moved(self):
        return {service for service, places in self.places.items() if len(places) > 1}

    def loser(self):
        """The node that was fenced first, or None."""
        return next(iter(self.fenced), None)


@dataclass(frozen=True)
class Story:
    """What diskhb has told."""
    began_at: float  # the fault, in time.time()
    interfaces: list  # of the faulty node on the faulty network
    first_lines: list  # of the status during the fault
    histories: dict  # after the "repair" and the "failover": by node, the JSON of `diskhb history`


@dataclass(frozen=True)
class Run:
    fault: Phase  # with its repair
    failover: Phase = Phase()  # afterwards, the active node dies
    before: Phase = Phase()  # the set-up, and what follows it
    status_before: str | None = None  # the worst of all nodes; None without diskhb
    status_after: str | None = None  # the repair
    logs: str = ""
    story: Story | None = None  # None without diskhb
    is_real: bool = True  # otherwise it is simulated, and has only the fault
    trace: list = field(default_factory=list)  # of the simulator, if it was asked for one

    @classmethod
    def from_json(cls, data):
        story = data.get("story") and Story(**data["story"])
        return cls(**{**data, "story": story, **{name: Phase(**data[name]) for name in ("before", "fault", "failover")}})


def is_protected(status):
    return status.startswith("protected")
