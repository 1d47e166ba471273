"""The findings that follow from `Health`: POD-HUNG, NET-PARTITION, LEDGER-ROUNDS, LEDGER-OUTAGE, and nodes that stay behind.

`causes.broken_links` puts them in their place among the other findings.
"""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import bevel_tui_command, kubectl, make_finding
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.health.model import BrokenLink, Health, describe_unreached_pod, join_names
from bevel_tui.diagnosis.health.partitions import describe_cuts, describe_unreached
from bevel_tui.diagnosis.health.services import describe_stuck_pools
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, read_host
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

HUNG, PARTITION, ROUNDS, OUTAGE = "POD-HUNG", "NET-PARTITION", "LEDGER-ROUNDS", "LEDGER-OUTAGE"
#: the most lines of evidence
_QUOTED = 8
_TIMEOUTS = frozenset({"protocol-timeout", "tls-timeout"})


def report_health(snapshot: Snapshot) -> Iterator[Finding]:
    """Report the broken links that no Kubernetes object shows, and each ledger that takes no transactions."""
    for network in snapshot.networks:
        health = judge_health(snapshot, network)
        for broken in health.broken_links:
            if broken.link == "blocks":
                yield _report_lagging_node(network, health, broken)
            elif broken.link in {"pod", "program"} and broken.state.pod:
                yield from _report_hang(snapshot, network, broken.state)
        if health.cuts or health.unreached:
            yield _report_partition(network, health)
        elif health.stopped or (health.answer == "no" and health.broken_links):
            yield _report_outage(network, health)
        elif health.stuck_pools:
            yield _report_lost_packets(network, health)
        if health.has_grown_rounds:
            yield _report_rounds(network, health)


def _report_hang(snapshot: Snapshot, network: NetworkFacts, state: NodeState) -> Iterator[Finding]:
    """Without an answer of its own, a program counts as hung if its pod has lost its readiness and requests to it time out."""
    evidence = [f"{answer.program}: {answer.detail}" for answer in state.answers if answer.state == "silent"]
    if not state.silent_programs and all(answer.state == "unasked" for answer in state.answers):
        hosts = {endpoint.host for endpoint in network.list_endpoints(state.node.organization, state.node.release)}
        evidence = [
            f"{c.target}: {c.summary}" for c in snapshot.checks if c.code in _TIMEOUTS and read_host(c) in hosts
        ]
    if evidence:
        yield make_finding(
            HUNG,
            state.cluster,
            "Pod",
            state.pod,
            f"The program ({join_names(state.silent_programs or [state.node.role])}) is running, but does not answer.",
            "Check whether the pod lacks processor time or memory. If it does not, restart the pod. Its volumes stay.",
            where=state.node.namespace,
            command=kubectl(state.node.namespace, f"delete pod {state.pod}"),
            evidence=evidence,
            facts=Facts(is_guess=not state.silent_programs),
        )


def report_unreached_pod(broken: BrokenLink) -> Finding:
    """The finding for a node that answers, but not to its gateway. It only counts if no object explains that."""
    state = broken.state
    return make_finding(
        "NET-ANSWER",
        state.cluster,
        "Pod",
        state.pod,
        f"Node {describe_unreached_pod(state)}.",
        "Check what can drop packets between the gateway's pods and this pod: policies of the network plugin, the firewalls of "
        "the Kubernetes nodes, and a service mesh. Also check the ports of the route and of the Service.",
        where=state.node.namespace,
        evidence=[f"{broken.check.target}: {broken.check.summary}"] if broken.check else (),
    )


def _report_lagging_node(network: NetworkFacts, health: Health, broken: BrokenLink) -> Finding:
    state = broken.state
    return make_finding(
        "LEDGER-BEHIND",
        state.cluster,
        "Ledger",
        state.node.release,
        f"Node {broken.reason}.",
        "Check whether its pod can connect to the nodes that make the blocks. This command tests each connection from a pod:",
        where=state.node.namespace,
        command=bevel_tui_command(network.name, "check "),
        evidence=_quote_figures(state),
        severity="error" if state.node.organization in health.blocked else None,
    )


def _report_partition(network: NetworkFacts, health: Health) -> Finding:
    clusters = {state.node.organization: state.cluster for state in health.nodes}
    directions = health.cuts or {(clusters[source], clusters.get(target)) for source, target in health.unreached}
    nodes = [state for state in health.nodes if any(state.cluster in direction for direction in directions)]
    reporting = [state for state in reversed(nodes) if state.figures or state.relayed]
    place = max(reporting, key=lambda state: sum(state.cluster == source for source, _ in directions))
    effect = "some clients cannot send transactions"
    if health.answer == "no":
        effect = "the ledger takes no transactions"
    elif health.blocked:
        effect = f"{join_names(health.blocked)} cannot send transactions"
    clause = describe_cuts(health.cuts) if health.cuts else describe_unreached(health.unreached)
    endpoints = (e for state in nodes for e in network.list_endpoints(state.node.organization, state.node.release))
    ports = sorted({endpoint.port for endpoint in endpoints} - {80})
    remedy = "Check the firewalls, security groups and routes between these clusters. The pods of each must reach the gateway of the other"
    remedy += f" (TCP {', '.join(map(str, ports))})." if ports else "."
    if unseen := sorted({state.node.organization for state in nodes if state.state == "unseen"}):
        remedy += f" Also ask whether the nodes of {', '.join(unseen)} are running."
    return make_finding(
        PARTITION,
        place.cluster,
        "Ledger",
        network.name,
        f"{clause[0].upper()}{clause[1:]}, so {effect}.",
        f"{remedy} The nodes reconnect by themselves. This command tests each connection from a pod:",
        where=place.node.namespace,
        command=bevel_tui_command(network.name, "check "),
        evidence=[line for state in nodes for line in _quote_figures(state)][:_QUOTED],
    )


def _report_lost_packets(network: NetworkFacts, health: Health) -> Finding:
    place = health.stuck_pools[0]
    return make_finding(
        PARTITION,
        place.cluster,
        "Ledger",
        network.name,
        "The nodes lose their connections, and only empty blocks get through.",
        "Check whether the way between the clusters drops large packets: compare the MTU of the pods with that of tunnels, "
        "VPNs and load balancers, and allow ICMP. This command tests each connection from a pod:",
        where=place.node.namespace,
        command=bevel_tui_command(network.name, "check "),
        evidence=[
            describe_stuck_pools(health.stuck_pools),
            *(line for s in health.nodes for line in _quote_figures(s)),
        ][:_QUOTED],
    )


def _report_rounds(network: NetworkFacts, health: Health) -> Finding:
    voters = [state for state in health.nodes if state.node.role == "validator"]
    place = next(state for state in voters if state.figures)
    remedy = "Restart all validators at the same time, which resets their timeouts."
    if foreign := sorted({state.node.organization for state in voters if not state.node.managed}):
        remedy += f" Ask the operators of {join_names(foreign)} to restart theirs, too."
    return make_finding(
        ROUNDS,
        place.cluster,
        "Ledger",
        network.name,
        "The validators see each other, but make no blocks: their round timeouts have grown.",
        f"{remedy} A deployment does that:",
        where=place.node.namespace,
        command=bevel_tui_command(network.name),
        evidence=[line for state in voters for line in _quote_figures(state)][:_QUOTED],
    )


def _report_outage(network: NetworkFacts, health: Health) -> Finding:
    if health.stopped:
        place = (health.culprits or [state for state in health.nodes if state.figures] or health.nodes)[0]
    else:
        place = health.broken_links[0].state
    remedy = "Check whether the nodes can reach each other. This command tests each connection from a pod:"
    return make_finding(
        OUTAGE,
        place.cluster,
        "Ledger",
        network.name,
        f"No transactions: {health.reason}.",
        "Get these nodes running again. Their events and logs show why they are not." if health.culprits else remedy,
        where=place.node.namespace,
        command=None if health.culprits else bevel_tui_command(network.name, "check "),
        evidence=[f"stopped: {name}" for name in health.stopped[:_QUOTED]],
        blames=[f"@{state.cluster}/{key}" for state in health.culprits for key in state.workloads],
    )


def _quote_figures(state: NodeState) -> Iterator[str]:
    for answer in (answer for answer in state.relayed if answer.state == "silent"):
        yield f"{state.cluster}: {state.node} gets no answer from {answer.partner}: {answer.detail}"
    for figures in state.figures:
        if figures.has_leader is False:
            yield f"{state.cluster}: {state.node} has no leader in channel {figures.channel}"
        elif figures.has_leader is None and figures.peers is not None:
            place = f" in channel {figures.channel}" if figures.channel else ""
            count = "1 peer" if figures.peers == 1 else f"{figures.peers} peers"
            yield f"{state.cluster}: {state.node} sees {count}{place}, and is at block {figures.height}"
