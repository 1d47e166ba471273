"""Whether an installed release is as the preset wants it, and which corrections it lacks.

These are two questions. The first is asked without the corrections that the release lacks, so that a later version of
bevel-tui changes nothing for an unchanged preset.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass

from bevel_tui.clusters.interfaces import Located
from bevel_tui.clusters.observe import CachedCluster
from bevel_tui.clusters.release_revision import Record
from bevel_tui.deploy.compare.former_repository import find_installed_form
from bevel_tui.deploy.compare.recorded_values import find_difference, has_unfinished_job
from bevel_tui.deploy.decide.release_digests import LENGTH, expected_digest, release_digest
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.helm.release_charts import ReleaseCharts
from bevel_tui.plan.corrections import list_missing_corrections, take_back_corrections, takes_corrections
from bevel_tui.records.steps import Correction, ReleaseStep

#: for a change of a patch or a script that no revision describes
REVISED_CHART = Correction("revised-chart", "This version of bevel-tui has other templates or scripts for the release.")


@dataclass(frozen=True, slots=True)
class Comparison:
    """`digest` is the one that the release should have; None if it is not deployed, or if its files do not exist yet.

    `uncorrected` and its chart `located` are the planned release without the `corrections`. `defect` is the reason to
    upgrade an `EarlierForm`.
    """

    uncorrected: ReleaseStep
    located: Located
    digest: str | None = None
    defect: str = ""
    corrections: tuple[Correction, ...] = ()


async def compare_release(
    ctx: RunContext,
    cluster: CachedCluster,
    step: ReleaseStep,
    records: tuple[Record, ...],
    located: Located,
    files: Mapping[str, bytes] | None,
) -> Comparison:
    """Compare the release's newest record with the plan. `files` are its followed files. Raises ApiError, BevelError."""
    installed = next((record for record in reversed(records) if record.status == "deployed"), None)
    if installed is None:
        return Comparison(step, located)
    corrections = list_missing_corrections(step, installed.revisions)
    if installed is not records[-1]:
        return Comparison(step, located, corrections=corrections)
    uncorrected = take_back_corrections(step, installed.revisions)
    if uncorrected is not step:
        located = await ctx.tools.charts.locate(uncorrected)  # a generated chart depends on the values
    if files is None:
        digest = installed.digest if _is_permanent(ctx, step, installed) else None
        return Comparison(uncorrected, located, digest, corrections=corrections)
    digest, defect = await _find_expected_digest(ctx, cluster, uncorrected, installed, located, files)
    if (
        digest == installed.digest
        and not corrections
        and await _is_revised(ctx, uncorrected, installed, located, files)
    ):
        corrections = (REVISED_CHART,)
    return Comparison(uncorrected, located, digest, defect, corrections)


async def _find_expected_digest(
    ctx: RunContext,
    cluster: CachedCluster,
    step: ReleaseStep,
    installed: Record,
    located: Located,
    files: Mapping[str, bytes],
) -> tuple[str, str]:
    digest, defect = expected_digest(step, located.digest, files, installed.digest)
    if installed.digest is None or installed.digest == digest:
        return digest, defect
    difference = await find_difference(ctx, cluster, step, installed, files)
    if difference == "policy" and await has_unfinished_job(cluster, step):
        return digest, ""
    if difference != "other" or _is_permanent(ctx, step, installed):
        return installed.digest, ""
    if not defect and (form := await find_installed_form(ctx, cluster, step, installed, located, files)):
        return (digest, form.correction) if form.correction else (installed.digest, "")
    return digest, defect


def _is_permanent(ctx: RunContext, step: ReleaseStep, installed: Record) -> bool:
    """Whether a release is never upgraded after its Job has run, regardless of the plan."""
    return step.once and installed.network == ctx.shared.owner(step, ctx.plan.network_name)


async def _is_revised(
    ctx: RunContext, step: ReleaseStep, installed: Record, located: Located, files: Mapping[str, bytes]
) -> bool:
    """Whether a release that the preset does not change would get another chart."""
    if not takes_corrections(step):
        return False
    if step.origin == "own":
        return release_digest(step, located.digest, files) != installed.digest
    return installed.patched_digest is not None and installed.patched_digest != await digest_patched_chart(ctx, step)


async def digest_patched_chart(ctx: RunContext, step: ReleaseStep) -> str:
    """Return the value of the label `PATCHED`. Raises BevelError."""
    charts = ctx.tools.charts
    if not isinstance(charts, ReleaseCharts):  # a program may have given the run other charts
        return "none"
    return (await charts.digest_patched(step)).removeprefix("sha256:")[:LENGTH]
