"""A pod whose claim is being deleted is only stopped if its volume is retained, or the user gives the volume up."""

import base64
import gzip
import json
from dataclasses import replace

import pytest
import yaml

from bevel_tui.plan.decide.decision import NOTHING, Decision
from bevel_tui.plan.decide.obsolete_releases import RemovalSteps
from bevel_tui.plan.decide.proposal import Additions, NodeWork
from bevel_tui.plan.decide.volumes.claim_rules import check_deleted_claims, list_losses_of_stop
from bevel_tui.plan.decide.volumes.volume_losses import describe_volume_losses, refuse_volume_losses
from bevel_tui.plan.observed.catch_up_records import CatchUp
from bevel_tui.plan.observed.held_claims import read_claims_of_release
from bevel_tui.plan.observed.release_manifests import parse_manifest
from bevel_tui.plan.observed.step_questions import UnpackedRecord
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.steps import Expected, ObjectRef
from tests.plan.decide.small_networks import (
    CLAIM,
    DELETED,
    FORBIDDEN,
    catch_error,
    delete_claim,
    deploy,
    find_step,
    make_fabric,
    make_preset,
    with_options,
)

BESU = make_preset()
MEMBER, VALIDATOR = "west/beta-bes/member-beta-1", "east/alpha-bes/validator-1"
MEMBER_CLAIM = "data-besu-node-member-beta-1-0"
MEMBER_SET = "west/beta-bes/StatefulSet/besu-node-member-beta-1"
CONSENT = f"volume/beta-bes/{MEMBER_CLAIM}"
LOST = ("volume-lost", CONSENT)
WARNING = ("claim-deleted", "")
UPGRADE = Decision("upgrade", "it differs")


def decide_releases(model, *changing, stopped=(), **options):
    proposal = model.propose(BESU, "read", **options)
    decisions = {step.id: UPGRADE if step.id in changing else NOTHING for step in select_releases(proposal.plan.steps)}
    return replace(proposal, decisions=decisions, nodes=NodeWork(stopped=frozenset(stopped)))


def summarize(effects):
    return [(effect.code, effect.name) for effect in effects]


def list_effects(proposal):
    return summarize(check_deleted_claims(proposal).effects)


def test_intact_claims_add_nothing():
    additions = check_deleted_claims(decide_releases(deploy(BESU), MEMBER, stopped=[MEMBER_SET]))
    assert additions == Additions(effects=[], gated_effects=[])


def test_stopping_the_pod_loses_its_volume_and_leaving_it_alone_gets_a_warning():
    model = delete_claim(delete_claim(deploy(BESU)), VALIDATOR)
    additions = check_deleted_claims(decide_releases(model, MEMBER, VALIDATOR, stopped=[MEMBER_SET]))
    assert [effect.reason for effect in additions.effects] == [
        "stopping pod beta-bes/besu-node-member-beta-1-0 in west permanently deletes its volume, "
        f"because claim {MEMBER_CLAIM} is being deleted",
        "these pods lose a volume as soon as they stop, because its claim is being deleted: "
        "alpha-bes/besu-node-validator-1-0",
    ]
    assert (summarize(additions.gated_effects), additions.repairs) == ([LOST], {})


@pytest.mark.parametrize(("changing", "repairs"), [((), [VALIDATOR]), ((VALIDATOR,), [])], ids=["repair", "upgrade"])
def test_a_retained_volume_gets_a_new_claim(changing, repairs):
    proposal = decide_releases(delete_claim(deploy(BESU), VALIDATOR, "Retain"), *changing)
    additions = check_deleted_claims(proposal)
    restart, *pauses = additions.effects

    assert restart.reason == "the pods of alpha-bes/besu-node-validator-1 restart with new claims for the same volumes"
    assert (additions.nodes.reclaiming, list(additions.repairs), additions.gated_effects) == ({VALIDATOR}, repairs, [])
    assert pauses
    assert check_deleted_claims(proposal.add_effects(pauses)).effects == [restart]


def test_the_restart_for_a_retained_volume_loses_the_pods_other_one():
    model = delete_claim(delete_claim(deploy(BESU)), policy="Retain", prefix="keys")
    assert summarize(check_deleted_claims(decide_releases(model)).gated_effects) == [LOST]


@pytest.mark.parametrize(("changing", "effect"), [((), WARNING), ((MEMBER,), LOST)], ids=["unchanged", "upgrade"])
def test_an_upgrade_would_replace_a_claim_that_the_chart_renders(changing, effect):
    proposal = decide_releases(delete_claim(deploy(BESU)), *changing)
    step = find_step(proposal.plan.steps, MEMBER)
    step = replace(step, expects=(*step.expects, Expected(ObjectRef("v1", CLAIM, MEMBER_CLAIM, "beta-bes"))))
    assert list_effects(replace(proposal, plan=replace(proposal.plan, steps=(step,)))) == [effect]


@pytest.mark.parametrize(("variables", "effect"), [({}, WARNING), ({"WAIT": "1s"}, LOST)], ids=["as-it-is", "restarts"])
def test_catching_up_stops_a_pod_only_to_change_its_variables(variables, effect):
    proposal = decide_releases(delete_claim(deploy(BESU)))
    catch_up = CatchUp(None, find_step(proposal.plan.steps, MEMBER), None, None, variables)
    assert list_effects(replace(proposal, nodes=NodeWork(catch_ups={MEMBER: catch_up}))) == [effect]


def test_releases_that_the_run_rebuilds_skips_or_cannot_read_are_not_judged():
    model = delete_claim(deploy(BESU))
    proposal = decide_releases(model)
    step = find_step(proposal.plan.steps, MEMBER)
    variants = [
        replace(proposal, removals=RemovalSteps(early=(replace(step, id=f"remove/{MEMBER}"),))),
        replace(proposal, decisions={}),
        replace(proposal, plan=replace(proposal.plan, steps=(replace(step, managed=False),))),
        decide_releases(model, left_alone=("beta",)),
    ]
    assert list(map(list_effects, variants)) == [[]] * 4
    model.failures["west", CLAIM] = FORBIDDEN
    assert list_effects(decide_releases(model)) == []


def test_a_stop_loses_the_volumes_of_the_pods_that_it_stops():
    model = delete_claim(deploy(BESU))
    proposal = model.propose(BESU, "read")
    step = find_step(proposal.plan.steps, MEMBER)

    assert summarize(list_losses_of_stop(proposal, [step], ())) == [LOST]
    assert list_losses_of_stop(proposal, [], ()) == list_losses_of_stop(proposal, [step], [MEMBER]) == []
    assert list_losses_of_stop(with_options(proposal, purge=True), [step], ()) == []
    assert list_losses_of_stop(model.propose_alone(BESU, "alpha", "read"), [step], ()) == []


def test_a_stop_also_loses_the_volume_of_a_pod_that_has_outlived_its_release():
    proposal = delete_claim(deploy(BESU)).uninstall("west", "member-beta-1").propose(BESU, "destroy")
    assert summarize(refusal.effect for refusal in proposal.refusals if refusal.row.outcome == "refuse") == [LOST]


@pytest.mark.parametrize(
    ("live", "annotations", "is_lost"),
    [({}, {}, True), ({}, {"helm.sh/resource-policy": "keep"}, False), (DELETED, {}, False), (None, {}, False)],
    ids=["uninstalled", "kept", "already-deleted", "missing"],
)
def test_a_stop_loses_a_claim_that_helm_deletes_with_its_release(live, annotations, is_lost):
    preset = make_fabric(("organizations.0.fabric.console", True))
    model, name = deploy(preset), "alphaconsole-db-volume"
    if live is not None:
        model.put("east", CLAIM, name, "alpha-net", metadata=live)
    proposal = model.propose(preset, "read")
    (step,) = (one for one in select_releases(proposal.plan.steps) if name in [item.ref.name for item in one.expects])
    manifest = [
        {"apiVersion": "v1", "kind": CLAIM, "metadata": {"name": name, "annotations": annotations}},
        {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": name, "annotations": {"helm.sh/resource-policy": "keep"}},
        },
    ]
    release = gzip.compress(json.dumps({"manifest": yaml.safe_dump_all(manifest)}).encode())
    data = {"release": base64.b64encode(base64.b64encode(release)).decode()}
    record = model.put("east", "Secret", f"sh.helm.release.v1.{step.release}.v1", "alpha-net", data=data).json
    key = ("east", "Secret", "alpha-net", record["metadata"]["name"])
    model.answers = {UnpackedRecord(key, parse_manifest, record): parse_manifest(record)}

    losses = list_losses_of_stop(model.propose(preset, "read"), [step], ())
    assert [(loss.name, loss.remedy.text) for loss in losses] == is_lost * [
        (
            f"volume/alpha-net/{name}",
            "To keep the data, run this command before you stop the network: bevel-tui deploy --corrections",
        )
    ]


def read_claims(model):
    proposal = model.propose(BESU, "read")
    return proposal.running, read_claims_of_release(proposal.running, find_step(proposal.plan.steps, MEMBER))


def test_only_a_command_with_the_option_can_give_a_volume_up():
    running, claims = read_claims(delete_claim(deploy(BESU)))
    refuse_volume_losses(running, claims, [CONSENT])
    with_option, without = (catch_error(refuse_volume_losses, running, claims, allowed) for allowed in ([], None))
    assert (with_option.remedy.endswith(CONSENT), CONSENT in without.remedy) == (True, False)
    assert f"patch pv {MEMBER_CLAIM}" in without.remedy
    assert describe_volume_losses(running, claims, accepts_consent=False)[0].consents == set()


def test_a_volume_that_cannot_be_read_may_be_lost():
    model = delete_claim(deploy(BESU), policy="Retain")
    assert describe_volume_losses(*read_claims(model)) == []
    model.failures["west", "PersistentVolume"] = FORBIDDEN
    (loss,) = describe_volume_losses(*read_claims(model))
    assert " may permanently delete its volume" in loss.reason
