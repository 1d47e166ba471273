"""The whole life of a network by keys, without a file and without a command line, on simulated clusters."""

from __future__ import annotations

import asyncio
import os
from pathlib import Path
from typing import Any

import pytest
from textual.widgets import Input

from bevel_tui import api
from bevel_tui.cli.dashboard import build_screen
from bevel_tui.cli.setup import WizardOptions, build_wizard
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.operations.deploy.inspection.read_running_network import read_recorded_state
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.process import ClusterSpec, serve
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.wizard.existing_networks import open_preset
from bevel_tui.ui.wizard.start import StartScreen
from bevel_tui.ui.wizard.task_screen import TaskScreen
from tests.deployed import DeployedNetwork, with_deployed_copy
from tests.operations.deploy.absence.outages import deploy, edit
from tests.platforms.ethereum.networks import with_open_defaults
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

    async def opens(self, row: str) -> None:
        await self.wait_for_text("You can change these")
        self.app.focused.highlighted = self.app.focused.get_option_index(row)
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

    async def goes_to_network(self, *words: str) -> None:
        while not isinstance(self.app.screen, StartScreen):
            await self.press_keys("escape")
        await self.wait_for_text("Your networks")
        await self.press_keys("home")
        await self.wait_for_text(*words)  # a wide screen has the details only for the selected network


@pytest.mark.repeated
@pytest.mark.usefixtures("sandbox_in_process")
async def test_a_fabric_network_lives_and_ends_on_the_screens(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    app, setup = build_wizard(WizardOptions(str(tmp_path / "no-kubeconfig"), speed=SPEED))
    app.theme = os.environ.get("BEVEL_TUI_THEME", "dark")
    async with run_app(app, (80, 24)) as pilot:
        ann = Operator(app, pilot)
        await ann.press_keys("enter")
        await ann.expect_screen("clusters", "2 of 3 selected", "● ready")
        await ann.steps("ctrl+n", "down", "ctrl+r")
        await ann.opens("nodes")
        await ann.steps("enter", "down", "down")
        await ann.types("1")  # one orderer keeps the test short
        await ann.expect_screen("organizations", "Orderers")
        await ann.steps("ctrl+n")
        await ann.wait_for_text("Ready to deploy")
        await ann.steps("ctrl+n")
        await press_yes(ann.pilot)
        await ann.waits_for_run(1)
        await ann.expect_screen("deployed", "is deployed and accepts transactions", "hostnames can be reached")
        await ann.wait_for_text("No complete backup is recorded. B Back up")
        await ann.press_keys("B")
        await ann.wait_for_text("public key")
        await ann.press_keys("escape")

        # a channel and an organization
        await ann.goes_to_network("fabric-network", "5/5 nodes")
        await ann.expect_screen("start", "Manage")
        await ann.steps("m", "plus", "2")
        await ann.types("claims")
        await ann.expect_screen("channels", "claims")
        await ann.steps("up", "1", "plus")
        await ann.types("insurer")
        await ann.steps("ctrl+n", "4")
        await ann.expect_screen("changes", "channel claims is created", "+ organization insurer")
        await pilot.resize_terminal(140, 45)  # the warnings come first, and fill a small screen
        await ann.wait_for_text("insurer joins")
        await pilot.resize_terminal(80, 24)
        await ann.press_keys("ctrl+n")
        await ann.expect_screen("changes-asked", "+ organization insurer")
        assert "handoff" not in read_screen(app)
        await press_yes(ann.pilot)
        await ann.waits_for_run(2)

        # a backup, from the dashboard, and its restore
        await ann.goes_to_network("7/7 nodes")
        await ann.press_keys("enter")
        await ann.expect_screen("dashboard", "Healthy", "insurer")
        await ann.press_keys("m")
        await ann.expect_screen("manage", "Back up keys")
        await ann.press_keys("b")
        await ann.expect_screen("backup-asked", "public key")
        await ann.steps("enter", "enter", "w")
        await ann.waits_for_task()
        await ann.expect_screen("backup", "The backup is in")
        key = (tmp_path / "fabric-network-key.txt").read_bytes()
        backups = [
            api.unseal_backup(path.read_bytes(), [key]) for path in (tmp_path / "fabric-network-backup").glob("*.age")
        ]
        assert {backup.organization for backup in backups} == {"supplychain", "carrier", "insurer"}
        await ann.steps("escape", "m", "U")
        await ann.expect_screen("restore-asked", "Private key")
        await ann.steps("enter", "enter", "enter", "enter")
        await ann.waits_for_task()
        await ann.press_keys("escape")
        await ann.expect_screen("unchanged", "Nothing would change")

        # the organization leaves, with consent
        await ann.opens("organizations")
        await ann.steps("end", "minus", "ctrl+n", "4")
        await ann.expect_screen("removal", "- organization insurer")
        await ann.press_keys("ctrl+n")
        await ann.expect_screen("consent", 'Type "insurer"')
        await ann.types("carrier")
        await ann.press_keys("enter")
        assert len(app.sessions) == 2
        await ann.types("insurer")
        await ann.press_keys("enter")
        await ann.waits_for_run(3)

        await ann.goes_to_network("5/5 nodes")
        before = (await api.certificates(kubeconfig=setup.kubeconfig)).certificates
        await ann.steps("m", "R")
        await ann.types("400")
        await ann.press_keys("enter")
        await ann.expect_screen("renewal-asked", "restart one at a time")
        await press_yes(ann.pilot)
        await ann.waits_for_task()
        await ann.expect_screen("renewal", "Renewed the certificates of")
        assert (await api.certificates(kubeconfig=setup.kubeconfig)).certificates[0].left > before[0].left

        await ann.goes_to_network()
        await ann.steps("m", "D", "p")
        await ann.expect_screen("destroy-asked", "--purge-data")
        await ann.types("fabric-network")
        await ann.press_keys("enter")
        await ann.waits_for_run(4)
        await ann.expect_screen("destroyed", "was removed")
        await ann.press_keys("escape")
        await ann.until(lambda: "Your networks" not in read_screen(app), "an empty list")
    assert not list(tmp_path.glob("*.yaml"))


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


@pytest.mark.repeated
async def test_a_network_is_closed_and_restored_on_the_screens(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    network = api.load(str(SMALL)).model_copy(update={"access": "public"})
    contexts, domains = [ClusterSpec(c.context) for c in network.clusters], [str(c.domain) for c in network.clusters]
    async with serve(contexts, speed=SPEED, state_dir=tmp_path / "state", domains=domains) as clusters:
        kubeconfig = str(clusters.kubeconfig)
        options = api.RunOptions(kubeconfig=kubeconfig, journal=False, check=False)
        events = [event async for event in api.deploy(with_open_defaults(network), options)]
        finished = [event for event in events if event.type == "step-finished" and event.kind in ("address", "dns")]
        assert {event.outcome for event in finished} == {"ok"}

        app, setup = build_wizard(WizardOptions(kubeconfig, speed=SPEED))
        async with run_app(app, (80, 24)) as pilot, await KubeClient.connect("bevel-west", kubeconfig) as west:
            ann = Operator(app, pilot)
            await ann.wait_for_text("Your networks", network.name)
            app.screen._adopt_network()
            await ann.expect_screen("nothing-to-adopt", "Nothing to adopt")
            await ann.press_keys("escape")

            await ann.goes_to_network(network.name)
            await app.screen.run_action("manage('close')")
            await ann.wait_for_text("open → closed")
            await ann.press_keys("pagedown")
            await ann.wait_for_text("bevel-tui close ")
            await press_yes(ann.pilot)
            await ann.waits_for_run(1)
            recorded_state = await read_recorded_state(network, options)
            assert all(recorded_state.is_closed(organization) for organization in network.organizations)

            await ann.goes_to_network(network.name)
            await ann.steps("m", "B", "enter", "enter", "w")
            await ann.waits_for_task()
            for other in tmp_path.glob("*-backup/*alpha*"):
                other.unlink()
            keys = ObjectRef("v1", "Secret", "besu-node-member-beta-1-keys", "beta-bes")
            lost = await west.get(keys)
            await west.delete(ObjectRef("v1", "Namespace", "beta-bes"))
            while await west.get(ObjectRef("v1", "Namespace", "beta-bes")):
                await asyncio.sleep(0.2)

            await ann.goes_to_network(network.name)
            await ann.steps("m", "U", "enter", "enter", "enter", "enter")
            await ann.waits_for_task()
            await ann.press_keys("escape")
            await ann.expect_screen("restored", "reinstall in west")
            # The review asks for confirmation only until it knows that the clusters are simulated.
            await ann.until(lambda: setup.is_simulated, "the survey")
            await ann.steps("ctrl+n")
            await ann.waits_for_run(2)
            restored = await west.get(keys)
            assert restored["data"] == lost["data"] and restored["metadata"]["uid"] != lost["metadata"]["uid"]
