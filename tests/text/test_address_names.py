"""Names that contain an address."""

from __future__ import annotations

import pytest

from bevel_tui.reachability.dns.wait import gate
from bevel_tui.reachability.trace.explain import explain_trace
from bevel_tui.records.trace import Hop, PathTrace
from bevel_tui.text import address_names


@pytest.mark.parametrize(
    ("domain", "service", "address"),
    [
        ("203-0-113-10.sslip.io", "sslip.io", "203.0.113.10"),
        ("203-0-113-10.sslip.io", None, "203.0.113.10"),
        ("203-0-113-10.sslip.io", "nip.io", None),
        ("203-0-113-999.sslip.io", "sslip.io", None),
        ("east.example.com", "sslip.io", None),
        (None, "sslip.io", None),
    ],
)
def test_address_is_read_from_the_first_label(domain: str | None, service: str | None, address: str | None) -> None:
    assert address_names.read_address(domain, service) == address


def test_domain_of_a_host_begins_with_its_address() -> None:
    assert address_names.find_domain("peer0.carrier-net.10-0-0-7.ip.test") == "10-0-0-7.ip.test"
    assert address_names.find_domain("peer0.carrier-net.east.example.com") is None


def test_pods_without_an_answer_get_the_setting_against_rebind_protection() -> None:
    dns = Hop("dns", "DNS", "failed")
    remedy = explain_trace(PathTrace("rpc.10-0-0-7.sslip.io", "west", "no-record", (dns,), origin="east")).remedy.text
    assert "private-domain: sslip.io" in remedy


@pytest.mark.parametrize(("expected", "ready"), [("10.0.0.7", True), ("10.0.0.8", False)])
async def test_single_question_notices_a_new_address(expected: str, ready: bool) -> None:
    states = gate("10-0-0-7.sslip.io", (), (expected,), resolver=None, mode="skip", wait_timeout=0)
    assert [state.ready async for state in states] == [ready]
