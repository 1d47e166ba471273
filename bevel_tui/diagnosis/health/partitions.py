"""Decide which clusters are apart, from the faults that elimination has left and from the nodes' lost peers.

One cluster "cannot reach" another only if a connection between them failed, and the link is still a suspect. If the
nodes have merely lost their peers, they are "not connected", and the link and the nodes both remain suspects.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.health.dialled_links import list_dial_cuts
from bevel_tui.diagnosis.health.failed_relays import list_unexplained_relays
from bevel_tui.diagnosis.health.model import Direction, Health
from bevel_tui.diagnosis.health.packet_loss import is_only_lossy
from bevel_tui.diagnosis.health.peer_counts import list_lost_contacts
from bevel_tui.diagnosis.object_fields import list_stopped_name_servers
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape, NodeState
from bevel_tui.reachability.trace.elimination import HERE, Observation, eliminate
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.records.trace import LOOKUP_FAILURES
from bevel_tui.text.enumerations import join_names, sort_names

#: Nodes take about this long to notice that a connection is lost.
_DETECTION_SECONDS = 30.0


def add_cuts(snapshot: Snapshot, shape: LedgerShape, health: Health, observations: Sequence[Observation]) -> Health:
    """Return a copy of `health` with the directions in which the nodes of one cluster cannot use those of another.

    A failed connection only counts if the nodes are affected now, because logs outlast a fault, and so do open
    connections.
    """
    failed = {fault.failure.direction for fault in health.faults if fault.is_between_clusters}
    lookups = [fault.failure for fault in health.faults if fault.failure.outcome in LOOKUP_FAILURES and fault.suspects]
    unresolved = {one.direction for one in lookups if one.origin != HERE}
    without_dns = {cluster.cluster for cluster in snapshot.clusters if list_stopped_name_servers(cluster)}
    without_dns.update(source for source, _ in unresolved)
    probed = {
        (one.vantage, one.cluster) for one in snapshot.checks if (one.id, one.status) == ("cluster-path", "failed")
    }
    witnesses = _list_witnesses(health, {source for source, target in failed | unresolved | probed if source != target})
    apart = list_lost_contacts(shape, health, witnesses)
    lost = apart - _list_cleared_links(health, observations, apart)
    affected = set() if is_only_lossy(health) else _list_affected_directions(health, observations)
    cuts = lost | {(source, target) for source, target in affected & (failed | unresolved) if source != target}
    cuts |= list_dial_cuts(shape, health.nodes)
    senders = {source for source, _ in cuts | affected}
    senders.update(broken.state.cluster for broken in health.broken_links if broken.link == "peers")
    dns_failures = tuple(sorted(senders & without_dns))
    return replace(
        health,
        cuts=frozenset(cuts),
        failed_links=frozenset(cuts & failed),
        has_unused_links=apart != lost,
        dns_failures=dns_failures,
    )


def _list_witnesses(health: Health, failing_clusters: set[str]) -> list[NodeState]:
    """Return the nodes whose missing peers are not explained by a fault of their own.

    A node that has had no peers since it started may be at fault itself, unless its cluster's connections fail too.
    """
    faulty = []
    for broken in health.broken_links:
        state = broken.state
        was_never_connected = broken.link == "peers" and not state.has_received_block
        if broken.link == "certificate" or (was_never_connected and state.cluster not in failing_clusters):
            faulty.append(state)
    return [state for state in health.nodes if state not in faulty]


def _list_cleared_links(health: Health, observations: Sequence[Observation], apart: set[Direction]) -> set[Direction]:
    """Return the directions in which elimination rules out the link as the reason for lost peers.

    Lost peers are tested separately, because they have no error that could support a suspect of another failure.
    """
    losses = [Observation("peers", *pair, "closed", age=_DETECTION_SECONDS) for pair in apart]
    successes = [one for one in observations if one.outcome == "ok"]
    for rejected in (one for one in observations if one.outcome == "certificate"):  # it has crossed the link
        successes.append(
            Observation(rejected.source, *rejected.direction, "ok", age=rejected.age, narrowed_to=("link",))
        )
    remaining = (fault for loss in losses for fault in eliminate([loss, *successes]))
    arrived = apart - {fault.failure.direction for fault in remaining if "link" in fault.suspects}
    faults = (fault for fault in health.faults if fault.is_between_clusters or "dns" in fault.suspects)
    failing = {fault.failure.direction for fault in faults}
    # Nodes use a connection in both directions, whichever of them opened it.
    return (arrived | {(target, source) for source, target in arrived - failing}) - failing


def _list_affected_directions(health: Health, observations: Sequence[Observation]) -> set[Direction]:
    """Return the directions in which no forwarded request arrives, or in which nodes wait for the voters."""
    affected = {fault.failure.direction for fault in list_unexplained_relays(health)}
    waiting = {broken.state.cluster for broken in health.broken_links if broken.link == "blocks"}
    leaders = [(state.cluster, one.has_leader) for state in health.nodes for one in state.figures]
    waiting.update(cluster for cluster, has_leader in leaders if has_leader is False)
    affected.update((source, target) for source in waiting for target, has_leader in leaders if has_leader is not None)
    return affected - {one.direction for one in observations if (one.source, one.outcome) == ("relay", "ok")}


def describe_dns_failures(health: Health) -> str:
    """Return a clause about the failing DNS lookups that keep nodes from connecting, or "" if there are none."""
    if not health.dns_failures:
        return ""
    clusters = join_names(health.dns_failures, most=3)
    failures = (fault.failure for fault in health.faults if fault.failure.origin in health.dns_failures)
    if {one.outcome for one in failures} & LOOKUP_FAILURES == {"wrong-record"}:
        return f"pods in {clusters} resolve names to the wrong address"
    return f"DNS lookups are failing in {clusters}"


def describe_split(health: Health, cluster: str = "") -> str:
    """Return a clause about the cuts of a network for which `is_split` is true, or only about those of one cluster."""
    if health.dns_failures:
        return describe_dns_failures(health)
    cuts = {cut for cut in health.cuts if not cluster or cluster in cut}
    order = [state.cluster for state in health.nodes]
    failed = cuts & health.failed_links
    if failed:
        return _describe_failed_links((cut for cut in cuts if cut in failed or cut[::-1] in failed), order)
    clusters = {name for cut in cuts for name in cut}
    common = clusters.intersection(*cuts)
    if len(common) == 1:
        return f"the nodes in {join_names(common)} are not connected to those in {join_names(sort_names(clusters - common, order))}"
    return f"the nodes in {join_names(sort_names(clusters, order), most=3)} are not connected to each other"


def _describe_failed_links(cuts: Iterable[Direction], order: Sequence[str]) -> str:
    """Return a clause such as ``clusters east and west cannot reach each other`` or ``cluster west cannot reach east``."""
    cuts = set(cuts)
    pairs = [{source, target} for source, target in cuts if source < target and (target, source) in cuts]
    if not pairs:
        sources, targets = (sort_names(set(names), order) for names in zip(*cuts, strict=True))
        noun = "cluster" if len(sources) == 1 else "clusters"
        return f"{noun} {join_names(sources, most=3)} cannot reach {join_names(targets, most=3)}"
    clusters = set.union(*pairs)
    common = set.intersection(*pairs)
    if len(common) == 1:
        return f"cluster {join_names(common)} is cut off from {join_names(sort_names(clusters - common, order))}"
    return f"clusters {join_names(sort_names(clusters, order), most=3)} cannot reach each other"
