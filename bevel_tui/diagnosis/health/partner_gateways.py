"""Find the other operators' gateways that fail for our nodes.

We cannot read their clusters, so the other clusters are the reference: if our nodes reach one of those, the way out of our
own cluster works, and the gateway that they cannot reach is the suspect.
"""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.health.model import Health
from bevel_tui.reachability.trace.elimination import HERE, ConnectionFault, Observation

#: the sources whose failures are current by themselves. A log or a socket only counts if the nodes are apart.
_TESTS = frozenset({"relay", "probe"})


def list_gateway_faults(health: Health, observations: Sequence[Observation]) -> tuple[ConnectionFault, ...]:
    """Return the failed connections for which another operator's gateway is the suspect."""
    external = {state.cluster for state in health.nodes if state.is_external}
    external -= {state.cluster for state in health.nodes if not state.is_external}
    lasting = [fault for fault in health.faults if _is_lasting(health, fault)]
    failing = {fault.failure.direction for fault in lasting}
    working = {one.direction for one in observations if one.outcome == "ok" and one.source in _TESTS} - failing
    connected = {origin for origin, target in working if origin != target}
    reached = {target for origin, target in working if origin != target}
    faults = (fault for fault in lasting if fault.failure.origin in connected and "gateway" in fault.suspects)
    return tuple(fault for fault in faults if fault.failure.cluster in external - reached)


def _is_lasting(health: Health, fault: ConnectionFault) -> bool:
    failure = fault.failure
    is_current = failure.source in _TESTS or failure.direction in health.cuts
    return is_current and failure.origin != HERE and not fault.is_intermittent
