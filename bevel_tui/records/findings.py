"""Findings of the diagnosis (code, object, cause, remedy), and the relations between them."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from pydantic import BaseModel, ConfigDict, PrivateAttr

from bevel_tui.records.text.shell import in_context

Severity = Literal["error", "warning", "info"]
#: effects of a command on a cluster, the least severe first
Effect = Literal["reads", "restarts", "changes", "destroys"]
#: what a known log line says about the present, if the diagnosis can compare that with other evidence
LogClaim = Literal["no-leader", "no-space", "unresolved-name", "wrong-certificate", "other-genesis"]


@dataclass(frozen=True, slots=True, eq=False)
class Facts:
    """What a rule knew when it wrote a finding. Later steps decide by these fields, never by the finding's sentences.

    Facts are not serialized. They do not count when findings are compared, so a stored finding equals its original.
    """

    #: the names of the shared remedies in the remedy
    advice: frozenset[str] = frozenset()
    #: the words of other programs on which the cause rests
    quotation: str = ""
    #: if the cause has several parts: the first one, and the sentences that follow it
    problem: str = ""
    details: tuple[str, ...] = ()
    #: the finding is about the log of a pod that is ready
    is_from_ready_pod: bool = False
    #: what that log line claims
    claim: LogClaim | None = None
    #: the first sentence names the ledger node
    names_node: bool = False
    #: the organization and the release of the one ledger node that a root cause is about; `adapt_findings` sets them
    organization: str = ""
    node: str = ""
    #: the state that the finding describes also occurs without a problem
    is_guess: bool = False
    #: a workload runs another image than its release says
    is_image_changed: bool = False
    #: the manual change that the finding is about, as a clause with the values, who and when
    change: str = ""
    #: the class of an Ingress, if the problem is that of all Ingresses of this class
    ingress_class: str = ""
    #: the Secret with a route's certificate, if the problem is that of all routes that use it
    tls_secret: str = ""
    #: a failed check: its code, its target, and the HTTP status of the response if there was one
    check_code: str = ""
    check_target: str = ""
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
    effect: Effect | None = None
    terminal: bool = False
    blames: tuple[str, ...] = ()
    caused_by: str | None = None
    _facts: Facts = PrivateAttr(default_factory=Facts)

    @property
    def facts(self) -> Facts:
        """The facts behind the sentences. Empty for a finding that was read from a file."""
        # pydantic's lookup of private attributes is slow, and a diagnosis reads the facts thousands of times
        facts: Facts = (self.__pydantic_private__ or {})["_facts"]
        return facts

    def with_facts(self, facts: Facts) -> Finding:
        """Return a copy with these facts."""
        copy = self.model_copy()
        copy._facts = facts
        return copy

    @property
    def id(self) -> str:
        """The code and the object. It stays the same from one snapshot to the next."""
        return "/".join((self.code, self.cluster, self.namespace or "", self.kind, self.name))

    @property
    def anchor(self) -> str:
        """The anchor of the code in the documentation."""
        return f"docs/reference/diagnoses.md#{self.code.lower()}"


class Diagnosis(BaseModel):
    """All findings of a snapshot: each root cause, followed by its consequences. The causes of a ledger's broken path
    come first, and then the most severe ones."""

    model_config = ConfigDict(frozen=True, extra="forbid")

    findings: tuple[Finding, ...] = ()

    @property
    def roots(self) -> tuple[Finding, ...]:
        """The findings without a cause among the other findings."""
        return tuple(finding for finding in self.findings if finding.caused_by is None)

    def consequences(self, finding: Finding) -> tuple[Finding, ...]:
        """The direct consequences of a finding."""
        return tuple(candidate for candidate in self.findings if candidate.caused_by == finding.id)

    def chain(self, finding: Finding) -> tuple[Finding, ...]:
        """The finding, its cause, the cause of that, and so on."""
        by_id = {candidate.id: candidate for candidate in self.findings}
        causes = [finding]
        while causes[-1].caused_by is not None and causes[-1].caused_by in by_id:
            causes.append(by_id[causes[-1].caused_by])
        return tuple(causes)

    def tree(self) -> Iterator[tuple[int, Finding]]:
        """Pairs (depth, finding) in display order. Root causes have depth 0."""

        def under(finding: Finding, depth: int) -> Iterator[tuple[int, Finding]]:
            yield depth, finding
            for consequence in self.consequences(finding):
                yield from under(consequence, depth + 1)

        for root in self.roots:
            yield from under(root, 0)


def insert_context(finding: Finding, context: str) -> Finding:
    """Return a copy of the finding with the real context in its commands."""
    command = in_context(finding.command, context) if finding.command else None
    return finding.model_copy(update={"remedy": in_context(finding.remedy, context), "command": command})
