"""Builds and deploys a Besu network with one validator, and lists its running pods."""

from __future__ import annotations

from typing import Any

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.records.events import RunFinished
from tests.deployed import HELM_PROCESSES
from tests.platforms.networks import build_network


def make_network(**fields: Any) -> Network:
    organization = {"name": "one", "cluster": "east", "besu": {"validators": 1, "members": 0}}
    clusters = [{"name": "east", "context": "east", **fields.pop("cluster", {})}]
    return build_network({"type": "besu"}, "none", [organization], clusters=clusters, **fields)


async def deploy(wanted: Network, kubeconfig: str) -> RunFinished:
    options = RunOptions(kubeconfig=kubeconfig, journal=False, vantage="here", helm_processes=HELM_PROCESSES)
    finished = [event async for event in api.deploy(wanted, options)][-1]
    assert isinstance(finished, RunFinished)
    return finished


async def list_running_pods(client: KubeClient) -> set[str]:
    pods = await client.list("v1", "Pod", "one-bes")
    return {pod["metadata"]["uid"] for pod in pods if pod["status"]["phase"] == "Running"}
