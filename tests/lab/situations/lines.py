# SPDX-License-Identifier: BSD-3-Clause
"""A line with its runs and its verdict. Real clusters and the simulator differ only in who gives the runs."""
import dataclasses

import known_harms
from agreement import disagreements
from drawing import shrink
from forecast_judgement import misforecast
from judgement import Verdict, counterpart, judge, lost_lead, second_control
from simulator import NotSimulated, SimulatorError
from story_judgement import untold


@dataclasses.dataclass
class Line:
    situation: object
    ours: object = None
    controls: list = dataclasses.field(default_factory=list)
    verdict: Verdict | None = None  # None if it was not played
    findings: list = dataclasses.field(default_factory=list)  # but for the known ones
    known: dict = dataclasses.field(default_factory=dict)  # by the name of a known failure: its first finding
    gains: list = dataclasses.field(default_factory=list)
    lost_lead: str | None = None
    untold: list = dataclasses.field(default_factory=list)  # in what the status or the history is wrong
    failure: str = ""  # of the lab or the simulator
    refusal: str = ""  # why the simulator has no model of it
    simulated: list = dataclasses.field(default_factory=list)  # beside a real line: the simulator's control, and its run with diskhb
    disagreements: list = dataclasses.field(default_factory=list)
    shrunk: str = ""

    def breaches(self):
        """Only a real run can have met a busy machine."""
        return [each for each in self.findings if not (each.is_near and self.ours.is_real)]

    def wrongs(self):
        """What fails the line besides its findings."""
        return [*filter(None, [self.lost_lead]), *self.untold, *self.disagreements]


def judged(situation, ours, control, play_control, listed):
    """play_control() gives the run of one more control."""
    line = Line(situation, ours, [control])
    if second := second_control(situation, ours, control):
        line.controls.append(play_control(second))
    line.verdict, findings, line.gains = judge(situation, ours, line.controls)
    for finding in findings:
        if name := known_harms.name_of(listed, situation, finding):
            line.known.setdefault(name, finding)
        else:
            line.findings.append(finding)
    line.lost_lead = lost_lead(situation, ours, line.verdict, line.gains)
    control = counterpart(situation, ours, line.controls).fault
    line.untold = [*(untold(situation, ours, control) if ours.story else ()), *misforecast(situation, ours.fault, control)]
    return line


def simulated(simulator, situation, listed, is_traced=False):
    try:
        return judged(situation, simulator.ours(situation, is_traced), simulator.control(situation.without_diskhb(), is_traced),
                      lambda second: simulator.control(second, is_traced), listed)
    except NotSimulated as error:
        return Line(situation, refusal=str(error))
    except SimulatorError as error:
        return Line(situation, failure=str(error))


def shrunk(simulator, line, listed):
    """The simplest situation in which the simulator finds the first harm of a line, or fails too."""
    def fails(situation):
        again = simulated(simulator, situation, listed)
        return bool(again.failure) if line.failure else any(each.harm is line.findings[0].harm for each in again.findings)

    return shrink(line.situation, fails)


def compare(simulator, line):
    """Plays a real line in the simulator too."""
    there = simulated(simulator, line.situation, ())
    if not there.verdict:
        line.disagreements = [f"the simulator has not played it: {there.refusal or there.failure}"]
        return
    line.simulated = [there.controls[0], there.ours]
    line.disagreements = [f"{arm}, {text}" for arm, real, run in zip(("in the control", "with diskhb"), (line.controls[0], line.ours), line.simulated)
                          for text in disagreements(real.fault, run.fault)]
