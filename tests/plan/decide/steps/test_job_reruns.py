"""When the Job of an unchanged release runs again, and when it is postponed although its release is missing."""

from __future__ import annotations

import json
from dataclasses import replace

from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.decide.recovery.ledger_copies import REWOUND_TO
from bevel_tui.plan.decide.steps.job_reruns import explain_rerun
from bevel_tui.plan.decide.steps.peer_lists import find_peer_list_drift, warn_about_unknown_peers
from bevel_tui.plan.decide.steps.postponed_jobs import POSTPONED, announce_postponed, list_postponed_ids
from bevel_tui.plan.decide.steps.step_actions import choose_actions
from bevel_tui.platforms.common.absence import make_need
from bevel_tui.platforms.common.peer_lists import PeerListDrift
from bevel_tui.records.effects import ALLOWLIST_DIFFERS, make_effect
from tests.plan.decide.steps.step_scenes import (
    FORBIDDEN,
    JOB,
    NOON,
    SETTINGS,
    TASK,
    WORKLOAD,
    Scene,
    cases,
    locate,
    make_handoff,
    make_object,
    make_release,
)

ADMIT = "east/alpha-bes/admit-nodes"
PEERS = locate("ConfigMap", "besu-peers")
#: a finished update of a channel, which alpha signs first and then gamma
UPDATE = {"update": {"channel": "allchannel", "batch": {}}}
FIRST, SECOND = (make_release("batch", JOB, cluster=name, values=UPDATE, once=True) for name in ("east", "south"))
STALE = "gamma's Job runs again, and needs a current result from this one"


def install_signers(*steps):
    scene = Scene("fabric")
    for step in steps:
        scene.install(step)
    return scene


@cases(
    ("step", "installed", "options", "expected"),
    {
        "a later signer is installed again": (FIRST, [FIRST], {}, STALE),
        "all are installed": (FIRST, [FIRST, SECOND], {}, ""),
        "the later signer is absent": (FIRST, [FIRST], {"left_alone": ("gamma",)}, ""),
        "an earlier signer is installed again": (SECOND, [SECOND], {}, ""),
    },
)
def test_a_signer_runs_again_before_a_later_one_does(step, installed, options, expected):
    assert explain_rerun(install_signers(*installed).propose(FIRST, SECOND, **options), step) == expected


def test_a_job_that_runs_again_for_the_ledger_is_not_awaited_like_a_list_of_peers():
    decisions, _ = choose_actions(install_signers(FIRST).propose(FIRST, SECOND), {})
    decision = decisions[FIRST.id]
    assert (decision.action, decision.cause, decision.waits_for_job) == ("repair", STALE, False)


def test_only_a_permanent_result_can_be_stale():
    first = replace(FIRST, once=False)
    assert explain_rerun(install_signers(first).propose(first, SECOND), first) == ""


def test_a_commit_runs_again_until_its_job_has_confirmed_it():
    scene = Scene("fabric")
    step = scene.step("east/alpha-net/commit-assets")
    assert explain_rerun(scene.propose(), step) == ""
    ledger = scene.record.ledger
    definitions = {name: replace(one, state="unknown") for name, one in ledger.definitions.items()}
    scene.record = replace(scene.record, ledger=replace(ledger, definitions=definitions))
    assert explain_rerun(scene.propose(), step) == "its Job has not confirmed that assets is committed"
    for scene.record in (None, Scene().record):
        assert explain_rerun(scene.propose(), step) == ""


HANDOFF = make_handoff(SETTINGS, needs=(FIRST.id,), target_cluster="south")
SOUTH_AWAY = {"silent": ["south"]}


@cases(
    ("installed", "steps", "options", "is_postponed"),
    {
        "a resumption without a signer": ([], [FIRST, SECOND], SOUTH_AWAY, True),
        "the present Jobs are installed": ([FIRST], [FIRST, SECOND], SOUTH_AWAY, False),
        "one of them is not": (
            [FIRST],
            [FIRST, make_release("batch", cluster="west", values=UPDATE), SECOND],
            SOUTH_AWAY,
            True,
        ),
        "another organization is absent": ([], [FIRST, SECOND], {"silent": ["west"]}, False),
        "the result is on a volume": ([], [replace(FIRST, stores_in=(WORKLOAD,)), SECOND], SOUTH_AWAY, False),
    },
)
def test_a_finished_job_is_postponed_while_one_of_its_organizations_is_absent(installed, steps, options, is_postponed):
    others = (replace(HANDOFF, id="unrelated", needs=()), replace(TASK, needs=(FIRST.id,)))
    proposal = install_signers(*installed).propose(*steps, HANDOFF, *others, **options)
    assert list_postponed_ids(proposal) == ({HANDOFF.id, *(step.id for step in steps)} if is_postponed else set())


def test_nothing_is_postponed_if_the_state_is_refused_or_a_backup_may_be_older_than_the_result():
    scene = Scene("fabric")
    orderer = scene.step("east/alpha-net/orderer1")
    edit_refused = scene.propose(FIRST, SECOND, orderer, **SOUTH_AWAY).evaluate(
        [make_effect("", "", "", "risk", "name")]
    )
    assert list_postponed_ids(edit_refused) == {FIRST.id, SECOND.id}
    assert list_postponed_ids(edit_refused.evaluate([make_need("gamma", "")])) == set()

    scene.annotate(locate("PersistentVolumeClaim", "data-fabric-orderernode-orderer1-0", "alpha-net"), REWOUND_TO, NOON)
    assert list_postponed_ids(scene.propose(FIRST, SECOND, orderer, **SOUTH_AWAY)) == set()


def test_a_postponed_job_is_announced():
    proposal = Scene("fabric").propose(FIRST, SECOND, TASK, **SOUTH_AWAY)
    decisions, _ = choose_actions(proposal, {})
    assert (decisions[FIRST.id], decisions[TASK.id].action) == (POSTPONED, "install")
    text = "These Jobs have already run, and are not repeated until a deployment includes gamma: alpha/batch."
    assert [notice.text for notice in announce_postponed(proposal, decisions)] == [text]
    assert announce_postponed(proposal, {FIRST.id: NOTHING}) == []


@cases(
    ("status", "is_missing"),
    {
        "finished": ({"conditions": [{"type": "Complete", "status": "True"}]}, True),
        "running": ({}, False),
        "deleted": (None, True),
    },
)
def test_a_list_of_peers_is_not_compared_while_its_job_runs(status, is_missing):
    scene = Scene()
    step = replace(scene.step(ADMIT), expects=make_release("jobs", JOB, locate("Job", "deleted")).expects)
    scene.delete(PEERS)
    if status is not None:
        scene.put(make_object(JOB, status=status))
    missing = PeerListDrift("besu-peers", "ConfigMap besu-peers is missing")
    assert find_peer_list_drift(scene.propose(), step) == (missing if is_missing else PeerListDrift())


def test_the_jobs_of_a_release_without_a_list_of_peers_are_not_read():
    scene = Scene()
    scene.model.failures["east", "Job"] = FORBIDDEN
    assert find_peer_list_drift(scene.propose(), TASK) == PeerListDrift()


def test_an_unknown_node_in_an_installed_allowlist_is_only_a_warning():
    scene = Scene()
    step = scene.step(ADMIT)
    known = [
        {"name": name, "enode": f"enode://{name}@host:1"} for name in ("validator-1", "member-beta-1", "member-gamma-1")
    ]
    entries = [*(node["enode"] for node in known), "enode://ff@stranger.test:1"]
    scene.change(locate("ConfigMap", "besu-known-nodes"), "data", {"nodes.json": json.dumps(known)})
    scene.change(PEERS, "data", {"static-nodes.json": json.dumps(entries)})
    assert warn_about_unknown_peers(scene.propose(decisions={ADMIT: NOTHING})).effects == []

    installed = replace(NOTHING, records=scene.observe().revisions(step))
    (effect,) = warn_about_unknown_peers(
        scene.propose(step, TASK, decisions=dict.fromkeys((ADMIT, TASK.id), installed))
    ).effects
    assert (effect.code, effect.kind) == (ALLOWLIST_DIFFERS, "warning")
    assert str(effect) == (
        "the allowlist of alpha admits nodes that are not in the preset: stranger.test:1 (key ff). "
        "To remove them: kubectl --context east -n alpha-bes edit configmap besu-peers"
    )
