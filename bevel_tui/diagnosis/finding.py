"""Create and update findings. All such changes go through this module, so that a finding's facts match its text."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.knowledge.advice import Advice, is_unexplained, list_names
from bevel_tui.diagnosis.object_fields import quote
from bevel_tui.records.findings import Facts, Finding, Severity
from bevel_tui.records.masking.redaction import mask_text, may_contain_secret
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from bevel_tui.records.steps import ObjectRef

#: missing objects that an unfinished step may still create
Pending = frozenset[ObjectRef]

Rule = Callable[[ClusterSnapshot, Pending], Iterable[Finding]]
#: a rule that needs all clusters
WideRule = Callable[[Snapshot], Iterable[Finding]]


_NO_FACTS = Facts()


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

    def kubectl(self, verb: str, options: str = "") -> str:
        """Return the kubectl command that runs `verb` on this object."""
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
            remedy=remedy,
            command=command,
            blames=tuple(blames),
            terminal=terminal,
        )
        quotation = facts.quotation or " ".join(finding.evidence)
        return finding.with_facts(replace(facts, advice=list_names(remedy), quotation=quotation))


def locate(snapshot: ClusterSnapshot, kind: str, obj: KubeObject) -> ClusterItem:
    """Return the `ClusterItem` for an object. `kind` is needed because objects in a snapshot may not include it."""
    return ClusterItem(snapshot.cluster, kind, obj.namespace or "", obj.name)


def locate_cluster(name: str) -> ClusterItem:
    """Return the `ClusterItem` for a whole cluster."""
    return ClusterItem(name, "Cluster", "", name)


def get_advice(finding: Finding) -> Advice:
    """Return a finding's remedy, along with the names of the shared remedies that it contains."""
    return Advice(finding.remedy, finding.facts.advice)


def has_no_remedy(finding: Finding) -> bool:
    """Return whether a finding has no known remedy."""
    return is_unexplained(get_advice(finding))


def end_sentence(text: str) -> str:
    """Add a full stop to `text` unless it already ends with one, or with a question or exclamation mark."""
    return text if text.endswith((".", "!", "?")) else f"{text.removesuffix(':')}."


def replace_remedy(finding: Finding, remedy: str, command: str | None = None) -> Finding:
    """Return a copy of the finding with a new remedy and, if given, a new command."""
    revised = finding.model_copy(update={"remedy": str(remedy), "command": command or finding.command})
    return revised.with_facts(replace(finding.facts, advice=list_names(remedy)))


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


def mask_finding(finding: Finding) -> Finding:
    """Return the finding with any secrets masked, so that it is safe to output."""
    facts = finding.facts
    if not may_contain_secret(" ".join((finding.cause, finding.remedy, facts.quotation, *finding.evidence))):
        return finding
    evidence = tuple(map(mask_text, finding.evidence))
    details = tuple(map(mask_text, facts.details))
    texts = {"cause": mask_text(finding.cause), "remedy": mask_text(finding.remedy), "evidence": evidence}
    facts = replace(facts, quotation=mask_text(facts.quotation), problem=mask_text(facts.problem), details=details)
    return finding.model_copy(update=texts).with_facts(facts)


def abbreviate(names: Sequence[str], most: int) -> str:
    """Join the first `most` names, adding an ellipsis if there are more."""
    return ", ".join(names[:most]) + (" ..." if len(names) > most else "")


def kubectl(where: str | None, words: str) -> str:
    """Return a kubectl command with the placeholder CONTEXT, which is replaced later."""
    return f"kubectl --context CONTEXT {f'-n {where} ' if where else ''}{words}"


def advise_rollback(release: str, where: str, revision: int) -> tuple[str, str]:
    """Return the remedy and the command that undo manual changes to a release's objects.

    Rolling back to the current revision reapplies its objects, and only restarts pods whose template was changed. Helm
    4 needs --force-conflicts to overwrite changes made by others. Helm 3 has no such option and always overwrites them.
    """
    rollback = f"helm --kube-context CONTEXT -n {where} rollback {release} {revision}"
    return (
        f"To undo the change, roll back release {release} to revision {revision}.",
        f"{rollback} --force-conflicts || {rollback}",
    )


def bevel_tui_command(network: str, words: str = "") -> str:
    """Return a bevel-tui command that uses the preset stored in a network's clusters.

    `words` contains the subcommand and its options, and defaults to ``deploy``.
    """
    verb, *options = words.split() or ["deploy"]
    return " ".join(("bevel-tui", verb, network, *options))
