"""Format lists of names consistently in all messages."""

from __future__ import annotations

from collections.abc import Iterable, Sequence


def sort_names(names: Iterable[str], order: Sequence[str]) -> list[str]:
    """Sort names as in `order`, which is usually the preset's. Any others follow alphabetically."""
    return sorted(names, key=lambda name: (order.index(name) if name in order else len(order), name))


def join_names(names: Iterable[object], conjunction: str = "and", *, most: int | None = None) -> str:
    """Join names as ``a, b and c``. If there are more than `most`, summarize the rest, as in ``a, b and 3 more``."""
    words = [str(name) for name in names]
    if most is not None and len(words) > most:
        words = [*words[:most], f"{len(words) - most} more"]
    if len(words) < 2:
        return "".join(words)
    return f"{', '.join(words[:-1])} {conjunction} {words[-1]}"
