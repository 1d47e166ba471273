"""Draw the top of the dashboard, which shows the state of each network and any notes that do not affect that state."""

from __future__ import annotations

from collections.abc import Mapping

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line, plural
from bevel_tui.text.display.text_width import Canvas, measure, wrap_briefly
from bevel_tui.text.display.time_formats import format_period
from bevel_tui.views.checks import list_exposures
from bevel_tui.views.findings.finding_groups import describe_harmless_changes
from bevel_tui.views.network_state import RESUME
from bevel_tui.views.situation.model import Situation

#: from this width, a wrapped headline has room to continue below its sentence
_WIDE = 100


def draw_states(situations: Mapping[str, Situation], now: float, canvas: Canvas, *, menu_key: str) -> list[Line]:
    """Draw the headline of each network, in at most `canvas.height` lines each.

    `menu_key` is the key that opens the network's actions, or empty if there are none. Once a cause is known, the
    headline only states the effect, so that it cannot disagree with the list of causes.
    """
    lines: list[Line] = []
    for name, situation in situations.items():
        state = situation.state
        badge = state.draw_badge(_describe_duration(situation, now))
        label = f"{name}: " if len(situations) > 1 else ""
        sentence = _state_effect(situation)
        is_explained = bool(situation.explanation.faults) and state.is_about_ledger
        reason = f": {state.reason}" if state.reason and not is_explained else ""
        line = (badge, (f"  {label}{sentence}", "bold"), (reason, ""))
        note = f"{menu_key} {RESUME.label}" if menu_key and state.action == RESUME else _count_nodes(situation)
        room = canvas.width - measure(line)
        if len(note) + 2 <= room:
            lines.append(canvas.fit(*line, (note.rjust(room), "cyan" if state.action == RESUME else "dim")))
        else:
            lines += wrap_briefly(canvas, *line, hang=len(badge[0]) + 2 if canvas.width >= _WIDE else 1)
    return lines


def _state_effect(situation: Situation) -> str:
    explanation = situation.explanation
    state = situation.state
    if state.name == "down" and explanation.faults:
        return explanation.effect or state.sentence
    health = situation.recovery.health if situation.recovery else None
    is_usable = health is not None and health.answer == "yes" and not (health.blocked or health.is_joined)
    if state.name == "degraded" and is_usable and len(explanation.faults) > 1:  # the sentence names only one of them
        return f"Ledger accepts transactions despite {len(explanation.faults)} faults"
    return state.sentence


def _describe_duration(situation: Situation, now: float) -> str:
    outage = situation.open_outage
    if situation.state.name == "down" and outage:
        start, is_exact = outage.start, outage.is_start_known
    elif situation.state.name == "degraded" and situation.onset:
        start, is_exact = situation.onset
    else:
        return ""
    return f"for {format_period(now - start, is_exact=is_exact)}" if now - start >= 1 else ""


def _count_nodes(situation: Situation) -> str:
    if not situation.nodes or not situation.state.has_nodes:
        return ""
    return f"{sum(node.condition.is_working for node in situation.nodes)}/{len(situation.nodes)} nodes"


def draw_notes(snapshot: Snapshot, diagnosis: Diagnosis, canvas: Canvas) -> list[Line]:
    """Draw a line each for manual changes, what was not tested, and insecure settings. None affects the state."""
    lines: list[Line] = []
    changes = describe_harmless_changes(snapshot, diagnosis)
    if changes:
        lines.append(canvas.fit(("Manual changes: ", "dim"), changes))
    untested = [phrase for network in snapshot.networks for phrase in evaluate_health(snapshot, network).untested]
    if untested and snapshot.answers:  # until the nodes have been queried, nothing is tested
        lines.append(canvas.fit((f"Not tested: {'; '.join(dict.fromkeys(untested))}", "dim")))
    exposures = list_exposures(snapshot.checks)
    if exposures:
        warning = f"! {plural(len(exposures), 'insecure setting')}"
        lines.append(canvas.fit((warning, "yellow"), (": see Reachability", "dim")))
    return lines
