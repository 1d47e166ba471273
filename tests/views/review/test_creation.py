"""The confirmation of a first deployment says what it creates, and where."""

from bevel_tui import api
from bevel_tui.network.load import parse
from bevel_tui.network.save import dump_tree, to_tree
from bevel_tui.plan.forecast import forecast_new_network
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas
from bevel_tui.views.review.creation import draw_creation

ARN = "arn:aws:eks:eu-west-1:123456789012:cluster/east"


def confirm(preset, edit=lambda tree: None, warnings=()):
    tree = to_tree(api.load(preset))
    edit(tree)
    forecast = forecast_new_network(parse(dump_tree(tree), source=preset))
    lines = list(map(strip_styles, draw_creation(forecast, "Members only", warnings, Canvas(69), is_trial=False)))
    assert max(map(len, lines)) <= 69
    return " ".join(" ".join(lines).split())


def test_each_context_has_its_namespace_nodes_and_volumes():
    text = confirm("besu-haproxy", warnings=["Losing east stops the ledger."])
    assert "bevel-east supplychain-bes 4 validators, 1 member 250 GiB bevel-west carrier-bes 1 member 50 GiB" in text
    assert "! Losing east stops the ledger. Gateway HAProxy Ingress and one load balancer in each cluster" in text


def test_a_long_context_is_not_shortened():
    text = confirm("besu-haproxy", lambda tree: tree["clusters"][0].update(context=ARN))
    assert f"Context {ARN} 4 validators, 1 member in namespace supplychain-bes, volumes 250 GiB" in text


def test_nothing_is_promised_in_another_company_s_cluster():
    text = confirm("besu-haproxy", lambda tree: tree["organizations"][1].update(managed=False))
    assert "bevel-west" not in text and "carrier-bes" not in text
    assert "Gateway HAProxy Ingress and one load balancer in bevel-east" in text
    assert "in the firewall for east, from every cluster and your clients" in text
    assert "Access Members only Members The deployment waits for carrier" in text


def test_a_network_without_a_gateway_promises_no_gateway_or_records():
    text = confirm("besu-one-cluster")
    assert "Gateway" not in text and "DNS" not in text
