"""A shared folder and a Git repository as the exchange, with the real `git`."""

import asyncio
import os
import shutil
import subprocess

import pytest

from bevel_tui.clusters.exchange.exchange_store import MAX_FILE_BYTES
from bevel_tui.clusters.exchange.git_repository import GitRepository
from bevel_tui.clusters.exchange.shared_folder import SharedFolder
from bevel_tui.records.errors import BevelError, Code
from tests.consortium.operators import create_repository

pytestmark = pytest.mark.skipif(shutil.which("git") is None, reason="git is not installed")

NAMES = frozenset(f"{name}.yaml" for name in "abcdefgh")


@pytest.fixture(params=["folder", "git"])
def open_place(request, tmp_path):
    shared = tmp_path / "shared"
    create_repository(shared) if request.param == "git" else shared.mkdir()

    def open_one():
        own = tmp_path / f"own-{len(list(tmp_path.iterdir()))}"
        own.mkdir()
        return GitRepository(str(shared), "bevel-tui", own) if request.param == "git" else SharedFolder(shared)

    return open_one


def git(repository, *arguments):
    identity = ("-c", "user.name=test", "-c", "user.email=test@example.test")
    return subprocess.run(["git", "-C", str(repository), *identity, *arguments], check=True, capture_output=True).stdout


async def test_a_reader_follows_the_changes(open_place):
    reader, writer = open_place(), open_place()
    assert await reader.read_files(".yaml", NAMES) == {}
    for text in ("one\r\n", "two é\n"):
        await writer.write_files({"a.yaml": text, "other.txt": text, "stranger.yaml": text}, "a")
        assert await reader.read_files(".yaml", NAMES) == {"a.yaml": text.encode(), "stranger.yaml": None}


async def test_concurrent_writers_lose_nothing(open_place):
    await asyncio.gather(*(open_place().write_files({name: name}, name) for name in NAMES))
    assert await open_place().read_files(".yaml", NAMES) == {name: name.encode() for name in NAMES}


async def test_a_file_that_is_too_large_is_not_opened(open_place):
    await open_place().write_files({"a.yaml": "x" * (MAX_FILE_BYTES + 1)}, "a")
    assert await open_place().read_files(".yaml", NAMES) == {"a.yaml": None}


async def test_a_place_that_is_down_is_reported_and_works_when_it_is_back(open_place, tmp_path):
    place = open_place()
    await place.write_files({"a.yaml": "a"}, "a")
    (tmp_path / "shared").rename(tmp_path / "away")
    for attempt in (place.read_files(".yaml", NAMES), place.write_files({"b.yaml": "b"}, "b")):
        with pytest.raises(BevelError) as raised:
            await attempt
        assert raised.value.code is Code.EXCHANGE_UNAVAILABLE
    (tmp_path / "away").rename(tmp_path / "shared")
    await place.write_files({"b.yaml": "b"}, "b")
    assert await place.read_files(".yaml", NAMES) == {"a.yaml": b"a", "b.yaml": b"b"}


async def test_links_and_pipes_in_a_folder_are_neither_read_nor_written_through(tmp_path):
    shared = tmp_path / "shared"
    shared.mkdir()
    own_file = tmp_path / "own"
    own_file.write_text("mine")
    (shared / "a.yaml").symlink_to(own_file)
    os.mkfifo(shared / "b.yaml")
    place = SharedFolder(shared)
    assert await place.read_files(".yaml", NAMES) == {"a.yaml": None, "b.yaml": None}
    await place.write_files({"a.yaml": "a", "b.yaml": "b"}, "a")
    assert await place.read_files(".yaml", NAMES) == {"a.yaml": b"a", "b.yaml": b"b"}
    assert (own_file.read_text(), len(list(shared.iterdir()))) == ("mine", 2)


async def test_a_rewritten_branch_is_followed_and_its_other_files_are_kept(tmp_path):
    shared = create_repository(tmp_path / "shared")
    (tmp_path / "own").mkdir()
    place = GitRepository(str(shared), "bevel-tui", tmp_path / "own")
    await place.write_files({"a.yaml": "a"}, "a")
    clone = tmp_path / "clone"
    (clone / "a.yaml").mkdir(parents=True)
    (clone / "a.yaml" / "nested").write_text("x")
    (clone / "b.yaml").symlink_to("README")
    (clone / "README").write_text("notes")
    for arguments in (["init"], ["add", "."], ["commit", "-m", "Start over"], ["push", "-f", shared, "HEAD:bevel-tui"]):
        git(clone, *arguments)
    assert await place.read_files(".yaml", NAMES) == {"a.yaml": None, "b.yaml": None}
    await place.write_files({"a.yaml": "again"}, "a")
    assert (git(shared, "show", "bevel-tui:a.yaml"), git(shared, "show", "bevel-tui:README")) == (b"again", b"notes")


async def test_a_refused_push_shows_the_reason_of_the_server(tmp_path):
    shared = create_repository(tmp_path / "shared")
    hook = shared / "hooks" / "pre-receive"
    hook.parent.mkdir(exist_ok=True)
    hook.write_text("#!/bin/sh\necho read-only >&2\nexit 1\n")
    hook.chmod(0o755)
    (tmp_path / "own").mkdir()
    with pytest.raises(BevelError) as raised:
        await GitRepository(str(shared), "bevel-tui", tmp_path / "own").write_files({"a.yaml": "a"}, "a")
    assert (raised.value.code, raised.value.details[0]) == (Code.EXCHANGE_UNAVAILABLE, "remote: read-only")


async def test_a_folder_in_place_of_a_file_does_not_block_its_owner(tmp_path):
    (tmp_path / "a.yaml" / "inner").mkdir(parents=True)
    await SharedFolder(tmp_path).write_files({"a.yaml": "one"}, "a")
    assert await SharedFolder(tmp_path).read_files(".yaml", NAMES) == {"a.yaml": b"one"}


async def test_a_name_that_windows_forbids_does_not_block_the_repository(tmp_path):
    shared, work = create_repository(tmp_path / "shared"), tmp_path / "work"
    git(tmp_path, "init", "work")
    (work / "git~1").write_text("odd")
    git(work, "-c", "core.protectNTFS=false", "add", ".")
    git(work, "-c", "core.protectNTFS=false", "commit", "-m", "Add a file")
    git(work, "push", str(shared), "HEAD:refs/heads/bevel-tui")
    (tmp_path / "own").mkdir()
    await GitRepository(str(shared), "bevel-tui", tmp_path / "own").write_files({"a.yaml": "one"}, "a")
    assert git(shared, "ls-tree", "--name-only", "bevel-tui").split() == [b"a.yaml", b"git~1"]
