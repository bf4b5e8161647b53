# SPDX-License-Identifier: BSD-3-Clause
"""The stories can fail: they find each fault of planted/ in one of the first 60 seeds.

    test_planted.py [--check | --build] [NAME...]     --check: only whether each still applies; --build: only build

The files are those of tests/mutants. `finder` is the program with the fault and the seed that is tried first;
`shows` matches the rule that must be violated. The programs are built from DISKHB_BUILD, a folder of Ninja.
"""
import argparse
import os
import pathlib
import re
import runpy
import shutil
import signal
import sys

import known
from campaign import play_all
from lab import SOURCE, build_dir
from story import draw
from trial import VIOLATED, Trials, unexplained

SEEDS = range(1, 61)
PROGRAMS = ("diskhb", "diskhbd", "diskhb-quorumd")
MUTANTS = runpy.run_path(os.path.join(SOURCE, "tests/mutants/run"))


def plant(mutant):
    """Returns a folder with the programs, of which one has the fault. It is optimized little, to build sooner."""
    build, program = MUTANTS["Build"](build_dir(), ["-Og"]), mutant.fields["finder"].split()[0]
    work = build.folder / "tests/lab/planted" / mutant.name
    faulty = build.variant(mutant, f"bin/{program}", work)
    (work / "bin").mkdir()
    for name in PROGRAMS:
        if name == program:
            faulty.rename(work / "bin" / name)
        else:
            (work / "bin" / name).symlink_to(build.folder / "bin" / name)
    return work


def finding(mutant, programs):
    """The first outcome that shows the fault, or None."""
    first = int(mutant.fields["finder"].split()[1])
    for seeds, jobs in (([first], 1), ([seed for seed in SEEDS if seed != first], len(os.sched_getaffinity(0)))):
        for _, outcome in play_all(Trials(str(programs), known.failures()), map(draw, seeds), jobs):
            if outcome["verdict"] == VIOLATED and any(re.fullmatch(mutant.fields["shows"], each["rule"]) for each in unexplained(outcome["violations"])):
                shutil.rmtree(outcome["folder"])
                return outcome
    return None


def main():
    mutants = {path.stem: MUTANTS["Mutant"](path) for path in sorted(pathlib.Path(__file__).with_name("planted").glob("*.mutant"))}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--check", action="store_true")
    parser.add_argument("--build", action="store_true")
    parser.add_argument("names", nargs="*", metavar="NAME")
    how = parser.parse_args()
    if unknown := set(how.names) - set(mutants):
        parser.error(f"there is no planted fault {sorted(unknown)}; there are {', '.join(mutants)}")
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    missed = []
    for name in how.names or mutants:
        mutants[name].mutated()
        if how.check or how.build:
            print(f"{name}: {plant(mutants[name]) if how.build else 'applies'}", flush=True)
        elif outcome := finding(mutants[name], plant(mutants[name])):
            print(f"{name}: found by seed {outcome['seed']}", flush=True)
        else:
            print(f"{name}: NOT FOUND in {len(SEEDS)} scenarios", flush=True)
            missed.append(name)
    return int(bool(missed))


sys.exit(main())
