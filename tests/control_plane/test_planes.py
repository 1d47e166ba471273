"""The programs of the real control planes are those of the expected version."""

from __future__ import annotations

import subprocess
from pathlib import Path

from tests.control_plane import binary


def test_real_control_planes_are_built(control_plane: Path) -> None:
    out = subprocess.run([control_plane / "kube-apiserver", "--version"], capture_output=True, text=True, check=True)
    assert out.stdout.strip() == f"Kubernetes v{binary.VERSION}"
