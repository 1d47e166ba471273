"""Simulates the network endpoints of Fabric's operations service, CAs and peers."""

from __future__ import annotations

import base64

from bevel_tui.records.objects import Pod
from bevel_tui.sandbox.clock import timestamp
from bevel_tui.sandbox.ledgers.fabric.deliver import DELIVER_METHODS
from bevel_tui.sandbox.ledgers.fabric.discovery import DISCOVER, discover
from bevel_tui.sandbox.ledgers.fabric.endorser import PROCESS_PROPOSAL, process_proposal
from bevel_tui.sandbox.ledgers.fabric.gateway import METHODS
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers
from bevel_tui.sandbox.ledgers.fabric.metrics import render_metrics_page
from bevel_tui.sandbox.workloads.shared_state import (
    Component,
    PlatformServices,
    SimulatedHttpResponse,
    World,
    build_json_response,
)

_SOCKET = "/var/run/docker.sock"
#: The failed health check of a peer when the chart sets CORE_VM_ENDPOINT but the machine has no Docker.
_NO_DOCKER = {
    "component": "docker",
    "reason": "failed to connect to Docker daemon: Cannot connect to the Docker daemon at "
    "unix:///host/var/run/docker.sock. Is the docker daemon running?",
}


def _handle_operations_request(
    world: World, component: Component, method: str, path: str, body: bytes
) -> SimulatedHttpResponse:
    if path == "/healthz":
        uses_docker = any(volume.text("hostPath", "path") == _SOCKET for volume in Pod(component.pod).pod_spec.volumes)
        # Assume that Docker is available if any peer has built a chaincode.
        installed = world.ledger(Ledgers).installed.values()
        if uses_docker and not any(package.address is None for packages in installed for package in packages.values()):
            health = {"status": "Service Unavailable", "time": timestamp(), "failed_checks": [_NO_DOCKER]}
            return build_json_response(health, 503)
        return build_json_response({"status": "OK", "time": timestamp()})
    # A CA does not have this endpoint.
    if path == "/logspec" and all(container["name"] != "ca" for container in component.pod["spec"]["containers"]):
        return SimulatedHttpResponse(204, b"") if method == "PUT" else build_json_response({"spec": "info"})
    if path == "/version":
        return build_json_response({"CommitSHA": "simulated", "Version": "simulated"})
    if path == "/metrics":
        text = render_metrics_page(world, component)
        if text is not None:
            return SimulatedHttpResponse(200, text.encode())
    return SimulatedHttpResponse(404, b"404 page not found\n")


def _handle_ca_request(
    world: World, component: Component, method: str, path: str, body: bytes
) -> SimulatedHttpResponse:
    if path not in {"/cainfo", "/api/v1/cainfo"}:
        errors = [{"code": 20, "message": "Authentication failure"}]
        return build_json_response({"result": None, "errors": errors, "messages": [], "success": False}, 401)
    containers = component.pod["spec"].get("containers") or ()
    env = {e["name"]: e.get("value", "") for c in containers for e in c.get("env") or ()}
    result = {
        "CAName": env.get("FABRIC_CA_SERVER_CA_NAME", ""),
        "CAChain": base64.b64encode(component.certificate or b"").decode(),
        "Version": "simulated",
    }
    return build_json_response({"result": result, "errors": [], "messages": [], "success": True})


SERVICES = PlatformServices(
    http={"fabric-operations": _handle_operations_request, "fabric-ca": _handle_ca_request},
    grpc=METHODS | DELIVER_METHODS | {DISCOVER: discover, PROCESS_PROPOSAL: process_proposal},
    pods={"healthz": lambda world, component: '{"status":"OK"}'},
)
