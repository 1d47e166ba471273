"""Declare rules, and create the drafts that they report."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from dataclasses import replace
from typing import NamedTuple

from bevel_tui.diagnosis.catalogue import BY_CODE
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.object_fields import quote
from bevel_tui.records.commands import CommandAccess, ShellCommand, kubectl
from bevel_tui.records.findings import Facts, FindingDraft, Severity
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.remedy import Remedy, make_remedy
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from bevel_tui.records.steps import ObjectRef

#: missing objects that an unfinished step may still create
Pending = frozenset[ObjectRef]

Rule = Callable[[ClusterSnapshot, Pending], Iterable[FindingDraft]]
#: a rule that needs all clusters
WideRule = Callable[[Snapshot], Iterable[FindingDraft]]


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
    ) -> FindingDraft:
        """Create a finding about this item. The severity defaults to the one in the catalogue.

        Each piece of evidence is shortened to one line without control characters. Unless `facts` already has a
        quotation, the evidence is used as the quotation.
        """
        lines = tuple(dict.fromkeys(line for line in map(quote, evidence) if line))
        return FindingDraft(
            code=code,
            severity=severity or BY_CODE[code].severity,
            cluster=self.cluster,
            namespace=self.namespace or None,
            kind=self.kind,
            name=self.name,
            sentences=(cause,),
            remedies=(make_remedy(remedy, command),),
            evidence=lines,
            facts=replace(facts, quotation=facts.quotation or " ".join(lines)),
            blames=tuple(blames),
            terminal=terminal,
        )


def locate(snapshot: ClusterSnapshot, kind: str, obj: KubeObject) -> ClusterItem:
    """Return the `ClusterItem` for an object. `kind` is needed because objects in a snapshot may not include it."""
    return ClusterItem(snapshot.cluster, kind, obj.namespace or "", obj.name)


def locate_cluster(name: str) -> ClusterItem:
    """Return the `ClusterItem` for a whole cluster."""
    return ClusterItem(name, "Cluster", "", name)


def has_no_remedy(finding: FindingDraft) -> bool:
    """Return whether a finding has no known remedy."""
    return finding.advice.includes(NO_REMEDY)


def find_access(snapshot: Snapshot, cluster_name: str, kubeconfig: str | None) -> CommandAccess:
    """Return how suggested commands reach a cluster. `kubeconfig` is the one that the user specified."""
    cluster = snapshot.cluster(cluster_name)
    if cluster is None:
        return CommandAccess(cluster_name, None, kubeconfig)
    return CommandAccess(cluster.context or cluster_name, cluster.kubeconfig, kubeconfig)


def abbreviate(names: Sequence[str], most: int) -> str:
    """Join the first `most` names, adding an ellipsis if there are more."""
    return ", ".join(names[:most]) + (" ..." if len(names) > most else "")
