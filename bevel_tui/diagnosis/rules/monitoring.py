"""Rules for Prometheus instances that do not discover the ledger's nodes (MON-*)."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import ClusterItem, Pending, cluster_rule, locate
from bevel_tui.platforms.common.monitoring.monitoring_chart import NAME, RELEASE
from bevel_tui.records.commands import ShellCommand, kubectl
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.objects import KubeObject, matches_selector
from bevel_tui.records.snapshot import ClusterSnapshot

#: for each kind: the prefix of its selector fields in a Prometheus, and the consequence if it is not selected
_SELECTED_KINDS = {
    "ServiceMonitor": ("serviceMonitor", "there are no metrics or alerts for this organization"),
    "PrometheusRule": ("rule", "this organization has metrics but no alerts"),
}


@cluster_rule
def report_unselected_monitors(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report MON-SELECTOR if no Prometheus in the cluster selects an organization's ServiceMonitor or PrometheusRule.

    Each organization is reported only once.
    """
    servers = snapshot.of("Prometheus")
    if not servers or not snapshot.knows("Prometheus"):
        return
    reported_namespaces = set()
    for kind, (prefix, consequence) in _SELECTED_KINDS.items():
        for obj in snapshot.of(kind):
            if obj.name != NAME or obj.namespace in reported_namespaces:
                continue
            if any(_is_selected(snapshot, server, obj, prefix) for server in servers):
                continue
            reported_namespaces.add(obj.namespace)
            yield locate(snapshot, kind, obj).report(
                "MON-SELECTOR",
                f"No Prometheus selects {kind} {NAME}, so {consequence}.",
                "Set monitoring.labels in the preset to the labels that Prometheus selects, then deploy again.",
                command=kubectl(None, f"get prometheus -A -o jsonpath='{{.items[*].spec.{prefix}Selector}}'"),
                evidence=[_describe_selector(server, prefix) for server in servers],
            )


@cluster_rule
def report_missing_monitors(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report MON-MISSING for a monitoring release that was installed before the Prometheus operator."""
    if not snapshot.of("Prometheus") or not snapshot.knows("ServiceMonitor"):
        return
    monitored = {monitor.namespace for monitor in snapshot.of("ServiceMonitor") if monitor.name == NAME}
    for release in snapshot.releases:
        if release.name == RELEASE and release.status == "deployed" and release.namespace not in monitored:
            yield ClusterItem(snapshot.cluster, "Release", release.namespace, RELEASE).report(
                "MON-MISSING",
                "This release has no ServiceMonitor, because it was installed before the cluster's Prometheus operator.",
                f"Uninstall release {RELEASE} with Helm (it holds no data). Then deploy the preset again.",
                command=ShellCommand("helm", ("status", RELEASE), release.namespace),
            )


def _is_selected(snapshot: ClusterSnapshot, server: KubeObject, monitor: KubeObject, prefix: str) -> bool:
    """Return whether a Prometheus selects a ServiceMonitor or PrometheusRule.

    A missing selector matches nothing, and an empty selector matches everything.
    """
    spec = server.spec
    namespace_selector = spec.get(f"{prefix}NamespaceSelector")
    if namespace_selector is None:
        is_namespace_selected = server.namespace == monitor.namespace
    else:
        space = snapshot.find("Namespace", None, str(monitor.namespace))
        is_namespace_selected = space is None or matches_selector(namespace_selector, space.labels)
    selector = spec.get(f"{prefix}Selector")
    return is_namespace_selected and selector is not None and matches_selector(selector, monitor.labels)


def _describe_selector(server: KubeObject, prefix: str) -> str:
    labels = server.spec.mapping(f"{prefix}Selector", "matchLabels")
    wanted = ", ".join(f"{key}={value}" for key, value in labels.items()) or "matching expressions"
    if server.spec.value(f"{prefix}Selector") is None:
        wanted = "nothing"
    return f"Prometheus {server.namespace}/{server.name} selects {wanted}"
