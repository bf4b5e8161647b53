# SPDX-License-Identifier: BSD-3-Clause
"""Shared code of the scenario tests: run a scenario, check, report.

A scenario is a function of (lab, report). It fails if a check fails or a wait times out. It runs
once: only tests/run repeats a test, and never after a breach of the law.
"""
import os
import re
import shutil
import sys
import time
import traceback

import config
import law
from lab import BASE, Lab, is_up
from sandbox import LabError, user_folder, wait_until
from stalls import NEAR_MISS, STALL_MS, StallWatch

SOAK = os.environ.get("DISKHB_SOAK") == "1"
LOGS = user_folder("diskhb-lab-logs")
# After a link has gone down, knet multiplies its timeout by a back-off factor that starts at 10 and
# falls by one per second (libknet/threads_heartbeat.c). Until the factor is 1 again, knet detects
# another cut later than normal.
BACKOFF_S = 11
# Messages per second and node, for scenarios that are not about load. In the short run they share the
# processors, and a Corosync that cannot keep up answers no queries.
RATE = 1000 if SOAK else 200
# Up to this multiple of a promised time, a miss is near.
TOLERANCE = 2


def detection_ms(lab, link=0):
    """The longest time that knet needs to detect that a link is dead."""
    return lab.timers[f"link{link}_ping_timeout"] + config.KNET_TICK_MS


def token_ms(lab):
    """Totem's token timeout, which grows with each node after the second (totemconfig.c)."""
    return lab.timers["token"] + 650 * max(0, len(lab.nodes) - 2)


class Report:
    """The measurements and problems of a scenario."""

    def __init__(self, name, is_meant_to_fail=False, stalls=None):
        self.name = name
        self.is_meant_to_fail = is_meant_to_fail
        self.stalls = stalls or StallWatch()
        self.problems = []
        self.near_misses = []
        self.breaches = []
        self.began = time.monotonic()

    def measured(self, what, value):
        """Prints a measurement."""
        print(f"  {what + ' ':.<58} {value}", flush=True)

    def check(self, is_right, what):
        """Records a problem unless is_right."""
        if not is_right:
            self.problems.append(what)
            print(f"  {'found, as it must be' if self.is_meant_to_fail else 'WRONG'}: {what}",
                  flush=True)

    def check_law(self, is_right, what):
        """Records a breach of the law unless is_right, and ends the scenario."""
        if is_right:
            return
        self.breaches.append(what)
        self.check(False, what)
        if not self.is_meant_to_fail:
            raise law.Breach(what)

    def step(self, text):
        """Prints the next step."""
        print(f"[{time.monotonic() - self.began:6.1f} s] {text}", flush=True)

    def check_exact(self, verdict, what="CPG stream"):
        """Checks that every node received every message once, in order and intact."""
        self.measured(f"{what}: messages sent, deliveries expected",
                      f"{verdict['sent']}, {verdict['expected']}")
        faults = {key: verdict[key] for key in ("lost", "duplicated", "reordered", "corrupt")}
        for key, count in faults.items():
            self.measured(f"{what}: {key}", count)
        # After a membership change, Stream.breaches() knows which nodes stayed together.
        is_damage = any(count for key, count in faults.items() if key != "lost")
        check = self.check if verdict["membership_changes"] and not is_damage else self.check_law
        check(not any(faults.values()), f"{what}: messages {faults}")
        self.check(verdict["complete"], f"{what}: not every node has ended well")
        self.check(verdict["sent"] > 0, f"{what}: nothing was sent")
        self.measured(f"{what}: latency p50, p99, max [us]",
                      f"{verdict['latency_us_p50']}, {verdict['latency_us_p99']}, "
                      f"{verdict['latency_us_max']}")

    def check_unshaken(self, verdict, what="CPG stream"):
        """Checks that no node saw a membership change or a loss of quorum."""
        # Corosync alone never loses quorum within one membership.
        check = self.check if verdict["membership_changes"] else self.check_law
        for key in ("membership_changes", "quorum_losses"):
            self.measured(f"{what}: {key.replace('_', ' ')}", verdict[key])
            check(verdict[key] == 0, f"{what}: {verdict[key]} {key.replace('_', ' ')}")

    def check_undisturbed(self, verdict, what="CPG stream"):
        """Checks both of these."""
        self.check_unshaken(verdict, what)
        self.check_exact(verdict, what)

    def expect_within(self, what, took_ms, expected_ms, since=None, until=None):
        """Checks a promised time. Each miss fails the scenario. It is a near miss up to twice the time, or
        if the machine stalled during the wait. The wait lasted from `since` to `until`, in
        time.monotonic(); by default it has just ended."""
        self.measured(f"{what} [ms], expected at most", f"{took_ms:.0f}, {expected_ms:.0f}")
        if took_ms <= expected_ms:
            return
        text = f"{what.strip()}: {took_ms:.0f} ms, expected at most {expected_ms:.0f} ms"
        until = time.monotonic() if until is None else until
        since = until - took_ms / 1000 if since is None else since
        stall = self.stalls.during(since, until, min(STALL_MS, expected_ms))
        if took_ms > TOLERANCE * expected_ms and not stall:
            self.check(False, text)
        else:
            self.near_misses.append(text)
            print(f"  SLOW: {self.name}: {text}" + (f"; {stall}" if stall else ""), flush=True)

    def expect_gap(self, verdict, expected_ms, what="CPG stream"):
        """Checks the longest time in which a node received nothing."""
        gap_ms, since = verdict["longest_gap_ms"], verdict["longest_gap_at"]
        self.expect_within(f"{what}: longest gap", gap_ms, expected_ms, since,
                           min(since + gap_ms / 1000, time.monotonic()))

    def conclude(self) -> int:
        """Prints the verdict; returns the exit code."""
        if not self.problems and not self.near_misses:
            print(f"{self.name}: passed in {time.monotonic() - self.began:.0f} s")
            return 0
        print(f"{self.name}: FAILED: " + "; ".join(self.problems + self.near_misses), flush=True)
        if not self.problems:
            print(NEAR_MISS + self.name, flush=True)
        return law.EXIT_CODE if self.breaches else 1


def only_timers_are_short(findings):
    """Whether all errors of "diskhb setup --check" say that timers are too short for the measured
    speed of the volume. On a busy machine these errors are correct."""
    errors = re.findall(r"^error +(.*)$", findings, re.MULTILINE)
    return bool(errors) and all(re.match(r"(totem\.|link \d )", error) for error in errors)


def settle(lab, stream=None):
    """Waits until knet's back-off is over, so that a cut is detected in the normal time."""
    lab.wait_whole(60)
    if stream:
        stream.run_for(BACKOFF_S)
    else:
        time.sleep(BACKOFF_S)


def wait_link(lab, link, connected, timeout_s, nodes=None):
    """Waits until a link is up (or down) on every node, or only on the links of the given nodes."""
    def reached():
        for node in lab.nodes:
            links = node.links()
            for peer in lab.nodes:
                concerned = nodes is None or node in nodes or peer in nodes
                if node is not peer and concerned and is_up(links, peer, link) != connected:
                    return False
        return True
    wait_until(reached, timeout_s, f"link {link} to be {'up' if connected else 'down'}", 0.2)


def cut_for(lab, stream, what, seconds):
    """Cuts the network for this time, but at least until the affected nodes have lost link 0. Then
    heals it and waits until link 0 is up again."""
    concerned = None if what == "all" else [lab.node(what.partition(":")[0])]
    begin = time.monotonic()
    lab.cut(what)
    wait_link(lab, 0, False, 10, concerned)
    stream.run_for(max(0.0, seconds - (time.monotonic() - begin)))
    lab.heal(what)
    wait_link(lab, 0, True, 30, concerned)


def check_recovered(lab, report, stream, network_downs):
    """Checks that faults of the ring did not affect the network, which had gone down network_downs
    times before them, and that the ring carries the stream again when the network is cut. Ends the
    stream."""
    flaps = lab.downs(0) - network_downs
    report.measured("how often the network link went down", flaps)
    report.check(flaps == 0, f"the network link went down {flaps} times")

    settle(lab, stream)
    report.step("cut: the ring carries again")
    cut_for(lab, stream, "all", 5)
    verdict = stream.stop()
    report.check_undisturbed(verdict)
    report.expect_gap(verdict, detection_ms(lab) + 1000)


def _play(lab, body, report):
    """Runs the scenario. However it ends, the witnesses are asked for breaches: a second vote may
    first show as a wait that times out."""
    try:
        body(lab, report)
        if not report.problems:
            for problem in (text for check in lab.last_checks for text in check()):
                report.check(False, problem)
    except law.Breach:
        pass
    except LabError as error:
        report.check(False, str(error))
    except Exception as error:
        traceback.print_exc()
        report.check(False, repr(error))
    found = [text for witness in lab.witnesses for text in witness.breaches()]
    if found and not report.breaches:
        report.breaches += found
        report.check(False, "; ".join(found))
    if report.breaches:
        law.announce("; ".join(report.breaches))


def _show_stalls(lab, report):
    """Prints signs of a stall, for the reader of a failure."""
    found = [report.stalls.during(report.began, time.monotonic())]
    found += [f"{node.name}: {line.strip()}" for node in lab.nodes if not node.was_frozen
              for line in node.log_text().splitlines() if "not scheduled for" in line]
    for line in filter(None, found):
        print(f"  the machine stalled: {line}")


def copy_logs(lab, name):
    """Copies the logs of all nodes to a folder that outlives the lab, and returns it."""
    where = os.path.join(LOGS, name)
    shutil.rmtree(where, ignore_errors=True)
    lab.keep_logs(where)
    return where


def _keep_logs(lab, name):
    where = copy_logs(lab, name)
    print(f"  the nodes' logs are kept in {where}; Corosync's of {lab.nodes[0].name} ends with:")
    print("    " + lab.nodes[0].log_tail(lines=25).replace("\n", "\n    "))
    for daemon in ("diskhbd", "diskhb-copyd", "diskhb-quorumd"):
        if lab.nodes[0].log_text(f"/var/log/{daemon}.log"):
            print(f"  {daemon}'s ends with:")
            print("    " + lab.nodes[0].log_tail(f"/var/log/{daemon}.log", 10)
                  .replace("\n", "\n    "))


def run(name, body, kind=Lab, **lab_options):
    """Runs a scenario in its own lab (a Lab, or another `kind`). Exits with 0, 1 or law.EXIT_CODE."""
    if os.geteuid() != 0:
        print("the lab needs root: skipped")
        sys.exit(77)
    report = Report(name)
    report.stalls.start()
    try:
        # With its own folder, a run is independent of whatever another one has left.
        lab = kind(name, directory=os.path.join(BASE, f"{name}-{os.getpid()}"), **lab_options)
        print(f"{name}: {len(lab.nodes)} nodes, {'soak' if SOAK else 'short'} run", flush=True)
        lab.on_failed_start = lambda: _keep_logs(lab, name)
        with lab:
            _play(lab, body, report)
            if report.problems or report.near_misses:
                _show_stalls(lab, report)
                _keep_logs(lab, name)
    except (LabError, OSError) as error:
        report.check(False, str(error))
    sys.exit(report.conclude())
