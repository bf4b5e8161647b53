# SPDX-License-Identifier: BSD-3-Clause
"""Tries a story: plays it in a process of its own, asks the control about a suspicion, and shrinks a story that fails."""
import json
import os
import shutil
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import rules
from story import describe

RUN = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../run")
PASSED, OWN, OVERLOADED, VIOLATED, BROKEN = "passed", "Corosync's own", "machine overloaded", "VIOLATED", "LAB FAILED"
LAW = (rules.TWO_VOTES, rules.MESSAGES)
# What Corosync may also do without diskhb. Without a ring, "better" applies only while the network is healthy.
SUSPICIONS = (rules.NEVER_WORSE, rules.MESSAGES, rules.BETTER)


class Trials:
    """`daemons` is the build under test, as for StoryLab."""

    def __init__(self, daemons=""):
        self.daemons = daemons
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
        if not violations:
            shutil.rmtree(folder)
            return {"seed": story["seed"], "verdict": PASSED, **result}
        if any(each["rule"] in SUSPICIONS for each in violations):
            control = self.play({**story, "rests": result["rests"]}, folder / "control", "--control")
            shared = {(each["rule"], each["act"]) for each in control["violations"] if each["rule"] in SUSPICIONS} if control else ()
            violations = [{**each, "in_control": (each["rule"], each["act"]) in shared} for each in violations]
        ours = [each for each in violations if not each.get("in_control")]
        verdict = OWN if not ours else OVERLOADED if all(each["overload"] and each["rule"] not in LAW for each in ours) else VIOLATED
        outcome = {"seed": story["seed"], "verdict": verdict, **result, "violations": violations, "folder": str(folder)}
        (folder / "result.json").write_text(json.dumps(outcome, indent=1))
        return outcome

    def shrink(self, story, outcome, folder, jobs, say):
        """Drops events while the story still violates the same rule; the shortest one is left in folder/shrunk."""
        rule = next(each["rule"] for each in outcome["violations"] if not each.get("in_control"))

        def fails(numbered):
            place = folder / f"try-{numbered[0]}"
            found = self.judge({**story, "events": numbered[1]}, place)
            return found["verdict"] == VIOLATED and any(each["rule"] == rule and not each.get("in_control") for each in found["violations"]) and place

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
        return {**story, "events": shrunk(story["events"], first_failing, jobs)}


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
