"""Changes to a Fabric channel with a partner: retiring it, a removal by hand, and a chaincode that few members run."""

from bevel_tui.network.changes.change_rules import list_effects
from tests.platforms.fabric.records import assets, record_deployment
from tests.platforms.fabric.test_partners import list_refusals, list_updates, network, with_ledger


def test_retiring_a_channel_needs_consent_while_a_partner_is_in_it():
    shared = record_deployment(network("a b bank", side="a b bank"))
    assert list_refusals(shared, network("a b bank")) == [("member-stays", "stays/bank")]
    own = record_deployment(network("a b bank", side="a b"))
    assert list_refusals(own, network("a b bank")) == []


def test_a_partner_that_was_removed_by_hand_is_reported_and_gets_no_new_admission():
    wanted = network("a b bank")
    admitted = record_deployment(wanted)
    removed = with_ledger(admitted, "a b")
    assert [effect.code for effect in list_effects(removed, wanted)] == ["partner-differs"]
    assert list(list_effects(with_ledger(admitted, "a b Bank"), wanted)) == []
    assert list_updates(removed, wanted) == list_updates(admitted, wanted)


def test_a_minority_can_only_commit_a_chaincode_if_the_channels_policies_allow_it():
    state = record_deployment(network("a b bank"))
    wanted = network("a b bank", chaincodes=assets(1, organizations=["b"]))
    assert list_refusals(with_ledger(state, "a b Bank"), wanted) == [("too-few-approvers", "contract/assets")]
    policies = {"LifecycleEndorsement": "OR('bMSP.peer')", "Endorsement": "ANY Endorsement"}
    assert list_refusals(with_ledger(state, "a b Bank", policies=policies), wanted) == []
