"""What a change to a Service says about access. Each sentence names who gains it, and only a lifted guard needs consent."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.effects.access_rules import AccessChange, compare_access

BALANCER_CLIENTS = "anyone who can reach the load balancer"
NODE_CLIENTS = "anyone who can reach the Kubernetes nodes"
SCHEME = "service.beta.kubernetes.io/aws-load-balancer-scheme"
RANGES = "service.beta.kubernetes.io/load-balancer-source-ranges"
HTTPS = {"port": 443}
HTTPS_ON_NODE = {"port": 443, "nodePort": 30443}


def make_service(kind="LoadBalancer", *ports, annotations=None, **spec):
    return {"metadata": {"annotations": annotations}, "spec": {"type": kind, "ports": list(ports or [HTTPS]), **spec}}


def make_balancer(*ports, **spec):
    return make_service("LoadBalancer", *ports, **spec)


def make_warning(reason, past_reason=None, audience=BALANCER_CLIENTS):
    way = "through {objects} in {cluster}, because"
    sentence = f"{audience} may gain access {way} {reason}"
    result = f"{audience} may have gained access {way} {past_reason or reason}"
    return AccessChange("access-widens", "warning", sentence, result)


def make_type_warning(old, new, audience):
    return make_warning(f"the type changes from {old} to {new}", f"the type is now {new}", audience)


def make_opening(ports, audience=BALANCER_CLIENTS):
    return AccessChange(
        "access-widens", "note", f"{audience} can also connect to {ports} of {{objects}} in {{cluster}}"
    )


def make_narrowing(sentence):
    return AccessChange("gateways-narrow", "note", sentence)


def make_closing(ports):
    return make_narrowing(f"clients can no longer connect to {ports} of {{objects}} in {{cluster}}")


def make_wider_ranges(ranges):
    sentence = f"the gateway in cluster {{cluster}} accepts connections from more addresses: {ranges}"
    return AccessChange("access-widens", "risk", sentence, sentence, "exposure.source_ranges")


def compare(before, after):
    return list(compare_access("Service", before, after))


@pytest.mark.parametrize(
    ("service", "audience"),
    [
        pytest.param(make_balancer(), BALANCER_CLIENTS, id="load balancer"),
        pytest.param(make_service("NodePort"), NODE_CLIENTS, id="node port"),
        pytest.param(make_service("ClusterIP", externalIPs=["192.0.2.1"]), NODE_CLIENTS, id="external IP"),
        pytest.param(make_balancer(externalIPs=["192.0.2.1"]), NODE_CLIENTS, id="external IP bypasses the balancer"),
        pytest.param(
            make_balancer(loadBalancerSourceRanges=["10.0.0.0/8", "192.0.2.0/24"]),
            "clients in 10.0.0.0/8 and 192.0.2.0/24",
            id="source ranges",
        ),
    ],
)
def test_a_new_exposed_service_names_its_clients(service, audience):
    sentence = f"{audience} can also connect through {{objects}} in {{cluster}}"
    assert compare(None, service) == [AccessChange("access-widens", "note", sentence)]


@pytest.mark.parametrize(
    ("kind", "before", "after"),
    [
        pytest.param("Service", None, make_service("ClusterIP"), id="new internal Service"),
        pytest.param("Service", make_service("ClusterIP"), make_service("ClusterIP", {"port": 80}), id="internal port"),
        pytest.param("Service", make_balancer(), None, id="deleted"),
        pytest.param("Service", make_balancer(), make_balancer(), id="unchanged"),
        pytest.param("ConfigMap", None, {"data": {"a": "b"}}, id="another kind"),
    ],
)
def test_some_changes_say_nothing_about_access(kind, before, after):
    assert list(compare_access(kind, before, after)) == []


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param(
            make_service(None),
            make_balancer(),
            [make_type_warning("ClusterIP", "LoadBalancer", BALANCER_CLIENTS)],
            id="from the default type",
        ),
        pytest.param(
            make_balancer(),
            make_service(None, externalIPs=["192.0.2.1"]),
            [
                make_type_warning("LoadBalancer", "ClusterIP", NODE_CLIENTS),
                make_warning("externalIPs changes", audience=NODE_CLIENTS),
            ],
            id="to the default type with an external IP",
        ),
        pytest.param(
            make_service("NodePort"),
            make_service("ClusterIP"),
            [make_narrowing("only pods in {cluster} can connect to {objects}")],
            id="no longer exposed",
        ),
        pytest.param(
            make_service("NodePort"),
            make_balancer(),
            [make_type_warning("NodePort", "LoadBalancer", BALANCER_CLIENTS)],
            id="to a load balancer without node ports",
        ),
        pytest.param(
            make_balancer(),
            make_balancer(loadBalancerClass="other"),
            [make_warning("loadBalancerClass changes")],
            id="class",
        ),
        pytest.param(
            make_balancer(),
            make_balancer(loadBalancerIP="192.0.2.1"),
            [make_warning("loadBalancerIP changes")],
            id="address",
        ),
    ],
)
def test_another_way_into_a_service_is_announced(before, after, expected):
    assert compare(before, after) == expected


def test_node_ports_that_a_new_load_balancer_keeps_are_listed():
    ports = (HTTPS_ON_NODE, {"port": 80, "nodePort": 30080}, {"port": 8080})
    sentence = (
        "the node ports of {objects} in {cluster} (30080, 30443) stay open, and source ranges do not apply to them; "
        "remove the port forwarding from your router"
    )
    assert compare(make_service("NodePort", *ports), make_balancer(*ports)) == [
        make_type_warning("NodePort", "LoadBalancer", BALANCER_CLIENTS),
        AccessChange("node-ports-stay", "warning", sentence),
    ]


@pytest.mark.parametrize(
    ("kind", "before", "after", "expected"),
    [
        pytest.param("LoadBalancer", [HTTPS], [HTTPS, {"port": 80}], [make_opening("port 80")], id="one opens"),
        pytest.param("LoadBalancer", [HTTPS, {"port": 80}], [HTTPS], [make_closing("port 80")], id="one closes"),
        pytest.param(
            "LoadBalancer",
            [HTTPS],
            [{"port": 80}, {"port": 81}],
            [make_opening("ports 80, 81"), make_closing("port 443")],
            id="two replace one",
        ),
        pytest.param("LoadBalancer", [HTTPS], [{**HTTPS, "protocol": "TCP"}], [], id="TCP is the default"),
        pytest.param(
            "LoadBalancer", [HTTPS], [HTTPS, {**HTTPS, "protocol": "UDP"}], [make_opening("port 443")], id="UDP opens"
        ),
        pytest.param(
            "LoadBalancer",
            [HTTPS_ON_NODE],
            [{**HTTPS, "nodePort": 31443}],
            [],
            id="a balancer's node port is incidental",
        ),
        pytest.param("NodePort", [HTTPS_ON_NODE], [HTTPS_ON_NODE], [], id="same node port"),
        pytest.param(
            "NodePort",
            [HTTPS_ON_NODE],
            [{**HTTPS, "nodePort": 31443}],
            [make_opening("port 443 (node port 31443)", NODE_CLIENTS), make_closing("port 443 (node port 30443)")],
            id="another node port",
        ),
        pytest.param(
            "NodePort",
            [HTTPS_ON_NODE],
            [HTTPS_ON_NODE, {"port": 80}],
            [make_opening("port 80", NODE_CLIENTS)],
            id="node port not assigned yet",
        ),
    ],
)
def test_opened_and_closed_ports_are_listed(kind, before, after, expected):
    assert compare(make_service(kind, *before), make_service(kind, *after)) == expected


@pytest.mark.parametrize(
    ("before", "after", "expected"),
    [
        pytest.param(["10.0.0.0/8"], [], [make_wider_ranges("all")], id="removed"),
        pytest.param(["10.0.0.0/16"], ["10.0.0.0/8"], [make_wider_ranges("10.0.0.0/8")], id="widened"),
        pytest.param(["10.0.0.0/8"], ["10.0.0.0/8"], [], id="unchanged"),
        pytest.param(
            ["10.0.0.0/8"],
            ["10.0.0.0/16"],
            [make_narrowing("the gateway in cluster {cluster} accepts only 10.0.0.0/16")],
            id="narrowed",
        ),
    ],
)
def test_wider_source_ranges_need_consent(before, after, expected):
    services = (make_balancer(loadBalancerSourceRanges=ranges) for ranges in (before, after))
    assert compare(*services) == expected


def test_new_source_ranges_do_not_close_the_node_ports():
    restricted = make_balancer(HTTPS_ON_NODE, loadBalancerSourceRanges=["10.0.0.0/8"])
    assert compare(make_balancer(HTTPS_ON_NODE), restricted) == [
        make_narrowing(
            "the gateway in cluster {cluster} accepts only 10.0.0.0/8 through its load balancer; "
            "its node ports stay open to anyone who can reach the Kubernetes nodes"
        )
    ]


def test_source_ranges_are_lost_with_the_load_balancer():
    services = (make_service(kind, loadBalancerSourceRanges=["10.0.0.0/8"]) for kind in ("LoadBalancer", "NodePort"))
    assert compare(*services) == [make_type_warning("LoadBalancer", "NodePort", NODE_CLIENTS), make_wider_ranges("all")]


def compare_annotation(name, old, new):
    return compare(*(make_balancer(annotations={name: value} if value else {}) for value in (old, new)))


@pytest.mark.parametrize(
    ("name", "old", "new", "verb", "kind"),
    [
        pytest.param("team", None, "a", "is added", "warning", id="unknown one added"),
        pytest.param("team", "a", "b", "changes", "warning", id="unknown one changed"),
        pytest.param("team", "a", None, "is removed", "warning", id="unknown one removed"),
        pytest.param(SCHEME, None, "internet-facing", "is added", "risk", id="published"),
        pytest.param(SCHEME, "internal", "internet-facing", "changes", "risk", id="no longer internal"),
        pytest.param(SCHEME, "internal", None, "is removed", "risk", id="internal scheme removed"),
        pytest.param(RANGES, "10.0.0.0/8", None, "is removed", "risk", id="ranges removed"),
        pytest.param(RANGES, "10.0.0.0/16", "10.0.0.0/8", "changes", "risk", id="ranges widened"),
        pytest.param(RANGES, "10.0.0.0/8", "10.0.0.0/16", "changes", "warning", id="ranges narrowed"),
        pytest.param("example.test/auth-secret", "users", None, "is removed", "risk", id="login removed"),
        pytest.param("example.test/denylist", "10.0.0.0/8", "10.0.0.0/16", "changes", "risk", id="fewer are denied"),
    ],
)
def test_an_annotation_needs_consent_only_if_it_lifts_a_restriction(name, old, new, verb, kind):
    past_verb = "changed" if old else "was added"
    warning = make_warning(f"annotation {name} {verb}", f"annotation {name} {past_verb}")
    assert compare_annotation(name, old, new) == [replace(warning, kind=kind)]


@pytest.mark.parametrize(
    ("name", "old", "new"),
    [
        pytest.param("team", "a", "a", id="unchanged"),
        pytest.param(SCHEME, None, "internal", id="made internal"),
        pytest.param(RANGES, None, "10.0.0.0/8", id="ranges added"),
        pytest.param("meta.helm.sh/release-name", "a", "b", id="Helm's own"),
        pytest.param("example.test/idle-timeout", "60", None, id="timeout"),
    ],
)
def test_a_restricting_or_unrelated_annotation_is_not_announced(name, old, new):
    assert compare_annotation(name, old, new) == []
