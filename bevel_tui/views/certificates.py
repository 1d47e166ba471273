"""The remaining time of certificates, as text."""

from __future__ import annotations

from bevel_tui.views.state_labels import plural


def remaining(seconds: float) -> str:
    """``41 days``, ``5 hours``, ``expired``."""
    if seconds <= 0:
        return "expired"
    return plural(int(seconds // 86400), "day") if seconds >= 86400 else plural(int(seconds // 3600), "hour")
