"""Collect the rules that the modules declare with `cluster_rule` and `snapshot_rule`, and apply them to a cluster."""

from __future__ import annotations

from importlib import import_module

from bevel_tui.diagnosis.catalogue import BY_CODE, list_codes
from bevel_tui.diagnosis.finding import CLUSTER_RULES, SNAPSHOT_RULES, Pending
from bevel_tui.diagnosis.relations.rollouts import downgrade_rollout_crashes
from bevel_tui.diagnosis.rules import api_access, waiting_gateways
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.snapshot import ClusterSnapshot

#: The order only matters if two modules report the same code for the same object.
_MODULES = (
    "images", "missing_objects", "job_failures", "scheduling", "storage", "workloads", "controller_failures",
    "stalled_containers", "log_patterns", "running_logs", "network_policies", "failing_containers", "load_balancers",
    "services_and_gateways", "certificate_rules", "manual_changes", "helm", "flux", "vault", "cluster_rules",
    "ip_family", "monitoring", "api_access", "outages", "isolated_nodes", "reachability", "exposure", "shortages",
    "validator_mesh", "clock_skew", "cluster_resolvers", "gateway_connections", "ledger_settings",
    "chain_faults", "client_refusals", "pending_changes", "blocked_links", "stored_damage", "removed_contracts",
    "unapproved_contracts",
)  # fmt: skip
_MODULE_NAMES = [import_module(f"{__package__}.{name}").__name__ for name in _MODULES]
RULES = sorted(CLUSTER_RULES, key=lambda rule: _MODULE_NAMES.index(rule.__module__))

MULTI_CLUSTER_RULES = sorted(SNAPSHOT_RULES, key=lambda rule: _MODULE_NAMES.index(rule.__module__))


#: groups whose findings apply to the whole cluster, regardless of the object's namespace
_CLUSTER_WIDE_GROUPS = {"access", "nodes", "cluster"}


def collect_findings(snapshot: ClusterSnapshot, pending: Pending = frozenset()) -> tuple[FindingDraft, ...]:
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


def _concerns_networks(snapshot: ClusterSnapshot, finding: FindingDraft) -> bool:
    """Return whether a finding is relevant to the ledger networks.

    A relevant finding is about one of their namespaces, the cluster as a whole, or a cluster component. `link_causes`
    later drops findings about cluster components unless they explain another problem.
    """
    return (
        snapshot.covers(finding.namespace)
        or BY_CODE[finding.code].group in _CLUSTER_WIDE_GROUPS
        or is_possible_cause(finding)
    )


def is_possible_cause(finding: FindingDraft) -> bool:
    """Return whether a finding from outside a network's namespaces could explain a problem in the network."""
    return finding.kind == "Pod" or finding.code in list_codes("crosses-namespaces")
