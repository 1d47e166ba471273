"""Name the machines at both ends when a connection between two healthy pods times out."""

from __future__ import annotations

from collections.abc import Sequence

from bevel_tui.diagnosis.health.broken_path import PathPod
from bevel_tui.diagnosis.health.observations import list_recent_lines
from bevel_tui.diagnosis.messages.failed_connections import FAILED_DIAL
from bevel_tui.diagnosis.object_fields import find_service, find_service_pods, is_external, quote
from bevel_tui.reachability.trace.elimination import ConnectionFault
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Clue, FindingDraft
from bevel_tui.records.objects import Pod
from bevel_tui.records.remedy import Basis, Remedy
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.text.enumerations import join_names


def name_machines(finding: FindingDraft, client: PathPod) -> Clue | None:
    """Locate a timeout between `client` and ready pods in its cluster. Otherwise, return None."""
    errors = [(finding.facts.quotation, 0.0)]
    if finding.code == "LEDGER-REQUESTS":  # counters show that requests fail, but only the log shows why
        errors += list_recent_lines(client.cluster, client.pod.namespace, client.pod.name)
    return next(filter(None, (_explain_error(finding, client, error, age) for error, age in errors)), None)


def explain_hairpin(outage: FindingDraft, faults: Sequence[ConnectionFault]) -> Clue | None:
    """Report that pods time out only at their own cluster's public address, if their logs show that."""
    lost = [
        one.failure
        for one in faults
        if one.suspects == ("link",) and one.failure.address and one.failure.outcome != "refused"
    ]
    if not lost or any(one.origin != one.cluster for one in lost):
        return None
    cluster, address = min((one.cluster, f"{one.address}:{one.port}") for one in lost)
    return Clue(
        f"Pods in {cluster} time out at their own gateway's address {address}, which this machine can reach.",
        "Check that the router or load balancer allows hairpin connections (NAT loopback). " + outage.advice,
        Basis.TRACE,
    )


def _explain_error(finding: FindingDraft, client: PathPod, error: str, age: float) -> Clue | None:
    lost = FAILED_DIAL.search(error)
    if lost is None or lost["refused"] or not client.pod.is_ready:
        return None
    servers = _list_pods_at(client.cluster, lost["host"], client.pod.namespace)
    if not servers or not all(server.is_ready for server in servers):
        return None
    is_outdated = any((one.condition("Ready").changed_at or 0.0) > client.cluster.now - age for one in servers)
    # A peer also logs the errors that the peers of other organizations return.
    is_relayed = finding.kind == "Ledger" and servers[0].namespace not in (client.pod.namespace, "kube-system")
    if is_outdated or is_relayed:
        return None
    from bevel_tui.reachability.trace.explain import advise_on_pod_network  # a healthy `status` does not need it

    source = client.pod.pod_spec.node_name
    targets = sorted({server.pod_spec.node_name for server in servers})
    cause = (
        f"Connections from {client.name} on machine {source} to pod {servers[0].name} on {join_names(targets, most=3)} "
        "get no response, although both pods are ready."
    )
    if source in targets:
        remedy = f"Check NetworkPolicies, and the firewall, kube-proxy and the network plugin on {source}."
    elif lost["host"] != servers[0].status.text("podIP"):  # a log cannot tell a Service from the pod behind it
        remedy = (
            f"Check that kube-proxy (or its replacement) runs on {source}, because the connection uses a Service, and that "
            f"NetworkPolicies allow it. If so: {advise_on_pod_network([source], targets)}"
        )
    else:
        remedy = f"{advise_on_pod_network([source], targets)} If other traffic works, check NetworkPolicies."
    if lost["port"] == "53":  # CoreDNS is also silent while it waits for another name server
        cause = f"The cluster's DNS on {join_names(targets, most=3)} is ready, but is not answering {client.name} on machine {source}."
        remedy = f"`bevel-tui check` shows whether CoreDNS can reach its upstream name servers. If it can: {remedy}"
    else:
        remedy += " Also check the server's port and TLS settings."
    command = kubectl(servers[0].namespace, "get pods,networkpolicies -o wide")
    return Clue(cause, Remedy(remedy, command), Basis.TRACE, evidence=(quote(lost[0]),), is_cause=True)


def _list_pods_at(cluster: ClusterSnapshot, host: str, own_namespace: str | None) -> list[Pod]:
    """Return the pods behind a Service's name or address, or the pod that has this address."""
    pods = [pod for pod in cluster.of("Pod") if pod.status.text("podIP") == host and not pod.spec.flag("hostNetwork")]
    if pods or is_external(host):  # a public name leads to the gateway first
        return pods
    return list(find_service_pods(cluster, find_service(cluster, host, own_namespace)))
