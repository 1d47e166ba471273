"""The findings of all fixtures and reported faults, computed once on import."""

from __future__ import annotations

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.snapshot_file import from_tree
from tests.diagnosis.fixture_files import FILES, read_fixture
from tests.diagnosis.reported import REPORTED

FINDINGS = [finding for path in FILES for finding in diagnose(from_tree(read_fixture(path)["snapshot"])).findings]
FINDINGS += [finding for fault in REPORTED for finding in diagnose(fault.snapshot).findings]
