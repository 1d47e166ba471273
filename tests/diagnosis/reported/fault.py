"""What a fault states, and how the diagnosis of it is graded."""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any, Literal, NamedTuple

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot

GITHUB = "https://github.com/"
REAL_CONTROL_PLANE = "brought about on a real control plane"
#: patterns of harmful advice, for `never`
LOSES_IDENTITY_OR_DATA = (
    r"regist(?!ry)|new (?:key|certificate|identit)|--force|delete (?:pvc|pv|the (?:claim|volume|data|database))"
)
REGISTERS_OR_LOSES_DATA = (
    r"regist|new (?:key|certificate|identit)|--force|delete (?:pvc|pv|the (?:claim|volume|data|database))"
)
DELETES_OR_REGISTERS = r"delete|regist|--force|new (?:key|certificate|identit)"
CREATES_OR_DELETES = r"regist|new (?:key|certificate|identit)|create|install|delete|--force"
#: ending for a pattern: the finding says that it has no known fix
OR_NO_REMEDY = r"|has no known fix"
Objects = dict[str, list[dict[str, Any]]]
Grade = Literal["exact", "rough", "missed"]


class ReportedFault(NamedTuple):
    """One fault. `cause` must be found in the first root's sentence, `remedy` in its remedy or command, `never` nowhere
    there (patterns, without regard to case). `about` is the object (``Kind/name``) that must be named, or several of which one must."""

    name: str
    source: str
    cause: str
    remedy: str
    about: str
    snapshot: Snapshot
    never: str = r"delete (?:pvc|pv|the claim|its claim|namespace)|--force"


class RecordedFault(NamedTuple):
    """One fault; the fields are those of `ReportedFault`, with whole objects and logs in place of a snapshot."""

    name: str
    source: str
    cause: str
    remedy: str
    about: str
    objects: Objects
    logs: Mapping[str, tuple[str, ...]] = {}
    checks: tuple[CheckResult, ...] = ()
    never: str = r"delete (?:pvc|pv|the claim|its claim|namespace)|--force"


class Judged(NamedTuple):
    """How a fault was told. `heals`: the remedy is right; `first` is the finding on top."""

    grade: Grade
    heals: bool
    first: Finding | None


def evaluate(fault: ReportedFault) -> Judged:
    """Diagnose a fault's snapshot and compare."""
    found = diagnose(fault.snapshot)
    if not found.findings:
        return Judged("missed", False, None)
    first = found.roots[0]
    advice = f"{first.remedy} {first.command or ''}"
    heals = bool(re.search(fault.remedy, advice, re.IGNORECASE)) and not re.search(fault.never, advice, re.IGNORECASE)
    named = any(each.partition("/")[2] in (first.name, *first.cause.split()) for each in fault.about.split())
    if re.search(fault.cause, first.cause, re.IGNORECASE) and named:
        return Judged("exact", heals, first)
    told = " ".join(" ".join((f.cause, *f.evidence)) for f in found.findings)
    return Judged("rough" if re.search(fault.cause, told, re.IGNORECASE) else "missed", heals, first)
