"""A deployment is refused for the source ranges that it changes, and only where the harm can be proven."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.gateways.source_ranges import check_source_ranges
from bevel_tui.records.errors import Code
from bevel_tui.records.gateways.source_ranges import NODE_ADDRESS_CAVEAT
from tests.plan.decide.effects.plain_objects import make_object
from tests.plan.decide.effects.release_model import (
    ONE_VALIDATOR,
    ReleaseModel,
    find_step,
    make_preset,
    read_last_deployment,
)
from tests.plan.decide.gateways.neighbour_plans import GATEWAY_ID, change_step, list_steps, with_ranges

OFFICE = "203.0.113.0/24"
PODS = "10.244.0.0/16"
PAIR = (ONE_VALIDATOR, {"validators": 0, "members": 1})
EXISTING = {"existing_gateway": {"namespace": "ingress-controller", "service": "haproxy-ingress"}}
PODS_ARE_SHUT_OUT = (
    f"cluster east: the pod range {PODS} is missing; "
    "pods reach their own gateway from their pod address, not from the cluster's egress address"
)
NODES_ARE_SHUT_OUT = "cluster west: its nodes reach the other clusters' gateways from 192.0.2.7/32"
LARGER_RANGE = "If a cluster's pod range is larger, list all of it, so that it covers new nodes."


def make_service(*entries, name="haproxy-ingress", ranges=(), **spec):
    spec = {"type": "LoadBalancer", "loadBalancerSourceRanges": list(ranges), **spec}
    status = {"loadBalancer": {"ingress": list(entries)}}
    return make_object("Service", name, "ingress-controller", spec=spec, status=status)


def make_model(*objects, pod_ranges=("10.244.0.0/24",)):
    """Return clusters in which east has pods in these ranges, and a node in west has a public address."""
    model = ReleaseModel()
    model.add(make_object("Node", "first", None, spec={"podCIDRs": list(pod_ranges)}), *objects)
    addresses = [{"type": "ExternalIP", "address": "192.0.2.7"}]
    model.add(make_object("Node", "first", None, status={"addresses": addresses}), cluster="west")
    return model


def check(model, network, former=None, *, facts=None, steps=None, **fields):
    if former is not None:
        # only the recorded preset matters here, so all cases start from one deployment
        fields["last"] = read_last_deployment(make_preset(), applied=former, **(facts or {}))
    error = check_source_ranges(model.make_proposal(network, steps, **fields)).rejection
    assert error is None or error.code is Code.SOURCE_RANGES
    return error


def list_details(*arguments, **options):
    error = check(*arguments, **options)
    return list(error.details) if error else []


# ---------------------------------------------------------------- ranges that nothing enforces


@pytest.mark.parametrize(
    ("ranges", "former", "is_refused"),
    [
        pytest.param([OFFICE], None, True, id="new network"),
        pytest.param([OFFICE], {"gateway": "none"}, True, id="new ranges"),
        pytest.param([OFFICE], with_ranges(OFFICE), True, id="gateway dropped"),
        pytest.param([OFFICE], {"gateway": "none", **with_ranges(OFFICE)}, False, id="unchanged"),
        pytest.param([], None, False, id="no ranges"),
    ],
)
def test_new_ranges_need_a_gateway(ranges, former, is_refused):
    error = check(make_model(), make_preset(gateway="none", **with_ranges(*ranges)), former and make_preset(**former))
    message = "This network has no gateway, so nothing would enforce exposure.source_ranges. Nothing was changed."
    assert (error and error.message) == (message if is_refused else None)


SERVICE = "Service ingress-controller/haproxy-ingress"


@pytest.mark.parametrize(
    ("services", "problem"),
    [
        pytest.param([], "does not exist", id="missing"),
        pytest.param([make_service()], "admits all addresses", id="open"),
        pytest.param([make_service(ranges=[OFFICE, PODS])], f"also admits {PODS}", id="wider"),
        pytest.param(
            [make_service(ranges=[OFFICE], type="NodePort")],
            "is not of type LoadBalancer, so Kubernetes does not enforce source ranges on it",
            id="node ports",
        ),
        pytest.param([make_service(ranges=["203.0.113.0/25"])], None, id="narrower"),
    ],
)
def test_an_existing_gateway_must_already_enforce_the_ranges(services, problem):
    network = make_preset(cluster=EXISTING, **with_ranges(OFFICE))
    assert list_details(make_model(*services), network) == [f"cluster east: {SERVICE} {problem}"] * bool(problem)


@pytest.mark.parametrize(
    ("ranges", "former", "is_refused"),
    [
        pytest.param([OFFICE], {"cluster": EXISTING}, True, id="new ranges"),
        pytest.param([OFFICE], with_ranges(OFFICE), True, id="the gateway is no longer installed"),
        pytest.param([OFFICE], {"cluster": EXISTING, **with_ranges(OFFICE)}, False, id="unchanged"),
        pytest.param([], {}, False, id="no ranges"),
    ],
)
def test_an_existing_gateway_is_only_read_for_a_change(ranges, former, is_refused):
    model = make_model()
    model.forbid("Service")
    details = list_details(model, make_preset(cluster=EXISTING, **with_ranges(*ranges)), make_preset(**former))
    assert details == [f"cluster east: you are not allowed to read {SERVICE}"] * is_refused


def test_the_existing_gateway_of_a_new_cluster_is_read():
    former, network = (make_preset(*nodes, cluster=EXISTING, **with_ranges(OFFICE)) for nodes in (PAIR[:1], PAIR))
    assert list_details(make_model(), network, former) == [f"cluster west: {SERVICE} does not exist"]


# ---------------------------------------------------------------- the cluster's own pods


def test_the_remedy_has_a_line_that_admits_the_pods():
    model = make_model(make_service(ipFamilies=["IPv4", "IPv6"]), pod_ranges=("10.244.0.0/24", "fd00::/64"))
    assert check(model, make_preset(**with_ranges(OFFICE))).remedy.splitlines() == [
        f'Set this under `exposure`: source_ranges: [{OFFICE}, {PODS}, "fd00::/48"]',
        LARGER_RANGE,
    ]


@pytest.mark.parametrize(
    ("objects", "cluster", "is_refused"),
    [
        pytest.param([], {}, True, id="a new balancer gets an address"),
        pytest.param([], {"provider": "aws"}, False, id="a new balancer gets a hostname"),
        pytest.param([make_service({"ip": "192.0.2.1"})], {"provider": "aws"}, True, id="the balancer has an address"),
        pytest.param([make_service({"hostname": "lb.test"})], {}, False, id="the balancer has a hostname"),
        pytest.param(
            [make_object("Pod", "a", "kube-system", labels={"k8s-app": "cilium"})], {}, False, id="no kube-proxy"
        ),
        pytest.param([], {"gateway_address": "192.0.2.1"}, False, id="behind a router"),
    ],
)
def test_the_pod_range_is_needed_if_pods_arrive_with_their_own_address(objects, cluster, is_refused):
    network = make_preset(cluster=cluster, **with_ranges(OFFICE))
    assert list_details(make_model(*objects), network) == [PODS_ARE_SHUT_OUT] * is_refused


@pytest.mark.parametrize(
    ("before", "after", "is_refused"),
    [
        pytest.param([], [OFFICE], True, id="first ranges"),
        pytest.param([OFFICE, PODS], [OFFICE], True, id="pods removed"),
        pytest.param([OFFICE, PODS], [PODS], False, id="pods stay"),
        pytest.param([OFFICE], [OFFICE, "192.0.2.0/24"], False, id="pods were already shut out"),
    ],
)
def test_an_edit_may_not_shut_out_pods_that_are_admitted(before, after, is_refused):
    network, former = (make_preset(**with_ranges(*ranges)) for ranges in (after, before))
    assert list_details(make_model(), network, former) == [PODS_ARE_SHUT_OUT] * is_refused


@pytest.mark.parametrize("has_completed", [True, False])
def test_ranges_only_count_as_running_after_a_complete_deployment(has_completed):
    network = make_preset(**with_ranges(OFFICE))
    facts = {"is_complete": False, "completed": network if has_completed else None}
    assert list_details(make_model(), network, network, facts=facts) == [PODS_ARE_SHUT_OUT] * (not has_completed)


def test_another_operators_gateway_is_not_judged():
    network = make_preset(**with_ranges(OFFICE))
    assert check(make_model(), network, steps=change_step(list_steps(network), "east/address", managed=False)) is None


WIDENED = make_service(ranges=[OFFICE, PODS], externalTrafficPolicy="Cluster")


@pytest.mark.parametrize(
    ("case", "is_refused"),
    [
        ("undone", True),
        ("kept", False),
        ("not compared", False),
        ("another field", False),
        ("another Service", False),
        ("another cluster", False),
    ],
)
def test_a_manual_range_that_admits_the_pods_is_not_undone(case, is_refused):
    network = make_preset(**with_ranges(OFFICE))
    step = replace(find_step(network, GATEWAY_ID), cluster="west" if case == "another cluster" else "east")
    name = "other" if case == "another Service" else "haproxy-ingress"
    ranges = [OFFICE, PODS] if case == "another field" else [OFFICE]
    model = make_model(WIDENED)
    model.install(step, make_service(name=name, ranges=ranges, externalTrafficPolicy="Local"))
    model.edit(step, {**WIDENED, "metadata": {**WIDENED["metadata"], "name": name}})
    decided = {"kept": {"action": "none"}, "not compared": {"drift": None}}.get(case, {})
    decisions = {GATEWAY_ID: replace(model.choose(step), **decided)}
    steps = change_step(list_steps(network), GATEWAY_ID, cluster=step.cluster)
    assert list_details(model, network, network, steps=steps, decisions=decisions) == [PODS_ARE_SHUT_OUT] * is_refused


# ---------------------------------------------------------------- the other clusters' nodes

PUBLIC = {"ip": "198.51.100.1"}


@pytest.mark.parametrize(
    ("entries", "cluster", "is_refused"),
    [
        pytest.param([PUBLIC, {"hostname": "lb.test"}], {}, True, id="public address"),
        pytest.param([PUBLIC, {"ip": "10.0.0.9"}], {}, False, id="also a private address"),
        pytest.param([], {"provider": "gcp"}, True, id="new balancer in a cloud"),
        pytest.param([], {"provider": "gcp", "gateway_annotations": {"type": "Internal"}}, False, id="annotated"),
        pytest.param([], {}, False, id="new balancer elsewhere"),
    ],
)
def test_a_public_gateway_must_admit_the_nodes_of_the_other_clusters(entries, cluster, is_refused):
    network = make_preset(*PAIR, cluster=cluster, **with_ranges(PODS))
    assert list_details(make_model(make_service(*entries)), network) == [NODES_ARE_SHUT_OUT] * is_refused


@pytest.mark.parametrize(
    ("nodes", "ranges", "is_refused"),
    [
        pytest.param(PAIR[:1], [PODS], True, id="cluster added"),
        pytest.param(PAIR, [], True, id="narrowed"),
        pytest.param(PAIR, [PODS, OFFICE], False, id="already shut out"),
    ],
)
def test_an_edit_may_not_shut_out_a_new_or_an_admitted_cluster(nodes, ranges, is_refused):
    network, former = make_preset(*PAIR, **with_ranges(PODS)), make_preset(*nodes, **with_ranges(*ranges))
    assert list_details(make_model(make_service(PUBLIC)), network, former) == [NODES_ARE_SHUT_OUT] * is_refused


def test_a_cluster_does_not_reach_its_own_gateway_from_its_public_addresses():
    model = make_model()
    model.add(make_service(PUBLIC), cluster="west")
    assert check(model, make_preset(*PAIR, **with_ranges(PODS))) is None


@pytest.mark.parametrize(
    ("ranges", "advice"),
    [(PODS, [NODE_ADDRESS_CAVEAT]), (OFFICE, [LARGER_RANGE, NODE_ADDRESS_CAVEAT])],
    ids=["nodes", "pods and nodes"],
)
def test_each_kind_of_source_has_its_own_advice(ranges, advice):
    error = check(make_model(make_service(PUBLIC)), make_preset(*PAIR, **with_ranges(ranges)))
    assert error.remedy.splitlines()[1:] == advice
