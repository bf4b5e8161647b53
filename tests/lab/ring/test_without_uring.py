# SPDX-License-Identifier: BSD-3-Clause
"""A host that forbids io_uring: diskhbd says which method it uses, and the tools work and keep their timeouts."""
import json
import os
import time

from sandbox import wait_until
from scenario import run, wait_link

WITHOUT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../programs/without_uring")
WARNING = "does not allow io_uring"
TIMEOUT_MS = 10_000


def check_tools(lab, report, node):
    diskhb = node.program("bin/diskhb")
    # A block device on the remote disk, since tools use io_uring only for block devices.
    device = node.run(["losetup", "--find", "--show", "--direct-io=on", lab.volume.path(node)]).stdout.strip()
    try:
        node.run([WITHOUT, diskhb, "format", device, "--cluster", "other", "--force"], timeout_s=60)
        info = json.loads(node.run([WITHOUT, diskhb, "info", "--json", device]).stdout)
        report.check(info["cluster"] == "other" and info["usable"], f"info: {info}")
        lab.volume_fault("hang", [node])
        for name, wrapper in (("without io_uring", [WITHOUT]), ("with io_uring", [])):
            begin = time.monotonic()
            done = node.run([*wrapper, diskhb, "info", device], check=False)
            took_ms = (time.monotonic() - begin) * 1000
            report.check(done.returncode == 4 and "did not respond within 10 s" in done.stderr, f"{name}: {done}")
            report.check(took_ms < 2 * TIMEOUT_MS, f"{name}: it has waited twice")
            report.expect_within(f"info on a hung device, {name}", took_ms, TIMEOUT_MS + 1000)
    finally:
        lab.volume_fault("heal", [node])
        node.run(["losetup", "--detach", device])


def without_uring(lab, report):
    node, other = lab.nodes
    node.end_process("diskhbd")
    node.start_diskhbd([WITHOUT])
    wait_until(lambda: WARNING in node.log_text("/var/log/diskhbd.log"), 20, "the warning")
    wait_link(lab, 1, True, 30)
    methods = [each.ring_status().get("io") for each in lab.nodes]
    report.check(methods == ["posix", "uring"], f"the methods are {methods}")
    report.check(WARNING not in other.log_text("/var/log/diskhbd.log"), "a warning with io_uring")
    report.check(", io posix\n" in node.run([node.program("bin/diskhb"), "status", "--verbose"], check=False).stdout,
                 "diskhb status does not show the method")
    for each in lab.nodes:
        each.end_process("diskhbd")
    check_tools(lab, report, node)


run("without_uring", without_uring, nodes=2, volume="nbd", ring_options='io = "uring"')
