"""How the pods of Bevel's open-source Corda charts (v1.3.0) are expected to behave.

The durations are nominal: long enough to show the order of events, but short enough for a sandbox run.
"""

from __future__ import annotations

from bevel_tui.charts.pod_behaviour import (
    Behaviour,
    ChartBehaviour,
    ServedPort,
    describe_pods,
    init_container,
    job_container,
    server_container,
)
from bevel_tui.platforms.common import p2p_route_chart
from bevel_tui.platforms.common.shared_charts import VAULT_MGMT
from bevel_tui.platforms.corda import notary_registration
from bevel_tui.platforms.corda.chart_parts import DOORMAN_TLS, NMS_TLS
from bevel_tui.platforms.corda.expected_node_objects import NODE_INFO_CONTAINER, STORE_KEYS_CONTAINER
from bevel_tui.platforms.corda.names import P2P_ROUTE

INIT_VERSION = "1.0.0"
SERVICE_VERSION = "1.0.0"
NODE_VERSION = "1.0.2"

#: corda-certs-gen, alias tls; tls.nameOverride sets its Job's name to ``<release>-tls``
TLS = (
    init_container(r"{release}-tls", r"init-check-certificates", 0.2, kind="Job"),
    job_container(r"{release}-tls", r"generate-certs", 0.8, "corda-tls-certs"),
    job_container(r"{release}-tls-cleanup", r"delete-certs", 0.3, "corda-cleanup"),
)


def _describe_hooks(chart: str, program: str) -> tuple[Behaviour, ...]:
    """Describe a chart's pre-install hook, which creates the keys, and its pre-delete hook, which cleans up."""
    name = rf"{chart}-(?P<release>.+)"
    return (
        job_container(rf"{name}-pre-install-hook", "corda-certgen", 1.2, program),
        job_container(rf"{name}-pre-delete-hook", rf"{chart}-.+-cleanup", 0.3, "corda-cleanup"),
    )


def _init_behaviour(container: str, program: str | None, seconds: float) -> Behaviour:
    return init_container(r"corda-node-{release}", container, seconds, program)


BEHAVIOURS: dict[str, ChartBehaviour] = {
    "corda-init": describe_pods(INIT_VERSION, *VAULT_MGMT),
    "corda-network-service": describe_pods(
        SERVICE_VERSION,
        *_describe_hooks("corda-network-service", "corda-network-keys"),
        server_container(
            r"corda-network-service-{release}-db",
            r"mongodb",
            0.8,
            ServedPort(27017, "tcp", tls=("{release}-certs", "mongodb.pem", "mongodb.pem")),
            program="corda-database",
        ),
        server_container(
            r"corda-network-service-{release}-doorman",
            r"doorman",
            1.2,
            ServedPort(8080, "doorman", tls=(DOORMAN_TLS, "tls.crt", "tls.key"), is_tls_optional=True),
            program="corda-service",
        ),
        server_container(
            r"corda-network-service-{release}-nms",
            r"nms",
            1.2,
            ServedPort(8080, "network-map", tls=(NMS_TLS, "tls.crt", "tls.key"), after=1.0, is_tls_optional=True),
            program="corda-service",
        ),
        *TLS,
    ),
    "corda-node": describe_pods(
        NODE_VERSION,
        *_describe_hooks("corda-node", "corda-node-keys"),
        server_container(r"corda-node-{release}-db", r"database", 0.5, ServedPort(1521, "tcp"), ServedPort(81, "http")),
        _init_behaviour("db-healthcheck", "corda-db-healthcheck", 0.1),
        _init_behaviour("init-nodeconf", "vault-login", 0.2),
        _init_behaviour("init-registration", "corda-registration", 0.8),
        _init_behaviour(STORE_KEYS_CONTAINER, "corda-store-keys", 0.1),
        _init_behaviour("init-cordapps", None, 0.1),
        server_container(
            r"corda-node-{release}",
            r"node",
            1.2,
            ServedPort(10002, "tcp"),
            ServedPort(10003, "tcp"),
            ServedPort(10005, "tcp"),
            program="corda-node",
        ),
        server_container(r"corda-node-{release}", r"corda-logs", 1.2, program="corda-logs"),
        server_container(r"corda-node-{release}", NODE_INFO_CONTAINER, 1.2, program="corda-node-info"),
        *TLS,
    ),
    notary_registration.CHART: notary_registration.BEHAVIOUR,
    P2P_ROUTE: p2p_route_chart.BEHAVIOUR,
}
