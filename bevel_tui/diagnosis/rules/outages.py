"""The findings that follow from `Health`: broken links that no Kubernetes object shows, and ledgers that have stopped."""

from __future__ import annotations

from collections import Counter
from collections.abc import Container, Iterable, Iterator, Sequence
from itertools import chain

from bevel_tui.diagnosis.finding import ClusterItem, bevel_tui_command, kubectl
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.health.model import UNREACHED_POD, BrokenLink, Health, describe_failures, name_nodes
from bevel_tui.diagnosis.health.partitions import describe_split
from bevel_tui.diagnosis.health.requests import CHECK_CHAINCODE
from bevel_tui.diagnosis.health.services import describe_stuck_pools
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.access_logs import LOST_BACKEND
from bevel_tui.diagnosis.logs.log_lines import extract_message, find_age, is_complaint
from bevel_tui.diagnosis.messages.failed_connections import find_stage
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.object_fields import quote
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.records.checks import split_target
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.snapshot import NetworkFacts, ProgramAnswer, Snapshot
from bevel_tui.records.text.enumerations import join_names

HUNG = "POD-HUNG"
PARTITION = "NET-PARTITION"
ROUNDS = "LEDGER-ROUNDS"
OUTAGE = "LEDGER-OUTAGE"
#: the most lines of evidence
_QUOTED = 8
_TIMEOUTS = frozenset({"protocol-timeout", "tls-timeout"})
_TEST = "This command tests each name, connection and TLS handshake from a pod:"
CHECK_MTU = (
    "Connections open but larger exchanges hang, which is typical of an MTU problem. Compare the MTU of the pod network "
    "with that of tunnels, VPNs and load balancers, and allow ICMP."
)
_DROPPED_PACKETS = (
    "Check what can drop packets between the gateway's pods and this pod: policies of the network plugin, the firewalls of "
    "the Kubernetes nodes, and a service mesh. Also check the ports of the route and of the Service."
)
_RESTART = "Unless the pod is short of CPU or memory, restart it. Its volumes are kept."
_OVERLOAD = "Check whether a client is overloading the node, and whether the pod is short of CPU or memory."
_CONNECTED_STALL = (
    "Check the load and the disks of the validators' machines, and read the validators' logs. The chain resumes by itself "
    "once the cause is gone, although that can take as long as the stall has lasted."
)
_NAMES_NODE = Facts(names_node=True)
_STRANGERS = (
    "Somebody has added these voters. Ask their owner to start them: without a quorum, no vote can remove them."
)
_REMOVED = "Read its log. If somebody has removed the channel there, join it again with `osnadmin channel join`: a deployment does not."
_RESTORE_KEY = "The ledger does not list the node's key. Restore its Secret from a backup, and restart its pod."
#: by link: the code, the remedy, and the command of bevel-tui
_LINKS = {
    "requests": ("LEDGER-REQUESTS", "Read the node's log for the error. This command sends a transaction:", "check --transaction"),
    "chaincode": ("LEDGER-REQUESTS", f"{CHECK_CHAINCODE} This command asks each chaincode:", "check"),
    "channel": ("LEDGER-CHANNEL", "The node has lost its volume, or its join has failed. A deployment lets it join again:", "deploy"),
    "vote": ("LEDGER-VOTE", f"{_RESTORE_KEY} This command shows what a deployment would do:", "plan --diff"),
    "blocks": ("LEDGER-BEHIND", f"Check whether its pod can connect to the nodes that make the blocks. {_TEST}", "check"),
    "download": ("LEDGER-BEHIND", "Wait until it has caught up. If its height stays, read its log.", ""),
}  # fmt: skip
#: by the step at which requests fail or are refused: the remedy, and the command of bevel-tui
_STEP_REMEDIES = {
    "endorsement": (f"Read the error that a client gets. If its requests are right: {CHECK_CHAINCODE} This command asks each chaincode:", "check"),
    "commit": ("Blocks come late. Check the channel's batch timeout and the node's load. This command sends a transaction:", "check --transaction"),
    "ordering": ("Read the orderers' logs, and check the channel's state and policies. This command sends a transaction:", "check --transaction"),
}  # fmt: skip
#: by step: the logger of a peer that writes its errors [hyperledger/fabric: internal/pkg/gateway, core/endorser]
_LOGGERS = {"endorsement": "[gateway]", "ordering": "[gateway] Submit", "chaincode": "[endorser]"}
#: seconds after which a log line says nothing about the requests that fail now
_PRESENT = 60.0
_DNS_LOGS = kubectl("kube-system", "logs -l k8s-app=kube-dns --tail=20")
_LONG_ID = LazyRegex(r" \w{1,20}=[0-9a-f]{32,}")
#: by the stage at which a request to another organization has failed: the code, the cause, the remedy and its command
_STAGES = {
    "name": ("POD-RESOLVE", "cannot look up the name of", "Check the cluster's DNS, and the servers to which it forwards:", _DNS_LOGS),
    "TLS": ("CERT-UNKNOWN", "fails in the TLS handshake with", "Compare the certificate at that address with the channel's TLS CA.", None),
}  # fmt: skip


def report_health(snapshot: Snapshot) -> Iterator[Finding]:
    """Report the broken links that no Kubernetes object shows, and each ledger that takes no transactions."""
    for network in snapshot.networks:
        health = judge_health(snapshot, network)
        yield from _report_links(snapshot, network, health)
        if health.is_split:
            yield from _report_partition(network, health)
        elif health.stuck_pools:
            yield _report_lost_packets(network, health)
        elif health.stopped or (health.answer == "no" and health.broken_links):
            yield _report_outage(network, health)
        if health.has_grown_rounds and not (health.stuck_pools or health.strangers):
            yield _report_rounds(network, health)


def _report_links(snapshot: Snapshot, network: NetworkFacts, health: Health) -> Iterator[Finding]:
    are_requests_explained = health.stopped or health.is_split or health.stuck_pools
    for broken in health.broken_links:
        state = broken.state
        check = broken.check
        if broken.link == "requests" and (are_requests_explained or health.list_alike(broken)[0] is not broken):
            continue
        if state.is_only_unready and state.node.organization in health.blocked:
            yield _report_lost_readiness(snapshot, state)
        elif broken.link in {"pod", "program"} and state.pod:
            yield from _report_hang(snapshot, state)
        elif broken.link in _LINKS:
            yield _report_link(snapshot, network, health, broken)
        elif check is not None and _is_cut_from_gateway(snapshot, state, check.code):
            clause = f"Node {state.node} {UNREACHED_POD}."
            evidence = [f"{check.target}: {check.summary}"]
            yield _locate_pod(state).report(
                "NET-ANSWER", clause, _DROPPED_PACKETS, evidence=evidence, facts=_NAMES_NODE
            )


def _locate_pod(state: NodeState) -> ClusterItem:
    return ClusterItem(state.cluster, "Pod", state.node.namespace, state.pod)


def _report_at(
    state: NodeState, code: str, name: str, clause: str, remedy: str, command: str | None, evidence: Iterable[str]
) -> Finding:
    """A finding about a node, or about a whole network in the namespace of that node."""
    ledger = ClusterItem(state.cluster, "Ledger", state.node.namespace, name)
    cause = clause[0].upper() + clause[1:]
    return ledger.report(code, f"{cause}.", remedy, command=command, evidence=list(evidence)[:_QUOTED])


def _report_hang(snapshot: Snapshot, state: NodeState) -> Iterator[Finding]:
    """Without an answer of its own, a program counts as hung if its pod has lost its readiness and requests to it time out."""
    evidence = [f"{answer.program}: {answer.detail}" for answer in state.answers if answer.state == "silent"]
    if all(answer.state == "unasked" for answer in state.answers):
        timeouts = (check for check in snapshot.checks if check.code in _TIMEOUTS)
        evidence = [f"{one.target}: {one.summary}" for one in timeouts if split_target(one.target)[0] in state.hosts]
    if evidence:
        facts = Facts(is_guess=not state.silent_programs, names_node=True)
        cause = f"{state.node} is running but not responding."
        helpers = [name for name in state.silent_programs if name != state.node.role]
        if helpers:
            cause = f"{join_names(helpers)} in the pod of {state.node} is running but not responding."
        command = _locate_pod(state).kubectl("delete")
        yield _locate_pod(state).report(HUNG, cause, _RESTART, command=command, evidence=evidence, facts=facts)


def _report_lost_readiness(snapshot: Snapshot, state: NodeState) -> Finding:
    """The rule for all pods waits for a slow start. This node has worked and its clients fail, so its newest complaint counts at once."""
    complaints = _list_complaints(snapshot, state)[-3:]
    command = kubectl(state.node.namespace, f"logs {state.pod} --all-containers")
    cause = f"Node {describe_failures([state])}, so it gets no requests."
    remedy = ""
    if complaints:
        message = quote(extract_message(complaints[-1]))
        cause = f"{cause} It reports: {message}"
        remedy = find_remedy(message)
    return _locate_pod(state).report(
        "POD-PROBE", cause, remedy or _OVERLOAD, command=command, evidence=complaints, facts=_NAMES_NODE
    )


def is_unreached_pod(finding: Finding) -> bool:
    """Whether a finding is about a node that answers, but not to its gateway. It only counts if no object explains that."""
    return (finding.code, finding.kind) == ("NET-ANSWER", "Pod")


def _is_cut_from_gateway(snapshot: Snapshot, state: NodeState, check_code: str | None) -> bool:
    """With TLS passthrough, only the gateway's log says so. HAProxy Ingress names a backend NAMESPACE_SERVICE_PORT."""
    node = state.node
    cluster = snapshot.cluster(state.cluster)
    if cluster is None or not state.has_answered:
        return False
    if check_code != "tls-closed":
        return check_code == "protocol-backend"
    lines = (line for log in cluster.logs.values() for line in log if f"{node.namespace}_" in line)
    return any(f"{node.release}_" in line and LOST_BACKEND.search(line) for line in lines)


def _report_link(snapshot: Snapshot, network: NetworkFacts, health: Health, broken: BrokenLink) -> Finding:
    state = broken.state
    (code, remedy, words) = _LINKS[broken.link]
    clause = broken.reason if code == "LEDGER-REQUESTS" else f"Node {broken.reason}"
    if broken.is_refusal or broken.step in {"ordering", "commit"}:
        remedy, words = _STEP_REMEDIES.get(broken.step, (remedy, words))
    elif broken.link == "channel" and state.find_figures(broken.channels[0]):  # it still has its last figures
        remedy = _REMOVED
        words = ""
    elif broken.link == "blocks" and _is_connected_across_clusters(health, state):
        remedy = f"{CHECK_MTU} {_TEST}"
    others = [link.state for link in health.list_alike(broken)[1:]]
    if others:
        clause += f", and at {name_nodes(others)}"
    error = _find_request_error(snapshot, broken)
    if error:
        clause = f"{clause}: {error.rstrip('.')}"
        remedy = f"{find_remedy(error)} {remedy}".lstrip()
    command = bevel_tui_command(network.name, words) if words else None
    evidence = [broken.error, *_quote_figures([state])]
    finding = _report_at(state, code, state.node.release, clause, remedy, command, evidence)
    if broken.link == "blocks" and state.node.organization in health.blocked:
        return finding.model_copy(update={"severity": "error"})
    return finding.model_copy(update={"severity": "warning"}) if broken.is_doubt else finding


def _is_connected_across_clusters(health: Health, state: NodeState) -> bool:
    """Whether a node has more peers than its own cluster has nodes. Keepalives are small, and blocks are not."""
    neighbours = [one for one in health.nodes if one.cluster == state.cluster and one.figures and one is not state]
    return any((figures.peers or 0) > len(neighbours) for figures in state.figures)


def _find_request_error(snapshot: Snapshot, broken: BrokenLink) -> str:
    """The node's newest complaint about the requests of the broken step. The counters only have the name of the error."""
    cluster = snapshot.cluster(broken.state.cluster)
    logger = _LOGGERS.get(broken.step)
    if cluster is None or logger is None:
        return ""
    for line in reversed(_list_complaints(snapshot, broken.state)):
        if logger in line and (find_age(line, cluster.now) or 0.0) <= _PRESENT:
            return quote(_LONG_ID.sub("", extract_message(line)))
    return ""


def _list_complaints(snapshot: Snapshot, state: NodeState) -> list[str]:
    cluster = snapshot.cluster(state.cluster)
    prefix = f"{state.node.namespace}/{state.pod}/"
    logs = cluster.logs.items() if cluster is not None else ()
    return [line for key, log in logs if key.startswith(prefix) for line in log if is_complaint(line)]


def _report_partition(network: NetworkFacts, health: Health) -> Iterator[Finding]:
    """The stage at which requests have failed chooses the cause. Only a connection that has failed points to a firewall."""
    clusters = {state.node.organization: state.cluster for state in health.nodes}
    directions = health.cuts or {(clusters[source], clusters.get(target)) for source, target in health.unreached}
    involved = set(chain(*directions))
    sources = Counter(source for source, _ in directions)
    nodes = [state for state in health.nodes if state.cluster in involved]
    failures = {find_stage(answer.detail): (state, answer) for state, answer in _list_lost_requests(nodes)}
    for stage, (state, answer) in failures.items():
        if stage in _STAGES:
            code, verb, remedy, command = _STAGES[stage]
            cause = f"Node {state.node} {verb} a peer of {answer.partner}."
            yield _locate_pod(state).report(
                code, cause, remedy, command=command, evidence=[answer.detail], facts=_NAMES_NODE
            )
    reporting = [state for state in reversed(nodes) if state.figures or state.relayed]
    place = max(reporting, key=lambda state: sources[state.cluster])
    remedy = _advise_on_partition(nodes, failed_stages=failures.keys())
    clause = _describe_partition(health)
    command = bevel_tui_command(network.name, "check")
    yield _report_at(place, PARTITION, network.name, clause, remedy, command, _quote_figures(nodes))


def _list_lost_requests(states: Sequence[NodeState]) -> list[tuple[NodeState, ProgramAnswer]]:
    return [(state, answer) for state in states for answer in state.relayed if answer.state == "silent"]


def _describe_partition(health: Health) -> str:
    if health.answer == "no":
        return f"{describe_split(health)}, so the ledger takes no transactions"
    return f"{describe_split(health)}, so {join_names(health.blocked or ['some clients'], most=3)} cannot send transactions"


def _advise_on_partition(nodes: Sequence[NodeState], *, failed_stages: Container[str]) -> str:
    ports = ", ".join(map(str, sorted({endpoint.port for state in nodes for endpoint in state.endpoints} - {80})))
    remedy = f"The pods of each cluster must reach the gateway of the other{f' (TCP {ports})' if ports else ''}."
    if "connection" in failed_stages:
        remedy = f"Check the firewalls, security groups and routes between these clusters. {remedy}"
    elif "answer" in failed_stages:
        remedy += (
            " If connections open but requests hang, compare the MTU of the pod network with that of tunnels and VPNs."
        )
    if any(state.node.role == "validator" for state in nodes):
        remedy += " If they do, restart one node that has lost its peers, so that it dials them again."
    unseen = sorted({state.node.organization for state in nodes if state.state == "unseen"})
    if unseen:
        remedy += f" Ask whether the nodes of {', '.join(unseen)} are running."
    return f"{remedy} {_TEST}"


def _report_lost_packets(network: NetworkFacts, health: Health) -> Finding:
    clause = "The nodes lose their connections, and only empty blocks get through"
    evidence = [describe_stuck_pools(health.stuck_pools)]
    if health.stopped:
        clause = (
            "The validators are connected, but their transactions and blocks do not get from one cluster to the other"
        )
        evidence = [f"{s.node} has {one.waiting} transactions in its pool" for s in health.nodes for one in s.figures]
    evidence += _quote_figures(health.nodes)
    remedy = f"{CHECK_MTU} {_TEST}"
    command = bevel_tui_command(network.name, "check")
    return _report_at(health.stuck_pools[0], PARTITION, network.name, clause, remedy, command, evidence)


def _report_rounds(network: NetworkFacts, health: Health) -> Finding:
    voters = [state for state in health.nodes if state.node.role == "validator"]
    place = next(state for state in voters if state.figures)
    clause = "The validators have regained their quorum, but their round timeouts grew during the outage"
    command = bevel_tui_command(network.name)
    return _report_at(place, ROUNDS, network.name, clause, _advise_on_rounds(voters), command, _quote_figures(voters))


def _advise_on_rounds(voters: Sequence[NodeState]) -> str:
    remedy = "Restart all validators at the same time, which resets their timeouts."
    foreign = sorted({state.node.organization for state in voters if not state.node.managed})
    if foreign:
        remedy += f" Ask the operators of {join_names(foreign, most=3)} to restart theirs, too."
    return f"{remedy} A deployment does that:"


def _report_outage(network: NetworkFacts, health: Health) -> Finding:
    reporting = [state for state in health.nodes if state.figures]
    reporting.sort(key=lambda state: state.node.role != "validator")
    place = (health.culprits or reporting or health.nodes)[0] if health.stopped else health.broken_links[0].state
    remedy, command = _advise_on_outage(network, health, place)
    evidence = [f"stopped: {name}" for name in health.stopped]
    finding = _report_at(place, OUTAGE, network.name, f"No transactions: {health.reason}", remedy, command, evidence)
    blames = tuple(f"@{s.cluster}/{key}" for s in health.culprits if s.state == "down" for key in s.workloads)
    return finding.model_copy(update={"blames": blames})


def _advise_on_outage(network: NetworkFacts, health: Health, place: NodeState) -> tuple[str, str | None]:
    if health.culprits:
        return "Get these nodes running again. Their events and logs show why they are not.", None
    if health.strangers and health.has_grown_rounds:
        return f"{_STRANGERS} If they run, restart all validators together:", bevel_tui_command(network.name)
    if health.strangers:
        return _STRANGERS, None
    if health.has_connected_quorum:
        return _CONNECTED_STALL, kubectl(place.node.namespace, f"logs {place.pod} --all-containers --tail=50")
    return f"Check whether the nodes can reach each other. {_TEST}", bevel_tui_command(network.name, "check")


def _quote_figures(states: Sequence[NodeState]) -> Iterator[str]:
    """The errors of requests come first, because they say the most."""
    for state, answer in _list_lost_requests(states):
        yield f"{state.cluster}: {state.node} gets no answer from {answer.partner}: {answer.detail}"
    for state, figures in ((one, figures) for one in states for figures in one.figures):
        if figures.has_leader is False:
            yield f"{state.cluster}: {state.node} has no leader in channel {figures.channel}"
        elif figures.has_leader is None and figures.peers is not None:
            place = f" in channel {figures.channel}" if figures.channel else ""
            count = "1 peer" if figures.peers == 1 else f"{figures.peers} peers"
            yield f"{state.cluster}: {state.node} sees {count}{place}, and is at block {figures.height}"
