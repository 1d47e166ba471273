"""A real Prometheus finds the nodes of a simulated network, is silent while it is healthy, and tells a stopped validator.

Debian's Prometheus cannot read an API server. So a server on loopback tells it the endpoints of all Services, with the
labels that it would give them, and passes each request on to the simulated pod that it is for.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import re
from collections.abc import AsyncIterator, Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import aiohttp
import pytest
from aiohttp import web

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.load import parse
from bevel_tui.records.events import RunFinished
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledgers.ethereum.services import answer_metrics
from bevel_tui.sandbox.process import ClusterSpec, RunningSandbox, serve
from bevel_tui.sandbox.workloads.service_backends import find_pod_component
from bevel_tui.sandbox.workloads.services import selected_pods
from tests.deployed import DeployedNetwork, with_deployed_copy
from tests.sandbox.manifests import operator_kind
from tests.tools.gateway_programs import find_free_ports, run_server
from tests.tools.prometheus import find, needs_prometheus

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


def describe_endpoints(site: Any) -> list[dict[str, Any]]:
    """The targets of all Services, with the labels of Prometheus' service discovery for Kubernetes."""
    targets = []
    for service in site.view.all("Service"):
        prefix = "__meta_kubernetes_service_"
        labels = {
            f"{prefix}{kind}_{re.sub('[^a-zA-Z0-9_]', '_', name)}": value
            for kind in ("label", "annotation")
            for name, value in (service["metadata"].get(f"{kind}s") or {}).items()
        }
        for pod in selected_pods(site.view, service):
            address = (pod.get("status") or {}).get("podIP")
            if address:
                port = service["spec"]["ports"][0]["port"]
                targets.append({"targets": [f"{address}:{port}"], "labels": labels})
    return targets


@contextlib.asynccontextmanager
async def pods_on_loopback(sandbox: RunningSandbox, context: str) -> AsyncIterator[int]:
    """Serve the list of endpoints at ``/endpoints``, and the pods at ``/<address of the pod>:<port>/<path>``."""
    world = sandbox.runtime.world  # type: ignore[attr-defined]
    site = world.sites[context]

    async def list_endpoints(request: web.Request) -> web.Response:
        return web.json_response(describe_endpoints(site))

    async def answer(request: web.Request) -> web.Response:
        address, _, port = request.match_info["target"].partition(":")
        pods = [pod for pod in site.view.all("Pod") if (pod.get("status") or {}).get("podIP") == address]
        component = find_pod_component(world, site, pods[0], int(port)) if pods else None
        if component is None:
            return web.Response(status=503)
        reply = answer_metrics(world, component, "GET", f"/{request.match_info['path']}", b"")
        return web.Response(status=reply.status, body=reply.body)

    app = web.Application()
    app.router.add_get("/endpoints", list_endpoints)
    app.router.add_get("/{target}/{path:.*}", answer)
    runner = web.AppRunner(app, access_log=None)
    await runner.setup()
    await web.TCPSite(runner, "127.0.0.1", 0).start()
    try:
        yield runner.addresses[0][1]
    finally:
        await runner.cleanup()


def configure(folder: Path, pods: int) -> None:
    """Write Prometheus' configuration: the job ``kubernetes-service-endpoints`` of the community's Helm chart."""
    annotation = "__meta_kubernetes_service_annotation_prometheus_io_"
    job = {
        "job_name": "kubernetes-service-endpoints",
        "http_sd_configs": [{"url": f"http://127.0.0.1:{pods}/endpoints", "refresh_interval": "500ms"}],
        "relabel_configs": [
            {"source_labels": [f"{annotation}scrape"], "action": "keep", "regex": "true"},
            {"source_labels": [f"{annotation}path"], "target_label": "__metrics_path__", "regex": "(.+)"},
            {
                "source_labels": ["__address__", f"{annotation}port"],
                "target_label": "__address__",
                "regex": r"([^:]+)(?::\d+)?;(\d+)",
                "replacement": "$1:$2",
            },
            {"action": "labelmap", "regex": "__meta_kubernetes_service_label_(.+)"},
            # not in that chart: the way to a simulated pod
            {"source_labels": ["__address__"], "target_label": "instance"},
            {"source_labels": ["__address__", "__metrics_path__"], "separator": "", "regex": "(.+)",
             "target_label": "__metrics_path__", "replacement": "/$1"},
            {"target_label": "__address__", "replacement": f"127.0.0.1:{pods}"},
        ],
    }  # fmt: skip
    times = {"scrape_interval": "1s", "scrape_timeout": "1s", "evaluation_interval": "500ms"}
    settings = {"global": times, "rule_files": ["rules.json"], "scrape_configs": [job]}
    (folder / "prometheus.yml").write_text(json.dumps(settings))


def hasten(groups: list[Any]) -> str:
    """The rules with seconds instead of minutes, because the simulated network is quick, too."""
    for group in groups:
        for rule in group["rules"]:
            rule["for"] = "5s"
            rule["expr"] = re.sub(r"offset (5m|300s)", "offset 5s", rule["expr"])
    return json.dumps({"groups": groups})


async def ask(port: int, path: str) -> Mapping[str, Any]:
    """Prometheus' answer, as soon as it has read its database."""
    async with aiohttp.ClientSession() as session:
        while True:
            async with session.get(f"http://127.0.0.1:{port}/api/v1/{path}") as reply:
                if reply.status != 503:
                    return dict((await reply.json())["data"])
            await asyncio.sleep(0.1)


async def find_alerts(port: int) -> set[tuple[str, str]]:
    """Names and nodes of the alerts that fire."""
    labels = [alert["labels"] for alert in (await ask(port, "alerts"))["alerts"] if alert["state"] == "firing"]
    return {(label["alertname"], label.get("bevel_node", "")) for label in labels}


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


@pytest.mark.repeated
@needs_prometheus
async def test_stopped_validator_raises_its_alerts(tmp_path: Path) -> None:
    context = "bevel-east"
    async with contextlib.AsyncExitStack() as stack:
        sandbox = await stack.enter_async_context(serve([ClusterSpec(context)], speed=50, state_dir=tmp_path / "state"))
        client = await stack.enter_async_context(await KubeClient.connect(context, str(sandbox.kubeconfig)))
        await add_monitoring(client, RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False))
        rule = await client.get(RULE)
        (tmp_path / "rules.json").write_text(hasten(rule["spec"]["groups"]))
        (port,) = find_free_ports(1)
        command = [
            str(find("prometheus")), "--config.file=prometheus.yml", f"--web.listen-address=127.0.0.1:{port}",
            f"--storage.tsdb.path={tmp_path / 'data'}",
        ]  # fmt: skip
        async with pods_on_loopback(sandbox, context) as pods:
            configure(tmp_path, pods)
            async with run_server(command, port, cwd=tmp_path):
                # long enough for a look at the heights of five seconds ago
                while len((await ask(port, "query?query=ethereum_blockchain_height%20offset%207s"))["result"]) < 5:
                    await asyncio.sleep(0.3)
                assert await find_alerts(port) == set()

                stopped = ObjectRef("apps/v1", "StatefulSet", "besu-node-validator-2", NAMESPACE)
                await client.patch(stopped, {"spec": {"replicas": 0}})
                while len(firing := await find_alerts(port)) < 2:
                    await asyncio.sleep(0.3)
                assert firing == {("LedgerQuorumAtRisk", ""), ("LedgerNodeDown", "validator-2")}
