# SPDX-License-Identifier: BSD-3-Clause
"""Plays situations with diskhb as the README sets it up and without, and prints for each whether its clients are better off,
the same, or worse. tests/lab/situations/README.md has the keys and the rules. Needs a build (tests/build release; DISKHB_BUILD
names another), and root for real clusters.

    tests/situations --simulate                       the fixed set in the simulator
    tests/situations --simulate --seed 1 --count 1000 drawn lines; with --fixed, besides the fixed set
    tests/situations                                  the short campaign on real clusters, compared with the simulator
    tests/situations cable 'host=nm fault=switch'     a fixed line, and one of your own, on real clusters
    tests/situations --release                        planned work, crashes and real services

Exit code: 0 if no line is worse but by a known failure, and each keeps the lead that its key `must` names, is told rightly and agrees
with the simulator; 99 after a breach of the law; 1 if a line fails otherwise, or cannot be played; 2 for wrong arguments;
77 without root; 130 if it is interrupted before any of that.
"""
import argparse
import collections
import dataclasses
import functools
import json
import multiprocessing
import os
import shutil
import signal
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor, as_completed

import known_harms
import simulator
from drawing import draw
from fault_lab import unpack_release
from hosts import HOSTS
from judgement import Harm
from lab import SOURCE
from lines import Line, compare, judged, shrunk, simulated
from players import Players, cannot_play
from report import Report, complaints, exit_code, row
from sandbox import LabError
from situation import DATABASES, fixed, parse
from situation_lab import NEED_NBD
from table import print_table

PAF = "/usr/lib/ocf/resource.d/heartbeat/pgsqlms"
SHOWN_DRAWN_MOST, SHRUNK_MOST = 50, 10
ONLY_REAL = ("release", "compare", "resume", "programs", "new_controls")


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tests/situations", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("lines", nargs="*", metavar="LINE", help="a name from --list --fixed, or KEY=VALUE words in quotes")
    parser.add_argument("--list", action="store_true", help="show the lines, and run nothing")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument("--simulate", action="store_true", help="play in the simulator, and shrink what fails")
    parser.add_argument("--trace", action="store_true", help="with --simulate: print what happens in each run")
    parser.add_argument("--seed", type=int, metavar="N", help="draw the lines of the seeds from N on")
    parser.add_argument("--count", type=int, metavar="N", help="how many lines to draw (default: 1)")
    parser.add_argument("--fixed", action="store_true", help="add each fixed line that can be played to those that are named or drawn")
    parser.add_argument("--release", action="store_true", help="add the fixed lines that need the real Pacemaker or real services")
    parser.add_argument("--compare", action="store_true", help="require the simulator to agree with the real runs (default without lines)")
    parser.add_argument("--resume", action="store_true", help="also take the kept results of these programs, and judge them again")
    parser.add_argument("--programs", choices=("0.7.0", "none"), help="judge that release; `none` judges a second control")
    parser.add_argument("--new-controls", action="store_true", help="play the controls again, although their results are kept")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)), metavar="N", help="clusters or simulators side by side (default: one for each processor)")
    arguments = parser.parse_args()
    if arguments.count is not None and (arguments.seed is None or arguments.count < 1):
        parser.error(f"--count {arguments.count} needs --seed, and must be at least 1")
    if (arguments.seed or 0) < 0:
        parser.error(f"--seed {arguments.seed} is negative; seeds begin at 0")
    if arguments.jobs < 1:
        parser.error(f"--jobs {arguments.jobs} would run nothing; give at least 1")
    if arguments.simulate and (wrong := next((name for name in ONLY_REAL if getattr(arguments, name)), None)):
        parser.error(f"--{wrong.replace('_', '-')} concerns real clusters; leave out that or --simulate")
    if arguments.trace and not arguments.simulate:
        parser.error("--trace needs --simulate; a real run has its logs")
    if arguments.compare and arguments.programs:
        parser.error("the simulator has only the programs of this build; leave out --compare or --programs")
    try:
        choose(arguments)
    except ValueError as error:
        parser.error(str(error))
    return arguments


def choose(arguments):
    """Sets `situations`, the `seeds` of further ones, and the known failures that are `listed`."""
    every, arguments.listed = fixed(), known_harms.entries()
    for word in arguments.lines:
        if "=" not in word and word not in every:
            raise ValueError(f"there is no line '{word}'; --list --fixed shows them")
        name = word.split()[0] if word.strip() else word
        if name != word and name in every and "fault=" not in word and every[name].fault != parse("").fault:
            raise ValueError(f"'{word}': keys do not add to the fixed line {name}; copy its keys from --list --fixed")
    found = [every.get(word) or parse(word if "=" not in word.split()[0] else f"typed-{number} {word}") for number, word in enumerate(arguments.lines, 1)]
    arguments.seeds = range(arguments.seed, arguments.seed + (arguments.count or 1)) if arguments.seed is not None else ()
    arguments.shows_drawn = len(arguments.seeds) <= SHOWN_DRAWN_MOST
    is_default = not (found or arguments.seeds or arguments.fixed or arguments.release)
    arguments.fixed |= is_default and arguments.simulate
    if arguments.fixed:
        found += filter(simulator.is_modelled if arguments.simulate else lambda each: arguments.list or not cannot_play(each), every.values())
    elif is_default:
        found, arguments.compare = list(fixed("short").values()), not arguments.programs
    if arguments.release:
        found += fixed("release").values()
    if arguments.list or not arguments.simulate:
        found, arguments.seeds = [*found, *map(draw, arguments.seeds)], ()
    arguments.situations = found = list(dict.fromkeys(found))
    if twice := [name for name, count in collections.Counter(each.name for each in found).items() if count > 1]:
        raise ValueError(f"two lines have the name '{twice[0]}', and would overwrite each other's logs")
    for each in found if not (arguments.list or arguments.simulate) else ():
        if reason := cannot_play(each):
            raise ValueError(f"no real cluster can play '{each.name} {each}': {reason}; add --simulate")


@functools.cache
def _own_simulator():
    return simulator.Simulator()


def _simulate_one(listed, is_traced, item):
    """Of a situation, or of a seed."""
    return simulated(_own_simulator(), draw(item) if isinstance(item, int) else item, listed, is_traced)


def is_needed(player, entry, listed):
    """The simulator has no rows, so it cannot tell for those."""
    return set(entry.harms) == {Harm.ROWS} or entry.name in simulated(player, entry.example, listed).known


def simulate(arguments, report):
    play_one = functools.partial(_simulate_one, arguments.listed, arguments.trace)
    with multiprocessing.Pool(arguments.jobs, signal.signal, (signal.SIGTERM, signal.SIG_DFL)) as pool:
        for items in (arguments.situations, arguments.seeds):
            for line in pool.imap(play_one, items, chunksize=20):
                # A line that is asked for must not pass by being refused.
                line.failure = line.failure or line.refusal
                report.add(line, is_drawn=items is arguments.seeds)
    with simulator.Simulator() as player:
        for line in [each for each in report.lines if each.findings or each.failure and not each.refusal][:SHRUNK_MOST]:
            line.shrunk = str(shrunk(player, line, arguments.listed))
        report.unneeded = [each.name for each in arguments.listed if arguments.fixed and not is_needed(player, each, arguments.listed)]


def install_programs(situations):
    needed = {program for each in situations for program in (*HOSTS[each.host].needs, *["corosync-qnetd", "corosync-qdevice"] * each.has_qnetd)}
    basic = ("pacemakerd", "nft", *["nbdkit"] * any(each.has(*NEED_NBD) for each in situations))
    sessions = ["nginx", "pg_ctlcluster"] * any(each.clients == "sessions" for each in situations)
    servers = ["apache2"] * any(each.services == "apache" for each in situations) + [PAF, "pg_ctlcluster"] * any(each.services in DATABASES for each in situations)
    for option, programs in (("--quick", basic), ("--situations", needed), ("--sessions", sessions), ("--servers", servers)):
        if not all(map(shutil.which, programs)):
            subprocess.run([f"{SOURCE}/tests/install-packages", option], stdout=sys.stderr, check=True)


def length_s(situation):
    """Roughly by how much a line takes longer than the shortest."""
    if situation.is_planned:
        return situation.seconds + 25 * ((situation.next == "failover") + (situation.node == "active") + (situation.fault == "rolling-reboot"))
    return situation.seconds + situation.late + 30 * (situation.services != "quick") + 40 * situation.has_qnetd + 2 * situation.detection_s


def play(arguments, root, report):
    """Adds each line as soon as it is judged. The long ones begin first, so that the last do not run alone."""
    is_release = arguments.programs not in (None, "none")
    if is_release:
        unpack_release(arguments.programs, root)

    def await_line(situation, ours, control):
        try:
            return judged(situation, ours.result(), control.result(), lambda second: players.control(second, f"{situation.name}-control-2").result(), arguments.listed)
        except LabError as error:
            return Line(situation, failure=str(error))

    with (ThreadPoolExecutor(len(arguments.situations)) as judges, simulator.Simulator() as player,
          Players(arguments.jobs, not arguments.new_controls, arguments.resume, root if is_release else None) as players):
        play_ours = players.control_again if arguments.programs == "none" else players.ours
        futures = [judges.submit(await_line, each, play_ours(each), players.control(each.without_diskhb(), f"{each.name}-control"))
                   for each in sorted(arguments.situations, key=length_s, reverse=True)]
        for future in as_completed(futures):
            if (line := future.result()).verdict and arguments.compare:
                compare(player, line)
            report.add(line)
            print(f"({len(report.lines)} of {len(futures)})", " | ".join(filter(None, row(line))), file=sys.stderr)
            print("".join(f"    {text}\n" for text in complaints(line)), end="", file=sys.stderr, flush=True)


def play_really(arguments, report):
    install_programs(arguments.situations)
    try:
        with tempfile.TemporaryDirectory(dir="/var/tmp") as root:
            play(arguments, root, report)
    finally:
        report.lines.sort(key=lambda each: arguments.situations.index(each.situation))


def main():
    arguments = parse_arguments()
    if arguments.list:
        if arguments.json:
            print(json.dumps({"lines": list(map(dataclasses.asdict, arguments.situations))}, indent=1))
        else:
            print_table([[each.name, str(each)] for each in arguments.situations])
        return 0
    if os.geteuid() != 0 and not arguments.simulate:
        print("tests/situations needs root, because it makes namespaces; run it with sudo, or add --simulate", file=sys.stderr)
        return 77
    if (arguments.simulate or arguments.compare) and not os.access(simulator.program(), os.X_OK):
        print(f"tests/situations: there is no {simulator.program()}; run `tests/build release situation_sim`", file=sys.stderr)
        return 1
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    report, is_interrupted = Report(arguments), False
    try:
        (simulate if arguments.simulate else play_really)(arguments, report)
    except subprocess.CalledProcessError as error:
        print(f"tests/situations: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        is_interrupted = True
        print(f"tests/situations: interrupted after {report.verdicts.total()} lines" + "; --resume goes on from here" * (not arguments.simulate), file=sys.stderr)
    if arguments.json:
        report.print_json()
    else:
        report.print_text(arguments.listed)
    sys.stdout.flush()
    return exit_code(report.lines) or int(bool(report.unneeded)) or 130 * is_interrupted
