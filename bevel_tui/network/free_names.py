"""Generate valid, unused names for a preset. Both the wizard and the network.yaml import use these helpers."""

from __future__ import annotations

import re
from collections.abc import Iterable


def simplify_name(text: str) -> str:
    """Convert text to a slug of at most 40 lower-case letters, digits and hyphens. The result can be empty."""
    return re.sub(r"[^a-z0-9]+", "-", text.lower()).strip("-")[:40].strip("-")


def free_name(name: str, taken: Iterable[str]) -> str:
    """Return `name`, adding the lowest free numeric suffix (-2, -3, ...) if it is already taken."""
    used = set(taken)
    candidate = name
    number = 2
    while candidate in used:
        candidate = f"{name}-{number}"
        number = number + 1
    return candidate
