# SPDX-License-Identifier: BSD-3-Clause
"""Reads the commands of a procedure from the documentation; tests/guests also uses this."""
import os
import re
import shlex

PAGE = os.path.join(os.path.dirname(__file__), "../../../diskhb/doc/admin/storage.md")
FORMER_MOVE = os.path.join(os.path.dirname(__file__), "move-of-0.3.0.txt")
README = os.path.join(os.path.dirname(__file__), "../../../README.md")
TIE_BREAKER = "--quorum=tie-breaker"  # what the README adds for an even cluster without two_node


def setup_words(volume):
    """The arguments of the README's first `diskhb setup --apply`, for this volume."""
    with open(README, encoding="utf-8") as file:
        words = shlex.split(re.search(r"^ {4}diskhb (setup .*--apply.*)", file.read(), re.M)[1], comments=True)
    words[words.index("--volume") + 1] = volume
    return words


def page_text(name):
    with open(os.path.join(os.path.dirname(PAGE), name), encoding="utf-8") as file:
        return file.read()


def move_steps(nodes, volume, page=FORMER_MOVE):
    """The steps of "Move to another volume": (first sentence, nodes, shell commands)."""
    with open(page, encoding="utf-8") as file:
        text = file.read().split("\n## Move to another volume\n")[-1].replace("/dev/disk/by-id/NEW-LUN", volume)
    for step in re.split(r"^\d+\. ", text, flags=re.M)[1:]:
        where = {"On every node": nodes, "On one node": nodes[:1]}[step.split(",")[0]]
        yield re.split(r"[.:]\s", step)[0], where, re.findall(r"^ {7,}(\S.*)", step, re.M)
