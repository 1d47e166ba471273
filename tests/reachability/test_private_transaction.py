"""Private transactions between nodes on loopback, with the answers that GoQuorum 24.4.1 and Besu 23.10.2 gave."""

from __future__ import annotations

import pytest

from bevel_tui.platforms.ethereum.private_transaction import (
    BesuMethods,
    Methods,
    PrivacyMember,
    QuorumMethods,
    choose_parties,
)
from bevel_tui.reachability.ledger_probes import NodeInterface
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import Target
from tests.reachability.private_ledger import ORGANIZATIONS, Ledger, key, send_private_transaction


@pytest.mark.parametrize("methods", [QuorumMethods(), BesuMethods()])
async def test_a_payload_that_only_two_read_is_a_proof(methods: Methods) -> None:
    ledger = Ledger()
    found = await send_private_transaction(ledger, methods)
    assert found.status == "ok", found.summary
    assert found.summary.startswith("a private transaction from supplychain was read by carrier after ")
    assert found.summary.endswith(", and store cannot read it")
    assert ledger.recipients == [key("carrier")]


@pytest.mark.parametrize("methods", [QuorumMethods(), BesuMethods()])
async def test_a_third_reader_is_a_failure(methods: Methods) -> None:
    found = await send_private_transaction(Ledger(readers=ORGANIZATIONS), methods)
    assert (found.status, found.code) == ("failed", "ledger-leaked-private")
    assert found.summary.endswith("can be read by store")


async def test_a_recipient_without_the_payload_is_named() -> None:
    found = await send_private_transaction(Ledger(readers=("supplychain",)), QuorumMethods(), 0.1)
    assert (found.status, found.code) == ("failed", "ledger-lost-private")
    assert found.summary.endswith("by carrier")


@pytest.mark.parametrize(
    ("methods", "refusal", "cause"),
    [
        (
            QuorumMethods(),
            "404 status: Recipient not found for key: ZkL0",
            "managers of supplychain and carrier are not connected",
        ),
        (QuorumMethods(), "410 status: ", "the transaction manager of carrier is not responding"),
        (BesuMethods(), "Recipient not found for key:", "managers of supplychain and carrier are not connected"),
        (BesuMethods(), "Error communicating with enclave", "of supplychain or carrier is not responding"),
    ],
)
async def test_a_refusal_names_the_manager(methods: Methods, refusal: str, cause: str) -> None:
    found = await send_private_transaction(Ledger(refusal=refusal), methods)
    assert (found.status, found.code) == ("failed", "ledger-refused-private")
    assert cause in found.summary


def test_the_recipient_is_preferably_in_another_cluster() -> None:
    def member(organization: str, cluster: str) -> PrivacyMember:
        return PrivacyMember(organization, NodeInterface(cluster, "", Target("", 0, "", Dialer(), 1.0)), "")

    a, b, c, d = member("a", "east"), member("a", "west"), member("b", "east"), member("c", "west")
    assert choose_parties([a, b, c, d]) == (a, d, c)
    assert choose_parties([a, b]) is None
    assert choose_parties([]) is None
