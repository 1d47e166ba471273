"""The one state of a network, with its badge, its sentence and its next action.

The start screen, the dashboard, `status` and the end of a run all show this value, so they cannot disagree. It says what
the user should do. Exit codes do not depend on it: they follow findings and checks.
"""

from __future__ import annotations

from collections.abc import Container, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Literal, NamedTuple

from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.health.ledger_line import list_ledger_lines
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.diagnosis.relations.network_presence import at_work, is_installed, is_stopped, may_be_deployed
from bevel_tui.diagnosis.rules.helm import has_claims, list_refusals
from bevel_tui.plan.running.stored_records import OWED
from bevel_tui.records.network_record import HOME, inventory_name
from bevel_tui.records.text.enumerations import join_names
from bevel_tui.views.checks import ledger
from bevel_tui.views.finding_subject import is_lost_organization
from bevel_tui.views.one_network import select_network
from bevel_tui.views.state_labels import Span, glyph

if TYPE_CHECKING:
    from bevel_tui.records.checks import CheckResult
    from bevel_tui.records.findings import Diagnosis
    from bevel_tui.records.snapshot import NetworkFacts, Snapshot
    from bevel_tui.views.state import RunView

#: ``absent``: nothing of it is installed, and nothing shows that it ever was
StateName = Literal[
    "asking", "deploying", "waiting", "unfinished", "running", "degraded", "down", "stopped", "removed", "absent", "unknown"
]  # fmt: skip


class NextAction(NamedTuple):
    """`label` names it on a screen. `verb` is the command of bevel-tui that does it, and `purpose` introduces that."""

    label: str
    verb: str
    purpose: str


WATCH = NextAction("Watch", "dashboard", "To watch it")
RESUME = NextAction("Resume", "deploy", "To resume it")
DEPLOY = NextAction("Deploy", "deploy", "To deploy it")
CONNECT = NextAction("Connect", "connect", "To connect an application")
SHOW_CAUSE = NextAction("Show cause", "diagnose", "For the cause and its fix")


class _Look(NamedTuple):
    word: str
    #: the state of `state_labels` that has its sign
    sign: str
    style: str
    action: NextAction


#: A running step is "running", too, so a network that works is called healthy. A Lease does not say whether its run
#: deploys or removes.
_LOOKS: dict[StateName, _Look] = {
    "asking": _Look("Asking", "waiting", "", WATCH),
    "deploying": _Look("In progress", "running", "", WATCH),
    "waiting": _Look("Waiting for you", "running", "cyan", RESUME),
    "unfinished": _Look("Unfinished", "running", "cyan", RESUME),
    "running": _Look("Healthy", "ok", "green", CONNECT),
    "degraded": _Look("Degraded", "warning", "yellow", SHOW_CAUSE),
    "down": _Look("Down", "failed", "bold red", SHOW_CAUSE),
    "stopped": _Look("Stopped", "stopped", "", RESUME),
    "removed": _Look("Removed", "stopped", "", DEPLOY),
    "absent": _Look("Not deployed", "absent", "", DEPLOY),
    "unknown": _Look("Unknown", "unknown", "yellow", SHOW_CAUSE),
}


@dataclass(frozen=True, slots=True)
class NetworkState:
    """`sentence` is short, and has no full stop. `reason` is a clause that may follow it after a colon."""

    name: StateName
    sentence: str
    reason: str = ""

    @property
    def word(self) -> str:
        """Such as ``Degraded``."""
        return _LOOKS[self.name].word

    @property
    def style(self) -> str:
        """A style of `state_labels`; empty for a neutral state."""
        return _LOOKS[self.name].style

    @property
    def action(self) -> NextAction:
        """What the user does next."""
        return _LOOKS[self.name].action

    @property
    def text(self) -> str:
        """The sentence with its reason."""
        return f"{self.sentence}: {self.reason}" if self.reason else self.sentence

    @property
    def has_nodes(self) -> bool:
        """False if no node is installed, and none is missed."""
        return self.name not in ("stopped", "removed", "absent")

    @property
    def is_about_ledger(self) -> bool:
        """Whether the Ledger line decides the state. The other states are about the deployment."""
        return self.name in ("running", "degraded", "down", "unknown")

    def draw_sign(self, *, unicode: bool = True) -> str:
        """Such as ``✓``."""
        return glyph(_LOOKS[self.name].sign, unicode=unicode)

    def draw_badge(self) -> Span:
        """The sign and the word, on the colour of the state."""
        return f" {self.draw_sign()} {self.word.upper()} ", f"reverse {self.style}".strip()


_ASKING = NetworkState("asking", "Asking the nodes")
_DEPLOYING = NetworkState("deploying", "A run of bevel-tui is changing the network")
_UNFINISHED = NetworkState("unfinished", "The deployment is not complete")
_UNFINISHED_CHANGE = NetworkState("unfinished", "The network is deployed, but its last change is not complete")
#: the clusters do not tell a first deployment from a change
_UNFINISHED_SERVING = NetworkState("unfinished", "Ledger takes transactions, but the last deployment is not complete")
_STOPPED = NetworkState("stopped", "Nothing is deployed, but the ledger's data is kept")
_REMOVED = NetworkState("removed", "The network and its data are deleted")


def judge_networks(
    snapshot: Snapshot, diagnosis: Diagnosis, *, is_asking: bool = False, seen: Container[str] = ()
) -> dict[str, NetworkState]:
    """The state of each network of a snapshot, by name.

    `is_asking`: a later snapshot will have the answers of the nodes. `seen`: the networks that earlier snapshots had.
    """
    return {
        network.name: _judge_network(
            *select_network(snapshot, diagnosis, network.name), is_asking=is_asking, was_seen=network.name in seen
        )
        for network in snapshot.networks
    }


def list_unfinished(states: Mapping[str, NetworkState]) -> list[str]:
    """The networks whose last run has not reached its end."""
    return [name for name, state in states.items() if state.name in ("waiting", "unfinished")]


def _judge_network(snapshot: Snapshot, diagnosis: Diagnosis, *, is_asking: bool, was_seen: bool) -> NetworkState:
    network = snapshot.networks[0]
    if at_work(snapshot, network.name):
        return _DEPLOYING
    if is_stopped(snapshot, network):
        return _STOPPED
    if not may_be_deployed(snapshot, network):
        return _REMOVED if was_seen else NetworkState("absent", f"No part of network {network.name} is installed")
    health = judge_health(snapshot, network)
    lacks_releases = _lacks_releases(snapshot, diagnosis, health)
    was_cut_short = _was_cut_short(snapshot, network)
    if (lacks_releases or was_cut_short) and (domains := _list_missing_domains(network, diagnosis)):
        return _await_records(domains)
    if lacks_releases:
        return _describe_unfinished(health)
    state = _judge_deployed(snapshot, diagnosis, health, is_asking=is_asking)
    # a fault comes first, because its cause would stop the next run, too
    return _UNFINISHED_SERVING if was_cut_short and state.name == "running" else state


def _describe_unfinished(health: Health) -> NetworkState:
    if health.answer != "yes":
        return _UNFINISHED
    if not health.blocked:
        return _UNFINISHED_SERVING
    reason = f"the ledger takes transactions, but not from {join_names(health.blocked, most=3)}"
    return NetworkState("unfinished", "The last deployment is not complete", reason)


def _was_cut_short(snapshot: Snapshot, network: NetworkFacts) -> bool:
    """Whether the last run has begun to change the network, and has ended before its final checks."""
    inventories = (cluster.find("ConfigMap", HOME, inventory_name(network.name)) for cluster in snapshot.clusters)
    return any(inventory is not None and OWED in inventory.annotations for inventory in inventories)


def _judge_deployed(snapshot: Snapshot, diagnosis: Diagnosis, health: Health, *, is_asking: bool) -> NetworkState:
    has_errors = any(finding.severity == "error" for finding in diagnosis.roots)
    if is_asking and not has_errors and _is_unasked(snapshot, health):
        return _ASKING
    line = list_ledger_lines(snapshot)[0]
    is_partial = health.answer == "yes" and health.blocked
    reason = health.organizations[health.blocked[0]].reason if is_partial else health.reason
    return _judge_ledger(line, reason, has_errors=has_errors)


def judge_run(view: RunView, *, purges: bool = False) -> NetworkState | None:
    """The state in which a run has, or has left, its network. `purges`: a removal deletes the data, too.

    None if the run does not tell: it has changed nothing, was rolled back, or is a removal that has left something running.
    """
    from bevel_tui.views.run_parts import refused  # `status` needs no events, which load slowly

    finished = view.finished
    domains = [event.domain for event in view.list_missing_domains() if view.is_left_to_user(event)]
    if finished is None:
        return _await_records(domains) if domains else _DEPLOYING
    if refused(finished) or view.rolling_back:
        return None
    if view.command == "destroy":
        if finished.outcome != "ok" or view.count_kept_releases():
            return None
        return _REMOVED if purges else _STOPPED
    if finished.outcome in ("ok", "unreachable"):
        return _judge_ledger(ledger(view.checks), "", has_errors=finished.outcome != "ok")
    if domains:
        return _await_records(domains)
    return _UNFINISHED_CHANGE if finished.was_deployed else _UNFINISHED


def _await_records(domains: Sequence[str]) -> NetworkState:
    return NetworkState("waiting", f"The deployment needs DNS records for {join_names(sorted(set(domains)), most=3)}")


def _list_missing_domains(network: NetworkFacts, diagnosis: Diagnosis) -> list[str]:
    """The domains whose records do not exist, and which no program will create."""
    shape = read_shape(network.document)
    if shape is None:
        return []
    missing = {network.domains.get(finding.cluster) for finding in diagnosis.findings if finding.code == "DNS-RECORD"}
    manual = [cluster for cluster in shape.network.clusters if shape.network.dns_mode(cluster) == "manual"]
    return [cluster.domain for cluster in manual if cluster.domain and cluster.domain in missing]


def _lacks_releases(snapshot: Snapshot, diagnosis: Diagnosis, health: Health) -> bool:
    """Whether releases are missing because no run has got so far. Those that somebody has removed are a fault."""
    reports = [finding for finding in diagnosis.findings if finding.code == "HELM-MISSING"]
    if not reports or any(map(is_lost_organization, reports)) or list_refusals(snapshot, snapshot.networks[0]):
        return False
    if {state.state for state in health.nodes if state.node.managed} == {"absent"}:
        return True
    return not _has_lost_nodes(snapshot, health) and _are_missing_releases_new(snapshot, health)


def _are_missing_releases_new(snapshot: Snapshot, health: Health) -> bool:
    """A missing release has run before if it has left volumes, or if an installed one has needed it."""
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
    # an interrupted change of a serving network may add what installed releases will need
    return health.answer == "yes" or missing.isdisjoint(_find_needed(snapshot.networks[0], installed))


def _has_lost_nodes(snapshot: Snapshot, health: Health) -> bool:
    """Whether a ledger that has made blocks now lacks installed nodes. That is an outage, whatever else is missing."""
    return any(figures.height for figures in snapshot.ledgers) and any(one.state == "down" for one in health.culprits)


def _find_needed(network: NetworkFacts, step_ids: set[str]) -> set[str]:
    """The steps that have run before these."""
    needs = {step.id: step.needs for step in network.steps}
    needed: set[str] = set()
    waiting = list(step_ids)
    while waiting:
        earlier = set(needs.get(waiting.pop(), ())) - needed
        needed |= earlier
        waiting += earlier
    return needed


def _is_unasked(snapshot: Snapshot, health: Health) -> bool:
    is_connecting = any(cluster.access.state == "connecting" for cluster in snapshot.clusters)
    return health.is_asking or (is_connecting and health.answer == "unknown")


def _judge_ledger(line: CheckResult | None, reason: str, *, has_errors: bool) -> NetworkState:
    """The state of a deployed network, by its Ledger line. A ledger that works is not healthy beside an error."""
    answer = line.facts.get("answer") if line is not None else None
    if answer == "no":
        return NetworkState("down", "Ledger takes no transactions", reason)
    if line is not None and "impaired" in line.facts:
        return NetworkState("degraded", "Ledger may not take transactions", reason)
    if line is None or answer != "yes":
        return NetworkState("unknown", "Ledger may not take transactions", reason)
    blocked = line.facts.get("not-from", "").split()
    if blocked:
        names = join_names(blocked, most=3)
        return NetworkState("degraded", f"Ledger takes transactions, but not from {names}", reason)
    if has_errors or line.status != "ok":
        return NetworkState("degraded", f"Ledger takes transactions, but {reason or 'has a problem'}")
    return NetworkState("running", "Ledger takes transactions")
