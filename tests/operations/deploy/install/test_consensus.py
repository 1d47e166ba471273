"""Changes of orderers and validators: one at a time, each after the one before takes part in consensus again."""

from __future__ import annotations

import asyncio
import re
from dataclasses import replace
from itertools import pairwise
from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.network.model import Network
from bevel_tui.plan.chart_manifests import behaviours
from bevel_tui.records.steps import Expected, NamespaceStep, ObjectRef

pytestmark = pytest.mark.looptime(start=0)

NAMES = ("orderer1", "orderer2", "orderer3")
REJOINED = "2026-01-01 INFO 05d Raft leader changed: 0 -> 2 channel=all node=1"


class Orderers:
    """Three orderers in one namespace. Helm replaces their pods, which find the leader `seconds` later."""

    def __init__(self, harness: Any, seconds: float = 20.0) -> None:
        self.world, self.seconds = harness, seconds
        self.silent: set[str] = set()
        base = harness.release("east", "alpha", "validator-1")
        self.steps = tuple(
            replace(
                base, id=f"east/alpha/{name}", release=name, chart="fabric-orderernode", lane=None, endpoints=(),
                produces=(), needs=("east/alpha",), values={"level": "info"},
                expects=(Expected(ObjectRef("apps/v1", "StatefulSet", f"fabric-orderernode-{name}", "alpha")),),
            )
            for name in NAMES
        )  # fmt: skip
        harness.plan = type(harness.plan)(
            (NamespaceStep(id="east/alpha", cluster="east", namespace="alpha"), *self.steps)
        )
        document = harness.network.model_dump(mode="json", by_alias=True, exclude_defaults=True)
        alpha = {"name": "alpha", "cluster": "east", "namespace": "alpha", "fabric": {"orderers": 3}}
        fabric = {"platform": {"type": "fabric"}, "gateway": {"type": "haproxy"}, "organizations": [alpha]}
        harness.network = Network.model_validate(
            {"apiVersion": "bevel-tui/v1", "kind": "Network", **document, **fabric}
        )
        self._run = harness.helm._run
        harness.helm._run = self.run

    async def run(self, operation: Any, cancel: asyncio.Event) -> Any:
        outcome = await self._run(operation, cancel)
        cluster, name = self.world.clusters["east"], f"fabric-orderernode-{operation.release}"
        if ("v1", "Pod", "alpha", f"{name}-0") in cluster.objects:
            cluster.remove("v1", "Pod", "alpha", f"{name}-0")
        owner = {"kind": "StatefulSet", "name": name, "controller": True}
        meta = {"name": f"{name}-0", "namespace": "alpha", "ownerReferences": [owner]}
        spec = {"containers": [{"name": "fabric-orderer"}, {"name": "grpc-web"}]}
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        cluster.put({"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": spec, "status": status})
        cluster.status("StatefulSet", "alpha", name, readyReplicas=1)
        log = f"alpha/{name}-0/fabric-orderer"
        cluster.log[log] = ("starting",)
        if operation.release not in self.silent:
            loop = asyncio.get_running_loop()
            loop.call_later(self.seconds, cluster.log.__setitem__, log, ("starting", REJOINED))
        return outcome

    async def installed(self) -> None:
        """Deploy, and wait until all have found the leader."""
        assert (await self.world.run())[-1].exit_code == 0
        await asyncio.sleep(self.seconds + 1)
        self.world.helm.spans.clear()

    def take_down(self, name: str) -> None:
        self.world.clusters["east"].remove("v1", "Pod", "alpha", f"fabric-orderernode-{name}-0")
        self.world.clusters["east"].status("StatefulSet", "alpha", f"fabric-orderernode-{name}", readyReplicas=0)

    def change(self) -> None:
        for step in self.steps:
            self.world.plan = self.world.plan.changed(step.id, values={"level": "debug"})


def spans(harness: Any) -> list[tuple[str, float, float]]:
    return sorted((span for span in harness.helm.spans if "orderer" in span[0]), key=lambda span: span[1])


async def test_orderers_are_installed_side_by_side(harness: Any) -> None:
    Orderers(harness)
    assert (await harness.run())[-1].exit_code == 0
    assert {began for _, began, _ in spans(harness)} == {spans(harness)[0][1]}


async def test_orderers_are_upgraded_one_after_the_other_has_rejoined(harness: Any) -> None:
    orderers = Orderers(harness)
    await orderers.installed()
    orderers.change()
    events = await harness.run()
    assert events[-1].exit_code == 0, events[-1].error
    assert [name.rpartition("/")[2] for name, *_ in spans(harness)] == list(NAMES)
    assert all(later[1] >= earlier[2] + orderers.seconds for earlier, later in pairwise(spans(harness)))
    said = [event.waiting_for for event in events if event.type == "step-waiting"]
    assert any("fabric-orderernode-orderer1-0" in reasons[0] and "consensus" in reasons[0] for reasons in said)


async def test_an_orderer_that_does_not_rejoin_keeps_the_others_running(harness: Any) -> None:
    orderers = Orderers(harness)
    await orderers.installed()
    orderers.change()
    orderers.silent.add("orderer1")
    events = await harness.run(budgets={"release": 120.0})
    ended = {event.step: event.outcome for event in events if event.type == "step-finished"}
    assert [ended[f"east/alpha/{name}"] for name in NAMES] == ["timed-out", "skipped", "skipped"]


async def test_orderers_that_are_down_change_first_and_together(harness: Any) -> None:
    """Otherwise the first one would wait for a majority that the others' mistake keeps away."""
    orderers = Orderers(harness, seconds=0.0)
    await orderers.installed()
    for name in NAMES[1:]:
        orderers.take_down(name)
    orderers.change()
    assert (await harness.run())[-1].exit_code == 0
    first, second, last = spans(harness)
    assert first[1] == second[1] < last[1] and last[0].endswith("orderer1")


async def test_no_orderer_stops_while_another_stays_down(harness: Any) -> None:
    orderers = Orderers(harness)
    await orderers.installed()
    orderers.take_down("orderer3")
    harness.plan = harness.plan.changed("east/alpha/orderer1", values={"level": "debug"})
    events = await harness.run()
    (ended,) = (event for event in events if event.type == "step-finished" and event.step == "east/alpha/orderer1")
    assert ended.outcome == "failed" and "orderer3" in ended.reason and "orderer2" not in ended.reason
    assert spans(harness) == []


def test_the_sandbox_says_what_the_engine_looks_for() -> None:
    nodes = [pod.consensus for chart in behaviours().values() for pod in chart.pods if pod.consensus is not None]
    assert len(nodes) == 5
    assert all(re.fullmatch(node.pattern, node.line) for node in nodes)


@pytest.mark.parametrize(
    ("chart", "line", "takes_part"),
    [
        ("fabric-orderernode", "INFO 05e Raft leader changed: 2 -> 0 channel=all node=1", False),
        ("besu-node", "2026 | BftProcessorExecutor-QBFT-0 | INFO | X | Produced #1,204 / 0 tx / 0 pending", True),
        (
            "besu-node",
            "2026 | nioEventLoopGroup-3-5 | INFO | FullSyncTargetManager | Unable to find sync target",
            False,
        ),
        ("quorum-node", "INFO [01-01|10:00:00] Imported new chain segment  blocks=1 txs=0 number=7 hash=1f..2e", True),
        ("quorum-node", "INFO [01-01|10:00:00] Imported new chain segment  blocks=99 number=7 hash=1f age=3h2m", False),
        ("substrate-node", "Idle (0 peers), best: #0 (0x1f), finalized #0 (0x1f)", False),
    ],
)
def test_real_log_lines_are_told_apart(chart: str, line: str, takes_part: bool) -> None:
    node = next(pod.consensus for pod in behaviours()[chart].pods if pod.consensus is not None)
    assert bool(re.fullmatch(node.pattern, line)) is takes_part
