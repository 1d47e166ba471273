"""The output of `bevel-tui status`, and the text output of `diagnose`.

For each network, both print a verdict, the board and the causes. `status` shortens the causes, and ends with their fixes.
"""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Iterator, Sequence

from bevel_tui.cli.output.board import print_board
from bevel_tui.cli.output.diagnosis import (
    describe_causes,
    describe_open_work,
    draw_number,
    print_causes,
    print_fixes,
    print_outlook,
)
from bevel_tui.cli.output.ledger_line import describe_ledgers
from bevel_tui.cli.output.status_details import print_details
from bevel_tui.cli.output.status_notes import StatusNote, describe_ledger, list_notes, list_reasons
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.explanation.model import CauseList
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.health.node_losses import list_node_losses
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.diagnosis.relations.missing_corrections import list_missing_corrections
from bevel_tui.diagnosis.relations.open_work import find_open_work, has_exchange
from bevel_tui.platforms.common.versions.version_facts import describe_advisories, list_advisories
from bevel_tui.records.commands import CHECK, DEPLOY, CommandAccess, bevel_tui_command
from bevel_tui.records.errors import ExitCode
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.invocation import get_invocation
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.display.state_labels import few
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.board.fixes import list_fixes
from bevel_tui.views.board.model import Board
from bevel_tui.views.board.running_network import build_board
from bevel_tui.views.exit_codes import choose_status_exit_code
from bevel_tui.views.findings.brief_cause import shorten_cause
from bevel_tui.views.findings.problems import list_difference_paragraphs
from bevel_tui.views.network_state import (
    NextAction,
    describe_run,
    evaluate_networks,
    explain_networks,
    has_failed_checks,
)
from bevel_tui.views.other_operators import (
    describe_age,
    describe_continuation,
    describe_waits,
    list_bundle_tasks,
    list_parties_ahead,
)
from bevel_tui.views.situation.evaluate import evaluate_situations
from bevel_tui.views.situation.model import Situation
from bevel_tui.views.snapshots.one_network import select_network
from bevel_tui.views.snapshots.overview import Overview, State, overview

JSON_VERSION = 1
#: the width of a cause's mark and number, and of the label of a single fix
_INDENT = 5
_JSON_STATES: dict[ExitCode, State] = {ExitCode.FINDINGS: "failed", ExitCode.UNKNOWN: "unknown"}
#: how many causes `status` prints if there are more than a screen can take
_MAX_CAUSES = 8
_DRIFT_FIELDS = ("kind", "namespace", "name", "release", "fields", "by", "when")

_REPEAT_CHECKS = NextAction("Deploy", "deploy", "The last deployment's checks failed. To repeat them")
_LIST_RECORDS = NextAction("List", "dns", "To see the records")
_PURGE = NextAction("Purge", "destroy --purge-data", "To delete its data")


def print_status(
    printer: TextStream, snapshot: Snapshot, diagnosis: Diagnosis, *, kubeconfig: str | None = None, wide: bool = False
) -> None:
    """Print each network's verdict, board, causes and fixes."""
    for own, situation, board in _print_boards(printer, snapshot, diagnosis, wide=wide):
        explanation = situation.explanation
        notes = list(_list_updates(own))
        numbers = []
        if situation.state.has_nodes:
            reasons = [describe_ledger(own, explanation)] if wide else list_reasons(own, situation, board)
            notes[:0] = [*reasons, *list_notes(own, situation, board, wide=wide)]
            numbers = [number for number, cause in enumerate(explanation.causes, 1) if cause.role != "waiting"]
        if wide:
            print_details(printer, overview(own, explanation.diagnosis))
        numbers = _print_brief_causes(printer, own, explanation, numbers, wide=wide)
        _print_notes(printer, notes, is_section=not numbers)
        if situation.state.has_nodes:
            _print_fixes(printer, own, explanation, numbers)
        _print_next_steps(printer, own, situation, kubeconfig)
    if not snapshot.networks:
        printer.line(f"No network was found. To deploy one: {DEPLOY.spell()}")
        explanation = explain_networks(snapshot, diagnosis)
        numbers = list(range(1, len(explanation.causes) + 1))
        numbers = _print_brief_causes(printer, snapshot, explanation, numbers, wide=wide)
        _print_fixes(printer, snapshot, explanation, numbers)


def print_diagnosis(
    printer: TextStream, snapshot: Snapshot, diagnosis: Diagnosis, *, kubeconfig: str | None = None, wide: bool = False
) -> None:
    """Print each network's verdict and board, its causes in detail, and what was not checked."""
    for own, situation, board in _print_boards(printer, snapshot, diagnosis, wide=wide):
        state = situation.state
        if state.has_nodes:
            notes = [describe_ledger(own, situation.explanation), *list_notes(own, situation, board, wide=wide)]
            _print_notes(printer, notes)
            print_outlook(printer, situation.explanation)
        if situation.explanation.causes:
            print_causes(printer, situation.explanation, wide=wide)
        elif state.name == "running":
            hint = "" if wide else " -o wide shows what was not checked."
            printer.start_section(("No problems found.", "green"), (hint, "dim"))
            _print_fixes(printer, own, situation.explanation, ())
        elif state.is_about_ledger:
            printer.start_section("The available checks did not find a cause.")
        _print_next_steps(printer, own, situation, kubeconfig)
    if not snapshot.networks and diagnosis.findings:
        print_causes(printer, explain_networks(snapshot, diagnosis), wide=wide)
    elif not snapshot.networks:
        printer.line("No problems found. There is no network, so no addresses or ledgers were checked.")
    if wide:
        printer.line(_describe_coverage(snapshot))


def _print_boards(
    printer: TextStream, snapshot: Snapshot, diagnosis: Diagnosis, *, wide: bool
) -> Iterator[tuple[Snapshot, Situation, Board]]:
    """Print one network's board at a time, and yield it with that network's snapshot for the lines that follow."""
    for index, situation in enumerate(evaluate_situations(snapshot, diagnosis).values()):
        if index:
            printer.line("")
        own, _ = select_network(snapshot, diagnosis, situation.network)
        board = build_board(own, situation)
        word, *details = board.verdict.facts  # a narrow line drops the last facts
        facts = (word, *(["simulated"] if any(one.simulated for one in own.clusters) else []), *details)
        print_board(printer, dataclasses.replace(board, verdict=board.verdict._replace(facts=facts)), folds=not wide)
        if not own.networks[0].platform and not own.networks[0].steps:
            printer.line("It was deployed with a newer version of bevel-tui: update your installation.")
        yield own, situation, board


def _print_brief_causes(
    printer: TextStream, snapshot: Snapshot, explanation: CauseList, numbers: Sequence[int], *, wide: bool
) -> list[int]:
    """Print the causes with these numbers, or the first few of very many, and return the numbers of those printed."""
    if not numbers:
        return []
    printer.line("")
    margin = " " * _INDENT
    shown = list(numbers if wide or len(numbers) <= _MAX_CAUSES + 1 else numbers[:_MAX_CAUSES])
    for number in shown:
        cause = explanation.causes[number - 1]
        full_text = (f"{cause.sentence}  [{cause.finding.code}]", *cause.evidence)
        headline, *details = full_text if wide else shorten_cause(snapshot, cause, unicode=printer.unicode)
        printer.line(draw_number(printer, number, cause), headline, hang=_INDENT)
        for detail in details:
            printer.line(margin, detail, hang=_INDENT)
        differences = [one for one in cause.differences if wide or one.source != "log"]
        printer.paragraphs(list_difference_paragraphs(differences, margin, is_brief=not wide))
    if len(shown) < len(numbers):
        printer.line(margin, f"There are {len(numbers) - len(shown)} more causes, which -o wide shows.", hang=_INDENT)
    print_outlook(printer, explanation, margin)
    return shown


def _print_notes(printer: TextStream, notes: Sequence[StatusNote], *, is_section: bool = True) -> None:
    if notes and is_section:
        printer.line("")
    for note in notes:
        printer.line(printer.sign(note.sign), note.text, hang=2)


def _print_fixes(printer: TextStream, snapshot: Snapshot, explanation: CauseList, numbers: Sequence[int]) -> None:
    """Print the fixes for the causes with these `numbers`, and for the drift that is no cause."""
    fixes = [fix for fix in list_fixes(snapshot, explanation) if not fix.causes or set(fix.causes) & set(numbers)]
    fixes = [fix._replace(causes=tuple(number for number in fix.causes if number in numbers)) for fix in fixes]
    print_fixes(printer, fixes, numbers)


def _list_updates(snapshot: Snapshot) -> Iterator[StatusNote]:
    for advisories in filter(None, map(describe_advisories, _parse_networks(snapshot))):
        yield StatusNote("warning", advisories)
    for network, corrections in _list_corrections(snapshot).items():
        names = [f"{name} (security)" if is_security else name for name, is_security in corrections.items()]
        command = bevel_tui_command(network, "deploy --corrections").spell()
        yield StatusNote("info", f"Corrections available: {few(names, 4)}. To apply them: {command}")


def _print_next_steps(printer: TextStream, snapshot: Snapshot, situation: Situation, kubeconfig: str | None) -> None:
    """Print the commands for a network that is not fully deployed, or whose last checks have failed."""
    state = situation.state
    if not situation.is_changing:
        _print_open_work(printer, snapshot, situation, kubeconfig)
    elif state.is_about_ledger:
        printer.start_section(printer.sign("running"), f"{describe_run(snapshot, snapshot.networks[0])}.")
    actions = [] if state.is_about_ledger or state.name == "awaiting" else [state.action]
    if state.name == "running" and has_failed_checks(snapshot, snapshot.networks[0]):
        actions.append(_REPEAT_CHECKS)
    elif state.name == "waiting":
        actions.insert(0, _LIST_RECORDS)
    elif state.name == "stopped":
        actions.append(_PURGE)
    if actions:
        printer.line("")
    invocation = get_invocation()
    if state.name == "unfinished" and (invocation.is_name or not invocation.preset):
        # Resuming by name applies the stored preset, which may be what made the run fail.
        printer.line("To deploy a corrected preset: ", (DEPLOY.without("--preset").spell(), "cyan"))
    for action in actions:
        # A file may have edits, which only the unfinished run that it started should apply.
        uses_file = bool(invocation.preset) and (state.is_unfinished or action.verb != "deploy")
        command = bevel_tui_command("" if uses_file else situation.network, action.verb)
        command = command.bind(CommandAccess("", shared_kubeconfig=kubeconfig))
        printer.line(f"{action.purpose}: ", (command.spell(), "cyan"))


def _print_open_work(printer: TextStream, snapshot: Snapshot, situation: Situation, kubeconfig: str | None) -> None:
    """Print whom the last deployment waits for and since when, the bundles to carry, and how to continue."""
    network = snapshot.networks[0]
    work = find_open_work(snapshot, network)
    tasks = list_bundle_tasks(network.name, work.waits, work.unsent, has_exchange=has_exchange(network))
    if not work.waits and not tasks:
        return
    printer.start_section(printer.sign("waiting"), f"Your last deployment ended {describe_age(work, snapshot.taken)}.")
    if work.waits and situation.state.name != "awaiting":  # otherwise, the verdict says so
        printer.line(f"  {describe_waits('It', work.waits)}.", hang=2)
    steps = [(task.purpose, task.command) for task in tasks]
    if work.waits:
        invocation = get_invocation()
        command = bevel_tui_command("" if invocation.preset else network.name)
        if list_parties_ahead(work.waits) and (invocation.is_name or not invocation.preset):
            command = DEPLOY.without("--preset")
        command = command.bind(CommandAccess("", shared_kubeconfig=kubeconfig))
        steps.append((describe_continuation(work.waits, is_stored=True), command.spell()))
    for purpose, line in steps:
        printer.line(f"  {purpose}:", hang=2)
        printer.write_unwrapped((f"    {line}", "cyan"))


def _describe_coverage(snapshot: Snapshot) -> str:
    """Describe which clusters were read and what was not checked.

    The user needs this because a problem in an unchecked area produces no finding.
    """
    names = [f"{cluster.cluster}{' (simulated)' if cluster.simulated else ''}" for cluster in snapshot.clusters]
    untested = "addresses and ledgers (no network was found)"
    if snapshot.networks:
        untested = f"connections from inside the clusters (to test them, run {CHECK.spell()})"
    return (
        f"Checked {join_names(names)}. Not checked: {untested}; application settings and cloud accounts; "
        "third-party custom resources."
    )


def to_json(overview: Overview, diagnosis: Diagnosis, snapshot: Snapshot) -> str:
    """Return the status as a JSON document.

    Its keys are `version`, `state`, `networks`, `network_states`, `clusters` (with `organizations`), `ledgers`,
    `causes`, `drift`, `fatal_losses`, `corrections`, `advisories`, `open_work` and `problems` (a count).
    """
    problems = sum(finding.severity == "error" for finding in diagnosis.roots)
    state = overview.state
    if state == "ok":  # the clusters' rows only count objects and findings
        state = _JSON_STATES.get(choose_status_exit_code(snapshot, diagnosis), state)
    document = {"version": JSON_VERSION, "state": state, **dataclasses.asdict(overview), "problems": problems}
    document["network_states"] = {name: state.name for name, state in evaluate_networks(snapshot, diagnosis).items()}
    document["ledgers"] = describe_ledgers(list_ledger_lines(snapshot))
    document["causes"] = describe_causes(explain_networks(snapshot, diagnosis))
    document["drift"] = [
        {"cluster": cluster.cluster, **{name: getattr(change, name) for name in _DRIFT_FIELDS}}
        for cluster in snapshot.clusters
        for change in cluster.changed
        if change.is_drift
    ]
    document["fatal_losses"] = [
        {
            "network": network.name,
            "cluster": loss.host.cluster,
            "node": loss.host.name,
            "stops": [service.name for service in loss.services],
        }
        for network in snapshot.networks
        for loss in list_node_losses(snapshot, network)
    ]
    document["corrections"] = [
        {"network": network, "name": name, "security": is_security}
        for network, corrections in _list_corrections(snapshot).items()
        for name, is_security in corrections.items()
    ]
    document["advisories"] = [
        {"network": network.name, "name": name}
        for network in _parse_networks(snapshot)
        for name in list_advisories(network)
    ]
    document["open_work"] = describe_open_work(snapshot)
    return json.dumps(document, indent=2)


def _parse_networks(snapshot: Snapshot) -> list[Network]:
    """Return the networks whose presets this version can parse."""
    shapes = (read_shape(facts.document) for facts in snapshot.networks)
    return [shape.network for shape in shapes if shape]


def _list_corrections(snapshot: Snapshot) -> dict[str, dict[str, bool]]:
    """Return the corrections missing from each network's running releases, as ``{network: {name: is_security}}``.

    Security corrections come first.
    """
    by_network = {}
    for network in snapshot.networks:
        missing = {(not one.is_security, one.name) for one in list_missing_corrections(snapshot, network)}
        if missing:
            by_network[network.name] = {name: not is_ordinary for is_ordinary, name in sorted(missing)}
    return by_network
