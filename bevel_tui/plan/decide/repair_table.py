"""Comparison of an installed release with the plan, and the table of repairs. docs/development/repair.md explains the table.

The table follows two rules. First, a release is never uninstalled with its hooks, because pre-delete hooks of Bevel's
charts delete keys. Second, an install hook that has not run must run. ``helm upgrade`` does not run it, so a failed
first installation is installed again over the existing objects. Helm adopts objects that have its annotations.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Literal, get_args

from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import Expected

#: the situations that have the name of Helm's status
_HelmStatus = Literal[
    "pending-install", "pending-upgrade", "pending-rollback", "uninstalling", "uninstalled", "superseded"
]
Situation = Literal[
    "absent", "same", "damaged", "different", "foreign", "failed-first", "failed-later", "unknown", _HelmStatus
]
Hooks = Literal["none", "install", "delete", "both"]
ReleaseAction = Literal["none", "install", "upgrade", "adopt", "repair", "refuse"]
Forget = Literal["none", "all", "newest"]

#: age in seconds at which another program's pending operation counts as dead (Helm's default timeout is 5 minutes)
FOREIGN_PENDING = 600.0


@dataclass(frozen=True, slots=True)
class Repair:
    """Action for a release. `verb` is Helm's operation.

    `forget` selects the release records to delete first; this changes no object. `uninstall` first removes the objects
    of the release, without hooks. `replaceable` means that ``--allow-destructive`` permits `TAKE_OVER` instead.
    """

    action: ReleaseAction
    cause: str
    verb: Literal["install", "upgrade"] | None = None
    forget: Forget = "none"
    uninstall: bool = False
    replaceable: bool = False


#: a release that another program installed, and that the user permits to replace
TAKE_OVER = Repair("adopt", "another program installed it, and you allowed bevel-tui to replace it", "upgrade")
#: the genesis release of a ledger that does not exist. Helm never runs a complete Job again
FOUND_AGAIN = Repair("repair", "its Job has ended without creating a genesis", "install", uninstall=True)


def hooks_of(expects: Iterable[Expected]) -> Hooks:
    """Return the kinds of relevant hooks that a chart has."""
    kinds = {part.strip() for item in expects if item.hook for part in item.hook.split(",")}
    install = bool(kinds & {"pre-install", "post-install"})
    delete = bool(kinds & {"pre-delete", "post-delete"})
    return "both" if install and delete else "install" if install else "delete" if delete else "none"


def find_situation(records: Sequence[Record], *, digest: str | None, network: str, now: float) -> Situation:
    """Return the state of a release, as far as its revisions tell it. Only its objects can show that it is ``damaged``.

    `digest` is that of the planned installation; None means that it is not known yet, so a deployed release of this
    network counts as different.
    """
    if not records:
        return "absent"
    newest = max(records, key=lambda r: r.revision)
    if newest.status == "failed":
        return "failed-later" if any(r.status in {"deployed", "superseded"} for r in records) else "failed-first"
    if newest.status != "deployed":
        return _name_unfinished(newest, network, now)
    if newest.network != network or newest.digest is None:
        return "foreign"
    return "same" if newest.digest == digest else "different"


def _name_unfinished(newest: Record, network: str, now: float) -> Situation:
    is_recent = newest.modified is not None and now - newest.modified < FOREIGN_PENDING
    if newest.status.startswith("pending-") and newest.network != network and is_recent:
        return "unknown"
    return next((status for status in get_args(_HelmStatus) if status == newest.status), "unknown")


_SAME_FOR_ALL: dict[Situation, Repair] = {
    "absent": Repair("install", "it is not installed", "install"),
    "same": Repair("none", "it is installed as planned"),
    "damaged": Repair("repair", "it is installed, but objects are missing or a Job has failed", "upgrade"),
    "different": Repair("upgrade", "its chart, values or handed-off files differ from what is installed", "upgrade"),
    "foreign": Repair("refuse", "another program or network installed it"),
    "failed-later": Repair("repair", "its last upgrade failed", "upgrade"),
    "pending-install": Repair("repair", "its installation was interrupted", "install", forget="all"),
    "pending-upgrade": Repair("repair", "its upgrade was interrupted", "upgrade", forget="newest"),
    "pending-rollback": Repair("repair", "its rollback was interrupted", "upgrade", forget="newest"),
    "uninstalling": Repair("repair", "its removal was interrupted", "install", uninstall=True),
    "uninstalled": Repair("install", "it was removed, but Helm kept its history", "install", forget="all"),
    "superseded": Repair("repair", "Helm has no deployed revision of it", "upgrade"),
    "unknown": Repair("refuse", "another Helm operation is in progress, or its state is unknown"),
}
_FAILED_FIRST = Repair("repair", "its installation failed", "upgrade")
_FAILED_HOOKS = Repair("repair", "its installation failed, and its install hooks must run", "install", forget="all")

#: the whole table: every situation with every combination of hooks
TABLE: dict[tuple[Situation, Hooks], Repair] = {
    **{(found, hooks): repair for found, repair in _SAME_FOR_ALL.items() for hooks in get_args(Hooks)},
    ("failed-first", "none"): _FAILED_FIRST,
    ("failed-first", "delete"): _FAILED_FIRST,
    ("failed-first", "install"): _FAILED_HOOKS,
    ("failed-first", "both"): _FAILED_HOOKS,
}


def to_forget(records: Sequence[Record], forget: Forget) -> tuple[Record, ...]:
    """Return the records that an action deletes: all, or only the newest (pending) one."""
    if forget == "none" or not records:
        return ()
    if forget == "all":
        return tuple(records)
    return (max(records, key=lambda r: r.revision),)
