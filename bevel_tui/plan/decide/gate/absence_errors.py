"""Add the reason for an organization's absence to the refusal of a change that needs it."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from bevel_tui.network.model import Network
from bevel_tui.plan.decide.gate.gate_table import Refusal
from bevel_tui.platforms.common.absence import ORGANIZATION_NEEDED
from bevel_tui.records.errors import BevelError
from bevel_tui.text.enumerations import join_names


def explain_absence(
    error: BevelError, refusals: Iterable[Refusal], network: Network, away: Mapping[str, BevelError]
) -> BevelError:
    """Return an error with the code and the remedy of a needed cluster that is away, or else `error` itself."""
    needs = [refusal.effect for refusal in refusals if refusal.effect.code == ORGANIZATION_NEEDED]
    names = {need.organization for need in needs}
    needed = [one for one in network.organizations if one.name in names and one.cluster in away]
    if not needed:
        return error
    failure = away[needed[0].cluster]
    clusters = join_names(dict.fromkeys(f"cluster {one.cluster}" for one in needed))
    message = f"This run cannot be completed without {clusters}. Nothing was changed."
    details = (*dict.fromkeys(need.reason for need in needs), failure.message)
    return BevelError(failure.code, message, details=details, remedy=failure.advice)
