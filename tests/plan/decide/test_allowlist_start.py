"""Before a running network gets a node allowlist, the deployment says whom it rejects and fills it first."""

import pytest

from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.decide.rejected_peers import list_rejected_peers
from bevel_tui.plan.observed.ledger_members import ConnectedPeers
from bevel_tui.plan.step_queries import select_releases
from bevel_tui.platforms.common.peer_lists import ConnectedPeer
from tests.plan.decide.small_networks import PUBLIC, TWO_MEMBERS, EditableModel, deploy, make_preset, publish_node_keys
from tests.platforms.besu.partners import BANK, KEYS

NODES = (("organizations.0.besu.validators", 2), ("organizations.1.besu.validators", 1))
ALLOWLIST = ("platform.node_allowlist", True)
OPEN, LISTED = make_preset(PUBLIC, *NODES), make_preset(PUBLIC, *NODES, ALLOWLIST)
NAMES = ("alpha/validator-1", "alpha/validator-2", "beta/validator-beta-1", "beta/member-beta-1")
ADVICE = "If it is a partner's, add it to `platform.external_nodes`: {name: NAME, enode: enode://stranger}"


def start(*, names=("alpha", "beta"), strangers=(), peers=(), silent=()):
    """Return the open network. Its ledger lists three validators and the `strangers`."""
    model = deploy(seen_by(OPEN, names))
    keys = publish_node_keys(model, seen_by(OPEN, names))
    validators = [keys["validator-1"], keys["validator-2"], keys.get("validator-beta-1", "0xbeta"), *strangers]
    model.ledger_lists = {"validators": dict.fromkeys(validators, "")}
    connected = [ConnectedPeer(key, "enode://stranger") for key in (keys["validator-1"], *peers)]
    answering = [name for name in NAMES if name.startswith(names) and name not in silent]
    model.answers = {ConnectedPeers("trade", None, None): dict.fromkeys(answering, connected)}
    return model


def list_rejections(model, preset=LISTED):
    return [(effect.kind, effect.reason) for effect in list_rejected_peers(model.propose(preset, "read"))]


def test_the_networks_own_nodes_and_the_presets_partners_are_not_rejected():
    partner = KEYS[0].address if KEYS[0].address.startswith("0x") else f"0x{KEYS[0].address}"
    preset = make_preset(PUBLIC, *NODES, ALLOWLIST, ("platform.external_nodes", [BANK]))
    assert list_rejections(start()) == list_rejections(start(peers=[partner]), preset) == []


def test_a_connected_stranger_is_named():
    assert list_rejections(start(peers=["0x1"])) == [
        ("warning", f"the allowlist rejects the connected peer 0x1. {ADVICE}")
    ]


def test_an_unknown_key_may_be_that_of_another_operators_node():
    exception = "unless it is beta/validator-beta-1 or beta/member-beta-1, whose key is not known here"
    assert list_rejections(start(names=("alpha",), peers=["0x1"]), seen_by(LISTED, ["alpha"])) == [
        ("warning", f"the allowlist rejects the connected peer 0x1, {exception}. {ADVICE}")
    ]


@pytest.mark.parametrize(
    ("names", "strangers", "kind", "text"),
    [
        (("alpha", "beta"), ["0x1"], "warning", "these validators: 0x1. That leaves 3 of 4, and the ledger needs 3"),
        (
            ("alpha", "beta"),
            ["0x1", "0x2"],
            "risk",
            "these validators: 0x1 and 0x2. That leaves 3 of 5, and the ledger needs 4",
        ),
        (
            ("alpha",),
            ["0x1"],
            "warning",
            "1 of these validators: 0x1 and 0xbeta. That leaves 3 of 4, and the ledger needs 3",
        ),
    ],
    ids=["spare", "needed", "one-is-another-operators"],
)
def test_rejecting_validators_is_refused_if_the_ledger_needs_them(names, strangers, kind, text):
    model = start(names=names, strangers=strangers)
    assert list_rejections(model, seen_by(LISTED, names)) == [(kind, f"the allowlist rejects {text}")]


def test_what_cannot_be_asked_is_reported_as_unknown():
    model = start(silent=["alpha/validator-2"])
    model.ledger_lists = None
    assert [reason for _, reason in list_rejections(model)] == [
        "it is not known which peers the allowlist disconnects from alpha/validator-2, which could not be asked",
        "it is not known whether the allowlist rejects a validator, because the ledger did not list them",
    ]


def test_nobody_is_rejected_unless_a_running_ledger_gets_its_first_allowlist():
    new_ledger = make_preset(PUBLIC, *NODES, ALLOWLIST, ("platform.chain_id", 7002))
    cases = [(deploy(OPEN), OPEN), (deploy(OPEN), new_ledger), (deploy(LISTED), LISTED), (EditableModel(), LISTED)]
    assert [list_rejections(*case) for case in cases] == [[]] * 4


def list_delays(model, preset):
    steps = select_releases(model.propose(preset).plan.steps)
    return {step.release: step.upgrades_after for step in steps if step.upgrades_after}


def test_running_nodes_restart_after_their_list_has_the_keys_of_the_new_ones():
    preset, added = make_preset(PUBLIC, ALLOWLIST, TWO_MEMBERS), "west/beta-bes/member-beta-2"
    assert list_delays(deploy(make_preset(PUBLIC)), preset) == {
        "validator-1": ("east/alpha-bes/admit-nodes", added),
        "member-beta-1": ("west/beta-bes/admit-nodes", added),
    }
    assert list_delays(deploy(seen_by(make_preset(PUBLIC), ["alpha"])), seen_by(preset, ["alpha"])) == {
        "validator-1": ("east/alpha-bes/admit-nodes",)
    }
    assert list_delays(deploy(make_preset(PUBLIC, ALLOWLIST)), preset) == list_delays(EditableModel(), preset) == {}
