"""A cluster that falls silent while Helm is at work: the run waits, looks at what there is, and goes on by itself."""

from __future__ import annotations

import asyncio
from typing import Any

import looptime  # noqa: F401 - its marker makes time virtual
import pytest

from bevel_tui import cli
from bevel_tui.clusters.connect_clusters import LOG_IN_AGAIN
from bevel_tui.clusters.helm.driver import HelmOutcome
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.state.lease import lease_ref
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.operations.deploy.install import api_outage as silence

pytestmark = pytest.mark.looptime(start=0)
STEP = "east/alpha/validator-1"


def verbs(harness: Any, release: str = "validator-1") -> list[str]:
    return [o.verb for o in harness.helm.operations if o.release == release]


def statuses(harness: Any, release: str = "validator-1") -> set[str]:
    return {
        obj["metadata"]["labels"]["status"]
        for key, obj in harness.clusters["east"].objects.items()
        if key[1] == "Secret" and (obj["metadata"].get("labels") or {}).get("name") == release
    }


def list_warned_steps(events: list[Any]) -> list[str]:
    return [event.step for event in events if event.type == "notice" and event.level == "warning"]


def told(events: list[Any], kind: str) -> list[str]:
    mine = [e for e in events if e.type == kind and getattr(e, "step", None) == STEP]
    return [line for e in mine for line in ([e.text] if kind == "notice" else e.waiting_for)]


@pytest.mark.parametrize("left", ["", "pending-install", "failed"])
async def test_run_completes_after_a_cluster_was_silent(harness: Any, left: str) -> None:
    harness.helm.lost["validator-1"] = [left]
    events = await harness.run()
    assert events[-1].exit_code == 0, events[-1].error
    # what is left says how it is done again: with its hooks, as the repair table has it
    assert verbs(harness) == ["install", "install"]
    assert "deployed" in statuses(harness)
    assert [line for line in told(events, "step-waiting") if "cluster east" in line]
    assert STEP in list_warned_steps(events)
    assert len([e for e in events if e.type == "release-applied" and e.step == STEP]) == 1
    quiet = len(harness.writes())
    assert (await harness.run())[-1].exit_code == 0
    assert len(harness.writes()) == quiet


@pytest.mark.parametrize("left", ["", "pending-upgrade", "failed"])
async def test_an_upgrade_too(harness: Any, left: str) -> None:
    await harness.run()
    step = harness.release("east", "alpha", "validator-1")
    harness.plan = harness.plan.changed(step.id, values={**step.values, "more": True})
    harness.helm.lost["validator-1"] = [left]
    events = await harness.run()
    assert events[-1].exit_code == 0, events[-1].error
    assert verbs(harness) == ["install", "upgrade", "upgrade"]
    assert "deployed" in statuses(harness)
    assert not {s for s in statuses(harness) if s.startswith("pending")}


async def test_a_removal_too(harness: Any) -> None:
    await harness.run()
    harness.helm.lost["validator-1"] = ["uninstalling"]
    events = await harness.run("destroy", purge_data=True)
    assert events[-1].exit_code == 0, events[-1].error
    assert verbs(harness) == ["install", "uninstall", "uninstall"]
    assert statuses(harness) == set()


async def test_silence_again_and_again_is_outlasted_a_few_times(harness: Any) -> None:
    harness.helm.lost["validator-1"] = ["pending-install"] * (silence.TIMES + 1)
    events = await harness.run()
    assert events[-1].exit_code == 1
    assert "'east'" in events[-1].error and "Helm: Get" in events[-1].error
    assert verbs(harness) == ["install"] * (silence.TIMES + 1)


async def test_silent_cluster_fails_only_its_own_steps(harness: Any) -> None:
    harness.helm.lost["member"] = [""]
    harness.helm.away = 1e6
    events = await harness.run()
    assert events[-1].exit_code == 1
    ended = {e.step: e.outcome for e in events if e.type == "step-finished"}
    assert ended["west/beta/member"] == "failed"
    assert ended["east/check"] == "ok"
    assert silence.OUTAGE_TIMEOUT <= events[-1].duration < silence.OUTAGE_TIMEOUT + 120


async def test_run_stops_after_another_run_took_the_lease(harness: Any) -> None:
    """Our line was cut for so long that our Lease was taken over."""
    harness.helm.lost["validator-1"] = ["pending-install"]
    harness.helm.away = 200.0
    east = harness.clusters["east"]

    def taken() -> None:
        ref = lease_ref("supply")
        east.objects[ref.api_version, ref.kind, ref.namespace, ref.name]["spec"]["holderIdentity"] = "other@else:1:r"

    asyncio.get_running_loop().call_later(150, taken)
    events = await harness.run()
    assert events[-1].exit_code != 0
    assert verbs(harness) == ["install"]
    assert statuses(harness) == {"pending-install"}


async def test_a_stop_ends_the_wait(harness: Any) -> None:
    harness.helm.lost["validator-1"] = ["pending-install"]
    harness.helm.away = 1e6
    cancel = Cancellation()
    asyncio.get_running_loop().call_later(60, cancel.request)
    events = await harness.run(cancel=cancel)
    assert events[-1].exit_code == 130
    # giving back the Lease may take a while, the wait itself ends at once
    assert events[-1].duration < 75


async def test_checks_that_met_it_are_asked_again(harness: Any, monkeypatch: pytest.MonkeyPatch) -> None:
    ask, times = harness.reach.check, iter((True, False))

    async def check(access: Any, *more: Any, **options: Any) -> Any:
        if access.name == "east" and next(times, False):
            raise ApiError(0, "Unreachable", "no answer in time")
        async for result in ask(access, *more, **options):
            yield result

    monkeypatch.setattr(harness.reach, "check", check)
    events = await harness.run()
    assert events[-1].exit_code == 0, events[-1].error
    assert list_warned_steps(events) == ["east/check"]


@pytest.mark.parametrize("command", ["deploy", "destroy"])
async def test_run_with_expired_login_says_to_log_in_again(harness: Any, command: str) -> None:
    if command == "destroy":
        await harness.run()
    error = "Kubernetes cluster unreachable: the server has asked for the client to provide credentials"
    harness.helm.answers["validator-1"] = HelmOutcome(ok=False, error=error, reason="silent")
    last = (await harness.run(command))[-1]
    assert last.exit_code == 3 and last.remedy.startswith(LOG_IN_AGAIN)


def test_expired_login_during_any_command_gives_exit_code_3() -> None:
    refusal = cli._explain_error(ApiError(401, "Unauthorized", "Unauthorized"))
    assert refusal is not None and refusal.exit_code == 3
    assert str(refusal.remedy).startswith(LOG_IN_AGAIN)
