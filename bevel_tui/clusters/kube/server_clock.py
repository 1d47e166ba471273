"""Compare an API server's clock with this machine's."""

from __future__ import annotations

import time
from email.utils import parsedate_to_datetime
from functools import partial

import aiohttp

from bevel_tui.clusters.kube.caching_client import is_caching
from bevel_tui.clusters.kube.client import ApiError, KubeClient


def read_skew(response: aiohttp.ClientResponse, sent: float) -> float | None:
    """Return how many seconds the server's clock is ahead, based on the Date header, which has one-second resolution.

    The server wrote the header at some time since the request was `sent`. Only what lies outside that period is an offset,
    because a slow network or a busy process can make the period long.
    """
    try:
        server_time = parsedate_to_datetime(response.headers["Date"]).timestamp() + 0.5
    except (KeyError, ValueError, TypeError):
        return None
    return server_time - min(max(server_time, sent), time.time())


async def measure_skew(client: KubeClient) -> float | None:
    """Send a small request and return its `read_skew`, or None if it fails. A caching client sends it only once."""
    if is_caching(client):
        return await client.read_once("skew", partial(_request_skew, client))
    return await _request_skew(client)


async def _request_skew(client: KubeClient) -> float | None:
    sent = time.time()
    try:
        async with await client.open("GET", "/version", timeout=aiohttp.ClientTimeout(total=10)) as response:
            await response.read()
            return read_skew(response, sent)
    except (ApiError, aiohttp.ClientError, OSError):
        return None
