"""The fixture recorder explains a rule that never fires."""

from __future__ import annotations

from pathlib import Path

from bevel_tui.sandbox.faults.catalogue import FAULTS
from tests.diagnosis.unreported_faults import explain_unreported_fault

SCALED_DOWN = next(fault for fault in FAULTS if fault.name == "scaled-down")
DEPLOYMENT = {"kind": "Deployment", "metadata": {"name": "slow"}, "spec": {"replicas": 1, "minReadySeconds": 600}}


def test_the_explanation_names_the_codes_and_the_stripped_fields(tmp_path: Path) -> None:
    assert explain_unreported_fault(SCALED_DOWN, ["QUOTA"], [DEPLOYMENT], rules=tmp_path).splitlines() == [
        "The fault scaled-down should have the root cause WL-ZERO, but the diagnosis found QUOTA.",
        "Rules cannot see these fields, because bevel_tui/operations/watch/watched_kinds.py strips them:",
        "  Deployment: spec.minReadySeconds",
        "If the rule reads a stripped field, or a kind that is not in KINDS, add it to that file.",
    ]


def test_the_explanation_points_out_a_stripped_field_that_the_rule_mentions(tmp_path: Path) -> None:
    (tmp_path / "rule.py").write_text('if deployment.spec.get("minReadySeconds"):\n    report("WL-ZERO")\n')
    explanation = explain_unreported_fault(SCALED_DOWN, [], [DEPLOYMENT], rules=tmp_path)
    assert "The code that reports WL-ZERO mentions Deployment spec.minReadySeconds." in explanation.splitlines()
