# SPDX-License-Identifier: BSD-3-Clause
"""What the demo prints while its cluster runs."""
import os
import queue
import shutil
import sys
import textwrap
import time

from lab import is_up

PAUSE_MS = 500


class Screen:
    """Prints text for people, in colour if the output is a terminal."""

    def __init__(self):
        self.colour = sys.stdout.isatty() and "NO_COLOR" not in os.environ

    def paint(self, text, code):
        return f"\033[{code}m{text}\033[0m" if self.colour else text

    def good(self, text):
        return self.paint(text, "32")

    def bad(self, text):
        return self.paint(text, "31;1")

    def fitted(self, text, indent):
        """The text in lines that fit the terminal; further lines are indented."""
        return textwrap.fill(text, max(80, shutil.get_terminal_size().columns),
                             subsequent_indent=" " * indent, break_on_hyphens=False)

    def say(self, text="", indent=4):
        print(text if "\033" in text else self.fitted(text, indent), flush=True)

    def quote(self, text):
        """Prints the output of a command as it is."""
        print(textwrap.indent(text.rstrip(), "  "), flush=True)

    def title(self, text):
        self.say()
        print(self.paint(self.fitted(text, 0), "1"), flush=True)


class Show:
    """The live view: a row whenever something changes. The links are those of the first node, and the times those of the last."""

    def __init__(self, screen, lab):
        self.screen = screen
        self.lab = lab
        self.began = time.monotonic()
        self.lines = queue.Queue()
        self.latest = {}
        self.shown = None
        self.screen.say(f"{'time':>6} {'network':<8} {'ring':<8} members quorate messages")

    def on_line(self, line):
        """Called by the stream's reader threads for each line of a node."""
        if line["event"] != "second":
            return
        self.latest[line["node"]] = line
        if line["node"] == self.lab.nodes[-1].id:
            self.lines.put(line)

    def tell(self, text):
        """Prints what is done to the cluster."""
        self.screen.say(f"{time.monotonic() - self.began:4.0f} s " + self.screen.paint(f"-- {text}", "1"), indent=10)

    def run_for(self, seconds):
        """Follows the cluster for this time."""
        deadline = time.monotonic() + seconds
        while time.monotonic() < deadline:
            try:
                line = self.lines.get(timeout=max(0.05, deadline - time.monotonic()))
                # A query may take longer than a second: then some lines are skipped.
                while not self.lines.empty():
                    line = self.lines.get_nowait()
            except queue.Empty:
                continue
            self.show(line)

    def show(self, line):
        first, *others = self.lab.nodes
        links = first.links()
        quorate = sum(self.latest.get(node.id, line)["quorate"] for node in self.lab.nodes)
        columns = [
            self.state([is_up(links, peer, 0) for peer in others], 8),
            self.state([is_up(links, peer, 1) for peer in others], 8) if self.lab.ring else f"{'none':<8}",
            self.count(len(line["members"])),
            self.count(quorate),
            self.screen.bad("are held up") if line["gap_ms"] >= PAUSE_MS else self.screen.good("flow"),
        ]
        if columns != self.shown:
            self.shown = columns
            self.screen.say(f"{time.monotonic() - self.began:4.0f} s " + " ".join(columns))

    def count(self, nodes):
        paint = self.screen.good if nodes == len(self.lab.nodes) else self.screen.bad
        return paint(f"{nodes} of {len(self.lab.nodes)} ")

    def state(self, states, width):
        if all(states):
            return self.screen.good(f"{'up':<{width}}")
        text = "DOWN" if not any(states) else f"{sum(states)}/{len(states)} up"
        return self.screen.bad(f"{text:<{width}}")
