"""The right half of the start screen on a large terminal: the selected network, or what the selected entry will do."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from bevel_tui.network.wizard.choices import START_ENTRIES, StartEntry
from bevel_tui.views.drawing import ClusterBox, Drawing, DrawnNode, OrganizationBox, draw
from bevel_tui.views.state_labels import Line
from bevel_tui.views.text_width import Canvas, wrap, wrap_fact

if TYPE_CHECKING:
    from bevel_tui.views.dashboard.network_list import NetworkSummary

_MOST_STEPS = max(len(way.steps) for way in START_ENTRIES.values())


def _sketch_network() -> Drawing:
    def sketch_organization(name: str, validators: int) -> OrganizationBox:
        return OrganizationBox(name, (*[DrawnNode("validator")] * validators, DrawnNode("member")))

    east = (sketch_organization("supplychain", 2), sketch_organization("manufacturer", 1))
    west = (sketch_organization("carrier", 2), sketch_organization("warehouse", 1))
    return Drawing(
        (
            ClusterBox("east", east, gateway="gateway", domain="east.example.com"),
            ClusterBox("west", west, gateway="gateway", domain="west.example.com"),
        ),
    )


def _draw_fact(canvas: Canvas, label: str, text: str, kind: str = "") -> list[Line]:
    return wrap_fact(canvas, label.ljust(10), text, kind)


def draw_way(way: StartEntry, canvas: Canvas) -> list[Line]:
    """The steps of the way, what it needs, its command, and an example network."""
    lines: list[Line] = [()]
    for number, step in enumerate(way.steps, start=1):
        lines += wrap(canvas, (f"{number}  ", "cyan"), step, hang=3)
    lines += [()] * (_MOST_STEPS + 2 - len(lines))  # the rest stays in place while the cursor moves
    lines += [*_draw_fact(canvas, "Needs", way.needs), *_draw_fact(canvas, "Command", way.command, "cyan"), (), ()]
    lines.append((("An example of a network", "dim"),))
    return [*lines, *draw(_sketch_network(), Canvas(canvas.width, max(1, canvas.height - len(lines)))).lines]


def draw_recent(path: Path, canvas: Canvas) -> list[Line]:
    """The beginning of a preset's file."""
    try:
        with path.open(encoding="utf-8", errors="replace") as file:
            text = file.read(8192)
    except OSError as error:
        return wrap(canvas, f"{path}: {error.strerror}")
    return [canvas.fit((line, "dim" if line.lstrip().startswith("#") else "")) for line in text.splitlines()]


def draw_network(network: NetworkSummary, canvas: Canvas) -> list[Line]:
    """Whether the ledger works, the most urgent problem, the drawing and the nodes."""
    from bevel_tui.views.dashboard.network_list import draw_nodes

    state, badge = network.state, network.state.draw_badge()
    lines: list[Line] = [(), *wrap(canvas, badge, (f"  {state.text}", "bold"), hang=len(badge[0]) + 2), ()]
    lines += _draw_fact(canvas, "Problem", network.attention)
    lines += [
        *_draw_fact(canvas, "Network", network.details),
        *_draw_fact(canvas, "Enter", network.enter_label, "cyan"),
        (),
    ]
    lines += [*draw(network.drawing, Canvas(canvas.width, max(1, canvas.height * 2 // 5))).lines, ()]
    return [*lines, *draw_nodes(network.nodes, Canvas(canvas.width, canvas.height - len(lines)))]
