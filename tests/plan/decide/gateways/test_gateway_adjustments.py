"""The small rules that fit a gateway's plan to what its cluster has: arguments, listeners, policies and source ranges."""

from dataclasses import replace

import pytest

from bevel_tui.gateways import admission_policy, haproxy
from bevel_tui.network.needed_ranges import SANDBOX_RANGES
from bevel_tui.plan.decide.gateways.gateway_startup import describe_stuck_gateway, keep_published_services
from bevel_tui.plan.decide.gateways.listener_names import name_listeners
from bevel_tui.plan.decide.gateways.old_clusters import omit_unsupported_policies
from bevel_tui.plan.decide.gateways.sandbox_ranges import fill_sandbox_ranges
from bevel_tui.plan.decide.gateways.shared_gateways import find_source_ranges
from bevel_tui.plan.observed.observed_state import UnknownKind
from bevel_tui.records.errors import Code
from bevel_tui.records.gateways.facts import GATEWAY_API
from tests.plan.decide.effects.plain_objects import make_object
from tests.plan.decide.effects.release_model import FORBIDDEN, ONE_VALIDATOR, ReleaseModel, find_step, make_preset
from tests.plan.decide.gateways.neighbour_plans import GATEWAY_ID, change_step, list_steps, with_ranges

UNKNOWN_KIND = UnknownKind(Code.CLUSTER_UNREACHABLE, "The kind is not served.")


def list_adjusted_steps(rule, proposal):
    return [step for step in rule(proposal).plan.steps if step not in proposal.plan.steps]


# ---------------------------------------------------------------- --publish-service

PUBLISHING = ["--watch-gateway=false", "--publish-service=ingress-controller/haproxy-ingress"]


def run_haproxy(arguments, *, has_address=True, ready=1):
    model = ReleaseModel()
    pod = {"containers": [{"name": "sidecar"}, {"name": "haproxy-ingress", "args": arguments}]}
    entries = [{"ip": "192.0.2.1"}] * has_address
    model.objects_in("east")[haproxy.DAEMON_SET] = {
        "spec": {"template": {"spec": pod}},
        "status": {"numberReady": ready},
    }
    model.objects_in("east")[haproxy.SERVICE] = {"status": {"loadBalancer": {"ingress": entries}}}
    return model


@pytest.mark.parametrize(
    ("arguments", "state", "outcome"),
    [
        pytest.param(PUBLISHING, {}, "kept", id="works"),
        pytest.param(PUBLISHING, {"ready": 0}, "kept", id="has an address"),
        pytest.param(PUBLISHING, {"has_address": False}, "kept", id="is ready"),
        pytest.param(PUBLISHING, {"has_address": False, "ready": 0}, "stuck", id="waits for an address"),
        pytest.param(PUBLISHING[:1], {}, "absent", id="does not publish"),
        pytest.param(PUBLISHING[:1], {"has_address": False, "ready": 0}, "absent", id="is still starting"),
    ],
)
def test_a_gateway_keeps_publishing_its_service_unless_that_stops_it(arguments, state, outcome):
    proposal = run_haproxy(arguments, **state).make_proposal(make_preset())
    gateway = proposal.plan.step(GATEWAY_ID)
    assert list_adjusted_steps(keep_published_services, proposal) == [haproxy.publish_service(gateway)] * (
        outcome == "kept"
    )
    cause = "its pods do not start until its load balancer has an address"
    assert describe_stuck_gateway(proposal.running, gateway) == (cause if outcome == "stuck" else "")


@pytest.mark.parametrize(
    ("cluster", "is_managed"),
    [({"gateway_address": "192.0.2.9"}, True), ({}, False)],
    ids=["behind a router", "foreign"],
)
def test_some_gateways_never_publish_their_service(cluster, is_managed):
    network = make_preset(cluster=cluster)
    proposal = run_haproxy(PUBLISHING).make_proposal(
        network, change_step(list_steps(network), GATEWAY_ID, managed=is_managed)
    )
    assert keep_published_services(proposal) is proposal


# ---------------------------------------------------------------- listeners

ROUTES_ID = "east/alpha-bes/validator-1-gateway-api"


def propose_routes(*, failure=None, has_gateway=True, **changes):
    model = ReleaseModel()
    listeners = [{"name": "peers", "port": 15010, "protocol": "TCP"}]
    gateway = {**make_object("Gateway", "public", "edge", spec={"listeners": listeners}), "apiVersion": GATEWAY_API}
    model.add(*[gateway] * has_gateway)
    model.failures["east", "Gateway"] = failure
    network = make_preset(gateway="gateway-api", cluster={"existing_gateway": {"namespace": "edge", "name": "public"}})
    return model.make_proposal(network, change_step(list_steps(network), ROUTES_ID, **changes))


def test_a_route_names_the_listener_that_matches_it():
    (routes,) = list_adjusted_steps(name_listeners, propose_routes())
    assert (routes.id, routes.values["listeners"]) == (ROUTES_ID, {"validator-1-p2p": "peers"})


@pytest.mark.parametrize(
    "options",
    [{"failure": FORBIDDEN}, {"failure": UNKNOWN_KIND}, {"has_gateway": False}, {"managed": False}],
    ids=["forbidden", "no Gateway API", "no Gateway", "another operator's"],
)
def test_a_route_refers_to_its_listener_by_port_if_the_name_is_unknown(options):
    assert list_adjusted_steps(name_listeners, propose_routes(**options)) == []


def test_other_gateways_have_no_listeners():
    proposal = ReleaseModel().make_proposal(make_preset())
    assert name_listeners(proposal) is proposal


# ---------------------------------------------------------------- the admission policy

POLICY_ID = "east/ingress-controller/bevel-gateway-admission"


def propose_policy(failure, **changes):
    model = ReleaseModel()
    model.failures["east", admission_policy.KIND] = failure
    return model.make_proposal(make_preset(), change_step(list_steps(make_preset()), POLICY_ID, **changes))


def test_a_cluster_without_admission_policies_gets_an_empty_release_and_a_warning():
    proposal = propose_policy(UNKNOWN_KIND)
    emptied = admission_policy.omit_policy(find_step(make_preset(), POLICY_ID))
    assert list_adjusted_steps(omit_unsupported_policies, proposal) == [emptied]
    notices = omit_unsupported_policies(proposal).notices
    assert [(notice.level, notice.cluster, notice.code) for notice in notices] == [
        ("warning", "east", "gateway-unguarded")
    ]


@pytest.mark.parametrize(
    ("failure", "changes"),
    [(None, {}), (FORBIDDEN, {}), (UNKNOWN_KIND, {"managed": False}), (UNKNOWN_KIND, {"cluster": "west"})],
    ids=["served", "forbidden", "another operator's", "not connected"],
)
def test_the_policy_stays_unless_the_cluster_is_known_to_be_too_old(failure, changes):
    proposal = propose_policy(failure, **changes)
    assert omit_unsupported_policies(proposal) is proposal


# ---------------------------------------------------------------- the sandbox's ranges


def propose_in_sandbox(network, simulated=("east", "west")):
    proposal = ReleaseModel().make_proposal(network)
    clusters = {name: replace(one, is_simulated=name in simulated) for name, one in proposal.running.clusters.items()}
    return replace(proposal, running=replace(proposal.running, clusters=clusters))


def make_corda(name="corda-one-cluster", **fields):
    return make_preset({"notaries": 1, "nodes": 0}, name=name, ledger="corda", gateway="ambassador", **fields)


def test_a_shipped_preset_that_needs_ranges_gets_those_of_the_sandbox():
    proposal = fill_sandbox_ranges(propose_in_sandbox(make_corda()))
    assert proposal.network.exposure.source_ranges == SANDBOX_RANGES
    assert find_source_ranges(proposal.plan.step(GATEWAY_ID).values) == SANDBOX_RANGES
    assert [notice.text for notice in proposal.notices] == [
        "The simulated gateways admit only 127.0.0.0/8 and 10.0.0.0/8. On real clusters, add --source-ranges."
    ]


@pytest.mark.parametrize("case", ["real cluster", "own preset", "has ranges", "needs none"])
def test_no_other_network_gets_ranges(case):
    network = {
        "real cluster": make_corda(),
        "own preset": make_corda("trade"),
        "has ranges": make_corda(**with_ranges("192.0.2.0/24")),
        "needs none": make_preset(ONE_VALIDATOR, name="besu-one-cluster"),
    }[case]
    proposal = propose_in_sandbox(network, simulated=() if case == "real cluster" else ("east",))
    assert fill_sandbox_ranges(proposal) is proposal
