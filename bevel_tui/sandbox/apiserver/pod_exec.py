"""Implements the exec and portforward subresources of pods.

bevel-tui's own pods use exec to read and write volumes as archives; other pods run simulated commands. Each simulated
volume contains a file with unique content, so tests can check whether a volume was restored.

[kubernetes: apimachinery/pkg/util/remotecommand/constants.go; client-go/tools/remotecommand/websocket.go]
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import re
from collections.abc import Sequence

from aiohttp import web

from bevel_tui.clusters.kube import port_forward
from bevel_tui.records.objects import KubeObject, MutableObject, Pod
from bevel_tui.sandbox.apiserver.command_result import CommandResult
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, bad_request
from bevel_tui.sandbox.apiserver.pod_logs import container_of
from bevel_tui.sandbox.apiserver.state import ClusterState
from bevel_tui.sandbox.apiserver.volume_commands import is_volume_command, run_volume_command

#: the protocol versions that report exit codes
_PROTOCOLS = ("v5.channel.k8s.io", "v4.channel.k8s.io")
#: the first byte of a message, which identifies its channel
_STDIN, _STDOUT, _STDERR, _ERROR = range(4)
_CHUNK_SIZE = 32 * 1024


async def pod_exec(cluster: ClusterState, request: web.BaseRequest, pod: MutableObject) -> web.StreamResponse:
    """Handle a pods/exec request.

    Commands that work on a volume are handled by `volume_commands`. The others run in the simulated container.

    Raise ApiRefusal(400) if the container is not running, or ApiRefusal(501) if no simulator is running containers.
    """
    command = request.query.getall("command", [])
    if not is_volume_command(command) and cluster.commands is None:
        raise _build_no_containers_error()
    if not command:
        raise bad_request("you must specify at least 1 command for the container")
    if request.headers.get("Upgrade", "").lower() != "websocket":
        raise bad_request("Upgrade request required")
    container = container_of(pod, request.query.get("container"))
    if not any(status.name == container and "running" in status.part("state") for status in Pod(pod).all_statuses):
        raise bad_request(f"container {container} is not running in pod {pod['metadata']['name']}")
    mount = _find_mount(cluster, pod, container, command)
    socket = web.WebSocketResponse(protocols=_PROTOCOLS, max_msg_size=0)
    if mount is None or not is_volume_command(command):
        if cluster.commands is None:
            raise _build_no_containers_error()
        result = await cluster.commands(pod["metadata"]["namespace"], pod["metadata"]["name"], container, command)
        await socket.prepare(request)
        await _send_result(socket, result)
    else:
        await socket.prepare(request)
        with contextlib.suppress(ConnectionError):  # the client disconnected, so leave the volume unchanged
            await _serve_volume_command(cluster, socket, *mount, command)
    await socket.close()
    return socket


async def _serve_volume_command(
    cluster: ClusterState, socket: web.WebSocketResponse, volume: str, root: str, command: Sequence[str]
) -> None:
    received = bytearray()

    async def read_input(size: int) -> bytes:
        while len(received) < size:
            message = await socket.receive()
            if message.type is not web.WSMsgType.BINARY:
                raise ConnectionResetError
            received.extend(message.data[1:] if message.data[0] == _STDIN else b"")
        data = bytes(received[:size])
        del received[:size]
        return data

    try:
        output = await run_volume_command(cluster.volumes, volume, root, command, read_input)
    except ValueError as error:
        program = "tar" if command[0] == "sh" else command[0]
        await _send_result(socket, CommandResult(1, errors=f"{program}: {error}"))
        return
    # as with a real API server, the status can arrive before the last of the output
    await _send_result(socket, CommandResult(0))
    for start in range(0, len(output), _CHUNK_SIZE):
        await _send(socket, _STDOUT, output[start : start + _CHUNK_SIZE])


async def forward_pod_port(cluster: ClusterState, request: web.BaseRequest, pod: MutableObject) -> web.StreamResponse:
    """Handle pods/portforward for one port, using the kubelet's WebSocket protocol.

    Raise ApiRefusal(501) for kubectl's protocol, which is not supported.
    """
    port = request.query.get("ports", "")
    if cluster.connect_pod is None or not re.fullmatch(r"[0-9]{1,5}", port) or int(port) > 65535:
        message = "portforward is not possible: this cluster is simulated and runs no containers"
        raise ApiRefusal(501, message, reason="NotImplemented")
    socket = web.WebSocketResponse(protocols=port_forward.PROTOCOLS)
    await socket.prepare(request)
    for channel in (port_forward.DATA, port_forward.ERROR):
        await socket.send_bytes(channel + int(port).to_bytes(2, "little"))
    connection = cluster.connect_pod(pod["metadata"]["namespace"], pod["metadata"]["name"], int(port))
    if connection is None:
        await socket.send_bytes(port_forward.ERROR + f"error forwarding port {port}: connection refused".encode())
        await socket.close()
        return socket
    reader, writer = await asyncio.open_connection(sock=connection)
    with contextlib.closing(writer):
        await port_forward.relay(socket, reader, writer)
    return socket


async def _send(socket: web.WebSocketResponse, channel: int, data: bytes) -> None:
    if data:
        await socket.send_bytes(bytes((channel,)) + data)


def _build_no_containers_error() -> ApiRefusal:
    message = "exec is not possible: this cluster is simulated and runs no containers"
    return ApiRefusal(501, message, reason="NotImplemented")


async def _send_result(socket: web.WebSocketResponse, result: CommandResult) -> None:
    await _send(socket, _STDOUT, result.output.encode())
    await _send(socket, _STDERR, result.errors.encode())
    status: dict[str, object] = {"metadata": {}, "status": "Success"}
    code = result.code
    if code:
        status |= {
            "status": "Failure",
            "message": f"command terminated with non-zero exit code: exit code {code}",
            "reason": "NonZeroExitCode",
            "details": {"causes": [{"reason": "ExitCode", "message": str(code)}]},
        }
    await _send(socket, _ERROR, json.dumps(status).encode())


def _find_mount(
    cluster: ClusterState, pod: MutableObject, container: str, command: Sequence[str]
) -> tuple[str, str] | None:
    """Return the name and mount path of the PersistentVolume that a command's arguments refer to, if any."""
    spec = pod["spec"]
    mounts = next((c.get("volumeMounts") or () for c in spec["containers"] if c["name"] == container), ())
    claims = {volume["name"]: volume.get("persistentVolumeClaim") for volume in spec.get("volumes") or ()}
    for mount in mounts:
        claim = claims.get(mount["name"])
        if claim and any(f"{argument}/".startswith(f"{mount['mountPath']}/") for argument in command):
            stored_claim = cluster.store.get("persistentvolumeclaims", pod["metadata"]["namespace"], claim["claimName"])
            return KubeObject(stored_claim).spec.text("volumeName"), mount["mountPath"]
    return None
