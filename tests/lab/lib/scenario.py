# SPDX-License-Identifier: BSD-3-Clause
"""Shared code of the scenario tests: run a scenario, check, report, and detect a stalled machine.

A scenario is a function of (lab, report). It fails if a check fails or a wait times out. If the
machine stalled during a failed scenario, this is reported and the scenario runs once more; the
limits are never relaxed.
"""
import os
import re
import shutil
import sys
import threading
import time

import config
from cost import cpu_ticks
from lab import Lab, is_up
from sandbox import LabError, wait_until

SOAK = os.environ.get("DISKHB_SOAK") == "1"
LOGS = "/var/tmp/diskhb-lab-logs"
# After a link has gone down, knet multiplies its timeout by a back-off factor that starts at 10 and
# falls by one per second (libknet/threads_heartbeat.c). Until the factor is 1 again, knet detects
# another cut later than normal.
BACKOFF_S = 11
# Messages per second and node, for scenarios that are not about load. In the short run they share the
# processors, and a Corosync that cannot keep up answers no queries.
RATE = 1000 if SOAK else 200
STALL_MS = 500
STEAL_SHARE = 0.05


def detection_ms(lab, link=0):
    """The longest time that knet needs to detect that a link is dead."""
    return lab.timers[f"link{link}_ping_timeout"] + config.KNET_TICK_MS


def token_ms(lab):
    """Totem's token timeout, which grows with each node after the second (totemconfig.c)."""
    return lab.timers["token"] + 650 * max(0, len(lab.nodes) - 2)


class StallWatch(threading.Thread):
    """Records how long this process, and so probably others, was not scheduled."""

    def __init__(self):
        super().__init__(daemon=True)
        self.longest_ms = 0.0
        self._ended = threading.Event()
        self._ticks = cpu_ticks()

    def run(self):
        before = time.monotonic()
        while not self._ended.wait(0.05):
            now = time.monotonic()
            self.longest_ms = max(self.longest_ms, (now - before - 0.05) * 1000)
            before = now

    def findings(self, lab):
        """One line for each sign of a stall."""
        self._ended.set()
        found = []
        ticks = cpu_ticks() - self._ticks
        steal, total = ticks["steal"], ticks.total()
        if total and steal / total > STEAL_SHARE:
            found.append(f"the hypervisor took {steal / total:.0%} of the processor time")
        if self.longest_ms > STALL_MS:
            found.append(f"this test was not scheduled for {self.longest_ms:.0f} ms")
        for node in lab.nodes:
            found += [f"{node.name}: {line.strip()}" for line in node.log_text().splitlines()
                      if "not scheduled for" in line
                      ] if node.holder and not node.was_frozen else []
        return found


class Report:
    """The measurements and problems of a scenario."""

    def __init__(self, name, is_meant_to_fail=False):
        self.name = name
        self.is_meant_to_fail = is_meant_to_fail
        self.problems = []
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

    def step(self, text):
        """Prints the next step."""
        print(f"[{time.monotonic() - self.began:6.1f} s] {text}", flush=True)

    def check_exact(self, verdict, what="CPG stream"):
        """Checks that every node received every message once, in order and intact."""
        self.measured(f"{what}: messages sent, deliveries expected",
                      f"{verdict['sent']}, {verdict['expected']}")
        for key in ("lost", "duplicated", "reordered", "corrupt"):
            self.measured(f"{what}: {key}", verdict[key])
            self.check(verdict[key] == 0, f"{what}: {verdict[key]} messages {key}")
        self.check(verdict["complete"], f"{what}: not every node has ended well")
        self.check(verdict["sent"] > 0, f"{what}: nothing was sent")
        self.measured(f"{what}: latency p50, p99, max [us]",
                      f"{verdict['latency_us_p50']}, {verdict['latency_us_p99']}, "
                      f"{verdict['latency_us_max']}")

    def check_unshaken(self, verdict, what="CPG stream"):
        """Checks that no node saw a membership change or a loss of quorum."""
        for key in ("membership_changes", "quorum_losses"):
            self.measured(f"{what}: {key.replace('_', ' ')}", verdict[key])
            self.check(verdict[key] == 0, f"{what}: {verdict[key]} {key.replace('_', ' ')}")

    def expect_within(self, what, took_ms, expected_ms):
        """Reports how long something took, and the longest time that is expected. A longer time does
        not fail the test, because it also depends on the machine: tests/run lists it at its end."""
        self.measured(f"{what} [ms], expected at most", f"{took_ms:.0f}, {expected_ms:.0f}")
        if took_ms > expected_ms:
            print(f"  SLOW: {self.name}: {what}: {took_ms:.0f} ms, expected at most "
                  f"{expected_ms:.0f} ms", flush=True)

    def expect_gap(self, verdict, expected_ms, what="CPG stream"):
        """Reports the longest time in which a node received nothing."""
        self.expect_within(f"{what}: longest gap", verdict["longest_gap_ms"], expected_ms)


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
    report.check_unshaken(verdict)
    report.check_exact(verdict)
    report.expect_gap(verdict, detection_ms(lab) + 1000)


def _attempt(name, body, lab_options):
    report = Report(name)
    stalls = []
    watch = StallWatch()
    watch.start()
    try:
        options = dict(lab_options)
        lab = options.pop("kind", Lab)(name, **options)
        lab.on_failed_start = lambda: _keep_logs(lab, name)
        with lab:
            try:
                body(lab, report)
            except LabError as error:
                report.check(False, str(error))
            finally:
                stalls = watch.findings(lab)
                if report.problems or sys.exc_info()[0]:
                    _keep_logs(lab, name)
    except LabError as error:
        report.check(False, str(error))
    return report, stalls


def _keep_logs(lab, name):
    where = os.path.join(LOGS, name)
    shutil.rmtree(where, ignore_errors=True)
    lab.keep_logs(where)
    print(f"  the nodes' logs are kept in {where}; Corosync's of {lab.nodes[0].name} ends with:")
    print("    " + lab.nodes[0].log_tail(lines=25).replace("\n", "\n    "))
    for daemon in ("diskhbd", "diskhb-copyd", "diskhb-quorumd"):
        if lab.nodes[0].log_text(f"/var/log/{daemon}.log"):
            print(f"  {daemon}'s ends with:")
            print("    " + lab.nodes[0].log_tail(f"/var/log/{daemon}.log", 10)
                  .replace("\n", "\n    "))


def run(name, body, **lab_options):
    """Runs a scenario in its own lab (a Lab, or another `kind`) and exits with 0 or 1."""
    if os.geteuid() != 0:
        print("the lab needs root: skipped")
        sys.exit(77)
    for attempt in (1, 2):
        nodes = lab_options.get("nodes", 4 if "kind" in lab_options else 3)
        print(f"{name}: {nodes} nodes, "
              f"{'soak' if SOAK else 'short'} run", flush=True)
        report, stalls = _attempt(name, body, lab_options)
        for line in stalls:
            print(f"  the machine stalled: {line}")
        if not report.problems:
            print(f"{name}: passed in {time.monotonic() - report.began:.0f} s")
            sys.exit(0)
        print(f"{name}: FAILED: " + "; ".join(report.problems), flush=True)
        if not stalls:
            break
        if attempt == 1:
            print("The machine stood still meanwhile, which breaks any cluster: once more.")
    sys.exit(1)
