"""Each context must lead to the cluster and the ledger that the network's records describe."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.moves import cluster_rules
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.observed_state import NoAnswer
from bevel_tui.plan.observed.questions import FormerCluster
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import RESTORED
from tests.plan.decide.moves.editable_model import EditableModel, deploy, find_step, make_network
from tests.plan.decide.removals.shrinking_networks import MEMBER, PAIR, TRIO, plan_removal, spread, validators

SILENCE = NoAnswer(Code.CLUSTER_UNREACHABLE, "It does not respond.", remedy="Check it.")
ALONE = spread("besu", validators(1))
#: `PAIR`, with beta's cluster under another name
RENAMED = make_network("besu", {"alpha": ("east", validators(1)), "beta": ("south", MEMBER)})


def list_wrong_clusters(model, command="deploy"):
    return [(effect.cluster, effect.subject) for effect in cluster_rules.list_wrong_clusters(model.plan(name=command))]


def replace_west(model, *, keeps_records=False):
    """Let context west lead to a cluster with another UID and the same objects."""
    model.objects["spare"] = model.objects.pop("west")
    model.cluster_by_context["west"] = "spare"
    if not keeps_records:
        model.delete_records("west")
    return model


@pytest.mark.parametrize("hidden", [(), ("east", "west")], ids=["by-uid", "by-stored-name"])
def test_swapped_contexts_are_refused(hidden):
    model = deploy(PAIR)
    model.hide_uid(*hidden)
    assert list_wrong_clusters(model) == []
    model.cluster_by_context = {"east": "west", "west": "east"}
    assert list_wrong_clusters(model) == [
        ("east", "cluster west of this network"),
        ("west", "cluster east of this network"),
    ]


def test_a_cluster_without_records_is_recognized_by_its_uid():
    model = deploy(TRIO)
    model.cluster_by_context = {"north": "west"}
    model.delete_records("west")
    assert list_wrong_clusters(model) == [("north", "cluster west of this network")]


def test_a_uid_that_times_out_ends_the_check():
    model = deploy(PAIR)
    model.forbid("west", "Namespace", "kube-system", SILENCE)
    proposal = model.plan(name="read")
    with pytest.raises(NoAnswer):
        cluster_rules.list_wrong_clusters(proposal)


def test_an_empty_cluster_may_replace_a_lost_one():
    model = deploy(PAIR)
    model.cluster_by_context["west"] = "spare"
    assert list_wrong_clusters(model, "destroy") == []


def test_restored_records_may_be_in_the_cluster_of_another_name():
    model = deploy(PAIR)
    model.annotate_records("west", {RESTORED: "2027-01-01T00:00:00Z"})
    model.objects["north"] = model.objects.pop("west")
    model.cluster_by_context["west"] = "north"
    homes = model.plan().running.placement.homes
    model.record_homes("east", **homes, north=replace(homes["west"], uid="north"))
    assert list_wrong_clusters(model) == []


def test_a_replacement_with_the_recorded_keys_is_accepted():
    assert list_wrong_clusters(replace_west(deploy(PAIR)), "destroy") == []


@pytest.mark.parametrize(
    ("command", "has_fingerprints", "is_refused"),
    [("destroy", True, True), ("deploy", True, False), ("deploy", False, True)],
    ids=["removal", "deployment-compares-the-keys-later", "deployment-without-fingerprints"],
)
def test_a_replacement_with_other_keys_is_refused(command, has_fingerprints, is_refused):
    model = replace_west(deploy(PAIR))
    model.change("west", "Secret", "-keys", data={"nodekey": "b3RoZXIh" * 8})
    if not has_fingerprints:
        model.rewrite_records("east", {fingerprints.KEY: None})
    assert list_wrong_clusters(model, command) == ([("west", "another cluster")] if is_refused else [])


def test_only_the_keys_in_the_replacement_itself_are_verified():
    model = deploy(PAIR)
    model.cluster_by_context["west"] = "spare"
    model.rewrite_records("east", {fingerprints.KEY: None})
    assert list_wrong_clusters(model, "destroy") == []


def test_a_clone_with_its_records_is_left_to_the_rule_about_copies():
    model = replace_west(deploy(PAIR), keeps_records=True)
    for context in ("east", "west"):
        model.rewrite_records(context, {fingerprints.KEY: None})
    assert list_wrong_clusters(model) == []


def test_a_namesakes_cluster_is_reported_once():
    model = deploy(PAIR)
    model.cluster_by_context["west"] = "spare"
    model.install_namesake("west", "west")
    assert list_wrong_clusters(model, "destroy") == [
        ("west", "the records in context west and those in the preset's other clusters don't list each other")
    ]


@pytest.mark.parametrize(("command", "codes"), [("operate", ["ledgers-differ"]), ("back-up", [])])
def test_clusters_with_different_ledgers_can_only_be_backed_up(command, codes):
    model = deploy(PAIR)
    homes = model.plan().running.placement.homes
    model.install_namesake("west", "west")
    model.record_homes("west", **homes)
    assert [effect.code for effect in cluster_rules.list_wrong_clusters(model.plan(name=command))] == codes


def list_differences(*, organization="alpha", domain="east.pay.test", **settings):
    proposal = plan_removal(deploy(PAIR))
    clusters = [{"name": "east", "context": "east", "domain": domain}]
    preset = make_network({"type": "besu", **settings}, {organization: ("east", validators(1))}, clusters=clusters)
    return [effect.subject for effect in cluster_rules.list_other_ledger(replace(proposal, network=preset))]


@pytest.mark.parametrize(
    ("edit", "differences"),
    [
        pytest.param({}, [], id="same"),
        pytest.param(
            {"consensus": "ibft2"},
            ["platform.consensus is ibft2 in the preset, but qbft in the clusters"],
            id="consensus",
        ),
        pytest.param(
            {"organization": "mint"},
            ["the first organization is mint in the preset, but alpha in the clusters"],
            id="founder",
        ),
        pytest.param(
            {"domain": "other.test"},
            ["the domain of alpha is other.test in the preset, but east.pay.test in the clusters"],
            id="domain",
        ),
        pytest.param({"domain": "auto"}, [], id="undecided-domain"),
    ],
)
def test_a_preset_for_another_ledger_is_told_apart(edit, differences):
    assert list_differences(**edit) == differences


def test_a_setting_that_the_presets_platform_lacks_is_no_difference():
    proposal = plan_removal(deploy(PAIR))
    preset = spread("fabric", {"orderers": 1, "peers": 1})
    subjects = [effect.subject for effect in cluster_rules.list_other_ledger(replace(proposal, network=preset))]
    assert [subject for subject in subjects if "consensus" not in subject] == [
        "platform.type is fabric in the preset, but besu in the clusters"
    ]


def test_a_network_that_is_not_deployed_has_no_other_ledger():
    assert cluster_rules.list_other_ledger(plan_removal(EditableModel(PAIR))) == []


def list_renamed(model, network=RENAMED):
    proposal = model.plan(network, "read")
    effects = cluster_rules.list_renamed_clusters(network, proposal.plan.steps, proposal.former_state, proposal.running)
    return [(effect.action, effect.cluster, effect.words) for effect in effects]


WEST_IS_SOUTH = [("rename-cluster", "south", {"former": "west"})]


def test_a_new_name_for_the_uid_of_a_dropped_cluster_is_a_rename():
    model = deploy(PAIR)
    model.cluster_by_context["south"] = "west"
    model.delete_objects("west", lambda ref: True)
    assert list_renamed(model) == WEST_IS_SOUTH


@pytest.mark.parametrize("cluster", ["south", "east"], ids=["empty-cluster", "cluster-that-stays"])
def test_moving_an_organization_to_a_cluster_without_its_keys_is_no_rename(cluster):
    model = deploy(PAIR)
    model.cluster_by_context["south"] = cluster
    assert list_renamed(model) == []


@pytest.mark.parametrize(
    ("records", "expected"),
    [("missing", WEST_IS_SOUTH), ("restored", WEST_IS_SOUTH), ("deployed", [])],
    ids=["only-keys", "restored-records", "interrupted-move"],
)
def test_restored_keys_under_a_new_cluster_name_are_a_rename(records, expected):
    model = deploy(PAIR)
    model.restore(PAIR, "west", "south")
    if records == "missing":
        model.delete_records("south")
    elif records == "deployed":
        model.change("south", "ConfigMap", namespace="bevel-tui", metadata={"annotations": {}})
        model.rewrite_records("south", {"cluster": "south"})
    assert list_renamed(model) == expected


def test_keys_in_a_new_cluster_are_no_rename_if_their_organization_is_not_from_a_dropped_one():
    model = deploy(TRIO)
    model.restore(TRIO, "west", "south")
    model.delete_records("south")
    # north is dropped, while west stays
    moved = make_network(
        "besu", {"alpha": ("east", validators(1)), "beta": ("south", MEMBER), "gamma": ("west", MEMBER)}
    )
    model.objects_in("west").update(
        {ref: obj for ref, obj in model.objects_in("north").items() if "gamma-bes" in (ref.name, ref.namespace)}
    )
    assert list_renamed(model, moved) == []


def find_former_cluster_error(model, network, command="deploy", silent=("west", "north"), **options):
    proposal = model.plan(network, command, connected=["east"], **options)
    answers = {FormerCluster(name, network): SILENCE if name in silent else None for name in ("west", "north")}
    proposal = replace(proposal, running=replace(proposal.running, answers=answers))
    try:
        cluster_rules.require_former_clusters(proposal, proposal.former_state, proposal.removals)
    except BevelError as error:
        return error.details, error.remedy
    return None


@pytest.mark.parametrize(
    ("options", "names"),
    [
        pytest.param({}, ["north", "west"], id="both-silent"),
        pytest.param({"silent": ["north"]}, ["north"], id="one-responds"),
        pytest.param({"forgotten": ("north",)}, ["west"], id="one-is-forgotten"),
        pytest.param({"silent": []}, [], id="both-respond"),
    ],
)
def test_a_dropped_cluster_must_respond_or_be_forgotten(options, names):
    flags = " ".join(f"--forget-cluster {name}" for name in names)
    expected = (
        (f"The network still has components in {', '.join(names)}, which the preset does not list.",),
        f"Check it. If the cluster no longer exists, add: {flags}",
    )
    assert find_former_cluster_error(deploy(TRIO), ALONE, **options) == (expected if names else None)


def test_a_cluster_that_an_unfinished_change_added_can_be_given_up():
    model = deploy(ALONE)
    model.store_first_record(model.propose(PAIR))
    _, remedy = find_former_cluster_error(model, ALONE)
    assert remedy == "Check it. To undo the unfinished change that added it, add: --forget-cluster west"


def test_a_removal_needs_the_dropped_clusters_but_not_those_of_organizations_that_it_leaves_alone():
    details, _ = find_former_cluster_error(deploy(TRIO), PAIR, "destroy", left_alone=("beta",))
    assert details == ("The network still has components in north, which the preset does not list.",)

    # beta's cluster is dropped, but this run is not for beta
    options = {"left_alone": ("beta",)}
    assert find_former_cluster_error(deploy(PAIR), RENAMED, "destroy", **options) is None


def test_a_forgotten_cluster_is_listed_with_the_organizations_that_it_had():
    assert cluster_rules.list_forgotten_clusters(deploy(TRIO).plan(PAIR, forgotten=("north",))) == {"north": ("gamma",)}
    without_records = plan_removal(EditableModel(PAIR), forgotten=("west",))
    assert cluster_rules.list_forgotten_clusters(without_records) == {"west": ("beta",)}


def test_the_steps_of_a_lost_cluster_are_left_out_or_marked_as_gone():
    steps = deploy(PAIR).plan().plan.steps
    east, west = (find_step(steps, step_id) for step_id in ("east/gateway", "west/gateway"))
    assert cluster_rules.exclude_clusters([east, west], ["west"]) == (east,)
    assert cluster_rules.mark_gone([east, west], ["west"]) == (east, replace(west, managed=False, is_gone=True))
