"""Entry points: follow a network's ledger, or open one block or transaction.

The plan is that of what runs, so that networks which others deployed are read, too.
"""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing, asynccontextmanager

from bevel_tui.clusters.connect_clusters import close_connections, cluster_error, connect_some
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.operation import NetworkOperation
from bevel_tui.network.model import Network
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
    async with open_ledger(network, kubeconfig, parts, pods=pods) as ledger:
        try:
            async with aclosing(reader.follow(network, ledger, query)) as entries:
                async for entry in entries:
                    yield entry
        except LedgerUnreadable as refusal:
            raise _describe_refusal(refusal) from None


async def open_entry(
    network: Network, name: str, channel: str = "", kubeconfig: str | None = None, *, parts: Backends | None = None
) -> LedgerBlock | LedgerTransaction | None:
    """The block or transaction with this number, hash or id. None if the ledger has neither. Raises BevelError."""
    reader = _find_reader(network)
    async with open_ledger(network, kubeconfig, parts) as ledger:
        try:
            return await reader.read(network, ledger, name, channel)
        except LedgerUnreadable as refusal:
            raise _describe_refusal(refusal) from None


def _find_reader(network: Network) -> LedgerReader:
    kind = platform(network.platform.type)
    reader = kind.ledger_reader()
    if reader is None:
        remedy = "To test whether the ledger works, run `bevel-tui check`."
        raise BevelError(Code.USAGE, f"bevel-tui cannot read the {kind.title} ledger.", remedy=remedy)
    return reader


def _describe_refusal(refusal: LedgerUnreadable) -> BevelError:
    reason = refusal.problem.cause[:1].upper() + refusal.problem.cause[1:]
    return BevelError(
        Code.ACCESS_DENIED, f"The ledger cannot be read: {reason}.", remedy=refusal.problem.remedy or None
    )


@asynccontextmanager
async def open_ledger(
    network: Network, kubeconfig: str | None, parts: Backends | None, *, pods: bool = True, changes: bool = False
) -> AsyncIterator[ClusterLedger]:
    """Connect, observe and decide. With `changes`, the clusters must be the recorded ones. No Lease is taken, because
    transactions need no lock, and application developers have no right to one.

    Raises BevelError, also for what a cluster refuses later.
    """
    names = {organization.cluster for organization in network.organizations if organization.managed}
    clusters, errors = await connect_some(network, names, kubeconfig, (parts or Backends()).connect)
    try:
        proposal = await NetworkOperation(network, clusters, changes=changes).decide(lambda proposal: proposal)
        if not errors:
            require_domains(proposal.network, proposal.plan)
        unwanted = "" if network.probe.pods else "the preset disables pods for checks (probe.pods)"
        if not pods:
            unwanted = "only a pod in the cluster can read it, and bevel-tui was started with --readonly"
        yield ClusterLedger(proposal.network, proposal.plan, clusters, unwanted)
    except ApiError as error:
        raise cluster_error(None, error) from None
    finally:
        await close_connections(clusters.values())
