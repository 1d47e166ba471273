"""Record the history of a Fabric network: how its channels were created and updated, and its chaincode definitions.

`after` marks a run's new changes as planned, and `settle` later checks the run's releases to see which of them really
happened. Entries from earlier runs are not checked against releases, because `destroy` removes the releases. A channel
that is removed from the preset stays in the record, since it still exists on the orderers.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from bevel_tui.platforms.common.history_hooks import CompletedJobs, HistoryHooks
from bevel_tui.platforms.common.image_build import SOURCES_KEY
from bevel_tui.platforms.common.organizations import founder, identify_release
from bevel_tui.platforms.common.permanent_facts import Installed, LedgerLists, PermanentFacts
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.fabric import chart_names, rollbacks, shared_history
from bevel_tui.platforms.fabric.channel_members import (
    ManualChanges,
    NamesByChannel,
    Update,
    UpdatePlanner,
    consenters_of_channel,
    list_batch_signers,
    list_orderers,
    list_ordering_organizations,
    members_of_channel,
    name_definition_list,
    name_list,
    owner_of,
    withdraw_update,
)
from bevel_tui.platforms.fabric.configuration.capabilities import list_unsupported_channels
from bevel_tui.platforms.fabric.configuration.completed_jobs import group_updates, list_orderer_clients
from bevel_tui.platforms.fabric.configuration.genesis_batches import (
    GenesisBatches,
    choose_genesis_batches,
    drop_replaced_batches,
)
from bevel_tui.platforms.fabric.configuration.outside_changes import OutsideChanges, find_outside_changes
from bevel_tui.platforms.fabric.configuration.stale_jobs import (
    explain_stale_approval,
    explain_stale_init,
    explain_stale_update,
    explain_unconfirmed_commit,
    find_batch,
    is_batch_due,
)
from bevel_tui.platforms.fabric.definitions import committed, servers
from bevel_tui.platforms.fabric.definitions.committed import Definitions, State
from bevel_tui.platforms.fabric.definitions.policies import DEFAULT_POLICIES
from bevel_tui.platforms.fabric.definitions.removed_chaincodes import list_removed_chaincodes
from bevel_tui.platforms.fabric.definitions.required_peers import keep_required_peers
from bevel_tui.platforms.fabric.definitions.settling import settle_definitions
from bevel_tui.platforms.fabric.definitions.source_versions import SourceSummaries, keep_running_version, plan_summaries
from bevel_tui.platforms.fabric.names import (
    chaincodes,
    channels,
    find_msp_id,
    has_system_channel,
    list_custom_msp_ids,
    list_partners,
    releases_by_role,
)
from bevel_tui.platforms.fabric.settings import Batch, Fabric, SourceSummary
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.revisions import KeptSetting
from bevel_tui.records.steps import ReleaseStep, Step

Releases = Mapping[str, Installed]
_UNSEEN = Installed("begun")


@dataclass(frozen=True, slots=True)
class ChannelHistory:
    """The recorded history of a network's channels.

    `participants` and `consenters` are what each channel was created with, and `updates` are the later changes to both.
    """

    participants: NamesByChannel = field(default_factory=dict)
    consenters: NamesByChannel = field(default_factory=dict)
    updates: tuple[Update, ...] = ()
    definitions: Definitions = field(default_factory=dict)
    #: channels that are not known to exist on any orderer; ``prepared`` means that the genesis block has been generated
    new_channels: Mapping[str, State] = field(default_factory=dict, compare=False)
    #: see `UpdatePlanner`
    used_numbers: Mapping[str, int] = field(default_factory=dict)
    #: whether the record was written by an older version, which did not distinguish planned from completed changes
    is_presumed: bool = False
    #: like `list_custom_msp_ids`, but including departed organizations, whose IDs are needed by the updates that remove
    #: them
    msp_ids: Mapping[str, str] = field(default_factory=dict)
    #: the settings that deployments have restored (see `OutsideChanges.restored`). Each value is empty, or a number
    #: from which an earlier version derived the name of the update's release
    restored: Mapping[str, int | str] = field(default_factory=dict)
    #: the signers of each channel's batch settings, if they differ from `list_batch_signers`
    batch_signers: NamesByChannel = field(default_factory=dict)
    #: the batch settings that channels still have from their genesis blocks
    genesis_batches: GenesisBatches = field(default_factory=dict)
    #: the folders from which the versions in `definitions` were built. They don't affect the plan
    sources: SourceSummaries = field(default_factory=dict, compare=False)

    def list_members(self, channel: str) -> tuple[str, ...]:
        """Return the organizations in a channel's configuration."""
        return members_of_channel(channel, self.participants, self.updates)

    def list_consenters(self, channel: str) -> tuple[str, ...]:
        """Return the orderers in a channel's configuration, as ``organization/release``."""
        return consenters_of_channel(channel, self.consenters, self.updates)

    def list_ordering_organizations(self, channel: str) -> tuple[str, ...]:
        """Return the organizations in a channel's Orderer group."""
        return list_ordering_organizations(channel, self.consenters, self.updates)

    def has_changed_consenters(self, channel: str) -> bool:
        """Return whether a channel's consenters may differ from those in its block 0, now or at any earlier time.

        An update counts in every state, because an interrupted run may have submitted it.
        """
        return any(update.channel == channel and update.orderer for update in self.updates)


def get_channel_history(recorded_state: PermanentFacts) -> ChannelHistory:
    """Return the channel history exactly as recorded, for planning. It is empty for a new network."""
    return recorded_state.ledger if isinstance(recorded_state.ledger, ChannelHistory) else ChannelHistory()


def read_facts(recorded_state: PermanentFacts) -> ChannelHistory:
    """Return the channel history that the next deployment starts from.

    Changes still marked as planned count as done.
    """
    return _mark_done(_upgrade_old_record(recorded_state), {"planned"})


def _upgrade_old_record(recorded_state: PermanentFacts) -> ChannelHistory:
    ledger = get_channel_history(recorded_state)
    if not ledger.is_presumed:
        return ledger
    definitions = committed.reconstruct_definitions(ledger.definitions, recorded_state.applied)
    return replace(ledger, definitions=definitions, is_presumed=False)


def _mark_done(ledger: ChannelHistory, states: set[State]) -> ChannelHistory:
    """Return a copy of the history in which every change in one of the given states is marked as done."""
    return replace(
        ledger,
        updates=tuple(replace(u, state="done", replaces=None) if u.state in states else u for u in ledger.updates),
        definitions={
            place: replace(one, state="done", replaces=None) if one.state in states else one
            for place, one in ledger.definitions.items()
        },
        new_channels={name: state for name, state in ledger.new_channels.items() if state not in states},
    )


def after(recorded_state: PermanentFacts, network: Network) -> ChannelHistory:
    """Return the history as it will be after deploying `network`."""
    return plan_changes(recorded_state, network)[0]


def plan_changes(recorded_state: PermanentFacts, network: Network) -> tuple[ChannelHistory, UpdatePlanner]:
    """Return the history after deploying `network`, and the `UpdatePlanner` that planned its channel updates.

    The planner lists any updates that cannot get enough signatures.
    """
    wanted = {channel.name: channel.participants for channel in channels(network)}
    facts = _add_shared(recorded_state, read_facts(recorded_state), network)
    facts = _forget_channels(facts, facts.new_channels.keys() - wanted.keys())
    names = {organization.name for organization in network.organizations}
    present = names | list_partners(network).keys()
    msp_ids = {name: msp for name, msp in facts.msp_ids.items() if name not in present} | list_custom_msp_ids(network)
    outside_changes = compare_with_ledger(recorded_state, network)
    # An operator who has deployed these terms has planned the newcomers' admission, and `facts` has its updates.
    newcomers = set() if recorded_state.shared else names - list_organizations_with_keys(recorded_state)
    planner = UpdatePlanner(
        network,
        _drop_departed_signers(_settle_by_ledger(recorded_state, facts), names),
        leaving={organization.name for organization, _ in recorded_state.leaving},
        returning=newcomers,
        used_numbers=facts.used_numbers,
        manual_changes=find_manual_changes(recorded_state, network),
        msp_ids=msp_ids,
        missing=outside_changes.missing,
        absent=recorded_state.absent,
    )
    planner.plan_partner_removals(facts.participants)
    planner.plan_members(facts.participants)
    planner.plan_orderers(facts.consenters, facts.participants)
    planner.plan_partner_admissions({**wanted, **facts.participants})
    planner.require_block_sources(facts.consenters)
    used_numbers = dict(facts.used_numbers)
    for update in planner.withdrawn:
        used_numbers[update.channel] = max(update.number, used_numbers.get(update.channel, 0))
    new_channels: dict[str, State] = {name: "planned" for name in wanted if name not in facts.participants}
    lifecycles = {name: read_policies(recorded_state, name)["LifecycleEndorsement"] for name in wanted}
    customized = {name for name, policy in lifecycles.items() if policy != DEFAULT_POLICIES["LifecycleEndorsement"]}
    definitions = committed.plan_definitions(
        facts.definitions, network, outside_changes.sequences, recorded_state.absent, customized
    )
    ledger = ChannelHistory(
        {**wanted, **facts.participants},
        {**dict.fromkeys(wanted, list_orderers(network)), **facts.consenters},
        tuple(planner.updates),
        definitions,
        {**facts.new_channels, **new_channels},
        used_numbers,
        msp_ids=msp_ids,
        restored={**dict.fromkeys(sorted(outside_changes.restored), ""), **facts.restored},
        batch_signers=_plan_batch_signers(recorded_state, network, planner, outside_changes),
        genesis_batches={**facts.genesis_batches, **choose_genesis_batches(network, facts.participants)},
        sources=plan_summaries(facts.sources, definitions, network),
    )
    return ledger, planner


def _settle_by_ledger(recorded_state: PermanentFacts, facts: ChannelHistory) -> Iterator[Update]:
    """Yield the updates. A change of members whose Jobs are out of reach is done if the ledger has its result."""
    is_alone = all(organization.managed for organization in recorded_state.applied.organizations)
    for update in facts.updates:
        members = recorded_state.listed.members.get(name_list(update.channel, "Application"))
        is_applied = members and (find_msp_id(facts.msp_ids, update.organization) in members) == update.joins
        is_done = is_alone and is_applied and _is_out_of_reach(recorded_state, update)
        yield replace(update, state="done", replaces=None) if is_done else update


def _is_out_of_reach(recorded_state: PermanentFacts, update: Update) -> bool:
    return update.kind == "member" and update.state == "unknown" and any(map(recorded_state.is_absent, update.signers))


def _plan_batch_signers(
    recorded_state: PermanentFacts, network: Network, planner: UpdatePlanner, outside_changes: OutsideChanges
) -> NamesByChannel:
    """Choose the signers of new batch settings among those present.

    Unchanged settings keep their signers when an organization returns or gets its first orderer, so that no Job runs.
    Separate operators always use the default, because they may not agree on what was deployed.
    """
    recorded = get_channel_history(recorded_state).batch_signers
    owners = set(map(owner_of, list_orderers(network)))
    is_alone = all(organization.managed for organization in network.organizations)
    established = list_established_channels(recorded_state) if is_alone else set()
    signers = {}
    for channel in channels(network):
        name = channel.name
        if channel.batch is None or channel.batch == Batch():
            continue
        is_edited = channel.batch != find_batch(recorded_state.deployed, name)
        is_new = is_edited or is_batch_due(recorded_state, network, name, outside_changes)
        kept = recorded.get(name, ()) if channel.batch == find_batch(recorded_state.applied, name) else ()
        if not is_new and name in established:
            kept = kept or list_batch_signers(recorded_state.deployed)
        elif len(kept) < count_majority(len(owners)):
            kept = ()
        if is_new and owners & recorded_state.absent:
            signers[name] = planner.choose_batch_signers(name)
        elif kept and owners >= set(kept) and kept != list_batch_signers(network):
            signers[name] = kept
    return signers


def describe_own_rules(recorded_state: PermanentFacts) -> str:
    """Describe what the nodes need in addition to the preset and the genesis, or return "" if they need nothing else."""
    ledger = get_channel_history(recorded_state)
    return "changes to the channels' orderers" if any(map(ledger.has_changed_consenters, ledger.consenters)) else ""


def _add_shared(recorded_state: PermanentFacts, facts: ChannelHistory, network: Network) -> ChannelHistory:
    if not recorded_state.shared:
        return facts
    participants, consenters, updates = shared_history.select_shared_facts(facts, recorded_state.shared, network)
    batches = dict(facts.genesis_batches)
    for history in reversed(list(recorded_state.shared.values())):  # the founder's comes first, and so counts
        batches |= {name: one for name, one in history.genesis_batches.items() if name not in facts.participants}
    return replace(facts, participants=participants, consenters=consenters, updates=updates, genesis_batches=batches)


def limit_to_preset(ledger: ChannelHistory, network: Network) -> ChannelHistory:
    """Return another operator's history without our signature on any update that does not follow from the preset."""
    others = {organization.name for organization in network.organizations if not organization.managed}

    def limit(update: Update) -> Update:
        is_wanted = shared_history.follows_from(network, update, ledger.msp_ids)
        signers = tuple(name for name in update.signers if is_wanted or name in others)
        return replace(update, signers=signers, replaces=update.replaces and limit(update.replaces))

    return replace(ledger, updates=tuple(map(limit, ledger.updates)))


def list_established_channels(recorded_state: PermanentFacts) -> set[str]:
    """Return the channels that were part of a complete deployment, so that they may have been changed since."""
    facts = read_facts(recorded_state)
    has_completed = recorded_state.is_complete or recorded_state.completed is not None
    return facts.participants.keys() - facts.new_channels.keys() if has_completed else set()


def name_compared_lists(recorded_state: PermanentFacts) -> dict[str, str]:
    """Name the lists in which this operator's peers report the deployed channels and chaincodes."""
    if has_system_channel(recorded_state.founding):
        return {}
    deployed = recorded_state.deployed
    own_names = {organization.name for organization in recorded_state.applied.organizations if organization.managed}
    joined = {one.name for one in channels(recorded_state.applied) if not own_names.isdisjoint(one.participants)}
    readable = joined & list_established_channels(recorded_state)
    if len(own_names) < len(
        recorded_state.applied.organizations
    ):  # a newer channel may still be waiting for the others
        readable &= {one.name for one in channels(deployed)}
    names = {name_list(channel, "settings"): f"channel {channel}" for channel in sorted(readable)}
    for _, chaincode in committed.list_places(deployed):
        if chaincode.channel in readable:
            names[name_definition_list(str(chaincode.channel), chaincode.name)] = f"chaincode {chaincode.name}"
    return names


def has_outside_changes(recorded_state: PermanentFacts, network: Network) -> bool:
    """Return whether the ledger's lists show a change that concerns a deployment of `network`."""
    if recorded_state.listed.members and list_unsupported_channels(recorded_state, network):
        return True
    is_unsettled = any(_is_out_of_reach(recorded_state, one) for one in get_channel_history(recorded_state).updates)
    return is_unsettled or compare_with_ledger(recorded_state, network) != OutsideChanges()


def compare_with_ledger(recorded_state: PermanentFacts, network: Network) -> OutsideChanges:
    """Return what a deployment of `network` does about changes to its values on the ledger, if that has been read."""
    if not recorded_state.listed.members:
        return OutsideChanges()
    definitions = read_facts(recorded_state).definitions
    return find_outside_changes(recorded_state, definitions, list_established_channels(recorded_state), network)


def keep_versions(recorded_state: PermanentFacts, network: Network) -> Network:
    """Return a copy of the network in which each chaincode whose code is unchanged has its running version and server.

    Collections keep their `required_peers` too, even if their chaincode was not in the last preset.
    """
    facts = read_facts(recorded_state)
    collections = ((place.partition("/")[0], one.collections) for place, one in facts.definitions.items())
    network = keep_required_peers(network, collections)
    if not isinstance(network.platform, Fabric):
        return network
    versioned = (keep_running_version(one, facts.definitions, facts.sources) for one in network.platform.chaincodes)
    kept = tuple(servers.choose_server(one, recorded_state.deployed, facts.definitions) for one in versioned)
    if kept == network.platform.chaincodes:
        return network
    return network.model_copy(update={"platform": network.platform.model_copy(update={"chaincodes": kept})})


def list_used_ids(
    recorded_state: PermanentFacts, ledger: LedgerLists | None, network: Network, steps: Sequence[Step]
) -> set[str]:
    """Return the IDs of the earlier `steps` that stay. See `servers.list_used_ids`."""
    versions = None if ledger is None else _read_versions(ledger, network)
    return servers.list_used_ids(read_facts(recorded_state).definitions, versions, network, steps)


def _read_versions(ledger: LedgerLists, network: Network) -> servers.LedgerVersions:
    return {
        f"{chaincode.name}/{channel.name}": values["version"]
        for chaincode in chaincodes(network)
        for channel in channels(network)
        if (values := ledger.members.get(name_definition_list(channel.name, chaincode.name)))
    }


def explain_rerun(recorded_state: PermanentFacts, network: Network, step: ReleaseStep) -> str:
    """Return why an unchanged release's Job must run again, or "". See `stale_jobs`."""
    if "update" in step.values:
        return explain_stale_update(recorded_state, network, step, compare_with_ledger(recorded_state, network))
    if step.chart == chart_names.APPROVE:
        return explain_stale_approval(step, compare_with_ledger(recorded_state, network))
    if step.chart == chart_names.COMMIT:
        return explain_unconfirmed_commit(read_facts(recorded_state).definitions, step)
    if step.chart == chart_names.INVOKE:
        definitions = read_facts(recorded_state).definitions
        return explain_stale_init(recorded_state, definitions, step, compare_with_ledger(recorded_state, network))
    return ""


def list_completed_jobs(
    recorded_state: PermanentFacts, network: Network, releases: Sequence[ReleaseStep]
) -> list[CompletedJobs]:
    """Return the Jobs among `releases` whose result is on the ledger, as far as is known. See `completed_jobs`."""
    established = list_established_channels(recorded_state)
    updates = [step for step in releases if "update" in step.values]
    done = {update.release for update in read_facts(recorded_state).updates if update.state == "done"}
    groups = [
        *group_updates(network, updates, established, done),
        *list_orderer_clients(recorded_state, network, releases, established),
    ]
    return [jobs for jobs in groups if not explain_rerun(recorded_state, network, jobs.steps[0])]


def find_manual_changes(recorded_state: PermanentFacts, network: Network) -> dict[str, ManualChanges]:
    """Return the differences between the organizations on the ledger and those in the record, keyed by `name_list`.

    The result is empty if the network has several operators, because they query the ledger at different times but must
    plan the same signers.
    """
    organizations = (*recorded_state.applied.organizations, *network.organizations)
    if not recorded_state.listed.members or not all(organization.managed for organization in organizations):
        return {}
    facts = read_facts(recorded_state)
    msp_ids = {**facts.msp_ids, **list_custom_msp_ids(recorded_state.applied), **list_custom_msp_ids(network)}
    own_ids = {find_msp_id(msp_ids, organization.name) for organization in network.organizations}
    changes = {}
    for group, recorded, unsettled in _list_groups(facts):
        listed = recorded_state.listed.members.get(group)
        if listed is None:
            continue
        known_ids = own_ids | {find_msp_id(msp_ids, name) for name in (*recorded, *unsettled)}
        removed = [name for name in recorded if name not in unsettled and find_msp_id(msp_ids, name) not in listed]
        changes[group] = ManualChanges(added=tuple(sorted(listed.keys() - known_ids)), removed=tuple(removed))
    for channel in facts.participants:
        group = name_list(channel, "Application")
        policy = read_policies(recorded_state, channel)["Admins"]
        if group in changes and policy != DEFAULT_POLICIES["Admins"]:
            changes[group] = replace(changes[group], policy=policy)
    return changes


def read_policies(recorded_state: PermanentFacts, channel: str) -> dict[str, str]:
    """Return a channel's Application policies. Any that the ledger has not reported have their default."""
    return {**DEFAULT_POLICIES, **recorded_state.listed.members.get(name_list(channel, "policies"), {})}


def _list_groups(facts: ChannelHistory) -> Iterator[tuple[str, tuple[str, ...], set[str]]]:
    """Yield a tuple for the Application group and the Orderer group of each channel.

    It contains the group's `name_list` key, the group's organizations, and the organizations that have an unfinished
    update in the channel.
    """
    for channel in facts.participants:
        open_updates = (update for update in facts.updates if update.channel == channel and update.state != "done")
        unsettled = {update.organization for update in open_updates}
        yield name_list(channel, "Application"), facts.list_members(channel), unsettled
        yield name_list(channel, "Orderer"), facts.list_ordering_organizations(channel), unsettled


def list_organizations_with_keys(recorded_state: PermanentFacts) -> set[str]:
    """Return the organizations in the last deployment, plus any that it did not finish removing."""
    return {*recorded_state.joined, *(organization.name for organization in recorded_state.applied.organizations)}


def _drop_departed_signers(updates: Iterable[Update], names: set[str]) -> tuple[Update, ...]:
    """Remove departed organizations from the signers of completed updates.

    Otherwise, an organization that rejoins with new keys would rerun the Jobs of those updates.
    """
    return tuple(
        replace(update, signers=tuple(name for name in update.signers if name in names))
        if update.state == "done"
        else update
        for update in updates
    )


def _forget_channels(ledger: ChannelHistory, names: set[str]) -> ChannelHistory:
    return replace(
        ledger,
        participants={name: members for name, members in ledger.participants.items() if name not in names},
        consenters={name: orderers for name, orderers in ledger.consenters.items() if name not in names},
        updates=tuple(update for update in ledger.updates if update.channel not in names),
        definitions={place: one for place, one in ledger.definitions.items() if place.partition("/")[2] not in names},
        new_channels={name: state for name, state in ledger.new_channels.items() if name not in names},
    )


# ---------------------------------------------------------------- settling the outcome of a run


def settle(recorded_state: PermanentFacts, releases: Releases) -> ChannelHistory:
    """Return the history updated with what really happened. `releases` are those of the last plan, keyed by step ID."""
    ledger = _upgrade_old_record(recorded_state)
    batches = drop_replaced_batches(ledger.genesis_batches, recorded_state, releases.values())
    ledger = replace(ledger, genesis_batches=batches)
    first = founder(recorded_state.applied)
    genesis = releases_by_role(recorded_state.applied, first)["genesis"][0].name
    # without the releases, there is no way to tell which of an older version's planned changes failed
    is_unseen = (
        get_channel_history(recorded_state).is_presumed
        and not _find_release(recorded_state, releases, first, genesis).values
    )
    if is_unseen:
        return _mark_done(ledger, {"planned"})
    if recorded_state.is_complete:
        return _settle_complete_run(ledger, recorded_state.applied)
    settled = replace(
        ledger,
        updates=tuple(kept for update in ledger.updates for kept in _settle_update(recorded_state, releases, update)),
        definitions=settle_definitions(
            recorded_state.applied,
            releases,
            ledger.definitions,
            ledger.msp_ids,
            is_presumed=get_channel_history(recorded_state).is_presumed,
        ),
    )
    return _settle_channels(recorded_state, releases, settled)


def _settle_complete_run(ledger: ChannelHistory, applied: Network) -> ChannelHistory:
    """Mark everything as done, except for definitions with an unknown result that were not part of the run."""
    done = _mark_done(ledger, {"planned", "prepared", "unknown"})
    places = dict(committed.list_places(applied))
    definitions = dict(done.definitions)
    for place, definition in ledger.definitions.items():
        if definition.state == "unknown" and place not in places:
            definitions[place] = definition
    names = {organization.name for organization in applied.organizations}
    return replace(done, updates=_drop_departed_signers(done.updates, names), definitions=definitions)


def _find_release(
    recorded_state: PermanentFacts, releases: Releases, organization: Organization, release: str
) -> Installed:
    return releases.get(identify_release(recorded_state.applied, organization, release), _UNSEEN)


def _settle_update(recorded_state: PermanentFacts, releases: Releases, update: Update) -> tuple[Update, ...]:
    """Return the update with its actual state.

    If none of its releases exists, return the update it replaced, if any.
    """
    if update.state == "done":
        return (update,)
    organizations = {
        organization.name: organization
        for organization in recorded_state.add_leaving(recorded_state.applied).organizations
    }
    progress = {
        name: _find_release(recorded_state, releases, organizations[name], update.release).progress
        for name in update.signers
        if name in organizations and organizations[name].managed
    }
    submitter = organizations.get(update.signers[-1]) if update.signers else None
    is_admission = update.kind == "member" and update.joins
    if not is_admission and submitter is not None and not submitter.managed:
        return (replace(update, state="unknown"),)  # our nodes keep waiting for the other operator's confirmation
    is_submitted = bool(update.signers) and progress.get(update.signers[-1]) == "done"
    has_every_signer = organizations.keys() >= set(update.signers) or get_channel_history(recorded_state).is_presumed
    if is_submitted or (has_every_signer and set(progress.values()) <= {"done"}):
        return (replace(update, state="done", replaces=None),)
    # operators see different releases, but must all assign the same number to the next update
    if (
        update.state == "unknown"
        or _concerns_other_operators(recorded_state, update)
        or "absent" not in progress.values()
    ):
        return (replace(update, state="unknown"),)
    if all(progress.get(name) == "absent" for name in update.signers):
        return withdraw_update(update)
    return (replace(update, state="prepared"),)


def _concerns_other_operators(recorded_state: PermanentFacts, update: Update) -> bool:
    ledger = get_channel_history(recorded_state)
    parties = {*ledger.list_members(update.channel), *map(owner_of, ledger.list_consenters(update.channel))}
    parties.discard(update.organization)
    organizations = recorded_state.add_leaving(recorded_state.applied).organizations
    return any(organization.name in parties and not organization.managed for organization in organizations)


def _settle_channels(recorded_state: PermanentFacts, releases: Releases, ledger: ChannelHistory) -> ChannelHistory:
    """Drop new channels that never got a genesis block.

    With several operators, every channel counts as created, because the other operators would not drop it.
    """
    if not all(organization.managed for organization in recorded_state.applied.organizations):
        return replace(ledger, new_channels={})
    new_channels: dict[str, State] = {}
    for name in ledger.new_channels.keys() - {channel.name for channel in channels(recorded_state.founding)}:
        if _read_creation_progress(recorded_state, releases, name) == {"absent"}:
            has_block = (
                _find_release(recorded_state, releases, founder(recorded_state.applied), f"genesis-{name}").progress
                != "absent"
            )
            new_channels[name] = "prepared" if has_block else ledger.new_channels[name]
    never_created = {name for name, state in new_channels.items() if state == "planned"}
    return _forget_channels(replace(ledger, new_channels=new_channels), never_created)


def _read_creation_progress(recorded_state: PermanentFacts, releases: Releases, channel: str) -> set[str]:
    return {
        _find_release(recorded_state, releases, organization, channel).progress
        for organization in recorded_state.applied.organizations
        for release in releases_by_role(recorded_state.applied, organization).get("channel", ())
        if release.name == channel
    }


# ---------------------------------------------------------------- serialization


def grew(recorded_state: PermanentFacts) -> bool:
    """Return whether member organizations need this history, because the preset no longer describes the network fully."""
    ledger = get_channel_history(recorded_state)
    return bool(ledger.updates) or committed.has_history(ledger.definitions)


def to_data(ledger: ChannelHistory) -> dict[str, str]:
    """Serialize the history to ConfigMap entries."""
    updates = (replace(update, replaces=None) if update.state == "done" else update for update in ledger.updates)
    definitions = {place: committed.dump_definition(one) for place, one in ledger.definitions.items()}
    sources = {key: {"version": one.version, "files": one.files} for key, one in ledger.sources.items()}
    batches = {name: batch.model_dump(exclude_none=True) for name, batch in ledger.genesis_batches.items()}
    facts = {
        "is_presumed": ledger.is_presumed,
        "new_channels": ledger.new_channels,
        "used_numbers": ledger.used_numbers,
        "msp_ids": ledger.msp_ids,
        "restored": ledger.restored,
        "batch_signers": ledger.batch_signers,
        **({"genesis_batches": batches} if batches else {}),
    }
    return {
        "channels.json": _to_json(ledger.participants),
        "consenters.json": _to_json(ledger.consenters),
        "updates.json": _to_json([_dump_update(update) for update in updates]),
        "definitions.json": json.dumps(definitions, sort_keys=True),
        "channel-facts.json": _to_json(facts),
        **({SOURCES_KEY: json.dumps(sources, sort_keys=True)} if sources else {}),
    }


def _dump_update(update: Update) -> dict[str, object]:
    """Return an update's entry. Fields are listed explicitly, so that adding one doesn't change the format."""
    return {
        "channel": update.channel,
        "number": update.number,
        "organization": update.organization,
        "joins": update.joins,
        "signers": update.signers,
        "orderer": update.orderer,
        "state": update.state,
        "replaces": update.replaces and _dump_update(update.replaces),
        "shares_definition": update.shares_definition,
        "partner": update.partner,
        "group": update.group,
        "endpoints": update.endpoints,
        "restarts_peers": update.restarts_peers,
    }


def _load_update(data: Mapping[str, Any]) -> Update:
    nested = {
        "number": int(data["number"]),
        "signers": tuple(map(str, data["signers"])),
        "replaces": data["replaces"] and _load_update(data["replaces"]),
        "endpoints": None if data["endpoints"] is None else tuple(data["endpoints"]),
    }
    return Update(**{**data, **nested})


def of_data(data: Mapping[str, str], founding: Network) -> ChannelHistory:
    """Deserialize the history from ConfigMap entries. Raise ValueError, KeyError or TypeError if they are invalid."""
    facts = json.loads(data["channel-facts.json"])
    sources = json.loads(data.get(SOURCES_KEY) or "{}")
    return ChannelHistory(
        _load_names(json.loads(data["channels.json"])),
        _load_names(json.loads(data["consenters.json"])),
        tuple(map(_load_update, json.loads(data["updates.json"]))),
        {place: committed.load_definition(entry) for place, entry in json.loads(data["definitions.json"]).items()},
        facts["new_channels"],
        facts["used_numbers"],
        is_presumed=facts["is_presumed"],
        msp_ids=facts["msp_ids"],
        restored=facts["restored"],
        batch_signers=_load_names(facts["batch_signers"]),
        genesis_batches={name: Batch(**batch) for name, batch in facts.get("genesis_batches", {}).items()},
        sources={key: SourceSummary(one["version"], one["files"]) for key, one in sources.items()},
    )


def _load_names(data: Mapping[str, Iterable[str]]) -> NamesByChannel:
    return {channel: tuple(map(str, names)) for channel, names in data.items()}


def _to_json(value: object) -> str:
    return json.dumps(value, indent=1, sort_keys=True)


def adapt_rollback(
    recorded_state: PermanentFacts, earlier: Network, older: Sequence[Network]
) -> tuple[Network, Sequence[KeptSetting]]:
    """Return the preset that rolls back to `earlier`, and what it keeps."""
    facts = read_facts(recorded_state)
    return rollbacks.adapt_preset(recorded_state, facts.participants, facts.definitions, earlier, older)


HOOKS = HistoryHooks(
    adapt_rollback=adapt_rollback,
    describe_own_rules=describe_own_rules,
    name_compared_lists=name_compared_lists,
    has_outside_changes=has_outside_changes,
    keep_versions=keep_versions,
    explain_rerun=explain_rerun,
    list_completed_jobs=list_completed_jobs,
    list_other_versions=servers.list_other_servers,
    list_used_ids=list_used_ids,
    limit_to_preset=limit_to_preset,
    is_vote=lambda step: "update" in step.values or step.chart in (chart_names.APPROVE, chart_names.COMMIT),
    list_removed_contracts=lambda facts: list_removed_chaincodes(get_channel_history(facts).definitions, facts.applied),
)
