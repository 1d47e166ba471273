"""The preview pane of the home screen, which describes the selected entry if there is room."""

from __future__ import annotations

from collections.abc import Sequence
from time import time
from typing import TYPE_CHECKING

from bevel_tui.text.display.state_labels import Line, clean
from bevel_tui.text.display.text_width import Canvas, wrap, wrap_fact
from bevel_tui.views.board.layout import draw_board, draw_verdict
from bevel_tui.views.board.model import BoardVerdict
from bevel_tui.views.review.drawing import ClusterBox, Drawing, OrganizationBox, draw

if TYPE_CHECKING:
    from bevel_tui.ui.wizard.drafts import StoredDraft
    from bevel_tui.views.dashboard.network_list import NetworkSummary

#: Lines reserved above the example, so that it stays in place as the cursor moves
_TEXT_HEIGHT = 4
_MIN_HEIGHT_FOR_MARGINS = 18


def _sketch_cluster(name: str, first: str, second: str) -> ClusterBox:
    nodes = ("validator", "validator", "member")
    organizations = (OrganizationBox(first, nodes), OrganizationBox(second, nodes[1:]))
    return ClusterBox(name, organizations, gateway="gateway", domain=f"{name}.example.com")


_EXAMPLE = (_sketch_cluster("east", "supplychain", "manufacturer"), _sketch_cluster("west", "carrier", "warehouse"))


def _draw_fact(canvas: Canvas, label: str, text: str, kind: str = "") -> list[Line]:
    return wrap_fact(canvas, label.ljust(10), text, kind)


def draw_entry(sentences: Sequence[str], canvas: Canvas) -> list[Line]:
    """Render the description of a fixed entry, followed by an example network."""
    lines = [line for sentence in sentences for line in wrap(canvas, sentence)]
    lines += [()] * (_TEXT_HEIGHT - len(lines))
    if canvas.height >= _MIN_HEIGHT_FOR_MARGINS:
        lines = [(), *lines, (), ()]
    lines.append((("Example network", "dim"),))
    return [*lines, *draw(Drawing(_EXAMPLE), Canvas(canvas.width, max(1, canvas.height - len(lines)))).lines]


def draw_draft(draft: StoredDraft, canvas: Canvas) -> list[Line]:
    """Render a draft's progress, age, ledger, clusters and preset, with a hint for the Enter key."""
    return [
        (),
        *_draw_fact(canvas, "Draft", clean(draft.progress)),
        *_draw_fact(canvas, "Saved", draft.describe_age(time())),
        *_draw_fact(canvas, "Ledger", clean(draft.ledger)),
        *_draw_fact(canvas, "Clusters", clean(draft.describe_clusters())),
        *_draw_fact(canvas, "Preset", clean(draft.preset)),
        *_draw_fact(canvas, "Enter", "Continue", "cyan"),
    ]


def draw_network(network: NetworkSummary, enter_label: str, canvas: Canvas) -> list[Line]:
    """Render a network's health, most urgent problem and board."""
    state = network.state  # a run in this process knows more than the board's own verdict
    verdict = BoardVerdict(state.sign, state.text, (state.word,))
    lines: list[Line] = [(), *draw_verdict(verdict, canvas), ()]
    lines += _draw_fact(canvas, "Problem", network.attention)
    lines += _draw_fact(canvas, "Network", network.details)
    lines += [*_draw_fact(canvas, "Enter", enter_label, "cyan"), ()]
    return [*lines, *draw_board(network.board, canvas, folds=True).lines]
