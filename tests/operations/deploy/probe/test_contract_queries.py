"""The final check of a deployment outwaits a cached DNS failure, but no other failure of a contract."""

from __future__ import annotations

import asyncio
from types import SimpleNamespace

import pytest

from bevel_tui.operations.deploy.probe.ledger_health import query_until_resolved
from tests.virtual_clock import run_in_virtual_time

UNRESOLVED = "dial tcp: lookup cc-accounts.maker-net.svc on 10.98.0.10:53: no such host"


@pytest.mark.parametrize(
    ("error", "failing_seconds", "retry", "is_reported"),
    [
        (UNRESOLVED, 30, 180, False),
        (UNRESOLVED, 100, 180, True),
        (UNRESOLVED, 30, 0, True),
        ("connection refused", 30, 180, True),
    ],
    ids=["cached", "really-missing", "no-retries", "other-error"],
)
def test_only_a_cached_dns_failure_is_retried(error, failing_seconds, retry, is_reported):
    async def check():
        loop = asyncio.get_running_loop()
        recovery = loop.time() + failing_seconds

        async def query():
            return (SimpleNamespace(detail=error if loop.time() < recovery else ""),)

        return await query_until_resolved(query, retry)

    (answer,) = run_in_virtual_time(check())
    assert answer.detail == (error if is_reported else "")
