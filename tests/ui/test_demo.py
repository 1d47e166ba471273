"""The demo on its screens. With BEVEL_TUI_RECORD=1, the walk also writes the recording of the README."""

from __future__ import annotations

import asyncio
import os
import re
import time
from dataclasses import replace

import pytest

from bevel_tui.cli.demo import PRESET, build_app
from bevel_tui.network.load import parse
from bevel_tui.ui.dashboard import findings_tab
from bevel_tui.views.problems import draw_problem
from tests.ui import picture as pictures
from tests.ui.snapshot import draw_picture, keep_picture, picture, running

pytestmark = pytest.mark.sandbox

RECORDING = pictures.FOLDER / "demo" / "recording.svg"


def draw_without_kubeconfig(problem, canvas, **options):
    """Keep the path of this test's temporary folder out of the recording."""
    command = re.sub(r" --kubeconfig \S+", "", problem.command)
    return draw_problem(replace(problem, command=command), canvas, **options)


async def test_the_demo_deploys_breaks_and_heals_a_network(monkeypatch):
    monkeypatch.setattr(findings_tab, "draw_problem", draw_without_kubeconfig)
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
        await see("Demo 1/5", "Ready to deploy", is_recorded=False)  # the recording starts at the deployment
        await pilot.press("ctrl+n")
        await see("Demo 2/5", "Gateway", "◐", is_recorded=False)
        await pilot.press("ctrl+c")
        await pilot.pause()
        assert "their data will be lost" in picture(app)
        await pilot.press("k")
        await pilot.pause()
        await see("Demo 2/5", "✓ Genesis")
        await see("Press Ctrl+N to break something", "✓ Ledger", is_recorded=False)
        await pilot.press("ctrl+n")
        await see("Demo 3/5", "not accepting transactions", "Findings (1)")
        assert "firewall" not in picture(app)
        await pilot.press("1")
        await see("Demo 3/5", "NET-PARTITION", "Fix")
        await pilot.press("enter")
        await see("Demo 4/5", "NET-PARTITION", is_recorded=False)  # its command has a path of this machine
        await pilot.press("ctrl+n")
        await see("Demo 5/5", "✓ HEALTHY")
        await pilot.press("q")
    assert app.return_value == 0
    assert not any("--kubeconfig" in frame for frame in frames)
    if os.environ.get("BEVEL_TUI_RECORD"):
        RECORDING.parent.mkdir(exist_ok=True)
        RECORDING.write_text(pictures.animate(frames, 4))
