"""The ids of steps.

Platforms, gateways and the plan refer to each other's steps by id and do not import each other. Ids never change
between runs, because inventories, events and tests contain them.
"""

from __future__ import annotations

import re

#: what a handoff copies, by a part of the name in its id
_MATERIALS = (
    (r"genesis|block", "genesis"),
    (r"^msp|-ca$|tls|^(doorman|nms|cenm)", "certificates"),
    (r"nodes?$|peers?\b|node-info", "node addresses"),
    (r"keys|-did$|verkey|steward", "public keys"),
    (r"-tx$|^update", "channel settings"),
    (r"definition", "chaincode definition"),
)


def namespace_id(cluster: str, namespace: str) -> str:
    """The step that creates a namespace."""
    return f"{cluster}/{namespace}"


def secret_id(cluster: str, namespace: str, name: str) -> str:
    """The step that creates a Secret for charts."""
    return f"{cluster}/{namespace}/secret/{name}"


def keys_id(cluster: str, namespace: str, release: str) -> str:
    """The step that makes a node's keys before its release is installed."""
    return f"{cluster}/{namespace}/keys/{release}"


def release_id(cluster: str, namespace: str, release: str) -> str:
    """The step that installs a release."""
    return f"{cluster}/{namespace}/{release}"


def gateway_crds_id(cluster: str) -> str:
    """The release with the gateway's custom resource definitions, after which routes can be created. Absent if it has
    none."""
    return f"{cluster}/crds"


def gateway_ready_id(cluster: str) -> str:
    """The release after which the gateway's pods run."""
    return f"{cluster}/gateway"


def address_step_id(cluster: str) -> str:
    """The step that waits for the gateway's address."""
    return f"{cluster}/address"


def external_dns_id(cluster: str) -> str:
    """The release of external-dns in a cluster. Absent if the preset has none."""
    return f"{cluster}/external-dns/external-dns"


def dns_step_id(cluster: str) -> str:
    """The step that waits until the cluster's names lead to its gateway."""
    return f"{cluster}/dns"


def check_step_id(cluster: str) -> str:
    """The step that checks the cluster's endpoints."""
    return f"{cluster}/check"


def handoff_id(what: str, source: str, target: str) -> str:
    """The step that copies `what` from `source` to `target`: organizations, or releases if there are several targets."""
    return f"handoff/{what}/{source}->{target}"


def describe_material(name: str) -> str:
    """Return what a user would call the material that has this name in the ID of a handoff."""
    return next((words for pattern, words in _MATERIALS if re.search(pattern, name)), "settings")
