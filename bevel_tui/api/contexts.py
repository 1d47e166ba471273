"""Examine this machine and its kubeconfig contexts before a deployment."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Callable, Iterable
from contextlib import AbstractContextManager, aclosing
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.records.survey import Answer, SurveyRow


async def doctor(
    *,
    kubeconfig: str | None = None,
    charts: str | None = None,
    online: bool = True,
    gateway_charts: str | None = None,
    network: Network | None = None,
    progress: Callable[[str], None] | None = None,
) -> list[Answer]:
    """Check whether this machine can deploy: versions, Helm, kubeconfig, terminal, folders, resolvers and charts.

    This checks the charts that `network` needs (by default, all of Bevel's) and caches any that it downloads.
    `progress` receives messages about the downloads. No cluster is contacted. If `online` is False, the resolver checks
    and downloads are skipped too. Never raises.
    """
    from bevel_tui.clusters.survey.doctor import examine_machine

    return await examine_machine(
        kubeconfig=kubeconfig,
        charts=charts,
        gateway_charts=gateway_charts,
        network=network,
        online=online,
        progress=progress,
    )


def contexts(kubeconfig: str | None = None) -> tuple[SurveyRow, ...]:
    """Return the contexts of the merged kubeconfig files in order, without contacting any cluster.

    Raises BevelError(kubeconfig-unreadable).
    """
    from bevel_tui.clusters.kube.contexts import read
    from bevel_tui.clusters.survey.contexts import list_rows

    return list_rows(read(kubeconfig))


async def look(kubeconfig: str | None = None, names: Iterable[str] | None = None) -> AsyncGenerator[SurveyRow, None]:
    """Survey the named contexts (by default, all) concurrently, and yield a context's row each time it is updated.

    If a context is unusable, its row gives the cause. The clusters are not modified. Raises
    BevelError(kubeconfig-unreadable).
    """
    from bevel_tui.clusters.kube.contexts import read
    from bevel_tui.clusters.survey.contexts import survey_contexts

    async with aclosing(survey_contexts(read(kubeconfig), None if names is None else tuple(names))) as rows:
        async for row in rows:
            yield row


async def log_in(context: str, kubeconfig: str | None = None) -> None:
    """Run the context's credential plugin on the terminal so that the user can log in, and cache the credentials.

    The cache lasts for the life of this process. Raises BevelError(access-denied) if the login fails, or if the context
    or kubeconfig does not exist.
    """
    from bevel_tui.clusters.kube.contexts import read
    from bevel_tui.clusters.kube.credentials import log_in as run_login

    await run_login(read(kubeconfig), context)


def terminal_taken() -> AbstractContextManager[None]:
    """Keep credential plugins from using the terminal while a full-screen app is running.

    An explicit call to `log_in` can still use it.
    """
    from bevel_tui.clusters.terminal import TerminalUser, use_terminal

    return use_terminal(TerminalUser(suspend=None))


async def repeat_unfinished_logins() -> int:
    """Retry all failed or pending logins, and return how many there were. Raises BevelError(access-denied)."""
    from bevel_tui.clusters.kube import logins

    return await logins.repeat_unfinished_logins()
