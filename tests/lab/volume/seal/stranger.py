# SPDX-License-Identifier: BSD-3-Clause
"""A writer that reaches a lab's volume and has no key. It goes by diskhb/doc/design/format.md alone.

It knows the path of the volume, and does the same whether that is sealed or not. Each kind of write
is a method without arguments, and goes to the blocks of `slots` in `tables`.
"""
import ctypes
import itertools
import os
import random
import socket
import struct
import time

import config
from packets import PLANTED, PORT

BLOCK = 4096
TABLE, QUORUM = 0, 1
# Offsets in the envelope, and the end of it.
SLOT, LENGTH, UUID, INCARNATION, SEQUENCE, PLACE, KEY_ID, CHECKSUM, BODY = 10, 12, 16, 32, 40, 48, 56, 64, 96
_isal = ctypes.CDLL("libisal.so.2")
_isal.crc32_iscsi.restype = ctypes.c_uint32


def get(block, at, kind="Q"):
    return struct.unpack_from("<" + kind, block, at)[0]


def put(block, at, kinds, *values):
    struct.pack_into("<" + kinds, block, at, *values)


def with_checksum(block):
    put(block, CHECKSUM, "I", 0)
    put(block, CHECKSUM, "I", _isal.crc32_iscsi(bytes(block), len(block), ctypes.c_uint32(0xFFFFFFFF)) ^ 0xFFFFFFFF)
    return block


def udp_packet(from_id, to_id, payload):
    addresses = b"".join(socket.inet_aton(config.ring_address(node_id)) for node_id in (from_id, to_id))
    header = bytearray(struct.pack("!BBHHHBBH", 0x45, 0, 28 + len(payload), 0, 0, 64, socket.IPPROTO_UDP, 0) + addresses)
    struct.pack_into("!H", header, 10, 0xFFFF - sum(struct.unpack("!10H", header)) % 0xFFFF)
    return header + struct.pack("!HHHH", PORT, PORT, 8 + len(payload), 0) + payload


class Stranger:
    """`nodes`: the number of nodes, which have their default slots. `other`: a film of another cluster's volume."""

    def __init__(self, path, nodes, other):
        self.volume = os.open(path, os.O_RDWR)
        self.superblock = os.pread(self.volume, BLOCK, 0)
        self.slot_count, self.log_bytes = get(self.superblock, 100, "H"), get(self.superblock, 104)
        self.nodes = nodes
        self.slots = range(nodes)
        self.tables = (TABLE, QUORUM)
        self.other = other
        self.random = random.Random(42)
        self.writes = 0
        self.recording = self.farewell = self.lately = self.snapshot = None
        self._genuine = {}
        self._written = {}
        self._batches = {}

    def place(self, table, slot):
        return BLOCK * (1 + table * self.slot_count + slot)

    def targets(self):
        return [(table, slot, self.place(table, slot)) for table in self.tables for slot in self.slots]

    def write(self, place, data):
        os.pwrite(self.volume, data, place)
        self._written[place] = bytes(data)
        self.writes += 1

    def genuine(self, place):
        """A copy of the newest block that the owner has written here."""
        block = os.pread(self.volume, BLOCK, place)
        if block != self._written.get(place) and with_checksum(bytearray(block)) == block:
            self._genuine[place] = block
        return bytearray(self._genuine.get(place, block))

    def keep_on(self, write, seconds):
        """Repeats one kind of write."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            write()
            time.sleep(0.004)

    # -- what it keeps for later

    def read_tables(self):
        return os.pread(self.volume, self.place(2, 0), 0)

    def record(self, seconds):
        """Returns an endless film of both tables."""
        pictures = []
        self.keep_on(lambda: pictures.append(self.read_tables()), seconds)
        return itertools.cycle(pictures)

    def remember_the_present(self):
        self.snapshot = os.pread(self.volume, os.fstat(self.volume).st_size, 0)
        self.lately = self.record(0.3)

    def put_back(self, tables):
        for _, _, place in self.targets():
            self.write(place, tables[place:place + BLOCK])

    # -- the kinds of writes

    def _ahead(self, block):
        """Readers skip a block whose sequence they know."""
        put(block, SEQUENCE, "Q", get(block, SEQUENCE) + self.random.randrange(1, 1000))
        return block

    def _flipped(self, place):
        block = self.genuine(place)
        bit = self.random.choice([self.random.randrange(8 * INCARNATION, 8 * PLACE), self.random.randrange(8 * KEY_ID, 8 * CHECKSUM),
                                  self.random.randrange(8 * (CHECKSUM + 4), 8 * BODY), self.random.randrange(8 * BODY, 8 * BLOCK)])
        block[bit // 8] ^= 1 << bit % 8
        return block

    def flipped_bits(self):
        for _, _, place in self.targets():
            self.write(place, self._flipped(place))

    def flipped_bits_with_checksum(self):
        for _, _, place in self.targets():
            self.write(place, with_checksum(self._flipped(place)))

    def flipped_batches_with_checksum(self):
        """Changes a byte in the middle of each batch that is new."""
        logs = -(-self.place(2, 0) // (1 << 20)) << 20
        for slot in self.slots:
            log = os.pread(self.volume, self.log_bytes, logs + slot * self.log_bytes)
            for at in range(0, len(log), BLOCK):
                place = logs + slot * self.log_bytes + at
                if log.startswith(b"DISKHBBA", at) and self._batches.get(place) != log[at:at + KEY_ID]:
                    self._batches[place] = log[at:at + KEY_ID]
                    batch = bytearray(log[at:at + get(log, at + LENGTH, "I")])
                    batch[len(batch) // 2] ^= 1
                    self.write(place, with_checksum(batch))

    def _as_ours(self, block, slot, place):
        put(block, SLOT, "H", slot)
        put(block, PLACE, "Q", place)
        block[UUID:INCARNATION] = self.superblock[UUID:INCARNATION]
        block[KEY_ID:KEY_ID + 4] = self.superblock[KEY_ID:KEY_ID + 4]
        return with_checksum(block)

    def _of_neighbour(self, table, slot):
        return self.genuine(self.place(table, (slot + 1) % self.nodes))

    def moved_blocks(self):
        for table, slot, place in self.targets():
            self.write(place, self._of_neighbour(table, slot))

    def moved_blocks_relabelled(self):
        for table, slot, place in self.targets():
            self.write(place, self._as_ours(self._of_neighbour(table, slot), slot, place))

    def other_cluster(self):
        self.put_back(next(self.other))

    def other_cluster_relabelled(self):
        tables = next(self.other)
        for _, slot, place in self.targets():
            self.write(place, self._as_ours(bytearray(tables[place:place + BLOCK]), slot, place))

    def old_blocks(self):
        self.put_back(next(self.lately))

    def earlier_incarnations(self):
        self.put_back(next(self.recording))

    def farewells(self):
        self.put_back(self.farewell)

    def zeros(self):
        self.put_back(bytes(self.place(2, 0)))

    def whole_snapshot(self):
        self.write(0, self.snapshot)
        time.sleep(0.02)

    def _with_packet(self, block, slot):
        """The owner's next block of the node table, with one more frame."""
        if block[BODY:BODY + 8] != struct.pack("<IHH", slot + 1, 1, self.slot_count):  # it cannot be read
            block[BODY:] = struct.pack("<IHHQ", slot + 1, 1, self.slot_count, time.monotonic_ns()).ljust(BLOCK - BODY, b"\0")
        to_slot = (slot + 1) % self.nodes
        packet = udp_packet(slot + 1, to_slot + 1, PLANTED)
        frame = struct.pack("<IHBBQ", len(packet), to_slot, 1, 0, get(block, 104)) + packet + bytes(-len(packet) % 8)
        end = 256 + 32 * self.slot_count + get(block, 184, "I") + get(block, 144, "I")
        if end + len(frame) <= BLOCK:
            block[end:end + len(frame)] = frame
            put(block, 144, "II", get(block, 144, "I") + len(frame), get(block, 148, "I") + 1)
        put(block, SEQUENCE, "Q", get(block, SEQUENCE) + 1)
        return block

    def _quorum_block(self, block, slot, is_grant):
        """A block of the owner that grants the vote to the last node alone, or says that the owner has stopped."""
        block[BODY:] = bytes(BLOCK - BODY)
        put(block, BODY, "IHH", slot + 1, 2 if is_grant else 3, self.slot_count)
        if is_grant:
            ballot, members = (1 << 20) + slot, 1 << self.nodes - 1
            put(block, 110, "HIHHQQ", 3, self.nodes, 1, 1, 1000, members)
            put(block, 144, "QQQQIIQQ", ballot, get(block, INCARNATION), ballot, ballot, slot + 1, self.nodes, 1000, members)
        return self._ahead(block)

    def _unsealed(self, is_grant):
        for table, slot, place in self.targets():
            block = self.genuine(place)
            block = self._with_packet(block, slot) if table == TABLE else self._quorum_block(block, slot, is_grant)
            block[KEY_ID:BODY] = bytes(BODY - KEY_ID)
            self.write(place, with_checksum(block))

    def unsealed_packets_and_grants(self):
        self._unsealed(True)

    def unsealed_packets_and_farewells(self):
        self._unsealed(False)

    def unsealed_superblock_too(self):
        """Only a snapshot brings the sealed one back."""
        block = bytearray(self.superblock)
        block[KEY_ID:BODY] = bytes(BODY - KEY_ID)
        put(block, 136, "Q", 0)
        put(block, 160, "II", 0, 0)
        self.write(0, with_checksum(block))
        self._unsealed(False)
