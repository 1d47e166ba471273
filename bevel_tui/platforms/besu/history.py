"""The history of a running Besu network: its validators, and the changes of its chain's rules. Pure.

A run stores a change as proposed before it restarts the first node. If it ends early, the next run finds out from the
confirmations whether the change counts (`observe`).
"""

from __future__ import annotations

import json
import math
from collections.abc import Callable, Mapping
from dataclasses import asdict, dataclass, field, replace
from typing import Any, get_args

from bevel_tui.platforms.besu.chain_rules import CONFIRMATION, ChainRules, RuleChange, State, choose_room
from bevel_tui.platforms.besu.founding import can_found_together
from bevel_tui.platforms.besu.names import releases
from bevel_tui.platforms.besu.versions import read_settings
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.ethereum import history
from bevel_tui.platforms.ethereum.besu_settings import FORKS, Besu
from bevel_tui.platforms.ethereum.consensus_limits import count_validators, quorum
from bevel_tui.platforms.ethereum.history import MostValidators
from bevel_tui.platforms.ethereum.names import besu_roles
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ObjectRef

_CHANGES_KEY, _GAS_TARGET_KEY = "rule-changes.json", "gas-target"
#: seconds by which a Job's clock may be behind that of this machine, with the time for its request
_CLOCK_TOLERANCE = 60

#: (cluster, reference) -> the object, or None if it does not exist
Read = Callable[[str, ObjectRef], Object | None]


@dataclass(frozen=True, slots=True)
class BesuHistory(MostValidators):
    """`changes` are in the order of their times. `has_gas_target`: the gas limit has left that of the genesis."""

    changes: tuple[RuleChange, ...] = ()
    has_gas_target: bool = False
    #: this run creates the genesis with the validators of all organizations; not stored
    founds_together: bool = field(default=False, compare=False)
    #: The results of `observe`, which are not stored: its Unix time, the chain's newest block if a change needs it, the
    #: seconds that a new change needs at least, and the validators that are to be voted out but do not run.
    observed_at: int = field(default=0, compare=False)
    newest_block: int | None = field(default=None, compare=False)
    least_room: int = field(default=0, compare=False)
    stopped_leavers: tuple[str, ...] = field(default=(), compare=False)


def read_history(past: PermanentFacts | None) -> BesuHistory:
    """The history in a past. Empty for a new network."""
    return past.ledger if past is not None and isinstance(past.ledger, BesuHistory) else BesuHistory()


def read_rules(past: PermanentFacts) -> ChainRules:
    """The rules that the chain has, or gets with its last change."""
    changes = read_history(past).changes
    return changes[-1].rules if changes else ChainRules.of(read_settings(past.founding))


def plan_change(past: PermanentFacts, network: Network) -> RuleChange | None:
    """The change that gives the chain the rules of `network`. None if it has them."""
    ledger, rules = read_history(past), ChainRules.of(read_settings(network))
    if rules == read_rules(past):
        return None
    node_count = sum(len(releases(network, organization)) - 1 for organization in network.organizations)
    room = max(choose_room(node_count), ledger.least_room)
    earliest = max([ledger.observed_at, *(change.time for change in ledger.changes)])
    if rules.evm_version != FORKS[0]:
        return RuleChange(earliest + room, rules, room)
    # the block after the newest one may be due already
    most_blocks = math.ceil((earliest + room - ledger.observed_at) / read_rules(past).block_period) + 1
    return RuleChange(earliest + room, rules, room, block=(ledger.newest_block or 0) + most_blocks)


def _with_validators(ledger: BesuHistory, validators: MostValidators) -> BesuHistory:
    return replace(ledger, of_founder=validators.of_founder, voters=validators.voters, voting=validators.voting)


def after(past: PermanentFacts, network: Network) -> BesuHistory:
    """The ledger's history for a deployment of `network`."""
    ledger = _with_validators(read_history(past), history.after(past, network))
    if network.platform.type != past.founding.platform.type:  # `change_rules` refuses it
        return ledger
    if past.ledger is None and past.applied is past.founding and can_found_together(network):
        return replace(ledger, founds_together=True, voting=None)
    change = plan_change(past, network)
    has_other_limit = read_settings(network).gas_limit != read_settings(past.founding).gas_limit
    return replace(
        ledger,
        changes=ledger.changes if change is None else (*ledger.changes, change),
        founds_together=False,
        has_gas_target=ledger.has_gas_target or has_other_limit,
    )


def settle(past: PermanentFacts, installed: Mapping[str, Installed]) -> BesuHistory:
    """The history with what has happened. A complete deployment has waited for the blocks of its change."""
    ledger = _with_validators(read_history(past), history.settle(past, installed))
    if not past.is_complete:
        return ledger
    return replace(ledger, changes=tuple(replace(change, state="reached") for change in ledger.changes))


def observe(
    past: PermanentFacts, wanted: Network, now: float, read: Read, read_height: Callable[[], int | None] = lambda: None
) -> BesuHistory:
    """The history with what the clusters show at the Unix time `now`, before a deployment of `wanted`.

    `read_height` returns the chain's newest block, or None if no node that has it answers.
    """
    ledger = _settle_last_change(past, now, read)
    change = plan_change(replace(past, ledger=ledger), wanted)
    return replace(
        ledger,
        observed_at=int(now),
        newest_block=read_height() if change is not None and change.block else None,
        stopped_leavers=_list_stopped_leavers(past, wanted, read),
    )


def _settle_last_change(past: PermanentFacts, now: float, read: Read) -> BesuHistory:
    ledger = read_history(past)
    if not ledger.changes or ledger.changes[-1].state != "proposed":
        return ledger
    *earlier, change = ledger.changes
    network = past.applied
    unconfirmed = [
        organization
        for organization in network.organizations
        if read(organization.cluster, _locate(network, organization, "v1", "Secret", change.secret)) is None
    ]
    has_begun = len(unconfirmed) < len(network.organizations) or _has_confirming_job(network, change, read)
    if unconfirmed and has_begun and now < change.confirm_by + _CLOCK_TOLERANCE:
        return ledger  # a Job may still confirm it
    # Validators without a confirmation keep the former rules. If they are a quorum, so does the chain.
    needed = quorum(count_validators(network), read_settings(network).consensus)
    if sum(besu_roles(organization).validators for organization in unconfirmed) >= needed:
        return replace(ledger, changes=tuple(earlier), least_room=2 * change.room if has_begun else 0)
    return replace(ledger, changes=(*earlier, replace(change, state="confirmed")))


def _locate(network: Network, organization: Organization, api_version: str, kind: str, name: str) -> ObjectRef:
    return ObjectRef(api_version, kind, name, namespace_of(network, organization))


def _has_confirming_job(network: Network, change: RuleChange, read: Read) -> bool:
    jobs = (read(o.cluster, _locate(network, o, "batch/v1", "Job", CONFIRMATION)) for o in network.organizations)
    containers = (container for job in jobs if job for container in job["spec"]["template"]["spec"]["containers"])
    return any({"name": "SECRET", "value": change.secret} in container.get("env", ()) for container in containers)


def _list_stopped_leavers(past: PermanentFacts, wanted: Network, read: Read) -> tuple[str, ...]:
    """No plan installs a validator that has left the preset. Without its release, nobody knows its address either."""
    if not past.is_complete:  # an incomplete run may have voted them out and uninstalled them
        return ()
    recorded = {organization.name: organization for organization in past.applied.organizations}
    stopped = []
    for organization in wanted.organizations:
        former, roles = recorded.get(organization.name), besu_roles(organization)
        if former is None or former.state != "new" or not organization.managed:
            continue
        count = besu_roles(former).validators
        former = former.model_copy(update={"besu": roles.model_copy(update={"validators": count, "members": 0})})
        for node in releases(past.applied, former)[1 + roles.validators :]:
            ref = _locate(past.applied, former, "apps/v1", "StatefulSet", full_name(node.chart, node.name))
            if read(former.cluster, ref) is None:
                stopped.append(node.name)
    return tuple(stopped)


def grew(past: PermanentFacts) -> bool:
    """Whether a member needs the recorded past, because its nodes need the changes of the rules."""
    return bool(read_history(past).changes)


def to_data(ledger: BesuHistory) -> dict[str, str]:
    """Convert the history to entries of a ConfigMap."""
    data = history.to_data(ledger)
    if ledger.changes:
        data[_CHANGES_KEY] = json.dumps([asdict(change) for change in ledger.changes], sort_keys=True)
    if ledger.has_gas_target:
        data[_GAS_TARGET_KEY] = "yes"
    return data


def of_data(data: Mapping[str, str], founding: Network) -> BesuHistory:
    """Read the history from these entries. Raises ValueError, KeyError or TypeError for invalid data."""
    changes = tuple(_read_change(entry) for entry in json.loads(data.get(_CHANGES_KEY) or "[]"))
    ledger = BesuHistory(changes=changes, has_gas_target=_GAS_TARGET_KEY in data)
    return _with_validators(ledger, history.of_data(data, founding))


def _read_change(entry: Mapping[str, Any]) -> RuleChange:
    """The data may come from another operator's bundle, and the values reach a shell script."""
    rules = ChainRules.of(Besu.model_validate({**entry["rules"], "type": "besu"}))
    if entry["state"] not in get_args(State):
        raise ValueError(f"a change of the rules has the unknown state {entry['state']}")
    return RuleChange(int(entry["time"]), rules, int(entry["room"]), entry["state"], int(entry["block"]))
