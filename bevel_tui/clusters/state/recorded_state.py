"""Recorded state of a network (`platforms.common.permanent_facts`), stored in its clusters.

The state is in the ConfigMap ``bevel-tui-<network>.founding`` beside the inventory. Unlike the inventory, it stays when
the network is removed without its data, because the remaining volumes, keys and genesis need it. It is only used while
a genesis exists. Before that, every part of the preset can still change.

A network that was removed with its data kept is stopped. Its last inventory moves into this record, so that later decisions
are those of the running network. The next deployment writes the record anew, without that part.
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from bevel_tui.clusters.connect_clusters import Connect, close_connections, cluster_error, connect_all, connect_client
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.create_missing import create_missing
from bevel_tui.clusters.gather import gather_all
from bevel_tui.clusters.interfaces import Cluster
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.read_revisions import release_records
from bevel_tui.clusters.state import interrupted_checks, inventory, received_bundles
from bevel_tui.clusters.state.bundle_file import bundle_error
from bevel_tui.kube.client import ApiError
from bevel_tui.network.defaults import assume_running, resolve_defaults
from bevel_tui.network.history import Past, of_data, to_data
from bevel_tui.network.model import Network
from bevel_tui.plan.running import cluster_identities, fingerprints
from bevel_tui.plan.running.stored_records import (
    LEAVING_KEY,
    STOPPED_PREFIX,
    StoredHistory,
    add_joined,
    describe_unreadable,
    find_applied_network,
    founding_ref,
    group_records,
    list_stopped_presets,
    make_history,
    recall_fingerprints,
    recall_network,
    recall_uids,
    select_inventory,
    select_latest,
)
from bevel_tui.platforms.common.organizations import founder, namespace_of
from bevel_tui.platforms.names_and_ports import releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME, MANAGED_BY, PART_OF, RESTORED, US
from bevel_tui.records.network_record import CREATED
from bevel_tui.records.objects import get_labels, get_mutable
from bevel_tui.records.steps import ObjectRef

ref = founding_ref
__all__ = [
    "LEAVING_KEY",
    "StoredHistory",
    "group_records",
    "list_stopped_presets",
    "recall_fingerprints",
    "recall_network",
    "recall_uids",
    "ref",
    "select_inventory",
]


async def read(network: str, clusters: Mapping[str, Access]) -> dict[str, StoredHistory]:
    """Return the stored data of a network by cluster. Raises BevelError if a cluster does not respond."""
    histories = await gather_all(_read_history(access, network) for access in clusters.values())
    return dict(zip(clusters, histories, strict=True))


async def recall_past(
    network: Network, clusters: Mapping[str, Access], stored: Mapping[str, StoredHistory]
) -> Past | None:
    """Return the past of a network from any cluster that has it; None if the ledger has not been founded yet.

    A ledger that was founded stays founded, although its genesis may be lost. `stored` is the result of `read`. Raises
    BevelError if a cluster does not respond or has unreadable data.
    """
    memories = select_latest((history.founding, history.founding_backup) for history in stored.values())
    applied = find_applied_network(network.name, stored.values())
    if memories:
        try:
            # All clusters get the same data before any change. After an interruption, some have an older version. The
            # missing parts are then determined again, with the same result.
            past = of_data(memories[0], applied)
        except (ValueError, KeyError, TypeError, AttributeError, BevelError) as error:
            raise describe_unreadable(network.name, error) from None
    elif applied is not None:
        past = await presume_exposure(replace(Past.of(applied), created=None), clusters)
    else:
        known_past = await _from_bundles(network, clusters) or await _deployed_by_others(network, clusters)
        if known_past is None:
            return None
        past = known_past
    if applied is None:
        past = add_joined(past, network)
    created = past.created if past.created is not None else await _presume_created(past, clusters, applied)
    past = replace(past, created=created)
    if founder(past.founding).name in created:
        return past
    return past if await has_genesis(past.founding, clusters) else None


async def read_other_pasts(client: Cluster, network: str) -> list[Past]:
    """Return the other networks that have a founding record in a cluster, also after `destroy`. Raises ApiError."""
    pasts = []
    for name, history in group_records(await client.list("v1", "ConfigMap", HOME)).items():
        if name != network and history.founding:
            with contextlib.suppress(ValueError, KeyError, TypeError, AttributeError, BevelError):  # of a newer version
                pasts.append(of_data(history.founding, find_applied_network(name, [history])))
    return pasts


async def presume_defaults(network: Network, clusters: Mapping[str, Access]) -> Network:
    """Return a running network without records, resolved with the defaults that Helm's records show. Raises BevelError."""
    found: set[bool] = set()
    for organization in network.organizations:
        access = clusters.get(organization.cluster)
        if access is None or not organization.managed:
            continue
        try:
            records = await release_records(access.client, namespace_of(network, organization))
        except ApiError as error:
            raise cluster_error(access.client, error) from None
        found |= {revisions[-1].has_current_defaults for revisions in records.values()}
    return resolve_defaults(network) if True in found else assume_running(network)


def resolve_recorded(network: Network, past: Past | None, stored: Mapping[str, StoredHistory]) -> Network:
    """Return the network with the defaults of its past, or of a first deployment that did not reach the genesis.

    Raises BevelError for an unreadable inventory.
    """
    if past is not None:
        return resolve_defaults(network, past.deployed, past.founding)
    return resolve_defaults(network, find_applied_network(network.name, stored.values()))


async def presume_exposure(past: Past, clusters: Mapping[str, Access]) -> Past:
    """Return a past that was not recorded, with the exposure that Helm's records show. Raises BevelError."""
    open_names = set()
    for organization in past.applied.organizations:
        access = clusters.get(organization.cluster)
        if access is None or not organization.managed:
            continue
        try:
            records = await release_records(access.client, namespace_of(past.applied, organization))
        except ApiError as error:
            raise cluster_error(access.client, error) from None
        if records and not any(revisions[-1].is_closed for revisions in records.values()):
            open_names.add(organization.name)
    return past.with_exposure(open_names, None)


async def _presume_created(past: Past, clusters: Mapping[str, Access], applied: Network | None) -> frozenset[str]:
    """Return the organizations that had their keys according to the records of an earlier version, which did not name
    them: all, unless its last run was interrupted. Then those that this run added may not exist yet."""
    if await _is_begun_without_genesis(past.founding, clusters):
        return frozenset()
    marks = set((await interrupted_checks.read_marks(clusters, past.founding.name)).values())
    if applied is None or not marks:
        return frozenset(organization.name for organization in past.applied.organizations)
    if inventory.TRANSACTION in marks:  # the first deployment
        return frozenset()
    return frozenset(organization.name for organization in past.founding.organizations)


async def _is_begun_without_genesis(founding: Network, clusters: Mapping[str, Access]) -> bool:
    """Whether the founder has releases, but no genesis: its first deployment failed early."""
    first = founder(founding)
    if first.cluster not in clusters or await has_genesis(founding, clusters):
        return False
    access = clusters[first.cluster]
    try:
        return bool(await release_records(access.client, namespace_of(founding, first)))
    except ApiError as error:
        raise cluster_error(access.client, error) from None


#: roles of nodes in the genesis, or known to all others; these nodes cannot be added by the first deployment
_KNOWN_BY_ALL = frozenset({"validator", "orderer", "steward", "notary"})


async def _deployed_by_others(network: Network, clusters: Mapping[str, Access]) -> Past | None:
    """Return the past of a network that another program deployed: its existing organizations.

    Raises BevelError(PRESET_INVALID) if the preset has more validators or orderers than are running, because it is then
    unknown which of them the genesis contains.
    """
    existing = tuple(organization for organization in network.organizations if organization.state == "existing")
    if not existing or existing[0] != founder(network):
        return None
    founding = network.model_copy(update={"organizations": existing})
    names = platform(network.platform.type).names()
    missing = []
    for organization in existing:
        access, namespace = clusters.get(organization.cluster), namespace_of(founding, organization)
        if access is None:
            continue
        try:
            existing_releases = await release_records(access.client, namespace)
            absent = [
                release
                for release in releases(founding, organization)
                if release.role in _KNOWN_BY_ALL and release.name not in existing_releases
            ]
            # Argo CD applies releases without Helm's records
            sets = await access.client.list("apps/v1", "StatefulSet", namespace) if absent else ()
        except ApiError as error:
            raise cluster_error(access.client, error) from None
        running = {("StatefulSet", stateful_set["metadata"]["name"]) for stateful_set in sets}
        missing += [
            f"{organization.name}: {release.role} {release.name} is not running in namespace {namespace}"
            for release in absent
            if running.isdisjoint((kind, name) for kind, name, _ in names.object_names(founding, release))
        ]
    if missing:
        raise BevelError(
            Code.PRESET_INVALID,
            f"bevel-tui does not manage network {network.name} yet, and the preset has more nodes than the running "
            f"network.",
            details=tuple(missing),
            remedy="First deploy the preset exactly as `bevel-tui adopt` generated it. Then add nodes.",
        )
    return replace(Past.of(founding), created=frozenset(organization.name for organization in existing))


async def _from_bundles(network: Network, clusters: Mapping[str, Access]) -> Past | None:
    """Return the past from other operators' bundles, for a network that this operator joins. Raises BevelError."""
    try:
        inbox = await received_bundles.read((access.client for access in clusters.values()), network.name)
    except ApiError as error:
        raise cluster_error(next(iter(clusters.values())).client, error) from None
    return read_bundled_past(inbox.memory[1], network)


def read_bundled_past(memory: Mapping[str, str], network: Network) -> Past | None:
    """Return the past from a bundle. The preset determines which organizations this operator manages.

    None if the bundle contains no past. Raises BevelError if it is unreadable or belongs to another network.
    """
    if not memory:
        return None
    try:
        past = of_data(memory, network)
    except (ValueError, KeyError, TypeError, AttributeError, BevelError) as error:
        raise bundle_error("The recorded state in the bundle cannot be read", str(error)) from None
    founding = past.founding
    if (founding.name, founding.platform.type) != (network.name, network.platform.type):
        raise bundle_error(f"The bundle contains the recorded state of another network, {founding.name}")
    own_organizations = {organization.name for organization in network.organizations if organization.managed}
    organizations = tuple(o.model_copy(update={"managed": o.name in own_organizations}) for o in founding.organizations)
    created = (past.created or frozenset()) - own_organizations  # only their clusters know whether these have keys
    # the operator has no records of its own yet, so its organizations are new, whatever version the founder runs
    past = past.with_exposure({o.name for o in network.organizations if o.managed and o.is_closed}, "closed")
    return replace(past, founding=founding.model_copy(update={"organizations": organizations}), created=created)


async def read_past(network: Network, options: RunOptions, open_cluster: Connect = connect_client) -> Past | None:
    """Connect to this operator's clusters and return the past of a network. Raises BevelError."""
    names = {organization.cluster for organization in network.organizations if organization.managed}
    clusters = await connect_all(network, names, options.kubeconfig, open_cluster)
    try:
        return await recall_past(network, clusters, await read(network.name, clusters))
    finally:
        await close_connections(clusters.values())


async def _read_history(access: Access, network: str) -> StoredHistory:
    try:
        return await read_history(access.client, network)
    except ApiError as error:
        raise cluster_error(access.client, error) from None


async def read_history(client: Cluster, network: str) -> StoredHistory:
    """Return the stored data of a network in one cluster. Raises ApiError."""
    return make_history(await client.get(inventory.ref(network)), await client.get(ref(network)))


async def has_genesis(founding: Network, clusters: Mapping[str, Access]) -> bool:
    """Whether the ledger has a genesis: its genesis release exists, or objects of a removed one.

    A platform without a genesis release is founded with its first release.
    """
    first = founder(founding)
    access = clusters.get(first.cluster)
    if access is None:
        return True
    names = releases(founding, first)
    genesis_releases = [r.name for r in names if r.role == "genesis"] or [r.name for r in names[:1]]
    namespace = namespace_of(founding, first)
    try:
        records = await access.client.list("v1", "Secret", namespace, labels="owner=helm")
        for secret in records:
            labels = get_labels(secret)
            if labels.get("name") in genesis_releases and labels.get("status") in {"deployed", "superseded"}:
                return True
        record = platform(founding.platform.type)
        config_map_names = [f"{record.name}-genesis", *record.genesis_objects(founding)]
        config_maps = await gather_all(
            access.client.get(ObjectRef("v1", "ConfigMap", name, namespace)) for name in config_map_names
        )
        return any(config_map is not None for config_map in config_maps)
    except ApiError as error:
        raise cluster_error(access.client, error) from None


def document(
    past: Past,
    network: str,
    keys: Mapping[str, fingerprints.Fingerprint] | None = None,
    uids: Mapping[str, str] | None = None,
) -> dict[str, Any]:
    """Return the ConfigMap for a past. It has no network label, so that `inventory.networks` does not include it.

    A label for each organization with keys tells diagnosis about them, which reads no values of ConfigMaps. `keys` are
    the fingerprints of the organizations, and `uids` the identities of the clusters.
    """
    facts = {fingerprints.KEY: keys, cluster_identities.KEY: uids}
    created = {f"{CREATED}{name}": "true" for name in sorted(past.created or ())}
    labels = {MANAGED_BY: US, PART_OF: network, **created}
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": ref(network).name, "namespace": HOME, "labels": labels},
        "data": to_data(past) | {key: json.dumps(value, sort_keys=True) for key, value in facts.items() if value},
    }


async def write_config_map(client: Cluster, wanted: dict[str, Any]) -> bool:
    """Store a ConfigMap. Return False if it exists with the same content. Raises ApiError."""
    target = ObjectRef("v1", "ConfigMap", wanted["metadata"]["name"], HOME)
    config_map = await client.get(target)
    if config_map is None:
        await inventory.ensure_home(client)
        if not await create_missing(client, wanted):
            return await write_config_map(client, wanted)
        return True
    if inventory.is_current(config_map, wanted["data"]):
        return False
    config_map["data"] = wanted["data"]
    config_map["metadata"]["labels"] = wanted["metadata"]["labels"]
    get_mutable(config_map, "metadata", "annotations").pop(RESTORED, None)
    config_map["metadata"].pop("managedFields", None)
    await client.replace(config_map)
    return True


async def keep_inventory(access: Access, network: str, data: Mapping[str, str]) -> None:
    """Store the data of the last inventory in the founding record, if there is one. Raises ApiError."""
    record = await access.client.get(ref(network))
    if record is None or not data:
        return
    facts = {key: text for key, text in record["data"].items() if not key.startswith(STOPPED_PREFIX)}
    record["data"] = facts | {STOPPED_PREFIX + key: text for key, text in {**data, "cluster": access.name}.items()}
    record["metadata"].pop("managedFields", None)
    await access.client.replace(record)


async def forget(client: Cluster, network: str) -> bool:
    """Delete the ConfigMap of a network whose data is deleted. Raises ApiError."""
    return await client.delete(ref(network))
