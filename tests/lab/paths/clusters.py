# SPDX-License-Identifier: BSD-3-Clause
"""Runs measure.py for several clusters side by side, each in a process of its own."""
import json
import os
import subprocess
import sys
import tempfile
import time

import law
from fault_lab import HERE
from measure import RESULT

# Clusters need the processors most while they start.
START_APART_S = 2


class Cluster:
    """One run of measure.py. Afterwards it has a `result`, or else the `output` tells why not."""

    def __init__(self, row, seconds, variant=()):
        self.name = " ".join([row.name, *variant])
        self.result = None
        self.output = ""
        self._argv = [os.path.join(HERE, "../run"), "paths/measure.py", row.name, str(seconds), *variant]
        self._child = self._file = None

    def start(self):
        self._file = tempfile.TemporaryFile("w+")
        self._child = subprocess.Popen(self._argv, stdin=subprocess.DEVNULL, stdout=self._file, stderr=self._file)

    def has_ended(self):
        if self._child.poll() is None:
            return False
        with self._file:
            self._file.seek(0)
            self.output = self._file.read()
        if self._child.returncode == 0:
            self.result = json.loads(self.output.partition(RESULT)[2].splitlines()[0])
        return True

    def stop(self):
        self._child.terminate()
        self._child.wait()


def run_all(clusters, jobs):
    """Runs at most `jobs` at a time, and reports progress on stderr. Raises law.Breach at the first breach."""
    waiting, running, began = list(clusters), [], time.monotonic()
    try:
        while waiting or running:
            if waiting and len(running) < jobs:
                waiting[0].start()
                running.append(waiting.pop(0))
            time.sleep(START_APART_S)
            for cluster in [each for each in running if each.has_ended()]:
                running.remove(cluster)
                outcome = f"standstill of {cluster.result['standstill_s']} s" if cluster.result else f"failed:\n{cluster.output}"
                print(f"[{time.monotonic() - began:4.0f} s] {len(clusters) - len(waiting) - len(running)} of {len(clusters)}: "
                      f"{cluster.name}: {outcome}", file=sys.stderr, flush=True)
                if law.MARK in cluster.output:
                    raise law.Breach(cluster.name)
    finally:
        for cluster in running:
            cluster.stop()
