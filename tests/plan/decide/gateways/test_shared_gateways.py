"""A shared gateway serves all of its networks, and a network is refused if it would take or weaken what another has."""

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.gateways.shared_gateways import (
    describe_ignored_annotations,
    find_source_ranges,
    join_shared_releases,
    merge_ports_and_names,
    refuse_shared_domains,
    refuse_taken_ports,
    refuse_unenforced_ranges,
)
from bevel_tui.plan.decide.neighbour_networks import Neighbour, OtherNetworks
from bevel_tui.platforms.common.shared_charts import EXISTING_STORAGE_CLASS
from bevel_tui.records.gateways.external_dns_annotations import NEW_ANNOTATION as NAMES
from bevel_tui.records.gateways.source_ranges import RANGES_ANNOTATION
from bevel_tui.records.steps import Expected, ObjectRef
from tests.plan.decide.effects.release_model import find_step, make_preset
from tests.plan.decide.gateways.neighbour_plans import (
    GATEWAY_ID,
    NODE_ID,
    STAGE_NODE_ID,
    change_step,
    find_refusal,
    list_problems,
    list_steps,
    make_neighbour,
    make_stage,
    share,
    with_external_dns,
    with_ranges,
)

STORAGE_CLASS = Expected(ObjectRef("storage.k8s.io/v1", "StorageClass", "fast"))
EXISTING = {"existing_gateway": {"namespace": "ingress-controller", "service": "haproxy-ingress"}}


def make_ports(*numbers, **fields):
    return [{"port": number, **fields} for number in numbers]


# ---------------------------------------------------------------- merging


@pytest.mark.parametrize(
    ("base", "more", "merged"),
    [
        pytest.param({NAMES: "b,c"}, {NAMES: "a,b"}, {NAMES: "a,b,c"}, id="names"),
        pytest.param({}, {NAMES: "a"}, {NAMES: "a"}, id="first name"),
        pytest.param({NAMES: "a"}, {NAMES: None}, {NAMES: "a"}, id="no further name"),
        pytest.param({"class": "a"}, {"class": "b", "other": "c"}, {"class": "a"}, id="other text"),
        pytest.param(
            {"domainFilters": ["b.test", "a.zone.test"]},
            {"domainFilters": ["zone.test", "ab.test"]},
            {"domainFilters": ["ab.test", "b.test", "zone.test"]},
            id="domains",
        ),
        pytest.param({}, {"domainFilters": ["a.test"]}, {}, id="no filter serves every domain"),
        pytest.param(
            {"domainFilters": ["a.test"]},
            {"domainFilters": None},
            {"domainFilters": ["a.test"]},
            id="no further domain",
        ),
        pytest.param({"args": ["a"]}, {"args": ["b"]}, {"args": ["a"]}, id="other list"),
        pytest.param(
            {"ports": make_ports(3, 2, name="own")},
            {"ports": make_ports(2, 1, name="more")},
            {"ports": [*make_ports(1, name="more"), *make_ports(2, 3, name="own")]},
            id="ports",
        ),
        pytest.param({}, {"ports": ({"port": 1},)}, {"ports": ({"port": 1},)}, id="ports in a tuple"),
        pytest.param({"ports": []}, {"ports": make_ports(1)}, {"ports": make_ports(1)}, id="no ports yet"),
        pytest.param(
            {}, {"a": {"ports": make_ports(1), "b": 1}}, {"a": {"ports": make_ports(1)}}, id="new map with ports"
        ),
        pytest.param(
            {"a": {"b": 1}}, {"a": {"ports": make_ports(1)}}, {"a": {"b": 1, "ports": make_ports(1)}}, id="nested"
        ),
        pytest.param({}, {"a": {"b": 1}, "ports": [], "args": ["a"]}, {}, id="nothing to add"),
        pytest.param({"a": "text"}, {"a": {"ports": make_ports(1)}}, {"a": "text"}, id="a map does not replace text"),
        pytest.param({"a": "text"}, {"a": make_ports(1)}, {"a": "text"}, id="ports do not replace text"),
        pytest.param({"a": {"b": 1}}, {"a": "text"}, {"a": {"b": 1}}, id="text does not replace a map"),
        pytest.param({"a": make_ports(1)}, {"a": ["port"]}, {"a": make_ports(1)}, id="words are no ports"),
        pytest.param({}, {"a": [{"port": 1}, {"name": "b"}]}, {}, id="only some entries have a port"),
    ],
)
def test_only_ports_names_and_domains_are_merged(base, more, merged):
    assert merge_ports_and_names(base, more) == merged


@pytest.mark.parametrize(("owner", "ranges"), [("stage", ("10.0.0.0/8",)), ("trade", ())])
def test_a_shared_gateway_has_its_owners_settings_and_everyones_ports(owner, ranges):
    changes = {"chart_version": "0.1.0", "patches": (), "expects": ()}
    neighbour = make_neighbour(make_stage(**with_ranges("10.0.0.0/8")), GATEWAY_ID, **changes)
    steps = list_steps(make_preset())
    joined = join_shared_releases(steps, share(neighbour, owner=owner), "trade")
    (gateway,) = (step for step in joined if step not in steps)
    own = find_step(make_preset(), GATEWAY_ID)
    assert replace(gateway, values=own.values) == (replace(own, **changes) if owner == "stage" else own)
    assert [entry["port"] for entry in gateway.values["controller"]["service"]["extraPorts"]] == [15010, 15100]
    assert find_source_ranges(gateway.values) == ranges


def test_a_release_that_nobody_shares_keeps_its_values():
    values = {"ports": make_ports(2, 1)}
    steps = change_step(list_steps(make_preset()), GATEWAY_ID, values=values)
    assert join_shared_releases(steps, share(make_stage(gateway="none")), "trade") == steps


@pytest.mark.parametrize(
    ("classes", "is_reused"),
    [
        pytest.param({}, False, id="missing"),
        pytest.param({("east", "fast"): ("alpha-bes", "validator-1")}, False, id="own"),
        pytest.param({("west", "fast"): None}, False, id="in another cluster"),
        pytest.param({("east", "fast"): ("delta-bes", "validator-1")}, True, id="another release's"),
        pytest.param({("east", "fast"): None}, True, id="no release's"),
    ],
)
def test_a_storage_class_of_someone_else_is_reused(classes, is_reused):
    namesake = Expected(ObjectRef("v1", "ConfigMap", "fast", "alpha-bes"))
    step = replace(find_step(make_preset(), NODE_ID), expects=(STORAGE_CLASS, namesake))
    reusing = replace(step, expects=(namesake,), patches=(*step.patches, EXISTING_STORAGE_CLASS))
    assert join_shared_releases([step], OtherNetworks(storage_classes=classes), "trade") == (
        reusing if is_reused else step,
    )


# ---------------------------------------------------------------- conflicts


def list_conflicts(steps, *others):
    return list_problems(join_shared_releases, steps, share(*others), "trade")


def test_a_network_with_the_same_releases_looks_renamed():
    error = find_refusal(join_shared_releases, list_steps(make_preset()), share(make_stage(owners=("alpha",))), "trade")
    assert error.details == tuple(
        f"cluster east: network stage also has a release alpha-bes/{name}" for name in ("genesis", "validator-1")
    )
    assert error.remedy.startswith("A network cannot be renamed. If you changed its name, restore `name: stage`")


def test_the_same_release_in_another_cluster_is_no_conflict():
    steps = [replace(step, cluster="west") for step in list_steps(make_preset())]
    assert list_conflicts(steps, make_stage(owners=("alpha",))) == []


def test_a_host_can_only_be_routed_to_one_network():
    stage = make_stage(cluster={"domain": "east.trade.test"})
    error = find_refusal(join_shared_releases, list_steps(make_preset()), share(stage), "trade")
    assert error.details == tuple(
        f"cluster east: validator-1{suffix}.east.trade.test:443 is already routed to network stage"
        for suffix in ("rpc", "ws")
    )
    assert error.remedy.startswith("Use the other network's gateway")


@pytest.mark.parametrize("hidden", ["own", "other"])
def test_a_host_that_one_network_does_not_expose_is_no_conflict(hidden):
    node = find_step(make_preset(), NODE_ID)
    endpoints = {
        side: tuple(replace(each, exposed=side != hidden) for each in node.endpoints) for side in ("own", "other")
    }
    neighbour = make_neighbour(make_stage(), STAGE_NODE_ID, endpoints=endpoints["other"])
    assert list_conflicts([replace(node, endpoints=endpoints["own"])], neighbour) == []


def test_only_a_cluster_wide_object_other_than_a_storage_class_has_one_owner():
    common = (
        STORAGE_CLASS,
        Expected(ObjectRef("v1", "ConfigMap", "settings", "common")),
        Expected(ObjectRef("rbac.authorization.k8s.io/v1", "ClusterRole", "reader")),
    )
    steps = change_step(list_steps(make_preset()), NODE_ID, expects=common)
    assert list_conflicts(steps, make_neighbour(make_stage(), STAGE_NODE_ID, expects=common)) == [
        "cluster east: ClusterRole reader belongs to delta-bes/validator-1 of network stage"
    ]


@pytest.mark.parametrize(
    ("changes", "is_conflict"),
    [
        pytest.param({}, True, id="another edition"),
        pytest.param({"namespace": "other"}, False, id="in another namespace"),
        pytest.param({"id": "east/crds"}, False, id="for another purpose"),
        pytest.param({"origin": "own"}, False, id="no gateway"),
    ],
)
def test_a_namespace_has_room_for_one_gateway(changes, is_conflict):
    own = find_step(make_preset(), GATEWAY_ID)
    other = replace(own, chart="edge", chart_version="1.0", **changes)
    problem = (
        "cluster east: network stage has edge 1.0 in namespace ingress-controller, "
        f"but this network needs haproxy-ingress {own.chart_version} there"
    )
    assert list_conflicts([own], Neighbour("stage", (other,))) == [problem] * is_conflict


@pytest.mark.parametrize(("cluster", "is_refused"), [({}, True), (EXISTING, False)], ids=["installs", "only uses"])
def test_a_gateway_is_not_installed_beside_an_unreadable_network(cluster, is_refused):
    problem = "cluster east: the inventory of network stage cannot be read, so its gateway cannot be shared"
    steps = list_steps(make_preset(cluster=cluster))
    assert list_conflicts(steps, Neighbour("stage", readable=False)) == [problem] * is_refused


@pytest.mark.parametrize(
    ("gateway", "changes", "is_refused"),
    [
        pytest.param("ambassador", {}, True, id="another gateway"),
        pytest.param("haproxy", {}, False, id="same gateway"),
        pytest.param("ambassador", {"domain": "other.test"}, False, id="another domain"),
        pytest.param("ambassador", {"mode": "skip"}, False, id="no records are awaited"),
        pytest.param("ambassador", {"address_step": "west/address"}, False, id="gateway in another cluster"),
    ],
)
def test_a_domain_resolves_to_one_gateway(gateway, changes, is_refused):
    neighbour = make_neighbour(make_stage(gateway=gateway), "east/dns", **{"domain": "east.trade.test", **changes})
    problem = "cluster east: east.trade.test already resolves to the gateway of network stage"
    assert list_problems(refuse_shared_domains, list_steps(make_preset()), share(neighbour)) == [problem] * is_refused


def test_networks_without_a_domain_do_not_share_one():
    steps = change_step(list_steps(make_preset()), "east/dns", domain="")
    neighbour = make_neighbour(make_stage(gateway="ambassador"), "east/dns", domain="")
    assert list_problems(refuse_shared_domains, steps, share(neighbour)) == []


@pytest.mark.parametrize(
    ("stage", "changes", "is_refused"),
    [
        pytest.param({"ports": "15010-15040"}, {}, True, id="taken"),
        pytest.param({}, {}, False, id="only HTTPS is shared"),
        pytest.param({"ports": "15010-15040", "gateway": "ambassador"}, {}, False, id="on another gateway"),
        pytest.param({"ports": "15010-15040"}, {"exposed": False}, False, id="not exposed"),
        pytest.param({"ports": "15010-15040"}, {"node_port": True}, False, id="a node port"),
    ],
)
def test_a_tcp_port_can_only_be_routed_to_one_network(stage, changes, is_refused):
    endpoints = tuple(replace(each, **changes) for each in find_step(make_preset(), NODE_ID).endpoints)
    steps = change_step(list_steps(make_preset()), NODE_ID, endpoints=endpoints)
    problem = "cluster east: port 15010 of alpha-bes/validator-1 is routed to network stage"
    assert list_problems(refuse_taken_ports, steps, share(make_stage(**stage))) == [problem] * is_refused


# ---------------------------------------------------------------- settings that only the owner controls

WIDE = "10.0.0.0/8"
NARROW = "10.0.0.0/16"


def describe_unenforced(network, owner, accepted):
    return f"cluster east: network {network} allows only {NARROW}, but the gateway is managed by network {owner} and would accept {accepted}"


@pytest.mark.parametrize(
    ("own", "other", "owner", "problems"),
    [
        pytest.param(
            [NARROW], [WIDE], "stage", [describe_unenforced("trade", "stage", WIDE)], id="a guest is stricter"
        ),
        pytest.param(
            [NARROW], [], "stage", [describe_unenforced("trade", "stage", "all addresses")], id="the owner is open"
        ),
        pytest.param([WIDE], [NARROW], "trade", [describe_unenforced("stage", "trade", WIDE)], id="the owner widens"),
        pytest.param([WIDE], [NARROW], "stage", [], id="a guest is wider"),
        pytest.param([NARROW], [WIDE], "trade", [], id="the owner narrows"),
    ],
)
def test_a_shared_gateway_must_enforce_the_ranges_of_each_network(own, other, owner, problems):
    shared = share(make_stage(**with_ranges(*other)), owner=owner)
    assert (
        list_problems(refuse_unenforced_ranges, list_steps(make_preset(**with_ranges(*own))), shared, "trade")
        == problems
    )


def test_a_guest_does_not_answer_for_the_ranges_of_another_guest():
    shared = share(make_stage(), make_stage(name="test", **with_ranges(NARROW)))
    assert list_problems(refuse_unenforced_ranges, list_steps(make_preset()), shared, "trade") == []


def test_a_network_takes_over_a_gateway_that_its_owner_no_longer_installs():
    shared = share(make_stage(gateway="none"), make_stage(name="test", **with_ranges(NARROW)))
    assert list_problems(refuse_unenforced_ranges, list_steps(make_preset()), shared, "trade") == [
        describe_unenforced("test", "trade", "all addresses")
    ]


@pytest.mark.parametrize("changes", [{"managed": False}, {"origin": "own"}], ids=["another operator's", "no gateway"])
def test_only_the_ranges_of_this_operators_gateways_are_compared(changes):
    steps = change_step(list_steps(make_preset(**with_ranges(NARROW))), GATEWAY_ID, **changes)
    assert list_problems(refuse_unenforced_ranges, steps, share(make_stage()), "trade") == []


@pytest.mark.parametrize(
    ("values", "ranges"),
    [
        pytest.param({"a": 1, "b": {"loadBalancerSourceRanges": [WIDE]}}, (WIDE,), id="nested"),
        pytest.param({"loadBalancerSourceRanges": [WIDE], RANGES_ANNOTATION: NARROW}, (WIDE,), id="the field wins"),
        pytest.param({RANGES_ANNOTATION: "10.0.0.1/8, 10.0.0.0/16"}, (WIDE, NARROW), id="annotation"),
        pytest.param({RANGES_ANNOTATION: "office"}, (), id="invalid"),
    ],
)
def test_the_ranges_are_found_in_a_gateways_values(values, ranges):
    assert find_source_ranges(values) == ranges


@pytest.mark.parametrize(("owner", "is_warned"), [("stage", True), ("trade", False)])
def test_a_guest_is_told_which_annotations_the_gateway_does_not_get(owner, is_warned):
    annotations = {"same": "a", "scheme": "internal", RANGES_ANNOTATION: WIDE}
    own = make_preset(cluster={"gateway_annotations": annotations}, **with_external_dns())
    other = make_stage(cluster={"gateway_annotations": {"same": "a", "team": "b"}}, **with_external_dns())
    warning = (
        "The gateway in cluster east has the annotations of network stage, which installed it. These differ from this "
        "network's: scheme, team. Set the same `clusters[].gateway_annotations` in both presets."
    )
    assert describe_ignored_annotations(list_steps(own), share(other, owner=owner), "trade") == [warning] * is_warned
