"""List all diagnosis rules, and apply them to a cluster.

To add a rule, add its function to a list here, along with one fixture that triggers it and one that does not.
"""

from __future__ import annotations

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.finding import Pending, Rule, WideRule, finish_finding
from bevel_tui.diagnosis.relations.rollouts import downgrade_rollout_crashes
from bevel_tui.diagnosis.rules import (
    api_access,
    certificate_rules,
    cluster_rules,
    controller_failures,
    exposure,
    failing_containers,
    flux,
    helm,
    images,
    ip_family,
    isolated_nodes,
    job_failures,
    load_balancers,
    log_patterns,
    manual_changes,
    missing_objects,
    monitoring,
    network_policies,
    outages,
    reachability,
    running_logs,
    scheduling,
    services_and_gateways,
    stalled_containers,
    storage,
    vault,
    waiting_gateways,
    workloads,
)
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import ClusterSnapshot

RULES: tuple[Rule, ...] = (
    images.report_image_problems,
    failing_containers.report_tiny_memory_limits,
    missing_objects.report_configuration_errors,
    job_failures.report_failed_jobs,
    job_failures.report_lingering_sidecars,
    scheduling.report_unschedulable_pods,
    scheduling.report_unprocessed_pods,
    scheduling.report_gated_pods,
    storage.report_missing_classes,
    workloads.report_unmanaged_workloads,
    workloads.report_rejected_pod_creations,
    workloads.report_failed_webhook_calls,
    missing_objects.report_missing_volume_sources,
    missing_objects.report_missing_accounts,
    missing_objects.report_volume_errors,
    missing_objects.report_missing_claims,
    storage.report_reserved_volumes,
    storage.report_unprovisioned_claims,
    storage.report_bypassed_scheduler,
    storage.report_failed_resizes,
    controller_failures.report_controllers_without_pods,
    controller_failures.report_failed_helpers,
    controller_failures.report_missing_zones,
    stalled_containers.report_stalled_containers,
    log_patterns.report_log_problems,
    running_logs.report_running_logs,
    network_policies.report_isolated_pods,
    network_policies.report_blocked_dns,
    failing_containers.report_failing_containers,
    failing_containers.report_unready_pods,
    failing_containers.report_sandbox_errors,
    failing_containers.report_removed_pods,
    workloads.report_stuck_workloads,
    workloads.report_zero_replicas,
    load_balancers.report_pending_balancers,
    load_balancers.report_balancers_without_nodes,
    load_balancers.report_outdated_balancers,
    load_balancers.report_unannounced_addresses,
    load_balancers.report_http_probes,
    services_and_gateways.report_missing_endpoints,
    services_and_gateways.report_dead_gateways,
    services_and_gateways.report_stopped_controllers,
    services_and_gateways.report_missing_ingress_classes,
    services_and_gateways.report_missing_backends,
    services_and_gateways.report_ignored_routes,
    services_and_gateways.report_unpublished_routes,
    services_and_gateways.report_unmatched_ambassador_ids,
    services_and_gateways.report_port_conflicts,
    services_and_gateways.report_refused_routes,
    services_and_gateways.report_host_conflicts,
    services_and_gateways.report_missing_external_dns,
    services_and_gateways.report_conflicting_gateways,
    certificate_rules.report_missing_certificates,
    manual_changes.report_changed_objects,
    helm.report_failed_releases,
    flux.report_flux_problems,
    vault.report_vault_problems,
    cluster_rules.report_node_problems,
    cluster_rules.report_unapproved_certificates,
    cluster_rules.report_terminating_namespaces,
    cluster_rules.report_dead_webhooks,
    cluster_rules.report_crd_problems,
    cluster_rules.report_stopped_dns,
    ip_family.report_ipv6_only,
    monitoring.report_unselected_monitors,
    monitoring.report_missing_monitors,
    api_access.report_degraded_access,
)

#: rules that need the snapshots of all clusters
MULTI_CLUSTER_RULES: tuple[WideRule, ...] = (
    api_access.report_duplicate_clusters,
    api_access.report_shared_domains,
    certificate_rules.report_expiring_certificates,
    certificate_rules.report_wrong_names,
    services_and_gateways.report_shared_owners,
    load_balancers.report_wrong_service_types,
    failing_containers.report_failed_nodes,
    outages.report_health,
    isolated_nodes.report_isolated_nodes,
    isolated_nodes.report_dns_failures,
    reachability.report_failed_checks,
    reachability.report_ledger_problems,
    reachability.report_lagging_nodes,
    services_and_gateways.report_unserved_classes,
    exposure.report_exposed_organizations,
    helm.report_failed_run,
    helm.report_missing_releases,
    helm.report_deleted_objects,
    helm.report_jobs_without_result,
)


#: groups whose findings apply to the whole cluster, regardless of the object's namespace
_CLUSTER_WIDE_GROUPS = {"access", "nodes", "cluster"}


def apply_rules(snapshot: ClusterSnapshot, pending: Pending = frozenset()) -> tuple[Finding, ...]:
    """Return the result of `collect_findings` with secrets masked.

    Deployments use this to show findings without linking them to their root causes.
    """
    return tuple(map(finish_finding, collect_findings(snapshot, pending)))


def collect_findings(snapshot: ClusterSnapshot, pending: Pending) -> tuple[Finding, ...]:
    """Apply all rules to a cluster, and return the deduplicated findings with permanent problems first.

    `pending` lists the objects that the current run may still create, so waiting for them is not reported as a problem.
    If the cluster is not responding, nothing else is reported, because its snapshot is stale.
    """
    if not api_access.is_cluster_responding(snapshot):
        return tuple(api_access.report_missing_access(snapshot))
    findings_by_id = {finding.id: finding for rule in RULES for finding in rule(snapshot, pending)}
    findings = waiting_gateways.drop_gateway_symptoms(snapshot, findings_by_id.values())
    kept_findings = [f for f in downgrade_rollout_crashes(list(findings)) if _concerns_networks(snapshot, f)]
    return tuple(sorted(kept_findings, key=lambda f: (not f.terminal, f.code, f.namespace or "", f.kind, f.name)))


def _concerns_networks(snapshot: ClusterSnapshot, finding: Finding) -> bool:
    """Return whether a finding is relevant to the ledger networks.

    A relevant finding is about one of their namespaces, the cluster as a whole, or a cluster component. `link_causes`
    later drops findings about cluster components unless they explain another problem.
    """
    return (
        snapshot.covers(finding.namespace)
        or BY_CODE[finding.code].group in _CLUSTER_WIDE_GROUPS
        or is_possible_cause(finding)
    )


def is_possible_cause(finding: Finding) -> bool:
    """Return whether a finding from outside a network's namespaces could explain a problem in the network."""
    return finding.kind == "Pod" or finding.code in {"FLUX-NOTREADY", "WL-CREATE"}
