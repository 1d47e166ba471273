"""What the last deployment has really left behind, and what the ledger is asked before the next one."""

import pytest

from bevel_tui.network.changes.history import PRESET_DIGEST_KEY
from bevel_tui.plan.observed.stored_records import founding_ref
from bevel_tui.records.labels import HOME, RESTORED
from tests.plan.decide.small_networks import (
    TWO_MEMBERS,
    WITHOUT_BETA,
    EditableModel,
    add_gamma,
    deploy,
    make_fabric,
    make_preset,
    publish_node_keys,
)

BESU = make_preset()
LARGER = make_preset(TWO_MEMBERS)
FIVE_VALIDATORS = make_preset(("organizations.0.besu.validators", 4), ("organizations.1.besu.validators", 1))
SLOWER = make_preset(("platform.block_period", 30))
FABRIC = make_fabric()
DROP_MEMBER = {"allowed": ("member-beta-2",)}


def read_flags(model, preset=BESU, name="deploy", **options):
    last = model.propose(preset, name, **options).last
    return last.is_installed, last.was_deployed


def test_only_a_deployment_asks_whether_the_network_is_installed_and_only_a_user_of_data_what_is_lost():
    model = deploy(BESU)
    assert (read_flags(model), read_flags(model, name="check")) == ((True, True), (False, False))
    model.lose("west", "beta-bes")
    assert [len(model.propose(BESU, name).last.losses) for name in ("deploy", "check", "operate")] == [1, 1, 0]


def test_a_complete_deployment_no_longer_counts_once_any_of_its_releases_is_gone():
    assert read_flags(deploy(BESU).uninstall("west", "genesis")) == (False, False)


@pytest.mark.parametrize(("lost", "was_deployed"), [("genesis", True), ("member-beta-1", False)])
def test_a_failed_edit_leaves_the_network_deployed_while_its_earlier_nodes_are_installed(lost, was_deployed):
    model = deploy(BESU).begin(LARGER).uninstall("west", lost)
    assert read_flags(model, LARGER) == (False, was_deployed)


def test_a_node_that_a_failed_edit_has_removed_is_not_missed():
    model = deploy(LARGER).begin(BESU, **DROP_MEMBER).uninstall("west", "member-beta-2")
    assert read_flags(model, **DROP_MEMBER) == (False, True)


def test_a_first_deployment_that_never_finished_does_not_count_although_helm_has_its_releases():
    model = deploy(BESU)
    model.objects["east"][founding_ref("trade")] = EditableModel().begin(BESU).objects["east"][founding_ref("trade")]
    model.delete_records("west")
    assert read_flags(model) == (True, False)


def test_an_unfinished_removal_starts_from_the_preset_before_it_and_remembers_what_it_added():
    attempted = make_preset(*add_gamma(cluster="west", members=1))
    model = deploy(LARGER).begin(attempted, **DROP_MEMBER)
    last = model.propose(LARGER).last

    assert last.steps == deploy(LARGER).propose(LARGER).last.steps
    assert [one.name for one in last.record.attempted.organizations] == ["alpha", "beta", "gamma"]
    assert "west/gamma-bes/member-gamma-1" in [step.id for step in last.tried_steps]
    assert model.propose(LARGER, "check").last.record.attempted is None


def test_a_begun_record_is_settled_by_looking():
    assert deploy(BESU).begin(LARGER).propose(LARGER).last.record.stage == "settled"
    assert deploy(BESU).propose(BESU).last.record.stage == "complete"


@pytest.mark.parametrize(
    ("digest", "is_recorded"), [({}, True), ({PRESET_DIGEST_KEY: None}, True), ({PRESET_DIGEST_KEY: "other"}, False)]
)
def test_the_record_belongs_to_the_stored_preset_unless_its_digest_differs(digest, is_recorded):
    assert deploy(BESU).edit_record(digest).propose(BESU).last.has_recorded_preset == is_recorded


def test_neither_a_stopped_network_nor_an_inferred_record_has_a_recorded_preset():
    stopped, inferred = deploy(BESU), deploy(BESU)
    stopped.stop(BESU)
    stopped.edit_record({PRESET_DIGEST_KEY: None})
    for context in ("east", "west"):
        inferred.delete_objects(context, lambda ref: ref == founding_ref("trade"))
    assert [model.propose(BESU).last.has_recorded_preset for model in (stopped, inferred)] == [False, False]


def list_signers(model, preset, **options):
    return [(one.name, cluster.name) for one, cluster in model.propose(preset, **options).last.record.leaving]


@pytest.mark.parametrize(
    ("lost", "signers"),
    [
        ("nothing", [("beta", "west")]),
        ("fabric-ca-server-certs", [("beta", "west")]),
        ("admin-msp", []),
        ("fabric-peernode-peer0", []),
    ],
)
def test_a_leaving_organization_signs_its_removal_if_its_first_node_has_its_keys(lost, signers):
    model = deploy(FABRIC)
    model.delete_objects("west", lambda ref: ref.name == lost)
    assert list_signers(model, make_fabric(*WITHOUT_BETA)) == signers


@pytest.mark.parametrize(
    ("former", "preset", "options"),
    [
        (FABRIC, FABRIC, {}),
        (FABRIC, make_fabric(*WITHOUT_BETA), {"forgotten": ("west",)}),
        (FABRIC, make_fabric(("organizations.0.name", "delta"), *WITHOUT_BETA), {}),
        (FABRIC, make_preset(*WITHOUT_BETA), {}),
        (FABRIC, make_fabric(("organizations.1.name", "delta"), ("organizations.1.namespace", "beta-net")), {}),
        (BESU, make_preset(*WITHOUT_BETA), {}),
    ],
    ids=["it-stays", "lost-cluster", "other-founder", "other-ledger", "displaced", "no-list-of-members"],
)
def test_nobody_signs_a_removal(former, preset, options):
    assert list_signers(deploy(former), preset, **options) == []


@pytest.mark.parametrize(("silent", "has_change"), [((), False), (("west",), True)], ids=["all-respond", "one-is-away"])
def test_an_interrupted_rule_change_is_only_settled_when_all_clusters_respond(silent, has_change):
    model = deploy(BESU)
    model.ledger_lists = {"validators": {publish_node_keys(model, BESU)["validator-1"]: ""}}
    model.begin(SLOWER)
    record = model.propose_without(
        make_preset(("platform.block_period", BESU.platform.block_period)), *silent
    ).last.record
    assert bool(record.describe_joint_change()) == has_change


def test_the_chains_height_is_read_for_a_rule_change_also_while_a_cluster_is_away():
    model = deploy(BESU)
    model.height, model.time = 9, 1000.0
    ledgers = [model.propose_without(SLOWER, *silent).last.record.ledger for silent in ((), ("west",))]
    assert ledgers[0] == ledgers[1]
    assert [ledger.observed_at for ledger in ledgers] == [1000, 1000]


def list_ledger_notices(proposal):
    codes = ("members-from-records", "settings-unverified")
    return [(notice.code, notice.level) for notice in proposal.notices if notice.code in codes]


@pytest.mark.parametrize(
    ("preset", "notices"),
    [
        (BESU, [("settings-unverified", "warning")]),
        (LARGER, [("settings-unverified", "warning")]),
        (SLOWER, [("members-from-records", "info"), ("settings-unverified", "warning")]),
        (make_preset(*WITHOUT_BETA), [("members-from-records", "info"), ("settings-unverified", "warning")]),
        (make_preset(("platform.chain_id", 7002), *WITHOUT_BETA), []),
    ],
    ids=["unchanged", "new-node", "rule-change", "lost-node", "new-ledger"],
)
def test_a_ledger_that_does_not_respond_is_reported_as_far_as_the_change_depends_on_it(preset, notices):
    assert list_ledger_notices(deploy(BESU).propose(preset)) == notices


@pytest.mark.parametrize(
    ("preset", "listed_count", "is_kept"),
    [
        (FIVE_VALIDATORS, 5, False),
        (FIVE_VALIDATORS, 4, True),
        (make_preset(("organizations.0.besu.validators", 4)), 5, True),
    ],
    ids=["as-recorded", "voted-out-by-hand", "needed-for-a-vote"],
)
def test_the_ledgers_lists_are_kept_if_they_differ_or_the_change_needs_them(preset, listed_count, is_kept):
    model = deploy(FIVE_VALIDATORS)
    keys = [key for name, key in publish_node_keys(model, FIVE_VALIDATORS).items() if name.startswith("validator")]
    model.ledger_lists = {"validators": dict.fromkeys(keys[:listed_count], "")}
    proposal = model.propose(preset)
    assert (proposal.last.record.listed.members, list_ledger_notices(proposal)) == (
        model.ledger_lists if is_kept else {},
        [],
    )


@pytest.mark.parametrize("state", ["stopped", "restored"])
def test_a_ledger_that_is_not_running_is_not_asked(state):
    model = deploy(BESU)
    model.ledger_lists = {"validators": {}}
    if state == "stopped":
        model.stop(BESU)
    else:
        for ref in [ref for ref in model.objects_in("west") if ref.name.startswith("bevel-tui-")]:
            annotations = {"annotations": {RESTORED: "2026-01-01T00:00:00Z"}}
            model.put("west", ref.kind, ref.name, ref.namespace, metadata=annotations)
    assert list_ledger_notices(model.propose(BESU)) == [("settings-unverified", "info")]


def test_an_edit_is_unfinished_even_if_it_was_only_stored_in_one_cluster():
    model = deploy(BESU).begin(LARGER).uninstall("west", "genesis")
    model.objects["west"] |= {ref: obj for ref, obj in deploy(BESU).objects["west"].items() if ref.namespace == HOME}
    assert read_flags(model, LARGER) == (False, True)


def test_a_ledger_without_partners_or_compared_lists_is_not_asked():
    preset = make_preset(("access", "public"), ledger="quorum")
    assert list_ledger_notices(deploy(preset).propose(preset)) == []
