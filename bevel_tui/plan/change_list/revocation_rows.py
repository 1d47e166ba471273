"""Show the organizations whose channels get revocation lists.

A run also compares the channels of an organization that is not known to have revoked anything, in case its record was
lost. That is only a precaution, so it gets no row.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.observed.organization_certificates import list_own_organizations
from bevel_tui.plan.observed.user_states import find_record
from bevel_tui.records.change_rows import ChangeRow

_REVOKING_CODES = ("user-revoked", "strangers-revoked")


def list_revocation_rows(proposal: Proposal) -> Iterator[ChangeRow]:
    """Yield a row for each organization that revokes a certificate, or has lists that a channel may be missing."""
    if not proposal.revoking:
        return
    names = {effect.subject.partition("/")[0] for effect in proposal.effects if effect.code in _REVOKING_CODES}
    for own in list_own_organizations(proposal.network, proposal.running):
        name = own.organization.name
        if name in proposal.revoking and (name in names or find_record(own, proposal.running).lists):
            yield ChangeRow(sign="~", subject=f"{name}: revocation lists", detail="in its channels")
