"""The commands that read and fill volumes, as GNU's tools and busybox carry them out."""

from __future__ import annotations

import asyncio
import contextlib
import os
import shutil
import subprocess
from pathlib import Path
from types import SimpleNamespace

import pytest

from bevel_tui.clusters.kube.exec_streams import CommandFailed
from bevel_tui.operations.volumes.volume_pod import FILL, VolumePod
from tests import alpine

pytestmark = pytest.mark.outside


@pytest.fixture(params=["gnu", "busybox"])
def tools(request: pytest.FixtureRequest, tmp_path: Path) -> dict[str, str]:
    """An environment whose programs are all of one kind."""
    if request.param == "gnu":
        return dict(os.environ)
    busybox = alpine.BUSYBOX
    if busybox is None:
        pytest.skip("needs busybox")
    for name in ("sh", "tar", "find", "rm", "head", "gzip", "dd", "id", "mkdir", "mv", "rmdir"):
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


def mount_locally(tools: dict[str, str], folder: Path) -> VolumePod:
    """Return a pod whose commands run on this machine. As before Kubernetes 1.30, their input is never closed."""

    @contextlib.asynccontextmanager
    async def execute(namespace, pod, container, command, stdin=False):
        arguments = [argument.replace("/volumes", str(folder)) for argument in command]
        process = await asyncio.create_subprocess_exec(*arguments, stdin=-1, stdout=-1, env=tools)

        async def read() -> bytes:
            output = await process.stdout.read(50_000)
            if not output and await process.wait():
                raise CommandFailed
            return output.replace(bytes(folder), b"/volumes")

        async def write(data: bytes) -> None:
            process.stdin.write(data)
            await process.stdin.drain()

        with contextlib.closing(process.stdin):
            yield SimpleNamespace(read=read, write=write)

    return VolumePod(SimpleNamespace(client=SimpleNamespace(exec=execute)), "maker-net", "copy")


async def test_one_directory_is_replaced_from_another_volume(tools: dict[str, str], tmp_path: Path) -> None:
    blocks = os.urandom(2_500_000)  # several chunks
    files = {"new/chains/main/blocks": blocks, "new/key": b"theirs", "old/chains/main/stale": b"", "old/key": b"ours"}
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(content)
    pod = mount_locally(tools, tmp_path)

    await pod.delete_paths("old", ["chains/main", "absent"])
    async with pod.archive("new", ["chains/main"]) as stream:
        await pod.unpack("old", stream.read)

    copied = {path: await pod.read_file("old", path) for path in await pod.list_files("old")}
    assert copied == {"chains/main/blocks": blocks, "key": b"ours"}
