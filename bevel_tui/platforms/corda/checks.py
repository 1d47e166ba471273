"""Health checks for Corda and Corda Enterprise networks."""

from __future__ import annotations

from collections.abc import Iterable, Iterator

from bevel_tui.platforms.common.checks import Checks
from bevel_tui.platforms.corda.exposure import find_exposures
from bevel_tui.platforms.corda.inquiry import INQUIRY
from bevel_tui.platforms.corda.names import list_legal_names, list_parties
from bevel_tui.platforms.corda.probes import check_listed_nodes, doorman, network_map, probe_administration
from bevel_tui.reachability.ledger_probes import NodeQueries, ProtocolProbe
from bevel_tui.reachability.probe_pod.service_checks import PodProbe, ResponseResult, unhealthy_component
from bevel_tui.reachability.protocols.streams import ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.network import Network
from bevel_tui.records.steps import Endpoint

#: startup timeout in seconds for the doorman, the network map and nodes whose pods are ready before they listen
_STARTUP_SECONDS = 300.0


def _evaluate_status(where: str, answer: str) -> ResponseResult | None:
    """Report a component as unhealthy if its HTTP status is 5xx."""
    return unhealthy_component(where, answer, [f"HTTP {answer}"] if answer.startswith("5") else [])


def _has_several_clusters(network: Network) -> bool:
    return len({organization.cluster for organization, _ in list_parties(network)}) > 1


def _choose_node_checks(network: Network, together: bool, ours: bool) -> NodeQueries:
    """Return the check that verifies that every node is listed in the network map.

    In a multi-cluster network, the check only runs once the nodes of all clusters should be up.
    """
    if _has_several_clusters(network) and not together:
        return NodeQueries()
    nodes, notaries = list_legal_names(network, ours=ours)

    async def check_members(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
        return await check_listed_nodes(target, trust, over_tls=endpoint.over_tls, nodes=nodes, notaries=notaries)

    return NodeQueries("network-map", {"ledger-members": check_members} if nodes else {})


def _describe_ledger(results: Iterable[CheckResult]) -> Iterator[str]:
    yield from (result.summary for result in results if result.id == "ledger-members" and result.status == "ok")


CHECKS = Checks(
    nodes=_choose_node_checks,
    asked_again=lambda network: frozenset({"network-map"} if _has_several_clusters(network) else ()),
    inquiry=INQUIRY,
    common=_describe_ledger,
    start=_STARTUP_SECONDS,
    no_transaction="in Corda, only CorDapps create transactions, and bevel-tui does not start their flows",
    probes={"network-map": ProtocolProbe(network_map), "doorman": ProtocolProbe(doorman)},
    exposure_probes={"network-map": probe_administration, "doorman": probe_administration},
    find_exposures=find_exposures,
    pod_probes=lambda network: {
        "network-map": PodProbe("http", _evaluate_status),
        "doorman": PodProbe("http", _evaluate_status),
    },
)
