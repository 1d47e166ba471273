"""Starts the wizard against fake clusters, sends it keys and reads its screens."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterable
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from textual.pilot import Pilot
from textual.widgets import Input

from bevel_tui import api
from bevel_tui.api import previews
from bevel_tui.diagnosis.preflight.facts import ClusterFacts
from bevel_tui.diagnosis.preflight.load_balancer import check_load_balancer
from bevel_tui.operations.deploy.plan_diff import Change, Preview
from bevel_tui.plan.forecast import forecast_new_network
from bevel_tui.records.effects import make_effect
from bevel_tui.records.survey import FoundGateway, SurveyRow
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.wizard.recent_presets import RecentPresets
from bevel_tui.ui.wizard.session import Hooks, Setup
from bevel_tui.ui.wizard.start import StartScreen
from bevel_tui.ui.wizard.step_screen import StepScreen
from tests.ui.snapshot import read_screen, settle


def unqueried_context(context: str, **facts: Any) -> SurveyRow:
    """A context that has not been queried yet."""
    return SurveyRow(context=context, server=f"https://{context}.example.com:6443", user="admin", **facts)


def ready_context(context: str, **facts: Any) -> SurveyRow:
    """A context whose cluster has answered."""
    known: dict[str, Any] = {
        "state": "reachable",
        "complete": True,
        "seconds": 0.042,
        "version": "v1.33.1",
        "provider": "plain",
        "nodes": 3,
        "ready_nodes": 3,
        "cpu": 12.0,
        "memory": 48 * 2**30,
        "storage_class": "standard",
        "storage_classes": ("standard",),
        "load_balancer": True,
        "load_balancer_why": "MetalLB is installed",
        "missing_rights": (),
        "gateways": (),
        "external_dns": False,
        "uid": context,
        "simulated": False,
    }
    return unqueried_context(context, **{**known, **facts})


EAST = ready_context(
    "arn:aws:eks:eu-west-1:123456789012:cluster/east",
    version="v1.33.1-eks-4096722",
    provider="EKS",
    load_balancer_why="AWS provides load balancers",
)
WEST = ready_context("west-admin", provider="AKS", gateways=(FoundGateway("haproxy", "edge", "haproxy", "192.0.2.7"),))
DEAD = replace(
    unqueried_context("old-lab"),
    state="dead",
    complete=True,
    cause="old-lab.example.com:6443: Connection refused",
    remedy="Check the network, VPN and the server address.",
)
LOGIN = replace(
    unqueried_context("gke-prod"),
    state="login",
    complete=True,
    cause="gke-gcloud-auth-plugin wants to ask you something before it logs in",
)
TWIN = ready_context(
    "west-reader", uid="west-admin", same_as=("west-admin",), missing_rights=("cluster-wide: create namespaces",)
)
KIND_BALANCER = check_load_balancer(ClusterFacts({}.get, "kind"))
KIND = ready_context(
    "kind-lab",
    provider="kind",
    load_balancer=False,
    load_balancer_why=KIND_BALANCER.reason,
    problems=(KIND_BALANCER.problem,),
    nodes=1,
    ready_nodes=1,
    cpu=4.0,
)

CLUSTERS = (EAST, WEST, DEAD, LOGIN, TWIN, KIND)


class DeployRequests:
    """The deployments that the wizard has requested."""

    def __init__(self) -> None:
        self.calls: list[tuple[Any, str | None, Path | None]] = []

    def __call__(self, app: Any, network: Any, setup: Setup) -> None:
        self.calls.append((network, setup.kubeconfig, setup.saved))


def open_wizard(
    monkeypatch: pytest.MonkeyPatch,
    folder: Path,
    rows: Iterable[SurveyRow] = CLUSTERS,
    *,
    hooks: Hooks | None = None,
) -> tuple[BevelApp, Setup]:
    """The application at its start screen; presets are written into `folder`."""
    found = tuple(rows)

    def contexts(_kubeconfig: str | None = None) -> tuple[SurveyRow, ...]:
        return tuple(unqueried_context(r.context) for r in found)

    async def survey(_kubeconfig: str | None = None, names: Iterable[str] | None = None) -> AsyncIterator[SurveyRow]:
        for r in found:
            if names is None or r.context in names:
                yield r

    async def read_forecast(network, _options):
        return forecast_new_network(network)

    monkeypatch.setattr(previews, "read_forecast", read_forecast)
    monkeypatch.setattr(api, "contexts", contexts)
    monkeypatch.setattr(api, "look", survey)
    monkeypatch.chdir(folder)
    setup = Setup(hooks=hooks or Hooks(), recent=RecentPresets(folder / "state" / "recent.json"))
    return BevelApp(StartScreen(setup, clusters=bool(found)), clock=lambda: 0.0), setup


def edit_running_network(monkeypatch, folder, preset="besu-haproxy"):
    """The wizard with the answers of a running network. In its clusters, only another block period restarts nodes."""
    app, setup = open_wizard(monkeypatch, folder, [ready_context("bevel-east"), ready_context("bevel-west")])
    network = api.load(preset)
    setup.begin(network)
    setup.lock_settings(network)

    async def preview(wanted, _options):
        if getattr(wanted.platform, "block_period", None) == getattr(network.platform, "block_period", None):
            return Preview()
        restarts = make_effect("nodes-restart", "validator", "4 validators of supplychain restart one at a time")
        return Preview((restarts,), (Change("east/supplychain-bes/validator-1", "upgrade", "its values differ"),))

    monkeypatch.setattr(api, "preview", preview)
    monkeypatch.setattr(api, "prepare", lambda: None)
    return app, setup


async def wait_until_idle(pilot: Pilot[Any]) -> None:
    """Wait until all keys, messages and workers have been processed."""
    await pilot.pause()
    if any(not worker.is_finished for worker in pilot.app.workers):
        await pilot.app.workers.wait_for_complete()
    await pilot.pause()


async def press(pilot: Pilot[Any], *keys: str) -> None:
    for key in keys:
        await pilot.press(key)
        await wait_until_idle(pilot)


async def go_to_review(pilot: Pilot[Any]) -> None:
    await press(pilot, "ctrl+r")
    await settle(pilot)


async def open_row(pilot: Pilot[Any], key: str) -> None:
    """Press Enter on a row of the review."""
    await settle(pilot)
    answers = pilot.app.screen.query_one("#answers")
    answers.highlighted = answers.get_option_index(key)
    await press(pilot, "enter")


async def open_setting(pilot: Pilot[Any], words: str) -> None:
    """Search the review, and press Enter on the first result."""
    await press(pilot, "slash")
    await type_text(pilot, words)
    await press(pilot, "enter", "enter")


async def type_text(pilot: Pilot[Any], text: str) -> None:
    focused = pilot.app.focused
    assert isinstance(focused, Input), focused
    focused.value = text
    await wait_until_idle(pilot)


def get_current_step(pilot: Pilot[Any]) -> str:
    screen = pilot.app.screen
    assert isinstance(screen, StepScreen), screen
    return screen.section_id


def assert_shows(pilot: Pilot[Any], *words: str) -> None:
    shown = " ".join(read_screen(pilot.app).split())
    for word in words:
        assert word in shown, read_screen(pilot.app)
