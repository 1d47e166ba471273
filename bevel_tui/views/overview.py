"""Clusters and organizations with their states, for the dashboard and `bevel-tui status`.

A state is the worst one that is known. Objects that cannot be read are ``unknown``, never ``ok``.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Iterable, Sequence
from dataclasses import dataclass, replace
from typing import Literal

from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.relations.argocd_releases import argocd_releases
from bevel_tui.diagnosis.relations.network_presence import is_stopped
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.objects import Object, get_metadata, get_spec
from bevel_tui.records.snapshot import ClusterSnapshot, LedgerFigures, Snapshot
from bevel_tui.views import object_health
from bevel_tui.views.state_labels import plural

State = Literal["ok", "waiting", "warning", "failed", "unknown", "absent", "stopped"]

#: the worst state first. A stopped network says nothing about those that run beside it
_ORDER: tuple[State, ...] = ("failed", "unknown", "warning", "waiting", "absent", "ok", "stopped")


@dataclass(frozen=True, slots=True)
class OverviewPlace:
    """An organization in a cluster. With `organization` None: the cluster's gateway and shared parts."""

    cluster: str
    network: str
    organization: str | None
    namespaces: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class OrganizationRow:
    """`pods` and `releases` are pairs (ready, all); (0, 0) if the releases may not be read. `height` is the highest block of its nodes, `peers` the lowest
    number of peers.
    """

    place: OverviewPlace
    state: State
    pods: tuple[int, int]
    releases: tuple[int, int]
    height: int | None
    peers: int | None
    errors: int
    warnings: int

    @property
    def ledger_text(self) -> str:
        """Such as ``block 42, 4 peers``. Empty if the nodes report nothing."""
        height = f"block {self.height}" if self.height is not None else ""
        peers = plural(self.peers, "peer") if self.peers is not None else ""
        return ", ".join(filter(None, (height, peers)))


@dataclass(frozen=True, slots=True)
class ClusterRow:
    """`nodes` is a pair (ready, all). `dns`, `reach` and `matrix` are pairs (successful, all) of checks."""

    cluster: str
    context: str
    state: State
    note: str
    version: str
    simulated: bool
    nodes: tuple[int, int]
    addresses: tuple[str, ...]
    dns: tuple[int, int]
    reach: tuple[int, int]
    matrix: tuple[int, int]
    organizations: tuple[OrganizationRow, ...]


@dataclass(frozen=True, slots=True)
class Overview:
    """The tables of the overview."""

    networks: tuple[str, ...]
    platforms: tuple[str, ...]
    clusters: tuple[ClusterRow, ...]
    simulated: bool
    #: the networks that were removed with their data kept
    stopped: tuple[str, ...] = ()

    @property
    def state(self) -> State:
        """The worst state of all clusters."""
        return worst(row.state for row in self.clusters)


def worst(states: Iterable[State]) -> State:
    """The worst of these states; ``ok`` if there are none."""
    state_set = set(states)
    return next((state for state in _ORDER if state in state_set), "ok")


def overview(snapshot: Snapshot, diagnosis: Diagnosis) -> Overview:
    """The rows for a snapshot. Clusters are in the snapshot's order, organizations in the plan's."""
    stopped = tuple(network.name for network in snapshot.networks if is_stopped(snapshot, network))
    rows = tuple(_cluster_row(snapshot, cluster, diagnosis, stopped) for cluster in snapshot.clusters)
    rows += tuple(_missing_cluster(name, context) for name, context in snapshot.unseen.items())
    return Overview(
        tuple(network.name for network in snapshot.networks),
        tuple(network.platform for network in snapshot.networks),
        rows,
        any(cluster.simulated for cluster in snapshot.clusters),
        stopped,
    )


def _missing_cluster(name: str, context: str) -> ClusterRow:
    """A cluster of the network that the kubeconfig does not contain."""
    none = (0, 0)
    note = f"not read: the kubeconfig has no context {context}"
    return ClusterRow(name, context, "unknown", note, "", False, none, (), none, none, none, ())


def places(snapshot: Snapshot, cluster: str) -> tuple[OverviewPlace, ...]:
    """The organizations of a cluster, then its gateway. Without a plan, one entry for each namespace."""
    organization_places: list[OverviewPlace] = []
    for network in snapshot.networks:
        namespaces: dict[str | None, dict[str, None]] = {}
        for step in network.steps:
            if step.cluster == cluster and step.namespace:
                namespaces.setdefault(step.organization, {})[step.namespace] = None
        for organization, home in network.organizations.items():
            if home == cluster:
                organization_places.append(
                    OverviewPlace(cluster, network.name, organization, tuple(namespaces.get(organization, ())))
                )
        assigned_namespaces = {name for place in organization_places for name in place.namespaces}
        other_namespaces = tuple(
            name for name in network.namespaces.get(cluster, ()) if name not in assigned_namespaces
        )
        if other_namespaces:
            organization_places.append(OverviewPlace(cluster, network.name, None, other_namespaces))
    return tuple(organization_places)


def belongs(finding: Finding, place: OverviewPlace) -> bool:
    """Whether a finding belongs to this place: to one of its namespaces."""
    return finding.cluster == place.cluster and finding.namespace in place.namespaces


def _cluster_row(
    snapshot: Snapshot, cluster: ClusterSnapshot, diagnosis: Diagnosis, stopped: Container[str]
) -> ClusterRow:
    cluster_findings = [finding for finding in diagnosis.findings if finding.cluster == cluster.cluster]
    rows = tuple(
        _organization_row(snapshot, cluster, place, cluster_findings) for place in places(snapshot, cluster.cluster)
    )
    rows = tuple(
        replace(row, state="stopped") if row.place.network in stopped and row.state in {"absent", "waiting"} else row
        for row in rows
    )
    organization_namespaces = {name for row in rows for name in row.place.namespaces}
    other_findings = [finding for finding in cluster_findings if finding.namespace not in organization_namespaces]
    checks = [c for c in snapshot.checks if c.cluster == cluster.cluster]
    nodes = cluster.of("Node")
    reachable = cluster.access.state == "ok"
    states = [row.state for row in rows if row.place.network not in stopped or row.state != "ok"]
    if (other_state := _of_findings(other_findings)) != "ok":
        states.append(other_state)
    state: State = worst(states) if reachable else "failed"
    return ClusterRow(
        cluster.cluster,
        cluster.context,
        state,
        "" if reachable else cluster.access.message or cluster.access.state,
        cluster.access.version,
        cluster.simulated,
        (sum(node.is_ready for node in nodes), len(nodes)),
        _gateway_addresses(snapshot, cluster),
        _count_passed(checks, {"dns"}),
        _count_passed(checks, {"gateway", "connection", "tls", "ledger", "objects"}),
        _count_passed(checks, {"clusters"}),
        rows,
    )


def _organization_row(
    snapshot: Snapshot, cluster: ClusterSnapshot, place: OverviewPlace, findings: Iterable[Finding]
) -> OrganizationRow:
    organization_findings = [finding for finding in findings if belongs(finding, place)]
    pods = [pod for pod in cluster.of("Pod") if _is_in_place(pod, place) and _should_run(pod)]
    well = sum(pod.is_ready for pod in pods)
    releases, has_begun = _count_releases(snapshot, cluster, place)
    network = next(network for network in snapshot.networks if network.name == place.network)
    is_readable = has_begun or cluster.knows("Secret")  # Helm keeps its releases in Secrets
    state: State
    if cluster.access.state == "ok" and place.organization in judge_health(snapshot, network).blocked:
        state = "failed"  # a finding has one place, but a partition stops the clients on both sides
    elif is_readable:
        state = _organization_state(cluster, organization_findings, (well, len(pods)), releases, has_begun)
    else:
        state = _unseen_state(organization_findings)
    releases = releases if is_readable else (0, 0)
    severities = Counter(finding.severity for finding in organization_findings)
    height, peers = sum_up_figures(list_figures(snapshot, place))
    all_pods = len(pods) + _count_scaled_to_zero(cluster, place)
    return OrganizationRow(
        place, state, (well, all_pods), releases, height, peers, severities["error"], severities["warning"]
    )


def _count_scaled_to_zero(cluster: ClusterSnapshot, place: OverviewPlace) -> int:
    """Such a node has no pod, but it should have one."""
    return sum(_is_in_place(one, place) and get_spec(one).get("replicas") == 0 for one in cluster.of("StatefulSet"))


def _count_releases(snapshot: Snapshot, cluster: ClusterSnapshot, place: OverviewPlace) -> tuple[tuple[int, int], bool]:
    """The releases of a place as (deployed, all), and whether any of them is installed."""
    steps = [step for network in snapshot.networks if network.name == place.network for step in network.steps]
    statuses = dict.fromkeys(argocd_releases(cluster, steps), "deployed")
    statuses |= {(release.namespace, release.name): release.status for release in cluster.releases}
    statuses = {key: status for key, status in statuses.items() if key[0] in place.namespaces}
    planned = set()
    for step in steps:
        if step.release and step.cluster == place.cluster and step.namespace in place.namespaces:
            planned.add((step.namespace, step.release))
    counted = planned or set(statuses)
    return (sum(statuses.get(key) == "deployed" for key in counted), len(counted)), bool(statuses)


def list_figures(snapshot: Snapshot, place: OverviewPlace) -> list[LedgerFigures]:
    """What the nodes of an organization report."""
    return [
        node
        for node in snapshot.ledgers
        if (node.cluster, node.organization) == (place.cluster, place.organization)
        and node.network in {"", place.network}
    ]


def sum_up_figures(figures: Sequence[LedgerFigures]) -> tuple[int | None, int | None]:
    """The highest block, and the lowest number of peers."""
    height = max((one.height for one in figures if one.height is not None), default=None)
    return height, min((one.peers for one in figures if one.peers is not None), default=None)


def _organization_state(
    cluster: ClusterSnapshot,
    about: Iterable[Finding],
    pods: tuple[int, int],
    releases: tuple[int, int],
    begun: bool,
) -> State:
    if cluster.access.state != "ok" or not cluster.knows("Pod"):
        return "unknown"
    findings_state = _of_findings(about)
    if findings_state != "ok":
        return findings_state
    if not begun and releases[1]:
        return "absent"
    return "ok" if pods[0] == pods[1] and releases[0] == releases[1] else "waiting"


def _unseen_state(about: Iterable[Finding]) -> State:
    """The state of an organization whose releases may not be read."""
    found = _of_findings(about)
    return "unknown" if found == "ok" else found


def _of_findings(findings: Iterable[Finding]) -> State:
    severities = {finding.severity for finding in findings}
    return "failed" if "error" in severities else "warning" if "warning" in severities else "ok"


def _is_in_place(obj: Object, place: OverviewPlace) -> bool:
    return get_metadata(obj).get("namespace") in place.namespaces


def _should_run(pod: Object) -> bool:
    """Whether the pod should be running. Pods of Jobs end."""
    owners = get_metadata(pod).get("ownerReferences") or ()
    return not any(owner.get("kind") == "Job" for owner in owners)


def _gateway_addresses(snapshot: Snapshot, cluster: ClusterSnapshot) -> tuple[str, ...]:
    """The addresses of the cluster's gateways, as the plans name them."""
    names = dict.fromkeys(
        endpoint.gateway
        for network in snapshot.networks
        for endpoint in network.endpoints
        if endpoint.cluster == cluster.cluster and endpoint.gateway
    )
    gateway_addresses: list[str] = []
    for name in names:
        namespace, _, service = name.partition("/")
        obj = cluster.find("Service", namespace, service)
        if obj is not None:
            gateway_addresses += object_health.list_addresses(obj)
    return tuple(gateway_addresses)


def _count_passed(checks: Iterable[CheckResult], categories: set[str]) -> tuple[int, int]:
    finished_checks = [check for check in checks if check.category in categories and check.status != "skipped"]
    return sum(check.status != "failed" for check in finished_checks), len(finished_checks)
