"""Rules NET-PARTITION and LEDGER-OUTAGE: the verdict on a ledger as a finding. `causes.outage_causes` links them."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.diagnosis.finding import bevel_tui_command, make_finding
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.diagnosis.rules.verdict import Verdict, describe_links, judge_ledger
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import NetworkFacts, Snapshot

PARTITION, OUTAGE = "NET-PARTITION", "LEDGER-OUTAGE"
#: the most lines of evidence
_QUOTED = 8


def report_outages(snapshot: Snapshot) -> Iterator[Finding]:
    """Report each partition, and each ledger that takes no transactions for another reason."""
    for network in snapshot.networks:
        verdict = judge_ledger(snapshot, network)
        if verdict.broken_links:
            yield _report_partition(network, verdict)
        elif verdict.stopped:
            yield _report_outage(network, verdict)


def _report_partition(network: NetworkFacts, verdict: Verdict) -> Finding:
    links = verdict.broken_links
    nodes = [state for state in verdict.nodes if any(state.cluster in link for link in links)]
    reporting = [state for state in reversed(nodes) if state.figures]
    place = max(reporting, key=lambda state: sum(state.cluster in link for link in links))
    effect = "the ledger takes no transactions" if verdict.answer == "no" else "some clients cannot send transactions"
    clause = describe_links(links)
    releases = {(state.node.organization, state.node.release) for state in nodes}
    ports = sorted({e.port for e in network.endpoints if (e.organization, e.release) in releases} - {80})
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


def _report_outage(network: NetworkFacts, verdict: Verdict) -> Finding:
    place = (verdict.culprits or [state for state in verdict.nodes if state.figures] or verdict.nodes)[0]
    remedy = "Check whether the nodes can reach each other. This command tests each connection from a pod:"
    return make_finding(
        OUTAGE,
        place.cluster,
        "Ledger",
        network.name,
        f"No transactions: {verdict.reason}.",
        "Get these nodes running again. Their events and logs show why they are not." if verdict.culprits else remedy,
        where=place.node.namespace,
        command=None if verdict.culprits else bevel_tui_command(network.name, "check "),
        evidence=[f"stopped: {name}" for name in verdict.stopped[:_QUOTED]],
        blames=[f"@{state.cluster}/{key}" for state in verdict.culprits for key in state.workloads],
    )


def _quote_figures(state: NodeState) -> Iterator[str]:
    for figures in state.figures:
        if figures.has_leader is False:
            yield f"{state.cluster}: {state.node} has no leader in channel {figures.channel}"
        elif figures.has_leader is None and figures.peers is not None:
            place = f" in channel {figures.channel}" if figures.channel else ""
            count = "1 peer" if figures.peers == 1 else f"{figures.peers} peers"
            yield f"{state.cluster}: {state.node} sees {count}{place}, and is at block {figures.height}"
