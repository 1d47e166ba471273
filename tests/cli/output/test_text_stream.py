"""What people read and paste."""

from __future__ import annotations

import io
from pathlib import Path

import pytest
from click.testing import CliRunner

from bevel_tui.cli import cli
from bevel_tui.cli.output.text_stream import TextStream


def test_commands_name_the_preset_of_the_run(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setattr(TextStream, "preset_option", "")
    preset = Path(__file__).parents[2] / "faults" / "tiny.yaml"
    CliRunner().invoke(cli, ["diagnose", "--preset", str(preset), "--kubeconfig", str(tmp_path / "my config")])
    out = io.StringIO()
    TextStream(out).line("run: bevel-tui destroy --preset FILE --purge-data")
    assert out.getvalue() == (
        f"run: bevel-tui destroy --preset {preset} --kubeconfig '{tmp_path}/my config' --purge-data\n"
    )
