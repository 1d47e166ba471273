"""Changes that a running Besu network does not support: those of all Ethereum ledgers, its genesis, its validators, and some versions. Pure.

Nodes do not start with a version that cannot read their data. [besu: CHANGELOG.md]
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.besu.versions import has_change, read_settings, read_version
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.permanent_facts import Past
from bevel_tui.platforms.common.supported_node_versions import format_version
from bevel_tui.platforms.common.version_facts import find_conversion, read_since
from bevel_tui.platforms.ethereum import change_rules
from bevel_tui.platforms.ethereum.besu_settings import Besu
from bevel_tui.platforms.ethereum.consensus_limits import count_validators
from bevel_tui.platforms.ethereum.names import besu_roles
from bevel_tui.platforms.ethereum.node_versions import find_refusal
from bevel_tui.records.effects import GENESIS, Effect, format_value
from bevel_tui.records.network import Network

_VOTE_OUT_FIRST = "set its validators to 0 and deploy first, so that they are voted out while they run"


def list_effects(past: Past, wanted: Network) -> Iterator[Effect]:
    """The effects for all Ethereum ledgers, and those of Besu's own settings."""
    yield from change_rules.list_effects(past, wanted)
    yield from _find_genesis_changes(read_settings(past.founding), read_settings(wanted))
    yield from _find_missing_majority(past.applied, wanted)
    old_tag, new_tag = read_settings(past.applied).version, read_settings(wanted).version
    # a version that no node starts with is refused by the rules for all Ethereum ledgers
    if old_tag != new_tag and find_refusal(wanted) is None and (reason := _find_version_obstacle(past, wanted)):
        yield Effect("platform.version", old_tag, new_tag, "never", "", reason)


def bound(past: Past, organization: str) -> str | None:
    """An organization with validators cannot move, because its nodes would be removed before the new ones are voted in."""
    has_validators = any(o.name == organization and besu_roles(o).validators for o in past.applied.organizations)
    return f"{organization} has validators: {_VOTE_OUT_FIRST}" if has_validators else None


def _find_missing_majority(applied: Network, wanted: Network) -> Iterator[Effect]:
    """An organization that has left the preset casts no votes, and a removal needs more than half of the validators."""
    staying = {organization.name for organization in wanted.organizations}
    leaving = {o.name: besu_roles(o).validators for o in applied.organizations if o.name not in staying}
    total, names = count_validators(applied), ", ".join(name for name, count in leaving.items() if count)
    remaining = total - sum(leaving.values())
    # without the founder, the ledger begins again
    if names and founder(applied).name in staying and remaining * 2 <= total:
        reason = (
            f"the other {remaining} of {total} validators are too few to vote out those of {names}: {_VOTE_OUT_FIRST}"
        )
        yield Effect("organizations", names, "removed", "never", "", reason)


def _find_genesis_changes(founding: Besu, wanted: Besu) -> Iterator[Effect]:
    old_fields, new_fields = _describe_genesis(founding), _describe_genesis(wanted)
    for field, old_text in old_fields.items():
        if old_text != new_fields[field]:
            reason = "the genesis contains this setting"
            yield Effect(f"platform.{field}", old_text, new_fields[field], "found", GENESIS, reason)


def _describe_genesis(besu: Besu) -> dict[str, str]:
    accounts = sorted(f"{account.address.lower()} with {account.ether} ether" for account in besu.accounts)
    return {
        "evm_version": besu.evm_version,
        "gas_limit": format_value(besu.gas_limit),
        "accounts": ", ".join(accounts) or "none",
    }


def _find_version_obstacle(past: Past, wanted: Network) -> str | None:
    """The reason why the running nodes cannot change to a version, or None."""
    # nodes that never started have no data
    started = [read_version(network) for network in (past.founding, past.applied) if find_refusal(network) is None]
    new = read_version(wanted)
    if not started or new is None:
        return None
    founded, old = started[0], started[-1]
    if conversion := find_conversion("besu", new, old):
        return conversion
    if has_change(founded, "bonsai_default") and not has_change(new, "bonsai_default"):
        return (
            "the nodes store their data in the Bonsai format, but this version expects Forest, so they would not start. "
            f"The earliest supported version is {format_version(read_since('besu', 'bonsai_default'))}"
        )
    has_older_validators = old is not None and not has_change(old, "new_bft_encoding")
    lacks_legacy_encoding = has_change(new, "new_bft_encoding") and not has_change(new, "legacy_bft_encoding")
    if has_older_validators and lacks_legacy_encoding and read_settings(wanted).consensus != "clique":
        return (
            "the running validators cannot read the proposals of this version, so the ledger would stop during the upgrade. "
            f"Use {format_version(read_since('besu', 'legacy_bft_encoding'))} or later"
        )
    return None
