"""Changes that a running Indy network does not support, with their reasons. Pure."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.indy.names import indy_roles
from bevel_tui.platforms.indy.settings import IndyRoles
from bevel_tui.records.effects import GENESIS, Effect, format_value
from bevel_tui.records.network import Network


def list_effects(past: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Existing organizations cannot get more identities, because one Job creates all keys when an organization joins.
    Only the genesis can name trustees."""
    for index, organization in enumerate(wanted.organizations):
        joined = past.joined.get(organization.name)
        was = indy_roles(joined) if joined is not None else IndyRoles()
        roles = indy_roles(organization)
        for field in ("trustee",) if joined is None else ("trustee", "stewards", "endorser"):
            old_value = getattr(was, field)
            new_value = getattr(roles, field)
            if new_value > old_value:
                yield Effect(
                    f"organizations[{index}].indy.{field}",
                    format_value(old_value),
                    format_value(new_value),
                    "found",
                    GENESIS,
                    "Bevel's charts register only endorsers and stewards; trustees are defined in the genesis"
                    if field == "trustee"
                    else "one Job creates all of an organization's keys, and it runs only once; instead, add an "
                    "organization with "
                    f"{'more stewards' if field == 'stewards' else 'an endorser'}",
                )


def bound(past: PermanentFacts, organization: str) -> str | None:
    """An organization with nodes cannot move, because the pool refuses a known node name with another key.

    [indy-plenum: server/request_handlers/node_handler.py]
    """
    joined = past.joined.get(organization)
    if joined is None or not indy_roles(joined).stewards:
        return None
    return (
        "the pool identifies its nodes by name, address and key: add an organization with a different name in the new location, then remove "
        "this one"
    )
