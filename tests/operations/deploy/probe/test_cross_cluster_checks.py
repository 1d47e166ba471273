"""The closing steps of a deployment: after every check, however it ended; pods look only where something was changed."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from pathlib import Path
from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.probe_pod import Place, run_probe
from bevel_tui.clusters.state.interrupted_checks import AGAIN
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.load import load
from bevel_tui.network.model import Probe
from bevel_tui.operations.deploy.probe.cross_cluster_checks import final_check_steps
from bevel_tui.operations.deploy.probe.reachability import LiveReachability
from bevel_tui.operations.deploy.run.check_results import CheckResults
from bevel_tui.operations.deploy.run.task_scheduler import Result, Task, execute
from bevel_tui.plan.observed.stored_records import FAILED_CHECKS, OWED
from bevel_tui.reachability.probe_pod.pod_report import PodReport
from bevel_tui.reachability.probe_pod.script import HostProbe, PortReading, ProbeLog
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.steps import Endpoint, Expected, ObjectRef
from tests.operations.deploy.conftest import MemoryPlan

pytestmark = pytest.mark.looptime(start=0)


def finished(events: list[Any]) -> dict[str, Any]:
    return {event.step: event for event in events if event.type == "step-finished"}


def paths(events: list[Any]) -> dict[str, str]:
    return {
        e.result.target: e.result.status for e in events if e.type == "check-done" and e.result.id == "cluster-path"
    }


async def test_probe_pods_run_only_after_a_change(harness: Any) -> None:
    events = await harness.run()
    assert paths(events) == {"east -> east": "ok"}
    assert harness.reach.probed_clusters == ["east"]
    assert finished(events)["east/matrix"].outcome == "ok"
    before = harness.versions()
    events = await harness.run()
    assert paths(events) == {} and harness.reach.probed_clusters == ["east"]
    assert finished(events)["east/matrix"].outcome == "unchanged"
    assert "bevel-tui check" in finished(events)["east/matrix"].reason
    assert harness.versions() == before
    # asked for, or not wanted
    assert paths(await harness.run(vantage="both")) == {"east -> east": "ok"}


@pytest.mark.parametrize("later", ["ok", "warning"])
async def test_missing_peers_are_reported_only_if_they_are_still_missing_at_the_end(harness: Any, later: str) -> None:
    statuses = ["warning", later]

    async def inside(*_: Any) -> Any:
        status = statuses.pop(0)
        code = "ledger-missing-peers" if status == "warning" else None
        mesh = CheckResult(id="ledger-mesh", cluster="east", target="nodes", status=status, summary="", code=code)
        return lambda: [mesh]

    harness.reach.inside = inside
    results = [event.result for event in await harness.run() if event.type == "check-done"]
    assert [result.status for result in results if result.id == "ledger-mesh"] == [later]


async def test_next_run_does_the_checks_of_an_interrupted_one(harness: Any) -> None:
    stopped = Cancellation()
    later = asyncio.get_running_loop().call_later
    # somebody presses Ctrl-C while a pod looks, and all else is done
    harness.reach.before_probe = lambda: later(60.0, stopped.request)
    events = await harness.run(cancel=stopped)
    assert events[-1].exit_code == 130
    assert paths(events) == {}
    harness.reach.before_probe = None
    before = harness.versions()
    events = await harness.run()
    assert paths(events) == {"east -> east": "ok"}
    assert AGAIN in [event.text for event in events if event.type == "notice"]
    changed = {key[1:] for key, version in harness.versions().items() if before.get(key) != version}
    assert changed == {("v1", "ConfigMap", "bevel-tui", "bevel-tui-supply")}, "nothing but the mark was written"
    # paid: now a run with nothing to do writes nothing again
    before = harness.versions()
    events = await harness.run()
    assert paths(events) == {} and harness.versions() == before


async def test_only_the_first_deployment_sends_a_transaction(harness: Any) -> None:
    stopped = Cancellation()
    later = asyncio.get_running_loop().call_later
    harness.reach.before_probe = lambda: later(60.0, stopped.request)
    assert not [
        e for e in await harness.run(cancel=stopped) if e.type == "check-done" and e.result.id == "ledger-works"
    ]
    assert harness.reach.transactions_sent == 1
    harness.reach.before_probe = None
    # the stopped run was the first one, and reported no result: the next run sends a transaction again
    events = await harness.run()
    assert harness.reach.transactions_sent == 2
    (summary,) = [e.result.summary for e in events if e.type == "check-done" and e.result.id == "ledger-works"]
    assert summary.endswith("it was read")
    harness.plan = harness.plan.changed("east/alpha/genesis", values={"changed": True})
    events = await harness.run()
    assert paths(events) == {"east -> east": "ok"}
    assert harness.reach.transactions_sent == 2


async def test_the_first_transaction_does_not_wait_for_an_idle_block(harness: Any) -> None:
    sent = asyncio.Event()
    harness.reach.before_settled = sent.wait
    transactions = harness.reach.transactions

    async def transaction(results: CheckResults) -> list[CheckResult]:
        sent.set()
        return await transactions(results)

    harness.reach.transactions = transaction
    assert (await harness.run(timeout=600.0))[-1].exit_code == 0


@pytest.mark.parametrize("later", ["ok", "failed"])
async def test_transaction_that_failed_too_early_is_sent_again(harness: Any, later: Any) -> None:
    harness.reach.before_settled = lambda: asyncio.sleep(5.0)
    statuses = ["failed", later]

    async def transaction(results: CheckResults) -> list[CheckResult]:
        status = statuses.pop(0)
        return [CheckResult(id="ledger-transaction", cluster="east", target="supply", status=status, summary="said")]

    harness.reach.transactions = transaction
    assert finished(await harness.run())["east/matrix"].outcome == later
    assert not statuses


def with_join(harness: Any) -> None:
    """Add a release that `east/check` waits for, but that has no endpoints of its own."""
    validator = harness.release("east", "alpha", "validator-1")
    job = Expected(ObjectRef("batch/v1", "Job", "join", "alpha"))
    join = replace(validator, id="east/alpha/join", release="join", needs=(validator.id,), lane=None, expects=(job,))
    join = replace(join, produces=(), endpoints=())
    needs = ("east/dns", validator.id, join.id)
    steps = [replace(s, needs=needs) if s.id == "east/check" else s for s in harness.plan.steps]
    harness.plan = MemoryPlan((*steps[:-1], join, steps[-1]))


async def test_no_probe_pod_starts_after_a_failed_release(harness: Any) -> None:
    with_join(harness)
    harness.clusters["east"].failing.add("join")
    harness.reach.before_probe = lambda: None
    begun = asyncio.get_running_loop().time()
    events = await harness.run()
    assert finished(events)["east/matrix"].outcome == "skipped"
    assert harness.reach.probed_clusters == []
    assert asyncio.get_running_loop().time() - begun < 100.0


async def test_failed_early_checks_from_pods_are_repeated(harness: Any) -> None:
    with_join(harness)
    harness.reach.barred.add(("east", "east"))
    harness.reach.before_probe = lambda: (
        harness.reach.barred.clear() if len(harness.reach.probed_clusters) > 1 else None
    )
    assert paths(await harness.run()) == {"east -> east": "ok"}


async def test_early_pod_that_meets_an_api_outage_is_started_again(harness: Any) -> None:
    inside = harness.reach.inside

    async def fail_once(*_: Any) -> Any:
        harness.reach.inside = inside
        raise ApiError(0, "Unreachable", "connection refused")

    harness.reach.inside = fail_once
    events = await harness.run()
    assert (paths(events), events[-1].exit_code) == ({"east -> east": "ok"}, 0)


async def test_besu_nodes_get_more_time_to_start_than_others(harness: Any) -> None:
    await harness.run()
    assert set(harness.reach.retries) == {180.0}
    harness.reach.retries.clear()
    harness.network = harness.network.model_copy(update={"probe": Probe(retry=20.0)})
    await harness.run()
    assert set(harness.reach.retries) == {20.0}


async def test_blocked_path_between_clusters_gives_exit_code_5(harness: Any) -> None:
    harness.reach.barred.add(("east", "east"))
    events = await harness.run()
    assert (events[-1].outcome, events[-1].exit_code) == ("unreachable", 5)
    assert events[-1].error == "east/matrix: east -> east: refused"
    assert finished(events)["east/check"].outcome == "ok"


def read_marks(harness: Any) -> dict[str, str]:
    inventory = harness.clusters["east"].objects["v1", "ConfigMap", "bevel-tui", "bevel-tui-supply"]
    return inventory["metadata"].get("annotations", {})


async def test_failed_checks_are_repeated_until_they_pass(harness: Any) -> None:
    harness.reach.barred.add(("east", "east"))
    for _ in range(3):
        assert (await harness.run())[-1].exit_code == 5
        assert read_marks(harness) == {FAILED_CHECKS: "matrix"}
    harness.reach.barred.clear()
    assert paths(await harness.run()) == {"east -> east": "ok"}
    before = harness.versions()
    assert paths(await harness.run()) == {} and harness.versions() == before
    assert harness.reach.transactions_sent == 1


async def test_a_failure_from_here_also_makes_the_next_run_start_pods(harness: Any) -> None:
    harness.reach.failing.add("rpc")
    await harness.run()
    harness.reach.failing.clear()
    assert paths(await harness.run()) == {"east -> east": "ok"}


async def test_an_unchanged_network_that_has_passed_is_never_marked(harness: Any) -> None:
    await harness.run()
    harness.reach.failing.add("rpc")
    before = harness.versions()
    assert (await harness.run())[-1].exit_code == 5
    assert harness.versions() == before


async def test_a_run_without_pods_keeps_the_mark_unless_the_preset_disables_them(harness: Any) -> None:
    harness.reach.barred.add(("east", "east"))
    await harness.run()
    events = await harness.run(vantage="here")
    assert events[-1].exit_code == 0
    assert [event.cluster for event in events if event.type == "notice" and event.level == "warning"] == ["east"]
    assert FAILED_CHECKS in read_marks(harness)
    harness.network = harness.network.model_copy(update={"probe": Probe(pods=False)})
    await harness.run()
    assert read_marks(harness) == {}


async def test_failed_transaction_is_repeated_without_making_the_network_look_new(harness: Any) -> None:
    async def fail(results: CheckResults) -> list[CheckResult]:
        return [CheckResult(id="ledger-transaction", cluster="east", target="supply", status="failed", summary="no")]

    send, harness.reach.transactions = harness.reach.transactions, fail
    assert [(await harness.run())[-1].exit_code for _ in range(2)] == [5, 5]
    harness.reach.transactions = send
    harness.plan = harness.plan.changed("east/alpha/genesis", values={"changed": True})
    marks = []
    harness.reach.before_probe = lambda: marks.append(dict(read_marks(harness)))
    assert (await harness.run())[-1].exit_code == 0
    assert marks == [{FAILED_CHECKS: "transaction", OWED: "later-transaction"}]
    assert (harness.reach.transactions_sent, read_marks(harness)) == (1, {})


async def test_pods_also_check_paths_that_fail_from_here(harness: Any) -> None:
    harness.reach.failing.add("rpc")
    events = await harness.run()
    assert finished(events)["east/check"].outcome == "failed"
    assert paths(events) == {"east -> east": "ok"}
    assert events[-1].exit_code == 5


async def test_nothing_closes_a_deployment_that_has_failed(harness: Any) -> None:
    harness.clusters["east"].failing.add("genesis-init")
    events = await harness.run()
    assert finished(events)["east/matrix"].outcome == "skipped"
    assert harness.reach.probed_clusters == []


async def test_forbidden_probe_pods_give_a_notice_and_no_failure(harness: Any) -> None:
    few = [replace(step, needs=()) for step in harness.plan.steps if step.id in ("east/alpha", "east/check")]
    harness.plan = MemoryPlan(tuple(few))
    harness.clusters["east"].denied = {("create", "jobs"), ("list", "events")}
    events = await harness.run()
    assert events[-1].exit_code == 0
    (notice,) = [e for e in events if e.type == "notice"]
    assert notice.cluster == "east"
    assert "create jobs.batch" in notice.text and "list events" in notice.text
    # and the look itself says the same, without trying
    access = ConnectedCluster("east", "east", Path("kubeconfig"), harness.clusters["east"])
    writes = harness.writes()
    seen = await run_probe(access, harness.network, Place("alpha"), (HostProbe("192.0.2.1"),), wait_timeout=1.0)
    assert seen.probe_log is None
    assert "create jobs.batch" in seen.skipped and "--from here" in seen.problem.remedy
    assert harness.writes() == writes


def test_every_cluster_of_ours_is_closed(harness: Any) -> None:
    (step,) = final_check_steps(harness.plan.steps)
    assert (step.id, step.kind, step.needs, step.endpoints) == ("east/matrix", "check", ("east/check",), ())
    assert final_check_steps(harness.plan.changed("east/check", managed=False).steps) == ()


async def test_final_task_is_skipped_with_the_tasks_before_it() -> None:
    ends: list[str] = []

    async def perform(task: Task, hold: Any) -> Result:
        ends.append(task.id)
        return Result("failed" if task.id in ("bad", "worse") else "ok")

    tasks = [Task("bad"), Task("fine"), Task("last", ("fine",), after=("bad",))]
    results = await execute(tasks, perform)
    assert ends == ["bad", "fine", "last"] and results["last"].outcome == "ok"
    tasks = [Task("worse"), Task("never", ("worse",)), Task("last", after=("never",))]
    results = await execute(tasks, perform)
    assert (results["last"].outcome, results["last"].reason) == ("skipped", "needs worse")


HOST, ADDRESS, NODE = "rpc.east.example.com", "192.0.2.1", "node-0.alpha.svc"


def probe_log(word: Any = "ok", peers: int = 1) -> ProbeLog:
    told = f'{{"result":{{"peers":{peers},"isSyncing":false}}}}'
    links = {(HOST, 80): {ADDRESS: PortReading(word)}}
    return ProbeLog({HOST: (ADDRESS,)}, complete=True, health={(NODE, 9933, "10.0.0.1"): told}, links=links)


@pytest.mark.parametrize(
    ("reports", "retry", "at", "codes"),
    [
        ([probe_log()], 60.0, [0.0], {None}),
        ([probe_log("timeout"), probe_log("timeout"), probe_log()], 60.0, [0.0, 5.0, 10.0], {None}),
        ([probe_log(peers=0), probe_log()], 60.0, [0.0, 5.0], {None}),
        # the time is up: what was seen last is told
        (
            [probe_log("refused"), probe_log("refused"), probe_log("refused")],
            12.0,
            [0.0, 5.0, 10.0],
            {None, "path-hairpin"},
        ),
        ([probe_log("refused")], 0.0, [0.0], {None, "path-hairpin"}),
        ([probe_log(peers=0)], 0.0, [0.0], {None, "ledger-no-peers"}),
    ],
)
async def test_failed_probe_pod_checks_are_repeated_until_the_timeout(
    harness: Any,
    monkeypatch: pytest.MonkeyPatch,
    reports: list[ProbeLog],
    retry: float,
    at: list[float],
    codes: set[str | None],
) -> None:
    """`check --wait`, and the end of a deployment: a resolver may remember a "no", a node may look for its peers."""
    loop, left, looked = asyncio.get_running_loop(), list(reports), []

    async def looks(access: ConnectedCluster, *_: Any, wait_timeout: float) -> PodReport:
        looked.append(loop.time())
        return PodReport(access.name, left.pop(0), namespace="alpha")

    monkeypatch.setattr("bevel_tui.operations.deploy.probe.reachability.run_probe", looks)
    known = CheckResults()
    node = Endpoint(
        id="rpc", cluster="east", organization="alpha", release="node", host=HOST, port=80, protocol="tcp", probe="tcp",
        service="node-0.alpha:80", health="node-0.alpha:9933",
    )  # fmt: skip
    known.endpoints |= {"east": (node,), "west": (replace(node, cluster="west", exposed=False),)}
    for id, target in (("dns-address", HOST), ("tcp-connect", f"{ADDRESS}:80")):
        facts = {"addresses": ADDRESS}
        known.add_local(CheckResult(id=id, cluster="east", target=target, status="ok", summary="", facts=facts))
    access = ConnectedCluster("east", "east", Path("kubeconfig"), harness.clusters["east"])
    # its nodes are asked by pods only
    network = harness.network.model_copy(update={"platform": load("substrate-one-cluster").platform})
    reach = LiveReachability(network, RunOptions())
    results = (await reach.inside(access, known, retry))()
    assert looked == pytest.approx(at) and not left
    assert {r.code for r in results} == codes
    assert sorted({r.id for r in results}) == ["cluster-path", "cluster-pod", "ledger-health"]
