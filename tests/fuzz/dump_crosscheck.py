#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Compares diskhb's dump commands with tests/unit/format/format_decoder.py on damaged volumes.

    dump_crosscheck.py DISKHB IMAGE [--rounds N] [--seed S]

Each round damages up to five table blocks, quorum blocks or batches of a copy of IMAGE. Most of
them get a correct checksum, so that the checks that follow the checksum run too. diskhb and the
decoder must report the same nodes, batches and kinds of damage. Prints the seed.
"""
import argparse
import collections
import json
import os
import random
import struct
import subprocess
import sys
import tempfile

UNIT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "unit",
                    "format")
sys.dont_write_bytecode = True
sys.path.insert(0, UNIT)
import format_decoder  # noqa: E402  (found by the path above)

# Reported by the decoder but not by `diskhb dump`; `diskhb info` reports the superblocks.
ONLY_DECODER = ("superblock", "superblock_copy")


def spoil(image, offset, dice):
    """Changes one to three bytes of the block at `offset`; usually corrects its checksum."""
    length = struct.unpack_from("<I", image, offset + 12)[0]
    node_id = slice(offset + 96, offset + 100)
    owner = image[node_id]
    for _ in range(dice.randint(1, 3)):
        at = offset + dice.choice([dice.randrange(8, 64), dice.randrange(96, 560)])
        if dice.random() < 0.5:
            image[at] ^= 1 << dice.randrange(8)
        else:
            image[at] = dice.choice([0, 1, 0x10, 0x7F, 0x80, 0xFF])
    # Another id would give the slot to another node (format.md, "Slots"). The decoder is older than
    # that rule, and names each node after its slot.
    if image[offset:offset + 8] != b"DISKHBBA" and any(image[node_id]):
        image[node_id] = owner
    if dice.random() < 0.8:
        image[offset + 64:offset + 68] = bytes(4)
        checksum = format_decoder.crc32c(bytes(image[offset:offset + length]))
        struct.pack_into("<I", image, offset + 64, checksum)


def blocks_of(image):
    """Offsets of all table blocks, quorum blocks and batches."""
    return [offset for offset in range(4096, len(image) - 4096, 4096)
            if image[offset:offset + 8] in (b"DISKHBNT", b"DISKHBQT", b"DISKHBBA")]


def run(command):
    done = subprocess.run(command, capture_output=True, text=True, timeout=60)
    if done.returncode != 0:
        sys.exit(f"{' '.join(command)}: exit code {done.returncode}: {done.stderr}")
    return json.loads(done.stdout)


def difference(ours, theirs, slots, path=""):
    """Returns the path of the first value that diskhb does not report as the decoder does, or None.
    Values that only diskhb reports do not count."""
    if isinstance(theirs, dict) and isinstance(ours, dict):
        for key, value in theirs.items():
            if key not in ours:
                return f"{path}/{key}"
            found = difference(ours[key], value, slots, f"{path}/{key}")
            if found:
                return found
        return None
    if isinstance(theirs, list) and isinstance(ours, list) and len(ours) == len(theirs):
        found = [difference(one, other, slots, f"{path}/{index}")
                 for index, (one, other) in enumerate(zip(ours, theirs))]
        return next(filter(None, found), None)
    # No node owns a slot that the volume does not have.
    if path.endswith("/destination") and theirs != "all" and int(theirs) > slots:
        theirs = "0"
    # The decoder is not extended with new kinds of frames: diskhb may know the name of a kind for
    # which the decoder only prints "kind_" and a number.
    is_unnamed = isinstance(theirs, str) and theirs.startswith("kind_")
    return None if ours == theirs or is_unnamed else path


def compare(diskhb, volume, verb):
    """Runs both programs on the volume and exits if diskhb contradicts the decoder. Returns the
    output of diskhb."""
    ours = run([diskhb, *verb, "dump", volume, "--json"])
    ours = ours["volumes"][0] if verb else ours
    theirs = run([sys.executable, os.path.join(UNIT, "format_decoder.py"), volume,
                  *("--" + word for word in verb)])
    found = difference(ours, {key: value for key, value in theirs.items()
                              if key not in ONLY_DECODER}, theirs["slots"])
    if found:
        print(json.dumps({"diskhb": ours, "decoder": theirs}, indent=2))
        sys.exit(f"they differ in {found}")
    return ours


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("diskhb")
    parser.add_argument("image")
    parser.add_argument("--rounds", type=int, default=20)
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 32))
    options = parser.parse_args()
    print(f"seed {options.seed}", flush=True)
    dice = random.Random(options.seed)
    with open(options.image, "rb") as source:
        intact = source.read()
    seen = collections.Counter()
    # diskhb uses direct I/O, which /dev/shm supports.
    with tempfile.NamedTemporaryFile(dir="/dev/shm", prefix="diskhb-crosscheck-") as copy:
        for number in range(options.rounds + 1):
            image = bytearray(intact)
            blocks = blocks_of(image)
            for offset in dice.sample(blocks, 0 if number == 0 else dice.randint(1, 5)):
                spoil(image, offset, dice)
            copy.seek(0)
            copy.write(image)
            copy.flush()
            ours = compare(options.diskhb, copy.name, [])
            quorum = compare(options.diskhb, copy.name, ["quorum"])
            for node in quorum["nodes"]:
                seen["quorum " + node["block"]] += 1
            for node in ours["nodes"]:
                seen[node["block"]] += 1
                seen.update(node.get("invalid", {}))
                seen["batch"] += len(node.get("batches", []))
    print(f"{options.rounds + 1} volumes, the same in both:", dict(seen))
    return 0


if __name__ == "__main__":
    sys.exit(main())
