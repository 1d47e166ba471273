"""Which corrections a release lacks, and the release without them."""

from __future__ import annotations

import hashlib
from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui.charts.corrections import Correction, mark_correction
from bevel_tui.charts.patches import Patch
from bevel_tui.network.load import load
from bevel_tui.plan.build import build
from bevel_tui.plan.corrections import (
    group_corrections,
    list_missing_corrections,
    list_revisions,
    revert_missing_corrections,
)
from bevel_tui.plan.decide.steps.release_digests import release_digest
from bevel_tui.platforms.patch_catalogue import load_patches
from bevel_tui.records.steps import Expected, ObjectRef, ReleaseStep

PLAIN = ReleaseStep(id="a", cluster="a", release="a", chart="a", chart_version="1", values={"pod": {"size": 1}})
FASTER, SAFER = Correction("faster", "It is slow."), Correction("safer", "It is open.", is_security=True)
CASES = Path(__file__).with_name("cases")


def correct(step, correction, **pod):
    return mark_correction(correction, step, replace(step, values={"pod": {**step.values["pod"], **pod}}))


def list_releases(case):
    return [step for step in build(load(str(CASES / f"{case}.yaml"))).steps if isinstance(step, ReleaseStep)]


def test_only_missing_corrections_are_taken_back():
    first = correct(PLAIN, FASTER, size=2)
    second = correct(first, SAFER, size=3, locks={"door": True})
    assert revert_missing_corrections(second, {}) == PLAIN
    assert revert_missing_corrections(second, list_revisions(first)) == first
    assert revert_missing_corrections(second, list_revisions(second)) is second


def test_later_changes_of_the_plan_stay():
    step = correct(PLAIN, FASTER, size=2, cache=True)
    stated = replace(step, values={"pod": {**step.values["pod"], "size": 9}, "storage": "5Gi"})
    assert revert_missing_corrections(stated, {}).values == {"pod": {"size": 9}, "storage": "5Gi"}


def test_correction_without_effect_is_stored_but_not_offered():
    step = correct(PLAIN, FASTER)
    assert (list_revisions(step), list_missing_corrections(step, {})) == ({"faster": 1}, ())


def test_patch_without_a_stored_revision_has_the_first(monkeypatch):
    monkeypatch.setitem(load_patches(), "old", Patch("old", (), dict))
    monkeypatch.setitem(load_patches(), "revised", Patch("revised", (), dict, revision=3, reason="It leaks."))
    step = replace(PLAIN, patches=("old", "revised"))
    missing = [list_missing_corrections(step, stored) for stored in ({}, {"revised": 2}, {"revised": 3})]
    assert missing == [(Correction("revised", "It leaks.", 3),)] * 2 + [()]


@pytest.mark.parametrize(
    "fields", [{"once": True}, {"decided": ()}, {"expects": (Expected(ObjectRef("batch/v1", "Job", "vote", "a")),)}]
)
def test_genesis_jobs_and_adopted_releases_are_offered_nothing(fields):
    assert list_missing_corrections(replace(correct(PLAIN, SAFER, size=2), **fields), {}) == ()


def test_corrections_for_security_come_first():
    available = group_corrections({"a": [FASTER], "b": [FASTER, SAFER]})
    assert [(one.name, one.steps) for one in available] == [("safer", ("b",)), ("faster", ("a", "b"))]


def test_patches_name_existing_predecessors_and_their_charts():
    patches = load_patches()
    assert {name for patch in patches.values() for name in patch.after} <= patches.keys()
    for step in (step for case in RELEASED for step in list_releases(case)):
        assert [name for name in step.patches if step.chart not in (patches[name].charts or [step.chart])] == []


#: the values and patches of all releases of Bevel's charts, as version 0.3.0 planned them
RELEASED = {
    "besu-three-clusters-vault": "a138480ebbb343cf",
    "fabric-two-clusters-haproxy": "9593409c2713c2b1",
    "quorum-two-clusters-tessera-vault": "609914807795485c",
}


@pytest.mark.parametrize("case", RELEASED)
def test_releases_without_corrections_keep_their_released_digests(case):
    steps = [revert_missing_corrections(step, {}) for step in list_releases(case) if step.origin == "ledger"]
    digests = sorted(release_digest(step, "", {}) for step in steps)
    assert hashlib.sha256("".join(digests).encode()).hexdigest()[:16] == RELEASED[case], (
        "mark the change as a correction"
    )
