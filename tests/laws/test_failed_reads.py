"""A read that is forbidden or times out never turns a refusal to delete data or to duplicate a key into permission.

Each scenario ends in a command that is refused. The command is then repeated with each of its reads failing, and with
seeded random sets of failing reads.
"""

from __future__ import annotations

from base64 import b64encode
from functools import partial
from random import Random

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.observed_state import Forbidden, NoAnswer
from bevel_tui.platforms.ethereum.members import derive_address
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import UNFINISHED
from bevel_tui.records.objects import KubeObject
from tests.plan.decide.moving_world import CLAIM, deployed, find_refusal

ERRORS = (Forbidden(Code.ACCESS_DENIED, "Denied."), NoAnswer(Code.CLUSTER_UNREACHABLE, "Timed out."))
RANDOM_SETS = 30


def restore_beside_running_nodes(world):
    return partial(world.restore_backups, world.back_up())


def restore_beside_a_stuck_pod(world):
    world.scale("old", 0)
    world.leave_pod("old")
    return partial(world.restore_backups, world.back_up())


def restore_over_a_rehearsal(world):
    world.rehearse(world.back_up())
    world.scale("old", 0)
    return partial(world.restore_backups, world.back_up())


def restore_over_the_stale_original(world):
    world.move()
    world.scale("new", 0)
    return partial(world.restore_backups, world.back_up("new"), "old")


def deploy_beside_running_nodes(world):
    world.rehearse(world.back_up())
    return partial(world.deploy_to, allowed=("older-volume",))


def deploy_an_older_copy(world):
    world.rehearse(world.back_up())
    world.scale("old", 0)
    return world.deploy_to


def deploy_the_old_cluster_beside_the_new_one(world):
    backups = world.back_up()
    world.move()
    world.restore_backups(backups, "old")
    return partial(world.deploy_to, "old", allowed=("older-volume",))


def resume_a_move_after_the_old_nodes_restarted(world):
    world.move()
    world.forget("new", lambda ref: ref.kind in {"StatefulSet", CLAIM})
    world.scale("old", 1)
    return partial(world.deploy_to, allowed=("older-volume",))


def deploy_the_retired_cluster(world):
    world.move()
    return partial(world.deploy_to, "old", preset=seen_by(world.network, ["mint"]))


def deploy_an_interrupted_restore(world):
    world.put("old", world.select("old", CLAIM)[0], labels={UNFINISHED: "unfinished"})
    return partial(world.deploy_to, "old")


def deploy_over_another_networks_volumes(world):
    for context in world.responding:
        world.forget_records(context)
    for claim in world.select("old", CLAIM):
        world.put("old", claim, annotations={fingerprints.ANNOTATION: fingerprints.format_mark("other", {})})
    return partial(world.deploy_to, "old")


def purge_the_retired_cluster(world):
    world.move()
    return lambda: world.propose(world.network, "destroy", purge=True).enforce()


def clean_up_the_live_cluster(world):
    world.scale("old", 0)
    return world.clean_up


def clean_up_a_cluster_that_was_restored_in_place(world):
    backups = world.back_up()
    world.forget("old", lambda ref: True)
    world.restore_backups(backups, "old")
    world.ways["third"] = "old"
    return partial(world.clean_up, "third")


def clean_up_running_nodes(world):
    world.move()
    world.scale("old", 1)
    return partial(world.clean_up, allowed=("mint", "bank"))


def clean_up_newer_volumes(world):
    world.move()
    world.scale("old", 1)
    world.scale("old", 0)
    return world.clean_up


def clean_up_the_only_keys(world):
    world.move()
    world.forget("new", lambda ref: ref.kind == "Secret")
    return world.clean_up


def clean_up_beside_external_dns(world):
    world.move()
    container = {"name": "dns", "image": "external-dns:v0.21.0", "args": ["--source=ingress"]}
    spec = {"template": {"spec": {"containers": [container]}}}
    metadata = {"name": "dns", "namespace": "dns"}
    world.put("old", {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec})
    return world.clean_up


@pytest.mark.parametrize("layout", ["whole-besu", "all-orderers"])
@pytest.mark.parametrize(
    "prepare",
    [
        restore_beside_running_nodes,
        restore_beside_a_stuck_pod,
        restore_over_a_rehearsal,
        restore_over_the_stale_original,
        deploy_beside_running_nodes,
        deploy_an_older_copy,
        deploy_the_old_cluster_beside_the_new_one,
        resume_a_move_after_the_old_nodes_restarted,
        deploy_the_retired_cluster,
        deploy_an_interrupted_restore,
        deploy_over_another_networks_volumes,
        purge_the_retired_cluster,
        clean_up_the_live_cluster,
        clean_up_a_cluster_that_was_restored_in_place,
        clean_up_running_nodes,
        clean_up_newer_volumes,
        clean_up_the_only_keys,
        clean_up_beside_external_dns,
    ],
)
def test_a_failed_read_never_lifts_a_refusal(prepare, layout):
    world = deployed(layout)
    assert_refused_despite_failures(world, prepare(world), prepare.__name__)


def remove_bank(world, allowed=()):
    remaining = world.network.model_copy(update={"organizations": world.network.organizations[:1]})
    return world.propose(remaining, allowed=("bank", *allowed))


def purge_bank(world, allowed=()):
    return world.propose(seen_by(world.network, ["bank"]), "destroy", purge=True, allowed=allowed)


def vote_in_bank():
    """A running chain that needs bank's member node, which only the ledger knows to be a validator."""
    world = deployed("member")
    addresses = []
    for context, public in (("east", b"a" * 64), ("old", b"b" * 64)):
        world.leave_pod(context)
        (node,) = world.select(context, "StatefulSet")
        secret = {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"namespace": node.namespace, "name": f"{node.name}-keys"},
        }
        secret = world.reach(context).get(KubeObject(secret).ref, secret)
        data = {**secret.get("data", {}), "nodekey.pub": b64encode(public.hex().encode()).decode()}
        world.put(context, {**secret, "data": data})
        addresses.append(derive_address(public))
    world.ledger_lists = {"validators": dict.fromkeys(addresses, "")}
    return world


@pytest.mark.parametrize("propose", [remove_bank, purge_bank])
@pytest.mark.parametrize("code", ["quorum-lost", "unknown-voters"])
def test_a_failed_read_never_permits_deleting_a_voters_keys(propose, code):
    world = vote_in_bank()
    if code == "unknown-voters":
        world.ledger_lists = None
    assert code in [refusal.effect.code for refusal in propose(world).refusals]
    assert propose(world, ("quorum", "validators")).error is None
    assert_refused_despite_failures(world, lambda: propose(world).enforce(), code)


def test_an_unreadable_member_list_blocks_neither_a_stop_nor_a_whole_purge():
    world = vote_in_bank()
    world.ledger_lists = None
    assert world.propose(world.network).error is None
    assert world.propose(seen_by(world.network, ["bank"]), "destroy").error is None
    assert world.propose(world.network, "destroy", purge=True).error is None


def assert_refused_despite_failures(world, command, seed):
    seen = {}
    world.find_failure = lambda *read: seen.setdefault(read)
    assert find_refusal(command).code in {Code.DESTRUCTIVE, Code.STEP_FAILED}
    reads = sorted(seen, key=repr)
    chance = Random(seed)
    trials = [{read: error} for read in reads for error in ERRORS]
    for _ in range(RANDOM_SETS):
        failing = chance.sample(reads, min(chance.randint(2, 4), len(reads)))
        trials.append({read: chance.choice(ERRORS) for read in failing})
    # a user who has lost access to a whole cluster
    trials += [{read: ERRORS[0] for read in reads if read[0] == context} for context in world.responding]
    for failures in trials:
        world.find_failure = lambda *read, failures=failures: failures.get(read)
        assert find_refusal(command) is not None, failures
