"""A key that an unfinished deployment has only planned is not lost, for any command."""

from __future__ import annotations

import functools
from dataclasses import replace

import pytest

from bevel_tui.backup.decide.completeness import missing_objects
from bevel_tui.backup.decide.select_objects import select_backup
from bevel_tui.network.changes.history import to_data
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.model import Network
from bevel_tui.network.save import dump
from bevel_tui.operations.deploy.recording.founding_record import build_initial_record
from bevel_tui.operations.deploy.run.network_records import find_outdated_records
from bevel_tui.plan.network_facts import build_network_facts
from bevel_tui.plan.observed.stored_records import founding_ref
from bevel_tui.records.objects import KubeObject
from tests.laws.cluster_model import ClusterModel
from tests.sampling import repeat_unless
from tests.sequences import networks

USER = {"users": [{"name": "clerk"}]}
EDITS = [("fabric", USER), *((name, {small.grows: 2}) for name, small in networks.PLATFORMS.items())]


def make_network(platform, **nodes):
    document = networks.make_preset(platform, 1)
    document["organizations"][1][networks.PLATFORMS[platform].nodes] |= nodes
    if platform == "indy":  # source ranges do not apply to its node ports
        document["access"] = "public"
    return resolve_defaults(Network.model_validate(document))


@functools.cache
def deploy_world(platform):
    model = ClusterModel()
    model.deploy(make_network(platform)).enforce()
    return model


def begin_deployment(platform, network):
    """The clusters after a run that stored its records, and was killed before its first step."""
    model = deploy_world(platform).copy()
    proposal = model.propose(network)
    record = build_initial_record(proposal, proposal.running, is_changing=True)
    for document in find_outdated_records(proposal, record, None)["east"]:
        model.objects_in("east")[KubeObject(document).ref] = document
    return model


@pytest.mark.parametrize(
    ("platform", "nodes"), repeat_unless(EDITS, lambda edit: edit[0] in {"besu", "fabric", "indy", "corda"})
)
def test_planned_key_blocks_neither_preset_nor_the_backup(platform, nodes):
    edited = make_network(platform, **nodes)
    model = begin_deployment(platform, edited)
    assert model.propose(edited).last.losses == ()
    assert model.propose(make_network(platform)).last.losses == ()
    backup = select_backup(edited.organizations[1], model.propose(edited, "back-up"))
    assert missing_objects(edited, backup) == ()


def test_established_key_is_still_lost_during_an_unfinished_deployment():
    edited = make_network("fabric", **USER)
    model = begin_deployment("fabric", edited)
    model.delete_objects("east", lambda ref: (ref.namespace, ref.name) == ("beta-net", "peer0-msp"))
    assert [loss.organization for loss in model.propose(edited).last.losses] == ["beta"]
    backup = select_backup(edited.organizations[1], model.propose(edited, "back-up"))
    assert [ref.name for ref in missing_objects(edited, backup)] == ["peer0-msp"]


def test_key_of_the_installed_revision_is_lost_although_no_record_lists_it():
    edited = make_network("fabric", **USER)
    model = begin_deployment("fabric", edited)
    records = {ref: obj for ref, obj in model.objects_in("east").items() if ref.namespace == "bevel-tui"}
    model.deploy(edited).enforce()
    model.objects_in("east").update(records)
    model.delete_objects("east", lambda ref: ref.name == "clerk-msp")
    assert [loss.organization for loss in model.propose(edited).last.losses] == ["beta"]


def test_diagnosis_is_told_which_keys_are_only_planned():
    edited = make_network("fabric", **USER)
    founding = begin_deployment("fabric", edited).objects_in("east")[founding_ref("trade")]["data"]
    facts = build_network_facts(edited, dump(edited), founding)
    assert {key for step in facts.steps for key in step.unproven} == {
        "Secret/beta-net/clerk-msp",
        "Secret/beta-net/clerk-tls",
    }


def test_backup_of_a_cluster_that_missed_a_deployment_is_complete():
    edited = make_network("fabric", **USER)
    backup = select_backup(edited.organizations[1], deploy_world("fabric").propose(edited, "back-up"))
    assert missing_objects(edited, backup) == ()


def test_pending_key_of_an_absent_organization_is_not_expected():
    edited = make_network("fabric", **USER)
    proposal = deploy_world("fabric").propose(edited)
    state = replace(proposal.new_record, pending={"beta": ("peer0",)}, last_states={"beta": proposal.last.record})
    facts = build_network_facts(edited, dump(edited), to_data(state))
    expected = {key for step in facts.steps for key in step.produces if key not in step.unproven}
    assert ("Secret/beta-net/peer0-msp" in expected, "Secret/beta-net/clerk-msp" in expected) == (True, False)
