"""Create and revise findings. Only this module does so, because a finding's facts must stay in step with its sentences."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.knowledge.advice import Advice, is_unexplained, list_names
from bevel_tui.diagnosis.object_fields import quote
from bevel_tui.records.findings import Facts, Finding, Severity
from bevel_tui.records.masking.redaction import has_hint_of_secret, mask_text
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from bevel_tui.records.steps import ObjectRef

#: missing objects that an unfinished step may still create
Pending = frozenset[ObjectRef]

Rule = Callable[[ClusterSnapshot, Pending], Iterable[Finding]]
#: a rule that needs all clusters
WideRule = Callable[[Snapshot], Iterable[Finding]]


_NO_FACTS = Facts()


def may_come(pending: Pending, kind: str, name: str, namespace: str | None) -> bool:
    """Whether a missing object may still be created by a step of this run."""
    return any(ref.kind == kind and ref.name == name and ref.namespace == namespace for ref in pending)


class ClusterItem(NamedTuple):
    """What a finding can be about: an object, or an item that is not a Kubernetes object, such as a ``Release``, ``Host``, ``Vault``
    or ``Cluster``. `namespace` is empty if it has none."""

    cluster: str
    kind: str
    namespace: str
    name: str

    @property
    def key(self) -> str:
        """``Kind/namespace/name``."""
        return f"{self.kind}/{self.namespace}/{self.name}"

    def kubectl(self, verb: str, options: str = "") -> str:
        """The kubectl command that applies a verb to this object."""
        return kubectl(self.namespace, f"{verb} {self.kind.lower()} {self.name} {options}".rstrip())

    def report(
        self,
        code: str,
        cause: str,
        remedy: str,
        *,
        command: str | None = None,
        evidence: Iterable[object] = (),
        blames: Iterable[str] = (),
        severity: Severity | None = None,
        terminal: bool = False,
        facts: Facts = _NO_FACTS,
    ) -> Finding:
        """Create a finding about this item. The default severity is that of the catalogue.

        Each piece of evidence is shortened to one line without control characters. The evidence is the finding's quotation,
        unless `facts` has one.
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
            remedy=remedy,
            command=command,
            blames=tuple(blames),
            terminal=terminal,
        )
        quotation = facts.quotation or " ".join(finding.evidence)
        return finding.with_facts(replace(facts, advice=list_names(remedy), quotation=quotation))


def locate(snapshot: ClusterSnapshot, kind: str, obj: KubeObject) -> ClusterItem:
    """The item for an object. The objects of a snapshot can lack their kind."""
    return ClusterItem(snapshot.cluster, kind, obj.namespace or "", obj.name)


def locate_cluster(name: str) -> ClusterItem:
    """The item for a whole cluster."""
    return ClusterItem(name, "Cluster", "", name)


def get_advice(finding: Finding) -> Advice:
    """Return a finding's remedy with the names of the shared remedies in it."""
    return Advice(finding.remedy, finding.facts.advice)


def lacks_remedy(finding: Finding) -> bool:
    """Whether a finding says that no remedy is known."""
    return is_unexplained(get_advice(finding))


def end_sentence(text: str) -> str:
    """Add a full stop to a sentence that ends with the words of another program, unless these have their own mark."""
    return text if text.endswith((".", "!", "?")) else f"{text.removesuffix(':')}."


def replace_remedy(finding: Finding, remedy: str, command: str | None = None) -> Finding:
    """Return the finding with another remedy, and with another command if one is given."""
    revised = finding.model_copy(update={"remedy": str(remedy), "command": command or finding.command})
    return revised.with_facts(replace(finding.facts, advice=list_names(remedy)))


def extend_cause(finding: Finding, sentence: str, quotation: str = "") -> Finding:
    """Return the finding with another sentence in its cause. `quotation` has the words of other programs in this sentence."""
    facts = finding.facts
    problem = finding.facts.problem or finding.cause
    facts = replace(
        facts, quotation=f"{facts.quotation} {quotation}".strip(), problem=problem, details=(*facts.details, sentence)
    )
    return finding.model_copy(update={"cause": f"{end_sentence(finding.cause)} {sentence}"}).with_facts(facts)


def name_node(finding: Finding, node: str) -> Finding:
    """Return a finding about a pod with the name of its ledger node in front, unless it has that already."""
    facts = finding.facts
    if facts.names_node:
        return finding
    facts = replace(facts, problem=facts.problem and f"{node}: {facts.problem}", names_node=True)
    return finding.model_copy(update={"cause": f"{node}: {finding.cause}"}).with_facts(facts)


def mask_finding(finding: Finding) -> Finding:
    """Return a finding as it may leave the program, with the secrets in its quotations masked."""
    facts = finding.facts
    if not has_hint_of_secret(" ".join((finding.cause, finding.remedy, facts.quotation, *finding.evidence))):
        return finding
    evidence = tuple(map(mask_text, finding.evidence))
    details = tuple(map(mask_text, facts.details))
    texts = {"cause": mask_text(finding.cause), "remedy": mask_text(finding.remedy), "evidence": evidence}
    facts = replace(facts, quotation=mask_text(facts.quotation), problem=mask_text(facts.problem), details=details)
    return finding.model_copy(update=texts).with_facts(facts)


def abbreviate(names: Sequence[str], most: int) -> str:
    """The first names of a list, with dots if there are more."""
    return ", ".join(names[:most]) + (" ..." if len(names) > most else "")


def kubectl(where: str | None, words: str) -> str:
    """A kubectl command with the placeholder CONTEXT, which is replaced later."""
    return f"kubectl --context CONTEXT {f'-n {where} ' if where else ''}{words}"


def advise_rollback(release: str, where: str, revision: int) -> tuple[str, str]:
    """The remedy and command that restore changed objects of a release. A rollback to the current revision applies
    its objects again, and only restarts pods whose template was changed.

    Helm 4 does not overwrite the changes of others without --force-conflicts. Helm 3 does not have this option, and
    overwrites them.
    """
    rollback = f"helm --kube-context CONTEXT -n {where} rollback {release} {revision}"
    return (
        f"To undo the change, roll back release {release} to revision {revision}.",
        f"{rollback} --force-conflicts || {rollback}",
    )


def bevel_tui_command(network: str, words: str = "") -> str:
    """A bevel-tui command that uses the preset in a network's clusters. `words` are its name and options; default: deploy."""
    verb, *options = words.split() or ["deploy"]
    return " ".join(("bevel-tui", verb, network, *options))
