"""The demo on its screens. With BEVEL_TUI_RECORD=1, the walk also writes the recording of the README."""

from __future__ import annotations

import asyncio
import os
import time

import pytest

from bevel_tui.cli.demo import PRESET, build_app
from bevel_tui.network.load import parse
from tests.ui import picture as pictures
from tests.ui.snapshot import draw_picture, keep_picture, picture, running

pytestmark = pytest.mark.sandbox

RECORDING = pictures.FOLDER / "demo" / "recording.svg"


async def test_the_demo_deploys_breaks_and_heals_a_network():
    app, frames = build_app(parse(PRESET)), []

    async def see(*texts):
        deadline = time.monotonic() + 200
        while not all(text in picture(app) for text in texts):
            assert time.monotonic() < deadline, picture(app)
            assert app.stage != "deploying" or app.sessions[0].running or app.sessions[0].deployed, picture(app)
            await asyncio.sleep(0.5)
        keep_picture(app, f"demo-{len(frames)}")
        frames.append(draw_picture(app, "bevel-tui demo"))

    async with running(app, (100, 30)) as pilot:
        await pilot.press("ctrl+n")  # too early
        await see("Demo 1/4", "simulated", "◐")
        await pilot.press("ctrl+c")
        await pilot.pause()
        assert "keep nothing" in picture(app)
        await pilot.press("k")
        await see("Demo 2/4", "a transaction sent in east")
        await pilot.press("ctrl+n")
        await see("Demo 3/4", "NET-PARTITION", "no connection")
        await pilot.press("ctrl+n")
        await see("Demo 4/4", "✓ takes transactions", "No problems")
        await pilot.press("ctrl+n")
    assert app.return_value == 0
    if os.environ.get("BEVEL_TUI_RECORD"):
        RECORDING.parent.mkdir(exist_ok=True)
        RECORDING.write_text(pictures.animate(frames, 4))
