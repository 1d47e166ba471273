"""Shorten two versions of a long value while keeping the part where they differ."""

from __future__ import annotations

from os.path import commonprefix

_OMITTED = "..."


def cut_to_difference(old: str | None, new: str | None, width: int) -> tuple[str | None, str | None]:
    """Trim both values to at most `width` characters around their first difference. None means a missing value."""
    start = 0
    if old is not None and new is not None and max(len(old), len(new)) > width:
        equal = len(commonprefix([old, new]))  # noqa: RUF071 - these are texts, not paths
        start = equal - width // 3 if equal > width // 2 else 0
    return _cut(old, start, width), _cut(new, start, width)


def _cut(text: str | None, start: int, width: int) -> str | None:
    if text is None:
        return None
    before = _OMITTED if start else ""
    after = _OMITTED if len(text) > start + width else ""
    return before + text[start : start + width] + after
