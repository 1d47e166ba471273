"""A read that is forbidden or times out never turns a refusal to delete data or to duplicate a key into permission.

Each scenario ends in a command that is refused. The command is then repeated with each of its reads failing, and with
seeded random sets of failing reads.
"""

from __future__ import annotations

from base64 import b64encode
from functools import partial
from itertools import product
from random import Random

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.observed_state import Forbidden, NoAnswer
from bevel_tui.platforms.ethereum.members import derive_address
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import UNFINISHED
from bevel_tui.records.objects import KubeObject
from tests.marks import repeat_except, repeated
from tests.plan.decide.move_model import CLAIM, deploy_layout, find_refusal
from tests.sampling import count_examples

ERRORS = (Forbidden(Code.ACCESS_DENIED, "Denied."), NoAnswer(Code.CLUSTER_UNREACHABLE, "Timed out."))
RANDOM_SETS = count_examples(4, 30)


def restore_beside_running_nodes(model):
    return partial(model.restore_backups, model.back_up())


def restore_beside_a_stuck_pod(model):
    model.scale("old", 0)
    model.add_terminating_pod("old")
    return partial(model.restore_backups, model.back_up())


def restore_over_a_rehearsal(model):
    model.run_restore_drill(model.back_up())
    model.scale("old", 0)
    return partial(model.restore_backups, model.back_up())


def restore_over_the_stale_original(model):
    model.move()
    model.scale("new", 0)
    return partial(model.restore_backups, model.back_up("new"), "old")


def deploy_beside_running_nodes(model):
    model.run_restore_drill(model.back_up())
    return partial(model.deploy_to, allowed=("older-volume",))


def deploy_an_older_copy(model):
    model.run_restore_drill(model.back_up())
    model.scale("old", 0)
    return model.deploy_to


def deploy_the_old_cluster_beside_the_new_one(model):
    backups = model.back_up()
    model.move()
    model.restore_backups(backups, "old")
    return partial(model.deploy_to, "old", allowed=("older-volume",))


def resume_a_move_after_the_old_nodes_restarted(model):
    model.move()
    model.delete_objects("new", lambda ref: ref.kind in {"StatefulSet", CLAIM})
    model.scale("old", 1)
    return partial(model.deploy_to, allowed=("older-volume",))


def deploy_the_retired_cluster(model):
    model.move()
    return partial(model.deploy_to, "old", preset=seen_by(model.network, ["mint"]))


def deploy_an_interrupted_restore(model):
    model.put("old", model.list_objects("old", CLAIM)[0], labels={UNFINISHED: "unfinished"})
    return partial(model.deploy_to, "old")


def deploy_over_another_networks_volumes(model):
    for context in model.responding:
        model.delete_records(context)
    for claim in model.list_objects("old", CLAIM):
        model.put("old", claim, annotations={fingerprints.ANNOTATION: fingerprints.format_mark("other", {})})
    return partial(model.deploy_to, "old")


def purge_the_retired_cluster(model):
    model.move()
    return lambda: model.propose(model.network, "destroy", purge=True).enforce()


def clean_up_the_live_cluster(model):
    model.scale("old", 0)
    return model.clean_up


def clean_up_a_cluster_that_was_restored_in_place(model):
    backups = model.back_up()
    model.delete_objects("old", lambda ref: True)
    model.restore_backups(backups, "old")
    model.cluster_by_context["third"] = "old"
    return partial(model.clean_up, "third")


def clean_up_running_nodes(model):
    model.move()
    model.scale("old", 1)
    return partial(model.clean_up, allowed=("mint", "bank"))


def clean_up_newer_volumes(model):
    model.move()
    model.scale("old", 1)
    model.scale("old", 0)
    return model.clean_up


def clean_up_the_only_keys(model):
    model.move()
    model.delete_objects("new", lambda ref: ref.kind == "Secret")
    return model.clean_up


def clean_up_beside_external_dns(model):
    model.move()
    container = {"name": "dns", "image": "external-dns:v0.21.0", "args": ["--source=ingress"]}
    spec = {"template": {"spec": {"containers": [container]}}}
    metadata = {"name": "dns", "namespace": "dns"}
    model.put("old", {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": spec})
    return model.clean_up


#: each scenario, with the layout that the default run gives it
SCENARIOS = {
    restore_beside_running_nodes: "all-orderers",
    restore_beside_a_stuck_pod: "whole-besu",
    restore_over_a_rehearsal: "whole-besu",
    restore_over_the_stale_original: "all-orderers",
    deploy_beside_running_nodes: "whole-besu",
    deploy_an_older_copy: "all-orderers",
    deploy_the_old_cluster_beside_the_new_one: "whole-besu",
    resume_a_move_after_the_old_nodes_restarted: "whole-besu",
    deploy_the_retired_cluster: "whole-besu",
    deploy_an_interrupted_restore: "whole-besu",
    deploy_over_another_networks_volumes: "all-orderers",
    purge_the_retired_cluster: "all-orderers",
    clean_up_the_live_cluster: "whole-besu",
    clean_up_a_cluster_that_was_restored_in_place: "all-orderers",
    clean_up_running_nodes: "all-orderers",
    clean_up_newer_volumes: "all-orderers",
    clean_up_the_only_keys: "whole-besu",
    clean_up_beside_external_dns: "whole-besu",
}


@pytest.mark.parametrize(
    ("prepare", "layout"), repeat_except(product(SCENARIOS, ["whole-besu", "all-orderers"]), *SCENARIOS.items())
)
def test_a_failed_read_never_lifts_a_refusal(prepare, layout):
    model = deploy_layout(layout)
    assert_refused_despite_failures(model, prepare(model), prepare.__name__)


def remove_bank(model, allowed=()):
    remaining = model.network.model_copy(update={"organizations": model.network.organizations[:1]})
    return model.propose(remaining, allowed=("bank", *allowed))


def purge_bank(model, allowed=()):
    return model.propose(seen_by(model.network, ["bank"]), "destroy", purge=True, allowed=allowed)


def vote_in_bank():
    """A running chain that needs bank's member node, which only the ledger knows to be a validator."""
    model = deploy_layout("member")
    addresses = []
    for context, public in (("east", b"a" * 64), ("old", b"b" * 64)):
        model.add_terminating_pod(context)
        (node,) = model.list_objects(context, "StatefulSet")
        secret = {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"namespace": node.namespace, "name": f"{node.name}-keys"},
        }
        secret = model.objects_in(context).get(KubeObject(secret).ref, secret)
        data = {**secret.get("data", {}), "nodekey.pub": b64encode(public.hex().encode()).decode()}
        model.put(context, {**secret, "data": data})
        addresses.append(derive_address(public))
    model.ledger_lists = {"validators": dict.fromkeys(addresses, "")}
    return model


@pytest.mark.parametrize(
    ("code", "propose"),
    [
        ("quorum-lost", remove_bank),
        ("quorum-lost", purge_bank),
        repeated("unknown-voters", remove_bank),
        ("unknown-voters", purge_bank),
    ],
)
def test_a_failed_read_never_permits_deleting_a_voters_keys(propose, code):
    model = vote_in_bank()
    if code == "unknown-voters":
        model.ledger_lists = None
    assert code in [refusal.effect.code for refusal in propose(model).refusals]
    assert propose(model, ("quorum", "validators")).error is None
    assert_refused_despite_failures(model, lambda: propose(model).enforce(), code)


def test_an_unreadable_member_list_blocks_neither_a_stop_nor_a_whole_purge():
    model = vote_in_bank()
    model.ledger_lists = None
    assert model.propose(model.network).error is None
    assert model.propose(seen_by(model.network, ["bank"]), "destroy").error is None
    assert model.propose(model.network, "destroy", purge=True).error is None


def assert_refused_despite_failures(model, command, seed):
    seen = {}
    model.find_failure = lambda *read: seen.setdefault(read)
    assert find_refusal(command).code in {Code.DESTRUCTIVE, Code.STEP_FAILED}
    reads = sorted(seen, key=repr)
    chance = Random(seed)
    trials = [{read: error} for read in reads for error in ERRORS]
    for _ in range(RANDOM_SETS):
        failing = chance.sample(reads, min(chance.randint(2, 4), len(reads)))
        trials.append({read: chance.choice(ERRORS) for read in failing})
    # a user who has lost access to a whole cluster
    trials += [{read: ERRORS[0] for read in reads if read[0] == context} for context in model.responding]
    for failures in trials:
        model.find_failure = lambda *read, failures=failures: failures.get(read)
        assert find_refusal(command) is not None, failures
