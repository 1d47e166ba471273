"""Report another operator's gateway that fails for our nodes, in that operator's cluster."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import ClusterItem
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.snapshot import NetworkFacts
from bevel_tui.records.trace import UNCONNECTED
from bevel_tui.text.enumerations import join_names

_MAX_EVIDENCE_LINES = 8


def report_partner_gateways(code: str, network: NetworkFacts, health: Health) -> Iterator[FindingDraft]:
    """Yield a finding for each cluster of `Health.gateway_faults`."""
    by_cluster = group_pairs((fault.failure.cluster, fault.failure) for fault in health.gateway_faults)
    for cluster, failures in by_cluster.items():
        nodes = [state.node for state in health.nodes if state.cluster == cluster]
        owners = join_names(dict.fromkeys(node.organization for node in nodes), most=3)
        origins = join_names(dict.fromkeys(failure.origin for failure in failures), most=3)
        # A gateway accepts connections even if the node behind it is down.
        is_closed = any(failure.outcome in UNCONNECTED for failure in failures)
        symptom = "accepts no connections" if is_closed else "passes on no requests"
        parts = "gateway and load balancer" if is_closed else "gateway and peers"
        cause = f"The gateway of {owners} in {cluster} {symptom} from {origins}, although other clusters can be reached from there."
        ports = join_names(sorted({str(failure.port) for failure in failures if failure.port}))
        remedy = (
            f"Ask the operator of {owners} to check their {parts}. If those work for others, a firewall or a source range "
            f"keeps out {origins}{f' (TCP {ports})' if ports else ''}. To test the link from a pod, run:"
        )
        evidence = list(dict.fromkeys(f"{failure.origin}: {failure.error}" for failure in failures))
        yield ClusterItem(cluster, "Ledger", nodes[0].namespace, network.name).report(
            code,
            cause,
            remedy,
            command=bevel_tui_command(network.name, "check"),
            evidence=evidence[:_MAX_EVIDENCE_LINES],
        )
