"""Limit the connections through HAProxy Ingress, so that clients cannot starve the gateway's probes.

By default, all ports share 2,000 connections with the health endpoint. Once a client has leaked that many, the liveness
probe fails, and the restart cuts every link of the cluster. These settings close new connections beyond a limit
instead, and leave the health endpoint out of the count.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

#: Twice HAProxy's default for all addresses together, because behind NAT or a proxying load balancer, every client and
#: node has the same address.
CONNECTIONS_PER_ADDRESS = 4000
CONNECTIONS_IN_TOTAL = 8000
#: the spare connections are for the probes
_PROCESS_CONNECTIONS = CONNECTIONS_IN_TOTAL + 500

#: The shared tables count across all ports. Counter 1 is left to the controller's `limit-connections` annotation.
_RULES = (
    "track-sc0 src table bevel_addresses",
    f"reject if {{ sc0_conn_cur gt {CONNECTIONS_PER_ADDRESS} }}",
    "track-sc2 int(0) table bevel_total",
    f"reject if {{ sc2_conn_cur gt {CONNECTIONS_IN_TOTAL} }}",
)
_TABLES = (
    "backend bevel_addresses",
    "  stick-table type ipv6 size 100k expire 1m store conn_cur",
    "backend bevel_total",
    "  stick-table type integer size 1 expire 1m store conn_cur",
)


def build_connection_limits(preset_values: Mapping[str, Any]) -> dict[str, str]:
    """Return the controller's settings for the limits.

    The result is empty if the preset's gateway `values` have any of these settings, because they only work together.
    """
    # Session rules see the address that the PROXY protocol reports. In the frontend that passes TLS through, a snippet
    # follows the controller's content rules, where a session rule would cause a warning at every reload.
    session_rules = "\n".join(f"tcp-request session {rule}" for rule in _RULES)
    content_rules = "\n".join(f"  tcp-request content {rule}" for rule in _RULES)
    settings = {
        "max-connections": str(_PROCESS_CONNECTIONS),
        # HAProxy would otherwise refuse to start on a Kubernetes node that allows too few open files.
        "config-global": "no strict-limits",
        "config-sections": "\n".join(_TABLES),
        "config-proxy": f"_front__tls\n{content_rules}",
        "config-frontend-early": session_rules,
        "config-tcp-service": session_rules,
    }
    controller = preset_values.get("controller")
    own_settings = controller.get("config") if isinstance(controller, Mapping) else None
    if isinstance(own_settings, Mapping) and settings.keys() & own_settings.keys():
        return {}
    return settings
