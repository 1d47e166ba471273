"""A repair runs the stored preset with the installed charts, and never continues a change."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.decide.steps.repair_only import (
    is_beside_unfinished_change,
    limit_to_installed_form,
    select_stored_preset,
)
from bevel_tui.records import labels
from bevel_tui.records.errors import BevelError
from bevel_tui.records.steps import Correction
from tests.plan.decide.steps.step_scenes import CHART, INSTALL, NODE, Scene, cases, edit, make_release

OTHER_CHART = "Release alpha-bes/node needs its chart, but the network was deployed with another copy of sample."
OTHER_FORM = "Release alpha-bes/node cannot be repaired in the form in which it was installed."
FROM_CHART = replace(INSTALL, located=CHART)
SIBLING = make_release("sibling")


def test_a_repair_runs_the_stored_preset_of_a_running_network():
    scene = Scene()
    edited = edit(scene.network, ("dns.ttl", 7))
    assert select_stored_preset(edited, scene.record, scene.observe()).dns == scene.network.dns
    with pytest.raises(BevelError, match="nothing to repair"):
        select_stored_preset(edited, None, scene.observe())
    with pytest.raises(BevelError, match="nothing to repair"):
        select_stored_preset(edited, scene.record, scene.observe("east", "west", "south"))


@cases(
    ("fields", "expected"),
    {
        "complete": ({}, False),
        "interrupted": ({"is_complete": False}, True),
        "a present organization has missed a change": ({"pending": {"alpha": ("a",), "beta": ("b",)}}, True),
        "only an absent one has": ({"pending": {"beta": ("b",)}}, False),
    },
)
def test_a_change_is_unfinished_if_a_deployment_would_continue_it(fields, expected):
    scene = Scene()
    scene.record = replace(scene.record, **fields)
    assert is_beside_unfinished_change(scene.propose(only_repairs=True, silent=["west"])) is expected
    assert not is_beside_unfinished_change(scene.propose(silent=["west"]))


def test_an_attempted_preset_is_an_unfinished_change():
    scene = Scene()
    scene.record = replace(scene.record, attempted=scene.network)
    assert is_beside_unfinished_change(scene.propose(only_repairs=True))


def limit(scene, step, decision, *others):
    """Return why the release is not repaired, or None if it keeps its decision."""
    decision = replace(decision, records=scene.observe().revisions(step))
    limited = limit_to_installed_form(scene.propose(step, *others), step, decision)
    assert limited.action == ("none" if limited.unrepaired else decision.action)
    return limited.unrepaired and limited.unrepaired.message


@cases(
    ("step", "decision", "digest", "expected"),
    {
        "the same chart": (NODE, FROM_CHART, "1111", None),
        "another chart": (NODE, FROM_CHART, "2222", OTHER_CHART),
        "an unknown chart": (NODE, FROM_CHART, None, None),
        "no Helm": (NODE, replace(NOTHING, located=CHART), "2222", None),
        "no chart": (NODE, INSTALL, "2222", None),
        "a placeholder": (NODE, replace(INSTALL, located=replace(CHART, is_placeholder=True)), "2222", None),
        "a generated chart": (replace(NODE, origin="own"), FROM_CHART, "2222", None),
        "a correction": (NODE, replace(FROM_CHART, corrections=(Correction("faster", ""),)), "1111", OTHER_FORM),
        "an adoption": (NODE, replace(FROM_CHART, action="adopt"), "1111", OTHER_FORM),
    },
)
def test_helm_only_repairs_a_release_in_its_installed_form(step, decision, digest, expected):
    scene = Scene()
    scene.install(step, marks={labels.CHART: digest})
    scene.install(SIBLING)
    assert limit(scene, step, decision, SIBLING) == expected


@cases(
    ("sibling", "expected"),
    {
        "the same chart": (SIBLING, OTHER_CHART),
        "another chart": (replace(SIBLING, chart="other"), None),
        "another operator's": (replace(SIBLING, managed=False), None),
    },
)
def test_a_release_that_is_gone_needs_the_chart_of_its_siblings(sibling, expected):
    scene = Scene()
    scene.install(sibling, marks={labels.CHART: "2222"})
    assert limit(scene, NODE, FROM_CHART, sibling) == expected
