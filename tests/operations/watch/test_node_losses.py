"""What a running network would lose with a Kubernetes node or a restart, on simulated clusters."""

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.diagnosis.health.node_losses import list_node_losses
from bevel_tui.diagnosis.health.stop_states import Restart, evaluate_restart
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.operations.simulated_runs import make_options
from tests.plan.planned_pods import make_network

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]


async def test_four_validators_on_three_nodes_risk_the_ledger(tmp_path):
    organizations = [{"name": "one", "cluster": "east", "namespace": "one", "besu": {"validators": 4, "members": 0}}]
    network = make_network("besu", gateway={"type": "none"}, organizations=organizations)
    async with serve([ClusterSpec("east")], speed=50, state_dir=tmp_path) as running:
        kubeconfig = str(running.kubeconfig)
        options = make_options(running)
        assert [event async for event in api.deploy(network, options)][-1].exit_code == 0

        async with api.watch([network], kubeconfig=kubeconfig) as watching, asyncio.timeout(60):

            def evaluate(number):
                return evaluate_restart(watching.now(), "east", "one", pod=f"besu-node-validator-{number}-0")

            while not (losses := list_node_losses(watching.now(), watching.now().networks[0])):
                await asyncio.sleep(0.2)
            assert [[service.name for service in loss.services] for loss in losses] == [["the ledger"]]
            assert evaluate(1) == Restart()

            async with await KubeClient.connect("east", kubeconfig) as client:
                stateful_set = ObjectRef("apps/v1", "StatefulSet", "besu-node-validator-4", "one")
                await client.patch(stateful_set, {"spec": {"replicas": 0}})
            while not evaluate(1).objection:
                await asyncio.sleep(0.2)
            assert "one/validator-4 is down" in evaluate(1).objection
            assert evaluate(4) == Restart()
