"""Say that a change cannot be made without an organization that is absent from the run.

An organization is absent if this operator runs it, but its cluster does not respond or ``--as`` leaves it out. A run
never waits for it, so a change that needs it has to be refused before it starts. Other operators are not absent: a run
waits for their bundles.
"""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.effects import Effect
from bevel_tui.records.network import Network
from bevel_tui.text.enumerations import join_names

#: the `Effect.code` of a change that needs an absent organization
ORGANIZATION_NEEDED = "organization-needed"


def require_organizations(facts: PermanentFacts, names: Iterable[str], reason: str) -> list[Effect]:
    """Return an effect that refuses the run for each of the named organizations that is absent.

    `reason` completes the sentence "bank is needed because ...".
    """
    return [make_need(name, reason) for name in dict.fromkeys(names) if facts.is_absent(name)]


def make_need(organization: str, reason: str) -> Effect:
    """Return an effect that refuses the run because it needs an organization that is known to be absent."""
    return Effect(
        action="change-part",
        code=ORGANIZATION_NEEDED,
        organization=organization,
        subject=organization,
        reason=f"{organization} is needed because {reason}",
    )


def limit_to_present(facts: PermanentFacts | None, network: Network, sentence: str) -> str:
    """Limit the announcement of a restriction to the organizations that receive it in this run."""
    if facts is None:
        return sentence
    present = [one.name for one in network.organizations if one.managed and not facts.is_absent(one.name)]
    if len(present) == len(network.organizations):
        return sentence
    return f"at {join_names(present)}, {sentence}"
