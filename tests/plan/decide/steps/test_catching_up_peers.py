"""Which peers start without waiting for private data, and which of that data is at stake.

alpha has two peers and beta has one, and they share a collection. gamma's peer is no member of it.
"""

from __future__ import annotations

import functools
from dataclasses import replace

import pytest

from bevel_tui.network.ledger.private_gaps import AT_STAKE
from bevel_tui.plan.decide.decision import NOTHING
from bevel_tui.plan.decide.proposal import Additions, NodeWork
from bevel_tui.plan.decide.steps.catching_up_peers import plan_catch_up_repairs, plan_catch_ups
from bevel_tui.plan.observed import catch_up_records, data_origins, fingerprints, stored_positions
from bevel_tui.plan.observed.catch_up_records import CatchUpRecord
from bevel_tui.plan.observed.questions import NewestBlocks
from bevel_tui.platforms.common.chain_files import ChainPosition
from bevel_tui.platforms.fabric.queries.private_blocks import BATCH_VARIABLE, CATCH_UP_VARIABLES, WAIT_VARIABLE
from bevel_tui.reachability.ledger_facts import UNNAMED
from bevel_tui.records.labels import RESTORED, RESTORED_FROM
from tests.plan.decide.steps.step_scenes import (
    EARLIER,
    NOON,
    REFUSE,
    UPGRADE,
    Scene,
    cases,
    change_organization,
    edit,
    locate,
    make_object,
)

FIRST, SECOND, BETAS, GAMMAS = PEERS = (
    "east/alpha-net/peer0",
    "east/alpha-net/peer1",
    "west/beta-net/peer0",
    "south/gamma-net/peer0",
)
PRICES = "collection prices of chaincode assets on channel allchannel"
MARK = fingerprints.format_mark("trade", {})
STARTING = CatchUpRecord("starting", {})
COLLECTION = "platform.chaincodes.0.collections.0"


def locate_peer(step_id):
    cluster, namespace, release = step_id.split("/")
    name = f"fabric-peernode-{release}"
    claim = locate("PersistentVolumeClaim", f"data-{name}-0", namespace)
    return cluster, locate("StatefulSet", name, namespace), claim


@functools.cache
def edit_network(*changes):
    return edit(
        Scene("fabric").network,
        *((path, dict(value) if isinstance(value, tuple) else value) for path, value in changes),
    )


class PeerScene(Scene):
    """All peers are running on the volumes that a complete deployment has marked."""

    def __init__(self):
        super().__init__("fabric")
        for cluster, workload, claim in map(locate_peer, PEERS):
            self.put(
                make_object(workload),
                make_object(claim, {"annotations": {fingerprints.ANNOTATION: MARK}}),
                cluster=cluster,
            )

    def stop(self, *step_ids):
        for cluster, workload, _ in map(locate_peer, step_ids):
            self.delete(workload, cluster=cluster)

    def replace_claim(self, step_id, annotations):
        cluster, _, claim = locate_peer(step_id)
        self.put(make_object(claim, {"annotations": annotations}), cluster=cluster)

    def lose(self, *step_ids):
        for cluster, *refs in map(locate_peer, step_ids):
            self.delete(*refs, cluster=cluster)

    def restore(self, step_id, time=NOON, height=None):
        self.stop(step_id)
        positions = {} if height is None else {"allchannel": ChainPosition(height)}
        self.replace_claim(
            step_id, {RESTORED: time, stored_positions.ANNOTATION: stored_positions.format_positions(positions, time)}
        )

    def plan(self, *steps, **options):
        options.setdefault("decisions", dict.fromkeys(PEERS, NOTHING))
        return plan_catch_ups(self.propose(*steps, **options))

    def list_records(self, *steps, **options):
        return {step_id: catch_up.record for step_id, catch_up in self.plan(*steps, **options).nodes.catch_ups.items()}

    def list_stakes(self, **options):
        return [
            effect.reason
            for effect in self.plan(**options).effects
            if (effect.code, effect.subject) == (AT_STAKE, PRICES)
        ]


def test_a_network_without_a_past_or_without_collections_has_no_catch_ups():
    assert plan_catch_ups(Scene().propose()) == Additions()
    scene = PeerScene()
    scene.lose(FIRST)
    scene.record = replace(scene.record, applied=edit_network((f"{COLLECTION}.name", "older")))
    assert scene.plan() == Additions()
    scene.record = None
    assert scene.plan() == Additions()


@cases(
    ("stopped", "behind"),
    {
        "all running": ([], []),
        "one was stopped": ([FIRST], [FIRST]),
        "no member": ([GAMMAS], []),
        "another peer on the channel kept running": ([FIRST, SECOND, BETAS], [FIRST, SECOND, BETAS]),
        "all were stopped": (PEERS, []),
    },
)
def test_a_stopped_member_is_behind_if_anyone_could_write_meanwhile(stopped, behind):
    scene = PeerScene()
    scene.stop(*stopped)
    assert scene.list_records() == dict.fromkeys(behind, STARTING)
    assert [effect for effect in scene.plan().effects if effect.code == AT_STAKE] == []


def test_another_operators_peer_may_have_been_running():
    scene = PeerScene()
    scene.stop(*PEERS)
    assert scene.list_records(running=scene.observe("south")).keys() == {FIRST, SECOND, BETAS}


def test_a_catch_up_announces_its_restart_once_and_is_awaited():
    scene = PeerScene()
    scene.stop(BETAS)
    additions = scene.plan()
    assert additions.decisions == {BETAS: replace(NOTHING, ready=False)}
    assert additions.nodes.catch_ups[BETAS].variables == CATCH_UP_VARIABLES
    restart, *pauses = additions.effects
    assert (restart.code, restart.objects) == ("nodes-restart", ("west/beta-net/StatefulSet/fabric-peernode-peer0",))
    assert [pause.subject for pause in pauses] == ["beta's access to the ledger", f"writes to {PRICES}"]
    assert scene.plan(effects=tuple(pauses)).effects == [restart]


@pytest.mark.parametrize("stated", [WAIT_VARIABLE, BATCH_VARIABLE])
def test_the_presets_variables_are_left_alone(stated):
    scene = PeerScene()
    scene.stop(BETAS)
    scene.network = edit(scene.network, ("pods.roles", {"peer": {"env": {stated: "5"}}}))
    additions = scene.plan()
    others = CATCH_UP_VARIABLES.keys() - {stated} if stated == BATCH_VARIABLE else set()
    assert (additions.nodes.catch_ups[BETAS].variables.keys(), bool(additions.effects)) == (others, bool(others))


@cases(
    "options",
    {
        "refused": {"decisions": {FIRST: REFUSE}},
        "not decided": {"decisions": {}},
        "left out": {"left_alone": ("alpha",)},
    },
)
def test_a_peer_that_the_run_may_not_change_does_not_catch_up(options):
    scene = PeerScene()
    scene.lose(FIRST)
    assert scene.list_records(**options) == {}


def test_an_adopted_peer_does_not_catch_up():
    scene = PeerScene()
    scene.lose(FIRST)
    assert scene.list_records(replace(scene.step(FIRST), decided=())) == {}


@cases(
    ("has_completed", "is_restored", "behind"),
    {
        "first deployment": (False, False, set()),
        "failed edit": (True, False, {FIRST}),
        "restored": (False, True, {FIRST, SECOND}),
    },
)
def test_nobody_is_behind_a_ledger_that_has_never_run(has_completed, is_restored, behind):
    scene = PeerScene()
    scene.record = replace(scene.record, is_complete=False, completed=scene.network if has_completed else None)
    scene.lose(FIRST)
    if is_restored:
        scene.restore(SECOND)
    assert scene.list_records().keys() == behind


def report(height):
    return {"allchannel": replace(UNNAMED, channel="allchannel", height=height)}


@cases(
    ("own", "is_behind"),
    {
        "far behind": (report(89), True),
        "the usual lag": (report(90), False),
        "no height": (report(None), True),
        "not on the channel": ({}, True),
        "no response": (None, False),
    },
)
def test_a_running_peer_on_a_restored_volume_is_behind_if_it_says_so(own, is_behind):
    scene = PeerScene()
    scene.replace_claim(FIRST, {RESTORED: NOON})
    readings = {SECOND: report(100), BETAS: report(None), GAMMAS: {}} | ({} if own is None else {FIRST: own})
    scene.replies[NewestBlocks] = lambda _: readings
    assert scene.list_records() == ({FIRST: STARTING} if is_behind else {})


@cases(
    ("is_running", "annotations", "expected"),
    {
        "it has caught up": (True, {}, None),
        "it runs and is still behind": (True, {RESTORED: NOON}, None),
        "it was stopped again": (False, {}, STARTING),
    },
)
def test_an_interrupted_catch_up_continues_unless_the_peer_may_have_lost_blocks(is_running, annotations, expected):
    scene = PeerScene()
    record = CatchUpRecord("running", {"allchannel": 7})
    scene.put(
        make_object(
            locate("ConfigMap", "peer0-config", "alpha-net"), catch_up_records.build_patch(record, {})["metadata"]
        )
    )
    scene.replace_claim(FIRST, annotations)
    scene.replies[NewestBlocks] = lambda _: {FIRST: {}}
    if not is_running:
        scene.stop(FIRST)
    assert scene.list_records() == {FIRST: expected or record}


def test_a_restored_peer_is_checked_from_the_end_of_its_backup():
    scene = PeerScene()
    scene.restore(FIRST, height=8)
    assert scene.list_records() == {FIRST: CatchUpRecord("starting", {"allchannel": 8})}


def describe_loss(data):
    return [f"{data} is lost, because no peer other than alpha/peer0, alpha/peer1 and beta/peer0 stored it"]


ORIGIN = {RESTORED_FROM: data_origins.format_origins([data_origins.DataOrigin(NOON)])}
EVERYTHING = describe_loss(f"any data in {PRICES}")
AFTER_BACKUP = describe_loss(f"any data written to {PRICES} after the backup of {NOON}")


@cases(
    ("annotations", "are_keys_marked", "is_current", "expected"),
    {
        "kept": ({fingerprints.ANNOTATION: MARK}, True, False, []),
        "never marked": ({}, False, False, []),
        "replaced since the keys were marked": ({}, True, False, EVERYTHING),
        "restored": ({RESTORED: NOON}, False, False, AFTER_BACKUP),
        "restored, and started since": (ORIGIN, True, False, AFTER_BACKUP),
        "restored twice": (
            {RESTORED_FROM: data_origins.format_origins([data_origins.DataOrigin(EARLIER)]), RESTORED: NOON},
            True,
            False,
            AFTER_BACKUP,
        ),
        "moved with everything": ({RESTORED: NOON}, True, True, []),
    },
)
def test_data_is_at_stake_unless_one_holder_has_kept_its_volume(annotations, are_keys_marked, is_current, expected):
    scene = PeerScene()
    scene.lose(SECOND, BETAS)
    scene.stop(FIRST)
    scene.replace_claim(FIRST, annotations)
    # the database's volume is always the old one
    database = locate("PersistentVolumeClaim", "couchdb-fabric-peernode-peer0-0", "alpha-net")
    scene.put(make_object(database, {"annotations": {fingerprints.ANNOTATION: MARK}}))
    if are_keys_marked:
        scene.annotate(locate("Secret", "peer0-msp", "alpha-net"), fingerprints.ANNOTATION, MARK)
    assert scene.list_stakes(current_copies=frozenset([FIRST] * is_current)) == expected


def test_the_highest_copy_says_from_which_block_the_data_is_lost():
    scene = PeerScene()
    scene.restore(FIRST, NOON, 5)
    scene.restore(SECOND, EARLIER, 8)
    scene.lose(BETAS)
    scene.record = replace(scene.record, applied=edit_network((f"{COLLECTION}.blocks_to_live", 50)))
    assert scene.list_stakes() == describe_loss(
        f"any data written to {PRICES} after block 7 that is less than 50 blocks old"
    )


def test_another_operators_peer_may_still_have_the_data():
    scene = PeerScene()
    scene.lose(FIRST, SECOND)
    scene.record = replace(scene.record, applied=change_organization(scene.network, "beta", managed=False))
    effects = scene.plan(running=scene.observe("west")).effects
    assert [effect.reason for effect in effects if effect.code == AT_STAKE] == [
        f"any data in {PRICES} is missing from alpha/peer0 and alpha/peer1, and can only come back from beta/peer0",
        "any data in the implicit collection of alpha on channel allchannel is lost, "
        "because no peer other than alpha/peer0 and alpha/peer1 stored it",
    ]


def test_a_catch_up_is_a_repair_of_an_unchanged_release():
    nodes = NodeWork(catch_ups=dict.fromkeys((FIRST, SECOND)))
    proposal = Scene("fabric").propose(decisions={FIRST: NOTHING, SECOND: UPGRADE}, nodes=nodes)
    assert plan_catch_up_repairs(proposal).repairs == {
        FIRST: "it has not finished catching up on a channel with private data"
    }
