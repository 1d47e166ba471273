"""The findings of a diagnosis (code, object, cause and remedy), and the causal links between them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from typing import Literal, NamedTuple, TypeVar

from pydantic import BaseModel, ConfigDict, PrivateAttr

from bevel_tui.records.advised_record import AdvisedRecord
from bevel_tui.records.commands import CommandEffect, ShellCommand
from bevel_tui.records.node_traits import NodeDifference
from bevel_tui.records.remedy import Basis, Remedy, choose_remedy, make_remedy
from bevel_tui.records.trace import HopOutcome, PathTrace

Severity = Literal["error", "warning", "info"]
#: the code of a finding about a blocked link between clusters
LINK_FINDING = "NET-LINK"


@dataclass(frozen=True, slots=True)
class Facts:
    """The structured data behind a finding. Later stages must use these fields instead of parsing the finding's text."""

    #: the output of other software that the cause is based on
    quotation: str = ""
    #: how short views show the cause, if not as it is: a main sentence, and the ones that follow it
    problem: str = ""
    details: tuple[str, ...] = ()
    #: what a known log line means, without the container that wrote it
    log_meaning: str = ""
    #: the Job that owns the pod that the finding is about
    job: str = ""
    #: the step whose Job wrote that line, as ``organization/release``; set by `adapt_findings`
    job_step: str = ""
    #: whether the finding is about the log of a ready pod
    is_from_ready_pod: bool = False
    #: the one network that the finding concerns, if no namespace tells and the snapshot may have several
    network: str = ""
    #: whether the first sentence mentions the ledger node
    names_node: bool = False
    #: the organization and release of the ledger node, if a root cause affects exactly one; set by `adapt_findings`
    organization: str = ""
    node: str = ""
    #: whether the state that the finding describes can also occur when nothing is wrong
    is_guess: bool = False
    #: whether a manual change decides what runs or who has access, so that it matters even while the ledger works
    is_risky_change: bool = False
    #: the manual change that the finding is about, as a clause with the values, the author and the time
    change: str = ""
    #: what that change has broken, as the sentence and the code of its direct consequence; views lead with it
    symptom: str = ""
    symptom_code: str = ""
    #: when that change was made, in seconds since the epoch
    changed_at: float | None = None
    #: the other objects with the same change, each as cluster, kind, namespace and name
    also_changed: tuple[tuple[str, str, str | None, str], ...] = ()
    #: a fix that changes objects outside the network. Scripts run `Finding.command`, so this is only offered for copying.
    owner_command: ShellCommand | None = None
    #: why a change of the preset has failed, which is also the end of the cause
    change_failure: str = ""
    #: the Ingress class, if the problem affects all Ingresses of that class
    ingress_class: str = ""
    #: the Secret with a route's certificate, if the problem affects all routes that use it
    tls_secret: str = ""
    #: the deleted object, if the finding is attached to the Job or workload that created it
    deleted_object: str = ""
    #: the lost Secret behind the refusal to deploy whose remedy the finding gives
    refused_secret: str = ""
    #: the code, target and outcome of a failed check, and the HTTP status of the response if there was one
    check_code: str = ""
    check_target: str = ""
    outcome: HopOutcome = "ok"
    http_status: int | None = None


class Clue(NamedTuple):
    """What a stage of the diagnosis has found out about a finding.

    `sentence` follows the cause, and `quotation` is the part of it that another program wrote. `remedy` is a candidate,
    with the strength `basis`. Omit `basis` for a remedy that extends the finding's own.
    """

    sentence: str = ""
    remedy: str | Remedy = ""
    basis: Basis | None = None
    quotation: str = ""
    evidence: tuple[str, ...] = ()
    blames: tuple[str, ...] = ()
    #: whether observed connections locate the fault, so that `sentence` is the cause and `evidence` comes first
    is_cause: bool = False


@dataclass(frozen=True, slots=True)
class FindingDraft:
    """A `Finding` while the diagnosis runs. Its text is not masked, so only `finish_finding` may turn it into output."""

    code: str
    cluster: str
    namespace: str | None
    kind: str
    name: str
    sentences: tuple[str, ...]
    remedies: tuple[Remedy, ...]
    severity: Severity = "error"
    evidence: tuple[str, ...] = ()
    facts: Facts = Facts()
    terminal: bool = False
    blames: tuple[str, ...] = ()
    caused_by: str | None = None
    trace: PathTrace | None = None
    differences: tuple[NodeDifference, ...] = ()

    @property
    def id(self) -> str:
        return _identify(self)

    @property
    def cause(self) -> str:
        return " ".join((*map(end_sentence, self.sentences[:-1]), self.sentences[-1]))

    @property
    def advice(self) -> Remedy:
        """The best candidate so far."""
        return choose_remedy(self.remedies)

    def add(self, clue: Clue | None) -> FindingDraft:
        """Return the draft with a clue, if there is one."""
        if clue is None:
            return self
        remedy = make_remedy(clue.remedy)
        candidate = remedy if clue.basis is None else replace(remedy, basis=clue.basis)
        remedies = (*self.remedies, candidate) if candidate else self.remedies
        facts = replace(self.facts, quotation=f"{self.facts.quotation} {clue.quotation}".strip())
        sentences = (*self.sentences, clue.sentence) if clue.sentence else self.sentences
        evidence = self.evidence + clue.evidence
        if clue.is_cause:
            sentences = (clue.sentence,)
            evidence = clue.evidence + self.evidence
            facts = replace(facts, problem="", details=(), log_meaning="", names_node=True)
        blames = tuple(dict.fromkeys(self.blames + clue.blames))
        return replace(self, sentences=sentences, remedies=remedies, facts=facts, evidence=evidence, blames=blames)


class Finding(AdvisedRecord):
    """A diagnosed problem. If `terminal` is true, the problem cannot resolve on its own, so bevel-tui stops waiting.

    - `remedy`: how to fix the problem. `command`: the command that applies the remedy. `effect`: the command's effect
      on the cluster, or null if the effect is unknown.
    - `blames`: the objects that have this problem (``Kind/namespace/name``, ``Host//name``).
    - `caused_by`: the `id` of the finding that describes the cause of this problem.
    - `trace`: the trace of the failed request that the finding is about, or that it explains.
    - `differences`: how the failing nodes differ from their working siblings. Suspects come first, the newest on top.
    - The ``info`` severity indicates an expected wait. These findings are shown only as part of a chain of causes.
    """

    code: str
    severity: Severity = "error"
    cluster: str
    namespace: str | None = None
    kind: str
    name: str
    cause: str
    evidence: tuple[str, ...] = ()
    remedy: str
    command: str | None = None
    effect: CommandEffect | None = None
    terminal: bool = False
    blames: tuple[str, ...] = ()
    caused_by: str | None = None
    trace: PathTrace | None = None
    differences: tuple[NodeDifference, ...] = ()
    _facts: Facts = PrivateAttr(default_factory=Facts)

    @property
    def facts(self) -> Facts:
        """The structured data behind the finding's text. Of a stored finding, only an event keeps some."""
        return self._facts

    def _render_fields(self, remedy: Remedy) -> dict[str, object]:
        return super()._render_fields(remedy) | {"effect": remedy.command and remedy.command.effect}

    def with_facts(self, facts: Facts) -> Finding:
        """Return a copy with these facts."""
        copy = self.model_copy()
        copy._facts = facts
        return copy

    @property
    def id(self) -> str:
        """An identifier made of the code and the object, which is stable across snapshots."""
        return _identify(self)

    @property
    def anchor(self) -> str:
        """The link to the documentation for the finding's code."""
        return f"docs/reference/diagnoses.md#{self.code.lower()}"


AnyFinding = Finding | FindingDraft
_Linked = TypeVar("_Linked", Finding, FindingDraft)


def list_causes(finding: _Linked, by_id: Mapping[str, _Linked]) -> tuple[_Linked, ...]:
    """Return the finding, followed by its chain of causes up to the root cause."""
    causes = [finding]
    while (key := causes[-1].caused_by) and key in by_id:
        causes.append(by_id[key])
    return tuple(causes)


def _identify(finding: AnyFinding) -> str:
    return "/".join((finding.code, finding.cluster, finding.namespace or "", finding.kind, finding.name))


def end_sentence(text: str) -> str:
    """Add a full stop to `text` unless it already ends with one, or with a question or exclamation mark."""
    return text if text.endswith((".", "!", "?")) else f"{text.removesuffix(':')}."


class Diagnosis(BaseModel):
    """All findings for a snapshot, with each root cause followed by its consequences.

    Root causes that keep the ledger from working come first, and the rest are ordered by severity.
    """

    model_config = ConfigDict(frozen=True, extra="forbid")

    findings: tuple[Finding, ...] = ()

    @property
    def roots(self) -> tuple[Finding, ...]:
        """The root causes, that is, the findings that are not caused by another finding."""
        return tuple(finding for finding in self.findings if finding.caused_by is None)

    def consequences(self, finding: Finding) -> tuple[Finding, ...]:
        """Return the direct consequences of a finding."""
        return tuple(candidate for candidate in self.findings if candidate.caused_by == finding.id)

    def chain(self, finding: Finding) -> tuple[Finding, ...]:
        """Return the finding, followed by its chain of causes up to the root cause."""
        return list_causes(finding, {candidate.id: candidate for candidate in self.findings})

    def tree(self) -> Iterator[tuple[int, Finding]]:
        """Yield (depth, finding) pairs in display order. Root causes have depth 0."""

        def walk(finding: Finding, depth: int) -> Iterator[tuple[int, Finding]]:
            yield depth, finding
            for consequence in self.consequences(finding):
                yield from walk(consequence, depth + 1)

        for root in self.roots:
            yield from walk(root, 0)
