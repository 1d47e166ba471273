"""Load a network's recorded state from its records, or infer it from the clusters if the records are missing.

This is where the stored format (`network.changes.history.RecordedState`) is read. The functions raise BevelError for unreadable records,
and propagate errors from the observed state.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import get_args

from bevel_tui.kubernetes_objects.readiness import evaluate_readiness
from bevel_tui.network.access.resolution import resolve_access, resolve_stated_access
from bevel_tui.network.changes.history import RecordedState, Stage, of_data
from bevel_tui.network.consortium.shared_record import RUNNING_PRESET, add_own_settings
from bevel_tui.network.consortium.terms import read_terms
from bevel_tui.network.defaults import assume_running, resolve_defaults
from bevel_tui.network.load import parse_stored
from bevel_tui.network.model import Network, Organization
from bevel_tui.network.ownership import managed_organizations
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.genesis_chain_id import correct_chain_id
from bevel_tui.plan.observed.ledger_members import find_node_keys
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState, apply_to_each, collect_each, pair_each
from bevel_tui.plan.observed.questions import ImportedBundles, ReleaseValues
from bevel_tui.plan.observed.running_version import mark_upgraded
from bevel_tui.plan.step_queries import list_rendered, select_releases
from bevel_tui.platforms.common.chain_id import fill_chain_id, find_chain_id
from bevel_tui.platforms.common.membership import list_nodes
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
from bevel_tui.platforms.common.service_names import is_naming_omitted, keep_full_names
from bevel_tui.platforms.names_and_ports import releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME
from bevel_tui.records.network import Access
from bevel_tui.records.objects import Object
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step
from bevel_tui.stored.formats import FORMAT_KEY, FOUNDING_RECORD

#: roles whose nodes are in the genesis or known to all other nodes, so the first deployment cannot add them
_KNOWN_BY_ALL = frozenset({"validator", "orderer", "steward", "notary"})
#: roles whose releases are only installed once the genesis exists
_AFTER_GENESIS = frozenset({"validator", "member", "steward", "identity", "channel", "join"})
_UNKNOWN = Installed("begun")


def load_recorded_state(
    network: Network, running: ObservedState, newer: Iterable[stored_records.StoredHistory] = ()
) -> RecordedState | None:
    """Return a network's recorded state, or None if its ledger has not been founded yet.

    A ledger counts as founded even if its genesis was later lost. `newer` holds records from unconnected clusters.
    """
    histories = [*running.records.values(), *newer]
    applied = stored_records.find_applied_network(network.name, histories)
    recorded_state = _read_recorded_state(network, applied, histories, running)
    if recorded_state is None:
        return None
    if applied is None:
        recorded_state = stored_records.add_joined(recorded_state, network)
    elif network.consortium is not None and not founder(network).managed and not recorded_state.has_finished:
        recorded_state = _follow_founder(recorded_state, network, running)
    created = recorded_state.created if recorded_state.has_created else _infer_created(recorded_state, running, applied)
    is_founded = founder(recorded_state.founding).name in created or has_genesis(recorded_state.founding, running)
    if not is_founded:
        return None
    if find_attempted_network(running, recorded_state) is None:  # otherwise, the genesis may be the replaced ledger's
        recorded_state = correct_chain_id(recorded_state, running)
    return replace(mark_upgraded(recorded_state, running), created=created, has_created=True)


def find_attempted_network(running: ObservedState, recorded_state: RecordedState) -> Network | None:
    """Return the preset of an incomplete run that was going to remove something, or None.

    After such a run, `recorded_state.applied` is the preset from before it.
    """
    inventories = (stored.last_inventory for stored in stored_records.select_current(running.records.values()))
    data = next((data for data in inventories if stored_records.LEAVING_KEY in data), None)
    if data is None:
        return None
    attempted = stored_records.parse_inventory(running.network, data[stored_records.NETWORK_KEY])
    return attempted if attempted.platform.type == recorded_state.founding.platform.type else None


def _read_recorded_state(
    network: Network, applied: Network | None, histories: list[stored_records.StoredHistory], running: ObservedState
) -> RecordedState | None:
    """Read the recorded state from the best available source.

    In order of preference, that is a founding record, an inventory, a bundle, or the releases of another tool.
    """
    founding = stored_records.select_founding(histories)
    if founding:
        try:
            # The same data is written to all clusters before any change. After an interruption, some may have an older
            # version, in which case the missing parts are recomputed with the same result.
            return stored_records.parse_founding(founding, network.name, stored_records.select_inventory(histories))
        except stored_records.UNREADABLE as error:
            raise stored_records.describe_unreadable(network.name, error) from None
    if applied is not None:
        return infer_exposure(replace(RecordedState.infer(applied), has_created=False), running)
    return _read_received_state(network, running) or _infer_adopted_state(network, running)


def _read_received_state(network: Network, running: ObservedState) -> RecordedState | None:
    """Return the recorded state that a first deployment starts from, unless the preset says everything."""
    reports = running.answer(ImportedBundles(network.name))
    first = founder(network)
    senders = {name: sender for name, sender in reports.senders.items() if sender.memory}
    if not senders or first.managed:
        return read_bundled_state(reports.founding, network)
    newest = max(senders, key=lambda name: (senders[name].revision.number, name == first.name))
    state = read_bundled_state(senders[newest].memory, network)
    return None if is_described_by_preset(state, managed_organizations(network)) else state


def _follow_founder(recorded_state: RecordedState, network: Network, running: ObservedState) -> RecordedState:
    """Return the record with the founder's account of the ledger's beginning, if that differs.

    An operator's first run takes its own preset for the founding one. That is wrong if the preset changes before the
    genesis exists, or if the network was already running.
    """
    sender = running.answer(ImportedBundles(network.name)).senders.get(founder(network).name)
    shared = read_bundled_state(sender.memory, network) if sender else None
    if shared is None or _read_founding_terms(shared.founding) == _read_founding_terms(recorded_state.founding):
        return recorded_state
    own_joined = {name: one for name, one in recorded_state.joined.items() if name in managed_organizations(network)}
    return replace(
        recorded_state, founding=shared.founding, ledger=shared.ledger, joined={**shared.joined, **own_joined}
    )


def _read_founding_terms(network: Network) -> dict[str, str]:
    unshared = tuple(f"{path}." for path in network.platform.unshared_lists)
    return {path: value for path, value in read_terms(network).items() if not path.startswith(unshared)}


def is_described_by_preset(recorded_state: RecordedState | None, names: Collection[str]) -> bool:
    """Return whether the named organizations can plan from the preset alone, because nothing has changed since it founded them."""
    if recorded_state is None:
        return True
    founding = recorded_state.founding
    history = platform(founding.platform.type).history()
    if history is not None and history.grew(recorded_state):
        return False
    is_same = _read_founding_terms(founding) == _read_founding_terms(recorded_state.deployed)
    is_same = is_same and founding.platform.read_version() == recorded_state.deployed.platform.read_version()
    return is_same and {organization.name for organization in founding.organizations}.issuperset(names)


def update_from_live_nodes(recorded_state: RecordedState, running: ObservedState) -> RecordedState:
    """Update the recorded state from the live nodes if the record is lost or outdated.

    Otherwise return `recorded_state` itself.
    """
    network = recorded_state.applied
    is_recorded = any(stored.founding for stored in running.records.values())
    own = [each for each in network.organizations if each.state == "new" and each.cluster in running.clusters]

    def list_objects(organization: Organization) -> tuple[Object, ...] | None:
        cluster = organization.cluster
        namespace = namespace_of(network, organization)
        genesis = ObjectRef("v1", "ConfigMap", f"{network.platform.type}-genesis", namespace)
        try:
            objects = running.list(cluster, "apps/v1", "StatefulSet", namespace)
            objects += running.namespace(cluster, namespace).secrets
            config_map = None if is_recorded else running.get(cluster, genesis)
            return (*objects, config_map) if config_map else objects
        except (
            Forbidden
        ):  # another operator's namespace, or a missing permission that the permission check reports later
            return None

    def read_objects() -> dict[str, tuple[Object, ...]]:
        listed = pair_each(list_objects, own)
        return {org.name: objects for org, objects in listed if objects is not None and org.cluster not in namesakes}

    namesakes = running.namesakes
    return recorded_state.recover(read_objects)


def resolve_recorded(network: Network, recorded_state: PermanentFacts | None, running: ObservedState) -> Network:
    """Fill in the network's defaults from its recorded state.

    Without a recorded state, a first deployment may have stopped before it created the genesis. In that case, use the
    defaults that it chose.
    """
    if recorded_state is not None:
        return resolve_defaults(network, recorded_state.running, recorded_state.founding)
    applied = stored_records.find_applied_network(network.name, running.records.values())
    inventory = stored_records.select_inventory(running.records.values())
    if stored_records.LEAVING_KEY in inventory:  # `applied` is a replaced ledger, whose chain ID must not be used again
        attempted = stored_records.parse_inventory(network.name, inventory[stored_records.NETWORK_KEY])
        network = fill_chain_id(network, find_chain_id(attempted))
    return resolve_defaults(network if applied else _keep_installed_names(network, running), applied)


def _keep_installed_names(network: Network, running: ObservedState) -> Network:
    """Keep the full Service names for a network that has no records, if its installed releases use them."""
    if not is_naming_omitted(network):
        return network
    try:
        newest = list_newest_revisions(network, running)
    except Forbidden:  # the permission check reports this later
        return network
    planned = {(org.name, release.name) for org in network.organizations for release in releases(network, org)}
    installed = [revision for name in newest for revision in newest[name] if (name, revision.release) in planned]
    has_full_names = bool(installed) and not any(revision.has_short_names for revision in installed)
    return keep_full_names(network) if has_full_names else network


def list_other_recorded_states(running: ObservedState, cluster: str) -> list[PermanentFacts]:
    """Return the recorded state of each other network with a founding record in the cluster, even a destroyed one."""
    pasts: list[PermanentFacts] = []
    for name, stored in stored_records.group_records(running.list(cluster, "v1", "ConfigMap", HOME)).items():
        if name != running.network and stored.founding:
            with contextlib.suppress(*stored_records.UNREADABLE):
                inventory = stored_records.select_inventory([stored])
                pasts.append(stored_records.parse_founding(stored.founding, name, inventory))
    return pasts


def list_genesis_names(network: Network) -> tuple[str, ...]:
    """Return the names of the ConfigMaps that can hold the genesis."""
    record = platform(network.platform.type)
    return (f"{record.name}-genesis", *record.genesis_objects(network))


def has_genesis(founding: Network, running: ObservedState) -> bool:
    """Return whether the ledger may have a genesis, because one was created or a genesis Job may still create one."""
    if has_created_genesis(founding, running):
        return True
    first = founder(founding)
    if not _has_genesis_release(founding, running):
        return False
    jobs = running.list(first.cluster, "batch/v1", "Job", namespace_of(founding, first))
    return any(evaluate_readiness("Job", job).state != "ready" for job in jobs)


def has_created_genesis(founding: Network, running: ObservedState) -> bool:
    """Return whether a genesis was ever created.

    This is the case if the genesis ConfigMaps exist, or if both the genesis release and something that depends on it
    exist. The release alone proves nothing, because Bevel's Jobs complete even after errors. On a platform without a
    genesis release, the first release founds the ledger.
    """
    first = founder(founding)
    if first.cluster not in running.clusters:
        return True
    namespace = running.namespace(first.cluster, namespace_of(founding, first))
    is_installed = _has_genesis_release(founding, running)
    # without records, the ledger may have been founded with other channels than the preset's
    earlier = _list_independent_releases(founding) if running.has_records else []
    others = {each.name for each in releases(founding, first) if each.role != "genesis" and each not in earlier}
    if is_installed and not others.isdisjoint(namespace.releases):
        return True
    names = list_genesis_names(founding)
    if is_installed:
        names += tuple(platform(founding.platform.type).early_genesis_objects(founding))
    refs = [ObjectRef("v1", "ConfigMap", name, namespace.name) for name in names]
    if any(apply_to_each(lambda ref: running.get(first.cluster, ref), refs)):
        return True
    if not is_installed:
        return False
    if earlier:  # these releases create keys, and some of them claims, without a genesis
        return bool(namespace.claims) and all(each.role == "keys" for each in earlier)
    keys = find_node_keys(running, founding, first)
    return bool(namespace.claims) or any(node in keys for node in list_nodes(founding, "validator"))


def _list_independent_releases(founding: Network) -> list[NamedRelease]:
    """Return the founder's releases that are installed without waiting for the genesis, and so don't prove it.

    The list is empty if no other release could prove it, or if another tool has founded the ledger.
    """
    first = founder(founding)
    planned = releases(founding, first)
    roles = {each.role for each in planned}
    if first.state != "new" or "genesis" not in roles or roles.isdisjoint(_AFTER_GENESIS):
        return []
    return [each for each in planned if each.role != "genesis" and each.role not in _AFTER_GENESIS]


def _has_genesis_release(founding: Network, running: ObservedState) -> bool:
    first = founder(founding)
    planned = releases(founding, first)
    installed = running.namespace(first.cluster, namespace_of(founding, first)).releases
    names = [each.name for each in planned if each.role == "genesis"] or [each.name for each in planned[:1]]
    return any(revision.status in {"deployed", "superseded"} for name in names for revision in installed.get(name, ()))


def list_newest_revisions(network: Network, running: ObservedState) -> dict[str, list[Record]]:
    """Return the latest revision of each release in this operator's namespaces, by organization."""

    def list_newest(organization: Organization) -> list[Record]:
        installed = running.namespace(organization.cluster, namespace_of(network, organization)).releases
        return [revisions[-1] for revisions in installed.values()]

    return {org.name: revisions for org, revisions in pair_each(list_newest, running.select_own(network))}


def infer_defaults(network: Network, running: ObservedState) -> Network:
    """Fill in the defaults of a running network that has no records, based on its Helm release records."""
    newest = list_newest_revisions(network, running).values()
    network = _keep_installed_access(network, [revision for revisions in newest for revision in revisions])
    is_current = any(revision.has_current_defaults for revisions in newest for revision in revisions)
    if not is_current:
        return assume_running(network)
    return resolve_defaults(resolve_stated_access(_keep_installed_names(network, running)))


def _keep_installed_access(network: Network, revisions: Sequence[Record]) -> Network:
    """Fill in an omitted `access` from the release that was applied last. In a tie, the stricter value wins.

    Without any release, nothing shows that the network was open, so it starts as closed as a new one.
    """
    if not revisions:
        return network.model_copy(update={"access": resolve_access(network, None).access})
    values = get_args(Access)
    marked = [revision for revision in revisions if revision.access in values]
    if network.access is not None or not marked:
        return network
    last = max(marked, key=lambda revision: (revision.modified or 0, -values.index(revision.access)))
    return network.model_copy(update={"access": last.access})


def infer_exposure(recorded_state: RecordedState, running: ObservedState) -> RecordedState:
    """Set each organization's exposure in an inferred recorded state, based on its Helm release records."""
    open_names = {
        name
        for name, revisions in list_newest_revisions(recorded_state.applied, running).items()
        if revisions and not any(revision.is_closed for revision in revisions)
    }
    return recorded_state.with_exposure(open_names, None)


def _infer_created(recorded_state: RecordedState, running: ObservedState, applied: Network | None) -> frozenset[str]:
    """Infer which organizations already have their keys. Records from earlier versions don't list them.

    All organizations do, unless the last run was interrupted. In that case, the organizations that the run was adding
    may not exist yet.
    """
    first = founder(recorded_state.founding)
    is_without_genesis = not has_genesis(recorded_state.founding, running)
    if is_without_genesis and running.namespace(first.cluster, namespace_of(recorded_state.founding, first)).releases:
        return frozenset()  # the first deployment failed early
    marks = set(running.pending_checks.values())
    if applied is None or not marks:
        return frozenset(organization.name for organization in recorded_state.applied.organizations)
    if stored_records.TRANSACTION in marks:  # the first deployment was interrupted
        return frozenset()
    return frozenset(organization.name for organization in recorded_state.founding.organizations)


def _infer_adopted_state(network: Network, running: ObservedState) -> RecordedState | None:
    """Infer the recorded state of a network that another tool deployed, from the preset's existing organizations.

    Raise BevelError(PRESET_INVALID) if the preset has more validators or orderers than are running, because it is then
    unclear which of them are in the genesis.
    """
    existing = tuple(organization for organization in network.organizations if organization.state == "existing")
    if not existing or existing[0] != founder(network):
        return None
    founding = network.model_copy(update={"organizations": existing})
    connected = [organization for organization in existing if organization.cluster in running.clusters]
    missing = collect_each(lambda organization: _list_missing_nodes(founding, organization, running), connected)
    if missing:
        raise BevelError(
            Code.PRESET_INVALID,
            f"bevel-tui does not manage network {network.name} yet, and the preset has more nodes than the running "
            f"network.",
            details=tuple(missing),
            remedy="First deploy the preset exactly as `adopt` generated it. Then add nodes.",
        )
    return replace(RecordedState.infer(founding), created=frozenset(organization.name for organization in existing))


def _list_missing_nodes(founding: Network, organization: Organization, running: ObservedState) -> list[str]:
    namespace = namespace_of(founding, organization)
    names = platform(founding.platform.type).names()
    installed = running.namespace(organization.cluster, namespace).releases
    absent = [r for r in releases(founding, organization) if r.role in _KNOWN_BY_ALL and r.name not in installed]
    # Argo CD applies releases without creating Helm records
    sets = running.namespace(organization.cluster, namespace).stateful_sets if absent else ()
    workloads = {("StatefulSet", stateful_set.name) for stateful_set in sets}
    return [
        f"{organization.name}: {release.role} {release.name} is not running in namespace {namespace}"
        for release in absent
        if workloads.isdisjoint((kind, name) for kind, name, _ in names.object_names(founding, release))
    ]


def read_bundled_state(memory: Mapping[str, str], network: Network) -> RecordedState | None:
    """Return the recorded state from a bundle, or None if the bundle has none.

    The preset determines which organizations this operator manages. Raise BevelError if the state is unreadable or
    belongs to another network.
    """
    if not memory:
        return None
    FOUNDING_RECORD.refuse_newer(memory.get(FORMAT_KEY), "The recorded state in the handoff bundle")
    if network.consortium is not None and network.access is None and not network.has_resolved_access:
        network = network.model_copy(update={"access": "members"})  # no bundle may open a newcomer's nodes
    try:
        memory = add_own_settings(memory, network)
        if RUNNING_PRESET in memory:  # the other operators may have upgraded since the network was founded
            network = resolve_defaults(network, parse_stored(memory[RUNNING_PRESET], source="the handoff bundle"))
        recorded_state = of_data(memory, network)
        ledger = platform(network.platform.type).history_hooks().limit_to_preset(recorded_state.ledger, network)
    except (*stored_records.UNREADABLE, RecursionError) as error:
        raise BevelError(
            Code.HANDOFF_REFUSED, "The recorded state in the handoff bundle cannot be read.", details=(str(error),)
        ) from None
    founding = recorded_state.founding
    if (founding.name, founding.platform.type) != (network.name, network.platform.type):
        raise BevelError(
            Code.HANDOFF_REFUSED, f"The handoff bundle contains the recorded state of another network, {founding.name}."
        )
    own_organizations = {organization.name for organization in network.organizations if organization.managed}
    organizations = tuple(o.model_copy(update={"managed": o.name in own_organizations}) for o in founding.organizations)
    created = (
        recorded_state.created - own_organizations
    )  # only their own clusters can show whether these organizations have keys
    # this operator has no records yet, so its organizations are new, regardless of the founder's version
    recorded_state = recorded_state.with_exposure(
        {o.name for o in network.organizations if o.managed and o.is_closed}, "closed"
    )
    return replace(
        recorded_state,
        founding=founding.model_copy(update={"organizations": organizations}),
        ledger=ledger,
        created=created,
        has_created=True,
    )


def update_step_progress(
    recorded_state: RecordedState, steps: Iterable[Step], running: ObservedState, stage: Stage = "settled"
) -> RecordedState:
    """Update `recorded_state` with the actual progress of its `steps`.

    This is needed while a deployment is recorded as incomplete.
    """
    if platform(recorded_state.founding.platform.type).history() is None:
        return recorded_state.settle({}, stage)
    own_steps = [step for step in select_releases(steps) if step.organization is not None]
    states = pair_each(lambda step: _read_progress(step, running, stage), own_steps)
    # if an organization had keys but its releases were removed or lost, their progress is unknown
    vanished = {org.name for org in recorded_state.applied.organizations}
    if recorded_state.has_created:
        vanished &= recorded_state.created
    vanished -= {step.organization for step, state in states if state.progress != "absent"}
    return recorded_state.settle(
        {step.id: _UNKNOWN if step.organization in vanished else state for step, state in states}, stage
    )


def _read_progress(step: ReleaseStep, running: ObservedState, stage: Stage) -> Installed:
    if not running.is_own(step):
        return _UNKNOWN
    revisions = running.revisions(step)
    if not revisions:
        return Installed("absent")
    if stage == "complete" and not step.later:
        return Installed("done", step.values)
    jobs = list_rendered(step, "Job", with_hooks=False)
    has_succeeded = all(evaluate_readiness("Job", running.find(step.cluster, job)).state == "ready" for job in jobs)
    values = running.answer(ReleaseValues(step.cluster, str(step.namespace), revisions[-1].secret))
    return Installed("done" if has_succeeded and revisions[-1].status == "deployed" else "begun", values)
