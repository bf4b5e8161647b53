# SPDX-License-Identifier: BSD-3-Clause
"""Runs play.py for several clusters side by side, and keeps the results of controls for later runs on this machine."""
import hashlib
import json
import pathlib
import platform
import signal
import subprocess
import sys
import threading
import time
from concurrent.futures import Future, ThreadPoolExecutor

from judgement import Run
from measure import RESULT
from sandbox import LabError, user_folder

HERE = pathlib.Path(__file__).parent
KEPT = pathlib.Path(user_folder("diskhb-lab-controls"))
# A change of these files cannot change what happens to a control.
ONLY_JUDGING = ("comparison.py", "judgement.py", "players.py", "fixed.txt", "README.md", "test_judgement.py")
PROGRAMS = ("corosync", "corosync-qdevice", "pacemaker", "resource-agents", "network-manager", "firewalld", "systemd")
# Clusters need the processors most while they start.
START_APART_S = 8


def _surroundings():
    """All that a control depends on, besides its situation."""
    files = [path for folder in (HERE, HERE.parent / "lib") for path in sorted(folder.iterdir()) if path.is_file() and path.name not in ONLY_JUDGING]
    versions = subprocess.run(["sh", "-c", 'dpkg-query -W "$@" || rpm -q "$@"', "sh", *PROGRAMS], capture_output=True, check=False).stdout
    return hashlib.sha256(b"".join([*map(pathlib.Path.read_bytes, files), versions, str(platform.uname()).encode()])).hexdigest()[:16]


class Players:
    def __init__(self, jobs, keeps_controls, environment):
        self._pool = ThreadPoolExecutor(jobs)
        self._folder, self._keeps_controls = KEPT / _surroundings(), keeps_controls
        self._environment = environment
        self._controls = {}
        self._children = []
        self._is_over = threading.Event()
        self._starting = threading.Lock()
        self._next_start = self._began = time.monotonic()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._is_over.set()
        with self._starting:
            for child in self._children:
                child.terminate()
        self._pool.shutdown(cancel_futures=True)

    def play(self, situation, *words):
        """Returns the future of a Run."""
        return self._pool.submit(lambda: Run.from_json(self._play(situation, words, situation.name)))

    def controls(self, situation):
        """Returns the future of the control's runs: two if either node can win its race to fence."""
        control = situation.without_diskhb()
        if control not in self._controls:
            self._controls[control] = self._kept(control) or self._pool.submit(self._play_controls, f"{situation.name}-control", control)
        return self._controls[control]

    def _path(self, control):
        return self._folder / f"{str(control).replace(' ', ',')}.json"

    def _kept(self, control):
        if not self._keeps_controls or not self._path(control).exists():
            return None
        kept = Future()
        kept.set_result(list(map(Run.from_json, json.loads(self._path(control).read_text()))))
        return kept

    def _play_controls(self, name, control):
        results = [self._play(control, ["control"], name)]
        if loser := results[0]["could_be_won_by"]:
            results.append(self._play(control, ["control", loser], f"{name}-{loser}"))
        # A control that a stall has slowed down would excuse too much in all later runs.
        if not any(result[phase]["stall"] for result in results for phase in ("fault", "failover")):
            self._folder.mkdir(parents=True, exist_ok=True)
            unfinished = self._path(control).with_suffix(".new")
            unfinished.write_text(json.dumps(results))
            unfinished.replace(self._path(control))
        return list(map(Run.from_json, results))

    def _play(self, situation, words, name):
        with self._starting:
            if self._is_over.wait(self._next_start - time.monotonic()):
                raise LabError("interrupted")
            self._next_start = time.monotonic() + START_APART_S
            child = subprocess.Popen([HERE.parent / "run", "situations/play.py", f"{name} {situation}", *words], env=self._environment,
                                     stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace")
            self._children.append(child)
        output = child.communicate()[0]
        if self._is_over.is_set() or child.returncode == -signal.SIGINT:
            raise LabError("interrupted")
        print(f"[{time.monotonic() - self._began:4.0f} s] {name}: {'failed' if child.returncode else 'played'}", file=sys.stderr, flush=True)
        if child.returncode != 0:
            raise LabError(output)
        return json.loads(output.partition(RESULT)[2].splitlines()[0])
