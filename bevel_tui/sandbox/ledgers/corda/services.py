"""Simulates the HTTP APIs of the doorman (or identity manager) and the network map.

A zone holds the registered identities, the notaries and the published nodes. The doorman and network map in a namespace
share one zone, which exists for the lifetime of the sandbox. The endpoints use the paths of Corda's protocol, but
return plain text instead of signed data.
"""

from __future__ import annotations

import hashlib
import json
import re
import time
from collections.abc import Iterable
from dataclasses import dataclass, field
from string import Template

from bevel_tui.sandbox.workloads.pod_requirements import environment, get_pod_script
from bevel_tui.sandbox.workloads.shared_state import (
    Component,
    PlatformServices,
    SimulatedHttpResponse,
    World,
    build_json_response,
)

#: The header of a Java keystore. The sandbox appends readable text to it.
MAGIC = b"\xfe\xed\xfe\xed\x00\x00\x00\x02"
_BINARY = "application/octet-stream"
_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----\n?", re.DOTALL)
#: How often a node polls the network map, in seconds.
CACHE_SECONDS = 60.0
#: Where the network's root certificate is mounted in open-source Corda and in Corda Enterprise.
_ROOTS = ("/certs/rootcakeystore", "/certs/network-root-truststore.jks")


@dataclass(slots=True)
class CompatibilityZone:
    """The state of one Corda network.

    `identities` maps each legal name to the node that is registered under it, and `nodes` maps it to the published
    addresses.
    """

    identities: dict[str, str] = field(default_factory=dict)
    notaries: set[str] = field(default_factory=set)
    nodes: dict[str, tuple[str, ...]] = field(default_factory=dict)
    #: When each node last published itself, in milliseconds since the epoch.
    published: dict[str, int] = field(default_factory=dict)
    #: Maps a root certificate and legal name to the first node that registered it (and its key, in Enterprise).
    registered: dict[tuple[bytes, str], str] = field(default_factory=dict)
    #: Maps a root certificate and legal name to the digest of the key that the node first published.
    keys: dict[tuple[bytes, str], str] = field(default_factory=dict)
    #: The notaries in the network parameters that each node read at startup, by cluster, namespace, pod and container.
    started: dict[tuple[str, str, str, str], frozenset[str]] = field(default_factory=dict)


@dataclass(slots=True)
class Zones:
    """All Corda networks in the sandbox, keyed by the cluster and namespace of their network services."""

    all: dict[tuple[str, str], CompatibilityZone] = field(default_factory=dict)

    def of(self, cluster: str, namespace: str) -> CompatibilityZone:
        """Return the zone of the network services in a namespace, creating it if necessary."""
        return self.all.setdefault((cluster, namespace), CompatibilityZone())


def key_store(*certificates: bytes, name: str = "") -> bytes:
    """Return a simulated Java keystore that contains real certificates but no private keys."""
    return MAGIC + hashlib.sha256(name.encode() + b"".join(certificates)).digest() + b"".join(certificates)


def find_root_certificate(store: bytes) -> bytes | None:
    """Return the first PEM certificate in a simulated keystore, or None if there is none."""
    match = _CERTIFICATE.search(store) if store.startswith(MAGIC) else None
    return match.group(0) if match else None


def answer(world: World, component: Component, method: str, path: str, body: bytes) -> SimulatedHttpResponse:
    """Handle an HTTP request to a doorman or network map."""
    zone = world.ledger(Zones).of(component.site.name, component.pod["metadata"]["namespace"])
    if component.serves.protocol == "doorman":
        return _handle_doorman_request(world, component, zone, method, path, body)
    # The open-source network map lists the notaries without a login.
    if path == "/admin/api/notaries" and _ROOTS[0] in world.read_mounts(component.pod):
        return build_json_response(sorted(zone.notaries))
    return _handle_network_map_request(world, component, zone, method, path, body)


def _read_root_certificate(world: World, component: Component) -> bytes:
    files = world.read_mounts(component.pod)
    for name in _ROOTS:
        root = find_root_certificate(files.get(name, b""))
        if root:
            return root
    return b""


def _handle_doorman_request(
    world: World, component: Component, zone: CompatibilityZone, method: str, path: str, body: bytes
) -> SimulatedHttpResponse:
    if path in {"/", "/status"}:
        return SimulatedHttpResponse(200, b"simulated doorman\n")
    if path != "/certificate":
        return SimulatedHttpResponse(404, b"Not Found\n")
    if method != "POST":
        return SimulatedHttpResponse(405, b"Method Not Allowed\n")
    request = json.loads(body)
    name = str(request["legalName"])
    node = str(request["node"])
    root = _read_root_certificate(world, component)
    if zone.registered.setdefault((root, name), node) != node:
        return SimulatedHttpResponse(400, f"The legal name {name} is taken".encode())
    zone.identities[name] = node
    return SimulatedHttpResponse(200, root)


def _handle_network_map_request(
    world: World, component: Component, zone: CompatibilityZone, method: str, path: str, body: bytes
) -> SimulatedHttpResponse:
    match method, path:
        case "GET", "/network-map/truststore":
            return SimulatedHttpResponse(200, key_store(_read_root_certificate(world, component)), _BINARY)
        case "GET", "/network-map":
            hashes = [hashlib.sha256(name.encode()).digest() for name in ("", *sorted(zone.nodes))]
            return SimulatedHttpResponse(200, b"corda\1" + b"".join(b"\xa0\x20" + each for each in hashes), _BINARY)
        case "GET", _ if path.startswith(("/network-map/node-info/", "/network-map/network-parameters/")):
            return _serve_document(zone, *path.split("/")[2:])
        case "POST", "/network-map/publish":
            published = json.loads(body)
            if published["legalName"] not in zone.identities:
                return SimulatedHttpResponse(400, b"Node certificate is no longer valid")
            # [cordite network-map-service: NetworkMapServiceProcessor.addNode]
            identity = _read_root_certificate(world, component), published["legalName"]
            if zone.keys.setdefault(identity, published["key"]) != published["key"]:
                return SimulatedHttpResponse(
                    500, f"{identity[1]} is already registered with another public key".encode()
                )
            zone.nodes[published["legalName"]] = tuple(published["addresses"])
            zone.published[published["legalName"]] = int(time.time() * 1000)
            return SimulatedHttpResponse(200)
        case "POST", "/admin/api/login":
            return _handle_login(component, body)
        case "POST", ("/admin/api/notaries/validating" | "/admin/api/notaries/nonValidating"):
            request = json.loads(body)
            if request["token"] != _make_token(component):
                return SimulatedHttpResponse(401, b"Unauthorized")
            zone.notaries.add(request["legalName"])
            component.site.background_tasks.start(_terminate_outdated_nodes(world, zone))
            return SimulatedHttpResponse(200, b"OK")
    return SimulatedHttpResponse(404, b"Not Found\n")


async def _terminate_outdated_nodes(world: World, zone: CompatibilityZone) -> None:
    """Terminate the nodes that started with outdated network parameters, after their next poll of the network map.

    Nodes poll once a minute (`NETWORKMAP_CACHE_TIMEOUT`). On a mismatch, a node exits with an error and reads the new
    parameters when it restarts [corda: NetworkMapUpdater, exitOnParametersMismatch].
    """
    await world.clock.sleep(CACHE_SECONDS)
    for container_key, notaries in list(zone.started.items()):
        if notaries == zone.notaries:
            continue
        del zone.started[container_key]
        running_container = world.find_container(*container_key)
        if running_container:
            running_container.end(
                1,
                f"Node is using network parameters with hash {_hash_parameters(notaries)} but the network map is advertising "
                f"{_hash_parameters(zone.notaries)}.",
                "To resolve this mismatch, and move to the current parameters, delete the network-parameters file "
                "from the node's directory and restart.",
                "The node will shutdown now.",
            )


def _hash_parameters(notaries: Iterable[str]) -> str:
    return hashlib.sha256("\0".join(sorted(notaries)).encode()).hexdigest().upper()


def _serve_document(zone: CompatibilityZone, kind: str, name_hash: str) -> SimulatedHttpResponse:
    """Respond with a node's nodeInfo or with the network parameters.

    `name_hash` is the SHA-256 hash of the node's name. For the network parameters, the sandbox uses the hash of the
    empty string.
    """
    node_name = next(
        (name for name in ("", *zone.nodes) if hashlib.sha256(name.encode()).hexdigest().upper() == name_hash), None
    )
    if node_name is None or (node_name == "") != (kind == "network-parameters"):
        return SimulatedHttpResponse(404, b"Not Found\n")
    document_parts = [node_name, *zone.nodes[node_name]] if node_name else ["notaries", *sorted(zone.notaries)]
    # The serial number is encoded as an AMQP long.
    serial = b"\0\x81" + zone.published[node_name].to_bytes(8, "big") if node_name in zone.published else b""
    return SimulatedHttpResponse(200, "\0".join(document_parts).encode() + serial, _BINARY)


def _read_password(component: Component) -> str:
    match = re.search(r"^\s*export NETWORKMAP_AUTH_PASSWORD=(\S*)", get_pod_script(component.pod), re.MULTILINE)
    variables = environment(component.site.view, component.pod, component.pod["spec"]["containers"][0])
    return Template(match.group(1)).safe_substitute(variables) if match else "admin"


def _make_token(component: Component) -> str:
    return hashlib.sha256(f"{component.pod['metadata']['namespace']}/{_read_password(component)}".encode()).hexdigest()


def _handle_login(component: Component, body: bytes) -> SimulatedHttpResponse:
    request = json.loads(body)
    if (request.get("user"), request.get("password")) != ("sa", _read_password(component)):
        return SimulatedHttpResponse(401, b"Unauthorized")
    return SimulatedHttpResponse(200, _make_token(component).encode())


SERVICES = PlatformServices(
    http={"doorman": answer, "network-map": answer}, pods={"http": lambda world, component: "200"}
)
