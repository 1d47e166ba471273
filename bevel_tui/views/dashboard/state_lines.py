"""Draw the top of the dashboard, which shows the state of each network and any notes that do not affect that state."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.views.checks import list_exposures
from bevel_tui.views.dashboard.node_rows import NodeRow, count_nodes
from bevel_tui.views.finding_groups import describe_harmless_changes
from bevel_tui.views.network_state import RESUME, NetworkState
from bevel_tui.views.state_labels import Line, plural
from bevel_tui.views.text_width import Canvas, measure, wrap


def draw_states(
    states: Mapping[str, NetworkState], nodes: Sequence[NodeRow], canvas: Canvas, *, menu_key: str
) -> list[Line]:
    """Draw the state of each network.

    `menu_key` is the key that opens the network's actions, or empty if there are none.
    """
    lines: list[Line] = []
    for name, state in states.items():
        own_nodes = [node for node in nodes if node.organization.place.network == name]
        label = "nodes" if all(node.condition.state == "ok" for node in own_nodes) else "healthy"
        note = f"{menu_key} {RESUME.label}" if menu_key and state.action == RESUME else count_nodes(own_nodes, label)
        lines += _draw_state(state, f"{name}: " if len(states) > 1 else "", note, canvas)
    return lines


def draw_notes(snapshot: Snapshot, diagnosis: Diagnosis, canvas: Canvas) -> list[Line]:
    """Draw one line for manual changes and one for insecure settings. Neither affects the network's state."""
    lines: list[Line] = []
    changes = describe_harmless_changes(snapshot, diagnosis)
    if changes:
        lines.append(canvas.fit(("Manual changes: ", "dim"), changes))
    exposures = list_exposures(snapshot.checks)
    if exposures:
        warning = f"! {plural(len(exposures), 'insecure setting')}"
        lines.append(canvas.fit((warning, "yellow"), (": see the Checks tab", "dim")))
    return lines


def _draw_state(state: NetworkState, name: str, note: str, canvas: Canvas) -> list[Line]:
    """Draw a network's state, dropping the note if there is no room.

    The state's `sentence` and `reason` are wrapped rather than truncated.
    """
    badge = state.draw_badge()
    line = (badge, (f"  {name}{state.sentence}", "bold"), (f": {state.reason}" if state.reason else "", ""))
    room = canvas.width - measure(line)
    if len(note) + 2 <= room:
        return [canvas.fit(*line, (note.rjust(room), "cyan" if state.action == RESUME else "dim"))]
    return wrap(canvas, *line, hang=len(badge[0]) + 2)
