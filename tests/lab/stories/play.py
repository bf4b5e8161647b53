# SPDX-License-Identifier: BSD-3-Clause
"""Plays the story.json of a folder in one cluster, and writes result.json there. After a violation the
folder also gets the record, the logs of all nodes and captures of the networks and the rings.

    play.py FOLDER [--control] [--daemons BUILD]
"""
import argparse
import asyncio
import contextlib
import json
import os
import pathlib
import shutil
import subprocess
import traceback

import admin_events
import network_events
import process_events
import rules
import volume_events
from lab import BASE
from overload import Overload
from record import OPEN
from sandbox import LabError, marked_pids
from stage import Scene, Stage, supervise
from story import PLANNED
from story_lab import StoryLab

EVENTS = {**network_events.EVENTS, **volume_events.EVENTS, **process_events.EVENTS, **admin_events.EVENTS}
LOOK_S = 0.5
HOST = "ip -o link | cut -d: -f2; ip rule; nft list tables"


class GivenUp(Exception):
    """The story cannot go on after a violation."""


def entry_of(record, violation, at):
    """A violation as result.json has it. `after_s` counts from the faults of its act, so that a control can be compared."""
    act = next((act for act in reversed(record["acts"]) if act["from"] <= at), {"act": None, "faults_from": 0})
    return {**violation._asdict(), "at": at, "act": act["act"], "after_s": at - act["faults_from"], "text": f"at {at:.1f} s, {violation.text}"}


def without_quorum(record):
    """[act, node, from, to] for each time without quorum, counted like `after_s`. Two clusters do not notice a fault
    at the same instant, so each time is widened by Corosync's detection."""
    ends, slack_s = [act["from"] for act in record["acts"][1:]] + [OPEN], record["detection_s"]
    return [[act["act"], node, since - act["faults_from"] - slack_s, until - act["faults_from"] + slack_s]
            for act, end in zip(record["acts"], ends) for node, since, until in rules.without_quorum(record)
            if since < end and until > act["from"]]


class Player:
    def __init__(self, stage, story):
        self.stage, self.story, self.record = stage, story, stage.record
        self.scenes = [Scene(number, event) for number, event in enumerate(story["events"])]
        self.violations = []
        self.waits = []  # how long the cluster took after a change, and what came last
        self.rests = {}  # for how long the faults of each act stood; in a control, they stand no shorter
        self.overload = Overload(stage)
        self.act = 0
        self.is_complete = True
        self.is_calm = False

    def violated(self, found):
        record = self.record.data
        for each in found:
            at = self.record.now() if each.at is None else each.at
            overload = self.overload.during(at - rules.stated_s(record), at)
            self.violations.append({**entry_of(record, each, at), "overload": overload})
            self.stage.say(f"VIOLATION of '{each.rule}': {self.violations[-1]['text']}")

    async def perform(self, scene):
        await asyncio.sleep(scene.event.get("at", 0))
        self.is_calm = False
        entry = {**scene.event, "from": self.record.now(), "to": OPEN, "seen": False}
        self.record.data["events"].append(entry)
        self.stage.say(f"begins: {json.dumps(scene.event)}")
        try:
            entry["seen"] = bool(await EVENTS[scene["kind"]](self.stage, scene))
        finally:
            scene.stands.set()
        entry["to"] = self.record.now()
        self.stage.say(f"ended: {scene['kind']} {scene.event.get('nodes', '')}" + ", without effect" * (not entry["seen"]))

    def askable(self):
        """The nodes on which `diskhb status` of the build under test can be asked."""
        lab = self.stage.lab
        return [node for node in lab.members() if lab.shape["rings"] and node.id not in lab.shape["old"]
                and not self.stage.hosts[node.id].units["corosync"].fault]

    async def wait_for(self, judge, least_s, most_s):
        """Waits until judge() finds nothing, from least_s to most_s after the last change of the faults."""
        began, shown, found = self.record.now(), {}, []
        while True:
            waited_s = self.record.now() - self.record.changed_at
            if waited_s >= least_s or self.record.now() > began + 2 * most_s:
                before, found = found, await judge(shown)
                if not found or waited_s >= most_s or self.record.now() > began + 2 * most_s:
                    break
            await asyncio.sleep(LOOK_S * (1 + 3 * bool(shown)))
        if before:
            self.waits.append({"seconds": round(waited_s, 1), "for": before[0].text})
        for node, each in shown.items() if found else ():
            self.stage.say(f"n{node}# diskhb status\n{each['text']}")
        self.violated(found)
        return not found

    async def judge_rest(self, shown):
        if found := rules.at_rest(self.record.read(), self.record.now()):
            return found
        nodes = self.askable()
        shown.update(zip((node.id for node in nodes), await asyncio.gather(*map(self.stage.status, nodes))))
        return [each for node in nodes for each in rules.status(self.record.read(), self.record.now(), node.id, shown[node.id])]

    async def judge_repaired(self, shown):
        found = list(rules.whole(self.record.read(), self.record.now()))
        for node in self.askable():
            if not found:
                shown[node.id] = await self.stage.status(node)
                found += rules.protected(node.id, shown[node.id])
        return found

    async def repair(self):
        """Ends all events, maintenance last, and waits until the cluster is whole and protected."""
        if self.is_calm:
            return
        for is_last in (False, True):
            scenes = [scene for scene in self.scenes if scene.task and (scene["kind"] == "maintenance") == is_last]
            for scene in scenes:
                scene.is_over.set()
            await asyncio.gather(*(scene.task for scene in scenes))
        # A network that was faulty may be avoided only now, when the ring is back.
        was_shaky = any(fault["part"] == "network" and fault["how"] == "shaky" for fault in self.record.data["faults"])
        if not await self.wait_for(self.judge_repaired, rules.steady_s(self.record.data) if was_shaky else 1, rules.repair_s(self.record.data)):
            raise GivenUp
        self.is_calm = True
        self.stage.say("whole and protected")

    async def play_act(self, scenes):
        if any(scene["kind"] == "maintenance" and scene.task for scene in self.scenes if not scene.is_over.is_set()):
            await self.repair()
        for scene in [scene for scene in scenes if scene["kind"] in PLANNED]:
            await self.repair()
            scene.task = asyncio.create_task(self.perform(scene))
            await scene.stands.wait()
            if scene["kind"] not in ("maintenance", "drill") or scene.task.done():
                await self.repair()
            if scene["kind"] == "set-up":
                await self.wait_for_knet()
        faults = [scene for scene in scenes if not scene.task]
        if not faults:
            return
        self.record.data["acts"][-1]["faults_from"] = self.record.now()
        self.stage.renew_streams()
        ending = [scene for scene in self.scenes if scene.task and scene.event.get("last_act", OPEN) < self.act]
        for scene in ending:
            asyncio.get_running_loop().call_later(scene["until"], scene.is_over.set)
        for scene in faults:
            scene.task = asyncio.create_task(self.perform(scene))
        await asyncio.gather(*(scene.task for scene in ending), *(
            scene.stands.wait() if "last_act" in scene.event or scene["kind"] == "maintenance" else scene.task for scene in scenes))
        record = self.record.data
        least_s = record["recovery_s"] if self.act in self.story["long_acts"] else rules.steady_s(record)
        began = self.record.now()
        await self.wait_for(self.judge_rest, least_s, rules.stated_s(record) + rules.steady_s(record))
        await asyncio.sleep(began + self.story.get("rests", {}).get(str(self.act), 0) - self.record.now())
        self.rests[self.act] = round(self.record.now() - began, 1)
        self.stage.say(f"act {self.act} ends: " + ", ".join(
            f"n{node} {states[-1]['members']}{' quorate' * states[-1]['quorate']}" for node, states in record["states"].items()))

    async def wait_for_knet(self):
        """Before the end of its back-off, the rules would excuse a cut that the ring does not carry."""
        await asyncio.sleep(self.record.changed_at + rules.BACKOFF_S - self.record.now())

    async def play_acts(self):
        await self.repair()
        await self.wait_for_knet()
        for self.act in sorted({scene["act"] for scene in self.scenes}):
            self.record.data["acts"].append({"act": self.act, "from": self.record.now(), "faults_from": self.record.now()})
            await self.play_act([scene for scene in self.scenes if scene["act"] == self.act])
        await self.repair()

    async def play(self):
        tasks = [asyncio.create_task(each) for each in (supervise(self.stage.hosts.values()), self.overload.watch(), self.play_acts())]
        try:
            for task in (await asyncio.wait(tasks, return_when=asyncio.FIRST_COMPLETED))[0]:
                task.result()
        except admin_events.Refused as refusal:
            self.violated([rules.Violation(rules.RECOVERY, str(refusal))])
        except GivenUp:
            pass
        except Exception:  # a failure of the lab must not hide what came before it
            traceback.print_exc()
            self.is_complete = False
        self.violated(rules.throughout(self.record.read()))


def keep_evidence(lab, folder):
    lab.keep_logs(folder)
    for node in lab.nodes:
        for path in pathlib.Path(node.dir).glob("etc/*/*.[ct]o[nm][fl]"):
            shutil.copy(path, folder / node.name)
    for name in lab.shape["rings"]:
        with contextlib.suppress(LabError):  # a story may end with a volume that is not formatted
            lab.hub_run([lab.binary("bin/diskhb"), "capture", lab.volumes[name].device, "--write", folder / f"{name}.pcapng"])
    for path in pathlib.Path(lab.dir).glob("network*.pcapng"):
        with contextlib.suppress(FileNotFoundError):  # dumpcap still runs, and deletes the oldest file
            shutil.copy(path, folder)


def host_state():
    return set(subprocess.run(["sh", "-c", HOST], capture_output=True, text=True, check=False).stdout.splitlines())


def play(story, folder, is_control=False, daemons=""):
    before = host_state()
    with StoryLab(story, os.path.join(BASE, f"story-{os.getpid()}"), is_control, daemons) as lab:
        switches = ["-iswitch", "-iswitch1"][:lab.shape["networks"]]
        lab.hub_process(["dumpcap", "-q", "-s", "96", *switches, "-b", "filesize:20000", "-b", "files:2", "-w", os.path.join(lab.dir, "network.pcapng")])
        stage = Stage(lab)
        player = Player(stage, story)
        try:
            asyncio.run(player.play())
        finally:
            (folder / "record.json").write_text(json.dumps(stage.record.data))
            keep_evidence(lab, folder)
    left = [*marked_pids(lab.dir), *filter(os.path.exists, [lab.dir]), *(host_state() - before)]
    player.violated(rules.Violation(rules.LEFT_BEHIND, f"on the host: {each}") for each in left)
    return {"is_sealed": lab.is_sealed, "violations": player.violations, "seconds": round(stage.record.now(), 1), "waits": player.waits, "rests": player.rests,
            "is_complete": player.is_complete, "without_quorum": without_quorum(stage.record.data),
            "seen": [event["kind"] for event in stage.record.data["events"] if event["seen"]]}


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument("folder", type=pathlib.Path)
    parser.add_argument("--control", action="store_true")
    parser.add_argument("--daemons", default="")
    how = parser.parse_args()
    result = play(json.loads((how.folder / "story.json").read_text()), how.folder.resolve(), how.control, how.daemons)
    (how.folder / "result.json").write_text(json.dumps(result, indent=1))


if __name__ == "__main__":
    main()
