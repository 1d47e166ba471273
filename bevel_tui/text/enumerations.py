"""Format lists of names and numbers consistently in all messages."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

#: More consecutive numbers than this become a range.
_MAX_LISTED_RUN = 3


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


def join_numbers(numbers: Iterable[int], *, most: int | None = None) -> str:
    """Join numbers as ``1,2,5-9``. If there are more than `most` parts, count the other numbers, as in ``1,4 +8``."""
    runs: list[list[int]] = []
    for number in sorted(set(numbers)):
        if runs and number == runs[-1][-1] + 1:
            runs[-1].append(number)
        else:
            runs.append([number])
    parts: list[list[int]] = []
    for run in runs:
        parts += [run] if len(run) > _MAX_LISTED_RUN else [[number] for number in run]
    shown = parts[:most]
    text = ",".join(f"{part[0]}-{part[-1]}" if len(part) > 1 else str(part[0]) for part in shown)
    others = sum(map(len, parts[len(shown) :]))
    return f"{text} +{others}" if others else text
