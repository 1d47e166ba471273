"""Implements the exec and portforward subresources of pods.

bevel-tui's own pods use exec to read and write volumes as archives; other pods run simulated commands. Each simulated
volume contains a file with unique content, so tests can check whether a volume was restored. The script that
bevel-tui wraps around its commands is simulated here, and so are the faults in `ClusterState.stream_fault`.

[kubernetes: apimachinery/pkg/util/remotecommand/constants.go; client-go/tools/remotecommand/websocket.go]
"""

from __future__ import annotations

import asyncio
import contextlib
import hashlib
import json
import re
from collections.abc import Sequence

from aiohttp import web

from bevel_tui.clusters.kube import port_forward
from bevel_tui.clusters.kube.exec_streams import SCRIPT_NAME
from bevel_tui.records.objects import KubeObject, MutableObject, Pod
from bevel_tui.sandbox.apiserver.command_result import CommandResult
from bevel_tui.sandbox.apiserver.errors import ApiRefusal, bad_request
from bevel_tui.sandbox.apiserver.pod_logs import container_of
from bevel_tui.sandbox.apiserver.state import ClusterState, StreamFault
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
    direction, command = _unwrap(request.query.getall("command", []))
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
    result = None
    if mount is None or not is_volume_command(command):
        if cluster.commands is None:
            raise _build_no_containers_error()
        result = await cluster.commands(pod["metadata"]["namespace"], pod["metadata"]["name"], container, command)
    await socket.prepare(request)
    connection = _ExecConnection(socket, direction, cluster.stream_fault(command))
    with contextlib.suppress(ConnectionError):  # the client disconnected, so leave the volume unchanged
        if result is not None:
            await connection.send_result(result, result.output.encode())
        elif mount is not None:
            await _serve_volume_command(cluster, connection, *mount, command)
    await socket.close()
    return socket


def _unwrap(arguments: Sequence[str]) -> tuple[str, Sequence[str]]:
    """Return the direction that bevel-tui's script checks, or "" if the script is not used, and the command."""
    match arguments:
        case ["sh", "-c", _, name, direction, *command] if name == SCRIPT_NAME:
            return direction, command
    return "", arguments


class _ExecConnection:
    """The streams of one command."""

    def __init__(self, socket: web.WebSocketResponse, direction: str, fault: StreamFault | None) -> None:
        self._socket = socket
        self._direction = direction
        self._fault = fault
        self._unread = bytearray()
        self._input = b""
        self._is_input_cut = False

    async def receive_input(self) -> bytes:
        """Read chunks that each follow a line with their size, up to an empty one. Raise ConnectionError."""
        chunks = []
        while self._direction == "input" and (size := await self._read_size()):
            chunks.append(await self._read(size))
        self._input = b"".join(chunks)
        if self._fault and self._input:
            self._input = self._input[: len(self._input) // 2]
            self._is_input_cut = True
        return self._input

    async def _read_size(self) -> int:
        line = b""
        while not line.endswith(b"\n"):
            line += await self._read(1)
        return int(line)

    async def _read(self, size: int) -> bytes:
        while len(self._unread) < size:
            message = await self._socket.receive()
            if message.type is not web.WSMsgType.BINARY:
                raise ConnectionResetError
            self._unread.extend(message.data[1:] if message.data[0] == _STDIN else b"")
        data = bytes(self._unread[:size])
        del self._unread[:size]
        return data

    async def send_result(self, result: CommandResult, output: bytes = b"") -> None:
        """Send the output, the errors and the status, or as much of them as the fault lets through."""
        errors = result.errors
        code = result.code
        if self._direction:
            digest = hashlib.sha256(self._input if self._direction == "input" else output).hexdigest()
            errors += f"[receipt {'cut ' if self._is_input_cut else ''}{'failed ' if code else ''}{digest}  -]"
            code = 0
        if self._fault:
            output = output[: len(output) // 2]
        for start in range(0, len(output), _CHUNK_SIZE):
            await _send(self._socket, _STDOUT, output[start : start + _CHUNK_SIZE])
        if self._fault == "stall":
            async for _ in self._socket:
                pass
        elif self._fault != "break":
            await _send(self._socket, _STDERR, errors.encode())
            await _send_status(self._socket, code)
        elif self._socket.ws_protocol == _PROTOCOLS[0]:
            await _send_status(self._socket, 0)


async def _serve_volume_command(
    cluster: ClusterState, connection: _ExecConnection, volume: str, root: str, command: Sequence[str]
) -> None:
    data = await connection.receive_input()
    try:
        output = run_volume_command(cluster.volumes, volume, root, command, data)
    except ValueError as error:
        program = "tar" if command[0] == "sh" else command[0]
        await connection.send_result(CommandResult(1, errors=f"{program}: {error}"))
    else:
        await connection.send_result(CommandResult(0), output)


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


async def _send_status(socket: web.WebSocketResponse, code: int) -> None:
    status: dict[str, object] = {"metadata": {}, "status": "Success"}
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
