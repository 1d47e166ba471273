"""The images and charts that a network needs."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from bevel_tui.api.documents import plan

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.model import Network
    from bevel_tui.operations.deploy.needed_images import NeededChart, NeededImage
    from bevel_tui.records.steps import ReleaseStep


async def list_images(
    network: Network, options: RunOptions | None = None, *, progress: Callable[[str], None] | None = None
) -> tuple[NeededImage, ...]:
    """Every image that this operator's pods use, also those of checks, backups and renewals. No cluster is read.

    Images that a deployment builds are omitted.
    The charts are fetched and rendered. Raises BevelError (chart-missing, chart-differs, chart-render, helm-missing).
    `progress` gets sentences about downloads.
    """
    from bevel_tui.clusters.helm.choose_driver import choose
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.defaults import resolve_defaults
    from bevel_tui.operations.deploy import needed_images
    from bevel_tui.operations.deploy.backends import choose_charts
    from bevel_tui.platforms.registry import platform

    options = options or RunOptions()
    charts = choose_charts(network, options, {})
    if progress is not None:
        charts.report_to(progress)
    images = await needed_images.list_images(
        resolve_defaults(network), _list_releases(network), charts, await choose(options.helm)
    )
    sources = platform(network.platform.type).sources()
    built = tuple(build.image for build in sources.list_builds(network)) if sources else ()
    return tuple(image for image in images if not image.source.endswith(built))


def list_charts(network: Network) -> tuple[NeededChart, ...]:
    """Every chart that this operator's releases use, with its source. Pure."""
    from bevel_tui.operations.deploy import needed_images

    return needed_images.list_charts(network, _list_releases(network))


def _list_releases(network: Network) -> list[ReleaseStep]:
    from bevel_tui.records.steps import ReleaseStep

    return [step for step in plan(network).steps if isinstance(step, ReleaseStep) and step.managed]
