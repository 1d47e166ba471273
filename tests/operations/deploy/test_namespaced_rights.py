"""A team that has only the roles that `doctor --roles` prints can run a network, without any cluster-wide right."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml

from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.sandbox.apiserver import write_kubeconfig
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.cli.virtual_commands import run_command
from tests.deployed import SPEED
from tests.virtual_clock import in_virtual_time

TINY = Path(__file__).parents[2] / "faults" / "tiny.yaml"
CONTEXT = "bevel-east"
#: lets the team read the ConfigMap that describes the simulation
SIMULATION_READER = """
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: simulation, namespace: kube-system}
rules: [{apiGroups: [""], resources: [configmaps], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: simulation, namespace: kube-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: simulation}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: team}]
"""


@pytest.mark.sandbox
@in_virtual_time
async def test_the_printed_roles_suffice_to_deploy_and_purge(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    async with (
        serve([ClusterSpec(CONTEXT)], speed=SPEED, state_dir=tmp_path / "state") as sandbox,
        await KubeClient.connect(CONTEXT, str(sandbox.kubeconfig)) as owner,
    ):
        cluster = sandbox.clusters[CONTEXT]
        kubeconfig = write_kubeconfig([cluster.entry_for(cluster.add_user("team"))], tmp_path / "team")
        monkeypatch.setenv("KUBECONFIG", str(kubeconfig))

        roles = list(yaml.safe_load_all(await run_command(f"bevel-tui doctor {TINY} --roles east")))
        assert {manifest["kind"] for manifest in roles} == {"Namespace", "Role", "RoleBinding"}
        for manifest in (*roles, *yaml.safe_load_all(SIMULATION_READER)):
            await owner.create(manifest)

        await run_command(f"bevel-tui deploy {TINY} --yes")
        assert await owner.list("v1", "PersistentVolumeClaim", "alpha-bes")

        await run_command(f"bevel-tui destroy {TINY} --yes --purge-data")
        assert not await owner.list("apps/v1", "StatefulSet", "alpha-bes")
        assert not await owner.list("v1", "PersistentVolumeClaim", "alpha-bes")
