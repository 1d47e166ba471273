"""What a command plans from the preset and the records: the settings, the new record, the effects and the removals."""

from dataclasses import replace
from datetime import UTC, datetime

import pytest

from bevel_tui.network.defaults import assume_running
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.final_plan import plan_command, plan_recorded
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import Code
from tests.laws import sample_networks
from tests.laws.cluster_model import plan_network
from tests.plan.decide.small_networks import (
    PUBLIC,
    TWO_MEMBERS,
    WITHOUT_BETA,
    EditableModel,
    catch_error,
    deploy,
    make_fabric,
    make_preset,
)
from tests.platforms.besu.partners import BANK
from tests.platforms.fabric.partners import make_entry

BESU = make_preset()
WITH_CHAIN_ID = make_preset(("platform.chain_id", 7001))
SLOWER = ("platform.block_period", 30)
NEW_LEDGER = {"allowed": ("genesis",)}


def plan(model, preset, name="deploy", **options):
    command = Command(name, planner=plan_network, **options)
    return model.evaluate(lambda running: plan_command(preset, running, command), preset)


def summarize(proposal):
    return [(effect.code or effect.path, effect.kind, effect.name) for effect in proposal.effects]


def list_owners(steps):
    return {step.organization for step in steps}


def list_kept_settings(proposal):
    return [notice.text for notice in proposal.notices if notice.code == "setting-kept"]


def test_a_new_network_gets_the_drawn_chain_id_and_says_who_can_use_it():
    proposal = plan(EditableModel(), BESU, new_chain_id=4242)
    assert (proposal.former_state, proposal.new_record.is_inferred) == (None, False)
    assert (proposal.network.platform.chain_id, proposal.new_record.founding.platform.chain_id) == (4242, 4242)
    assert summarize(proposal) == [("rpc-clients", "note", "")]
    assert proposal.plan == plan_network(proposal.network, proposal.new_record)


def test_only_the_founders_operator_draws_a_chain_id():
    proposal = EditableModel().propose_alone(BESU, "beta", new_chain_id=4242)
    assert proposal.network.platform.chain_id != 4242
    assert not proposal.new_record.is_inferred


def test_a_new_network_cannot_be_closed():
    error = catch_error(plan, EditableModel(), BESU, close=True)
    assert error.message == "Network trade is not deployed in these clusters, so there is nothing to close."


def test_a_version_that_cannot_start_is_refused_only_when_a_new_network_is_deployed():
    preset = make_preset(("platform.version", "26.7.0"), ("platform.evm_version", "osaka"))
    assert catch_error(plan, EditableModel(), preset).code == Code.PRESET_INVALID
    assert plan(EditableModel(), preset, "destroy").former_state is None


@pytest.mark.parametrize("preset", [BESU, make_fabric()], ids=["besu", "fabric"])
def test_an_unchanged_preset_keeps_its_plan_and_has_no_effects(preset):
    proposal = plan(deploy(preset), preset)
    assert proposal.plan.steps == proposal.former_steps
    assert (proposal.effects, proposal.removals.steps, proposal.pending) == ((), (), {})
    assert proposal.new_record.created == {"alpha", "beta"}
    assert list_kept_settings(proposal) == []


def test_an_omitted_setting_keeps_its_value_with_a_notice():
    model = deploy(make_preset(SLOWER))
    assert list_kept_settings(plan(model, BESU)) == [
        "The preset omits platform.block_period, so the network keeps 30. To change it, set it explicitly."
    ]
    assert list_kept_settings(plan(model, BESU, "check")) == []
    assert list_kept_settings(plan(model, BESU.with_earlier_settings(BESU.platform))) == []


def test_a_version_is_only_reported_as_kept_if_it_is_omitted_and_was_changed_since_the_founding():
    model = deploy(make_fabric(("platform.version", "2.5.4")))
    upgraded = make_fabric(("platform.version", "2.5.16"))
    assert list_kept_settings(plan(model, make_fabric())) == []
    assert list_kept_settings(model.deploy(upgraded)) == []
    assert list_kept_settings(plan(model, make_fabric())) == [
        "The preset omits platform.version, so the network keeps 2.5.16. To change it, set it explicitly."
    ]


@pytest.mark.parametrize(("former", "wanted"), [("besu", "fabric"), ("fabric", "besu"), ("besu", "indy")])
def test_another_ledger_type_is_refused_without_reading_the_former_history(former, wanted):
    model = sample_networks.deploy_in_turn((former,))
    proposal = model.propose(sample_networks.make_network(wanted), allowed=("genesis",))
    assert proposal.error.message == "This change is not possible in a running network. Nothing was changed."
    assert proposal.error.details[0].startswith(f"platform.type: {former} -> {wanted}: ")
    assert list_kept_settings(proposal) == []


def test_the_recorded_plan_is_the_supplied_one_or_that_of_the_last_deployment():
    edited = make_preset(TWO_MEMBERS)

    def find_plan(model, **options):
        command = Command("deploy", planner=plan_network, **options)
        return model.evaluate(lambda running: plan_recorded(edited, command, running), edited)

    supplied = replace(plan_network(BESU), steps=())
    assert find_plan(deploy(BESU), plan=supplied) is supplied
    assert find_plan(deploy(BESU)).steps == plan(deploy(BESU), BESU).former_steps
    assert find_plan(EditableModel()) == plan_network(edited)


def test_a_dropped_organization_is_removed_after_everything_else():
    proposal = plan(deploy(BESU), make_preset(*WITHOUT_BETA))
    assert (proposal.removals.early, list_owners(proposal.removals.late)) == ((), {"beta", None})
    assert proposal.new_record.created == {"alpha"}


def test_a_repair_runs_the_stored_preset_and_removes_nothing():
    proposal = plan(deploy(make_preset(TWO_MEMBERS)), BESU, only_repairs=True)
    assert (proposal.plan.steps, proposal.removals.steps) == (proposal.former_steps, ())


def test_a_repair_does_not_replace_lost_keys():
    model = deploy(BESU).lose("west", "beta-bes", "Secret", "StatefulSet", "PersistentVolumeClaim")
    assert catch_error(plan, model, BESU, only_repairs=True, allowed=("beta",)).message == (
        "A repair never removes a release."
    )


def test_a_repair_leaves_an_unfinished_removal_alone():
    model = deploy(make_preset(TWO_MEMBERS)).begin(BESU, allowed=("member-beta-2",))
    model.lose("west", "beta-bes")
    assert plan(model, BESU, only_repairs=True, allowed=("beta",)).removals.steps == ()


@pytest.mark.parametrize(
    ("allowed", "rebuilt", "created"),
    [((), set(), {"alpha", "beta"}), (("alpha",), set(), {"alpha", "beta"}), (("beta",), {"beta"}, {"alpha"})],
    ids=["no-consent", "another-organizations", "consent"],
)
def test_an_organization_that_has_lost_its_keys_is_only_rebuilt_with_its_consent(allowed, rebuilt, created):
    proposal = plan(deploy(BESU).lose("west", "beta-bes"), BESU, allowed=allowed)
    assert (list_owners(proposal.removals.early), proposal.new_record.created) == (rebuilt, created)
    assert "found" not in {effect.kind for effect in proposal.effects}


def test_a_node_with_a_new_key_is_rebuilt_with_the_jobs_that_publish_it():
    model = deploy(make_preset(TWO_MEMBERS))
    model.delete_objects("west", lambda ref: ref.name == "besu-node-member-beta-2-keys")
    refused = plan(model, make_preset(TWO_MEMBERS))
    (loss,) = refused.last.losses
    proposal = plan(model, make_preset(TWO_MEMBERS), allowed=(loss.name,))

    assert refused.removals.steps == ()
    rebuilt = {step.release for step in proposal.removals.early}
    assert rebuilt & {"member-beta-1", "member-beta-2", "announce-nodes"} == {"member-beta-2", "announce-nodes"}
    assert proposal.new_record.created == {"alpha", "beta"}


def test_a_moved_organization_is_rebuilt():
    proposal = plan(deploy(BESU), make_preset(("organizations.1.namespace", "elsewhere")))
    assert (list_owners(proposal.removals.early), proposal.new_record.created) == ({"beta"}, {"alpha"})


def test_a_lost_founder_needs_consent_before_the_ledger_starts_over():
    model = deploy(WITH_CHAIN_ID).lose("east", "alpha-bes")
    refused, allowed = plan(model, BESU, new_chain_id=4242), plan(model, BESU, new_chain_id=4242, **NEW_LEDGER)

    assert (refused.effects, refused.removals.steps, refused.network.platform.chain_id) == ((), (), 7001)
    assert summarize(allowed) == [("east/alpha-bes", "found", "genesis")]
    assert list_owners(allowed.removals.early) == {"alpha", "beta"}
    assert (allowed.new_record.created, allowed.new_record.founding.platform.chain_id) == (set(), 4242)


@pytest.mark.parametrize(
    ("preset", "drawn"), [(WITH_CHAIN_ID, 4242), (BESU, None)], ids=["stated-in-the-preset", "preview"]
)
def test_a_new_ledger_keeps_a_chain_id_that_is_not_drawn_again(preset, drawn):
    proposal = plan(deploy(WITH_CHAIN_ID).lose("east", "alpha-bes"), preset, new_chain_id=drawn, **NEW_LEDGER)
    assert proposal.network.platform.chain_id == 7001


def test_a_needless_consent_keeps_the_ledger():
    proposal = plan(deploy(WITH_CHAIN_ID), BESU, new_chain_id=4242, **NEW_LEDGER)
    assert (proposal.effects, proposal.removals.steps) == ((), ())
    assert (proposal.new_record.created, proposal.network.platform.chain_id) == ({"alpha", "beta"}, 7001)


def test_a_change_of_the_genesis_founds_a_new_record_only_with_consent():
    preset = make_preset(("platform.chain_id", 7002))
    refused, allowed = (plan(deploy(WITH_CHAIN_ID), preset, **options) for options in ({}, NEW_LEDGER))
    assert summarize(refused) == summarize(allowed) == [("platform.chain_id", "found", "genesis")]
    assert [one.new_record.founding.platform.chain_id for one in (refused, allowed)] == [7001, 7002]


def test_a_rule_change_goes_into_the_genesis_of_a_ledger_that_is_replaced_anyway():
    model, preset = deploy(WITH_CHAIN_ID), make_preset(("platform.chain_id", 7002), SLOWER, TWO_MEMBERS)

    def list_founding_paths(**options):
        return [effect.path for effect in plan(model, preset, **options).effects if effect.kind == "found"]

    assert list_founding_paths() == ["platform.chain_id"]
    assert list_founding_paths(**NEW_LEDGER) == ["platform.chain_id", "platform.block_period"]
    assert "never" not in {effect.kind for effect in plan(model, preset).effects}


@pytest.mark.parametrize("options", [{}, NEW_LEDGER], ids=["no-consent", "needless-consent"])
def test_a_rule_change_of_the_running_ledger_needs_its_list_of_validators(options):
    def list_guarded(name):
        proposal = plan(deploy(BESU), make_preset(SLOWER), name, **options)
        return [(effect.path, effect.kind) for effect in proposal.effects if effect.is_guarded]

    assert list_guarded("deploy") == [("platform.block_period", "never")]
    assert list_guarded("check") == []


def test_a_member_that_must_rejoin_can_move_along_with_a_new_ledger():
    model, preset = deploy(make_fabric()), make_fabric(("organizations.1.namespace", "elsewhere"))
    kinds = [
        [effect.kind for effect in plan(model, preset, **options).effects if effect.is_guarded]
        for options in ({}, NEW_LEDGER)
    ]
    assert kinds == [["never"], ["found"]]


def test_lost_channels_only_start_over_in_a_deployment_with_consent():
    model = deploy(make_fabric())
    model.height = 9
    model.stop(make_fabric())
    model.delete_objects("east", lambda ref: "orderernode" in ref.name)

    def list_rebuilt(*arguments, **options):
        return list_owners(plan(model, make_fabric(), *arguments, **options).removals.early)

    assert list_rebuilt(**NEW_LEDGER) == {"alpha", "beta"}
    assert list_rebuilt() == list_rebuilt("check", **NEW_LEDGER) == set()


@pytest.mark.parametrize(
    ("options", "closed"),
    [
        ({}, []),
        ({"close": True}, ["alpha", "beta"]),
        ({"close": True, "left_alone": ("beta",)}, ["alpha"]),
        ({"close": True, "silent": frozenset({"west"})}, ["alpha", "beta"]),
    ],
    ids=["deploy", "close", "left-out", "silent"],
)
def test_closing_applies_to_the_selected_organizations(options, closed):
    preset = make_preset(PUBLIC, ("organizations.0.exposure", "open"), ("organizations.1.exposure", "open"))
    joined = plan(deploy(preset), preset, **options).new_record.joined
    assert [name for name, organization in joined.items() if organization.exposure == "closed"] == closed


def test_only_a_deployment_leaves_an_absent_organizations_work_pending():
    model, options = deploy(make_preset(TWO_MEMBERS)), {"left_alone": ("beta",)}
    deployment, check = (plan(model, BESU, name, **options) for name in ("deploy", "check"))

    assert deployment.former_state.absent == {"beta"}
    assert "remove/west/beta-bes/member-beta-2" in deployment.pending["beta"]
    assert (deployment.removals.steps, list_owners(deployment.removals.deferred)) == ((), {"beta"})
    assert (check.pending, list_owners(check.removals.steps)) == ({}, {"beta"})


def test_a_new_network_has_no_pending_work():
    assert plan(EditableModel(), BESU, left_alone=("beta",)).pending == {}


def test_a_network_without_records_is_recognized_by_its_genesis():
    proposal = plan(deploy(BESU).lose_records(), BESU, new_chain_id=4242)
    assert proposal.new_record.is_inferred
    assert proposal.network.platform.chain_id != 4242
    assert summarize(proposal) == [("rpc-clients", "note", "")]


def test_without_records_the_chain_id_comes_from_the_genesis():
    model = deploy(WITH_CHAIN_ID).lose_records()
    genesis = '{"config": {"chainId": 7001}}'
    model.put("east", "ConfigMap", "besu-genesis", "alpha-bes", data={"genesis.json": genesis})
    assert plan(model, BESU, new_chain_id=4242).network.platform.chain_id == 7001


def test_without_records_lost_keys_are_still_noticed():
    proposal = plan(deploy(BESU).lose_records().lose("east", "alpha-bes"), BESU)
    assert proposal.former_state.is_inferred
    assert [loss.organization for loss in proposal.last.losses] == ["alpha"]
    assert summarize(proposal) == [("rpc-clients", "note", "")]


@pytest.mark.parametrize(
    ("stated", "is_known"), [((), True), ((("defaults", 2026),), False)], ids=["omitted", "stated"]
)
def test_without_records_the_releases_show_that_the_network_has_bevels_defaults(stated, is_known):
    model = deploy(assume_running(make_fabric())).lose_records()
    for context, objects in model.objects.items():
        for ref, record in list(objects.items()):
            labels = {name: text for name, text in record["metadata"]["labels"].items() if "defaults" not in name}
            model.put(context, ref.kind, ref.name, ref.namespace, metadata={"labels": labels})

    proposal = plan(model, make_fabric(*stated))
    assert (proposal.former_state is not None, proposal.network.has_current_defaults) == (is_known, not is_known)


def test_a_first_run_that_stopped_before_the_genesis_is_planned_with_the_settings_that_it_chose():
    model = EditableModel().begin(make_preset(PUBLIC))
    proposal = plan(model, BESU)
    assert (proposal.former_state, proposal.network.access) == (None, "public")
    assert proposal.plan == plan_network(proposal.network, proposal.new_record)


@pytest.mark.parametrize("state", ["unchanged", "edited", "unfinished", "restored"])
def test_only_an_unchanged_and_finished_network_needs_no_plan_without_its_history(state):
    model = deploy(BESU)
    preset = make_preset(TWO_MEMBERS) if state in ("edited", "unfinished") else BESU
    if state == "unfinished":
        model.begin(preset)
    elif state == "restored":
        model.cluster_by_context["west"] = "spare"
        model.restore(BESU, "west", "west")
    histories = []

    def plan_and_note(network, recorded_state):
        histories.append(recorded_state)
        return plan_network(network, recorded_state)

    model.evaluate(lambda running: plan_command(preset, running, Command("deploy", planner=plan_and_note)), preset)
    assert (None in histories) == (state != "unchanged")


def test_only_a_deployment_refuses_a_value_that_kubernetes_would_reject():
    preset = make_preset(("placement.tolerations", [{"key": "ledger", "operator": "Exists", "value": "yes"}]))
    assert catch_error(plan, deploy(BESU), preset).code == Code.PRESET_INVALID
    assert plan(deploy(BESU), preset, "destroy").former_state is not None


def test_only_a_deployment_looks_for_the_genesis_of_a_network_without_records():
    assert not plan(deploy(BESU).lose_records(), BESU, "destroy").new_record.is_inferred


WITH_BANK = make_fabric(
    ("platform.external_organizations", [make_entry()]),
    ("platform.channels", [{"name": "allchannel", "participants": ["alpha", "beta", "bank"]}]),
)


@pytest.mark.parametrize("is_running", [False, True], ids=["new", "running"])
def test_only_a_deployment_refuses_a_partner_whose_roots_have_expired(is_running):
    model = deploy(make_fabric()) if is_running else EditableModel()
    model.time = datetime(2100, 1, 1, tzinfo=UTC).timestamp()
    assert catch_error(plan, model, WITH_BANK).message.startswith("bank cannot join channel allchannel, because ")
    assert plan(model, WITH_BANK, "check").new_record is not None


def test_external_nodes_hear_of_a_new_ledger_only_if_it_is_allowed():
    external = ("platform.external_nodes", [BANK])
    model, preset = deploy(make_preset(external)), make_preset(external, ("platform.chain_id", 7002))
    refused, allowed = plan(model, preset), plan(model, preset, **NEW_LEDGER)
    besu = platform("besu")
    expected = besu.list_partner_effects(allowed.former_state.applied, "purge") + besu.list_partner_effects(
        preset, "create"
    )

    assert expected
    assert allowed.effects == refused.effects + expected
    assert plan(model, make_preset(external), **NEW_LEDGER).effects == ()


def with_chaincode(version):
    chaincode = {"name": "assets", "version": str(version), "external": {"image": f"example.test/assets:{version}"}}
    return make_fabric(("platform.chaincodes", [chaincode]))


def test_the_server_of_an_earlier_chaincode_version_stays_while_the_ledger_cannot_confirm_the_new_one():
    def list_removed_servers(proposal):
        return {step.release for step in select_releases(proposal.removals.steps) if step.release.startswith("cc-")}

    model = deploy(with_chaincode(1))
    assert list_removed_servers(plan(model, with_chaincode(2))) == {"cc-assets"}
    server = {ref: record for ref, record in model.objects_in("east").items() if ref.name.endswith(".cc-assets.v1")}
    model.deploy(with_chaincode(2)).enforce()
    for ref, record in server.items():
        model.objects_in("east")[ref] = record

    proposal = plan(model, with_chaincode(2))
    assert [step.id for step in proposal.last.tried_steps] == ["east/alpha-net/cc-assets"]
    assert list_removed_servers(proposal) == set()
    assert plan(model, with_chaincode(2), "check").last.tried_steps == ()
