# SPDX-License-Identifier: BSD-3-Clause
"""Runs diskhb_bench, which measures the engine on a device without a daemon or cluster."""
import contextlib
import json
import os
import statistics
import subprocess

import report

VOLUME_BYTES = 128 << 20
KINDS = ("tmpfs", "file", "loop")
THROUGHPUT_GOALS = {"tmpfs": 0.5, "file": 0.7, "loop": 0.9}
TMPFS_ALLOWANCE_US = 60  # on tmpfs, waking two threads takes longer than the I/O
NAIVE_HZ = (10, 100, 1000)


class BenchError(Exception):
    """A measurement failed; the text names the cause."""


@contextlib.contextmanager
def volume_of(kind, size_bytes=VOLUME_BYTES):
    """Yields the path of a new file or loop device, and removes it afterwards."""
    folder = "/dev/shm" if kind == "tmpfs" else "/var/tmp"
    path = os.path.join(folder, f"diskhb-bench-{os.getpid()}-{os.urandom(3).hex()}")
    try:
        with open(path, "xb") as file:
            os.posix_fallocate(file.fileno(), 0, size_bytes)
        if kind != "loop":
            yield path
        else:
            with _loop_over(path) as device:
                os.unlink(path)
                yield device
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(path)


@contextlib.contextmanager
def _loop_over(path):
    device = subprocess.run(["losetup", "--find", "--show", "--direct-io=on", path], check=True,
                            text=True, stdout=subprocess.PIPE).stdout.strip()
    # The kernel only detaches a loop device when the last user closes it. So the device exists
    # until `held` is closed, and disappears even if this process is killed.
    held = os.open(device, os.O_RDONLY)
    try:
        subprocess.run(["losetup", "--detach", device], check=True)
        yield device
    finally:
        os.close(held)


def bench(options, *words):
    """Runs diskhb_bench and returns its JSON."""
    program = os.path.join(options.build, "tests/bench/diskhb_bench")
    extra = [f"--{each}" for each in options.bench_option]
    done = subprocess.run([program, *map(str, words), *extra], capture_output=True, text=True,
                          check=False)
    if done.returncode != 0:
        raise BenchError(done.stderr.strip() or f"{program} ended with {done.returncode}")
    return json.loads(done.stdout)


def rounds(options, most=10):
    """Options for the number and length of rounds; reduced by --quick."""
    return ["--rounds", max(3, most // 3) if options.quick else most,
            "--stretch-ms", 500 if options.quick else 1000]


def undisturbed(found):
    """Returns the rounds without a stall, or all if there is none, and a text about the stalls."""
    stalled = [each for each in found["rounds"] if each["stalled"]]
    kept = [each for each in found["rounds"] if not each["stalled"]]
    if not stalled:
        return kept, ""
    longest = f"up to {max(each['longest_gap_us'] for each in stalled) / 1000:.0f} ms"
    if not kept:
        return stalled, f"UNRELIABLE: a processor stalled in every round, for {longest}"
    return kept, f"{len(stalled)} of {len(found['rounds'])} rounds left out for stalls of {longest}"


def median(values):
    return statistics.median(list(values))


def latency(options, raw):
    """One-way latency of datagrams of 256 B while the receiver polls at its shortest interval."""
    for kind in options.volume:
        with volume_of(kind) as volume:
            found = raw[kind] = bench(options, "latency", volume, *(["--thread-pair"] if kind == "loop" else []), *rounds(options))
        kept, note = undisturbed(found)
        allowance_us = TMPFS_ALLOWANCE_US if kind == "tmpfs" else 0
        lost = sum(each["ring"]["sent"] - each["ring"]["count"] for each in kept)
        write, read = (median(each["device"][what]["p50_us"] for each in kept)
                       for what in ("write", "read"))
        note = "; ".join(filter(None, [f"write {write:.0f} us, read {read:.0f} us", note,
                                       f"{lost} datagrams lost" if lost else ""]))
        for share, goal in (("p50_us", 1.5), ("p99_us", None)):
            ours = median(each["ring"][share] for each in kept)
            base = median(each["device"][share] for each in kept)
            fits = median((each["ring"][share] - allowance_us) / each["device"][share] for each in kept) <= 1.5
            yield report.row(
                f"one way, 256 B, hot, {share[:3]}", kind, f"{ours:.0f} us", f"{base:.0f} us",
                [each["ring"][share] / each["device"][share] for each in kept],
                ("<= 1.5" + (f", + {allowance_us} us" if allowance_us else "")) if goal else "",
                fits if goal else None, note if goal else "")
        if kind == "loop":
            ours, base = ([each[side]["p99_us"] for each in kept] for side in ("ring", "threads"))
            yield report.compared("  p99 against a pair of threads", kind, ours, base, "{:.0f} us", most=2)


def large_latency(options, raw):
    """One-way latency of datagrams of 64 KiB."""
    if "loop" not in options.volume:
        return
    with volume_of("loop") as volume:
        found = raw["loop"] = bench(options, "latency", volume, "--payload-bytes", 65536, *rounds(options, 5))
    kept, note = undisturbed(found)
    ours, base = ([each[side]["p50_us"] for each in kept] for side in ("ring", "device"))
    yield report.compared("one way, 64 KiB, hot, p50", "loop", ours, base, "{:.0f} us", most=1.3, note=note)


def idle_latency(options, raw):
    """One-way latency of a datagram when all threads are idle."""
    for kind in options.volume:
        with volume_of(kind) as volume:
            found = raw[kind] = bench(options, "latency", volume, "--interval-us", 40000,
                                      "--rounds", 3, "--stretch-ms", 1500 if options.quick else 4000)
        kept, note = undisturbed(found)
        for share in ("p50_us", "max_us"):
            ours = median(each["ring"][share] for each in kept)
            base = median(each["device"][share] for each in kept)
            yield report.row(f"one way, 256 B, from idle, {share[:3]}", kind, f"{ours:.0f} us",
                             f"{base:.0f} us", [], "", None,
                             note or "the receiver polls every 10 ms then" if share == "p50_us"
                             else "")


def throughput(options, raw):
    """Compares the throughput of 64 KiB datagrams with that of raw blocks as large as the ring's writes."""
    for kind in options.volume:
        with volume_of(kind) as volume:
            found = raw[kind] = bench(options, "throughput", volume, *rounds(options))
        kept, note = undisturbed(found)
        written = sum(each["ring"]["frames_written"] for each in kept)
        lapped = sum(each["ring"]["lost_lapped"] for each in kept)
        note = "; ".join(filter(None, [f"blocks of {median(each['device']['block_bytes'] for each in kept) / 1024:.0f} KiB",
                                       f"{lapped / max(1, written):.1%} lapped", note]))
        ours, base = ([each[side]["mib_per_s"] for each in kept] for side in ("ring", "device"))
        yield report.compared("64 KiB datagrams, delivered", kind, ours, base, "{:.0f} MiB/s", least=THROUGHPUT_GOALS[kind],
                              note=note)
        yield report.compared("  raw with copy, checksums and table", kind, ours, [each["steps"]["mib_per_s"] for each in kept],
                              "{:.0f} MiB/s")


def small(options, raw):
    """Rate of 64 B datagrams, sent as fast as the node accepts them: shows the effect of
    batches."""
    for kind in options.volume:
        with volume_of(kind) as volume:
            found = raw[kind] = bench(options, "throughput", volume, "--payload-bytes", 64,
                                      *rounds(options, 4))
        kept, note = undisturbed(found)
        rings = [each["ring"] for each in kept]
        batch = median(each["frames_written"] / max(1, each["ring_writes"]) for each in rings)
        rate = median(each["datagrams_per_s"] for each in rings)
        yield report.row("64 B datagrams, delivered", kind, f"{rate:.0f}/s", "", [],
                         ">= 200000/s", rate >= 200_000,
                         "; ".join(filter(None, [f"{batch:.0f} in a batch", note])))


def codec(options, raw):
    """CPU time of encoding and checking the blocks of the volume format."""
    program = os.path.join(options.build, "tests/bench/codec_bench")
    done = subprocess.run([program, "--benchmark_format=json", "--benchmark_min_time=0.2"],
                          capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise BenchError(done.stderr.strip() or f"{program} ended with {done.returncode}")
    for found in json.loads(done.stdout)["benchmarks"]:
        raw[found["name"]] = found
        name, _, payload = found["name"].partition("/")
        what = name.replace("_", " ") + (f", frames of {payload} B" if payload else "")
        rate = found.get("bytes_per_second")
        yield report.row(what, "none", f"{found['cpu_time'] / 1000:.2f} us", "", [], "", None,
                         f"{rate / 2**30:.1f} GiB/s" if rate else "")


def idle(options, raw):
    """Reads and writes per second of idle nodes."""
    if "loop" not in options.volume:
        return
    for nodes in (2, 32):
        seconds = 3 if options.quick else 10
        with volume_of("loop") as volume:
            found = raw[str(nodes)] = bench(options, "idle", volume, "--nodes", nodes,
                                            "--seconds", seconds)
        for what in ("reads", "writes"):
            ours, expected = found[f"{what}_per_s"], found[f"expected_{what}_per_s"]
            seen = found[f"device_{what}_per_s"]
            due = found[f"expected_device_{what}_per_s"]
            yield report.row(
                f"idle {what} a node, {nodes} slots in use", "loop", f"{ours:.1f}/s",
                f"{expected:.0f}/s", [ours / expected], "1 +- 2 % +- one I/O",
                abs(ours - expected) <= 0.02 * expected + 1 / seconds + 1e-3,
                f"the kernel counted {seen:.1f}/s on the device, {due:.0f}/s expected")


def naive(options, raw):
    """Latency of the simplest possible ring: one block, polled at a fixed rate."""
    if "loop" not in options.volume:
        return
    for rate_hz in NAIVE_HZ:
        with volume_of("loop") as volume:
            found = raw[str(rate_hz)] = bench(options, "naive", volume, "--rate-hz", rate_hz,
                                              "--seconds", 4)
        yield report.row(f"naive: one block polled at {rate_hz} Hz, p50", "loop", "",
                         f"{found['p50_us']:.0f} us", [], "", None)
