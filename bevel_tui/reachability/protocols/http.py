"""Send an HTTP request over a verified connection, and recognize error responses that come from the gateway."""

from __future__ import annotations

import contextlib
import json
import ssl
from collections.abc import AsyncIterator
from typing import Any

from bevel_tui.reachability.protocols.certificates import covers_any_host
from bevel_tui.reachability.protocols.http_exchange import Response, exchange
from bevel_tui.reachability.protocols.streams import ProbeError, Streams, Target, connected, secured
from bevel_tui.reachability.protocols.tls import (
    Trust,
    context,
    served_certificate,
    wrong_certificate_error,
)


async def http(
    target: Target, trust: Trust | None, over_tls: bool, phases: dict[str, float], **request: Any
) -> Response:
    port = 443 if over_tls else 80
    if over_tls and trust is not None:
        request["headers"] = {**request.get("headers", {}), **trust.headers}
    async with _open_streams(target, trust, over_tls, phases) as streams:
        return await exchange(streams, target, phases, default_port=port, **request)


@contextlib.asynccontextmanager
async def _open_streams(
    target: Target, trust: Trust | None, over_tls: bool, phases: dict[str, float]
) -> AsyncIterator[Streams]:
    if not over_tls:
        async with connected(target, phases) as streams:
            yield streams
        return
    try:
        async with secured(target, context(trust, ("http/1.1",)), phases, sni=target.host) as streams:
            if trust is not None and trust.names:
                certificate = served_certificate(streams[1])
                if certificate is None or not covers_any_host(certificate, (target.host, *trust.names)):
                    raise ProbeError("wrong-name", f"the certificate is not valid for {target.host}", phases=phases)
            yield streams
    except ssl.SSLCertVerificationError as error:
        raise await wrong_certificate_error(target, error, phases) from error


def quote_response(response: Response, target: Target) -> tuple[str, ...]:
    server = response.headers.get("server")
    lines = [*target.route, f"HTTP {response.status} {response.reason}"]
    lines += [f"server: {server}"] if server else []
    lines += [f"body: {response.first_line}"] if response.first_line else []
    return tuple(lines)


def raise_for_gateway_error(response: Response, target: Target, phases: dict[str, float]) -> None:
    """Raise ProbeError if the response shows that the request never reached the component.

    A 404 comes from a gateway (HAProxy or Envoy) that has no matching route, or from an unrelated server. The exception
    is a 404 with the header that Envoy adds to its backends' responses. A status from 502 to 504 means that the route
    has no working backend.
    """
    if response.status == 404 and "x-envoy-upstream-service-time" not in response.headers:
        body = f": {response.first_line}" if response.first_line else ""
        problem = f"the request for {target.host} returned HTTP 404{body}"
        raise ProbeError("route", problem, evidence=quote_response(response, target), phases=phases)
    if response.status in (502, 503, 504) and not as_json(response):
        problem = (
            f"the gateway has a route for {target.host}, but the component behind it is not responding (HTTP "
            f"{response.status})"
        )
        raise ProbeError("backend", problem, evidence=quote_response(response, target), phases=phases)


def as_json(response: Response) -> dict[str, Any]:
    try:
        parsed = json.loads(response.body)
    except (ValueError, RecursionError):
        return {}
    return parsed if isinstance(parsed, dict) else {}
