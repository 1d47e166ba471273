"""A gateway's node ports must be free and forwarded, and the networks that share it must agree on how it is reached."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.gateways.node_ports import (
    check_gateway_node_ports,
    compare_shared_gateways,
    refuse_taken_node_ports,
)
from bevel_tui.plan.observed.observed_state import NoAnswer
from bevel_tui.records.errors import Code
from bevel_tui.records.steps import ClusterFact
from tests.plan.decide.effects.plain_objects import make_object
from tests.plan.decide.effects.release_model import ReleaseModel, find_step, make_preset
from tests.plan.decide.gateways.neighbour_plans import (
    GATEWAY_ID,
    STAGE_NODE_ID,
    change_step,
    find_refusal,
    list_steps,
    make_neighbour,
    make_stage,
    share,
    with_ranges,
)

ADDRESS = {"gateway_address": "192.0.2.1"}
NODE_PORTS = {"gateway_service": "NodePort", **ADDRESS}
OTHER_NODE_PORT = {**NODE_PORTS, "gateway_node_ports": {"443": 32443}}
NOTHING_CHANGED = "Nothing was changed."


def make_service(node_ports, name="haproxy-ingress", kind="NodePort", **spec):
    ports = [{"port": port, "nodePort": number} for port, number in node_ports.items()]
    return make_object("Service", name, "ingress-controller", spec={"type": kind, "ports": ports, **spec})


def check(*services):
    model = ReleaseModel()
    model.add(*services)
    return check_gateway_node_ports(model.make_proposal(make_preset(cluster=NODE_PORTS))).effects


@pytest.mark.parametrize(
    ("services", "ports"),
    [
        pytest.param([], "443 -> 30443, 15010 -> 31010", id="new gateway"),
        pytest.param([make_service({80: 30080}, "other"), make_service({443: 30443})], "15010 -> 31010", id="new port"),
        pytest.param(
            [make_service({443: 30443}, kind="LoadBalancer")], "443 -> 30443, 15010 -> 31010", id="had a balancer"
        ),
        pytest.param([make_service({443: 30443, 15010: 31010})], None, id="unchanged"),
    ],
)
def test_only_new_node_ports_have_to_be_forwarded(services, ports):
    sentence = f"Forward TCP {ports} from 192.0.2.1 to the Kubernetes nodes that run a gateway pod in cluster east"
    effects = [(effect.code, effect.kind, effect.subject, effect.reason) for effect in check(*services)]
    assert effects == [("forward-ports", "warning", "east", sentence)] * bool(ports)


def test_a_taken_node_port_refuses_the_deployment():
    assert find_refusal(check, make_service({80: 30443}, "other")).code is Code.GATEWAY_SHARED


@pytest.mark.parametrize("changes", [{"managed": False}, {"cluster": "west"}, {"node_ports": {}}], ids=str)
def test_other_gateways_are_not_even_read(changes):
    model = ReleaseModel()
    model.failures["east", "Service"] = NoAnswer(Code.CLUSTER_UNREACHABLE, "It does not respond.")
    step = replace(find_step(make_preset(cluster=NODE_PORTS), "east/address"), **changes)
    assert check_gateway_node_ports(model.make_proposal(make_preset(), [step])).effects == []


OTHER = "Service ingress-controller/other"


@pytest.mark.parametrize(
    ("service", "user"),
    [
        pytest.param(make_service({80: 30443}, "other"), OTHER, id="another Service"),
        pytest.param(make_service({}, "other", "LoadBalancer", healthCheckNodePort=30443), OTHER, id="a health check"),
        pytest.param(
            make_service({80: 30443}), "port 80 of Service ingress-controller/haproxy-ingress", id="another port"
        ),
        pytest.param(make_service({443: 30443}), None, id="the same port"),
        pytest.param(make_service({80: 30443}, kind="LoadBalancer"), None, id="the balancer that it replaces"),
    ],
)
def test_a_node_port_has_one_user(service, user):
    error = find_refusal(refuse_taken_node_ports, find_step(make_preset(cluster=NODE_PORTS), "east/address"), [service])
    assert (error and error.details) == (user and (f"node port 30443 (for port 443) is used by {user}",))


def test_the_refusal_suggests_node_ports_that_are_free():
    step = replace(find_step(make_preset(cluster=NODE_PORTS), "east/address"), node_ports={443: 30443, 2443: 30443})
    error = find_refusal(refuse_taken_node_ports, step, [make_service({80: 32000}, "other")])
    assert error.details == ("node port 30443 (for port 2443) is used by port 443 of the same gateway",)
    assert error.remedy.endswith("gateway_node_ports: {2443: 32001}")


# ---------------------------------------------------------------- shared gateways


def compare(own, *others, owner="stage"):
    steps = own if isinstance(own, tuple) else list_steps(own)
    return [notice.text for notice in compare_shared_gateways(steps, share(*others, owner=owner), "trade")]


@pytest.mark.parametrize(
    ("own", "other", "settings"),
    [
        pytest.param(ADDRESS, {}, "LoadBalancer, no gateway_address", id="no address"),
        pytest.param(NODE_PORTS, ADDRESS, "LoadBalancer, gateway_address: 192.0.2.1", id="load balancer"),
        pytest.param(
            NODE_PORTS,
            OTHER_NODE_PORT,
            "NodePort, gateway_address: 192.0.2.1 (node ports 443 -> 32443, 15100 -> 31100)",
            id="one other node port",
        ),
    ],
)
def test_a_guest_must_use_the_owners_settings(own, other, settings):
    error = find_refusal(compare, make_preset(cluster=own), make_stage(cluster=other))
    assert (
        error.message
        == f"The gateway in cluster east is managed by network stage, whose settings differ. {NOTHING_CHANGED}"
    )
    assert error.remedy == (
        f"Use the same settings for cluster east: gateway_service: {settings}. To change them, deploy network stage first."
    )


@pytest.mark.parametrize(
    "case",
    [
        "same settings",
        "another gateway",
        "no gateway",
        "guest only uses it",
        "owner only uses it",
        "no gateway release",
    ],
)
def test_settings_only_matter_if_both_networks_install_the_gateway(case):
    steps = list_steps(make_preset(cluster=NODE_PORTS))
    own, other = {
        "same settings": (steps, make_stage(cluster=NODE_PORTS)),
        "another gateway": (steps, make_stage(gateway="ambassador")),
        "no gateway": (steps, make_stage(gateway="none")),
        "guest only uses it": (change_step(steps, "east/address", needs=()), make_stage()),
        "owner only uses it": (steps, make_neighbour(make_stage(), "east/address", needs=())),
        "no gateway release": (change_step(steps, GATEWAY_ID, origin="own"), make_stage()),
    }[case]
    assert compare(own, other) == compare(own, other, owner="trade") == []


def test_a_guest_does_not_answer_for_the_settings_of_another_guest():
    assert compare(make_preset(), make_stage(), make_stage(name="test", cluster=ADDRESS)) == []


OWNER_WARNING = (
    "Network stage shares the gateway in cluster east, and may be unreachable until you deploy it with the same settings: "
    "gateway_service: LoadBalancer, gateway_address: 192.0.2.1."
)


def test_the_owner_may_change_the_settings_first():
    stage = make_stage(**with_ranges("10.0.0.0/8"))
    assert compare(make_preset(cluster=ADDRESS), stage, owner="trade") == [OWNER_WARNING]


@pytest.mark.parametrize(("owner", "guest"), [("stage", "trade"), ("trade", "stage")])
def test_the_owners_node_ports_cannot_enforce_a_guests_source_ranges(owner, guest):
    settings = {owner: {"cluster": NODE_PORTS}, guest: with_ranges("10.0.0.0/8")}
    error = find_refusal(compare, make_preset(**settings["trade"]), make_stage(**settings["stage"]), owner=owner)
    assert error.message == (
        f"Network {guest} has source ranges, which Kubernetes does not enforce on the node ports of the shared gateway in "
        f"cluster east. {NOTHING_CHANGED}"
    )


@pytest.mark.parametrize(
    ("dns", "endpoint", "is_refused"),
    [
        pytest.param({"mode": "skip", "domain": "192-0-2-9.sslip.io"}, {}, True, id="in the domain"),
        pytest.param({"mode": "skip", "domain": "192-0-2-1.sslip.io"}, {}, False, id="the same address"),
        pytest.param({"mode": "skip", "domain": "192-0-2-1.sslip.io"}, {"host": "192.0.2.9"}, True, id="one of two"),
        pytest.param({"mode": "skip"}, {}, False, id="an ordinary domain"),
        pytest.param({"domain": "192-0-2-9.own.test"}, {}, False, id="records can be changed"),
        pytest.param({}, {"host": "192.0.2.9"}, True, id="in an endpoint"),
        pytest.param({}, {"address": ClusterFact("gateway-address")}, True, id="read from the gateway"),
        pytest.param({}, {"host": "192.0.2.9", "exposed": False}, False, id="not exposed"),
    ],
)
def test_the_owner_may_not_change_an_address_that_a_guests_ledger_contains(dns, endpoint, is_refused):
    endpoints = tuple(replace(each, **endpoint) for each in find_step(make_stage(), STAGE_NODE_ID).endpoints)
    neighbour = make_neighbour(make_stage(), STAGE_NODE_ID, endpoints=endpoints)
    neighbour = replace(neighbour, steps=change_step(neighbour.steps, "east/dns", **dns))
    error = find_refusal(compare, make_preset(cluster=ADDRESS), neighbour, owner="trade")
    message = (
        f"The ledger of network stage contains the address of the shared gateway in cluster east. {NOTHING_CHANGED}"
    )
    assert (error and error.message) == (message if is_refused else None)
