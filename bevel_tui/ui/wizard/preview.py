"""The wizard's preview of the network. On wide terminals it appears beside the questions, with the clusters stacked."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.ui.widgets.network_map import NetworkMap
from bevel_tui.views.drawing import Drawing, DrawingPart, RenderedDrawing, draw
from bevel_tui.views.state_labels import Line
from bevel_tui.views.text_width import Canvas, wrap

#: The minimum terminal width for showing the preview beside the questions
MIN_WIDTH_FOR_SIDE_PREVIEW = 120


def _draw_facts(drawing: Drawing, canvas: Canvas) -> list[Line]:
    facts = [*drawing.facts, *dict.fromkeys(cluster.gateway for cluster in drawing.clusters if cluster.gateway)]
    return [line for fact in facts for line in wrap(canvas, (fact, "title" if fact == facts[0] else "dim"))]


class NetworkPreview(NetworkMap):
    """The network preview. On narrow terminals it appears above the questions, or is hidden if there is no room."""

    def __init__(self, title: str) -> None:
        super().__init__()
        self.border_title = title

    @property
    def _is_beside(self) -> bool:
        return self.app.size.width >= MIN_WIDTH_FOR_SIDE_PREVIEW

    def show_network(self, drawing: Drawing) -> None:
        """Show the drawing beside or above the questions, depending on the terminal's size."""
        lines_above = 7 if self.app.size.height >= 40 else 0
        self.set_class(self._is_beside, "-beside")
        self.display = self._is_beside or bool(lines_above)
        self.show_drawing(drawing, lines_above)

    def _make_canvas(self) -> Canvas:
        if not self._is_beside:
            return super()._make_canvas()
        return Canvas(max(20, self.content_region.width), max(1, self.content_region.height))

    def _lay_out(self, canvas: Canvas, marked: DrawingPart | None) -> RenderedDrawing:
        clusters = self._drawing.clusters
        if not clusters:
            return RenderedDrawing([canvas.fit(("Select a cluster.".center(canvas.width), "dim"))], {})
        caption = _draw_facts(self._drawing, canvas)
        share = (canvas.height - len(caption) - 1) // len(clusters)
        if not self._is_beside or share < 3:
            return super()._lay_out(canvas, marked)
        has_links = share > 4
        picture = RenderedDrawing([*caption, ()], {})
        for index, cluster in enumerate(clusters):
            if index and has_links:
                picture.lines.append((("↕".center(canvas.width), "dim"),))
            # A narrow box's border only fits the domain, so the gateway is shown in the caption instead.
            named = replace(cluster, gateway=cluster.domain, domain="")
            alone = replace(self._drawing, clusters=(named,), facts=())
            box = draw(alone, Canvas(canvas.width, share - has_links), marked)
            top = len(picture.lines)
            for part, (lines, columns) in box.places.items():
                picture.places[part] = (range(top + lines.start, top + lines.stop), columns)
            picture.lines.extend(box.lines)
        return picture

    def _take_height(self, lines: int) -> None:
        self.styles.height = "100%" if self._is_beside else max(lines, self._most_lines)
