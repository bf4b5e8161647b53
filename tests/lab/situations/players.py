# SPDX-License-Identifier: BSD-3-Clause
"""Runs play.py for several clusters side by side, and keeps their results for later runs on this machine."""
import hashlib
import json
import os
import pathlib
import platform
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor

import situation_lab
from lab import SOURCE, build_dir
from measure import RESULT
from outcome import Run
from pacemaker import newest_agents
from sandbox import LabError, user_folder
from situation import DEFAULTS, RECENT_CHANGES

HERE = pathlib.Path(__file__).parent
KEPT = pathlib.Path(user_folder("diskhb-lab-controls"))
# A change of these files cannot change what happens to a cluster.
ONLY_JUDGING = ("agreement.py", "comparison.py", "drawing.py", "judgement.py", "known_harms.py", "lines.py", "players.py", "report.py", "simulator.py",
                "story_judgement.py", "fixed.txt", "known_failures.toml", "README.md", *(path.name for path in HERE.glob("test_*.py")))
ONLY_WITH_DISKHB = ("listener.py",)
# The other files of lib/ only serve diskhb, or other tests.
LIB_OF_CONTROLS = ("config.py", "lab.py", "node.py", "pacemaker.py", "power.py", "sandbox.py", "service_lab.py")
PACKAGES = ("corosync", "corosync-qdevice", "pacemaker", "resource-agents", "resource-agents-paf", "network-manager", "firewalld", "systemd",
            "apache2-bin", "postgresql")
# Clusters need the processors most while they start.
START_APART_S = 8


def cannot_play(it):
    """Why only the simulator can play a situation, or None."""
    keys = [key for key in ("addresses", "agent", "monitor", "spare") if getattr(it, key) != DEFAULTS[key]]
    if keys := keys + ["change"] * (it.change in RECENT_CHANGES):
        return f"the lab has no player for {keys[0]}={getattr(it, keys[0])}"
    if it.has("lease") and it.host != "static":
        return "the lab ends a lease by deleting the address, which a network manager would put back"
    return situation_lab.cannot_play(it)


def _digest(paths, *more):
    return hashlib.sha256(b"".join([*(path.read_bytes() for path in sorted(paths) if path.is_file()), *more])).hexdigest()[:16]


def folder_of_controls():
    """Its name stands for all that a control depends on, besides its situation. It is the same in each checkout."""
    versions = subprocess.run(["sh", "-c", 'dpkg-query -W "$@" || rpm -q "$@"', "sh", *PACKAGES], capture_output=True, check=False).stdout
    if agents := newest_agents():
        versions += pathlib.Path(agents, "version").read_bytes()
    own = [path for path in HERE.iterdir() if path.name not in ONLY_JUDGING + ONLY_WITH_DISKHB]
    return KEPT / _digest([*own, *(HERE.parent / "lib" / name for name in LIB_OF_CONTROLS)], versions, str(platform.uname()).encode())


def _folder_of_product(controls, build):
    folders = (pathlib.Path(build, "bin"), pathlib.Path(SOURCE, "resource-agents"), HERE.parent / "lib")
    return controls / _digest([*(HERE / name for name in ONLY_WITH_DISKHB), *(path for folder in folders for path in folder.glob("*"))])


class Players:
    """`root` has the unpacked packages of a release. A cluster is played at most once, and none whose result may be taken."""

    def __init__(self, jobs, takes_controls, takes_ours, root=None):
        self._pool = ThreadPoolExecutor(jobs)
        self._takes_controls, self._takes_ours, self._root = takes_controls, takes_ours, root
        self._controls_folder = folder_of_controls()
        self._our_folder = _folder_of_product(self._controls_folder, root or build_dir())
        self._controls = {}
        self._children = []
        self._is_over = threading.Event()
        self._asking, self._starting = threading.Lock(), threading.Lock()
        self._next_start = self._began = time.monotonic()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._is_over.set()
        with self._starting:
            for child in self._children:
                child.terminate()
        self._pool.shutdown(cancel_futures=True)

    def ours(self, situation):
        """Returns the future of a Run, as the next two do."""
        path = self._path(self._our_folder, situation.without("must", "pause"))
        words = ["diskhb", *filter(None, [self._root])]
        return self._takes_ours and _kept(path) or self._pool.submit(self._play, situation, situation.name, words, path)

    def control(self, control, name):
        path = self._path(self._controls_folder, control)
        with self._asking:
            if control not in self._controls:
                self._controls[control] = self._takes_controls and _kept(path) or self._pool.submit(self._play, control, name, ["control"], path)
            return self._controls[control]

    def control_again(self, situation):
        return self._pool.submit(self._play, situation.without_diskhb(), situation.name, ["control"], None)

    @staticmethod
    def _path(folder, situation):
        return folder / f"{str(situation).replace(' ', ',')}.json"

    def _play(self, situation, name, words, path):
        with self._starting:
            if self._is_over.wait(self._next_start - time.monotonic()):
                raise LabError("interrupted")
            began = time.monotonic()
            self._next_start = began + START_APART_S
            environment = {**os.environ, "DISKHB_BUILD": self._root} if self._root and words != ["control"] else None
            child = subprocess.Popen([HERE.parent / "run", "situations/play.py", f"{name} {situation}", *words], env=environment,
                                     stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
            self._children.append(child)
        output = child.communicate()[0]
        if self._is_over.is_set() or child.returncode == -signal.SIGINT:
            raise LabError("interrupted")
        now = time.monotonic()
        print(f"[{now - self._began:4.0f} s] {name}: {'failed' if child.returncode else 'played'} in {now - began:.0f} s", file=sys.stderr, flush=True)
        if child.returncode != 0:
            raise LabError(output)
        text = output.partition(RESULT)[2].splitlines()[0]
        run = Run.from_json(json.loads(text))
        # A control that a stall has slowed down would excuse too much in all later runs.
        if path and not (run.fault.stall or run.failover.stall):
            _keep(path, text)
        return run


def _keep(path, text):
    path.parent.mkdir(parents=True, exist_ok=True)
    unfinished = path.with_name(f"{os.getpid()}-{threading.get_ident()}.new")
    unfinished.write_text(text)
    unfinished.replace(path)


def _kept(path):
    if not path.exists():
        return None
    kept = Future()
    kept.set_result(Run.from_json(json.loads(path.read_text())))
    return kept
