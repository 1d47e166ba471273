"""Encodes the write-ahead log that Besu or GoQuorum leaves in its volume after importing a block.

Checksums are left at zero. [rocksdb: db/log_format.h, db/write_batch.cc]
"""

from __future__ import annotations

import struct


def encode_besu_log(number: int, block_hash: bytes) -> bytes:
    """Return the log of a RocksDB database, in which the blocks and the head are in different column families."""
    block = _encode_put(b"\x05\x01", b"\x05" + number.to_bytes(32, "big"), block_hash)
    return block + _encode_put(b"\x05\x0b", b"chainHeadHash", block_hash)


def encode_geth_log(number: int, block_hash: bytes) -> bytes:
    """Return the log of a LevelDB database."""
    block = _encode_put(b"\x01", b"h" + number.to_bytes(8, "big") + b"n", block_hash)
    return block + _encode_put(b"\x01", b"LastBlock", block_hash)


def _encode_put(tag: bytes, key: bytes, value: bytes) -> bytes:
    batch = struct.pack("<QI", 1, 1) + tag + bytes([len(key)]) + key + bytes([len(value)]) + value
    return struct.pack("<IHB", 0, len(batch), 1) + batch
