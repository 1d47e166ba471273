"""Decide what the attempts at a hop prove, and at which hop a request stops."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.records.trace import UNCONNECTED, Hop, HopAttempt, HopKind, PathTrace

NEEDS_POD = "needs a probe pod, which `bevel-tui check` starts"


def evaluate_hop(kind: HopKind, name: str, attempts: Sequence[HopAttempt], reason: str = "") -> Hop:
    """Return a hop that has failed if any request to it has. Without attempts, it is untested because of `reason`.

    Only a port forward can show that a pod has failed. A request from another pod may have been lost on the way.
    """
    deciding = list(attempts)
    if kind in ("gateway", "pod"):
        direct = [one for one in attempts if one.sender != "pod"]
        deciding = direct or [one for one in attempts if one.outcome not in UNCONNECTED]
    if not deciding:
        return Hop(kind, name, "untested", tuple(attempts), reason)
    has_passed = all(one.outcome == "ok" for one in deciding)
    return Hop(kind, name, "passed" if has_passed else "failed", tuple(attempts))


def find_stop(trace: PathTrace) -> HopKind | None:
    """Return the failing hop that is nearest to the node, among those that can explain the original failure."""
    if trace.get_hop("dns").status == "failed":
        return "dns"
    stop = None
    for hop in trace.hops:
        if hop.kind != "dns" and hop.has_passed_from("here", "forward"):
            break  # the request got from here to the node, so it does not depend on anything that fails further on
        if hop.status == "failed" and _can_explain(trace, hop):
            stop = hop.kind
    return stop


def _can_explain(trace: PathTrace, hop: Hop) -> bool:
    """A gateway accepts connections even if the node is down, so nothing behind it explains a failure to connect."""
    if trace.outcome not in UNCONNECTED or not trace.get_hop("gateway").name:
        return True
    if hop.kind == "gateway":
        return not all(one.is_serving for one in hop.list_failures("here", "forward"))
    return hop.kind in ("address", "node-port") and any(one.outcome in UNCONNECTED for one in hop.attempts)
