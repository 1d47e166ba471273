"""How quick the wizard is, as ratios: each step, 200 contexts. `benchmarks/start.py` measures its first frame.

    python benchmarks/wizard.py

Steps are the processor time from the key until the step is drawn. Because machines differ, the figures stand beside the time
that an empty screen of Textual takes here, and the aim of 50 ms beside a machine on which importing Textual takes 100 ms.
"""

from __future__ import annotations

import asyncio
import os
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

sys.path.insert(0, str(Path(__file__).parents[1]))

AIM_MS = 50.0
REFERENCE_IMPORT_MS = 100.0


def textual_import() -> float:
    """Milliseconds of CPU that importing Textual takes here."""
    code = "import time; t = time.process_time(); import textual.app; print((time.process_time() - t) * 1000)"
    return statistics.median(
        float(subprocess.run([sys.executable, "-c", code], check=True, capture_output=True, text=True).stdout)
        for _ in range(3)
    )


async def steps() -> None:
    """Every step, pushed and drawn; then 200 contexts."""
    import pytest
    from textual.screen import Screen
    from textual.widgets import DataTable, Static

    from bevel_tui.network.wizard.questions import list_steps
    from bevel_tui.ui.wizard.step import create_step_screen
    from tests.ui.snapshot import run_app
    from tests.ui.wizard import open_wizard, ready_context

    class Empty(Screen[None]):
        def compose(self) -> Any:
            yield Static("empty")

    slower = textual_import() / REFERENCE_IMPORT_MS
    print(f"this machine takes {slower:.1f} times as long as the one that the aims are for")
    monkeypatch = pytest.MonkeyPatch()
    with tempfile.TemporaryDirectory() as folder:
        home = Path.cwd()
        rows = [ready_context(f"kind-c{i:03}", storage_class="standard") for i in range(200)]
        app, setup = open_wizard(monkeypatch, Path(folder), rows)
        setup.draft.pick([rows[0].context, rows[1].context])
        setup.draft.set(("clusters", 0, "domain"), "c000.example.com")
        async with run_app(app, (120, 40)) as pilot:
            await app.workers.wait_for_complete()

            async def push(make: Any) -> float:
                times = []
                for _ in range(5):
                    screen = make()
                    started = time.process_time()
                    await app.push_screen(screen)
                    await pilot.pause()
                    times.append((time.process_time() - started) * 1000)
                    app.pop_screen()
                    await pilot.pause()
                return statistics.median(times)

            empty = await push(Empty)
            print(f"an empty screen of Textual: {empty:.0f} ms CPU here")
            for section in list_steps(setup.draft)[1:]:
                took = await push(lambda s=section: create_step_screen(s.id, setup))
                print(
                    f"step {section.title}: {took:.0f} ms CPU here, {took / slower:.0f} ms there (aim {AIM_MS:.0f}); "
                    f"{took / empty:.1f} empty screens"
                )
            started = time.process_time()
            await app.push_screen(create_step_screen("clusters", setup))
            await pilot.pause()
            await app.workers.wait_for_complete()
            await pilot.pause()
            whole = (time.process_time() - started) * 1000
            table = app.screen.query_one(DataTable)
            started = time.process_time()
            for _ in range(50):
                await pilot.press("down")
            await pilot.pause()
            key = (time.process_time() - started) * 1000 / 50
            print(
                f"{table.row_count} contexts: {whole:.0f} ms CPU until all rows are filled ({whole / slower:.0f} there); "
                f"a key in the list {key:.1f} ms ({key / slower:.1f} there)"
            )
        monkeypatch.undo()
        os.chdir(home)


if __name__ == "__main__":
    asyncio.run(steps())
