"""A revision of a Helm release. It stands apart from the code that reads it, so that pure decisions can import it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field


@dataclass(frozen=True, slots=True)
class Record:
    """One revision of a release, read from the labels of its Secret. `modified` is in seconds since the epoch.

    `taken_over` means that bevel-tui did not install the release, but upgraded it later.
    """

    revision: int
    status: str
    secret: str
    digest: str | None = None
    network: str | None = None
    modified: float | None = None
    taken_over: bool = False
    is_closed: bool = False
    #: it was planned with `defaults: 2026`
    has_current_defaults: bool = False
    has_chart_label: bool = False
    patched_digest: str | None = None
    env_stamp: str | None = None
    #: of its patches and corrections, by their names
    revisions: Mapping[str, int] = field(default_factory=dict, hash=False)
