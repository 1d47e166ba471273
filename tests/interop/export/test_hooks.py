"""Install hooks of exported charts: a retry of Flux or helmfile is an upgrade, which must run them."""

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
