"""Entry points: follow a network's ledger, or open one block or transaction.

The plan is that of what runs, so that networks which others deployed are read, too.
"""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator, Callable
from contextlib import aclosing, asynccontextmanager

from bevel_tui.clusters.operation import NetworkOperation
from bevel_tui.clusters.require_members import require_members
from bevel_tui.network.model import Network
from bevel_tui.operations.connections import open_reachable_clusters
from bevel_tui.operations.deploy.backends import Backends
from bevel_tui.operations.deploy.ledger_access import ClusterLedger
from bevel_tui.plan.decide.auto_domains import require_domains
from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable
from bevel_tui.platforms.common.module_protocols import LedgerReader
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight


async def follow_ledger(
    network: Network,
    query: LedgerQuery,
    kubeconfig: str | None = None,
    *,
    pods: bool = True,
    parts: Backends | None = None,
) -> AsyncGenerator[NodeHeight | LedgerBlock]:
    """Yield heights and blocks as `LedgerReader.follow` does. Raises BevelError."""
    reader = _find_reader(network)
    async with (
        open_ledger(network, kubeconfig, _describe_refusal, parts, pods=pods) as ledger,
        aclosing(reader.follow(network, ledger, query)) as entries,
    ):
        async for entry in entries:
            yield entry


async def open_entry(
    network: Network, name: str, channel: str = "", kubeconfig: str | None = None, *, parts: Backends | None = None
) -> LedgerBlock | LedgerTransaction | None:
    """The block or transaction with this number, hash or id. None if the ledger has neither. Raises BevelError."""
    reader = _find_reader(network)
    async with open_ledger(network, kubeconfig, _describe_refusal, parts) as ledger:
        return await reader.read(network, ledger, name, channel)


def _find_reader(network: Network) -> LedgerReader:
    kind = platform(network.platform.type)
    reader = kind.ledger_reader()
    if reader is None:
        remedy = "To test whether the ledger works, run `bevel-tui check`."
        raise BevelError(Code.USAGE, f"bevel-tui cannot read the {kind.title} ledger.", remedy=remedy)
    return reader


def _describe_refusal(cause: str) -> str:
    return f"The ledger cannot be read: {cause[:1].upper()}{cause[1:]}."


@asynccontextmanager
async def open_ledger(
    network: Network,
    kubeconfig: str | None,
    describe_refusal: Callable[[str], str],
    parts: Backends | None = None,
    *,
    pods: bool = True,
    changes: bool = False,
) -> AsyncIterator[ClusterLedger]:
    """Connect, observe and decide. With `changes`, the clusters must be the recorded ones. No Lease is taken, because
    transactions need no lock, and application developers have no right to one.

    Raises BevelError, also for what a cluster refuses later. `describe_refusal` gets the cause of a LedgerUnreadable.
    """
    async with open_reachable_clusters(network, kubeconfig, (parts or Backends()).connect) as (clusters, errors):
        await require_members(network, clusters)
        proposal = await NetworkOperation(network, clusters, changes=changes).decide(lambda proposal: proposal)
        if not errors:
            require_domains(proposal.network, proposal.plan)
        unwanted = "" if network.probe.pods else "the preset disables pods for checks (probe.pods)"
        if not pods:
            unwanted = "only a pod in the cluster can read it, and bevel-tui was started with --readonly"
        try:
            yield ClusterLedger(proposal.network, proposal.plan, clusters, unwanted)
        except LedgerUnreadable as refusal:
            problem = refusal.problem
            raise BevelError(
                Code.ACCESS_DENIED, describe_refusal(problem.cause), remedy=problem.remedy or None
            ) from None
