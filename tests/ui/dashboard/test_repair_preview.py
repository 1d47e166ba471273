"""A repair that deploys does what its dialog showed, even if the network's faults change while the dialog is open."""

from types import SimpleNamespace

import pytest

from bevel_tui import api
from bevel_tui.cli import dashboard
from bevel_tui.operations.deploy.plan_diff import Preview
from bevel_tui.records.effects import ShownEffects
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.findings import Finding
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.dashboard.action_dialog import offer_actions
from bevel_tui.ui.deployment import run_screen
from bevel_tui.ui.wizard.session import Setup
from tests.ui.dashboard.dashboard_driver import wait_until_drawn
from tests.ui.dashboard.sample_snapshots import FakeWatch, scaled_to_zero, with_missing_image
from tests.ui.snapshot import press_yes, read_screen, run_app, wait_for_text

NETWORK = "besu-two-clusters"
MISSING_RELEASE = Finding(
    code="HELM-MISSING",
    cause="",
    remedy="",
    command=f"bevel-tui deploy {NETWORK}",
    cluster="east",
    namespace="supplychain-bes",
    kind="Release",
    name="not-installed",
)


@pytest.fixture
def deployments(monkeypatch):
    """Replace the clusters' part of a repair, and collect the deployments that the dashboard starts."""
    started = []

    async def read_deployed(network, kubeconfig):
        return network

    async def preview(network, options):
        return Preview()

    def open_deployment(deployment):
        started.append(deployment)
        return BaseScreen()

    monkeypatch.setattr(dashboard, "read_deployed", read_deployed)
    monkeypatch.setattr(api, "preview", preview)
    monkeypatch.setattr(run_screen, "DeployScreen", open_deployment)
    return started


def break_network(causes):
    return with_missing_image() if causes == 1 else with_missing_image(scaled_to_zero("validator-1"))


@pytest.mark.parametrize(
    ("previewed_causes", "later_causes", "skips_checks"),
    [(1, 2, False), (2, 1, True)],
    ids=["a-cause-appears", "a-cause-disappears"],
)
async def test_repair_skips_its_checks_only_if_its_dialog_said_so(
    previewed_causes, later_causes, skips_checks, deployments
):
    fake_watch = FakeWatch(break_network(previewed_causes))
    screen = dashboard.build_screen(fake_watch, probe=None, setup=Setup())
    async with run_app(BevelApp(screen), (120, 40)) as pilot:
        await wait_until_drawn(pilot, screen.source, 1)
        offer_actions(screen, screen.source, MISSING_RELEASE)
        await wait_for_text(pilot, "Do it")
        dialog = read_screen(pilot.app)
        fake_watch.queue.put_nowait(break_network(later_causes))
        await wait_until_drawn(pilot, screen.source, 2)
        assert len(screen.source.situations[NETWORK].causes) == later_causes
        await press_yes(pilot)
    assert ("so the run skips its checks" in dialog) is skips_checks
    assert ("Equivalent command:" in dialog) is not skips_checks
    assert [deployment.options.check for deployment in deployments] == [not skips_checks]


async def test_repair_of_one_of_several_causes_skips_its_checks_even_if_the_preview_fails(deployments, monkeypatch):
    async def fail_preview(network, options):
        raise BevelError(Code.CLUSTER_UNREACHABLE, "No response.")

    monkeypatch.setattr(api, "preview", fail_preview)
    screen = dashboard.build_screen(FakeWatch(break_network(causes=2)), probe=None, setup=Setup())
    async with run_app(BevelApp(screen), (120, 40)) as pilot:
        await wait_until_drawn(pilot, screen.source, 1)
        offer_actions(screen, screen.source, MISSING_RELEASE)
        await wait_for_text(pilot, "Cannot preview the changes: No response.")
        await press_yes(pilot)
    assert [deployment.options.check for deployment in deployments] == [False]
    assert deployments[0].options.shown == ShownEffects()


async def test_repair_that_needs_consent_has_no_yes(deployments, monkeypatch):
    async def preview(network, options):
        return Preview(changes=(SimpleNamespace(group="refuse", needs="maker", is_effect=True),))

    monkeypatch.setattr(api, "preview", preview)
    screen = dashboard.build_screen(FakeWatch(break_network(causes=1)), probe=None, setup=Setup())
    async with run_app(BevelApp(screen), (120, 40)) as pilot:
        await wait_until_drawn(pilot, screen.source, 1)
        offer_actions(screen, screen.source, MISSING_RELEASE)
        await wait_for_text(pilot, "but only with your consent.")
        await press_yes(pilot)
    assert not deployments
