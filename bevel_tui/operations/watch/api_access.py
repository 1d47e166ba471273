"""Test of the access to a cluster's API. Failures become states that rules can distinguish without parsing messages."""

from __future__ import annotations

import time
from email.utils import parsedate_to_datetime
from typing import TYPE_CHECKING

from bevel_tui.clusters.kube.api_errors import AccessError
from bevel_tui.clusters.kube.client import ApiError, KubeClient
from bevel_tui.clusters.kube.transport import read_document
from bevel_tui.plan.running.cluster_identities import SYSTEM
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import Access, AccessState

if TYPE_CHECKING:
    import aiohttp

_STATES: dict[Code, AccessState] = {
    Code.CONTEXT_UNKNOWN: "no-context",
    Code.CLUSTER_UNREACHABLE: "unreachable",
    Code.ACCESS_DENIED: "expired",
}


async def measure_access(client: KubeClient) -> Access:
    """Send one small request and measure its time. Raises ApiError if the server does not respond or refuses."""
    import aiohttp

    await client.authorize()  # a login is no latency
    began = time.monotonic()
    try:
        async with await client.open("GET", "/version", timeout=aiohttp.ClientTimeout(total=10)) as response:
            latency = time.monotonic() - began
            await response.read()
            if response.status in {401, 403}:
                raise ApiError(response.status, "Unauthorized", "the API server rejected the credentials")
            document = await read_document(response) if response.status == 200 else {}
            skew = _measure_skew(response)
    except (aiohttp.ClientError, OSError, TimeoutError) as error:
        raise ApiError(0, "Unreachable", str(error) or "no response within 10 s") from None
    if response.status >= 500:  # it may pass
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


def _measure_skew(response: aiohttp.ClientResponse) -> float | None:
    """Return the seconds by which the server's clock is ahead, from the Date header (whole seconds)."""
    try:
        return parsedate_to_datetime(response.headers["Date"]).timestamp() + 0.5 - time.time()
    except (KeyError, ValueError, TypeError):
        return None


def describe_unusable_access(error: BevelError) -> Access:
    """Return the access state for a context that cannot be opened."""
    if isinstance(error, AccessError):
        return Access(error.state, " ".join((error.message, *error.details)))
    return Access(_STATES.get(error.code, "broken"), error.message)
