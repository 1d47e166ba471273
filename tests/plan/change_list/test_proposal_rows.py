"""The list of changes for proposals whose decisions follow from comparing two plans."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.changes.node_effects import NodeChange
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.operations.deploy.plan_diff import value_differences
from bevel_tui.plan.build import build
from bevel_tui.plan.change_list.preset_rows import list_secret_values
from bevel_tui.plan.change_list.proposal_rows import list_change_rows
from bevel_tui.plan.changes import has_changed
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.proposal import NOT_DEPLOYED, NodeWork, propose_plan
from bevel_tui.plan.decide.removals.lost_redundancy import warn_about_critical_clusters
from bevel_tui.plan.observed.observed_state import ObservedState
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.pod_roles import find_roles
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.pods import Pods
from tests.marks import repeat_except

#: only the presence of a Helm revision matters here
REVISIONS = (object(),)


def propose_change(before, after):
    record = before and replace(RecordedState.of(before), is_complete=True)
    former = {step.id: step for step in build(before, record).steps} if before else {}
    plan = build(after, record and record.after(after))
    roles = find_roles(after)
    decisions, nodes = {}, []
    for step in select_releases(plan.steps):
        if step.id not in former:
            decisions[step.id] = Decision("install", "it is not installed")
        else:
            action = "upgrade" if has_changed(former[step.id], step) else "none"
            decisions[step.id] = Decision(action, "", records=REVISIONS)
        if step.id in roles and decisions[step.id].changes:
            node_action = "restart" if step.id in former else "add"
            nodes.append(NodeChange(step.id, step.organization, step.release, roles[step.id], node_action))
    proposal = propose_plan(Command("deploy"), ObservedState(after.name), after, plan).conclude()
    last = replace(NOT_DEPLOYED, record=record, steps=tuple(former.values()))
    node_work = NodeWork(changes=tuple(nodes))
    return replace(proposal, last=last, changes=proposal.compare_with(last), decisions=decisions, nodes=node_work)


def add_label(network):
    pods = network.pods.model_copy(update={"labels": {"team": "ledger"}})
    return network.model_copy(update={"pods": pods, "probe": network.probe.model_copy(update={"timeout": 9})})


@pytest.mark.parametrize("ledger", repeat_except(PLATFORMS, "besu", "fabric", "indy"))
def test_every_ledger_lists_organizations_and_then_edits(ledger):
    network = resolve_defaults(api.load(f"{ledger}-two-clusters"))
    subjects = [row.subject for row in list_change_rows(propose_change(None, network))]
    organizations = [f"organization {each.name}" for each in network.organizations]
    channels = ["channel allchannel"] if ledger == "fabric" else []
    assert sorted(subjects) == sorted([*organizations, *channels, "gateway", "gateway"])

    label, timeout = list_change_rows(propose_change(network, add_label(network)))
    assert (label.subject, len(label.restarts)) == ("pods: labels team", 1)
    assert (timeout.subject, timeout.restarts) == ("probe: timeout", ())


def test_an_edit_that_makes_a_cluster_critical_gets_a_warning():
    network = resolve_defaults(api.load("besu-three-clusters"))
    *others, last = network.organizations
    grown = last.model_copy(update={"besu": last.besu.model_copy(update={"validators": 4})})
    uneven = network.model_copy(update={"organizations": (*others, grown)})
    proposal = propose_change(network, uneven)
    assert [effect.subject for effect in warn_about_critical_clusters(proposal)] == [last.cluster]
    assert [row.sign for row in list_change_rows(proposal)] == ["+", "+"]
    assert warn_about_critical_clusters(propose_change(network, add_label(network))) == []


def test_an_organization_that_returns_is_not_called_added():
    network = resolve_defaults(api.load("besu-haproxy"))
    empty = propose_change(None, network)
    proposal = replace(propose_change(network, network), decisions=empty.decisions, nodes=empty.nodes)
    rows = list_change_rows(proposal)
    assert {row.sign for row in rows} == {"~"}
    assert rows[1].detail == "reinstall in west: 1 member node"


def test_a_begun_organization_includes_its_installed_releases():
    network = resolve_defaults(api.load("besu-one-cluster"))
    first = propose_change(None, network)
    own_ids = [step.id for step in select_releases(first.plan.steps) if step.organization == "supplychain"]
    decisions = {**first.decisions, own_ids[0]: Decision("none", "", records=REVISIONS)}
    unfinished = replace(RecordedState.of(network), is_begun=True, is_complete=False)
    rows = list_change_rows(replace(first, last=replace(first.last, record=unfinished), decisions=decisions))
    (row,) = [row for row in rows if row.subject == "organization supplychain"]
    assert row.detail == "in east, begun by an earlier run"
    assert set(own_ids) <= set(row.steps)


def test_helm_values_hide_variables_that_are_named_like_secrets():
    network = resolve_defaults(api.load("fabric-one-cluster"))
    pods = Pods.model_validate(
        {"roles": {"peer": {"env": {"DB_PASS": "sesame1", "HSM_PIN": "sesame2", "MODE": "fast"}}}}
    )
    edited = network.model_copy(update={"pods": pods})
    old, new = ({step.id: step.values for step in select_releases(build(each).steps)} for each in (network, edited))
    text = repr(list(value_differences(old, new, hidden=set(list_secret_values(edited)))))
    assert ("sesame" in text, "DB_PASS" in text, "fast" in text) == (False, True, True)


def test_a_repair_is_listed_with_or_without_edits():
    network = resolve_defaults(api.load("besu-haproxy"))
    assert list_change_rows(propose_change(network, network)) == ()
    for wanted in (network, add_label(network)):
        proposal = replace(propose_change(network, wanted), repairs={"east/supplychain-bes/validator-2": "it is gone"})
        repair = list_change_rows(proposal)[-1]
        assert (repair.sign, repair.subject, repair.detail) == ("~", "supplychain/validator-2", "repair: it is gone")
