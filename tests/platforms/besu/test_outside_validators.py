"""A chain's rules change only if the deployment can update every validator that the ledger lists."""

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.recording.founding_record import build_initial_record
from bevel_tui.operations.deploy.run.network_records import find_outdated_records
from bevel_tui.records.objects import KubeObject
from tests.laws.cluster_model import ClusterModel
from tests.marks import repeated
from tests.platforms.networks import besu


def chain(**settings):
    places = {"mint": "east", "buyer": "west"}
    organizations = [{"name": name, "cluster": places[name], "besu": {"validators": 1}} for name in places]
    return besu(platform=settings, organizations=organizations)


def list_refused(proposal):
    return [refusal.effect.code for refusal in proposal.refusals]


def interrupt_deployment(model, network):
    proposal = model.propose(network)
    record = model.evaluate(lambda running: build_initial_record(proposal, running, is_changing=True), network)
    for name, documents in find_outdated_records(proposal, record, None).items():
        model.objects_in(network.cluster(name).context).update({KubeObject(each).ref: each for each in documents})


def start_chain(*outsiders):
    model = ClusterModel()
    model.deploy(chain(evm_version="cancun", block_period=6)).enforce()
    model.ledger_lists = {"validators": dict.fromkeys(("0x1", "0x2", *outsiders), "")}
    return model


@pytest.mark.parametrize("edit", [{"block_period": 2}, repeated({"empty_block_period": 30}), {"evm_version": "osaka"}])
def test_an_outside_validator_blocks_a_rule_change(edit):
    assert start_chain().propose(chain(**edit)).error is None
    proposal = start_chain("0xb7").propose(chain(**edit))
    assert list_refused(proposal) == ["outside-validators"]
    assert "0xb7" in proposal.refusals[0].effect.reason
    assert "--allow-destructive" not in proposal.error.remedy


def test_unreadable_validators_block_only_a_new_rule_change():
    model = start_chain()
    interrupt_deployment(model, chain(block_period=2))
    model.ledger_lists = None
    assert model.propose(chain(block_period=2)).error is None
    assert list_refused(model.propose(chain(block_period=3))) == ["unknown-validators"]


def test_the_gas_limit_needs_no_agreement():
    assert start_chain("0xb7").propose(chain(gas_limit=50_000_000)).error is None


def test_a_rule_change_that_has_begun_finishes_with_a_warning():
    model = start_chain()
    interrupt_deployment(model, chain(block_period=2))
    model.ledger_lists["validators"]["0xb7"] = ""
    proposal = model.propose(chain(block_period=2))
    assert proposal.error is None
    assert ("outside-validators", "warning") in [(effect.code, effect.kind) for effect in proposal.effects]
    assert list_refused(model.propose(chain(block_period=3))) == ["outside-validators"]


def test_another_operators_validator_does_not_lead_to_a_new_ledger():
    proposal = start_chain().propose(seen_by(chain(block_period=2), ["mint"]))
    assert "rule-is-fixed" in list_refused(proposal)
    assert "--allow-destructive" not in proposal.error.remedy


@pytest.mark.parametrize("rule", [{"block_period": 2}, {"gas_limit": 50_000_000}])
def test_a_needless_consent_does_not_turn_a_rule_change_into_a_new_ledger(rule):
    model = start_chain()
    proposal = model.propose(chain(**rule), allowed=("genesis",))
    assert proposal.error is None
    assert proposal.removed == ()
    assert proposal.new_record.founding == model.propose(chain(**rule)).new_record.founding


def test_a_needless_consent_does_not_bypass_a_validator_outside_the_preset():
    proposal = start_chain("0xb7").propose(chain(block_period=2), allowed=("genesis",))
    assert list_refused(proposal) == ["outside-validators"]


def test_a_new_ledger_starts_with_the_changed_rules():
    proposal = start_chain("0xb7").propose(chain(block_period=2, chain_id=41), allowed=("genesis",))
    assert proposal.error is None
    assert proposal.new_record.founding.platform.block_period == 2
