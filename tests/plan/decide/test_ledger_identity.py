"""A ledger has one identity from its first record on, which a restore and a purge compare."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.clusters.state.deployed_ledgers import read_deployed_ledgers, remember_ledger
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.decide.identity.choose_identity import describe_ledger
from bevel_tui.plan.observed import fingerprints, ledger_identity
from bevel_tui.plan.observed.observed_state import ObservedCluster
from bevel_tui.plan.observed.stored_records import founding_ref
from bevel_tui.records.invocation import Invocation, set_invocation
from bevel_tui.records.objects import KubeObject
from tests.laws.cluster_model import ClusterModel, plan_network
from tests.plan.decide.move_model import CLAIM, MoveModel, deploy_layout, find_refusal
from tests.plan.decide.placement_models import deploy_model, make_network, model_move

NETWORK = make_network("e", "w")


def read_identity(model, context):
    return ledger_identity.read_identity(model.objects_in(context)[founding_ref("pay")]["data"])


def drop_keys(objects, *keys):
    """Leave a founding record as an earlier version has written it."""
    record = objects[founding_ref("pay")]
    objects[founding_ref("pay")] = {**record, "data": {k: text for k, text in record["data"].items() if k not in keys}}


def deploy_alone(model, organization, cluster, context):
    """Deploy as an operator who can only read one cluster."""
    network = seen_by(NETWORK, [organization])
    command = Command("deploy", planner=plan_network)
    proposal = model.evaluate(
        lambda running: decide(network, running, command), network, {cluster: ObservedCluster(context)}
    )
    model.execute(proposal).enforce()
    return proposal


def list_codes(proposal):
    return [refusal.effect.code for refusal in proposal.refusals if refusal.effect.action == "use-ledger"]


def test_an_interrupted_first_run_keeps_the_identity_that_reached_one_cluster():
    model = ClusterModel()
    model.store_first_record(model.propose(NETWORK))
    first = read_identity(model, "w")
    model.delete_records("e")
    model.deploy(NETWORK).enforce()
    assert first.is_original
    assert read_identity(model, "e") == read_identity(model, "w") == first


def test_a_move_keeps_the_identity():
    assert read_identity(model_move(), "spare") == read_identity(deploy_model("e", "w"), "w")


def test_a_running_network_gets_one_identity_even_if_its_clusters_have_drawn_two():
    model = deploy_model("e", "w").copy()
    for context in ("e", "w"):
        drop_keys(model.objects_in(context), ledger_identity.KEY)
    for silent in ("west", "east"):
        model.store_first_record(model.propose_without(NETWORK, silent))
    drawn = {read_identity(model, context).id for context in ("e", "w")}
    model.deploy(NETWORK).enforce()
    identity = read_identity(model, "e")
    assert identity == read_identity(model, "w")
    assert (len(drawn), identity.ids, identity.is_original) == (2, drawn, False)


def test_separate_operators_are_not_refused_when_one_kubeconfig_reaches_both():
    model = ClusterModel()
    deploy_alone(model, "mint", "east", "e")
    deploy_alone(model, "bank", "west", "w")
    founders, members = read_identity(model, "e"), read_identity(model, "w")
    assert founders.id != members.id
    assert model.propose(NETWORK, "destroy", purge=True).error is None
    model.deploy(NETWORK).enforce()
    assert read_identity(model, "w") == replace(founders, aliases=(members.id,))


@pytest.mark.parametrize("lost_kind", ["Secret", CLAIM], ids=["new-keys", "same-keys"])
def test_a_new_ledger_has_another_identity_and_refuses_the_earlier_backups(lost_kind):
    model = deploy_layout("only-validator")
    model.height = 9
    backups = model.back_up()
    earlier = read_identity(model, "old")
    model.delete_objects("old", lambda ref: ref.namespace == "mint-bes" and ref.kind in {lost_kind, CLAIM})
    model.deploy(model.network, allowed=("genesis", "older-volume")).enforce()
    assert read_identity(model, "old") == read_identity(model, "east")
    assert read_identity(model, "old").is_other_than(earlier)
    model.delete_objects("old", lambda ref: ref.namespace == "mint-bes")
    assert f"the backup is from ledger {earlier.id}" in " ".join(
        find_refusal(model.restore_backups, backups, "old").details
    )


def test_a_needless_consent_keeps_the_identity():
    model = deploy_model("e", "w").copy()
    model.deploy(NETWORK, allowed=("genesis",)).enforce()
    assert read_identity(model, "e") == read_identity(deploy_model("e", "w"), "e")


def test_a_replacement_that_was_killed_between_two_clusters_is_finished():
    model = deploy_layout("only-validator")
    model.delete_objects("old", lambda ref: ref.namespace == "mint-bes")
    untouched = dict(model.objects_in("east"))
    model.store_first_record(model.propose(model.network, allowed=("genesis",)))
    model.objects["east"] = untouched
    assert list_codes(model.propose(model.network, "destroy", purge=True)) == []
    model.deploy(model.network, allowed=("genesis",)).enforce()
    assert read_identity(model, "east").is_successor_of(read_identity(deploy_layout("only-validator"), "east"))


@pytest.mark.parametrize("options", [{"name": "deploy"}, {"name": "destroy", "purge": True}], ids=["deploy", "purge"])
def test_clusters_with_different_ledgers_are_refused_although_their_uids_are_right(options):
    model = deploy_model("e", "w").copy()
    other = ClusterModel()
    other.deploy(NETWORK).enforce()
    model.objects["w"] = other.objects["w"]
    assert list_codes(model.propose(NETWORK, **options)) == ["ledgers-differ"]
    assert "destroy FILE --purge-data --as bank" in model.propose(NETWORK, **options).error.remedy
    assert list_codes(model.propose_stop(NETWORK, "bank", purge=True)) == []
    assert model.propose(NETWORK, "back-up").error is None


# ---------------------------------------------------------------- restore


def kill_first_run_of_another_ledger():
    model = MoveModel()
    model.network = deploy_layout("whole-besu").network
    model.responding = ("old",)
    model.store_first_record(model.propose(model.network))
    return model


def strip_backup(backup, *keys):
    objects = {KubeObject(obj).ref: obj for obj in backup.objects}
    drop_keys(objects, *keys)
    return replace(backup, objects=tuple(objects.values()))


@pytest.mark.parametrize("has_identity", [True, False])
def test_a_killed_first_run_does_not_take_another_ledgers_keys(has_identity):
    backups = deploy_layout("whole-besu").back_up()[:1]
    if not has_identity:
        backups = [strip_backup(backup, ledger_identity.KEY) for backup in backups]
    model = kill_first_run_of_another_ledger()
    error = find_refusal(model.restore_backups, backups, "old")
    assert ("the backup is from ledger" in error.details[0]) == has_identity
    assert "--allow-destructive mint" in error.remedy
    assert find_refusal(model.restore_backups, backups, "old", ("mint",)) is None


@pytest.mark.parametrize("missing", [(), (ledger_identity.KEY,), (ledger_identity.KEY, fingerprints.KEY)], ids=str)
def test_the_right_backup_needs_no_consent_whichever_version_took_it(missing):
    model = deploy_layout("whole-besu")
    backups = [strip_backup(backup, *missing) for backup in model.back_up()]
    model.delete_objects("old", lambda ref: "mint-bes" in (ref.namespace, ref.name))
    assert find_refusal(model.restore_backups, backups, "old") is None
    model.delete_objects("old", lambda ref: True)
    assert find_refusal(model.restore_backups, backups, "old") is None


def test_a_backup_still_fits_after_the_records_were_lost_and_written_again():
    model = deploy_layout("whole-besu")
    backups = model.back_up()
    model.delete_records("old")
    model.deploy(model.network).enforce()
    assert not read_identity(model, "old").is_original
    model.delete_objects("old", lambda ref: ref.namespace == "mint-bes")
    assert find_refusal(model.restore_backups, backups, "old") is None


# ---------------------------------------------------------------- purge


class Laptop:
    """Deploys preset files. Its contexts e and w lead to production or to staging."""

    def __init__(self, folder):
        self.folder = folder
        self.model = ClusterModel()

    def select(self, stage):
        self.model.cluster_by_context = {"e": f"{stage}-e", "w": f"{stage}-w"}

    def deploy(self, stage, file=None):
        """Without a `file`, a colleague deploys."""
        self.select(stage)
        proposal = self.model.deploy(NETWORK)
        if file:
            (self.folder / file).touch()
            set_invocation(Invocation("deploy", preset=str(self.folder / file)))
            try:
                remember_ledger(proposal.running, proposal.new_identity.id)
            finally:
                set_invocation(None)
        return proposal.new_identity.id

    def propose(self, stage, file, name="destroy", **options):
        self.select(stage)
        path = str((self.folder / file).resolve()) if file else ""
        return self.model.propose(NETWORK, name, preset_file=path, deployed_ledgers=read_deployed_ledgers(), **options)


@pytest.fixture
def laptop(tmp_path):
    return Laptop(tmp_path)


@pytest.mark.parametrize("has_identity", [True, False])
def test_a_purge_refuses_another_ledger_than_the_file_has_deployed(laptop, has_identity):
    production = laptop.deploy("production")
    for context in () if has_identity else ("e", "w"):
        drop_keys(laptop.model.objects_in(context), ledger_identity.KEY)
    laptop.deploy("staging", "staging.yaml")
    assert laptop.propose("staging", "staging.yaml", purge=True).error is None
    refused = laptop.propose("production", "staging.yaml", purge=True)
    consent = f"ledger/{production if has_identity else 'unknown'}"
    assert set(list_codes(refused)) == {"ledger-unexpected"}
    assert refused.error.remedy.endswith(f"--allow-destructive {consent}")
    assert laptop.propose("production", "staging.yaml", purge=True, allowed=(consent,)).removed
    assert laptop.propose("production", "never-deployed.yaml", purge=True).error is None


def test_a_new_ledger_does_not_replace_another_one_than_the_file_has_deployed(laptop):
    laptop.deploy("staging", "staging.yaml")
    laptop.deploy("production")
    laptop.model.delete_objects("e", lambda ref: ref.namespace == "mint-bes")
    assert set(list_codes(laptop.propose("production", "staging.yaml", "deploy", allowed=("genesis",)))) == {
        "ledger-unexpected"
    }


@pytest.mark.parametrize("file", ["pay.yaml", ""], ids=["file", "name"])
def test_a_purge_is_ambiguous_while_two_deployed_ledgers_exist(laptop, file):
    laptop.deploy("staging", "pay.yaml")
    laptop.deploy("production", "pay.yaml")
    laptop.model.responding = ("staging-e", "staging-w")
    assert set(list_codes(laptop.propose("production", file, purge=True))) == {"ledger-ambiguous"}
    laptop.model.delete_records("staging-e")
    laptop.model.delete_records("staging-w")
    assert laptop.propose("production", file, purge=True).error is None


def test_a_file_that_deploys_a_new_ledger_in_the_same_clusters_forgets_the_earlier_one(laptop):
    laptop.deploy("staging", "pay.yaml")
    laptop.model.objects.clear()
    newer = laptop.deploy("staging", "pay.yaml")
    assert {entry.ledger_id for entry in read_deployed_ledgers()} == {newer}
    assert laptop.propose("staging", "pay.yaml", purge=True).error is None


def test_a_purge_accepts_the_ledger_that_a_colleague_has_deployed_to_the_same_clusters(laptop):
    own = laptop.deploy("staging", "pay.yaml")
    laptop.model.objects.clear()
    assert laptop.deploy("staging") != own
    assert laptop.propose("staging", "pay.yaml", purge=True).error is None
    laptop.deploy("production")
    assert set(list_codes(laptop.propose("production", "pay.yaml", purge=True))) == {"ledger-unexpected"}


def test_a_state_folder_that_cannot_be_created_only_loses_the_memory(laptop, tmp_path, monkeypatch):
    (tmp_path / "file").touch()
    monkeypatch.setenv("XDG_STATE_HOME", str(tmp_path / "file" / "state"))
    laptop.deploy("staging", "pay.yaml")
    assert read_deployed_ledgers() == ()
    assert laptop.propose("staging", "pay.yaml", purge=True).error is None


def test_the_confirmation_names_the_ledger_and_its_age():
    model = deploy_model("e", "w")
    running = replace(model.propose(NETWORK, "destroy", purge=True).running, time=3.5 * 86400)
    assert describe_ledger(running) == f"This is ledger {read_identity(model, 'e').id}, which is 3 days old."
