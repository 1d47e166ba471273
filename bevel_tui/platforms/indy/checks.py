"""Health checks for Indy networks."""

from __future__ import annotations

from bevel_tui.platforms.common.checks import Checks
from bevel_tui.platforms.common.exposure import find_secret_readers
from bevel_tui.platforms.indy import pool_agreement
from bevel_tui.platforms.indy.inquiry import INQUIRY
from bevel_tui.platforms.indy.names import CLIENTS
from bevel_tui.platforms.indy.probes import probe_pool_member, probe_zmq_greeting, public_key
from bevel_tui.platforms.indy.transaction import prove
from bevel_tui.reachability.ledger_probes import ProtocolProbe
from bevel_tui.reachability.protocols.streams import ProbeResult, Target
from bevel_tui.reachability.protocols.tls import Trust
from bevel_tui.records.steps import Endpoint


async def _probe_greeting(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    return await probe_zmq_greeting(target)


async def _probe_ledger(endpoint: Endpoint, target: Target, trust: Trust | None) -> ProbeResult:
    """Query a node for its ledger status.

    If the node's public key is unavailable, for example because the user cannot read it, only wait for the ZeroMQ
    greeting.
    """
    verkey = None if trust is None else public_key(trust.pem, endpoint.release)
    return await probe_zmq_greeting(target) if verkey is None else await probe_pool_member(target, verkey)


CHECKS = Checks(
    probes={"zmq": ProtocolProbe(_probe_greeting), CLIENTS: ProtocolProbe(_probe_ledger)},
    asked_again=lambda network: frozenset({CLIENTS}),
    compare=(pool_agreement.compare,),
    common=pool_agreement.describe_transactions,
    inquiry=INQUIRY,
    pod_transaction=prove,
    # Indy has no passwords and no admin port, because every write is a signed transaction
    find_exposures=lambda network, organization, objects: find_secret_readers(objects),
)
