"""The right half of the start screen on a large terminal: the selected network, or what the selected entry will do."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from bevel_tui.network.wizard.choices import START_ENTRIES, StartEntry
from bevel_tui.views.drawing import ClusterBox, Drawing, DrawnNode, OrganizationBox, draw
from bevel_tui.views.state_labels import Line
from bevel_tui.views.text_width import Canvas, wrap, wrap_badge, wrap_fact

if TYPE_CHECKING:
    from bevel_tui.views.dashboard.network_list import NetworkSummary

_MOST_STEPS = max(len(way.steps) for way in START_ENTRIES.values())


def _sketch_cluster(name: str, first: str, second: str) -> ClusterBox:
    nodes = (DrawnNode("validator"), DrawnNode("validator"), DrawnNode("member"))
    organizations = (OrganizationBox(first, nodes), OrganizationBox(second, nodes[1:]))
    return ClusterBox(name, organizations, gateway="gateway", domain=f"{name}.example.com")


_EXAMPLE = (_sketch_cluster("east", "supplychain", "manufacturer"), _sketch_cluster("west", "carrier", "warehouse"))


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
    return [*lines, *draw(Drawing(_EXAMPLE), Canvas(canvas.width, max(1, canvas.height - len(lines)))).lines]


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

    state = network.state
    lines: list[Line] = [(), *wrap_badge(canvas, state.draw_badge(), state.text), ()]
    lines += _draw_fact(canvas, "Problem", network.attention)
    lines += _draw_fact(canvas, "Network", network.details)
    lines += [*_draw_fact(canvas, "Enter", network.enter_label, "cyan"), ()]
    lines += [*draw(network.drawing, Canvas(canvas.width, max(1, canvas.height * 2 // 5))).lines, ()]
    return [*lines, *draw_nodes(network.nodes, Canvas(canvas.width, canvas.height - len(lines)))]
