"""Simulates an application that keeps writing to a ledger, so that a sandbox has traffic and an outage has a victim.

The application is a pod, which only exists after `practice.start_client`. Its signed requests go to the same handlers
as those of a real client, so only the state of the simulated ledger decides whether a write succeeds.
"""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Sequence
from typing import NamedTuple, Protocol

from bevel_tui.records.client_report import ClientReport
from bevel_tui.sandbox.workloads.connections import can_connect, is_hung
from bevel_tui.sandbox.workloads.fake_containers import PodContext
from bevel_tui.sandbox.workloads.jobs import is_ready
from bevel_tui.sandbox.workloads.service_backends import find_pod_component
from bevel_tui.sandbox.workloads.shared_state import Component

#: The number of writes in successive real seconds, regardless of the sandbox's speed.
_LOAD = (1, 1, 2, 2, 2, 3, 3, 4, 3, 3, 2, 2, 1, 1, 1, 2, 2, 3, 2, 2, 1)


class WriteOutcome(NamedTuple):
    """A description of a write, with either its block or an error."""

    write: str
    block: int | None = None
    error: str = ""


class LedgerWriter(Protocol):
    """The part of the client that is specific to a ledger."""

    async def write(self, numbers: Sequence[int]) -> list[WriteOutcome]:
        """Send one transaction for each serial number, and wait for the outcomes."""
        ...


def list_reachable_nodes(context: PodContext, port: int) -> list[Component]:
    """Return the nodes that respond to the client on a port, starting with those in its own cluster."""
    nodes = []
    for site, pod in context.world.list_pods():
        if not (is_ready(pod) and context.world.read_mounts(pod) and can_connect(context.site, site)):
            continue
        node = find_pod_component(context.world, site, pod, port)
        if node is not None and not is_hung(context.world, node):
            nodes.append(node)
    return sorted(nodes, key=lambda node: node.site is not context.site)


async def keep_writing(context: PodContext, writer: LedgerWriter) -> None:
    """Write until the pod is deleted, and log a `ClientReport` for every write."""
    committed = failed = 0
    for count in itertools.cycle(_LOAD):
        first = committed + failed + 1
        for outcome in await writer.write(range(first, first + count)):
            if outcome.error:
                failed += 1
            else:
                committed += 1
            report = ClientReport(committed=committed, failed=failed, **outcome._asdict())
            await context.log_and_flush(report.model_dump_json(exclude_defaults=True))
        await asyncio.sleep(1)
