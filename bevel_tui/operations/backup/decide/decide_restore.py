"""Decide which objects a restore creates, or why it must be refused.

After a data loss, the organization's own objects are gone, so comparing them with a backup cannot show that it is the
wrong backup. Two other sources are therefore checked as well: the network's records, which outlive the namespace and
show which network and keys were deployed, and the key fingerprints on the namespace and its claims.
"""

from __future__ import annotations

import contextlib
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass, replace

from bevel_tui.network.load import parse_stored
from bevel_tui.network.model import Network
from bevel_tui.operations.backup.backup_file import Backup
from bevel_tui.operations.backup.decide.restore_conflicts import OrganizationIdentity, contradicts, identity_of
from bevel_tui.plan.decide import loss_gate
from bevel_tui.plan.decide.cluster_domain import refuse_restore_to_other_domain
from bevel_tui.plan.observed import cluster_identities, fingerprints, stored_records
from bevel_tui.plan.observed.observed_state import Forbidden, ObservedState, Question, apply_to_each
from bevel_tui.plan.observed.placement import NetworkSite
from bevel_tui.plan.observed.stored_records import NETWORK_KEY, StoredHistory
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.records.effects import Effect, Fact
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.kubernetes.permit import Permit
from bevel_tui.records.labels import HOME, NETWORK
from bevel_tui.records.objects import KubeObject, Object, Workload
from bevel_tui.records.text.shell import kubectl


@dataclass(frozen=True, slots=True)
class SourceClusterNodes:
    """The StatefulSets still running in the cluster that a backup was taken from, and the kubeconfig for that cluster."""

    identity: str = ""
    namespace: str = ""
    names: tuple[str, ...] = ()
    kubeconfig: str | None = None


@dataclass(frozen=True, slots=True)
class NodesInSourceCluster(Question[SourceClusterNodes]):
    """A query for the nodes still running in the backup's source cluster.

    The result is empty if that cluster does not respond, because it may have been lost.
    """


@dataclass(frozen=True, slots=True)
class RestoreProposal:
    """The objects that a restore will create, and the permit from `loss_gate` to create them.

    `outdated` is set if the target cluster used to be part of the network and still has stale records. It holds those
    records, with the data to write to them. Once written, they count as restored, so the next deployment can move back
    to that cluster.
    """

    missing: tuple[Object, ...]
    permit: Permit
    outdated: tuple[Object, ...] = ()


def decide_restore(backup: Backup, allowed: Collection[str], running: ObservedState) -> RestoreProposal:
    """Decide what a restore creates. Raises BevelError(destructive-change) if the restore is refused.

    In `running`, the target cluster must have the same name as the backup's cluster.
    """
    missing = list_missing_objects(backup, running)
    restore = _describe_restore(backup, running)
    effects = [restore]
    outdated = _list_outdated_records(backup, running)
    if missing or outdated:
        effects += _compare_records(backup, running, restore)
        effects += _find_duplicate_nodes(backup, running, restore)
        _check_cluster_domain(backup, running)
    return RestoreProposal(tuple(missing), loss_gate.issue_permit(effects, allowed), tuple(outdated))


def _list_outdated_records(backup: Backup, running: ObservedState) -> list[Object]:
    """Return the target cluster's network records if the network has since moved to another cluster.

    If the backup was taken after a move that these records do not reflect, their data is replaced with the backup's.
    """
    site = running.placement.standings[backup.cluster].site
    own = site.homes.get(backup.cluster)
    saved = _read_saved_homes(backup).get(backup.cluster)
    if not site.is_deployed or own is None or saved is None:
        return []
    is_from_replacement = saved.uid != own.uid and saved.moves >= own.moves  # 0.6.0 and earlier did not count moves
    if not is_from_replacement and site.history.successor is None:
        return []
    newer_data = {obj.ref: obj.data for obj in map(KubeObject, backup.objects) if saved.moves > own.moves}
    refs = (stored_records.inventory_ref(backup.network), stored_records.founding_ref(backup.network))
    records = [running.view(backup.cluster, ref) for ref in refs]
    return [{**record.json, "data": dict(newer_data.get(record.ref, record.data))} for record in records if record.data]


def _read_saved_homes(backup: Backup) -> Mapping[str, cluster_identities.Home]:
    return NetworkSite(backup.network, backup.context, "", _read_saved_records(backup)).homes


def list_missing_objects(backup: Backup, running: ObservedState) -> list[Object]:
    """Return the backed-up objects that are missing from the cluster, except passwords that have since been replaced.

    Raises BevelError if existing objects conflict with the backup.
    """
    objects = [KubeObject(obj) for obj in backup.objects]
    answers = apply_to_each(lambda obj: running.get(backup.cluster, obj.ref), objects)
    history = running.records_in(backup.cluster)
    identity = _read_identity(backup)
    recorded = _read_recorded_keys(backup, history)
    missing: list[Object] = []
    effects = []
    for obj, present in zip(objects, answers, strict=True):
        if present is None and not fingerprints.is_replaced(
            recorded, obj
        ):  # the next deployment generates a new password
            missing.append(obj.json)
        elif present is not None and contradicts(obj, KubeObject(present), identity):
            subject = f"{obj.kind} {obj.namespace}/{obj.name}"
            effects.append(replace(_describe_restore(backup, running), subject=subject, facts=Fact.OTHER_CONTENT))
    loss_gate.enforce(loss_gate.evaluate(effects))
    return missing


def read_deployed_network(backup: Backup) -> Network:
    """Return the network as it was deployed when the backup was taken. Raises BevelError."""
    saved = _read_saved_records(backup).last_inventory
    if NETWORK_KEY not in saved:
        raise BevelError(Code.USAGE, "The backup does not contain the preset used for the deployment.")
    return parse_stored(saved[NETWORK_KEY], source="the preset in the backup")


def list_namespaces(backup: Backup) -> list[str]:
    """Return the names of the namespaces in a backup."""
    return [obj.name for obj in map(KubeObject, backup.objects) if obj.kind == "Namespace"]


def find_source_cluster_nodes(backup: Backup, running: ObservedState) -> SourceClusterNodes:
    """Return the nodes still running in the backup's source cluster, as the result of a `NodesInSourceCluster` query."""
    identity = running.identity(backup.cluster)
    kubeconfig = running.clusters[backup.cluster].kubeconfig
    for namespace in list_namespaces(backup):
        sets = map(Workload, running.list(backup.cluster, "apps/v1", "StatefulSet", namespace))
        names = tuple(stateful_set.name for stateful_set in sets if stateful_set.ready_replicas)
        if names:
            return SourceClusterNodes(identity, namespace, names, kubeconfig)
    return SourceClusterNodes()


def _check_cluster_domain(backup: Backup, running: ObservedState) -> None:
    try:
        network = read_deployed_network(backup)
    except BevelError:  # the next deployment checks its own preset
        return
    refuse_restore_to_other_domain(network, running, backup.cluster)


def _read_saved_records(backup: Backup) -> StoredHistory:
    records = stored_records.group_records(obj for obj in backup.objects if obj["metadata"].get("namespace") == HOME)
    return records.get(backup.network, StoredHistory())


def _read_identity(backup: Backup) -> OrganizationIdentity | None:
    """Return the organization's identity, or None if the backup has no preset that this version can read."""
    with contextlib.suppress(BevelError):
        return identity_of(read_deployed_network(backup), backup.organization)
    return None


def _read_recorded_keys(backup: Backup, history: StoredHistory) -> fingerprints.Fingerprint:
    """Return the organization's recorded fingerprint, or an empty one if the records were restored from an older
    backup.
    """
    is_record_older = backup.taken > history.founding_backup != ""
    return {} if is_record_older else fingerprints.read_recorded(history.founding).get(backup.organization, {})


def _describe_restore(backup: Backup, running: ObservedState) -> Effect:
    words = {"network": backup.network, "source": backup.context, "context": running.clusters[backup.cluster].context}
    return Effect(action="restore", steps=(backup.organization,), organization=backup.organization, words=words)


def _find_duplicate_nodes(backup: Backup, running: ObservedState, restore: Effect) -> list[Effect]:
    """Return an effect if nodes with the same keys are still running in the backup's source cluster."""
    former = running.answer(NodesInSourceCluster())
    identity = running.identity(backup.cluster)
    if not (former.names and former.identity and identity) or former.identity == identity:
        return []
    nodes = tuple(f"statefulset/{name}" for name in former.names)
    command = f"{kubectl(backup.context, former.namespace, kubeconfig=former.kubeconfig)} scale --replicas=0 {' '.join(nodes)}"
    return [replace(restore, users=nodes, words={**restore.words, "command": command})]


def _compare_records(backup: Backup, running: ObservedState, restore: Effect) -> list[Effect]:
    history = running.records_in(backup.cluster)
    name = backup.organization
    conflicts = [*_compare_fingerprints(backup, running), *_compare_history(backup, history)]
    owners: list[Effect] = []
    # a first deployment that was killed leaves records without fingerprints
    if not fingerprints.read_recorded(history.founding).get(name):
        conflicts += _compare_neighbours(backup, running)
    if not history.founding and not history.inventory:
        owners = [
            replace(restore, subject=f"namespace {space}", owner=owner)
            for space, owner in _find_owners(backup, running)
        ]
    consent = replace(restore, facts=Fact.CONTRADICTS_RECORDS, name=name, consents=frozenset({name}))
    return [*(replace(consent, subject=subject) for subject in conflicts), *owners]


def _compare_history(backup: Backup, history: StoredHistory) -> Iterator[str]:
    role = history.last_inventory.get("cluster")
    if role and role != backup.cluster:
        yield f"it is cluster {role} of the network, but the backup is from cluster {backup.cluster}"
    if fingerprints.read_recorded(history.founding).get(backup.organization):
        if fingerprints.contradicts(_read_recorded_keys(backup, history), backup.objects):
            yield "the backup has different keys or a different genesis"
    elif history.inventory and not history.inventory_backup:
        # Older versions did not record fingerprints. If the backup shares no cluster with this network, it belongs to a
        # different one.
        saved = {home.uid for home in _read_saved_homes(backup).values()}
        present = {home.uid for home in cluster_identities.read_homes(history.inventory).values()}
        if saved and present and saved.isdisjoint(present):
            yield "the backup is from a network in different clusters"


def _compare_fingerprints(backup: Backup, running: ObservedState) -> Iterator[str]:
    """Describe each namespace or claim whose fingerprint does not match the keys in the backup."""
    for namespace in (running.namespace(backup.cluster, name) for name in list_namespaces(backup)):
        for obj in map(KubeObject, (namespace.manifest, *namespace.claims)):
            if fingerprints.contradicts(fingerprints.read_mark(obj)[1], backup.objects):
                yield f"{obj.kind} {obj.name} was used with different keys"


def _compare_neighbours(backup: Backup, running: ObservedState) -> Iterator[str]:
    """Describe each other organization in the cluster whose keys differ from those recorded in the backup."""
    saved = _read_saved_records(backup).founding
    try:
        recorded_state = stored_records.read_facts(saved)
    except stored_records.UNREADABLE:  # the record is missing or was written by a newer version
        return
    for name, keys in fingerprints.read_recorded(saved).items():
        neighbour = recorded_state.joined.get(name)
        if neighbour is None or name == backup.organization or neighbour.cluster != backup.cluster:
            continue
        with contextlib.suppress(Forbidden):  # the namespace belongs to another operator
            if fingerprints.contradicts(
                keys, running.namespace(backup.cluster, namespace_of(recorded_state.founding, neighbour)).secrets
            ):
                yield f"the backup has different keys for {name}"


def _find_owners(backup: Backup, running: ObservedState) -> Iterator[tuple[str, str]]:
    """Yield (namespace, network) for each inventory that has an organization with the backup's name and namespace."""
    for record in map(KubeObject, running.list(backup.cluster, "v1", "ConfigMap", HOME, labels=NETWORK)):
        try:
            other = parse_stored(record.data[NETWORK_KEY], source=record.name)
        except (KeyError, BevelError):  # not an inventory, or written by a newer version
            continue
        for organization in other.organizations:
            namespace = namespace_of(other, organization)
            is_here = organization.cluster == record.data.get("cluster") and namespace in list_namespaces(backup)
            if is_here and organization.name == backup.organization:
                yield namespace, record.labels[NETWORK]
