"""Turn a snapshot into the judge's `Evidence`. This only collects facts, and draws no conclusion about any quorum."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bevel_tui.diagnosis.health.failed_relays import describe_failed_relays
from bevel_tui.diagnosis.health.judge.clients import list_entry_nodes
from bevel_tui.diagnosis.health.judge.evidence import Evidence, Obstacle
from bevel_tui.diagnosis.health.model import Direction, Health, Partners
from bevel_tui.diagnosis.health.partitions import describe_dns_failures, describe_split
from bevel_tui.diagnosis.health.paths import list_ledger_failures
from bevel_tui.diagnosis.health.stalls import describe_stuck_pools
from bevel_tui.diagnosis.relations.ledger_nodes import LedgerShape
from bevel_tui.records.snapshot import NetworkFacts, Snapshot


def gather_evidence(
    snapshot: Snapshot, network: NetworkFacts, shape: LedgerShape, health: Health, unreached: frozenset[Partners]
) -> Evidence:
    """Return the evidence about one network. `health` must already contain the nodes, links, cuts and stuck pools."""
    evidence = Evidence(
        shape.services,
        health.nodes,
        shape.metrics,
        snapshot.taken,
        voters=network.voters,
        links=health.broken_links,
        cuts=health.cuts,
        cut_reasons=_describe_cuts(health),
        unreached=unreached,
        unreached_reasons=_describe_unreached(health, unreached),
        probes=_read_probes(snapshot),
        joins_chain=shape.network.platform.joins_chain,
    )
    return replace(evidence, obstacles=tuple(_list_obstacles(snapshot, health, evidence)))


def _describe_cuts(health: Health) -> dict[str, str]:
    if not health.cuts:
        return {}
    clusters = {"", *(cluster for cut in health.cuts for cluster in cut)}
    return {cluster: describe_split(health, cluster) for cluster in clusters}


def _describe_unreached(health: Health, unreached: frozenset[Partners]) -> dict[str, str]:
    reasons = {}
    for sender in {sender for sender, _ in unreached}:
        own = [pair for pair in unreached if pair[0] == sender]
        reasons[sender] = describe_dns_failures(health) or describe_failed_relays(health, own)
    return reasons


def _read_probes(snapshot: Snapshot) -> dict[Direction, bool]:
    probes: dict[Direction, bool] = {}
    for check in snapshot.checks:
        if check.id == "cluster-path" and check.status in ("ok", "failed"):
            direction = (check.vantage, check.cluster)
            probes[direction] = check.status == "ok" and probes.get(direction, True)
    return probes


def _list_obstacles(snapshot: Snapshot, health: Health, evidence: Evidence) -> Iterator[Obstacle]:
    if health.stuck_pools:
        yield Obstacle(describe_stuck_pools(health.stuck_pools), is_unconfirmed=True)
    for organization, entries in list_entry_nodes(evidence).items():
        # A check can fail on all of an organization's nodes before their metrics show why.
        failures = [list_ledger_failures(snapshot, state) for state in entries]
        if all(failures):
            reason = f"a check of {entries[0].node} failed ({failures[0][0].summary})"
            yield Obstacle(reason, organization, is_unconfirmed=True)
