"""Build a trace for a failed check that has none, as in old snapshots. All hops behind the public address are untested."""

from __future__ import annotations

from bevel_tui.reachability.trace.explain import attach_trace, explain_trace
from bevel_tui.reachability.trace.failures import read_outcome
from bevel_tui.reachability.trace.hops import evaluate_hop
from bevel_tui.reachability.trace.layout import PathLayout, PathObjects
from bevel_tui.records.checks import FORWARDED_FACT, CheckResult, split_target
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.records.trace import HopAttempt, PathTrace

_REASON = "no trace was recorded; `bevel-tui check` runs one"


def infer_trace(snapshot: Snapshot, result: CheckResult) -> CheckResult:
    """Add a trace to a failed check if its error, shared by all hostnames on its port, points to the public address."""
    outcome = read_outcome(result)
    cluster = snapshot.cluster(result.cluster)
    if result.trace is not None or outcome == "ok" or cluster is None:
        return result
    host, port = split_target(result.target)
    checks = [check for check in snapshot.checks if (check.cluster, check.vantage) == (result.cluster, "here")]
    on_port = [check for check in checks if split_target(check.target)[1] == port]
    address = next((check.target for check in on_port if check.id == "tcp-connect"), None)
    endpoints = [one for one in snapshot.list_endpoints(result.cluster) if one.port == port and one.gateway]
    if not endpoints or not address or any((check.id, check.status) == (result.id, "ok") for check in on_port):
        return result
    endpoint = max(endpoints, key=lambda one: one.host == host)
    objects = PathObjects(cluster.of("Service"), cluster.of("Pod"), cluster.of("Node"))
    layout = PathLayout(objects, endpoint.gateway, endpoint.port, endpoint.service)
    hops = (
        evaluate_hop("dns", "DNS", [HopAttempt("here", endpoint.host, "ok")]),
        evaluate_hop("address", address, [HopAttempt("here", address, outcome)]),
        *([evaluate_hop("node-port", f"node port {layout.node_port}", (), _REASON)] if layout.node_port else []),
        evaluate_hop("gateway", "gateway", (), _REASON),
        evaluate_hop("pod", endpoint.release, (), _REASON),
    )
    facts = layout.describe([endpoint.port], is_forwarded=any(FORWARDED_FACT in check.facts for check in checks))
    trace = PathTrace(endpoint.host, result.cluster, outcome, hops, facts)
    return attach_trace(result, trace, cluster.context or cluster.cluster) if explain_trace(trace).cause else result
