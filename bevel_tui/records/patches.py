"""The record of a patch, and the tables that say which release gets which.

A patch changes a chart of Bevel that offers no value for a needed setting. It names the defect that it works around and
changes as little text as possible. Plans and releases hold only the names of patches, so a name never changes.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass

from bevel_tui.records.chart_files import Tree

#: the name of a patch, followed by the traits that a release must all have to get it
Row = tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Patch:
    """A change of a chart's files. `apply` raises UnexpectedError if the chart lacks the expected text.

    - `charts`: the charts of the releases that may get it. Empty: any chart.
    - `after`: patches that are applied first if the release has them.
    - `revision`: raise it when `apply` or a script of it gives another result. `reason` then tells the owner of a
      running network what is wrong with the earlier revisions.
    """

    name: str
    charts: tuple[str, ...]
    apply: Callable[[Tree], Tree]
    after: tuple[str, ...] = ()
    revision: int = 1
    reason: str = ""
    is_security: bool = False

    def __post_init__(self) -> None:
        if self.revision > 1 and not self.reason:
            raise ValueError(f"revision {self.revision} of patch {self.name} needs a reason")


def define_patch(
    name: str, *charts: str, after: tuple[str, ...] = (), revision: int = 1, reason: str = "", is_security: bool = False
) -> Callable[[Callable[[Tree], Tree]], Patch]:
    """Return a decorator that turns a function in a platform's folder ``patches`` into a `Patch`."""
    return lambda apply: Patch(name, charts, apply, after, revision, reason, is_security)


def select_patches(rows: Iterable[Row], traits: Mapping[str, bool]) -> tuple[str, ...]:
    """Return the patches for a release with these traits. Their order is part of the release's digest."""
    return tuple(name for name, *needed_traits in rows if all(traits.get(trait) for trait in needed_traits))
