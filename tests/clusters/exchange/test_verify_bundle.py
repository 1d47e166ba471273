"""Which signed bundles count: those of the agreed keys, for this ledger, that speak only for their senders."""

from dataclasses import replace

import pytest

from bevel_tui.clusters.exchange.verify_bundle import (
    is_foreign_step,
    is_signed_with_other_key,
    refuse_other_ledger,
    verify_bundle,
)
from bevel_tui.clusters.state.bundle_file import MAX_ITEMS, Item
from bevel_tui.clusters.state.received_bundles import ReceivedContent
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.platforms.common.chain_id import with_chain_id, without_chain_id
from bevel_tui.records.errors import BevelError, Code
from tests.clusters.exchange.memory_consortium import (
    ADDRESS,
    CERTIFICATES,
    CHAIN_ID,
    ID,
    KEYS,
    OTHER_ID,
    REPORTED,
    START,
    add_consortium,
    alter,
    change_organization,
    list_handoffs,
    make_bundle_of,
    see,
    sign,
)

SUCCESSOR = KEYS["alpha"].rotate(ID, "alpha")
WRONG_KEY = "it is not signed with the key that your preset has for {}"
OTHER_LEDGER = "it belongs to another network or ledger ({}, ID {})"
FOREIGN_ADDRESS = "it has an invalid address, or that of another organization's cluster: {}"
TOO_LARGE = "it does not fit into the cluster's record, together with the other bundles"


@pytest.fixture
def beta():
    return add_consortium(see("corda", "beta"))


def receive(*bundles):
    received = ReceivedContent()
    for bundle in bundles:
        received.add(bundle.select_for(["beta"]))
    return received


def find_reason(network, bundle, received=None, allowed=()):
    """Return why a bundle is rejected, or None if it counts."""
    try:
        verify_bundle(network, bundle, received or ReceivedContent(), allowed)
    except BevelError as error:
        assert error.code is Code.HANDOFF_REFUSED
        return error.message.removeprefix("The bundle is rejected, because ").removesuffix(".")
    return None


def make_item(content=b"public", namespace="alpha-ns", deliveries=1):
    source = replace(make_bundle_of().items[0].source.ref, namespace=namespace)
    handoffs = tuple(f"h{number}" for number in range(deliveries))
    return Item.of("h0", source, {"tls.crt": content}).model_copy(update={"receivers": {"beta": handoffs}})


def test_only_the_receivers_part_and_the_keys_from_the_agreed_one_on_are_returned(beta):
    network = change_organization(beta, "alpha", signing_key=SUCCESSOR.public_keys[1])
    received = ReceivedContent()
    content = verify_bundle(network, sign(key=SUCCESSOR, addresses={"east": ADDRESS}), received)
    assert (list_handoffs(content), set(content.done)) == (CERTIFICATES["beta"], set(REPORTED))
    assert content.signatures["alpha"].keys == SUCCESSOR.public_keys[1:]
    assert received == ReceivedContent()


def sign_without_one_sender():
    bundle = sign(senders=("alpha", "gamma"))
    return bundle.model_copy(update={"signatures": {"alpha": bundle.signatures["alpha"]}})


REJECTIONS = {
    "no signatures": (lambda: alter(sign(), signatures={}), "it is not signed"),
    "no terms": (lambda: alter(sign(), revision=None), "it is not signed"),
    "another ID": (lambda: sign(consortium=OTHER_ID), OTHER_LEDGER.format("trade", OTHER_ID)),
    "another name": (lambda: sign(network="test"), OTHER_LEDGER.format("test", ID)),
    "another platform": (lambda: sign(platform="besu"), OTHER_LEDGER.format("trade", ID)),
    "a stranger": (lambda: sign(senders=("delta",)), "your preset has no signing key for delta"),
    "another member's key": (lambda: sign(key=KEYS["gamma"]), WRONG_KEY.format("alpha")),
    "changed after signing": (lambda: alter(sign(), done=()), WRONG_KEY.format("alpha")),
    "one of two senders has not signed": (sign_without_one_sender, WRONG_KEY.format("gamma")),
    "another's object": (lambda: sign(items=(make_item(namespace="gamma-ns"),)), "it speaks for another organization: h0"),
    "another's step": (lambda: sign(done=("south/dns",)), "it speaks for another organization: south/dns"),
    "another's address": (lambda: sign(addresses={"south": ADDRESS}), FOREIGN_ADDRESS.format("south")),
    "no IPv4 address": (lambda: sign(addresses={"east": "300.0.2.1"}), FOREIGN_ADDRESS.format("east")),
    "too many deliveries": (lambda: sign(items=(make_item(deliveries=MAX_ITEMS + 1),)), TOO_LARGE),
    "too large": (lambda: sign(items=(make_item(b"x" * 860_000),)), TOO_LARGE),
    "a number without successors": (lambda: sign(number=10**17), "its preset has an impossible number"),
}  # fmt: skip


@pytest.mark.parametrize("case", REJECTIONS)
def test_a_bundle_is_rejected_with_its_reason(beta, case):
    make_bundle, reason = REJECTIONS[case]
    assert find_reason(beta, make_bundle()) == reason


def test_a_bundle_may_have_as_many_deliveries_as_the_record_allows(beta):
    assert find_reason(beta, sign(items=(make_item(deliveries=MAX_ITEMS),))) is None


def test_a_bundle_must_fit_beside_those_of_the_others(beta):
    others = receive(sign(senders=("gamma",), items=(make_item(b"x" * 500_000, "gamma-ns"),), done=()))
    bundle = sign(items=(make_item(b"x" * 400_000),))
    assert (find_reason(beta, bundle), find_reason(beta, bundle, others)) == (None, TOO_LARGE)


def test_a_preset_without_the_keys_accepts_no_signed_bundle(beta):
    assert (
        find_reason(see("corda", "beta"), sign()) == "The bundle is signed, but your preset has no `consortium` section"
    )
    keyless = change_organization(beta, "alpha", signing_key=None)
    assert find_reason(keyless, sign()) == "your preset has no signing key for alpha"


def test_a_record_that_cannot_be_read_is_rejected_before_it_is_stored(beta):
    with pytest.raises(BevelError, match="recorded state in the handoff bundle cannot be read"):
        verify_bundle(beta, sign(memory={"running.yaml": "["}), ReceivedContent())


@pytest.mark.parametrize(
    ("earlier_key", "key", "seconds", "reason"),
    [
        pytest.param(None, None, 1, None, id="newer"),
        pytest.param(None, None, 0, None, id="the same again"),
        pytest.param(
            None, None, -1, f"it is older than the one that alpha created at {START:%Y-%m-%d %H:%M:%S} UTC", id="older"
        ),
        pytest.param(None, SUCCESSOR, -1, None, id="older, but from the successor"),
        pytest.param(SUCCESSOR, None, 1, "it is signed with a key that alpha has replaced", id="from the predecessor"),
    ],
)
def test_a_bundle_cannot_be_played_back(beta, earlier_key, key, seconds, reason):
    assert find_reason(beta, sign(key=key, seconds=seconds), receive(sign(key=earlier_key))) == reason


def test_a_bundle_is_from_another_key_if_any_sender_lacks_the_agreed_one_for_this_ledger(beta):
    stranger = SigningKey.generate()
    assert not is_signed_with_other_key(beta, sign(key=SUCCESSOR))
    assert is_signed_with_other_key(beta, sign(key=stranger))
    assert is_signed_with_other_key(beta, sign(senders=("alpha", "gamma"), key=KEYS["alpha"]))
    assert not is_signed_with_other_key(beta, sign(key=stranger, consortium=OTHER_ID))
    assert not is_signed_with_other_key(see("corda", "beta"), sign(key=stranger))


@pytest.mark.parametrize(
    ("step_id", "is_foreign"),
    [
        ("west/beta-ns/node", False),
        ("west/dns", False),
        ("west/gamma-ns/node", True),
        ("west/alpha-ns/node", False),  # alpha's own namespace of that name is in another cluster
        ("east/dns", True),
        ("nowhere/dns", True),
    ],
)
def test_a_sender_speaks_for_its_cluster_except_for_its_neighbours_namespace(step_id, is_foreign):
    network = change_organization(see("corda"), "gamma", cluster="west")
    assert is_foreign_step(network, step_id, ["beta"]) is is_foreign


def select_besu_bundle(text="public"):
    return make_bundle_of("besu", text=text).select_for(["beta"])


def test_a_genesis_must_have_the_chain_id_that_the_preset_states():
    network, bundle = see("besu", "beta"), select_besu_bundle()
    for fitting in (with_chain_id(network, CHAIN_ID), without_chain_id(network)):
        refuse_other_ledger(fitting, bundle, ReceivedContent(), ())
    refuse_other_ledger(with_chain_id(network, 99), alter(bundle, items=()), ReceivedContent(), ())

    with pytest.raises(BevelError) as refusal:
        refuse_other_ledger(with_chain_id(network, 99), bundle, ReceivedContent(), ())
    assert refusal.value.details == (f"its genesis has chain ID {CHAIN_ID}, but the preset has 99",)


def test_only_a_different_genesis_needs_consent_to_replace_what_was_received():
    network = add_consortium(with_chain_id(see("besu", "beta"), CHAIN_ID))
    received = receive(sign(make_bundle_of("besu")))
    other = make_bundle_of("besu", text="other")
    other_lists = [item for item in other.items if item.source.name != "besu-genesis"]

    assert find_reason(network, sign(make_bundle_of("besu"), seconds=1), received) is None
    assert find_reason(network, sign(other, items=tuple(other_lists)), received) is None
    assert find_reason(network, sign(other), received, ["genesis"]) is None
    reason = "The handoff bundle contains the genesis of a different ledger. Nothing was changed"
    assert find_reason(network, sign(other), received) == reason
