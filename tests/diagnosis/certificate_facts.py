"""Builders for the certificate data that the expiry report is computed from."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bevel_tui.records.snapshot import CertificateFacts, ClusterSnapshot, NetworkFacts, Snapshot, SnapshotStep

NOW, DAY = 1_767_225_600.0, 86400.0


def make_certificate_facts(secret: str, key: str, days: float, fingerprint: str = "", **more: Any) -> CertificateFacts:
    return CertificateFacts(
        "org-net", "Secret", secret, key, NOW + days * DAY, (), f"CN={secret}", "CN=ca", fingerprint, **more
    )


def make_snapshot(
    *facts: CertificateFacts, platform: str = "fabric", document: str = "", checks: Any = (), **more: Any
) -> Snapshot:
    step = SnapshotStep("org-net", "namespace", "east", "org-net", "org")
    network = NetworkFacts(
        "net", platform, document, {"east": "east"}, {"org": "east"}, {"east": ("org-net",)}, {}, (step,)
    )
    unreadable: Mapping[str, str] = more.get("unreadable", {})
    cluster = ClusterSnapshot("east", NOW, certificates=facts, context="east", unreadable=unreadable)
    return Snapshot(NOW, (cluster,), (network,), checks)
