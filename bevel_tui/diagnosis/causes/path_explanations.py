"""Add detail to the root causes on a broken path.

The detail is the name of the ledger node and, if the reason for the fault is unknown, the causes that were ruled out.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.causes.ledger_causes import LedgerCauses, is_symptom, list_ledger_causes
from bevel_tui.diagnosis.causes.machine_links import explain_hairpin, name_machines
from bevel_tui.diagnosis.causes.node_errors import explain_lost_channel
from bevel_tui.diagnosis.causes.root_causes import order_findings
from bevel_tui.diagnosis.health.broken_path import PathPod
from bevel_tui.diagnosis.health.stored_states import LOST_STATE
from bevel_tui.diagnosis.knowledge.advice import load_advice
from bevel_tui.diagnosis.relations.ledger_nodes import list_node_pods
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph, locate_finding
from bevel_tui.diagnosis.rules.outages import OUTAGE
from bevel_tui.diagnosis.rules.resync_repair import advise_on_resync
from bevel_tui.diagnosis.rules.shortages import find_machine, is_machine_busy, list_limit_shares, list_volumes
from bevel_tui.records.commands import CHECK
from bevel_tui.records.findings import Clue, FindingDraft, list_causes
from bevel_tui.records.remedy import Basis
from bevel_tui.records.snapshot import Snapshot
from bevel_tui.text.enumerations import join_names

#: maximum number of unrecognized log messages that a finding quotes
_QUOTED_LOGS = 4
#: the failures that also count between their occurrences, when the node is on no broken path
_RECURRING_CODES = frozenset({"POD-OOM", "POD-CRASH", "POD-LIVENESS", "POD-EVICT"})
_SUGGEST_TRACE = " To find out whether the load balancer, kube-proxy or the gateway is at fault, run `"


def explain_paths(
    snapshot: Snapshot, findings: Sequence[FindingDraft], candidates: Sequence[FindingDraft]
) -> list[FindingDraft]:
    """Return the findings, with detail added to the root causes on broken paths.

    Findings in `candidates` that quote unrecognized log lines are added as evidence to each network's first broken link
    that has no explanation.
    """
    by_id = {finding.id: finding for finding in findings}
    needs_sorting = False
    for ledger in list_ledger_causes(DependencyGraph(snapshot), by_id):
        logs = [log for log in candidates if ledger.is_unknown_log(log)]
        roots = ledger.list_path_causes(findings)
        lost_connections = []
        for root in roots:
            located = _locate_lost_connection(ledger, root)
            explained = root.add(located) if located else _add_node_facts(snapshot, ledger, root)
            explained = explained.add(_explain_lost_channel(ledger, root))
            if root.code == OUTAGE:
                explained = explained.add(explain_hairpin(explained, ledger.health.faults))
            if is_symptom(root) and not located and not (root.trace and root.trace.cause):
                explained = explained.add(_list_exclusions(ledger, explained)).add(_quote_logs(ledger, logs))
                logs = []
            by_id[root.id] = explained
            if located:
                lost_connections.append(root.id)
        for root in roots if lost_connections else ():
            if root.code == "LEDGER-REQUESTS":  # the lost connection confirms it, and explains it at other nodes
                cause = None if root.id in lost_connections else lost_connections[0]
                by_id[root.id] = replace(by_id[root.id], severity="error", caused_by=cause)
                needs_sorting = True
        _name_failing_nodes(snapshot, ledger, by_id)
    _copy_traces_to_roots(by_id)
    return list(order_findings(DependencyGraph(snapshot), by_id) if needs_sorting else by_id.values())


def _name_failing_nodes(snapshot: Snapshot, ledger: LedgerCauses, by_id: dict[str, FindingDraft]) -> None:
    for root in [one for one in by_id.values() if one.code in _RECURRING_CODES and not one.caused_by]:
        cluster = snapshot.cluster(root.cluster)
        for state in (one for one in ledger.health.nodes if one.cluster == root.cluster):
            pods = list_node_pods(cluster, state) if cluster else []
            if any((pod.namespace, pod.name) == (root.namespace, root.name) for pod in pods):
                by_id[root.id] = _add_name(root, str(state.node))


def _copy_traces_to_roots(by_id: dict[str, FindingDraft]) -> None:
    """Give each root cause the trace of its first consequence, because short views show only the roots."""
    for finding in [one for one in by_id.values() if one.trace is not None]:
        root = list_causes(finding, by_id)[-1]
        if root.trace is None and finding.trace is not None:
            hops_only = replace(finding.trace, cause="")  # the root has a cause of its own
            by_id[root.id] = replace(root, trace=hops_only)


def _locate_lost_connection(ledger: LedgerCauses, root: FindingDraft) -> Clue | None:
    for client in ledger.pods:
        name = client.state.node.release if client.state and root.kind == "Ledger" else client.pod.name
        if (root.cluster, root.namespace, root.name) == (client.cluster.cluster, client.pod.namespace, name):
            return name_machines(root, client, ledger.health.nodes)
    return None


def _explain_lost_channel(ledger: LedgerCauses, root: FindingDraft) -> Clue | None:
    for broken in ledger.list_described_links(root) if root.code == "LEDGER-CHANNEL" else ():
        path_pod = next((one for one in ledger.pods if one.state == broken.state), None)
        if broken.link == "channel" and path_pod is not None:
            return explain_lost_channel(path_pod, broken.channels)
    return None


def _add_node_facts(snapshot: Snapshot, ledger: LedgerCauses, root: FindingDraft) -> FindingDraft:
    """Add the ledger node's name to a finding, along with any advice that depends on the other nodes.

    The rules that diagnose pods have neither piece of information.
    """
    path_pod = next((one for one in ledger.pods if one.item == locate_finding(root)), None)
    if path_pod is None or path_pod.state is None:
        return root
    is_lost = root.code == LOST_STATE
    if is_lost or root.advice.includes(load_advice("corrupt-database")):
        remedy = advise_on_resync(snapshot, ledger.network, ledger.health, [path_pod.state], has_wrong_state=is_lost)
        root = root.add(Clue(remedy=remedy, basis=Basis.RELATED))
    return _add_name(root, path_pod.name)


def _add_name(root: FindingDraft, node_name: str) -> FindingDraft:
    if root.facts.names_node:
        return root
    prefix = f"{node_name}: "
    facts = replace(root.facts, problem=root.facts.problem and prefix + root.facts.problem, names_node=True)
    return replace(root, sentences=(prefix + root.sentences[0], *root.sentences[1:]), facts=facts)


def _list_exclusions(ledger: LedgerCauses, symptom: FindingDraft) -> Clue | None:
    pods = [one for one in ledger.list_affected_pods(symptom) if one.pod.phase == "Running"]
    if not pods:
        return None
    outcomes = dict(_examine_pods(pods))
    ruled_out = [suspect for suspect, is_fine in outcomes.items() if is_fine]
    unmeasured = [suspect for suspect, is_fine in outcomes.items() if is_fine is None]
    states = [one.state for one in pods if one.state is not None]
    if states and all(state.has_answered for state in states):
        ruled_out.insert(0, "a crashed or hung node")
    scope = " on our side" if any(state.is_external for state in ledger.health.nodes) else ""
    sentences = [f"Ruled out{scope}: {join_names(ruled_out)}."] if ruled_out else []
    sentences += [f"Not measured: {join_names(unmeasured)}."] if unmeasured else []
    busy = sorted({one.pod.pod_spec.node_name for one in pods if is_machine_busy(one)})
    if busy:
        noun = "Kubernetes node" if len(busy) == 1 else "Kubernetes nodes"
        sentences.append(f"CPU is also exhausted on {noun} {join_names(busy, most=3)}.")
    remedy = symptom.advice + _SUGGEST_TRACE + CHECK + "`." if symptom.code == "NET-CLOSED" else ""
    return Clue(" ".join(sentences), remedy)


def _examine_pods(pods: Sequence[PathPod]) -> Iterator[tuple[str, bool | None]]:
    """Yield (possible cause, is ruled out) for CPU, memory, disk space and machine failure.

    The second value is True if the cause is ruled out for all pods, False if it is not, and None if it was not
    measured.
    """
    for resource, label in (("cpu", "CPU"), ("memory", "memory")):
        shares = [share for one in pods for share in list_limit_shares(one, resource)]
        outcomes = [None if share.share is None else not share.is_exhausted for share in shares]
        if resource == "cpu":
            outcomes += (not is_machine_busy(one) for one in pods)
        yield label, _combine(outcomes) if shares else None
    volumes = [space for one in pods for space in list_volumes(one).values()]
    if volumes:
        yield "disk space", _combine([None if space is None else not space.is_full for space in volumes])
    machines = map(find_machine, pods)
    yield (
        "Kubernetes node failure",
        _combine([None if one.heartbeat_age is None else not one.is_dead for one in machines]),
    )


def _combine(outcomes: Sequence[bool | None]) -> bool | None:
    if False in outcomes:
        return False
    return None if None in outcomes else True


def _quote_logs(ledger: LedgerCauses, logs: Sequence[FindingDraft]) -> Clue:
    on_path = {one.item for one in ledger.pods}
    nearest_first = sorted(logs, key=lambda log: locate_finding(log) not in on_path)
    return Clue(evidence=tuple(f"{log.name}: {log.evidence[-1]}" for log in nearest_first[:_QUOTED_LOGS]))
