"""The lines that follow the causes in `status` and `diagnose`: the risks, and what is unknown or untested."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import NamedTuple

from bevel_tui.diagnosis.causes.awaited_operators import is_start_awaited
from bevel_tui.diagnosis.explanation.model import CauseList
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.health.node_losses import list_node_losses
from bevel_tui.diagnosis.health.summary import describe_next_failure
from bevel_tui.diagnosis.relations.open_work import is_first_deployment_open
from bevel_tui.network.ledger.fatal_losses import FatalLoss, describe_losses
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.board.model import Board
from bevel_tui.views.board.unknown_cells import explain_unknown_cells
from bevel_tui.views.checks import choose_ledger_state, phrase_ledger
from bevel_tui.views.findings.unreported_drift import describe_harmless_changes
from bevel_tui.views.situation.link_marks import describe_link_age
from bevel_tui.views.situation.model import Situation

#: how many harmless changes get a line without `-o wide`
_MAX_CHANGES = 3


class StatusNote(NamedTuple):
    """A line with the symbol of a state of `state_labels`."""

    sign: str
    text: str


def describe_ledger(snapshot: Snapshot, explanation: CauseList) -> StatusNote:
    """Return the long form of the verdict of a snapshot's one network, with its reason."""
    (line,) = list_ledger_lines(snapshot)
    network = snapshot.networks[0]
    if line.facts["answer"] == "no" and not explanation.faults and is_start_awaited(snapshot, network):
        return StatusNote("waiting", f"Until the others have deployed, {evaluate_health(snapshot, network).reason}")
    summary = (line.facts["answer"] == "no" and explanation.ledger_summary) or line.summary
    return StatusNote(choose_ledger_state(line), phrase_ledger(line.model_copy(update={"summary": summary})))


def list_reasons(snapshot: Snapshot, situation: Situation, board: Board) -> Iterator[StatusNote]:
    """Yield the part of `describe_ledger` that neither the verdict, a cause nor a question mark's line has."""
    health = evaluate_health(snapshot, snapshot.networks[0])
    ledger = describe_ledger(snapshot, situation.explanation)
    faults = situation.explanation.faults
    has_unknown_clients = "unknown" in situation.clients.values()
    is_explained = bool(faults) and (health.answer != "unknown" or has_unknown_clients)
    is_explained = is_explained or (health.is_asking and has_unknown_clients)
    is_expected = situation.state.name == "running" or (situation.state.is_unfinished and health.answer != "yes")
    is_expected = is_expected or health.is_changing
    if not is_explained and not is_expected and health.reason not in explain_unknown_cells(board, snapshot):
        if health.reason:
            yield StatusNote(ledger.sign, health.reason)
        elif ledger.sign != "ok":
            yield ledger
    if situation.state.name == "awaiting" and health.is_down:
        yield ledger
    if health.note:
        yield StatusNote("info", health.note)


def list_notes(snapshot: Snapshot, situation: Situation, board: Board, *, wide: bool) -> Iterator[StatusNote]:
    """Yield the risks, the harmless changes, and what is unknown or untested, for a snapshot's one network."""
    network = snapshot.networks[0]
    health = evaluate_health(snapshot, network)
    if situation.state.name == "awaiting" and is_first_deployment_open(snapshot, network) and not wide:
        return  # the wait explains why the ledger cannot be tested yet
    next_failure = describe_next_failure(health)
    losses = _describe_node_losses(list_node_losses(snapshot, network), wide=wide) if wide or not next_failure else ""
    for risk in filter(None, (next_failure.replace("losing", "Losing", 1), losses)):
        yield StatusNote("warning", risk)
    for change in describe_harmless_changes(snapshot, situation.explanation.diagnosis, None if wide else _MAX_CHANGES):
        yield StatusNote("info", f"Changed manually: {change}")
    yield from _list_unknown_drift(snapshot)
    if age := describe_link_age(snapshot, network):
        yield StatusNote("info", f"The links were tested {age}.")
    doubts = explain_unknown_cells(board, snapshot)
    for reason, subjects in doubts.items():
        yield StatusNote("unknown", f"{join_names(dict.fromkeys(subjects), most=3)}: {reason}")
    untested = list(health.untested)
    has_heights = any(figures.height is not None for figures in snapshot.ledgers)
    if list_ledger_lines(snapshot)[0].facts.get("sync") == "untested" and not has_heights:
        untested.append("whether the nodes are in sync")
    if not snapshot.checks and not doubts and situation.state.is_about_ledger:
        untested.append("the addresses, because no checks were run")
    if untested:
        yield StatusNote("unknown", f"Not tested: {'; '.join(untested)}")
    for check in snapshot.checks:
        if (check.id, check.status) == ("ledger-organizations", "skipped"):
            yield StatusNote("unknown", f"Not checked: {check.summary.rstrip('.')}.")


def _list_unknown_drift(snapshot: Snapshot) -> Iterator[StatusNote]:
    places: dict[tuple[str, ...], list[str]] = {}
    for cluster in snapshot.clusters:
        for namespace, kinds in cluster.uncompared.items():
            places.setdefault(kinds, []).append(f"{cluster.cluster}/{namespace}")
    for kinds, names in places.items():
        reason = f"cannot read objects of kind {join_names(kinds)}" if kinds else "did not get an answer in time"
        yield StatusNote("unknown", f"Manual changes are unknown in {join_names(names, most=3)}: bevel-tui {reason}.")


def _describe_node_losses(losses: Sequence[FatalLoss], *, wide: bool) -> str:
    """Describe the single points of failure. Those that only cost one organization its access need `wide`."""
    if losses and wide:
        return describe_losses(losses)
    shared = [loss for loss in losses if any(service.kind != "access" for service in loss.services)]
    if len(shared) > 1:
        return f"Single points of failure: {len(shared)} Kubernetes nodes; -o wide lists them"
    return "A Kubernetes node is a single point of failure; -o wide shows it" if shared else ""
