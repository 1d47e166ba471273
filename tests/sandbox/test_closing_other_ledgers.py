"""Substrate as earlier versions deployed it: the checks report what is open, and what a closing cannot change."""

from __future__ import annotations

from pathlib import Path
from typing import Any

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network.model import Network
from bevel_tui.records.events import CheckDone, RunFinished
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.platforms.networks import build_network
from tests.sandbox.cluster_settings import CLUSTERS
from tests.virtual_clock import in_virtual_time


def make_network(name: str, gateway: str, *roles: dict[str, int], **fields: Any) -> Network:
    members = [{"name": f"org{index}", "cluster": "east", name: each, **fields} for index, each in enumerate(roles)]
    return build_network({"type": name}, gateway, members, clusters=CLUSTERS, access="public")


async def deploy(wanted: Network, kubeconfig: Path, *, close: bool = False) -> set[str | None]:
    """The codes of the warnings about exposure of a deployment that succeeds."""
    options = RunOptions(kubeconfig=str(kubeconfig), journal=False, vantage="here", close=close)
    events = [event async for event in api.deploy(wanted, options)]
    assert isinstance(events[-1], RunFinished) and events[-1].exit_code == 0, events[-1]
    results = [event.result for event in events if isinstance(event, CheckDone)]
    return {result.code for result in results if result.category == "exposure" and result.status == "warning"}


@in_virtual_time
async def test_closed_substrate_still_reports_its_sudo_phrase(tmp_path: Path) -> None:
    roles = {"validators": 1, "members": 1}
    async with serve([ClusterSpec("east")], speed=20, state_dir=tmp_path) as running:
        codes = await deploy(make_network("substrate", "none", roles, exposure="open"), running.kubeconfig)
        assert codes == {"exposure-plain-password", "exposure-secrets-token"}
        codes = await deploy(make_network("substrate", "none", roles), running.kubeconfig, close=True)
        assert codes == {"exposure-plain-password"}
