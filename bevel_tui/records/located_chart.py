"""The chart that a release would get. It stands apart from the code that finds it, so that pure decisions can import it."""

from __future__ import annotations

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class LocatedChart:
    """Source of a release's chart. `digest` covers its content without handed-off files."""

    digest: str
    source: str
    version: str
    is_placeholder: bool = False
