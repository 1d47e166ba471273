"""Match findings with the snapshot's forecast, to tell which of them a deployment of the stored preset would undo.

What a deployment repairs is known only to `decide`. This module only says which object each finding is about.
"""

from __future__ import annotations

from bevel_tui.records.effects import locate_in_cluster
from bevel_tui.records.findings import AnyFinding
from bevel_tui.records.snapshot import DeploymentForecast, Snapshot
from bevel_tui.records.steps import ObjectRef

#: the findings that a forecast can answer for. The others that a deployment repairs suggest one by themselves.
_STOPPED = "WL-ZERO"
_CHANGED = "CHANGED"
_BROKEN_NAME = ("DNS-RECORD", "DNS-WRONG")


def needs_forecast(finding: AnyFinding) -> bool:
    """Return whether it takes a forecast to know if a deployment would undo a finding. A warning is not worth one."""
    return (
        finding.caused_by is None
        and finding.severity == "error"
        and finding.code in (_STOPPED, _CHANGED, *_BROKEN_NAME)
    )


def is_about_name(finding: AnyFinding) -> bool:
    """Return whether a finding is about a DNS name that is missing or has a wrong address."""
    return finding.code in _BROKEN_NAME


def find_forecast(snapshot: Snapshot, network: str) -> DeploymentForecast | None:
    """Return a network's forecast, or None if a deployment is not known to be a mere repair."""
    return next((forecast for forecast in snapshot.forecasts if forecast.network == network), None)


def name_place(cluster: str, kind: str, namespace: str | None, name: str) -> str:
    """Return an object's name in a forecast."""
    return locate_in_cluster(cluster, ObjectRef("", kind, name, namespace))


def list_places(finding: AnyFinding) -> set[str]:
    """Return the objects that a finding is about."""
    items = ((finding.cluster, finding.kind, finding.namespace, finding.name), *finding.facts.also_changed)
    return {name_place(*item) for item in items}


def is_undone(forecast: DeploymentForecast, finding: AnyFinding) -> bool:
    """Return whether the deployment would undo what a finding reports."""
    if is_about_name(finding):
        host = finding.name.partition(":")[0]
        return any(f".{host}".endswith(f".{domain}") for domain in forecast.domains)
    repaired = {_STOPPED: forecast.started, _CHANGED: forecast.restored}.get(finding.code, ())
    return list_places(finding).issubset(repaired)
