"""The HTTP probe for a Tessera transaction manager."""

from __future__ import annotations

import ssl

from bevel_tui.reachability.protocols.http import http, quote_response, raise_for_gateway_error
from bevel_tui.reachability.protocols.streams import ProbeError, ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust


async def tessera(target: Target, trust: Trust | None, *, over_tls: bool) -> ProbeResult:
    """Probe a transaction manager's peer port with GET /upcheck, which should return "I'm up!".

    With strict TLS, Tessera requires a client certificate that only its peers have. A "certificate required" error then
    counts as healthy.
    """
    phases: dict[str, float] = {}
    try:
        response = await http(target, trust, over_tls, phases, path="/upcheck")
    except ProbeError as error:
        if isinstance(error.__cause__, ssl.SSLError) and "CERTIFICATE_REQUIRED" in str(error.__cause__.reason):
            evidence = (*target.route, "TLS alert: certificate required")
            return ProbeResult("the transaction manager responds to peers that present a certificate", evidence, phases)
        raise
    raise_for_gateway_error(response, target, phases)
    if response.status != 200 or "up" not in response.text.lower():
        message = f"the response at /upcheck is not from Tessera: HTTP {response.status}"
        raise ProbeError("answer", message, evidence=quote_response(response, target), phases=phases)
    return ProbeResult(
        "the transaction manager is running", (*target.route, f"/upcheck: {response.first_line}"), phases
    )
