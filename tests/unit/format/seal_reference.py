#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Prints the sealed block and the derived key that seal_test.cpp and key_file_test.cpp expect.

It follows doc/design/format.md, "Seal", and shares no code with diskhb. Needs python3-cryptography.
"""
import struct

from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM
from cryptography.hazmat.primitives.kdf.hkdf import HKDF

KEY = bytes(range(32))
UUID = bytes(range(0x10, 0x20))
NODE_TABLE, SLOT, NODE_ID, PLACE = 2, 1, 2, 8192
INCARNATION, SEQUENCE = 0x0102030405060708, (3 << 24) + 77
CONTENT = bytes(range(1, 33))


def hkdf(secret, salt, info, size):
    return HKDF(hashes.SHA256(), size, salt, info).derive(secret)


def crc32c(data):
    value = 0xffffffff
    for byte in data:
        value ^= byte
        for _ in range(8):
            value = (value >> 1) ^ (0x82f63b78 if value & 1 else 0)
    return value ^ 0xffffffff


def sealed_block():
    head = struct.pack("<8sHHI16sQQQ4sI", b"DISKHBNT", 2, SLOT, 96 + len(CONTENT), UUID, INCARNATION,
                       SEQUENCE, PLACE, hkdf(KEY, b"diskhb", b"key id", 4), NODE_ID)
    keys = hkdf(KEY, UUID, struct.pack("<IIQQ", NODE_TABLE, SLOT, INCARNATION, SEQUENCE >> 24), 96)
    digest = AESGCM(keys[32:64]).encrypt(bytes(12), b"", head + bytes(32) + CONTENT)
    nonce = Cipher(algorithms.AES(keys[64:]), modes.ECB()).encryptor().update(digest)[:12]
    sealed = AESGCM(keys[:32]).encrypt(nonce, CONTENT, head + bytes(4) + nonce + bytes(16))
    rest = nonce + sealed[-16:] + sealed[:-16]
    return head + struct.pack("<I", crc32c(head + bytes(4) + rest)) + rest


if __name__ == "__main__":
    print(sealed_block().hex())
    print(hkdf(bytes(range(256)), b"diskhb", b"key", 32).hex())
