"""The dashboard's history lists the revisions, and its rollback runs what its dialog has shown."""

import re
from types import SimpleNamespace

import pytest

from bevel_tui import api
from bevel_tui.cli import dashboard
from bevel_tui.operations.deploy.plan_diff import Preview
from bevel_tui.plan.revisions.rollback_preset import Rollback
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.revisions import KeptSetting, Revision
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.dashboard import rollback_dialog
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.wizard.session import Setup
from tests.ui.dashboard.dashboard_driver import press, wait_until_drawn
from tests.ui.dashboard.sample_snapshots import FakeWatch, healthy
from tests.ui.snapshot import press_yes, read_screen, run_app, wait_for_text

REVISIONS = [
    Revision(number=1, preset="", outcome="succeeded", time=100, user="ann"),
    Revision(number=2, preset="", outcome="succeeded", time=200, user="ann", changes=("add bank",)),
    Revision(number=3, preset="", outcome="failed", time=300, user="bob", changes=("platform.version 1 -> 2",)),
]
PREVIEW = Preview()


@pytest.fixture
def deployments(monkeypatch):
    """Replace the clusters' part of a rollback, and collect the deployments that the dashboard starts."""
    started = []

    async def read_history(network, kubeconfig):
        return REVISIONS

    async def prepare_rollback(network, number, options):
        return Rollback(REVISIONS[(number or 2) - 1], network, (KeptSetting("storage", "a volume cannot shrink"),))

    async def preview(network, options):
        return PREVIEW

    def open_deployment(deployment):
        started.append(deployment)
        return BaseScreen()

    monkeypatch.setattr(api, "read_history", read_history)
    monkeypatch.setattr(api, "prepare_rollback", prepare_rollback)
    monkeypatch.setattr(api, "preview", preview)
    monkeypatch.setattr(rollback_dialog, "DeployScreen", open_deployment)
    return started


@pytest.mark.parametrize(
    ("key", "label", "revision"), [("home", "Roll back to revision 2", 2), ("end", "Roll back to revision 1", 1)]
)
async def test_the_history_rolls_back_to_the_previewed_revision(key, label, revision, deployments):
    screen = dashboard.build_screen(FakeWatch(healthy()), probe=None, setup=Setup())
    async with run_app(BevelApp(screen), (80, 24)) as pilot:
        await wait_until_drawn(pilot, screen.source, 1)
        await press(pilot, "H")
        await wait_for_text(pilot, "revision 3")
        rows = re.findall(r"revision (\d) +. (failed|ok)", read_screen(pilot.app))
        assert rows == [("3", "failed"), ("2", "ok"), ("1", "ok")]
        assert "(current) platform.version 1 -> 2" in read_screen(pilot.app)
        await press(pilot, key)
        await wait_for_text(pilot, f" a  {label}", "a Roll back")
        await press(pilot, "a")
        await wait_for_text(
            pilot, f"bevel-tui rollback besu-two-clusters {revision}", "storage stays as it is: a volume cannot shrink"
        )
        assert not deployments
        await press_yes(pilot)
        outcome = screen.source.repair_outcome
    assert [(one.options.restores, one.options.shown) for one in deployments] == [(revision, PREVIEW.shown)]
    assert outcome == ("waiting", f"Checking whether the rollback to revision {revision} worked.")


@pytest.mark.parametrize("needs", ["version", ""], ids=["needs consent", "refused"])
async def test_a_risky_rollback_only_runs_with_typed_consent(needs, deployments, monkeypatch):
    async def preview(network, options):
        if options.allow_destructive:
            return PREVIEW
        change = SimpleNamespace(group="refuse", needs=needs)
        return Preview(changes=(change,), error=BevelError(Code.USAGE, "Nodes would not start."))

    monkeypatch.setattr(api, "preview", preview)
    screen = dashboard.build_screen(FakeWatch(healthy()), probe=None, setup=Setup())
    async with run_app(BevelApp(screen), (80, 24)) as pilot:
        await wait_until_drawn(pilot, screen.source, 1)
        screen.action_manage("rollback")
        await wait_for_text(pilot, "Nodes would not start.")
        assert ('y changes nothing yet: you type "version"' in read_screen(pilot.app)) is bool(needs)
        await press_yes(pilot)
        assert not deployments
        if needs:
            await press(pilot, *needs, "enter")
            await wait_for_text(pilot, "bevel-tui rollback besu-two-clusters 2 --allow-destructive version")
            await press_yes(pilot)
    assert [one.options.allow_destructive for one in deployments] == ([(needs,)] if needs else [])


async def test_a_refused_rollback_of_a_healthy_network_is_no_success(deployments, monkeypatch):
    def refuse(network, options, control):
        raise BevelError(Code.CONFIRMATION, "Another run was faster.")

    monkeypatch.setattr(api, "deploy", refuse)
    monkeypatch.setattr(rollback_dialog, "DeployScreen", DeployScreen)
    screen = dashboard.build_screen(FakeWatch(healthy()), probe=None, setup=Setup())
    async with run_app(BevelApp(screen), (80, 24)) as pilot:
        await wait_until_drawn(pilot, screen.source, 1)
        screen.action_manage("rollback")
        await wait_for_text(pilot, "Roll back to revision 2")
        await press_yes(pilot)
        await wait_for_text(pilot, "Another run was faster.")
        await press(pilot, "escape")
        await wait_for_text(pilot, "✗ The rollback to revision 2 did not work. Another run was faster.")


async def test_a_read_only_history_offers_no_rollback(deployments):
    screen = dashboard.build_screen(FakeWatch(healthy()), probe=None, setup=Setup(), readonly=True)
    async with run_app(BevelApp(screen), (80, 24)) as pilot:
        await wait_until_drawn(pilot, screen.source, 1)
        await press(pilot, "H")
        await wait_for_text(pilot, "Deployed by bob. It failed.")
        history = pilot.app.screen
        await press(pilot, "a")
        assert pilot.app.screen is history and "Roll back" not in read_screen(pilot.app)


async def test_the_history_says_why_its_revisions_are_missing(monkeypatch):
    async def fail(network, kubeconfig):
        raise BevelError(Code.CLUSTER_UNREACHABLE, "No response.")

    monkeypatch.setattr(api, "read_history", fail)
    screen = dashboard.build_screen(FakeWatch(healthy()), probe=None, setup=Setup())
    async with run_app(BevelApp(screen), (80, 24)) as pilot:
        await wait_until_drawn(pilot, screen.source, 1)
        await press(pilot, "H")
        await wait_for_text(pilot, "Cannot read the revisions: No response.")
