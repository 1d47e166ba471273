"""Helm's output for planned releases: from Bevel's charts one by one, from placeholder charts all at once."""

from __future__ import annotations

import asyncio
import json
import os
import re
import subprocess
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from typing import Any

import yaml

from bevel_tui.charts.chart_files import Tree, pack
from bevel_tui.clusters.helm.generated_charts import chart_of
from bevel_tui.clusters.helm.release_charts import ReleaseCharts
from bevel_tui.network.model import ChartSource
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.records.steps import ClusterFact, ObjectValue, ReleaseStep, SecretValue
from tests.tools import binaries

Objects = list[dict[str, Any]]

#: stands in for the content of a file that a handoff brings
HANDED_OVER = b'{"data": {}}'
HANDED_OVER_PEERS = b'["enode://00@example:1"]'


def handed_over(step: ReleaseStep) -> dict[str, bytes]:
    """The chart files that handoffs fill."""
    return {file: HANDED_OVER_PEERS if "nodes" in file else HANDED_OVER for file in step.files}


def private_copy(root: Path, step: ReleaseStep, target: Path) -> Path:
    """The chart as an install gets it: one level of dependencies, patched, with handed-off files."""
    return asyncio.run(_private_copies(root, [step], [target]))[0]


async def _private_copies(root: Path, steps: Sequence[ReleaseStep], targets: Sequence[Path]) -> list[Path]:
    charts = ReleaseCharts(
        manifests=manifests, simulated={}, ledger=ChartSource(path=str(root)), gateways=None, preset=None
    )
    return [await charts.prepare(s, target, handed_over(s)) for s, target in zip(steps, targets, strict=True)]


def resolved(value: Any) -> Any:
    """Values as the engine would hand them to Helm."""
    if isinstance(value, SecretValue):
        return "a-secret"
    if isinstance(value, ObjectValue):
        return value.form.replace("{}", "12D3KooWEyoppNCUx8Yx66oV9fJnriXwCcXwDDUA2kj6vnc6iDEp")
    if isinstance(value, ClusterFact):
        return {"type": "fast"} if value.what == "parameters" else "csi.example.com"
    if isinstance(value, Mapping):
        return {key: resolved(item) for key, item in value.items()}
    if isinstance(value, list | tuple):
        return [resolved(item) for item in value]
    return value


def render(helm: Path, chart: Path, step: ReleaseStep, folder: Path) -> Objects:
    """The objects of one release. `folder` is for the values file."""
    values = folder / "values.json"
    values.write_text(json.dumps(resolved(step.values)))
    text = _template(helm, step.release, chart, folder, "--namespace", str(step.namespace), "--values", str(values))
    return [document for document in yaml.load_all(text, yaml.CSafeLoader) if document]


def from_bevels_charts(helm: Path, root: Path, steps: Sequence[ReleaseStep], folder: Path) -> list[Objects]:
    """The objects of each release, with as many Helm processes as there are processors."""

    folders = [folder / str(number) for number, _ in enumerate(steps)]
    for own in folders:
        own.mkdir()
    charts = asyncio.run(_private_copies(root, steps, folders))
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        return list(pool.map(lambda chart, step, own: render(helm, chart, step, own), charts, steps, folders))


def from_placeholders(helm: Path, steps: Sequence[ReleaseStep], folder: Path) -> list[Objects]:
    """The objects of each release. One Helm process renders all: each release is a dependency of one chart."""
    chart = folder / "all"
    _write(chart, {"Chart.yaml": b"apiVersion: v2\nname: all\nversion: 1.0.0\n"})
    for number, step in enumerate(steps):
        made = manifests(replace(step, values=resolved(step.values)))
        placeholder = chart_of(f"r{number}", step.chart_version, made)
        _write(chart / "charts" / f"r{number}", {**placeholder.tree, **handed_over(step)})
    found: list[Objects] = [[] for _ in steps]
    for part in re.split(r"^---\n# Source: all/charts/r", _template(helm, "all", chart, folder), flags=re.MULTILINE)[
        1:
    ]:
        number, _, document = part.partition("/")
        found[int(number)].append(yaml.load(document.partition("\n")[2], yaml.CSafeLoader))
    return found


def _template(helm: Path, release: str, chart: Path, folder: Path, *more: str) -> str:
    done = subprocess.run(
        [helm, "template", release, chart, *more],
        capture_output=True,
        text=True,
        check=False,
        env={"HOME": str(folder), "PATH": "/usr/bin:/bin"},
    )
    assert done.returncode == 0, done.stderr
    return done.stdout


def _write(folder: Path, files: Mapping[str, bytes]) -> None:
    for path, content in files.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_bytes(content)


def render_tree(tree: Tree, step: ReleaseStep, folder: Path) -> Objects:
    (folder / "small.tgz").write_bytes(pack(tree, "small"))
    return render(binaries.helm(), folder / "small.tgz", step, folder)


def list_pods(objects: Objects) -> list[dict[str, Any]]:
    return [manifest["spec"]["template"]["spec"] for manifest in objects if "template" in (manifest.get("spec") or {})]
