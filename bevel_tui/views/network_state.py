"""Determine a network's overall state, along with its badge, status sentence and next action.

The start screen, the dashboard, `status` and the end of a run all show this value, so they always agree. The state
tells the user what to do next. A running or waiting deployment explains a state, but never hides an outage.
"""

from __future__ import annotations

from collections.abc import Container, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Literal, NamedTuple

from bevel_tui.diagnosis.catalogue import list_faults
from bevel_tui.diagnosis.causes.awaited_operators import is_start_awaited
from bevel_tui.diagnosis.explanation.explain import explain_diagnosis
from bevel_tui.diagnosis.explanation.finding_subject import is_lost_organization
from bevel_tui.diagnosis.explanation.groups import group_by_cause, summarize_cause
from bevel_tui.diagnosis.explanation.model import CauseList
from bevel_tui.diagnosis.health.evaluate import EARLIER_STATUS_FACT, evaluate_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.refused_deployments import list_deploy_refusals
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.diagnosis.relations.network_presence import (
    find_needed,
    has_claims,
    has_kept_volume,
    is_installed,
    is_run_active,
    is_stopped,
    list_observed_steps,
    may_be_deployed,
)
from bevel_tui.diagnosis.relations.open_work import find_open_work
from bevel_tui.plan.observed.stored_records import FAILED_CHECKS, OWED
from bevel_tui.records.events import DATA_KEPT
from bevel_tui.records.network_record import HOME, inventory_name
from bevel_tui.text.display.state_labels import plural
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.checks import ledger
from bevel_tui.views.other_operators import describe_waits
from bevel_tui.views.run_parts import refused
from bevel_tui.views.snapshots.one_network import select_network

if TYPE_CHECKING:
    from bevel_tui.records.checks import CheckResult
    from bevel_tui.records.findings import Diagnosis
    from bevel_tui.records.operator_waits import OperatorWait
    from bevel_tui.records.snapshot import NetworkFacts, Snapshot
    from bevel_tui.views.state import RunView

#: ``absent`` means that nothing is installed, and there is no sign that the network ever was. A ``waiting`` network needs
#: DNS records from the user, and an ``awaiting`` one needs other operators.
StateName = Literal[
    "asking", "deploying", "waiting", "awaiting", "unfinished",
    "running", "degraded", "down", "stopped", "removed", "absent", "unknown",
]  # fmt: skip


class NextAction(NamedTuple):
    """The suggested next action.

    `label` is shown on screens, and `verb` is the bevel-tui subcommand. `purpose` is the phrase printed before the
    command, such as "To resume it".
    """

    label: str
    verb: str
    purpose: str


WATCH = NextAction("Watch", "dashboard", "To watch it")
RESUME = NextAction("Resume", "deploy", "To resume it")
DEPLOY = NextAction("Deploy", "deploy", "To deploy it")
CONNECT = NextAction("Connect", "connect", "To connect an application")
SHOW_CAUSE = NextAction("Show cause", "diagnose", "To see the cause and fix")


class _Appearance(NamedTuple):
    word: str
    #: the `state_labels` state whose symbol is used
    sign: str
    style: str
    action: NextAction


#: A working network is labelled "Healthy", because "running" is already used for steps. "In progress" is generic,
#: because a Lease does not record whether its run is a deployment or a removal.
_APPEARANCES: dict[StateName, _Appearance] = {
    "asking": _Appearance("Asking", "waiting", "", WATCH),
    "deploying": _Appearance("In progress", "running", "", WATCH),
    "waiting": _Appearance("Waiting for you", "running", "cyan", RESUME),
    "awaiting": _Appearance("Waiting for others", "waiting", "cyan", RESUME),
    "unfinished": _Appearance("Unfinished", "running", "cyan", RESUME),
    "running": _Appearance("Healthy", "ok", "green", CONNECT),
    "degraded": _Appearance("Degraded", "warning", "yellow", SHOW_CAUSE),
    "down": _Appearance("Down", "failed", "bold red", SHOW_CAUSE),
    "stopped": _Appearance("Stopped", "stopped", "", RESUME),
    "removed": _Appearance("Not deployed", "absent", "", DEPLOY),
    "absent": _Appearance("Not deployed", "absent", "", DEPLOY),
    "unknown": _Appearance("Unknown", "unknown", "yellow", SHOW_CAUSE),
}


@dataclass(frozen=True, slots=True)
class NetworkState:
    """A network's overall state. `sentence` is short and has no full stop; `reason` is a clause to append after a
    colon. `has_waiting_run` means that a run continues by itself once the user has acted.
    """

    name: StateName
    sentence: str
    reason: str = ""
    has_waiting_run: bool = False

    @property
    def word(self) -> str:
        """The state's label, such as ``Degraded``."""
        return _APPEARANCES[self.name].word

    @property
    def style(self) -> str:
        """The state's style, as used in `state_labels`. Empty for a neutral state."""
        return _APPEARANCES[self.name].style

    @property
    def sign(self) -> str:
        """The `state_labels` state whose symbol is used."""
        return _APPEARANCES[self.name].sign

    @property
    def action(self) -> NextAction:
        """The action that the user should take next."""
        return WATCH if self.has_waiting_run else _APPEARANCES[self.name].action

    @property
    def text(self) -> str:
        """The sentence, followed by the reason if there is one."""
        return f"{self.sentence}: {self.reason}" if self.reason else self.sentence

    @property
    def has_nodes(self) -> bool:
        """Whether the network has nodes installed, or is expected to."""
        return self.name not in ("stopped", "removed", "absent")

    @property
    def is_unfinished(self) -> bool:
        """Whether the last run has not finished."""
        return self.name in ("waiting", "awaiting", "unfinished")

    @property
    def is_about_ledger(self) -> bool:
        """Whether the state describes the ledger's health, as opposed to the progress of the deployment."""
        return self.name in ("running", "degraded", "down", "unknown")


_ASKING = NetworkState("asking", "Querying the nodes")
_DEPLOYING = NetworkState("deploying", "A bevel-tui run is changing the network")
_UNFINISHED = NetworkState("unfinished", "The deployment is incomplete")
_UNFINISHED_CHANGE = NetworkState("unfinished", "The network is deployed, but its last change is incomplete")
_STOPPED = NetworkState("stopped", "Nothing is deployed, but the ledger data is retained")
_UNINSTALLED = NetworkState("stopped", "Nothing is deployed")
_REMOVED = NetworkState("removed", "The network and its data were deleted")
#: what a ledger does, by `Health.answer`; on a partner's chain, our nodes only show whether they follow it
_OWN_LEDGER = {
    "yes": "accepts transactions",
    "no": "is not accepting transactions",
    "unknown": "might not accept transactions",
}
_JOINED_LEDGER = {
    "yes": "follows the chain",
    "no": "is not following the chain",
    "unknown": "might not follow the chain",
}


def evaluate_networks(
    snapshot: Snapshot, diagnosis: Diagnosis, *, is_asking: bool = False, seen: Container[str] = ()
) -> dict[str, NetworkState]:
    """Return the state of each network in a snapshot, by name.

    `is_asking` means that the nodes are still being queried, so a later snapshot will have their responses. `seen`
    lists the networks that appeared in earlier snapshots.
    """
    return {
        network.name: _evaluate_network(
            *select_network(snapshot, diagnosis, network.name), is_asking=is_asking, was_seen=network.name in seen
        )
        for network in snapshot.networks
    }


def are_all_healthy(states: Mapping[str, NetworkState]) -> bool:
    """Return whether there is a network, and each one is Healthy."""
    return {state.name for state in states.values()} == {"running"}


def list_unfinished(states: Mapping[str, NetworkState]) -> list[str]:
    """Return the names of the networks whose last run did not finish."""
    return [name for name, state in states.items() if state.is_unfinished]


def explain_networks(snapshot: Snapshot, diagnosis: Diagnosis) -> CauseList:
    """Return the causes of a diagnosis. What an unfinished deployment has yet to install is no fault."""
    if not diagnosis.findings:
        return CauseList()
    states = evaluate_networks(snapshot, diagnosis).values()
    return explain_diagnosis(snapshot, diagnosis, is_unfinished={state.is_unfinished for state in states} == {True})


def _evaluate_network(snapshot: Snapshot, diagnosis: Diagnosis, *, is_asking: bool, was_seen: bool) -> NetworkState:
    network = snapshot.networks[0]
    if is_run_active(snapshot, network.name):
        return _evaluate_changing(snapshot, diagnosis)
    if is_stopped(snapshot, network):
        return _describe_stopped(snapshot, network)
    if not may_be_deployed(snapshot, network):
        return _REMOVED if was_seen else NetworkState("absent", f"No part of network {network.name} is installed")
    health = evaluate_health(snapshot, network)
    if waits := find_open_work(snapshot, network).waits:
        return _evaluate_awaiting(snapshot, diagnosis, health, waits)
    has_pending_releases = _has_pending_releases(snapshot, diagnosis, health)
    was_cut_short = has_unfinished_run(snapshot, network)
    if has_pending_releases or was_cut_short:
        domains = _list_manual_domains(network, {one.cluster for one in diagnosis.findings if one.code == "DNS-RECORD"})
        if domains:
            return _describe_awaited_records(domains)
    if has_pending_releases:
        return _describe_unfinished(health)
    state = _evaluate_deployed(snapshot, diagnosis, health, is_asking=is_asking)
    # a fault takes priority, because its cause would also stop the next run
    return _describe_unfinished(health) if was_cut_short and state.name == "running" else state


def _evaluate_changing(snapshot: Snapshot, diagnosis: Diagnosis) -> NetworkState:
    """Return the state of a network whose Lease a run holds."""
    network = snapshot.networks[0]
    health = evaluate_health(snapshot, network)
    if health.has_outage:
        return _evaluate_deployed(snapshot, diagnosis, health, is_asking=False)
    domains = _list_manual_domains(network, _list_clusters_awaiting_dns(snapshot, network))
    if domains:
        return replace(_describe_awaited_records(domains), has_waiting_run=True)
    activity = describe_run(snapshot, network)
    if health.answer != "yes":
        return NetworkState("deploying", activity)
    return NetworkState("deploying", f"Ledger {describe_answer(health)}, and {activity[0].lower()}{activity[1:]}")


def describe_run(snapshot: Snapshot, network: NetworkFacts) -> str:
    """Return a sentence without a full stop about the run that holds a network's Lease."""
    waits = find_open_work(snapshot, network).waits
    return describe_waits("A bevel-tui run", waits) if waits else _DEPLOYING.sentence


def _evaluate_awaiting(
    snapshot: Snapshot, diagnosis: Diagnosis, health: Health, waits: Sequence[OperatorWait]
) -> NetworkState:
    """Return the state of a network whose deployment needs other operators. A fault takes priority over the wait."""
    is_down = health.has_outage and not is_start_awaited(snapshot, snapshot.networks[0])
    if is_down or list_faults(diagnosis.roots):
        return _evaluate_deployed(snapshot, diagnosis, health, is_asking=False)
    if health.answer != "yes":
        return NetworkState("awaiting", describe_waits("The deployment", waits))
    return NetworkState("awaiting", f"Ledger {describe_answer(health)}, but {describe_waits('the deployment', waits)}")


def _describe_stopped(snapshot: Snapshot, network: NetworkFacts) -> NetworkState:
    own = {step.cluster for step in network.steps if step.managed}
    failed = [one.cluster for one in snapshot.clusters if one.access.state not in ("ok", "connecting")]
    unread = join_names(name for name in failed if name in own)
    if unread:
        return NetworkState("stopped", f"The network is stopped, but {unread} cannot be read and may still run nodes")
    volumes = {f"{step.organization}/{step.release}": has_kept_volume(snapshot, step) for step in network.steps}
    missing = [name for name, is_kept in volumes.items() if is_kept is False]
    if missing:
        return NetworkState("stopped", f"Nothing is deployed, and there is no volume for {join_names(missing, most=3)}")
    return _STOPPED if any(volumes.values()) else _UNINSTALLED


def describe_answer(health: Health) -> str:
    """Return what a ledger does, such as ``accepts transactions``."""
    return (_JOINED_LEDGER if health.is_joined else _OWN_LEDGER)[health.answer]


def _describe_unfinished(health: Health) -> NetworkState:
    if health.answer != "yes":
        return _UNFINISHED
    works = describe_answer(health)
    if not health.blocked:  # the clusters do not record whether it was a first deployment or a change
        return NetworkState("unfinished", f"Ledger {works}, but the last deployment is incomplete")
    reason = f"the ledger {works}, but not from {join_names(health.blocked, most=3)}"
    return NetworkState("unfinished", "The last deployment is incomplete", reason)


def has_unfinished_run(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Return whether the last run started to change the network but has not finished its final checks."""
    return _has_mark(snapshot, network, OWED)


def has_failed_checks(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Return whether the last deployment's checks failed. The cause may have been fixed since then."""
    return _has_mark(snapshot, network, FAILED_CHECKS)


def _has_mark(snapshot: Snapshot, network: NetworkFacts, annotation: str) -> bool:
    inventories = (cluster.find("ConfigMap", HOME, inventory_name(network.name)) for cluster in snapshot.clusters)
    return any(inventory is not None and annotation in inventory.annotations for inventory in inventories)


def _evaluate_deployed(snapshot: Snapshot, diagnosis: Diagnosis, health: Health, *, is_asking: bool) -> NetworkState:
    errors = list_faults(diagnosis.roots)
    if is_asking and not errors and _is_awaiting_responses(snapshot, health):
        return _ASKING
    line = list_ledger_lines(snapshot)[0]
    is_partial = health.answer == "yes" and health.blocked
    reason = health.organizations[health.blocked[0]].reason if is_partial else health.reason
    return _evaluate_ledger(line, reason, error=summarize_cause(group_by_cause(errors)[0]) if errors else "")


def evaluate_run(view: RunView) -> NetworkState | None:
    """Return the state of a run's network during or after the run.

    Return None if the run does not determine the state, because it changed nothing, was rolled back, or was a removal
    that left something running.
    """
    finished = view.finished
    domains = [event.domain for event in view.list_missing_domains() if view.needs_manual_records(event)]
    if finished is None:
        return _describe_awaited_records(domains) if domains else _DEPLOYING
    if refused(finished) or view.rolling_back:
        return None
    if view.command == "destroy":
        if finished.outcome != "ok" or view.count_kept_releases():
            return None
        levels = {notice.level for notice in view.notices if notice.code == DATA_KEPT}
        return _STOPPED if levels and "warning" not in levels else _UNINSTALLED
    if finished.outcome in ("ok", "unreachable"):
        failures = sum(check.status == "failed" for check in view.checks)
        error = f"{plural(failures, 'check')} failed" if failures else "its checks did not pass"
        return _evaluate_ledger(ledger(view.checks), "", error="" if finished.outcome == "ok" else error)
    if finished.outcome == "waiting":
        return NetworkState("awaiting", describe_waits("The deployment", finished.waits))
    if domains:
        return _describe_awaited_records(domains)
    return _UNFINISHED_CHANGE if finished.was_deployed else _UNFINISHED


def _describe_awaited_records(domains: Sequence[str]) -> NetworkState:
    return NetworkState("waiting", f"The deployment needs DNS records for {join_names(sorted(set(domains)), most=3)}")


def _list_clusters_awaiting_dns(snapshot: Snapshot, network: NetworkFacts) -> set[str]:
    """Return the clusters whose DNS records are holding up the current run.

    A name that does not resolve here may be in a private zone, so it only counts until the run gets past its DNS step.
    """
    if not has_unfinished_run(snapshot, network):
        return set()
    installed = {step.id for _, cluster, step in list_observed_steps(snapshot) if is_installed(cluster, step)}
    finished = find_needed(network, installed)
    pending = set()
    for step in network.steps:
        if any(need.endswith("/dns") and need not in finished for need in step.needs):
            pending.add(step.cluster)
    clusters = set()
    for check in snapshot.checks:
        has_failed = check.category == "dns" and check.facts.get(EARLIER_STATUS_FACT, check.status) == "failed"
        if has_failed and (check.cluster in pending or check.id == "dns-address"):
            clusters.add(check.cluster)
    return clusters


def _list_manual_domains(network: NetworkFacts, clusters: set[str]) -> list[str]:
    """Return the domains of those `clusters` whose records have to be created manually."""
    shape = read_shape(network.document)
    if shape is None:
        return []
    missing = {network.domains.get(cluster) for cluster in clusters}
    manual = [cluster for cluster in shape.network.clusters if shape.network.dns_mode(cluster) == "manual"]
    return [cluster.domain for cluster in manual if cluster.domain and cluster.domain in missing]


def _has_pending_releases(snapshot: Snapshot, diagnosis: Diagnosis, health: Health) -> bool:
    """Return whether releases are missing because no run has installed them yet.

    Releases that were installed and later removed do not count, because that is a fault.
    """
    reports = [finding for finding in diagnosis.findings if finding.code == "HELM-MISSING"]
    if (
        not reports
        or any(map(is_lost_organization, reports))
        or list_deploy_refusals(snapshot, snapshot.networks[0].name)
    ):
        return False
    if {state.state for state in health.nodes if state.node.managed} == {"absent"}:
        return True
    return not _has_lost_nodes(snapshot, health) and _are_missing_releases_new(snapshot, health)


def _are_missing_releases_new(snapshot: Snapshot, health: Health) -> bool:
    """Return whether the missing releases were never installed.

    A release must have run before if it left volumes behind, or if an installed release depends on it.
    """
    installed = set()
    missing = set()
    for step in snapshot.networks[0].steps:
        cluster = snapshot.cluster(step.cluster)
        if cluster is None or not step.release or not step.managed:
            continue
        if is_installed(cluster, step):
            installed.add(step.id)
        elif has_claims(cluster, step):
            return False
        else:
            missing.add(step.id)
    # an interrupted change to a working network may add new dependencies to installed releases
    return health.answer == "yes" or missing.isdisjoint(find_needed(snapshot.networks[0], installed))


def _has_lost_nodes(snapshot: Snapshot, health: Health) -> bool:
    """Return whether any installed node is down in a ledger that has already produced blocks.

    This always counts as an outage rather than an unfinished deployment.
    """
    return any(figures.height for figures in snapshot.ledgers) and any(
        one.state == "down" for one in health.failed_nodes
    )


def _is_awaiting_responses(snapshot: Snapshot, health: Health) -> bool:
    is_connecting = any(cluster.access.state == "connecting" for cluster in snapshot.clusters)
    return health.is_asking or (is_connecting and health.answer == "unknown")


def _evaluate_ledger(line: CheckResult | None, reason: str, *, error: str) -> NetworkState:
    """Return a deployed network's state, based on the result of the ``ledger-works`` check (`line`).

    `error` is a clause that names the first error, if there is one. A ledger that works despite it is "degraded".
    """
    facts = line.facts if line is not None else {}
    if facts.get("joined") == "syncing":
        return NetworkState("degraded", "Ledger is syncing", reason)
    answer = facts.get("answer", "unknown")
    wording = _JOINED_LEDGER if "joined" in facts else _OWN_LEDGER
    sentence = f"Ledger {wording[answer]}"
    if answer == "no":
        return NetworkState("down", sentence, reason)
    if line is None or answer != "yes":
        return NetworkState("degraded" if "impaired" in facts else "unknown", sentence, reason)
    blocked = facts.get("not-from", "").split()
    if blocked:
        return NetworkState("degraded", f"{sentence}, but not from {join_names(blocked, most=3)}", reason)
    if error or line.status != "ok":
        problem = reason or error
        return NetworkState("degraded", f"{sentence}, but {problem}" if problem else f"Ledger {line.summary}")
    return NetworkState("running", sentence)
