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

    async def see(*texts, is_recorded=True):
        deadline = time.monotonic() + 200
        while not all(text in picture(app) for text in texts):
            assert time.monotonic() < deadline, picture(app)
            await asyncio.sleep(0.5)
        keep_picture(app, f"demo-{len(frames)}")
        if is_recorded:
            frames.append(draw_picture(app, "bevel-tui demo"))

    async with running(app, (120, 34)) as pilot:
        await see("Demo 1/5", "Ready to deploy")
        await pilot.press("ctrl+n")
        await see("Demo 2/5", "Gateway", "◐")
        await pilot.press("ctrl+c")
        await pilot.pause()
        assert "keep nothing" in picture(app)
        await pilot.press("k")
        await see("Ctrl+N breaks something")
        await pilot.press("ctrl+n")
        await see("Demo 3/5", "takes no transactions", "Findings (1)")
        assert "firewall" not in picture(app)
        await pilot.press("1", "enter")
        await see("Demo 4/5", "NET-PARTITION", is_recorded=False)  # its command has a path of this machine
        await pilot.press("ctrl+n")
        await see("Demo 5/5", "✓ HEALTHY")
        await pilot.press("q")
    assert app.return_value == 0
    if os.environ.get("BEVEL_TUI_RECORD"):
        RECORDING.parent.mkdir(exist_ok=True)
        RECORDING.write_text(pictures.animate(frames, 4))
