"""The commands that read and fill volumes, as GNU's tools and busybox carry them out."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from bevel_tui.operations.volumes.volume_pod import FILL

pytestmark = pytest.mark.outside


@pytest.fixture(params=["gnu", "busybox"])
def tools(request: pytest.FixtureRequest, tmp_path: Path) -> dict[str, str]:
    """An environment whose programs are all of one kind."""
    if request.param == "gnu":
        return dict(os.environ)
    busybox = shutil.which("busybox")
    if busybox is None:
        pytest.skip("needs busybox")
    for name in ("sh", "tar", "find", "rm", "head", "gzip"):
        (tmp_path / "bin").mkdir(exist_ok=True)
        (tmp_path / "bin" / name).symlink_to(busybox)
    return {"PATH": str(tmp_path / "bin")}


def test_a_volume_gets_the_archived_files_and_no_others(tools: dict[str, str], tmp_path: Path) -> None:
    source, target = tmp_path / "source", tmp_path / "target"
    (source / "db").mkdir(parents=True)
    (source / "db" / "ledger").write_text("blocks")
    (target / "lost+found").mkdir(parents=True)
    (target / ".half").write_text("of an interrupted restore")
    tar = shutil.which("tar", path=tools["PATH"])
    archive = subprocess.run([str(tar), "-czf", "-", "-C", source, "."], env=tools, check=True, stdout=-1).stdout
    shell = shutil.which("sh", path=tools["PATH"])

    def fill(sent: bytes, size: int) -> int:
        command = [str(shell), "-c", FILL, "fill", str(size), str(target)]
        return subprocess.run(command, check=False, input=sent, env=tools, stderr=subprocess.DEVNULL).returncode

    assert fill(archive + b"more than the archive", len(archive)) == 0
    assert [path.relative_to(target).as_posix() for path in sorted(target.rglob("*"))] == ["db", "db/ledger"]
    assert fill(archive[:40], 40) != 0, "an archive that broke off"
