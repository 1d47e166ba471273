"""Record the README's animation: `python -m tests.ui.record_readme [FILE]`.

The real program runs against simulated clusters, driven by key presses. Only the timing is edited, and two lines are
added below the screen: the sample client's latest report, and a caption.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import sys
import tempfile
from pathlib import Path
from typing import Any

from rich.segment import Segment
from rich.style import Style

from bevel_tui.cli.setup import WizardOptions, build_wizard
from bevel_tui.network.ledger.fatal_losses import find_critical_clusters
from bevel_tui.network.model import Network
from bevel_tui.records.client_report import ClientReport
from bevel_tui.sandbox.practice import follow_client, set_partition, start_client, stop_ledger
from bevel_tui.sandbox.process import start
from bevel_tui.system.tasks import stop_tasks
from bevel_tui.ui.app import BevelApp
from bevel_tui.views.demo_guide import format_client_line
from tests.ui.deploy_user import TIMEOUT_SECONDS, DeployScreenUser
from tests.ui.screenshots import RECORDING, Frame, animate
from tests.ui.snapshot import read_lines, read_screen, run_app, save_screenshot, settle

WIDTH, HEIGHT = 100, 32
SPEED = 5.0
TITLE = "bevel-tui deploys a Besu network to three simulated clusters, and explains and repairs an outage"
CONTEXTS = ["east", "west", "north"]
_WRITING = Style(color="#9ece6a")
_FAILING = Style(color="#12151c", bgcolor="#f7768e", bold=True)
_CAPTION = Style(color="#12151c", bgcolor="#d5d9e6", bold=True)


class Recorder(DeployScreenUser):
    """A user whose screen is filmed."""

    def __init__(self, app: BevelApp, pilot: Any) -> None:
        super().__init__(app, pilot)
        self.frames: list[Frame] = []
        self.caption = ""
        self.client = ClientReport()

    async def watch_client(self, network: Network, kubeconfig: str) -> None:
        await start_client(network, kubeconfig)
        async for report in follow_client(network, kubeconfig):
            self.client = report

    async def capture(self, seconds: float) -> Frame:
        await settle(self.pilot)
        caption = [Segment(self.caption.center(WIDTH), _CAPTION)]
        client = format_client_line(self.client) if self.client.write else ""
        client_line = [Segment(client.center(WIDTH), _FAILING if self.client.error else _WRITING)]
        return Frame([*read_lines(self.app), client_line, caption], seconds)

    async def show(self, seconds: float, *words: str, after: str = "") -> None:
        """Press the key `after`, wait for the words, and show that screen for `seconds`."""
        await self.press_keys(*after.split())
        await self.wait_for_text(*words)
        await asyncio.sleep(0.5)  # some panels redraw on a timer
        self.frames.append(await self.capture(seconds))
        save_screenshot(self.app, f"recording-{len(self.frames):02}")

    async def show_live(self, count: int, *words: str, after: str = "") -> None:
        """Like `show`, but for a screen that moves: add `count` frames of one second, taken two seconds apart."""
        await self.show(1, *words, after=after)
        for _ in range(count - 1):
            await asyncio.sleep(1.5)
            await self.show(1)

    async def film(self, seconds: int, *, until: str) -> None:
        """Film the screen until a text appears, as a time lapse of `seconds` with two frames per second."""
        frames = []
        async with asyncio.timeout(TIMEOUT_SECONDS):
            while not frames or until not in read_screen(self.app):
                frames.append(await self.capture(0.5))
                await asyncio.sleep(0.4)
        count = 2 * seconds
        self.frames += [frames[number * len(frames) // count] for number in range(count)]


async def answer_wizard(user: Recorder) -> None:
    user.caption = "Choose clusters and a ledger, and the wizard proposes a network"
    await user.wait_for_text("New network")
    await user.press_keys("enter")
    await user.until(lambda: read_screen(user.app).count("● ready") == 3, "three ready clusters")
    await user.show(1, "3 of 3 selected", after="space down space down space")
    await user.show(1, "Hyperledger Besu", after="ctrl+n")
    await user.press_keys("ctrl+n")
    await user.wait_for_text("step 3 of 5")
    await user.show(1.5, "step 4 of 5", after="ctrl+n")
    for step in ("step 5 of 5", "Permanent"):
        await user.press_keys("ctrl+n")
        await user.wait_for_text(step)
    await user.until(lambda: not user.app.activities.labels, "the end of the checks")
    await user.show(2, "Ready to deploy")
    await user.press_keys("ctrl+n")
    await user.wait_for_text("Back to review")
    await user.press_keys("s")
    await user.wait_for_text(".yaml")
    await user.press_keys("enter")


async def watch_deployment(user: Recorder) -> None:
    user.caption = "Deploy to three clusters (simulated, and sped up)"
    await user.wait_for_text("Deploying ")
    user.app.clear_notifications()
    await user.film(2, until="is deployed")
    await user.wait_for_text("can be reached")


async def repair_outage(user: Recorder, network: Network, kubeconfig: str) -> None:
    user.caption = "A client writes to the ledger"
    await user.press_keys("w")
    await user.until(lambda: user.client.committed >= 80, "enough traffic for the graph")
    await user.show_live(3, "Dashboard", "Healthy")
    user.caption = "A script stops three validators. The board shows the cause and the fix"
    await stop_ledger(network, kubeconfig)
    await user.until(lambda: user.client.failed >= 5, "failed writes")
    await user.show_live(5, "Down", "Undo manual changes")
    user.caption = "Press a to repair it"
    await user.show(2.5, "Not now", after="a")
    await user.press_keys("y")
    user.caption = "The repair is verified, and the client is back"
    await user.until(lambda: not user.client.error, "the client's recovery")
    await user.show_live(4, "Healthy", "✓ The repair of")


async def look_around(user: Recorder) -> None:
    user.caption = "Read blocks and transactions as they arrive"
    await user.show_live(3, "✓ transfer(0x", after="b")
    await user.press_keys("escape")
    user.caption = "Follow any node's log"
    await user.show(3, "Imported #", after="l")
    await user.press_keys("escape")
    user.caption = "Every hostname is tested from this machine and from each cluster"
    await user.press_keys("ctrl+t")
    await user.press_keys("y")
    await user.wait_for_text("Reachability")
    await user.until(lambda: not user.app.activities.labels, "the end of the tests")
    user.app.clear_notifications()
    await user.show(4)
    await user.press_keys("escape")


async def lose_cluster(user: Recorder, network: Network, kubeconfig: str) -> None:
    user.caption = "A firewall cuts off a whole cluster, and the ledger keeps running"
    await asyncio.sleep(60)  # so soon after the repair, the dashboard would take the partition for a passing symptom
    await set_partition(kubeconfig, is_cut=True, isolated=network.clusters[-1].context)
    await user.show_live(6, "Degraded", "not connected")


async def record() -> str:
    """Return the animation as SVG. Sets KUBECONFIG, and saves a preset in the current folder."""
    sandbox = await start(CONTEXTS, speed=SPEED, domains=[f"{context}.example.test" for context in CONTEXTS])
    try:
        os.environ["KUBECONFIG"] = str(sandbox.kubeconfig)  # as an option, the path would appear in commands
        app, _ = build_wizard(WizardOptions(speed=SPEED))
        async with run_app(app, (WIDTH, HEIGHT)) as pilot:
            user = Recorder(app, pilot)
            await answer_wizard(user)
            await watch_deployment(user)
            network = app.sessions[-1].deployment.network
            assert find_critical_clusters(network) == {}
            client = asyncio.create_task(user.watch_client(network, str(sandbox.kubeconfig)))
            await repair_outage(user, network, str(sandbox.kubeconfig))
            await look_around(user)
            await lose_cluster(user, network, str(sandbox.kubeconfig))
            await stop_tasks(client)
    finally:
        await sandbox.stop()
    return animate(user.frames, WIDTH, TITLE)


def main(target: Path) -> None:
    """Record in an empty home folder, so that no settings, drafts or clusters of this machine appear."""
    with tempfile.TemporaryDirectory() as home, contextlib.chdir(home):
        os.environ.pop("NO_COLOR", None)
        os.environ["HOME"] = home
        for kind in ("CONFIG", "STATE", "CACHE"):
            os.environ[f"XDG_{kind}_HOME"] = f"{home}/.{kind.lower()}"
        animation = asyncio.run(record())
    assert Path(home).name not in animation, "A screen shows a path of this machine."
    target.write_text(animation, encoding="utf-8")


if __name__ == "__main__":
    main(Path(sys.argv[1]).absolute() if sys.argv[1:] else RECORDING)
