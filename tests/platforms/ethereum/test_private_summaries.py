"""The summary of a private transaction check says who can read the payload, and who cannot."""

import re

import pytest

from bevel_tui.platforms.ethereum.private_transaction import BesuMethods, QuorumMethods
from tests.reachability.private_ledger import Ledger, send_private_transaction


@pytest.mark.parametrize("methods", [QuorumMethods(), BesuMethods()], ids=["quorum", "besu"])
@pytest.mark.parametrize(
    ("readers", "status", "summary", "evidence"),
    [
        pytest.param(
            ("supplychain", "carrier"),
            "ok",
            "a private transaction from supplychain was read by carrier after N s, and store cannot read it",
            "store: http://store: no payload",
            id="private",
        ),
        pytest.param(
            ("supplychain", "carrier", "store"),
            "failed",
            "a private transaction from supplychain to carrier can be read by store",
            "store: http://store: has the payload",
            id="leaked",
        ),
    ],
)
async def test_the_summary_says_whether_a_third_party_can_read(methods, readers, status, summary, evidence):
    result = await send_private_transaction(Ledger(readers=readers), methods)
    assert result.status == status
    assert re.sub(r"after [\d.]+ s", "after N s", result.summary) == summary
    assert result.evidence[-1] == evidence
