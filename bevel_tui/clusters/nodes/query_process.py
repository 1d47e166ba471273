"""Send one request to a node's process, in its own protocol.

An open port proves nothing, because the kernel accepts connections even for a hung process. Requests use port forwarding,
which needs no extra pod, write access or gateway, and is not blocked by NetworkPolicies. This tests the process itself,
but not the network path to it.
"""

from __future__ import annotations

import asyncio
import time
from typing import NamedTuple

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.nodes.node_sessions import ForwardedSession
from bevel_tui.platforms.common.node_metrics import Program
from bevel_tui.reachability.protocols.http import http
from bevel_tui.reachability.protocols.streams import ProbeError, Target, connected
from bevel_tui.records.snapshot import ProcessState

#: the statuses that an API server returns when it cannot connect to a kubelet
_NO_KUBELET = frozenset({500, 502, 503, 504})
#: The HTTP/2 preface and an empty SETTINGS frame. A server must reply with its own settings (RFC 9113, 3.4).
_HTTP2_PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes.fromhex("000000040000000000")


class ProcessResponse(NamedTuple):
    """The outcome of a request to a node process.

    `page` is the body of a successful HTTP response, and `seconds` is the response time. If the process is silent,
    `seconds` is how long the cluster took to forward its port.
    """

    state: ProcessState
    detail: str = ""
    page: str = ""
    seconds: float = 0.0
    is_unreachable: bool = False


async def query_process(session: ForwardedSession, program: Program) -> ProcessResponse:
    """Send a request to a node process through a forwarded port.

    The result is ``silent`` only if the port was forwarded successfully and no data arrived in time.
    """
    seconds = session.seconds
    began = _read_clock_without_cpu_time()
    try:
        target = await session.open_port(program.port)
    except ApiError as error:
        return ProcessResponse("unasked", error.message, is_unreachable=error.status in _NO_KUBELET)
    except OSError:
        detail = f"the cluster did not forward a port within {seconds:g} s"
        return ProcessResponse("unasked", detail, is_unreachable=True)
    started = _read_clock_without_cpu_time()
    try:
        page = await _send_request(target, program)
    except (ProbeError, OSError) as error:
        if isinstance(error, TimeoutError) or (isinstance(error, ProbeError) and error.kind == "timeout"):
            detail = f"no response on port {program.port} within {seconds:g} s"
            return ProcessResponse("silent", detail, seconds=started - began)
        # Sandboxed runtimes such as gVisor refuse forwarded connections even when the process is healthy.
        return ProcessResponse("unasked", f"the forwarded port {program.port} was closed")
    return ProcessResponse("answers", page=page, seconds=_read_clock_without_cpu_time() - started)


def _read_clock_without_cpu_time() -> float:
    """Return a clock reading that excludes this thread's CPU time, so that local delays are not blamed on the cluster."""
    return time.monotonic() - time.thread_time()


async def _send_request(target: Target, program: Program) -> str:
    if program.path is not None:
        response = await http(target, None, False, {}, path=program.path, limit=16 << 20)
        return response.text if response.status == 200 else ""
    async with connected(target, {}) as (reader, writer), asyncio.timeout(target.timeout):
        writer.write(_HTTP2_PREFACE)
        if not await reader.read(1):
            raise ConnectionResetError
    return ""
