"""Which changes of Services, routes and policies count as wider access."""

import pytest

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
