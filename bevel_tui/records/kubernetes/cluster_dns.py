"""The cluster domain, which ends the full DNS name of every Service. Kubernetes has no API for it, but CoreDNS states it."""

from __future__ import annotations

import re

from bevel_tui.records.steps import ObjectRef

DEFAULT_DOMAIN = "cluster.local"
#: the ConfigMap with the Corefile in most distributions
COREDNS = ObjectRef("v1", "ConfigMap", "coredns", "kube-system")

_KUBERNETES_PLUGIN = re.compile(r"^[ \t]*kubernetes[ \t]+([^{#\n]*)", re.MULTILINE)
_DOMAIN = re.compile(r"[a-z][a-z0-9.-]*")


def list_cluster_domains(corefile: str) -> list[str]:
    """Return the domains under which a Corefile serves Services. Empty if it names none, or only through variables."""
    zones = (zone.removesuffix(".") for line in _KUBERNETES_PLUGIN.findall(corefile) for zone in line.lower().split())
    return [zone for zone in zones if _DOMAIN.fullmatch(zone) and not zone.endswith(".arpa")]


def strip_service_suffix(host: str) -> str:
    """Return a Service's name without ``.svc`` and the cluster domain, whatever that is. Other names stay as they are."""
    return re.sub(r"\.svc(\..*)?$", "", host.removesuffix("."))
