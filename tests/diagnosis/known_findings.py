"""The findings of all fixtures and reported faults, computed once for all tests that need them."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.snapshot_file import from_tree
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.snapshot import Snapshot
from tests.diagnosis.fixture_files import FILES, read_fixture
from tests.diagnosis.reported import REPORTED

#: schedules a test in the same worker as the others that use this module's results
shares_findings = pytest.mark.starts_from("known findings")


@cache
def diagnose_fixture(path: Path) -> tuple[dict[str, Any], Snapshot, Diagnosis]:
    """Return a fixture's content, its snapshot and the diagnosis. Callers must not modify them."""
    fixture = read_fixture(path)
    snapshot = from_tree(fixture["snapshot"])
    return fixture, snapshot, diagnose(snapshot)


def list_fixture_findings() -> list[Finding]:
    return [finding for path in FILES for finding in diagnose_fixture(path)[2].findings]


@cache
def list_known_findings() -> tuple[Finding, ...]:
    return (*list_fixture_findings(), *(finding for fault in REPORTED for finding in diagnose(fault.snapshot).findings))
