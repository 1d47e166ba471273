"""Restrictions that an operator made with kubectl or Helm are announced before a run drops them."""

import pytest

from bevel_tui import api
from bevel_tui.api.previews import preview_removal
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.platforms.networks import build_network

pytestmark = pytest.mark.sandbox
POLICY = ObjectRef("networking.k8s.io/v1", "NetworkPolicy", "ledger-policies", "one-bes")
ROUTE = ObjectRef("networking.k8s.io/v1", "Ingress", "validator-1-rpc", "one-bes")


def list_warnings(effects):
    warnings = [effect for effect in effects if effect.kind == "warning"]
    return {(effect.code, place.rpartition("/")[2]) for effect in warnings for place in effect.objects}


async def test_a_stop_and_a_repair_name_the_restrictions_that_they_drop(tmp_path):
    organization = {"name": "one", "cluster": "east", "besu": {"validators": 1, "members": 0}}
    clusters = [{"name": "east", "context": "east", "domain": "east.example.test"}]
    wanted = build_network({"type": "besu"}, "haproxy", [organization], clusters=clusters, dns={"mode": "skip"})
    async with (
        serve([ClusterSpec("east")], speed=50, state_dir=tmp_path, domains=["east.example.test"]) as running,
        await KubeClient.connect("east", str(running.kubeconfig)) as client,
    ):
        options = RunOptions(kubeconfig=str(running.kubeconfig), journal=False, check=False)
        events = [event async for event in api.deploy(wanted, options)]
        assert events[-1].exit_code == 0, events[-1]
        release = KubeObject(await client.get(ROUTE)).annotations["meta.helm.sh/release-name"]

        client.manager = "kubectl-patch"
        await client.patch(POLICY, {"spec": {"ingress": None}})
        await client.delete(ROUTE)
        shown = (await preview_removal(wanted, options)).shown
        assert list_warnings(shown.effects) == {("value-overwritten", POLICY.name), ("value-overwritten", ROUTE.name)}

        await client.delete(ObjectRef("v1", "Secret", f"sh.helm.release.v1.{release}.v1", "one-bes"))
        assert ("access-widens", ROUTE.name) in list_warnings((await api.preview(wanted, options)).effects)
