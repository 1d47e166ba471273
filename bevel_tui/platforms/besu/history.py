"""Track the history of a running Besu network: its validators and its chain rule changes.

A run records a change as proposed before it restarts the first node. If the run is interrupted, the next run reads the
confirmations to find out whether the change took effect (`observe`). If the record itself is lost or outdated,
`recover` rebuilds it. This module does no I/O.
"""

from __future__ import annotations

import json
import math
from collections.abc import Callable, Mapping, Sequence
from dataclasses import asdict, dataclass, field, replace
from functools import partial
from typing import get_args

from bevel_tui.kubernetes_objects.readiness import evaluate_readiness
from bevel_tui.platforms.besu import observed_rules
from bevel_tui.platforms.besu.chain_rules import CONFIRMATION, ChainRules, RuleChange, State, choose_rollout_seconds
from bevel_tui.platforms.besu.founding import can_share_genesis
from bevel_tui.platforms.besu.original_validators import find_original_validators
from bevel_tui.platforms.besu.versions import read_settings
from bevel_tui.platforms.besu.voted_out import explain_rerun, list_leavers, list_missing_validators, list_voted_out
from bevel_tui.platforms.common.history_hooks import HistoryHooks
from bevel_tui.platforms.common.membership import Member, list_nodes
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.ethereum import history
from bevel_tui.platforms.ethereum.besu_settings import FORKS, Besu
from bevel_tui.platforms.ethereum.consensus_limits import can_vote_back, count_validators, quorum
from bevel_tui.platforms.ethereum.history import ValidatorHistory
from bevel_tui.platforms.ethereum.members import VALIDATORS
from bevel_tui.platforms.ethereum.names import besu_roles, releases
from bevel_tui.records.chain_head import ChainHead
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import JsonView, Object, Workload
from bevel_tui.records.steps import ObjectRef

_CHANGES_KEY = "rule-changes.json"
_EXTERNAL_NODES_KEY = "external-nodes"
_GAS_TARGET_KEY = "gas-target"
_LEAVERS_KEY = "leavers.json"
_REPEATED_VOTES_KEY = "repeated-votes"
#: how many seconds a Job's clock may lag behind this machine's, including the time that its request takes
_CLOCK_TOLERANCE = 60

#: (cluster, reference) -> the object, or None if it does not exist
Read = Callable[[str, ObjectRef], Object | None]


@dataclass(frozen=True, slots=True)
class BesuHistory(ValidatorHistory):
    """The validator history and the chain rule changes of a Besu network.

    `changes` is in chronological order. `has_gas_target` is true once the gas limit has been changed from the value in
    the genesis.
    """

    changes: tuple[RuleChange, ...] = ()
    has_gas_target: bool = False
    #: once set, the Job for external nodes stays in the plan, because it also removes the last one
    had_external_nodes: bool = False
    #: how often earlier versions have voted validators in again; the number is in the values of their Jobs
    repeated_votes: int = 0
    #: the result of `list_leavers` for the last change of the validators
    leavers: Mapping[str, str] = field(default_factory=dict)
    #: whether this run creates the genesis with the validators of all organizations; not stored
    has_shared_genesis: bool = field(default=False, compare=False)
    #: the time of a change that took effect, but whose rules are missing from both the records and the nodes; not
    #: stored
    unrecorded_change_time: int = field(default=0, compare=False)
    #: The results of `observe`, which are not stored: the Unix time of the observation, the latest block if a
    #: change requires it, the minimum rollout time for a new change in seconds, and the departing validators that are
    #: missing or not ready.
    observed_at: int = field(default=0, compare=False)
    head: ChainHead | None = field(default=None, compare=False)
    min_rollout_seconds: int = field(default=0, compare=False)
    absent_leavers: tuple[Member, ...] = field(default=(), compare=False)
    #: the rules of an unconfirmed change that an interrupted run began, until the change expires; not stored
    interrupted_rules: ChainRules | None = field(default=None, compare=False)


def read_history(recorded_state: PermanentFacts | None) -> BesuHistory:
    """Return the Besu history recorded in `recorded_state`, or an empty history for a new network."""
    return (
        recorded_state.ledger
        if recorded_state is not None and isinstance(recorded_state.ledger, BesuHistory)
        else BesuHistory()
    )


def read_rules(recorded_state: PermanentFacts) -> ChainRules:
    """Return the chain's rules as of its most recent change, even if that change is still pending."""
    changes = read_history(recorded_state).changes
    return changes[-1].rules if changes else ChainRules.of(read_settings(recorded_state.founding))


def plan_change(recorded_state: PermanentFacts, network: Network) -> RuleChange | None:
    """Return the change that switches the chain to the rules of `network`, or None if the rules already match."""
    ledger = read_history(recorded_state)
    rules = ChainRules.of(read_settings(network))
    if rules == read_rules(recorded_state):
        return None
    room = max(_estimate_rollout_seconds(network), ledger.min_rollout_seconds)
    earliest = max([ledger.observed_at, *(change.time for change in ledger.changes)])
    if rules.evm_version != FORKS[0]:
        return RuleChange(earliest + room, rules, room)
    # the next block may already be due
    most_blocks = math.ceil((earliest + room - ledger.observed_at) / read_rules(recorded_state).block_period) + 1
    return RuleChange(earliest + room, rules, room, block=(ledger.head.number if ledger.head else 0) + most_blocks)


def _estimate_rollout_seconds(network: Network) -> int:
    return choose_rollout_seconds(
        sum(len(releases(network, organization)) - 1 for organization in network.organizations)
    )


def _with_validators(ledger: BesuHistory, validators: ValidatorHistory) -> BesuHistory:
    return replace(
        ledger,
        of_founder=validators.of_founder,
        voters=validators.voters,
        voting=validators.voting,
        sets=validators.sets,
    )


def after(recorded_state: PermanentFacts, network: Network) -> BesuHistory:
    """Return the ledger's history as it will be after deploying `network`."""
    ledger = _with_validators(read_history(recorded_state), history.after(recorded_state, network))
    if network.platform.type != recorded_state.founding.platform.type:  # `change_rules` refuses a change of platform
        return ledger
    if read_settings(network).external_nodes:
        ledger = replace(ledger, had_external_nodes=True)
    if list_voted_out(recorded_state, network) and can_vote_back(network):
        voters = ledger.voters or {founder(network).name: ledger.of_founder}
        ledger = replace(ledger, voters=voters)
    ledger = replace(ledger, leavers=list_leavers(recorded_state, network, ledger.leavers))
    if (
        recorded_state.ledger is None
        and recorded_state.applied is recorded_state.founding
        and can_share_genesis(network)
    ):
        sets = ledger.sets if recorded_state.is_inferred else ledger.sets[-1:]
        return replace(ledger, has_shared_genesis=True, voting=None, sets=sets)
    change = plan_change(recorded_state, network)
    has_other_limit = read_settings(network).gas_limit != read_settings(recorded_state.founding).gas_limit
    return replace(
        ledger,
        changes=ledger.changes if change is None else (*ledger.changes, change),
        has_shared_genesis=False,
        has_gas_target=ledger.has_gas_target or has_other_limit,
    )


def name_compared_lists(recorded_state: PermanentFacts) -> dict[str, str]:
    """Name the list of validators, if a deployment has set it."""
    has_completed = recorded_state.is_complete or recorded_state.completed is not None
    return {VALIDATORS: "the validators"} if has_completed and not recorded_state.applied.platform.joins_chain else {}


def has_outside_changes(recorded_state: PermanentFacts, network: Network) -> bool:
    """Return whether a validator of `network` is missing from the ledger."""
    return bool(list_missing_validators(recorded_state, network))


def settle(recorded_state: PermanentFacts, installed: Mapping[str, Installed]) -> BesuHistory:
    """Update the history with the outcome of the last deployment.

    A complete deployment has waited for blocks under the new rules, so its changes are marked as reached.
    """
    ledger = _with_validators(read_history(recorded_state), history.settle(recorded_state, installed))
    if not recorded_state.is_complete:
        return ledger
    return replace(ledger, changes=tuple(replace(change, state="reached") for change in ledger.changes))


def recover(recorded_state: PermanentFacts, objects: Mapping[str, Sequence[Object]]) -> PermanentFacts:
    """Return `recorded_state`, corrected to match the chain's actual rules and access restrictions.

    If nothing needs correcting, return the same object. `objects` holds the Secrets and StatefulSets of each readable
    organization, plus the genesis if no record has it.
    """
    everything = [obj for own_objects in objects.values() for obj in own_objects]
    recovered = recorded_state
    for correct in (_correct_founding, _correct_changes, _correct_restrictions):
        recovered = correct(recovered, everything)
    ledger = read_history(recovered)
    time = _find_last_confirmed(recorded_state.applied, objects)
    if time > _find_last_time(ledger):
        recovered = replace(recovered, ledger=replace(ledger, unrecorded_change_time=time))
    return (
        recorded_state
        if recovered is recorded_state
        else replace(recovered, is_complete=False, completed=recovered.applied)
    )


def _with_settings(network: Network, **settings: object) -> Network:
    return network.model_copy(update={"platform": network.platform.model_copy(update=settings)})


def _correct_founding(recorded_state: PermanentFacts, objects: Sequence[Object]) -> PermanentFacts:
    founded = observed_rules.read_genesis(objects, read_settings(recorded_state.founding))
    if founded.model_dump() == recorded_state.founding.platform.model_dump():
        return recorded_state
    applied = _with_settings(recorded_state.applied, **asdict(ChainRules.of(founded)), gas_limit=founded.gas_limit)
    return replace(
        recorded_state, founding=recorded_state.founding.model_copy(update={"platform": founded}), applied=applied
    )


def _correct_changes(recorded_state: PermanentFacts, objects: Sequence[Object]) -> PermanentFacts:
    target = None if read_history(recorded_state).has_gas_target else observed_rules.find_gas_target(objects)
    if target:
        limit = observed_rules.with_gas_limit(read_settings(recorded_state.applied), target).gas_limit
        applied = _with_settings(recorded_state.applied, gas_limit=limit)
        recorded_state = replace(
            recorded_state, ledger=replace(read_history(recorded_state), has_gas_target=True), applied=applied
        )
    ledger = read_history(recorded_state)
    node = observed_rules.find_newest_rules(objects)
    if node.time <= _find_last_time(ledger):
        return recorded_state
    confirmed = observed_rules.list_confirmed_times(objects)
    room = _estimate_rollout_seconds(recorded_state.applied)
    changes = observed_rules.rebuild_changes(read_settings(recorded_state.founding), node, confirmed, room)
    if not changes:
        return replace(recorded_state, ledger=replace(ledger, unrecorded_change_time=node.time))
    applied = _with_settings(recorded_state.applied, **asdict(changes[-1].rules))
    return replace(recorded_state, ledger=replace(ledger, changes=changes), applied=applied)


def _correct_restrictions(recorded_state: PermanentFacts, objects: Sequence[Object]) -> PermanentFacts:
    """Add the allowlist and the RPC token to the recorded state if the running nodes use them.

    A preset that removes either one then triggers a warning.
    """
    applied = recorded_state.applied
    known = (recorded_state.deployed, recorded_state.applied)
    if observed_rules.has_allowlist(objects) and not any(read_settings(network).node_allowlist for network in known):
        applied = _with_settings(applied, node_allowlist=True)
    is_public = applied.gateway.type != "none" and all(network.exposure.rpc == "public" for network in known)
    if is_public and observed_rules.has_token(objects):
        applied = applied.model_copy(update={"exposure": applied.exposure.model_copy(update={"rpc": "token"})})
    return recorded_state if applied is recorded_state.applied else replace(recorded_state, applied=applied)


def _find_last_time(ledger: BesuHistory) -> int:
    return ledger.changes[-1].time if ledger.changes else 0


def _find_last_confirmed(network: Network, objects: Mapping[str, Sequence[Object]]) -> int:
    """Return the time of the latest change that has enough confirmations to take effect, or 0 if there is none."""
    times = {name: observed_rules.list_confirmed_times(own_objects) for name, own_objects in objects.items()}
    for time in sorted(set[int]().union(*times.values()), reverse=True):
        unconfirmed = [
            owner for owner in network.organizations if owner.name in times and time not in times[owner.name]
        ]
        if not _keeps_previous_rules(network, unconfirmed):
            return time
    return 0


def _keeps_previous_rules(network: Network, unconfirmed: Sequence[Organization]) -> bool:
    """Return whether the validators that have no confirmation form a quorum.

    If they do, the chain keeps its previous rules.
    """
    needed = quorum(count_validators(network), read_settings(network).consensus)
    return sum(besu_roles(organization).validators for organization in unconfirmed) >= needed


def describe_own_rules(recorded_state: PermanentFacts) -> str:
    """Describe what the nodes need in addition to the preset and the genesis, or return "" if they need nothing else."""
    ledger = read_history(recorded_state)
    return "chain rule changes" if ledger.changes or ledger.has_gas_target else ""


def describe_joint_change(recorded_state: PermanentFacts) -> str:
    """Describe the pending change that all organizations must deploy in the same run, or return "" if there is none."""
    is_open = any(change.state == "proposed" for change in read_history(recorded_state).changes)
    return "the chain rule change" if is_open else ""


def observe(
    recorded_state: PermanentFacts,
    wanted: Network,
    now: float,
    read: Read,
    read_height: Callable[[], ChainHead | None] = lambda: None,
) -> BesuHistory:
    """Return the history, updated from the state of the clusters before `wanted` is deployed.

    `now` is the current Unix time. `read_height` returns the latest block, or None if no node that has the block
    responds.
    """
    ledger = _settle_last_change(recorded_state, now, read)
    change = plan_change(replace(recorded_state, ledger=ledger), wanted)
    has_new_genesis = read_settings(wanted).genesis != read_settings(recorded_state.applied).genesis
    leavers = _find_departing_validators(recorded_state, wanted, read)
    find_originals = partial(find_original_validators, recorded_state.founding, wanted, read)
    return replace(
        ledger,
        sets=ledger.sets or history.presume_validator_sets(recorded_state, find_originals),
        observed_at=int(now),
        head=read_height() if has_new_genesis or (change is not None and change.block) else None,
        absent_leavers=tuple(leaver for leaver, workload in leavers.items() if workload is None),
        failed_leavers=tuple(leaver for leaver, workload in leavers.items() if workload and not _is_ready(workload)),
    )


def _settle_last_change(recorded_state: PermanentFacts, now: float, read: Read) -> BesuHistory:
    ledger = read_history(recorded_state)
    if not ledger.changes or ledger.changes[-1].state != "proposed":
        return ledger
    *earlier, change = ledger.changes
    network = recorded_state.applied
    unconfirmed, has_started = _read_confirmations(network, change, read)
    if unconfirmed and has_started and now < change.confirm_by + _CLOCK_TOLERANCE:
        return ledger  # there is still time to confirm the change everywhere
    if _keeps_previous_rules(network, unconfirmed):
        was_too_short = has_started or (now >= change.confirm_by and _has_reached_all_nodes(network, change, read))
        ledger = replace(ledger, interrupted_rules=change.rules if now < change.time else None)
        return replace(ledger, changes=tuple(earlier), min_rollout_seconds=2 * change.room if was_too_short else 0)
    return replace(ledger, changes=(*earlier, replace(change, state="confirmed")))


def _read_confirmations(network: Network, change: RuleChange, read: Read) -> tuple[list[Organization], bool]:
    """Return the organizations that have not confirmed a change, and whether any run has started to confirm it."""
    unconfirmed = []
    has_started = False
    for organization in network.organizations:
        job = _find_job(network, organization, change, read)
        secret = read(organization.cluster, _locate(network, organization, "v1", "Secret", change.secret))
        if secret is None and not _is_ready(job):  # if the Secret was lost, the volumes still record the confirmation
            unconfirmed.append(organization)
        if secret is not None or job:
            has_started = True
    return unconfirmed, has_started


def _locate(network: Network, organization: Organization, api_version: str, kind: str, name: str) -> ObjectRef:
    return ObjectRef(api_version, kind, name, namespace_of(network, organization))


def _is_ready(workload: Object | None) -> bool:
    return bool(workload) and evaluate_readiness(Workload(workload).kind, workload).state == "ready"


def _find_job(network: Network, organization: Organization, change: RuleChange, read: Read) -> Object | None:
    """Return the organization's Job for this change, if any.

    Such a Job shows that a run has started to confirm the change, because it either starts after the confirmation
    Secret is written or writes the Secret itself.
    """
    job = read(organization.cluster, _locate(network, organization, "batch/v1", "Job", CONFIRMATION))
    variable = {"name": "SECRET", "value": change.secret}
    is_own = any(variable in container.env for container in Workload(job).pod_spec.containers)
    return job if is_own else None


def _read_node(network: Network, organization: Organization, node: str, read: Read) -> Object | None:
    ref = _locate(network, organization, "apps/v1", "StatefulSet", full_name("besu-node", node))
    return read(organization.cluster, ref)


def _has_reached_all_nodes(network: Network, change: RuleChange, read: Read) -> bool:
    for organization in network.organizations:
        for node in releases(network, organization)[1:]:
            workload = _read_node(network, organization, node.name, read)
            if not workload or observed_rules.find_newest_rules([workload]).time != change.time:
                return False
    return True


def _find_departing_validators(
    recorded_state: PermanentFacts, wanted: Network, read: Read
) -> dict[Member, Object | None]:
    """Map each of this operator's validators that was removed from the preset to its StatefulSet, or None.

    These validators are no longer in the plan, so a deployment neither installs nor repairs them.
    """
    staying = set(list_nodes(wanted, "validator"))
    foreign_names = {organization.name for organization in wanted.organizations if not organization.managed}
    own = {
        owner.name: owner for owner in recorded_state.applied.organizations if owner.managed and owner.state == "new"
    }
    return {
        Member(name, node): _read_node(recorded_state.applied, own[name], node, read)
        for name, node in list_nodes(recorded_state.applied, "validator")
        if (name, node) not in staying and name in own and name not in foreign_names
    }


def grew(recorded_state: PermanentFacts) -> bool:
    """Return whether other organizations need the recorded history in addition to the preset.

    They do once the chain's rules have changed, because their nodes must apply the same changes.
    """
    return bool(read_history(recorded_state).changes)


def to_data(ledger: BesuHistory) -> dict[str, str]:
    """Serialize the history as ConfigMap data."""
    data = history.to_data(ledger)
    if ledger.changes:
        data[_CHANGES_KEY] = json.dumps([asdict(change) for change in ledger.changes], sort_keys=True)
    if ledger.had_external_nodes:
        data[_EXTERNAL_NODES_KEY] = "yes"
    if ledger.leavers:
        data[_LEAVERS_KEY] = json.dumps(ledger.leavers, sort_keys=True)
    if ledger.repeated_votes:
        data[_REPEATED_VOTES_KEY] = str(ledger.repeated_votes)
    if ledger.has_gas_target:
        data[_GAS_TARGET_KEY] = "yes"
    return data


def of_data(data: Mapping[str, str], founding: Network) -> BesuHistory:
    """Parse the history from ConfigMap data. Raise ValueError, KeyError or TypeError if the data is invalid."""
    changes = tuple(_read_change(JsonView(entry)) for entry in json.loads(data.get(_CHANGES_KEY) or "[]"))
    ledger = BesuHistory(
        changes=changes,
        has_gas_target=_GAS_TARGET_KEY in data,
        had_external_nodes=_EXTERNAL_NODES_KEY in data,
        leavers=dict(json.loads(data.get(_LEAVERS_KEY) or "{}")),
        repeated_votes=int(data.get(_REPEATED_VOTES_KEY) or 0),
    )
    return _with_validators(ledger, history.of_data(data, founding))


def _read_change(entry: JsonView) -> RuleChange:
    """Parse a change and validate it strictly.

    The change may come from another operator's bundle, and its values end up in a shell script.
    """
    rules = ChainRules.of(Besu.model_validate({**entry["rules"], "type": "besu"}))
    if entry["state"] not in get_args(State):
        raise ValueError(f"a rule change has the unknown state {entry['state']}")
    return RuleChange(int(entry["time"]), rules, int(entry["room"]), entry["state"], int(entry["block"]))


HOOKS = HistoryHooks(
    is_vote=lambda step: step.release == "admit-validators",
    observe=observe,
    recover=recover,
    describe_own_rules=describe_own_rules,
    describe_joint_change=describe_joint_change,
    name_compared_lists=name_compared_lists,
    has_outside_changes=has_outside_changes,
    explain_rerun=explain_rerun,
)
