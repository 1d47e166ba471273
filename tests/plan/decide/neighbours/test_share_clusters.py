"""Each rule about sharing a cluster reaches the proposal, as a conflict, a warning or a changed plan."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.neighbour_networks import OtherNetworks
from bevel_tui.plan.decide.neighbours.share_clusters import share_clusters
from bevel_tui.platforms.common.shared_charts import EXISTING_STORAGE_CLASS
from bevel_tui.records.steps import Expected, ObjectRef
from tests.plan.decide.effects.release_model import (
    ONE_VALIDATOR,
    ReleaseModel,
    deploy,
    make_preset,
    read_last_deployment,
)
from tests.plan.decide.gateways.neighbour_plans import (
    GATEWAY_ID,
    NODE_ID,
    STAGE_NODE_ID,
    change_step,
    list_steps,
    make_neighbour,
    make_stage,
    share,
    with_external_dns,
    with_ranges,
)


def propose(network, shared, steps=None, **fields):
    return share_clusters(ReleaseModel().make_proposal(network, steps, shared=shared, **fields))


def list_warnings(proposal):
    assert proposal.conflict is None
    return [(notice.code, notice.text) for notice in proposal.notices]


@pytest.mark.parametrize(
    ("own", "other", "beginning"),
    [
        (
            {},
            {"gateway": "ambassador", "cluster": {"domain": "east.trade.test"}},
            "Another network already uses this domain",
        ),
        ({}, {"owners": ["alpha"]}, "This network conflicts with another network"),
        ({}, {"ports": "15010-15040"}, "Another network uses the gateway ports"),
        ({}, {"cluster": {"gateway_address": "192.0.2.1"}}, "The gateway in cluster east is managed by network stage"),
        (with_ranges("10.0.0.0/8"), {}, "A shared gateway would not enforce the source ranges"),
        (with_external_dns(), with_external_dns(provider="google"), "Network stage installed external-dns"),
    ],
    ids=["domain", "release", "port", "address", "ranges", "external-dns"],
)
def test_a_refusal_becomes_the_conflict(own, other, beginning):
    assert propose(make_preset(**own), share(make_stage(**other))).conflict.message.startswith(beginning)


def test_a_taken_owner_id_becomes_the_conflict():
    def make_environment(context):
        return make_preset(
            cluster={"context": context, "domain": f"{context}.zone.test"}, **with_external_dns(zone="zone.test")
        )

    model = deploy(make_environment("prod"))
    model.responding = ("prod",)
    conflict = share_clusters(model.make_proposal(make_environment("test"))).conflict
    assert conflict.message.startswith("Network trade also runs in context prod")


@pytest.mark.parametrize(("command", "is_refused"), [("destroy", True), ("back-up", False)])
def test_a_conflict_only_stops_a_command_that_changes_releases(command, is_refused):
    proposal = propose(make_preset(), share(make_stage(owners=["alpha"])), command=command)
    assert (proposal.conflict is not None) is is_refused


@pytest.mark.parametrize("is_running", [False, True])
def test_an_organization_may_not_move_into_another_networks_namespace(is_running):
    neighbour = make_neighbour(make_stage(), STAGE_NODE_ID, namespace="alpha-bes", release="other")
    fields = {"last": read_last_deployment(make_preset())} if is_running else {}
    conflict = propose(make_preset(), share(neighbour), **fields).conflict
    details = ("cluster east: namespace alpha-bes belongs to network stage",)
    assert (conflict and conflict.details) == (None if is_running else details)


def test_the_plan_gets_the_ports_of_the_other_network():
    proposal = propose(make_preset(), share(make_stage()))
    ports = proposal.plan.step(GATEWAY_ID).values["controller"]["service"]["extraPorts"]
    assert ([entry["port"] for entry in ports], list_warnings(proposal)) == ([15010, 15100], [])


def test_a_plan_without_neighbours_stays_as_it_is():
    proposal = ReleaseModel().make_proposal(make_preset())
    assert share_clusters(proposal).plan is proposal.plan


@pytest.mark.parametrize(("command", "clusters"), [("destroy", ("east",)), ("check", ("east", "west"))])
def test_nothing_is_changed_in_a_lost_cluster(command, clusters):
    proposal = ReleaseModel().make_proposal(
        make_preset(ONE_VALIDATOR, {"validators": 0, "members": 1}), command=command
    )
    attendance = replace(proposal.attendance, lost_clusters=frozenset({"west"}))
    steps = share_clusters(replace(proposal, attendance=attendance)).plan.steps
    assert {step.cluster for step in steps if step.kind == "release"} == set(clusters)


@pytest.mark.parametrize("is_owner_removed", [False, True])
def test_a_storage_class_is_not_reused_if_it_goes_with_its_release(is_owner_removed):
    storage_class = Expected(ObjectRef("storage.k8s.io/v1", "StorageClass", "fast"))
    steps = change_step(list_steps(make_preset()), NODE_ID, expects=(storage_class,))
    steps = [step for step in steps if not (is_owner_removed and step.id == "east/alpha-bes/genesis")]
    shared = OtherNetworks(storage_classes={("east", "fast"): ("alpha-bes", "genesis")})
    proposal = propose(make_preset(), shared, steps, last=read_last_deployment(make_preset()))
    assert (EXISTING_STORAGE_CLASS in proposal.plan.step(NODE_ID).patches) is not is_owner_removed


def test_ignored_annotations_are_a_warning():
    proposal = propose(make_preset(), share(make_stage(cluster={"gateway_annotations": {"team": "a"}})))
    assert [code for code, _ in list_warnings(proposal)] == ["gateway-annotations-differ"]


@pytest.mark.parametrize(
    ("ports", "has_neighbour", "is_warned"),
    [
        pytest.param((443, 15010, 15012), True, True, id="beyond the range"),
        pytest.param((443, 15010, 15011), True, False, id="at its end"),
        pytest.param((443, 15010, 15012), False, False, id="no other network"),
    ],
)
def test_a_port_that_other_networks_have_pushed_out_of_the_range_is_a_warning(ports, has_neighbour, is_warned):
    network = make_preset(gateway={"type": "haproxy", "p2p_ports": "15010-15011"})
    steps = change_step(list_steps(network), "east/address", ports=ports)
    text = (
        "The networks in cluster east have used up ports 15010-15011, so this network uses ports up to 15012. "
        "Allow them in your firewall, and extend `gateway.p2p_ports`."
    )
    shared = share(make_stage()) if has_neighbour else OtherNetworks()
    assert list_warnings(propose(network, shared, steps)) == [("gateway-ports-full", text)] * is_warned


def with_values(timeout):
    return {"pods": {"roles": {"gateway": {"values": {"controller": {"config": {"timeout-client": timeout}}}}}}}


@pytest.mark.parametrize(
    ("own", "other", "owner", "is_warned"),
    [
        pytest.param(with_values("5m"), {}, "stage", True, id="guest"),
        pytest.param(with_values("5m"), {}, "trade", False, id="owner"),
        pytest.param(with_values("5m"), with_values("5m"), "stage", False, id="same values"),
        pytest.param({}, with_values("5m"), "stage", False, id="no values"),
    ],
)
def test_a_guest_is_told_once_that_its_gateway_values_have_no_effect(own, other, owner, is_warned):
    shared = share(make_stage(**other, **with_external_dns()), owner=owner)
    text = (
        "The gateway in cluster east has the Helm values of network stage, which installed it, so this preset's values "
        "for the gateway have no effect. Set them in both presets."
    )
    warnings = list_warnings(propose(make_preset(**own, **with_external_dns()), shared))
    assert [warning for warning in warnings if warning[0] != "external-dns-differs"] == [
        ("gateway-values-differ", text)
    ] * is_warned


def test_values_are_not_compared_with_an_unknown_preset():
    neighbour = replace(make_neighbour(make_stage()), preset=None)
    assert list_warnings(propose(make_preset(**with_values("5m")), share(neighbour))) == []
