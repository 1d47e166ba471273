"""The possible causes that follow from a network's `Health`, for the search in `root_causes`.

The cause of a fault is the broken link that is nearest to the ledger, and a change on that link is the first suspect. What
running programs complain about is a consequence of it.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from itertools import chain

from bevel_tui.diagnosis.finding import ClusterItem
from bevel_tui.diagnosis.health.judge import judge_health
from bevel_tui.diagnosis.health.model import BrokenLink
from bevel_tui.diagnosis.logs.log_lines import is_error, is_failure
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.diagnosis.rules.dependencies import DependencyGraph, list_blamed_nodes, locate_finding, parse_key
from bevel_tui.diagnosis.rules.manual_changes import list_suspects
from bevel_tui.diagnosis.rules.outages import OUTAGE, PARTITION, ROUNDS, is_unreached_pod
from bevel_tui.diagnosis.rules.reachability import choose_finding_code
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import NetworkFacts

#: what running nodes show when they lack their peers
_COMPLAINTS = frozenset(
    {"LEDGER-PEERS", "LEDGER-HEIGHT", "LEDGER-BEHIND", "LEDGER-CHECK", "POD-LOG", "POD-CONNECT", "POD-LIVENESS"}
)
#: problems that keep nodes apart, although the network between their clusters works
_SEPARATING = frozenset(
    {"NET-POLICY", "CLUSTER-DNS", "LEDGER-GENESIS", "CERT-ADDRESS", "CERT-EXPIRED", "CERT-UNKNOWN", "POD-RESOLVE"}
)
#: dependencies between a workload and its problem: ReplicaSet, pod, Kubernetes node
_FAR = 3


def belongs_to(network: NetworkFacts, finding: Finding) -> bool:
    """Whether a finding is about a network's namespaces, or about what all networks in its clusters share."""
    is_shared = finding.namespace in {None, "kube-system"} and finding.cluster in network.clusters
    return is_shared or finding.namespace in network.namespaces.get(finding.cluster, ())


def is_complaint(finding: Finding) -> bool:
    """Whether a running node only tells that it lacks the others."""
    is_from_running_node = finding.kind == "Ledger" or finding.facts.is_from_ready_pod
    return is_from_running_node and (finding.code in _COMPLAINTS or finding.code.endswith("-LEADER"))


class LedgerCauses:
    """The candidates in one network, the best first. `find_root` follows the causes that are chosen so far."""

    def __init__(
        self,
        needs: DependencyGraph,
        network: NetworkFacts,
        findings: Mapping[str, Finding],
        find_root: Callable[[Finding], Finding],
    ) -> None:
        self.network, self.health = network, judge_health(needs.snapshot, network)
        self._needs, self._findings, self._find_root = needs, findings, find_root
        self.is_interrupted = bool(self.health.stopped or self.find_outage(PARTITION))

    def find_outage(self, *codes: str) -> Finding | None:
        """The finding about the whole network with one of these codes."""
        return next((f for f in self._findings.values() if f.code in codes and f.name == self.network.name), None)

    def list_changes(self, finding: Finding) -> Iterator[Finding]:
        """The changes on the broken link that a finding describes. None while a link nearer to the ledger is broken."""
        if finding.code == PARTITION:
            yield from self._list_suspects(self._list_cut_off_senders(), self.health.nodes)
        elif finding.code == OUTAGE and self.health.stopped and not self.health.culprits:
            yield from self._list_suspects(self.health.nodes, ())
        for broken in self._list_described_links(finding):
            if broken.link == "name":
                continue
            if broken.check is not None:
                yield from self._list_suspects((), [broken.state])
            elif broken.link != "blocks" or not self.is_interrupted:
                yield from self._list_suspects([broken.state, *broken.far_ends], broken.far_ends)

    def _list_described_links(self, finding: Finding) -> list[BrokenLink]:
        described = (broken for broken in self.health.broken_links if _describes(finding, broken))
        return [alike for broken in described for alike in self.health.list_alike(broken)]

    def _list_cut_off_senders(self) -> list[NodeState]:
        sources = {source for source, _ in (*self.health.cuts, *self.health.unreached)}
        return [state for state in self.health.nodes if {state.cluster, state.node.organization} & sources]

    def list_errors(self, findings: Iterable[Finding]) -> list[Finding]:
        """The errors among the findings that belong to this network."""
        return [finding for finding in findings if finding.severity == "error" and belongs_to(self.network, finding)]

    def list_link_problems(self, finding: Finding) -> Iterator[Finding]:
        """The errors of the objects between the two ends of the link that a finding describes."""
        errors = self.list_errors(self._findings.values())
        for broken in self._list_described_links(finding):
            if broken.far_ends:
                objects = self._list_lasting_objects((broken.state, *broken.far_ends))
                yield from (error for error in self._list_blamed(errors, objects) if not is_complaint(error))
                yield from self._list_obstacles(errors, broken.far_ends)

    def _list_lasting_objects(self, states: Sequence[NodeState]) -> list[ClusterItem]:
        node_ids = {state.node.id for state in states}
        steps = [step for step in self.network.steps if step.id in node_ids]
        return [parse_key(step.cluster, key) for step in steps for key in step.renders if not key.startswith("Job/")]

    def _list_suspects(self, programs: Sequence[NodeState], ways: Sequence[NodeState]) -> list[Finding]:
        ids = []
        for state in programs:
            ids += list_suspects(self._needs.snapshot, state.cluster, state.node.namespace, state.node.release, "node")
        for state in ways:
            ids += list_suspects(self._needs.snapshot, state.cluster, state.node.namespace, state.node.release, "way")
        return [self._findings[key] for key in ids if key in self._findings]

    def find_unreached_pod(self, failure: Finding) -> Finding | None:
        """The finding about the node behind a failed host, if it answers everybody but its gateway."""
        for state in self.health.nodes if failure.kind == "Host" else ():
            if failure.name.partition(":")[0] in state.hosts:
                place = ClusterItem(state.cluster, "Pod", state.node.namespace, state.pod)
                unreached = filter(is_unreached_pod, self._findings.values())
                return next((finding for finding in unreached if locate_finding(finding) == place), None)
        return None

    def list_outage_causes(self, outage: Finding, standing: Sequence[Finding]) -> Iterator[Finding]:
        """The possible root causes of a finding about the whole network, among the `standing` ones and the changes."""
        own = self.list_errors(standing)
        obstacles = [self._find_root(finding) for finding in self._list_obstacles(own, self.health.nodes)]
        if outage.code == PARTITION:
            yield from (root for root in obstacles if not is_complaint(root))
            yield from self.list_changes(outage)
            return
        yield from map(self._find_root, self._list_blamed(standing, [parse_key("", key) for key in outage.blames]))
        for broken in self.health.broken_links:
            if broken.state in self.health.culprits and (cause := self.find_link_cause(broken, standing)):
                yield cause
        roots = [self._find_root(finding) for finding in own if is_complaint(finding)]
        yield from filter(self._explains_halt, roots)
        if rounds := self.find_outage(ROUNDS):
            yield rounds
        yield from (*obstacles, *self.list_changes(outage))
        if not self.health.strangers:  # otherwise the outage names a cause, and the complaints follow from it
            yield from roots

    def _explains_halt(self, root: Finding) -> bool:
        """Whether a finding names another reason for missing blocks than waiting validators, such as a block that they refuse."""
        if root.code == "LEDGER-HEIGHT":
            return any(map(is_failure, root.evidence))
        if root.code == "POD-LOG":
            validators = {(s.cluster, s.node.namespace, s.pod) for s in self.health.nodes if s.node.role == "validator"}
            return (root.cluster, root.namespace, root.name) in validators and any(map(is_error, root.evidence))
        return not is_complaint(root)

    def find_link_cause(self, broken: BrokenLink, standing: Sequence[Finding]) -> Finding | None:
        """The root cause of a broken link. None if only a complaint describes it, or if it is a normal wait."""
        candidates = [finding for finding in standing if _describes(finding, broken)]
        if broken.link in {"pod", "program", "blocks"}:
            workloads = [parse_key(broken.state.cluster, key) for key in broken.state.workloads]
            candidates += self._list_blamed(standing, workloads)
        roots = (self._find_root(candidate) for candidate in candidates if candidate.severity == "error")
        return next((root for root in roots if not is_complaint(root)), None)

    def _list_blamed(self, findings: Sequence[Finding], dependencies: list[ClusterItem]) -> list[Finding]:
        """The problems of workloads and of what they depend on, the closest first."""
        for _ in range(_FAR):
            dependencies = list(dict.fromkeys(chain(dependencies, *map(self._needs.of, dependencies))))
        by_subject: dict[ClusterItem, Finding] = {}
        for finding in findings:
            for node in list_blamed_nodes(finding):
                by_subject.setdefault(node, finding)
            if finding.code not in {"EXPOSED", "POD-LOG"}:
                by_subject.setdefault(locate_finding(finding), finding)
        objects = (one for one in dependencies if one.kind not in {"Cluster", "Namespace"})
        return [by_subject[one] for one in objects if one in by_subject]

    def _list_obstacles(self, errors: Sequence[Finding], states: Sequence[NodeState]) -> Iterator[Finding]:
        """The errors on the way to these nodes, in the separated clusters if there are any."""
        clusters = {cluster for cut in self.health.cuts for cluster in cut} or set(self.network.clusters)
        places = {endpoint.gateway for endpoint in self.network.endpoints}.union(*(state.hosts for state in states))
        lost = {one.cluster for one in self._needs.snapshot.clusters if one.access.state == "unreachable"}
        for error in (error for error in errors if error.cluster in clusters):
            is_on_way = error.kind == "Domain" or not places.isdisjoint({error.name, f"{error.namespace}/{error.name}"})
            if is_on_way or error.code in _SEPARATING or error.cluster in lost:
                yield error


def _describes(finding: Finding, broken: BrokenLink) -> bool:
    """Whether a finding is about the failed check of a link, or else about the link itself."""
    if (check := broken.check) is None:
        node = broken.state.node
        return locate_finding(finding) == (broken.state.cluster, "Ledger", node.namespace, node.release)
    if finding.kind == "Domain":
        return (finding.cluster, finding.code) == (check.cluster, choose_finding_code(check))
    if finding.kind == "Service":
        return (finding.cluster, f"{finding.namespace}/{finding.name}") == (check.cluster, check.target)
    return finding.kind == "Host" and finding.name.partition(":")[0] == broken.host
