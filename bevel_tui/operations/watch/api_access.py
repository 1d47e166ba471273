"""Test access to a cluster's API server.

Failures are mapped to states, so that diagnosis rules do not have to parse messages.
"""

from __future__ import annotations

import time

import aiohttp

from bevel_tui.clusters.kube.api_errors import AccessError
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.kube.server_clock import read_skew
from bevel_tui.clusters.kube.transport import read_document
from bevel_tui.plan.observed.cluster_identities import SYSTEM
from bevel_tui.records.errors import BevelError, Code, describe_exception
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import Access, AccessState
from bevel_tui.system.loop_delays import measure_delays

_STATES: dict[Code, AccessState] = {
    Code.CONTEXT_UNKNOWN: "no-context",
    Code.CLUSTER_UNREACHABLE: "unreachable",
    Code.ACCESS_DENIED: "expired",
}


async def measure_access(client: KubeClient) -> Access:
    """Send a small request to the API server and measure its latency, without this process's own delays.

    Raises ApiError if the server does not respond or rejects the credentials.
    """
    await client.authorize()  # log in first, so that it does not count as latency
    sent = time.time()
    began = time.monotonic()
    try:
        async with measure_delays() as delays:
            response = await client.open("GET", "/version", timeout=aiohttp.ClientTimeout(total=10))
        elapsed = time.monotonic() - began
        latency = elapsed - delays.sum_delays(elapsed)
        async with response:
            await response.read()
            if response.status in {401, 403}:
                raise ApiError(response.status, "Unauthorized", "the API server rejected the credentials")
            document = await read_document(response) if response.status == 200 else {}
            skew = read_skew(response, sent)
    except (aiohttp.ClientError, OSError, TimeoutError) as error:
        raise ApiError(0, "Unreachable", describe_exception(error, "no response within 10 s")) from None
    if response.status >= 500:  # the error may be transient, so try again
        document = await client.version()
    version = str(document.get("gitVersion") or "")
    return Access("ok", "", client.server, version, latency, skew, await _read_identity(client))


async def _read_identity(client: KubeClient) -> str:
    try:
        return KubeObject(await client.get(SYSTEM)).uid
    except ApiError as error:
        if error.status == 401:
            raise
        return ""


def describe_unusable_access(error: BevelError) -> Access:
    """Return the access state for a context that cannot be opened."""
    if isinstance(error, AccessError):
        return Access(error.state, " ".join((error.message, *error.details)))
    return Access(_STATES.get(error.code, "broken"), error.message)
