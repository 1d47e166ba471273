"""A running network is managed by keys, without a file and without a command line, on simulated clusters."""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any

import pytest
from textual.widgets import Input

from bevel_tui import api
from bevel_tui.cli.dashboard import build_screen
from bevel_tui.cli.setup import WizardOptions, build_wizard
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.wizard.existing_networks import open_preset
from bevel_tui.ui.wizard.network_actions import NetworkActions
from bevel_tui.ui.wizard.session import Setup
from bevel_tui.ui.wizard.task_screen import TaskScreen
from tests.deployed import DeployedNetwork, with_deployed_copy
from tests.operations.deploy.absence.outages import deploy, edit
from tests.ui.deploy_user import DeployScreenUser
from tests.ui.snapshot import press_yes, read_screen, run_app, save_screenshot

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(900)]
SPEED = 60.0
SMALL = Path(__file__).parents[1] / "faults" / "small.yaml"


class Operator(DeployScreenUser):
    """A person who also types, and whose screens are kept as pictures."""

    async def expect_screen(self, name: str, *words: str) -> None:
        await self.wait_for_text(*words)
        save_screenshot(self.app, f"walk-{name}")

    async def steps(self, *keys: str) -> None:
        for key in keys:
            await self.press_keys(key)

    async def types(self, text: str) -> None:
        await self.until(lambda: isinstance(self.app.focused, Input), "a text field")
        self.app.focused.value = text
        await self.press_keys()

    async def confirms_with(self, text: str) -> None:
        await self.types(text)
        await self.press_keys("enter")

    async def waits_for_run(self, count: int) -> Any:
        await self.until(lambda: len(self.app.sessions) == count, "a new run")
        session = self.app.sessions[-1]
        while session.running and not session.view.held:
            await asyncio.sleep(0.2)
        assert session.view.finished is not None and session.view.finished.outcome == "ok", read_screen(self.app)
        return session

    async def waits_for_task(self) -> None:
        await self.until(lambda: isinstance(self.app.screen, TaskScreen), "a task")
        while self.app.screen.state == "running":
            await asyncio.sleep(0.2)
        assert self.app.screen.state == "ok", read_screen(self.app)


@with_deployed_copy(str(SMALL))
async def test_a_network_of_an_earlier_session_is_found_and_compared(
    deployed: DeployedNetwork, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    preset = tmp_path / "mine.yaml"
    preset.write_text(SMALL.read_text() + "# my note\n")
    network, kubeconfig = deployed.network, deployed.options.kubeconfig

    app, setup = build_wizard(WizardOptions(kubeconfig, speed=SPEED))
    async with run_app(app, (140, 45)) as pilot:
        ann = Operator(app, pilot)
        await ann.expect_screen("found", "Your networks", network.name, "accepts transactions")
        await ann.press_keys("enter")
        await ann.expect_screen("blocks", "Healthy", "Logs: ", "No backup recorded", "B Back up")
        await ann.press_keys("E")
        await ann.wait_for_text("You can change these")
        await ann.press_keys("escape")
        await ann.press_keys("o")
        await ann.expect_screen("connection", "--connect-to ::127.")
        await ann.steps("escape", "escape")

        # its file, opened like any other preset
        open_preset(app, setup, preset)
        await ann.wait_for_text("Nothing would change")
        setup.draft.add_organization()
        await ann.wait_for_text("+ organization", "1 member node")
        await ann.steps("ctrl+s", "enter")
        assert preset.read_text().endswith("# my note\n") and api.load(str(preset)) != network

    # the command `dashboard` has the same actions
    app = BevelApp(build_screen(api.watch(kubeconfig=kubeconfig), kubeconfig=kubeconfig, probe=None))
    async with run_app(app, (80, 24)) as pilot:
        ann = Operator(app, pilot)
        await ann.wait_for_text("Unknown", "validator-1")  # without checks, no node is asked
        await ann.steps("m", "E")
        await ann.wait_for_text("You can change these")
        await ann.steps("slash", *"beta", "space", *"members", "enter", "enter", "2", "enter")
        await ann.wait_for_text("1 → 2", "+ beta/member-beta-2")
        await ann.steps("backspace")
        await ann.wait_for_text("Nothing would change")
        await ann.steps("escape", "escape")
        await app.screen.run_action("manage('close')")  # the menu omits it for a network that is closed already
        await ann.wait_for_text("bevel-tui close ")
        await press_yes(ann.pilot)
        assert (await ann.waits_for_run(1)).deployment.options.close


@with_deployed_copy(str(SMALL))
async def test_the_dashboard_rolls_a_failed_change_back(deployed: DeployedNetwork) -> None:
    kubeconfig = deployed.options.kubeconfig
    await activate_fault(deployed.sandbox.runtime.world, deployed.sandbox.clusters, "image-missing:*:26.11.99")
    await deploy(deployed, edit(deployed.network, ("platform.version", "26.11.99"), ("probe", {"pods": False})))

    app = BevelApp(build_screen(api.watch(kubeconfig=kubeconfig), kubeconfig=kubeconfig, probe=None))
    async with run_app(app, (80, 24)) as pilot:
        ann = Operator(app, pilot)
        await ann.wait_for_text("A change failed on")
        await ann.press_keys("a")
        await ann.wait_for_text("26.11.99 → ", "revision 1")
        await press_yes(ann.pilot)
        await ann.waits_for_run(1)
    revisions = await api.read_history(deployed.network, kubeconfig=kubeconfig)
    assert [revision.restores for revision in revisions] == [None, None, 1]


@contextlib.asynccontextmanager
async def open_actions(deployed: DeployedNetwork) -> AsyncIterator[tuple[Operator, NetworkActions, Setup]]:
    """Open the actions of the menu Manage on a home screen that watches nothing, because watching costs the most."""
    app, setup = build_wizard(WizardOptions(deployed.options.kubeconfig, speed=SPEED))
    setup.hooks = setup.hooks._replace(watch=None)
    async with run_app(app, (80, 24)) as pilot:
        yield Operator(app, pilot), NetworkActions(app, setup, deployed.network), setup


@with_deployed_copy(str(SMALL))
async def test_a_lost_key_is_backed_up_and_restored_on_the_screens(
    deployed: DeployedNetwork, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    async with (
        open_actions(deployed) as (ann, actions, _),
        await KubeClient.connect("bevel-west", deployed.options.kubeconfig) as west,
    ):
        actions.back_up()
        await ann.expect_screen("backup-asked", "public key")
        await ann.steps("enter", "enter", "w")
        await ann.waits_for_task()
        await ann.press_keys("escape")
        key = (tmp_path / "soak-key.txt").read_bytes()
        files = {api.unseal_backup(path.read_bytes(), [key]).organization: path for path in tmp_path.glob("*/*.age")}
        assert files.keys() == {"alpha", "beta"}

        files["alpha"].unlink()  # the dialog proposes the newest file
        node_keys = ObjectRef("v1", "Secret", "besu-node-member-beta-1-keys", "beta-bes")
        lost = await west.get(node_keys)
        await west.delete(node_keys)
        actions.restore()
        await ann.expect_screen("restore-asked", "Private key")
        await ann.steps("enter", "enter", "enter", "enter")
        await ann.waits_for_task()
        assert (await west.get(node_keys))["data"] == lost["data"]


@with_deployed_copy(str(SMALL))
async def test_removing_an_organization_needs_its_typed_name(deployed: DeployedNetwork) -> None:
    consents = []
    async with open_actions(deployed) as (ann, actions, setup):
        setup.hooks = setup.hooks._replace(deploy=lambda _app, _network, setup: consents.append(setup.consent))
        actions.edit()
        setup.draft.remove_organization(1)
        await ann.press_keys("4")
        await ann.expect_screen("removal", "- organization beta")
        await ann.press_keys("ctrl+n")
        await ann.expect_screen("consent", 'Type "beta"')
        await ann.confirms_with("alpha")
        assert consents == []
        await ann.confirms_with("beta")
        assert consents == [("beta",)]


@pytest.mark.parametrize(("key", "purges"), [("k", False), ("p", True)], ids=["stop", "purge"])
@with_deployed_copy(str(SMALL))
async def test_destroying_needs_the_networks_typed_name_and_deletes_data_only_for_a_purge(
    deployed: DeployedNetwork, key: str, purges: bool
) -> None:
    runs = []
    async with open_actions(deployed) as (ann, actions, _):
        actions._open_run = runs.append
        actions.destroy()
        await ann.wait_for_text("Stop or remove soak")
        await ann.press_keys(key)
        await ann.expect_screen("destroy-asked", 'Type "soak"')
        await ann.confirms_with("yes")
        assert runs == []
        await ann.confirms_with("soak")
    assert [(run.destroy, run.options.purge_data) for run in runs] == [(True, purges)]
