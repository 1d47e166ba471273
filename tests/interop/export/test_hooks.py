"""Hooks of exported charts: a retry of Flux or helmfile must run the install hooks, and nothing may delete keys."""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui.interop.export.files import enable_hooks_on_upgrade, write_export


@pytest.mark.parametrize(
    ("before", "after"),
    [
        ('"helm.sh/hook": pre-install', '"helm.sh/hook": pre-install,pre-upgrade'),
        ('"helm.sh/hook": "post-install"', '"helm.sh/hook": "post-install,post-upgrade"'),
        ("helm.sh/hook: 'pre-install'", "helm.sh/hook: 'pre-install,pre-upgrade'"),
        ("helm.sh/hook: pre-install,pre-upgrade", None),
        ('helm.sh/hook: "pre-delete"', None),
        ("name: job-pre-install", None),
    ],
)
def test_install_hooks_run_at_upgrades(before: str, after: str | None) -> None:
    chart = {"charts/sub/templates/job.yaml": before.encode(), "values.yaml": before.encode()}
    assert enable_hooks_on_upgrade(chart) == chart | {"charts/sub/templates/job.yaml": (after or before).encode()}


def test_an_export_has_hooks_that_run_again(tmp_path: Path) -> None:
    chart = {"templates/job.yaml": b"metadata:\n  annotations:\n    helm.sh/hook: pre-install\n"}
    write_export(tmp_path / "out", {}, {"charts/east/a/b": chart})
    assert "pre-install,pre-upgrade\n" in (tmp_path / "out/charts/east/a/b/templates/job.yaml").read_text()


@pytest.mark.parametrize("annotation", ["helm.sh/hook: pre-delete", '"helm.sh/hook": "pre-delete"'])
def test_an_export_has_no_uninstall_hooks(tmp_path: Path, annotation: str) -> None:
    chart = {
        "templates/keys.yaml": b"helm.sh/hook: pre-install\nhelm.sh/hook-delete-policy: hook-succeeded\n",
        "charts/tls/templates/cleanup.yaml": annotation.encode(),
    }
    write_export(tmp_path / "out", {}, {"node": chart})
    assert {path.name: bool(path.read_text()) for path in (tmp_path / "out").rglob("*.yaml")} == {
        "keys.yaml": True,
        "cleanup.yaml": False,
    }
