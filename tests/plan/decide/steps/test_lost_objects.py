"""Deployed releases that have lost a Job's result with a volume, or an object that can be recovered."""

from __future__ import annotations

import json
from dataclasses import replace

from bevel_tui.plan.decide.decision import NOTHING, Decision, LostResults, ReturningNodes
from bevel_tui.plan.decide.keys.reissued_certificates import REISSUED
from bevel_tui.plan.decide.repair_table import RESTORE
from bevel_tui.plan.decide.steps.lost_objects import (
    DerivedObject,
    find_copied_objects,
    find_deleted,
    find_derived_objects,
    find_lost_results,
    list_lost_jobs,
    plan_repairs,
)
from bevel_tui.records.effects import Effect, locate_in_cluster
from bevel_tui.records.steps import Produced
from tests.plan.decide.steps.step_scenes import (
    EARLIER,
    FORBIDDEN,
    JOB,
    LATER,
    NODE,
    NOON,
    SETTINGS,
    TASK,
    UNREADY,
    UPGRADE,
    WORKLOAD,
    Scene,
    cases,
    encode,
    locate,
    make_handoff,
    make_object,
    make_pod,
    make_release,
)

AUTHORITY = locate("ConfigMap", "orderer-tls-cacert")
ADMIN = make_object(locate("Secret", "admin-tls"), data={"cacrt": encode("root")})
PUBLIC = locate("Secret", "trustee-identity-public")
SEED = make_object(locate("Secret", "trustee-identity-private"), data={"value": encode(json.dumps({"seed": "1" * 32}))})
KEYS = locate("Secret", "keys")


def produce(*refs):
    return replace(NODE, produces=tuple(map(Produced, refs)))


@cases(
    ("ledger", "ref", "objects", "source"),
    {
        "a ConfigMap": ("fabric", AUTHORITY, [ADMIN], "Secret admin-tls"),
        "it exists": ("fabric", AUTHORITY, [ADMIN, make_object(AUTHORITY)], None),
        "its source is gone too": ("fabric", AUTHORITY, [], None),
        "its source is incomplete": ("fabric", AUTHORITY, [{**ADMIN, "data": {}}], None),
        "a Secret of that name": ("fabric", replace(AUTHORITY, kind="Secret"), [ADMIN], None),
        "a Secret": ("indy", PUBLIC, [SEED], "the other keys of its identity"),
        "the Secret exists": ("indy", PUBLIC, [SEED, make_object(PUBLIC)], None),
        "no seed": ("indy", PUBLIC, [], None),
        "a ConfigMap of that name": ("indy", replace(PUBLIC, kind="ConfigMap"), [SEED], None),
    },
)
def test_a_missing_object_is_derived_from_the_remaining_secrets(ledger, ref, objects, source):
    scene = Scene()
    scene.put(*objects)
    derived = find_derived_objects(scene.observe(), ledger, produce(ref))
    assert [(one.ref, one.source) for one in derived] == ([(ref, source)] if source else [])


def test_a_ledger_that_derives_nothing_reads_no_secrets():
    scene = Scene()
    scene.model.failures["east", "Secret"] = FORBIDDEN
    assert find_derived_objects(scene.observe(), "corda", produce(KEYS)) == []


@cases(
    ("kind", "exists", "has_copy", "is_copied"),
    {
        "copied": ("ConfigMap", False, True, True),
        "it exists": ("ConfigMap", True, True, False),
        "no copy": ("ConfigMap", False, False, False),
        "a Secret": ("Secret", False, True, False),
    },
)
def test_a_deleted_config_map_comes_back_from_another_organizations_copy(kind, exists, has_copy, is_copied):
    scene = Scene()
    ref, copy = replace(SETTINGS, kind=kind), replace(SETTINGS, namespace="beta-bes")
    step = replace(NODE, produces=(Produced(ref, ("level",)),))
    scene.put(*[make_object(ref)] * exists)
    scene.put(*[make_object(copy)] * has_copy, cluster="west")
    proposal = scene.propose(step, make_handoff(ref, target_object=copy), decisions={step.id: UNREADY})
    source = "its copy in namespace beta-bes"
    assert find_copied_objects(proposal, step) == [DerivedObject(ref, {"level": "info"}, source)] * is_copied
    reason = f"ConfigMap settings was deleted, but can be recreated from {source}"
    assert plan_repairs(proposal).repairs == ({step.id: reason} if is_copied else {})


def test_a_deleted_secret_comes_back_from_a_pod_that_mounts_it():
    scene = Scene()
    spec = {
        "volumes": [{"name": "keys", "secret": {"secretName": "keys"}}],
        "containers": [{"name": "main", "volumeMounts": [{"name": "keys", "mountPath": "/keys"}]}],
    }
    scene.put(make_pod(WORKLOAD, spec=spec))
    products = [Produced(ref, ("key",), ("key",)) for ref in (KEYS, locate("Secret", "unmounted"))]
    step = replace(NODE, produces=(*products, Produced(SETTINGS)))
    assert [(one.ref, one.paths) for one in find_deleted(scene.observe(), step)] == [(KEYS, {"key": "/keys/key"})]

    reason = "Secret keys was deleted, but pod node-0 still has its files"
    for decision, expected in ((UNREADY, {step.id: reason}), (NOTHING, {}), (UPGRADE, {})):
        assert plan_repairs(scene.propose(step, decisions={step.id: decision})).repairs == expected

    scene.put(make_object(KEYS))
    assert find_deleted(scene.observe(), step) == ()


SECOND_JOB = locate("Job", "second")


@cases(
    ("claims", "is_lost"),
    {
        "older volumes": ({"data-node-0": EARLIER, "data-other-0": NOON}, False),
        "one is newer than the first Job": ({"data-node-0": EARLIER, "data-other-0": LATER}, True),
        "one is missing": ({"data-node-0": EARLIER}, True),
        "a newer second volume": ({"data-node-0": EARLIER, "index-node-0": LATER, "data-other-0": EARLIER}, True),
        "a replica added by hand": ({"data-node-0": EARLIER, "data-node-1": LATER, "data-other-0": EARLIER}, False),
    },
)
def test_a_jobs_result_is_lost_with_any_of_its_volumes(claims, is_lost):
    scene = Scene()
    step = make_release("task", JOB, SECOND_JOB, stores_in=(WORKLOAD, locate("StatefulSet", "other")))
    scene.install(step)
    scene.change(SECOND_JOB, "status.completionTime", LATER)
    scene.put(
        *(
            make_object(locate("PersistentVolumeClaim", name), {"creationTimestamp": time})
            for name, time in claims.items()
        )
    )
    assert list_lost_jobs(scene.observe(), step) == (("job", "second") if is_lost else ())
    scene.delete(JOB, SECOND_JOB)
    assert list_lost_jobs(scene.observe(), step) == ()


@cases(
    ("fields", "decision", "is_lost"),
    {
        "unchanged": ({}, NOTHING, True),
        "restored": ({}, Decision("repair", "", repair=RESTORE), True),
        "upgraded anyway": ({}, UPGRADE, False),
        "another operator's": ({"managed": False}, NOTHING, False),
        "its result is on the ledger": ({"stores_in": ()}, NOTHING, False),
    },
)
def test_only_the_jobs_of_our_unchanged_releases_count_as_lost(fields, decision, is_lost):
    scene = Scene()
    step = replace(TASK, **({"stores_in": (WORKLOAD,)} | fields))
    scene.install(step)
    assert find_lost_results(scene.propose(step), {step.id: decision}).jobs == ({step.id: ("job",)} if is_lost else {})


def test_a_lost_result_is_a_repair():
    returning = ReturningNodes(lost=LostResults({TASK.id: ("job",)}))
    reason = "Job job must run again because the volume that stored its result was lost"
    assert plan_repairs(Scene().propose(TASK, returning=returning)).repairs == {TASK.id: reason}


def test_an_object_that_can_be_derived_or_issued_again_is_a_repair():
    scene = Scene("fabric")
    scene.put(ADMIN)
    step = produce(AUTHORITY, KEYS)
    derived = "ConfigMap orderer-tls-cacert was deleted, but can be derived from Secret admin-tls"
    assert plan_repairs(scene.propose(step, decisions={step.id: UNREADY})).repairs == {step.id: derived}

    loss = Effect(kind="warning", code=REISSUED, objects=(locate_in_cluster("east", KEYS),))
    proposal = scene.propose(step, decisions={step.id: UNREADY}, last={"losses": (loss,)})
    reissued = "Secret keys was deleted, so the organization's CA issues a new certificate"
    assert plan_repairs(proposal).repairs == {step.id: reissued}
