"""The header on every screen, which shows the screen's name, breadcrumbs, the network and a "simulated" badge."""

from __future__ import annotations

from rich.cells import cell_len
from textual.content import Content
from textual.reactive import reactive
from textual.widget import Widget

from bevel_tui.text.display.state_labels import clean


class Header(Widget):
    """The header line. `crumbs` go from general to specific, and are truncated first when space is short."""

    heading: reactive[str] = reactive("")
    crumbs: reactive[tuple[str, ...]] = reactive(())
    network: reactive[str] = reactive("")
    #: A short warning about the network
    note: reactive[str] = reactive("")
    #: What the user is waiting for; see `ui.activity`
    activity: reactive[str] = reactive("")
    simulated: reactive[bool] = reactive(False)

    def render(self) -> Content:
        """Fit the title, breadcrumbs, network name and "simulated" badge into the available width."""
        width = self.size.width
        mark = " simulated " if self.simulated else ""
        network = clean(self.network)
        right = f"{network} " if network else ""
        note = f"{self.note}  " if self.note else ""
        left = f" bevel-tui  {self.heading}"
        activity = Content.styled(f"{clean(self.activity)}  " if self.activity else "", "bold $primary")
        if cell_len(left + note + right + mark) + activity.cell_length >= width and self.activity:
            note = right = ""
            activity = activity.truncate(max(1, width - cell_len(left + mark) - 1), ellipsis=True)
        width -= activity.cell_length
        crumbs = "  " + " › ".join(clean(crumb) for crumb in self.crumbs) if self.crumbs else ""
        room = width - cell_len(left) - cell_len(note + right + mark) - 1
        if cell_len(crumbs) > room:
            crumbs = crumbs[: max(0, room - 1)] + "…" if room > 6 else ""
        gap = max(1, width - cell_len(left) - cell_len(crumbs) - cell_len(note + right + mark))
        return Content.assemble(
            (" bevel-tui ", "bold $primary"),
            f" {self.heading}",
            (crumbs, "$text-muted"),
            " " * gap,
            activity,
            (note, "$warning"),
            (right, "bold"),
            (mark, "bold $background on $primary") if mark else "",
        )
