"""Name the corrections that an installed release is missing, and decide which changes to a plan are edits."""

from __future__ import annotations

from dataclasses import replace
from functools import cache
from pathlib import Path

import pytest

from bevel_tui.charts.patches import Patch
from bevel_tui.network.access.resolution import resolve_stated_access
from bevel_tui.network.load import load
from bevel_tui.plan import route_chart
from bevel_tui.plan.build import build
from bevel_tui.plan.corrections import (
    find_required_correction,
    group_corrections,
    list_missing_corrections,
    list_revisions,
    load_rows,
)
from bevel_tui.plan.decide.steps.release_digests import digest_plan
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.patch_catalogue import load_patches
from bevel_tui.records.steps import Correction, Expected, ObjectRef, ReleaseStep
from tests.charts.chart_variants import find_distinct_releases
from tests.gateways.pairs import make_pair
from tests.platforms.networks import besu

#: the stored revisions of a release that was installed without any correction
NONE_INSTALLED: dict[str, int] = {}
STEP = ReleaseStep(id="a", cluster="a", release="a", chart="a", chart_version="1", values={"pod": {"size": 1}})
JOB = replace(STEP, expects=(Expected(ObjectRef("batch/v1", "Job", "vote", "a")),))
FASTER, SAFER = Correction("faster", "It is slow."), Correction("safer", "It is open.", is_security=True)
CASES = Path(__file__).with_name("cases")


@cache
def list_releases():
    """Return releases that, taken together, have every feature."""
    networks = [resolve_stated_access(load(str(path))) for path in sorted(CASES.glob("*.yaml"))]
    networks += [load(name) for name in ("besu-two-clusters", "fabric-three-clusters")]
    networks += [make_pair("fabric", "gateway-api"), besu(monitoring={})]
    steps = [step for network in networks for step in select_releases(build(network).steps)]
    return [*(route_chart.name_listeners(step, lambda _: "web") for step in steps), *find_distinct_releases().values()]


def test_every_row_describes_a_change_that_a_planner_makes():
    unused = [row.correction.name for row in load_rows() if not any(map(row.is_planned_in, list_releases()))]
    assert unused == []


def test_a_release_that_was_installed_as_planned_misses_nothing():
    for step in list_releases():
        assert list_missing_corrections(step, list_revisions(step)) == ()
        assert find_required_correction(step, step.values) is None


def test_a_gateway_that_takes_snippets_does_not_wait_for_its_correction():
    gateway = next(step for step in list_releases() if step.chart == "haproxy-ingress")
    assert find_required_correction(gateway, {"controller": {"kind": "DaemonSet"}}).name == "gateway-snippets"


@pytest.mark.parametrize(
    "change", [{"values": {"pod": {"size": 2}}}, {"patches": ("new",)}, {"files": ("files/a",)}, {"chart_version": "2"}]
)
def test_any_input_of_a_release_is_an_edit(change):
    assert digest_plan(replace(STEP, **change)) != digest_plan(STEP)


def test_incidental_changes_are_no_edit():
    step = replace(STEP, incidental_values=("limit.peers",), incidental_patches=("limit",), incidental_files=("a",))
    grown = replace(step, values={**STEP.values, "limit": {"peers": 100}}, patches=("limit",), files=("a",))
    assert digest_plan(grown) == digest_plan(step)


def test_a_job_is_edited_only_by_what_it_does():
    pods = {"global": {"podPolicy": {"rules": []}, "containerChanges": {"vote": {"image": "new"}}}}
    assert digest_plan(replace(JOB, values={**JOB.values, **pods}, patches=("pod-policy",))) == digest_plan(JOB)
    assert digest_plan(replace(JOB, values={"pod": {"size": 2}})) != digest_plan(JOB)


@pytest.mark.parametrize(
    ("stored", "missing"),
    [
        pytest.param({}, (Correction("revised", "It leaks.", revision=3),), id="no-revision-means-1"),
        pytest.param({"revised": 2}, (Correction("revised", "It leaks.", revision=3),), id="older-revision"),
        pytest.param({"revised": 3}, (), id="current-revision"),
    ],
)
def test_patch_is_offered_only_if_its_stored_revision_is_older(monkeypatch, stored, missing):
    monkeypatch.setitem(load_patches(), "old", Patch("old", (), dict))
    monkeypatch.setitem(load_patches(), "revised", Patch("revised", (), dict, revision=3, reason="It leaks."))
    step = replace(STEP, patches=("old", "revised"))
    assert list_missing_corrections(step, stored) == missing


@pytest.mark.parametrize(
    "fields",
    [
        pytest.param({"once": True}, id="genesis"),
        pytest.param({"decided": ()}, id="adopted"),
        pytest.param({"expects": (Expected(ObjectRef("batch/v1", "Job", "vote", "a")),)}, id="job"),
    ],
)
def test_genesis_jobs_and_adopted_releases_get_no_corrections(fields):
    assert list_missing_corrections(replace(STEP, corrections=(SAFER,), **fields), NONE_INSTALLED) == ()


def test_security_corrections_are_listed_first():
    corrections_by_step = {"a": [FASTER], "b": [FASTER, SAFER]}
    available = group_corrections(corrections_by_step)
    assert [(correction.name, correction.steps) for correction in available] == [
        ("safer", ("b",)),
        ("faster", ("a", "b")),
    ]


def test_patches_are_ordered_only_after_existing_patches():
    patches = load_patches()
    assert {name for patch in patches.values() for name in patch.after} <= patches.keys()


def test_releases_use_only_patches_for_their_own_chart():
    patches = load_patches()
    for step in list_releases():
        chart_specific = [name for name in step.patches if patches[name].charts]
        assert [name for name in chart_specific if step.chart not in patches[name].charts] == []
