"""Which objects a backup contains, and from which clusters it is refused."""

from dataclasses import replace

import pytest

from bevel_tui.backup.decide.backup_source import read_saved_records
from bevel_tui.backup.decide.select_objects import select_backup
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.plan.decide.moves.placement_rules import describe_cluster_problem
from bevel_tui.plan.observed.cluster_identities import Home, format_homes
from bevel_tui.plan.observed.stored_records import NETWORK_KEY
from bevel_tui.platforms.common.organizations import find_organization
from bevel_tui.records.errors import Code
from bevel_tui.records.labels import RESTORED
from bevel_tui.records.objects import KubeObject
from tests.backup.backup_model import EARLIER, FOUNDING, INVENTORY, TAKEN, catch_error, deploy, list_names, make_object

SECRETS = ("bevel-rpc-tls", "bevel-rpc-token", "besu-node-member-bank-1-keys")
CONFIG_MAPS = ("besu-own-nodes", "besu-known-nodes", "besu-node-member-bank-1-address")


def select(model, proposal=None, retired_contexts=()):
    return select_backup(find_organization(model.network, "bank"), proposal or model.propose_backup(), retired_contexts)


def test_a_backup_has_the_namespace_its_own_objects_and_the_records():
    backup = select(deploy("together"))

    assert (backup.network, backup.organization, backup.cluster, backup.context) == ("pay", "bank", "west", "west")
    assert backup.taken == TAKEN
    assert list_names(backup.objects)[0] == "bank-bes"
    assert sorted(list_names(backup.objects[1:])) == sorted([*SECRETS, *CONFIG_MAPS, INVENTORY.name, FOUNDING.name])
    assert read_saved_records(backup).successor is None


@pytest.mark.parametrize("kept", [{}, {"example.test/owner": "shop"}])
def test_an_object_is_saved_without_what_belongs_to_its_cluster(kept):
    model = deploy("together")
    annotations = {RESTORED: EARLIER, "meta.helm.sh/release-name": "shop", **kept}
    model.put("west", make_object("Secret", "extra", "bank-bes", annotations=annotations, data={"key": "a2V5"}))

    (saved,) = (obj for obj in select(model).objects if KubeObject(obj).name == "extra")

    metadata = {"name": "extra", "namespace": "bank-bes"} | ({"annotations": kept} if kept else {})
    assert saved == {"apiVersion": "v1", "kind": "Secret", "data": {"key": "a2V5"}, "metadata": metadata}


@pytest.mark.parametrize("lost", [SECRETS, ("bank-bes",)], ids=["secrets", "namespace"])
def test_lost_keys_are_told_apart_from_an_organization_that_was_never_deployed(lost):
    model = deploy("together")
    model.delete("west", *lost)
    assert catch_error(select, model).message == "The keys of bank are missing from namespace bank-bes in cluster west."

    model.delete_records("west")
    assert catch_error(select, model).message == (
        "Namespace bank-bes in cluster west contains no keys: bank is not deployed there."
    )


def test_only_a_refusal_about_its_own_cluster_stops_an_organization():
    model = deploy("apart")

    def refuse_cluster(name):
        refusals = loss_gate.evaluate([describe_cluster_problem(name, "It is wrong.", "the reason", "Repair it.")])
        return replace(model.propose_backup(), refusals=refusals)

    assert select(model, refuse_cluster("east")) == select(model)
    assert catch_error(select, model, refuse_cluster("west")).details == ("the reason",)


@pytest.mark.parametrize(("fate", "successor"), [("replaced", Home("spare", 1)), ("dropped", None)])
def test_a_cluster_that_the_network_has_left_is_saved_only_on_request(fate, successor):
    model = deploy("apart")
    if fate == "replaced":
        model.edit_records("east", format_homes({"east": Home("east"), "west": successor}))
    else:
        preset = deploy("only-mint").find("east", INVENTORY.name)["data"][NETWORK_KEY]
        model.edit_records("east", {NETWORK_KEY: preset} | format_homes({"east": Home("east")}))

    assert catch_error(select, model, retired_contexts=["east"]).code == Code.DESTRUCTIVE
    assert read_saved_records(select(model, retired_contexts=["west"])).successor == successor


def test_the_backup_of_a_drill_is_not_marked_as_retired():
    model = deploy("alone")
    model.restore_objects(model.back_up(), "spare")
    model.cluster_by_context["west"] = "spare"

    assert read_saved_records(select(model)).successor is None
