"""What a deployment would change, need or publish. These functions start no run and change nothing."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import TYPE_CHECKING

from bevel_tui.api.documents import plan

if TYPE_CHECKING:
    from bevel_tui.clusters.helm.release_charts import ReleaseCharts
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.public_material import Place, Published
    from bevel_tui.network.model import Network
    from bevel_tui.operations.deploy.needed_images import NeededChart, NeededImage
    from bevel_tui.operations.deploy.plan_diff import Change, Preview
    from bevel_tui.reachability.dns.record_formats import Form
    from bevel_tui.records.dns import DomainState
    from bevel_tui.records.events import DnsWaiting
    from bevel_tui.records.steps import ReleaseStep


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


async def preview_removal(network: Network, options: RunOptions) -> Preview:
    """What `destroy` would do now to the organizations that remain. Raises BevelError if no consent would allow it."""
    from bevel_tui.operations.deploy import plan_diff

    return await plan_diff.preview_removal(network, options)


async def compare_export(network: Network) -> list[str]:
    """The releases of a deployed network that an export would change. Raises BevelError if its nodes would leave the ledger."""
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.require_members import require_members
    from bevel_tui.operations.deploy.propose import propose
    from bevel_tui.plan.decide.export_rules import list_differing_releases

    async with propose(network, RunOptions(), "read") as (proposal, clusters):
        await require_members(network, clusters)
        return list_differing_releases(proposal)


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
    charts = open_charts(network, options, progress)
    return {step.id: await charts.tree(step) for step in _list_releases(network)}


async def list_images(
    network: Network, options: RunOptions | None = None, *, progress: Callable[[str], None] | None = None
) -> tuple[NeededImage, ...]:
    """Every image that this operator's pods use, also those of checks, backups and renewals. No cluster is read.

    Images that a deployment builds are omitted.
    The charts are fetched and rendered. Raises BevelError (chart-missing, chart-differs, chart-render, helm-missing).
    `progress` gets sentences about downloads.
    """
    from bevel_tui.clusters.helm.choose_driver import choose
    from bevel_tui.network.defaults import resolve_defaults
    from bevel_tui.operations.deploy import needed_images
    from bevel_tui.platforms.registry import platform

    charts = open_charts(network, options, progress)
    images = await needed_images.list_images(
        resolve_defaults(network), _list_releases(network), charts, await choose(options.helm if options else None)
    )
    sources = platform(network.platform.type).sources()
    built = tuple(build.image for build in sources.list_builds(network)) if sources else ()
    return tuple(image for image in images if not image.source.endswith(built))


def list_charts(network: Network) -> tuple[NeededChart, ...]:
    """Every chart that this operator's releases use, with its source. Pure."""
    from bevel_tui.operations.deploy import needed_images

    return needed_images.list_charts(network, _list_releases(network))


def open_charts(network: Network, options: RunOptions | None, progress: Callable[[str], None] | None) -> ReleaseCharts:
    """The charts that real clusters would get. `progress` gets sentences about downloads. Raises BevelError(usage)."""
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.operations.deploy.backends import choose_charts

    charts = choose_charts(network, options or RunOptions(), {})
    if progress is not None:
        charts.report_to(progress)
    return charts


def _list_releases(network: Network) -> list[ReleaseStep]:
    from bevel_tui.records.steps import ReleaseStep

    return [step for step in plan(network).steps if isinstance(step, ReleaseStep) and step.managed]
