"""Metrics, alert rules and the Grafana dashboard for Substrate.

The metric names come from polkadot-sdk: client/service/src/metrics.rs and client/network/src/service/metrics.rs.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.platforms.common.monitoring import alert_rules, grafana_dashboard, monitoring_chart
from bevel_tui.platforms.common.monitoring.alert_rules import build_alert, select, select_network
from bevel_tui.platforms.common.monitoring.grafana_dashboard import CLUSTERS, Panel
from bevel_tui.platforms.common.monitoring.monitoring_chart import MetricsPort
from bevel_tui.platforms.substrate import expected_objects
from bevel_tui.platforms.substrate.names import NODE_CHART, roles
from bevel_tui.platforms.substrate.settings import count_needed_validators
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import JsonView, MutableObject, Object
from bevel_tui.records.steps import ReleaseStep

CHART = "substrate-monitoring"
PORTS = (MetricsPort(NODE_CHART, 9615),)
#: the chart's default flags, plus the one that opens the metrics port [substrate-node/values.yaml]
NODE_FLAGS = (
    "--rpc-external",
    "--ws-external",
    "--rpc-methods=Unsafe",
    "--rpc-cors=all",
    "--unsafe-ws-external",
    "--unsafe-rpc-external",
    "--prometheus-external",
)


def build_step(network: Network, organization: Organization, nodes: Sequence[ReleaseStep]) -> ReleaseStep | None:
    """Return the release that installs an organization's monitoring, or None if monitoring is disabled."""
    if network.monitoring is None:
        return None
    rendered = {step.id: expected_objects.manifests(step) for step in nodes}
    targets = monitoring_chart.find_targets(network, organization, nodes, PORTS, rendered)
    ledger = _count_nodes(network, organization.cluster)
    step = monitoring_chart.build_step(network, organization, CHART, nodes, targets, ledger)
    return None if step is None else monitoring_chart.finish_step(step, build_manifests(step))


def _count_nodes(network: Network, cluster: str) -> dict[str, int]:
    """Return the node and validator counts for the alert rules.

    The validator count is 0 unless all validators run in `cluster`, because its Prometheus cannot see the others.
    """
    validators = sum(roles(owner).validators for owner in network.organizations)
    members = sum(roles(owner).members for owner in network.organizations)
    is_local = {owner.cluster for owner in network.organizations if roles(owner).validators} == {cluster}
    return {"nodes": validators + members, "validators": validators if is_local else 0}


def build_manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """Build all objects of the monitoring chart."""
    values = JsonView(step.values)
    rules = alert_rules.build_groups(str(step.namespace), step.values, build_rules(values))
    return monitoring_chart.build_manifests(step, rules, build_dashboard(values))


def build_rules(values: JsonView) -> list[MutableObject]:
    """Build the alert rules for the ledger as a whole, which are identical for all organizations in a cluster."""
    ledger = values["ledger"]
    best, final = (
        f"substrate_block_height{select(bevel_network=values['network'], status=status)}"
        for status in ("best", "finalized")
    )
    rules = [
        build_alert(
            "LedgerNoNewBlock",
            # without a quorum, validators still create blocks but do not finalize them
            f"max by (bevel_network) ({final}) <= max by (bevel_network) ({final} offset 5m)",
            minutes=1,
            severity="critical",
            summary="{{ $labels.bevel_network }} has no new finalized block",
            description="No node finalized a block in the last 5 minutes. Transactions can be lost.",
            command="bevel-tui diagnose",
        ),
        alert_rules.build_lag_rule(best, "bevel_network"),
    ]
    if ledger["nodes"] > 1:
        peers = f"substrate_sub_libp2p_peers_count{select_network(values)}"
        rules.append(alert_rules.build_peers_rule(peers))
    if ledger["validators"] > 1:
        needed = count_needed_validators(ledger["validators"])
        rules.append(alert_rules.build_quorum_rule(values, needed, ledger["validators"]))
    return rules


def build_dashboard(values: JsonView) -> MutableObject:
    """Build the network's Grafana dashboard."""
    network = values["network"]
    nodes = f'bevel_network="{network}",{CLUSTERS}'
    best = f'substrate_block_height{{status="best",{nodes}}}'
    panels = (
        Panel("Height", best),
        Panel("Finalized height", f'substrate_block_height{{status="finalized",{nodes}}}'),
        Panel("Seconds between blocks", f"300 / max by (bevel_network) (changes({best}[5m]))", "s", network),
        Panel("Waiting transactions", f"substrate_ready_transactions_number{{{nodes}}}"),
        Panel("Peers", f"substrate_sub_libp2p_peers_count{{{nodes}}}"),
        *grafana_dashboard.build_resource_panels(network, values["namespaces"]),
    )
    return grafana_dashboard.build_dashboard(network, "Substrate", panels)
