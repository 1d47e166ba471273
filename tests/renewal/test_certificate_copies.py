"""Replacing the copies of a renewed certificate, including those in objects that a GitOps controller manages."""

from __future__ import annotations

from typing import Any

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.plan.observed.installed_values import FLUX_NAME
from bevel_tui.renewal.certificate_copies import replace_copies
from bevel_tui.sandbox.ledger_certificates import self_signed


class FakeClient:
    def __init__(self, *objects: Any) -> None:
        self.objects, self.changes = objects, {}

    async def list(self, *_: Any, **__: Any) -> Any:
        return self.objects

    async def patch(self, ref: Any, change: Any) -> Any:
        self.changes[ref.name] = change["data"]
        return {}


async def test_all_copies_are_replaced_and_those_managed_by_flux_are_reported() -> None:
    (old, _), (new, _) = self_signed("ca"), self_signed("ca")
    meta = {"namespace": "mill-net"}
    own = {"metadata": {**meta, "name": "own"}, "data": {"ca": old.decode()}}
    flux = {"metadata": {**meta, "name": "flux", "labels": {FLUX_NAME: "peer0"}}, "data": {"ca": old.decode()}}
    without_copy = {"metadata": {**meta, "name": "other", "labels": {FLUX_NAME: "peer0"}}, "data": {"ca": "text"}}
    client = FakeClient(own, flux, without_copy)
    cluster = ConnectedCluster("east", "east", None, client)  # type: ignore[arg-type]
    managed_by_flux = await replace_copies(cluster, "mill-net", ["ConfigMap"], old, new)
    assert managed_by_flux == ("ConfigMap mill-net/flux",)
    assert client.changes == {"own": {"ca": new.decode()}, "flux": {"ca": new.decode()}}
