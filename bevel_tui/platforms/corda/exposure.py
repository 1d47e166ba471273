"""What the objects of a Corda organization offer to strangers, open source and Enterprise. Pure.

The network manager of Corda Enterprise always has the passwords of Bevel's charts. It is reported only if a route leads
to a port that accepts them.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.platforms.common.admin_ports import find_admin_ports
from bevel_tui.platforms.common.exposure import NamespaceObjects, find_secret_readers
from bevel_tui.platforms.corda import names
from bevel_tui.platforms.corda.passwords import GENERATED, SAMPLES
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import get_name, get_pod_spec
from bevel_tui.records.problem import Problem

_NODE_PORTS = {10003: "a node's RPC", 10005: "a node's RPC administration", 2222: "a node's shell"}
_OPEN_SOURCE_PORTS = {**_NODE_PORTS, 9101: "a node's database", 27017: "the network's database"}
_ENTERPRISE_PORTS = {
    **_NODE_PORTS,
    8080: "CENM's gateway",
    8081: "CENM's login service",
    **dict.fromkeys((5050, 5052, 5053, 6000), "an internal port of a CENM service"),
    12345: "CENM's zone service",
    25000: "CENM's zone service",
}

_VARIABLES = frozenset(
    {"KEYSTORE_PASSWORD", "TRUSTSTORE_PASSWORD", "CONF_DATASOURCEPASSWORD", "MONGO_INITDB_ROOT_PASSWORD"}
)
#: a password in a script of the open-source charts, and in an Enterprise node's node.conf
_IN_SCRIPT = re.compile(r'(?:(?:AUTH|DB|NMS_USER)_PASSWORD|" password)=(\w\S*)')
_IN_CONFIGURATION = re.compile(r'[pP]assword ?: "?(\w[^\s",]*)')

_KEPT = (
    "Key stores and databases can only be read with the passwords with which they were created. Only users who can read "
    "their Secrets or volumes, or who reach a database inside the cluster, can use these passwords. Restrict both with RBAC "
    "and a NetworkPolicy. Nodes that you add get random passwords."
)


def find_exposures(network: Network, organization: Organization, objects: NamespaceObjects) -> Iterator[Problem]:
    """See `Checks.find_exposures`."""
    passwords = list(_list_plain_passwords(objects))
    known = tuple(
        dict.fromkeys(f"{place} has a sample password" for place, password in passwords if password in SAMPLES)
    )
    plain = tuple(
        dict.fromkeys(f"{place} contains a password" for place, password in passwords if password not in SAMPLES)
    )
    data_keys = (objects.find("Secret", GENERATED) or {}).get("data") or {}
    kept = tuple(
        f"{key.removesuffix('.former')} in Secret {GENERATED}" for key in sorted(data_keys) if key.endswith(".former")
    )
    if known:
        yield Problem("it uses the sample passwords of Bevel's charts", code="exposure-known-password", evidence=known)
    elif kept:
        yield Problem(
            "key stores and databases from before the closing keep sample passwords",
            _KEPT,
            code="exposure-known-password",
            evidence=kept,
        )
    if plain:
        yield Problem(
            "its password can be read without access to Secrets", code="exposure-plain-password", evidence=plain
        )
    yield from find_admin_ports(objects, _ENTERPRISE_PORTS if names.is_enterprise(network) else _OPEN_SOURCE_PORTS)
    yield from find_secret_readers(objects)


def _list_plain_passwords(objects: NamespaceObjects) -> Iterator[tuple[str, str]]:
    """Pairs of an object's description and a password in it. A reference to a variable is no password."""
    for workload in objects.workloads:
        pod, place = get_pod_spec(workload), f"workload {get_name(workload)}"
        for container in (*(pod.get("initContainers") or ()), *pod["containers"]):
            for variable in container.get("env") or ():
                if variable["name"] in _VARIABLES and variable.get("value"):
                    yield place, variable["value"]
            for password in _IN_SCRIPT.findall("\n".join(container.get("args") or ())):
                yield place, password
    for config_map in objects.of("ConfigMap"):
        for password in _IN_CONFIGURATION.findall((config_map.get("data") or {}).get("node.conf", "")):
            yield f"ConfigMap {get_name(config_map)}", password
