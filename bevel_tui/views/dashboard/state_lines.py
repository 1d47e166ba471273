"""Draw what stands around the dashboard's board: the verdict above it, the rules below it, and the notes at the bottom."""

from __future__ import annotations

from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.relations.open_work import find_open_work, has_exchange
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import Line, plural
from bevel_tui.text.display.text_width import Canvas, measure, wrap
from bevel_tui.text.display.time_formats import format_period
from bevel_tui.views.board.model import BoardVerdict
from bevel_tui.views.checks import list_exposures
from bevel_tui.views.findings.unreported_drift import describe_harmless_changes
from bevel_tui.views.network_state import RESUME
from bevel_tui.views.other_operators import (
    describe_age,
    describe_continuation,
    describe_waits,
    draw_bundle_tasks,
    list_bundle_tasks,
)
from bevel_tui.views.situation.model import Situation


def date_verdict(verdict: BoardVerdict, situation: Situation, now: float, *, menu_key: str = "") -> BoardVerdict:
    """Return a board's verdict with the state and its duration as the only fact, because the pulse has the block.

    `menu_key` is the key that opens the network's actions, or empty if there are none.
    """
    state = situation.state
    if menu_key and state.action == RESUME:
        return verdict._replace(facts=(f"{state.word} · {menu_key} {RESUME.label}",))
    return verdict._replace(facts=(f"{state.word} {_describe_duration(situation, now)}".rstrip(),))


def _describe_duration(situation: Situation, now: float) -> str:
    outage = situation.open_outage
    if situation.state.name == "down" and outage:
        start, is_exact = outage.start, outage.is_start_known
    elif situation.state.name == "degraded" and situation.onset:
        start, is_exact = situation.onset
    else:
        return ""
    return f"for {format_period(now - start, is_exact=is_exact)}" if now - start >= 1 else ""


def draw_rule(title: str, canvas: Canvas, note: str = "") -> Line:
    """Draw the heading of a section, with a dimmed note at its right end if there is room."""
    start = (("── ", "dim"), (f"{title} ", "bold"))
    room = canvas.width - measure(start)
    end = f" {note}" if note and len(note) + 3 <= room else ""
    return canvas.fit(*start, (end.rjust(room, "─"), "dim"))


def draw_open_work(snapshot: Snapshot, situation: Situation, now: float, canvas: Canvas) -> list[Line]:
    """Draw the age of what a network's last deployment has left to do, and the bundles to carry."""
    network = next((one for one in snapshot.networks if one.name == situation.network), None)
    if network is None or situation.is_changing:
        return []
    work = find_open_work(snapshot, network)
    tasks = list_bundle_tasks(network.name, work.waits, work.unsent, has_exchange=has_exchange(network))
    if not work.waits and not tasks:
        return []
    sentences = [f"Your last deployment ended {describe_age(work, now)}."]
    if work.waits:
        is_in_verdict = situation.state.name == "awaiting"
        continuation = describe_continuation(work.waits, is_stored=True)
        sentences.append(f"{continuation if is_in_verdict else describe_waits('It', work.waits)}.")
    return [*wrap(canvas, canvas.sign("waiting"), " ".join(sentences), hang=2), *draw_bundle_tasks(tasks, canvas)]


def draw_notes(snapshot: Snapshot, diagnosis: Diagnosis, canvas: Canvas) -> list[Line]:
    """Draw a line each for manual changes, what was not tested, and insecure settings. None affects the state."""
    lines: list[Line] = []
    changes = "; ".join(describe_harmless_changes(snapshot, diagnosis, most=1))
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
