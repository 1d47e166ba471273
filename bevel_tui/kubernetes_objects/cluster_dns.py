"""Find the cluster domain, which is the suffix of every Service's full DNS name.

Kubernetes has no API for it, but it appears in the CoreDNS configuration.
"""

from __future__ import annotations

import re

from bevel_tui.records.steps import ObjectRef

DEFAULT_DOMAIN = "cluster.local"
#: the ConfigMap that holds the Corefile in most distributions
COREDNS = ObjectRef("v1", "ConfigMap", "coredns", "kube-system")

_KUBERNETES_PLUGIN = re.compile(r"^[ \t]*kubernetes[ \t]+([^{#\n]*)", re.MULTILINE)
_DOMAIN = re.compile(r"[a-z][a-z0-9.-]*")


def list_cluster_domains(corefile: str) -> list[str]:
    """Return the cluster domains that a Corefile defines. Domains that are set through variables are ignored."""
    zones = (zone.removesuffix(".") for line in _KUBERNETES_PLUGIN.findall(corefile) for zone in line.lower().split())
    return [zone for zone in zones if _DOMAIN.fullmatch(zone) and not zone.endswith(".arpa")]


def strip_service_suffix(host: str) -> str:
    """Strip ``.svc`` and any cluster domain from a Service's DNS name. Other names are returned unchanged."""
    return re.sub(r"\.svc(\..*)?$", "", host.removesuffix("."))
