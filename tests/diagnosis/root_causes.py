"""Runs the diagnosis on a reported fault or a snapshot and returns its root causes, as findings or as text."""

from __future__ import annotations

import copy
from typing import Any

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.records.findings import Finding
from bevel_tui.records.snapshot import Snapshot
from tests.diagnosis.reported import KNOWN, RecordedFault, builders
from tests.diagnosis.reported.collection import collect
from tests.diagnosis.reported.fault import Objects


def copy_fault(name: str) -> RecordedFault:
    return copy.deepcopy(next(fault for fault in KNOWN if isinstance(fault, RecordedFault) and fault.name == name))


def find_roots(fault: RecordedFault) -> list[Finding]:
    return list(diagnose(collect([fault])[0].snapshot).roots)


def describe(finding: Finding) -> str:
    return f"{finding.cause} {finding.remedy}"


def describe_snapshot(snapshot: Snapshot) -> str:
    return describe(diagnose(snapshot).roots[0])


def find_first_code(objects: Objects, **more: Any) -> str | None:
    """The code of the first root cause in a collected snapshot."""
    return next((root.code for root in find_roots(RecordedFault("", "", "", "", "", objects, **more))), None)


def describe_cluster(objects: Objects, **more: Any) -> str:
    """The first root cause in a collected snapshot, with its remedy. Empty if there is none."""
    return "".join(map(describe, find_roots(RecordedFault("", "", "", "", "", objects, **more))[:1]))


def describe_crash(*lines: str) -> str:
    return describe_snapshot(builders.crash(*lines))
