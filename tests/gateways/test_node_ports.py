"""Node ports and the public address: the preset's rules, the plan, and changes to a running network."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.kubernetes_objects.readiness import balancer_addresses
from bevel_tui.network import rules
from bevel_tui.network.gateway_moves import list_gateway_effects
from bevel_tui.network.history import RecordedState
from bevel_tui.network.load import parse
from bevel_tui.network.save import dump, dump_record
from bevel_tui.network.wizard import questions
from bevel_tui.network.wizard.answers import Draft
from bevel_tui.plan import render
from bevel_tui.plan.build import build
from bevel_tui.plan.decide.gateways.node_ports import compare_shared_gateways, refuse_taken_node_ports
from bevel_tui.plan.decide.neighbour_networks import Neighbour, OtherNetworks
from bevel_tui.reachability.remedies import Remedies
from bevel_tui.records.errors import BevelError
from bevel_tui.records.gateways.gateway_service import convert_to_service
from bevel_tui.records.gateways.node_ports import choose_node_port, format_forwarding
from bevel_tui.records.survey import SurveyRow
from tests.gateways.networks import EAST
from tests.network import documents

ADDRESS = "203.0.113.7"
NAT = {"gateway_address": ADDRESS}
NODE_PORTS = {**NAT, "gateway_service": "NodePort"}
RANGES = {"exposure": {"source_ranges": ["198.51.100.0/24"]}}
INDY = {
    "platform": {"type": "indy"},
    "organizations": [{**organization, "cluster": "east"} for organization in documents.INDY["organizations"]],
}


def make_network(gateway, cluster=None, /, **more):
    """A network in one cluster: Fabric behind HAProxy, or Besu behind Emissary."""
    document = documents.FABRIC if gateway == "haproxy" else documents.BESU
    single = {"name": "n", "clusters": [EAST | (cluster or {})], "organizations": document["organizations"][:1]}
    return documents.network(document | single | more)


def plan_address(cluster, gateway="haproxy"):
    return build(make_network(gateway, cluster)).step("east/address")


def make_service(name, *node_ports, **spec):
    ports = [{"port": 1, "nodePort": number} for number in node_ports]
    return {"kind": "Service", "metadata": {"namespace": "web", "name": name}, "spec": {"ports": ports, **spec}}


def test_node_ports_never_change():
    cluster = make_network("haproxy", NODE_PORTS).clusters[0]
    node_ports = {port: choose_node_port(cluster, port) for port in (80, 443, 15010, 15011, 15013, 30303)}
    assert format_forwarding(node_ports) == (
        "80 -> 30080, 443 -> 30443, 15010-15011 -> 31010-31011, 15013 -> 31013, 30303 -> 30303"
    )


def test_only_stated_fields_are_stored():
    assert "gateway_" not in dump_record(make_network("haproxy"))
    network = make_network("haproxy", {**NODE_PORTS, "gateway_node_ports": {"443": 32443}})
    assert parse(dump(network)).clusters == network.clusters
    assert parse(dump(network).replace("'443'", "443")).clusters == network.clusters


@pytest.mark.parametrize("gateway", ["haproxy", "ambassador"])
def test_charts_get_the_node_ports_and_the_endpoints_stay(gateway):
    plan = build(make_network(gateway, NODE_PORTS))
    values = plan.step("east/gateway").values
    service = values.get("controller", values)["service"]
    ports = [port for key in ("ports", "httpPorts", "httpsPorts", "extraPorts") for port in service.get(key, ())]
    assert service["type"] == "NodePort"
    assert {port["port"]: port["nodePort"] for port in ports} == plan.step("east/address").node_ports != {}
    assert service["annotations"]["external-dns.alpha.kubernetes.io/target"] == ADDRESS
    assert plan.endpoints == build(make_network(gateway)).endpoints
    targets = "the Kubernetes nodes that run a gateway pod" if gateway == "haproxy" else "any Kubernetes node"
    assert f"forward to {targets}:" in render.text(plan)


@pytest.mark.parametrize(
    ("defaults", "argument"), [(2026, ("publish-address", ADDRESS)), (2024, ("update-status", "false"))]
)
def test_haproxy_does_not_publish_a_service_without_an_address(defaults, argument):
    controller = build(make_network("haproxy", NODE_PORTS, defaults=defaults)).step("east/gateway").values["controller"]
    assert controller["publishService"] == {"enabled": False}
    assert argument in controller["extraArgs"].items()


@pytest.mark.parametrize(
    ("cluster", "more", "code"),
    [
        ({"gateway_service": "NodePort"}, {}, "gateway-address-missing"),
        (NODE_PORTS, RANGES, "source-ranges-node-ports"),
        (
            {**NODE_PORTS, "gateway_annotations": {"service.beta.kubernetes.io/load-balancer-source-ranges": "::/0"}},
            {},
            "source-ranges-node-ports",
        ),
        ({**NAT, "existing_gateway": {"namespace": "edge", "service": "edge"}}, {}, "gateway-setting"),
        (NAT, {"gateway": {"type": "none"}}, "gateway-setting"),
        ({"gateway_address": "203.0.113.700"}, {}, "gateway-address-form"),
        ({"gateway_address": "router.example.net", "domain": "auto"}, {}, "gateway-address-form"),
        ({"gateway_address": "router.example.net", "domain": None}, INDY, "gateway-address-form"),
    ],
)
def test_preset_is_refused(cluster, more, code):
    problems = rules.problems(make_network("ambassador", cluster, **more))
    assert [problem.code for problem in problems if problem.severity == "error"] == [code]


@pytest.mark.parametrize(
    ("cluster", "service_type", "private_addresses", "addresses"),
    [
        (NODE_PORTS, "NodePort", [], (ADDRESS,)),
        (NODE_PORTS, "ClusterIP", [], ()),
        (NAT, "LoadBalancer", ["192.168.1.240"], (ADDRESS,)),
        (NAT, "LoadBalancer", [], ()),
        ({}, "LoadBalancer", ["192.168.1.240"], ("192.168.1.240",)),
    ],
)
def test_public_address_counts_once_there_is_a_target(cluster, service_type, private_addresses, addresses):
    status = {"loadBalancer": {"ingress": [{"ip": address} for address in private_addresses]}}
    service = {**make_service("gateway", type=service_type), "status": status}
    assert balancer_addresses(convert_to_service(plan_address(cluster), service)) == addresses


@pytest.mark.parametrize("rival", [make_service("shop", 30443), make_service("shop", healthCheckNodePort=30443)])
def test_taken_node_port_is_refused_with_a_free_one(rival):
    with pytest.raises(BevelError) as refusal:
        refuse_taken_node_ports(plan_address(NODE_PORTS), [rival, make_service("blog", 32000)])
    assert refusal.value.details == ("node port 30443 (for port 443) is used by Service web/shop",)
    assert refusal.value.remedy.endswith("gateway_node_ports: {443: 32001}")
    refuse_taken_node_ports(plan_address({**NODE_PORTS, "gateway_node_ports": {"443": 32001}}), [rival])


def test_two_ports_cannot_share_a_node_port():
    with pytest.raises(BevelError) as refusal:
        refuse_taken_node_ports(plan_address({**NODE_PORTS, "gateway_node_ports": {"80": 31010}}, "ambassador"), [])
    assert refusal.value.details == ("node port 31010 (for port 15010) is used by port 80 of the same gateway",)


def compare(own, other, owner):
    neighbours = {"east": (Neighbour("other", build(other).steps),)}
    shared = OtherNetworks(neighbours, {("east", "ingress-controller", "haproxy"): owner})
    return [notice.code for notice in compare_shared_gateways(build(own).steps, shared, "n")]


def test_network_that_installed_a_shared_gateway_decides():
    balancer, node_ports = make_network("haproxy"), make_network("haproxy", NODE_PORTS)
    assert compare(node_ports, node_ports, "other") == []
    assert compare(node_ports, balancer, "n") == ["gateway-settings-differ"]
    with pytest.raises(BevelError, match="is managed by network other"):
        compare(node_ports, balancer, "other")
    with pytest.raises(BevelError, match="ledger of network other contains the address"):
        compare(node_ports, make_network("haproxy", {"domain": "192-0-2-1.sslip.io"}), "n")


def test_shared_node_ports_refuse_source_ranges():
    node_ports, restricted = make_network("haproxy", NODE_PORTS), make_network("haproxy", **RANGES)
    for own, other, owner in ((node_ports, restricted, "n"), (restricted, node_ports, "other")):
        with pytest.raises(BevelError, match="has source ranges") as refusal:
            compare(own, other, owner)
        assert "your own firewall" in refusal.value.remedy


@pytest.mark.parametrize(
    ("former", "wanted", "more", "kinds"),
    [
        ({}, NAT, {}, ["warning"]),
        (NODE_PORTS, {}, {}, ["warning"]),
        ({"domain": "auto"}, {**NODE_PORTS, "domain": "auto"}, {}, ["warning"]),
        ({"domain": "192-0-2-1.sslip.io"}, {**NAT, "domain": "auto"}, {}, ["never"]),
        ({"domain": "203-0-113-7.sslip.io"}, {**NODE_PORTS, "domain": "auto"}, {}, ["warning"]),
        ({}, NODE_PORTS, INDY, ["never"]),
        (NAT, {"gateway_address": "203.0.113.8"}, INDY, ["never"]),
        (NAT, NODE_PORTS, INDY, []),
    ],
)
def test_address_changes_unless_the_ledger_contains_it(former, wanted, more, kinds):
    recorded_state = RecordedState.of(make_network("ambassador", former, **more))
    assert [
        effect.kind for effect in list_gateway_effects(recorded_state, make_network("ambassador", wanted, **more))
    ] == kinds


def test_indy_can_get_node_ports_before_its_genesis():
    recorded_state = replace(
        RecordedState.of(make_network("ambassador", **INDY)), is_complete=False, created=frozenset()
    )
    effects = list_gateway_effects(recorded_state, make_network("ambassador", NODE_PORTS, **INDY))
    assert [effect.kind for effect in effects] == ["warning"]


def test_remedies_name_the_field_for_a_gateway_behind_nat():
    def make_remedies(cluster, address):
        return Remedies("east.example.com", (address,), 300, "edge/gateway", None, plan_address(cluster))

    assert "clusters[].gateway_address" in make_remedies({}, "192.168.1.240").replace("a.east.example.com", [ADDRESS])
    assert make_remedies({}, "192.0.2.1").replace("a.east.example.com", [ADDRESS]).startswith("Replace the record")


@pytest.mark.parametrize(
    ("cluster", "facts", "asked"),
    [
        ({}, {"load_balancer": True}, []),
        ({}, {"load_balancer": False}, ["gateway_service"]),
        ({}, {"load_balancer": True, "has_private_addresses": True}, ["gateway_address"]),
        (NODE_PORTS, {}, ["gateway_service", "gateway_address"]),
    ],
)
def test_wizard_asks_only_where_needed(cluster, facts, asked):
    draft = Draft.of(make_network("haproxy", cluster))
    draft.record_survey_row(SurveyRow(context="east", server="https://east", **facts))
    fields = [field for group in questions.gateway(draft) for field in group.fields if not field.advanced]
    assert [field.path[-1] for field in fields if str(field.path[-1]).startswith("gateway_")] == asked


def test_wizard_names_the_cluster_in_its_question():
    draft = Draft.of(make_network("haproxy", NODE_PORTS))
    fields = [field for group in questions.gateway(draft) for field in group.fields]
    asked = [field.question for field in fields if field.path[-1] == "gateway_service"]
    assert asked == ["How do connections reach the gateway in east?"]
