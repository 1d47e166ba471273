"""Two companies set up a Besu network with the wizard alone, each in its own home and with its own kubeconfig."""

import asyncio
import shutil

import pytest
import yaml
from textual import events

from bevel_tui.cli.setup import WizardOptions, build_wizard
from bevel_tui.network.wizard.member_rows import make_row
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import SPEED
from tests.ui.snapshot import press_yes, read_screen, run_app, save_screenshot, settle
from tests.ui.wizard import get_current_step

pytestmark = pytest.mark.sandbox
SIZE = (80, 24)
COMPANIES = ("acme", "globex")


class Operator:
    """A company's operator at the wizard."""

    def __init__(self, pilot):
        self.pilot = pilot

    async def press(self, *keys, until=""):
        for key in keys:
            await self.pilot.press(key)
            await settle(self.pilot)
        for _ in range(600):
            if until in " ".join(read_screen(self.pilot.app).split()):
                return
            await self.pilot.pause(0.5)
        raise AssertionError(f"{until!r} did not appear:\n{read_screen(self.pilot.app)}")

    async def enter(self, text, *keys, until=""):
        self.pilot.app.focused.value = text
        await settle(self.pilot)
        await self.press(*keys, until=until)

    async def paste(self, text, *, until):
        self.pilot.app.post_message(events.Paste(text))
        await self.press(until=until)

    def look(self, name):
        save_screenshot(self.pilot.app, name)


def open_wizard_of(company, sandbox, folder, monkeypatch):
    """Move to the company's home, whose kubeconfig has only its own context."""
    home = folder / company
    home.mkdir(exist_ok=True)
    monkeypatch.chdir(home)
    for name in ("HOME", "XDG_STATE_HOME", "XDG_CONFIG_HOME"):
        monkeypatch.setenv(name, str(home))
    kubeconfig = yaml.safe_load(sandbox.kubeconfig.read_text())
    kubeconfig["contexts"] = [one for one in kubeconfig["contexts"] if one["name"] == f"{company}-prod"]
    kubeconfig["current-context"] = f"{company}-prod"
    (home / "kubeconfig").write_text(yaml.safe_dump(kubeconfig))
    return build_wizard(WizardOptions(str(home / "kubeconfig"), speed=SPEED))


async def make_member_row(app, setup):
    async with run_app(app, SIZE) as pilot:
        member = Operator(pilot)
        await member.press("down", "down", "enter", until="Create your row")
        member.look("join")
        await member.press("r", until="● ready")
        await member.press("enter", "enter", until="Who are you")
        member.look("member-names")
        await member.press("ctrl+n", until="Press Enter to create the key")
        member.look("member-key")
        await member.press("enter", until="bevel-tui-row")
        key = make_row(setup.draft).key
        await member.press("escape", "ctrl+n", until=key)
        await member.press("escape")
        await member.enter("trade", "ctrl+n", "enter", until=key)  # the founder has chosen another name
        member.look("member-row")
        return make_row(setup.draft).format()


async def write_shared_file(founder, row, exchange):
    await founder.press("enter", until="● ready")
    await founder.press("enter", "enter", "enter", until="Who runs where?")
    await founder.enter("trade", "down", "down", "down")
    await founder.paste(row[:-9], until="The signing key in this row is damaged.")
    founder.look("founder-bad-row")
    await founder.paste(row.replace(" ", "\n"), until="Added globex.")
    founder.look("founder-names")
    await founder.press("ctrl+n", "down", "enter", until="Folder")
    await founder.enter(str(exchange))
    founder.look("founder-exchange")
    await founder.press("enter", "enter", until="Ready to deploy")
    founder.look("founder-review")
    await founder.press("ctrl+n", until="Create the key, and write the file")
    founder.look("founder-asks")
    await founder.press("w", "enter", until="The file is ready to send")
    founder.look("founder-file")


async def test_two_companies_deploy_besu_from_separate_homes(tmp_path, monkeypatch):
    (tmp_path / "exchange").mkdir()
    specs = [ClusterSpec(f"{company}-prod") for company in COMPANIES]
    domains = [f"{company}-prod.example.test" for company in COMPANIES]
    async with serve(specs, speed=SPEED, state_dir=tmp_path / "sandbox", domains=domains) as sandbox:
        row = await make_member_row(*open_wizard_of("globex", sandbox, tmp_path, monkeypatch))

        async def join():
            app, setup = open_wizard_of("globex", sandbox, tmp_path, monkeypatch)
            shutil.copy(tmp_path / "acme" / "trade-for-members.yaml", "received.yaml")
            async with run_app(app, SIZE) as pilot:
                member = Operator(pilot)
                await member.press(until="waits for the founder's file")
                await member.press("enter", until="Open trade-for-members.yaml")
                member.look("member-continues")
                await member.press("f")
                await member.enter("received.yaml", "enter", until="Ready to deploy")
                member.look("member-review")
                assert (get_current_step(pilot), setup.draft.contexts) == ("review", ("globex-prod",))
                await member.press("ctrl+n")
                await press_yes(pilot)
                await member.press(until="is deployed")

        app, _ = open_wizard_of("acme", sandbox, tmp_path, monkeypatch)
        async with run_app(app, SIZE) as pilot:
            founder = Operator(pilot)
            await write_shared_file(founder, row, tmp_path / "exchange")
            await founder.press("d")
            await press_yes(pilot)
            await founder.press(until="aiting for globex")
            founder.look("founder-waits")
            await asyncio.create_task(join())
            await founder.press(until="is deployed")
