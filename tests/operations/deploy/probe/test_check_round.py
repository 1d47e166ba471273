"""The clusters go through a round's stages together, and one whose step is interrupted holds up no other."""

from __future__ import annotations

import asyncio
import time
from types import SimpleNamespace

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.operations.deploy.run.check_results import CheckResults
from bevel_tui.operations.deploy.run.check_round import CheckRound
from bevel_tui.records.checks import CheckResult
from bevel_tui.system.tasks import gather_outcomes

pytestmark = pytest.mark.looptime(start=0)

EAST, WEST = SimpleNamespace(cluster="east"), SimpleNamespace(cluster="west")
OUTAGE = ApiError(0, "Unreachable", "connection refused")


class ScriptedRound(CheckRound):
    """Logs the start of each stage. `script` has a duration or an error for some (stage, cluster), which applies once."""

    def __init__(self, script: dict[tuple[str, str], float | Exception]) -> None:
        self.comparisons: list[CheckResult] = []
        super().__init__("supply", SimpleNamespace(agreement=lambda *_: self.comparisons), CheckResults())
        self.script = script
        self.log: list[tuple[float, str, str]] = []
        self.summary: CheckResult | None = None

    async def perform(self, stage, step):
        self.log.append((round(asyncio.get_running_loop().time()), stage, step.cluster))
        action = self.script.pop((stage, step.cluster), None)
        if isinstance(action, Exception):
            raise action
        if action:
            await asyncio.sleep(action)

    async def check_from_here(self, step):
        await self.perform("here", step)

    async def probe_from_pod(self, step):
        await self.perform("pod", step)

    async def send_transactions(self, step):
        await self.perform("transaction", step)
        return []

    async def report_ledger(self, step, summary):
        self.summary = summary
        await self.perform("line", step)


async def test_each_stage_waits_for_the_slowest_cluster() -> None:
    checks = ScriptedRound({("here", "west"): 10, ("pod", "east"): 5, ("transaction", "east"): 2})
    await gather_outcomes(map(checks.run_share, (EAST, WEST)))
    assert sorted(checks.log) == [
        (0, "here", "east"),
        (0, "here", "west"),
        (10, "pod", "east"),
        (10, "pod", "west"),
        (15, "transaction", "east"),
        (17, "line", "east"),
    ]


@pytest.mark.parametrize("stage", ["here", "pod"])
@pytest.mark.parametrize(("failing", "other"), [("east", "west"), ("west", "east")])
async def test_round_ends_without_a_cluster_that_fails(stage: str, failing: str, other: str) -> None:
    checks = ScriptedRound({(stage, failing): OUTAGE})
    east, west = await gather_outcomes(map(checks.run_share, (EAST, WEST)))
    assert {"east": east, "west": west} == {failing: OUTAGE, other: []}
    assert checks.log[-2:] == [(0, "transaction", other), (0, "line", other)]


async def test_timeout_ends_only_its_own_share() -> None:
    checks = ScriptedRound({("pod", "east"): 600})
    east, west = await gather_outcomes([asyncio.wait_for(checks.run_share(EAST), 30), checks.run_share(WEST)])
    assert (type(east), west, checks.log[-1]) == (TimeoutError, [], (30, "line", "west"))


async def test_retried_share_joins_a_round_that_is_still_running() -> None:
    checks = ScriptedRound({("here", "east"): OUTAGE, ("here", "west"): 10, ("pod", "east"): 5})

    async def retry() -> None:
        await gather_outcomes([checks.run_share(EAST)])
        await asyncio.sleep(2)
        await checks.run_share(EAST)

    await gather_outcomes([retry(), checks.run_share(WEST)])
    assert checks.log[-2:] == [(15, "transaction", "east"), (15, "line", "east")]


async def test_retry_of_a_later_cluster_sends_no_second_transaction() -> None:
    checks = ScriptedRound({})
    await gather_outcomes(map(checks.run_share, (EAST, WEST)))
    checks.log.clear()
    await checks.run_share(WEST)
    assert checks.log == [(0, "here", "west"), (0, "pod", "west")]


async def test_retry_forgets_the_failures_of_the_earlier_attempt() -> None:
    checks = ScriptedRound({})
    for target, status in (("peer0", "failed"), ("all nodes", "ok")):
        checks.comparisons = [CheckResult(id="ledger-blocks", cluster="east", target=target, status=status, summary="")]
        assert await checks.run_share(EAST) == checks.comparisons
        assert checks.summary.status == status


@pytest.mark.parametrize(
    ("check", "code", "held_up", "status"),
    [
        ("tls-handshake", "tls-timeout", 4.0, "skipped"),
        ("dns-resolves", "dns-unreachable", 4.0, "skipped"),
        ("tls-handshake", "tls-timeout", 0.0, "failed"),
        ("tls-handshake", "tls-expired", 4.0, "failed"),
    ],
)
async def test_a_timeout_while_this_process_was_held_up_is_no_failure(check, code, held_up, status, monkeypatch):
    loop = asyncio.get_running_loop()
    read_time = loop.time

    class HeldUpRound(ScriptedRound):
        async def check_from_here(self, step):
            monkeypatch.setattr(loop, "time", lambda: read_time() + held_up)
            await asyncio.sleep(5.0 - held_up)
            failure = CheckResult(id=check, cluster="east", target="peer0", status="failed", summary="", code=code)
            self.results.add_local(failure.model_copy(update={"duration": 5.0, "checked_at": time.time()}))

    checks = HeldUpRound({})
    await checks.run_share(EAST)
    assert [result.status for result in checks.results.local] == [status]
