"""The lock file, by which a CI without Bevel's charts knows that somebody has rendered today's patches.

It holds only digests, because Bevel's charts are not copied into this project. `tools/render_charts.py` writes it.

- ``sources``: each file that decides what a patch does.
- ``charts``: each patched chart, by its name and a digest of its patches with their revisions. So the same key with another
  value means that a patch has changed without a new revision.
"""

from __future__ import annotations

import hashlib
import importlib
import inspect
import json
import re
from collections.abc import Iterator
from pathlib import Path

from bevel_tui.platforms.patch_catalogue import load_patches
from bevel_tui.records.steps import ReleaseStep

LOCK_FILE = Path(__file__).with_name("charts.lock")
UPDATE_HINT = "run `.venv/bin/python tools/render_charts.py` with Bevel's charts, and commit the lock file"

_PACKAGE = Path(__file__).parents[2] / "bevel_tui"
_PATCH_CODE = (
    "platforms/*/patches/[a-z]*.*",
    "platforms/common/pod_policy.*",
    "platforms/common/container_changes.*",
    "clusters/helm/private_copy.py",
    "clusters/helm/large_numbers.py",
    "clusters/helm/subcharts.py",
    "charts/chart_files.py",
)
_CONSTANT = re.compile(r"\b(?:([a-z_]+)\.)?(_?[A-Z][A-Z0-9_]+)\b")
_FUNCTION = re.compile(r"\b(?:([a-z_]+)\.)?([a-z_]+)\(")
_SCRIPT = re.compile(r"[\w-]+\.(?:sh|js|jq|tpl)\b")


def read_lock() -> dict[str, dict[str, str]]:
    return json.loads(LOCK_FILE.read_text()) if LOCK_FILE.exists() else {"sources": {}, "charts": {}}


def write_lock(charts: dict[str, str]) -> None:
    LOCK_FILE.write_text(json.dumps({"sources": digest_sources(), "charts": charts}, indent=1, sort_keys=True) + "\n")


def name_chart(step: ReleaseStep) -> str:
    """The key of a release's chart in the lock."""
    return f"{step.chart} {_digest(repr([(name, load_patches()[name].revision) for name in step.patches]))}"


def digest_sources() -> dict[str, str]:
    """The digests of patch code and its scripts, by their paths in the package."""
    paths = {path for pattern in _PATCH_CODE for path in _PACKAGE.glob(pattern)}
    scripts = {name for path in paths for name in _SCRIPT.findall(path.read_text())}
    paths |= {path for path in (_PACKAGE / "platforms").rglob("*.*") if path.name in scripts}
    return {
        path.relative_to(_PACKAGE).as_posix(): _digest("\n".join([path.read_text(), *_list_imported_texts(path)]))
        for path in paths
    }


def list_changed_sources() -> list[str]:
    """The files that differ from the lock."""
    return sorted({path for path, _ in digest_sources().items() ^ read_lock()["sources"].items()})


def find_missing_revisions(steps: list[ReleaseStep], digests: dict[str, str], locked: dict[str, str]) -> Iterator[str]:
    """Yield a fault if a chart's content differs from the lock although its patches have the same revisions."""
    compared = [(step, locked[key] == digests[key]) for step in steps if (key := name_chart(step)) in locked]
    changed_steps = [step for step, is_same in compared if not is_same]
    if not changed_steps:
        return
    patch_sets = [set(step.patches) for step in changed_steps]
    harmless = {name for step, is_same in compared if is_same for name in step.patches}
    suspects = set.intersection(*patch_sets) - harmless or set.union(*patch_sets)
    yield (
        f"{len(changed_steps)} patched charts have changed, but running networks would not be told. Give the changed patch a new "
        "revision and a reason. If no released network renders differently, as with a template for new values, add "
        f"--same-revisions. Possible causes: {', '.join(sorted(suspects))}"
    )


def _list_imported_texts(path: Path) -> Iterator[str]:
    """The constants that a module uses, and the source of the platforms' functions that it calls."""
    if path.suffix != ".py":
        return
    module = importlib.import_module(".".join(path.relative_to(_PACKAGE.parent).with_suffix("").parts))
    text = path.read_text()
    for owner, name in sorted({*_CONSTANT.findall(text), *_FUNCTION.findall(text)}):
        value = getattr(getattr(module, owner, None) if owner else module, name, None)
        if inspect.isfunction(value) and value.__module__.startswith("bevel_tui.platforms."):
            yield inspect.getsource(value)
        elif isinstance(value, str | bytes | int | tuple | dict):
            yield (
                json.dumps(value, default=lambda _: None, skipkeys=True)
                if not isinstance(value, bytes)
                else repr(value)
            )


def _digest(text: str) -> str:
    return hashlib.sha256(text.encode()).hexdigest()[:16]
