# SPDX-License-Identifier: BSD-3-Clause
"""Measures copying to another array: a file that nbdkit serves over TCP with a delay."""
import contextlib
import os
import shutil
import socket
import subprocess
import tempfile
import time

import report
from device_rows import BenchError, bench, median, rounds, undisturbed, volume_of
from sandbox import spawn, wait_until

DELAYS_MS = (0, 5, 20)
NBDCOPY_BYTES = 64 << 20


def _free_port():
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        return probe.getsockname()[1]


@contextlib.contextmanager
def _array(image, delay_ms):
    """Serves `image` over TCP, with a delay of delay_ms in each direction. Yields the path where
    it is mounted, and its URI."""
    folder = tempfile.mkdtemp(prefix="diskhb-bench-", dir="/var/tmp")
    port = _free_port()
    mount = os.path.join(folder, "volume")
    delay = [f"delay-read={2 * delay_ms}ms", f"delay-write={2 * delay_ms}ms"]
    children = []
    try:
        children.append(spawn(["nbdkit", "--foreground", "-i", "127.0.0.1", "-p", port,
                               "--filter=delay", "file", image, *delay], folder,
                              stderr=subprocess.DEVNULL))
        uri = f"nbd://127.0.0.1:{port}"
        wait_until(lambda: subprocess.run(["nbdinfo", "--size", uri], capture_output=True,
                                          check=False).returncode == 0, 10, "nbdkit")
        children.append(spawn(["nbdfuse", "--connections=16", mount, uri], folder))
        wait_until(lambda: os.path.exists(mount), 10, "nbdfuse")
        _widen(mount)
        yield mount, uri
    finally:
        for child in reversed(children):
            child.terminate()
            child.wait()
        subprocess.run(["umount", "-l", mount], capture_output=True, check=False)
        shutil.rmtree(folder, ignore_errors=True)


def _widen(mount):
    """Raises max_background: by default, FUSE allows only 12 requests of 128 KiB in flight."""
    control = tempfile.mkdtemp(prefix="diskhb-bench-", dir="/var/tmp")
    subprocess.run(["mount", "-t", "fusectl", "fusectl", control], check=True)
    try:
        number = os.minor(os.stat(mount).st_dev)
        for key, value in (("max_background", 256), ("congestion_threshold", 200)):
            with open(os.path.join(control, str(number), key), "w", encoding="ascii") as file:
                file.write(str(value))
    finally:
        subprocess.run(["umount", control], check=True)
        os.rmdir(control)


def _nbdcopy(source, uri):
    """MiB/s of nbdcopy with the same number and size of requests in flight as the copier."""
    began = time.monotonic()
    done = subprocess.run(["nbdcopy", "--requests=16", "--request-size=262144", "--connections=1",
                           "--no-extents", source, uri], capture_output=True, text=True,
                          check=False)
    if done.returncode != 0:
        raise BenchError(f"nbdcopy: {done.stderr.strip()}")
    return NBDCOPY_BYTES / (1 << 20) / (time.monotonic() - began)


def copy(options, raw):
    """Throughput and lag of a copy."""
    for delay_ms in DELAYS_MS:
        with volume_of("tmpfs") as volume, volume_of("tmpfs") as image, \
                volume_of("tmpfs", NBDCOPY_BYTES) as sample, _array(image, delay_ms) as (mount, uri):
            with open(sample, "r+b") as file:
                file.write(os.urandom(1 << 20) * (NBDCOPY_BYTES >> 20))
            rates = [_nbdcopy(sample, uri)]
            found = raw[str(delay_ms)] = bench(options, "copy", volume, "--target", mount,
                                               *rounds(options, 6))
            rates += [_nbdcopy(sample, uri), _nbdcopy(sample, uri)]
            raw[str(delay_ms)]["nbdcopy_mib_per_s"] = rates
        kept, note = undisturbed(found)
        where = f"{delay_ms} ms"
        ours = [each["copy"]["mib_per_s"] for each in kept]
        laps = sum(each["copy"]["laps"] for each in kept)
        note = "; ".join(filter(None, [note, f"{laps} laps" if laps else ""]))
        for name, key in (("copy against dd, 256 KiB", "dd"),
                          ("copy against 16 writes of 256 KiB", "wide")):
            yield report.compared(name, where, ours, [each[key]["mib_per_s"] for each in kept], "{:.0f} MiB/s", least=0.7, note=note)
        yield report.compared("copy against nbdcopy, 16 x 256 KiB", where, ours, [median(rates)] * len(ours), "{:.0f} MiB/s",
                              note="nbdcopy goes past the mount, which lets fewer through at once")
        lags = [each["lag"]["p50_us"] / 1000 for each in kept]
        waits = [(each["read"]["p50_us"] + each["write"]["p50_us"]) / 1000 for each in kept]
        yield report.compared("lag of a copy, p50", where, lags, waits, "{:.1f} ms", most=1.5 if delay_ms else None,
                              note="against one read there and one write here; the write has the way there and back in it")
