"""A changed route counts as wider access, unless it matches fewer requests or starts to require a token."""

import pytest

from bevel_tui.plan.decide.effects.access_rules import AccessChange, compare_access
from bevel_tui.records.gateways.routes import SSL_REDIRECT, Backend

GUARDED = {Backend("org", "node", 8549)}
LOGIN = {"type": "ExtensionRef", "extensionRef": {"name": "login"}}
TOKEN = {"name": "token", "value": "a"}
TEAM = {"name": "team", "value": "b"}


def make_warning(reason, past_reason):
    way = "through {objects} in {cluster}, because"
    sentence = f"anyone who can reach the gateway may gain access {way} {reason}"
    result = f"anyone who can reach the gateway may have gained access {way} {past_reason}"
    return AccessChange("access-widens", "warning", sentence, result)


RULES_CHANGE = make_warning("the routing rules change", "the routing rules changed")


def make_path(port, path="/", path_type="Prefix"):
    return {"path": path, "pathType": path_type, "backend": {"service": {"name": "node", "port": {"number": port}}}}


def make_rule(*paths, host="a.test"):
    return {"host": host, "http": {"paths": list(paths)}}


def make_ingress(*rules, has_tls=False, ingress_class="haproxy", annotations=None):
    spec = {"ingressClassName": ingress_class, "rules": list(rules)}
    if has_tls:
        spec["tls"] = [{"hosts": ["a.test"], "secretName": "tls"}]
    return {"metadata": {"namespace": "org", "annotations": annotations}, "spec": spec}


def make_http_rule(path, *filters, path_type="PathPrefix", **conditions):
    return {"matches": [{"path": {"type": path_type, "value": path}, **conditions}], "filters": list(filters)}


OPEN_RULE = make_rule(make_path(8545))
GUARDED_RULE = make_rule(make_path(8549))


def test_a_new_route_admits_the_clients_of_the_gateway():
    sentence = "anyone who can reach the gateway can also connect through {objects} in {cluster}"
    assert list(compare_access("Ingress", None, make_ingress(OPEN_RULE))) == [
        AccessChange("access-widens", "note", sentence)
    ]


@pytest.mark.parametrize(
    ("before", "after", "is_wider"),
    [
        pytest.param(make_ingress(OPEN_RULE), make_ingress(GUARDED_RULE), False, id="token required"),
        pytest.param(make_ingress(OPEN_RULE), make_ingress(GUARDED_RULE, has_tls=True), False, id="TLS added"),
        pytest.param(
            make_ingress(OPEN_RULE, has_tls=True), make_ingress(GUARDED_RULE, has_tls=True), False, id="TLS kept"
        ),
        pytest.param(
            make_ingress(OPEN_RULE, make_rule(make_path(8545), host="b.test")),
            make_ingress(GUARDED_RULE),
            False,
            id="one of two hosts stays",
        ),
        pytest.param(make_ingress(OPEN_RULE, has_tls=True), make_ingress(GUARDED_RULE), True, id="TLS dropped"),
        pytest.param(make_ingress(GUARDED_RULE), make_ingress(OPEN_RULE), True, id="token dropped"),
        pytest.param(make_ingress(OPEN_RULE), make_ingress(make_rule(make_path(8546))), True, id="another open port"),
        pytest.param(
            make_ingress(OPEN_RULE), make_ingress(make_rule(make_path(8549), host="b.test")), True, id="another host"
        ),
        pytest.param(make_ingress(OPEN_RULE), make_ingress(make_rule(make_path(8549, "/ws"))), True, id="another path"),
        pytest.param(
            make_ingress(OPEN_RULE), make_ingress(GUARDED_RULE, ingress_class="public"), True, id="another gateway"
        ),
        pytest.param(
            make_ingress(GUARDED_RULE),
            make_ingress(GUARDED_RULE) | {"spec": {**make_ingress(GUARDED_RULE)["spec"], "unknown": True}},
            True,
            id="already guarded",
        ),
        pytest.param(make_ingress(OPEN_RULE), make_ingress(), True, id="no rule remains"),
    ],
)
def test_a_route_may_move_behind_the_token_if_it_matches_the_same_requests(before, after, is_wider):
    assert list(compare_access("Ingress", before, after, GUARDED)) == [RULES_CHANGE] * is_wider


def test_only_a_route_that_moves_behind_the_token_may_stop_redirecting_to_tls():
    def compare(rule):
        after = make_ingress(rule, annotations={SSL_REDIRECT: "false"})
        return list(compare_access("Ingress", make_ingress(OPEN_RULE), after, GUARDED))

    assert compare(GUARDED_RULE) == []
    assert compare(OPEN_RULE) == [
        make_warning(f"annotation {SSL_REDIRECT} is added", f"annotation {SSL_REDIRECT} was added")
    ]


def test_only_routes_can_move_behind_the_token():
    def compare(kind):
        before, after = ({"spec": {"service": f"node.org:{port}"}} for port in (8545, 8549))
        return list(compare_access(kind, before, after, GUARDED))

    assert (compare("Mapping"), compare("Host")) == ([], [RULES_CHANGE])


@pytest.mark.parametrize(
    ("before", "after", "is_wider"),
    [
        pytest.param({"port": 80}, {"port": 80}, False, id="unchanged"),
        pytest.param({"port": 80}, {"port": 81}, True, id="value changed"),
        pytest.param({"port": 80}, {"port": 80, "other": 1}, True, id="unknown field added"),
        pytest.param({"port": 80}, {"port": 80, "hostname": "a.test"}, False, id="hostname added"),
        pytest.param({"port": 80, "hostname": "a.test"}, {"port": 80}, True, id="hostname removed"),
        pytest.param({"timeout_ms": 1}, {"timeout_ms": 2}, False, id="timeout changed"),
        pytest.param({"insecure": {"action": "Route"}}, {"insecure": {"action": "Reject"}}, False, id="HTTP rejected"),
        pytest.param({"insecure": {"action": "Reject"}}, {"insecure": {"action": "Route"}}, True, id="HTTP routed"),
        pytest.param({"other": {"action": "Route"}}, {"other": {"action": "Reject"}}, True, id="unknown action"),
        pytest.param({"policy": {"a": 1}}, {}, True, id="map removed"),
        pytest.param({}, {"policy": {"a": 1}}, True, id="map added"),
        pytest.param({"hostnames": ["a", "b"]}, {"hostnames": ["b"]}, False, id="alternative removed"),
        pytest.param({"hostnames": ["a"]}, {"hostnames": ["a", "b"]}, True, id="alternative added"),
        pytest.param({"hostnames": ["a"]}, {"hostnames": []}, True, id="no alternative matches everything"),
        pytest.param({"hostnames": ["a"]}, {"hostnames": "a"}, True, id="list becomes text"),
        pytest.param({}, {"rules": [{}]}, True, id="list added"),
        pytest.param({"filters": [LOGIN, TEAM]}, {"filters": [TEAM]}, True, id="entry of another list removed"),
        pytest.param({"headers": [TEAM]}, {"headers": [TOKEN, TEAM]}, False, id="condition added"),
        pytest.param({"headers": [TOKEN, TEAM]}, {"headers": [TEAM]}, True, id="condition removed"),
    ],
)
def test_a_changed_field_widens_access_unless_it_is_known_to_restrict(before, after, is_wider):
    assert list(compare_access("Host", {"spec": before}, {"spec": after})) == [RULES_CHANGE] * is_wider


@pytest.mark.parametrize(
    ("removed", "remaining", "is_wider"),
    [
        pytest.param(make_http_rule("/admin", LOGIN), [make_http_rule("/")], True, id="to an open parent path"),
        pytest.param(make_http_rule("/", LOGIN), [make_http_rule("/admin")], True, id="to an open child path"),
        pytest.param(make_http_rule("/admin", LOGIN), [make_http_rule("/", LOGIN)], False, id="to the same filters"),
        pytest.param(make_http_rule("/admin", LOGIN), [make_http_rule("/health")], False, id="to no rule"),
        pytest.param(
            make_http_rule("/admin", LOGIN),
            [make_http_rule("/.*", path_type="RegularExpression")],
            True,
            id="to a regular expression",
        ),
        pytest.param(make_http_rule("/admin", LOGIN), [{"filters": []}], True, id="to a rule for any path"),
        pytest.param(
            make_http_rule("/health"),
            [make_http_rule("/admin", LOGIN), make_http_rule("/admin/public")],
            False,
            id="only unchanged rules overlap",
        ),
    ],
)
def test_removing_a_rule_widens_access_if_its_requests_fall_through(removed, remaining, is_wider):
    before, after = {"spec": {"rules": [removed, *remaining]}}, {"spec": {"rules": remaining}}
    assert list(compare_access("HTTPRoute", before, after)) == [RULES_CHANGE] * is_wider


@pytest.mark.parametrize(("path", "is_wider"), [("/", True), ("/health", False)])
def test_requests_for_a_removed_ingress_path_may_reach_another_backend(path, is_wider):
    remaining = make_path(8545, path)
    before = make_ingress(make_rule(make_path(8549, "/admin"), remaining))
    assert list(compare_access("Ingress", before, make_ingress(make_rule(remaining)))) == [RULES_CHANGE] * is_wider
