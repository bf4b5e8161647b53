# SPDX-License-Identifier: BSD-3-Clause
"""Further quorum volumes for a lab, and the keys that name them in a node's diskhb.toml."""
import json
import os

from quorum import SIZE_BYTES
from volume import Volume


def another_volume(lab, name):
    """A formatted volume that no node uses yet."""
    volume = Volume(lab, "tmpfs", SIZE_BYTES, name)
    volume.create()
    lab.format_volume(volume, ["--ring-size", "256K"])
    return volume


def write_volumes(node, volumes, new_volumes=()):
    """Writes the keys `volumes` and `new_volumes`."""
    path = os.path.join(node.dir, "etc/diskhb/diskhb.toml")
    with open(path, encoding="utf-8") as file:
        lines = [line for line in file.read().splitlines() if not line.startswith(("volumes = ", "new_volumes = "))]
    keys = [("volumes", volumes)] + ([("new_volumes", new_volumes)] if new_volumes else [])
    at = lines.index("[quorum]") + 1
    lines[at:at] = [f"{key} = {json.dumps([each.path(node) for each in which])}" for key, which in keys]
    with open(path, "w", encoding="utf-8") as file:
        file.write("\n".join(lines) + "\n")


def change_step(node, step):
    """Runs diskhb quorum volumes STEP; returns its JSON."""
    done = node.run([node.lab.binary("bin/diskhb"), "quorum", "volumes", step, "--json"], timeout_s=90)
    return json.loads(done.stdout)
