"""Faults from public reports are named by their cause, with a remedy that heals."""

from __future__ import annotations

import pytest

from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from tests.diagnosis.reported import KNOWN, REPORTED, UNSOLVED, ReportedFault, evaluate
from tests.diagnosis.reported.collection import collect
from tests.marks import repeat_except


@pytest.mark.parametrize("fault", REPORTED, ids=lambda fault: fault.name)
def test_a_reported_fault_is_named_exactly(fault: ReportedFault) -> None:
    judged = evaluate(fault)
    assert (judged.grade, judged.heals) == ("exact", True), judged.first


#: the unsolved faults that reach rules which no solved one does
TELLING = (
    "replicas-may-not-share-the-only-node",
    "injector-adds-its-sidecar-on-every-update",
    "two-routes-with-one-name",
    "job-writes-a-key-to-vault-without-quotes",
    "plenum-with-a-newer-base58",
    "storage-manager-without-iscsi",
    "host-with-a-wrong-expression",
    "backend-verified-without-an-authority",
    "gateway-drops-the-user-list-of-an-edited-secret",
    "pod-on-a-deleted-machine-stops-karpenter",
    "script-without-jq",
)


@pytest.mark.parametrize("name", repeat_except(UNSOLVED, *TELLING))
def test_an_unsolved_fault_keeps_its_grade(name: str) -> None:
    (fault,) = collect(fault for fault in KNOWN if fault.name == name)
    rising = ("missed", "rough", "exact")
    judged = evaluate(fault)
    assert rising.index(judged.grade) >= rising.index(UNSOLVED[name])
    assert judged.heals or NO_REMEDY.text in judged.first.remedy, "no remedy is better than a wrong one"


def test_each_fault_has_its_own_name() -> None:
    names = [fault.name for fault in KNOWN]
    assert len(set(names)) == len(names)
