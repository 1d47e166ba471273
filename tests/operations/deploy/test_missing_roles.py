"""A user without rights gets what the cluster's owner has to apply."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import load
from bevel_tui.operations.deploy.inspection.missing_roles import find_missing_roles
from bevel_tui.sandbox.apiserver import SimulatedCluster, write_kubeconfig

TINY = Path(__file__).parents[2] / "faults" / "tiny.yaml"


@pytest.mark.sandbox
async def test_applied_roles_give_all_missing_rights(tmp_path: Path) -> None:
    network = load(str(TINY))
    context = network.clusters[0].context
    async with SimulatedCluster(context) as cluster:
        user_file = write_kubeconfig([cluster.entry_for(cluster.add_user("joe"))], tmp_path / "joe")
        owner_file = write_kubeconfig([cluster], tmp_path / "owner")
        options = RunOptions(kubeconfig=str(user_file), journal=False)
        (stream,) = (await find_missing_roles(network, options)).values()
        assert "escalate" not in stream
        objects = list(yaml.safe_load_all(stream))
        kinds = list(dict.fromkeys(obj["kind"] for obj in objects))
        assert kinds == ["Namespace", "Role", "RoleBinding"]
        async with await KubeClient.connect(context, str(owner_file)) as owner:
            for obj in objects:
                await owner.apply({**obj, "rules": obj["rules"][1:]} if "rules" in obj else obj, manager="kubectl")
            # these roles replace the incomplete ones
            for obj in yaml.safe_load_all((await find_missing_roles(network, options))[network.clusters[0].name]):
                await owner.apply(obj, manager="kubectl")
        assert await find_missing_roles(network, options) == {}
        assert await find_missing_roles(network, RunOptions(kubeconfig=str(owner_file), journal=False)) == {}


@pytest.mark.sandbox
async def test_roles_say_that_a_gateway_needs_more(tmp_path: Path) -> None:
    network = load("fabric-one-cluster")
    async with SimulatedCluster(network.clusters[0].context) as cluster:
        user_file = write_kubeconfig([cluster.entry_for(cluster.add_user("joe"))], tmp_path / "joe")
        (stream,) = (await find_missing_roles(network, RunOptions(kubeconfig=str(user_file), journal=False))).values()
    assert "escalate" in stream and "bind" in stream and "existing_gateway" in stream
    verbs = {verb for obj in yaml.safe_load_all(stream) for rule in obj.get("rules", ()) for verb in rule["verbs"]}
    assert "create" in verbs and verbs.isdisjoint({"escalate", "bind", "*"})
