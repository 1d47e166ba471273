"""Recorded state of a network (`platforms.common.permanent_facts`), stored in its clusters.

The state is in the ConfigMap ``bevel-tui-<network>.founding`` beside the inventory. Unlike the inventory, it stays when
the network is removed without its data, because the remaining volumes, keys and genesis need it. It is only used while
a genesis exists. Before that, every part of the preset can still change.

A network that was removed with its data kept is stopped. Its last inventory moves into this record, so that later decisions
are those of the running network. The next deployment writes the record anew, without that part.
"""

from __future__ import annotations

import json
from collections.abc import Mapping

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.interfaces import ClusterClient
from bevel_tui.clusters.state import inventory
from bevel_tui.network.history import Past, to_data
from bevel_tui.plan.running import cluster_identities, fingerprints
from bevel_tui.plan.running.stored_records import (
    LEAVING_KEY,
    STOPPED_PREFIX,
    StoredHistory,
    founding_ref,
    make_history,
    recall_network,
    select_inventory,
)
from bevel_tui.records.labels import HOME, MANAGED_BY, PART_OF, US
from bevel_tui.records.network_record import CREATED
from bevel_tui.records.objects import MutableObject
from bevel_tui.tasks import gather_all

ref = founding_ref
__all__ = ["LEAVING_KEY", "StoredHistory", "recall_network", "ref", "select_inventory"]


async def read_history(client: ClusterClient, network: str) -> StoredHistory:
    """Return the stored data of a network in one cluster. Raises ApiError."""
    return make_history(*await gather_all(map(client.get, (inventory.ref(network), ref(network)))))


def document(
    past: Past,
    network: str,
    keys: Mapping[str, fingerprints.Fingerprint] | None = None,
    homes: Mapping[str, cluster_identities.Home] | None = None,
) -> MutableObject:
    """Return the ConfigMap for a past. It has no network label, because that label selects the inventories.

    A label for each organization with keys tells diagnosis about them, which reads no values of ConfigMaps. `keys` are
    the fingerprints of the organizations, and `homes` the identities of the clusters.
    """
    data = to_data(past) | cluster_identities.format_homes(homes or {})
    if keys:
        data[fingerprints.KEY] = json.dumps(keys, sort_keys=True)
    created = {f"{CREATED}{name}": "true" for name in sorted(past.created)}
    labels = {MANAGED_BY: US, PART_OF: network, **created}
    return {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": ref(network).name, "namespace": HOME, "labels": labels},
        "data": data,
    }


async def write_config_map(client: ClusterClient, wanted: MutableObject) -> bool:
    """Like `inventory.write`. The labels are replaced, because they name the organizations that have keys."""
    return await inventory.write(client, wanted, replaces_labels=True)


async def keep_inventory(access: ConnectedCluster, network: str, data: Mapping[str, str]) -> None:
    """Store the data of the last inventory in the founding record, if there is one. Raises ApiError."""
    record = await access.client.get(ref(network))
    if record is None or not data:
        return
    facts = {key: text for key, text in record["data"].items() if not key.startswith(STOPPED_PREFIX)}
    record["data"] = facts | {STOPPED_PREFIX + key: text for key, text in {**data, "cluster": access.name}.items()}
    record["metadata"].pop("managedFields", None)
    await access.client.replace(record)


async def forget(client: ClusterClient, network: str) -> bool:
    """Delete the ConfigMap of a network whose data is deleted. Raises ApiError."""
    return await client.delete(ref(network))
