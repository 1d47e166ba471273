"""The manifests of one node, so that its owner can read the pod before it exists."""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING

from bevel_tui.api.documents import plan
from bevel_tui.api.previews import open_charts
from bevel_tui.records.errors import BevelError, Code

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.network.model import Network
    from bevel_tui.records.objects import Object
    from bevel_tui.records.steps import ReleaseStep


def find_release(network: Network, name: str) -> ReleaseStep:
    """The release with this name: ``RELEASE``, ``ORGANIZATION/RELEASE`` or the id of its step. Raises BevelError(usage)."""
    from bevel_tui.records.preset_problem import printable
    from bevel_tui.records.steps import ReleaseStep

    releases = [step for step in plan(network).steps if isinstance(step, ReleaseStep)]
    matches = [step for step in releases if name in (step.id, step.release, _name_release(step))]
    if len(matches) == 1:
        return matches[0]
    raise BevelError(
        Code.USAGE,
        f"{'Several nodes or releases are' if matches else 'No node or release is'} named `{printable(name)}`.",
        remedy=f"Specify one of these: {', '.join(map(_name_release, matches or releases))}",
    )


def _name_release(step: ReleaseStep) -> str:
    return f"{step.organization}/{step.release}" if step.organization else step.id


async def render_manifests(
    network: Network, step: ReleaseStep, options: RunOptions, *, progress: Callable[[str], None]
) -> list[Object]:
    """The objects of a release, with secrets masked. No cluster is read, so braces describe what only it knows. `progress` gets sentences about downloads.

    Raises BevelError (chart-missing, chart-differs, chart-render, helm-missing).
    """
    from bevel_tui.clusters.helm.choose_driver import choose
    from bevel_tui.clusters.helm.render_release import render_release
    from bevel_tui.plan.route_chart import name_listeners
    from bevel_tui.records.masking.object_masking import mask_object

    step = name_listeners(step, lambda need: f"{{gateway: listener on port {need.port}}}")
    charts = open_charts(network, options, progress)
    return [mask_object(manifest) for manifest in await render_release(step, charts, await choose(options.helm))]
