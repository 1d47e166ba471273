"""Name the suspects that remain after elimination, and the one test that best tells them apart."""

from __future__ import annotations

from bevel_tui.records.trace import PathTrace, Suspect

#: Where each suspect is, and a test that separates it from the hop at which a trace stops. The most useful test is first.
_SUSPECTS: dict[Suspect, tuple[str, str]] = {
    "node-port": ("on the gateway's Kubernetes nodes (kube-proxy, firewall or IP forwarding)", "connect to {hop} from the load balancer's network"),
    "gateway": ("in the gateway", "run `bevel-tui check` with permission to forward ports"),
    "pod": ("in the node", "send a request to its pod's address from another pod"),
    "service": ("in the node's Service", "run `bevel-tui check`, which connects to it from a pod"),
    "link": ("in this machine's network", "connect from another cluster, as `bevel-tui check` does"),
}  # fmt: skip


def describe_other_suspects(trace: PathTrace) -> str:
    """Return two sentences about the suspects besides the hop at which a trace stops, or "" if there are none."""
    on_path = {"link", *(hop.kind for hop in trace.hops)} - {trace.stops_at}
    others = [suspect for suspect in _SUSPECTS if suspect in trace.suspects and suspect in on_path]
    if not others:
        return ""
    places = ", or ".join(_SUSPECTS[suspect][0] for suspect in others)
    test = _SUSPECTS[others[0]][1].format(hop=trace.get_hop("node-port").name)
    return f" The fault may also be {places}. To find out, {test}."
