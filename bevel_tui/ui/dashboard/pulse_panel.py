"""The pulse on the dashboard's main screen. It shrinks during an incident, to leave room for the cause and the fix."""

from __future__ import annotations

from bevel_tui.text.display.text_width import Canvas
from bevel_tui.ui.dashboard.snapshot_source import SnapshotSource
from bevel_tui.ui.widgets.lines import Lines
from bevel_tui.views.dashboard.pulse_chart import ChainPulse, draw_pulse

#: Seconds between redraws. Nothing is repainted unless the picture has changed.
_REDRAW_PERIOD = 0.5
#: The terminal height from which the charts are taller than one line
_MIN_TALL_HEIGHT = 30
_INCIDENT_LINES = 4


class PulsePanel(Lines):
    """Shows the blocks and transactions of each chain over time, and runs the source's `PulseFeed`."""

    DEFAULT_CSS = "PulsePanel { height: 0; padding: 0 0 0 1; overflow-y: hidden; background: $background; }"

    def __init__(self, source: SnapshotSource) -> None:
        super().__init__(id="pulse", can_focus=False)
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
            canvas = Canvas(self.app.size.width - 2, self._choose_height())
            lines = draw_pulse(self._list_chains(), source.pulse.clock(), canvas)
            has_margin = len(lines) > _INCIDENT_LINES
            self.styles.height = len(lines) + has_margin
            self.show(lines)

    def _list_chains(self) -> list[ChainPulse]:
        source = self._source
        chains = []
        for key, facts in source.pulse.chains.items():
            situation = source.situations[key.network]
            state = situation.state
            if state.has_nodes and state.name != "stopped":
                chains.append(ChainPulse(key, facts, source.pulse.get_history(key), situation.outages, state.name))
        return chains

    def _choose_height(self) -> int:
        height = self.app.size.height
        has_incident = self._source.has_incident
        if height < _MIN_TALL_HEIGHT:
            return 1 if has_incident else 3
        return _INCIDENT_LINES if has_incident else min(10, (height - 18) // 3)
