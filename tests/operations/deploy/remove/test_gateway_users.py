"""Which objects of others keep a gateway from being removed."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.clusters.connect_clusters import connect_client
from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.observe import evaluate
from bevel_tui.plan.decide.gateways.gateway_users import list_foreign_routes
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.records.steps import ReleaseStep
from bevel_tui.sandbox.process import ClusterSpec, serve


def make_ingress(name: str, ingress_class: str, annotations: dict[str, str]) -> dict[str, Any]:
    backend = {"service": {"name": "shop", "port": {"number": 80}}}
    return {
        "apiVersion": "networking.k8s.io/v1",
        "kind": "Ingress",
        "metadata": {"name": name, "namespace": "default", "annotations": annotations},
        "spec": {"defaultBackend": backend, **({"ingressClassName": ingress_class} if ingress_class else {})},
    }


@pytest.mark.sandbox
async def test_only_foreign_ingresses_of_its_class_keep_haproxy(tmp_path: Path) -> None:
    network = api.load("fabric-two-clusters")
    steps = [step for step in api.plan(network).steps if step.cluster == network.clusters[0].name]
    releases = [step for step in steps if isinstance(step, ReleaseStep)]
    gateway = [step for step in releases if step.origin == "gateways"]
    own = next(step for step in releases if step.origin == "ledger")
    own_marks = {"meta.helm.sh/release-name": own.release, "meta.helm.sh/release-namespace": str(own.namespace)}
    async with serve([ClusterSpec("east")], state_dir=tmp_path) as running:
        client = await connect_client("east", str(running.kubeconfig))
        try:
            await client.create(make_ingress("by-annotation", "", {"kubernetes.io/ingress.class": "haproxy"}))
            await client.create(make_ingress("by-field", "haproxy", {}))
            await client.create(make_ingress("of-the-ledger", "haproxy", own_marks))
            await client.create(make_ingress("of-another-gateway", "nginx", {}))
            clusters = {gateway[0].cluster: ConnectedCluster("east", "east", None, client)}
            routes = await evaluate(
                lambda now: list_foreign_routes(now, gateway, steps, ()), ObservedState(""), clusters
            )
            assert routes == ("Ingress default/by-annotation", "Ingress default/by-field")
            assert not await evaluate(
                lambda now: list_foreign_routes(now, gateway, steps, {"default"}), ObservedState(""), clusters
            )
        finally:
            await client.close()
