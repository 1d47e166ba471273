"""A request that is forbidden hides only what it would have shown."""

from types import SimpleNamespace

import pytest

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.clusters.nodes.health_evidence import read_cluster

BOTH = ("alpha", "beta")


@pytest.mark.parametrize(
    ("forbidden", "covered", "known"),
    [
        ([], BOTH, {"Pod": BOTH, "Job": BOTH}),
        (["Pod/beta", "Job/beta"], ("alpha",), {"Pod": ("alpha",), "Job": ("alpha",)}),
        (["Job/beta"], BOTH, {"Pod": BOTH}),
        (["Pod/alpha", "Pod/beta"], BOTH, {"Job": BOTH}),
    ],
)
async def test_snapshot_only_claims_to_know_what_was_listed(forbidden, covered, known):
    async def list_objects(_version, kind, namespace):
        if f"{kind}/{namespace}" in forbidden:
            raise ApiError(403, "Forbidden", "forbidden")
        return [{"metadata": {"name": "node", "namespace": namespace}}]

    access = ConnectedCluster("east", "east", None, SimpleNamespace(list=list_objects))
    cluster = await read_cluster(access, BOTH, ("Pod", "Job"))
    assert cluster.namespaces == covered
    assert {kind: tuple(obj.namespace for obj in cluster.of(kind)) for kind in cluster.objects} == known
