#!/usr/bin/python3
# SPDX-License-Identifier: BSD-3-Clause
"""Measures how many cluster tests this machine carries at once, in the shares of tests/CMakeLists.txt.

It compresses text on all processors. Slow processors, a quota, stolen time and other work on the
machine all lower the result.
"""
import os
import time
import zlib
from concurrent.futures import ProcessPoolExecutor

SHARES_PER_PROCESSOR = 10
# Rounds per second on one idle processor of the machine on which the shares were chosen.
REFERENCE_RATE = 170
SECONDS = 2


def processors():
    """The number of processors that this process may use."""
    return len(os.sched_getaffinity(0))


def work_rate(_):
    """Works for a while; returns the rounds per second."""
    text = str(list(range(20000))).encode()
    began, count = time.monotonic(), 0
    while time.monotonic() - began < SECONDS:
        zlib.compress(text)
        count += 1
    return count / (time.monotonic() - began)


def shares_of(rates):
    """The shares of processors with these rates. A faster processor counts no more: a token that
    goes round takes whatever it gets. With one share, tests run one after another."""
    return max(1, round(sum(min(1, rate / REFERENCE_RATE) for rate in rates) * SHARES_PER_PROCESSOR))


def measure():
    """The shares that this machine has now."""
    with ProcessPoolExecutor(processors()) as pool:
        return shares_of(list(pool.map(work_rate, range(processors()))))


if __name__ == "__main__":
    print(f"{measure()} of {SHARES_PER_PROCESSOR * processors()} shares")
