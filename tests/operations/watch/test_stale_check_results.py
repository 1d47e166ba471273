"""A failed check does not count if a deployment has run since, or if its pod has become ready."""

from __future__ import annotations

import asyncio

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.operations.watch.check_result_store import CheckResultStore
from bevel_tui.records.checks import CheckResult, CheckStatus
from bevel_tui.records.snapshot import LedgerMetrics, Snapshot
from bevel_tui.records.steps import ObjectRef
from tests.diagnosis import broken_networks
from tests.virtual_clock import run_in_virtual_time


def result(status: CheckStatus, host: str = "a.example.test") -> CheckResult:
    return CheckResult(
        id="tcp-connect", category="connection", cluster="east", target=host, status=status, summary="refused",
        evidence=("errno 111",), remedy="Open it.", command="nc -z a 443",
    )  # fmt: skip


def test_failures_count_only_when_they_were_asked_after_the_work() -> None:
    moment = 0.0
    answers = CheckResultStore(lambda: moment)

    def asked(at: float, status: CheckStatus = "failed") -> None:
        nonlocal moment
        moment = at
        answers.put("net", "east", answers.begin(), (result(status),))

    def statuses() -> list[str]:
        return [found.status for found in answers.all(Snapshot(0.0))]

    asked(1.0)
    assert statuses() == ["failed"]
    answers.put("other", "east", answers.begin(), (result("warning"),))
    moment = 2.0
    answers.record_deployment("net")  # what was asked before says nothing now; another network's is not touched
    assert statuses() == ["skipped", "warning"]
    void = answers.all(Snapshot(0.0))[0]
    assert "in progress" in void.summary
    assert void.evidence == ("refused", "errno 111")  # nothing that was seen is hidden
    assert (void.remedy, void.command) == (None, None)
    asked(3.0, "ok")
    answers.record_deployment("net")
    assert statuses()[0] == "ok"
    began = answers.begin()
    moment = 4.0
    answers.record_deployment("net")  # the last sign of work; the round had begun before it
    moment = 5.0
    answers.put("net", "east", began, (result("failed"),))
    assert statuses()[0] == "skipped"
    asked(6.0)
    assert statuses()[0] == "failed"


def test_a_missing_peer_counts_only_if_it_was_seen_after_the_deployment() -> None:
    moment = 1.0
    store = CheckResultStore(lambda: moment)
    nodes = [LedgerMetrics("east", "bank", f"validator-{peers}", height=7, peers=peers) for peers in (0, 2)]

    def list_figures() -> list[tuple[int | None, int | None]]:
        return [(one.height, one.peers) for one in store.drop_stale_counts("net", "east", nodes)]

    store.put("net", "east", store.begin(), (result("failed"),))
    store.record_deployment("other")
    assert list_figures() == [(7, 0), (7, 2)]
    store.record_deployment("net")
    assert list_figures() == [(7, None), (7, 2)]
    moment = 2.0
    store.put("net", "east", store.begin(), (result("failed"),))
    assert list_figures() == [(7, 0), (7, 2)]


CA = ObjectRef("apps/v1", "StatefulSet", "fabric-ca-server-supplychain-ca", "supplychain-net")
PEER = ObjectRef("apps/v1", "StatefulSet", "fabric-peernode-peer0", "carrier-net")


def list_failed_namespaces(snapshot):
    failures = [check for check in snapshot.checks if check.status == "failed" and check.id != "ledger-works"]
    return {check.target.split(".")[1].partition(":")[0] for check in failures}


async def restart_one_of_two_stopped_nodes(tmp_path):
    async with (
        broken_networks.sandbox(tmp_path) as person,
        await KubeClient.connect(broken_networks.CONTEXT, person.kubeconfig) as client,
        api.watch([person.network], kubeconfig=person.kubeconfig) as watching,
    ):
        for workload in (CA, PEER):
            await client.patch(workload, {"spec": {"replicas": 0}})
        await asyncio.sleep(10)
        await watching.probe()
        assert list_failed_namespaces(watching.now()) == {CA.namespace, PEER.namespace}
        await client.patch(CA, {"spec": {"replicas": 1}})
        await asyncio.sleep(10)
        for _ in range(30):
            await asyncio.sleep(2)
            snapshot = watching.now()
            errors = [finding for finding in api.diagnose(snapshot).findings if finding.severity == "error"]
            assert [error.cause for error in errors if CA.namespace in error.id] == []
        assert [error for error in errors if PEER.namespace in error.id]
        assert list_failed_namespaces(snapshot) == {PEER.namespace}
        skipped = next(check for check in snapshot.checks if check.code == "route-nobody-ready" and CA.namespace in check.target)  # fmt: skip
        assert "became ready" in skipped.summary
        assert "no pod behind Service" in skipped.evidence[0]


@pytest.mark.repeated
@pytest.mark.sandbox
@pytest.mark.timeout(200)
def test_a_failed_check_expires_after_its_pod_becomes_ready(tmp_path):
    run_in_virtual_time(restart_one_of_two_stopped_nodes(tmp_path))
