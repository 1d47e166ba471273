"""What the other networks in a cluster need, so that a command neither removes nor claims it."""

import pytest

from bevel_tui.gateways import admission_policy, external_dns
from bevel_tui.gateways.chart_versions import EXTERNAL_DNS_CHART
from bevel_tui.plan.decide.neighbour_networks import Neighbour, OtherNetworks, is_dns_controller, serves_domain
from tests.plan.decide.plain_steps import make_address, make_dns, make_namespace, make_release

GATEWAY = make_release("haproxy", "edge", origin="gateways")
POLICY = make_release(admission_policy.CHART.name, "edge", origin="own")
NODE = make_release("node")
CONTROLLER = make_release(
    EXTERNAL_DNS_CHART.name, external_dns.NAMESPACE, origin="gateways", values={"domainFilters": ["a.test", "b.test"]}
)
DNS_NAMESPACE = make_namespace(external_dns.NAMESPACE)
ELSEWHERE = make_release("other", "elsewhere")

NEEDS = {
    "same-gateway": (GATEWAY, [ELSEWHERE, GATEWAY], True),
    "other-release-in-its-namespace": (GATEWAY, [POLICY], False),
    "existing-gateway": (GATEWAY, [make_address("edge")], True),
    "existing-gateway-elsewhere": (GATEWAY, [make_address("elsewhere")], False),
    "only-its-namespace": (GATEWAY, [make_namespace("edge")], False),
    "ledger-release-of-the-same-name": (NODE, [NODE], False),
    "same-policy": (POLICY, [GATEWAY, POLICY], True),
    "gateway-without-the-policy": (POLICY, [GATEWAY, make_address("edge")], False),
    "policy-of-an-existing-gateway": (POLICY, [ELSEWHERE, make_address("edge")], True),
    "gateway-beside-another-release": (GATEWAY, [POLICY, make_address("edge")], True),
    "namespace-in-use": (make_namespace("edge"), [GATEWAY], True),
    "unused-namespace": (make_namespace("edge"), [ELSEWHERE, make_dns("a.test")], False),
    "same-domain": (make_dns("a.test"), [ELSEWHERE, make_dns("a.test")], True),
    "other-domain": (make_dns("a.test"), [make_dns("b.test")], False),
    "controller-of-its-domain": (CONTROLLER, [make_dns("east.b.test")], True),
    "controller-of-other-domains": (CONTROLLER, [make_dns("c.test")], False),
    "controller-and-manual-records": (CONTROLLER, [make_dns("a.test", "manual")], False),
    "namespace-of-the-controller": (DNS_NAMESPACE, [make_dns("c.test")], True),
    "release-beside-the-controller": (make_release("extra", external_dns.NAMESPACE), [make_dns("a.test")], False),
}


@pytest.mark.parametrize(("step", "steps", "is_needed"), NEEDS.values(), ids=NEEDS)
def test_a_step_is_used_by_the_neighbour_that_needs_its_objects(step, steps, is_needed):
    others = OtherNetworks({"east": (Neighbour("idle"), Neighbour("shop", tuple(steps)))})
    assert others.used_by(step) == ("shop" if is_needed else None)


def test_a_neighbour_with_an_unreadable_inventory_may_use_any_shared_release_in_its_cluster():
    others = OtherNetworks({"east": (Neighbour("shop", readable=False),)})
    steps = [GATEWAY, NODE, make_namespace("edge"), make_release("haproxy", "edge", "west", origin="gateways")]
    assert list(map(others.used_by, steps)) == ["shop", None, None, None]


@pytest.mark.parametrize(
    ("step", "label", "owner"), [(GATEWAY, "shop", "shop"), (GATEWAY, "gone", "trade"), (NODE, "shop", "trade")]
)
def test_a_shared_release_stays_with_its_owner_while_that_exists(step, label, owner):
    others = OtherNetworks({"east": (Neighbour("shop"),)}, {("east", step.namespace, step.release): label})
    assert others.owner(step, "trade") == owner


def test_the_users_of_a_release_are_those_that_install_it():
    shop = Neighbour("shop", (POLICY, GATEWAY))
    others = OtherNetworks({"east": (Neighbour("idle", (NODE,)), shop)})
    assert others.list_users(GATEWAY) == [(shop, GATEWAY)]


@pytest.mark.parametrize(
    ("namespace", "port", "is_used"), [("edge", 15010, True), ("edge", 15011, False), ("elsewhere", 15010, False)]
)
def test_a_port_is_only_used_on_the_neighbours_own_gateway(namespace, port, is_used):
    neighbour = Neighbour("shop", (GATEWAY, make_address("edge", 15010)))
    assert neighbour.has_port(make_address(namespace).service, port) == is_used


def test_ports_are_taken_by_plans_and_by_the_records_of_stopped_networks():
    running = Neighbour("shop", (GATEWAY, make_address("edge", 80, 443, 15010)), recorded_ports=frozenset({15011}))
    stopped = Neighbour("old", recorded_ports=frozenset({15020}))
    others = OtherNetworks({"east": (running,)}, stopped={"east": (stopped,), "west": (stopped,)})
    assert others.list_used_ports() == {"east": {15010, 15011, 15020}, "west": {15020}}


def test_a_storage_class_goes_with_the_release_that_owns_it():
    staying = {("east", "manual"): None, ("west", "fast"): ("alpha-net", "node")}
    others = OtherNetworks(storage_classes={**staying, ("east", "fast"): ("alpha-net", "node")})
    assert others.without({("east", "alpha-net", "node")}).storage_classes == staying


def test_a_controller_serves_whole_labels_of_its_zones():
    assert [serves_domain(CONTROLLER, domain) for domain in ("b.test", "x.a.test", "xa.test")] == [True, True, False]
    assert list(map(is_dns_controller, (CONTROLLER, GATEWAY, DNS_NAMESPACE))) == [True, False, False]
