"""On every ledger, a deployment without one organization leaves its steps pending, or names it as needed."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path

import pytest
import yaml

from bevel_tui.network.changes.history import of_data, to_data
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.plan.decide.absence.needed_organizations import can_change_records, map_step_needs
from bevel_tui.plan.decide.effects.permanence.way_back import announce_permanent_changes
from bevel_tui.plan.decide.steps.release_digests import release_digest
from bevel_tui.plan.ownership import awaited_steps
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.records.errors import BevelError, Code
from tests.laws import sample_networks
from tests.laws.cases import BASES, CASES
from tests.laws.cluster_model import ClusterModel
from tests.marks import repeat_except
from tests.network.documents import build_network
from tests.operations.deploy.absence.outages import TRADE, edit

LABELS = ("pods", {"labels": {"team": "ledger"}})


def propose_without(ledger, name, *changes, **options):
    wanted = edit(sample_networks.make_network(ledger), *changes)
    return sample_networks.deploy_in_turn((ledger,)).propose(wanted, left_alone=(name,), **options)


@pytest.mark.parametrize("ledger", repeat_except(sample_networks.NODES, "besu", "fabric", "indy"))
def test_a_pod_setting_stays_pending_and_no_step_waits_for_it(ledger):
    proposal = propose_without(ledger, "gamma", LABELS)
    assert proposal.error is None and list(proposal.pending) == ["gamma"]
    assert not any(step.managed for step in proposal.plan.steps if step.cluster == "south" and step.kind != "handoff")
    assert not awaited_steps(proposal.plan.steps)
    changed_ids = {step.id for step in proposal.changes.steps}
    assert changed_ids.isdisjoint(map_step_needs(proposal))


def test_no_step_waits_for_the_hostnames_of_an_absent_organization():
    proposal = propose_without("besu", "alpha", ("organizations.1.besu.members", 2))
    names = {name for step in proposal.plan.steps if step.managed for wait in step.waits for name in wait.names}
    assert {name.split(".")[-3] for name in names} == {"west", "south"}


def test_the_record_keeps_the_state_that_the_absent_organization_has():
    proposal = propose_without("besu", "gamma", ("organizations.2.besu.members", 2), LABELS)
    stored = of_data(to_data(proposal.new_record), proposal.network)
    assert "south/gamma-bes/member-gamma-2" in stored.pending["gamma"]
    assert stored.last_states["gamma"].applied == proposal.former_state.applied


def test_consent_does_not_allow_removing_the_node_of_an_absent_organization():
    proposal = propose_without("corda", "gamma", ("organizations.2.corda.nodes", 2))
    world = sample_networks.deploy_in_turn(("corda",))
    assert world.deploy(proposal.network).error is None
    smaller = world.propose(sample_networks.make_network("corda"), left_alone=("gamma",), allowed=("gamma",))
    assert [(one.effect.code, one.effect.organization) for one in smaller.refusals] == [
        ("organization-needed", "gamma")
    ]


def test_a_change_that_needs_a_new_ledger_is_refused_for_that_reason():
    proposal = propose_without("besu", "gamma", ("platform.chain_id", 77))
    assert {refusal.effect.name for refusal in proposal.refusals} == {"genesis"}


@pytest.mark.parametrize(
    ("members", "away", "expected"),
    [(3, ["east"], True), (3, ["west", "south"], False), (2, ["west"], True), (2, ["east"], False)],
)
def test_any_two_runs_that_may_change_the_records_share_a_cluster(members, away, expected):
    arguments = ("besu", None, "trade", sample_networks.ORGANIZATIONS[:members])
    proposal = sample_networks.deploy_in_turn(arguments).propose(sample_networks.make_network(*arguments))
    errors = dict.fromkeys(away, BevelError(Code.CLUSTER_UNREACHABLE, "It does not respond."))
    assert (
        can_change_records(replace(proposal, attendance=replace(proposal.attendance, away_clusters=errors))) is expected
    )


def list_needed_names(proposal):
    return [one.effect.organization for one in proposal.refusals if one.effect.code == "organization-needed"]


@pytest.mark.parametrize(
    ("changes", "needed"),
    [
        ([("organizations.2.besu.members", 2)], ["alpha", "gamma"]),
        ([("clusters.2.pods", {"labels": {"team": "ledger"}})], ["alpha", "gamma"]),
        ([("probe", {"timeout": 9})], ["alpha", "gamma"]),
        ([("clusters.2.context", "renamed")], []),
        ([], []),
    ],
    ids=["absent-node", "absent-cluster", "no-step", "context", "repair"],
)
def test_a_minority_of_the_clusters_stores_no_edit(changes, needed):
    wanted = edit(sample_networks.make_network("besu"), *changes)
    proposal = sample_networks.deploy_in_turn(("besu",)).propose_without(wanted, "east", "south")
    assert list_needed_names(proposal) == needed


def test_an_edit_that_only_changes_patches_is_pending_and_needs_a_majority():
    case = next(one for one in CASES["fabric"] if one.path == "vault.auth_delegator")
    before, after = (resolve_defaults(build_network(one)) for one in case.make_documents(BASES["fabric"]))
    first, second = after.organizations
    model = ClusterModel()
    model.deploy(before).enforce()

    proposal = model.propose_without(after, second.cluster)

    digests = {step.id: release_digest(step, "", {}) for step in select_releases(proposal.former_steps)}
    releases = select_releases(proposal.plan.steps, second.name)
    upgraded_ids = tuple(step.id for step in releases if release_digest(step, "", {}) != digests[step.id])
    assert proposal.pending == {second.name: upgraded_ids}
    assert list_needed_names(model.propose_without(after, first.cluster)) == [first.name]


def test_a_shared_gateway_is_no_pending_change():
    other = sample_networks.GatewayNeeds("haproxy", domain="other", ports="15210-15243")
    neighbour = ("besu", other, "other", sample_networks.ORGANIZATIONS, sample_networks.SITES, "x")
    model = sample_networks.deploy_in_turn(("besu",), neighbour)
    network = sample_networks.make_network("besu")
    assert model.propose(network, left_alone=("gamma",)).pending == {}
    assert model.propose_without(network, "east", "south").error is None


def test_a_minority_cannot_record_an_absent_organization_as_closed():
    network = edit(sample_networks.make_network("fabric"), ("access", "public"), ("organizations.2.exposure", "open"))
    model = ClusterModel()
    model.deploy(network).enforce()
    assert list_needed_names(model.propose_without(network, "east", "south", close=True)) == ["alpha", "gamma"]


def test_a_minority_can_repair_while_a_removal_is_pending():
    token, closed = (
        edit(sample_networks.make_network("besu"), ("exposure", {"rpc": rpc})) for rpc in ("token", "none")
    )
    model = ClusterModel()
    model.deploy(token).enforce()
    model.deploy(closed, left_alone=("gamma",)).enforce()
    proposal = model.propose_without(closed, "west", "south")
    assert proposal.removals.deferred and proposal.error is None


@pytest.mark.parametrize("away", [(), ("north",), ("west",)], ids=["present", "north", "west"])
def test_an_absence_does_not_make_a_change_permanent(away):
    network = build_network(yaml.safe_load(Path(TRADE).read_text()), ("platform.chaincodes", []))
    model = ClusterModel()
    model.deploy(network).enforce()
    insurer = {"name": "insurer", "cluster": "east", "fabric": {"orderers": 0, "peers": 1}}
    proposal = model.propose_without(edit(network, ("organizations.3", insurer)), *away)
    proposal = proposal.add(announce_permanent_changes(proposal))
    assert proposal.error is None
    assert [one.subject for one in proposal.effects if one.code == "permanent-change"] == ["insurer"]
