"""The commands that read and fill volumes, as GNU's tools and busybox carry them out."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import shutil
from collections.abc import AsyncIterator
from functools import partial
from pathlib import Path
from types import SimpleNamespace

import aiohttp
import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from bevel_tui.clusters.kube import exec_streams
from bevel_tui.clusters.kube.api_errors import ApiError
from bevel_tui.clusters.kube.exec_streams import CommandFailed, StreamCut
from bevel_tui.operations.volumes.volume_pod import VolumePod, name_staging_directory
from bevel_tui.sandbox.apiserver.volume_files import pack_files
from tests import alpine

pytestmark = pytest.mark.outside

PROGRAMS = "sh tar find rm gzip dd id mkdir mv tee cat sha256sum du df stat chown chmod"
BLOCKS = os.urandom(700_000)  # several chunks


@pytest.fixture(params=["gnu", "busybox"])
def tools(request: pytest.FixtureRequest, tmp_path: Path) -> dict[str, str]:
    """An environment whose programs are all of one kind."""
    if request.param == "gnu":
        return dict(os.environ)
    busybox = alpine.BUSYBOX
    if busybox is None:
        pytest.skip("needs busybox")
    for name in PROGRAMS.split():
        (tmp_path / "bin").mkdir(exist_ok=True)
        (tmp_path / "bin" / name).symlink_to(busybox)
    return {"PATH": str(tmp_path / "bin")}


class LocalContainer:
    """Serves pods/exec with this machine's programs. Like protocol v5, it reports success whatever was lost."""

    def __init__(self, tools: dict[str, str], folder: Path) -> None:
        self.tools = tools
        self.folder = folder
        #: for each of the next commands, how many bytes of its input or output get through
        self.limits: list[int] = []
        self.protocol = "v4.channel.k8s.io"

    async def serve(self, request: web.Request) -> web.WebSocketResponse:
        if request.headers["Sec-WebSocket-Protocol"] != self.protocol:
            raise web.HTTPBadRequest
        socket = web.WebSocketResponse(protocols=[self.protocol])
        await socket.prepare(request)
        limit = self.limits.pop(0) if self.limits else 1 << 40
        command = [word.replace("/volumes/", f"{self.folder}/") for word in request.query.getall("command")]
        process = await asyncio.create_subprocess_exec(*command, stdin=-1, stdout=-1, stderr=-1, env=self.tools)

        async def feed(left: int) -> None:
            with contextlib.closing(process.stdin), contextlib.suppress(ConnectionError):
                async for message in socket:
                    process.stdin.write(message.data[1:][:left])
                    left -= len(message.data) - 1
                    if left <= 0:
                        return
                    await process.stdin.drain()

        async def relay(channel: bytes, pipe: asyncio.StreamReader, left: int) -> None:
            while data := await pipe.read(32768):
                with contextlib.suppress(ConnectionError):
                    await socket.send_bytes(channel + data[: max(left, 0)])
                left -= len(data)

        feeding = asyncio.create_task(feed(limit))
        await asyncio.gather(relay(b"\1", process.stdout, limit), relay(b"\2", process.stderr, 1 << 40))
        await process.wait()
        with contextlib.suppress(ConnectionError):
            await socket.send_bytes(b"\3" + json.dumps({"status": "Success"}).encode())
        await socket.close()
        await feeding
        return socket


@pytest.fixture
def container(tools: dict[str, str], tmp_path: Path) -> LocalContainer:
    files = {"new/chains/main/blocks": BLOCKS, "new/key": b"theirs", "old/chains/main/stale": b"", "old/.key": b"ours"}
    for name, content in files.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(content)
    return LocalContainer(tools, tmp_path)


@pytest.fixture
async def pod(container: LocalContainer, monkeypatch: pytest.MonkeyPatch) -> AsyncIterator[VolumePod]:
    monkeypatch.setattr(exec_streams, "RETRY_PAUSES", (0, 0))
    app = web.Application()
    app.router.add_get("/{path:.*}", container.serve)
    async with TestServer(app) as server, aiohttp.ClientSession() as session:

        async def websocket(path, *, query, protocols):
            try:
                return await session.ws_connect(server.make_url(path), params=query, protocols=protocols)
            except aiohttp.WSServerHandshakeError as error:
                raise ApiError(error.status, "", "rejected") from None

        client = SimpleNamespace(exec=partial(exec_streams.run, SimpleNamespace(websocket=websocket)))
        yield VolumePod(SimpleNamespace(client=client), "maker-net", "copy")


def read_files(folder: Path) -> dict[str, bytes]:
    return {path.relative_to(folder).as_posix(): path.read_bytes() for path in folder.rglob("*") if path.is_file()}


async def read_archive(pod: VolumePod, claim: str, *paths: str) -> bytes:
    archive = b""
    async with pod.archive(claim, paths) as read:
        while part := await read():
            archive += part
    return archive


async def test_a_volume_gets_the_archived_files_and_no_others(pod: VolumePod, tmp_path: Path) -> None:
    (tmp_path / "new/.hidden file").write_text("kept")
    (tmp_path / "new").chmod(0o750)
    archive = await read_archive(pod, "new")

    await pod.fill("old", lambda write: write(archive))

    assert read_files(tmp_path / "old") == read_files(tmp_path / "new")
    assert os.getuid() != 0 or (tmp_path / "old").stat().st_mode & 0o777 == 0o750


async def test_one_directory_is_replaced_from_another_volume(pod: VolumePod, tmp_path: Path) -> None:
    staging = name_staging_directory()
    async with pod.archive("new", ["chains/main"]) as read:
        await pod.unpack("old", read, staging)
    assert (tmp_path / "old/chains/main/stale").exists()

    await pod.move_into_place("old", staging, ["chains/main"])

    assert read_files(tmp_path / "old") == {"chains/main/blocks": BLOCKS, ".key": b"ours"}


async def test_a_volume_is_copied_through_a_proxy_that_requires_v5(pod: VolumePod, container: LocalContainer) -> None:
    container.protocol = "v5.channel.k8s.io"
    archive = await read_archive(pod, "new")
    await pod.fill("old", lambda write: write(archive))
    assert read_files(container.folder / "old") == read_files(container.folder / "new")


async def test_the_protocol_is_named_if_a_proxy_rejects_both(pod: VolumePod, container: LocalContainer) -> None:
    container.protocol = "other"
    with pytest.raises(ApiError) as rejection:
        await read_archive(pod, "new")
    assert (
        rejection.value.message
        == "rejected. A proxy in front of the cluster may support neither v4 nor v5 of the WebSocket protocol for exec."
    )


async def test_files_and_free_space_are_measured(pod: VolumePod) -> None:
    assert await pod.measure_files("new") >= len(BLOCKS)
    assert await pod.measure_files("absent") == 0
    assert await pod.measure_free_space("new")


async def test_an_archive_without_its_end_is_not_taken_for_complete(pod: VolumePod, container: LocalContainer) -> None:
    container.limits = [len(await read_archive(pod, "new")) - 1]
    with pytest.raises(StreamCut):
        await read_archive(pod, "new")


async def test_a_cut_file_is_read_again(pod: VolumePod, container: LocalContainer) -> None:
    container.limits = [0, 1000]
    assert await pod.read_file("new", "chains/main/blocks") == BLOCKS


async def test_a_listing_that_stays_cut_is_an_error(pod: VolumePod, container: LocalContainer) -> None:
    container.limits = [5] * 3
    with pytest.raises(StreamCut):
        await pod.list_files("new")


@pytest.mark.parametrize("lost", [2, 300_000], ids=["the last chunk's size", "data"])
async def test_a_cut_upload_leaves_no_file_where_a_node_looks(
    pod: VolumePod, container: LocalContainer, tmp_path: Path, lost: int
) -> None:
    archive = pack_files({"chains/main/blocks": BLOCKS})
    container.limits = [1000, len(b"%d\n%b0\n" % (len(archive), archive)) - lost]
    with pytest.raises(StreamCut):
        await pod.fill("old", lambda write: write(archive))
    assert not (tmp_path / "old/chains").exists()

    await pod.delete_staging_directories("old")
    assert not list((tmp_path / "old").iterdir())


async def test_a_failure_of_tar_is_not_hidden_by_the_pipeline(pod: VolumePod) -> None:
    with pytest.raises(CommandFailed, match="absent"):
        await read_archive(pod, "new", "absent")
    with pytest.raises(CommandFailed):
        await pod.fill("old", lambda write: write(b"not an archive" + BLOCKS))


async def test_a_missing_program_is_not_taken_for_empty_output(
    pod: VolumePod, container: LocalContainer, tmp_path: Path
) -> None:
    (tmp_path / "few").mkdir()
    for name in ("sh", "find", "sha256sum"):  # not from Debian's BusyBox, whose shell has all programs built in
        (tmp_path / "few" / name).symlink_to(shutil.which(name))
    container.tools = {"PATH": str(tmp_path / "few")}
    with pytest.raises(CommandFailed, match="tee"):
        await pod.list_files("new")
