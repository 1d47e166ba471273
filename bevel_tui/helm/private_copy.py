"""Private copy of a chart for one installation: dependencies included, patched, with handed-off files in place.

Each installation needs a new copy, because handed-off files are stored in the chart. The copy is one archive in a
private folder that the caller removes.

A patch changes a chart of Bevel that offers no value for a needed setting. It names the defect that it works around and
changes as little text as possible. If the chart does not contain the expected text, the patch raises
BevelError(CHART_RENDER), because an unpatched chart would differ from the plan.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path, PurePosixPath

from bevel_tui.helm.large_numbers import default_digits
from bevel_tui.helm.placement_patch import pod_placement
from bevel_tui.helm.source_chart import SourceChart
from bevel_tui.helm.subcharts import normalise
from bevel_tui.platforms.common import shared_charts
from bevel_tui.platforms.common.pod_policy import POD_POLICY
from bevel_tui.platforms.common.release_steps import POD_PLACEMENT
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.chart_files import Tree, UnexpectedError, pack, read_metadata
from bevel_tui.records.errors import BevelError, Code


def apply_patches(tree: Mapping[str, bytes], names: Iterable[str]) -> Tree:
    """Return the chart with the named patches.

    Raises BevelError(CHART_RENDER) if a patch does not fit, KeyError if unknown.
    """
    patched = dict(tree)
    # the pod policy is last, so that it sees the pods that other patches add or change
    for name in sorted(names, key=lambda name: name == POD_POLICY):
        try:
            patched = patches()[name](patched)
        except UnexpectedError as error:
            chart_metadata = read_metadata(tree)
            raise BevelError(
                Code.CHART_RENDER,
                f"Chart {chart_metadata['name']} {chart_metadata['version']} differs from what patch {name} expects: "
                f"{error}.",
                remedy="The chart source is probably not Bevel v1.3.0.",
            ) from None
    return patched


@cache
def patches() -> Mapping[str, Callable[[Tree], Tree]]:
    """Return all patches by the names that release steps use."""
    patches_by_name: dict[str, Callable[[Tree], Tree]] = {POD_PLACEMENT: pod_placement, **shared_charts.PATCHES}
    for record in PLATFORMS.values():
        patches_by_name.update(record.chart_patches())
    return patches_by_name


@dataclass(frozen=True, slots=True)
class PreparedChart:
    """An archive for Helm.

    `digest` is that of the source chart with its dependencies, without patches and handed-off files, so that it can be
    pinned and compared.
    """

    path: Path
    digest: str
    source: str
    version: str
    name: str
    stand_in: bool = False


def prepare(
    chart: SourceChart, folder: Path, *, files: Mapping[str, bytes] | None = None, patches: Sequence[str] = ()
) -> PreparedChart:
    """Write the archive into `folder` (mode 0700, the run's own folder). Blocks for some milliseconds.

    `files` maps paths in the chart (``files/genesis.json``) to contents. Generated charts need no patch: their
    manifests come from the same step. Raises BevelError(CHART_RENDER) if a patch does not fit.
    """
    tree = corrected_content(chart, patches)
    for path, content in (files or {}).items():
        parts = PurePosixPath(path).parts
        if not parts or path.startswith("/") or ".." in parts or parts[0] in {"templates", "charts", "crds"}:
            raise ValueError(f"{path!r} is not a valid path for a handoff file")
        tree[path] = content
    archive = folder / f"{chart.name}-{chart.version}.tgz"
    handle = os.open(archive, os.O_WRONLY | os.O_CREAT | os.O_TRUNC, 0o600)
    with os.fdopen(handle, "wb") as out:
        out.write(pack(tree, chart.name))
    return PreparedChart(archive, chart.digest, chart.source, chart.version, chart.name, chart.stand_in)


def corrected_content(chart: SourceChart, patches: Sequence[str]) -> Tree:
    """Return a chart's content as Helm gets it: patched, and with the large numbers of its default values as digits.

    Raises BevelError(CHART_RENDER) if a patch does not fit.
    """
    try:
        tree = default_digits(normalise(chart.tree))
    except ValueError as error:
        raise BevelError(Code.CHART_RENDER, f"Chart {chart.name} {chart.version} of {chart.source}: {error}") from None
    is_generated = chart.stand_in or chart.source == "own"  # from manifests that have the changes already
    return apply_patches(tree, patches) if patches and not is_generated else tree
