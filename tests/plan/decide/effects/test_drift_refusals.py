"""Drift is not undone if Kubernetes would reject the update, or if it would delete volumes without consent."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.effects.drift_refusals import check_drift
from bevel_tui.plan.decide.proposal import Additions
from bevel_tui.records.effects import Effect
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.remedy import Remedy
from tests.plan.decide.effects.plain_objects import make_object, make_stateful_set
from tests.plan.decide.effects.release_model import ReleaseModel, find_step, make_preset

STEP_ID = "east/alpha-bes/validator-1"
PLACE = "east/alpha-bes/StatefulSet/node"
DELETES = {"persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}}


def check(installed, live, **decided):
    step = find_step(make_preset(), STEP_ID)
    model = ReleaseModel()
    model.install(step, installed)
    model.remove(installed["kind"])
    if live is not None:
        model.edit(step, live)
    decision = replace(model.choose(step), **decided)
    return check_drift(model.make_proposal(make_preset(), decisions={step.id: decision}))


def make_settings(level, **fields):
    return make_object("ConfigMap", "settings", data={"level": level}, **fields)


@pytest.mark.parametrize(
    ("installed", "live", "kind", "name", "path"),
    [
        pytest.param(
            make_stateful_set(serviceName="a"),
            make_stateful_set(image="node:2", serviceName="b"),
            "StatefulSet",
            "node",
            "spec.serviceName",
            id="fixed field",
        ),
        pytest.param(
            make_settings("info"), make_settings("debug", immutable=True), "ConfigMap", "settings", "data", id="locked"
        ),
    ],
)
def test_an_immutable_manual_change_is_refused_with_two_ways_forward(installed, live, kind, name, path):
    additions = check(installed, live)
    (effect,) = additions.gated_effects
    place = f"east/alpha-bes/{kind}/{name}"
    assert additions.effects == [effect]
    assert replace(effect, remedy=Remedy()) == Effect(
        kind="never",
        code="drift-immutable",
        subject=place,
        reason=f"{path} of {kind} alpha-bes/{name} in east was changed by hand, and is now immutable",
        objects=(place,),
        words={"entry": f'{{kind: {kind}, namespace: alpha-bes, name: {name}, field: "{path}"}}'},
    )
    assert effect.remedy.text == f"kubectl --context east -n alpha-bes delete {kind.lower()} {name} --cascade=orphan"


def test_undoing_a_scale_up_needs_consent_if_it_deletes_the_claims():
    additions = check(make_stateful_set(**DELETES), make_stateful_set(replicas=3, **DELETES))
    loss = Effect(
        kind="risk",
        name="volume/alpha-bes/node",
        code="scale-down-deletes-volumes",
        subject=PLACE,
        reason="scaling StatefulSet alpha-bes/node in east from 3 to 1 replicas deletes the volumes of the others",
        objects=(PLACE,),
        is_loss=True,
        words={"entry": '{kind: StatefulSet, namespace: alpha-bes, name: node, field: "spec.replicas"}'},
    )
    assert additions == Additions(effects=[loss], gated_effects=[loss])


@pytest.mark.parametrize(
    ("installed", "live", "decided"),
    [
        pytest.param(make_settings("info"), make_settings("debug"), {}, id="mutable"),
        pytest.param(make_stateful_set(), make_stateful_set(replicas=3), {}, id="claims are retained"),
        pytest.param(
            make_stateful_set(**DELETES), make_stateful_set(image="node:2", **DELETES), {}, id="same replicas"
        ),
        pytest.param(make_stateful_set(**DELETES), make_stateful_set(replicas=0, **DELETES), {}, id="scaled up again"),
        pytest.param(
            make_stateful_set(volumeClaimTemplates=[], **DELETES),
            make_stateful_set(replicas=3, volumeClaimTemplates=[], **DELETES),
            {},
            id="no claims",
        ),
        pytest.param(make_stateful_set(**DELETES), None, {}, id="deleted"),
        pytest.param(
            make_stateful_set(serviceName="a"), make_stateful_set(serviceName="b"), {"action": "none"}, id="not undone"
        ),
        pytest.param(
            make_stateful_set(serviceName="a"), make_stateful_set(serviceName="b"), {"drift": None}, id="not compared"
        ),
    ],
)
def test_other_drift_is_not_refused(installed, live, decided):
    assert check(installed, live, **decided) == Additions(effects=[], gated_effects=[])


def test_a_fault_that_the_run_cannot_repair_is_only_a_warning():
    fault = BevelError(Code.STEP_FAILED, "The volume is full.", remedy="Expand it.")
    warning = Effect(
        kind="warning",
        code="not-repaired",
        subject=STEP_ID,
        reason="The volume is full",
        postscript=Remedy("Expand it."),
    )
    additions = check(make_stateful_set(), make_stateful_set(), action="none", unrepaired=fault)
    assert additions == Additions(effects=[warning], gated_effects=[])
