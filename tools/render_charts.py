"""Render each distinct chart of Bevel with its patches, check the result, and write tests/charts/charts.lock.

    .venv/bin/python tools/render_charts.py                  after a change of a patch, its scripts or the pod policy
    .venv/bin/python tools/render_charts.py --since main     also print how the presets' manifests differ from a commit
    .venv/bin/python tools/render_charts.py --check          as in CI: fail if the lock would change

The charts come from BEVEL_CHARTS, the root of an unpacked Bevel v1.3.0, or else from bevel-tui's cache. Nothing is downloaded.
Exit codes: 1 for faults, 3 without the charts.
"""

from __future__ import annotations

import argparse
import asyncio
import os
import subprocess
import sys
import tempfile
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

# `--since` runs this file with the code of another commit. So the imports up here are those that every release has.
ROOT = Path(os.environ.get("RENDER_CHARTS_ROOT") or Path(__file__).parents[1])
sys.path.insert(0, str(ROOT))

import yaml  # noqa: E402

from bevel_tui.clusters.helm.chart_sources import ChartLocator  # noqa: E402
from bevel_tui.clusters.helm.release_charts import ReleaseCharts  # noqa: E402
from bevel_tui.network.model import ChartSource  # noqa: E402
from bevel_tui.plan.chart_manifests import manifests  # noqa: E402
from bevel_tui.records.errors import BevelError  # noqa: E402
from bevel_tui.records.steps import ReleaseStep  # noqa: E402
from tests.charts import credential_checks, rendering, shipped_presets  # noqa: E402
from tests.tools import binaries  # noqa: E402

try:
    from bevel_tui.charts.chart_files import digest
except ImportError:  # a commit before 0.10.0
    from bevel_tui.records.chart_files import digest

NO_CHARTS = 3
#: presets of which every release is rendered, because the checks for exposure read whole namespaces
WHOLE_PRESETS = ("fabric-two-clusters", "besu-two-clusters")


def render_releases(steps: Sequence[ReleaseStep]) -> list[tuple[str, rendering.Objects]]:
    """Return the digest of the patched chart and the objects of each release. Raises BevelError if a patch does not fit."""
    root = os.environ.get("BEVEL_CHARTS")
    charts = ReleaseCharts(manifests=manifests, simulated={}, ledger=ChartSource(path=root) if root else None)

    async def prepare(step: ReleaseStep, folder: Path) -> tuple[str, Path]:
        folder.mkdir()
        return digest(await charts.tree(step))[:16], await charts.prepare(step, folder, rendering.handed_over(step))

    async def prepare_all(folder: Path) -> list[tuple[str, Path]]:
        return [await prepare(step, folder / str(number)) for number, step in enumerate(steps)]

    def render(step: ReleaseStep, prepared: tuple[str, Path]) -> tuple[str, rendering.Objects]:
        return prepared[0], rendering.render(binaries.helm(), prepared[1], step, prepared[1].parent)

    with tempfile.TemporaryDirectory() as folder, ThreadPoolExecutor(os.cpu_count()) as pool:
        return list(pool.map(render, steps, asyncio.run(prepare_all(Path(folder)))))


def check_charts(*, may_write: bool, demands_revisions: bool) -> list[str]:
    """Return the faults. The lock is written only if there are none."""
    from tests.charts import chart_checks, chart_lock, chart_variants

    faults = [f"no network uses patch {name}" for name in chart_variants.list_unused_patches()]
    releases = chart_variants.find_distinct_releases()
    digests = {}
    for (name, step), (chart_digest, objects) in zip(
        releases.items(), render_releases(list(releases.values())), strict=True
    ):
        digests[chart_lock.name_chart(step)] = chart_digest
        faults += (f"{name}: {fault}" for fault in chart_checks.compare_with_placeholder(step, objects))
        faults += (f"{name}: {fault}" for fault in chart_checks.find_unknown_containers(step, objects))
        if step.is_closed:
            faults += (f"{name}: {fault}" for fault in credential_checks.find_problems(step, objects))
    for preset in WHOLE_PRESETS:
        network = shipped_presets.read_preset(ROOT / "presets" / f"{preset}.yaml")
        steps = chart_variants.list_releases(network)
        rendered = [objects for _, objects in render_releases(steps)]
        faults += (f"{preset}: {fault}" for fault in chart_checks.find_exposures(network, steps, rendered))
        for step, objects in zip(steps, rendered, strict=True):
            faults += (f"{preset}: {step.id}: {one}" for one in chart_checks.compare_with_placeholder(step, objects))
    locked = chart_lock.read_lock()["charts"]
    if demands_revisions:
        faults += chart_lock.find_missing_revisions(list(releases.values()), digests, locked)
    print(f"Rendered {len(digests)} distinct charts.")
    if may_write and not faults:
        chart_lock.write_lock(digests)
    elif not may_write and (digests != locked or chart_lock.list_changed_sources()):
        faults.append(f"the lock is outdated: {chart_lock.UPDATE_HINT}")
    return list(dict.fromkeys(faults))


def write_manifests(folder: Path) -> None:
    """Write one file for each kind of release in the shipped presets."""
    releases = {
        folder / path.stem / f"{step.organization}-{step.release}.yaml": step
        for path in shipped_presets.PRESETS
        if path.stem.endswith(("-two-clusters", "-chaincode"))
        for step in shipped_presets.list_releases(shipped_presets.read_preset(path))
    }
    yaml.SafeDumper.add_representer(str, _represent_text)
    for file, (_, objects) in zip(releases, render_releases(list(releases.values())), strict=True):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(yaml.safe_dump_all(objects, width=1 << 16, allow_unicode=True))


def _represent_text(dumper: yaml.SafeDumper, text: str) -> yaml.Node:
    # PyYAML would put a script on one line if it has a tab, or a blank at the end of a line
    lines = [line.rstrip().expandtabs(4) for line in text.split("\n")]
    return dumper.represent_scalar("tag:yaml.org,2002:str", "\n".join(lines), style="|" if len(lines) > 1 else None)


def print_difference(commit: str) -> None:
    """Print how the manifests of the work tree differ from those of a commit."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        earlier_root = Path(name, "source")
        earlier_root.mkdir()
        archive = subprocess.run(["git", "-C", ROOT, "archive", commit], stdout=subprocess.PIPE, check=True).stdout
        subprocess.run(["tar", "-x", "-C", earlier_root], input=archive, check=True)
        for side, root in (("before", earlier_root), ("now", ROOT)):
            command = [sys.executable, __file__, "--write-manifests", folder / side]
            subprocess.run(command, env={**os.environ, "RENDER_CHARTS_ROOT": str(root)}, check=True)
        difference = ["git", "--no-pager", "diff", "--no-index", "--no-prefix", "--patch-with-stat", "before", "now"]
        if subprocess.run(difference, cwd=folder, check=False).returncode == 0:
            print(f"The manifests are those of {commit}.", flush=True)


def main() -> int:
    """Return the exit code."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--since", metavar="COMMIT", help="print how the manifests differ from this commit")
    parser.add_argument("--check", action="store_true", help="write nothing")
    parser.add_argument("--same-revisions", action="store_true", help="a changed patch affects no released network")
    parser.add_argument("--write-manifests", type=Path, metavar="FOLDER", help="only write the presets' manifests")
    options = parser.parse_args()
    if not os.environ.get("BEVEL_CHARTS") and not ChartLocator().bevel.is_cached():
        print("No charts. Set BEVEL_CHARTS, or fill the cache with: bevel-tui images fabric-one-cluster")
        return NO_CHARTS
    try:
        if options.write_manifests:
            write_manifests(options.write_manifests)
            return 0
        if options.since:
            print_difference(options.since)
        faults = check_charts(may_write=not options.check, demands_revisions=not options.same_revisions)
    except BevelError as error:
        faults = [" ".join((error.message, *error.details))]
    except subprocess.CalledProcessError as error:
        faults = [str(error)]
    for fault in faults:
        print(f"fault: {fault}")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
