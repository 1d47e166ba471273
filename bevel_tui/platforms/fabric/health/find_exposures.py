"""Find security weaknesses in a Fabric organization's Kubernetes objects and routes.

Passwords cannot be tested against the CA, because it only stores hashes and failed logins can lock an identity.
Instead, the registration scripts are inspected to see whether the passwords are derived from the identities' names.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from bevel_tui.platforms.common.exposure import NamespaceObjects, find_docker_sockets, find_secret_readers
from bevel_tui.platforms.fabric.steps.release_builder import FabricView
from bevel_tui.reachability.protocols.http import as_json, http
from bevel_tui.reachability.protocols.streams import ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import KubeObject, KubeService, Workload
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import Endpoint

_KNOWN = "exposure-known-password"
_PLAIN = "exposure-plain-password"
#: [fabric-catools/templates/configmap.yaml]
_SCRIPTS = "crypto-scripts-cm"
_SCRIPT_LOGIN = re.compile(r'CA_ADMIN_USER="(?P<user>[^"]*)"\s+CA_ADMIN_PASS="(?P<password>[^"$]+)"')
#: [fabric-ca-server/templates/statefulset.yaml]
_CA_LOGIN = re.compile(r"fabric-ca-server start -b (?P<user>[^:\s]+):(?P<password>[^$\s]\S*)")
_COUCHDB_PORT = 5984


async def probe_log_level(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    """Check whether an operations service exposes /logspec.

    Anyone who can read the log level there can also change it.
    """
    response = await http(target, None, False, {}, path="/logspec")
    evidence = (*target.route, f"GET /logspec: HTTP {response.status}")
    if response.status == 200 and "spec" in as_json(response):
        summary = "anyone who can reach the gateway can change the node's log level"
        return ProbeResult(summary, evidence, {}, warning=True, code="exposure-admin-route")
    return ProbeResult("the route does not expose /logspec", evidence, {})


def find_exposures(network: Network, organization: Organization, objects: NamespaceObjects) -> Iterator[Problem]:
    """Yield the weaknesses found in an organization's namespace. See `Checks.find_exposures`."""
    passwords = list(dict.fromkeys((*_find_ca_passwords(objects), *_find_database_passwords(objects))))
    for code, summary in (
        (_KNOWN, "its passwords are easy to guess"),
        (_PLAIN, "its passwords are stored outside Secrets"),
    ):
        evidence = tuple(sentence for password_code, sentence in passwords if password_code == code)
        if evidence:
            yield Problem(summary, code=code, evidence=evidence)
    services = [
        f"Service {service.name} exposes port {_COUCHDB_PORT}"
        for service in map(KubeService, objects.of("Service"))
        if any(port.get("targetPort") == _COUCHDB_PORT for port in service.ports)
    ]
    if services:
        yield Problem(
            "any pod in the cluster can reach its CouchDB", code="exposure-admin-port", evidence=tuple(services)
        )
    yield from find_secret_readers(objects)
    if not FabricView(network).builds_chaincode(organization):
        yield from find_docker_sockets(objects)


def _classify_password(user: str, password: str, owner: str, place: str) -> tuple[str, str]:
    """Return the finding code and the evidence for a password that is stored outside a Secret."""
    if password in (f"{user}pw", "adminpw", "password"):
        return _KNOWN, f"{place}: {owner} uses Bevel's sample password"
    return _PLAIN, f"{place} contains the password of {owner}"


def _find_ca_passwords(objects: NamespaceObjects) -> Iterator[tuple[str, str]]:
    scripts = "\n".join(KubeObject(objects.find("ConfigMap", _SCRIPTS)).data.values())
    script_login = _SCRIPT_LOGIN.search(scripts)
    if script_login or "}-pw" in scripts:
        yield (
            _KNOWN,
            f"ConfigMap {_SCRIPTS}: the passwords of the organization's administrator, nodes and users are derived from their names",
        )
    logins = {f"ConfigMap {_SCRIPTS}": script_login}
    for workload in map(Workload, objects.workloads):
        arguments = [text for container in workload.pod_spec.containers for text in container.texts("args")]
        logins[workload.name] = _CA_LOGIN.search("\n".join(arguments))
    for place, login in logins.items():
        if login:
            yield _classify_password(login["user"], login["password"], "the CA's administrator", place)


def _find_database_passwords(objects: NamespaceObjects) -> Iterator[tuple[str, str]]:
    for workload in map(Workload, objects.workloads):
        for container in workload.pod_spec.containers:
            variables = {variable.text("name"): variable.text("value") for variable in container.env}
            password = variables.get("COUCHDB_PASSWORD")
            if password:
                yield _classify_password(variables.get("COUCHDB_USER", ""), password, "CouchDB", workload.name)
    for config_map in map(KubeObject, objects.of("ConfigMap")):
        settings = config_map.data.get("config.yaml", "")
        initial_password = re.search(r"^default_user_password_initial: *(\S+)", settings, re.MULTILINE)
        if initial_password:
            yield _classify_password("admin", initial_password[1], "the console", f"ConfigMap {config_map.name}")
