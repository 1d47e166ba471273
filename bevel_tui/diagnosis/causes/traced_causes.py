"""Use the traces of failed checks in the search for root causes.

A trace locates a fault, while the cluster's objects may still explain it. A finding about a hop that has passed cannot.
"""

from __future__ import annotations

from bevel_tui.reachability.trace.elimination import HERE, is_before_address
from bevel_tui.records.findings import FindingDraft
from bevel_tui.records.trace import LOST, UNCONNECTED, PathTrace

_IN_FRONT = ("address", "node-port")


def is_ruled_out_by_trace(candidate: FindingDraft, finding: FindingDraft) -> bool:
    """Return whether the trace of `finding` shows that `candidate` is not its cause."""
    trace = finding.trace
    if trace is None or not trace.cause or trace.stops_at == "pod":
        return False
    if candidate.trace is not None and candidate.trace.cause:
        return candidate.trace.stops_at != trace.stops_at
    if trace.origin == HERE and is_before_address(trace.suspects) and not trace.facts.source_ranges:
        return candidate.kind != "NetworkPolicy"
    is_at_node = candidate.namespace == trace.facts.service.partition("/")[0] or candidate.kind == "Ledger"
    is_at_gateway = candidate.namespace == trace.facts.gateway.partition("/")[0]
    gateway = trace.get_hop("gateway")
    if gateway.status == "passed":
        return is_at_node or (is_at_gateway and candidate.facts.is_from_ready_pod)
    if trace.get_hop("pod").status != "passed":
        return False
    is_hint = candidate.facts.is_from_ready_pod or candidate.facts.is_guess
    is_gateway_serving = all(one.is_serving is not False for one in gateway.attempts)
    return is_hint and (is_at_node or (is_gateway_serving and trace.outcome != "route"))


def has_same_stop(first: FindingDraft, second: FindingDraft) -> bool:
    """Return whether the traces of two findings end at the same fault."""
    return _locate_stop(first) is not None and _locate_stop(first) == _locate_stop(second)


def rank_traced(finding: FindingDraft) -> tuple[bool, bool]:
    """Sort first the findings with a response, which shows more than a lost request, and the hosts that were traced."""
    trace = finding.trace
    return (True, True) if trace is None else (trace.outcome in LOST, trace.host != finding.name)


def _locate_stop(finding: FindingDraft) -> tuple[object, ...] | None:
    trace = finding.trace
    if trace is None or not trace.cause:
        return None
    if trace.origin == HERE and is_before_address(trace.suspects):
        return (HERE,)
    place = (finding.cluster, trace.origin, trace.stops_at)
    if trace.stops_at in _IN_FRONT:
        return place
    if any(one.is_serving is False for one in trace.get_hop("gateway").attempts):
        return place
    gateway_outcomes = {one.outcome for one in trace.get_hop("gateway").attempts}
    if trace.stops_at == "gateway" and "ok" in gateway_outcomes and gateway_outcomes & LOST:
        return (*place, "between machines")
    return (*place, *_identify_failing_part(trace))


def _identify_failing_part(trace: PathTrace) -> tuple[object, ...]:
    """Return what tells two faults at the same kind of hop apart."""
    if trace.stops_at is None:  # the failure did not recur
        return ()
    if trace.stops_at == "dns":
        return (trace.outcome,)
    failures = trace.get_hop("gateway").list_failures()
    if trace.stops_at != "gateway" or not failures:
        return (trace.facts.service,)
    if trace.outcome in UNCONNECTED or failures[0].outcome not in LOST:  # the gateway fails, whatever is behind it
        return trace.facts.gateway, trace.outcome in UNCONNECTED
    machines = {one.machine for one in trace.get_hop("pod").attempts}
    namespace = trace.facts.service.partition("/")[0]
    return namespace, trace.facts.policies_behind_gateway or machines or trace.facts.service
