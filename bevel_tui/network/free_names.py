"""Valid and unused names for a preset, which the wizard and the import of a network.yaml both propose."""

from __future__ import annotations

import re
from collections.abc import Iterable


def simplify_name(text: str) -> str:
    """Return at most 40 lower-case letters, digits and hyphens that resemble the text. The result can be empty."""
    return re.sub(r"[^a-z0-9]+", "-", text.lower()).strip("-")[:40].strip("-")


def free_name(name: str, taken: Iterable[str]) -> str:
    """The name. If it is taken, the first free one with a number."""
    used = set(taken)
    candidate = name
    number = 2
    while candidate in used:
        candidate = f"{name}-{number}"
        number = number + 1
    return candidate
