"""Store the results of link tests in the clusters that ran them, where every later command finds them."""

from __future__ import annotations

import asyncio
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.endpoint_addresses import find_gateway_step, read_gateway_addresses
from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.plan.graph import Plan
from bevel_tui.plan.observed.stored_records import inventory_ref
from bevel_tui.records.checks import CheckResult
from bevel_tui.records.link_tests import LINK_TEST, format_link_test, is_link_test
from bevel_tui.system.tasks import gather_all

_TIMEOUT_SECONDS = 5.0


async def store_link_tests(
    plan: Plan,
    clusters: Mapping[str, ConnectedCluster],
    results: Iterable[CheckResult],
    *,
    gateways: Mapping[str, Sequence[str]] | None = None,
    was_ledger_impaired: bool = False,
) -> None:
    """Store the link tests among `results`. A link that no pod has tested keeps its last result.

    `gateways` has the addresses of each target, if the caller has read them. Errors are ignored, because a user who may
    not change the inventory can still test.
    """
    tests = [result for result in results if is_link_test(result) and result.checked_at is not None]
    if gateways is None:
        targets = list({test.cluster for test in tests})
        addresses = await gather_all(_read_addresses(plan, clusters.get(target)) for target in targets)
        gateways = dict(zip(targets, addresses, strict=True))
    by_origin: dict[str, dict[str, str]] = {}
    for test in tests:
        text = format_link_test(test, gateways[test.cluster], was_ledger_impaired=was_ledger_impaired)
        by_origin.setdefault(test.vantage, {})[LINK_TEST + test.cluster] = text
    await gather_all(_annotate(plan, clusters[origin], annotations) for origin, annotations in by_origin.items())


async def _read_addresses(plan: Plan, access: ConnectedCluster | None) -> tuple[str, ...]:
    if access is not None:
        with suppress(ApiError, TimeoutError):
            async with asyncio.timeout(_TIMEOUT_SECONDS):
                return await read_gateway_addresses(access.client, find_gateway_step(plan, access.name))
    return ()


async def _annotate(plan: Plan, access: ConnectedCluster, annotations: Mapping[str, str]) -> None:
    with suppress(ApiError, TimeoutError):
        async with asyncio.timeout(_TIMEOUT_SECONDS):
            await access.client.patch(inventory_ref(plan.network_name), {"metadata": {"annotations": annotations}})
