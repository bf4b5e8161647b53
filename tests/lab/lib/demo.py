#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Cuts a node's port in a cluster with Corosync's defaults, sets diskhb up, lets the port lose packets, and cuts it again.
With --two-sites, the cluster spans two sites that share no disk, and the link between their arrays
is then cut as well."""
import argparse
import json
import os
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import config
import law
from installed import DefaultLab
from live_view import Screen, Show
from sandbox import LabError
from scenario import BACKOFF_S, wait_link
from sites import Sites
from stalls import StallWatch
from stream import Stream

RATE = 100  # all nodes share the processors: a heavier load would show their speed, not the cut
SIZE = 1024
AROUND_S = 2
LOSS_PERCENT, LOSS_S = 10, 5
DAMAGE = ("cpg_duplicated", "cpg_reordered", "cpg_corrupt")
FAULTS = ("cpg_lost", *DAMAGE)


class DefaultSites(Sites):
    """Two sites with Corosync's defaults. `diskhb setup` needs one shared volume, so set_up() takes
    the steps of doc/admin/two-sites.md."""

    def __init__(self, name, nodes):
        super().__init__(name, nodes, ring=False)

    def write_configs(self):
        for node in self.nodes:
            node.write_config(config.default_conf([each.id for each in self.nodes]), "")

    def set_up(self, say):
        self.ring = True
        say("each site formats its send volume, and the copy at the other site")
        self._format_volumes()
        say("each node gets diskhb.toml, a second link and its timers, and starts the daemons")
        super().write_configs()
        for node in self.nodes:
            node.start_diskhbd()
        say("n1# corosync-cfgtool -R")
        self.nodes[0].run(["corosync-cfgtool", "-R"])
        self.wait_whole(60)
        for node in self.nodes:
            node.start_process("diskhb-watch", [self.binary("bin/diskhb"), "watch", "--serve"])


def corosync_version():
    """Version of the installed Corosync."""
    shown = subprocess.run(["corosync", "-v"], text=True, capture_output=True, check=False).stdout
    found = re.search(r"version '([^']+)'", shown)
    return found[1] if found else "unknown"


def describe(lab, screen):
    """Prints the setup; returns a description of the volumes."""
    if isinstance(lab, Sites):
        volume = (f"2 files of {lab.volume.size_bytes >> 20} MiB a site on {file_system(lab.dir)}, "
                  "copied over TCP")
        for site in (0, 1):
            names = " and ".join(node.name for node in lab.nodes_of(site))
            screen.say(f"  site {'AB'[site]}, {names}: they write to {lab.arrays[site].send}")
            screen.say(f"    and read the other site from {lab.arrays[site].copy}, to which its "
                       "diskhb-copyd copy")
    else:
        volume = f"file of {lab.volume.size_bytes >> 20} MiB on {file_system(lab.dir)}"
        screen.say(f"  the shared volume: {lab.volume.device} ({volume})")
    return volume


def cut_copies(lab, show):
    """Cuts and heals the link between the arrays; only the ring depends on it."""
    show.screen.title("The link between the arrays is cut now: the network carries on")
    show.header()
    lab.cut_far()
    begin = time.monotonic()
    while not lab.is_far_link(False) and time.monotonic() < begin + 30:
        show.run_for(1)
    show.run_for(2)
    show.screen.title("It is healed: diskhb-copyd and the ring find it again by themselves")
    show.header()
    lab.heal_far()
    while not lab.is_far_link(True) and time.monotonic() < begin + 120:
        show.run_for(1)
    show.run_for(2)


def begin_cut(lab, screen, before_s, seconds):
    """Starts the load, and cuts the first node's port after before_s; returns the view and the stream."""
    show = Show(screen, lab)
    stream = Stream(lab, rate=RATE, size=SIZE, on_line=show.on_line).start()
    screen.title(f"Every node sends {RATE} CPG messages of {SIZE} bytes a second to all")
    show.header()
    show.run_for(before_s)
    screen.title(f"The port of n1 is cut now, for {seconds} s")
    show.header()
    lab.cut("n1")
    return show, stream


def heal(lab, show):
    """Repairs the port, and waits until knet uses it."""
    show.screen.title("The port is repaired")
    show.header()
    lab.heal()
    show.run_for(AROUND_S)
    wait_link(lab, 0, True, 30)


def results_of(lab, stream):
    """Ends the stream; returns the members of the JSON that both cuts have."""
    is_whole = lab.is_whole()
    verdict = stream.stop()
    others = [end for node_id, end in stream.ends.items() if node_id != lab.nodes[0].id]
    return {
        "whole_at_the_end": is_whole,
        "thrown_out": verdict["members_left"] > 0,
        "others_pause_ms": round(max(end["senders"][str(end["node"])]["longest_gap_ms"] for end in others), 1),
        **{key: verdict[key] for key in ("membership_changes", "quorum_losses", "longest_gap_ms", "latency_us_p50")},
        **{f"cpg_{key}": verdict[key]
           for key in ("sent", "expected", "delivered", "lost", "duplicated", "reordered", "corrupt")},
    }


def cut_without_diskhb(lab, screen, seconds):
    """Returns the results of the control."""
    show, stream = begin_cut(lab, screen, AROUND_S, seconds)
    show.run_for(seconds)
    heal(lab, show)
    lab.wait_whole(60)
    return results_of(lab, stream)


def show_status(node, screen):
    screen.title(f"{node.name}# diskhb status")
    status = node.run([node.lab.binary("bin/diskhb"), "status"], check=False)
    screen.quote(status.stdout + status.stderr)


def lossy_port(lab, screen):
    """Lets the first node's port lose packets for a while; returns the results."""
    show = Show(screen, lab)
    stream = Stream(lab, rate=RATE, size=SIZE, on_line=show.on_line).start()
    screen.title(f"First, the port of n1 loses {LOSS_PERCENT} % of its packets for {LOSS_S} s")
    show.header()
    lab.lose("n1", LOSS_PERCENT)
    show.run_for(LOSS_S)
    show_status(lab.nodes[0], screen)
    lab.stop_dropping()
    return {"lossy": results_of(lab, stream)}


def cut_with_diskhb(lab, screen, seconds):
    """Returns the results."""
    first, last = lab.nodes[0], lab.nodes[-1]
    # knet detects a cut in the normal time only when its links have been up for this long.
    settled_at = time.monotonic() + BACKOFF_S
    stalls = StallWatch()
    stalls.start()
    idle = first.ring_ping(last.id, 5)
    screen.say(f"  a round trip over the idle ring, n1 to {last.name}: {idle['p50_us']:.0f} us")
    lossy = {} if isinstance(lab, Sites) else lossy_port(lab, screen)
    show, stream = begin_cut(lab, screen, max(1, settled_at - time.monotonic()), seconds)
    show.run_for(seconds / 2)
    # The pings run in another thread, so that the live view continues.
    with ThreadPoolExecutor(1) as pool:
        answer = pool.submit(first.ring_ping, last.id, max(1, seconds // 2 - 2))
        show.run_for(seconds / 2)
        busy = answer.result()
    show_status(last, screen)
    heal(lab, show)
    if isinstance(lab, Sites):
        cut_copies(lab, show)
    timeout = "runtime.config.totem.interface.0.knet_ping_timeout"
    # Between two sites, copying takes time, and Corosync may have to send lost messages several
    # times.
    limit_ms = first.cmap(timeout)[timeout] + config.KNET_TICK_MS + (2000 if isinstance(lab, Sites) else 1000)
    results = results_of(lab, stream)
    gap_at = stream.verdict()["longest_gap_at"]
    return {
        **results,
        **lossy,
        "longest_gap_limit_ms": limit_ms,
        "machine_stall": stalls.during(gap_at, min(gap_at + results["longest_gap_ms"] / 1000, time.monotonic())),
        "ring_rtt_us_p50": round(busy["p50_us"], 1),
        "ring_rtt_idle_us_p50": round(idle["p50_us"], 1),
    }


def demonstrate(options, screen):
    screen.title(f"1 of 3: without diskhb. Starting {options.nodes} nodes in namespaces of this machine, "
                 f"with Corosync {corosync_version()} and its defaults")
    kind = DefaultSites if options.two_sites else DefaultLab
    with kind(f"demo-{os.getpid()}", nodes=options.nodes) as lab:
        lab.checks_json = False  # the demo does not build the schemas
        control = cut_without_diskhb(lab, screen, options.seconds)
        screen.title("2 of 3: the set-up, " + ("by hand, as two sites need it" if options.two_sites else
                                               "with the README's command. Without ssh, it is typed on each node"))
        volume = describe(lab, screen)
        lab.set_up(screen.quote)
        screen.title("3 of 3: the same cut with diskhb")
        results = cut_with_diskhb(lab, screen, options.seconds)
    return {
        "nodes": options.nodes,
        "cuts": 1,
        "cut_seconds": options.seconds,
        "sites": 2 if options.two_sites else 1,
        **results,
        "corosync_version": corosync_version(),
        "volume": volume,
        "control": control,
    }


def file_system(path):
    """The type of the file system that contains a path."""
    return subprocess.run(["findmnt", "-n", "-o", "FSTYPE", "-T", path], text=True, capture_output=True,
                          check=False).stdout.strip() or "disk"


def column(result):
    """The results of one cut as text, by their titles."""
    return {
        "n1": "was thrown out" if result["thrown_out"] else "stayed a member",
        "membership changes": result["membership_changes"],
        "losses of quorum": result["quorum_losses"],
        "longest pause of the others": f"{result['others_pause_ms'] / 1000:.1f} s",
        "deliveries, of those due": f"{result['cpg_delivered']} of {result['cpg_expected']}",
        "missed": result["cpg_lost"],
        "doubled, out of order, damaged": ", ".join(str(result[key]) for key in DAMAGE),
    }


def summary(result, screen):
    """Prints both results side by side; returns whether all with diskhb are good."""
    screen.title(f"The port of n1 was cut for {result['cut_seconds']} s, in a cluster of {result['nodes']} nodes")
    before, after = {"": "without diskhb", **column(result["control"])}, {"": "with diskhb", **column(result)}
    for what in before:
        screen.say(f"  {what:<32}{before[what]:<22}{after[what]}")
    screen.say()
    lossy = result.get("lossy", result)
    if lossy is not result:
        screen.say(f"  While the port lost {LOSS_PERCENT} %, the longest pause was {lossy['others_pause_ms'] / 1000:.2f} s.", indent=2)
    screen.say(f"  The ring's round trip: {result['ring_rtt_us_p50']:.0f} us while it carries the cluster, "
               f"{result['ring_rtt_idle_us_p50']:.0f} us idle.", indent=2)
    screen.say(f"  The volume: {result['volume']}.", indent=2)
    is_whole = (result["whole_at_the_end"] and result["cpg_sent"] > 0
                and not any(result[key] or lossy[key] for key in ("membership_changes", "quorum_losses", *FAULTS)))
    screen.say()
    screen.say(screen.good("With diskhb, the cluster stayed whole: no change of membership, nothing lost.")
               if is_whole else screen.bad("With diskhb, the cluster did NOT stay whole."))
    if result["longest_gap_ms"] <= result["longest_gap_limit_ms"]:
        return is_whole
    screen.say(screen.bad(f"It paused for {result['longest_gap_ms']:.0f} ms; the limit is "
                          f"{result['longest_gap_limit_ms']} ms."))
    if result["machine_stall"]:
        screen.say(f"The machine stalled meanwhile: {result['machine_stall']}.")
    return is_whole and bool(result["machine_stall"])


def main():
    parser = argparse.ArgumentParser(prog="tests/demo", description=__doc__)
    parser.add_argument("--json", metavar="FILE", help="write what was measured to FILE")
    parser.add_argument("--two-sites", action="store_true",
                        help="half of the nodes at a site with an array of its own")
    parser.add_argument("--nodes", type=int, choices=range(2, 9), metavar="2..8",
                        help="3 if not given, 4 with --two-sites")
    parser.add_argument("--seconds", type=int, default=15, help="how long the port is cut")
    parser.add_argument("--only-options", action="store_true", help=argparse.SUPPRESS)  # before the build
    options = parser.parse_args()
    if options.seconds < 0:
        parser.error(f"--seconds {options.seconds} is no time; 15 is enough for Corosync to give a node up")
    if options.json and (os.path.isdir(options.json) or not os.path.isdir(os.path.dirname(options.json) or ".")):
        parser.error(f"--json {options.json} cannot be written; name a file in a folder that exists")
    if options.only_options:
        return
    options.nodes = options.nodes or (4 if options.two_sites else 3)
    screen = Screen()
    try:
        result = demonstrate(options, screen)
    except LabError as error:
        sys.exit(f"tests/demo: {error}")
    except KeyboardInterrupt:
        sys.exit("tests/demo: interrupted; all of it was removed")
    good = summary(result, screen)
    if options.json:
        with open(options.json, "w", encoding="utf-8") as file:
            json.dump(result, file, indent=2)
            file.write("\n")
    for part in (result, result.get("lossy", result)):
        forbidden = DAMAGE if part["membership_changes"] else (*FAULTS, "quorum_losses")
        if faults := {key: part[key] for key in forbidden if part[key]}:
            sys.exit(law.announce(f"with diskhb: {faults}"))
    sys.exit(0 if good else 1)


if __name__ == "__main__":
    main()
