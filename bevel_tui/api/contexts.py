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
    """Whether this machine can deploy: versions, Helm, kubeconfig, terminal, folders, resolvers, charts.

    It checks the charts that `network` needs, or else all of Bevel's, and caches those that it downloads. `progress`
    gets sentences about downloads. It sends no request to a cluster. With `online` False, it also skips resolvers and
    downloads. Never raises.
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
    """The contexts of the merged kubeconfig files, in their order, without any request to a cluster.

    Raises BevelError(kubeconfig-unreadable).
    """
    from bevel_tui.clusters.kube.contexts import read
    from bevel_tui.clusters.survey.contexts import list_rows

    return list_rows(read(kubeconfig))


async def look(kubeconfig: str | None = None, names: Iterable[str] | None = None) -> AsyncGenerator[SurveyRow, None]:
    """Survey all contexts, or these ones, at the same time. Yields a row whenever more is known about a context.

    The clusters are only read. The row of an unusable context has the cause. Raises
    BevelError(kubeconfig-unreadable).
    """
    from bevel_tui.clusters.kube.contexts import read
    from bevel_tui.clusters.survey.contexts import survey_contexts

    async with aclosing(survey_contexts(read(kubeconfig), None if names is None else tuple(names))) as rows:
        async for row in rows:
            yield row


async def log_in(context: str, kubeconfig: str | None = None) -> None:
    """Start the context's credential plugin on the terminal, so that the user can log in. This process keeps the
    credentials.

    Raises BevelError(access-denied) if the login fails, or if the context or kubeconfig does not exist.
    """
    from bevel_tui.clusters.kube.contexts import read
    from bevel_tui.clusters.kube.credentials import log_in as ask

    await ask(read(kubeconfig), context)


def terminal_taken() -> AbstractContextManager[None]:
    """Keep credential plugins away from the terminal while a full-screen program uses it. `log_in` still gets it."""
    from bevel_tui.clusters.terminal import TerminalUser, use_terminal

    return use_terminal(TerminalUser(suspend=None))


async def repeat_unfinished_logins() -> int:
    """Begin again each login that has failed or still waits, and return their number. Raises BevelError(access-denied)."""
    from bevel_tui.clusters.kube import logins

    return await logins.repeat_unfinished_logins()
