"""Rules based on reachability checks and data from the ledgers: DNS-*, NET-*, TLS-SERVED, SVC-PORT and LEDGER-*."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from fnmatch import fnmatch
from functools import partial

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.finding import ClusterItem, snapshot_rule
from bevel_tui.diagnosis.health.evaluate import NETWORK_FACT, evaluate_health
from bevel_tui.diagnosis.health.located_checks import locate_check
from bevel_tui.diagnosis.knowledge.advice import KEEP_IDENTITY, NO_REMEDY, UNKNOWN
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.logs.log_lines import extract_message, is_failure, is_problem_line
from bevel_tui.diagnosis.messages.failed_connections import states_failed_connection
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.object_fields import find_service_pods, quote
from bevel_tui.diagnosis.relations.awaited_controllers import ACTOR, find_program, list_filters
from bevel_tui.diagnosis.relations.failed_checks import read_check_facts
from bevel_tui.diagnosis.relations.network_presence import may_be_deployed
from bevel_tui.diagnosis.relations.rollouts import has_newly_ready_pod, list_blamed_services
from bevel_tui.diagnosis.rules.dependencies import is_address, list_node_services, locate_finding, locate_node
from bevel_tui.diagnosis.rules.drift_remedies import advise_on_release
from bevel_tui.diagnosis.rules.network_policies import report_blocked_gateway, report_closed_peer_port
from bevel_tui.diagnosis.rules.private_data_wait import find_wait_at_host
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.reachability.channel_health import ChannelHealth, evaluate_channels, select_majority_ledger
from bevel_tui.reachability.gateway_addresses import UNUSABLE_ADDRESS
from bevel_tui.reachability.ledger_agreement import TWO_LEDGERS
from bevel_tui.records.checks import CheckResult, split_target
from bevel_tui.records.commands import CHECK, ShellCommand, bevel_tui_command, kubectl
from bevel_tui.records.findings import Clue, Facts, FindingDraft
from bevel_tui.records.link_faults import is_blocked_link
from bevel_tui.records.remedy import Basis, Remedy, advise, make_remedy
from bevel_tui.records.snapshot import LedgerMetrics, NetworkFacts, PlannedEndpoint, Snapshot, object_key
from bevel_tui.records.trace import LOST, UNCONNECTED

#: finding codes by check ID. `lb-address` is omitted, because a Service rule reports that problem
_CODE_BY_CHECK = {
    "port-on-service": "SVC-PORT",
    "dns-zone": "DNS-ZONE",
    "external-dns": "DNS-EXTERNAL",
    "dns-resolves": "DNS-RECORD",
    "dns-address": "DNS-WRONG",
    "tcp-connect": "NET-CLOSED",
    "tls-handshake": "TLS-SERVED",
    **dict.fromkeys(("protocol", "route-object", "ledger-peers", "ledger-grows"), "NET-ANSWER"),
}
#: finding codes by error code, for checks that query a node's ledger
_LEDGER_CODES = {"ledger-no-peers": "LEDGER-PEERS", "ledger-halted": "LEDGER-HEIGHT"}
#: finding codes by error code, for DNS problems that are more specific than a missing record
_DNS_CODES = {
    UNUSABLE_ADDRESS: "GW-ADDRESS",
    **dict.fromkeys(("external-dns-not-owner", "external-dns-unowned"), "DNS-OWNER"),
    **dict.fromkeys(("dns-secondary-behind", "dns-servers-disagree", "dns-split-horizon"), "DNS-SPLIT"),
    **dict.fromkeys(("dns-rebind-protection", "dns-resolver-fails"), "DNS-SPLIT"),
    **dict.fromkeys(("dns-gateway-moved", "dns-address-blocked"), "DNS-WRONG"),
    **dict.fromkeys(("dns-dnssec-bogus", "dns-lame-delegation", "dns-not-delegated", "dns-servfail"), "DNS-ZONE"),
}
#: finding codes for all other failures, by check category
_CODE_BY_CATEGORY = {
    "ledger": "LEDGER-CHECK",
    "dns": "DNS-RECORD",
    "connection": "NET-CLOSED",
    "tls": "TLS-SERVED",
    "clusters": "NET-CLOSED",
}
#: finding codes by error code, for checks of routes and their objects. Any other route error is GW-ROUTE
_ROUTE_CODES = {
    "route-no-secret": "TLS-MISSING",
    "route-wrong-name": "TLS-NAMES",
    "route-expired": "TLS-EXPIRED",
    "route-stale-certificate": "TLS-SERVED",
    "route-nobody-ready": "SVC-NOEP",
}
#: error codes for routes that exist but differ from their release
_CHANGED_ROUTE_ERRORS = frozenset({"route-class", "route-passthrough", "route-elsewhere", "route-no-upgrade"})
#: checks whose problems other rules report in more detail: cluster access, objects, and genesis block comparison
_CHECKS_WITH_OWN_RULES = {
    "cluster-api",
    "cluster-link",
    "ledger-installed",
    "last-run",
    "lb-address",
    "ledger-agrees",
    "ledger-works",
    "ledger-organizations",
}
#: error codes for problems that other rules detect from cluster objects: a missing external-dns and a shared owner ID
_ERRORS_WITH_OWN_RULES = {"external-dns-absent", "external-dns-owner-shared"}
#: error codes for problems that do not resolve as the deployment progresses
_PERSISTENT_ERRORS = frozenset({"external-dns-error", "external-dns-credentials", UNUSABLE_ADDRESS})
#: finding codes for a ledger that has stalled even though its nodes are running
_STALLED_CODES = frozenset({"LEDGER-HEIGHT", "LEDGER-PEERS"})
#: how long a chain that produces blocks continuously can go without one before it counts as stalled
_STALLED_AFTER_SECONDS = 120.0
#: Besu: consensus/common/bft/RoundTimer
_LATE_ROUND = LazyRegex(r"Moved to round \d+ which will expire in \d{3,} seconds")
_CONSENSUS = LazyRegex(r"(?i)round|view.?change|election|leader|primary|quorum|validator|\b0 peers")
#: Besu: KeyPairUtil
_NEW_KEY = LazyRegex(r"(?i)\bgenerated (?:a )?new .{0,30}\bkey\b")
#: unlike 502 or 503, which a gateway returns if no pod is ready
_GATEWAY_TIMEOUT = 504
_CHECK_BACKEND = advise(
    "Run `",
    CHECK,
    "`, which also sends the request directly to the pod. "
    "If the response is slow, check the pod's load, or raise the route's timeout. "
    "If it is fast, check network policies and firewalls between the gateway and the pod.",
)
_RESET_ROUNDS = (
    "If you are sure that the validators lost their quorum and are healthy again, restart them all at once, "
    "because each failed round has doubled their timeouts."
)
#: maximum number of failure messages to quote from a log that has no warnings
_MAX_QUOTED_FAILURES = 3


@snapshot_rule
def report_failed_checks(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report one finding for each object with failed checks.

    Skipped checks are ignored, because a failed check already explains them. Hostnames in the same domain usually share
    a wildcard record, so a DNS problem is reported once per domain. In clusters whose networks are not deployed yet,
    only failures that a deployment would not resolve are reported.
    """
    waiting = _list_waiting_clusters(snapshot)
    results_by_subject: dict[tuple[str, ClusterItem], list[CheckResult]] = {}
    failing_here = {one.cluster for one in snapshot.checks if (one.vantage, one.status) == ("here", "failed")}
    for result in snapshot.checks:
        is_repetition = result.code == "path-everywhere" and result.cluster in failing_here
        code = None if is_repetition else choose_finding_code(result)
        if code is not None and (result.cluster not in waiting or result.code in _PERSISTENT_ERRORS):
            results_by_subject.setdefault((code, locate_check_subject(snapshot, result, code)), []).append(result)
    failing_clusters = {subject.cluster for _, subject in results_by_subject}
    blocked_hosts = {cluster: _report_blocked_hosts(snapshot, cluster) for cluster in failing_clusters}
    for (code, subject), results in results_by_subject.items():
        finding = _report_failures(snapshot, code, subject, results)
        policies = list(_report_blocking_policies(snapshot, finding, blocked_hosts[subject.cluster]))
        policy_keys = (f"NetworkPolicy/{policy.namespace}/{policy.name}" for policy in policies)
        yield from policies
        secret_keys = _list_expired_secrets(snapshot, results[0])
        yield finding.add(Clue(blames=(*policy_keys, *secret_keys)))


def _report_failures(snapshot: Snapshot, code: str, subject: ClusterItem, results: list[CheckResult]) -> FindingDraft:
    """Report the cause that the trace names or, without one, what the error itself shows."""
    first = locate_check(snapshot, results[0])
    finding = replace(_report_results(snapshot, code, subject, [first, *results[1:]]), trace=first.trace)
    if first.trace is None or not first.trace.cause:
        return finding.add(_refine_remedy(snapshot, finding, first))
    return finding.add(Clue(first.trace.cause, finding.advice, Basis.TRACE, evidence=(finding.cause,), is_cause=True))


def _list_waiting_clusters(snapshot: Snapshot) -> set[str]:
    """Return the names of the clusters in which no network has been deployed yet."""
    deployed = [network for network in snapshot.networks if may_be_deployed(snapshot, network)]
    in_use = {endpoint.cluster for network in deployed for endpoint in network.endpoints}
    return {endpoint.cluster for network in snapshot.networks for endpoint in network.endpoints} - in_use


def _report_results(snapshot: Snapshot, code: str, subject: ClusterItem, results: list[CheckResult]) -> FindingDraft:
    first = results[0]
    names = tuple(dict.fromkeys(result.target for result in results))
    cause = _describe_failure(first, subject, len(names))
    more = [f"names: {', '.join(names[:6])}{' ...' if len(names) > 6 else ''}"] if len(names) > 1 else []
    remedy = first.advice or NO_REMEDY + " Check the logs of the components involved."
    last_lines = _read_last_lines(snapshot, subject) if code in _STALLED_CODES else ()
    wait = find_wait_at_host(snapshot, split_target(first.target)[0]) if code == "LEDGER-BEHIND" else None
    if wait:
        cause, remedy = f"{wait.clause}.", make_remedy(wait.remedy)
    elif last_lines:
        sentence, remedy = _explain_last_lines(last_lines, remedy, is_halted=code == "LEDGER-HEIGHT")
        cause = f"{cause} {sentence}"
    elif code == "LEDGER-PEERS":
        remedy = remedy + " To test the connections from inside the clusters, run " + CHECK + "."
    networks = {result.facts.get(NETWORK_FACT, "") for result in results}
    return subject.report(
        code,
        cause,
        remedy,
        command=first.advice.command,
        evidence=(*first.evidence, *more, *last_lines),
        severity=None if any(result.status == "failed" for result in results) else "warning",
        blames=_list_blames(subject),
        facts=replace(read_check_facts(first), network=networks.pop() if len(networks) == 1 else ""),
    )


def _describe_failure(result: CheckResult, subject: ClusterItem, name_count: int) -> str:
    label = result.target
    summary = result.summary.rstrip(".")
    if name_count > 1 and subject.kind == "Domain":
        label = f"{name_count} names under {subject.name}"
    if result.code == UNUSABLE_ADDRESS:
        return f"In cluster {result.cluster}, {summary}."
    if result.id == "tcp-connect" and label in summary:
        return f"The gateway in {result.cluster} is unreachable: {summary}."
    return f"{summary}." if summary.startswith(f"{label} ") else f"{label}: {summary}."


def _refine_remedy(snapshot: Snapshot, finding: FindingDraft, result: CheckResult) -> Clue | None:
    """Refine the finding for a failed check, using the cluster's objects and the results of other checks."""
    if result.code == "protocol-backend" and finding.facts.http_status == _GATEWAY_TIMEOUT:
        return Clue("The gateway timed out.", _CHECK_BACKEND, Basis.MESSAGE)
    filters = _read_record_filters(snapshot, finding.cluster) if finding.code == "DNS-RECORD" else ""
    if filters:
        remedy = "If these options prevent external-dns from creating the record, remove them."
        sentence = f"external-dns is running with {filters}."
        return Clue(sentence, f"{remedy} Otherwise: " + finding.advice, Basis.OBJECTS)
    restoration = _advise_on_changed_route(snapshot, result) if result.code in _CHANGED_ROUTE_ERRORS else None
    if restoration:
        return Clue(remedy=restoration, basis=Basis.OBJECTS)
    if finding.facts.outcome == "silent" and _has_passed_elsewhere(snapshot, result):
        sentence = "Other hosts behind the gateway are responding."
        return Clue(sentence, make_remedy(_CHECK_BACKEND, kubectl(None, "get pods -A -o wide")), Basis.RELATED)
    return None


def _list_expired_secrets(snapshot: Snapshot, result: CheckResult) -> Iterator[str]:
    """Yield the keys of the objects that hold the expired certificate that a check received."""
    cluster = snapshot.cluster(result.cluster)
    host = split_target(result.target)[0]
    for one in cluster.certificates if cluster is not None and result.code == "tls-expired" else ():
        if one.not_after < snapshot.taken and any(fnmatch(host, name) for name in one.names):
            yield object_key(one.kind, one.namespace, one.name)


def is_outdated(snapshot: Snapshot, result: CheckResult, seconds_ago: float) -> bool:
    """Return whether a check failed only because the component was not up yet, and has started since.

    The check started `seconds_ago` seconds ago.
    """
    code = choose_finding_code(result)
    if code not in list_codes("fails-in-rollout") or (result.trace is not None and result.trace.is_independent_of_node):
        return False
    services = list_blamed_services(
        snapshot, result.cluster, _list_blames(locate_check_subject(snapshot, result, code))
    )
    return any(has_newly_ready_pod(*service, within=seconds_ago) for service in services)


def _has_passed_elsewhere(snapshot: Snapshot, failure: CheckResult) -> bool:
    """Return whether the same check passed for another host on the same gateway port."""
    passed = {(one.id, one.cluster, split_target(one.target)[1]) for one in snapshot.checks if one.status == "ok"}
    return (failure.id, failure.cluster, split_target(failure.target)[1]) in passed


def _read_record_filters(snapshot: Snapshot, cluster_name: str) -> str:
    """Return the arguments that make a cluster's external-dns ignore objects.

    Return an empty string if external-dns was not searched for when the snapshot was taken.
    """
    cluster = snapshot.cluster(cluster_name)
    if cluster is None:
        return ""
    for actor in cluster.of(ACTOR):
        program = find_program(cluster, actor["spec"]["waiting"][0], "records")
        if program:
            return " ".join(list_filters(cluster, program))
    return ""


def _explain_last_lines(lines: tuple[str, ...], check_remedy: Remedy, *, is_halted: bool) -> tuple[str, Remedy]:
    """Return a sentence that summarizes the log of a node with a stalled ledger, and the matching remedy."""
    # Besu logs its reason for rejecting a block at INFO level, followed by the consequences
    failures = list(filter(is_failure, lines))[:_MAX_QUOTED_FAILURES]
    if failures:
        failure = "; ".join(failures)
        remedy = find_remedy(failures[0])
        if states_failed_connection(failure):
            remedy = (remedy or NO_REMEDY) + " " + check_remedy
        return f"The node reports: {failure}", remedy or UNKNOWN
    new_key = next(filter(_NEW_KEY.search, lines), None)
    if new_key:
        return f"The node could not find its key at startup: {new_key}", KEEP_IDENTITY
    late_round = next(filter(_LATE_ROUND.search, lines), None)
    if late_round:
        return f"The node reports: {late_round}", check_remedy + f" {_RESET_ROUNDS}"
    # a node that is missing votes keeps logging consensus attempts
    is_other_wait = is_halted and not any(map(_CONSENSUS.search, lines))
    return f"The node's log ends with: {'; '.join(lines[-3:])}", UNKNOWN if is_other_wait else check_remedy


def _read_last_lines(snapshot: Snapshot, node: ClusterItem) -> tuple[str, ...]:
    """Return the last lines of a ledger node's log, provided that the log has no warnings or errors."""
    for lines in _list_node_logs(snapshot, node):
        if lines and not any(map(is_problem_line, lines)):
            return tuple(quote(extract_message(line)) for line in lines)
    return ()


def _list_node_logs(snapshot: Snapshot, node: ClusterItem) -> Iterator[tuple[str, ...]]:
    """Yield the collected logs of a ledger node.

    The node's container is normally named after the node. If there is no such container, yield the logs of all
    containers.
    """
    for cluster, service in list_node_services(snapshot, node):
        for pod in find_service_pods(cluster, service):
            names = [status.name for status in pod.all_statuses]
            for container in [name for name in names if name.startswith(node.name)] or names:
                yield cluster.logs.get(f"{pod.namespace}/{pod.name}/{container}", ())


def _report_blocking_policies(
    snapshot: Snapshot, failure: FindingDraft, policies_by_host: dict[str, FindingDraft]
) -> Iterator[FindingDraft]:
    """Report the network policies that explain a failed check of a ledger node or host.

    Policies are reported only when a check fails, because some network plugins do not enforce them.
    """
    if failure.code == "LEDGER-PEERS":
        for cluster, service in list_node_services(snapshot, locate_finding(failure)):
            finding = report_closed_peer_port(cluster, service)
            if finding:
                yield finding
    elif failure.facts.outcome in LOST - UNCONNECTED and failure.name in policies_by_host:
        yield policies_by_host[failure.name]


def _report_blocked_hosts(snapshot: Snapshot, cluster_name: str) -> dict[str, FindingDraft]:
    """Return findings for the policies that block a cluster's gateway from its backends, keyed by host.

    The result is empty if any of those hosts responds, because the network plugin is then not enforcing the policies.
    """
    cluster = snapshot.cluster(cluster_name)
    if cluster is None:
        return {}
    policies_by_host: dict[str, FindingDraft] = {}
    for endpoint in snapshot.list_endpoints(cluster_name):
        service = cluster.find("Service", endpoint.service_namespace, endpoint.service_name)
        if service is None or not endpoint.gateway:
            continue
        finding = report_blocked_gateway(cluster, endpoint.gateway.partition("/")[0], service)
        if finding:
            policies_by_host[endpoint.host] = finding
    failed_hosts = {split_target(result.target)[0] for result in snapshot.checks if result.status == "failed"}
    return policies_by_host if failed_hosts >= policies_by_host.keys() else {}


def find_lagging_nodes(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Yield LEDGER-BEHIND for each node that a check found to be behind the others, even if it is just catching up."""
    for result in snapshot.checks:
        if (result.code, result.status) == ("ledger-behind", "warning"):
            yield _report_results(
                snapshot, "LEDGER-BEHIND", locate_check_subject(snapshot, result, "LEDGER-BEHIND"), [result]
            )


@snapshot_rule
def report_lagging_nodes(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report lagging nodes whose logs contain warnings or errors, unless `Health` already has a broken link for them."""
    links = [link for network in snapshot.networks for link in evaluate_health(snapshot, network).broken_links]
    for finding in find_lagging_nodes(snapshot):
        if any((link.state.cluster, link.state.node.release) == (finding.cluster, finding.name) for link in links):
            continue
        logs = _list_node_logs(snapshot, locate_finding(finding))
        if any(is_problem_line(line) for lines in logs for line in lines):
            yield finding


def _list_blames(subject: ClusterItem) -> tuple[str, ...]:
    """Return the key of a host or Service for its finding's `blames`, so that `rollouts` can check for a rollout."""
    return (subject.key,) if subject.kind in {"Host", "Service"} else ()


def _advise_on_changed_route(snapshot: Snapshot, result: CheckResult) -> Remedy | None:
    """Return the remedy and command that restore the route for the address that a check tested."""
    host, port = split_target(result.target)
    cluster = snapshot.cluster(result.cluster)
    if cluster is None:
        return None
    deployed = {(one.namespace, one.name): one for one in cluster.releases if one.status == "deployed"}
    for endpoint in snapshot.list_endpoints(result.cluster):
        release = deployed.get((endpoint.service_namespace, endpoint.release))
        if release and host in {endpoint.host, ""} and port in {None, endpoint.port}:
            return advise_on_release(cluster, release.namespace, release.name, release.revision)
    return None


def choose_finding_code(result: CheckResult) -> str | None:
    """Return the finding code for a check result, or None if the check passed or another rule reports its problem."""
    code = result.code or ""
    is_reported_elsewhere = (
        result.id in _CHECKS_WITH_OWN_RULES or code in _ERRORS_WITH_OWN_RULES or result.category == "exposure"
    )
    if is_reported_elsewhere or is_blocked_link(result) or result.status not in {"failed", "warning"}:
        return None
    if (result.category, result.status) == ("objects", "failed") and code != "route-missing":
        return _ROUTE_CODES.get(code, "GW-ROUTE")
    if code in _DNS_CODES:
        return _DNS_CODES[code]
    if result.status == "warning":
        return "DNS-STALE" if result.id == "dns-resolves" else None
    return _LEDGER_CODES.get(code) or _CODE_BY_CHECK.get(result.id) or _CODE_BY_CATEGORY.get(result.category)


def locate_check_subject(snapshot: Snapshot, result: CheckResult, code: str) -> ClusterItem:
    """Return the item that the finding for a check result should be about."""
    place = partial(ClusterItem, result.cluster)
    host, port = split_target(result.target)
    endpoints = snapshot.list_endpoints(result.cluster)
    if code in ("SVC-PORT", "GW-ADDRESS"):
        gateway = next((e.gateway for e in endpoints if e.gateway), "")
        if gateway:
            return place("Service", *gateway.split("/", 1))
    if result.id == "route-backend":
        service_name, _, service_namespace = host.partition(".")
        return place("Service", service_namespace, service_name)
    if code.startswith("LEDGER-"):
        endpoint = next((e for e in endpoints if e.host == host), None)
        if endpoint:
            return locate_node(snapshot, endpoint)
    if code.startswith("DNS-"):
        domain = _find_domain(snapshot, result.cluster, host)
        if domain:
            return place("Domain", "", domain)
    return place("Host", "", _name_address(host, port, endpoints) if is_address(host) else host)


def _find_domain(snapshot: Snapshot, cluster: str, host: str) -> str | None:
    domains = (network.domains.get(cluster) for network in snapshot.networks)
    return next((domain for domain in domains if domain and f".{host}".endswith(f".{domain}")), None)


def _name_address(address: str, port: int | None, endpoints: Iterable[PlannedEndpoint]) -> str:
    """Return a label for an IP address: the hostname of the only endpoint on that port, or else the address itself."""
    hosts = {endpoint.host for endpoint in endpoints if endpoint.host == address or endpoint.port == port}
    if address in hosts or len(hosts) != 1:
        return address if port is None else f"{address}:{port}"
    return hosts.pop()


@snapshot_rule
def report_ledger_problems(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report LEDGER-* findings from the block heights and peer counts that the checks recorded.

    These values are available even for nodes that do not expose metrics.
    """
    by_network: dict[str, list[LedgerMetrics]] = {}
    for figures in snapshot.ledgers:
        if not figures.channel:  # the checks themselves compare the nodes in a channel
            by_network.setdefault(figures.network, []).append(figures)
    for name, nodes in by_network.items():
        network = next((n for n in snapshot.networks if n.name == name), NetworkFacts(name))
        yield from _report_missing_peers(nodes)
        yield from _report_other_ledgers(network, nodes)
        yield from _report_halt(network, nodes)
        if not evaluate_health(snapshot, network).channels:
            yield from _report_lags(evaluate_channels(nodes)[""])


def _locate_ledger_node(node: LedgerMetrics) -> ClusterItem:
    return ClusterItem(node.cluster, "Ledger", "", node.node)


def _report_node(
    code: str,
    node: LedgerMetrics,
    clause: str,
    remedy: str,
    evidence: Iterable[str],
    command: ShellCommand | None = None,
) -> FindingDraft:
    cause = f"Node {node.organization}/{node.node} {clause}."
    facts = Facts(network=node.network)
    return _locate_ledger_node(node).report(code, cause, remedy, command=command, evidence=evidence, facts=facts)


def _report_missing_peers(nodes: list[LedgerMetrics]) -> Iterator[FindingDraft]:
    remedy = "Review the check results for the node's p2p address and its peers' addresses."
    for node in nodes:
        if node.peers == 0 and len(nodes) > 1:
            command = bevel_tui_command(node.network, "check")
            evidence = [f"peers 0, height {node.height}"]
            yield _report_node("LEDGER-PEERS", node, "has no peers", remedy, evidence, command)


def _report_other_ledgers(network: NetworkFacts, nodes: list[LedgerMetrics]) -> Iterator[FindingDraft]:
    """Report LEDGER-GENESIS for nodes whose genesis block differs from the majority's.

    In a tie, the founder's genesis block counts as correct. The founder's endpoint is the first in the plan.
    """
    namespaces = {(one.cluster, one.release): one.service_namespace for one in network.endpoints}
    founder = next(iter(namespaces), None)
    nodes = sorted((node for node in nodes if node.genesis), key=lambda node: (node.cluster, node.node) != founder)
    usual = select_majority_ledger(nodes)
    for node in (node for node in nodes if node not in usual):
        clause = f"has a different genesis block from {usual[0].node}"
        namespace = namespaces.get((node.cluster, node.node))
        evidence = [f"{one.node}: {one.genesis}, latest block {one.height}" for one in (node, usual[0])]
        # list only names and ages, because a genesis may contain the keys of funded accounts
        command = kubectl(namespace, "get configmaps") if namespace else None
        yield _report_node("LEDGER-GENESIS", node, clause, TWO_LEDGERS, evidence, command)


def _report_halt(network: NetworkFacts, nodes: list[LedgerMetrics]) -> Iterator[FindingDraft]:
    nodes = [node for node in nodes if node.height is not None]
    record = PLATFORMS.get(network.platform)
    pause = min((node.since for node in nodes), default=0.0)
    if record is not None and record.steady_blocks and pause >= _STALLED_AFTER_SECONDS:
        highest = max(nodes, key=lambda node: node.height or 0)
        cause = f"No block has been created for {pause:.0f} s: the latest block is {highest.height}."
        remedy = "Check the validators: more than two thirds of them must be running and connected to each other."
        evidence = [f"{node.node}: height {node.height}" for node in nodes[:5]]
        facts = Facts(network=highest.network)
        yield _locate_ledger_node(highest).report("LEDGER-HEIGHT", cause, remedy, evidence=evidence, facts=facts)


def _report_lags(chain: ChannelHealth) -> Iterator[FindingDraft]:
    remedy = "If the node has just started, wait for it to catch up. Otherwise, check its peers."
    for node in chain.peers:
        lag = chain.find_lag(node)
        if lag:
            evidence = [f"height {node.height}, {lag.front.node}: {lag.front.height}"]
            clause = f"is {lag.blocks} blocks behind {lag.front.node}"
            yield _report_node("LEDGER-BEHIND", node, clause, remedy, evidence)
