"""Runs on clusters: deploy, destroy, check, compare, and publish material."""

from __future__ import annotations

from collections.abc import AsyncGenerator, Callable, Iterable, Mapping
from contextlib import aclosing
from typing import TYPE_CHECKING

from bevel_tui.api.documents import plan

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.public_material import Place, Published
    from bevel_tui.clusters.stop_pause_retry import Cancellation, RunControl
    from bevel_tui.network.model import Network
    from bevel_tui.operations.deploy.plan_diff import Change, Preview
    from bevel_tui.reachability.dns.record_formats import Form
    from bevel_tui.records.dns import DomainState
    from bevel_tui.records.events import AnyEvent, DnsWaiting


async def deploy(
    network: Network,
    options: RunOptions | None = None,
    *,
    cancel: Cancellation | None = None,
    control: RunControl | None = None,
) -> AsyncGenerator[AnyEvent, None]:
    """Deploy the Network. The last event is always `run-finished` with the `exit_code`.

    This event also reports errors of users, clusters and charts. Only a Network that cannot be planned raises
    BevelError.

    After one `request` of `cancel`, running operations finish; after two, the run ends within 2 s. `control` (instead
    of `cancel`) is for screens: pause, retry, more time, cancel with or without a rollback.
    """
    from bevel_tui.operations.deploy.entry_points import deploy as run

    async with aclosing(run(network, None, options, cancel=cancel, control=control)) as events:
        async for event in events:
            yield event


async def destroy(
    network: Network,
    options: RunOptions | None = None,
    *,
    cancel: Cancellation | None = None,
    control: RunControl | None = None,
) -> AsyncGenerator[AnyEvent, None]:
    """Remove the releases of the Network's plan in a safe order. Ledger data stays unless `options.purge_data` is
    set. Events and errors as in `deploy`."""
    from bevel_tui.operations.deploy.entry_points import destroy as run

    async with aclosing(run(network, None, options, cancel=cancel, control=control)) as events:
        async for event in events:
            yield event


async def check(
    network: Network, options: RunOptions | None = None, *, cancel: Cancellation | None = None
) -> AsyncGenerator[AnyEvent, None]:
    """Run all reachability checks. The results are `check-done` events.

    Nothing is changed. If `options.vantage` is not ``here``, each cluster runs a probe pod during the checks.
    """
    from bevel_tui.operations.deploy.entry_points import check as run

    async with aclosing(run(network, None, options, cancel=cancel)) as events:
        async for event in events:
            yield event


async def domains(network: Network, options: RunOptions | None = None) -> list[DomainState]:
    """The DNS state of each domain of this operator: its records, and the answers of name servers. Nothing is
    changed.

    Recursive resolvers are asked only for names that the authoritative servers have, because they cache missing
    names. Raises BevelError.
    """
    from bevel_tui.operations.deploy.dns_status import read_domain_states

    return await read_domain_states(network, options)


def dns_recipe(waiting: DomainState | DnsWaiting, form: Form) -> str:
    """The records of a waiting domain in one of the formats in `dns_forms`. Pure."""
    from bevel_tui.reachability.dns.record_formats import render_domain

    return render_domain(waiting, form)


def dns_forms() -> tuple[Form, ...]:
    """The formats for `dns_recipe`."""
    from bevel_tui.reachability.dns.record_formats import FORMS

    return FORMS


async def changes(network: Network, options: RunOptions | None = None) -> list[Change]:
    """The changes that a deployment would make now, with their reasons; empty if there are none. Clusters are only
    read.

    Raises the errors of a deployment before its first change. Destructive changes are included, with the name
    (`needs`) that is missing in `options.allow_destructive`.
    """
    from bevel_tui.operations.deploy.plan_diff import find_changes

    return await find_changes(network, None, options)


async def preview(network: Network, options: RunOptions | None = None) -> Preview:
    """What a deployment would do now: its `effects` in the ledger's words, and the `changes` behind them, as in `changes`."""
    from bevel_tui.operations.deploy.plan_diff import preview_deployment

    return await preview_deployment(network, None, options)


async def missing_roles(network: Network, options: RunOptions | None = None) -> Mapping[str, str]:
    """The permissions that the user lacks for a deployment, as one YAML stream for each cluster. Clusters are only read.

    The cluster's owner gives it to ``kubectl auth reconcile -f -``. It has the missing namespaces, the roles, and their bindings
    to the user. Raises BevelError if a cluster cannot be used.
    """
    from bevel_tui.operations.deploy.missing_roles import find_missing_roles

    return await find_missing_roles(network, options)


async def published(network: Network, places: Iterable[Place], kubeconfig: str | None = None) -> Published:
    """Public texts from clusters, such as a CA certificate or a genesis. Missing and private ones are reported
    instead.

    Raises BevelError if none of the clusters can be used.
    """
    from bevel_tui.clusters.public_material import read

    return await read(network, places, kubeconfig)


async def private_charts(
    network: Network, options: RunOptions | None = None, *, progress: Callable[[str], None] | None = None
) -> Mapping[str, Mapping[str, bytes]]:
    """The patched chart of each release in a plan, by step id: file contents by path, with dependencies.

    Files that other releases create at run time are not included. Raises BevelError (chart-missing, chart-differs,
    chart-render) like a deployment. `progress` gets sentences about downloads.
    """
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.operations.deploy.backends import choose_charts
    from bevel_tui.records.steps import ReleaseStep

    located = choose_charts(network, options or RunOptions(), {})
    if progress is not None:
        located.report_to(progress)
    releases = [step for step in plan(network).steps if isinstance(step, ReleaseStep) and step.managed]
    return {step.id: await located.tree(step) for step in releases}


def prepare() -> None:
    """Import the modules for cluster access. This takes half a second, so a program can do it on another thread."""
    import importlib

    for name in (
        "bevel_tui.operations.watch.watch",
        "bevel_tui.clusters.kube.client",
        "bevel_tui.clusters.kube.official_client",
    ):
        importlib.import_module(name)
