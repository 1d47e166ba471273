"""A domain that contains the gateway's address is permanent, so it is chosen once, and only from an address that works."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.gateways.auto_domains import (
    check_missing_addresses,
    choose_address,
    decide_domains,
    require_domains,
    select_gateway_steps,
)
from bevel_tui.plan.decide.proposal import Additions
from bevel_tui.records.errors import Code
from tests.laws.cluster_model import plan_network
from tests.plan.decide.effects.plain_objects import make_object
from tests.plan.decide.effects.release_model import (
    ONE_VALIDATOR,
    ReleaseModel,
    find_step,
    make_preset,
    read_last_deployment,
)
from tests.plan.decide.gateways.neighbour_plans import change_step, find_refusal, list_steps

AUTO = {"domain": "auto"}
UNDECIDED = ["ip-of-cluster-1.sslip.io", "ip-of-cluster-2.sslip.io"]


def make_pair(cluster):
    return make_preset(ONE_VALIDATOR, {"validators": 0, "members": 1}, cluster=cluster)


def decide(network, *, connected=("east", "west"), recorded=None, **addresses):
    """Return the domains, given the addresses of each cluster's gateway."""
    model = ReleaseModel()
    for cluster, entries in addresses.items():
        status = {"loadBalancer": {"ingress": [{"ip": address} for address in entries]}}
        model.add(make_object("Service", "haproxy-ingress", "ingress-controller", status=status), cluster=cluster)
    running = model.observe_network(network)
    running = replace(running, clusters={name: one for name, one in running.clusters.items() if name in connected})
    return [cluster.domain for cluster in decide_domains(network, plan_network(network), running, recorded).clusters]


@pytest.mark.parametrize(
    "west",
    [{}, {"west": []}, {"west": ["192.0.2.2"], "connected": ["east"]}],
    ids=["no gateway", "no address", "not connected"],
)
def test_a_domain_is_decided_once_its_gateway_has_an_address(west):
    assert decide(make_pair(AUTO), east=["192.0.2.1"], **west) == ["192-0-2-1.sslip.io", UNDECIDED[1]]


def test_a_stated_domain_does_not_depend_on_the_address():
    assert decide(make_preset(), east=["127.0.0.1"]) == ["east.trade.test"]


@pytest.mark.parametrize("addresses", [["192.0.2.1"], []], ids=["another address", "no address"])
def test_a_recorded_domain_stays_when_the_address_changes(addresses):
    recorded = read_last_deployment(make_preset(cluster={"domain": "203-0-113-10.sslip.io"})).record
    assert decide(make_preset(cluster=AUTO), recorded=recorded, east=addresses) == ["203-0-113-10.sslip.io"]


def test_two_clusters_cannot_have_the_same_address():
    error = find_refusal(decide, make_pair(AUTO), east=["192.0.2.1"], west=["192.0.2.1"])
    assert (error.code, error.message) == (
        Code.GATEWAY_ADDRESS,
        "The gateways in clusters east and west have the same address, so 192-0-2-1.sslip.io would resolve to only one of them.",
    )


def test_an_ordinary_domain_is_left_to_the_presets_own_rules():
    network = make_pair({})
    clusters = tuple(cluster.model_copy(update={"domain": "trade.test"}) for cluster in network.clusters)
    same_domain = network.model_copy(update={"clusters": clusters})
    assert (
        decide_domains(same_domain, plan_network(network), ReleaseModel().observe_network(network), None) is same_domain
    )


@pytest.mark.parametrize(
    ("addresses", "options", "chosen"),
    [
        pytest.param(["10.0.0.1", "198.51.100.1"], {}, "198.51.100.1", id="public"),
        pytest.param(["lb.example.test", "2001:db8::1", "198.51.100.1"], {}, "198.51.100.1", id="IPv4"),
        pytest.param(["127.0.0.2"], {"simulated": True}, "127.0.0.2", id="simulated"),
    ],
)
def test_the_address_that_clients_can_reach_is_chosen(addresses, options, chosen):
    assert choose_address(find_step(make_preset(), "east/address"), addresses, **options) == chosen


@pytest.mark.parametrize(
    ("address", "beginning"),
    [
        ("169.254.0.1", "Cannot derive hostnames for cluster east: the gateway has only 169.254.0.1,"),
        (
            "127.0.0.2",
            "The gateway in cluster east has the address 127.0.0.2, which is reachable only from this machine.",
        ),
        ("lb.example.test", "The gateway in cluster east has only a hostname, lb.example.test."),
        ("2001:db8::1", "The gateway in cluster east has no IPv4 address, only 2001:db8::1."),
    ],
    ids=["link-local", "loopback", "hostname", "IPv6"],
)
def test_an_address_that_cannot_be_embedded_is_refused_with_its_reason(address, beginning):
    error = find_refusal(choose_address, find_step(make_preset(), "east/address"), [address])
    assert (error.code, error.message[: len(beginning)]) == (Code.GATEWAY_ADDRESS, beginning)


def test_a_command_that_needs_hostnames_is_refused_until_they_are_decided():
    assert find_refusal(require_domains, make_preset(), plan_network(make_preset())) is None
    error = find_refusal(require_domains, make_pair(AUTO), plan_network(make_pair(AUTO)))
    assert error.message == "Network trade has no hostnames yet: the gateway in cluster east, west has no address."


def test_only_the_gateways_of_the_undecided_clusters_are_installed_first():
    assert {step.id for step in select_gateway_steps(list_steps(make_pair(AUTO)), ("west",))} == {
        "west/ingress-controller",
        "west/ingress-controller/bevel-gateway-admission",
        "west/gateway",
        "west/address",
    }


def test_the_address_of_another_operators_gateway_cannot_be_awaited():
    def check(cluster, is_managed):
        steps = change_step(list_steps(make_pair(cluster)), "west/address", managed=is_managed)
        return check_missing_addresses(ReleaseModel().make_proposal(make_pair(cluster), steps))

    assert check(AUTO, is_managed=True) == check({}, is_managed=False) == Additions()
    assert check(AUTO, is_managed=False).rejection.message == (
        "Another operator installs the gateway in cluster west, so its address is unknown here."
    )
