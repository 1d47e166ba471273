"""A simulated user who presses keys on the deploy screen and reads what it shows."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from pathlib import Path
from typing import Any, cast

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.deployment.run_screen import DeployScreen
from bevel_tui.ui.deployment.run_tree import RunTree
from bevel_tui.ui.deployment.session import Deployment, Session
from bevel_tui.views.state import RunView
from tests.ui.snapshot import read_screen, settle

PRESETS = Path(__file__).parents[1] / "faults"
#: seconds that anything may take on a machine that is busy with other things
TIMEOUT_SECONDS = 120.0


class DeployScreenUser:
    """Presses keys on the deploy screen, and reads its text."""

    def __init__(self, app: BevelApp, pilot: Any) -> None:
        self.app, self.pilot = app, pilot

    async def deploys(self, preset: str, kubeconfig: Path) -> Session:
        """Start a deployment, and show its screen."""
        network = api.load(str(PRESETS / preset))
        options = RunOptions(kubeconfig=str(kubeconfig), journal=False)
        await self.app.push_screen(DeployScreen(Deployment(network=network, options=options, preset=preset)))
        await settle(self.pilot)
        return self.app.sessions[-1]

    async def wait_for_text(self, *words: str) -> None:
        """Wait until the screen shows all of the texts."""

        def shown() -> bool:
            text = " ".join(read_screen(self.app).split())
            return all(word in text for word in words)

        await self.until(shown, words)

    async def wait_for_state(self, session: Session, fact: Callable[[RunView], Any]) -> None:
        """Wait until the run's state meets a condition."""
        await self.until(lambda: fact(session.view), fact)

    async def until(self, ready: Callable[[], Any], what: object) -> None:
        try:
            async with asyncio.timeout(TIMEOUT_SECONDS):
                pause = 0.05
                while not ready():
                    await asyncio.sleep(pause)
                    pause = min(2 * pause, 0.5)  # each attempt draws the whole screen
        except TimeoutError:
            raise AssertionError(f"{what} did not come:\n{read_screen(self.app)}") from None

    async def press_keys(self, *keys: str) -> None:
        await self.pilot.press(*keys)
        await settle(self.pilot)

    async def select_step(self, session: Session, step: str) -> None:
        """Move the cursor to a step, as the command palette does."""
        screen = cast("DeployScreen", self.app.screen)
        screen._go_to(f"s/{step}")
        await settle(self.pilot)
        chosen = screen.query_one(RunTree).chosen
        assert chosen is not None and chosen.step is session.view.steps[step]
