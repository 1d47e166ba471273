"""The findings of a diagnosis (code, object, cause and remedy), and the causal links between them."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from pydantic import BaseModel, ConfigDict, PrivateAttr

from bevel_tui.records.commands import CommandEffect, parse_command
from bevel_tui.records.remedy import Remedy, choose_remedy
from bevel_tui.records.trace import HopOutcome, PathTrace

Severity = Literal["error", "warning", "info"]
#: what a known log line implies about the current state, where the diagnosis can check that against other evidence
LogClaim = Literal["no-leader", "no-space", "unresolved-name", "wrong-certificate", "other-genesis"]


@dataclass(frozen=True, slots=True, eq=False)
class Facts:
    """The structured data behind a finding. Later stages must use these fields instead of parsing the finding's text.

    Facts are not serialized. They are therefore ignored in comparisons, so that a finding that was saved and loaded
    again still equals the original.
    """

    #: the candidate remedies; a finished finding has only the chosen one
    remedies: tuple[Remedy, ...] = ()
    #: the output of other software that the cause is based on
    quotation: str = ""
    #: if the cause has several parts: the first one, and the sentences that follow it
    problem: str = ""
    details: tuple[str, ...] = ()
    #: whether the finding is about the log of a ready pod
    is_from_ready_pod: bool = False
    #: what that log line implies
    claim: LogClaim | None = None
    #: whether the first sentence mentions the ledger node
    names_node: bool = False
    #: the organization and release of the ledger node, if a root cause affects exactly one; set by `adapt_findings`
    organization: str = ""
    node: str = ""
    #: whether the state that the finding describes can also occur when nothing is wrong
    is_guess: bool = False
    #: whether a workload runs a different image than its release specifies
    is_image_changed: bool = False
    #: the manual change that the finding is about, as a clause with the values, the author and the time
    change: str = ""
    #: the Ingress class, if the problem affects all Ingresses of that class
    ingress_class: str = ""
    #: the Secret with a route's certificate, if the problem affects all routes that use it
    tls_secret: str = ""
    #: the code, target and outcome of a failed check, and the HTTP status of the response if there was one
    check_code: str = ""
    check_target: str = ""
    outcome: HopOutcome = "ok"
    http_status: int | None = None

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Facts)

    def __hash__(self) -> int:
        return 0


class Finding(BaseModel):
    """A diagnosed problem. If `terminal` is true, the problem cannot resolve on its own, so bevel-tui stops waiting.

    - `remedy`: how to fix the problem. `command`: the command that applies the remedy. `effect`: the command's effect
      on the cluster, or null if the effect is unknown.
    - `blames`: the objects that have this problem (``Kind/namespace/name``, ``Host//name``).
    - `caused_by`: the `id` of the finding that describes the cause of this problem.
    - `trace`: the trace of the failed request that the finding is about, or that it explains.
    - The ``info`` severity indicates an expected wait. These findings are shown only as part of a chain of causes.
    """

    model_config = ConfigDict(frozen=True, extra="forbid")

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
    _facts: Facts = PrivateAttr(default_factory=Facts)

    @property
    def facts(self) -> Facts:
        """The structured data behind the finding's text. Empty if the finding was read from a file."""
        # pydantic's lookup of private attributes is slow, and a diagnosis reads the facts thousands of times
        facts: Facts = (self.__pydantic_private__ or {})["_facts"]
        return facts

    @property
    def advice(self) -> Remedy:
        """The best remedy as a value. For a finding that was read from a file, it is parsed from the text."""
        return choose_remedy(self.facts.remedies or [Remedy(self.remedy, parse_command(self.command))])

    def with_facts(self, facts: Facts) -> Finding:
        """Return a copy with these facts."""
        copy = self.model_copy()
        copy._facts = facts
        return copy

    @property
    def id(self) -> str:
        """An identifier made of the code and the object, which is stable across snapshots."""
        return "/".join((self.code, self.cluster, self.namespace or "", self.kind, self.name))

    @property
    def anchor(self) -> str:
        """The link to the documentation for the finding's code."""
        return f"docs/reference/diagnoses.md#{self.code.lower()}"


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
        by_id = {candidate.id: candidate for candidate in self.findings}
        causes = [finding]
        while causes[-1].caused_by is not None and causes[-1].caused_by in by_id:
            causes.append(by_id[causes[-1].caused_by])
        return tuple(causes)

    def tree(self) -> Iterator[tuple[int, Finding]]:
        """Yield (depth, finding) pairs in display order. Root causes have depth 0."""

        def walk(finding: Finding, depth: int) -> Iterator[tuple[int, Finding]]:
            yield depth, finding
            for consequence in self.consequences(finding):
                yield from walk(consequence, depth + 1)

        for root in self.roots:
            yield from walk(root, 0)
