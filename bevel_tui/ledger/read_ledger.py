"""Entry points: follow a network's ledger, or open one block or transaction.

Clusters are connected and planned as for `bevel-tui check`, so that networks which others deployed are read, too.
"""

from __future__ import annotations

from collections.abc import AsyncGenerator, AsyncIterator
from contextlib import aclosing, asynccontextmanager

from bevel_tui.clusters.connect_clusters import close_connections, cluster_error
from bevel_tui.clusters.options import RunOptions
from bevel_tui.deploy.backends import Backends
from bevel_tui.deploy.entry_points import run_of
from bevel_tui.deploy.replan import make_final_plan
from bevel_tui.kube.client import ApiError
from bevel_tui.ledger.access import ClusterLedger
from bevel_tui.network.model import Network
from bevel_tui.platforms.common.ledger_access import LedgerUnreadable
from bevel_tui.platforms.common.module_protocols import LedgerReader
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.ledger import LedgerBlock, LedgerQuery, LedgerTransaction, NodeHeight
from bevel_tui.records.steps import CheckStep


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
    reason = refusal.reason[:1].upper() + refusal.reason[1:]
    return BevelError(Code.ACCESS_DENIED, f"The ledger cannot be read: {reason}.", remedy=refusal.remedy)


@asynccontextmanager
async def open_ledger(
    network: Network, kubeconfig: str | None, parts: Backends | None, *, pods: bool = True
) -> AsyncIterator[ClusterLedger]:
    """Connect and plan. Raises BevelError, also for what a cluster refuses later."""
    run = run_of("check", network, None, RunOptions(kubeconfig=kubeconfig, journal=False), None, parts)
    try:
        managed_clusters = {step.cluster for step in run.plan.steps if isinstance(step, CheckStep) and step.managed}
        errors = await run.open_usable(managed_clusters)
        try:
            await make_final_plan(run)
        except BevelError as error:
            # a user who may read no inventories sees the addresses of the preset
            if error.code is not Code.ACCESS_DENIED and not errors:
                raise
        unwanted = "" if network.probe.pods else "the preset disables pods for checks (probe.pods)"
        if not pods:
            unwanted = "only a pod in the cluster can read it, and bevel-tui was started with --readonly"
        yield ClusterLedger(run.network, run.plan, run.clusters, unwanted)
    except ApiError as error:
        raise cluster_error(None, error) from None
    finally:
        await close_connections(run.clusters.values())
