"""The measured tests: the CPU time of each, and the lines and branches that it ran."""

from __future__ import annotations

import pickle
import sys
import zlib
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple

PATH = Path(sys.prefix, "measured-tests.pickle")
#: stands for a test's ID while the tests are imported
COLLECTION = "<collection>"


class MeasuredTest(NamedTuple):
    seconds: float
    #: a compressed bitmap, with the positions of `Store.positions`
    packed_hits: bytes

    @property
    def hits(self) -> int:
        return int.from_bytes(zlib.decompress(self.packed_hits), "little")


@dataclass
class Store:
    """`positions` numbers the lines of the hit log. `tests` are by their IDs."""

    positions: dict[bytes, int] = field(default_factory=dict)
    tests: dict[str, MeasuredTest] = field(default_factory=dict)

    def add(self, test: str, seconds: float, hits: set[bytes]) -> None:
        bitmap = bytearray((len(self.positions) + len(hits)) // 8 + 1)
        for hit in hits:
            position = self.positions.setdefault(hit, len(self.positions))
            bitmap[position // 8] |= 1 << position % 8
        self.tests[test] = MeasuredTest(seconds, zlib.compress(bitmap, 3))

    def mask(self, hits: set[bytes]) -> int:
        """Return the bitmap of those hits that any test has."""
        bitmap = bytearray(len(self.positions) // 8 + 1)
        for position in map(self.positions.get, hits & self.positions.keys()):
            bitmap[position // 8] |= 1 << position % 8
        return int.from_bytes(bitmap, "little")

    def save(self) -> None:
        PATH.write_bytes(pickle.dumps(self))


def load_store() -> Store:
    return pickle.loads(PATH.read_bytes()) if PATH.exists() else Store()
