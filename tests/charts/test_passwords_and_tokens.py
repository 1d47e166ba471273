"""A new network has no password outside a Secret, no sample password, and no running container that can read Secrets.

Every shipped preset is rendered as it is, and once more with all password fields, Vault and Tessera. Placeholder charts
have no scripts, so only Bevel's charts (BEVEL_CHARTS) prove all of it.
"""

from __future__ import annotations

import os
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ReleaseStep
from tests.charts.credential_checks import (
    PRESET_PASSWORD,
    find_problems,
)
from tests.charts.rendering import from_bevels_charts, resolved
from tests.charts.shipped_presets import PRESETS, describe_shape, list_releases, read_preset
from tests.sampling import sample_presets
from tests.tools import binaries


def render_placeholders(steps: list[ReleaseStep]) -> list[list[Object]]:
    return [list(manifests(replace(step, values=resolved(step.values)))) for step in steps]


def list_problems(steps: list[ReleaseStep], rendered: list[Any]) -> list[str]:
    return [problem for step, objects in zip(steps, rendered, strict=True) for problem in find_problems(step, objects)]


@pytest.mark.parametrize("with_everything", [False, True], ids=["plain", "with-everything"])
@pytest.mark.parametrize(
    "preset", sample_presets(PRESETS, "besu-two-clusters", "corda-two-clusters"), ids=lambda path: path.stem
)
def test_placeholder_charts_show_no_password_or_token(preset: Path, with_everything: bool) -> None:
    steps = list_releases(read_preset(preset, with_everything=with_everything))
    assert list_problems(steps, render_placeholders(steps)) == []


@pytest.mark.bevel_charts
@pytest.mark.skipif("BEVEL_CHARTS" not in os.environ, reason="needs Bevel's charts")
@pytest.mark.parametrize("ledger", sorted({path.stem.partition("-")[0] for path in PRESETS}))
def test_bevels_charts_show_no_password_or_token(ledger: str, tmp_path: Path) -> None:
    distinct = {
        describe_shape(step): step
        for preset in PRESETS
        if preset.stem.startswith(ledger)
        for with_everything in (False, True)
        for step in list_releases(read_preset(preset, with_everything=with_everything))
    }
    steps = list(distinct.values())
    assert (
        list_problems(steps, from_bevels_charts(binaries.helm(), Path(os.environ["BEVEL_CHARTS"]), steps, tmp_path))
        == []
    )


@pytest.mark.parametrize("with_everything", [False, True])
def test_open_network_shows_passwords_and_tokens(with_everything: bool) -> None:
    preset = next(path for path in PRESETS if path.stem == "corda-one-cluster")
    steps = list_releases(read_preset(preset, with_everything=with_everything, exposure="open"))
    problems = "\n".join(list_problems(steps, render_placeholders(steps)))
    assert f"MONGO_INITDB_ROOT_PASSWORD={PRESET_PASSWORD if with_everything else 'newdbnm'}" in problems
    assert "has a token in all containers" in problems
