"""The pulse line below the dashboard's board."""

from __future__ import annotations

from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.dashboard.pulse_chart import draw_pulse

#: Seconds between redraws. Nothing is repainted unless the picture has changed.
_REDRAW_PERIOD = 0.5


class PulsePanel(Lines):
    """Shows the most urgent chain of `network` over time, and runs the source's `PulseFeed`."""

    DEFAULT_CSS = "PulsePanel { height: 1; padding: 0 0 0 3; overflow-y: hidden; background: $background; }"

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="pulse", can_focus=False)
        self.network = ""
        self._source = source
        self._is_sampling = False

    def on_mount(self) -> None:
        self.set_interval(_REDRAW_PERIOD, self.draw)

    def draw(self) -> None:
        """Draw the latest samples. Sampling starts with the first snapshot, and continues behind other screens."""
        source = self._source
        if source.watch is None or source.snapshot is None:
            return
        if not self._is_sampling:
            self._is_sampling = True
            self.run_worker(source.pulse.run(source.watch), name="pulse", group="source")
        if self.screen.is_current:
            canvas = Canvas(self.app.size.width - 4)
            self.show([draw_pulse(one, source.pulse.clock(), canvas) for one in source.list_pulses(self.network)[:1]])
