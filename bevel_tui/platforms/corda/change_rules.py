"""Changes of a running Corda network that need the user's consent, open source and Enterprise. Pure."""

from __future__ import annotations

from collections.abc import Iterator
from typing import cast

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.corda.enterprise_settings import CordaEnterprise
from bevel_tui.platforms.corda.settings import Corda
from bevel_tui.records.effects import Effect
from bevel_tui.records.network import Network

#: the value for ``--allow-destructive``
PASSWORD = "password"  # noqa: S105


def list_effects(past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """A password that is added or removed."""
    before, after = (
        "not set" if cast("Corda | CordaEnterprise", network.platform).password is None else "set"
        for network in (past.applied, wanted)
    )
    if before != after:
        reason = "key stores and databases can only be read with the passwords with which they were created, so the nodes would not start"
        yield Effect("platform.password", before, after, "risk", PASSWORD, reason)


def bound(past: PermanentFacts, organization: str) -> str | None:
    """Organizations can move: their nodes register again."""
    return None
