"""Record the README's animation: `python -m tests.ui.record_readme [FILE]`.

The real program runs against simulated clusters, driven by key presses. Only the timing is edited, and a caption is added
below the screen.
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

from bevel_tui.cli.setup import build_wizard
from bevel_tui.sandbox.practice import stop_node
from bevel_tui.sandbox.process import start
from bevel_tui.ui.app import BevelApp
from tests.ui.deploy_user import TIMEOUT_SECONDS, Person
from tests.ui.picture import RECORDING, Frame, animate
from tests.ui.snapshot import picture, read_lines, running, settle

WIDTH, HEIGHT = 100, 32
SPEED = 5.0
TITLE = "bevel-tui deploys a Fabric network to two simulated clusters, checks it, and repairs a fault"
_CAPTION = Style(color="#12151c", bgcolor="#d5d9e6", bold=True)


class Recorder(Person):
    """A user whose screen is filmed."""

    def __init__(self, app: BevelApp, pilot: Any) -> None:
        super().__init__(app, pilot)
        self.frames: list[Frame] = []
        self.caption = ""

    async def capture(self, seconds: float) -> Frame:
        await settle(self.pilot)
        caption = [Segment(self.caption.center(WIDTH), _CAPTION)]
        return Frame([*read_lines(self.app), [], caption], seconds)

    async def show(self, seconds: float, *words: str, after: str = "") -> None:
        """Press the key `after`, wait for the words, and show that screen for `seconds`."""
        await self.presses(*after.split())
        await self.sees(*words)
        await asyncio.sleep(0.5)  # some panels redraw on a timer
        self.frames.append(await self.capture(seconds))

    async def film(self, seconds: int, *, until: str) -> None:
        """Film the screen until a text appears, as a time lapse of `seconds` with two frames per second."""
        frames = []
        async with asyncio.timeout(TIMEOUT_SECONDS):
            while not frames or until not in picture(self.app):
                frames.append(await self.capture(0.5))
                await asyncio.sleep(0.4)
        count = 2 * seconds
        self.frames += [frames[number * len(frames) // count] for number in range(count)]


async def answer_wizard(user: Recorder) -> None:
    user.caption = "1/6  Choose Kubernetes contexts"
    await user.show(1.5, "New network")
    await user.presses("enter")
    await user.until(lambda: picture(user.app).count("● ready") == 3, "three ready clusters")
    await user.show(1)
    await user.show(0.6, after="space")
    await user.show(0.4, after="down")
    await user.show(1.5, "2 of 3 selected", after="space")
    user.caption = "2/6  Choose a ledger and a gateway"
    await user.show(1, "Hyperledger Fabric", after="ctrl+n")
    await user.show(2, "● Hyperledger Fabric", after="down space")
    await user.show(2.5, "HAProxy Ingress", after="ctrl+n")
    user.caption = "3/6  Review the network, and save it as a preset"
    await user.show(1.5, "Orderers", after="ctrl+n")
    await user.presses("ctrl+r")
    await user.until(lambda: "Checking the clusters" not in picture(user.app), "the end of the checks")
    await user.show(3, "Ready to deploy")
    await user.show(1.5, "Save the preset", after="ctrl+n")
    await user.presses("s")
    await user.sees(".yaml")
    await user.presses("enter")


async def watch_deployment(user: Recorder) -> None:
    user.caption = "4/6  Deploy to both clusters (simulated, and sped up)"
    await user.sees("steps done")
    user.app.clear_notifications()
    await user.film(7, until="HEALTHY")
    await user.show(3, "can be reached")
    user.caption = "5/6  Every hostname is tested from this machine and from each cluster"
    await user.show(3, "Checked from", after="r")
    await user.show(2, after="left")


async def repair_fault(user: Recorder, kubeconfig: str) -> None:
    user.caption = "6/6  Someone stops a peer. Find the cause, and press a to repair it"
    await user.show(2, "Dashboard", "HEALTHY", after="w")
    await stop_node(kubeconfig)
    await user.show(4, "DOWN", "Undo manual changes")
    await user.show(3, "Do it", after="a")
    await user.presses("d")
    await user.show(4, "HEALTHY", "✓ The repair of")


async def record() -> str:
    """Return the animation as SVG. Sets KUBECONFIG, and saves a preset in the current folder."""
    sandbox = await start(["east", "west", "staging"], speed=SPEED, domains=["east.example.test", "west.example.test"])
    try:
        os.environ["KUBECONFIG"] = str(sandbox.kubeconfig)  # as an option, the path would appear in commands
        app, _ = build_wizard(None, None, SPEED)
        async with running(app, (WIDTH, HEIGHT)) as pilot:
            user = Recorder(app, pilot)
            await answer_wizard(user)
            await watch_deployment(user)
            await repair_fault(user, str(sandbox.kubeconfig))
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
