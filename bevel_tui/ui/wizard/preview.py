"""The wizard's preview of the network. On wide terminals it appears beside the questions, with the clusters stacked."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.text.display.state_labels import Line
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.ui.help import Hint
from bevel_tui.ui.widgets.network_map import NetworkMap
from bevel_tui.views.drawing import Drawing, DrawingPart, RenderedDrawing, draw

#: The minimum terminal width for showing the preview beside the questions
MIN_WIDTH_FOR_SIDE_PREVIEW = 120
_HINT_LINES = 2


def _draw_facts(drawing: Drawing, canvas: Canvas) -> list[Line]:
    facts = [*drawing.facts, *dict.fromkeys(cluster.gateway for cluster in drawing.clusters if cluster.gateway)]
    return [line for fact in facts for line in wrap(canvas, (fact, "title" if fact == facts[0] else "dim"))]


class NetworkPreview(NetworkMap):
    """The network preview. On narrow terminals it appears below the questions, or is hidden if there is no room."""

    help_text = (
        "Select a cluster or an organization with the arrow keys, and press Enter to edit it.\n\n"
        "Each ○ is a node. A box's bottom border says whether the ledger still accepts transactions without that cluster."
    )

    def __init__(self, title: str) -> None:
        super().__init__()
        self.border_title = title

    @property
    def _is_beside(self) -> bool:
        return self.app.size.width >= MIN_WIDTH_FOR_SIDE_PREVIEW

    def show_network(self, drawing: Drawing, spare_lines: int) -> None:
        """Show the drawing beside or below the questions. A low terminal has only `spare_lines` for it."""
        lines_below = 8 if self.app.size.height >= 40 else spare_lines
        self.set_class(self._is_beside, "-beside")
        self.display = self._is_beside or bool(lines_below)
        self.show_drawing(drawing, lines_below)

    def _make_canvas(self) -> Canvas:
        if not self._is_beside:
            return super()._make_canvas()
        # Always leave room for the longest hint, so that the boxes keep their size when the focus moves.
        unused_by_hint = _HINT_LINES - sum(hint.region.height for hint in self.screen.query(Hint))
        return Canvas(max(20, self.content_region.width), max(1, self.content_region.height - unused_by_hint))

    def _lay_out(self, canvas: Canvas, marked: DrawingPart | None) -> RenderedDrawing:
        if not self._drawing.clusters:
            return RenderedDrawing([canvas.fit(("Select a cluster.".center(canvas.width), "dim"))], {})
        verdict = wrap(canvas, *self._drawing.verdict) if self._is_beside else [canvas.fit(*self._drawing.verdict)]
        room = canvas.height - len(verdict)
        picture = self._draw_clusters(Canvas(canvas.width, room), marked) if room > 0 else RenderedDrawing([], {})
        if self._is_beside and len(picture.lines) < room:
            picture.lines.append(())
        picture.lines.extend(verdict)
        return picture

    def _draw_clusters(self, canvas: Canvas, marked: DrawingPart | None) -> RenderedDrawing:
        clusters = self._drawing.clusters
        caption = _draw_facts(self._drawing, canvas)
        share = (canvas.height - len(caption) - 1) // len(clusters)
        if not self._is_beside or share < 3:
            return draw(replace(self._drawing, facts=(), fills_width=True), canvas, marked)
        has_links = share > 4
        picture = RenderedDrawing([*caption, ()], {})
        for index, cluster in enumerate(clusters):
            if index and has_links:
                picture.lines.append((("↕".center(canvas.width), "dim"),))
            alone = replace(self._drawing, clusters=(cluster,), facts=())
            box = draw(alone, Canvas(canvas.width, share - has_links), marked)
            top = len(picture.lines)
            for part, (lines, columns) in box.places.items():
                picture.places[part] = (range(top + lines.start, top + lines.stop), columns)
            picture.lines.extend(box.lines)
        return picture

    def _take_height(self, lines: int) -> None:
        self.styles.height = "100%" if self._is_beside else lines
