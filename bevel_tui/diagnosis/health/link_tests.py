"""Find the latest test of each link between clusters: the current check's, or else the one that is stored.

Stored tests never become observations, so they cannot change whether the ledger works. They only say why a link is broken,
and they are dropped as soon as the snapshot shows that the link has changed.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bevel_tui.diagnosis.health.evaluate import NETWORK_FACT, evaluate_health
from bevel_tui.diagnosis.health.model import Direction, Health
from bevel_tui.diagnosis.health.packet_loss import list_gateway_addresses
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.kubernetes_objects.readiness import balancer_addresses
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.link_tests import LINK_TEST, StoredLinkTest, is_link_test, parse_link_test
from bevel_tui.records.network_record import HOME, inventory_name
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.records.trace import LOOKUP_FAILURES


def list_current_tests(snapshot: Snapshot, network: NetworkFacts) -> list[CheckResult]:
    """Return the link tests that were run together with the snapshot."""
    tests = (check for check in snapshot.checks if is_link_test(check))
    return [test for test in tests if test.facts.get(NETWORK_FACT, network.name) == network.name]


def list_stored_tests(snapshot: Snapshot, network: NetworkFacts) -> tuple[CheckResult, ...]:
    """Return the stored link tests that still apply, and that no current test replaces."""
    key = ("link-tests", network.name)
    if key not in snapshot.memo:
        snapshot.memo[key] = tuple(_select_stored_tests(snapshot, network))
    tests: tuple[CheckResult, ...] = snapshot.memo[key]
    return tests


def add_stored_tests(snapshot: Snapshot) -> Snapshot:
    """Return a snapshot for the views that list checks, with the stored tests among them."""
    stored = [test for network in snapshot.networks for test in list_stored_tests(snapshot, network)]
    return replace(snapshot, checks=(*snapshot.checks, *stored)) if stored else snapshot


def find_test_age(snapshot: Snapshot, network: NetworkFacts) -> float | None:
    """Return the age in seconds of the oldest stored test between two clusters, or None if there is none."""
    times = [test.checked_at or 0.0 for test in list_stored_tests(snapshot, network) if test.vantage != test.cluster]
    return max(0.0, snapshot.taken - min(times)) if times else None


def describe_test_age(seconds: float) -> str:
    """Return an age such as ``5 min ago``. It is coarse, so that the dashboard's sentences don't change every second."""
    if seconds < 60:
        return "a moment ago"
    if seconds < 2 * 3600:
        return f"{int(seconds // 60)} min ago"
    return f"{int(seconds // 3600)} hours ago" if seconds < 2 * 86400 else f"{int(seconds // 86400)} days ago"


def _select_stored_tests(snapshot: Snapshot, network: NetworkFacts) -> Iterator[CheckResult]:
    stored = {(test.result.vantage, test.result.cluster): test for test in _read_annotations(snapshot, network)}
    if not stored:
        return
    health = evaluate_health(snapshot, network)
    replaced = {(test.vantage, test.cluster) for test in list_current_tests(snapshot, network)}
    targets = {target for _, target in stored}
    gateways = {name: find_gateway_addresses(snapshot, network, name) for name in targets}
    for direction, test in stored.items():
        addresses = gateways[direction[1]]
        has_moved = addresses is not None and not set(test.gateway) <= set(addresses)
        if direction not in replaced and not has_moved and not _is_contradicted(health, direction, test):
            yield test.result


def _read_annotations(snapshot: Snapshot, network: NetworkFacts) -> Iterator[StoredLinkTest]:
    """Yield the tests in the inventories of the clusters that respond, with the snapshot's names for the clusters."""
    names = _map_cluster_names(network)
    for origin in names.values():
        cluster = snapshot.cluster(origin)
        if cluster is None or cluster.access.state != "ok":
            continue
        annotations = KubeObject(cluster.find("ConfigMap", HOME, inventory_name(network.name))).annotations
        for key, target in ((LINK_TEST + name, target) for name, target in names.items()):
            test = parse_link_test(annotations[key]) if key in annotations else None
            if test is not None and test.result.checked_at is not None:
                result = test.result.model_copy(update={"vantage": origin, "cluster": target, "command": None})
                yield test.model_copy(update={"result": result})


def _map_cluster_names(network: NetworkFacts) -> dict[str, str]:
    """Map the preset's names of the clusters to the snapshot's, which can differ if networks share a cluster."""
    shape = read_shape(network.document)
    organizations = shape.network.organizations if shape else ()
    return {one.cluster: network.organizations.get(one.name, one.cluster) for one in organizations}


def find_gateway_addresses(snapshot: Snapshot, network: NetworkFacts, name: str) -> tuple[str, ...] | None:
    """Return the addresses that a cluster's gateway has now, or None if they are not known."""
    shape = read_shape(network.document)
    names = _map_cluster_names(network)
    planned = next((one for one in shape.network.clusters if names.get(one.name) == name), None) if shape else None
    existing = planned.existing_gateway if planned else None
    fixed = (existing.address if existing else None) or (planned.gateway_address if planned else None)
    if fixed:
        return (fixed,)
    cluster = snapshot.cluster(name)
    gateway = next((one.gateway for one in network.endpoints if one.cluster == name and one.gateway), "")
    if (
        gateway
        and existing is None
        and cluster is not None
        and cluster.knows("Service")
        and name not in snapshot.external
    ):
        return balancer_addresses(cluster.find("Service", *gateway.split("/", 1)) or {})
    return tuple(sorted(list_gateway_addresses(snapshot, network, name))) or None


def _is_contradicted(health: Health, direction: Direction, test: StoredLinkTest) -> bool:
    """Return whether the nodes show that a link has changed since its test.

    That nodes are connected does not refute a failed test by itself, because their open connections outlast a fault.
    """
    result = test.result
    if result.status != "failed":
        return direction in health.cuts
    if test.was_ledger_impaired and health.answer == "yes" and not (health.blocked or health.cuts):
        return True
    was_lookup = result.trace is not None and result.trace.outcome in LOOKUP_FAILURES
    return direction in health.failed_links if was_lookup else direction[0] in health.dns_failures
