"""Checks of the fault catalogue, and of how soon a running watch reports each fault.

`tests/remedies` also injects the faults, so the timed playbacks only run with `--all`.
"""

from __future__ import annotations

import asyncio
from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.diagnosis.rules.cluster_rules import count_ready_addresses
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.sandbox.faults.catalogue import FAULTS
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.text.display.state_labels import CAUSE
from tests.marks import repeated
from tests.sandbox.fault_injection import (
    CLUSTERS,
    GROUPS,
    OBJECT_FAULTS,
    inject_cluster_faults,
    inject_object_faults,
)
from tests.views.situation.marks import build_snapshot_board, list_marks
from tests.virtual_clock import in_virtual_time, run_in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(250)]


def test_each_fault_has_a_code_in_the_catalogue() -> None:
    from bevel_tui.diagnosis.catalogue import BY_CODE

    assert len(FAULTS) >= 80
    assert {fault.code for fault in FAULTS} <= set(BY_CODE)
    assert len({fault.name for fault in FAULTS}) == len(FAULTS)
    assert sorted(f.name for group in GROUPS for f in group) == sorted(f.name for f in OBJECT_FAULTS)
    assert all(fault.effect or fault.script or fault.scope in {"hop", "link"} for fault in FAULTS)


@pytest.mark.repeated
@pytest.mark.parametrize("group", range(len(GROUPS)))
def test_faults_of_objects(tmp_path: Path, group: int) -> None:
    run_in_virtual_time(inject_object_faults(tmp_path, GROUPS[group]))


@pytest.mark.repeated
def test_faults_of_whole_clusters(tmp_path: Path) -> None:
    run_in_virtual_time(inject_cluster_faults(tmp_path, CLUSTERS))


def has_ready_services(cluster: ClusterSnapshot) -> bool:
    services = [service["metadata"] for service in cluster.of("Service") if service["spec"].get("selector")]
    return bool(services) and all(count_ready_addresses(cluster, meta["namespace"], meta["name"]) for meta in services)


@pytest.mark.parametrize(
    ("fault", "code"),
    [
        repeated("record-missing", "DNS-RECORD"),
        repeated("record-wrong", "DNS-WRONG"),
        repeated("external-dns-missing", "DNS-NOEXT"),
    ],
)
@in_virtual_time
async def test_faults_of_names(tmp_path: Path, fault: str, code: str) -> None:
    """A deployment stops at its gate of names; whoever looks then is told the record, once for the domain."""
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.stop_pause_retry import Cancellation

    network = api.load("fabric-one-cluster")
    (cluster,) = network.clusters
    specs = [ClusterSpec(cluster.context)]
    domains = [cluster.domain] if cluster.domain else []
    async with serve(specs, speed=40, state_dir=tmp_path / "s", domains=domains, faults=[fault]) as running:
        cancel = Cancellation()
        options = RunOptions(kubeconfig=str(running.kubeconfig), journal=False)
        async for event in api.deploy(network, options, cancel=cancel):
            if event.type == "dns-waiting":
                cancel.request()
        # the CAs may still be starting, and a check that fails then would count at the later time
        async with asyncio.timeout(60), api.watch([network], kubeconfig=str(running.kubeconfig)) as watching:
            async for watched in watching.snapshots():
                if has_ready_services(watched.clusters[0]):
                    break
        snapshot = await api.snapshot([network], kubeconfig=str(running.kubeconfig), probe=True)
        # a controller that is installed late is no fault yet
        later = tuple(replace(one, now=one.now + 120.0) for one in snapshot.clusters)
        snapshot = replace(snapshot, clusters=later)
        assert list_marks(build_snapshot_board(snapshot), [CAUSE]) == [f"{cluster.name} DNS"]
        diagnosis = api.diagnose(snapshot)
        errors = [f for f in diagnosis.roots if f.severity == "error"]
        if code == "DNS-NOEXT":
            assert [(f.code, f.kind) for f in errors] == [(code, "Service")], diagnosis.findings
            assert f"*.{cluster.domain}." in errors[0].evidence[0]
            return
        assert [(f.code, f.kind, f.name) for f in errors] == [(code, "Domain", cluster.domain)], diagnosis.findings
        assert "127.101.1.1" in errors[0].remedy + " ".join(errors[0].evidence)
