"""Find security exposures in the objects of a Corda or Corda Enterprise organization (no I/O).

Corda Enterprise's network manager (CENM) always uses the passwords from Bevel's charts. They are only reported if a
route exposes a port where they can be used to log in.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.platforms.common.admin_ports import find_admin_ports
from bevel_tui.platforms.common.exposure import NamespaceObjects, find_secret_readers
from bevel_tui.platforms.corda.names import is_enterprise
from bevel_tui.platforms.corda.passwords import GENERATED, SAMPLES
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import KubeObject, Workload
from bevel_tui.records.problem import Problem

_NODE_PORTS = {10003: "a node's RPC API", 10005: "a node's admin RPC API", 2222: "a node's shell"}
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
#: these match a password in a script of the open-source charts and in an Enterprise node's node.conf
_IN_SCRIPT = re.compile(r'(?:(?:AUTH|DB|NMS_USER)_PASSWORD|" password)=(\w\S*)')
_IN_CONFIGURATION = re.compile(r'[pP]assword ?: "?(\w[^\s",]*)')

_RETAINED_PASSWORDS_REMEDY = (
    "Keystores and databases can only be opened with their original passwords. To use these passwords, someone needs "
    "read access to the Secrets or volumes, or network access to a database inside the cluster. Restrict both with RBAC "
    "and a NetworkPolicy. New nodes get random passwords."
)


def find_exposures(network: Network, organization: Organization, objects: NamespaceObjects) -> Iterator[Problem]:
    """Yield problems for insecure passwords, exposed admin ports and pods that can read Secrets."""
    yield from _check_passwords(objects)
    yield from find_admin_ports(objects, _ENTERPRISE_PORTS if is_enterprise(network) else _OPEN_SOURCE_PORTS)
    yield from find_secret_readers(objects)


def _check_passwords(objects: NamespaceObjects) -> Iterator[Problem]:
    places = dict.fromkeys((place, password in SAMPLES) for place, password in _list_plain_passwords(objects))
    known = tuple(f"{place} has a sample password" for place, is_sample in places if is_sample)
    plain = tuple(f"{place} contains a password" for place, is_sample in places if not is_sample)
    if known:
        yield Problem("it uses the sample passwords of Bevel's charts", code="exposure-known-password", evidence=known)
    elif retained := _list_retained_passwords(objects):
        yield Problem(
            "keystores and databases from when it was open still use sample passwords",
            _RETAINED_PASSWORDS_REMEDY,
            code="exposure-known-password",
            evidence=retained,
        )
    if plain:
        yield Problem(
            "its password can be read without access to Secrets", code="exposure-plain-password", evidence=plain
        )


def _list_retained_passwords(objects: NamespaceObjects) -> tuple[str, ...]:
    keys = sorted(KubeObject(objects.find("Secret", GENERATED)).data)
    return tuple(f"{key.removesuffix('.former')} in Secret {GENERATED}" for key in keys if key.endswith(".former"))


def _list_plain_passwords(objects: NamespaceObjects) -> Iterator[tuple[str, str]]:
    """Yield (object description, password) for each plaintext password, ignoring references to variables."""
    for workload in map(Workload, objects.workloads):
        place = f"workload {workload.name}"
        for container in workload.pod_spec.all_containers:
            for variable in container.env:
                if variable.text("name") in _VARIABLES and variable.flag("value"):
                    yield place, variable.text("value")
            for password in _IN_SCRIPT.findall("\n".join(container.texts("args"))):
                yield place, password
    for config_map in map(KubeObject, objects.of("ConfigMap")):
        for password in _IN_CONFIGURATION.findall(config_map.text("data", "node.conf")):
            yield f"ConfigMap {config_map.name}", password
