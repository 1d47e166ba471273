"""Who still needs a gateway that is about to be removed. The gate keeps it for each user and ledger that these rules find."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.gateways.gateway_users import (
    describe_reinstallation,
    list_foreign_routes,
    list_gateway_removals,
)
from bevel_tui.plan.observed.drift import add_helm_marks
from bevel_tui.plan.observed.observed_state import UnknownKind
from bevel_tui.plan.removal_order import removal_order
from bevel_tui.records.effects import Effect, Fact
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import ClusterFact, Expected, ObjectRef
from tests.laws.cluster_model import plan_network
from tests.plan.decide.effects.plain_objects import make_object
from tests.plan.decide.effects.release_model import ONE_VALIDATOR, ReleaseModel, deploy, find_step, make_preset
from tests.plan.decide.gateways.neighbour_plans import (
    GATEWAY_ID,
    NODE_ID,
    change_step,
    list_steps,
    make_stage,
    with_external_dns,
)

ADDRESS_DOMAIN = {"domain": "203-0-113-10.sslip.io"}
DEFINITION = ObjectRef("apiextensions.k8s.io/v1", "CustomResourceDefinition", "filters.example.test")


def make_ingress(name, namespace="shop", *, ingress_class="haproxy", **metadata):
    rules = [{"host": "a.test"}]
    ingress = make_object("Ingress", name, namespace, spec={"ingressClassName": ingress_class, "rules": rules})
    ingress["metadata"] |= metadata
    return ingress


def remove(model, network=None, steps=None, *, removed=None, keeps_ledger=False, command="destroy"):
    network = network or make_preset()
    steps = steps or list_steps(network)
    proposal = model.make_proposal(network, command=command)
    return list_gateway_removals(proposal, steps, removed or removal_order(steps), keeps_ledger=keeps_ledger)


def test_each_cluster_has_its_own_removal_with_the_steps_in_the_gateways_namespace():
    model = ReleaseModel()
    model.add(make_ingress("web"), cluster="west")
    network = make_preset(ONE_VALIDATOR, {"validators": 0, "members": 1}, **with_external_dns())
    assert remove(model, network) == [
        Effect(
            action="remove-shared",
            subject=f"the gateway in cluster {name}",
            steps=(
                f"{name}/ingress-controller/bevel-gateway-admission",
                f"{name}/gateway",
                f"{name}/ingress-controller",
            ),
            users=users,
            words={"network": ""},
        )
        for name, users in [("east", ()), ("west", ("Ingress shop/web",))]
    ]


@pytest.mark.parametrize(
    "changes",
    [{"origin": "own"}, {"organization": "alpha"}, {"namespace": "external-dns"}, {"cluster": "west"}],
    ids=["not a gateway", "an organization's", "beside the gateway", "not connected"],
)
def test_other_releases_are_removed_without_a_search(changes):
    assert remove(ReleaseModel(), removed=[replace(find_step(make_preset(), GATEWAY_ID), **changes)]) == []


def test_an_organizations_release_in_the_gateways_namespace_is_not_kept_with_it():
    gateway, node = (find_step(make_preset(), step_id) for step_id in (GATEWAY_ID, NODE_ID))
    (effect,) = remove(ReleaseModel(), removed=[gateway, replace(node, namespace=gateway.namespace)])
    assert effect.steps == (GATEWAY_ID,)


def test_removing_only_the_definitions_deletes_their_objects():
    model = ReleaseModel()
    model.add(make_object("Mapping", "web", "shop"), make_ingress("web", ingress_class="ambassador"))
    network = make_preset(gateway="ambassador")
    (effect,) = remove(model, network, removed=[find_step(network, "east/crds")])
    assert (effect.steps, effect.users) == (("east/crds",), ("Mapping shop/web",))


def test_the_ingresses_of_a_gateway_count_beside_the_objects_of_its_definitions():
    model = ReleaseModel()
    model.add(make_object("Mapping", "web", "shop"), make_ingress("web", ingress_class="ambassador"))
    (effect,) = remove(model, make_preset(gateway="ambassador"))
    assert effect.users == ("Mapping shop/web", "Ingress shop/web")


@pytest.mark.parametrize(
    ("ingress", "is_user"),
    [
        pytest.param(make_ingress("web"), True, id="foreign"),
        pytest.param(make_ingress("web", "alpha-bes"), True, id="foreign in this network's namespace"),
        pytest.param(make_ingress("web", ingress_class="nginx"), False, id="another class"),
        pytest.param({**make_ingress("web"), "spec": {"ingressClassName": "haproxy"}}, False, id="routes nothing"),
        pytest.param(make_ingress("web", deletionTimestamp="2026-01-01T00:00:00Z"), False, id="being deleted"),
        pytest.param(make_ingress("validator-1-rpc", "alpha-bes"), False, id="planned"),
        pytest.param(
            add_helm_marks(make_ingress("old"), "alpha-bes", "validator-1"), False, id="from an earlier revision"
        ),
    ],
)
def test_only_a_foreign_route_through_the_gateway_is_a_user(ingress, is_user):
    model = ReleaseModel()
    model.add(ingress)
    (effect,) = remove(model, removed=[find_step(make_preset(), step_id) for step_id in (GATEWAY_ID, NODE_ID)])
    assert effect.users == (f"Ingress {ingress['metadata']['namespace']}/web",) * is_user


def test_routes_only_go_with_the_namespace_of_an_organization():
    model = ReleaseModel()
    model.add(make_ingress("web", "alpha-bes"), make_ingress("web", "ingress-controller"))
    (effect,) = remove(model)
    assert effect.users == ("Ingress ingress-controller/web",)


def test_a_kind_that_may_not_be_listed_is_assumed_to_be_in_use():
    model = ReleaseModel()
    model.forbid("Ingress")
    (effect,) = remove(model)
    assert effect.users == ("any Ingress objects (you are not allowed to list them)",)


class OneVersionModel(ReleaseModel):
    """A cluster that can only list its Filters in version v2, because the conversion webhook is gone."""

    def find_failure(self, context, question):
        is_converted = getattr(question, "kind", "") == "Filter" and question.api_version != "example.test/v2"
        return UnknownKind(Code.CLUSTER_UNREACHABLE, "It is not served.") if is_converted else None


@pytest.mark.parametrize(
    ("versions", "is_found"),
    [
        pytest.param(
            [{"name": "v1", "served": True}, {"name": "v2", "served": True, "storage": True}], True, id="stored"
        ),
        pytest.param([{"name": "v1", "storage": True}, {"name": "v2", "served": True}], True, id="only one is served"),
        pytest.param([{"name": "v1", "served": True}], False, id="unknown to the cluster"),
        pytest.param([{"name": "v2"}], False, id="not served"),
    ],
)
def test_an_unfamiliar_kind_is_read_from_its_definition(versions, is_found):
    model = OneVersionModel()
    spec = {"group": "example.test", "names": {"kind": "Filter"}, "versions": versions}
    model.add(make_object("Filter", "login", "shop"), make_ingress("web"))
    model.objects_in("east")[DEFINITION] = {"spec": spec}
    step = replace(find_step(make_preset(), GATEWAY_ID), expects=(Expected(DEFINITION),))
    assert (
        list_foreign_routes(model.observe_network(make_preset()), [step], [], ()) == ("Filter shop/login",) * is_found
    )


@pytest.mark.parametrize(("step_id", "users"), [("east/crds", ("Mapping shop/web",)), (GATEWAY_ID, ())])
def test_a_reinstallation_only_loses_the_objects_of_definitions(step_id, users):
    model = ReleaseModel()
    model.add(make_object("Mapping", "web", "shop"), make_ingress("web", ingress_class="ambassador"))
    network = make_preset(gateway="ambassador")
    step = find_step(network, step_id)
    assert describe_reinstallation(model.observe_network(network), step, list_steps(network)) == Effect(
        action="reinstall", subject=f"release {step.release}", steps=(step_id,), users=users
    )


# ---------------------------------------------------------------- ledgers that contain the address


def name_dependent_ledger(effects):
    (effect,) = effects
    assert effect.facts == (Fact.IN_LEDGER if effect.words["network"] else Fact.NONE)
    return effect.words["network"]


@pytest.mark.parametrize(
    ("cluster", "keeps_ledger", "name"),
    [(ADDRESS_DOMAIN, True, "trade"), (ADDRESS_DOMAIN, False, ""), ({}, True, "")],
    ids=["stopped", "purged", "ordinary domain"],
)
def test_a_ledger_that_stays_needs_the_address_in_its_hostnames(cluster, keeps_ledger, name):
    assert (
        name_dependent_ledger(remove(ReleaseModel(), make_preset(cluster=cluster), keeps_ledger=keeps_ledger)) == name
    )


@pytest.mark.parametrize(("cluster", "name"), [("east", "trade"), ("west", "")])
def test_a_ledger_needs_the_address_of_any_endpoint_in_that_cluster(cluster, name):
    first, *others = find_step(make_preset(), NODE_ID).endpoints
    endpoints = (replace(first, address=ClusterFact("gateway-address")), *others)
    steps = change_step(list_steps(make_preset()), NODE_ID, endpoints=endpoints, cluster=cluster)
    assert name_dependent_ledger(remove(ReleaseModel(), steps=steps, keeps_ledger=True)) == name


@pytest.mark.parametrize(
    ("settings", "name"),
    [({"cluster": ADDRESS_DOMAIN}, "stage"), ({}, ""), ({"cluster": ADDRESS_DOMAIN, "gateway": "ambassador"}, "")],
    ids=["address in the hostnames", "ordinary domain", "another gateway"],
)
def test_the_ledger_of_another_network_may_need_the_address(settings, name):
    assert name_dependent_ledger(remove(deploy(make_stage(**settings)))) == name


def test_other_networks_are_ignored_if_they_cannot_be_planned():
    def refuse(network, recorded_state):
        raise BevelError(Code.PRESET_INVALID, "Today's rules refuse it.")

    model = deploy(make_stage(cluster=ADDRESS_DOMAIN))
    for command in (Command("destroy", planner=refuse), Command("destroy", plan=plan_network(make_preset()))):
        assert name_dependent_ledger(remove(model, command=command)) == ""
