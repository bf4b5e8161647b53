# SPDX-License-Identifier: BSD-3-Clause
"""What the tests of "diskhb maintenance" share."""
import contextlib
import glob
import json
import os
from concurrent.futures import ThreadPoolExecutor

from sandbox import LabError


def turn(nodes, state):
    """Runs "diskhb maintenance on" or "off" on these nodes at the same time."""
    def on_node(node):
        done = node.run([node.lab.binary("bin/diskhb"), "maintenance", state, "--json"], timeout_s=200)
        if json.loads(done.stdout)["state"] != state:
            raise LabError(f"{node.name}: diskhb maintenance {state} says {done.stdout}")
    with ThreadPoolExecutor(len(nodes)) as pool:
        list(pool.map(on_node, nodes))


def has_open(pid, path):
    """Whether the process has this file open."""
    for descriptor in glob.glob(f"/proc/{pid}/fd/*"):
        with contextlib.suppress(FileNotFoundError):
            if os.readlink(descriptor) == path:
                return True
    return False
