"""Lists of names in a sentence, in one form for all messages."""

from __future__ import annotations

from collections.abc import Iterable


def join_names(names: Iterable[object], conjunction: str = "and", *, most: int | None = None) -> str:
    """``a, b and c``. Of more than `most` names, the first `most` are shown: ``a, b and 3 more``."""
    words = [str(name) for name in names]
    if most is not None and len(words) > most:
        words = [*words[:most], f"{len(words) - most} more"]
    if len(words) < 2:
        return "".join(words)
    return f"{', '.join(words[:-1])} {conjunction} {words[-1]}"
