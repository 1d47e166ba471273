"""When routes move to the token's port, each node keeps a route that works, and no old route reaches a restarted pod."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.gateways.route_switch import RouteSwitch, plan_route_switch
from tests.plan.decide.effects.plain_objects import make_object
from tests.plan.decide.effects.release_model import ReleaseModel, find_step, make_preset
from tests.plan.decide.gateways.neighbour_plans import GATEWAY_ID, NODE_ID

SERVICE = "besu-node-validator-1"
ROUTES_ID = "east/alpha-bes/validator-1-haproxy"
POLICY_ID = "east/alpha-bes/ledger-policies"
CHECK_ID = "east/check"


def make_ingress(port, service=SERVICE):
    backend = {"service": {"name": service, "port": {"number" if isinstance(port, int) else "name": port}}}
    return make_object("Ingress", f"to-{port}", spec={"defaultBackend": backend})


OLD_ROUTES = (make_ingress(8545), make_ingress(30303))


def get_step(step_id, **changes):
    return replace(find_step(make_preset(), step_id), **changes)


def switch(*others, installed=OLD_ROUTES, holder=None, node=None, model=None, action="upgrade"):
    """Plan the upgrade of a node, of the `others`, and of the release that has the `installed` routes."""
    model = model or ReleaseModel()
    node = node or get_step(NODE_ID)
    holder = holder or get_step(ROUTES_ID)
    if installed:
        model.install(holder, *installed)
    steps = list({step.id: step for step in (holder, node, *others)}.values())
    decisions = {
        step.id: replace(model.choose(step, "none"), action="upgrade") for step in steps if step.kind == "release"
    }
    decisions[holder.id] = replace(decisions[holder.id], action=action)
    return plan_route_switch(steps, decisions)


def expect_move(order=None, interim=()):
    return RouteSwitch(interim, {ROUTES_ID: (NODE_ID,), **(order or {})}, {NODE_ID: get_step(ROUTES_ID)})


def test_a_node_moves_its_own_routes_and_its_cluster_is_checked_afterwards():
    checks = (get_step(CHECK_ID), get_step(CHECK_ID, id="west/check", cluster="west"))
    assert switch(*checks) == expect_move({CHECK_ID: (ROUTES_ID,), "west/check": ()})


@pytest.mark.parametrize(
    "installed",
    [
        pytest.param([make_ingress(8549), make_ingress(30303)], id="already moved"),
        pytest.param([make_ingress(8545, "other")], id="another Service"),
        pytest.param([make_object("Ingress", "empty", spec={"rules": [{}]})], id="no backend"),
        pytest.param([make_object("AuthService", "login", spec={"service": f"{SERVICE}:8545"})], id="no route"),
        pytest.param([], id="not installed"),
    ],
)
def test_nothing_moves_without_a_route_to_an_old_port(installed):
    assert switch(get_step(CHECK_ID), get_step(POLICY_ID), installed=installed) == RouteSwitch()


@pytest.mark.parametrize(
    "case", ["unchanged", "no token", "another cluster", "not a release of routes", "dropped by the node"]
)
def test_only_changing_routes_of_a_node_with_a_token_move(case):
    node = get_step(NODE_ID)
    options = {
        "unchanged": {"action": "none"},
        "no token": {"node": replace(node, endpoints=tuple(replace(each, token=None) for each in node.endpoints))},
        "another cluster": {"node": replace(node, cluster="west")},
        "not a release of routes": {"holder": get_step("east/alpha-bes/genesis")},
        "dropped by the node": {"holder": node},
    }[case]
    assert switch(get_step(POLICY_ID), **options) == RouteSwitch()


def test_damaged_records_are_ignored():
    model = ReleaseModel()
    gateway, routes = get_step(GATEWAY_ID), get_step(ROUTES_ID)
    for step in (gateway, routes):
        model.install(step, *OLD_ROUTES)
        model.damage_record(step)
    assert switch(gateway, model=model, installed=()) == RouteSwitch()
    assert switch(gateway, model=model) == expect_move({NODE_ID: (GATEWAY_ID,)})


def make_policy(*rules, **changes):
    ingress = [{"ports": [{"port": port, "protocol": "TCP"} for port in ports]} if ports else {} for ports in rules]
    return get_step(POLICY_ID, values={"ingress": ingress}, **changes)


def test_a_policy_admits_both_ports_until_the_routes_have_moved():
    policy = make_policy([], [8549], [30303], [8545, 8549])
    interim = make_policy([], [8549, 8545], [30303], [8545, 8549])
    assert switch(policy) == expect_move({POLICY_ID: (ROUTES_ID,)}, (interim,))


def test_routes_in_the_nodes_own_chart_move_with_the_node():
    node = find_step(make_preset(gateway="ambassador"), NODE_ID)
    mapping = make_object("Mapping", "rpc", spec={"service": f"{SERVICE}.alpha-bes:8545"})
    assert switch(make_policy([8549]), installed=[mapping], holder=node, node=node) == RouteSwitch(
        (make_policy([8549, 8545]),), {POLICY_ID: (NODE_ID,)}
    )


def test_a_node_waits_for_the_shared_releases_that_need_no_interim_form():
    # a policy cannot keep a port that the old route only knows by name
    result = switch(get_step(GATEWAY_ID), make_policy([8549]), installed=[make_ingress("json-rpc")])
    assert result == expect_move({NODE_ID: (GATEWAY_ID, POLICY_ID)})


def test_the_gateway_keeps_its_old_ports_until_the_routes_have_moved():
    model = ReleaseModel()
    gateway = get_step(GATEWAY_ID, values={"ports": [{"port": 443}]})
    model.install(gateway, config={"ports": [{"port": 80}]})
    interim = replace(gateway, values={"ports": [{"port": 80}, {"port": 443}]})
    assert switch(gateway, model=model) == expect_move({GATEWAY_ID: (ROUTES_ID,)}, (interim,))


@pytest.mark.parametrize(
    "changes",
    [{"namespace": "other"}, {"cluster": "west"}, {"origin": "ledger"}],
    ids=["namespace", "cluster", "chart"],
)
def test_a_release_that_does_not_guard_the_node_is_not_held_back(changes):
    assert switch(make_policy([8549], **changes)) == expect_move()
