"""Detect changes that a running Indy network does not support, and explain why (no I/O)."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.indy.names import indy_roles
from bevel_tui.platforms.indy.settings import IndyRoles
from bevel_tui.records.effects import GENESIS, Effect, format_value, make_effect
from bevel_tui.records.network import Network

_KEYS_ONCE = "one Job creates all of an organization's keys, and it runs only once"
_REASONS = {
    "trustee": "Bevel's charts register only endorsers and stewards; trustees are defined in the genesis",
    "stewards": f"{_KEYS_ONCE}; instead, add an organization with more stewards",
    "endorser": f"{_KEYS_ONCE}; instead, add an organization with an endorser",
}


def list_effects(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield an effect for each identity that cannot be added to the running network.

    An existing organization cannot get more identities, because a single Job creates all its keys when it joins.
    Trustees can only be defined in the genesis.
    """
    for index, organization in enumerate(wanted.organizations):
        joined = recorded_state.joined.get(organization.name)
        old_roles = indy_roles(joined) if joined is not None else IndyRoles()
        roles = indy_roles(organization)
        for field in ("trustee",) if joined is None else ("trustee", "stewards", "endorser"):
            old_value = getattr(old_roles, field)
            new_value = getattr(roles, field)
            if new_value > old_value:
                yield Effect(
                    f"organizations[{index}].indy.{field}",
                    format_value(old_value),
                    format_value(new_value),
                    "found",
                    GENESIS,
                    _REASONS[field],
                )
    yield from _warn_about_annotations(recorded_state.applied, wanted)


def _warn_about_annotations(former: Network, wanted: Network) -> Iterator[Effect]:
    """Warn about each edited load balancer of stewards. Only its provider knows which annotations change the address."""
    used = {one.cluster for one in former.organizations if indy_roles(one).stewards}
    for cluster in wanted.clusters:
        if cluster.name in used and cluster.gateway_annotations != former.cluster(cluster.name).gateway_annotations:
            sentence = (
                f"the ledger keeps the address of the stewards in {cluster.name}, so nobody can reach them if the new "
                "gateway_annotations give the gateway another one"
            )
            yield make_effect("ledger-keeps-address", cluster.name, sentence, "warning")


def bound(recorded_state: PermanentFacts, organization: str) -> str | None:
    """Return why an organization cannot move, or None if it has no nodes and therefore can.

    The pool rejects a known node name with a different key. [indy-plenum: server/request_handlers/node_handler.py]
    """
    joined = recorded_state.joined.get(organization)
    if joined is None or not indy_roles(joined).stewards:
        return None
    return (
        "the pool identifies its nodes by name, address and key; add an organization with a different name in the new location, then remove "
        "this one"
    )
