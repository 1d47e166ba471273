"""Common parts of the Fabric charts: images, names from their helpers, routes at the gateway."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.platforms.common import manifest_builders
from bevel_tui.platforms.common.chart_values import Chart
from bevel_tui.platforms.fabric.images import BEVEL_CA, BEVEL_TOOLS
from bevel_tui.platforms.fabric.patch_names import NO_GRPC_WEB, OPERATIONS_ROUTE, PEER_WAIT
from bevel_tui.records.objects import MutableObject

#: as in the charts; `images` has those of a network
CA_IMAGE = f"{BEVEL_CA}:latest"
TOOLS_IMAGE = BEVEL_TOOLS
CA_CERTS = "fabric-ca-server-certs"
ORDERER_TLS = "orderer-tls-cacert"
#: entries of the administrator's MSP in its Secret, and their file names for the peer command
ADMIN_MSP = (
    ("admincerts", "admin.crt"),
    ("cacerts", "ca.crt"),
    ("keystore", "server.key"),
    ("signcerts", "server.crt"),
    ("tlscacerts", "tlsca.crt"),
)
#: the beginning of patched Jobs that connect to a peer (patch `peer_wait`)
PEER_WAIT_LINE = "for i in $(seq 60); do peer channel list 2>&1 | grep -q 'failed to connect' || break; sleep 1; done"
#: the end of the patched script for a first call (patch `init_once`)
INIT_ONCE_LINE = 'case "${SAID}" in *"is already initialized but called as init"*) exit 0;; *) exit ${CODE};; esac'
#: the paths of an operations service that `check` and `ledger` read through the gateway
PUBLIC_OPERATIONS = ("/healthz", "/metrics")
CRYPTO = "/opt/gopath/src/github.com/hyperledger/fabric/crypto"


def asking_peer(chart: Chart, script: Sequence[str]) -> list[str]:
    """The script of a Job that connects to a peer. With the patch, it waits for the peer."""
    return [*([PEER_WAIT_LINE] if PEER_WAIT in chart.step.patches else []), *script]


def channel_participation(version: str) -> bool:
    """Fabric 2.5, without a system channel. The charts search for these characters in the version."""
    return "2.5" in version


def ingress_class(chart: Chart) -> str:
    """``haproxy``, as in the charts, or the class from the patch."""
    return chart.text("global.ingressClass", "haproxy")


def fullname(chart: str, release: str) -> str:
    """The name of a StatefulSet. It starts with the chart's name unless the release's name contains that
    (_helpers.tpl)."""
    return release if chart in release else f"{chart}-{release}"


def ca_host(chart: Chart) -> str:
    """The host name in the CA's certificate (fabric-ca-server/_helpers.tpl, serverURL)."""
    return f"ca.{chart.namespace}" if chart.proxy == "none" else f"ca.{chart.namespace}.{chart.suffix}"


def orderer_ca_map(chart: Chart, peer: str, orderer_address: str) -> str:
    """The ConfigMap with the orderers' CA certificate: the namespace's own, or the one that a handoff filled.

    The charts check whether the first one exists, which is the case in namespaces with orderers.
    """
    is_own_orderer = orderer_address.partition(":")[0].split(".")[1:2] == [chart.namespace]
    return ORDERER_TLS if is_own_orderer else f"{peer}-{ORDERER_TLS}"


def ingresses(chart: Chart, grpc: int) -> list[MutableObject]:
    if chart.proxy != "haproxy":
        return []
    release, namespace = chart.release, chart.namespace
    zone = f"{namespace}.{chart.suffix}"
    proxy_routes = [] if NO_GRPC_WEB in chart.step.patches else [(f"{release}-proxy.{zone}", release, 7443)]
    return [
        manifest_builders.ingress(
            release,
            namespace,
            [(f"{release}.{zone}", release, grpc), *proxy_routes],
            passthrough=True,
            ingress_class=ingress_class(chart),
        ),
        operations_ingress(chart, release),
    ]


def operations_ingress(chart: Chart, service: str) -> MutableObject:
    """The route to the operations service behind the Service with this name."""
    ingress = manifest_builders.ingress(
        f"{chart.release}-ops",
        chart.namespace,
        [(f"{service}-ops.{chart.namespace}.{chart.suffix}", service, 9443)],
        passthrough=False,
        ingress_class=ingress_class(chart),
    )
    if OPERATIONS_ROUTE in chart.step.patches:
        routes = ingress["spec"]["rules"][0]["http"]
        routes["paths"] = [{**routes["paths"][0], "path": path, "pathType": "Exact"} for path in PUBLIC_OPERATIONS]
    return ingress
