"""The law about the ledger's values only excuses what the output names."""

from types import SimpleNamespace

import pytest

from bevel_tui.sandbox.ledgers.fabric.ledgers import SimulatedChannel
from tests.sequences.ledger_values import list_unnamed_differences

STAYING = ("maker", "carrier", "insurer")


@pytest.mark.parametrize("bank", [[], [{"name": "bank"}]], ids=["left the preset", "left the channel"])
@pytest.mark.parametrize(
    ("output", "is_excused"),
    [
        ("pending for bank: peer1", False),
        ("bank remains in channel claims with valid keys", False),
        ("bank remains in channel orders with valid keys", True),
    ],
)
def test_a_member_that_stays_must_be_named(bank, output, is_excused):
    channel = SimulatedChannel({"channel": "orders", "consenters": [], "orderer": [], "application": ["ByHandMSP"]})
    channel.members |= {f"{name}MSP": "admin" for name in (*STAYING, "bank")}
    channel.addresses = {f"Application/{name}MSP/AnchorPeers": ["peer0"] for name in STAYING}
    world = SimpleNamespace(ledger=lambda kind: SimpleNamespace(channels={"orders": channel}))
    preset = {
        "platform": {"type": "fabric", "channels": [{"name": "orders", "participants": STAYING}]},
        "organizations": [*({"name": name} for name in STAYING), *bank],
    }
    expected = [] if is_excused else ["bank has membership True instead of False"]
    assert list_unnamed_differences(world, preset, output) == expected
