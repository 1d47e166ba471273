"""Derive candidate causes from a network's `Health`, for the search in `root_causes`.

A request reaches a node along a path of links, such as its DNS name, gateway, Service and pod (see `BrokenLink`). The
search starts at the broken link, and continues with its pod and all of that pod's containers, the pod's volumes, and
its machine. A manual change to the broken link is the most likely cause. Errors reported by running nodes are treated
as consequences ("secondary errors"), and anything outside the path comes last.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import partial
from itertools import chain

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.causes.affected_stages import STAGES_BY_CODE, list_link_stages, list_outage_stages
from bevel_tui.diagnosis.finding import ClusterItem, has_no_remedy
from bevel_tui.diagnosis.health.broken_path import PathPod, list_path_pods, sort_links
from bevel_tui.diagnosis.health.evaluate import evaluate_health
from bevel_tui.diagnosis.health.failed_relays import RELAY_STEP
from bevel_tui.diagnosis.health.model import VOTER_ROLES, BrokenLink
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.logs.log_lines import is_error, is_failure
from bevel_tui.diagnosis.relations.clocks import measure_clock_error
from bevel_tui.diagnosis.relations.failed_checks import is_timed_out
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState, list_node_pods, read_shape
from bevel_tui.diagnosis.rules.chain_faults import CROWDED, FUTURE, TURNS, WAITING
from bevel_tui.diagnosis.rules.clock_skew import SKEW
from bevel_tui.diagnosis.rules.cluster_resolvers import UPSTREAM
from bevel_tui.diagnosis.rules.commit_delays import is_keeping_up
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph, list_blamed_nodes, locate_finding, parse_key
from bevel_tui.diagnosis.rules.ledger_settings import LEDGER_SETTING, SETTING, list_configuration_suspects
from bevel_tui.diagnosis.rules.manual_changes import list_suspects
from bevel_tui.diagnosis.rules.outages import HUNG, OUTAGE, PARTITION, ROUNDS, is_pod_unreachable_from_gateway
from bevel_tui.diagnosis.rules.reachability import choose_finding_code
from bevel_tui.diagnosis.rules.shortages import AT_LIMIT
from bevel_tui.diagnosis.rules.unapproved_contracts import NOT_APPROVED, list_unapproved_places
from bevel_tui.records.findings import AnyFinding, FindingDraft
from bevel_tui.records.snapshot import NetworkFacts

#: maximum number of dependency hops from a workload to its problem: ReplicaSet, pod, Kubernetes node
_MAX_HOPS = 3
#: the findings from our own requests, and from the chain's blocks and pools
_REFUSALS = {"LEDGER-LOAD", "LEDGER-PLAN", "LEDGER-DENIED"}
_DELAYS = {CROWDED, WAITING}
#: Fabric accepts signed requests whose time is off by this much [fabric: sampleconfig/core.yaml, authentication.timewindow]
_REQUEST_WINDOW_SECONDS = 900.0


def belongs_to(network: NetworkFacts, finding: AnyFinding) -> bool:
    """Return whether a finding concerns a network's namespaces or the shared components of its clusters."""
    if finding.facts.network or not finding.cluster:  # this machine concerns every network
        return finding.facts.network in ("", network.name)
    is_shared = finding.namespace in {None, "kube-system"} and finding.cluster in network.clusters
    return is_shared or finding.namespace in network.namespaces.get(finding.cluster, ())


def is_lost_contact(finding: FindingDraft) -> bool:
    """Return whether a finding only shows that a running node has lost contact with the other nodes."""
    is_from_running_node = finding.kind == "Ledger" or finding.facts.is_from_ready_pod
    return is_from_running_node and (finding.code in list_codes("lost-contact") or finding.code.endswith("-LEADER"))


def is_symptom(finding: FindingDraft) -> bool:
    """Return whether a finding identifies a broken link but not its cause."""
    return finding.code in list_codes("symptom") or is_timed_out(finding) or is_pod_unreachable_from_gateway(finding)


def list_ledger_causes(graph: DependencyGraph, findings: Mapping[str, FindingDraft]) -> list[LedgerCauses]:
    """Return a `LedgerCauses` for each network. `findings` is keyed by ID and must already be linked to causes."""

    def find_root(finding: FindingDraft) -> FindingDraft:
        cause = findings.get(finding.caused_by or "")
        return find_root(cause) if cause else finding

    return [LedgerCauses(graph, network, findings, find_root) for network in graph.snapshot.networks]


class LedgerCauses:
    """Lists the candidate causes in one network, most likely first.

    `find_root` returns a finding's root cause, based on the causes chosen so far.
    """

    def __init__(
        self,
        graph: DependencyGraph,
        network: NetworkFacts,
        findings: Mapping[str, FindingDraft],
        find_root: Callable[[FindingDraft], FindingDraft],
    ) -> None:
        self.network = network
        self.health = evaluate_health(graph.snapshot, network)
        self._graph = graph
        self._findings = findings
        self._find_root = find_root
        self.is_interrupted = bool(self.health.stopped or self.find_outage(PARTITION))
        self.pods = list_path_pods(graph.snapshot, self.health)
        self._needed_nodes = [state for state in self.health.nodes if state not in self.health.tolerated]

    def list_path_causes(self, reported: Sequence[FindingDraft]) -> list[FindingDraft]:
        """Return the root causes on the broken path in search order, or an empty list if the ledger is not impaired."""
        reported = [finding for finding in reported if finding.code not in list_codes("idle-node")]
        outages = (f for f in reported if f.code in list_codes("network-wide") and f.name == self.network.name)
        on_path = list(outages)
        for broken in sort_links(self.health):
            on_path += filter(None, [self.find_link_cause(broken, reported)])
            on_path += (finding for finding in reported if _describes(finding, broken))
        by_subject = group_pairs((locate_finding(finding), finding) for finding in reported)
        for item in (item for path_pod in self.pods for item in path_pod.list_items()):
            on_path += by_subject.get(item, ())
        return list({root.id: root for root in map(self._find_root, on_path)}.values())

    def is_unknown_log(self, finding: FindingDraft) -> bool:
        """Return whether a finding merely quotes an unrecognized log line from one of the ledger's running pods.

        Such a line is not accepted as the cause of a broken path, nor as a fault in a ledger that passes every test.
        Nor does it explain why another operator's validator is missing. The same goes for a line of any kind that only
        reports another node's failure.
        """
        is_own = finding.namespace in self.network.namespaces.get(finding.cluster, ())
        if finding.code != "POD-LOG" or not is_own:
            return False
        if not has_no_remedy(finding):
            return self._is_about_failed_partner(finding)
        external = (state.node for state in self.health.nodes if state.is_external)
        is_explained_elsewhere = any(self.health.verdict.find(node).answer == "no" for node in external)
        return self.health.is_impaired or is_explained_elsewhere or self._is_proven_healthy(finding)

    def _is_about_failed_partner(self, log: FindingDraft) -> bool:
        """Return whether a log names a host of another organization that has a fault of its own."""
        faults = (one for one in self.health.broken_links if one.link != "requests" and not one.is_unconfirmed)
        failed = {one.state.node.namespace for one in faults} - {log.namespace}
        hosts = (endpoint.host for endpoint in self.network.endpoints if endpoint.service_namespace in failed)
        return any(host in log.facts.quotation for host in hosts)

    def _is_proven_healthy(self, log: FindingDraft) -> bool:
        """Return whether the ledger works, no check has failed, and the node that logged an error is responding."""
        has_failed_check = any(check.status == "failed" for check in self._graph.snapshot.checks)
        responding = {(state.node.namespace, state.pod) for state in self.health.nodes if state.has_answered}
        is_working = self.health.answer == "yes" and not self.health.reason
        return is_working and not has_failed_check and (log.namespace, log.name) in responding

    def list_affected_pods(self, symptom: FindingDraft) -> list[PathPod]:
        """Return the pods on the part of the path that a symptom affects."""
        if symptom.kind == "Pod":
            return [one for one in self.pods if one.item == locate_finding(symptom)]
        if symptom.code in list_codes("network-wide"):
            return self.pods if symptom.name == self.network.name else []
        ends = [end for broken in self.list_described_links(symptom) for end in (broken.state, *broken.far_ends)]
        gateways = [one for one in self.pods if one.state is None and one.cluster.cluster == symptom.cluster]
        return [one for one in self.pods if one.state in ends] + (gateways if symptom.kind == "Host" else [])

    def list_shortages(self, symptom: FindingDraft) -> Iterator[FindingDraft]:
        """Yield the exhausted resource limits and busy machines that explain a symptom.

        Nodes that are still starting are skipped, because high usage is normal for them. Busy machines are common and
        slow down all of their pods, so they only explain general slowness. They do not explain an unresponsive node if
        other nodes on the same machine are responding.
        """
        if not self._may_be_overloaded(symptom):
            return
        is_slow = symptom.code in list_codes("slowness") and not self.health.unknown_voters
        is_overloaded = is_timed_out(symptom) or symptom.code in list_codes("sign-of-overload")
        codes: set[str] = set()
        if is_slow:
            codes = set(list_codes("shortage"))
        elif is_overloaded:
            codes = {AT_LIMIT}
        shortages = {locate_finding(finding): finding for finding in self._findings.values() if finding.code in codes}
        for path_pod in self.list_affected_pods(symptom) if shortages else ():
            if symptom.kind != "Pod" and path_pod.state and path_pod.state.settled > self._graph.snapshot.taken:
                continue
            if symptom.kind == "Pod" and self._has_responding_neighbour(path_pod):
                yield from filter(None, [shortages.get(path_pod.item)])
            elif path_pod.state is None or path_pod.state.pod or symptom.kind == "Pod":
                yield from (shortages[item] for item in path_pod.list_items() if item in shortages)

    def _may_be_overloaded(self, symptom: FindingDraft) -> bool:
        """Load makes a node slow. It doesn't make it refuse requests, or delay commits at a node that keeps up."""
        missed = self.health.missed_nodes
        if symptom.code == OUTAGE and missed and all(state.is_external for state in missed):
            return False  # our own voters respond, and our machines do not slow down the others'
        links = self.list_described_links(symptom)
        if symptom.code == OUTAGE and not self.health.is_consensus_down:
            links = list(self.health.broken_links)
        for broken in links:
            is_waiting = broken.step == "commit" and is_keeping_up(self.health, broken.state)
            if not (broken.is_refusal or is_waiting):
                return True
        return not links

    def _has_responding_neighbour(self, path_pod: PathPod) -> bool:
        """Return whether another ledger node on the same machine as the pod is responding."""
        cluster = path_pod.cluster
        machine = path_pod.pod.pod_spec.node_name
        states = (state for state in self.health.nodes if state.cluster == cluster.cluster and state.has_answered)
        return any(pod.pod_spec.node_name == machine for state in states for pod in list_node_pods(cluster, state))

    def find_outage(self, *codes: str) -> FindingDraft | None:
        """Return the network-wide finding with one of the given codes, if there is one."""
        return next((f for f in self._findings.values() if f.code in codes and f.name == self.network.name), None)

    def find_hanging_link(self, finding: FindingDraft) -> FindingDraft | None:
        """Return the finding about what leaves a node waiting: links that drop large packets, or a hung chaincode."""
        trace = finding.trace
        if trace is not None and (trace.origin, trace.cluster) in self.health.hanging_links:
            return self.find_outage(PARTITION)
        peers = {one.state.node.namespace for one in self.list_described_links(finding) if one.link == "blocks"}
        servers = {one.state.pod for one in self.health.broken_links if one.holds_up_peer}
        hangs = (one for one in self._findings.values() if one.code == HUNG)
        return next((hang for hang in hangs if hang.namespace in peers and hang.name in servers), None)

    def list_partner_faults(self, finding: FindingDraft) -> Iterator[FindingDraft]:
        """For an inactive voter, yield the findings about the broken links of the organizations that may own it."""
        if (finding.code, finding.name) != ("LEDGER-VOTERS", self.network.name):
            return
        owners = {state.node.organization for state in self.health.missed_nodes}
        for broken in (one for one in sort_links(self.health) if one.state.node.organization in owners):
            yield from (one for one in self._findings.values() if _describes(one, broken))

    def list_changes(self, finding: FindingDraft) -> Iterator[FindingDraft]:
        """Yield the changes to objects and to the ledger's settings that may explain a finding, most likely first.

        A setting comes first if it stops transactions by itself, or was changed after the most likely object.
        """
        objects = list(self._list_changed_objects(finding))
        latest = (objects[0].facts.changed_at or 0.0) if objects else 0.0
        settings = self.list_settings(finding)
        first = [one for one in settings if one.code == LEDGER_SETTING or (one.facts.changed_at or 0.0) >= latest]
        yield from self._list_missing_approvals(finding)
        yield from first
        yield from objects
        yield from (one for one in settings if one not in first)

    def _list_missing_approvals(self, symptom: FindingDraft) -> Iterator[FindingDraft]:
        snapshot = self._graph.snapshot
        for broken in self.list_described_links(symptom):
            places = list_unapproved_places(snapshot, self.network, broken.contract, broken.state.node.organization)
            yield from (one for one in self._findings.values() if one.code == NOT_APPROVED and one.name in places)

    def list_settings(self, symptom: FindingDraft) -> list[FindingDraft]:
        """Return the findings about the ledger's configuration that can explain a symptom, most likely first."""
        if all(finding.kind != SETTING for finding in self._findings.values()):
            return []
        find = partial(list_configuration_suspects, self._graph.snapshot, self.network)
        ids = []
        if symptom.code in {OUTAGE, PARTITION} and symptom.name == self.network.name:
            ids += find(list_outage_stages(self.health))
        elif symptom.code in STAGES_BY_CODE and belongs_to(self.network, symptom):
            ids += find(STAGES_BY_CODE[symptom.code])
        for broken in self.list_described_links(symptom):
            # a change to one organization's settings does not explain why only another one is blocked
            organization = self.health.blocked[0] if len(self.health.blocked) == 1 and not broken.far_ends else ""
            for channel in broken.channels or ("",):
                ids += find(
                    list_link_stages(broken), channel=channel, contract=broken.contract, organization=organization
                )
        return [self._findings[key] for key in dict.fromkeys(ids) if key in self._findings]

    def list_wrong_clocks(self, symptom: FindingDraft) -> Iterator[FindingDraft]:
        """Yield the clusters whose clocks are far enough off to explain why their running nodes are rejected."""
        links = [one for one in self.list_described_links(symptom) if list_link_stages(one)]
        clusters = {state.cluster for broken in links for state in (broken.state, *broken.far_ends)}
        if (
            symptom.code in {OUTAGE, PARTITION}
            and symptom.name == self.network.name
            and list_outage_stages(self.health)
        ):
            clusters.update(self.network.clusters)
        if symptom.code == TURNS and any(_is_about_node(symptom, state) for state in self.health.nodes):
            clusters.add(symptom.cluster)
        shape = read_shape(self.network.document)
        has_timed_blocks = bool(shape and shape.metrics and shape.metrics.block_period)
        for finding in self._findings.values():
            if (finding.code, finding.kind) == (SKEW, "Cluster") and finding.cluster in clusters:
                error = measure_clock_error(self._graph.snapshot, finding.cluster)
                if not finding.facts.is_guess and (has_timed_blocks or error > _REQUEST_WINDOW_SECONDS):
                    yield finding

    def _list_changed_objects(self, finding: FindingDraft) -> Iterator[FindingDraft]:
        """Yield the manual changes that may have broken the link that a finding describes.

        Nothing is yielded if another link, closer to the ledger, is broken too.
        """
        if finding.code == WAITING and finding.name == self.network.name:
            validators_first = sorted(self._needed_nodes, key=lambda state: state.node.role not in VOTER_ROLES)
            yield from self._list_suspects(validators_first, ())
        elif finding.code == PARTITION:
            yield from self._list_suspects(self._list_cut_off_senders(), self._needed_nodes)
        elif finding.code == OUTAGE and self.health.stopped and not self.health.failed_nodes:
            far_ends = [state for broken in self.health.broken_links for state in broken.far_ends]
            yield from self._list_suspects(self._needed_nodes, far_ends)
        for broken in self.list_described_links(finding):
            if broken.link == "dns":
                continue
            if broken.check is not None:
                yield from self._list_suspects((), [broken.state])
            elif broken.link != "blocks" or not self.is_interrupted:
                yield from self._list_suspects([broken.state, *broken.far_ends], broken.far_ends)

    def list_described_links(self, finding: FindingDraft) -> list[BrokenLink]:
        """Return the broken links that a finding is about."""
        described = (broken for broken in self.health.broken_links if _describes(finding, broken))
        return [alike for broken in described for alike in self.health.list_similar_links(broken)]

    def _list_cut_off_senders(self) -> list[NodeState]:
        sources = {source for source, _ in self.health.cuts} | {loss.source for loss in self.health.packet_losses}
        return [state for state in self._needed_nodes if state.cluster in sources]

    def list_errors(self, findings: Iterable[FindingDraft]) -> list[FindingDraft]:
        """Return the error-level findings that belong to this network."""
        return [finding for finding in findings if finding.severity == "error" and belongs_to(self.network, finding)]

    def list_link_problems(self, finding: FindingDraft) -> Iterator[FindingDraft]:
        """Yield the errors of the objects at and between the two ends of the link that a finding describes."""
        errors = self.list_errors(self._findings.values())
        for broken in self.list_described_links(finding):
            if broken.far_ends:
                objects = self._list_long_lived_objects((broken.state, *broken.far_ends))
                yield from (error for error in self._list_blamed(errors, objects) if not is_lost_contact(error))
                yield from self._list_obstacles(errors, broken.far_ends)
                blocked = [link for link in self.health.broken_links if link.host and link.state in broken.far_ends]
                yield from (error for error in errors for link in blocked if _describes(error, link))
            else:
                yield from self._list_pod_faults(errors, [broken.state])

    def _list_pod_faults(self, errors: Sequence[FindingDraft], states: Sequence[NodeState]) -> Iterator[FindingDraft]:
        """Yield the definite faults of these nodes' pods, volumes and machines. A pod can stay ready on a full disk."""
        items = {item for path_pod in self.pods if path_pod.state in states for item in path_pod.list_items()}
        for error in errors:
            is_definite = not (is_symptom(error) or is_lost_contact(error) or error.code in list_codes("shortage"))
            if is_definite and locate_finding(error) in items:
                yield error

    def list_ledger_answers(self, symptom: FindingDraft) -> Iterator[FindingDraft]:
        """Yield what the ledger itself has shown about a symptom that counters, checks or logs only count."""
        if symptom.code == OUTAGE:
            codes = {FUTURE, TURNS} if self.health.is_consensus_down else _REFUSALS | _DELAYS
        elif symptom.code == "LEDGER-REQUESTS":
            steps = {broken.step for broken in self.list_described_links(symptom)}
            codes = _DELAYS if "block" in steps else _REFUSALS if steps - {"commit", RELAY_STEP} else set()
        else:
            codes = _REFUSALS | _DELAYS if symptom.code in {"LEDGER-CHECK", "FAB-POLICY"} else set()
        for finding in self._findings.values() if codes and belongs_to(self.network, symptom) else ():
            if finding.code in codes and belongs_to(self.network, finding):
                yield finding

    def _list_long_lived_objects(self, states: Sequence[NodeState]) -> list[ClusterItem]:
        node_ids = {state.node.id for state in states}
        steps = [step for step in self.network.steps if step.id in node_ids]
        return [parse_key(step.cluster, key) for step in steps for key in step.renders if not key.startswith("Job/")]

    def _list_suspects(self, nodes: Sequence[NodeState], destinations: Sequence[NodeState]) -> list[FindingDraft]:
        """Return the manual changes to `nodes` themselves, and to the network paths to `destinations`."""
        ids = []
        for state in nodes:
            ids += list_suspects(self._graph.snapshot, state.cluster, state.node.namespace, state.node.release, "node")
        for state in destinations:
            ids += list_suspects(self._graph.snapshot, state.cluster, state.node.namespace, state.node.release, "way")
        return [self._findings[key] for key in ids if key in self._findings]

    def find_unreached_pod(self, failure: FindingDraft) -> FindingDraft | None:
        """For a failed host, return the finding that the gateway cannot reach the host's node.

        Such a finding exists only if the node itself is responding. Return None if there is none.
        """
        for state in self.health.nodes if failure.kind == "Host" else ():
            if failure.name.partition(":")[0] in state.hosts:
                place = ClusterItem(state.cluster, "Pod", state.node.namespace, state.pod)
                unreached = filter(is_pod_unreachable_from_gateway, self._findings.values())
                return next((finding for finding in unreached if locate_finding(finding) == place), None)
        return None

    def list_outage_causes(self, outage: FindingDraft, reported: Sequence[FindingDraft]) -> Iterator[FindingDraft]:
        """Yield the possible root causes of a network-wide finding, from `reported` and from the manual changes."""
        tolerated = {name for state in self.health.tolerated for name in state.hosts}
        own = [error for error in self.list_errors(reported) if error.name not in tolerated]
        obstacles = [self._find_root(finding) for finding in self._list_obstacles(own, self.health.nodes)]
        if outage.code == PARTITION:
            yield from (root for root in obstacles if not is_lost_contact(root))
            yield from self.list_changes(outage)
            yield from self.list_wrong_clocks(outage)
            return
        yield from map(self._find_root, self._list_blamed(reported, [parse_key("", key) for key in outage.blames]))
        if all(state.state != "down" for state in self.health.failed_nodes):
            yield from map(self._find_root, self.list_ledger_answers(outage))
        for broken in self.health.broken_links:
            if broken.state in self.health.failed_nodes or not (
                self.health.stopped or broken.state in self.health.tolerated
            ):
                cause = self.find_link_cause(broken, reported)
                if cause:
                    yield cause
        if self.list_settings(outage):
            yield from self.list_changes(outage)
        roots = [self._find_root(finding) for finding in own if is_lost_contact(finding)]
        yield from filter(self.explains_halt, roots)
        voters = [state for state in self._needed_nodes if state.node.role in VOTER_ROLES]
        yield from map(self._find_root, self._list_pod_faults(own, voters if self.health.is_consensus_down else ()))
        rounds = self.find_outage(ROUNDS)
        if rounds:
            yield rounds
        yield from (*obstacles, *self.list_changes(outage), *self.list_wrong_clocks(outage))

    def explains_halt(self, root: FindingDraft) -> bool:
        """Return whether a finding gives a real reason why block production stopped, such as a rejected block.

        Validators that are merely waiting for each other do not count as a reason.
        """
        if root.code == "LEDGER-HEIGHT":
            return any(map(is_failure, root.evidence))
        if root.code == "POD-LOG":
            validators = {(s.cluster, s.node.namespace, s.pod) for s in self.health.nodes if s.node.role == "validator"}
            return (root.cluster, root.namespace, root.name) in validators and any(map(is_error, root.evidence))
        return not is_lost_contact(root)

    def find_link_cause(self, broken: BrokenLink, reported: Sequence[FindingDraft]) -> FindingDraft | None:
        """Return the root cause of a broken link, or None if there are only secondary errors or normal waits."""
        candidates = [finding for finding in reported if _describes(finding, broken)]
        if broken.link in {"pod", "program", "blocks"}:
            workloads = [parse_key(broken.state.cluster, key) for key in broken.state.workloads]
            candidates += self._list_blamed(reported, workloads)
            candidates += self._list_dns_outages(broken.state)
        causes = [candidate for candidate in candidates if candidate.severity == "error"]
        if broken.link == "pod":  # a pod that cannot be scheduled or pulled is only a warning at first
            causes += [one for one in candidates if (one.kind, one.severity) == ("Pod", "warning")]
        roots = map(self._find_root, causes)
        return next((root for root in roots if not is_lost_contact(root)), None)

    def list_startup_blockers(self, failure: FindingDraft) -> Iterator[FindingDraft]:
        """Yield the cluster-wide problems that keep the node behind a failed host from becoming ready."""
        for state in self.health.nodes if failure.kind == "Host" else ():
            if failure.name.partition(":")[0] in state.hosts:
                yield from self._list_dns_outages(state)

    def _list_dns_outages(self, state: NodeState) -> Iterator[FindingDraft]:
        """If a node is down, yield the DNS outages in its cluster.

        These can keep the node from starting, because it looks up its peers at startup.
        """
        for finding in self._findings.values() if state.state == "down" else ():
            if finding.code in {"CLUSTER-DNS", UPSTREAM} and (finding.cluster, finding.severity) == (
                state.cluster,
                "error",
            ):
                yield finding

    def find_link_symptom(self, reported: Sequence[FindingDraft]) -> FindingDraft | None:
        """Find the finding about the first broken link and return its root cause, even if that is a secondary error."""
        described = (f for broken in sort_links(self.health) for f in reported if _describes(f, broken))
        return next(map(self._find_root, described), None)

    def _list_blamed(self, findings: Sequence[FindingDraft], dependencies: list[ClusterItem]) -> list[FindingDraft]:
        """Return the findings about the given workloads and their dependencies, closest first."""
        for _ in range(_MAX_HOPS):
            dependencies = list(dict.fromkeys(chain(dependencies, *map(self._graph.of, dependencies))))
        by_subject: dict[ClusterItem, FindingDraft] = {}
        for finding in findings:
            for node in list_blamed_nodes(finding):
                by_subject.setdefault(node, finding)
            if finding.code not in list_codes("breaks-no-link"):
                by_subject.setdefault(locate_finding(finding), finding)
        objects = (one for one in dependencies if one.kind not in {"Cluster", "Namespace"})
        return [by_subject[one] for one in objects if one in by_subject]

    def _list_obstacles(self, errors: Sequence[FindingDraft], states: Sequence[NodeState]) -> Iterator[FindingDraft]:
        """Yield the errors on the path to the given nodes.

        During a partition, only the affected clusters are searched.
        """
        clusters = {cluster for cut in self.health.cuts for cluster in cut} or set(self.network.clusters)
        places = {endpoint.gateway for endpoint in self.network.endpoints}.union(*(state.hosts for state in states))
        lost = {one.cluster for one in self._graph.snapshot.clusters if one.access.state == "unreachable"}
        for error in (error for error in errors if error.cluster in clusters):
            is_on_path = error.kind == "Domain" or not places.isdisjoint(
                {error.name, f"{error.namespace}/{error.name}"}
            )
            if (
                is_on_path
                or error.trace is not None
                or error.code in list_codes("blocks-connections")
                or error.cluster in lost
            ):
                yield error


def _is_about_node(finding: FindingDraft, state: NodeState) -> bool:
    return locate_finding(finding) == (state.cluster, "Ledger", state.node.namespace, state.node.release)


def _describes(finding: FindingDraft, broken: BrokenLink) -> bool:
    """Return whether a finding is about a broken link.

    If a check detected the fault, the finding must be about that check. Otherwise, it must be about the link's node.
    """
    check = broken.check
    if check is None:
        node = broken.state.node
        if finding.code == "LEDGER-ISOLATED":
            return locate_finding(finding) == (broken.state.cluster, "Pod", node.namespace, broken.state.pod)
        return _is_about_node(finding, broken.state)
    if finding.kind == "Domain":
        return (finding.cluster, finding.code) == (check.cluster, choose_finding_code(check))
    if finding.kind == "Service":
        return (finding.cluster, f"{finding.namespace}/{finding.name}") == (check.cluster, check.target)
    is_same_target = (finding.cluster, finding.facts.check_target) == (check.cluster, check.target)
    return finding.kind == "Host" and (is_same_target or finding.name.partition(":")[0] == broken.host)
