"""The output of `bevel-tui status`, and the text output of `diagnose`.

Both start with the overall state and end with the next action.
"""

from __future__ import annotations

import dataclasses
import json
from collections.abc import Collection, Sequence

from bevel_tui.cli.output.diagnosis import describe_causes, print_causes, print_outlook
from bevel_tui.cli.output.ledger_line import describe_ledgers, print_ledger_line
from bevel_tui.cli.output.status_table import print_clusters, print_organizations
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.diagnosis.explanation.model import CauseList
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.health.node_losses import list_node_losses
from bevel_tui.diagnosis.health.summary import describe_next_failure
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.network.ledger.fatal_losses import FatalLoss, describe_losses
from bevel_tui.platforms.common.versions.version_facts import describe_advisories, list_advisories
from bevel_tui.records.commands import CHECK, DEPLOY, CommandAccess, bevel_tui_command
from bevel_tui.records.findings import Diagnosis
from bevel_tui.records.invocation import get_invocation
from bevel_tui.records.network import Network
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text.display.state_labels import few, plural
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.findings.finding_groups import describe_harmless_changes
from bevel_tui.views.findings.problems import list_difference_paragraphs
from bevel_tui.views.network_state import (
    SHOW_CAUSE,
    NetworkState,
    NextAction,
    evaluate_networks,
    explain_networks,
    has_failed_checks,
)
from bevel_tui.views.snapshots.one_network import select_network
from bevel_tui.views.snapshots.overview import Overview

JSON_VERSION = 1
_MAX_CAUSES = 3

_REPEAT_CHECKS = NextAction("Deploy", "deploy", "The last deployment's checks failed. To repeat them")
_LIST_RECORDS = NextAction("List", "dns", "To see the records")
_PURGE = NextAction("Purge", "destroy", "To delete its data")


def text(
    printer: TextStream,
    overview: Overview,
    diagnosis: Diagnosis,
    snapshot: Snapshot,
    *,
    kubeconfig: str | None = None,
    wide: bool = False,
) -> None:
    """Print each network's state and table, then any clusters that need attention, then the commands to run next."""
    states = evaluate_networks(snapshot, diagnosis)
    for number, network in enumerate(snapshot.networks):
        if number:
            printer.line("")
        _print_network(printer, *select_network(snapshot, diagnosis, network.name), states[network.name], wide=wide)
        if states[network.name].has_nodes:
            print_organizations(printer, overview, network.name, wide=wide)
    if not overview.networks:
        printer.line(f"No network was found. To deploy one: {DEPLOY.spell()}")
        _print_causes(printer, explain_networks(snapshot, diagnosis))
    if not states or any(state.has_nodes for state in states.values()):
        print_clusters(printer, overview, wide=wide)
    printer.line("")
    if states and overview.simulated and not wide:
        printer.line(("These clusters are simulated.", "dim"))
    _print_unchecked(printer, snapshot)
    _print_updates(printer, snapshot)
    for network in snapshot.networks:
        if states[network.name].name == "running" and has_failed_checks(snapshot, network):
            _print_action(printer, network.name, _REPEAT_CHECKS, kubeconfig)
    for name, state in states.items():
        if state.has_nodes and state.action != SHOW_CAUSE and select_network(snapshot, diagnosis, name)[1].roots:
            _print_action(printer, name, SHOW_CAUSE, kubeconfig)
        _print_next_steps(printer, name, state, kubeconfig)


def _print_updates(printer: TextStream, snapshot: Snapshot) -> None:
    for advisories in filter(None, map(describe_advisories, _parse_networks(snapshot))):
        printer.line(advisories)
    for network, corrections in _list_corrections(snapshot).items():
        names = [f"{name} (security)" if is_security else name for name, is_security in corrections.items()]
        printer.line(
            f"Corrections available: {few(names, 4)}. To apply them: {bevel_tui_command(network, 'deploy --corrections').spell()}"
        )


def _print_network(
    printer: TextStream, snapshot: Snapshot, diagnosis: Diagnosis, state: NetworkState, *, wide: bool
) -> None:
    """Print one network's state and problems. `snapshot` and `diagnosis` must already be filtered to that network."""
    network = snapshot.networks[0]
    is_healthy = state.name == "running" and not diagnosis.roots and not has_failed_checks(snapshot, network)
    _print_state(printer, network, state, "No problems found." if is_healthy else "")
    if not state.has_nodes:
        return
    explanation = explain_networks(snapshot, diagnosis)
    print_ledger_line(printer, list_ledger_lines(snapshot), explanation)
    _print_causes(printer, explanation, "Warning" if state.name == "running" else "Cause")
    _print_changes(printer, snapshot, diagnosis)
    next_failure = describe_next_failure(evaluate_health(snapshot, network))
    _print_risk(printer, next_failure)
    if wide or not next_failure:
        _print_node_losses(printer, list_node_losses(snapshot, network), wide=wide)


def _print_risk(printer: TextStream, sentence: str) -> None:
    if sentence:
        printer.line(("Risk", "bold"), "    ", sentence, hang=8)


def _print_node_losses(printer: TextStream, losses: Sequence[FatalLoss], *, wide: bool) -> None:
    """Print the single points of failure. Those that only cost one organization its access need `wide`."""
    shared = [loss for loss in losses if any(service.kind != "access" for service in loss.services)]
    if losses and wide:
        sentence = describe_losses(losses)
    elif len(shared) > 1:
        sentence = f"{len(shared)} Kubernetes nodes are single points of failure; -o wide lists them"
    elif shared:
        sentence = "a Kubernetes node is a single point of failure; -o wide shows it"
    else:
        return
    _print_risk(printer, sentence)


def _print_state(printer: TextStream, network: NetworkFacts, state: NetworkState, remark: str = "") -> None:
    """Print the network's heading, with its state and a sentence that explains it.

    If the state concerns the ledger, `remark` replaces that sentence, because the Ledger line that follows gives the
    explanation.
    """
    is_readable = network.platform or network.steps
    kind = network.platform if is_readable else "deployed with a newer version of bevel-tui: update your installation"
    word = (f"{state.draw_sign(unicode=printer.unicode)} {state.word}.", state.style)
    sentence = remark if state.is_about_ledger else f"{state.sentence}."
    printer.line("Network ", (network.name, "bold"), f" ({kind})" if kind else "", "  ", word, f" {sentence}".rstrip())


def _print_causes(printer: TextStream, explanation: CauseList, label: str = "Cause") -> None:
    """Print the first cause, further faults and pending work on one line each, so that no fault hides behind another."""
    causes = explanation.causes
    shown = explanation.faults[:_MAX_CAUSES] or list(causes[:1])
    # pending work may say who stays open
    shown += [cause for cause in causes if cause.finding.code == "CHANGES-PENDING" and cause not in shown]
    hidden = len(causes) - len(shown)
    for cause in shown:
        heading = label if cause is shown[0] else ""
        more = f" ({plural(hidden, 'more problem')})" if hidden and cause is shown[-1] else ""
        root = cause.finding
        change = f" {root.kind} {root.name} was changed manually." if root.facts.symptom else ""
        sentence = f"{cause.sentence}{change}{more}"
        printer.line((heading, "bold"), " " * (8 - len(heading)), printer.sign(root.severity), sentence, hang=10)
        printer.paragraphs(list_difference_paragraphs(cause.differences, " " * 10 + "Differs  ", is_brief=True))
    print_outlook(printer, explanation)


def _print_changes(printer: TextStream, snapshot: Snapshot, diagnosis: Diagnosis) -> None:
    changes = describe_harmless_changes(snapshot, diagnosis)
    if changes:
        printer.line(("Changed", "bold"), " ", changes, hang=8)


def _print_next_steps(printer: TextStream, network: str, state: NetworkState, kubeconfig: str | None) -> None:
    if state.name == "waiting":
        _print_action(printer, network, _LIST_RECORDS, kubeconfig)
    invocation = get_invocation()
    if state.name == "unfinished" and (invocation.is_name or not invocation.preset):
        # Resuming by name applies the stored preset, which may be what made the run fail.
        printer.line("To deploy a corrected preset: ", (DEPLOY.without("--preset").spell(), "cyan"))
    _print_action(printer, network, state.action, kubeconfig)
    if state.name == "stopped":
        _print_action(printer, network, _PURGE, kubeconfig, "--purge-data")


def _print_action(printer: TextStream, network: str, action: NextAction, kubeconfig: str | None, *options: str) -> None:
    """Print a suggested command that selects the network the same way the user did."""
    command = bevel_tui_command("" if get_invocation().preset else network, " ".join((action.verb, *options)))
    command = command.bind(CommandAccess("", shared_kubeconfig=kubeconfig))
    printer.line(f"{action.purpose}: ", (command.spell(), "cyan"))


def print_diagnosis(
    printer: TextStream, snapshot: Snapshot, diagnosis: Diagnosis, *, kubeconfig: str | None = None, wide: bool = False
) -> None:
    """Print whether each ledger is working, the root causes, and what was not checked."""
    states = evaluate_networks(snapshot, diagnosis)
    for network, line in zip(snapshot.networks, list_ledger_lines(snapshot), strict=True):
        _print_state(printer, network, states[network.name])
        if states[network.name].has_nodes:
            explanation = explain_networks(*select_network(snapshot, diagnosis, network.name))
            print_ledger_line(printer, [line], explanation)
            if len(snapshot.networks) == 1:  # the causes below are numbered across all networks
                print_outlook(printer, explanation)
            _print_risk(printer, describe_next_failure(evaluate_health(snapshot, network)))
    if diagnosis.findings:
        print_causes(printer, explain_networks(snapshot, diagnosis), wide=wide)
    else:
        _print_no_findings(printer, states.values(), wide=wide)
    _print_changes(printer, snapshot, diagnosis)
    for name, context in snapshot.unseen.items():
        printer.line(f"Not checked: cluster {name}, because the kubeconfig has no context {context}.")
    _print_unchecked(printer, snapshot)
    if wide:
        printer.line(_describe_coverage(snapshot))
    for name, state in states.items():
        if not state.is_about_ledger:
            _print_next_steps(printer, name, state, kubeconfig)


def _print_no_findings(printer: TextStream, states: Collection[NetworkState], *, wide: bool) -> None:
    if not states:
        printer.line("No problems found. There is no network, so no addresses or ledgers were checked.")
    elif all(state.name == "running" for state in states):
        printer.line(("No problems found.", "green"), ("" if wide else " -o wide shows what was not checked.", "dim"))
    elif any(state.is_about_ledger for state in states):
        printer.line("The available checks did not find a cause.")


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
    `causes`, `fatal_losses`, `corrections`, `advisories` and `problems` (a count).
    """
    problems = sum(finding.severity == "error" for finding in diagnosis.roots)
    document = {"version": JSON_VERSION, "state": overview.state, **dataclasses.asdict(overview), "problems": problems}
    document["network_states"] = {name: state.name for name, state in evaluate_networks(snapshot, diagnosis).items()}
    document["ledgers"] = describe_ledgers(list_ledger_lines(snapshot))
    document["causes"] = describe_causes(explain_networks(snapshot, diagnosis))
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
    return json.dumps(document, indent=2)


def _print_unchecked(printer: TextStream, snapshot: Snapshot) -> None:
    """Print the reason for each `ledger-organizations` check that was skipped."""
    for check in snapshot.checks:
        if (check.id, check.status) == ("ledger-organizations", "skipped"):
            printer.line(f"Not checked: {check.summary.rstrip('.')}.")


def _parse_networks(snapshot: Snapshot) -> list[Network]:
    """Return the networks whose presets this version can parse."""
    shapes = (read_shape(facts.document) for facts in snapshot.networks)
    return [shape.network for shape in shapes if shape]


def _list_corrections(snapshot: Snapshot) -> dict[str, dict[str, bool]]:
    """Return the corrections missing from each network's running releases, as ``{network: {name: is_security}}``.

    Security corrections come first.
    """
    releases = {(c.cluster, r.namespace, r.name): r for c in snapshot.clusters for r in c.releases if r.revision}
    by_network = {}
    for network in snapshot.networks:
        missing: set[tuple[bool, str]] = set()
        for step in network.steps:
            release = releases.get((step.cluster, step.namespace or "", step.release or ""))
            if not release or release.network != network.name:
                continue
            for name, revision, is_security in step.corrections:
                if release.revisions.get(name, 0) < revision:
                    missing.add((not is_security, name))
        if missing:
            by_network[network.name] = {name: not is_ordinary for is_ordinary, name in sorted(missing)}
    return by_network
