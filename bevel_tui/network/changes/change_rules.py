"""Determine how a preset change affects the ledger of a running network, before any releases are compared.

The fields in `TABLE` are permanent. For example, the chain ID is part of the genesis, and an organization's domain is
part of certificates and of other nodes' peer lists. Changing them requires the user's consent
(``--allow-destructive``), and the affected parts are recreated. `node_effects` adds the effects on individual nodes.
All functions are pure.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

from bevel_tui.network.changes.gateway_moves import is_gateway_move, list_gateway_effects
from bevel_tui.network.changes.membership import list_membership_effects
from bevel_tui.network.changes.rpc_effects import list_rpc_effects
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network, Organization
from bevel_tui.platforms.common.organizations import domain_of, founder, namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.effects import CHANNEL, GENESIS, Effect, Kind, format_value
from bevel_tui.records.remedy import advise

#: `Effect.code`: a founding member can move without a new ledger, by leaving and joining again
MUST_REJOIN = "member-must-rejoin"
#: `Effect.code`: the first organization has another name
FOUNDER_REPLACED = "founder-replaced"
#: `Effect.code`: the releases of an adopted organization get bevel-tui's values instead of their own
ADOPTION_ENDS = "adoption-ends"
_FOUNDER_PATH = "organizations[0].name"
#: prefixes of the codes of the effects that describe who joins or leaves the running ledger's member lists
_MEMBER_CODES = ("member-", "consenter-")
_FIRST_ON_JOINED_CHAIN = (
    "the other organizations get their list of peers from the first one, so it cannot be replaced. Starting over gives "
    "every node a new enode, which the chain's operators would have to admit"
)
#: the changed field of the first organization -> what the user can do instead
_FOUNDER_ADVICE = {
    "cluster": "To keep the ledger, move its whole cluster instead (docs/backup.md#move-to-another-cluster)",
    "domain": "To keep the ledger, keep this domain, and add an organization that has the new one as its `domain`",
    "namespace": "To keep the ledger, keep this namespace, and add an organization in the new one",
}


@dataclass(frozen=True, slots=True)
class GenesisField:
    """A preset field that is stored in the genesis.

    `of` reads the value from a Network, and returns None if the platform does not have the field.
    """

    path: str
    of: Callable[[Network], object]
    reason: str
    kind: Kind = "found"


def _define_platform_field(name: str, reason: str, kind: Kind = "found") -> GenesisField:
    return GenesisField(f"platform.{name}", lambda network: getattr(network.platform, name, None), reason, kind)


def _read_fixed_block_period(network: Network) -> object:
    """Return the block period, or None if the platform can change it at runtime.

    Such a platform checks changes to the block period with its own rules.
    """
    can_change = "block_period" in platform(network.platform.type).kept_settings
    return None if can_change else getattr(network.platform, "block_period", None)


TABLE: tuple[GenesisField, ...] = (
    _define_platform_field("type", "a different ledger requires a new network", "never"),
    _define_platform_field("consensus", "the genesis contains the consensus protocol"),
    _define_platform_field("chain_id", "the genesis and every transaction contain the chain ID"),
    _define_platform_field("network_id", "nodes with a different ID do not connect to the running nodes"),
    GenesisField("platform.block_period", _read_fixed_block_period, "the genesis contains the time between blocks"),
    _define_platform_field("chain", "the genesis contains the chain name"),
    _define_platform_field(
        "bootnodes", "a bootnode is registered by a hook that runs only during the first installation", "never"
    ),
    GenesisField(
        _FOUNDER_PATH,
        lambda n: founder(n).name,
        "the first organization hosts the genesis, validators or orderers",
    ),
    GenesisField(
        "vault",
        lambda n: n.vault is not None,
        "keys are stored either in Vault or in Secrets, and bevel-tui cannot move them",
    ),
)


def list_effects(recorded_state: PermanentFacts, wanted: Network) -> tuple[Effect, ...]:
    """Return the effects of changing the recorded network in `recorded_state` to `wanted`, except those on individual nodes."""
    wanted = resolve_defaults(wanted, recorded_state.running, recorded_state.founding)
    fixed = tuple(_find_genesis_changes(recorded_state.founding, wanted))
    if any(effect.path == "platform.type" for effect in fixed):
        return fixed
    rules = platform(wanted.platform.type).change_rules()
    effects = (
        *fixed,
        *_find_moves(recorded_state, wanted),
        *_find_ended_adoptions(recorded_state, wanted),
        *(rules.list_effects(recorded_state, wanted) if rules else ()),
        *list_rpc_effects(recorded_state, wanted),
        *list_gateway_effects(recorded_state, wanted),
    )
    if any(effect.kind == "found" for effect in effects):
        return tuple(allow_in_new_ledger(effect) for effect in effects if not _concerns_old_members(effect))
    if any(effect.kind == "never" for effect in effects):
        return effects
    moved = {effect.name for effect in effects if effect.kind == "move"}
    return (*effects, *list_membership_effects(recorded_state, wanted, moved))


def _concerns_old_members(effect: Effect) -> bool:
    """Return whether an effect is about changing the members of the running ledger, which a new ledger makes moot."""
    if effect.is_guarded:
        return effect.name.startswith(CHANNEL)
    return effect.code.startswith(_MEMBER_CODES)


def allow_in_new_ledger(effect: Effect) -> Effect:
    """Return the effect as it applies if the ledger is replaced, in which case no member has to leave first."""
    if effect.code != MUST_REJOIN:
        return effect
    reason = f"{effect.organization} is recreated together with the new ledger"
    return replace(effect, kind="found", name=GENESIS, code="", reason=reason)


def _find_genesis_changes(founding: Network, wanted: Network) -> Iterator[Effect]:
    from_file = wanted.platform.unused_when_joining if wanted.platform.joins_chain else ()
    for field in TABLE:
        if field.path.removeprefix("platform.") in from_file:  # the platform compares the genesis files
            continue
        old_value = field.of(founding)
        new_value = field.of(wanted)
        if old_value == new_value or (founding.platform.type != wanted.platform.type and field.kind != "never"):
            continue
        effect = Effect(field.path, format_value(old_value), format_value(new_value), field.kind, GENESIS, field.reason)
        yield _describe_new_founder(effect, wanted) if field.path == _FOUNDER_PATH else effect


def _describe_new_founder(effect: Effect, wanted: Network) -> Effect:
    if wanted.platform.joins_chain:
        return replace(effect, reason=_FIRST_ON_JOINED_CHAIN)
    remedy = f"Change {_FOUNDER_PATH} back to {effect.before}."
    if any(organization.name == effect.before for organization in wanted.organizations):
        remedy = f"Move {effect.before} back to the top of `organizations`."
    return replace(effect, code=FOUNDER_REPLACED, remedy=advise(remedy))


def _find_moves(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield an effect for each organization that would move, since certificates and peer lists refer to its location.

    After `destroy`, `recorded_state.applied` no longer includes the organizations that joined later. They are checked
    too, because their keys are still in the location where they joined.
    """
    old_organizations = {**recorded_state.joined, **{org.name: org for org in recorded_state.applied.organizations}}
    for index, organization in enumerate(wanted.organizations):
        if organization.name not in old_organizations:
            continue
        for path, old_value, new_value in _compare_locations(
            recorded_state.applied, old_organizations[organization.name], wanted, index
        ):
            is_still_free = path.endswith(".domain") and organization.name in recorded_state.unstarted
            if old_value != new_value and not is_still_free:
                yield _evaluate_move(recorded_state, organization.name, (path, old_value, new_value))


def _find_ended_adoptions(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield an effect for each adopted organization that the preset no longer marks as existing."""
    adopted = {one.name for one in recorded_state.applied.organizations if one.state == "existing"}
    for index, organization in enumerate(wanted.organizations):
        if organization.name in adopted and organization.state == "new" and organization.managed:
            name = organization.name
            reason = (
                f"the releases of {name} would lose their own values, such as passwords, images and storage settings"
            )
            yield Effect(
                f"organizations[{index}].state", "existing", "new", "risk", f"adopted/{name}", reason, ADOPTION_ENDS
            )


def is_in_genesis(recorded_state: PermanentFacts, organization: str) -> bool:
    """Return whether an organization is in the genesis, in which case its keys and location cannot change."""
    founding = recorded_state.founding
    if founding.platform.joins_chain:
        return False
    return organization == founder(founding).name or (
        platform(founding.platform.type).members_in_genesis
        and any(member.name == organization for member in founding.organizations)
    )


def _evaluate_move(recorded_state: PermanentFacts, name: str, change: tuple[str, str, str]) -> Effect:
    if name == founder(recorded_state.founding).name:
        reason = (
            f"the other nodes know {name} by its current addresses and keys, and the first organization cannot leave "
            "and join again"
        )
        advice = _FOUNDER_ADVICE.get(change[0].rpartition(".")[2])
        reason = f"{reason}. {advice}" if advice else reason
        return Effect(*change, "found", GENESIS, reason)
    rules = platform(recorded_state.founding.platform.type).change_rules()
    binding = rules.bound(recorded_state, name) if rules else None
    if is_in_genesis(recorded_state, name):
        reason = binding or f"{name} is in the genesis"
        return Effect(*change, "never", "", reason, MUST_REJOIN, organization=name)
    if binding:
        return Effect(*change, "never", "", binding)
    reason = f"the nodes of {name} are recreated in the new location, with new keys and an empty ledger"
    result = f"the nodes of {name} were recreated in the new location, with new keys and an empty ledger"
    return Effect(*change, "move", name, reason, result=result)


def _compare_locations(
    previous: Network, old: Organization, wanted: Network, index: int
) -> Iterator[tuple[str, str, str]]:
    """Yield (path, old value, new value) for each setting that determines the location of
    `wanted.organizations[index]`.
    """
    new = wanted.organizations[index]
    yield f"organizations[{index}].cluster", old.cluster, new.cluster
    yield f"organizations[{index}].namespace", namespace_of(previous, old), namespace_of(wanted, new)
    if old.cluster == new.cluster and any(cluster.name == old.cluster for cluster in previous.clusters):
        position = next((i for i, cluster in enumerate(wanted.clusters) if cluster.name == new.cluster), 0)
        owner = f"clusters[{position}]" if old.domain == new.domain else f"organizations[{index}]"
        yield f"{owner}.domain", domain_of(previous, old) or "none", domain_of(wanted, new) or "none"
        if not is_gateway_move(previous, wanted):
            yield "gateway.type", previous.gateway.type, wanted.gateway.type
