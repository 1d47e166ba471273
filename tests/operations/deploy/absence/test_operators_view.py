"""The README's Fabric network, as seen by carrier's operator, who cannot read the other two clusters."""

import asyncio
from pathlib import Path

import pytest
import yaml

from bevel_tui import api
from bevel_tui.clusters.state import inventory
from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.network.ownership import managed_organizations, seen_by
from bevel_tui.plan.observed.operators import format_operators
from bevel_tui.records.objects import KubeObject
from bevel_tui.views.network_state import evaluate_networks
from bevel_tui.views.snapshots.overview import overview
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import TRADE

pytestmark = pytest.mark.timeout(300)


def get_client(deployed, cluster):
    return deployed.sandbox.runtime.world.sites[f"bevel-{cluster}"].client


def write_kubeconfig(deployed, folder):
    """Return a kubeconfig without east's context, in which north's server refuses connections."""
    config = yaml.safe_load(Path(deployed.options.kubeconfig).read_text())
    contexts = {one["name"]: one for one in config["contexts"]}
    config["clusters"].append({"name": "closed", "cluster": {"server": "https://127.0.0.1:1"}})
    contexts["bevel-north"]["context"]["cluster"] = "closed"
    config |= {"contexts": [contexts["bevel-west"], contexts["bevel-north"]], "current-context": "bevel-west"}
    path = folder / "kubeconfig"
    path.write_text(yaml.safe_dump(config))
    return str(path)


async def stop(deployed, kind, prefix, *clusters):
    for cluster in clusters:
        client = get_client(deployed, cluster)
        for workload in map(KubeObject, await client.list("apps/v1", kind)):
            if workload.name.startswith(prefix):
                await client.patch(workload.ref, {"spec": {"replicas": 0}})
    await asyncio.sleep(20)


async def read_status(deployed, folder):
    """Return the network's state, the top-level state, each organization's state, and the root causes."""
    network = seen_by(deployed.network, ["carrier"])
    snapshot = await api.snapshot([network], kubeconfig=write_kubeconfig(deployed, folder), probe=True)
    diagnosis = diagnose(snapshot)
    table = overview(snapshot, diagnosis)
    rows = [row for cluster in table.clusters for row in cluster.organizations if row.place.organization]
    states = {row.place.organization: row.state for row in rows}
    return evaluate_networks(snapshot, diagnosis)["trade"].name, table.state, states, diagnosis.roots


@with_deployed_copy(TRADE)
async def test_another_operators_peer_is_missed_although_the_others_can_endorse(deployed, tmp_path):
    await asyncio.sleep(45)  # a peer that has just joined gets a minute to be discovered
    await stop(deployed, "StatefulSet", "fabric-peernode", "north")
    *states, (root,) = await read_status(deployed, tmp_path)
    assert states == ["degraded", "failed", {"carrier": "ok", "maker": "external", "bank": "failed"}]
    assert root.remedy == "Ask the operator of bank to check that bank/peer0 is running and reachable."

    await stop(deployed, "StatefulSet", "fabric-orderernode", "north")
    *_, roots = await read_status(deployed, tmp_path)
    assert [(one.code, one.remedy) for one in roots] == [("LEDGER-REQUESTS", root.remedy)]


@with_deployed_copy(TRADE)
async def test_a_preset_file_selects_the_organizations_that_the_clusters_record_as_ours(deployed, tmp_path):
    network = deployed.network
    kubeconfig = write_kubeconfig(deployed, tmp_path)
    everyone = ("maker", "carrier", "bank")
    assert managed_organizations(await api.read_deployed(network, kubeconfig=kubeconfig)) == everyone

    for organization in network.organizations:
        operators = format_operators(network, organization.cluster, {organization.name: {organization.name}})
        await get_client(deployed, organization.cluster).patch(inventory.ref("trade"), {"data": operators})
    assert managed_organizations(await api.read_deployed(network, kubeconfig=kubeconfig)) == ("carrier",)
    assert managed_organizations(await api.read_deployed(network, kubeconfig=deployed.options.kubeconfig)) == everyone
