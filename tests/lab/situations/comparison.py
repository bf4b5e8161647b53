# SPDX-License-Identifier: BSD-3-Clause
"""Plays situations on real Pacemaker clusters, with diskhb as the README sets it up and without, and prints for each
whether its clients are better off, the same, or worse. tests/lab/situations/README.md has the keys and the rules.
Needs root and a build (tests/build release; DISKHB_BUILD names another).

    tests/situations                                  the fixed set, which takes over an hour on two processors
    tests/situations cable 'host=nm fault=switch'     one of its lines, and one of your own
    tests/situations --planned                        its planned work and its crashes
    tests/situations --seed 1 --count 30              drawn lines; with --fixed, besides the fixed set

Exit code: 0 if no line is worse, and each keeps the lead that its key `must` names and is told rightly; 99 after a breach of the law;
1 if a line fails otherwise, or cannot be played; 2 for wrong arguments; 77 without root; 130 if it is interrupted before any of that.
"""
import argparse
import collections
import dataclasses
import json
import os
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor, as_completed

import law
from fault_lab import unpack_release
from hosts import HOSTS
from judgement import Verdict, counterpart, judge, lost_lead, second_control
from lab import SOURCE, build_dir
from players import Players
from sandbox import LabError
from sensors import HOST_FAULTS
from situation import DATABASES, draw, fixed, parse
from story_judgement import untold
from table import print_table

PAF = "/usr/lib/ocf/resource.d/heartbeat/pgsqlms"


@dataclasses.dataclass
class Line:
    situation: object
    ours: object = None
    controls: list = dataclasses.field(default_factory=list)
    verdict: Verdict | None = None  # None if a cluster has failed
    findings: list = dataclasses.field(default_factory=list)
    gains: list = dataclasses.field(default_factory=list)
    untold: list = dataclasses.field(default_factory=list)  # in what the status or the history is wrong
    failure: str = ""

    @property
    def lost_lead(self):
        return self.verdict and lost_lead(self.situation, self.ours, self.verdict, self.gains)

    def breaches(self):
        return [each.text for each in self.findings if each.is_breach]


def parse_arguments():
    parser = argparse.ArgumentParser(prog="tests/situations", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("lines", nargs="*", metavar="LINE", help="a name from --list, or KEY=VALUE words in quotes")
    parser.add_argument("--list", action="store_true", help="show the lines, and run nothing")
    parser.add_argument("--json", action="store_true", help="print JSON instead of a table")
    parser.add_argument("--seed", type=int, metavar="N", help="draw the lines of the seeds from N on")
    parser.add_argument("--count", type=int, metavar="N", help="how many lines to draw (default: 1)")
    parser.add_argument("--fixed", action="store_true", help="add the fixed set to the lines that are named or drawn")
    parser.add_argument("--planned", action="store_true", help="add only the planned work and the crashes of the fixed set")
    parser.add_argument("--resume", action="store_true", help="also take the kept results of these programs, and judge them again")
    parser.add_argument("--programs", choices=("0.6.0", "none"), help="judge that release; `none` judges a second control")
    parser.add_argument("--new-controls", action="store_true", help="play the controls again, although their results are kept")
    parser.add_argument("--busy", action="store_true", help="other tests share the machine: a time that is barely missed is SLOW, and fails nothing")
    parser.add_argument("--jobs", type=int, default=3 * len(os.sched_getaffinity(0)), metavar="N", help="clusters side by side (default: 3 for each processor)")
    arguments = parser.parse_args()
    if arguments.count is not None and (arguments.seed is None or arguments.count < 1):
        parser.error(f"--count {arguments.count} needs --seed, and must be at least 1")
    if arguments.jobs < 1:
        parser.error(f"--jobs {arguments.jobs} would run nothing; give at least 1")
    try:
        arguments.situations = chosen(arguments)
    except ValueError as error:
        parser.error(str(error))
    return arguments


def chosen(arguments):
    known = fixed()
    for word in arguments.lines:
        if "=" not in word and word not in known:
            raise ValueError(f"there is no line '{word}'; --list shows them")
    found = [known.get(word) or parse(word if "=" not in word.split()[0] else f"typed-{number} {word}") for number, word in enumerate(arguments.lines, 1)]
    if arguments.seed is not None:
        found += map(draw, range(arguments.seed, arguments.seed + (arguments.count or 1)))
    found += (each for each in known.values() if arguments.planned and each.is_planned)
    found = list(dict.fromkeys([*(known.values() if arguments.fixed or not found else ()), *found]))
    if twice := [name for name, count in collections.Counter(each.name for each in found).items() if count > 1]:
        raise ValueError(f"two lines have the name '{twice[0]}', and would overwrite each other's logs")
    return found


def install_programs(situations):
    needed = {program for each in situations for program in (*HOSTS[each.host].needs, *["corosync-qnetd", "corosync-qdevice"] * each.has_qnetd)}
    basic = ("pacemakerd", "nft", *["nbdkit"] * any("lun" in each.fault + each.then for each in situations))
    sessions = ["nginx", "pg_ctlcluster"] * any(each.clients == "sessions" for each in situations)
    servers = ["apache2"] * any(each.services == "apache" for each in situations) + [PAF, "pg_ctlcluster"] * any(each.services in DATABASES for each in situations)
    for option, programs in (("--quick", basic), ("--situations", needed), ("--sessions", sessions), ("--servers", servers)):
        if not all(map(shutil.which, programs)):
            subprocess.run([f"{SOURCE}/tests/install-packages", option], stdout=sys.stderr, check=True)
    if any(each.sensor in ("stale", "blind") for each in situations) and not os.path.exists(os.path.join(build_dir(), HOST_FAULTS)):
        subprocess.run(["cmake", "--build", build_dir(), "--target", "host_faults"], stdout=sys.stderr, check=True)


def length_s(situation):
    """Roughly by how much a line takes longer than the shortest."""
    if situation.is_planned:
        return situation.seconds + 25 * ((situation.next == "failover") + (situation.node == "active") + (situation.fault == "rolling-reboot"))
    stops_s = min(situation.stops_s, 40) * (situation.services != "hanging")
    return situation.seconds + situation.late + stops_s + 30 * (situation.services == "several") + 40 * situation.has_qnetd + 2 * situation.detection_s


def play(arguments, root, lines):
    """Adds each line as soon as it is judged. The long ones begin first, so that the last do not run alone."""
    is_release = arguments.programs not in (None, "none")
    if is_release:
        unpack_release(arguments.programs, root)
    with (ThreadPoolExecutor(len(arguments.situations)) as judges,
          Players(arguments.jobs, not arguments.new_controls, arguments.resume, root if is_release else None) as players):
        play_ours = players.control_again if arguments.programs == "none" else players.ours
        futures = [judges.submit(judged, players, each, play_ours(each), players.control(each.without_diskhb(), f"{each.name}-control"))
                   for each in sorted(arguments.situations, key=length_s, reverse=True)]
        for future in as_completed(futures):
            lines.append(line := future.result())
            print(f"({len(lines)} of {len(futures)})", " | ".join(filter(None, row(line))), file=sys.stderr)
            print("".join(f"    {text}\n" for text in complaints(line)), end="", file=sys.stderr, flush=True)


def judged(players, situation, ours, control):
    try:
        line = Line(situation, ours.result(), [control.result()])
        if second := second_control(situation, line.ours, line.controls[0]):
            line.controls.append(players.control(second, f"{situation.name}-control-2").result())
    except LabError as error:
        return Line(situation, failure=str(error))
    line.verdict, line.findings, line.gains = judge(situation, line.ours, line.controls)
    line.untold = untold(situation, line.ours, counterpart(situation, line.ours, line.controls).fault)
    return line


def complaints(line):
    return [*(each.text for each in line.findings), *filter(None, [line.lost_lead]), *line.untold, *line.failure.splitlines()[-1:]]


def cell(run):
    phase = run.fault
    return (f"{phase.longest_s():.1f}" + "+" * bool(phase.down) + " moved" * bool(phase.moved()) + " twice" * bool(phase.twice_s) + f" {phase.lost_rows} rows lost" * bool(phase.lost_rows)
            + (" broken" if phase.broken() else f" ({max(phase.sessions.values()):.1f})" if phase.sessions else "")
            + "".join(f" {name}!" for name in phase.fenced) + f"; {run.failover.longest_s():.1f}" * bool(run.failover.outages) + "+" * bool(run.failover.down))


def row(line):
    if not line.verdict:
        return [line.situation.name, "", "", "FAILED", ""]
    return [line.situation.name, " or ".join(map(cell, line.controls)), cell(line.ours), line.verdict.value, ", ".join(line.gains) * (line.verdict is Verdict.BETTER)]


def print_lines(lines, arguments):
    print("The longest time that a client is without service, in seconds: by the fault; by the next failover.\n"
          "A + marks a service that stays down, and a ! a node that is fenced. In brackets is the longest pause of a session.\n")
    print_table([["line", "control", "diskhb", "verdict", ""], *map(row, lines)])
    print("\n" + ", ".join(f"{sum(line.verdict is each for line in lines)} {each.value}" for each in Verdict))
    for line in (each for each in lines if each.failure or each.findings or each.lost_lead or each.untold):
        name = line.situation.name
        print(f"\n{name}: {line.situation}")
        for finding in line.findings:
            print(f"  {'SLOW' if arguments.busy and not finding.is_breach else 'WRONG'}: {name}: {finding.text}")
        for text in filter(None, [line.lost_lead, *line.untold]):
            print(f"  WRONG: {name}: {text}")
        print(f"  {name}: FAILED: a cluster could not be played\n{line.failure}" if line.failure else f"  logs: {line.ours.logs}")
        word = name if fixed().get(name) == line.situation else f"{name} {line.situation}"
        print("  again:", shlex.join(["tests/situations", word, *["--programs", arguments.programs] * bool(arguments.programs)]))


def as_json(line):
    return {**dataclasses.asdict(line), "line": str(line.situation), "verdict": line.verdict and line.verdict.value, "lost_lead": line.lost_lead}


def exit_code(lines, is_busy):
    if breached := [line.situation.name for line in lines if line.breaches()]:
        print(f"{law.MARK}worse than the control: {', '.join(breached)}", file=sys.stderr)
        return law.EXIT_CODE
    return int(any(line.failure or line.lost_lead or line.untold or line.findings and not is_busy for line in lines))


def main():
    arguments = parse_arguments()
    if arguments.list:
        if arguments.json:
            print(json.dumps({"lines": list(map(dataclasses.asdict, arguments.situations))}, indent=1))
        else:
            print_table([[each.name, str(each)] for each in arguments.situations])
        return 0
    if os.geteuid() != 0:
        print("tests/situations needs root, because it makes namespaces; run it with sudo", file=sys.stderr)
        return 77
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    lines, is_interrupted = [], False
    try:
        install_programs(arguments.situations)
        with tempfile.TemporaryDirectory(dir="/var/tmp") as root:
            play(arguments, root, lines)
    except subprocess.CalledProcessError as error:
        print(f"tests/situations: {error}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        is_interrupted = True
        print(f"tests/situations: interrupted after {len(lines)} of {len(arguments.situations)} lines; --resume goes on from here", file=sys.stderr)
    lines.sort(key=lambda each: arguments.situations.index(each.situation))
    if arguments.json:
        print(json.dumps({"lines": list(map(as_json, lines))}, indent=1))
    else:
        print_lines(lines, arguments)
    sys.stdout.flush()
    return exit_code(lines, arguments.busy) or 130 * is_interrupted
