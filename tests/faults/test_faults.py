"""Things that break while a network is deployed: each is injected for real, and the outcome is asserted.

The API servers are the sandbox's, in this process, so that their answers can be spoiled; Helm is real, in processes of
its own. What is spoiled is spoiled for our user only: the simulator that plays the workloads is not the subject.
"""

from __future__ import annotations

import asyncio
import base64
from collections.abc import Awaitable
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.ledgers.ethereum.programs import new_key
from tests.faults.besu_scenarios import change_network
from tests.faults.catalogue import fault
from tests.faults.fault_testbed import FaultTestbed, make_error_response, read_outcome, true_every

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(300)]

two_clusters = pytest.mark.parametrize("testbed", ["besu-two-clusters"], indirect=True)
#: for faults that stop every node's release in the same way, so that more nodes would only repeat the failure
one_node = pytest.mark.parametrize("testbed", [str(Path(__file__).with_name("tiny.yaml"))], indirect=True, ids=["tiny"])


# ---------------------------------------------------------------- what is slow or passing is lived with


@fault("429 with Retry-After", "the server is asked again when it allows it; the run succeeds")
@one_node
async def test_too_many_requests_now_and_then(testbed: FaultTestbed) -> None:
    turn = true_every(7)
    refused = 0

    def limit(_: Any) -> Any:
        nonlocal refused
        if not next(turn):
            return None
        refused += 1
        return make_error_response(429, "TooManyRequests", "slow down", Retry_After="0")

    testbed.intercept("east", limit)
    assert read_outcome(await testbed.deploy())[0] == 0
    assert refused > 10


@fault("watches closed every second", "they are taken up where they broke; the run succeeds")
@fault("410 Gone", "the list is read anew and compared; the run succeeds")
@one_node
async def test_run_survives_closed_watches_and_expired_history(testbed: FaultTestbed) -> None:
    server = testbed.servers["east"]
    closed = resumed = 0
    version = 0
    release_node = await activate_fault(testbed.world, {}, "volume-attached:*validator-1-0")

    def watched(request: Any) -> None:
        nonlocal resumed
        if "watch" in request.query and 0 < int(request.query.get("resourceVersion") or 0) < version:
            resumed += 1  # it is answered with 410, for that history is gone

    async def closing() -> None:
        nonlocal closed, version
        while True:
            await asyncio.sleep(1.0)
            server.store.compact()
            version = server.store.version
            server.store.close_watches()
            closed += 1
            if closed >= 2 and resumed:  # the run must not end before it has met both faults
                await release_node()

    testbed.intercept("east", watched)
    task = asyncio.create_task(closing())
    try:
        assert read_outcome(await testbed.deploy())[0] == 0
    finally:
        task.cancel()
    assert closed >= 2
    assert resumed, "no watch was taken up from a place that had been forgotten: no 410 was met"


# ---------------------------------------------------------------- what breaks is told, and the next start finishes


@one_node
async def test_a_hook_that_loses_the_race_for_its_keys_registers_the_stored_key(testbed: FaultTestbed) -> None:
    """After an outage, Helm starts the hook again while its first pod still runs, and both find no keys."""
    server = testbed.servers["east"]
    testbed.network = change_network(testbed.network, (1, 1))
    key = new_key()
    name = "besu-node-member-alpha-1-keys"

    def store_other_keys_first(request: Any) -> Any:
        is_ours = request.headers.get("Authorization") == f"Bearer {server.admin.token}"
        if is_ours or request.method != "GET" or not request.path.endswith(f"/secrets/{name}"):
            return None
        server.faults.remove(store_other_keys_first)
        model = server.store.get("secrets", "alpha-bes", "besu-node-validator-1-keys")
        texts = {"nodekey": key.private, "nodekey.pub": key.public, "enode": key.public}
        data = model["data"] | {field: base64.b64encode(text.encode()).decode() for field, text in texts.items()}
        metadata = {**model["metadata"], "name": name, "uid": "of-the-first-pod"}
        server.store.put("secrets", {**model, "metadata": metadata, "data": data})
        return make_error_response(404, "NotFound", f'secrets "{name}" not found')

    server.faults.append(store_other_keys_first)
    code, reasons = read_outcome(await testbed.deploy())
    assert code == 0, reasons
    (member,) = (node for node in testbed.ledger.nodes() if node.key == key)
    assert testbed.ledger.peers(member)


@two_clusters
@fault("one cluster down from the start", "exit code 3 names it; nothing is changed anywhere")
async def test_unreachable_cluster_at_the_start_prevents_all_changes(testbed: FaultTestbed) -> None:
    await testbed.servers["west"].stop()
    before = testbed.writes("east")
    code, reasons = read_outcome(await testbed.deploy())
    assert code == 3
    assert "bevel-west" in reasons
    assert testbed.writes("east") == before


@two_clusters
@fault(
    "DNS server dead", "the gate waits, names the servers that do not answer, and ends at the budget with exit code 4"
)
async def test_silent_name_server_ends_the_run_at_its_timeout(testbed: FaultTestbed) -> None:
    await testbed.names.stop()
    cancel = Cancellation()
    servers: list[str] = []

    def when(event: Any) -> None:
        if event.type == "dns-waiting" and event.servers:
            servers.extend(event.servers.values())
            cancel.expire()  # as the budget of the run does when it is spent

    events = await testbed.deploy(when=when, cancel=cancel)
    assert read_outcome(events)[0] == 4
    assert servers
    assert not any(state == "ok" for state in servers)


@fault(
    "chart repository gone half-way", "one that is away from the start is named with exit code 2; nothing is changed"
)
async def test_an_unreachable_chart_repository_changes_nothing(testbed: FaultTestbed) -> None:
    before = testbed.writes("east")
    code, reasons = read_outcome(await testbed.deploy(charts="http://127.0.0.1:1/charts"))
    assert code == 2
    assert "127.0.0.1:1" in reasons
    assert testbed.writes("east") == before


@one_node
@fault("webhook down", "the refusal is quoted with the name of the webhook")
async def test_a_webhook_without_endpoints_is_quoted(testbed: FaultTestbed) -> None:
    words = 'failed calling webhook "policy.example.test": no endpoints available for service "policy"'
    testbed.intercept(
        "east",
        lambda r: (
            make_error_response(500, "InternalError", words)
            if r.method in {"POST", "PATCH"} and "/services" in r.path
            else None
        ),
    )
    code, reasons = read_outcome(await testbed.deploy())
    assert code == 1
    assert "policy.example.test" in reasons


async def occupy(testbed: FaultTestbed, *objects: dict[str, Any]) -> None:
    async with await testbed.client("east") as client:
        for obj in objects:
            await client.create(obj)


def budget(events: list[Any]) -> float:
    """Seconds that the step which failed might have taken: whoever ends it early does so long before."""
    failed = {e.step for e in events if e.type == "step-finished" and e.outcome == "failed"}
    return float(min(e.budget for e in events if e.type == "step-started" and e.step in failed))


NAMESPACE = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "supplychain-bes"}}


@fault("ResourceQuota", "the quota is named before the first change")
async def test_a_quota_without_pods_refuses_the_deployment(testbed: FaultTestbed) -> None:
    quota = {
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": {"name": "tight", "namespace": "supplychain-bes"},
        "spec": {"hard": {"pods": "0"}},
    }
    await occupy(testbed, NAMESPACE, quota)
    events = await testbed.deploy()
    code, reasons = read_outcome(events)
    assert code == 1
    assert "tight" in reasons and "QUOTA" in reasons
    assert not any(event.type == "release-applied" for event in events)


@fault("LimitRange", "the range is named and the wait ends early")
async def test_a_limit_range_that_refuses_the_pods_is_quoted(testbed: FaultTestbed) -> None:
    limits = {
        "apiVersion": "v1",
        "kind": "LimitRange",
        "metadata": {"name": "small", "namespace": "supplychain-bes"},
        "spec": {"limits": [{"type": "Pod", "min": {"memory": "64Gi"}}]},
    }
    await occupy(testbed, NAMESPACE, limits)
    probe = testbed.network.probe.model_copy(update={"admission": False})  # or the run would not begin
    events = await testbed.deploy(network=testbed.network.model_copy(update={"probe": probe}))
    code, reasons = read_outcome(events)
    assert code == 1
    assert "a LimitRange in namespace supplychain-bes" in reasons
    assert events[-1].duration < budget(events)


@fault("namespace stuck Terminating", "it is named with what holds it")
async def test_a_namespace_that_is_stuck_terminating_is_named(testbed: FaultTestbed) -> None:
    stuck = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "metadata": {"name": "stuck", "namespace": "supplychain-bes", "finalizers": ["example.test/never"]},
    }
    await occupy(testbed, NAMESPACE, stuck)
    async with await testbed.client("east") as client:
        await client.delete(ObjectRef("v1", "Namespace", "supplychain-bes"))
    code, reasons = read_outcome(await testbed.deploy())
    assert code == 1
    assert "Namespace supplychain-bes is being deleted" in reasons
    assert "example.test/never" in reasons


@fault(
    "API server restart",
    "requests and watches are repeated; a Helm operation that met the closed port is looked at and done again: the run succeeds",
)
@one_node
async def test_an_api_server_that_restarts(testbed: FaultTestbed) -> None:
    server = testbed.servers["east"]

    async def restart() -> None:
        await server.stop()
        await asyncio.sleep(1.0)
        await server.start()

    def when(event: Any) -> Awaitable[None] | None:
        return restart() if event.type == "release-applied" and event.release == "validator-1" else None

    code, reasons = read_outcome(await testbed.deploy(when=when))
    assert code == 0, reasons


@fault("full etcd", "the refusal is quoted; once there is room the next start finishes")
@one_node
async def test_next_run_completes_after_etcd_had_no_space(testbed: FaultTestbed) -> None:
    full = True

    def refuse(request: Any) -> Any:
        wanted = full and request.method in {"POST", "PUT", "PATCH"} and "statefulsets" in request.path
        return (
            make_error_response(500, "InternalError", "etcdserver: mvcc: database space exceeded") if wanted else None
        )

    testbed.intercept("east", refuse)
    code, reasons = read_outcome(await testbed.deploy())
    assert code == 1
    assert "database space exceeded" in reasons
    full = False
    assert read_outcome(await testbed.deploy())[0] == 0
