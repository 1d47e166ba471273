"""The closing steps of a deployment: after every check, however it ended; pods look only where something was changed."""

from __future__ import annotations

import asyncio
from dataclasses import replace
from pathlib import Path
from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.probe_pod import Place, run_probe
from bevel_tui.clusters.state.interrupted_checks import AGAIN
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.load import load
from bevel_tui.network.model import Probe
from bevel_tui.operations.deploy.probe.cross_cluster_checks import final_check_steps
from bevel_tui.operations.deploy.probe.reachability import LiveReachability
from bevel_tui.operations.deploy.run.check_barriers import CheckRounds
from bevel_tui.operations.deploy.run.task_scheduler import Result, Task, execute
from bevel_tui.plan.observed.stored_records import FAILED_CHECKS, OWED
from bevel_tui.reachability.probe_pod.cluster_paths import PodReport
from bevel_tui.reachability.probe_pod.script import HostProbe, ProbeLog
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


async def test_probe_pods_run_only_after_a_change(world: Any) -> None:
    events = await world.run()
    assert paths(events) == {"east -> east": "ok"}
    assert world.reach.probed_clusters == ["east"]
    assert finished(events)["east/matrix"].outcome == "ok"
    before = world.versions()
    events = await world.run()
    assert paths(events) == {} and world.reach.probed_clusters == ["east"]
    assert finished(events)["east/matrix"].outcome == "unchanged"
    assert "bevel-tui check" in finished(events)["east/matrix"].reason
    assert world.versions() == before
    # asked for, or not wanted
    assert paths(await world.run(vantage="both")) == {"east -> east": "ok"}


@pytest.mark.parametrize("later", ["ok", "warning"])
async def test_missing_peers_are_reported_only_if_they_are_still_missing_at_the_end(world: Any, later: str) -> None:
    statuses = ["warning", later]

    async def inside(*_: Any) -> Any:
        status = statuses.pop(0)
        code = "ledger-missing-peers" if status == "warning" else None
        yield CheckResult(id="ledger-mesh", cluster="east", target="nodes", status=status, summary="", code=code)

    world.reach.inside = inside
    results = [event.result for event in await world.run() if event.type == "check-done"]
    assert [result.status for result in results if result.id == "ledger-mesh"] == [later]


async def test_next_run_does_the_checks_of_an_interrupted_one(world: Any) -> None:
    stopped = Cancellation()
    later = asyncio.get_running_loop().call_later
    # somebody presses Ctrl-C while a pod looks, and all else is done
    world.reach.before_probe = lambda: later(60.0, stopped.request)
    events = await world.run(cancel=stopped)
    assert events[-1].exit_code == 130
    assert paths(events) == {}
    world.reach.before_probe = None
    before = world.versions()
    events = await world.run()
    assert paths(events) == {"east -> east": "ok"}
    assert AGAIN in [event.text for event in events if event.type == "notice"]
    changed = {key[1:] for key, version in world.versions().items() if before.get(key) != version}
    assert changed == {("v1", "ConfigMap", "bevel-tui", "bevel-tui-supply")}, "nothing but the mark was written"
    # paid: now a run with nothing to do writes nothing again
    before = world.versions()
    events = await world.run()
    assert paths(events) == {} and world.versions() == before


async def test_only_the_first_deployment_sends_a_transaction(world: Any) -> None:
    stopped = Cancellation()
    later = asyncio.get_running_loop().call_later
    world.reach.before_probe = lambda: later(60.0, stopped.request)
    assert not [e for e in await world.run(cancel=stopped) if e.type == "check-done" and e.result.id == "ledger-works"]
    assert world.reach.transactions_sent == 1
    world.reach.before_probe = None
    # the stopped run was the first one, and reported no result: the next run sends a transaction again
    events = await world.run()
    assert world.reach.transactions_sent == 2
    (summary,) = [e.result.summary for e in events if e.type == "check-done" and e.result.id == "ledger-works"]
    assert summary.endswith("it was read")
    world.plan = world.plan.changed("east/alpha/genesis", values={"changed": True})
    events = await world.run()
    assert paths(events) == {"east -> east": "ok"}
    assert world.reach.transactions_sent == 2


async def test_the_first_transaction_does_not_wait_for_an_idle_block(world: Any) -> None:
    sent = asyncio.Event()
    world.reach.before_settled = sent.wait
    transactions = world.reach.transactions

    async def transaction(rounds: CheckRounds) -> list[CheckResult]:
        sent.set()
        return await transactions(rounds)

    world.reach.transactions = transaction
    assert (await world.run(timeout=600.0))[-1].exit_code == 0


@pytest.mark.parametrize("later", ["ok", "failed"])
async def test_transaction_that_failed_too_early_is_sent_again(world: Any, later: Any) -> None:
    world.reach.before_settled = lambda: asyncio.sleep(5.0)
    statuses = ["failed", later]

    async def transaction(rounds: CheckRounds) -> list[CheckResult]:
        status = statuses.pop(0)
        return [CheckResult(id="ledger-transaction", cluster="east", target="supply", status=status, summary="said")]

    world.reach.transactions = transaction
    assert finished(await world.run())["east/matrix"].outcome == later
    assert not statuses


def with_join(world: Any) -> None:
    """Add a release that `east/check` waits for, but that has no endpoints of its own."""
    validator = world.release("east", "alpha", "validator-1")
    job = Expected(ObjectRef("batch/v1", "Job", "join", "alpha"))
    join = replace(validator, id="east/alpha/join", release="join", needs=(validator.id,), lane=None, expects=(job,))
    join = replace(join, produces=(), endpoints=())
    needs = ("east/dns", validator.id, join.id)
    steps = [replace(s, needs=needs) if s.id == "east/check" else s for s in world.plan.steps]
    world.plan = MemoryPlan((*steps[:-1], join, steps[-1]))


async def test_probe_pods_start_before_the_last_release_ends(world: Any) -> None:
    with_join(world)
    jobs: list[dict[str, Any]] = []
    east = world.clusters["east"].objects
    world.reach.before_probe = lambda: jobs.append(east.get(("batch/v1", "Job", "alpha", "join"), {}).get("status", {}))
    events = await world.run()
    assert events[-1].exit_code == 0
    assert jobs == [{}]
    assert paths(events) == {"east -> east": "ok"}


async def test_a_failed_release_ends_early_checks_from_pods(world: Any) -> None:
    with_join(world)
    world.clusters["east"].failing.add("join")
    world.reach.before_probe = lambda: None
    begun = asyncio.get_running_loop().time()
    events = await world.run()
    assert finished(events)["east/matrix"].outcome == "skipped"
    assert world.reach.probed_clusters == ["east"]
    assert asyncio.get_running_loop().time() - begun < 100.0


async def test_failed_early_checks_from_pods_are_repeated(world: Any) -> None:
    with_join(world)
    world.reach.barred.add(("east", "east"))
    world.reach.before_probe = lambda: world.reach.barred.clear() if len(world.reach.probed_clusters) > 1 else None
    assert paths(await world.run()) == {"east -> east": "ok"}


async def test_besu_nodes_get_more_time_to_start_than_others(world: Any) -> None:
    await world.run()
    assert set(world.reach.retries) == {180.0}
    world.reach.retries.clear()
    world.network = world.network.model_copy(update={"probe": Probe(retry=20.0)})
    await world.run()
    assert set(world.reach.retries) == {20.0}


async def test_blocked_path_between_clusters_gives_exit_code_5(world: Any) -> None:
    world.reach.barred.add(("east", "east"))
    events = await world.run()
    assert (events[-1].outcome, events[-1].exit_code) == ("unreachable", 5)
    assert events[-1].error == "east/matrix: east -> east: refused"
    assert finished(events)["east/check"].outcome == "ok"


def read_marks(world: Any) -> dict[str, str]:
    inventory = world.clusters["east"].objects["v1", "ConfigMap", "bevel-tui", "bevel-tui-supply"]
    return inventory["metadata"].get("annotations", {})


async def test_failed_checks_are_repeated_until_they_pass(world: Any) -> None:
    world.reach.barred.add(("east", "east"))
    for _ in range(3):
        assert (await world.run())[-1].exit_code == 5
        assert read_marks(world) == {FAILED_CHECKS: "matrix"}
    world.reach.barred.clear()
    assert paths(await world.run()) == {"east -> east": "ok"}
    before = world.versions()
    assert paths(await world.run()) == {} and world.versions() == before
    assert world.reach.transactions_sent == 1


async def test_a_failure_from_here_also_makes_the_next_run_start_pods(world: Any) -> None:
    world.reach.failing.add("rpc")
    await world.run()
    world.reach.failing.clear()
    assert paths(await world.run()) == {"east -> east": "ok"}


async def test_an_unchanged_network_that_has_passed_is_never_marked(world: Any) -> None:
    await world.run()
    world.reach.failing.add("rpc")
    before = world.versions()
    assert (await world.run())[-1].exit_code == 5
    assert world.versions() == before


async def test_a_run_without_pods_keeps_the_mark_unless_the_preset_disables_them(world: Any) -> None:
    world.reach.barred.add(("east", "east"))
    await world.run()
    events = await world.run(vantage="here")
    assert events[-1].exit_code == 0
    assert [event.cluster for event in events if event.type == "notice" and event.level == "warning"] == ["east"]
    assert FAILED_CHECKS in read_marks(world)
    world.network = world.network.model_copy(update={"probe": Probe(pods=False)})
    await world.run()
    assert read_marks(world) == {}


async def test_failed_transaction_is_repeated_without_making_the_network_look_new(world: Any) -> None:
    async def fail(rounds: CheckRounds) -> list[CheckResult]:
        return [CheckResult(id="ledger-transaction", cluster="east", target="supply", status="failed", summary="no")]

    send, world.reach.transactions = world.reach.transactions, fail
    assert [(await world.run())[-1].exit_code for _ in range(2)] == [5, 5]
    world.reach.transactions = send
    world.plan = world.plan.changed("east/alpha/genesis", values={"changed": True})
    marks = []
    world.reach.before_probe = lambda: marks.append(dict(read_marks(world)))
    assert (await world.run())[-1].exit_code == 0
    assert marks == [{FAILED_CHECKS: "transaction", OWED: "later-transaction"}]
    assert (world.reach.transactions_sent, read_marks(world)) == (1, {})


async def test_pods_also_check_paths_that_fail_from_here(world: Any) -> None:
    world.reach.failing.add("rpc")
    events = await world.run()
    assert finished(events)["east/check"].outcome == "failed"
    assert paths(events) == {"east -> east": "ok"}
    assert events[-1].exit_code == 5


async def test_nothing_closes_a_deployment_that_has_failed(world: Any) -> None:
    world.clusters["east"].failing.add("genesis-init")
    events = await world.run()
    assert finished(events)["east/matrix"].outcome == "skipped"
    assert world.reach.probed_clusters == []


async def test_forbidden_probe_pods_give_a_notice_and_no_failure(world: Any) -> None:
    few = [replace(step, needs=()) for step in world.plan.steps if step.id in ("east/alpha", "east/check")]
    world.plan = MemoryPlan(tuple(few))
    world.clusters["east"].denied = {("create", "jobs"), ("list", "events")}
    events = await world.run()
    assert events[-1].exit_code == 0
    (notice,) = [e for e in events if e.type == "notice"]
    assert notice.cluster == "east"
    assert "create jobs.batch" in notice.text and "list events" in notice.text
    # and the look itself says the same, without trying
    access = ConnectedCluster("east", "east", Path("kubeconfig"), world.clusters["east"])
    writes = world.writes()
    seen = await run_probe(access, world.network, Place("alpha"), (HostProbe("192.0.2.1"),), wait_timeout=1.0)
    assert seen.probe_log is None
    assert "create jobs.batch" in seen.skipped and "--from here" in seen.problem.remedy
    assert world.writes() == writes


def test_every_cluster_of_ours_is_closed(world: Any) -> None:
    (step,) = final_check_steps(world.plan.steps)
    assert (step.id, step.kind, step.needs, step.endpoints) == ("east/matrix", "check", ("east/check",), ())
    assert final_check_steps(world.plan.changed("east/check", managed=False).steps) == ()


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


def probe_log(word: str = "open", peers: int = 1) -> ProbeLog:
    told = f'{{"result":{{"peers":{peers},"isSyncing":false}}}}'
    return ProbeLog({HOST: (ADDRESS,)}, {(HOST, 80, ADDRESS): word}, {}, True, {(NODE, 9933, "10.0.0.1"): told})  # type: ignore[dict-item]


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
    world: Any,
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
    rounds = CheckRounds(["east/check"])
    node = Endpoint(
        id="rpc", cluster="east", organization="alpha", release="node", host=HOST, port=80, protocol="tcp", probe="tcp",
        service="node-0.alpha:80", health="node-0.alpha:9933",
    )  # fmt: skip
    rounds.endpoints |= {"east": (node,), "west": (replace(node, cluster="west", exposed=False),)}
    for id, target in (("dns-address", HOST), ("tcp-connect", f"{ADDRESS}:80")):
        facts = {"addresses": ADDRESS}
        rounds.answered(CheckResult(id=id, cluster="east", target=target, status="ok", summary="", facts=facts))
    access = ConnectedCluster("east", "east", Path("kubeconfig"), world.clusters["east"])
    # its nodes are asked by pods only
    network = world.network.model_copy(update={"platform": load("substrate-one-cluster").platform})
    reach = LiveReachability(network, RunOptions())
    results = [r async for r in reach.inside(access, "east/check", rounds, retry)]
    assert looked == pytest.approx(at) and not left
    assert {r.code for r in results} == codes
    assert sorted({r.id for r in results}) == ["cluster-path", "cluster-pod", "ledger-health"]
