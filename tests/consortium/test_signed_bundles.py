"""What an inbox accepts from the exchange. Each rejected file is named, and leaves the earlier bundle in force."""

from dataclasses import dataclass, replace
from datetime import timedelta
from pathlib import Path

import pytest
import yaml

from bevel_tui.clusters.exchange.inbox import Inbox
from bevel_tui.clusters.exchange.shared_folder import SharedFolder
from bevel_tui.clusters.state.bundle_file import Bundle, Item, creation_time, dump, pack_items
from bevel_tui.clusters.state.received_bundles import parse_config_map
from bevel_tui.network.changes.history import RecordedState
from bevel_tui.network.consortium.agreement import TermsRevision
from bevel_tui.network.consortium.signatures import SigningKey
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.load import parse
from bevel_tui.network.ownership import seen_by
from bevel_tui.operations.deploy.handoff.bundle_content import BundleSigner
from bevel_tui.operations.deploy.handoff.bundle_export import share_record
from bevel_tui.plan.observed.recorded_state_loader import read_bundled_state
from bevel_tui.records.steps import HandoffStep, ObjectRef
from tests.consortium.operators import ID, MEMBERS, describe_besu, describe_fabric

OTHER_ID = ID[:-1] + "0"
START = creation_time()
SOURCE = ObjectRef("v1", "ConfigMap", "orderer-tls-cacert", "maker-net")
HANDOFF = HandoffStep(
    id="handoff/orderer-ca/maker->bank", cluster="east", organization="maker", source=SOURCE, key="cacert", target_cluster="north"
)  # fmt: skip


class OneConfigMap:
    """A cluster that only has the ConfigMap of received bundles."""

    def __init__(self):
        self.stored = {"metadata": {}, "data": {}}

    async def get(self, ref):
        return dict(self.stored)

    async def replace(self, obj):
        self.stored = obj


@dataclass
class Receiver:
    """bank's operator. `keys` are the agreed ones."""

    folder: Path
    keys: dict
    cluster: OneConfigMap

    def sign(self, text="ca", *, sender="maker", key=None, seconds=0, consortium=ID, source=SOURCE, number=1, **fields):
        items = pack_items([(Item.of(HANDOFF.id, source, {"cacert": text.encode()}), ["bank"])])
        content = {"network": "trade", "platform": "fabric", "plan": "-", "from": [sender], "for": ["bank", "carrier"]}
        bundle = Bundle.model_validate(
            content | {"created": START + timedelta(seconds=seconds), "items": items} | fields
        )
        signer = BundleSigner(
            consortium, TermsRevision(number=number, terms={"founder": "maker"}), {sender: key or self.keys[sender]}
        )
        return signer.sign(bundle)

    async def receive(self, content, name="maker", members=MEMBERS):
        """Put a file into the exchange, and return the material that counts afterwards and the warnings."""
        (self.folder / f"{name}.{ID}.yaml").write_text(content if isinstance(content, str) else dump(content))
        document = describe_fabric(members) | {"consortium": {"id": ID}}
        for organization in document["organizations"]:
            organization["signing_key"] = self.keys[organization["name"]].public_keys[-1]
        inbox = Inbox(seen_by(parse(yaml.safe_dump(document)), ["bank"]), [self.cluster], SharedFolder(self.folder))
        await inbox.read()
        await inbox.store()
        material = inbox.received.source(HANDOFF)
        return material and material["data"]["cacert"], [notice.text for notice in inbox.rejections]


@pytest.fixture
async def bank(tmp_path):
    receiver = Receiver(tmp_path, {name: SigningKey.generate() for name in MEMBERS}, OneConfigMap())
    assert await receiver.receive(receiver.sign("first")) == ("first", [])
    return receiver


def alter(bundle, **changes):
    return bundle.model_copy(update=changes).sealed()


BAD_FILES = {
    "it is not signed": lambda bank: alter(bank.sign(seconds=1), signatures={}),
    "has been modified": lambda bank: dump(bank.sign("good", seconds=1)).replace("good", "evil"),
    "not signed with the key that your preset has for maker": lambda bank: alter(bank.sign(seconds=1), done=("east/dns",)),
    "not signed with the key": lambda bank: bank.sign(seconds=1, key=SigningKey.generate()),
    "key that your preset has": lambda bank: bank.sign(seconds=1, key=bank.keys["carrier"]),
    "another network or ledger": lambda bank: bank.sign(seconds=1, consortium=OTHER_ID),
    "another network": lambda bank: bank.sign(seconds=1, network="test"),
    "it is older than": lambda bank: bank.sign(seconds=-1),
    "is not the bundle of maker": lambda bank: bank.sign(seconds=1, sender="carrier"),
    "speaks for another organization: handoff/": lambda bank: bank.sign(seconds=1, source=replace(SOURCE, namespace="carrier-net")),
    "speaks for another organization: west/": lambda bank: bank.sign(seconds=1, done=["west/carrier-net/orders"]),
    "another organization's cluster": lambda bank: bank.sign(seconds=1, addresses={"west": "192.0.2.1"}),
    "recorded state in the handoff bundle cannot be read": lambda bank: bank.sign(seconds=1, memory={"running.yaml": "["}),
    "not a YAML document": lambda bank: "",
    "a YAML document": lambda bank: "\n" * 100_000 + "#" + '"kty":"crypto":{' * 30_000,
    "does not fit into the cluster's record": lambda bank: bank.sign("\u00e9" * 200_000, seconds=1),
    "impossible number": lambda bank: bank.sign(seconds=1, number=10**17),
    "is not a YAML document": lambda bank: "<<<<<<< HEAD\na: [\n",
}  # fmt: skip


@pytest.mark.parametrize("reason", BAD_FILES)
async def test_a_bad_file_is_named_and_changes_nothing(bank, reason):
    stored = bank.cluster.stored
    material, (warning,) = await bank.receive(BAD_FILES[reason](bank))
    assert warning.startswith(f"Ignored maker.{ID}.yaml in the exchange.") and reason in warning
    assert (material, bank.cluster.stored) == ("first", stored)


async def test_a_newer_bundle_replaces_the_earlier_one_also_with_other_line_endings(bank):
    assert await bank.receive(dump(bank.sign("second", seconds=1)).replace("\n", "\r\n")) == ("second", [])


async def test_a_member_cannot_supply_the_material_of_another(bank):
    forged = bank.sign("forged", sender="carrier", seconds=1, source=replace(SOURCE, namespace="carrier-net"))
    assert (await bank.receive(forged, "carrier"))[0] == "first"


async def test_a_key_counts_if_its_predecessor_has_signed_it_and_then_retires_that_one(bank):
    agreed = bank.keys["maker"]
    third = agreed.rotate(ID, "maker").rotate(ID, "maker")
    assert await bank.receive(bank.sign("rotated", key=third, seconds=1)) == ("rotated", [])
    reordered = replace(agreed, chain=(third.chain[-1], *agreed.chain))
    for key in (agreed, agreed.rotate(ID, "maker"), reordered):
        material, (warning,) = await bank.receive(bank.sign(key=key, seconds=2))
        assert (material, "signed with a key that maker has replaced" in warning) == ("rotated", True)


@pytest.mark.parametrize("purpose", [(OTHER_ID, "maker"), (ID, "carrier")])
async def test_a_successor_for_another_network_or_organization_does_not_count(bank, purpose):
    material, warnings = await bank.receive(bank.sign(key=bank.keys["maker"].rotate(*purpose), seconds=1))
    assert (material, len(warnings)) == ("first", 1)


async def test_a_key_cannot_attach_itself_to_the_agreed_one(bank):
    stranger = SigningKey.generate().rotate(ID, "maker")
    attached = replace(stranger, chain=(*bank.keys["maker"].chain, stranger.chain[-1]))
    material, warnings = await bank.receive(bank.sign(key=attached, seconds=1))
    assert (material, len(warnings)) == ("first", 1)


async def test_after_a_new_agreement_nothing_of_the_old_key_counts(bank):
    dated_ahead = bank.sign("leaked", seconds=10**6)
    await bank.receive(dated_ahead)
    bank.keys["maker"] = SigningKey.generate()
    assert (await bank.receive(dated_ahead))[0] is None
    assert await bank.receive(bank.sign("new", seconds=1)) == ("new", [])
    assert parse_config_map(bank.cluster.stored).source(HANDOFF)["data"] == {"cacert": "new"}


async def test_a_removed_member_stops_counting_and_a_stranger_is_named(bank):
    assert await bank.receive(bank.sign("later", seconds=1), members=("carrier", "bank")) == (None, [])
    _, (warning,) = await bank.receive("anything", "stranger", members=("carrier", "bank"))
    assert warning.startswith(f"Ignored stranger.{ID}.yaml in the exchange.")


async def test_an_operator_does_not_build_on_its_own_replayed_bundle(bank):
    own = {"sender": "bank", "source": replace(SOURCE, namespace="bank-net")}
    assert await bank.receive(bank.sign(seconds=2, **own), "bank") == ("first", [])
    _, (warning,) = await bank.receive(bank.sign(seconds=1, **own), "bank")
    assert "it is older than the one that bank created" in warning


async def test_too_many_deliveries_of_one_item_erase_nothing(bank):
    item = Item.of("handoff/0", replace(SOURCE, namespace="carrier-net"), {"cacert": b"ca"})
    many = item.model_copy(update={"receivers": {"bank": tuple(f"handoff/{number}" for number in range(2001))}})
    material, warnings = await bank.receive(bank.sign(sender="carrier", items=[many]), "carrier")
    assert (material, len(warnings), list(parse_config_map(bank.cluster.stored).signed)) == ("first", 1, ["maker"])


def test_a_bundle_does_not_open_a_newcomers_nodes():
    document = describe_besu() | {"consortium": {"id": ID}}
    senders = resolve_defaults(parse(yaml.safe_dump(document | {"access": "public"})))
    own = seen_by(parse(yaml.safe_dump(document)), ["bank"])
    state = read_bundled_state(share_record(RecordedState.of(senders)), own)
    resolved = resolve_defaults(own, state.applied)
    assert (resolved.access, resolved.exposure.rpc) == ("members", "token")


async def test_an_object_that_was_sent_once_serves_later_handoffs(bank):
    received = parse_config_map(bank.cluster.stored)
    later = replace(HANDOFF, id="handoff/orderer-ca/maker->bank/peer1")
    assert received.source(later)["data"] == {"cacert": "first"}
    assert received.source(replace(later, source=replace(SOURCE, name="other"))) is None
