"""Sort a list like its earlier version, so that whatever depends on the entries' positions stays the same."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TypeVar

Entry = TypeVar("Entry")


def sort_like(entries: Sequence[Entry], former: Sequence[str], key: Callable[[Entry], str] = str) -> tuple[Entry, ...]:
    """Return the entries in the order of their `former` names. A new one goes last, unless it takes another's place."""
    positions = {name: index for index, name in enumerate(former)}
    names = set(map(key, entries))

    def find_position(index: int) -> int:
        is_replacement = index < len(former) and former[index] not in names
        return positions.get(key(entries[index]), index if is_replacement else len(former))

    return tuple(entries[index] for index in sorted(range(len(entries)), key=find_position))
