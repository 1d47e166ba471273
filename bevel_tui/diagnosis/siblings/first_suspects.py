"""Add the differences between siblings to a diagnosis: as a table for each cause, and as the cause of mere symptoms."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from bevel_tui.diagnosis.catalogue import list_codes
from bevel_tui.diagnosis.causes.ledger_causes import is_lost_contact, is_symptom
from bevel_tui.diagnosis.finding import ClusterItem, has_no_remedy
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.indexes import group_pairs
from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from bevel_tui.diagnosis.rules.outages import PARTITION
from bevel_tui.diagnosis.siblings.compare import Deviation, list_deviations, sort_deviations
from bevel_tui.diagnosis.siblings.repairs import advise_on_deviation
from bevel_tui.diagnosis.siblings.replicas import Replica, add_chaincode_servers, list_working_siblings, select_failing
from bevel_tui.diagnosis.siblings.snapshot_traits import describe_replica
from bevel_tui.records.findings import Clue, Facts, FindingDraft, list_causes
from bevel_tui.records.node_traits import NodeDifference
from bevel_tui.records.remedy import Basis, Remedy
from bevel_tui.records.snapshot import NetworkFacts
from bevel_tui.text.enumerations import join_names

DIFFERS = "LEDGER-DIFFERS"
DISAGREES = "LEDGER-DISAGREES"
_MAX_ROWS = 12
_MAX_WARNINGS = 2
#: a node has probably worked with a difference that is older than this many seconds
_MAX_SUSPECT_AGE = 24 * 3600
#: a hostname, an IP address or an image, which is too specific to be in a message by chance
_ADDRESS = re.compile(r"\w[\w-]*(?:[./:@][\w-]+){2,}")


class SiblingComparison:
    """Compares one network's nodes. `findings` holds the result by ID, in no particular order."""

    def __init__(
        self, network: NetworkFacts, health: Health, replicas: Sequence[Replica], findings: Sequence[FindingDraft]
    ) -> None:
        self.findings = {finding.id: finding for finding in findings}
        self._network = network
        self._health = health
        self._replicas = replicas
        self._failing = select_failing(health, replicas, findings)
        self._descriptions = {replica: describe_replica(replica) for replica in replicas}
        self._disagreements: dict[Replica, FindingDraft] = {}

    def explain(self, disagreements: Sequence[Deviation]) -> None:
        """Report the `disagreements`, and compare the failing nodes behind each root cause with their siblings."""
        trees = group_pairs((list_causes(one, self.findings)[-1].id, one) for one in self.findings.values())
        if all(finding.code != "LEDGER-GENESIS" for finding in self.findings.values()):  # those are two ledgers
            by_origin = (((one.replica.node.organization, one.trait.origin), one) for one in disagreements)
            for deviations in group_pairs(by_origin).values():
                self._report_disagreement(deviations)
        for root_id, tree in trees.items():
            self._explain_root(self.findings[root_id], self._list_subjects(tree))

    def _report_disagreement(self, deviations: Sequence[Deviation]) -> None:
        first = deviations[0]
        others = join_names(first.publish().others, most=2) or "its release"
        if first.trait.source == "image":
            cause = f"{first.replica.node} runs a different image than {others}, so their endorsements may not match."
        else:
            cause = f"The genesis rules of {first.replica.node} differ from those of {others}, so it may reject valid blocks."
        warnings = [one for one in self._compare(first.replica) if one.trait.source == "log"]
        finding = _report(DISAGREES, first, cause, advise_on_deviation(first))
        finding = replace(finding, differences=_make_table([*deviations, *warnings]))
        self.findings[finding.id] = finding
        self._disagreements |= dict.fromkeys((one.replica for one in deviations), finding)

    def _list_subjects(self, tree: Sequence[FindingDraft]) -> list[Replica]:
        """Return the failing nodes that a root cause or its consequences are about."""
        subjects = [one for one in self._failing if any(map(one.is_subject_of, tree))]
        for broken in self._health.broken_links:  # one finding stands for similar links, and for both of their ends
            if any(broken.state is one.state for one in subjects):
                similar = self._health.list_similar_links(broken)
                nodes = {state.node for link in similar for state in (link.state, *link.far_ends)}
                subjects += [one for one in self._replicas if one.node in nodes and one not in subjects]
        root = next(one for one in tree if one.caused_by not in self.findings)
        if root.code in list_codes("network-wide") and root.name == self._network.name:
            subjects = list(self._failing or self._replicas)
        return add_chaincode_servers(subjects, self._replicas)

    def _compare(self, replica: Replica) -> list[Deviation]:
        """Compare a node with its working siblings, or else with its release. What all failing ones share is no suspect."""
        working = list_working_siblings(replica, self._replicas, [replica, *self._failing])
        deviations = list(list_deviations(replica, working, self._descriptions))
        siblings = [one for one in self._replicas if one.job == replica.job and one is not replica]
        if working or not siblings:
            return deviations
        peculiar = {one.trait.name: one for one in list_deviations(replica, siblings, self._descriptions)}
        return [*peculiar.values(), *(one.acquit() for one in deviations if one.trait.name not in peculiar)]

    def _explain_root(self, root: FindingDraft, subjects: Sequence[Replica]) -> None:
        deviations = sort_deviations(one for subject in subjects for one in self._compare(subject))
        deviations = [one for one in deviations if not _is_stated(root, one)]
        deviations.sort(key=lambda one: not _is_quoted(root, one))
        disagreement = next((self._disagreements[one] for one in subjects if one in self._disagreements), None)
        if disagreement and (_is_unexplained(root) or root.advice.command == disagreement.advice.command):
            self.findings[root.id] = replace(root, caused_by=disagreement.id)
        elif deviations and _is_first_suspect(root, deviations[0]) and self._is_wide_enough(root, deviations):
            suspect = _report_suspect(root, deviations)
            self.findings.setdefault(suspect.id, suspect)
            self.findings[root.id] = replace(root, caused_by=suspect.id)
        elif deviations:
            explained = root.add(_advise_on_warnings(root, deviations))
            self.findings[root.id] = replace(explained, differences=_make_table(deviations))

    def _is_wide_enough(self, root: FindingDraft, deviations: Sequence[Deviation]) -> bool:
        """Return whether the first deviation fits the failure's extent. It cannot explain what a node's neighbours suffer too."""
        if root.code != PARTITION and root.kind != "Node":
            return True
        first = deviations[0]
        deviating = {one.replica for one in deviations if one.trait.identity == first.trait.identity}
        affected = self._replicas if root.code == PARTITION else self._failing
        neighbours = {one for one in affected if one.cluster is first.replica.cluster}
        return all(one in deviating for one in neighbours if one.job == first.replica.job)


def _is_first_suspect(root: FindingDraft, deviation: Deviation) -> bool:
    is_recent = (deviation.publish().age or 0) <= _MAX_SUSPECT_AGE
    return _is_quoted(root, deviation) or (deviation.trait.is_suspect and is_recent and _is_unexplained(root))


def _is_quoted(root: FindingDraft, deviation: Deviation) -> bool:
    """Return whether the error behind a cause has the differing value, such as an image or a proxy's address."""
    trait = deviation.trait
    if not trait.is_suspect or trait.source not in {"pod", "revision", "process"}:
        return False
    value = trait.value.rpartition("://")[2].rstrip("/")
    return value in _ADDRESS.findall(root.facts.quotation)


def _is_unexplained(root: FindingDraft) -> bool:
    """Return whether a root cause only says what fails, and no trace or other object has shown why."""
    if root.advice.basis >= Basis.OBJECTS or (root.trace is not None and bool(root.trace.cause)):
        return False
    is_open = root.code in list_codes("broken-link") | list_codes("slowness") | list_codes("open-cause")
    return is_open or is_symptom(root) or is_lost_contact(root) or has_no_remedy(root)


def _is_stated(root: FindingDraft, deviation: Deviation) -> bool:
    trait = deviation.trait
    if trait.source == "log":
        return trait.value.rpartition(" (")[0].rstrip(".") in root.facts.quotation
    return trait.origin == f"{root.kind}/{root.name}"


def _report_suspect(symptom: FindingDraft, deviations: Sequence[Deviation]) -> FindingDraft:
    first = deviations[0]
    row = first.publish()
    others = join_names(row.others, most=2) or "what was deployed"
    cause = f"{row.node} differs from {others}: {row.name}."
    remedy = advise_on_deviation(first)
    finding = _report(DIFFERS, first, cause, remedy)
    finding = finding.add(Clue(f"That is the first suspect for this failure: {symptom.sentences[0]}"))
    evidence = (*symptom.evidence, f"if the difference is harmless: {symptom.advice.text}")
    return replace(finding, severity=symptom.severity, evidence=evidence, differences=_make_table(deviations))


def _report(code: str, deviation: Deviation, cause: str, remedy: Remedy) -> FindingDraft:
    replica = deviation.replica
    item = ClusterItem(replica.cluster.cluster, "Ledger", replica.node.namespace, replica.node.release)
    return item.report(code, cause, remedy, facts=Facts(names_node=True, changed_at=deviation.trait.since))


def _advise_on_warnings(root: FindingDraft, deviations: Sequence[Deviation]) -> Clue | None:
    """Return the remedy for a known error that only the failing node logs, if the root cause has none of its own."""
    warnings = (one.trait.value for one in deviations if one.trait.source == "log" and one.others)
    remedy = next(filter(None, map(find_remedy, warnings)), None) if _is_unexplained(root) else None
    if remedy is None or root.advice.includes(remedy):
        return None
    return Clue(remedy=remedy if has_no_remedy(root) else remedy + " " + root.advice, basis=Basis.RELATED)


def _make_table(deviations: Sequence[Deviation]) -> tuple[NodeDifference, ...]:
    rows: dict[tuple[str, str, str], NodeDifference] = {}
    for deviation in deviations:
        trait = deviation.trait
        is_crowded = trait.source == "log" and sum(source == "log" for source, *_ in rows) >= _MAX_WARNINGS
        if not is_crowded:
            rows.setdefault((trait.source, trait.name, trait.identity), deviation.publish())
    return tuple(rows.values())[:_MAX_ROWS]
