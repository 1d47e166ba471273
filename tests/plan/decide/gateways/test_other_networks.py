"""Other networks are planned from their records, so that this one leaves them their gateways and ports."""

from dataclasses import replace

from bevel_tui.plan.decide.gateways.other_networks import find_other_networks
from bevel_tui.plan.decide.neighbour_networks import Neighbour, OtherNetworks
from bevel_tui.plan.observed import stored_records
from bevel_tui.plan.observed.drift import add_helm_marks
from bevel_tui.plan.step_queries import select_releases
from tests.laws.cluster_model import plan_network
from tests.plan.decide.effects.plain_objects import make_object
from tests.plan.decide.effects.release_model import ONE_VALIDATOR, deploy, find_step, make_preset
from tests.plan.decide.gateways.neighbour_plans import GATEWAY_ID, make_stage


def find_others(model):
    return find_other_networks(model.observe_network(make_preset()), plan_network)


def test_a_network_is_not_its_own_neighbour_but_sees_all_storage_classes():
    model = deploy(make_preset())
    owned = add_helm_marks(make_object("StorageClass", "owned", None), "shop", "database")
    model.add(owned, make_object("StorageClass", "standard", None))
    classes = {("east", "owned"): ("shop", "database"), ("east", "standard"): None}
    assert find_others(model) == OtherNetworks(storage_classes=classes)


def test_a_neighbour_has_only_its_steps_and_ports_in_this_cluster():
    others = find_others(deploy(make_stage(ONE_VALIDATOR, {"validators": 0, "members": 2})))
    (neighbour,) = others.neighbours["east"]
    assert (neighbour.network, neighbour.preset.name, neighbour.recorded_ports) == ("stage", "stage", {15100})
    assert {step.cluster for step in neighbour.steps} == {"east"}
    assert others.stopped == {}


def test_owners_are_the_labelled_releases_in_the_namespaces_with_shared_ones():
    model = deploy(make_stage())
    model.install(replace(find_step(make_stage(), GATEWAY_ID), release="foreign"))
    owners = find_others(model).owners
    assert {name: owner for (_, namespace, name), owner in owners.items() if namespace == "ingress-controller"} == {
        "haproxy": "stage",
        "bevel-gateway-admission": "stage",
    }


def test_a_stopped_network_needs_no_gateway_but_keeps_its_ports():
    model = deploy(make_stage())
    model.stop(make_stage())
    others = find_others(model)
    assert (others.neighbours, others.owners, others.list_used_ports()) == ({}, {}, {"east": {15100}})


def test_a_network_without_a_founding_record_is_planned_from_its_preset():
    model = deploy(make_stage())
    model.delete_objects("east", lambda ref: ref == stored_records.founding_ref("stage"))
    others = find_others(model)
    (neighbour,) = others.neighbours["east"]
    assert (neighbour.readable, neighbour.recorded_ports, others.list_used_ports()) == (True, set(), {"east": {15100}})


def test_an_unreadable_network_is_still_a_neighbour():
    model = deploy(make_stage())
    inventory = model.objects_in("east")[stored_records.inventory_ref("stage")]
    model.add({**inventory, "data": {**inventory["data"], stored_records.NETWORK_KEY: "kind: Unknown"}})
    assert find_others(model) == OtherNetworks({"east": (Neighbour("stage", readable=False),)})


def list_charts(model):
    (neighbour,) = find_others(model).neighbours["east"]
    wanted = ("besu-node", "emissary-ingress", "haproxy-ingress")
    return sorted(step.chart for step in select_releases(neighbour.steps) if step.chart in wanted)


def test_a_network_needs_both_gateways_while_it_moves():
    model = deploy(make_stage(gateway="ambassador"))
    assert list_charts(model) == ["besu-node", "emissary-ingress"]
    model.store_first_record(model.propose(make_stage()))
    assert list_charts(model) == ["besu-node", "emissary-ingress", "haproxy-ingress"]
