"""Build step IDs.

Platforms, gateways and the plan refer to each other's steps by ID instead of importing each other. IDs never change
between runs, because inventories, events and tests contain them.
"""

from __future__ import annotations

import re

#: pattern for the name in a handoff's ID -> description of what the handoff copies
_MATERIALS = (
    (r"genesis|block", "genesis"),
    (r"^msp|-ca$|-root$|tls|^(doorman|nms|cenm)", "certificates"),
    (r"nodes?$|-validators|peers?\b|node-info", "node addresses"),
    (r"keys|-did$|verkey|steward", "public keys"),
    (r"^update", "signed channel update"),
    (r"-tx$", "channel settings"),
    (r"definition", "organization definition"),
)
#: what to show for releases whose names mean nothing to users
RELEASE_PURPOSES = {
    "announce-validators": "validator sync",
    "admit-validators": "validator votes",
    "ledger-policies": "network policies",
}


def namespace_id(cluster: str, namespace: str) -> str:
    """Return the ID of the step that creates a namespace."""
    return f"{cluster}/{namespace}"


def secret_id(cluster: str, namespace: str, name: str) -> str:
    """Return the ID of the step that creates a Secret for the charts."""
    return f"{cluster}/{namespace}/secret/{name}"


def keys_id(cluster: str, namespace: str, release: str) -> str:
    """Return the ID of the step that generates a node's keys before its release is installed."""
    return f"{cluster}/{namespace}/keys/{release}"


def release_id(cluster: str, namespace: str, release: str) -> str:
    """Return the ID of the step that installs a release."""
    return f"{cluster}/{namespace}/{release}"


def gateway_crds_id(cluster: str) -> str:
    """Return the ID of the step that installs the gateway's CRDs, which routes depend on.

    Gateways without CRDs have no such step.
    """
    return f"{cluster}/crds"


def gateway_ready_id(cluster: str) -> str:
    """Return the ID of the release step after which the gateway's pods are running."""
    return f"{cluster}/gateway"


def address_step_id(cluster: str) -> str:
    """Return the ID of the step that waits for the gateway's address."""
    return f"{cluster}/address"


def external_dns_id(cluster: str) -> str:
    """Return the ID of the step that installs external-dns in a cluster.

    The step exists only if the preset configures it.
    """
    return f"{cluster}/external-dns/external-dns"


def dns_step_id(cluster: str) -> str:
    """Return the ID of the step that waits until the cluster's DNS names point to its gateway."""
    return f"{cluster}/dns"


def check_step_id(cluster: str) -> str:
    """Return the ID of the step that checks the cluster's endpoints."""
    return f"{cluster}/check"


def handoff_id(what: str, source: str, target: str) -> str:
    """Return the ID of the step that copies `what` from `source` to `target`.

    `source` and `target` are organization names, or release names if there are several targets.
    """
    return f"handoff/{what}/{source}->{target}"


def describe_material(name: str) -> str:
    """Return a short description of the files that a handoff step copies. `name` follows ``handoff/`` in the ID."""
    return next((words for pattern, words in _MATERIALS if re.search(pattern, name)), "settings")
