"""Inventory and recorded state of a network in its clusters, as a deployment writes them."""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import Any

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.clusters.labels import HOME
from bevel_tui.clusters.state import cluster_identities, inventory, recorded_state
from bevel_tui.clusters.state.removal_order import cluster_of
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.deploy.run.run_lifecycle import Run
from bevel_tui.kube.client import ApiError
from bevel_tui.records.errors import BevelError, Code


def records_id(cluster: str) -> str:
    """Return the id under which the network's records in a cluster stand among the steps of an irreversible change."""
    return f"{cluster}/records"


def list_home_clusters(run: Run) -> set[str]:
    """Return the clusters that keep the network's records after a complete run. A leaving one may still have a step."""
    return {cluster_of(step) for step in run.plan.steps} & {cluster.name for cluster in run.network.clusters}


async def find_outdated_records(run: Run, ctx: RunContext) -> dict[str, list[dict[str, Any]]]:
    """Return the ConfigMaps that must be written, by cluster. Raises BevelError.

    While steps of an earlier plan are being removed, the inventory also contains the previous Network, which an
    interrupted run needs to continue the removal.
    """
    from bevel_tui.network.save import dump_record

    name, history = run.plan.network_name, run.history
    used_names = {cluster.name for cluster in run.network.clusters}
    recorded_uids = recorded_state.recall_uids(history.config_maps)
    history.cluster_uids = {cluster: uid for cluster, uid in recorded_uids.items() if cluster in used_names}
    history.cluster_uids |= await cluster_identities.read_uids(ctx.clusters)
    records_by_cluster: dict[str, list[dict[str, Any]]] = {}
    for cluster, access in ctx.clusters.items():
        new_inventory = _make_inventory(run, cluster, ctx.checks.pending_mark)
        if ctx.schedule.removals and history.former_state is not None:
            new_inventory["data"][recorded_state.LEAVING_KEY] = dump_record(history.former_state.applied)
        new_records = {inventory.ref(name): new_inventory}
        if history.new_state is not None:
            new_records[recorded_state.ref(name)] = recorded_state.document(
                history.new_state, name, history.fingerprints, history.cluster_uids
            )
        for ref, new_record in new_records.items():
            try:
                stored_record = await access.client.get(ref)
            except ApiError as error:
                raise cluster_error(access.client, error) from None
            if not inventory.is_current(stored_record, new_record["data"]):
                records_by_cluster.setdefault(cluster, []).append(new_record)
    return records_by_cluster


def are_facts_outdated(run: Run, outdated: dict[str, list[dict[str, Any]]]) -> bool:
    """Whether later decisions depend on the records that `find_outdated_records` returned.

    An inventory that only has another version or other settings can wait for the next change.
    """
    has_founding = any(
        inventory.NETWORK_KEY not in record["data"] for records in outdated.values() for record in records
    )
    return has_founding or not all(stored.inventory for stored in run.history.config_maps.values())


async def refuse_changed_records(run: Run, names: Iterable[str]) -> None:
    """Check under the Leases of these clusters that the run has planned with their present records. Raises BevelError."""
    planned = {name: run.clusters[name] for name in names if name in run.history.config_maps}
    for name, stored in (await recorded_state.read(run.plan.network_name, planned)).items():
        if stored.founding != run.history.config_maps[name].founding:
            raise BevelError(
                Code.LEASE_HELD,
                f"Another run has changed network {run.plan.network_name} since this run read cluster {name}.",
                remedy="Run the same command again.",
            )


def _make_inventory(run: Run, cluster: str, pending_mark: str | None = None) -> dict[str, Any]:
    from bevel_tui.network.save import dump_record

    document = inventory.document(
        run.plan.network_name, dump_record(run.network), run.plan.id, cluster, owed=pending_mark
    )
    if run.history.cluster_uids:
        document["data"][cluster_identities.KEY] = json.dumps(run.history.cluster_uids, sort_keys=True)
    return document


async def write_records(access: Access, records: list[dict[str, Any]]) -> None:
    """Write the records of `find_outdated_records` to one cluster. Raises BevelError."""
    try:
        for record in records:
            if inventory.NETWORK_KEY in record["data"]:
                await inventory.write(access.client, record)
            else:
                await recorded_state.write_config_map(access.client, record)
    except ApiError as error:
        raise cluster_error(access.client, error) from None


async def write_final_inventory(run: Run, access: Access) -> None:
    """Write the inventory without the removed objects. Delete it if the network has no more steps in the cluster.

    Raises BevelError.
    """
    name = run.plan.network_name
    try:
        if access.name not in list_home_clusters(run):
            await inventory.remove(access.client, name)
            with run.history.permit.use(records_id(access.name), access.context, HOME):
                await recorded_state.forget(access.client, name)
            return
        await inventory.write(access.client, _make_inventory(run, access.name))
    except ApiError as error:
        raise cluster_error(access.client, error) from None
