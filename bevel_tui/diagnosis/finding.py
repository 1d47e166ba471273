"""Create, extend and finish findings.

While a diagnosis runs, a finding has candidate remedies, of which `Finding.advice` is the best. Its public `remedy`,
`command` and `effect` are empty until `finish_finding` renders them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.object_fields import quote
from bevel_tui.records.commands import CommandAccess, ShellCommand, build_rollback, kubectl
from bevel_tui.records.findings import Facts, Finding, Severity
from bevel_tui.records.masking.redaction import mask_text, may_contain_secret
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.remedy import Basis, Remedy, make_remedy
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from bevel_tui.records.steps import ObjectRef

#: missing objects that an unfinished step may still create
Pending = frozenset[ObjectRef]

Rule = Callable[[ClusterSnapshot, Pending], Iterable[Finding]]
#: a rule that needs all clusters
WideRule = Callable[[Snapshot], Iterable[Finding]]


CLUSTER_RULES: list[Rule] = []
SNAPSHOT_RULES: list[WideRule] = []
_NO_FACTS = Facts()


def cluster_rule(rule: Rule) -> Rule:
    """Declare a rule that examines one cluster. Deployments apply these rules too."""
    CLUSTER_RULES.append(rule)
    return rule


def snapshot_rule(rule: WideRule) -> WideRule:
    """Declare a rule that needs all clusters, or the results of checks."""
    SNAPSHOT_RULES.append(rule)
    return rule


def may_be_created(pending: Pending, kind: str, name: str, namespace: str | None) -> bool:
    """Return whether a step of this run may still create a missing object."""
    return any(ref.kind == kind and ref.name == name and ref.namespace == namespace for ref in pending)


class ClusterItem(NamedTuple):
    """The subject of a finding: a Kubernetes object, or something else such as a ``Release``, ``Host``, ``Vault`` or
    ``Cluster``.

    `namespace` is empty for items that have no namespace.
    """

    cluster: str
    kind: str
    namespace: str
    name: str

    @property
    def key(self) -> str:
        """The item's key, in the form ``Kind/namespace/name``."""
        return f"{self.kind}/{self.namespace}/{self.name}"

    def kubectl(self, verb: str, options: str = "") -> ShellCommand:
        """Return the kubectl command that runs `verb` on this object."""
        return kubectl(self.namespace, f"{verb} {self.kind.lower()} {self.name} {options}".rstrip())

    def report(
        self,
        code: str,
        cause: str,
        remedy: str | Remedy,
        *,
        command: ShellCommand | None = None,
        evidence: Iterable[object] = (),
        blames: Iterable[str] = (),
        severity: Severity | None = None,
        terminal: bool = False,
        facts: Facts = _NO_FACTS,
    ) -> Finding:
        """Create a finding about this item. The severity defaults to the one in the catalogue.

        Each piece of evidence is shortened to one line without control characters. Unless `facts` already has a
        quotation, the evidence is used as the quotation.
        """
        finding = Finding(
            code=code,
            severity=severity or BY_CODE[code].severity,
            cluster=self.cluster,
            namespace=self.namespace or None,
            kind=self.kind,
            name=self.name,
            cause=cause,
            evidence=tuple(dict.fromkeys(line for line in map(quote, evidence) if line)),
            remedy="",
            blames=tuple(blames),
            terminal=terminal,
        )
        quotation = facts.quotation or " ".join(finding.evidence)
        return finding.with_facts(replace(facts, remedies=(make_remedy(remedy, command),), quotation=quotation))


def locate(snapshot: ClusterSnapshot, kind: str, obj: KubeObject) -> ClusterItem:
    """Return the `ClusterItem` for an object. `kind` is needed because objects in a snapshot may not include it."""
    return ClusterItem(snapshot.cluster, kind, obj.namespace or "", obj.name)


def locate_cluster(name: str) -> ClusterItem:
    """Return the `ClusterItem` for a whole cluster."""
    return ClusterItem(name, "Cluster", "", name)


def has_no_remedy(finding: Finding) -> bool:
    """Return whether a finding has no known remedy."""
    return finding.advice.includes(NO_REMEDY)


def end_sentence(text: str) -> str:
    """Add a full stop to `text` unless it already ends with one, or with a question or exclamation mark."""
    return text if text.endswith((".", "!", "?")) else f"{text.removesuffix(':')}."


def propose_remedy(finding: Finding, advice: str | Remedy, basis: Basis | None = None) -> Finding:
    """Return the finding with another candidate remedy. Omit `basis` for one that extends `finding.advice`."""
    candidate = make_remedy(advice) if basis is None else replace(make_remedy(advice), basis=basis)
    return finding.with_facts(replace(finding.facts, remedies=(*finding.facts.remedies, candidate)))


def find_access(snapshot: Snapshot, cluster_name: str, kubeconfig: str | None) -> CommandAccess:
    """Return how suggested commands reach a cluster. `kubeconfig` is the one that the user specified."""
    cluster = snapshot.cluster(cluster_name)
    if cluster is None:
        return CommandAccess(cluster_name, None, kubeconfig)
    return CommandAccess(cluster.context or cluster_name, cluster.kubeconfig, kubeconfig)


def extend_cause(finding: Finding, sentence: str, quotation: str = "") -> Finding:
    """Return a copy of the finding with `sentence` appended to its cause.

    `quotation` is the part of the sentence that is quoted from another program.
    """
    facts = finding.facts
    problem = finding.facts.problem or finding.cause
    facts = replace(
        facts, quotation=f"{facts.quotation} {quotation}".strip(), problem=problem, details=(*facts.details, sentence)
    )
    return finding.model_copy(update={"cause": f"{end_sentence(finding.cause)} {sentence}"}).with_facts(facts)


def name_node(finding: Finding, node: str) -> Finding:
    """Prefix the cause of a finding about a pod with its ledger node's name, unless the cause already has it."""
    facts = finding.facts
    if facts.names_node:
        return finding
    facts = replace(facts, problem=facts.problem and f"{node}: {facts.problem}", names_node=True)
    return finding.model_copy(update={"cause": f"{node}: {finding.cause}"}).with_facts(facts)


def finish_finding(finding: Finding, access: CommandAccess | None = None, remedy: Remedy | None = None) -> Finding:
    """Return the finding for output: with its best remedy, or else the given one, as text, and with secrets masked."""
    remedy = remedy or finding.advice
    command = remedy.command and remedy.command.bind(access)
    facts = replace(finding.facts, remedies=(replace(remedy, command=command),))
    text = remedy.render(access)
    fields: dict[str, object] = {
        "remedy": text,
        "command": command and command.render(),
        "effect": command and command.effect,
    }
    if may_contain_secret(" ".join((finding.cause, text, facts.quotation, *finding.evidence))):
        evidence = tuple(map(mask_text, finding.evidence))
        fields |= {"cause": mask_text(finding.cause), "remedy": mask_text(text), "evidence": evidence}
        details = tuple(map(mask_text, facts.details))
        facts = replace(facts, quotation=mask_text(facts.quotation), problem=mask_text(facts.problem), details=details)
        if mask_text(remedy.text) != remedy.text:
            facts = replace(facts, remedies=(replace(remedy, words=mask_text(text), command=command),))
    return finding.model_copy(update=fields).with_facts(facts)


def abbreviate(names: Sequence[str], most: int) -> str:
    """Join the first `most` names, adding an ellipsis if there are more."""
    return ", ".join(names[:most]) + (" ..." if len(names) > most else "")


def advise_rollback(release: str, namespace: str, revision: int) -> Remedy:
    """Return the remedy that undoes manual changes to a release's objects."""
    text = f"To undo the change, roll back release {release} to revision {revision}."
    return Remedy(text, build_rollback(release, namespace, revision))
