"""The objects that tell Prometheus about a network's nodes come and go without a restart of the nodes."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import parse
from bevel_tui.records.events import RunFinished
from bevel_tui.records.steps import ObjectRef
from tests.deployed import DeployedNetwork, with_deployed_copy
from tests.sandbox.manifests import operator_kind

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(200)]

NAMESPACE = "supplychain-bes"
MONITORING = "monitoring: {labels: {release: prometheus}}\n"
OPERATOR = "monitoring.coreos.com/v1"
MONITOR = ObjectRef(OPERATOR, "ServiceMonitor", "ledger-monitoring", NAMESPACE)
RULE = ObjectRef(OPERATOR, "PrometheusRule", "ledger-monitoring", NAMESPACE)
PRESET = Path(__file__).parents[2] / "presets" / "besu-one-cluster.yaml"


async def deploy(text: str, options: RunOptions) -> None:
    last: Any = [event async for event in api.deploy(parse(text), replace(options, check=False))][-1]
    assert isinstance(last, RunFinished) and last.exit_code == 0, last


async def add_monitoring(client: KubeClient, options: RunOptions) -> None:
    await client.create(operator_kind("servicemonitors", "ServiceMonitor"))
    await client.create(operator_kind("prometheusrules", "PrometheusRule"))
    await deploy(PRESET.read_text() + MONITORING, options)


@with_deployed_copy("besu-one-cluster")
async def test_monitoring_is_added_and_removed_without_a_restart(deployed: DeployedNetwork) -> None:
    async with await KubeClient.connect("bevel-east", deployed.options.kubeconfig) as client:
        await add_monitoring(client, deployed.options)
        upgraded = ObjectRef("v1", "Secret", "sh.helm.release.v1.validator-1.v2", NAMESPACE)
        assert await client.get(upgraded) is None, "a node was restarted for its metrics"
        monitor = await client.get(MONITOR)
        assert monitor and monitor["metadata"]["labels"]["release"] == "prometheus"
        assert await client.get(RULE)

        await deploy(PRESET.read_text(), deployed.options)
        assert await client.get(MONITOR) is None
        assert await client.get(ObjectRef("v1", "Service", "validator-1-metrics", NAMESPACE)) is None
