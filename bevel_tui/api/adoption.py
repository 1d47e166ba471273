"""Create presets for networks that bevel-tui did not deploy."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.clusters.kube.contexts import ShadowedContext
    from bevel_tui.operations.adopt.read_releases import ContextSource
    from bevel_tui.operations.adopt.releases_to_networks import Adopted, RunningNetwork
    from bevel_tui.records.survey import SurveyRow


async def adopt(
    contexts: Sequence[str] = (),
    *,
    namespaces: Sequence[str] = (),
    name: str | None = None,
    kubeconfig: str | None = None,
) -> Adopted:
    """Describe the network that Bevel's playbooks, Flux or Helm deployed in these contexts. Default: all contexts
    that answer.

    The clusters are only read.

    `namespaces`: search only these. `name`: the network's name in the preset; None: made from the founder and the
    platform.

    Raises BevelError: context-unknown, kubeconfig-unreadable, cluster-unreachable, access-denied; usage if there is
    no such network, or more than one.
    """
    from bevel_tui.operations.adopt.read_releases import read_clusters
    from bevel_tui.operations.adopt.releases_to_networks import describe

    sources: dict[str, ContextSource] = {}
    if not contexts:
        contexts, sources = await _answering(kubeconfig)
    return describe(await read_clusters(contexts, namespaces, kubeconfig, sources=sources), name)


async def running_networks(
    contexts: Sequence[str] = (), *, namespaces: Sequence[str] = (), kubeconfig: str | None = None
) -> tuple[RunningNetwork, ...]:
    """The networks in these contexts that others deployed, to choose from. `describe` of each is what `adopt` returns.

    The arguments are those of `adopt`. The clusters are only read. Raises BevelError: context-unknown,
    kubeconfig-unreadable, cluster-unreachable, access-denied, usage for clusters without such a network.
    """
    from bevel_tui.operations.adopt import releases_to_networks
    from bevel_tui.operations.adopt.read_releases import read_clusters

    sources: dict[str, ContextSource] = {}
    if not contexts:
        contexts, sources = await _answering(kubeconfig)
    return releases_to_networks.running_networks(await read_clusters(contexts, namespaces, kubeconfig, sources=sources))


async def _answering(kubeconfig: str | None) -> tuple[tuple[str, ...], dict[str, ContextSource]]:
    """The contexts that answer, one for each cluster, and further clusters by name.

    The latter are in files of $KUBECONFIG whose entries have the same names as those of earlier files. Raises BevelError.
    """
    from bevel_tui.api.contexts import look
    from bevel_tui.clusters.kube.contexts import read
    from bevel_tui.operations.adopt.read_releases import ContextSource
    from bevel_tui.records.errors import BevelError, Code

    rows = {row.context: row async for row in look(kubeconfig)}
    contexts_by_cluster = {
        row.uid or row.context: row.context for row in reversed(rows.values()) if row.state == "reachable"
    }
    sources: dict[str, ContextSource] = {}
    hidden = read(kubeconfig).hidden

    async def last_row(context: ShadowedContext) -> SurveyRow:
        return [row async for row in look(str(context.file), [context.name])][-1]

    for context, row in zip(hidden, await asyncio.gather(*map(last_row, hidden)), strict=True):
        file = str(context.file)
        if row.state == "reachable" and (row.uid or file) not in contexts_by_cluster:
            name = context.file.stem if context.file.stem not in {*rows, *sources} else file
            contexts_by_cluster[row.uid or file] = name
            sources[name] = ContextSource(file, context.name)
    if not contexts_by_cluster:
        causes = tuple(f"{row.context}: {row.cause}" for row in rows.values() if row.cause)
        denied = next((row for row in rows.values() if row.is_denied), None)
        code = Code.ACCESS_DENIED if denied else Code.CLUSTER_UNREACHABLE
        message = (
            "No cluster in the kubeconfig can be used." if denied else "No cluster in the kubeconfig is responding."
        )
        raise BevelError(code, message, details=causes, remedy=denied.remedy if denied else None)
    return tuple(name for name in reversed(contexts_by_cluster.values()) if name not in sources), sources
