#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Cuts a node's port in a cluster with Corosync's defaults, sets diskhb up, lets the port lose packets, and cuts it again.
With --two-sites, the cluster spans two sites that share no disk, and the link between their arrays
is then cut as well."""
import argparse
import atexit
import json
import os
import re
import shutil
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import demo_browse
import law
from installed import DefaultLab, DefaultSites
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
PAUSE_LIMIT_MS = 1000
SHORT_STALL_MS = 250  # diskhbd duplicates no packet that is later, so a lost token waits for Corosync's repetition
DAMAGE = ("cpg_duplicated", "cpg_reordered", "cpg_corrupt")
FAULTS = ("cpg_lost", *DAMAGE)


def corosync_version():
    """Version of the installed Corosync."""
    shown = subprocess.run(["corosync", "-v"], text=True, capture_output=True, check=False).stdout
    found = re.search(r"version '([^']+)'", shown)
    return found[1] if found else "unknown"


def describe_volume(lab):
    size = f"{lab.volume.size_bytes >> 20} MiB"
    if isinstance(lab, Sites):
        return f"2 files of {size} a site on {file_system(lab.dir)}, copied over TCP with {2 * lab.delay_ms} ms a write"
    return f"file of {size} on {file_system(lab.dir)}"


def set_up(lab, screen, options=()):
    screen.title("2 of 3: the set-up's command, typed on each node. Its steps and its result:")
    said = []
    try:
        lab.set_up(said.append, options)
    except LabError:
        screen.quote("\n".join(said))
        raise
    command, output = said[-2:]  # the other nodes only wait for the last
    screen.quote("\n".join([command, *re.findall(r"^(?:[-!]|[a-z ]+:) .*", output, re.MULTILINE)]))


def cut_copies(lab, show):
    """Cuts and heals the link between the arrays; only the ring depends on it. The cut is one-way,
    because a node that is no longer heard counts as silent, and has no read deadline."""
    first = lab.nodes[0]
    show.screen.say("  n1# diskhb copy now --wait: " + first.run([lab.binary("bin/diskhb"), "copy", "now", "--wait"]).stdout.strip())
    show.tell("the link between the arrays is cut, from n1's site to the other")
    lab.arrays[1].set_reachable(False)
    begin = time.monotonic()
    while not lab.is_far_link(False) and time.monotonic() < begin + 30:
        show.run_for(1)
    show.run_for(2)
    missed = sum(peer["deadline_breaches"] for peer in first.ring_status()["peers"])
    show.screen.say(f"  n1 reports {missed} missed read deadlines")
    show_status(first, show.screen, 1)
    show.tell("it is repaired; diskhb-copyd and the ring find it by themselves")
    lab.arrays[1].set_reachable(True)
    while not lab.is_far_link(True) and time.monotonic() < begin + 120:
        show.run_for(1)
    show.run_for(2)


def begin_cut(lab, show, before_s, seconds):
    """Starts the load, and cuts the first node's port after before_s; returns the stream."""
    stream = Stream(lab, rate=RATE, size=SIZE, on_line=show.on_line).start()
    show.run_for(before_s)
    show.tell(f"the port of n1 is cut for {seconds} s")
    lab.cut("n1")
    return stream


def heal(lab, show):
    """Repairs the port, and waits until knet uses it."""
    show.tell("the port is repaired")
    lab.heal()
    show.run_for(AROUND_S)
    wait_link(lab, 0, True, 30)
    show.run_for(0.1)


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
    show = Show(screen, lab)
    stream = begin_cut(lab, show, AROUND_S, seconds)
    show.run_for(seconds)
    heal(lab, show)
    lab.wait_whole(60)
    return results_of(lab, stream)


def results_with_stall(lab, stream, stalls):
    """Also says whether the machine stood still during the longest pause."""
    results = results_of(lab, stream)
    gap_at = stream.verdict()["longest_gap_at"]
    gap = gap_at, min(gap_at + results["longest_gap_ms"] / 1000, time.monotonic())
    return {**results, "machine_stall": stalls.during(*gap), "short_stall": stalls.during(*gap, SHORT_STALL_MS)}


def show_status(node, screen, lines=None):
    """Prints the status without its table."""
    status = node.run([node.lab.binary("bin/diskhb"), "status"], check=False)
    screen.say(f"  {node.name}# diskhb status")
    screen.say("  " + "; ".join(re.findall(r"^\S.*", status.stdout + status.stderr, re.MULTILINE)[:lines]), indent=2)


def lossy_port(lab, show, stalls):
    """Lets the first node's port lose packets for a while; returns the results."""
    stream = Stream(lab, rate=RATE, size=SIZE, on_line=show.on_line).start()
    show.tell(f"the port of n1 loses {LOSS_PERCENT} % of its packets for {LOSS_S} s")
    lab.lose("n1", LOSS_PERCENT)
    show.run_for(LOSS_S)
    show_status(lab.nodes[0], show.screen)
    lab.stop_dropping()
    return {"lossy": results_with_stall(lab, stream, stalls)}


def history_of(node, cut_ms):
    """The members of the JSON that hold what diskhb history tells of the cut. The loss before it is part of the same outage."""
    diskhb = node.lab.binary("bin/diskhb")
    for _ in range(25):  # after the loss, packets are duplicated for half a minute more
        told = json.loads(node.run([diskhb, "history", "--json"]).stdout)
        if all(each["ended_ms"] for each in told["outages"]):
            break
        time.sleep(2)
    cuts = [each for each in told["outages"] if any(one["kind"] == "nic_failed" and one["reason"] == "no_carrier" and one["node"] == 1
                                                    for one in each["episodes"])]
    if told["silent"] or len(cuts) != 1 or "n1" not in cuts[0]["nodes"] or cuts[0]["fenced"]:
        return {"history": node.run([diskhb, "history"]).stdout, "history_is_right": False}
    head, *steps = node.run([diskhb, "history"]).stdout.split("\n\n")[told["outages"].index(cuts[0])].splitlines()
    early = sum(step["time_ms"] < cut_ms - 500 for step in cuts[0]["steps"])
    return {"history": "\n".join([head, *["  (the lines about the loss are left out here)"] * bool(early), *steps[early:]]), "history_is_right": True}


def cut_with_diskhb(lab, screen, seconds):
    """Returns the results."""
    first, last = lab.nodes[0], lab.nodes[-1]
    # knet detects a cut in the normal time only when its links have been up for this long.
    settled_at = time.monotonic() + BACKOFF_S
    stalls = StallWatch()
    stalls.start()
    idle = first.ring_ping(last.id, 5)
    show = Show(screen, lab)
    lossy = lossy_port(lab, show, stalls)
    stream = begin_cut(lab, show, max(1, settled_at - time.monotonic()), seconds)
    cut_ms = time.time() * 1000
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
    return {
        **results_with_stall(lab, stream, stalls),
        **lossy,
        "longest_gap_limit_ms": PAUSE_LIMIT_MS,
        "ring_rtt_us_p50": round(busy["p50_us"], 1),
        "ring_rtt_idle_us_p50": round(idle["p50_us"], 1),
        **history_of(last, cut_ms),
    }


def demonstrate(options, screen):
    screen.title(f"1 of 3: without diskhb. {options.nodes} nodes in namespaces run Corosync {corosync_version()} with its "
                 f"defaults. Each sends {RATE} CPG messages of {SIZE} bytes a second to all.")
    kind = DefaultSites if options.two_sites else DefaultLab
    with kind(f"demo-{os.getpid()}", nodes=options.nodes) as lab:
        lab.checks_json = False  # the demo does not build the schemas
        control = cut_without_diskhb(lab, screen, options.seconds)
        volume = describe_volume(lab)
        set_up(lab, screen)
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
        "longest pause of the others": f"{result['others_pause_ms'] / 1000:.2f} s",
        "deliveries, of those due": f"{result['cpg_delivered']} of {result['cpg_expected']}",
        "doubled, out of order, damaged": ", ".join(str(result[key]) for key in DAMAGE),
    }


def summary(result, screen):
    """Prints both results side by side; returns whether all with diskhb are good."""
    before, after = column(result["control"]), column(result)
    screen.title(f"{'The cut':<34}{'without diskhb':<22}with diskhb")
    for what in before:
        screen.say(f"  {what:<32}{before[what]:<22}{after[what]}")
    lossy = result.get("lossy", result)
    if lossy is not result:
        screen.say(f"While the port lost {LOSS_PERCENT} %, the longest pause was {lossy['others_pause_ms'] / 1000:.2f} s.")
    is_whole = (result["whole_at_the_end"] and result["cpg_sent"] > 0
                and not any(result[key] or lossy[key] for key in ("membership_changes", "quorum_losses", *FAULTS)))
    screen.say(screen.good("With diskhb, the cluster stayed whole: no change of membership, nothing lost.")
               if is_whole else screen.bad("With diskhb, the cluster did NOT stay whole."))
    limit_ms = result["longest_gap_limit_ms"]
    slow = [part for part in (result, result.get("lossy")) if part and part["longest_gap_ms"] > limit_ms]
    for part in slow:
        fault = "cut" if part is result else "loss"
        screen.say(screen.bad(f"It paused for {part['longest_gap_ms']:.0f} ms in the run with the {fault}; the limit is {limit_ms} ms."))
        if part["machine_stall"]:
            screen.say(f"The machine stalled meanwhile: {part['machine_stall']}.")
        elif part.get("short_stall"):
            screen.say(f"A short stall may have cost a token, but excuses nothing: {part['short_stall']}.")
    return is_whole and all(part["machine_stall"] for part in slow)


def show_history(result, screen):
    """Returns whether it has the cut, once and with the right node."""
    screen.title(f"n{result['nodes']}# diskhb history")
    for line in result["history"].splitlines():
        screen.say("  " + line, indent=14 if line.startswith(" ") else 2)
    if not result["history_is_right"]:
        screen.say(screen.bad("The history does NOT tell the cut of n1."))
    return result["history_is_right"]


def main():
    if copies := os.environ.pop("DISKHB_DEMO_COPIES", None):  # tests/demo has made this folder
        atexit.register(shutil.rmtree, copies, ignore_errors=True)
    parser = argparse.ArgumentParser(prog="tests/demo", description=__doc__)
    parser.add_argument("--json", metavar="FILE", help="write what was measured to FILE")
    kinds = parser.add_mutually_exclusive_group()
    kinds.add_argument("--browse", action="store_true", help="downloads to and from a node that loses its cable")
    kinds.add_argument("--two-sites", action="store_true", help="half of the nodes at a site with an array of its own")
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
        result = demo_browse.demonstrate(options, screen, set_up) if options.browse else demonstrate(options, screen)
    except LabError as error:
        sys.exit(f"tests/demo: {error}")
    except KeyboardInterrupt:
        sys.exit("tests/demo: interrupted; all of it was removed")
    good = (demo_browse.summary if options.browse else summary)(result, screen)
    if not options.browse:
        good = show_history(result, screen) and good
    if options.json:
        with open(options.json, "w", encoding="utf-8") as file:
            json.dump(result, file, indent=2)
            file.write("\n")
    for part in () if options.browse else (result, result.get("lossy", result)):
        forbidden = DAMAGE if part["membership_changes"] else (*FAULTS, "quorum_losses")
        if faults := {key: part[key] for key in forbidden if part[key]}:
            sys.exit(law.announce(f"with diskhb: {faults}"))
    sys.exit(0 if good else 1)


if __name__ == "__main__":
    main()
