"""Which existing objects count as the user's, whether they can work, and that a removal keeps them."""

from dataclasses import replace

import pytest
from cryptography import x509

from bevel_tui.operations.deploy.install.keys_step import make_keys
from bevel_tui.plan.decide.keys import prepared_objects
from bevel_tui.plan.decide.obsolete_releases import PREFIX, RemovalSteps
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.data_origins import RESTORED_FOR
from bevel_tui.platforms.common.step_ids import namespace_id
from bevel_tui.records.labels import PREPARED, network_labels
from bevel_tui.records.steps import ObjectRef
from tests.plan.decide.keys.sample_certificates import OTHER_KEY, encode, make_tls_data
from tests.plan.decide.recovery.damaged_networks import (
    CLAIM,
    DamageModel,
    besu,
    change_organization,
    deploy_layout,
    make_network,
)

CA_SECRET = "fabric-ca-server-certs"
MEMBER_SECRET = "besu-node-member-beta-1-keys"
QUORUM_SECRET = "quorum-node-member-beta-0-beta-quo-keys"
CA_HOST = "ca.beta-net.south.trade.test"
BESU_KEYS = {name: encode(text) for name, text in make_keys("besu-node", None).items()}
QUORUM_KEYS = {name: encode(text) for name, text in make_keys("quorum-node", None).items()}
OURS = {"labels": network_labels("trade")}
ANNOTATED = {"annotations": {PREPARED: "true"}}


def prepare(layout, name, data=None, *, organization="beta", kind="Secret", metadata=(), model=None):
    """Return clusters in which the user has created an organization's namespace and one object in it."""
    model = model or DamageModel(make_network(layout))
    model.create(organization, "Namespace", model.find_namespace(organization))
    model.create(organization, kind, name, metadata=metadata, data=data or {"value": encode("text")})
    return model


def list_prepared(proposal):
    return [each.product.ref.name for each in prepared_objects.find_prepared(proposal)]


def list_new_effects(proposal):
    return prepared_objects.review_prepared(proposal).effects[len(proposal.effects) :]


@pytest.mark.parametrize(
    ("layout", "name", "data", "fault"),
    [
        pytest.param("solo", CA_SECRET, make_tls_data(CA_HOST), None, id="root"),
        pytest.param(
            "solo", CA_SECRET, make_tls_data(), f"the certificate is not valid for {CA_HOST}", id="other-host"
        ),
        pytest.param(
            "solo",
            CA_SECRET,
            make_tls_data(CA_HOST, without=x509.BasicConstraints),
            "the certificate is not a CA certificate",
            id="not-a-root",
        ),
        pytest.param("solo", "fabric-passwords", None, None, id="fabric-passwords"),
        pytest.param(
            "solo",
            "peer0-tls",
            None,
            "it would not match the certificates that the organization's new CA issues",
            id="peer-certificate",
        ),
        pytest.param("sole", MEMBER_SECRET, BESU_KEYS, None, id="node-keys"),
        pytest.param("sole", MEMBER_SECRET, BESU_KEYS | {"enode": ""}, "it has no value for enode", id="incomplete"),
        pytest.param("quorum", QUORUM_SECRET, QUORUM_KEYS, None, id="quorum-keys"),
        pytest.param(
            "quorum", QUORUM_SECRET, QUORUM_KEYS | {"nodekey": ""}, "it has no value for nodekey", id="no-key"
        ),
        pytest.param("corda", "node-beta-1-tls-certs", make_tls_data(issuer="parent"), None, id="tls"),
        pytest.param(
            "corda",
            "node-beta-1-tls-certs",
            make_tls_data() | {"tls.key": make_tls_data(key=OTHER_KEY)["tls.key"]},
            "the key does not match the certificate",
            id="tls-with-another-key",
        ),
        pytest.param("indy", "beta-steward-1-identity-public", None, None, id="public-key"),
        pytest.param(
            "indy", "beta-steward-1-identity-private", None, "bevel-tui cannot check keys of this kind", id="seed"
        ),
    ],
)
def test_a_prepared_secret_is_announced_or_refused_with_its_fault(layout, name, data, fault):
    model = prepare(layout, name, data)
    namespace = model.find_namespace("beta")
    title = f"Secret {namespace}/{name} in cluster south"
    (effect,) = list_new_effects(model.plan())
    assert (effect.code, effect.subject, effect.objects) == (
        "object-prepared",
        "beta",
        (f"south/{namespace}/Secret/{name}",),
    )
    if fault:
        assert (effect.kind, effect.action, effect.reason) == ("never", "use-prepared", f"{title}: {fault}")
        assert effect.remedy.text == f"kubectl --context south -n {namespace} delete secret {name}"
    else:
        assert (effect.kind, effect.reason) == ("warning", f"beta uses the existing {title} instead of a generated one")


def test_node_keys_that_do_not_belong_together_are_refused():
    model = prepare("sole", MEMBER_SECRET, BESU_KEYS | {"nodekey": QUORUM_KEYS["nodekey"]})
    assert [effect.kind for effect in list_new_effects(model.plan())] == ["never"]


def test_a_prepared_genesis_is_refused():
    model = prepare("sole", "besu-peers", organization="alpha", kind="ConfigMap")
    (effect,) = list_new_effects(model.plan(name="read"))
    assert effect.reason == (
        "ConfigMap alpha-bes/besu-peers in cluster east: it would not match the new genesis, which is generated from the preset"
    )


@pytest.mark.parametrize(
    ("metadata", "is_prepared"),
    [
        pytest.param({}, True, id="unlabelled"),
        pytest.param(OURS, False, id="generated"),
        pytest.param(OURS | ANNOTATED, True, id="annotated"),
        pytest.param({"labels": {RESTORED_FOR: "trade"}}, False, id="restored"),
        pytest.param(
            {"annotations": {fingerprints.ANNOTATION: fingerprints.format_mark("trade", {})}}, False, id="marked"
        ),
    ],
)
def test_an_objects_labels_and_marks_show_whether_it_was_prepared(metadata, is_prepared):
    model = prepare("sole", MEMBER_SECRET, metadata=metadata)
    assert list_prepared(model.plan()) == [MEMBER_SECRET] * is_prepared


def test_one_restored_object_shows_that_its_organization_has_started():
    model = prepare("sole", MEMBER_SECRET, metadata={"labels": {RESTORED_FOR: "trade"}})
    model.create("beta", "Secret", "bevel-rpc-token")
    assert list_prepared(model.plan()) == []


def test_nothing_is_prepared_for_an_organization_with_a_volume_or_a_release():
    with_volume, with_release = prepare("sole", MEMBER_SECRET), prepare("sole", MEMBER_SECRET)
    with_volume.create("beta", CLAIM, "data-besu-node-member-beta-1-0")
    with_release.put("beta", deploy_layout("sole").find_object("beta", "sh.helm.release.v1.genesis.v1"))
    assert (list_prepared(with_volume.plan()), list_prepared(with_release.plan())) == ([], [])


def test_nothing_is_prepared_for_an_adopted_organization_or_a_given_plan():
    proposal = prepare("sole", MEMBER_SECRET).plan()
    assert (
        list_prepared(replace(proposal, network=change_organization(proposal.network, "beta", state="existing"))) == []
    )
    assert list_prepared(replace(proposal, command=replace(proposal.command, plan=proposal.plan))) == []


def test_nothing_is_prepared_for_an_organization_that_the_records_list_with_keys():
    model = deploy_layout("sole")
    model.delete_namespace("beta")
    assert list_prepared(prepare("sole", "bevel-rpc-token", model=model).plan()) == []


def test_a_new_organization_of_a_running_network_can_have_prepared_keys():
    model = deploy_layout("sole")
    grown = make_network("sole", delta=besu(0, 1))
    model.steps = model.plan(grown).plan.steps
    prepare("sole", "besu-node-member-delta-1-keys", organization="delta", model=model)
    assert list_prepared(model.plan(grown)) == ["besu-node-member-delta-1-keys"]


def test_after_an_attempt_only_objects_that_no_job_creates_are_prepared():
    model = DamageModel(make_network("solo"))
    model.begin(model.network)
    for name in ("fabric-passwords", CA_SECRET, "peer0-tls"):
        prepare("solo", name, model=model)
    assert list_prepared(model.plan()) == ["fabric-passwords", CA_SECRET]


def test_a_run_annotates_the_prepared_objects():
    proposal = prepared_objects.review_prepared(prepare("sole", MEMBER_SECRET, BESU_KEYS).plan())
    assert proposal.prepared == {("south", ObjectRef("v1", "Secret", MEMBER_SECRET, "beta-bes"))}


def supply_secrets():
    """Return a running network in which the user has supplied two of beta's Secrets, and added one that no step plans."""
    model = deploy_layout("sole")
    for name in (MEMBER_SECRET, "bevel-rpc-token"):
        model.put("beta", model.find_object("beta", name), metadata=ANNOTATED)
    model.create("beta", "Secret", "company-tls", data=make_tls_data())
    return model


def list_supplied(proposal, steps):
    return {(each.step.id, each.product.ref.name) for each in prepared_objects.find_supplied(proposal, steps)}


NAMESPACE_ID = namespace_id("south", "beta-bes")
TOKEN_ID = "south/beta-bes/secret/bevel-rpc-token"
PLANNED = {("south/beta-bes/member-beta-1", MEMBER_SECRET), (TOKEN_ID, "bevel-rpc-token")}


def test_a_removal_finds_the_users_objects_in_its_steps_and_namespaces():
    model = supply_secrets()
    proposal = model.plan()
    inside = {(NAMESPACE_ID, name) for name in (MEMBER_SECRET, "bevel-rpc-token", "company-tls")}
    assert list_supplied(proposal, model.steps) == PLANNED | inside
    assert list_supplied(proposal, [replace(step, managed=False) for step in model.steps]) == set()
    assert list_supplied(model.plan(operator=["alpha"]), model.steps) == set()
    annotated = prepared_objects.keep_prepared(proposal, prepared_objects.find_supplied(proposal, model.steps)).prepared
    assert {ref.name for _, ref in annotated} == {MEMBER_SECRET, "bevel-rpc-token"}


def test_a_namespace_that_the_user_has_created_is_never_deleted_and_so_not_searched():
    model = supply_secrets()
    model.create("beta", "Namespace", "beta-bes")
    assert list_supplied(model.plan(), model.steps) == PLANNED


def test_a_deployment_announces_the_users_objects_that_only_its_removals_have():
    model = supply_secrets()
    staying = frozenset({("south", model.find_object("beta", "company-tls").ref)})
    proposal = replace(model.plan(), removals=RemovalSteps(kept=staying), notices=())
    proposal, spared_ids = prepared_objects.spare_supplied(proposal, model.steps)
    assert spared_ids == {NAMESPACE_ID, TOKEN_ID}
    assert sorted(notice.text for notice in proposal.notices) == [
        f"Secret beta-bes/{name} in cluster south is kept with its namespace, because bevel-tui did not generate its content."
        for name in (MEMBER_SECRET, "bevel-rpc-token")
    ]


ROUTE_WARNING = (
    "clients cannot connect until you replace the certificate in Secret beta-bes/bevel-rpc-tls: "
    "the certificate is not valid for member-beta-2rpc.south.trade.test, member-beta-2ws.south.trade.test"
)


def add_routes(data=None, **options):
    """Propose a second member for beta, after the user has replaced the content of its certificate for JSON-RPC."""
    model = deploy_layout("sole")
    model.put("beta", model.find_object("beta", "bevel-rpc-tls"), data=data or make_tls_data("other.test"))
    return model, model.plan(make_network("sole", beta=besu(0, 2)), **options)


def test_only_new_routes_that_the_certificate_does_not_cover_get_a_warning():
    model, proposal = add_routes()
    assert [(effect.kind, effect.reason) for effect in list_new_effects(proposal)] == [("warning", ROUTE_WARNING)]
    assert list_new_effects(model.plan()) == ()
    assert list_new_effects(add_routes(make_tls_data("*.south.trade.test"))[1]) == ()
    assert list_new_effects(add_routes(operator=["alpha"])[1]) == ()


@pytest.mark.parametrize(
    ("is_generated", "rebuilt", "is_warned"),
    [(True, "bevel-rpc-tls", False), (True, "bevel-rpc-token", True), (False, "bevel-rpc-tls", True)],
    ids=["rebuilt", "another-is-rebuilt", "supplied"],
)
def test_a_generated_certificate_that_the_run_replaces_gets_no_warning(is_generated, rebuilt, is_warned):
    model = deploy_layout("sole") if is_generated else add_routes()[0]
    steps = [step for step in model.steps if step.id in (f"south/beta-bes/secret/{rebuilt}", "south/beta-bes/genesis")]
    removals = RemovalSteps(early=tuple(replace(step, id=PREFIX + step.id) for step in steps))
    proposal = replace(model.plan(make_network("sole", beta=besu(0, 2))), removals=removals)
    assert [effect.subject for effect in list_new_effects(proposal)] == ["beta"] * is_warned
