# SPDX-License-Identifier: BSD-3-Clause
"""Tries a story: plays it in a process of its own, asks the control about a suspicion, and shrinks a story that fails."""
import json
import os
import shutil
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import known
import rules
from story import describe

RUN = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../run")
PASSED, OWN, OVERLOADED, VIOLATED, BROKEN = "passed", "Corosync's own", "machine overloaded", "VIOLATED", "LAB FAILED"
KNOWN = "known failure"
LAW = (rules.TWO_VOTES, rules.MESSAGES, rules.NEVER_WORSE)
# What Corosync may also do without diskhb. Damage and two grants are not among these.
SUSPICIONS = (rules.STALE_QUORUM, rules.LOST_MESSAGES, rules.LOST_QUORUM, rules.NO_QUORUM, rules.STANDSTILL, rules.THROWN_OUT)
# The kinds within LAW that are times, which no cluster keeps on an overloaded machine.
TIMES = (rules.STALE_QUORUM, rules.STANDSTILL)
OVERLOAD_MOST_S = 10


def is_shared(violation, control):
    """Whether the same nodes of the control suffer the same kind of violation in the same act, and about as much."""
    if violation["kind"] not in SUSPICIONS:
        return False
    if violation["kind"] == rules.LOST_QUORUM:
        return any(act == violation["act"] and [node] == violation["nodes"] and since <= violation["after_s"] <= until
                   for act, node, since, until in control["without_quorum"])
    return any(all(each[key] == violation[key] for key in ("kind", "act", "nodes")) and violation["size"] <= 2 * each["size"]
               for each in control["violations"])


def unexplained(violations):
    """Those that the control does not share, and that are no known failure."""
    return [each for each in violations if not each["in_control"] and not each["known"]]


def is_breach(violation):
    return violation["rule"] in LAW and not (violation["overload"] and violation["kind"] in TIMES and violation["size"] <= OVERLOAD_MOST_S)


def verdict_of(violations, is_complete):
    if ours := unexplained(violations):
        return OVERLOADED if all(each["overload"] and not is_breach(each) for each in ours) else VIOLATED
    if not is_complete:
        return BROKEN
    return KNOWN if any(each["known"] for each in violations) else OWN


class Trials:
    """`daemons` is the build under test, as for StoryLab. `listed` are the known failures."""

    def __init__(self, daemons, listed):
        self.daemons, self.listed = daemons, listed
        self._children, self._lock, self._is_stopped = [], threading.Lock(), False

    def stop(self):
        """Ends all clusters, and starts no further one."""
        with self._lock:
            self._is_stopped = True
        for child in self._children:
            child.terminate()

    def play(self, story, folder, *options):
        """The result of play.py; None if it has none."""
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        (folder / "story.json").write_text(json.dumps(story, indent=1))
        with open(folder / "events.log", "w", encoding="utf-8") as log, self._lock:
            if self._is_stopped:
                return None
            print(*describe(story), sep="\n", file=log, flush=True)
            child = subprocess.Popen([RUN, "stories/play.py", folder, "--daemons", self.daemons, *options],
                                     stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
            self._children.append(child)
        return json.loads((folder / "result.json").read_text()) if child.wait() == 0 else None

    def judge(self, story, folder):
        """Returns the outcome, with a `verdict`. The folder remains unless the story has passed."""
        result = self.play(story, folder)
        if result is None:
            return {"seed": story["seed"], "verdict": BROKEN, "violations": [], "seen": [], "seconds": 0, "folder": str(folder)}
        violations = result["violations"]
        if not violations and result["is_complete"]:
            shutil.rmtree(folder)
            return {"seed": story["seed"], "verdict": PASSED, **result}
        control, is_complete = None, result["is_complete"]
        if any(each["kind"] in SUSPICIONS for each in violations):
            control = self.play({**story, "rests": result["rests"]}, folder / "control", "--control")
            is_complete = is_complete and control is not None and control["is_complete"]
        for each in violations:
            each["in_control"] = control is not None and is_shared(each, control)
            each["known"] = None if each["in_control"] else known.find(self.listed, each["kind"], each["acts"])
        outcome = {"seed": story["seed"], "verdict": verdict_of(violations, is_complete), **result, "folder": str(folder)}
        (folder / "result.json").write_text(json.dumps(outcome, indent=1))
        return outcome

    def shrink(self, story, outcome, folder, jobs, say):
        """Drops events while the story still violates the same rule; the shortest one is left in folder/shrunk."""
        rule = unexplained(outcome["violations"])[0]["rule"]
        kept = story["events"][:1] if story["cluster"]["installed"] else []  # its set-up

        def fails(numbered):
            place = folder / f"try-{numbered[0]}"
            found = self.judge({**story, "events": kept + numbered[1]}, place)
            return found["verdict"] == VIOLATED and any(each["rule"] == rule for each in unexplained(found["violations"])) and place

        def first_failing(candidates):
            with ThreadPoolExecutor(jobs) as pool:
                places = list(pool.map(fails, enumerate(candidates)))
            found = next((each for each in zip(candidates, places) if each[1]), None)
            if found:
                shutil.rmtree(folder / "shrunk", ignore_errors=True)
                found[1].rename(folder / "shrunk")
                say(f"still fails with {len(found[0])} events")
            for number in range(len(candidates)):
                shutil.rmtree(folder / f"try-{number}", ignore_errors=True)
            return found and found[0]
        return {**story, "events": kept + shrunk(story["events"][len(kept):], first_failing, jobs)}


def shrunk(events, first_failing, jobs):
    """Drops ever smaller pieces, from the end. first_failing(lists) returns one of the lists that fails, or None."""
    size = len(events)
    while size > 1:
        size, end = (size + 1) // 2, len(events)
        while end > 0 and len(events) > size:
            ends = range(end, 0, -size)[:jobs]
            candidates = [events[:max(0, each - size)] + events[each:] for each in ends]
            found = first_failing(candidates)
            events, end = found or events, ends[candidates.index(found) if found else -1] - size
    return events
