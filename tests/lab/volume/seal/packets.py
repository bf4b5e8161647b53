# SPDX-License-Identifier: BSD-3-Clause
"""Numbered datagrams between all nodes over the ring, and a listener that tells what nobody has just sent.

    packets.py ADDRESS OTHER...    one end; prints its counts whenever it has some more
"""
import collections
import contextlib
import itertools
import json
import socket
import struct
import sys
import time

PORT = 7042
PLANTED = b"planted by a writer without the key"
SO_NO_CHECK = 11
INTERVAL_S = 0.02
WRONG = ("planted", "replayed", "damaged")


def datagram(number):
    """Every fourth one is too long for a table block, and goes into the log."""
    return struct.pack("<Q", number) * (4 if number % 4 else 700)


def judge(data, sender, seen):
    if data == PLANTED:
        return "planted"
    if len(data) < 8 or data != datagram(number := struct.unpack_from("<Q", data)[0]):
        return "damaged"
    is_new = (sender, number) not in seen
    seen.add((sender, number))
    return "genuine" if is_new else "replayed"


def main(own, *others):
    end = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    end.setsockopt(socket.SOL_SOCKET, SO_NO_CHECK, 1)  # or the kernel would hide a damaged one
    end.bind((own, PORT))
    end.setblocking(False)
    counts, seen = collections.Counter(), set()
    for number in itertools.count():
        for other in others:
            with contextlib.suppress(OSError):  # diskhbd is down
                end.sendto(datagram(number), (other, PORT))
        with contextlib.suppress(BlockingIOError):
            while True:
                counts[judge(*end.recvfrom(65536), seen)] += 1
        if number % 10 == 0:
            print(json.dumps(counts), flush=True)
        time.sleep(INTERVAL_S)


if __name__ == "__main__":
    main(*sys.argv[1:])
