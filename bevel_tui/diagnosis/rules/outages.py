"""Turn a network's `Health` into findings.

These cover ledger outages, and failures along the request path that do not show up in any Kubernetes object.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import chain

from bevel_tui.diagnosis.finding import ClusterItem, snapshot_rule
from bevel_tui.diagnosis.health import joined_chain
from bevel_tui.diagnosis.health.client_trials import TRIAL_STEPS
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.failed_relays import advise_on_relay, list_unexplained_relays
from bevel_tui.diagnosis.health.lagging_voters import REPLICATION_STEP
from bevel_tui.diagnosis.health.model import UNREACHED_POD, BrokenLink, Health, describe_failures, join_node_names
from bevel_tui.diagnosis.health.partitions import describe_split
from bevel_tui.diagnosis.health.request_errors import CHECK_CHAINCODE
from bevel_tui.diagnosis.health.stalls import describe_stuck_pools
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.access_logs import LOST_BACKEND
from bevel_tui.diagnosis.logs.log_lines import extract_message, find_age, is_problem_line
from bevel_tui.diagnosis.messages.failed_connections import classify_connection_error
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.object_fields import quote
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, read_shape
from bevel_tui.diagnosis.rules.commit_delays import explain_commit_delay
from bevel_tui.diagnosis.rules.firewall_rules import advise_on_directions
from bevel_tui.diagnosis.rules.fork_repair import advise_on_fork, advise_on_state
from bevel_tui.diagnosis.rules.partner_gateways import report_partner_gateways
from bevel_tui.diagnosis.rules.private_data_wait import find_private_data_wait
from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.commands import ShellCommand, bevel_tui_command, kubectl
from bevel_tui.records.findings import Clue, Facts, FindingDraft
from bevel_tui.records.remedy import Basis, Remedy
from bevel_tui.records.snapshot import NetworkFacts, ProcessQueryResult, Snapshot
from bevel_tui.records.trace import LOOKUP_FAILURES, UNCONNECTED, HopOutcome
from bevel_tui.text.enumerations import join_names

HUNG = "POD-HUNG"
PARTITION = "NET-PARTITION"
ROUNDS = "LEDGER-ROUNDS"
OUTAGE = "LEDGER-OUTAGE"
#: maximum number of evidence lines in a finding
_MAX_EVIDENCE_LINES = 8
_TIMEOUTS = frozenset({"protocol-timeout", "tls-timeout"})
_SUGGEST_CHECK = "To test DNS, connections and TLS handshakes from a pod, run:"
_REJOIN = "If the node has lost its volume or failed to join, deploy again to rejoin the channel:"
_RESUME = "If the channel was paused on this peer, stop the peer and run `peer node resume` on its volume."
CHECK_MTU = (
    "Connections open but larger transfers hang, which is typical of an MTU problem. Compare the MTU of the pod network "
    "with that of tunnels, VPNs and load balancers, and allow ICMP."
)
_DROPPED_PACKETS = (
    "Check for anything that could drop packets between the gateway and this pod: network plugin policies, firewalls on "
    "the Kubernetes nodes, or a service mesh. Also check the ports in the route and the Service."
)
_RESTART = "Restart the pod, unless it is short of CPU or memory. Its volumes are preserved."
_OVERLOAD = "Check whether a client is overloading the node, and whether the pod is short of CPU or memory."
_CONNECTED_STALL = (
    "Check the load and disks on the validators' Kubernetes nodes, and read the validators' logs. The chain resumes automatically "
    "once the cause is fixed, but recovery can take as long as the stall itself."
)
_NAMES_NODE = Facts(names_node=True)
_START_UNKNOWN_MEMBERS = "These nodes were added outside the preset. Ask their owner to start them, because they cannot be voted out without a quorum."
_REJOIN_MANUALLY = "Read the node's log. If the node was removed from the channel, rejoin it with `osnadmin channel join`. Deploying again does not do this."
_RESTORE_KEY = (
    "The ledger does not recognize the node's key. Restore the node's Secret from a backup, and restart its pod."
)
_RESTORE_CERTIFICATE = (
    "If it has expired, run `bevel-tui renew`. Otherwise, put the certificate and key from the organization's CA back into "
    "the node's TLS Secret, for example from a backup, and restart the pod. To list the certificates, run:"
)
_LINK_OR_NODES = "Check the firewalls and routes, and the nodes' logs for rejected peers."
_LOST_PEERS = (
    "Read the nodes' logs for rejected certificates or identities, and restart a node that has lost its peers."
)
_STOP_ORDERERS = (
    "Stop all clients and the orderers now: new blocks fork the channel, and orderers cannot fetch blocks from peers. "
    "If you have newer orderer volumes, restore those. Otherwise, list the transactions that only the peers have, save "
    "the peers' volumes, and restore copies that are no newer than the orderers'. See docs/recovery.md#fabric-peers-that-are-ahead."
)
#: for each kind of broken link: the finding code, the remedy and the bevel-tui subcommand to suggest
_LINK_REMEDIES = {
    "requests": ("LEDGER-REQUESTS", "Read the node's log for the error. To send a test transaction, run:", "check --transaction"),
    "chaincode": ("LEDGER-REQUESTS", f"{CHECK_CHAINCODE} To query each chaincode, run:", "check"),
    "channel": ("LEDGER-CHANNEL", _REJOIN, "deploy"),
    "certificate": ("TLS-SERVED", _RESTORE_CERTIFICATE, "certificates"),
    "vote": ("LEDGER-VOTE", f"{_RESTORE_KEY} To see what a deployment would change, run:", "plan --diff"),
    "ahead": ("LEDGER-AHEAD", _STOP_ORDERERS, ""),
    "fork": ("LEDGER-FORK", "", ""),
    "blocks": ("LEDGER-BEHIND", f"Check whether the pod can connect to the nodes that produce blocks. {_SUGGEST_CHECK}", "check"),
    "download": ("LEDGER-BEHIND", "Wait for the node to catch up. If its block height does not increase, read its log.", ""),
}  # fmt: skip
#: for each step at which requests can fail or be rejected: the remedy and the bevel-tui subcommand to suggest
_STEP_REMEDIES = {
    "endorsement": (f"Check the client's error to rule out invalid requests. {CHECK_CHAINCODE} To query each chaincode, run:", "check"),
    "ordering": ("Read the orderers' logs, and check the channel's state and policies. To send a test transaction, run:", "check --transaction"),
}  # fmt: skip
#: for each step, the peer logger that reports its errors [hyperledger/fabric: internal/pkg/gateway, core/endorser]
_LOGGERS = {"endorsement": "[gateway]", "ordering": "[gateway] Submit", "chaincode": "[endorser]"}
#: older log lines are not relevant to the requests that are failing now
_MAX_LOG_AGE_SECONDS = 60.0
_DNS_LOGS = kubectl("kube-system", "logs -l k8s-app=kube-dns --tail=20")
_LONG_ID = LazyRegex(r" \w{1,20}=[0-9a-f]{32,}")
#: [Go: crypto/x509/verify.go]
_OTHER_NAME = LazyRegex(r"x509: certificate is (?:not )?valid for ")
_CHECK_RESOLUTION = (
    "Check how the name resolves in the node's pod: the search domains in /etc/resolv.conf, which a wildcard record can "
    f"match, its hostAliases, the cluster's DNS, and any proxy. {_SUGGEST_CHECK}"
)
#: what each error of a DNS lookup proves [Go: net/dnsclient_unix.go]
_LOOKUP_ERRORS = {
    "no such host": " The cluster's DNS reports that the record does not exist.",
    "server misbehaving": " The cluster's DNS responds with a server failure.",
    "i/o timeout": " The cluster's DNS is not responding.",
}


@snapshot_rule
def report_health(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report ledgers that are not accepting transactions, and broken links that no Kubernetes object reveals."""
    for network in snapshot.networks:
        health = evaluate_health(snapshot, network)
        yield from _report_links(snapshot, network, health)
        relay_findings = list(_report_failed_relays(snapshot, network, health))
        yield from relay_findings
        if health.hanging_links and (health.is_split or not (health.stopped or health.blocked)):
            yield _report_hanging_links(network, health)
        elif _is_gateway_only_suspect(health):
            yield from report_partner_gateways(PARTITION, network, health)
        elif health.is_split:
            yield _report_partition(snapshot, network, health)
        elif health.stuck_pools:
            yield _report_stuck_pools(network, health)
        elif health.packet_losses and not health.failed_nodes:
            yield _report_packet_loss(network, health)
        elif health.is_obstructed and not health.stopped:
            continue  # the rules for the ledger's settings and for waiting transactions report that
        elif health.stopped or (health.answer == "no" and any(one.link != "download" for one in health.broken_links)):
            yield _report_outage(network, health)
        elif health.blocked and not (health.broken_links or relay_findings):
            yield _report_blocked_organization(network, health)
        elif health.missed_nodes and not health.is_changing:
            yield _report_inactive_voters(network, health)
        if health.has_grown_rounds and not (health.stuck_pools or health.packet_losses or health.unknown_voters):
            yield _report_rounds(network, health)


def _is_gateway_only_suspect(health: Health) -> bool:
    """Return whether other operators' gateways explain every cut, and no node of ours has stopped the ledger."""
    gateways = health.suspected_gateways
    has_own_failure = any(not state.is_external for state in health.failed_nodes)
    return bool(gateways) and not has_own_failure and all(gateways.intersection(cut) for cut in health.cuts)


def _report_links(snapshot: Snapshot, network: NetworkFacts, health: Health) -> Iterator[FindingDraft]:
    are_requests_explained = health.stopped or health.is_split or health.stuck_pools or health.packet_losses
    for broken in health.broken_links:
        state = broken.state
        check = broken.check
        if broken.step in TRIAL_STEPS:  # `client_refusals` finds their causes
            continue
        if (broken.link == "requests" and are_requests_explained) or health.list_similar_links(broken)[0] is not broken:
            continue
        if state.is_only_unready and state.node.organization in health.blocked:
            yield _report_lost_readiness(snapshot, state)
        elif broken.link in {"pod", "program"} and state.pod and check is None:
            yield from _report_hang(snapshot, state)
        elif broken.link == "chaincode" and state.is_external:
            yield _report_external_endorser(health, broken)
        elif endorsers := _list_failing_endorsers(snapshot, broken):
            yield from (_report_failing_endorser(snapshot, broken, endorser, endorsers) for endorser in endorsers)
        elif broken.link == "state":
            yield _report_state(snapshot, network, health, broken)
        elif broken.link in _LINK_REMEDIES and check is None:
            yield _report_link(snapshot, network, health, broken)
        elif check is not None and not _is_traced(check) and _is_unreachable_from_gateway(snapshot, state, check.code):
            clause = f"Node {state.node} {UNREACHED_POD}."
            evidence = [f"{check.target}: {check.summary}"]
            yield _locate_pod(state).report(
                "NET-ANSWER", clause, _DROPPED_PACKETS, evidence=evidence, facts=_NAMES_NODE
            )


def _report_external_endorser(health: Health, broken: BrokenLink) -> FindingDraft:
    """Report another operator's chaincode or peer. The fix names all that have failed, so that they can be asked at once."""
    links = [link for link in health.broken_links if link.link == "chaincode" and link.state.is_external]
    servers = {end.node: end for link in links for end in link.far_ends or [link.state]}
    remedy = ask_operators(list(servers.values()))
    state = broken.state
    return _report_at(state, "LEDGER-REQUESTS", state.node.release, broken.reason, remedy, None, [broken.error])


def _report_failing_endorser(
    snapshot: Snapshot, broken: BrokenLink, endorser: NodeState, endorsers: Sequence[NodeState]
) -> FindingDraft:
    clause = f"Peer {broken.state.node} gets no endorsements from {endorser.node}"
    remedy = ask_operators(endorsers, "to check their peers and chaincode servers")
    evidence = [_find_request_error(snapshot, broken), broken.error]
    return _report_at(endorser, "LEDGER-REQUESTS", endorser.node.release, clause, remedy, None, evidence)


def _list_failing_endorsers(snapshot: Snapshot, broken: BrokenLink) -> list[NodeState]:
    """Return the other operators' peers that a peer's log names as the endorsers that fail.

    A peer asks its own organization first, so an invalid request would have failed there. If the log names one of our
    own peers, the result is therefore empty.
    """
    errors = " ".join(_list_request_errors(snapshot, broken)) if broken.step == "endorsement" else ""
    named = [end for end in (broken.state, *broken.far_ends) if any(f"={host}:" in errors for host in end.hosts)]
    return named if all(end.is_external for end in named) else []


def _report_state(snapshot: Snapshot, network: NetworkFacts, health: Health, broken: BrokenLink) -> FindingDraft:
    links = [broken] if broken.is_unconfirmed else health.list_similar_links(broken)
    clause = ". Peer ".join(link.reason for link in links)
    clause = clause if broken.is_unconfirmed else f"Peer {clause}"
    remedy = advise_on_state(snapshot, network, health, broken)
    evidence = [link.error for link in links]
    return _report_at(broken.state, "LEDGER-STATE", broken.state.node.release, clause, remedy, None, evidence)


def _is_traced(check: CheckResult) -> bool:
    return check.trace is not None and bool(check.trace.cause)


def _locate_pod(state: NodeState) -> ClusterItem:
    return ClusterItem(state.cluster, "Pod", state.node.namespace, state.pod)


def _report_at(
    state: NodeState,
    code: str,
    name: str,
    clause: str,
    remedy: str | Remedy,
    command: ShellCommand | None,
    evidence: Iterable[str],
) -> FindingDraft:
    """Create a finding about a ledger node or a whole network, located in the cluster and namespace of `state`."""
    ledger = ClusterItem(state.cluster, "Ledger", state.node.namespace, name)
    cause = clause[0].upper() + clause[1:]
    return ledger.report(code, f"{cause}.", remedy, command=command, evidence=list(evidence)[:_MAX_EVIDENCE_LINES])


def _report_hang(snapshot: Snapshot, state: NodeState) -> Iterator[FindingDraft]:
    """Report POD-HUNG for a node whose pod is running but not responding.

    If the node was not queried directly, it counts as hung when its pod is no longer ready and checks against its hosts
    time out.
    """
    evidence = [f"{answer.program}: {answer.detail}" for answer in state.answers if answer.state == "silent"]
    if all(answer.state == "unasked" for answer in state.answers):
        timeouts = (check for check in snapshot.checks if check.code in _TIMEOUTS)
        evidence = [f"{one.target}: {one.summary}" for one in timeouts if split_target(one.target)[0] in state.hosts]
    if evidence:
        facts = Facts(is_guess=not state.unresponsive_processes, names_node=True)
        cause = f"{state.node} is running but not responding."
        helpers = [name for name in state.unresponsive_processes if name != state.node.role]
        if helpers:
            verb = "is" if len(helpers) == 1 else "are"
            cause = f"{join_names(helpers)} in {state.node}'s pod {verb} running but not responding."
        command = _locate_pod(state).kubectl("delete")
        yield _locate_pod(state).report(HUNG, cause, _RESTART, command=command, evidence=evidence, facts=facts)


def _report_lost_readiness(snapshot: Snapshot, state: NodeState) -> FindingDraft:
    """Report POD-PROBE for a node that was ready before, but is now failing its readiness probe.

    The general pod rule allows time for a slow start. This node has already been working and its clients are failing,
    so it is reported immediately, with its latest logged warning or error.
    """
    problem_lines = _list_logged_problems(snapshot, state)[-3:]
    command = kubectl(state.node.namespace, f"logs {state.pod} --all-containers")
    cause = f"Node {describe_failures([state])}, so it receives no requests."
    remedy = Remedy()
    if problem_lines:
        message = quote(extract_message(problem_lines[-1]))
        cause = f"{cause} Its log shows: {message}"
        remedy = find_remedy(message)
    return _locate_pod(state).report(
        "POD-PROBE", cause, remedy or _OVERLOAD, command=command, evidence=problem_lines, facts=_NAMES_NODE
    )


def is_pod_unreachable_from_gateway(finding: FindingDraft) -> bool:
    """Return whether a finding is about a node that responds directly, but that its gateway cannot reach.

    Such a finding is relevant only if no Kubernetes object explains the problem.
    """
    return (finding.code, finding.kind) == ("NET-ANSWER", "Pod")


def _is_unreachable_from_gateway(snapshot: Snapshot, state: NodeState, check_code: str | None) -> bool:
    """Return whether a node responds to direct requests while its gateway cannot connect to it.

    With TLS passthrough, this shows up only in the gateway's log, where HAProxy Ingress calls the backend
    NAMESPACE_SERVICE_PORT.
    """
    node = state.node
    cluster = snapshot.cluster(state.cluster)
    if cluster is None or not state.has_answered:
        return False
    if check_code != "tls-closed":
        return check_code == "protocol-backend"
    lines = (line for log in cluster.logs.values() for line in log if f"{node.namespace}_" in line)
    return any(f"{node.release}_" in line and LOST_BACKEND.search(line) for line in lines)


def _report_link(snapshot: Snapshot, network: NetworkFacts, health: Health, broken: BrokenLink) -> FindingDraft:
    state = broken.state
    code, remedy, subcommand = _LINK_REMEDIES[broken.link]
    clause = broken.reason if code in {"LEDGER-REQUESTS", "LEDGER-AHEAD", "LEDGER-FORK"} else f"Node {broken.reason}"
    wait = find_private_data_wait(health, state, _list_logged_problems(snapshot, state))
    heights = ""
    if wait and broken.link in {"blocks", "requests"}:
        clause, remedy, subcommand = wait.clause, wait.remedy, ""
    elif broken.fault:
        remedy = advise_on_relay(broken.fault)
        subcommand = "check"
    elif broken.step == REPLICATION_STEP:
        remedy = f"Read its log, and check its disk and whether it can connect to the other orderers. {_SUGGEST_CHECK}"
        subcommand = "check"
    elif broken.step == "commit":
        heights, remedy, subcommand = explain_commit_delay(health, state)
    elif broken.is_refusal or broken.step == "ordering":
        remedy, subcommand = _STEP_REMEDIES.get(broken.step, (remedy, subcommand))
    elif broken.link == "channel" and state.find_figures(
        broken.channels[0]
    ):  # the node still reports its last metrics for the channel
        remedy = _REJOIN_MANUALLY
        subcommand = ""
    elif broken.link == "channel" and state.node.role == "peer":
        remedy = f"{_RESUME} {remedy}"
    elif broken.link == "blocks" and (shape := read_shape(network.document)) and shape.network.platform.joins_chain:
        remedy = f"{joined_chain.REMEDY} {_SUGGEST_CHECK}"
    elif broken.link == "blocks" and _is_connected_across_clusters(health, state):
        remedy = f"{CHECK_MTU} {_SUGGEST_CHECK}"
    others = [link.state for link in health.list_similar_links(broken)[1:]]
    if others and code == "LEDGER-REQUESTS":
        clause += f" (also at {join_node_names(others)})"
    elif others:
        clause += f". This also affects {join_node_names(others)}"
    if heights:
        clause += f". {heights}"
    error = _find_request_error(snapshot, broken) or _quote_unclassified_error(snapshot, broken)
    if error:
        clause = f"{clause}: {error.rstrip('.')}"
        remedy = f"{find_remedy(error)} {remedy}".lstrip()
    command = bevel_tui_command(network.name, subcommand) if subcommand else None
    evidence = [broken.error, *_list_node_evidence([state] if code == "LEDGER-REQUESTS" else [state, *others])]
    advice = advise_on_fork(snapshot, network, health) if broken.link == "fork" else remedy
    finding = _report_at(state, code, state.node.release, clause, advice, command, evidence)
    finding = finding.add(Clue(quotation=error))
    if broken.link == "blocks" and state.node.organization in health.blocked:
        return replace(finding, severity="error")
    return replace(finding, severity="warning") if broken.is_unconfirmed else finding


def _is_connected_across_clusters(health: Health, state: NodeState) -> bool:
    """Return whether a node's peer count shows that it is connected to nodes in other clusters.

    If such a node receives no blocks, the MTU is the likely cause, because small keepalives get through while large
    messages do not. The result is False if other nodes in its cluster do receive blocks, because that rules out the
    MTU.
    """
    neighbours = [one for one in health.nodes if one.cluster == state.cluster and one.figures and one is not state]
    behind = {broken.state.node for broken in health.broken_links if broken.link in {"blocks", "download"}}
    if any(one.node not in behind for one in neighbours):
        return False
    return any((figures.peers or 0) > len(neighbours) for figures in state.figures)


def _find_request_error(snapshot: Snapshot, broken: BrokenLink) -> str:
    """Return the node's latest logged error for the step at which requests are failing, or an empty string.

    The log is needed because the metrics only provide the name of the error.
    """
    errors = _list_request_errors(snapshot, broken)
    return quote(_LONG_ID.sub("", extract_message(errors[-1]))) if errors else ""


def _list_request_errors(snapshot: Snapshot, broken: BrokenLink) -> list[str]:
    cluster = snapshot.cluster(broken.state.cluster)
    logger = _LOGGERS.get(broken.step)
    if cluster is None or logger is None:
        return []
    lines = [line for line in _list_logged_problems(snapshot, broken.state) if logger in line]
    return [line for line in lines if (find_age(line, cluster.now) or 0.0) <= _MAX_LOG_AGE_SECONDS]


def _quote_unclassified_error(snapshot: Snapshot, broken: BrokenLink) -> str:
    """Return the error of the forwarded query behind a link, if the link's reason cannot describe it."""
    is_from_query = any(answer.partner and answer.detail == broken.error for answer in snapshot.answers)
    return quote(broken.error) if is_from_query and classify_connection_error(broken.error) == "answer" else ""


def _list_logged_problems(snapshot: Snapshot, state: NodeState) -> list[str]:
    cluster = snapshot.cluster(state.cluster)
    prefix = f"{state.node.namespace}/{state.pod}/"
    logs = cluster.logs.items() if cluster is not None else ()
    return [line for key, log in logs if key.startswith(prefix) for line in log if is_problem_line(line)]


def _report_blocked_organization(network: NetworkFacts, health: Health) -> FindingDraft:
    """Report an organization that cannot send transactions, although each of its nodes works."""
    organization = health.blocked[0]
    nodes = [state for state in health.nodes if state.node.organization == organization]
    place = max(nodes, key=lambda state: state.node.role == "peer")
    clause = f"clients of {organization} cannot send transactions: {health.organizations[organization].reason}"
    unseen = [state for state in health.nodes if state.state == "unseen" and state.node.role == place.node.role]
    remedy = f"{ask_operators(unseen) or _LOST_PEERS} {_SUGGEST_CHECK}"
    command = bevel_tui_command(network.name, "check")
    return _report_at(place, "LEDGER-REQUESTS", place.node.release, clause, remedy, command, _list_node_evidence(nodes))


def _report_inactive_voters(network: NetworkFacts, health: Health) -> FindingDraft:
    """Report that another operator's orderer is inactive. Raft only counts the active ones, so it may be any of them."""
    suspects = health.missed_nodes
    names = join_names([str(state.node) for state in suspects], "or", most=3)
    clause = f"The Raft leader has lost contact with {names}"
    return _report_at(suspects[0], "LEDGER-VOTERS", network.name, clause, ask_operators(suspects), None, ())


def _report_failed_relays(snapshot: Snapshot, network: NetworkFacts, health: Health) -> Iterator[FindingDraft]:
    """Report the relayed queries that failed for a reason other than a lost connection, once for each reason."""
    errors = {(*one.failure.organizations, one.failure.error): one for one in list_unexplained_relays(health)}
    findings = []
    for state, answer in _list_unanswered_requests(health.nodes):
        fault = errors.get((answer.organization, answer.partner, answer.detail))
        if fault is None or fault.failure.outcome == "wrong-record":  # DNS-OVERRIDE reports that
            continue
        report = partial(_locate_pod(state).report, evidence=[answer.detail], facts=_NAMES_NODE)
        if fault.failure.outcome in LOOKUP_FAILURES:
            cause = f"Node {state.node} cannot resolve the DNS name of one of {answer.partner}'s peers."
            cause += "".join(sentence for error, sentence in _LOOKUP_ERRORS.items() if error in answer.detail)
            findings.append(
                report(
                    "POD-RESOLVE", cause, "Check the cluster's DNS and its upstream name servers:", command=_DNS_LOGS
                )
            )
        elif _has_reached_other_server(snapshot, fault.failure.host, answer.detail):
            cause = (
                f"Node {state.node} reaches the wrong server at {fault.failure.host}: it gets a certificate for another "
                "name, while this machine gets the right one."
            )
            findings.append(
                report("POD-RESOLVE", cause, _CHECK_RESOLUTION, command=bevel_tui_command(network.name, "check"))
            )
        elif fault.failure.outcome in ("certificate", "not-tls"):
            cause = f"The TLS handshake between {state.node} and one of {answer.partner}'s peers is failing."
            cause += f" The error is: {quote(answer.detail.rpartition('desc = ')[2])}."
            findings.append(
                report("CERT-UNKNOWN", cause, "Compare the certificate at that address with the channel's TLS CA.")
            )
    yield from {finding.code: finding for finding in findings}.values()


def _has_reached_other_server(snapshot: Snapshot, host: str, error: str) -> bool:
    """Return whether a node got a certificate without the name `host`, although our own handshake verified that name."""
    passed = (one for one in snapshot.checks if (one.id, one.status, one.vantage) == ("tls-handshake", "ok", "here"))
    return _OTHER_NAME.search(error) is not None and any(split_target(one.target)[0] == host for one in passed)


def _report_partition(snapshot: Snapshot, network: NetworkFacts, health: Health) -> FindingDraft:
    """Report clusters whose nodes are apart. Only a failed connection rules out the nodes themselves."""
    involved = set(chain(*health.cuts))
    sources = Counter(source for source, _ in health.cuts)
    nodes = [state for state in health.nodes if state.cluster in involved]
    reporting = [state for state in reversed(nodes) if state.figures or state.relayed]
    place = max(reporting or nodes, key=lambda state: sources[state.cluster])
    faults = (fault for fault in health.faults if fault.is_between_clusters)
    failures = [fault.failure for fault in faults if fault.failure.direction in health.failed_links]
    firewall = advise_on_directions(snapshot, network, health.failed_links or health.cuts)
    remedy = _advise_on_partition(nodes, {failure.outcome for failure in failures}, firewall)
    clause = _describe_partition(health)
    command = bevel_tui_command(network.name, "check")
    errors = dict.fromkeys(f"{one.origin}: {one.error}" for one in failures if one.source != "relay")
    evidence = [*errors, *_list_node_evidence(nodes), *_list_retransmissions(health)]
    return _report_at(place, PARTITION, network.name, clause, remedy, command, evidence)


def _report_hanging_links(network: NetworkFacts, health: Health) -> FindingDraft:
    """Report all directions that lose large packets as one fault, in the cluster that has the most of them."""
    ends = Counter(chain(*sorted(health.hanging_links)))
    place = max(health.nodes, key=lambda state: ends[state.cluster])
    links = f"between {join_names(ends, most=3)}"
    if len(ends) > 2 and ends[place.cluster] == len(health.hanging_links):
        links = f"that connect {place.cluster} to {join_names(sorted(ends.keys() - {place.cluster}), most=3)}"
    clause = f"the links {links} seem to drop large packets (an MTU problem)"
    if health.blocked:
        clause += f", so {join_names(health.blocked, most=3)} cannot send transactions"
    evidence = [
        f"{source}: connections to {target} open, but then hang" for source, target in sorted(health.hanging_links)
    ]
    evidence += _list_retransmissions(health)
    remedy = Remedy(f"{CHECK_MTU} Then test the links:", bevel_tui_command(network.name, "check"), Basis.TRACE)
    return _report_at(place, PARTITION, network.name, clause, remedy, None, evidence)


def _list_unanswered_requests(states: Sequence[NodeState]) -> list[tuple[NodeState, ProcessQueryResult]]:
    return [(state, answer) for state in states for answer in state.relayed if answer.state == "silent"]


def _describe_partition(health: Health) -> str:
    if health.answer == "no":
        return f"{describe_split(health)}, so the ledger is not accepting transactions"
    return f"{describe_split(health)}, so {join_names(health.blocked or ['some clients'], most=3)} cannot send transactions"


def _advise_on_partition(nodes: Sequence[NodeState], outcomes: set[HopOutcome], firewall: Sequence[str]) -> str:
    """Return the remedy. `firewall` has the lines of `advise_on_directions`."""
    introduction, *rules = firewall
    if outcomes & UNCONNECTED:
        return "\n".join((introduction, *rules))
    if "closed" in outcomes:
        remedy = "Check the access rules of the load balancers and gateways, and of any proxy in between."
    else:
        remedy = CHECK_MTU if outcomes else _LINK_OR_NODES
    if any(state.node.role == "validator" for state in nodes):
        remedy += " If the links work, restart a node that has lost its peers."
    if question := ask_operators(
        [state for state in nodes if state.state == "unseen"], "whether their nodes are running"
    ):
        remedy += f" {question}"
    return "\n".join((f"{remedy} These connections must be open:", *rules))


def ask_operators(states: Sequence[NodeState], request: str = "") -> str:
    """Return a sentence that says whom to ask about nodes that we cannot repair, or "" if there are none.

    By default, it asks for the nodes to be running.
    """
    owners = sorted({state.node.organization for state in states})
    noun = "operator" if len(owners) == 1 else "operators"
    request = (
        request
        or f"to check that {join_node_names(states)} {'is' if len(states) == 1 else 'are'} running and reachable"
    )
    return f"Ask the {noun} of {join_names(owners)} {request}." if owners else ""


def _report_stuck_pools(network: NetworkFacts, health: Health) -> FindingDraft:
    clause = "The nodes keep losing their connections, and only empty blocks are getting through"
    evidence = [describe_stuck_pools(health.stuck_pools)]
    if health.stopped:
        clause = (
            "The validators are connected, but transactions and blocks are not getting through between the clusters"
        )
        evidence = [f"{s.node} has {one.waiting} transactions in its pool" for s in health.nodes for one in s.figures]
    evidence += _list_retransmissions(health)
    evidence += _list_node_evidence(health.nodes)
    remedy = f"{CHECK_MTU} {_SUGGEST_CHECK}"
    command = bevel_tui_command(network.name, "check")
    return _report_at(health.stuck_pools[0], PARTITION, network.name, clause, remedy, command, evidence)


def _report_packet_loss(network: NetworkFacts, health: Health) -> FindingDraft:
    loss = health.packet_losses[0]
    place = next((state for state in health.nodes if state.cluster == loss.source), health.nodes[0])
    clause = f"{loss}: {loss.connections.retransmitting} of {loss.connections.total} TCP connections to {loss.address} are retransmitting"
    remedy = (
        f"Check the firewalls and the link between the clusters, for example with `mtr {loss.address}` from a Kubernetes node in {loss.source}. "
        f"If only large packets are lost, compare the MTUs along the path. {_SUGGEST_CHECK}"
    )
    command = bevel_tui_command(network.name, "check")
    return _report_at(place, PARTITION, network.name, clause, remedy, command, _list_retransmissions(health))


def _list_retransmissions(health: Health) -> Iterator[str]:
    for loss in health.packet_losses:
        counts = loss.connections
        yield f"{loss.source}: {counts.retransmitting} of {counts.total} connections to the gateway in {loss.target} are retransmitting"


def _report_rounds(network: NetworkFacts, health: Health) -> FindingDraft:
    voters = [state for state in health.nodes if state.node.role == "validator"]
    place = next(state for state in voters if state.figures)
    clause = "The validators have regained their quorum, but their round timeouts grew during the outage"
    command = bevel_tui_command(network.name)
    return _report_at(
        place, ROUNDS, network.name, clause, _advise_on_rounds(voters), command, _list_node_evidence(voters)
    )


def _advise_on_rounds(voters: Sequence[NodeState]) -> str:
    remedy = "Restart all validators at the same time, which resets their timeouts."
    if request := ask_operators([state for state in voters if not state.node.managed], "to restart theirs too"):
        remedy += f" {request}"
    return f"{remedy} To restart them, deploy again:"


def _report_outage(network: NetworkFacts, health: Health) -> FindingDraft:
    reporting = [state for state in health.nodes if state.figures]
    reporting.sort(key=lambda state: state.node.role != "validator")
    place = (health.missed_nodes or reporting or health.nodes)[0] if health.stopped else health.broken_links[0].state
    remedy, command = _advise_on_outage(network, health, place)
    evidence = [f"stopped: {name}" for name in health.stopped]
    evidence += dict.fromkeys(broken.error for broken in health.broken_links if broken.check and broken.error)
    if health.may_work_elsewhere:
        evidence.append("the voters that cannot be queried are enough for a quorum, so other clients may be unaffected")
    finding = _report_at(
        place, OUTAGE, network.name, f"No transactions are accepted: {health.reason}", remedy, command, evidence
    )
    blames = tuple(f"@{s.cluster}/{key}" for s in health.failed_nodes if s.state == "down" for key in s.workloads)
    return replace(finding, blames=blames)


def _advise_on_outage(network: NetworkFacts, health: Health, place: NodeState) -> tuple[str, ShellCommand | None]:
    if request := ask_operators([state for state in health.missed_nodes if not state.node.managed]):
        return f"{request} {_SUGGEST_CHECK}", bevel_tui_command(network.name, "check")
    if health.failed_nodes:
        return "Get these nodes running again. Check their events and logs for the cause.", None
    if health.unknown_voters and health.has_grown_rounds:
        return f"{_START_UNKNOWN_MEMBERS} If they are running, restart all validators together:", bevel_tui_command(
            network.name
        )
    if health.unknown_voters:
        return _START_UNKNOWN_MEMBERS, None
    fault = next((broken.fault for broken in health.broken_links if broken.fault), None)
    if fault:
        return advise_on_relay(fault), bevel_tui_command(network.name, "check")
    if health.has_unused_links:
        return f"New connections between the clusters arrive. {_LOST_PEERS}", None
    if health.has_connected_quorum:
        return _CONNECTED_STALL, kubectl(place.node.namespace, f"logs {place.pod} --all-containers --tail=50")
    return f"Check whether the nodes can reach each other. {_SUGGEST_CHECK}", bevel_tui_command(network.name, "check")


def _list_node_evidence(states: Sequence[NodeState]) -> Iterator[str]:
    """Yield evidence lines about the nodes' failed requests, leaders and peer counts.

    Request errors come first, because they are the most informative.
    """
    for state, answer in _list_unanswered_requests(states):
        result = "an error" if classify_connection_error(answer.detail) == "answer" else "no response"
        yield f"{state.cluster}: {state.node} gets {result} from {answer.partner}: {answer.detail}"
    for state, figures in ((one, figures) for one in states for figures in one.figures):
        if figures.has_leader is False:
            yield f"{state.cluster}: {state.node} has no leader in channel {figures.channel}"
        elif figures.has_leader is None and figures.peers is not None:
            place = f" in channel {figures.channel}" if figures.channel else ""
            count = "1 peer" if figures.peers == 1 else f"{figures.peers} peers"
            yield f"{state.cluster}: {state.node} has {count}{place} and is at block {figures.height}"
