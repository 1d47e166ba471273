"""Changes of a running Corda network that need the user's consent, open source and Enterprise. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.platforms.common.permanent_facts import Past
from bevel_tui.records.effects import Effect
from bevel_tui.records.network import Network

#: the values for ``--allow-destructive``
VERSION, PASSWORD = "version", "password"


def list_effects(past: Past, wanted: Network) -> Iterator[Effect]:
    """An earlier version of the nodes or of the network manager. Each version can change the schema of its database when
    it starts, and has no way back. Also a password that is added or removed."""
    before, after = (
        "not set" if getattr(network.platform, "password", None) is None else "set"
        for network in (past.applied, wanted)
    )
    if before != after:
        reason = "key stores and databases can only be read with the passwords with which they were created, so the nodes would not start"
        yield Effect("platform.password", before, after, "risk", PASSWORD, reason)
    for field in ("version", "cenm_version"):
        old_tag, new_tag = (str(getattr(network.platform, field, "")) for network in (past.applied, wanted))
        old, new = _parse_numbers(old_tag), _parse_numbers(new_tag)
        if old and new and new < old:
            yield Effect(
                f"platform.{field}",
                old_tag,
                new_tag,
                "risk",
                VERSION,
                f"{old_tag} may have changed the database schema to one that {new_tag} cannot read. Back up the volumes "
                "first (bevel-tui backup --volumes copy), or restore a backup taken before the upgrade",
            )


def bound(past: Past, organization: str) -> str | None:
    """Organizations can move: their nodes register again."""
    return None


def _parse_numbers(tag: str) -> tuple[int, ...]:
    """The numbers at the start of an image tag: (4, 10, 3) for 4.10.3-zulu. Empty for other tags."""
    match = re.match(r"\d+(?:\.\d+)*", tag)
    return tuple(map(int, match[0].split("."))) if match else ()
