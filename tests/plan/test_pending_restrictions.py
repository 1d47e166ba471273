"""A run reports a restriction only for the organizations that receive it, and names who stays open."""

from dataclasses import replace

import pytest

from bevel_tui.network.changes.history import to_data
from bevel_tui.network.save import dump
from bevel_tui.operations.deploy.run.first_deployment import list_items_after
from bevel_tui.plan.decide.absence.missed_changes import warn_about_old_secrets
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.network_facts import build_network_facts
from bevel_tui.records.steps import SecretStep
from tests.laws import sample_networks
from tests.laws.cluster_model import ClusterModel
from tests.marks import repeated
from tests.operations.deploy.absence.outages import edit

TOKEN = ("exposure", {"rpc": "token"})
#: the generator of secp256k1, which is a valid public key
KEY = (
    "79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"
    "483ada7726a3c4655da4fbfc0e1108a8fd17b448a68554199c47d08ffb10d4b8"
)
PARTNER = ("platform.external_nodes", [{"name": "auditor", "enode": f"enode://{KEY}@192.0.2.1:30303"}])
OPENED = [(f"organizations.{index}.exposure", "open") for index in range(3)]
ALLOWLIST = ("platform.node_allowlist", True)
OPEN = "gamma stays open until a deployment includes it: "


def make_network(ledger):
    """A public network that states each restriction as off, because an omitted one would keep its running value."""
    allowlist = [("platform.node_allowlist", False)] if ledger == "besu" else []
    exposure = {"rpc": "public", "source_ranges": []}
    return edit(sample_networks.make_network(ledger), ("access", "public"), ("exposure", exposure), *allowlist)


def admit(*ranges):
    return ("exposure", {"source_ranges": list(ranges)})


def use_token(variable):
    return ("exposure", {"rpc": "token", "rpc_token": {"env": variable}})


def propose_without_gamma(ledger, before, after, **options):
    model = ClusterModel()
    model.deploy(edit(make_network(ledger), *before)).enforce()
    return model.propose_without(edit(make_network(ledger), *after), "south", **options)


def list_sentences(effects, code="restriction-pending"):
    return [effect.reason for effect in effects if effect.code == code]


@pytest.mark.parametrize(
    ("ledger", "before", "after", "opening"),
    [
        ("besu", [], [TOKEN], "anyone who can reach its gateway can still use its JSON-RPC"),
        repeated(
            "quorum", [TOKEN], [("exposure", {"rpc": "none"})], "clients with the token can still use its JSON-RPC"
        ),
        ("besu", [use_token("A")], [use_token("B")], "clients with the previous token can still use its JSON-RPC"),
        ("besu", [PARTNER], [], "its nodes still accept the external node auditor"),
        (
            "besu",
            [ALLOWLIST, ("organizations.1.besu.members", 2)],
            [ALLOWLIST],
            "its nodes still accept beta/member-beta-2",
        ),
        repeated("corda", [], [admit("10.0.0.0/8")], "the gateway in south still admits all addresses"),
        ("fabric", [admit("10.0.0.0/8")], [admit("10.1.0.0/16")], "the gateway in south still admits 10.0.0.0/8"),
        (
            "fabric",
            [("pods", {"network_policy": False})],
            [("pods", {"network_policy": True})],
            "pods in any namespace can still reach its nodes",
        ),
        ("fabric", [("pods", {"client_namespaces": ["shop"]})], [], "pods in shop can still reach its nodes"),
        ("besu", [TOKEN], [("exposure", {"rpc": "public"})], None),
        ("fabric", [admit("10.1.0.0/16")], [admit("10.0.0.0/8")], None),
    ],
)
def test_a_pending_restriction_names_who_stays_open(ledger, before, after, opening):
    proposal = propose_without_gamma(ledger, before, after)
    assert "gamma" in proposal.pending
    assert list_sentences(proposal.effects) == ([OPEN + opening] if opening else [])


def test_an_organization_that_is_away_is_not_reported_as_closed():
    proposal = propose_without_gamma("fabric", OPENED, OPENED, close=True)
    assert list_sentences(proposal.effects) == [OPEN + "it has not been closed"]


def test_the_restriction_is_claimed_only_for_the_present_organizations():
    proposal = propose_without_gamma("besu", [], [TOKEN])
    assert list_sentences(proposal.effects, "rpc-clients") == [
        "at alpha and beta, only clients with the token can read the ledger and send transactions"
    ]


@pytest.mark.parametrize("ledger", ["besu", repeated("quorum")])
@pytest.mark.parametrize(("before", "after"), [([], [TOKEN]), ([TOKEN], [])], ids=["added", "removed"])
def test_switching_the_token_is_not_reported_as_a_correction(ledger, before, after):
    proposal = propose_without_gamma(ledger, before, after)
    assert list_sentences(proposal.effects, "corrections") == []


def test_the_diagnosis_learns_from_the_record_who_stays_open():
    proposal = propose_without_gamma("besu", [], [TOKEN])
    facts = build_network_facts(proposal.network, dump(proposal.network), to_data(proposal.new_record))
    assert facts.open_access == {"gamma": OPEN + "anyone who can reach its gateway can still use its JSON-RPC"}


def test_a_new_value_behind_the_same_reference_names_who_keeps_the_old_one():
    proposal = propose_without_gamma("besu", [use_token("A")], [use_token("A")])
    secret_ids = [step.id for step in proposal.plan.steps if isinstance(step, SecretStep) and step.managed]
    rotated = replace(proposal, decisions=dict.fromkeys(secret_ids, Decision("update", "")))
    assert warn_about_old_secrets(proposal).effects == []
    assert list_sentences(warn_about_old_secrets(rotated).effects) == [
        "gamma keeps its previous value of Secret bevel-rpc-token until a deployment includes it"
    ]


def interrupt_edit(before, after, **options):
    model = ClusterModel()
    model.deploy(before).enforce()
    model.store_first_record(model.propose(after, **options))
    return model


@pytest.mark.parametrize("restriction", [TOKEN, admit("10.0.0.0/8")], ids=["token", "ranges"])
def test_taking_back_a_failed_widening_is_pending_for_whoever_is_away(restriction):
    restricted = edit(make_network("besu"), restriction)
    model = interrupt_edit(restricted, make_network("besu"), allowed=("access",))
    proposal = model.propose_without(restricted, "south")
    assert proposal.error is None and list(proposal.pending) == ["gamma"]
    assert [effect.subject for effect in proposal.effects if effect.code == "restriction-pending"] == ["gamma"]


def test_repeating_an_interrupted_close_does_not_vouch_for_whoever_is_away():
    opened = edit(make_network("fabric"), *OPENED)
    proposal = interrupt_edit(opened, opened, close=True).propose_without(opened, "south", close=True)
    assert list_sentences(proposal.effects) == [
        "gamma may stay open until a deployment includes it, because the last run did not finish"
    ]


def share_west():
    clusters = [one.model_dump(mode="json", exclude_defaults=True) for one in make_network("besu").clusters[:2]]
    return edit(make_network("besu"), ("organizations.2.cluster", "west"), ("clusters", clusters))


def test_a_failed_restriction_stays_pending_for_a_left_out_organization_in_a_shared_cluster():
    restricted = edit(share_west(), TOKEN)
    proposal = interrupt_edit(share_west(), restricted).propose(restricted, left_alone=("gamma",))
    assert list_sentences(proposal.effects) == [OPEN + "anyone who can reach its gateway can still use its JSON-RPC"]


def test_everyone_behind_a_gateway_that_is_away_stays_open():
    model = ClusterModel()
    model.deploy(share_west()).enforce()
    proposal = model.propose_without(edit(share_west(), admit("10.0.0.0/8")), "west")
    assert [effect.subject for effect in proposal.effects if effect.code == "restriction-pending"] == ["beta", "gamma"]


def test_a_resumption_without_a_cluster_does_not_tick_off_access():
    network = sample_networks.make_network("besu")
    model = ClusterModel()
    model.deploy(network).enforce()
    model.stop(network)
    assert [item.topic for item in list_items_after(model.propose(network)) if item.state == "ok"] == ["access"]
    assert [item for item in list_items_after(model.propose_without(network, "south")) if item.state == "ok"] == []
