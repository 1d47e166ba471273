"""Builds a snapshot around an error message and returns the finding with the remedy derived from it."""

from __future__ import annotations

from typing import Any

from bevel_tui.diagnosis.finding import ClusterItem
from bevel_tui.diagnosis.finish import finish_finding
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.remedies.remedies_from_objects import derive_remedy
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.remedy import Remedy
from bevel_tui.records.snapshot import ClusterSnapshot, ReleaseState
from tests.diagnosis.reported import NOW, make_metadata, pod

SERVICE = {"metadata": make_metadata("orderer"), "spec": {"clusterIP": "10.96.0.7", "ports": [{"port": 7050}]}}


def endpoints(*, ready: bool) -> dict[str, Any]:
    return {
        "metadata": make_metadata("orderer-1", labels={"kubernetes.io/service-name": "orderer"}),
        "endpoints": [{"conditions": {"ready": ready}, "addresses": ["10.0.0.9"]}],
    }


def derive_finding(
    cause: str, code: str = "POD-CRASH", kind: str = "Pod", name: str = "node-0", remedy: str | Remedy = NO_REMEDY,
    network: str | None = None, **objects: Any,
) -> Finding:  # fmt: skip
    """The finding that quotes this message, as the snapshot with these objects changes it."""
    held = {"Pod": (pod(),), "Service": (SERVICE,), "EndpointSlice": (endpoints(ready=True),), **objects}
    releases = (ReleaseState("org", "node", 1, "deployed", network=network),) if network else ()
    cluster = ClusterSnapshot("east", NOW, held, {}, "east", releases=releases)
    finding = ClusterItem(cluster.cluster, kind, "org", name).report(code, cause, remedy, facts=Facts(quotation=cause))
    return finish_finding(finding.add(derive_remedy(cluster, finding)))
