# SPDX-License-Identifier: BSD-3-Clause
"""The part of tests/faults that plays stories: its options, the clusters side by side, and the summary."""
import collections
import itertools
import json
import os
import pathlib
import random
import sys
import time
from concurrent.futures import FIRST_COMPLETED, ThreadPoolExecutor, wait

import known
import law
from fault_lab import build_reference, reference_build
from scenario import LOGS
from story import KINDS, describe, draw
from story_file import story_of
from trial import BROKEN, OVERLOADED, PASSED, VIOLATED, Trials, is_breach, unexplained

# Clusters need the processors most while they start.
START_APART_S = 4


def add_arguments(parser):
    group = parser.add_argument_group("stories", "Random faults in random clusters, judged by tests/lab/stories/rules.py.")
    group.add_argument("--seed", type=int, metavar="N", help="the first seed; each scenario takes the next (default: a random one)")
    group.add_argument("--scenarios", type=int, metavar="N", help="how many (default: 1, or as many as fit into --minutes)")
    group.add_argument("--minutes", type=float, metavar="N", help="begin no scenario after this time")
    group.add_argument("--replay", type=pathlib.Path, metavar="DIR", help="play the story of a failure's folder, or a story's file, again")
    group.add_argument("--shrink", action="store_true", help="drop events of a story that fails while it still fails")
    group.add_argument("--daemons", default="", metavar="BUILD", help="test the programs in BUILD/bin")


def is_wanted(arguments):
    return arguments.shrink or arguments.daemons or any(each is not None for each in (arguments.seed, arguments.scenarios, arguments.minutes, arguments.replay))


def stories_of(parser, arguments):
    """The stories that the arguments ask for; without an end for --minutes alone."""
    if arguments.rows:
        parser.error(f"the row '{arguments.rows[0]}' and the options for stories exclude each other; run them one after the other")
    for name in ("scenarios", "minutes"):
        if (value := getattr(arguments, name)) is not None and not value > 0:
            parser.error(f"--{name} {value:g} runs nothing; use more than 0")
    if arguments.daemons:
        arguments.daemons = os.path.abspath(arguments.daemons)
        if not os.access(os.path.join(arguments.daemons, "bin/diskhbd"), os.X_OK):
            parser.error(f"--daemons {arguments.daemons} has no bin/diskhbd; name a build folder")
    count = arguments.scenarios or (None if arguments.minutes and not arguments.list else 1)
    if not arguments.replay:
        first = random.randrange(10 ** 6, 10 ** 9) if arguments.seed is None else arguments.seed
        return map(draw, itertools.islice(itertools.count(first), count))
    if arguments.seed is not None:
        parser.error("--replay and --seed both name a story; use one of them")
    path = arguments.replay / "story.json" if arguments.replay.is_dir() else arguments.replay
    try:
        story = story_of(path.read_text())
    except (OSError, ValueError) as error:
        parser.error(f"{path} is no story ({error}); name the folder that a failure has printed")
    return itertools.islice(itertools.repeat(story), count)


def say(text):
    print(text, file=sys.stderr, flush=True)


def show(outcome):
    say(f"seed {outcome['seed']}: {outcome['verdict']} ({outcome['seconds']:.0f} s, {len(outcome['seen'])} events seen)")
    for each in (unexplained(outcome["violations"]) or outcome["violations"])[:6]:
        remark = " (also without diskhb)" if each["in_control"] else " (known)" if each["known"] else ""
        say(f"  {each['rule']}{remark}: {each['text']}")
    if outcome["verdict"] == OVERLOADED:
        say(f"  {next(each['overload'] for each in outcome['violations'] if each['overload'])}; try fewer --jobs")
    if outcome["verdict"] != PASSED:
        say(f"  see {outcome['folder']}/events.log")


def new_folder(seed):
    """No run overwrites the evidence of another."""
    for number in itertools.count(1):
        folder = pathlib.Path(LOGS, f"story-{seed}" + f".{number}" * (number > 1))
        try:
            folder.mkdir(parents=True)
            return folder
        except FileExistsError:
            continue


def jobs_of(*stories):
    """The kernel gives each story the same share of the processors, and a heavy one needs more."""
    return sum(1 + story["cluster"]["heavy"] for story in stories)


def lacks_programs(story):
    return bool(story["cluster"]["old"]) and not reference_build()


def play_all(trials, stories, jobs, minutes=None):
    """Yields each story with its outcome, as it ends."""
    deadline, running = time.monotonic() + 60 * (minutes or float("inf")), {}
    with ThreadPoolExecutor(jobs) as pool:
        try:
            story, may_build = next(stories, None), True
            while True:
                begins = story and time.monotonic() < deadline and (not running or jobs_of(story, *running.values()) <= jobs)
                if begins and may_build and lacks_programs(story):
                    begins = not running  # a build would starve them
                    if begins:
                        say(f"seed {story['seed']} needs the programs of the release; building them once, which takes some minutes")
                        began, may_build = time.monotonic(), False
                        build_reference()
                        deadline += time.monotonic() - began
                if begins:
                    running[pool.submit(trials.judge, story, new_folder(story["seed"]))] = story
                    story = next(stories, None)
                if not running:
                    return
                for future in wait(running, START_APART_S if begins else None, FIRST_COMPLETED).done:
                    show(future.result())
                    yield running.pop(future), future.result()
        finally:
            if running:
                trials.stop()


def summary(outcomes):
    seen = collections.Counter(kind for each in outcomes for kind in each["seen"])
    failures = collections.defaultdict(list)
    for outcome in outcomes:
        for failure in sorted({each["known"] for each in outcome["violations"] if each["known"]}):
            failures[failure].append(outcome["seed"])
    return {"verdicts": dict(collections.Counter(each["verdict"] for each in outcomes)), "events_seen": {kind: seen[kind] for kind in KINDS},
            "known_failures": failures, "scenarios": outcomes}


def print_summary(total):
    outcomes = total["scenarios"]
    print(f"{len(outcomes)} scenarios, {sum(each['seconds'] for each in outcomes) / max(1, len(outcomes)):.0f} s each: "
          + ", ".join(f"{count} {verdict}" for verdict, count in total["verdicts"].items()))
    print("events whose effect was seen: " + ", ".join(f"{kind} {count}" for kind, count in total["events_seen"].items()))
    for each in outcomes:
        if each["verdict"] != PASSED:
            print(f"seed {each['seed']}: {each['verdict']}: tests/faults --replay {each['folder']}")
            print("".join(f"{line}\n" for line in describe(each["shrunk"])) if "shrunk" in each else "", end="")
    for failure, seeds in total["known_failures"].items():
        print(f"{known.MARK}{failure} Seeds: {', '.join(map(str, seeds))}")


def list_stories(stories, as_json):
    print(json.dumps({"stories": list(stories)}, indent=1) if as_json else "\n".join(line for story in stories for line in describe(story)))
    return 0


def run(stories, arguments):
    """Returns the exit code."""
    trials, played = Trials(arguments.daemons, arguments.known), []
    try:
        for each in play_all(trials, stories, arguments.jobs, arguments.minutes):
            played.append(each)
        for story, outcome in played if arguments.shrink else ():
            if outcome["verdict"] == VIOLATED:
                say(f"seed {story['seed']}: shrinking {len(story['events'])} events")
                outcome["shrunk"] = trials.shrink(story, outcome, pathlib.Path(outcome["folder"]), arguments.jobs, say)
    finally:  # also after an interruption, which may come after hours
        trials.stop()
        total = summary([outcome for _, outcome in played])
        if arguments.json:
            print(json.dumps(total, indent=1))
        else:
            print_summary(total)
    breaches = [each["text"] for outcome in total["scenarios"] for each in unexplained(outcome["violations"]) if is_breach(each)]
    if breaches:
        say(f"\n{law.MARK}{breaches[0]}")
        return law.EXIT_CODE
    return int(not {VIOLATED, OVERLOADED, BROKEN}.isdisjoint(total["verdicts"]))
