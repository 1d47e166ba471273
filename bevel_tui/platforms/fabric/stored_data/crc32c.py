"""Compute CRC-32C (Castagnoli), which the standard library lacks, fast enough for files of 64 MB.

The packages that provide it are compiled extensions, which every installation would need for one rare check.

A CRC is the remainder of a division by a polynomial P(x). Over GF(2), P(x^n) is a multiple of P(x) if n is a power of
two, so dividing by P(x^n) first does not change the result. That division works on words of n bits, which Python's
integers handle at the speed of C. Only the last 32 words are left for the usual loop over bytes.
"""

from __future__ import annotations

from functools import cache

#: bit-reversed, without the leading term
_POLYNOMIAL = 0x82F63B78
_BITS = 32
_ALL_ONES = 0xFFFFFFFF
_TERM_DISTANCES = tuple(bit + 1 for bit in range(_BITS) if _POLYNOMIAL >> bit & 1)
_WORD_SIZE = 4096


def compute_crc32c(data: bytes, previous: int = 0) -> int:
    """Return the checksum of `data`, continuing from the checksum `previous` of what came before it."""
    register = previous ^ _ALL_ONES
    if len(data) > _BITS * _WORD_SIZE:
        data = _shorten(data, register)
        register = 0
    table = _build_table()
    for byte in data:
        register = table[(register ^ byte) & 0xFF] ^ (register >> 8)
    return register ^ _ALL_ONES


def _shorten(data: bytes, register: int) -> bytes:
    """Return less than 33 words that leave the same remainder as `data` does after `register`."""
    end = len(data) - len(data) % _WORD_SIZE
    words = [int.from_bytes(data[start : start + _WORD_SIZE], "little") for start in range(0, end, _WORD_SIZE)]
    words[0] ^= register
    for index in range(len(words) - _BITS):
        for distance in _TERM_DISTANCES:
            words[index + distance] ^= words[index]
    return b"".join(word.to_bytes(_WORD_SIZE, "little") for word in words[-_BITS:]) + data[end:]


@cache
def _build_table() -> tuple[int, ...]:
    table = []
    for byte in range(256):
        remainder = byte
        for _ in range(8):
            remainder = (remainder >> 1) ^ (_POLYNOMIAL if remainder & 1 else 0)
        table.append(remainder)
    return tuple(table)
