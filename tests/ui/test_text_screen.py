"""A screen with one long text, which the user can read and scroll from its first frame."""

from __future__ import annotations

from textual import events

from bevel_tui.ui.app import BevelApp
from bevel_tui.ui.base import BaseScreen
from bevel_tui.ui.text_screen import TextScreen
from bevel_tui.ui.widgets.lines import Lines
from tests.ui.snapshot import read_screen, run_app, settle


class LongText(TextScreen):
    def __init__(self):
        super().__init__(Lines(title="Text"), "trade", simulated=False)

    def draw(self, canvas):
        return [((f"line {number} of 100", ""),) for number in range(1, 101)]


async def test_the_first_frame_has_the_text_and_can_be_scrolled():
    app = BevelApp(BaseScreen())
    screen = LongText()
    frames = []

    def press_end_at_first_frame():
        if app.screen is screen and screen.size and not frames:
            frames.append(read_screen(app))
            app.post_message(events.Key("end", None).set_sender(app))  # as the driver does

    app.post_display_hook = press_end_at_first_frame
    async with run_app(app, (80, 24)) as pilot:
        await app.push_screen(screen)
        await settle(pilot)
        assert "line 100 of 100" in read_screen(app)
        assert "line 1 of 100" in frames[0]
