"""Which missing keys count as lost, and what the user has to give up for each.

The consents and facts of a loss select the gate's remedy, so a wrong one offers a way forward that breaks the ledger.
"""

from dataclasses import replace
from datetime import timedelta
from typing import NamedTuple

import pytest

from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.keys import lost_keys
from bevel_tui.plan.decide.keys.reissued_certificates import announce_reissues, list_reissued
from bevel_tui.plan.decide.obsolete_releases import PREFIX, RemovalSteps
from bevel_tui.plan.observed import cluster_identities
from bevel_tui.plan.ownership import is_ledger_update
from bevel_tui.records.effects import GENESIS, Effect, Fact
from bevel_tui.records.labels import HOME
from tests.laws.cluster_model import plan_network
from tests.plan.decide.keys.sample_certificates import END, OTHER_KEY, make_tls_data
from tests.plan.decide.recovery.damaged_networks import (
    CLUSTERS,
    LATER,
    DamageModel,
    besu,
    change_organization,
    deploy_layout,
    fabric,
    make_network,
)

EVERYTHING = "its releases and keys are"
CA_SECRET = "fabric-ca-server-certs"
#: the facts about a member of a Fabric network's genesis
MEMBER = Fact.IN_LEDGER | Fact.DISPENSABLE


class Loss(NamedTuple):
    action: str
    organization: str
    subject: str
    name: str
    consents: set
    facts: Fact = Fact.NONE
    code: str = ""


def new_keys(organization, consent, facts=Fact.NONE, subject=EVERYTHING):
    """The loss after which a deployment would recreate all keys of an organization."""
    return Loss("create-keys", organization, subject, consent, {consent}, facts)


def one_key(organization, secret, scope, facts=Fact.NONE, *, also=()):
    """The loss of a Secret. The user either continues without it, or gives `scope` new keys."""
    return Loss("replace-key", organization, f"Secret {secret} is", scope, {secret, scope, *also}, facts)


def member_key(organization, release):
    return one_key(organization, name_keys(release), release)


def reissue(organization, secret, *, also=()):
    consent = f"reissue/{organization}/{secret}"
    return Loss(
        "replace-key", organization, f"Secret {secret} is", consent, {consent, *also}, code="certificate-reissued"
    )


def name_keys(release):
    return f"besu-node-{release}-keys"


def summarize(effects):
    return [
        Loss(one.action, one.organization, one.subject, one.name, one.consents, one.facts, one.code) for one in effects
    ]


def list_losses(model, *arguments, **options):
    return summarize(model.plan(*arguments, **options).last.losses)


def lose(layout, organization, *names):
    model = deploy_layout(layout)
    model.delete(organization, *names)
    return model


@pytest.mark.parametrize("layout", ["besu", "fabric", "joined", "vault", "quorum", "indy", "corda"])
def test_an_intact_network_has_lost_nothing(layout):
    assert list_losses(deploy_layout(layout)) == []


@pytest.mark.parametrize(
    ("layout", "loss"),
    [
        pytest.param("besu", new_keys("gamma", "gamma"), id="only-members"),
        pytest.param("besu", new_keys("beta", "beta", Fact.IN_LEDGER), id="others-can-vote-it-out"),
        pytest.param("halves", new_keys("beta", GENESIS, Fact.IN_LEDGER), id="others-have-no-quorum"),
        pytest.param("besu", new_keys("alpha", GENESIS, Fact.IN_LEDGER), id="founder"),
        pytest.param("joined", new_keys("alpha", "alpha"), id="first-on-a-joined-chain"),
        pytest.param("vault", new_keys("alpha", "alpha", Fact.IN_LEDGER | Fact.IN_VAULT), id="keys-in-vault"),
        pytest.param("fabric", new_keys("alpha", GENESIS, Fact.IN_LEDGER), id="fabric-founder"),
        pytest.param("fabric", new_keys("beta", GENESIS, MEMBER | Fact.REMOVABLE), id="others-have-a-majority"),
        pytest.param("fabric", new_keys("gamma", GENESIS, MEMBER), id="its-signature-is-needed"),
        pytest.param("indy", new_keys("beta", GENESIS, Fact.IN_LEDGER | Fact.LISTED), id="listed-steward"),
        pytest.param("corda", new_keys("alpha", GENESIS), id="corda-founder"),
        pytest.param("corda", new_keys("beta", "beta", Fact.NAME_TAKEN)._replace(consents=set()), id="name-taken"),
    ],
)
def test_the_consent_for_a_lost_organization_depends_on_its_place_in_the_ledger(layout, loss):
    model = deploy_layout(layout)
    model.delete_namespace(loss.organization)
    assert list_losses(model) == [loss]


def test_a_loss_tells_the_gate_where_to_restore():
    model = deploy_layout("sole")
    model.kubeconfig = "my config"
    model.delete_namespace("gamma")
    (loss,) = model.plan().last.losses
    assert (loss.cluster, loss.namespace) == ("west", "gamma-bes")
    assert loss.words == {
        "network": "trade",
        "context": "west",
        "lack": "contains nothing that belongs to gamma",
        "kubeconfig": " --kubeconfig 'my config'",
    }


def test_naming_an_organization_does_not_turn_into_a_consent_for_a_new_ledger():
    model = deploy_layout("halves")
    model.delete_namespace("beta")
    assert list_losses(model, allowed=("beta",)) == [new_keys("beta", "beta", Fact.IN_LEDGER)]


def test_a_lost_corda_organization_can_return_with_another_legal_name():
    model = deploy_layout("corda")
    model.delete_namespace("beta")
    renamed = change_organization(model.network, "beta", subject="O=Beta Two,L=London,C=GB")
    assert list_losses(model, renamed) == [new_keys("beta", "beta")]


def test_a_fabric_organization_that_joined_later_is_not_part_of_the_genesis():
    model = deploy_layout("solo", delta=fabric(0, 1))
    model.delete_namespace("delta")
    assert list_losses(model) == [new_keys("delta", "delta", Fact.IN_LEDGER)]


def test_an_organization_that_is_new_or_moves_has_no_keys_to_lose():
    model = deploy_layout("sole")
    assert list_losses(model, make_network("sole", delta=besu(0, 1))) == []
    assert list_losses(model, change_organization(model.network, "gamma", cluster="south")) == []


def test_an_organization_that_a_killed_run_was_adding_has_no_keys_to_lose():
    model = deploy_layout("sole")
    grown = make_network("sole", delta=besu(0, 1))
    model.begin(grown)
    assert list_losses(model, grown) == []


def test_keys_in_a_namespace_that_is_being_deleted_are_lost():
    model = deploy_layout("sole")
    model.put("gamma", model.find_object("gamma", "gamma-bes", "Namespace"), metadata={"deletionTimestamp": LATER})
    assert list_losses(model) == [new_keys("gamma", "gamma")]


def lose_cluster_south(replacement):
    model = deploy_layout("sole")
    model.cluster_by_context["south"] = replacement
    return model


def test_an_unknown_cluster_is_questioned_before_its_missing_keys():
    loss = new_keys("beta", "beta")
    question = loss._replace(action="use-cluster", subject=cluster_identities.UNKNOWN)
    assert list_losses(lose_cluster_south("unknown")) == [question, loss]


def test_a_cluster_with_restored_records_is_not_questioned():
    model = lose_cluster_south("unknown")
    model.restore_records("beta")
    assert list_losses(model) == [new_keys("beta", "beta")]


def test_an_unknown_cluster_that_has_most_of_the_keys_is_not_questioned():
    model = lose_cluster_south("unknown")
    model.objects["unknown"] = {ref: obj for ref, obj in model.objects["south"].items() if ref.namespace != HOME}
    model.delete("beta", name_keys("member-beta-1"))
    assert list_losses(model) == [member_key("beta", "member-beta-1")]


def test_keys_are_not_lost_if_the_context_leads_to_another_cluster_of_the_network():
    assert list_losses(lose_cluster_south("west")) == []


def test_keys_are_not_lost_if_the_context_leads_to_a_network_with_the_same_name():
    namesake = DamageModel(make_network("sole"))
    namesake.cluster_by_context = {cluster: f"staging-{cluster}" for cluster in CLUSTERS.values()}
    namesake.deploy(namesake.network).enforce()
    model = lose_cluster_south("staging-west")
    model.objects |= namesake.objects
    assert list_losses(model) == []


@pytest.mark.parametrize(
    ("replaced", "emptied", "is_presumed"),
    [
        pytest.param(["alpha", "beta", "gamma"], ["alpha", "beta", "gamma"], True, id="nothing-but-records"),
        pytest.param(["beta", "gamma"], ["alpha", "beta", "gamma"], False, id="one-known-cluster"),
        pytest.param(["alpha", "beta", "gamma"], ["gamma"], False, id="some-keys-restored"),
    ],
)
def test_a_network_is_only_presumed_if_neither_keys_nor_clusters_confirm_its_records(replaced, emptied, is_presumed):
    model = deploy_layout("sole")
    for organization in replaced:
        cluster = CLUSTERS[organization]
        model.objects[f"new-{cluster}"] = dict(model.objects[cluster])
        model.cluster_by_context[cluster] = f"new-{cluster}"
        model.restore_records(organization)
    model.delete_namespace(*emptied)
    losses = [(loss.organization, Fact.PRESUMED in loss.facts) for loss in list_losses(model)]
    assert losses == [(organization, is_presumed) for organization in emptied]


@pytest.mark.parametrize(
    ("layout", "loss"),
    [
        pytest.param("sole", new_keys("gamma", "gamma", Fact.LACKS_RECORDS), id="may-be-new"),
        pytest.param("sole", new_keys("alpha", GENESIS, Fact.IN_LEDGER), id="the-founder-cannot-be-new"),
        pytest.param("corda", new_keys("beta", "beta", Fact.LACKS_RECORDS | Fact.NAME_TAKEN), id="name-may-be-free"),
    ],
)
def test_without_records_a_missing_organization_can_always_be_accepted(layout, loss):
    model = deploy_layout(layout)
    model.delete_all_records()
    model.delete_namespace(loss.organization)
    assert list_losses(model) == [loss]


def receive_bundles(layout, operator, *, is_done=True):
    """Return an operator's empty cluster, after the others have reported all of their steps or none."""
    model = DamageModel(make_network(layout))
    steps = model.plan(operator=operator).plan.steps
    model.reported_ids = frozenset(step.id for step in steps if is_done and not step.managed)
    return model


def test_bundles_show_that_a_member_with_an_empty_cluster_is_on_the_ledger():
    facts = MEMBER | Fact.LACKS_RECORDS | Fact.KNOWN_TO_OTHERS
    assert list_losses(receive_bundles("solo", ["beta"]), operator=["beta"]) == [new_keys("beta", GENESIS, facts)]


@pytest.mark.parametrize(
    ("layout", "operator", "is_done"),
    [
        pytest.param("solo", "beta", False, id="nothing-reported"),
        pytest.param("solo", "alpha", True, id="founder"),
        pytest.param("sole", "beta", True, id="members-are-not-in-the-genesis"),
    ],
)
def test_other_bundles_do_not_keep_an_operator_from_a_first_deployment(layout, operator, is_done):
    assert list_losses(receive_bundles(layout, [operator], is_done=is_done), operator=[operator]) == []


def test_a_member_with_records_does_not_go_by_the_bundles():
    model = receive_bundles("solo", ["beta"])
    model.begin(model.network)
    proposal = model.plan(operator=["beta"])
    assert lost_keys.find_losses(proposal, RecordedState.of(proposal.network), proposal.plan.steps) == ()


@pytest.mark.parametrize(("is_admitted", "lost"), [(True, ["delta"]), (False, [])])
def test_a_later_member_is_only_on_the_ledger_once_its_admission_is_reported(is_admitted, lost):
    grown = make_network("solo", delta=fabric(0, 1))
    admission = deploy_layout("solo").plan(grown, "deploy")
    model = DamageModel(seen_by(grown, ["delta"]))
    state = replace(admission.new_record, applied=model.network)
    steps = plan_network(model.network, state).steps
    done = [step for step in steps if not step.managed and (is_admitted or not is_ledger_update(step))]
    proposal = model.plan()
    model.reported_ids = frozenset(step.id for step in done)
    assert [loss.organization for loss in lost_keys.find_losses(proposal, state, steps)] == lost


@pytest.mark.parametrize(
    ("layout", "loss"),
    [
        pytest.param("besu", member_key("gamma", "member-gamma-1"), id="member"),
        pytest.param("besu", member_key("beta", "member-beta-1"), id="member-beside-a-validator"),
        pytest.param("besu", one_key("alpha", name_keys("validator-1"), GENESIS), id="founding-validator"),
        pytest.param("sole", one_key("alpha", name_keys("validator-1"), GENESIS), id="only-validator"),
        pytest.param(
            "halves", one_key("beta", name_keys("validator-beta-1"), "beta", Fact.IN_LEDGER), id="not-the-last"
        ),
        pytest.param(
            "quorum", one_key("beta", "quorum-node-member-beta-0-beta-quo-keys", "member-beta-0"), id="own-keys"
        ),
        pytest.param("fabric", one_key("alpha", "orderer1-tls", GENESIS), id="founding-orderer"),
        pytest.param("fabric", one_key("gamma", "orderer-gamma-1-tls", GENESIS, Fact.DISPENSABLE), id="first-node"),
        pytest.param("fabric", one_key("gamma", CA_SECRET, GENESIS, Fact.DISPENSABLE | Fact.REMOVABLE), id="can-sign"),
        pytest.param("indy", one_key("alpha", "alpha-trustee-identity-private", GENESIS), id="trustee"),
        pytest.param("indy", one_key("beta", "beta-steward-1-identity-private", GENESIS, Fact.LISTED), id="steward"),
        pytest.param("corda", one_key("beta", "node-beta-1-certs", "beta", Fact.NAME_TAKEN), id="corda-node"),
        pytest.param("corda", one_key("beta", "corda-passwords", "beta", Fact.NAME_TAKEN), id="keystore-passwords"),
    ],
)
def test_one_lost_key_costs_its_node_its_organization_or_the_ledger(layout, loss):
    (secret,) = loss.consents - {loss.name}
    assert list_losses(lose(layout, loss.organization, secret)) == [loss]


@pytest.mark.parametrize(
    ("layout", "organization", "name"),
    [
        pytest.param("sole", "beta", "bevel-rpc-token", id="password"),
        pytest.param("sole", "alpha", "besu-node-validator-1-address", id="derived-config-map"),
        pytest.param("sole", "beta", "besu-node-member-beta-1-address", id="config-map-of-a-node"),
        pytest.param("corda", "alpha", "notary-alpha-1-certs", id="created-after-the-pods-start"),
        pytest.param("solo", "alpha", "orderer-tls-cacert", id="copy-of-a-certificate"),
    ],
)
def test_what_a_deployment_can_bring_back_is_not_lost(layout, organization, name):
    assert list_losses(lose(layout, organization, name)) == []


def test_an_interrupted_close_may_not_have_created_the_passwords():
    assert list_losses(lose("corda", "beta", "corda-passwords"), close=True) == []


def test_keys_that_another_tool_has_created_may_have_other_names():
    model = lose("sole", "beta", name_keys("member-beta-1"))
    proposal = model.plan()
    adopted = replace(proposal, network=change_organization(proposal.network, "beta", state="existing"))
    assert lost_keys.find_losses(adopted, proposal.former_state, proposal.former_steps) == ()


def test_keys_in_vault_need_no_secret():
    model = deploy_layout("vault")
    model.delete_objects("south", lambda ref: ref.name.endswith("-keys"))
    assert list_losses(model) == []


@pytest.mark.parametrize(
    ("is_installed", "outcome", "steps"),
    [
        (True, "recreates member-beta-1 with new keys and empty volumes", ("south/beta-bes/member-beta-1",)),
        (False, "gives member-beta-1 new keys", ()),
    ],
)
def test_only_an_installed_node_is_rebuilt_for_a_new_key(is_installed, outcome, steps):
    secret = name_keys("member-beta-1")
    model = lose("sole", "beta", secret)
    if not is_installed:
        model.uninstall("beta/member-beta-1")
    (loss,) = model.plan().last.losses
    assert summarize([loss]) == [member_key("beta", "member-beta-1")]
    assert loss.steps == steps
    assert loss.words == {
        "network": "trade",
        "context": "south",
        "kubeconfig": "",
        "lack": f"is missing Secret {secret}",
        "secret": secret,
        "release": "member-beta-1",
        "effect": outcome,
    }


def test_a_key_that_costs_more_than_its_node_does_not_rebuild_that_node_alone():
    (loss,) = lose("sole", "alpha", name_keys("validator-1")).plan().last.losses
    assert (loss.steps, loss.words["effect"]) == ((), "recreates genesis with new keys and empty volumes")


def test_an_uninstalled_validator_can_get_a_new_key_alone():
    model = lose("halves", "beta", name_keys("validator-beta-2"))
    model.uninstall("beta/validator-beta-2")
    assert list_losses(model) == [member_key("beta", "validator-beta-2")]


def test_uninstalled_keys_of_listed_nodes_cannot_be_replaced():
    model = lose("indy", "beta", "beta-steward-1-identity-private")
    model.uninstall("beta/beta-keys")
    subject = "Secret beta-steward-1-identity-private is"
    assert list_losses(model) == [new_keys("beta", GENESIS, Fact.IN_LEDGER | Fact.LISTED, subject)]


def test_a_failed_release_may_never_have_created_its_key():
    model = lose("sole", "beta", name_keys("member-beta-1"))
    model.fail_release("beta/member-beta-1")
    assert list_losses(model) == []


@pytest.mark.parametrize(
    ("is_installed", "completed", "is_lost"),
    [(True, None, False), (True, LATER, True), (False, None, True)],
    ids=["job-running", "job-complete", "job-of-an-uninstalled-release"],
)
def test_a_running_job_may_still_create_the_key(is_installed, completed, is_lost):
    model = lose("sole", "beta", name_keys("member-beta-1"))
    model.add_job("beta/member-beta-1", completed)
    if not is_installed:
        model.uninstall("beta/member-beta-1")
    assert list_losses(model) == [member_key("beta", "member-beta-1")] * is_lost


@pytest.mark.parametrize("is_installed", [True, False])
def test_a_key_is_only_restored_from_the_pod_of_an_installed_release(is_installed):
    model = lose("sole", "beta", name_keys("member-beta-1"))
    model.add_mounting_pod("beta", {"secret": {"secretName": name_keys("member-beta-1")}})
    if not is_installed:
        model.uninstall("beta/member-beta-1")
    assert list_losses(model) == ([] if is_installed else [member_key("beta", "member-beta-1")])


def test_each_release_has_one_loss():
    model = lose("corda", "alpha", "alpha-certs", "nms-tls-certs", "notary-alpha-1-tls-certs")
    secrets = ["notary-alpha-1-tls-certs", "alpha-certs"]
    assert list_losses(model) == [one_key("alpha", secret, GENESIS, Fact.NAME_TAKEN) for secret in secrets]


@pytest.mark.parametrize(
    ("layout", "secret", "allowed", "loss"),
    [
        pytest.param(
            "sole",
            name_keys("validator-1"),
            GENESIS,
            new_keys("alpha", GENESIS, Fact.IN_LEDGER, f"Secret {name_keys('validator-1')} is"),
            id="new-ledger",
        ),
        pytest.param(
            "corda",
            "node-beta-1-certs",
            "beta",
            new_keys("beta", "beta", subject="Secret node-beta-1-certs is"),
            id="org",
        ),
        pytest.param(
            "solo",
            "peer0-tls",
            GENESIS,
            new_keys("beta", GENESIS, MEMBER, "Secret peer0-tls is"),
            id="new-ledger-instead-of-a-reissue",
        ),
        pytest.param(
            "halves",
            name_keys("validator-beta-1"),
            "beta",
            one_key("beta", name_keys("validator-beta-1"), "beta", Fact.IN_LEDGER),
            id="not-while-the-ledger-has-its-keys",
        ),
        pytest.param(
            "sole", name_keys("member-beta-1"), "beta", member_key("beta", "member-beta-1"), id="not-for-a-member"
        ),
    ],
)
def test_a_consent_recreates_all_keys_only_where_that_is_needed_and_works(layout, secret, allowed, loss):
    assert list_losses(lose(layout, loss.organization, secret), allowed=(allowed,)) == [loss]


def test_the_name_of_a_node_that_the_preset_drops_allows_the_loss_of_its_key():
    model = lose("besu", "beta", name_keys("validator-beta-1"), name_keys("member-beta-1"))
    assert list_losses(model, make_network("besu", beta=besu(0, 1))) == [
        member_key("beta", "member-beta-1"),
        one_key("beta", name_keys("validator-beta-1"), "beta", Fact.IN_LEDGER, also=["validator-beta-1"]),
    ]


@pytest.mark.parametrize(
    ("layout", "changes", "node", "secret", "scope", "counts"),
    [
        ("besu", {}, "beta/validator-beta-1", name_keys("validator-beta-1"), "beta", ("validators", "1", "0")),
        ("halves", {}, "beta/validator-beta-2", name_keys("validator-beta-2"), "beta", ("validators", "2", "1")),
        ("sole", {"alpha": besu(4)}, "alpha/validator-4", name_keys("validator-4"), GENESIS, ("validators", "4", "3")),
        ("raft", {}, "alpha/orderer3", "orderer3-tls", GENESIS, ("orderers", "3", "2")),
    ],
    ids=["its-only-validator", "its-last-validator", "added-by-the-founder", "last-orderer"],
)
def test_the_other_voters_can_replace_an_organizations_last_voter(layout, changes, node, secret, scope, counts):
    organization, release = node.split("/")
    model = deploy_layout(layout, **changes)
    model.delete(organization, secret)
    (loss,) = model.plan().last.losses
    assert (loss.code, loss.name, loss.consents) == ("voter-replaceable", release, {secret, scope})
    assert (loss.words["field"], loss.words["count"], loss.words["fewer"]) == counts


def test_a_voter_that_the_quorum_needs_is_not_replaceable():
    model = deploy_layout("sole", beta=besu(1, 1))
    model.delete("beta", name_keys("validator-beta-1"))
    assert list_losses(model) == [one_key("beta", name_keys("validator-beta-1"), "beta", Fact.IN_LEDGER)]


def test_the_founders_only_voter_is_not_replaceable():
    model = deploy_layout("sole", beta=besu(3, 1))
    model.delete("alpha", name_keys("validator-1"))
    assert list_losses(model) == [one_key("alpha", name_keys("validator-1"), GENESIS)]


def test_no_voter_is_replaceable_while_another_has_lost_its_key_too():
    secrets = [name_keys("validator-beta-2"), name_keys("validator-beta-1")]
    expected = [one_key("beta", secret, "beta", Fact.IN_LEDGER) for secret in secrets]
    assert list_losses(lose("halves", "beta", *secrets)) == expected


@pytest.mark.parametrize(("secret", "kind"), [("peer0-tls", "warning"), ("peer0-msp", "risk")])
def test_only_the_reissue_of_a_signing_key_is_guarded(secret, kind):
    (loss,) = lose("solo", "beta", secret).plan().last.losses
    assert summarize([loss]) == [reissue("beta", secret)]
    assert (loss.kind, loss.objects, loss.words["secret"]) == (kind, (f"south/beta-net/Secret/{secret}",), secret)


def lost_by_beta(secret):
    return one_key("beta", secret, GENESIS, Fact.DISPENSABLE | Fact.REMOVABLE)


@pytest.mark.parametrize(
    ("secrets", "allowed", "losses"),
    [
        pytest.param(
            ["peer1-tls", "peer1-msp"], (), [reissue("beta", "peer1-tls"), reissue("beta", "peer1-msp")], id="both"
        ),
        pytest.param(["peer1-tls", CA_SECRET], (), [lost_by_beta(CA_SECRET), lost_by_beta("peer1-tls")], id="no-ca"),
        pytest.param(["peer1-tls", "peer1-msp"], ("peer1-msp",), [lost_by_beta("peer1-tls")], id="one-stays-lost"),
        pytest.param(["peer1-tls"], ("peer1-msp",), [reissue("beta", "peer1-tls")], id="named-secret-exists"),
    ],
)
def test_the_ca_only_reissues_what_replaces_no_key_that_has_to_stay_lost(secrets, allowed, losses):
    assert list_losses(lose("fabric", "beta", *secrets), allowed=allowed) == losses


def test_the_name_of_a_dropped_peer_allows_the_loss_of_its_certificate():
    model = lose("fabric", "beta", "peer1-msp")
    assert list_losses(model, make_network("fabric", beta=fabric(0, 1))) == [
        reissue("beta", "peer1-msp", also=["peer1"])
    ]


def test_the_name_of_an_uninstalled_peer_allows_the_loss_of_its_certificate():
    model = lose("fabric", "beta", "peer1-msp")
    model.uninstall("beta/peer1")
    assert list_losses(model) == [reissue("beta", "peer1-msp", also=["peer1"])]


@pytest.mark.parametrize(
    ("secrets", "options", "reissued"),
    [
        pytest.param(["peer1-tls", "peer1-msp"], {}, ["peer1-tls"], id="signing-key-waits-for-consent"),
        pytest.param(["peer1-msp"], {"allowed": ("reissue/beta/peer1-msp",)}, ["peer1-msp"], id="consent"),
        pytest.param(["peer1-tls"], {"left_alone": ("beta",)}, [], id="absent-organization"),
        pytest.param(["peer1-tls"], {"allowed": ("peer1-tls",)}, [], id="continues-without-it"),
        pytest.param(["peer0-tls"], {}, [], id="another-release"),
    ],
)
def test_a_run_reissues_the_allowed_secrets_of_a_release(secrets, options, reissued):
    model = lose("fabric", "beta", *secrets)
    assert [ref.name for ref in list_reissued(model.plan(**options), model.find_step("beta/peer1"))] == reissued


@pytest.mark.parametrize(("rebuilt", "reissued"), [(["peer0"], ["beta/peer1-tls"]), (["peer0", "peer1"], [])])
def test_a_reissue_is_announced_unless_its_release_is_rebuilt(rebuilt, reissued):
    model = lose("fabric", "beta", "peer1-tls")
    steps = [model.find_step(f"beta/{release}") for release in rebuilt]
    removals = RemovalSteps(early=tuple(replace(step, id=PREFIX + step.id) for step in steps))
    effects = announce_reissues(replace(model.plan(), removals=removals), model.find_step("beta/peer1"))
    assert [(effect.kind, effect.subject) for effect in effects] == [("warning", subject) for subject in reissued]


def change_authority(**changes):
    """Return a network in which beta's peer has enrolled with a real root, and the CA's Secret has changed since."""
    model = deploy_layout("solo")
    identity, authority = (model.find_object("beta", name) for name in ("peer0-msp", CA_SECRET))
    model.put("beta", identity, data={**identity.data, "cacerts": make_tls_data()["tls.crt"]})
    model.put("beta", authority, data={**authority.data, **changes})
    return model


FOREIGN_ROOT = make_tls_data(key=OTHER_KEY)
LOST_ROOT = f"the key in Secret {CA_SECRET} is"


def test_a_ca_that_has_created_a_new_key_has_lost_the_old_one():
    (loss,) = change_authority(**FOREIGN_ROOT).plan().last.losses
    assert summarize([loss]) == [
        Loss("replace-key", "beta", LOST_ROOT, CA_SECRET, {CA_SECRET}, MEMBER, "authority-replaced")
    ]
    assert loss.remedy.text == f"kubectl --context south -n beta-net delete secret {CA_SECRET}"


def test_a_new_ledger_replaces_the_certificates_from_a_former_ca_key():
    losses = list_losses(change_authority(**FOREIGN_ROOT), allowed=(GENESIS,))
    assert losses == [new_keys("beta", GENESIS, MEMBER, LOST_ROOT)]


def test_a_renewed_root_with_the_same_key_is_no_loss():
    assert list_losses(change_authority(**make_tls_data(end=END + timedelta(days=1)))) == []


def test_a_ca_whose_new_key_was_accepted_is_not_reported_again_and_reissues_nothing():
    model = change_authority(**{"tls.crt": FOREIGN_ROOT["tls.crt"]})  # the recorded fingerprint has its key
    assert list_losses(model) == []
    model.delete("beta", "peer0-tls")
    assert list_losses(model) == [one_key("beta", "peer0-tls", GENESIS, Fact.DISPENSABLE)]


def test_a_founder_without_any_trace_of_the_genesis_has_lost_it():
    model = lose("sole", "alpha", "besu-genesis", "besu-peers")
    model.uninstall("alpha/genesis")
    assert list_losses(model) == [new_keys("alpha", GENESIS, Fact.IN_LEDGER, "the genesis is")]


def test_the_genesis_of_a_joined_chain_is_in_the_preset():
    model = deploy_layout("joined")
    model.uninstall("alpha/genesis")
    model.delete_objects("east", lambda ref: ref.kind == "ConfigMap" and ref.namespace != HOME)
    assert list_losses(model) == []


def genesis_file(name):
    return Loss("replace-key", "alpha", f"ConfigMap {name} is", name, {name}, Fact.IN_LEDGER, "genesis-file-lost")


def test_each_lost_file_of_the_genesis_needs_its_own_consent():
    model = lose("sole", "alpha", "besu-genesis", "besu-peers")
    assert list_losses(model) == [genesis_file("besu-genesis"), genesis_file("besu-peers")]
    assert list_losses(model, allowed=(GENESIS,)) == [
        new_keys("alpha", GENESIS, Fact.IN_LEDGER, "ConfigMap besu-genesis is")
    ]


@pytest.mark.parametrize(
    "prepare",
    [
        pytest.param(
            lambda model: model.add_mounting_pod("alpha", {"configMap": {"name": "besu-genesis"}}), id="mounted"
        ),
        pytest.param(
            lambda model: model.create("beta", "ConfigMap", "besu-genesis", data={"genesis.json": "{}"}), id="copy"
        ),
        pytest.param(lambda model: model.add_job("alpha/genesis"), id="job-running"),
    ],
)
def test_a_genesis_file_that_can_come_back_is_not_lost(prepare):
    model = lose("sole", "alpha", "besu-genesis")
    prepare(model)
    assert list_losses(model) == []


def test_the_file_of_a_channel_is_not_lost_while_its_release_has_yet_to_succeed():
    model = lose("fabric", "alpha", "side-genesis")
    assert list_losses(model) == [genesis_file("side-genesis")]
    model.fail_release("alpha/genesis")
    assert list_losses(model) == []


def test_an_unfinished_deployment_may_not_have_created_a_genesis_file():
    model = deploy_layout("sole")
    model.begin(make_network("sole", beta=besu(0, 2)))
    model.delete("alpha", "besu-genesis")
    assert list_losses(model) == []


@pytest.mark.parametrize(("restored", "is_lost"), [(["alpha", "beta", "gamma"], True), (["beta"], False), ([], False)])
def test_a_node_that_only_restored_records_omit_may_have_had_keys(restored, is_lost):
    model = deploy_layout("sole")
    for organization in restored:
        model.restore_records(organization)
    assert list_losses(model, make_network("sole", beta=besu(0, 2))) == [member_key("beta", "member-beta-2")] * is_lost


@pytest.mark.parametrize("is_installed", [True, False])
def test_an_unfinished_deployment_has_only_lost_the_keys_that_existed(is_installed):
    model = deploy_layout("sole")
    grown = make_network("sole", beta=besu(0, 2))
    model.begin(grown)
    model.delete("beta", name_keys("member-beta-1"))
    if not is_installed:
        model.fail_release("beta/member-beta-1")
    assert list_losses(model, grown) == [member_key("beta", "member-beta-1")]


def test_recorded_keys_prove_that_their_passwords_existed():
    model = deploy_layout("corda")
    model.begin(make_network("corda", beta={"nodes": 2}))
    model.uninstall("beta/node-beta-1")
    model.delete("beta", "corda-passwords")
    assert [loss.subject for loss in list_losses(model)] == ["Secret corda-passwords is"]


@pytest.mark.parametrize("is_upgraded", [True, False])
def test_a_new_users_key_is_only_lost_once_the_revision_that_creates_it_is_installed(is_upgraded):
    changes = {"beta": {**fabric(0, 1), "users": [{"name": "clerk"}]}}
    edited = make_network("solo", **changes)
    model = deploy_layout("solo")
    model.begin(edited)
    if is_upgraded:
        upgraded = deploy_layout("solo", **changes).objects["south"]
        model.objects["south"] |= {ref: obj for ref, obj in upgraded.items() if "values" in obj}
    expected = [reissue("beta", "clerk-msp"), reissue("beta", "clerk-tls")]
    assert sorted(list_losses(model, edited)) == (expected if is_upgraded else [])


@pytest.mark.parametrize(
    ("stewards", "lost", "dropped", "offers"),
    [
        pytest.param((3, 1, 0), ["beta"], None, {"beta": "no other node"}, id="one-of-four"),
        pytest.param((4, 1, 1), ["beta"], None, {"beta": "1 other node"}, id="one-of-six"),
        pytest.param((8, 1, 0), ["beta"], None, {"beta": "2 other nodes"}, id="one-of-nine"),
        pytest.param((4, 1, 1), ["beta", "gamma"], None, {}, id="two-of-six"),
        pytest.param(
            (5, 1, 1), ["beta", "gamma"], None, {"beta": "no other node", "gamma": "no other node"}, id="of-7"
        ),
        pytest.param((4, 1, 1), ["beta"], "gamma", {}, id="a-dropped-node-counts-as-failed"),
        pytest.param((1, 3, 0), ["alpha"], None, {}, id="founder"),
        pytest.param((4, 1, 0), ["gamma"], None, {}, id="no-stewards"),
    ],
)
def test_a_lost_steward_can_rejoin_while_the_pool_tolerates_its_failure(stewards, lost, dropped, offers):
    nodes = {name: {"stewards": count} if count else None for name, count in zip(CLUSTERS, stewards, strict=False)}
    nodes["alpha"]["trustee"] = True
    wanted = make_network("indy", **(nodes | ({dropped: None} if dropped else {})))
    losses = [Effect(action="create-keys", organization=name) for name in lost]
    marked = lost_keys.mark_listed(losses, RecordedState.of(make_network("indy", **nodes)), wanted)
    assert {loss.organization: (loss.facts, loss.words) for loss in marked if loss not in losses} == {
        name: (Fact.LISTED, {"nodes": f"{name}-steward-1", "spare": spare}) for name, spare in offers.items()
    }


def test_rejoining_is_only_offered_for_keys_that_are_all_gone_and_keeps_the_other_facts():
    founding = make_network("indy")
    grown = make_network("indy", gamma={"stewards": 1})
    state = replace(RecordedState.of(founding), applied=grown)
    single = Effect(action="replace-key", organization="beta")
    total = Effect(action="create-keys", organization="gamma", facts=Fact.IN_LEDGER)
    in_vault = replace(total, facts=Fact.IN_VAULT)
    marked = lost_keys.mark_listed([single, total, in_vault], state, grown)
    assert [loss.facts for loss in marked] == [Fact.NONE, Fact.IN_LEDGER | Fact.LISTED, Fact.IN_VAULT]


def test_an_operator_in_a_shared_cluster_does_not_rely_on_the_other_ones_finished_deployment():
    model = deploy_layout("sole")
    grown = make_network("sole", beta=besu(0, 2))
    proposal = model.plan(grown)

    def list_with_neighbour(**fields):
        shared = replace(proposal, network=change_organization(proposal.network, "gamma", **fields))
        return summarize(lost_keys.find_losses(shared, proposal.former_state, proposal.plan.steps))

    assert list_with_neighbour(cluster="south", managed=False) == []
    assert list_with_neighbour(cluster="south") == [member_key("beta", "member-beta-2")]
    assert list_with_neighbour(managed=False) == [member_key("beta", "member-beta-2")]


def test_a_public_key_that_nothing_derives_is_lost_on_indy():
    secret = "beta-steward-1-node-public-bls-keys"
    model = lose("indy", "beta", secret, "beta-steward-1-node-private-bls-keys", "beta-steward-1-identity-private")
    assert list_losses(model) == [one_key("beta", secret, GENESIS, Fact.LISTED)]
