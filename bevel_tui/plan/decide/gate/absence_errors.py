"""Add the reason for an organization's absence to the refusal of a change that needs it."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.plan.changes import PlannedChanges
from bevel_tui.plan.decide.gate.gate_table import Refusal
from bevel_tui.platforms.common.absence import ORGANIZATION_NEEDED
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.errors import BevelError
from bevel_tui.records.remedy import Remedy, advise
from bevel_tui.text.enumerations import join_names


def explain_absence(
    error: BevelError, refusals: Iterable[Refusal], changes: PlannedChanges, away: Mapping[str, BevelError]
) -> BevelError:
    """Return an error with the code and the remedy of a needed cluster that is away, or else `error` itself."""
    needs = [refusal.effect for refusal in refusals if refusal.effect.code == ORGANIZATION_NEEDED]
    names = {need.organization for need in needs}
    needed = [one for one in changes.network.organizations if one.name in names and one.cluster in away]
    if not needed:
        return error
    failure = away[needed[0].cluster]
    clusters = join_names(dict.fromkeys(f"cluster {one.cluster}" for one in needed))
    message = f"This run cannot be completed without {clusters}. Nothing was changed."
    details = (*dict.fromkeys(need.reason for need in needs), failure.message)
    return BevelError(failure.code, message, details=details, remedy=failure.advice + _offer_undo(changes, away))


def _offer_undo(changes: PlannedChanges, away: Iterable[str]) -> Remedy:
    """Return advice for a run with a new or an unfinished change, which may be all that needs the cluster."""
    if changes.facts is None or not changes.edits:
        return Remedy()
    completed = changes.facts.completed
    if completed is None:
        return Remedy(" If it will return, undo the part of your change that needs it until then.")
    known = {cluster.name for cluster in completed.clusters}
    options = "".join(f" --forget-cluster {name}" for name in away if name not in known)
    rollback = bevel_tui_command(changes.network.name, f"rollback{options}")
    return advise(" To undo the unfinished change instead, run: ", rollback)
