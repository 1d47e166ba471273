"""Which changes of Services, routes and policies count as wider access."""

import pytest

from bevel_tui.kubernetes_objects.prediction import predict_object
from bevel_tui.plan.decide.effects.access_rules import compare_access

WARNS, OPENS, NARROWS = ("access-widens", "warning"), ("access-widens", "note"), ("gateways-narrow", "note")
MORE_ADDRESSES = ("gateways-open", "warning")
SCHEME = "service.beta.kubernetes.io/aws-load-balancer-scheme"


def classify(kind, before, after):
    return [(change.code, change.kind) for change in compare_access(kind, before, after)]


def service(annotations=None, **spec):
    return {
        "metadata": {"annotations": annotations},
        "spec": {"type": "LoadBalancer", "ports": [{"port": 443}], **spec},
    }


def limited(*ranges, **spec):
    return service(loadBalancerSourceRanges=list(ranges), **spec)


def admitting(*namespaces):
    condition = {"key": "kubernetes.io/metadata.name", "operator": "In", "values": list(namespaces)}
    return {"spec": {"ingress": [{"from": [{"namespaceSelector": {"matchExpressions": [condition]}}]}]}}


@pytest.mark.parametrize(
    ("kind", "before", "after", "audience"),
    [
        ("NetworkPolicy", admitting("bank"), admitting("bank", "shop"), "pods in namespace shop"),
        ("NetworkPolicy", admitting("bank"), {"spec": {"ingress": [{}]}}, "any pod or address"),
        ("NetworkPolicy", admitting("bank"), None, "any pod in the cluster"),
        ("Service", service(type="ClusterIP"), limited("10.0.0.0/8"), "clients in 10.0.0.0/8"),
        ("Service", service(), service(type="NodePort"), "anyone who can reach the Kubernetes nodes"),
        ("Ingress", {"spec": {"rules": [{"host": "a"}]}}, {"spec": {}}, "anyone who can reach the gateway"),
    ],
)
def test_a_warning_says_who_gains_access(kind, before, after, audience):
    assert next(compare_access(kind, before, after)).sentence.startswith(
        (f"{audience} may gain", f"{audience} can also")
    )


def node_port(number):
    return service(type="NodePort", ports=[{"port": 443, "nodePort": number}])


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        (service(), service(ports=[{"port": 443, "protocol": "TCP", "nodePort": 31000}]), []),
        (limited("10.0.0.0/24"), service(), [MORE_ADDRESSES]),
        (limited("10.0.0.0/24"), limited("10.0.0.0/24", "2001:db8::/32"), [MORE_ADDRESSES]),
        (limited(" 10.0.0.1/8"), limited("10.1.0.0/16"), [NARROWS]),
        (limited("10.0.0.0/8"), limited("10.0.0.0/8", type="NodePort"), [WARNS, MORE_ADDRESSES]),
        (service(type="ClusterIP"), service(), [WARNS]),
        (service(), service(type="ClusterIP"), [NARROWS]),
        (service(), service(ports=[{"port": 443}, {"port": 443, "protocol": "UDP"}]), [OPENS]),
        (node_port(30443), node_port(31443), [OPENS, NARROWS]),
        (service(type="ClusterIP"), service(type="ClusterIP", externalIPs=["192.0.2.1"]), [WARNS]),
        (service({SCHEME: "internal"}), service(), [WARNS]),
        (service({SCHEME: "internal"}), service({SCHEME: "internet-facing"}), [WARNS]),
        (service(), service({SCHEME: "internet-facing"}), [WARNS]),
        (service(), service({SCHEME: "internal"}), []),
        (service({"external-dns.alpha.kubernetes.io/hostname": "a.test"}), service(), []),
        (service(type="ClusterIP"), service(type="ClusterIP", ports=[{"port": 8549}]), []),
        (None, service(), [OPENS]),
        (None, service(type="ClusterIP"), []),
        (service(), None, []),
    ],
)
def test_services(before, after, expected):
    assert classify("Service", before, after) == expected


@pytest.mark.parametrize(
    ("fields", "stays"),
    [({}, True), ({"allocateLoadBalancerNodePorts": False}, False), ({"ports": [{"name": "new", "port": 443}]}, False)],
)
def test_node_ports_survive_the_switch_to_a_load_balancer(fields, stays):
    live = service(type="NodePort", ports=[{"name": "tls", "port": 443, "nodePort": 30443}])
    wanted = {"kind": "Service", **service(**{"ports": [{"name": "tls", "port": 443}], **fields})}
    changes = classify("Service", live, predict_object(live, wanted, live))
    assert changes == [WARNS, ("node-ports-stay", "warning") if stays else NARROWS]


def test_new_source_ranges_are_not_said_to_cover_node_ports():
    ports = [{"port": 443, "nodePort": 30443}]
    (change,) = compare_access("Service", service(ports=ports), limited("10.0.0.0/8", ports=ports))
    assert change.sentence == (
        "the gateway in cluster {cluster} accepts only 10.0.0.0/8 through its load balancer; "
        "its node ports stay open to anyone who can reach the Kubernetes nodes"
    )


def route(*paths, annotations=None, **rule):
    rules = [{**rule, "http": {"paths": [{"path": path} for path in paths]}}]
    return {"metadata": {"annotations": annotations}, "spec": {"rules": rules}}


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        (route("/a", "/b"), route("/b"), []),
        (route("/a"), route("/a", host="node.test"), []),
        (route("/a"), route("/a", "/admin"), [WARNS]),
        (route("/a", host="node.test"), route("/a"), [WARNS]),
        (route("/a", annotations={"haproxy-ingress.github.io/auth-secret": "users"}), route("/a"), [WARNS]),
        (None, route("/a"), [OPENS]),
    ],
)
def test_routes(before, after, expected):
    assert classify("Ingress", before, after) == expected


LOGIN, REWRITE = {"type": "ExtensionRef", "extensionRef": {"name": "login"}}, {"type": "URLRewrite"}
TOKEN, TEAM = {"name": "token", "value": "a"}, {"name": "team", "value": "b"}


def rule(path, *filters, **conditions):
    return {"matches": [{"path": {"value": path}, **conditions}], "filters": list(filters)}


@pytest.mark.parametrize(
    ("before", "after", "is_wider"),
    [
        ([rule("/", LOGIN, REWRITE)], [rule("/", REWRITE)], True),
        ([rule("/", LOGIN, REWRITE)], [rule("/", REWRITE, LOGIN)], True),
        ([rule("/", headers=[TOKEN, TEAM])], [rule("/", headers=[TEAM])], True),
        ([rule("/", queryParams=[TOKEN, TEAM])], [rule("/", queryParams=[TEAM])], True),
        ([rule("/", headers=[TEAM])], [rule("/", headers=[TOKEN, TEAM])], False),
        ([rule("/admin", LOGIN), rule("/")], [rule("/")], True),
        ([rule("/admin", LOGIN), rule("/health")], [rule("/health")], False),
        ([rule("/admin", LOGIN), rule("/", LOGIN)], [rule("/", LOGIN)], False),
    ],
)
def test_removing_a_filter_or_condition_widens_a_route(before, after, is_wider):
    changes = classify("HTTPRoute", {"spec": {"rules": before}}, {"spec": {"rules": after}})
    assert changes == ([WARNS] if is_wider else [])


def policy(*rules, selector=None):
    return {"spec": {"podSelector": selector or {}, "policyTypes": ["Ingress"], "ingress": list(rules)}}


def allow(*namespaces, ports=(8545,)):
    selector = (
        {"matchExpressions": [{"key": "name", "operator": "In", "values": list(namespaces)}]} if namespaces else {}
    )
    return {"from": [{"namespaceSelector": selector}], "ports": [{"port": port} for port in ports]}


@pytest.mark.parametrize(
    ("before", "after", "is_wider"),
    [
        (policy(allow("a", "b")), policy(allow("a")), False),
        (policy(allow()), policy(allow("a")), False),
        (policy(allow("a", ports=())), policy(allow("a")), False),
        (policy({"ports": [{"port": 8545, "protocol": "TCP"}]}), policy(allow("a")), False),
        (policy(allow("a")), policy(), False),
        (policy(allow("a")), policy(allow("a", "b")), True),
        (policy(allow("a")), policy(allow()), True),
        (policy(allow("a")), policy(allow("a", ports=())), True),
        (policy(allow("a"), allow("b", ports=[1])), policy(allow("a", ports=[1])), True),
        (policy(allow("a")), policy({"ports": [{"port": 8545}]}), True),
        (policy(), policy(selector={"matchLabels": {"role": "peer"}}), True),
        (policy(), None, True),
    ],
)
def test_policies(before, after, is_wider):
    assert classify("NetworkPolicy", before, after) == ([WARNS] if is_wider else [])


@pytest.mark.parametrize(
    ("new", "expected"),
    [
        (policy(), []),
        (policy(allow("a")), [OPENS]),
        (policy({}), [WARNS]),
        (policy(allow()), [WARNS]),
        ({"spec": {"egress": [{"to": [{"ipBlock": {"cidr": "0.0.0.0/0"}}]}]}}, [WARNS]),
    ],
)
def test_a_new_policy_adds_to_what_other_policies_allow(new, expected):
    assert classify("NetworkPolicy", None, new) == expected
