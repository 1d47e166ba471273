"""Summarize what a deployment will change, for the confirmation prompt."""

from __future__ import annotations

from collections.abc import Collection
from typing import TYPE_CHECKING

from bevel_tui.records.steps import ReleaseStep
from bevel_tui.text.display.state_labels import plural

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.plan.graph import Plan


def size(plan: Plan) -> str:
    """Return the number of releases that this operator installs, such as ``16 releases``."""
    return plural(sum(isinstance(step, ReleaseStep) and step.managed for step in plan.steps), "release")


def targets(network: Network, left_alone: Collection[str] = ()) -> tuple[tuple[str, str], ...]:
    """Return (cluster, context) for each cluster that this operator changes, given `RunOptions.left_alone`."""
    selected = {o.cluster for o in network.organizations if o.managed and o.name not in left_alone}
    others = {o.cluster for o in network.organizations} - selected
    return tuple((c.name, c.context) for c in network.clusters if c.name not in others)
