"""Two laws about `decide`, for two networks, three clusters and all ledgers.

1. The way does not matter: a state that a first deployment may not reach is refused on every other way too.
2. No command changes a cluster that is not the recorded one, or costs the ledger its quorum, without a consent that says so.
"""

from __future__ import annotations

from ipaddress import ip_network

import pytest
from hypothesis import Phase, example, given, settings
from hypothesis import strategies as st

from bevel_tui.plan.observed.observed_state import Forbidden, NoAnswer
from bevel_tui.platforms.common.membership import list_nodes
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.steps import AddressStep, ObjectRef, ReleaseStep
from tests.laws.sample_networks import (
    NODES,
    ORGANIZATIONS,
    SITES,
    GatewayNeeds,
    deploy_in_turn,
    list_gateways,
    make_network,
)
from tests.marks import repeat_except
from tests.sampling import count_examples

#: the field that counts a ledger's members, and how many of n it needs for good. Others vote leaving members out
QUORUMS = {
    "indy": ("stewards", lambda n: n - (n - 1) // 3),
    "substrate": ("validators", lambda n: 2 * n // 3 + 1),
    "fabric": ("orderers", lambda n: n // 2 + 1),
}
NEIGHBOUR_PORTS = "15010-15043"
WIDE, NARROW = ("10.0.0.0/8",), ("10.1.0.0/16",)


def sample_ledgers(*always):
    return pytest.mark.parametrize("ledger", repeat_except(NODES, *always))


def draw_cases(count):
    """Seeded cases. They are small already, so nothing is gained by shrinking."""
    return settings(max_examples=count, deadline=None, derandomize=True, phases=(Phase.explicit, Phase.generate))


# ---------------------------------------------------------------- the way does not matter


def describe_neighbour(edge):
    return ("besu", edge._replace(ports=NEIGHBOUR_PORTS), "other", ORGANIZATIONS[:2], SITES, "other")


def reach_first(ledger, wanted, neighbour):
    world = deploy_in_turn(describe_neighbour(neighbour))
    return world, world.deploy(make_network(ledger, wanted))


def reach_by_change(ledger, wanted, neighbour, gateway=None):
    world = deploy_in_turn(describe_neighbour(neighbour))
    world.deploy(make_network(ledger, GatewayNeeds(gateway or wanted.gateway)))
    return world, world.deploy(make_network(ledger, wanted), allowed=("genesis", *ORGANIZATIONS))


def reach_by_move(ledger, wanted, neighbour):
    others = [gateway for gateway in list_gateways(ledger) if gateway != wanted.gateway]
    return reach_by_change(ledger, wanted, neighbour, *others)


def reach_by_resumption(ledger, wanted, neighbour):
    world = deploy_in_turn((ledger, wanted))
    world.stop(make_network(ledger, wanted))
    assert world.deploy(make_network(*describe_neighbour(neighbour))).error is None
    return world, world.deploy(make_network(ledger, wanted))


def reach_by_restore(ledger, wanted, neighbour):
    lost_contexts = tuple(f"lost-{site}" for site in SITES)
    world = deploy_in_turn((ledger, wanted, "trade", ORGANIZATIONS, lost_contexts), describe_neighbour(neighbour))
    for source, context in zip(lost_contexts, SITES, strict=True):
        world.restore(make_network(ledger, wanted), source, context)
    return world, world.deploy(make_network(ledger, wanted))


WAYS = {
    "change": reach_by_change,
    "move": reach_by_move,
    "resumption": reach_by_resumption,
    "restore": reach_by_restore,
}


def find_ranges(values):
    nested = (find_ranges(value) for value in values.values() if isinstance(value, dict))
    return values.get("loadBalancerSourceRanges") or next(filter(None, nested), None)


def check_sharing(proposal, wanted, neighbour):
    """Check an accepted deployment by what it leaves, without the product's rules."""
    gateway = proposal.plan.step("east/gateway")
    other_steps = [step for each in proposal.shared.neighbours["east"] for step in each.steps]
    if any(isinstance(step, ReleaseStep) and step.release == gateway.release for step in other_steps):
        accepted = ip_network((find_ranges(gateway.values) or ["0.0.0.0/0"])[0])
        assert all(accepted.subnet_of(ip_network(edge.ranges[0])) for edge in (wanted, neighbour) if edge.ranges)
        own, others = (
            {port for s in steps if isinstance(s, AddressStep) and s.cluster == "east" for port in s.ports}
            for steps in (proposal.plan.steps, other_steps)
        )
        assert own & others <= {80, 443}
    elif proposal.network.platform.type != "indy":
        assert wanted.domain != neighbour.domain


ranges = st.sampled_from([(), WIDE, NARROW])


@sample_ledgers("besu", "fabric", "indy")
@draw_cases(2)
@given(
    st.sampled_from(list(WAYS)),
    st.integers(0, 1),
    st.booleans(),
    ranges,
    ranges,
    st.sampled_from(["nothing", "domain", "ports"]),
)
@example("resumption", 0, True, WIDE, (), "nothing")
@example("change", 0, False, (), (), "domain")
@example("restore", 0, True, (), (), "ports")
def test_the_way_to_a_state_does_not_matter(ledger, way, index, shares_gateway, own_ranges, other_ranges, shares):
    gateway = list_gateways(ledger)[index % len(list_gateways(ledger))]
    wanted = GatewayNeeds(gateway, own_ranges, "other" if shares == "domain" else "trade")
    if shares == "ports":
        wanted = wanted._replace(ports=NEIGHBOUR_PORTS)
    neighbour = GatewayNeeds(
        gateway if shares_gateway else ({"haproxy", "ambassador"} - {gateway}).pop(), other_ranges, "other"
    )
    first, later = (reach(ledger, wanted, neighbour)[1] for reach in (reach_first, WAYS[way]))
    # a neighbour that comes later avoids the ports of a stopped network, so that state is another one
    if first.error is not None and not (way == "resumption" and "port" in first.error.details[0]):
        assert (first.error.code, later.error and later.error.code) == (Code.GATEWAY_SHARED,) * 2
    for proposal in (first, later):
        if proposal.error is None:
            check_sharing(proposal, wanted, neighbour)
        else:
            assert not proposal.permit.grants


def test_the_gateway_s_owner_cannot_open_it_for_another_network():
    world = deploy_in_turn(
        ("besu", GatewayNeeds("haproxy", WIDE)), describe_neighbour(GatewayNeeds("haproxy", WIDE, "other"))
    )
    assert world.propose(make_network("besu", GatewayNeeds("haproxy"))).error.code is Code.GATEWAY_SHARED
    assert world.propose(make_network("besu", GatewayNeeds("haproxy", NARROW))).error is None


# ---------------------------------------------------------------- only recorded clusters, and a quorum

PRODUCTION = tuple(f"production-{site}" for site in SITES)
COMMANDS = {
    "deploy": {},
    "close": {"close": True},
    "stop": {"name": "destroy"},
    "purge": {"name": "destroy", "purge": True},
    "backup": {"name": "operate"},
}


def lead_to_namesake(world, site):
    world.cluster_by_context[site] = f"production-{site}"


def lead_to_namesake_without_records(world, site):
    lead_to_namesake(world, site)
    world.delete_records(site)


def swap_contexts(world, site):
    other = SITES[SITES.index(site) - 1]
    world.cluster_by_context |= {site: other, other: site}


MIX_UPS = {mix_up.__name__: mix_up for mix_up in (lead_to_namesake, lead_to_namesake_without_records, swap_contexts)}


def deploy_twice(ledger):
    return deploy_in_turn((ledger,), (ledger, None, "trade", ORGANIZATIONS, PRODUCTION))


@sample_ledgers("besu", "fabric", "corda")
@draw_cases(count_examples(2, 6))
@given(st.sampled_from(list(COMMANDS)), st.sampled_from(list(MIX_UPS)), st.sampled_from(SITES), st.booleans())
@example("purge", "lead_to_namesake", "west", False)
@example("purge", "lead_to_namesake_without_records", "west", False)
@example("stop", "swap_contexts", "west", False)
@example("deploy", "lead_to_namesake", "south", True)
@example("deploy", "lead_to_namesake_without_records", "west", False)
def test_no_command_changes_an_unrecorded_cluster(ledger, command, mix_up, site, does_gamma_leave):
    world = deploy_twice(ledger)
    MIX_UPS[mix_up](world, site)
    # the consent to remove an organization says nothing about clusters
    is_leaving = does_gamma_leave and command == "deploy"
    network = make_network(ledger, members=ORGANIZATIONS[:2] if is_leaving else ORGANIZATIONS)
    proposal = world.propose(network, allowed=("gamma", "quorum") if is_leaving else (), **COMMANDS[command])
    assert proposal.error is not None and proposal.error.code is Code.DESTRUCTIVE
    assert not world.list_changed_clusters(proposal)


def test_a_cluster_returns_from_an_older_backup():
    world, network = deploy_in_turn(("besu",)), make_network("besu")
    world.objects["backup"] = dict(world.objects["west"])
    for site in SITES:
        world.cluster_by_context[site] = f"second-{site}"
        world.restore(network, site, site)
    assert world.deploy(network, allowed=("old-nodes",)).error is None
    world.cluster_by_context["west"] = "third-west"
    world.restore(network, "backup", "west")
    assert world.propose(network, allowed=("old-nodes",)).error is None


@sample_ledgers("besu", "fabric", "indy", "corda")
def test_documented_operations_need_no_consent_except_to_give_up_a_cluster(ledger):
    world, network = deploy_in_turn((ledger,)), make_network(ledger)
    for command in COMMANDS.values():
        assert world.propose(network, **command).error is None
    world.cluster_by_context["west"] = "replacement"
    assert world.propose(network, "destroy").error is None
    assert world.propose(network).error.code is Code.DESTRUCTIVE  # the keys are missing
    world.restore(network, "west", "west")
    assert [refusal.effect.name for refusal in world.propose(network).refusals] == ["old-nodes"]
    assert world.deploy(network, allowed=("old-nodes",)).error is None
    world.stop(network)
    resumed = world.deploy(network)
    assert resumed.error is None and not resumed.removed


@sample_ledgers("besu", *QUORUMS)
@draw_cases(count_examples(1, 3))
@given(st.lists(st.sampled_from(ORGANIZATIONS[1:]), min_size=1, unique=True), st.booleans())
@example(["beta"], False)
@example(["beta"], True)
@example(["gamma", "beta"], False)
def test_no_removal_costs_the_quorum_without_consent(ledger, leaving, is_stopped):
    world, members = deploy_in_turn((ledger,)), ORGANIZATIONS
    if is_stopped:
        world.stop(make_network(ledger))
    for name in leaving:
        former, members = members, tuple(each for each in members if each != name)
        network = make_network(ledger, members=members)
        assert world.propose(network).error.code is Code.DESTRUCTIVE
        if world.deploy(network, allowed=(name,)).error is not None:
            assert ledger in QUORUMS
            return
        field, count_needed = QUORUMS.get(ledger, ("", None))
        counts = {each: nodes.get(field, 0) for each, nodes in zip(ORGANIZATIONS, NODES[ledger], strict=True)}
        listed = ORGANIZATIONS
        if ledger == "fabric":  # orderers that run are removed from the list one by one, with their own votes
            listed = former if is_stopped and name == leaving[0] else members
        assert count_needed is None or sum(map(counts.get, members)) >= count_needed(sum(map(counts.get, listed)))


@pytest.mark.parametrize(
    ("ledger", "list_name", "leaving"),
    [
        ("indy", "stewards", "gamma"),
        ("substrate", "authorities", "gamma"),
        ("fabric", "allchannel/consenters", "gamma"),
    ],
)
@draw_cases(count_examples(1, 4))
@given(st.integers(0, 5))
@example(0)
@example(4)
def test_members_added_by_hand_count_for_the_quorum(ledger, list_name, leaving, strangers):
    world, (field, count_needed) = deploy_in_turn((ledger,)), QUORUMS[ledger]
    nodes = list_nodes(make_network(ledger), field.removesuffix("s"))
    names = [*(release for _, release in nodes), *(f"stranger-{number}" for number in range(strangers))]
    world.ledger_lists = {list_name: {f"key of {name}": name for name in names}}
    remaining = sum(owner != leaving for owner, _ in nodes)
    total = (remaining if ledger == "fabric" else len(nodes)) + strangers
    network = make_network(ledger, members=tuple(name for name in ORGANIZATIONS if name != leaving))
    proposal = world.propose(network, allowed=(leaving,))
    assert (proposal.error is None) == (remaining >= count_needed(total))
    assert "members-from-records" not in [notice.code for notice in proposal.notices]


@sample_ledgers("besu", *QUORUMS)
def test_a_silent_ledger_is_reported_only_if_it_matters(ledger):
    world = deploy_in_turn((ledger,))
    unverified = ["settings-unverified"] if ledger in ("besu", "fabric") else []
    assert [notice.code for notice in world.propose(make_network(ledger)).notices] == unverified
    notices = world.propose(make_network(ledger, members=ORGANIZATIONS[:2])).notices
    assert [notice.code for notice in notices] == ([] if "corda" in ledger else ["members-from-records", *unverified])


# ---------------------------------------------------------------- absent, forbidden, or no answer


@pytest.mark.parametrize("failure", [Forbidden(Code.ACCESS_DENIED, "no"), NoAnswer(Code.CLUSTER_UNREACHABLE, "no")])
@pytest.mark.parametrize("kind", ["Secret", "ConfigMap", "Namespace"])
def test_silence_is_never_taken_for_absence(kind, failure):
    world = deploy_in_turn(("besu",))
    world.failures["west", kind] = failure
    with pytest.raises(BevelError) as raised:
        world.propose(make_network("besu"), allowed=("genesis", "beta"))
    assert raised.value.code is failure.code


def test_a_stop_deletes_no_data_and_keeps_a_shared_gateway():
    world = deploy_in_turn(("besu",), describe_neighbour(GatewayNeeds("haproxy", (), "other")))
    permit = world.propose(make_network("besu"), "destroy").permit
    uninstalled = {step for verb, step in permit.grants if verb == "uninstall"}
    assert "south/gateway" in uninstalled and "east/gateway" not in uninstalled
    assert not any(
        permit.allows("delete", step) for step in ("east/records", "east/alpha-bes", "east/alpha-bes/validator-1")
    )


def test_a_lost_validator_begins_no_second_ledger():
    world = deploy_in_turn(("besu",))
    world.height = 100
    world.delete_objects("east", lambda ref: ref.kind == "PersistentVolumeClaim" or "v1.validator" in ref.name)
    for site, name in zip(SITES, ORGANIZATIONS, strict=True):
        ref = ObjectRef("v1", "ConfigMap", "besu-genesis", f"{name}-bes")
        world.objects_in(site)[ref] = {"metadata": {"name": ref.name}, "data": {"genesis.json": '{"config": {}}'}}
    assert [each.effect.action for each in world.propose(make_network("besu")).refusals] == ["begin-ledger"]


@pytest.mark.parametrize("gateway", list_gateways("besu"))
def test_annotations_that_a_shared_gateway_ignores_are_reported(gateway):
    world, network = (
        deploy_in_turn(describe_neighbour(GatewayNeeds(gateway, domain="other"))),
        make_network("besu", GatewayNeeds(gateway)),
    )
    assert not world.propose(network).notices
    internal = network.clusters[0].model_copy(update={"gateway_annotations": {"example.test/internal": "true"}})
    notices = world.propose(network.model_copy(update={"clusters": (internal, *network.clusters[1:])})).notices
    assert [(notice.code, "example.test/internal" in notice.text) for notice in notices] == [
        ("gateway-annotations-differ", True)
    ]
