"""A changed NetworkPolicy names exactly the peers that gain a port, so that the user can judge whether they should."""

import pytest

from bevel_tui.plan.decide.effects.access_rules import (
    AccessChange,
    compare_access,
    opens_only_listed_ports,
    opens_only_ports,
)
from bevel_tui.plan.decide.effects.audiences import name_audience

NAME = "kubernetes.io/metadata.name"
ANY_NAMESPACE = {"namespaceSelector": {}}
OFFICE = {"ipBlock": {"cidr": "192.0.2.0/24"}}


def make_condition(key, operator, *values):
    return {"key": key, "operator": operator, "values": list(values)}


def make_selector(*conditions, **labels):
    return {"matchExpressions": list(conditions), "matchLabels": labels}


def select_namespaces(*names):
    return {"namespaceSelector": {"matchExpressions": [make_condition(NAME, "In", *names)]}}


def select_pods(*conditions, **labels):
    return {"podSelector": make_selector(*conditions, **labels)}


BANK = select_namespaces("bank")
SHOP = select_namespaces("shop")


def allow(*peers, ports=(8545,)):
    return {"from": list(peers), "ports": [{"port": port} for port in ports]}


def make_policy(*rules, **spec):
    return {"spec": {"podSelector": {}, "policyTypes": ["Ingress"], "ingress": list(rules), **spec}}


def make_admission(audience, kind="warning"):
    sentence = f"{audience} can also connect to the network's pods in {{cluster}} ({{objects}})"
    return AccessChange("access-widens", kind, sentence)


def make_outlet(audience, kind="warning"):
    sentence = f"the network's pods in {{cluster}} can also connect to {audience} ({{objects}})"
    return AccessChange("access-widens", kind, sentence)


def make_warning(reason, past_reason):
    way = "through {objects} in {cluster}, because"
    sentence = f"any pod in the cluster may gain access {way} {reason}"
    return AccessChange(
        "access-widens", "warning", sentence, f"any pod in the cluster may have gained access {way} {past_reason}"
    )


def compare(before, after):
    return list(compare_access("NetworkPolicy", before, after))


@pytest.mark.parametrize(
    ("peer", "phrase"),
    [
        (OFFICE, "192.0.2.0/24"),
        ({"podSelector": {}}, "pods in the same namespace"),
        (select_pods(), "pods with any labels in the same namespace"),
        (select_pods(role="peer", app="a"), "pods with app=a, role=peer in the same namespace"),
        (select_pods(make_condition("role", "NotIn", "a", "b")), "pods with role notin (a, b) in the same namespace"),
        (select_pods(make_condition("role", "Exists")), "pods with role exists in the same namespace"),
        (ANY_NAMESPACE, "pods in any namespace"),
        (select_namespaces("bank", "shop"), "pods in namespace bank or shop"),
        (BANK | select_pods(role="peer"), "pods with role=peer in namespace bank"),
        ({"namespaceSelector": {"matchLabels": {NAME: "bank"}}}, "pods in namespace bank"),
        ({"namespaceSelector": make_selector(team="a")}, "pods in namespaces with team=a"),
        (
            {"namespaceSelector": make_selector(make_condition(NAME, "NotIn", "bank"))},
            f"pods in namespaces with {NAME} notin (bank)",
        ),
        (
            {"namespaceSelector": make_selector(make_condition(NAME, "In", "bank"), team="a")},
            f"pods in namespaces with team=a, {NAME} in (bank)",
        ),
        (
            {"namespaceSelector": make_selector(make_condition("team", "Exists"), **{NAME: "bank"})},
            f"pods in namespaces with {NAME}=bank, team exists",
        ),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_peer_is_named_with_all_of_its_conditions(peer, phrase):
    assert name_audience("NetworkPolicy", make_policy(allow(peer))) == phrase


@pytest.mark.parametrize(
    ("policy", "phrase"),
    [
        (make_policy(allow(), egress=[{"to": [OFFICE]}]), "192.0.2.0/24 and any pod or address"),
        (make_policy(allow(BANK), allow(BANK), egress=[{}]), "any pod or address and pods in namespace bank"),
    ],
    ids=["open ingress", "open egress"],
)
def test_the_audience_of_a_policy_covers_both_directions(policy, phrase):
    assert name_audience("NetworkPolicy", policy) == phrase


@pytest.mark.parametrize(
    ("policy", "expected"),
    [
        pytest.param(make_policy(), [], id="denies everything"),
        pytest.param(make_policy(allow(BANK)), [make_admission("pods in namespace bank", "note")], id="one namespace"),
        pytest.param(make_policy(allow(OFFICE)), [make_admission("192.0.2.0/24", "note")], id="one range"),
        pytest.param(
            make_policy(allow({"podSelector": {}})),
            [make_admission("pods in the same namespace", "note")],
            id="own namespace",
        ),
        pytest.param(
            make_policy(allow(ANY_NAMESPACE | select_pods(role="peer"))),
            [make_admission("pods with role=peer in any namespace", "note")],
            id="some pods everywhere",
        ),
        pytest.param(make_policy(allow(ANY_NAMESPACE)), [make_admission("pods in any namespace")], id="all pods"),
        pytest.param(
            make_policy(allow(BANK), allow()),
            [make_admission("any pod or address and pods in namespace bank")],
            id="one of two rules is open",
        ),
        pytest.param(
            make_policy(egress=[{"to": [{"ipBlock": {"cidr": "0.0.0.0/0"}}]}]), [make_outlet("0.0.0.0/0")], id="egress"
        ),
    ],
)
def test_a_new_policy_is_a_warning_only_if_it_admits_everyone(policy, expected):
    assert compare(None, policy) == expected


def test_a_deleted_policy_admits_every_pod():
    assert compare(make_policy(), None) == [make_warning("the policy is deleted", "the policy was deleted")]


@pytest.mark.parametrize(
    ("spec", "is_wider"),
    [
        pytest.param({"podSelector": make_selector(role="peer")}, True, id="other pods"),
        pytest.param({"policyTypes": ["Egress"]}, True, id="direction dropped"),
        pytest.param({"policyTypes": ["Ingress", "Egress"]}, False, id="direction added"),
    ],
)
def test_a_policy_that_covers_less_admits_every_pod(spec, is_wider):
    reason = "the policy applies to different pods or directions"
    assert compare(make_policy(), make_policy(**spec)) == [make_warning(reason, reason)] * is_wider


@pytest.mark.parametrize(
    ("before", "after", "audience"),
    [
        pytest.param([allow(BANK)], [allow(BANK)], None, id="unchanged"),
        pytest.param([allow(OFFICE)], [allow(OFFICE)], None, id="same range"),
        pytest.param([allow(BANK, SHOP)], [allow(SHOP)], None, id="peer removed"),
        pytest.param([allow()], [allow(BANK)], None, id="everyone to one peer"),
        pytest.param([allow(ANY_NAMESPACE)], [allow(BANK)], None, id="all namespaces to one"),
        pytest.param([allow(BANK, ports=())], [allow(BANK)], None, id="all ports to one"),
        pytest.param([allow(BANK, ports=(1, 8545))], [allow(BANK)], None, id="port removed"),
        pytest.param([allow(BANK, ports=[1]), allow(BANK)], [allow(BANK, ports=(1, 8545))], None, id="rules merged"),
        pytest.param([allow(BANK), allow(SHOP)], [allow(select_namespaces("bank", "shop"))], None, id="peers merged"),
        pytest.param([allow(BANK)], [{"from": [BANK], "ports": [{"port": 8545, "protocol": "TCP"}]}], None, id="TCP"),
        pytest.param(
            [allow(BANK)], [allow(select_namespaces("bank", "shop"))], "pods in namespace shop", id="peer added"
        ),
        pytest.param([allow(BANK)], [allow(BANK, ports=(1, 8545))], "pods in namespace bank", id="port added"),
        pytest.param([allow(BANK)], [allow(BANK, ports=())], "pods in namespace bank", id="one port to all"),
        pytest.param([allow(BANK)], [allow()], "any pod or address", id="one peer to everyone"),
        pytest.param([allow(BANK)], [allow(ANY_NAMESPACE)], "pods in any namespace", id="one namespace to all"),
        pytest.param([allow(OFFICE)], [allow({"ipBlock": {"cidr": "10.0.0.0/8"}})], "10.0.0.0/8", id="another range"),
        pytest.param([allow({"podSelector": {}})], [allow(BANK)], "pods in namespace bank", id="another kind of peer"),
        pytest.param(
            [allow(BANK), allow(SHOP, ports=[1])],
            [allow(BANK, SHOP, ports=[1])],
            "pods in namespace bank",
            id="port of another peer",
        ),
        pytest.param(
            [allow(BANK | select_pods(role="peer"))],
            [allow(BANK | select_pods(role="cli"))],
            "pods with role=cli in namespace bank",
            id="only one of two selectors stays",
        ),
    ],
)
def test_only_the_peers_that_gain_a_port_are_named(before, after, audience):
    assert compare(make_policy(*before), make_policy(*after)) == ([make_admission(audience)] if audience else [])


def test_a_new_destination_is_named():
    before, after = (make_policy(egress=[{"to": peers}]) for peers in ([BANK], [BANK, OFFICE]))
    assert compare(before, after) == [make_outlet("192.0.2.0/24")]


ROLE_A = make_condition("role", "In", "a")
ROLE_A_OR_B = make_condition("role", "In", "a", "b")
HAS_TEAM = make_condition("team", "Exists")


@pytest.mark.parametrize(
    ("before", "after", "is_wider"),
    [
        pytest.param(select_pods(app="a"), select_pods(app="a", role="b"), False, id="label added"),
        pytest.param(select_pods(app="a", role="b"), select_pods(app="a"), True, id="label removed"),
        pytest.param(select_pods(HAS_TEAM), select_pods(HAS_TEAM, ROLE_A), False, id="condition added"),
        pytest.param(select_pods(HAS_TEAM, ROLE_A), select_pods(HAS_TEAM), True, id="condition removed"),
        pytest.param(select_pods(ROLE_A_OR_B), select_pods(ROLE_A), False, id="value removed"),
        pytest.param(select_pods(ROLE_A), select_pods(ROLE_A_OR_B), True, id="value added"),
        pytest.param(select_pods(ROLE_A), select_pods(ROLE_A, app="a"), False, id="same values"),
        pytest.param(
            select_pods(ROLE_A_OR_B), select_pods(make_condition("role", "In", "b", "a")), False, id="values reordered"
        ),
        pytest.param(select_pods(ROLE_A), select_pods(make_condition("app", "In", "a")), True, id="another key"),
        pytest.param(select_pods(ROLE_A), select_pods(make_condition("role", "NotIn", "a")), True, id="negated"),
    ],
)
def test_a_selector_admits_more_pods_unless_it_implies_the_old_one(before, after, is_wider):
    changes = compare(make_policy(allow(before)), make_policy(allow(after)))
    assert [(change.code, change.kind) for change in changes] == [("access-widens", "warning")] * is_wider


BOTH_PORTS = (8545, 8549)


@pytest.mark.parametrize(
    ("after", "expected"),
    [
        pytest.param(make_policy(allow(BANK, ports=BOTH_PORTS)), True, id="a port for a current client"),
        pytest.param(make_policy(allow(BANK)), False, id="nothing opens"),
        pytest.param(make_policy(allow(BANK, SHOP, ports=BOTH_PORTS)), False, id="a new client"),
        pytest.param(
            make_policy(allow(BANK, ports=BOTH_PORTS), podSelector=make_selector(role="peer")), False, id="other pods"
        ),
    ],
)
def test_a_policy_opens_only_ports_if_it_admits_nobody_new(after, expected):
    before = make_policy(allow(BANK), allow(OFFICE))
    assert opens_only_ports(before, after) is expected
    assert opens_only_listed_ports(before, after, [8549]) is expected


@pytest.mark.parametrize("numbers", [[], [8548]], ids=["no list", "another port"])
def test_a_port_that_is_not_listed_is_not_tolerated(numbers):
    assert not opens_only_listed_ports(make_policy(allow(BANK)), make_policy(allow(BANK, ports=BOTH_PORTS)), numbers)
