"""The answers of a simulated doorman (or identity manager) and network map.

A zone contains the registered identities, the notaries and the published nodes. The doorman and the network map of a
namespace share a zone, which lasts as long as the sandbox. The answers have the paths of Corda's protocol, with plain
text instead of signed data.
"""

from __future__ import annotations

import hashlib
import json
import re
import time
from collections.abc import Iterable
from dataclasses import dataclass, field
from string import Template

from bevel_tui.sandbox.workloads.pod_requirements import environment, script_of
from bevel_tui.sandbox.workloads.shared_state import Component, HttpAnswer, PlatformServices, World, answer_json

#: the first bytes of a Java key store; the sandbox adds readable text
MAGIC = b"\xfe\xed\xfe\xed\x00\x00\x00\x02"
_BINARY = "application/octet-stream"
_CERTIFICATE = re.compile(rb"-----BEGIN CERTIFICATE-----.+?-----END CERTIFICATE-----\n?", re.DOTALL)
#: seconds between a node's requests for the network map
CACHE_SECONDS = 60.0
#: mounted files with the network's root certificate, open source and Enterprise
_ROOTS = ("/certs/rootcakeystore", "/certs/network-root-truststore.jks")


@dataclass(slots=True)
class CompatibilityZone:
    """One network. `identities`: legal name -> certificate; `nodes`: legal name -> published addresses."""

    identities: dict[str, str] = field(default_factory=dict)
    notaries: set[str] = field(default_factory=set)
    nodes: dict[str, tuple[str, ...]] = field(default_factory=dict)
    #: when each node last published itself, in milliseconds since the epoch
    published: dict[str, int] = field(default_factory=dict)
    #: root certificate and legal name -> the node that first registered with it; with Enterprise also its key
    registered: dict[tuple[bytes, str], str] = field(default_factory=dict)
    #: root certificate and legal name -> the digest of the key with which a node was first published
    keys: dict[tuple[bytes, str], str] = field(default_factory=dict)
    #: the notaries in the parameters that a node read at its start, by cluster, namespace, pod and container
    started: dict[tuple[str, str, str, str], frozenset[str]] = field(default_factory=dict)


@dataclass(slots=True)
class Zones:
    """All Corda networks of the sandbox, by the cluster and namespace of their services."""

    all: dict[tuple[str, str], CompatibilityZone] = field(default_factory=dict)
    #: further seconds until an open-source node listens; a real one needs minutes on a busy machine
    start_seconds: float = 0.0

    def of(self, cluster: str, namespace: str) -> CompatibilityZone:
        """The zone of the services in this namespace."""
        return self.all.setdefault((cluster, namespace), CompatibilityZone())


def key_store(*certificates: bytes, name: str = "") -> bytes:
    """The content of a simulated Java key store: real certificates without private keys."""
    return MAGIC + hashlib.sha256(name.encode() + b"".join(certificates)).digest() + b"".join(certificates)


def root_in(store: bytes) -> bytes | None:
    """The first certificate (PEM) in a simulated key store, or None."""
    match = _CERTIFICATE.search(store) if store.startswith(MAGIC) else None
    return match.group(0) if match else None


def answer(world: World, component: Component, method: str, path: str, body: bytes) -> HttpAnswer:
    """The answer of a doorman or network map to a request."""
    zone = world.ledger(Zones).of(component.site.name, component.pod["metadata"]["namespace"])
    if component.serves.protocol == "doorman":
        return _answer_doorman(world, component, zone, method, path, body)
    # The open-source network map lists the notaries without a login.
    if path == "/admin/api/notaries" and _ROOTS[0] in world.read_mounts(component.pod):
        return answer_json(sorted(zone.notaries))
    return _answer_network_map(world, component, zone, method, path, body)


def _read_root_certificate(world: World, component: Component) -> bytes:
    files = world.read_mounts(component.pod)
    return next((root for name in _ROOTS if (root := root_in(files.get(name, b"")))), b"")


def _answer_doorman(
    world: World, component: Component, zone: CompatibilityZone, method: str, path: str, body: bytes
) -> HttpAnswer:
    if path in {"/", "/status"}:
        return HttpAnswer(200, b"simulated doorman\n")
    if path != "/certificate":
        return HttpAnswer(404, b"Not Found\n")
    if method != "POST":
        return HttpAnswer(405, b"Method Not Allowed\n")
    request = json.loads(body)
    name = str(request["legalName"])
    node = str(request["node"])
    root = _read_root_certificate(world, component)
    if zone.registered.setdefault((root, name), node) != node:
        return HttpAnswer(400, f"The legal name {name} is taken".encode())
    zone.identities[name] = node
    return HttpAnswer(200, root)


def _answer_network_map(
    world: World, component: Component, zone: CompatibilityZone, method: str, path: str, body: bytes
) -> HttpAnswer:
    match method, path:
        case "GET", "/network-map/truststore":
            return HttpAnswer(200, key_store(_read_root_certificate(world, component)), _BINARY)
        case "GET", "/network-map":
            hashes = [hashlib.sha256(name.encode()).digest() for name in ("", *sorted(zone.nodes))]
            return HttpAnswer(200, b"corda\1" + b"".join(b"\xa0\x20" + each for each in hashes), _BINARY)
        case "GET", _ if path.startswith(("/network-map/node-info/", "/network-map/network-parameters/")):
            return _answer_document(zone, *path.split("/")[2:])
        case "POST", "/network-map/publish":
            published = json.loads(body)
            if published["legalName"] not in zone.identities:
                return HttpAnswer(400, b"Node certificate is no longer valid")
            # [cordite network-map-service: NetworkMapServiceProcessor.addNode]
            identity = _read_root_certificate(world, component), published["legalName"]
            if zone.keys.setdefault(identity, published["key"]) != published["key"]:
                return HttpAnswer(500, f"{identity[1]} is already registered with another public key".encode())
            zone.nodes[published["legalName"]] = tuple(published["addresses"])
            zone.published[published["legalName"]] = int(time.time() * 1000)
            return HttpAnswer(200)
        case "POST", "/admin/api/login":
            return _answer_login(component, body)
        case "POST", ("/admin/api/notaries/validating" | "/admin/api/notaries/nonValidating"):
            request = json.loads(body)
            if request["token"] != _make_token(component):
                return HttpAnswer(401, b"Unauthorized")
            zone.notaries.add(request["legalName"])
            component.site.background_tasks.start(_end_outdated_nodes(world, zone))
            return HttpAnswer(200, b"OK")
    return HttpAnswer(404, b"Not Found\n")


async def _end_outdated_nodes(world: World, zone: CompatibilityZone) -> None:
    """Nodes ask for the network map once a minute (`NETWORKMAP_CACHE_TIMEOUT`). One that started with other parameters
    ends with an error, and its next start reads the new ones [corda: NetworkMapUpdater, exitOnParametersMismatch]."""
    await world.clock.sleep(CACHE_SECONDS)
    for place, notaries in list(zone.started.items()):
        if notaries == zone.notaries:
            continue
        del zone.started[place]
        running_container = world.find_container(*place)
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


def _answer_document(zone: CompatibilityZone, kind: str, name_hash: str) -> HttpAnswer:
    """The map's document about a node, or the network's parameters, whose hash is that of an empty name here."""
    node_name = next(
        (name for name in ("", *zone.nodes) if hashlib.sha256(name.encode()).hexdigest().upper() == name_hash), None
    )
    if node_name is None or (node_name == "") != (kind == "network-parameters"):
        return HttpAnswer(404, b"Not Found\n")
    document_parts = [node_name, *zone.nodes[node_name]] if node_name else ["notaries", *sorted(zone.notaries)]
    # the serial number, as AMQP writes a long
    serial = b"\0\x81" + zone.published[node_name].to_bytes(8, "big") if node_name in zone.published else b""
    return HttpAnswer(200, "\0".join(document_parts).encode() + serial, _BINARY)


def _read_password(component: Component) -> str:
    match = re.search(r"^\s*export NETWORKMAP_AUTH_PASSWORD=(\S*)", script_of(component.pod), re.MULTILINE)
    variables = environment(component.site.view, component.pod, component.pod["spec"]["containers"][0])
    return Template(match.group(1)).safe_substitute(variables) if match else "admin"


def _make_token(component: Component) -> str:
    return hashlib.sha256(f"{component.pod['metadata']['namespace']}/{_read_password(component)}".encode()).hexdigest()


def _answer_login(component: Component, body: bytes) -> HttpAnswer:
    request = json.loads(body)
    if (request.get("user"), request.get("password")) != ("sa", _read_password(component)):
        return HttpAnswer(401, b"Unauthorized")
    return HttpAnswer(200, _make_token(component).encode())


SERVICES = PlatformServices(
    http={"doorman": answer, "network-map": answer}, pods={"http": lambda world, component: "200"}
)
