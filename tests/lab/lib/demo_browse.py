# SPDX-License-Identifier: BSD-3-Clause
"""tests/demo --browse: n1 downloads from a server behind a router, a client downloads from n1, and n1's cable is pulled."""
import os
import pathlib
import subprocess
import sys
import threading
import time

import config
import law
from campus import FAR, Campus, relayed
from installed import DefaultLab
from outside import NAME

BYTES_PER_S = 1_000_000
AROUND_S = 4
ROW_S = 3
PATIENCE_S = 10
TITLES = {"outbound": "n1 from the server", "inbound": "the client from n1"}


class Download(threading.Thread):
    """curl with TLS. Like most clients, it gives up when nothing comes for some time."""

    def __init__(self, host, address, certificate):
        super().__init__(daemon=True)
        self.received, self.pause_s, self.last = bytearray(), 0.0, None
        self.curl = host.popen(["curl", "-sN", "--noproxy", "*", "--cacert", certificate, "--resolve", f"{NAME}:443:{address}",
                                f"https://{NAME}/blob?{BYTES_PER_S}"], stdout=subprocess.PIPE)
        self.began = time.monotonic()
        self.start()

    def run(self):
        part = True
        while part:
            part = self.curl.stdout.read1()
            self.pause_s = max(self.pause_s, time.monotonic() - (self.last or time.monotonic()))
            self.last = time.monotonic()
            self.received += part

    def look(self):
        """Returns its state as text."""
        silent_s = time.monotonic() - (self.last or self.began)
        if self.is_alive() and silent_s > PATIENCE_S:
            self.curl.kill()
        state = "given up" if self.curl.poll() else "stands" if self.is_alive() and silent_s > 1 else ""
        return f"{len(self.received) / 1e6:4.1f} MB {state}"

    def result(self, content):
        if not content.startswith(self.received):
            sys.exit(law.announce("a download was damaged"))
        return {"complete": self.received == content, "longest_pause_ms": round(1000 * self.pause_s)}


def pull_cable(lab, campus, screen, seconds):
    first, far = lab.nodes[0], campus.far
    downloads = {"outbound": Download(first, FAR[0], far.certificate),
                 "inbound": Download(campus.near, config.network_address(first.id), far.certificate)}
    began, rows = time.monotonic(), 0

    def show_while(condition):
        nonlocal rows
        while condition():
            cells = "".join(f"{each.look():<22}" for each in downloads.values())
            if time.monotonic() - began >= ROW_S * (rows + 1):
                rows += 1
                screen.say(f"  {ROW_S * rows:3} s  {cells}" + "".join(f"{name} relays for n1" for name in relayed(first).values()))
            time.sleep(0.1)

    screen.say("   time  " + "".join(f"{title:<22}" for title in TITLES.values()))
    show_while(lambda: time.monotonic() < began + AROUND_S)
    screen.say("  the cable of n1 is pulled")
    lab.cut("n1")
    show_while(lambda: time.monotonic() < began + AROUND_S + seconds)
    screen.say("  it is plugged in again")
    lab.heal()
    show_while(lambda: any(each.is_alive() for each in downloads.values()))
    lab.wait_whole(60)
    return {way: each.result(pathlib.Path(far.folder, "blob").read_bytes()) for way, each in downloads.items()}


def demonstrate(options, screen, set_up):
    screen.title(f"1 of 3: without diskhb. n1, one of {options.nodes} nodes, downloads over TLS from a server behind a router, "
                 f"while a client downloads from n1. Both give up after {PATIENCE_S} s without data.")
    with DefaultLab(f"demo-{os.getpid()}", nodes=options.nodes) as lab:
        lab.checks_json = False
        campus = Campus(lab)
        pathlib.Path(campus.far.folder, "blob").write_bytes(os.urandom(BYTES_PER_S * (options.seconds + 2 * AROUND_S)))
        campus.far.serve()
        campus.serve_on(lab.nodes[0])
        control = pull_cable(lab, campus, screen, options.seconds)
        set_up(lab, screen, ["--relay"])
        screen.title("3 of 3: the same with diskhb")
        return {"nodes": options.nodes, "cut_seconds": options.seconds, **pull_cable(lab, campus, screen, options.seconds), "control": control}


def summary(result, screen):
    """Returns whether both downloads went on without the cable."""
    def cell(part):
        return f"intact, {part['longest_pause_ms'] / 1000:.1f} s pause" if part["complete"] else "broken off"

    screen.title(f"{'The downloads':<26}{'without diskhb':<24}with diskhb")
    for way, title in TITLES.items():
        screen.say(f"  {title:<24}{cell(result['control'][way]):<24}{cell(result[way])}")
    is_good = all(result[way]["complete"] for way in TITLES)
    screen.say(screen.good("With diskhb, no connection broke.") if is_good else screen.bad("With diskhb, a download did NOT finish."))
    return is_good
