# SPDX-License-Identifier: BSD-3-Clause
"""Reads the commands of a procedure from the documentation; tests/guests also uses this."""
import os
import re
import shlex

PAGES = os.path.join(os.path.dirname(__file__), "../../../diskhb/doc/admin")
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
    with open(os.path.join(PAGES, name), encoding="utf-8") as file:
        return file.read()


def steps(text, nodes, volume):
    """The numbered steps of a text: (first sentence, nodes, shell commands)."""
    for step in re.split(r"^\d+\. ", text.replace("/dev/disk/by-id/NEW-LUN", volume), flags=re.M)[1:]:
        where = {"On every node": nodes, "On one node": nodes[:1]}[step.split(",")[0]]
        yield re.split(r"[.:]\s", step)[0], where, re.findall(r"^ {7,}(\S.*)", step, re.M)


def move_steps(nodes, volume):
    """The steps by which the manual of 0.3.0 moves a cluster to another volume."""
    with open(FORMER_MOVE, encoding="utf-8") as file:
        return steps(file.read().split("\n## Move to another volume\n")[-1], nodes, volume)


def present_move_steps(nodes, volume):
    """The two steps of "Move to another volume", and those of the quorum disk between them."""
    def section(name, heading):
        return steps(page_text(name).split(f"\n## {heading}\n")[1].split("\n## ")[0], nodes, volume)
    add, drop = section("storage.md", "Move to another volume")
    return [add, *section("quorum-disk.md", "Change the volumes"), drop]
