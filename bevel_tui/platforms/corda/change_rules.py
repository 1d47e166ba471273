"""Work out the effects of changing a running Corda or Corda Enterprise network (no I/O)."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.membership import list_nodes
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.corda.names import read_settings
from bevel_tui.platforms.corda.settings import Corda
from bevel_tui.records.effects import UNAPPLIED, Effect, make_effect
from bevel_tui.records.network import Network

#: the value for ``--allow-destructive``
PASSWORD = "password"  # noqa: S105


def list_effects(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield the effects of adding or removing the password and of adding notaries."""
    yield from _list_password_effects(recorded_state, wanted)
    if founder(wanted).name == founder(recorded_state.founding).name:  # a new ledger starts with all of its notaries
        yield from _list_notary_effects(recorded_state, wanted)


def _list_notary_effects(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield an effect for each new notary, which has to be added to the network parameters.

    Nodes exit when these change [corda: NetworkMapUpdater, exitOnParametersMismatch]. Enterprise's network map only
    changes them on request [cenm-networkmap/templates/statefulset.yaml].
    """
    known_notaries = list_nodes(recorded_state.deployed, "notary")
    for organization, notary in list_nodes(wanted, "notary"):
        if (organization, notary) in known_notaries:
            continue
        if isinstance(wanted.platform, Corda):
            sentence = (
                f"adding the notary {organization}/{notary} changes the network parameters, so all running nodes and "
                "notaries restart at the same time"
            )
            result = f"all nodes and notaries restarted, because the notary {organization}/{notary} was added"
            yield make_effect("notary-restarts-nodes", notary, sentence, "warning", result=result)
        else:
            sentence = f"nodes cannot use the notary {organization}/{notary} until you add it to the network parameters with CENM's tools"
            yield make_effect(UNAPPLIED, notary, sentence, "risk", f"notary/{notary}", result=sentence)


def _list_password_effects(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield a risk if `platform.password` is added or removed."""
    before, after = (
        "not set" if read_settings(network).password is None else "set" for network in (recorded_state.applied, wanted)
    )
    if before != after:
        reason = (
            "keystores and databases can only be opened with their original passwords, so the nodes would not start"
        )
        yield Effect("platform.password", before, after, "risk", PASSWORD, reason)


def bound(recorded_state: PermanentFacts, organization: str) -> str | None:
    """Return None, because any organization can move: its nodes simply register again."""
    return None
