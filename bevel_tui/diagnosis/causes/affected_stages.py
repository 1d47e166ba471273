"""Say at which stages of a transaction a symptom occurs, so that only settings that affect these stages are suspected."""

from __future__ import annotations

from bevel_tui.diagnosis.health.client_trials import WALLET_STEP
from bevel_tui.diagnosis.health.model import BrokenLink, Health
from bevel_tui.records.ledger_configuration import AffectedStage

Stages = frozenset[AffectedStage]

#: No setting explains any other link, such as a pod that is down or a gateway that is unreachable.
_BY_LINK: dict[str, Stages] = {
    "certificate": frozenset({"connect"}),
    "peers": frozenset({"connect"}),
    "chaincode": frozenset({"endorse"}),
    "channel": frozenset({"connect", "order", "deliver"}),
    "vote": frozenset({"connect", "order"}),
    "blocks": frozenset({"connect", "deliver"}),
}
#: for failing requests, by `BrokenLink.step`
_BY_STEP: dict[str, Stages] = {
    "chaincode": frozenset({"endorse"}),
    "relay": frozenset({"connect"}),
    "ordering": frozenset({"submit", "order"}),
    WALLET_STEP: frozenset({"submit"}),
    "pool": frozenset({"submit", "order"}),
    "block": frozenset({"order", "validate"}),
    "commit": frozenset({"order", "deliver", "validate"}),
}
_ENDORSEMENT: Stages = frozenset({"connect", "endorse"})
#: for the findings that come from asking the ledger, and need no broken link
STAGES_BY_CODE: dict[str, Stages] = {
    "LEDGER-PLAN": _ENDORSEMENT,
    "LEDGER-DENIED": _ENDORSEMENT | {"submit"},
}


def list_link_stages(broken: BrokenLink) -> Stages:
    """Return the stages at which a setting could have broken a link."""
    if broken.has_mismatch:  # every endorser has accepted the request
        return frozenset()
    if broken.link == "requests":
        return _BY_STEP.get(broken.step, _ENDORSEMENT)
    return _BY_LINK.get(broken.link, frozenset())


def list_outage_stages(health: Health) -> Stages:
    """Return the stages at which a setting could have stopped a ledger. There are none if it needs nodes that are down."""
    if any(state.state != "ready" for state in health.failed_nodes):
        return frozenset()
    if health.failed_links or health.dns_failures or health.gateway_faults:
        return frozenset()
    if health.is_consensus_down:  # that alone explains the failures at the other stages
        return frozenset({"order"})
    return frozenset[AffectedStage]().union(*map(list_link_stages, health.broken_links)) or _ENDORSEMENT
