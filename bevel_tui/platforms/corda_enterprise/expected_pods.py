"""How the pods of Bevel's Corda Enterprise charts (v1.3.0, chart version 1.0.0) are expected to behave."""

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
from bevel_tui.platforms.corda.expected_pods import TLS
from bevel_tui.platforms.corda.names import P2P_ROUTE

VERSION = "1.0.0"


def _server_behaviour(part: str, seconds: float, *serves: ServedPort, program: str | None = None) -> Behaviour:
    return server_container(
        rf"{part}-(?P<release>cenm|networkmap)", part.removeprefix("cenm-"), seconds, *serves, program=program
    )


def _init_behaviour(part: str, container: str, program: str) -> Behaviour:
    return init_container(rf"{part}-(?P<release>cenm)", container, 0.2, program)


_SETUP = r"gateway-(?P<release>cenm)-job"
_NODE = r"enterprise-node-{release}"

BEHAVIOURS: dict[str, ChartBehaviour] = {
    "enterprise-init": describe_pods(VERSION, *VAULT_MGMT),
    "cenm": describe_pods(
        VERSION,
        job_container(r"(?P<release>cenm)-pre-install-hook", r"cenm-pki", 1.5, "cenm-pki"),
        job_container(r"(?P<release>cenm)-pre-delete-hook", r"cenm-cleanup", 0.3, "corda-cleanup"),
        _server_behaviour("auth", 1.0, ServedPort(8081, "http")),
        _init_behaviour("gateway", "init-check-auth", "wait-for-port"),
        _server_behaviour("gateway", 0.8, ServedPort(8080, "http")),
        init_container(_SETUP, r"init-check-gateway", 0.1, "wait-for-port", kind="Job"),
        init_container(_SETUP, r"init-check-auth", 0.1, "wait-for-port", kind="Job"),
        job_container(_SETUP, r"main", 0.5, "cenm-users"),
        _server_behaviour("zone", 0.8, ServedPort(25000, "tcp"), ServedPort(12345, "tcp")),
        _init_behaviour("signer", "init-token", "cenm-login"),
        _server_behaviour("signer", 0.8, ServedPort(6000, "tcp")),
        _init_behaviour("idman", "init-token", "cenm-login"),
        _server_behaviour(
            "idman", 0.8, ServedPort(10000, "doorman"), *(ServedPort(port, "tcp") for port in (5052, 5053, 6000))
        ),
        server_container(r"(auth|gateway|zone|signer|idman)-(?P<release>cenm)", r"logs|logs-zone", 0.2),
        *TLS,
    ),
    "cenm-networkmap": describe_pods(
        VERSION,
        server_container(r"cenm-networkmap-(?P<release>networkmap)", r"init-networkmap", 0.5, program="cenm-subzone"),
        _server_behaviour(
            "cenm-networkmap",
            1.2,
            ServedPort(10000, "network-map"),
            *(ServedPort(port, "tcp") for port in (5050, 6000)),
            program="cenm-networkmap",
        ),
        server_container(r"cenm-networkmap-(?P<release>networkmap)", r"logs", 0.2),
    ),
    "enterprise-node": describe_pods(
        VERSION,
        init_container(_NODE, r"init-certs", 0.1, "vault-login"),
        init_container(_NODE, r"init-registration", 0.8, "enterprise-registration"),
        init_container(_NODE, r"store-certs", 0.2, "enterprise-store"),
        init_container(_NODE, r"init-cordapps", 0.1),
        server_container(
            _NODE, r"node", 1.2, *(ServedPort(port, "tcp") for port in (10002, 10003, 2222)), program="enterprise-node"
        ),
        server_container(_NODE, r"logs", 0.2),
        *TLS,
    ),
    P2P_ROUTE: p2p_route_chart.BEHAVIOUR,
}
