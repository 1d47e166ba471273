"""Rules MON-*: a Prometheus that does not find the ledger's nodes."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import ClusterItem, Pending, kubectl, locate
from bevel_tui.platforms.common.monitoring.monitoring_chart import NAME, RELEASE
from bevel_tui.records.findings import Finding
from bevel_tui.records.objects import KubeObject, matches_selector
from bevel_tui.records.snapshot import ClusterSnapshot

#: by kind: the beginning of the names of a Prometheus' selectors, and what an organization lacks if it is not selected
_SELECTED_KINDS = {
    "ServiceMonitor": ("serviceMonitor", "there are no metrics or alerts for this organization"),
    "PrometheusRule": ("rule", "this organization has metrics but no alerts"),
}


def report_unselected_monitors(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report MON-SELECTOR once for an organization whose ServiceMonitor or PrometheusRule no Prometheus of the cluster selects."""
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


def report_missing_monitors(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report MON-MISSING for a release that was installed before the cluster had the Prometheus operator."""
    if not snapshot.of("Prometheus") or not snapshot.knows("ServiceMonitor"):
        return
    monitored = {monitor.namespace for monitor in snapshot.of("ServiceMonitor") if monitor.name == NAME}
    for release in snapshot.releases:
        if release.name == RELEASE and release.status == "deployed" and release.namespace not in monitored:
            yield ClusterItem(snapshot.cluster, "Release", release.namespace, RELEASE).report(
                "MON-MISSING",
                "The cluster has the Prometheus operator, but this release has no ServiceMonitor. The release was installed before the "
                "operator.",
                f"Uninstall release {RELEASE} with Helm (it holds no data). Then deploy the preset again.",
                command=f"helm --kube-context CONTEXT -n {release.namespace} status {RELEASE}",
            )


def _is_selected(snapshot: ClusterSnapshot, server: KubeObject, monitor: KubeObject, prefix: str) -> bool:
    """Whether a Prometheus selects a ServiceMonitor or rule. Without a selector it selects none, and with an empty one all."""
    spec = server.spec
    where = spec.get(f"{prefix}NamespaceSelector")
    if where is None:
        in_reach = server.namespace == monitor.namespace
    else:
        space = snapshot.find("Namespace", None, str(monitor.namespace))
        in_reach = space is None or matches_selector(where, space.labels)
    selector = spec.get(f"{prefix}Selector")
    return in_reach and selector is not None and matches_selector(selector, monitor.labels)


def _describe_selector(server: KubeObject, prefix: str) -> str:
    labels = server.spec.mapping(f"{prefix}Selector", "matchLabels")
    wanted = ", ".join(f"{key}={value}" for key, value in labels.items()) or "matching expressions"
    if server.spec.value(f"{prefix}Selector") is None:
        wanted = "nothing"
    return f"Prometheus {server.namespace}/{server.name} selects {wanted}"
